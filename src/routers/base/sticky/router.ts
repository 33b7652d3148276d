import type { Guard } from '../../../kube/objects/fencing-tokens.ts';
import type { Operation } from '../../../kube/objects/json-patch.ts';
import { type ObjectCache, type Request, refKey, refText } from '../../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { Traffic } from '../../../rollout/model/traffic.ts';
import { fieldsOf } from '../../../util/shape.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import { isClaimed } from '../findings.ts';
import { existingRoutes } from '../kinds.ts';
import { afterWrites, joined, tokenTest, unchanged } from '../patches.ts';
import type { StickyDialect, StickyRoute } from './dialect.ts';

/** The key in the router's `original`, beside those of the weights. */
const originalKey = ({ ref }: Pick<StickyRoute, 'ref'>): string => `sticky ${refKey(ref)}`;

const routesIn = (cache: ObjectCache, target: Target, original?: Json): readonly StickyRoute[] => {
  const { sticky: cookie } = target;
  if (cookie === undefined) return [];
  return existingRoutes(cache, target).map((route) => ({
    ...{ ...route, target, cookie },
    original: (fieldsOf(original)[originalKey(route)] ?? null) as Json,
  }));
};

const withoutPins = ({ sticky: _sticky, ...traffic }: Traffic): Traffic => traffic;

/** Whether clients are pinned. The problem: a cookie overrides the weights for only one version, or on only some rules. */
const pinsOf = (
  dialect: StickyDialect,
  routes: readonly StickyRoute[],
  canary: BasisPoints,
): Result<boolean, string> => {
  const incomplete = routes.find((route) => !dialect.isPinned(route));
  if (incomplete === undefined) return ok(routes.length > 0);
  // After a rollback, the cookies for stable may remain in force: all traffic goes there anyway.
  const holds = routes.some((route) => dialect.held(route).some((version) => version === 'canary' || canary > 0));
  return holds ? problem(`${refText(incomplete.ref)}: its sticky session settings were changed`) : ok(false);
};

/** Adds operations to the forward patch of each route, so that no proxy sees new weights with old pins. */
const forward = (
  requests: readonly Request[],
  routes: readonly StickyRoute[],
  guard: Guard,
  change: (route: StickyRoute) => readonly Operation[],
): readonly Request[] =>
  routes.reduce((all, route) => {
    const guards = [...unchanged(route.object), tokenTest(route.ref, guard.holder)];
    return joined(all, route.ref, guards, change({ ...route, object: afterWrites(all, route) }));
  }, requests);

const viewOf = ({ hide }: StickyDialect, cache: ObjectCache, target: Target): ObjectCache => {
  const routes = routesIn(cache, target);
  if (hide === undefined || routes.length === 0) return cache;
  const hidden = routes.map((route) => [refKey(route.ref), hide(route)] as const);
  return { ...cache, objects: new Map([...cache.objects, ...hidden]) };
};

/** Adds `sticky: true` to a router. It must be the outermost wrapper, because the others must not see its rules. */
export const withSticky = (router: TrafficRouter, dialect: StickyDialect): TrafficRouter => {
  const view = (cache: ObjectCache, target: Target): ObjectCache => viewOf(dialect, cache, target);
  const released = (requests: readonly Request[], routes: readonly StickyRoute[], guard: Guard): readonly Request[] =>
    routes.reduce(
      (all, route) => joined(all, route.ref, [tokenTest(route.ref, guard.wayBack)], dialect.release(route)),
      requests,
    );
  const current: TrafficRouter['current'] = (cache, target, original) => {
    const now = router.current(view(cache, target), target, original);
    if (!now.ok) return now;
    const pins = pinsOf(dialect, routesIn(cache, target), now.value.canary);
    if (!pins.ok) return pins;
    return pins.value ? ok({ ...now.value, sticky: true }) : now;
  };
  return {
    ...router,
    sticky: dialect.kinds,
    current,
    check: (cache, target, original) => [
      ...router.check(view(cache, target), target, original),
      ...routesIn(cache, target).flatMap((route) => (isClaimed(route, target) ? [] : dialect.check(route))),
    ],
    original: (cache, target) => {
      const weights = router.original(view(cache, target), target);
      const own = routesIn(cache, target).map((route) => [originalKey(route), dialect.original?.(route) ?? null]);
      return own.length === 0 ? weights : { ...fieldsOf(weights), ...Object.fromEntries(own) };
    },
    plan: (cache, target, want, guard, original) => {
      const weights = router.plan(view(cache, target), target, withoutPins(want), guard, original);
      if (!weights.ok) return weights;
      const routes = routesIn(cache, target, original);
      return ok(forward(weights.value, routes, guard, (route) => dialect.write(route, want.sticky === true)));
    },
    wayBack: (cache, target, guard, original) => {
      const holding = routesIn(cache, target).filter((route) => dialect.held(route).includes('canary'));
      return released(router.wayBack(view(cache, target), target, guard, original), holding, guard);
    },
    returns: (cache, target, guard) =>
      released(router.returns(view(cache, target), target, guard), routesIn(cache, target), guard),
    restore: (cache, target, original, guard) => {
      const weights = router.restore(view(cache, target), target, original, guard);
      return forward(weights, routesIn(cache, target, original), guard, dialect.remove);
    },
    verify: (cache, target, want, original) => {
      const pins = pinsOf(dialect, routesIn(cache, target), want.canary);
      const verdict = router.verify(view(cache, target), target, withoutPins(want), original);
      if (verdict.kind !== 'reached' || (pins.ok && pins.value === (want.sticky === true))) return verdict;
      return { kind: 'pending', waitingFor: `sticky sessions to ${want.sticky === true ? 'start' : 'end'}` };
    },
    fields: (cache, target) => {
      const all = router.fields(view(cache, target), target);
      const own = routesIn(cache, target).map((route) => {
        const key = refKey(route.ref);
        return [key, [...(all[key] ?? []), ...dialect.fields(route)]] as const;
      });
      return { ...all, ...Object.fromEntries(own) };
    },
  };
};
