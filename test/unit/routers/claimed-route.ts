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
export const claimed = (snapshot: World): World =>
  mapRoutes(snapshot, (route) => ({
    ...route,
    metadata: { ...route.metadata, annotations: { [guard.holder.key]: 'token-1', [guard.wayBack.key]: 'r-1' } },
  }));
export const worldOfRules = (rules: readonly unknown[]): World =>
  claimed(routesWorld({ ref, object: routeOf(ref, rules) }));
export const read = (snapshot: World, rolloutTarget: Target = target) =>
  seenOf(snapshot, gatewayApiRouter.reads(rolloutTarget));
export const planned = (
  snapshot: World,
  weight: number,
  original = gatewayApiRouter.original(read(snapshot), target),
) => gatewayApiRouter.plan(read(snapshot), target, toWeightOnlyTraffic(weight), guard, original);
export const requests = (
  snapshot: World,
  weight: number,
  original = gatewayApiRouter.original(read(snapshot), target),
) => {
  const result = planned(snapshot, weight, original);
  if (!result.ok) throw new Error(result.problem);
  return result.value;
};
export const set = (
  snapshot: World,
  weight: number,
  original = gatewayApiRouter.original(read(snapshot), target),
): World => sendAll(snapshot, requests(snapshot, weight, original));
export const entries = (snapshot: World, ruleIndex = 0) => backendsOf(rulesOf(objectAt(snapshot, ref))[ruleIndex]);
export const change = (snapshot: World, edit: (rules: unknown[]) => unknown): World => {
  const route: KubeObject = structuredClone(objectAt(snapshot, ref));
  const rules = structuredClone(rulesOf(route)) as unknown[];
  edit(rules);
  return write(snapshot, ref, { ...route, spec: { ...(route['spec'] as object), rules } });
};
export const simple = [
  { matches: [{ path: { type: 'PathPrefix', value: '/' } }], backendRefs: [{ name: 'checkout', port: 80 }] },
];
