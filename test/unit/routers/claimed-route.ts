import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import type { Target } from '../../../src/model/plan.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { objectAt, seenOf, sendAll, type World, write } from '../../conformance/world.ts';
import { backendsOf, httpRoute, mapRoutes, routeOf, routesWorld, rulesOf, targetOf } from './routes.ts';

// An HTTPRoute that carries a rollout's fencing tokens, and helpers that run the Gateway API router on it.

export const ref = httpRoute();
export const target = targetOf([ref]);
export const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
export const claimed = (world: World): World =>
  mapRoutes(world, (route) => ({
    ...route,
    metadata: { ...route.metadata, annotations: { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' } },
  }));
export const worldOfRules = (rules: readonly unknown[]): World =>
  claimed(routesWorld({ ref, object: routeOf(ref, rules) }));
export const read = (world: World, rolloutTarget: Target = target) =>
  seenOf(world, gatewayApiRouter.reads(rolloutTarget));
export const planned = (world: World, weight: number, original = gatewayApiRouter.original(read(world), target)) =>
  gatewayApiRouter.plan(read(world), target, toWeightOnlyTraffic(weight), guard, original);
export const requests = (world: World, weight: number, original = gatewayApiRouter.original(read(world), target)) => {
  const result = planned(world, weight, original);
  if (!result.ok) throw new Error(result.problem);
  return result.value;
};
export const set = (world: World, weight: number, original = gatewayApiRouter.original(read(world), target)): World =>
  sendAll(world, requests(world, weight, original));
export const entries = (world: World, ruleIndex = 0) => backendsOf(rulesOf(objectAt(world, ref))[ruleIndex]);
export const change = (world: World, edit: (rules: unknown[]) => unknown): World => {
  const route: KubeObject = structuredClone(objectAt(world, ref));
  const rules = structuredClone(rulesOf(route)) as unknown[];
  edit(rules);
  return write(world, ref, { ...route, spec: { ...(route['spec'] as object), rules } });
};
export const simple = [
  { matches: [{ path: { type: 'PathPrefix', value: '/' } }], backendRefs: [{ name: 'checkout', port: 80 }] },
];
