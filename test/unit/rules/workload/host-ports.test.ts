import { describe, expect, test } from 'vitest';
import { type KubeObject, NODE } from '../../../../src/kube/objects/objects.ts';
import { hostPortsCheck } from '../../../../src/rules/workload/host-ports.ts';
import { deployment, object, ofRule } from '../../workloads/deployment/world.ts';
import { type Around, findAround, marksOf } from '../around.ts';

const READY = { conditions: [{ type: 'Ready', status: 'True' }] };

const nodes = (count: number, rest: Record<string, unknown> = {}): readonly KubeObject[] =>
  Array.from({ length: count }, (_, index) => object(NODE, `node-${index + 1}`, { status: READY, ...rest }));

const taking = (podSpec: Record<string, unknown> = {}, spec: Record<string, unknown> = {}) =>
  deployment({
    replicas: 2,
    spec: { strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } }, ...spec },
    podSpec: {
      containers: [{ name: 'app', image: 'app:1', ports: [{ containerPort: 80, hostPort: 8080 }] }],
      ...podSpec,
    },
  });

const found = (others: readonly KubeObject[], around: Around = {}) =>
  findAround(hostPortsCheck, { stable: taking(), others, ...around });

describe('pods that keep from each other', () => {
  const keeping = (matchLabels: Record<string, string>, rest = {}) =>
    deployment({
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
  const neededBy = (stable: KubeObject) => found(nodes(3), { stable });

  test('need a node each, the canary’s too where it has the label', () => {
    expect(neededBy(keeping({ tier: 'web' }))).toMatchObject([ofRule('pod-anti-affinity', 7, 3)]);
  });

  test('need one more for all of the canary’s, which have another value', () => {
    expect(neededBy(keeping({ app: 'checkout' }))).toMatchObject([ofRule('pod-anti-affinity', 5, 3)]);
  });

  test.each([
    ['within a version only', { matchLabelKeys: ['pod-template-hash'] }],
    ['by zone', { topologyKey: 'topology.kubernetes.io/zone' }],
  ])('are nothing to tell where they do so %s', (_, rest) => {
    expect(neededBy(keeping({ tier: 'web' }, rest))).toEqual([]);
  });

  test('are nothing to tell where nodes cannot be read', () => {
    expect(found([], { stable: keeping({ tier: 'web' }), unread: ['Node'] })).toEqual([]);
  });
});

describe('a port of the node', () => {
  test('needs a node for each pod of the plan: two, two more, and one while stable is updated', () => {
    expect(found(nodes(4))).toMatchObject([
      { severity: 'error', code: 'unsafe-strategy', allow: 'hostPort', ...ofRule('host-port', 8080, 'hostPort', 5, 4) },
    ]);
    expect(found(nodes(5))).toEqual([]);
  });

  test('needs no node for a surge that may fail to come, as a pod may be missing instead', () => {
    const stable = taking({}, { strategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 1 } } });

    expect(found(nodes(4), { stable })).toEqual([]);
  });

  test.each([
    ['is cordoned', { spec: { unschedulable: true } }],
    ['has a taint', { spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } }],
    ['is not ready', { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }],
  ])('cannot be had of a node that %s', (_, rest) => {
    expect(marksOf(found([...nodes(4), ...nodes(1, rest)]))).toEqual(['error unsafe-strategy hostPort']);
  });

  test('can be had of a node whose taint is tolerated and whose labels are asked for', () => {
    const stable = taking({ tolerations: [{ key: 'gpu', operator: 'Exists' }], nodeSelector: { zone: 'a' } });
    const fitting = { metadata: { labels: { zone: 'a' } }, spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } };

    expect(found(nodes(5, fitting), { stable })).toEqual([]);
    expect(marksOf(found(nodes(5), { stable }))).toEqual(['error unsafe-strategy hostPort']);
  });

  test('is warned of where nodes cannot be read', () => {
    expect(found([], { unread: ['Node'] })).toMatchObject([{ severity: 'warning', ...ofRule('host-port', 5) }]);
  });

  test('is every declared one with the network of the node', () => {
    const stable = taking({
      hostNetwork: true,
      containers: [{ name: 'app', image: 'app:1', ports: [{ containerPort: 80 }, { containerPort: 9090 }] }],
    });

    expect(found(nodes(1), { stable })[0]).toMatchObject(ofRule('host-port', 80, 9090, 'hostNetwork'));
  });

  test('is nothing to look for without one', () => {
    expect(found(nodes(1), { stable: deployment() })).toEqual([]);
  });
});
