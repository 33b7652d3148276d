import { describe, expect, test } from 'vitest';
import { formatObjectRef, type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { objectAt, seenOf, send, sendAll, type World } from '../../conformance/world.ts';
import { claimed, guard } from './claimed-route.ts';
import { accepted, grpcRoute, httpRoute, mapRoutes, routeOf, routesWorld, splitsOf, targetOf } from './routes.ts';

const [shopRef, adminRef, grpcRef] = [httpRoute('checkout'), httpRoute('admin'), grpcRoute('checkout')];
const refs = [shopRef, adminRef, grpcRef];
const target = targetOf(refs);

const start = claimed(
  routesWorld(
    ...refs.map((ref) => ({ ref, object: routeOf(ref, [{ backendRefs: [{ name: 'checkout', port: 80 }] }]) })),
  ),
);
const readCache = (snapshot: World) => seenOf(snapshot, gatewayApiRouter.reads(target));
const original = gatewayApiRouter.original(readCache(start), target);

const planRequests = (snapshot: World, weight: number) => {
  const planned = gatewayApiRouter.plan(readCache(snapshot), target, toWeightOnlyTraffic(weight), guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return planned.value;
};
const buildSnapshotAtWeight = (weight: number): World =>
  sendAll(sendAll(start, planRequests(start, 0)), planRequests(sendAll(start, planRequests(start, 0)), weight));
const atHalfWeight = buildSnapshotAtWeight(5_000);
const withoutObject = (snapshot: World, key: string): World => new Map([...snapshot].filter(([name]) => name !== key));
const listCanaryShares = (snapshot: World): readonly number[] =>
  splitsOf(snapshot).map((split) => split.canary / (split.canary + split.stable));

describe('a rollout with several HTTPRoutes and a GRPCRoute', () => {
  test('patches the routes in the order in which they are listed', () => {
    expect(planRequests(atHalfWeight, 8_000).map(({ ref }) => formatObjectRef(ref))).toEqual(refs.map(formatObjectRef));
    expect(listCanaryShares(atHalfWeight)).toEqual([0.5, 0.5, 0.5]);
  });

  test('confirms a weight only when every route has it and is accepted by its gateway', () => {
    const allAccepted = mapRoutes(atHalfWeight, (route) => accepted(route));
    expect(gatewayApiRouter.verify(readCache(allAccepted), target, toWeightOnlyTraffic(5_000), original)).toEqual({
      kind: 'reached',
      rung: 'V1',
    });

    const [first] = planRequests(allAccepted, 8_000);
    const partlyPatched = first === undefined ? null : send(allAccepted, first);
    if (partlyPatched === null) throw new Error('the first route cannot be written');

    expect(gatewayApiRouter.current(readCache(partlyPatched), target, original).ok).toBe(false);
    expect(gatewayApiRouter.verify(readCache(partlyPatched), target, toWeightOnlyTraffic(8_000), original).kind).toBe(
      'pending',
    );
    // Only the other two routes still need a patch.
    expect(planRequests(partlyPatched, 8_000).map(({ ref }) => formatObjectRef(ref))).toEqual(
      [adminRef, grpcRef].map(formatObjectRef),
    );
  });

  test('reports the weight as rejected if a gateway rejects any one of the routes', () => {
    const refused = mapRoutes(atHalfWeight, (route) =>
      accepted(route, route.metadata.name === 'admin' ? { Accepted: 'False' } : {}),
    );

    expect(gatewayApiRouter.verify(readCache(refused), target, toWeightOnlyTraffic(5_000), original).kind).toBe(
      'refused',
    );
  });

  test("does not report the weights as taken while any route's status is stale", () => {
    const withUnresolvedFirstRoute = (editOtherRoute: (route: KubeObject) => KubeObject) =>
      mapRoutes(atHalfWeight, (route) =>
        toCacheKey({ ...shopRef, ...route, name: route.metadata.name, namespace: 'shop' }) === toCacheKey(shopRef)
          ? accepted(route, { ResolvedRefs: 'False' })
          : editOtherRoute(route),
      );
    const verify = (snapshot: World) =>
      gatewayApiRouter.verify(readCache(snapshot), target, toWeightOnlyTraffic(5_000), original);

    expect(verify(withUnresolvedFirstRoute((route) => accepted(route)))).toMatchObject({
      kind: 'pending',
      taken: true,
    });
    expect(verify(withUnresolvedFirstRoute((route) => route))).not.toHaveProperty('taken');
  });

  test('rolls back all routes even if only some have the latest weight', () => {
    const [first, ...others] = planRequests(buildSnapshotAtWeight(2_000), 8_000);
    const partlyPatched = first === undefined ? null : send(buildSnapshotAtWeight(2_000), first);
    if (partlyPatched === null) throw new Error('the first route cannot be written');

    const rolledBack = sendAll(
      partlyPatched,
      gatewayApiRouter.planRollback(readCache(partlyPatched), target, guard, original),
    );

    expect(others).toHaveLength(2);
    expect(listCanaryShares(rolledBack)).toEqual([0, 0, 0]);
    expect(gatewayApiRouter.planRollback(readCache(rolledBack), target, guard, original)).toEqual([]);
  });

  test('names a deleted route in the error, and still rolls back and restores the others', () => {
    const withoutAdminRoute = withoutObject(atHalfWeight, toCacheKey(adminRef));

    const planned = gatewayApiRouter.plan(
      readCache(withoutAdminRoute),
      target,
      toWeightOnlyTraffic(8_000),
      guard,
      original,
    );
    const rolledBack = sendAll(
      withoutAdminRoute,
      gatewayApiRouter.planRollback(readCache(withoutAdminRoute), target, guard, original),
    );
    const restored = sendAll(rolledBack, gatewayApiRouter.restore(readCache(rolledBack), target, original, guard));

    expect(planned.ok ? '' : planned.problem).toContain('HTTPRoute shop/admin');
    expect(listCanaryShares(rolledBack)).toEqual([0, 0]);
    expect(gatewayApiRouter.restore(readCache(restored), target, original, guard)).toEqual([]);
    for (const ref of [shopRef, grpcRef]) expect(objectAt(restored, ref)['spec']).toEqual(objectAt(start, ref)['spec']);
  });
});
