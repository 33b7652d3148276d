import { describe, expect, test } from 'vitest';
import { type KubeObject, NODE } from '../../../../../src/base/kube/objects.ts';
import { hostPortsCheck } from '../../../../../src/preflight/rules/workload/host-ports.ts';
import { buildHealthyDeployment, buildRuleMatcher, buildShopObject } from '../../../core/workloads/deployment/world.ts';
import { type ClusterCheckSetup, runClusterCheck, summarizeFindings } from '../run-cluster-check.ts';

const READY_STATUS = { conditions: [{ type: 'Ready', status: 'True' }] };

const buildNodes = (count: number, rest: Record<string, unknown> = {}): readonly KubeObject[] =>
  Array.from({ length: count }, (_, index) =>
    buildShopObject(NODE, `node-${index + 1}`, { status: READY_STATUS, ...rest }),
  );

const buildHostPortDeployment = (podSpec: Record<string, unknown> = {}, spec: Record<string, unknown> = {}) =>
  buildHealthyDeployment({
    replicas: 2,
    spec: { strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }, ...spec },
    podSpec: {
      containers: [{ name: 'app', image: 'app:1', ports: [{ containerPort: 80, hostPort: 8080 }] }],
      ...podSpec,
    },
  });

const runHostPortsCheck = (others: readonly KubeObject[], setup: ClusterCheckSetup = {}) =>
  runClusterCheck(hostPortsCheck, { stable: buildHostPortDeployment(), others, ...setup });

describe('required pod anti-affinity', () => {
  const buildAntiAffinityDeployment = (matchLabels: Record<string, string>, rest = {}) =>
    buildHealthyDeployment({
      replicas: 3,
      labels: { app: 'checkout', tier: 'web' },
      podSpec: {
        affinity: {
          podAntiAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: [
              { labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname', ...rest },
            ],
          },
        },
      },
    });
  const checkOnThreeNodes = (stable: KubeObject) => runHostPortsCheck(buildNodes(3), { stable });

  test("needs a node for every pod if the anti-affinity also matches the canary's pods", () => {
    expect(checkOnThreeNodes(buildAntiAffinityDeployment({ tier: 'web' }))).toMatchObject([
      buildRuleMatcher('pod-anti-affinity', 7, 3),
    ]);
  });

  test('needs an extra node only for the surge pod if the anti-affinity matches only stable', () => {
    expect(checkOnThreeNodes(buildAntiAffinityDeployment({ app: 'checkout' }))).toMatchObject([
      buildRuleMatcher('pod-anti-affinity', 4, 3),
    ]);
  });

  test.each([
    ['within a version only', { matchLabelKeys: ['pod-template-hash'] }],
    ['by zone', { topologyKey: 'topology.kubernetes.io/zone' }],
  ])('ignores anti-affinity that applies %s', (_, rest) => {
    expect(checkOnThreeNodes(buildAntiAffinityDeployment({ tier: 'web' }, rest))).toEqual([]);
  });

  test('reports no anti-affinity finding if nodes cannot be listed', () => {
    expect(runHostPortsCheck([], { stable: buildAntiAffinityDeployment({ tier: 'web' }), unread: ['Node'] })).toEqual(
      [],
    );
  });
});

describe('hostPort', () => {
  test('needs one node per hostPort pod: two stable, two canary and one surge', () => {
    expect(runHostPortsCheck(buildNodes(4))).toMatchObject([
      {
        severity: 'error',
        code: 'unsafe-strategy',
        allow: 'hostPort',
        ...buildRuleMatcher('host-port', 8080, 'hostPort', 5, 4),
      },
    ]);
    expect(runHostPortsCheck(buildNodes(5))).toEqual([]);
  });

  test('needs no node for a surge pod if maxUnavailable lets stable update without one', () => {
    const stable = buildHostPortDeployment({}, { strategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 1 } } });

    expect(runHostPortsCheck(buildNodes(4), { stable })).toEqual([]);
  });

  test.each([
    ['is cordoned', { spec: { unschedulable: true } }],
    ['has a taint', { spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } }],
    ['is not ready', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }],
  ])('does not count a node that %s as available for a hostPort', (_, rest) => {
    expect(summarizeFindings(runHostPortsCheck([...buildNodes(4), ...buildNodes(1, rest)]))).toEqual([
      'error unsafe-strategy hostPort',
    ]);
  });

  test('counts a node only if the pod tolerates its taints and matches its labels', () => {
    const stable = buildHostPortDeployment({
      tolerations: [{ key: 'gpu', operator: 'Exists' }],
      nodeSelector: { zone: 'a' },
    });
    const fitting = { metadata: { labels: { zone: 'a' } }, spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } };

    expect(runHostPortsCheck(buildNodes(5, fitting), { stable })).toEqual([]);
    expect(summarizeFindings(runHostPortsCheck(buildNodes(5), { stable }))).toEqual(['error unsafe-strategy hostPort']);
  });

  test('only warns about a hostPort if nodes cannot be listed', () => {
    expect(runHostPortsCheck([], { unread: ['Node'] })).toMatchObject([
      { severity: 'warning', ...buildRuleMatcher('host-port', 5) },
    ]);
  });

  test('treats every containerPort as a host port with hostNetwork', () => {
    const stable = buildHostPortDeployment({
      hostNetwork: true,
      containers: [{ name: 'app', image: 'app:1', ports: [{ containerPort: 80 }, { containerPort: 9090 }] }],
    });

    expect(runHostPortsCheck(buildNodes(1), { stable })[0]).toMatchObject(
      buildRuleMatcher('host-port', 80, 9090, 'hostNetwork'),
    );
  });

  test('reports nothing for a Deployment without a hostPort', () => {
    expect(runHostPortsCheck(buildNodes(1), { stable: buildHealthyDeployment() })).toEqual([]);
  });
});
