import { describe, expect, test } from 'vitest';
import { type KubeObject, NODE, POD, RESOURCE_QUOTA } from '../../../../../src/base/kube/objects.ts';
import { capacityCheck } from '../../../../../src/preflight/rules/workload/capacity.ts';
import { POD_SPLIT_CAPABILITIES } from '../../../core/rollout/plan.ts';
import { buildHealthyDeployment, buildRuleMatcher, buildShopObject } from '../../../core/workloads/deployment/world.ts';
import { type ClusterCheckSetup, runClusterCheck, summarizeFindings } from '../run-cluster-check.ts';

/**
 * Stable runs 4 pods that each request half a CPU and 256 MiB. The plan adds 4 canary pods, and 1 surge pod while
 * stable is updated.
 */
const STABLE = buildHealthyDeployment({
  replicas: 4,
  podSpec: {
    containers: [{ name: 'app', image: 'app:1', resources: { requests: { cpu: '500m', memory: '256Mi' } } }],
  },
});

const buildQuota = (hard: Record<string, string>, used: Record<string, string>, spec: Record<string, unknown> = {}) =>
  buildShopObject(RESOURCE_QUOTA, 'team', { spec: { hard, ...spec }, status: { hard, used } });

const runCapacityCheck = (others: readonly KubeObject[], setup: ClusterCheckSetup = {}) =>
  runClusterCheck(capacityCheck, { stable: STABLE, others, ...setup });

describe('ResourceQuotas', () => {
  test('rejects a rollout whose peak exceeds a ResourceQuota, with the numbers, and offers `allow`', () => {
    const hard = { pods: '8', 'requests.cpu': '4', memory: '10Gi', 'limits.cpu': '1' };
    const [finding, ...others] = runCapacityCheck([
      buildQuota(hard, { pods: '4', 'requests.cpu': '2', memory: '1Gi' }),
    ]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'policy-mismatch', allow: 'ResourceQuota/team' });
    expect(finding).toMatchObject(buildRuleMatcher('quota-exceeded', 9, 'pods', 5, 4, 8, 'requests.cpu', 2.5, 2, 4));
    expect(finding?.message).not.toMatch(/memory|limits/);
  });

  test('accepts a ResourceQuota with just enough room', () => {
    const used = { pods: '4', 'requests.cpu': '2', 'requests.memory': '1Gi' };

    expect(
      runCapacityCheck([buildQuota({ pods: '9', 'requests.cpu': '4.5', 'requests.memory': '2304Mi' }, used)]),
    ).toEqual([]);
  });

  test("counts stable's pods even if the ResourceQuota's status does not include them yet", () => {
    const checkUncountedQuota = (hard: Record<string, string>) => runCapacityCheck([buildQuota(hard, {})]);

    expect(checkUncountedQuota({ pods: '8' })[0]).toMatchObject(buildRuleMatcher('quota-exceeded', 'pods', 5, 4, 8));
    expect(checkUncountedQuota({ 'requests.cpu': '4' })[0]).toMatchObject(
      buildRuleMatcher('quota-exceeded', 'requests.cpu', 2.5, 2, 4),
    );
    expect(checkUncountedQuota({ pods: '9', 'requests.cpu': '4.5' })).toEqual([]);
  });

  test('counts injected sidecars against the ResourceQuota', () => {
    const admit = (sent: KubeObject) => {
      const spec = sent['spec'] as { containers: readonly unknown[] };
      const proxy = { name: 'proxy', image: 'proxy:1', resources: { requests: { cpu: '100m' } } };
      return { ...sent, spec: { ...spec, containers: [...spec.containers, proxy] } };
    };
    const tight = buildQuota({ 'requests.cpu': '4.5' }, { 'requests.cpu': '2' });

    expect(summarizeFindings(runCapacityCheck([tight]))).toEqual([]);
    expect(summarizeFindings(runCapacityCheck([tight], { admit }))).toEqual([
      'error policy-mismatch ResourceQuota/team',
    ]);
  });

  test('needs less quota with `promote-at: last-step` or pod-based weights', () => {
    const tight = buildQuota({ pods: '8' }, { pods: '4' });

    expect(runCapacityCheck([tight])).toHaveLength(1);
    expect(runCapacityCheck([tight], { plan: { promoteAt: 'last-step' } })).toEqual([]);
    expect(runCapacityCheck([tight], { plan: { capabilities: POD_SPLIT_CAPABILITIES } })).toEqual([]);
  });

  test.each([
    ['scopes', { scopes: ['BestEffort'] }],
    ['a scope selector', { scopeSelector: { matchExpressions: [] } }],
  ])('only warns about an exceeded ResourceQuota with %s', (_, spec) => {
    expect(summarizeFindings(runCapacityCheck([buildQuota({ pods: '4' }, { pods: '4' }, spec)]))).toEqual([
      'warning policy-mismatch',
    ]);
  });

  test('ignores a ResourceQuota whose limits are not valid quantities', () => {
    expect(runCapacityCheck([buildShopObject(RESOURCE_QUOTA, 'odd', { status: { hard: { pods: 'many' } } })])).toEqual(
      [],
    );
  });
});

describe('node capacity', () => {
  const buildNode = (name: string, cpu: string, pods = '110') =>
    buildShopObject(NODE, name, {
      status: {
        conditions: [{ type: 'Ready', status: 'True' }],
        allocatable: { cpu, memory: '16Gi', pods },
      },
    });
  const buildPodOnNode = (nodeName: string, cpu: string, phase = 'Running') =>
    buildShopObject(POD, `${nodeName}-${cpu}-${phase}`, {
      spec: { nodeName, containers: [{ name: 'a', resources: { requests: { cpu } } }] },
      status: { phase },
    });
  const planCommand = { spec: { command: 'plan' } } as const;

  test("`plan` warns if the nodes have no room for the rollout's peak", () => {
    // Two more pods fit on the first node, next to stable's pod, and one on the second. The spare CPU of different
    // nodes cannot be combined.
    const others = [
      buildNode('node-1', '2.4'),
      buildPodOnNode('node-1', '500m'),
      buildNode('node-2', '1'),
      buildPodOnNode('node-2', '200m'),
    ];
    expect(runCapacityCheck(others, planCommand)).toMatchObject([
      { severity: 'warning', where: 'nodes', ...buildRuleMatcher('node-capacity', 5, '0.5 CPU', '256 MiB', 2, 3) },
    ]);
  });

  test('accepts nodes with enough room, and does not count completed pods', () => {
    const ended = buildPodOnNode('node-1', '64', 'Succeeded');

    expect(runCapacityCheck([buildNode('node-1', '8'), ended], planCommand)).toEqual([]);
  });

  test('reports nothing about node capacity if the cluster lists no nodes', () => {
    expect(runCapacityCheck([], planCommand)).toEqual([]);
  });

  test("respects a node's limit on the number of pods", () => {
    expect(runCapacityCheck([buildNode('node-1', '64', '3')], planCommand)[0]).toMatchObject(
      buildRuleMatcher('node-capacity', 5, 1, 2),
    );
  });

  test('reports once that capacity is unchecked if nodes or pods cannot be listed', () => {
    for (const unread of [['Node'], ['Pod'], ['Node', 'Pod']]) {
      expect(runCapacityCheck([], { ...planCommand, unread })).toMatchObject([{ rule: 'node-capacity-unchecked' }]);
    }
  });

  test('skips the node capacity check in a release, because listing all pods is expensive', () => {
    expect(runCapacityCheck([], { unread: ['Node', 'Pod'] })).toEqual([]);
  });
});
