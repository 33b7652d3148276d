import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { replicasRouter } from '../../../../src/adapters/routers/replicas.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import {
  DEPLOYMENT,
  ENDPOINT_SLICE,
  type KubeObject,
  ObjectCache,
  SERVICE,
} from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import {
  computeCanaryShareOfPods,
  countCanaryPodsForWeight,
  explainTooFewPodsForFirstWeight,
  toReplicaSteps,
} from '../../../../src/base/model/pod-share.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { createClusterSnapshot, listPatchOperations, readSnapshotIntoCache } from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([], { router: 'replicas', canaryService: null });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const buildDeployment = (name: string, count: number, status: object = {}, generation = 1): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'shop', uid: `uid-${name}`, generation },
  spec: { replicas: count },
  status: { observedGeneration: generation, readyReplicas: count, ...status },
});
const buildEndpointSlice = (pods: readonly string[]): KubeObject => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: 's', namespace: 'shop', labels: { 'kubernetes.io/service-name': 'checkout' } },
  endpoints: pods.map((name) => ({ targetRef: { kind: 'Pod', name } })),
});
const buildService = (spec: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec,
});
const buildCache = (
  stable: KubeObject,
  canary: KubeObject | null,
  slices: readonly KubeObject[] = [],
  spec: object = {},
) =>
  readSnapshotIntoCache(
    createClusterSnapshot([
      { ref: createObjectRef(DEPLOYMENT, 'shop', 'checkout'), object: stable },
      ...(canary === null ? [] : [{ ref: createObjectRef(DEPLOYMENT, 'shop', 'checkout-canary'), object: canary }]),
      { ref: createObjectRef(SERVICE, 'shop', 'checkout'), object: buildService(spec) },
      ...slices.map((object, index) => ({ ref: createObjectRef(ENDPOINT_SLICE, 'shop', `s${index}`), object })),
    ]),
    replicasRouter.listReads(target),
  );
const original = { stableReplicas: 4 };

describe("the canary's share of pods", () => {
  test('chooses the fewest canary pods whose share reaches the requested weight', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 9990 }), fc.integer({ min: 1, max: 2000 }), (weight, stable) => {
        const pods = countCanaryPodsForWeight(weight, stable) ?? 0;

        expect(pods / (pods + stable)).toBeGreaterThanOrEqual(weight / 10_000 - 1e-9);
        expect((pods - 1) / (pods - 1 + stable)).toBeLessThan(weight / 10_000);
      }),
      { seed: 7, numRuns: 2000 },
    );
  });

  test('converts a pod share back to a pod count that has the same share', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 500 }), fc.integer({ min: 1, max: 500 }), (canary, stable) => {
        const share = computeCanaryShareOfPods(canary, stable);
        const pods = countCanaryPodsForWeight(share, stable) ?? 0;

        expect(computeCanaryShareOfPods(pods, stable)).toBe(share);
        expect(pods).toBeLessThanOrEqual(canary);
      }),
      { seed: 7, numRuns: 2000 },
    );
  });

  test('a weight of 100% cannot be reached by scaling the canary', () => {
    expect(countCanaryPodsForWeight(10_000, 4)).toBeNull();
    expect(toReplicaSteps([1000, 10_000], 20)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('100% is not possible'),
    });
  });
});

describe('rollout steps as replica counts', () => {
  test('merges steps that need the same number of canary pods', () => {
    expect(toReplicaSteps([500, 1000, 2000, 5000], 10)).toEqual({
      ok: true,
      value: [
        { configuredWeight: 500, mergedWeights: [], weight: 909, canaryReplicas: 1 },
        { configuredWeight: 1000, mergedWeights: [], weight: 1666, canaryReplicas: 2 },
        { configuredWeight: 2000, mergedWeights: [], weight: 2307, canaryReplicas: 3 },
        { configuredWeight: 5000, mergedWeights: [], weight: 5000, canaryReplicas: 10 },
      ],
    });
    expect(toReplicaSteps([1000, 1500, 1666, 5000], 5)).toMatchObject({
      value: [
        { configuredWeight: 1666, mergedWeights: [1000, 1500], weight: 1666, canaryReplicas: 1 },
        { configuredWeight: 5000, mergedWeights: [], weight: 5000, canaryReplicas: 5 },
      ],
    });
  });

  test('reports the stable pods needed if one canary pod gets over twice the first weight', () => {
    expect(explainTooFewPodsForFirstWeight(500, 4)).toBe(
      'The first weight is 5%, but one canary pod next to 4 stable pods gets 20%. That weight needs at least 9 stable pods',
    );
    expect(explainTooFewPodsForFirstWeight(500, 8)).not.toBeNull();
    expect(explainTooFewPodsForFirstWeight(500, 9)).toBeNull();
  });

  test('suggests the smallest number of stable pods that makes the first weight acceptable', () => {
    for (let first = 10; first <= 5000; first += 10) {
      const problem = explainTooFewPodsForFirstWeight(first, 1);
      if (problem === null) continue;
      const needed = Number(/at least (\d+) stable/.exec(problem)?.[1]);
      expect(explainTooFewPodsForFirstWeight(first, needed)).toBeNull();
      expect(explainTooFewPodsForFirstWeight(first, needed - 1)).not.toBeNull();
    }
  });
});

