import { reportTo } from '../../../../base/findings/finding.ts';
import type { FencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import { ObjectCache, type WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef, toCacheKey } from '../../../../base/kube/refs.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { Traffic } from '../../../../base/model/traffic.ts';
import type { TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { asRecord } from '../../../../base/util/shape.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../../base/util/units.ts';
import { isRouteAnnotatedByThisRollout } from '../findings.ts';
import { listExistingRoutes } from '../kinds.ts';
import { applyPendingPatches, buildFencingTokenTest, buildSpecTests, mergeIntoPatch } from '../patches.ts';
import type { StickyAdapter, StickyRoute } from './adapter.ts';

/** Returns the key under which a route's original sticky session settings are saved, next to its original weights. */
const toStickyStateKey = ({ ref }: Pick<StickyRoute, 'ref'>): string => `sticky ${toCacheKey(ref)}`;

const listStickyRoutes = (cache: ObjectCache, target: Target, original?: Json): readonly StickyRoute[] => {
  const { sticky: cookie } = target;
  if (cookie === undefined) return [];
  return listExistingRoutes(cache, target).map((route) => ({
    ...route,
    target,
    cookie,
    original: (asRecord(original)[toStickyStateKey(route)] ?? null) as Json,
  }));
};

const withoutStickiness = ({ sticky: _sticky, cookieGeneration: _round, ...traffic }: Traffic): Traffic => traffic;

/**
 * Reads whether clients are pinned to a version. Fails if a cookie overrides the weights for only one version, or on
 * only some rules.
 */
const readStickySessionState = (
  adapter: StickyAdapter,
  routes: readonly StickyRoute[],
  canary: BasisPoints,
): Result<boolean, string> => {
  const unpinnedRoute = routes.find((route) => !adapter.isPinned(route));
  if (unpinnedRoute === undefined) return ok(routes.length > 0);
  // After a rollback, cookies may still pin clients to stable. That is harmless, because stable gets all traffic
  // anyway.
  const overridesWeights = routes.some((route) =>
    adapter.listPinnedVersions(route).some((version) => version === 'canary' || canary > 0),
  );
  return overridesWeights
    ? problem(`${formatObjectRef(unpinnedRoute.ref)}: its sticky session settings were changed`)
    : ok(false);
};

/** Adds operations to each route's weight patch, so that no proxy sees new weights with old sticky session settings. */
const mergeStickyPatches = (
  weightRequests: readonly WriteRequest[],
  routes: readonly StickyRoute[],
  guard: FencingGuard,
  buildOperations: (route: StickyRoute) => readonly PatchOperation[],
): readonly WriteRequest[] => {
  let requests = weightRequests;
  for (const route of routes) {
    const guards = [...buildSpecTests(route.object), buildFencingTokenTest(route.ref, guard.holder)];
    const operations = buildOperations({ ...route, object: applyPendingPatches(requests, route) });
    requests = mergeIntoPatch(requests, route.ref, guards, operations);
  }
  return requests;
};

/**
 * Adds support for `sticky: true` to a router. Apply this wrapper after those for previews and mirroring, which must
 * not see the route rules that match the session cookie.
 */
export const withStickySessions = (router: TrafficRouter, adapter: StickyAdapter): TrafficRouter => {
  const withoutCookieRules = (cache: ObjectCache, target: Target): ObjectCache => {
    const routes = listStickyRoutes(cache, target);
    if (adapter.withoutCookieRules === undefined || routes.length === 0) return cache;
    const objects = new Map(cache.objects);
    for (const route of routes) objects.set(toCacheKey(route.ref), adapter.withoutCookieRules(route));
    return new ObjectCache({ ...cache, objects });
  };
  const addUnpinOperations = (
    weightRequests: readonly WriteRequest[],
    routes: readonly StickyRoute[],
    guard: FencingGuard,
  ): readonly WriteRequest[] => {
    let requests = weightRequests;
    for (const route of routes) {
      const guards = [buildFencingTokenTest(route.ref, guard.rollbackToken)];
      requests = mergeIntoPatch(requests, route.ref, guards, adapter.unpinClients(route));
    }
    return requests;
  };
  return {
    ...router,
    stickyKindsText: adapter.kindsDescription,
    readTraffic: (cache, target, original) => {
      const traffic = router.readTraffic(withoutCookieRules(cache, target), target, original);
      if (!traffic.ok) return traffic;
      const pinning = readStickySessionState(adapter, listStickyRoutes(cache, target), traffic.value.canary);
      if (!pinning.ok) return pinning;
      return pinning.value ? ok({ ...traffic.value, sticky: true }) : traffic;
    },
    check: (cache, target, original) => {
      const findings = [...router.check(withoutCookieRules(cache, target), target, original)];
      for (const route of listStickyRoutes(cache, target)) {
        if (!isRouteAnnotatedByThisRollout(route, target)) adapter.check(route, reportTo(findings));
      }
      return findings;
    },
    recordOriginal: (cache, target) => {
      const originalWeights = router.recordOriginal(withoutCookieRules(cache, target), target);
      const stickyOriginals = listStickyRoutes(cache, target).map((route) => [
        toStickyStateKey(route),
        adapter.recordOriginal?.(route) ?? null,
      ]);
      return stickyOriginals.length === 0
        ? originalWeights
        : { ...asRecord(originalWeights), ...Object.fromEntries(stickyOriginals) };
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.planTraffic(
        withoutCookieRules(cache, target),
        target,
        withoutStickiness(desiredTraffic),
        guard,
        original,
      );
      if (!weightRequests.ok) return weightRequests;
      const routes = listStickyRoutes(cache, target, original);
      return ok(
        mergeStickyPatches(weightRequests.value, routes, guard, (route) =>
          adapter.buildPinningPatch(
            { ...route, cookieGeneration: desiredTraffic.cookieGeneration },
            desiredTraffic.sticky === true,
          ),
        ),
      );
    },
    planRollback: (cache, target, guard, original) => {
      const canaryPinnedRoutes = listStickyRoutes(cache, target).filter((route) =>
        adapter.listPinnedVersions(route).includes('canary'),
      );
      return addUnpinOperations(
        router.planRollback(withoutCookieRules(cache, target), target, guard, original),
        canaryPinnedRoutes,
        guard,
      );
    },
    planDeferredRollback: (cache, target, guard) =>
      addUnpinOperations(
        router.planDeferredRollback(withoutCookieRules(cache, target), target, guard),
        listStickyRoutes(cache, target),
        guard,
      ),
    restore: (cache, target, original, guard) => {
      const weightRequests = router.restore(withoutCookieRules(cache, target), target, original, guard);
      return mergeStickyPatches(weightRequests, listStickyRoutes(cache, target, original), guard, adapter.remove);
    },
    verify: (cache, target, desiredTraffic, original) => {
      const pinning = readStickySessionState(adapter, listStickyRoutes(cache, target), desiredTraffic.canary);
      const verification = router.verify(
        withoutCookieRules(cache, target),
        target,
        withoutStickiness(desiredTraffic),
        original,
      );
      if (verification.kind !== 'reached' || (pinning.ok && pinning.value === (desiredTraffic.sticky === true)))
        return verification;
      return { kind: 'pending', waitingFor: `sticky sessions to ${desiredTraffic.sticky === true ? 'start' : 'end'}` };
    },
    listWrittenFields: (cache, target) => {
      const weightFields = router.listWrittenFields(withoutCookieRules(cache, target), target);
      const fieldsByRoute = listStickyRoutes(cache, target).map((route) => {
        const key = toCacheKey(route.ref);
        return [key, [...(weightFields[key] ?? []), ...adapter.listWrittenFields(route)]] as const;
      });
      return { ...weightFields, ...Object.fromEntries(fieldsByRoute) };
    },
  };
};
