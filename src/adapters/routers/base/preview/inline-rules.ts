import { reportTo } from '../../../../base/findings/finding.ts';
import type { FencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef, toCacheKey } from '../../../../base/kube/refs.ts';
import { findHeaderRouteService, hasMatchStep } from '../../../../base/model/matched-users.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { ok, problem } from '../../../../base/util/units.ts';
import { isRouteAnnotatedByThisRollout, reportPreviewUnsupported } from '../findings.ts';
import { listExistingRoutes } from '../kinds.ts';
import { applyPendingPatches, buildFencingTokenTest, buildSpecTests, mergeIntoPatch } from '../patches.ts';
import type { PreviewRule, PreviewRulesAdapter } from './adapter.ts';

interface RouteWithPreviewRules {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly PreviewRule[];
}

const buildOperationsPointingRulesAtService = (
  rules: readonly PreviewRule[],
  service: string,
  isDeferred = false,
): readonly PatchOperation[] =>
  rules
    .filter((rule) => rule.service !== null && (isDeferred || rule.service !== service))
    .flatMap((rule) => [...rule.identityPreconditions, ...rule.pointAtService(service)]);

const doesPreviewRoutePointAtService = ({ rules }: RouteWithPreviewRules, service: string): boolean =>
  rules.length > 0 && rules.every((rule) => rule.service === null || rule.service === service);

/**
 * Adds previews to a router that cannot use a second route object for them. Each preview rule is inserted into the
 * user's route, ahead of the rule that it copies.
 */