describe('the replicas router', () => {
  test('scales only the canary Deployment, guarded by its uid and the fencing token', () => {
    const plan = replicasRouter.planTraffic(
      buildCache(buildDeployment('checkout', 4), buildDeployment('checkout-canary', 0)),
      target,
      toTrafficSplit(2000),
      guard,
      original,
    );

    expect(plan.ok && plan.value.map((request) => [request.ref.name, listPatchOperations(request)])).toEqual([
      [
        'checkout-canary',
        [
          { op: 'test', path: `/metadata/labels/${guard.holder.key.replace('/', '~1')}`, value: 'token-1' },
          { op: 'test', path: '/metadata/uid', value: 'uid-checkout-canary' },
          { op: 'test', path: '/metadata/name', value: 'checkout-canary' },
          { op: 'add', path: '/spec/replicas', value: 1 },
        ],
      ],
    ]);
  });

  test("sizes the canary by stable's initial or current replica count, whichever is larger", () => {
    const planCanaryReplicas = (stable: number) => {
      const plan = replicasRouter.planTraffic(
        buildCache(buildDeployment('checkout', stable), buildDeployment('checkout-canary', 0)),
        target,
        toTrafficSplit(5000),
        guard,
        original,
      );
      return plan.ok ? plan.value.flatMap(listPatchOperations).at(-1)?.value : plan.problem;
    };

    expect([planCanaryReplicas(2), planCanaryReplicas(4), planCanaryReplicas(7)]).toEqual([4, 4, 7]);
  });

  test('still reads the planned pod share after stable has scaled up', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 60 }),
        fc.integer({ min: 0, max: 60 }),
        fc.integer({ min: 1, max: 60 }),
        (start, addedPods, pods) => {
          const share = computeCanaryShareOfPods(pods, start);
          const stable = buildDeployment('checkout', start + addedPods);
          const canary = buildDeployment('checkout-canary', countCanaryPodsForWeight(share, start + addedPods) ?? 0);

          const current = replicasRouter.readTraffic(buildCache(stable, canary), target, { stableReplicas: start });

          expect(current).toEqual({ ok: true, value: toTrafficSplit(share) });
        },
      ),
      { seed: 7, numRuns: 500 },
    );
  });

  test('reports the actual pod share after stable has scaled down', () => {
    const current = replicasRouter.readTraffic(
      buildCache(buildDeployment('checkout', 1), buildDeployment('checkout-canary', 1)),
      target,
      original,
    );

    expect(current).toEqual({ ok: true, value: toTrafficSplit(5000) });
  });

  test('reads a missing canary Deployment as weight 0, and cannot give it traffic', () => {
    const cacheWithoutCanary = buildCache(buildDeployment('checkout', 4), null);

    expect(replicasRouter.readTraffic(cacheWithoutCanary, target, original)).toEqual({
      ok: true,
      value: toTrafficSplit(0),
    });
    expect(replicasRouter.planTraffic(cacheWithoutCanary, target, toTrafficSplit(0), guard, original)).toEqual({
      ok: true,
      value: [],
    });
    expect(replicasRouter.planTraffic(cacheWithoutCanary, target, toTrafficSplit(2000), guard, original)).toMatchObject(
      {
        ok: false,
        problem: expect.stringContaining('does not exist'),
      },
    );
    expect(replicasRouter.verify(cacheWithoutCanary, target, toTrafficSplit(0), original)).toEqual({
      kind: 'reached',
      level: 'V2',
    });
    expect(replicasRouter.planRollback(cacheWithoutCanary, target, guard, original)).toEqual([]);
  });

  test.each([
    [
      'the controller has not seen the change',
      buildDeployment('checkout-canary', 1, { observedGeneration: 1 }, 2),
      [buildEndpointSlice(['checkout-canary-6f-aaaaa'])],
      /the Deployment controller to observe/,
    ],
    [
      'a pod is not ready',
      buildDeployment('checkout-canary', 1, { readyReplicas: 0 }),
      [],
      /1 ready canary pods \(currently 0\)/,
    ],
    [
      'the endpoint is missing',
      buildDeployment('checkout-canary', 1),
      [buildEndpointSlice(['checkout-5c-aaaaa'])],
      /1 canary endpoints in Service checkout \(currently 0\)/,
    ],
  ])('keeps the weight pending while %s', (_name, canary, slices, text) => {
    expect(
      replicasRouter.verify(
        buildCache(buildDeployment('checkout', 4), canary, slices),
        target,
        toTrafficSplit(2000),
        original,
      ),
    ).toEqual({
      kind: 'pending',
      waitingFor: expect.stringMatching(text),
    });
  });

  test('verifies only to the level V1 if the EndpointSlices were not read', () => {
    const cacheWithoutSlices = new ObjectCache({
      ...buildCache(buildDeployment('checkout', 4), buildDeployment('checkout-canary', 1)),
      lists: new Map(),
    });

    expect(replicasRouter.verify(cacheWithoutSlices, target, toTrafficSplit(2000), original)).toEqual({
      kind: 'reached',
      level: 'V1',
    });
  });

  test('counts a dual-stack pod in two EndpointSlices once', () => {
    const dualStackSlices = [
      buildEndpointSlice(['checkout-canary-6f-aaaaa']),
      buildEndpointSlice(['checkout-canary-6f-aaaaa']),
    ];

    expect(
      replicasRouter.verify(
        buildCache(buildDeployment('checkout', 4), buildDeployment('checkout-canary', 1), dualStackSlices),
        target,
        toTrafficSplit(2000),
        original,
      ),
    ).toEqual({ kind: 'reached', level: 'V2' });
  });

  test('warns about a Service with ClientIP affinity or a Local traffic policy', () => {
    const warnings = replicasRouter
      .check(
        buildCache(buildDeployment('checkout', 4), null, [], {
          sessionAffinity: 'ClientIP',
          internalTrafficPolicy: 'Local',
        }),
        target,
      )
      .map(formatRouteFindingLine);

    expect(warnings).toEqual([
      expect.stringMatching(/warning route-version-affinity .*Service shop\/checkout.*sessionAffinity ClientIP/),
      expect.stringMatching(/warning replicas-topology .*Service shop\/checkout/),
    ]);
  });
});
