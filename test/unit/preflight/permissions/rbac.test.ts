import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { Finding } from '../../../../src/base/findings/finding.ts';
import { NAMESPACE, type Permission } from '../../../../src/base/kube/objects.ts';
import type { AccessReviewRequest, Cluster } from '../../../../src/base/ports/cluster.ts';
import { checkRbacPermissions } from '../../../../src/preflight/permissions/rbac.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { stringContainingInOrder } from '../input.ts';

const PERMISSIONS: readonly Permission[] = [
  { group: 'example.com', resource: 'splits', verbs: ['get', 'patch'], why: 'write the weights' },
  { group: '', resource: 'pods', verbs: ['list'], optional: ['watch'], why: 'see the pods' },
];
const createSignal = (): AbortSignal => new AbortController().signal;
const SHOP_NAMESPACE = { apiVersion: 'v1', kind: NAMESPACE.kind, metadata: { name: 'shop' } };

interface RbacSetup {
  readonly allowed: (question: AccessReviewRequest) => boolean;
  readonly namespace?: string;
  /** The user name that the API server reports. If unset, the API server refuses to report it. */
  readonly user?: string;
  readonly mayRead?: boolean;
}

const runRbacCheck = async ({
  allowed,
  namespace = 'shop',
  user,
  mayRead = true,
}: RbacSetup): Promise<readonly Finding[]> => {
  const cluster: Cluster = { ...createFakeCluster({ objects: [SHOP_NAMESPACE], allowed }), defaultNamespace: 'shop' };
  const refused = { kind: 'forbidden', message: 'no' } as const;
  const reviewingCluster: Cluster = {
    ...cluster,
    read: async (ref, abortSignal) => (mayRead ? cluster.read(ref, abortSignal) : refused),
    send: async () =>
      user === undefined
        ? refused
        : {
            kind: 'ok',
            value: { ...SHOP_NAMESPACE, metadata: { name: '' }, status: { userInfo: { username: user } } },
          },
  };
  return checkRbacPermissions(reviewingCluster, PERMISSIONS, namespace, createSignal());
};

const parseAdviceYaml = (finding?: Finding): readonly Record<string, unknown>[] =>
  parseAllDocuments(finding?.snippet?.text ?? '').map((document) => document.toJS());

describe('checkRbacPermissions', () => {
  test('reports nothing if all RBAC permissions are granted', async () => {
    expect(await runRbacCheck({ allowed: () => true })).toEqual([]);
  });

  test('names a missing permission, and suggests a Role and RoleBinding that grant only that', async () => {
    const findings = await runRbacCheck({
      allowed: ({ verb }) => verb !== 'patch',
      user: 'system:serviceaccount:ci:runner',
    });

    expect(findings).toMatchObject([
      { rule: 'rbac-missing', message: stringContainingInOrder('shop', 'splits: patch') },
    ]);
    const [role, binding] = parseAdviceYaml(findings[0]);
    expect(role).toMatchObject({ kind: 'Role', rules: [{ resources: ['splits'], verbs: ['patch'] }] });
    expect(role?.['rules']).toHaveLength(1);
    expect(binding).toMatchObject({
      kind: 'RoleBinding',
      subjects: [{ kind: 'ServiceAccount', name: 'runner', namespace: 'ci' }],
      roleRef: { name: (role?.['metadata'] as { readonly name: string } | undefined)?.name },
    });
  });

  test('reports one finding if everything is denied, and includes optional permissions in its Role', async () => {
    const findings = await runRbacCheck({ allowed: () => false, user: 'octocat' });

    expect(findings).toHaveLength(1);
    expect(findings[0]?.snippet?.text).toContain('verbs: [watch] } # optional: see the pods');
    expect(parseAdviceYaml(findings[0])[1]).toMatchObject({ subjects: [{ kind: 'User', name: 'octocat' }] });
  });

  test('uses a placeholder subject in the RoleBinding if the user is unknown', async () => {
    const [finding] = await runRbacCheck({ allowed: () => false });

    expect(finding?.snippet?.text).toMatch(/# .*kubeconfig/);
    expect(parseAdviceYaml(finding)[1]).toMatchObject({ subjects: [{ name: 'YOUR-ACCOUNT' }] });
  });

  test('does not suggest a Role for the anonymous user', async () => {
    const findings = await runRbacCheck({ allowed: () => false, user: 'system:anonymous' });

    expect(findings).toMatchObject([{ rule: 'rbac-anonymous', code: 'forbidden' }]);
    expect(findings[0]?.snippet).toBeUndefined();
  });

  test('reports a missing namespace, and suggests a similar name', async () => {
    expect(await runRbacCheck({ allowed: () => false, namespace: 'shpo' })).toMatchObject([
      { rule: 'namespace-missing', where: 'Namespace shpo', advice: stringContainingInOrder('"shop"') },
    ]);
  });

  test('suggests the namespace in which the user has permissions if namespaces cannot be read', async () => {
    const allowed = ({ namespace }: AccessReviewRequest): boolean => namespace === 'shop';

    expect(await runRbacCheck({ allowed, namespace: 'shpo', mayRead: false })).toMatchObject([
      { rule: 'rbac-wrong-namespace', where: 'Namespace shpo', advice: stringContainingInOrder('"shop"') },
    ]);
  });
});
