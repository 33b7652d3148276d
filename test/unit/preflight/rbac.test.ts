import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { Finding } from '../../../src/findings/finding.ts';
import { NAMESPACE, type Permission } from '../../../src/kube/objects/objects.ts';
import type { AccessReviewRequest, Cluster } from '../../../src/ports/cluster.ts';
import { checkRbacPermissions } from '../../../src/preflight/rbac.ts';
import { fakeCluster } from '../../fakes/cluster.ts';
import { naming } from './input.ts';

const PERMISSIONS: readonly Permission[] = [
  { group: 'example.com', resource: 'splits', verbs: ['get', 'patch'], why: 'write the weights' },
  { group: '', resource: 'pods', verbs: ['list'], optional: ['watch'], why: 'see the pods' },
];
const signal = (): AbortSignal => new AbortController().signal;
const SHOP = { apiVersion: 'v1', kind: NAMESPACE.kind, metadata: { name: 'shop' } };

interface Rights {
  readonly allowed: (question: AccessReviewRequest) => boolean;
  readonly namespace?: string;
  /** The API server's word for it; absent: it does not say. */
  readonly user?: string;
  readonly mayRead?: boolean;
}

const found = async ({ allowed, namespace = 'shop', user, mayRead = true }: Rights): Promise<readonly Finding[]> => {
  const cluster: Cluster = { ...fakeCluster({ objects: [SHOP], allowed }), defaultNamespace: 'shop' };
  const refused = { kind: 'forbidden', message: 'no' } as const;
  const answered: Cluster = {
    ...cluster,
    read: async (ref, ended) => (mayRead ? cluster.read(ref, ended) : refused),
    send: async () =>
      user === undefined
        ? refused
        : {
            kind: 'ok',
            value: { ...SHOP, metadata: { name: '' }, status: { userInfo: { username: user } } },
          },
  };
  return checkRbacPermissions(answered, PERMISSIONS, namespace, signal());
};

/** What is below the sentence, as it would be pasted. */
const pasted = (
  { advice }: Finding | { readonly advice: null } = { advice: null },
): readonly Record<string, unknown>[] =>
  parseAllDocuments((advice ?? '').split('\n').slice(1).join('\n')).map((one) => one.toJS());

describe('checking rights', () => {
  test('finds nothing when all are there', async () => {
    expect(await found({ allowed: () => true })).toEqual([]);
  });

  test('names what is missing, with a Role and a RoleBinding that give this alone', async () => {
    const findings = await found({
      allowed: ({ verb }) => verb !== 'patch',
      user: 'system:serviceaccount:ci:runner',
    });

    expect(findings).toMatchObject([{ rule: 'rbac-missing', message: naming('shop', 'splits: patch') }]);
    const [role, binding] = pasted(findings[0]);
    expect(role).toMatchObject({ kind: 'Role', rules: [{ resources: ['splits'], verbs: ['patch'] }] });
    expect(role?.['rules']).toHaveLength(1);
    expect(binding).toMatchObject({
      kind: 'RoleBinding',
      subjects: [{ kind: 'ServiceAccount', name: 'runner', namespace: 'ci' }],
      roleRef: { name: (role?.['metadata'] as { readonly name: string } | undefined)?.name },
    });
  });

  test('is one finding where nothing is allowed, with what may be left out as well', async () => {
    const findings = await found({ allowed: () => false, user: 'octocat' });

    expect(findings).toHaveLength(1);
    expect(findings[0]?.advice).toContain('verbs: [watch] } # optional: see the pods');
    expect(pasted(findings[0])[1]).toMatchObject({ subjects: [{ kind: 'User', name: 'octocat' }] });
  });

  test('says what to put in the place of an account that is not known', async () => {
    const [finding] = await found({ allowed: () => false });

    expect(finding?.advice).toMatch(/# .*kubeconfig/);
    expect(pasted(finding)[1]).toMatchObject({ subjects: [{ name: 'YOUR-ACCOUNT' }] });
  });

  test('gives nothing to everybody, when the credentials are nobody’s', async () => {
    const findings = await found({ allowed: () => false, user: 'system:anonymous' });

    expect(findings).toMatchObject([{ rule: 'rbac-anonymous', code: 'forbidden' }]);
    expect(findings[0]?.advice).not.toContain('Role');
  });

  test('says in one sentence that there is no such namespace, with the one that is near', async () => {
    expect(await found({ allowed: () => false, namespace: 'shpo' })).toMatchObject([
      { rule: 'namespace-missing', where: 'Namespace shpo', advice: naming('"shop"') },
    ]);
  });

  test('knows the namespace that was meant by the rights in it, where none can be read', async () => {
    const allowed = ({ namespace }: AccessReviewRequest): boolean => namespace === 'shop';

    expect(await found({ allowed, namespace: 'shpo', mayRead: false })).toMatchObject([
      { rule: 'rbac-wrong-namespace', where: 'Namespace shpo', advice: naming('"shop"') },
    ]);
  });
});
