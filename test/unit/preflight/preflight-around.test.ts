import { describe, expect, test } from 'vitest';
import { createFinding, type Finding } from '../../../src/base/findings/finding.ts';
import { type KubeObject, POD } from '../../../src/base/kube/objects.ts';
import { createListRef, createObjectRef, toCacheKey } from '../../../src/base/kube/refs.ts';
import type { ClusterCheck } from '../../../src/base/ports/rule.ts';
import type { Workload } from '../../../src/base/ports/workload.ts';
import { runPreflight } from '../../../src/preflight/preflight.ts';
import { type ClusterFaultInjector, createFakeCluster, type FakeCluster } from '../../fakes/cluster.ts';
import { buildServiceSelectingApp, buildSplitRoute } from '../core/rollout/reconciler/adapters.ts';
import { buildPreflightInput, healthyWorkload } from './input.ts';

const STATEFUL_SET = { apiVersion: 'apps/v1', kind: 'StatefulSet', plural: 'statefulsets' };
const NODE_LIST_REF = createListRef({ apiVersion: 'v1', kind: 'Node', plural: 'nodes' }, '');
const SAMPLE_POD_REF = createObjectRef(POD, 'shop', 'checkout-canary-sample');
const SAMPLE_POD_BODY = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: SAMPLE_POD_REF.name, namespace: 'shop' },
  spec: {},
};

const buildFinding = (message: string, severity: Finding['severity'] = 'warning'): Finding =>
  createFinding('stable-deleted', { where: 'here', message, severity });

const runPreflightWithChecks = (
  cluster: FakeCluster,
  change: Partial<Workload>,
  clusterChecks: readonly ClusterCheck[] = [],
) =>
  runPreflight(
    buildPreflightInput(cluster, {
      workload: {
        ...healthyWorkload,
        samplePod: () => ({
          verb: 'create',
          ref: SAMPLE_POD_REF,
          contentType: 'application/json',
          body: SAMPLE_POD_BODY,
        }),
        ...change,
      },
      clusterChecks,
    }),
  );

const listFindingMessages = (result: Awaited<ReturnType<typeof runPreflight>>): readonly string[] =>
  'findings' in result ? result.findings.map(({ message }) => message) : [];

const createShopCluster = (
  objects: readonly KubeObject[] = [],
  interference: ClusterFaultInjector | null = null,
): FakeCluster => {
  const cluster = createFakeCluster({
    objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout'), ...objects],
  });
  cluster.interfere(interference);
  return cluster;
};

describe('a Deployment that does not exist', () => {
  const statefulSetRef = createObjectRef(STATEFUL_SET, 'shop', 'checkout');
  const missingDeployment: Partial<Workload> = {
    sameNameWorkloads: () => [statefulSetRef],
    resolve: (cache) => ({
      target: null,
      findings: [buildFinding(cache.get(statefulSetRef) === null ? 'nothing of the name' : 'a StatefulSet', 'error')],
    }),
  };
  const stateful: KubeObject = { ...STATEFUL_SET, metadata: { name: 'checkout', namespace: 'shop', uid: 'u' } };

  test('reads workloads of other kinds with the same name as the missing Deployment', async () => {
    expect(
      listFindingMessages(await runPreflightWithChecks(createShopCluster([stateful]), missingDeployment)),
    ).toContain('a StatefulSet');
    expect(listFindingMessages(await runPreflightWithChecks(createShopCluster(), missingDeployment))).toContain(
      'nothing of the name',
    );
  });

  test('reports the Deployment as missing if reading other kinds is forbidden', async () => {
    const forbidden: ClusterFaultInjector = (verb, ref) =>
      verb === 'read' && ref.kind === 'StatefulSet' ? { kind: 'forbidden', message: 'no' } : undefined;

    expect(
      listFindingMessages(await runPreflightWithChecks(createShopCluster([stateful], forbidden), missingDeployment)),
    ).toContain('nothing of the name');
  });
});

describe('the cache that cluster checks receive', () => {
  const cacheProbe: ClusterCheck = {
    name: 'looking',
    listReads: () => [],
    listOptionalReads: () => [NODE_LIST_REF],
    permissions: [],
    findProblems: (_context, cache) => [
      buildFinding(cache.get(SAMPLE_POD_REF) === null ? 'no pod' : 'a pod as it was admitted'),
      buildFinding(cache.lists.has(toCacheKey(NODE_LIST_REF)) ? 'nodes' : 'no nodes'),
    ],
  };

  test('gives cluster checks the pod that a dry run admitted', async () => {
    const refusing: ClusterFaultInjector = (verb, ref) =>
      verb === 'create' && ref.kind === 'Pod' ? { kind: 'forbidden', message: 'no' } : undefined;

    expect(listFindingMessages(await runPreflightWithChecks(createShopCluster(), {}, [cacheProbe]))).toContain(
      'a pod as it was admitted',
    );
    expect(
      listFindingMessages(await runPreflightWithChecks(createShopCluster([], refusing), {}, [cacheProbe])),
    ).toContain('no pod');
  });

  test('omits a forbidden optional list from the cache, and reports no `rbac-unreadable`', async () => {
    const forbidden: ClusterFaultInjector = (verb) =>
      verb === 'list' ? { kind: 'forbidden', message: 'no' } : undefined;
    const withoutListPermission = await runPreflightWithChecks(createShopCluster([], forbidden), {}, [cacheProbe]);

    expect(listFindingMessages(await runPreflightWithChecks(createShopCluster(), {}, [cacheProbe]))).toContain('nodes');
    expect(listFindingMessages(withoutListPermission)).toContain('no nodes');
    expect(withoutListPermission).not.toHaveProperty(
      'findings',
      expect.arrayContaining([expect.objectContaining({ rule: 'rbac-unreadable' })]),
    );
  });
});
