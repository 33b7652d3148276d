import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { optionalIn, type Right, rightsIn } from '../e2e/harness/roles.ts';
import type { Rule } from '../sandbox/cluster/access.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import type { Release, Shop } from './shop.ts';
import { expectRejected, expectUntouched, inShop } from './shop.ts';
import { expectStatus } from './steering.ts';

const nameOf = ({ verb, resource }: Right): string => `${verb} ${resource}`;

/** Credentials of a user with that name and exactly these rights. */
const credentials = ({ cluster }: Shop, user: string, rights: readonly Right[]): string => {
  const rules: readonly Rule[] = rights.map(({ group, resource, verb }) => ({
    apiGroups: [group],
    resources: [resource],
    verbs: [verb],
    namespaces: ['shop'],
  }));
  return cluster.kubeconfig(cluster.token(user, rules));
};

const roleOf = async (shop: Shop): Promise<{ readonly all: readonly Right[]; readonly needed: readonly Right[] }> => {
  const plan = await shop.release({ command: 'plan', metrics: ERRORS_METRIC });
  expectStatus(plan, 'planned', 'planned', 0);
  const optional = optionalIn(plan.summary);
  const all = rightsIn(plan.summary);
  return { all, needed: all.filter((right) => !optional.includes(`${nameOf(right)}.${right.group}`)) };
};

/** The objects in a job's log, as somebody would copy them from there. */
const pastedFrom = ({ shown }: Release): readonly KubeObject[] => {
  const lines = shown.join('\n').split('\n');
  const yaml = lines.slice(lines.indexOf('apiVersion: rbac.authorization.k8s.io/v1'));
  return parseAllDocuments(yaml.slice(0, yaml.indexOf('')).join('\n')).map((one) => one.toJS());
};

/** So many runs at a time, of a few dozen. */
const LANES = 4;
const MANY_MS = 300_000;

test(
  'the Role and RoleBinding in the log of a run that lacks a right give it, as they stand',
  inShop({ rps: 50 }, async (shop) => {
    const { all } = await roleOf(shop);
    const some = all.filter(({ resource }) => resource !== 'leases');
    const refused = await shop.release({ command: 'plan', kubeconfig: credentials(shop, 'octocat', some) });

    expectRejected(shop, refused, 'forbidden');
    const [role, binding, ...others] = pastedFrom(refused);
    expect(others).toEqual([]);
    expect(role).toMatchObject({
      kind: 'Role',
      rules: [
        { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['get', 'create', 'patch', 'delete'] },
      ],
    });
    expect(binding).toMatchObject({
      roleRef: { kind: 'Role', name: role?.metadata.name },
      subjects: [{ kind: 'User', name: 'octocat' }],
    });
  }),
);

describe.concurrent('the Role that a plan prints', () => {
  test(
    'is enough for a release, which is refused nothing',
    inShop({ rps: 50 }, async (shop) => {
      const { all } = await roleOf(shop);
      const release = await shop.release({ metrics: ERRORS_METRIC, kubeconfig: credentials(shop, 'least', all) });

      expectStatus(release, 'promoted', 'completed', 0);
      const refused = shop.cluster.calls.filter(({ user, code }) => user === 'least' && code === 403);
      expect(refused.map(({ verb, path }) => `${verb} ${path}`)).toEqual([]);
    }),
  );

  test(
    'has no right that is not missed by name before anything is written, but for those it calls optional',
    inShop({ rps: 50 }, async (shop) => {
      const { all, needed } = await roleOf(shop);
      const waiting = [...needed];
      const releases = new Map<string, Release>();
      const lane = async (): Promise<void> => {
        for (let missing = waiting.shift(); missing !== undefined; missing = waiting.shift()) {
          const name = nameOf(missing);
          const rest = all.filter((right) => right !== missing);
          releases.set(name, await shop.release({ kubeconfig: credentials(shop, name, rest) }));
        }
      };
      await Promise.all(Array.from({ length: LANES }, lane));

      expect(releases.size).toBeGreaterThan(15);
      for (const [name, release] of releases) {
        expectRejected(shop, release, 'forbidden');
        const [verb, resource] = name.split(' ');
        expect(release.outputs['reason']).toContain(`on ${resource}: ${verb}`);
      }
    }),
    MANY_MS,
  );

  test(
    'may be given without what it calls optional: what cannot be read is told as not checked',
    inShop({ rps: 50 }, async (shop) => {
      const { needed } = await roleOf(shop);
      const plan = await shop.release({ command: 'plan', kubeconfig: credentials(shop, 'narrow', needed) });

      expectStatus(plan, 'planned', 'planned', 0);
      expectFinding(plan, 'rbac-unreadable', 'warning', 'NetworkPolicy');
      expectUntouched(shop);
    }),
  );
});
