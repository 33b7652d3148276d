import { describe, expect, test } from 'vitest';
import { type KubeObject, REPLICA_SET } from '../../../../../src/base/kube/objects.ts';
import { isListRef } from '../../../../../src/base/kube/refs.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildShopObject,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
} from './world.ts';

const createStableAndCanary = (name: string) => {
  const stable = buildHealthyDeployment({ name });
  const stableService = buildClusterIpService('svc', { app: name });
  const target = resolveTargetOrThrow([stable, stableService], { deployment: name });
  const canary = createPlannedCanaryObject(buildCacheForTarget(target, [stable, stableService]), target, 'canary', 1);
  return { stable, canary, target };
};

const getPodNameRegexes = (target: Target, objects: readonly KubeObject[], includePods = false) =>
  deploymentWorkload.podsExpression(buildCacheForTarget(target, objects, includePods), target);

/** Matches a pod's name against the whole regex, as Prometheus does. */
const matchesPodName = (expression: string | null, object: KubeObject): boolean =>
  expression !== null && new RegExp(`^(?:${expression})$`).test(object.metadata.name);

describe("the regex for a version's pod names", () => {
  test("builds each version's pod regex from its ReplicaSets, without matching the other version", () => {
    const { stable, canary, target } = createStableAndCanary('checkout');
    const sets = [buildOwnedReplicaSet(stable, '7d9f6'), buildOwnedReplicaSet(canary, '5c6d7')] as const;

    const { stable: stableRegex, canary: canaryRegex } = getPodNameRegexes(target, [stable, canary, ...sets]);

    expect(stableRegex).toBe('checkout-7d9f6-[a-z0-9]{5}');
    expect(canaryRegex).toBe('checkout-canary-5c6d7-[a-z0-9]{5}');
    expect(matchesPodName(stableRegex, buildOwnedPod(sets[0], 'x2b4c'))).toBe(true);
    expect(matchesPodName(stableRegex, buildOwnedPod(sets[1], 'x2b4c'))).toBe(false);
    expect(matchesPodName(canaryRegex, buildOwnedPod(sets[0], 'x2b4c'))).toBe(false);
  });

  test('includes every ReplicaSet with replicas in the pod regex, and none that is scaled to 0', () => {
    const { stable, target } = createStableAndCanary('checkout');
    const sets = [
      buildOwnedReplicaSet(stable, 'bbb'),
      buildOwnedReplicaSet(stable, 'aaa'),
      buildOwnedReplicaSet(stable, 'old', 1, 0),
    ];

    expect(getPodNameRegexes(target, [stable, ...sets]).stable).toBe('(checkout-aaa-|checkout-bbb-)[a-z0-9]{5}');
  });

  test("includes stable's terminating pods in the regex, unless stable was updated to the new version", () => {
    const { stable, target } = createStableAndCanary('checkout');
    const containers = target.images.map(({ container, image }) => ({ name: container, image }));
    const getRegexWithTerminatingPod = (owner: KubeObject) => {
      const old = buildOwnedReplicaSet(owner, 'old', 1, 0);
      return getPodNameRegexes(
        target,
        [owner, buildOwnedReplicaSet(owner, 'new', 2), old, buildOwnedPod(old, 'x2b4c')],
        true,
      ).stable;
    };

    expect(getRegexWithTerminatingPod(stable)).toBe('(checkout-new-|checkout-old-)[a-z0-9]{5}');
    expect(getRegexWithTerminatingPod(buildHealthyDeployment({ podSpec: { containers } }))).toBe(
      'checkout-new-[a-z0-9]{5}',
    );
  });

  test('returns no pod regex for a version without pods', () => {
    const { stable, target } = createStableAndCanary('checkout');

    expect(getPodNameRegexes(target, [stable, buildOwnedReplicaSet(stable, 'aaa', 1, 0)])).toEqual({
      stable: null,
      canary: null,
    });
  });

  test("excludes another owner's ReplicaSet with the same labels from the pod regex", () => {
    const { stable, target } = createStableAndCanary('checkout');
    const foreign = buildShopObject(REPLICA_SET, 'foreign', {
      metadata: { labels: { app: 'checkout' } },
      spec: { replicas: 1 },
    });

    expect(getPodNameRegexes(target, [stable, foreign]).stable).toBeNull();
  });

  test('escapes dots as `[.]`, because a PromQL string would consume a backslash', () => {
    const { stable, target } = createStableAndCanary('a.b');

    expect(getPodNameRegexes(target, [stable, buildOwnedReplicaSet(stable, '1')]).stable).toBe('a[.]b-1-[a-z0-9]{5}');
  });

  test('truncates long pod name prefixes as the API server does', () => {
    const name = 'x'.repeat(60);
    const { stable, target } = createStableAndCanary(name);
    const set = buildOwnedReplicaSet(stable, '7d9f6');
    const firstPod = buildOwnedPod(set, 'abcde');

    const { stable: expression } = getPodNameRegexes(target, [stable, set, firstPod]);

    expect(expression).toBe(`${'x'.repeat(58)}[a-z0-9]{5}`);
    expect(matchesPodName(expression, firstPod)).toBe(true);
  });

  test("lists exact pod names if another Deployment's truncated names have the same prefix", () => {
    const name = 'x'.repeat(60);
    const { stable, target } = createStableAndCanary(name);
    const neighbour = buildHealthyDeployment({ name: `${name}-neighbour`, labels: { app: 'other' } });
    const [ownSet, neighbourSet] = [buildOwnedReplicaSet(stable, 'aaa'), buildOwnedReplicaSet(neighbour, 'bbb')];
    const [firstPod, secondPod, neighbourPod] = [
      buildOwnedPod(ownSet, 'ddddd'),
      buildOwnedPod(ownSet, 'ccccc'),
      buildOwnedPod(neighbourSet, 'eeeee'),
    ];

    const { stable: expression } = getPodNameRegexes(target, [
      stable,
      neighbour,
      ownSet,
      neighbourSet,
      firstPod,
      secondPod,
      neighbourPod,
    ]);

    expect(expression).toBe(`(${secondPod.metadata.name}|${firstPod.metadata.name})`);
    expect(matchesPodName(expression, neighbourPod)).toBe(false);
  });
});

