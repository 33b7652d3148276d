import { describe, expect, test } from 'vitest';
import { formatObjectRef, type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { objectAt, seenOf, send, sendAll, type World } from '../../conformance/world.ts';
import { claimed, guard } from './claimed-route.ts';
import { accepted, grpcRoute, httpRoute, mapRoutes, routeOf, routesWorld, splitsOf, targetOf } from './routes.ts';

const [shop, admin, calls] = [httpRoute('checkout'), httpRoute('admin'), grpcRoute('checkout')];
const refs = [shop, admin, calls];
const target = targetOf(refs);

const start = claimed(
  routesWorld(
    ...refs.map((ref) => ({ ref, object: routeOf(ref, [{ backendRefs: [{ name: 'checkout', port: 80 }] }]) })),
  ),
);
const read = (world: World) => seenOf(world, gatewayApiRouter.reads(target));
const original = gatewayApiRouter.original(read(start), target);

const requests = (world: World, weight: number) => {
  const planned = gatewayApiRouter.plan(read(world), target, toWeightOnlyTraffic(weight), guard, original);
  if (!planned.ok) throw new Error(planned.problem);
  return planned.value;
};
const at = (weight: number): World =>
  sendAll(sendAll(start, requests(start, 0)), requests(sendAll(start, requests(start, 0)), weight));
const half = at(5_000);
const without = (world: World, key: string): World => new Map([...world].filter(([name]) => name !== key));
const canary = (world: World): readonly number[] =>
  splitsOf(world).map((split) => split.canary / (split.canary + split.stable));

describe('several routes of one rollout, of both kinds', () => {
  test('get a weight one after the other, in the order in which they are named', () => {
    expect(requests(half, 8_000).map(({ ref }) => formatObjectRef(ref))).toEqual(refs.map(formatObjectRef));
    expect(canary(half)).toEqual([0.5, 0.5, 0.5]);
  });

  test('are at a weight when every one of them is, and its gateways say so', () => {
    const taken = mapRoutes(half, (route) => accepted(route));
    expect(gatewayApiRouter.verify(read(taken), target, toWeightOnlyTraffic(5_000), original)).toEqual({
      kind: 'reached',
      rung: 'V1',
    });

    const [first] = requests(taken, 8_000);
    const ahead = first === undefined ? null : send(taken, first);
    if (ahead === null) throw new Error('the first route cannot be written');

    expect(gatewayApiRouter.current(read(ahead), target, original).ok).toBe(false);
    expect(gatewayApiRouter.verify(read(ahead), target, toWeightOnlyTraffic(8_000), original).kind).toBe('pending');
    // What is left to write is that of the others.
    expect(requests(ahead, 8_000).map(({ ref }) => formatObjectRef(ref))).toEqual([admin, calls].map(formatObjectRef));
  });

  test('are refused when one of them is, whatever the others say', () => {
    const refused = mapRoutes(half, (route) =>
      accepted(route, route.metadata.name === 'admin' ? { Accepted: 'False' } : {}),
    );

    expect(gatewayApiRouter.verify(read(refused), target, toWeightOnlyTraffic(5_000), original).kind).toBe('refused');
  });

  test('are not taken by the gateways while one of them has still to be looked at', () => {
    const seen = (later: (route: KubeObject) => KubeObject) =>
      mapRoutes(half, (route) =>
        toCacheKey({ ...shop, ...route, name: route.metadata.name, namespace: 'shop' }) === toCacheKey(shop)
          ? accepted(route, { ResolvedRefs: 'False' })
          : later(route),
      );
    const verify = (world: World) => gatewayApiRouter.verify(read(world), target, toWeightOnlyTraffic(5_000), original);

    expect(verify(seen((route) => accepted(route)))).toMatchObject({ kind: 'pending', taken: true });
    expect(verify(seen((route) => route))).not.toHaveProperty('taken');
  });

  test('all go back, also those whose weight was never raised or was reverted by somebody', () => {
    const [first, ...others] = requests(at(2_000), 8_000);
    const ahead = first === undefined ? null : send(at(2_000), first);
    if (ahead === null) throw new Error('the first route cannot be written');

    const home = sendAll(ahead, gatewayApiRouter.planRollback(read(ahead), target, guard, original));

    expect(others).toHaveLength(2);
    expect(canary(home)).toEqual([0, 0, 0]);
    expect(gatewayApiRouter.planRollback(read(home), target, guard, original)).toEqual([]);
  });

  test('one that was deleted is a problem that names it; the others go back and are put back', () => {
    const two = without(half, toCacheKey(admin));

    const planned = gatewayApiRouter.plan(read(two), target, toWeightOnlyTraffic(8_000), guard, original);
    const home = sendAll(two, gatewayApiRouter.planRollback(read(two), target, guard, original));
    const restored = sendAll(home, gatewayApiRouter.restore(read(home), target, original, guard));

    expect(planned.ok ? '' : planned.problem).toContain('HTTPRoute shop/admin');
    expect(canary(home)).toEqual([0, 0]);
    expect(gatewayApiRouter.restore(read(restored), target, original, guard)).toEqual([]);
    for (const ref of [shop, calls]) expect(objectAt(restored, ref)['spec']).toEqual(objectAt(start, ref)['spec']);
  });
});
