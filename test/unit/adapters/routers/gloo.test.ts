import { describe, expect, test } from 'vitest';
import { glooRouter } from '../../../../src/adapters/routers/gloo/gloo.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildGlooObject,
  buildGlooSnapshot,
  buildKubeDestination,
  buildMultiDestinationRoute,
  buildSingleDestinationRoute,
  buildUpstreamDestination,
  buildWeightedDestination,
  getGlooRoutes,
  glooRouteTableRef,
  glooVirtualServiceRef,
  withGlooRoutes,
  withGlooStatus,
} from './gloo-routes.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([glooRouteTableRef], { router: 'gloo' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const withFencingTokens = (snapshot: ClusterSnapshot): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, glooRouteTableRef);
  const annotations = { [guard.holder.key]: 'token-1', [guard.rollbackToken.key]: 'r-1' };
  return new Map(snapshot).set(toCacheKey(glooRouteTableRef), {
    ...object,
    metadata: { ...object.metadata, annotations },
  });
};
const readCache = (snapshot: ClusterSnapshot) => readSnapshotIntoCache(snapshot, glooRouter.listReads(target));
const startRollout = (route: unknown) => {
  const snapshot = withFencingTokens(buildGlooSnapshot([route]));
  return { world: snapshot, original: glooRouter.recordOriginal(readCache(snapshot), target) };
};
const setWeight = (
  snapshot: ClusterSnapshot,
  weight: number,
  original = glooRouter.recordOriginal(readCache(snapshot), target),
): ClusterSnapshot => {
  const result = glooRouter.planTraffic(readCache(snapshot), target, toTrafficSplit(weight), guard, original);
  if (!result.ok) throw new Error(result.problem);
  return applyRequestsOrThrow(snapshot, result.value);
};
const getRouteAction = (snapshot: ClusterSnapshot) =>
  asRecord(getGlooRoutes(getSnapshotObject(snapshot, glooRouteTableRef))[0])['routeAction'];
const editDestinations = (snapshot: ClusterSnapshot, change: (destinations: unknown[]) => unknown): ClusterSnapshot => {
  const object: KubeObject = structuredClone(getSnapshotObject(snapshot, glooRouteTableRef));
  const [route] = getGlooRoutes(object) as { routeAction: { multi: { destinations: unknown[] } } }[];
  change(route?.routeAction.multi.destinations ?? []);
  return withUpdatedObject(snapshot, glooRouteTableRef, withGlooRoutes(object, [route]));
};
const runCheck = (object: KubeObject, rolloutTarget = target) =>
  glooRouter.check(
    readSnapshotIntoCache(
      createClusterSnapshot([{ ref: rolloutTarget.routes[0] ?? glooRouteTableRef, object }]),
      glooRouter.listReads(rolloutTarget),
    ),
    rolloutTarget,
  );