describe('the lists that a rollout reads', () => {
  const listSelectors = (target: Target, includePods: boolean) =>
    deploymentWorkload
      .listReads(target, includePods)
      .filter(isListRef)
      .map(({ kind, labelSelector }) => `${kind}: ${labelSelector}`);

  test('narrows the EndpointSlice, ReplicaSet and Pod lists to stable and the canary', () => {
    expect(listSelectors(createStableAndCanary('checkout').target, true)).toEqual([
      'EndpointSlice: kubernetes.io/service-name in (svc,svc-canary)',
      'ReplicaSet: app in (checkout,checkout-canary)',
      'Pod: app in (checkout,checkout-canary)',
    ]);
  });

  test('lists all pods if names are so long that other Deployments may share the prefix', () => {
    expect(listSelectors(createStableAndCanary('x'.repeat(60)).target, false)).toEqual([
      'EndpointSlice: kubernetes.io/service-name in (svc,svc-canary)',
      'ReplicaSet: app',
      'Pod: ',
    ]);
  });

  test('lists no EndpointSlices for a queue worker without a Service', () => {
    const { target } = createStableAndCanary('checkout');

    expect(listSelectors({ ...target, service: null, canaryService: null }, false)).toEqual([
      'ReplicaSet: app in (checkout,checkout-canary)',
    ]);
  });
});

describe("the label selector for a version's pods", () => {
  const getPodListRef = (version: VersionRole, target: Target, objects: readonly KubeObject[]) =>
    deploymentWorkload.getPodsRef(buildCacheForTarget(target, objects), target, version);

  test("lists each version's pods by its own Deployment's selector", () => {
    const { stable, canary, target } = createStableAndCanary('checkout');
    const list = { apiVersion: 'v1', kind: 'Pod', plural: 'pods', namespace: target.namespace };

    expect(getPodListRef('stable', target, [stable, canary])).toEqual({ ...list, labelSelector: 'app=checkout' });
    expect(getPodListRef('canary', target, [stable, canary])).toEqual({
      ...list,
      labelSelector: 'app=checkout-canary',
    });
  });

  test("knows the canary's pod selector before the canary is created", () => {
    const { stable, canary, target } = createStableAndCanary('checkout');

    expect(getPodListRef('canary', target, [stable])).toEqual(getPodListRef('canary', target, [stable, canary]));
  });

  test("includes stable's matchExpressions in both versions' pod selectors", () => {
    const labels = { app: 'checkout', tier: 'web' };
    const matchExpressions = [
      { key: 'tier', operator: 'In', values: ['web', 'api'] },
      { key: 'legacy', operator: 'DoesNotExist' },
      { key: 'app', operator: 'Exists' },
      { key: 'zone', operator: 'NotIn', values: ['x', 'y'] },
    ];
    const stable = buildHealthyDeployment({ labels, selector: { matchLabels: { app: 'checkout' }, matchExpressions } });
    const target = resolveTargetOrThrow([stable, buildClusterIpService('svc', labels)]);

    expect(getPodListRef('stable', target, [stable]).labelSelector).toBe(
      'app=checkout,tier in (web,api),!legacy,app,zone notin (x,y)',
    );
    expect(getPodListRef('canary', target, [stable]).labelSelector).toBe(
      'app=checkout-canary,tier in (web,api),!legacy,app,zone notin (x,y)',
    );
  });

  test('selects no pods, rather than all, without a Deployment or a selector', () => {
    const { stable, target } = createStableAndCanary('checkout');
    const spec = stable['spec'] as object;
    const matchesNothing = 'pod-template-hash,!pod-template-hash';

    expect(getPodListRef('stable', target, []).labelSelector).toBe(matchesNothing);
    expect(getPodListRef('canary', target, []).labelSelector).toBe(matchesNothing);
    expect(getPodListRef('stable', target, [{ ...stable, spec: { ...spec, selector: {} } }]).labelSelector).toBe(
      matchesNothing,
    );
  });
});

test("lists a version's pods newest first", () => {
  const { stable, target } = createStableAndCanary('checkout');
  const set = buildOwnedReplicaSet(stable, 'aaa');
  const createdAtMinute = (minute: number) => ({ metadata: { creationTimestamp: `2026-01-01T00:0${minute}:00Z` } });
  const pods = [
    buildOwnedPod(set, 'bbbbb', createdAtMinute(1)),
    buildOwnedPod(set, 'aaaaa', createdAtMinute(1)),
    buildOwnedPod(set, 'ccccc', createdAtMinute(2)),
  ];

  const names = deploymentWorkload
    .listPods(
      buildCacheForTarget(target, [stable, set, ...pods, buildOwnedPod(null, '1', { labels: { app: 'checkout' } })]),
      target,
      'stable',
    )
    .map(({ metadata }) => metadata.name);

  expect(names).toEqual(['checkout-aaa-ccccc', 'checkout-aaa-aaaaa', 'checkout-aaa-bbbbb']);
});
