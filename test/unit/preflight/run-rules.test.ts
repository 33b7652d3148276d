import { describe, expect, test } from 'vitest';
import { createFinding } from '../../../src/base/findings/finding.ts';
import { type KubeObject, ObjectCache } from '../../../src/base/kube/objects.ts';
import { createListRef } from '../../../src/base/kube/refs.ts';
import type { ClusterCheck, RuleContext } from '../../../src/base/ports/rule.ts';
import { runClusterChecks } from '../../../src/preflight/run-rules.ts';
import { createFakeCluster, type FakeCluster } from '../../fakes/cluster.ts';
import { buildTestSpec } from '../../fakes/spec.ts';
import { buildThreeStepPlan } from '../core/rollout/plan.ts';
import { createUnabortedSignal } from '../core/rollout/reconciler/adapters.ts';
import { stringContainingInOrder } from './input.ts';

const GROUP = 'example.com';
const buildGuardKind = (version: string) => ({ apiVersion: `${GROUP}/${version}`, kind: 'Guard', plural: 'guards' });
const GUARD_KIND = buildGuardKind('v2');
const buildGuardObject = (version: string): KubeObject => ({
  ...buildGuardKind(version),
  metadata: { name: 'one', namespace: 'shop' },
});
const FORBIDDEN = { kind: 'forbidden', message: 'no' } as const;
const PLAN = buildThreeStepPlan();
const RULE_CONTEXT: RuleContext = {
  spec: buildTestSpec(),
  target: PLAN.target,
  plan: PLAN,
  writtenFields: {},
  routeKinds: [],
};

/** Reports one finding for each cached Guard, with its API version as the message. */
const guardCheck: ClusterCheck = {
  name: 'guards',
  listReads: () => [createListRef(GUARD_KIND, 'shop')],
  permissions: [],
  findProblems: (_context, cache) =>
    cache
      .list(createListRef(GUARD_KIND, 'shop'))
      .map(({ apiVersion, metadata }) => createFinding('api-rejected', { where: metadata.name, message: apiVersion })),
};

const emptyCache: ObjectCache = new ObjectCache({ objects: new Map(), lists: new Map() });
const runGuardCheck = async (cluster: FakeCluster, discovered: readonly string[] | 'forbidden', cache = emptyCache) => {
  const discover: FakeCluster['discover'] = async () =>
    discovered === 'forbidden' ? FORBIDDEN : { kind: 'ok', value: [discovered] };
  const findings = await runClusterChecks(
    { ...cluster, discover },
    [guardCheck],
    RULE_CONTEXT,
    cache,
    createUnabortedSignal(),
  );
  return findings.map(
    ({ rule, severity, message }) => `${severity} ${rule === 'rbac-unreadable' ? rule : 'found'} ${message}`,
  );
};
const createListForbiddingCluster = (): FakeCluster => {
  const cluster = createFakeCluster({ objects: [buildGuardObject('v2')] });
  cluster.interfere((verb) => (verb === 'list' ? FORBIDDEN : undefined));
  return cluster;
};
const NOT_CHECKED = stringContainingInOrder('note rbac-unreadable', 'forbidden', 'Guard');

describe('kinds that cluster checks read', () => {
  test("lists a cluster check's kind if the cluster serves it", async () => {
    expect(await runGuardCheck(createFakeCluster({ objects: [buildGuardObject('v2')] }), [])).toEqual([
      'error found example.com/v2',
    ]);
  });

  test("lists a cluster check's kind in another API version if only that one is served", async () => {
    const cluster = createFakeCluster({ objects: [buildGuardObject('v1')], absent: [GUARD_KIND] });

    expect(await runGuardCheck(cluster, [`${GROUP}/v1`])).toEqual(['error found example.com/v1']);
  });

  test('reports `rbac-unreadable` for a served kind that may not be listed', async () => {
    expect(await runGuardCheck(createListForbiddingCluster(), [`${GROUP}/v2`])).toEqual([NOT_CHECKED]);
  });

  test('reports nothing for a kind that is not served, even if listing it is forbidden', async () => {
    expect(await runGuardCheck(createListForbiddingCluster(), [])).toEqual([]);
    expect(await runGuardCheck(createFakeCluster({ absent: [GUARD_KIND] }), [])).toEqual([]);
  });

  test('reports `rbac-unreadable` if both listing and discovery are forbidden', async () => {
    expect(await runGuardCheck(createListForbiddingCluster(), 'forbidden')).toEqual([NOT_CHECKED]);
  });

  test('does not list a kind again if it is already in the cache', async () => {
    const cache: ObjectCache = new ObjectCache({
      objects: new Map(),
      lists: new Map([[`${GUARD_KIND.apiVersion}/Guard/shop?`, [buildGuardObject('v2')]]]),
    });

    expect(await runGuardCheck(createListForbiddingCluster(), [], cache)).toEqual(['error found example.com/v2']);
  });
});