describe('a Gloo route with a single destination', () => {
  test.each([
    ['a Service', buildKubeDestination('checkout'), buildKubeDestination('checkout-canary')],
    ['a discovered Upstream', buildUpstreamDestination('checkout'), buildUpstreamDestination('checkout-canary')],
    [
      'a subset',
      { ...buildKubeDestination('checkout'), subset: { values: { tier: 'a' } } },
      { ...buildKubeDestination('checkout-canary'), subset: { values: { tier: 'a' } } },
    ],
  ])('converts a single destination to a weighted list, and back at the end: %s', (_name, stable, canary) => {
    const { world, original } = startRollout(buildSingleDestinationRoute(stable));

    const shifted = setWeight(world, 1000, original);
    const restored = applyRequestsOrThrow(shifted, glooRouter.restore(readCache(shifted), target, original, guard));

    expect(getRouteAction(shifted)).toEqual({
      multi: { destinations: [buildWeightedDestination(stable, 90), buildWeightedDestination(canary, 10)] },
    });
    expect(getRouteAction(restored)).toEqual({ single: stable });
  });

  test('replaces `single` with `multi` in one patch, so the route always has a destination', () => {
    const { world, original } = startRollout(buildSingleDestinationRoute(buildKubeDestination('checkout')));

    const result = glooRouter.planTraffic(readCache(world), target, toTrafficSplit(0), guard, original);

    expect(result.ok && result.value).toHaveLength(1);
    expect(getRouteAction(setWeight(world, 0, original))).toEqual({
      multi: {
        destinations: [
          buildWeightedDestination(buildKubeDestination('checkout'), 100),
          buildWeightedDestination(buildKubeDestination('checkout-canary'), 0),
        ],
      },
    });
  });

  test("keeps the list at the end if a destination was added, and gives the canary's weight to stable", () => {
    const { world, original } = startRollout(buildSingleDestinationRoute(buildKubeDestination('checkout')));
    const edited = editDestinations(setWeight(world, 1000, original), (list) =>
      list.push(buildWeightedDestination(buildKubeDestination('search'), 25)),
    );

    const restored = applyRequestsOrThrow(edited, glooRouter.restore(readCache(edited), target, original, guard));

    expect(getRouteAction(restored)).toEqual({
      multi: {
        destinations: [
          buildWeightedDestination(buildKubeDestination('checkout'), 100),
          buildWeightedDestination(buildKubeDestination('search'), 25),
        ],
      },
    });
    expect(glooRouter.restore(readCache(restored), target, original, guard)).toEqual([]);
  });

  test("restores the single destination if the canary's destination was already removed", () => {
    const { world, original } = startRollout(buildSingleDestinationRoute(buildKubeDestination('checkout')));
    const edited = editDestinations(setWeight(world, 1000, original), (list) => list.pop());

    const restored = applyRequestsOrThrow(edited, glooRouter.restore(readCache(edited), target, original, guard));

    expect(getRouteAction(restored)).toEqual({ single: buildKubeDestination('checkout') });
  });

  test("keeps the list at the end if stable's destination was given options", () => {
    const { world, original } = startRollout(buildSingleDestinationRoute(buildKubeDestination('checkout')));
    const options = { headerManipulation: { requestHeadersToRemove: ['x'] } };
    const edited = editDestinations(setWeight(world, 1000, original), (list) =>
      Object.assign(list[0] as object, { options }),
    );

    const restored = applyRequestsOrThrow(edited, glooRouter.restore(readCache(edited), target, original, guard));

    expect(getRouteAction(restored)).toEqual({
      multi: { destinations: [{ ...buildWeightedDestination(buildKubeDestination('checkout'), 100), options }] },
    });
  });
});

