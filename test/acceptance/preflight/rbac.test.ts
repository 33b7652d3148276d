import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { parseOptionalPermissions, parsePrintedPermissions, type RbacGrant } from '../../e2e/harness/roles.ts';
import type { RbacRule } from '../../sandbox/cluster/access.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { expectClusterUntouched, expectRejected, inShop } from '../harness/shop.ts';

const describePermission = ({ verb, resource }: RbacGrant): string => `${verb} ${resource}`;

/** Returns a kubeconfig for a user with exactly these RBAC permissions. */
const buildKubeconfigWithPermissions = ({ cluster }: Shop, user: string, permissions: readonly RbacGrant[]): string => {
  const rules: readonly RbacRule[] = permissions.map(({ group, resource, verb }) => ({
    apiGroups: [group],
    resources: [resource],
    verbs: [verb],
    namespaces: ['shop'],
  }));
  return cluster.kubeconfig(cluster.token(user, rules));
};

const readPlannedPermissions = async (
  shop: Shop,
): Promise<{ readonly all: readonly RbacGrant[]; readonly needed: readonly RbacGrant[] }> => {
  const plan = await shop.release({ command: 'plan', metrics: ERRORS_METRIC });
  expectStatus(plan, 'planned', 'planned', 0);
  const optional = parseOptionalPermissions(plan.summary);
  const allPermissions = parsePrintedPermissions(plan.summary);
  return {
    all: allPermissions,
    needed: allPermissions.filter(
      (permission) => !optional.includes(`${describePermission(permission)}.${permission.group}`),
    ),
  };
};

/** Parses the RBAC objects from a job's log, as a user would copy them from there. */
const parseManifestsFromLog = ({ shown }: ReleaseRun): readonly KubeObject[] => {
  const lines = shown.join('\n').split('\n');
  const yaml = lines.slice(lines.indexOf('apiVersion: rbac.authorization.k8s.io/v1'));
  return parseAllDocuments(yaml.slice(0, yaml.indexOf('')).join('\n')).map((document) => document.toJS());
};

/** The test needs a few dozen runs, and starts this many at a time. */
const PARALLEL_RUNS = 4;
const MANY_RUNS_TIMEOUT_MS = 300_000;

test(
  'the log of a rejected run has a Role and RoleBinding that grant the missing permissions as printed',
  inShop({ rps: 50 }, async (shop) => {
    const { all } = await readPlannedPermissions(shop);
    const withoutLeases = all.filter(({ resource }) => resource !== 'leases');
    const rejected = await shop.release({
      command: 'plan',
      kubeconfig: buildKubeconfigWithPermissions(shop, 'octocat', withoutLeases),
    });

    expectRejected(shop, rejected, 'forbidden');
    const [role, binding, ...others] = parseManifestsFromLog(rejected);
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

describe.concurrent('the Role that `plan` prints', () => {
  test(
    'a release with the Role that `plan` prints is promoted without any 403',
    inShop({ rps: 50 }, async (shop) => {
      const { all } = await readPlannedPermissions(shop);
      const release = await shop.release({
        metrics: ERRORS_METRIC,
        kubeconfig: buildKubeconfigWithPermissions(shop, 'least', all),
      });

      expectStatus(release, 'promoted', 'completed', 0);
      const forbiddenCalls = shop.cluster.calls.filter(({ user, code }) => user === 'least' && code === 403);
      expect(forbiddenCalls.map(({ verb, path }) => `${verb} ${path}`)).toEqual([]);
    }),
  );

  test(
    'rejects a release before any write if any required permission is missing, and names it',
    inShop({ rps: 50 }, async (shop) => {
      const { all, needed } = await readPlannedPermissions(shop);
      const queue = [...needed];
      const releases = new Map<string, ReleaseRun>();
      const runWorker = async (): Promise<void> => {
        for (let missing = queue.shift(); missing !== undefined; missing = queue.shift()) {
          const name = describePermission(missing);
          const otherPermissions = all.filter((permission) => permission !== missing);
          releases.set(
            name,
            await shop.release({ kubeconfig: buildKubeconfigWithPermissions(shop, name, otherPermissions) }),
          );
        }
      };
      await Promise.all(Array.from({ length: PARALLEL_RUNS }, runWorker));

      expect(releases.size).toBeGreaterThan(15);
      for (const [name, release] of releases) {
        expectRejected(shop, release, 'forbidden');
        const [verb, resource] = name.split(' ');
        expect(release.outputs['reason']).toContain(`on ${resource}: ${verb}`);
      }
    }),
    MANY_RUNS_TIMEOUT_MS,
  );

  test(
    '`plan` works without the optional permissions, and warns about what it could not check',
    inShop({ rps: 50 }, async (shop) => {
      const { needed } = await readPlannedPermissions(shop);
      const plan = await shop.release({
        command: 'plan',
        kubeconfig: buildKubeconfigWithPermissions(shop, 'narrow', needed),
      });

      expectStatus(plan, 'planned', 'planned', 0);
      expectFinding(plan, 'rbac-unreadable', 'warning', 'NetworkPolicy');
      expectClusterUntouched(shop);
    }),
  );
});
