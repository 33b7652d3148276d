import { describe, expect, test } from 'vitest';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { formatObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import {
  applyRequestsOrThrow,
  type ClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
  tryApplyRequest,
} from '../../../conformance/world.ts';
import { gatewayGuard, withRouteFencingTokens } from './claimed-route.ts';
import {
  buildAcceptedRoutesSnapshot,
  buildGatewayRoute,
  buildGrpcRouteRef,
  buildHttpRouteRef,
  buildRouterTarget,
  mapGatewayRoutes,
  readGatewaySplits,
  withAcceptedParents,
} from './routes.ts';

const [shopRef, adminRef, grpcRef] = [
  buildHttpRouteRef('checkout'),
  buildHttpRouteRef('admin'),
  buildGrpcRouteRef('checkout'),
];
const refs = [shopRef, adminRef, grpcRef];
const target = buildRouterTarget(refs);

const start = withRouteFencingTokens(
  buildAcceptedRoutesSnapshot(
    ...refs.map((ref) => ({
      ref,
      object: buildGatewayRoute(ref, [{ backendRefs: [{ name: 'checkout', port: 80 }] }]),
    })),
  ),
);
const readCache = (snapshot: ClusterSnapshot) => readSnapshotIntoCache(snapshot, gatewayApiRouter.listReads(target));
const original = gatewayApiRouter.recordOriginal(readCache(start), target);

const planRequests = (snapshot: ClusterSnapshot, weight: number) => {
  const planned = gatewayApiRouter.planTraffic(
    readCache(snapshot),
    target,
    toTrafficSplit(weight),
    gatewayGuard,
    original,
  );
  if (!planned.ok) throw new Error(planned.problem);
  return planned.value;
};
const buildSnapshotAtWeight = (weight: number): ClusterSnapshot =>
  applyRequestsOrThrow(
    applyRequestsOrThrow(start, planRequests(start, 0)),
    planRequests(applyRequestsOrThrow(start, planRequests(start, 0)), weight),
  );
const atHalfWeight = buildSnapshotAtWeight(5_000);
const withoutObject = (snapshot: ClusterSnapshot, key: string): ClusterSnapshot =>
  new Map([...snapshot].filter(([name]) => name !== key));
const listCanaryShares = (snapshot: ClusterSnapshot): readonly number[] =>
  readGatewaySplits(snapshot).map((split) => split.canary / (split.canary + split.stable));

describe('a rollout with several HTTPRoutes and a GRPCRoute', () => {
  test('patches the routes in the order in which they are listed', () => {
    expect(planRequests(atHalfWeight, 8_000).map(({ ref }) => formatObjectRef(ref))).toEqual(refs.map(formatObjectRef));
    expect(listCanaryShares(atHalfWeight)).toEqual([0.5, 0.5, 0.5]);
  });

  test('confirms a weight only when every route has it and is accepted by its gateway', () => {
    const allAccepted = mapGatewayRoutes(atHalfWeight, (route) => withAcceptedParents(route));
    expect(gatewayApiRouter.verify(readCache(allAccepted), target, toTrafficSplit(5_000), original)).toEqual({
      kind: 'reached',
      level: 'V1',
    });

    const [first] = planRequests(allAccepted, 8_000);
    const partlyPatched = first === undefined ? null : tryApplyRequest(allAccepted, first);
    if (partlyPatched === null) throw new Error('the first route cannot be written');

    expect(gatewayApiRouter.readTraffic(readCache(partlyPatched), target, original).ok).toBe(false);
    expect(gatewayApiRouter.verify(readCache(partlyPatched), target, toTrafficSplit(8_000), original).kind).toBe(
      'pending',
    );
    // Only the other two routes still need a patch.
    expect(planRequests(partlyPatched, 8_000).map(({ ref }) => formatObjectRef(ref))).toEqual(
      [adminRef, grpcRef].map(formatObjectRef),
    );
  });

  test('reports the weight as rejected if a gateway rejects any one of the routes', () => {
    const refused = mapGatewayRoutes(atHalfWeight, (route) =>
      withAcceptedParents(route, route.metadata.name === 'admin' ? { Accepted: 'False' } : {}),
    );

    expect(gatewayApiRouter.verify(readCache(refused), target, toTrafficSplit(5_000), original).kind).toBe('refused');
  });

  test("does not report the weights as taken while any route's status is stale", () => {
    const withUnresolvedFirstRoute = (editOtherRoute: (route: KubeObject) => KubeObject) =>
      mapGatewayRoutes(atHalfWeight, (route) =>
        toCacheKey({ ...shopRef, ...route, name: route.metadata.name, namespace: 'shop' }) === toCacheKey(shopRef)
          ? withAcceptedParents(route, { ResolvedRefs: 'False' })
          : editOtherRoute(route),
      );
    const verify = (snapshot: ClusterSnapshot) =>
      gatewayApiRouter.verify(readCache(snapshot), target, toTrafficSplit(5_000), original);

    expect(verify(withUnresolvedFirstRoute((route) => withAcceptedParents(route)))).toMatchObject({
      kind: 'pending',
      areWeightsApplied: true,
    });
    expect(verify(withUnresolvedFirstRoute((route) => route))).not.toHaveProperty('areWeightsApplied');
  });

  test('rolls back all routes even if only some have the latest weight', () => {
    const [first, ...others] = planRequests(buildSnapshotAtWeight(2_000), 8_000);
    const partlyPatched = first === undefined ? null : tryApplyRequest(buildSnapshotAtWeight(2_000), first);
    if (partlyPatched === null) throw new Error('the first route cannot be written');

    const rolledBack = applyRequestsOrThrow(
      partlyPatched,
      gatewayApiRouter.planRollback(readCache(partlyPatched), target, gatewayGuard, original),
    );

    expect(others).toHaveLength(2);
    expect(listCanaryShares(rolledBack)).toEqual([0, 0, 0]);
    expect(gatewayApiRouter.planRollback(readCache(rolledBack), target, gatewayGuard, original)).toEqual([]);
  });

  test('names a deleted route in the error, and still rolls back and restores the others', () => {
    const withoutAdminRoute = withoutObject(atHalfWeight, toCacheKey(adminRef));

    const planned = gatewayApiRouter.planTraffic(
      readCache(withoutAdminRoute),
      target,
      toTrafficSplit(8_000),
      gatewayGuard,
      original,
    );
    const rolledBack = applyRequestsOrThrow(
      withoutAdminRoute,
      gatewayApiRouter.planRollback(readCache(withoutAdminRoute), target, gatewayGuard, original),
    );
    const restored = applyRequestsOrThrow(
      rolledBack,
      gatewayApiRouter.restore(readCache(rolledBack), target, original, gatewayGuard),
    );

    expect(planned.ok ? '' : planned.problem).toContain('HTTPRoute shop/admin');
    expect(listCanaryShares(rolledBack)).toEqual([0, 0]);
    expect(gatewayApiRouter.restore(readCache(restored), target, original, gatewayGuard)).toEqual([]);
    for (const ref of [shopRef, grpcRef])
      expect(getSnapshotObject(restored, ref)['spec']).toEqual(getSnapshotObject(start, ref)['spec']);
  });
});