describe('matching Gloo destinations to the stable Service', () => {
  test.each([
    ['a Service of another namespace', { kube: { ref: { name: 'checkout', namespace: 'edge' }, port: 80 } }],
    ['a Service without a namespace', { kube: { ref: { name: 'checkout' }, port: 80 } }],
    ['an Upstream of another Service', { upstream: { name: 'shop-checkout-v2-80', namespace: 'gloo-system' } }],
    ['an Upstream of another namespace', { upstream: { name: 'edge-checkout-80', namespace: 'gloo-system' } }],
    ['an Upstream without a port', { upstream: { name: 'shop-checkout', namespace: 'gloo-system' } }],
    ['a Consul service', { consul: { serviceName: 'checkout' } }],
  ])('does not mistake %s for stable', (_name, destination) => {
    const messages = runCheck(
      withGlooStatus(buildGlooObject([buildSingleDestinationRoute(destination)]), 'Accepted'),
    ).map(formatRouteFindingLine);

    expect(messages.join('\n')).toMatch(/route-no-stable-backend .*Service checkout/);
  });

  test("rejects a discovered Upstream if the name of the canary's Upstream would be truncated", () => {
    const longName = 'c'.repeat(50);
    const rolloutTarget = buildRouterTarget([glooRouteTableRef], {
      router: 'gloo',
      service: longName,
      canaryService: `${longName}-canary`,
    });

    const findings = runCheck(
      buildGlooObject([buildSingleDestinationRoute(buildUpstreamDestination(longName))]),
      rolloutTarget,
    ).filter(({ severity }) => severity === 'error');

    expect(findings).toMatchObject([{ rule: 'gloo-upstream-name' }]);
    expect(findings.map(({ message, advice }) => `${message} ${advice}`)).toEqual([
      expect.stringMatching(/Service c+-canary .*truncated.*`kube: /),
    ]);
  });
});

test('warns about the end of life of open source Gloo in every release', () => {
  expect(
    runCheck(
      withGlooStatus(buildGlooObject([buildSingleDestinationRoute(buildKubeDestination('checkout'))]), 'Accepted'),
    ),
  ).toEqual([
    expect.objectContaining({
      severity: 'warning',
      rule: 'router-end-of-life',
      message: expect.stringContaining('2026-12-31'),
    }),
  ]);
});

test.each([
  [
    'session affinity',
    { ...buildSingleDestinationRoute(buildKubeDestination('checkout')), options: { lbHash: { hashPolicies: [] } } },
    /route-pod-affinity .*lbHash/,
  ],
  [
    'a subset',
    buildSingleDestinationRoute({ ...buildKubeDestination('checkout'), subset: { values: { tier: 'a' } } }),
    /gloo-subset/,
  ],
])('warns before the rollout about a Gloo route with %s', (_name, route, message) => {
  const [, ...findings] = runCheck(
    withGlooStatus(
      buildGlooObject([route, buildSingleDestinationRoute(buildKubeDestination('search'), '/search')]),
      'Accepted',
    ),
  );

  expect(findings).toMatchObject([{ severity: 'warning' }]);
  expect(formatRouteFindingLine(findings[0])).toMatch(message);
});

test('suggests the RouteTable as the route if the VirtualService delegates to it', () => {
  const rolloutTarget = buildRouterTarget([glooVirtualServiceRef], { router: 'gloo' });
  const route = { matchers: [{ prefix: '/' }], delegateAction: { ref: { name: 'checkout', namespace: 'shop' } } };

  const advice = runCheck(buildGlooObject([route], glooVirtualServiceRef), rolloutTarget).map(
    (finding) => finding.advice,
  );

  expect(advice.join('\n')).toMatch(/RouteTable.*Service checkout/);
});

describe("weight verification by Gloo's status", () => {
  const { world, original } = startRollout(buildSingleDestinationRoute(buildKubeDestination('checkout')));
  const written = setWeight(world, 1000, original);
  const verify = (state: unknown, reason?: string) => {
    const object = withGlooStatus(getSnapshotObject(written, glooRouteTableRef), state, reason);
    return glooRouter.verify(
      readCache(new Map(written).set(toCacheKey(glooRouteTableRef), object)),
      target,
      toTrafficSplit(1000),
      original,
    );
  };

  test("waits the settle time after Accepted, because Gloo's status has no generation", () => {
    expect(verify('Accepted')).toEqual({ kind: 'reached', level: 'V0' });
    expect(verify(1)).toEqual({ kind: 'reached', level: 'V0' });
    expect(glooRouter.capabilities.settleMs).toBe(10_000);
  });

  test("keeps waiting on a Warning state, because the canary's Upstream may not be discovered yet", () => {
    expect(verify('Warning', 'upstream not found')).toEqual({
      kind: 'pending',
      waitingFor: 'Gloo to accept RouteTable shop/checkout (upstream not found)',
      areWeightsApplied: true,
    });
  });

  test('reports a Rejected state as a rejection, with a truncated reason', () => {
    const verdict = verify('Rejected', 'x'.repeat(5000));

    expect(verdict.kind === 'refused' && verdict.reason.length < 300).toBe(true);
  });
});

test.each([
  null,
  7,
  [null, 7, 'x'],
  [{ routeAction: 7 }],
  [{ routeAction: { single: { kube: 7, upstream: [] } } }],
  [{ routeAction: { multi: { destinations: [{ destination: 7, weight: 1 }, {}] } } }],
])('does not throw on malformed Gloo routes: %j', (routes) => {
  expect(() => runCheck(withGlooStatus(buildGlooObject(routes), { a: 1 }))).not.toThrow();
});

test('rejects rescaled weights whose sum is too large for Envoy', () => {
  const largeWeightRoute = buildMultiDestinationRoute([
    buildWeightedDestination(buildKubeDestination('checkout'), 3_000_001),
    buildWeightedDestination(buildKubeDestination('search'), 2_000_001),
  ]);

  expect(
    runCheck(withGlooStatus(buildGlooObject([largeWeightRoute]), 'Accepted'))
      .map(formatRouteFindingLine)
      .join('\n'),
  ).toMatch(/error route-weights-inexact .*RouteTable shop\/checkout.*spec\.routes\[0\].*1000.*100000000/);
});