export const withPreviewRules = (router: TrafficRouter, adapter: PreviewRulesAdapter): TrafficRouter => {
  const readPreviewRules = (object: KubeObject, target: Target): readonly PreviewRule[] =>
    adapter.listRules(
      object,
      target.service ?? '',
      findHeaderRouteService(target) ?? '',
      target.preview?.headerRouting,
    );
  const readRoutes = (cache: ObjectCache, target: Target): readonly RouteWithPreviewRules[] => {
    if (findHeaderRouteService(target) === null || target.service === null) return [];
    return listExistingRoutes(cache, target).map((route) => ({
      ...route,
      rules: readPreviewRules(route.object, target),
    }));
  };
  const addPreviewRuleRemoval = (
    weightRequests: readonly WriteRequest[],
    cache: ObjectCache,
    target: Target,
    guard: FencingGuard,
  ): readonly WriteRequest[] => {
    let requests = weightRequests;
    for (const route of readRoutes(cache, target)) {
      const guards = [buildFencingTokenTest(route.ref, guard.holder)];
      const patchedRules = readPreviewRules(applyPendingPatches(requests, route), target);
      const operations = patchedRules
        .toReversed()
        .flatMap((rule) => [...rule.identityPreconditions, ...rule.removeOperations]);
      requests = mergeIntoPatch(requests, route.ref, guards, operations);
    }
    return requests;
  };
  const addPreviewRollback = (
    weightRequests: readonly WriteRequest[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: FencingGuard },
    isDeferred: boolean,
  ): readonly WriteRequest[] => {
    let requests = weightRequests;
    for (const route of readRoutes(cache, target)) {
      const guards = [buildFencingTokenTest(route.ref, guard.rollbackToken)];
      const patchedRules = readPreviewRules(applyPendingPatches(requests, route), target);
      const operations = buildOperationsPointingRulesAtService(patchedRules, target.service ?? '', isDeferred);
      requests = mergeIntoPatch(requests, route.ref, guards, operations);
    }
    return requests;
  };
  return {
    ...router,
    capabilities: {
      ...router.capabilities,
      supportsHeader: true,
      supportsCookie: true,
      headerPatterns: adapter.supportedPatternTypes,
    },
    preview: { permissions: [], supportsPreviewPod: true, findPublicAddress: adapter.findAddress ?? (() => null) },
    check: (cache, target, original) => {
      const findings = [...router.check(cache, target, original)];
      const { preview, service } = target;
      if (original !== undefined || preview === undefined || service === null) return findings;
      for (const { ref, object } of readRoutes(cache, target)) {
        if (isRouteAnnotatedByThisRollout({ object }, target)) continue;
        const insertion = adapter.addRules(object, service, service, preview.headerRouting);
        if (!insertion.ok) reportPreviewUnsupported(ref, insertion.problem, preview.headerRouting, reportTo(findings));
      }
      return findings;
    },
    readTraffic: (cache, target, original) => {
      const traffic = router.readTraffic(cache, target, original);
      const previewService = findHeaderRouteService(target);
      if (!traffic.ok || previewService === null) return traffic;
      const isOpen = readRoutes(cache, target).every((route) => doesPreviewRoutePointAtService(route, previewService));
      return ok({ ...traffic.value, headerRouting: isOpen ? (target.preview?.headerRouting ?? null) : null });
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.planTraffic(
        cache,
        target,
        { ...desiredTraffic, headerRouting: null },
        guard,
        original,
      );
      const { service } = target;
      const previewService = findHeaderRouteService(target);
      if (!weightRequests.ok || previewService === null || service === null) return weightRequests;
      // When routing by the `match` input ends, its rules are removed instead of being pointed at stable. Otherwise the
      // matching users would be excluded from the weighted split.
      if (desiredTraffic.headerRouting === null && hasMatchStep(target))
        return ok(addPreviewRuleRemoval(weightRequests.value, cache, target, guard));
      const headerRouting =
        desiredTraffic.headerRouting ??
        (adapter.isCreatedDisabled && desiredTraffic.canary === 0 ? target.preview?.headerRouting : undefined);
      let requests = weightRequests.value;
      for (const route of readRoutes(cache, target)) {
        const { ref, object, rules } = route;
        const guards = [...buildSpecTests(object), buildFencingTokenTest(ref, guard.holder)];
        if (rules.length === 0 && headerRouting !== undefined) {
          const insertion = adapter.addRules(object, service, previewService, headerRouting);
          if (!insertion.ok) return problem(`${formatObjectRef(ref)}: ${insertion.problem}`);
          requests = mergeIntoPatch(requests, ref, guards, insertion.value);
          // New preview rules already route to the preview Service.
          if (desiredTraffic.headerRouting !== null) continue;
        }
        const patchedRules = readPreviewRules(applyPendingPatches(requests, route), target);
        const desiredService = desiredTraffic.headerRouting === null ? service : previewService;
        const operations = buildOperationsPointingRulesAtService(patchedRules, desiredService);
        requests = mergeIntoPatch(requests, ref, guards, operations);
      }
      return ok(requests);
    },
    planRollback: (cache, target, guard, original) =>
      addPreviewRollback(router.planRollback(cache, target, guard, original), { cache, target, guard }, false),
    planDeferredRollback: (cache, target, guard) =>
      addPreviewRollback(router.planDeferredRollback(cache, target, guard), { cache, target, guard }, true),
    restore: (cache, target, original, guard) =>
      addPreviewRuleRemoval(router.restore(cache, target, original, guard), cache, target, guard),
    listWrittenFields: (cache, target) => {
      const weightFields = router.listWrittenFields(cache, target);
      const fieldsByRoute = readRoutes(cache, target).map(({ ref, object }) => {
        const key = toCacheKey(ref);
        return [
          key,
          [...(weightFields[key] ?? []), ...adapter.listWrittenFields(object, target.service ?? '')],
        ] as const;
      });
      return { ...weightFields, ...Object.fromEntries(fieldsByRoute) };
    },
    verify: (cache, target, desiredTraffic, original) => {
      const previewService = findHeaderRouteService(target);
      const pendingRoute = readRoutes(cache, target).find(
        (route) => previewService !== null && !doesPreviewRoutePointAtService(route, previewService),
      );
      if (desiredTraffic.headerRouting !== null && pendingRoute !== undefined)
        return {
          kind: 'pending',
          waitingFor: `${formatObjectRef(pendingRoute.ref)} to route to Service ${previewService}`,
        };
      return router.verify(cache, target, { ...desiredTraffic, headerRouting: null }, original);
    },
  };
};
