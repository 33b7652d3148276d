import type { FencingGuard } from '../../../kube/objects/fencing-tokens.ts';
import type { PatchOperation } from '../../../kube/objects/json-patch.ts';
import {
  formatObjectRef,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  toCacheKey,
  type WriteRequest,
} from '../../../kube/objects/objects.ts';
import { findCohortService, hasMatchCohort } from '../../../model/cohort.ts';
import type { Target } from '../../../model/plan.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import { ok, problem } from '../../../util/units.ts';
import { buildPreviewUnsupportedFinding, isClaimedByRollout } from '../findings.ts';
import { listExistingRoutes } from '../kinds.ts';
import {
  applyPendingPatches,
  buildFencingTokenTest,
  buildUnchangedSpecTests,
  mergeOperationsIntoPatch,
} from '../patches.ts';
import type { PreviewRule, PreviewRulesAdapter } from './adapter.ts';

interface RouteWithPreviewRules {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly PreviewRule[];
}

const readPreviewRules = (
  adapter: PreviewRulesAdapter,
  object: KubeObject,
  target: Target,
): RouteWithPreviewRules['rules'] =>
  adapter.rules(object, target.service ?? '', findCohortService(target) ?? '', target.preview?.cohort);

const readRoutesWithPreviewRules = (
  adapter: PreviewRulesAdapter,
  cache: ObjectCache,
  target: Target,
): readonly RouteWithPreviewRules[] => {
  if (findCohortService(target) === null || target.service === null) return [];
  return listExistingRoutes(cache, target).map((route) => ({
    ...route,
    rules: readPreviewRules(adapter, route.object, target),
  }));
};

const buildRetargetRulesOperations = (
  rules: readonly PreviewRule[],
  service: string,
  isDeferred = false,
): readonly PatchOperation[] =>
  rules.flatMap((rule) =>
    rule.service === null || (rule.service === service && !isDeferred)
      ? []
      : [...rule.identity, ...rule.point(service)],
  );

const doesPreviewTargetService = ({ rules }: RouteWithPreviewRules, service: string): boolean =>
  rules.length > 0 && rules.every((rule) => rule.service === null || rule.service === service);

/**
 * Adds previews to a router that cannot use a sibling route. Each preview rule is inserted into the user's route, ahead
 * of the rule that it copies.
 */
export const withPreviewRules = (router: TrafficRouter, adapter: PreviewRulesAdapter): TrafficRouter => {
  const readRoutes = (cache: ObjectCache, target: Target): readonly RouteWithPreviewRules[] =>
    readRoutesWithPreviewRules(adapter, cache, target);
  const readRulesAfterPatches = (
    requests: readonly WriteRequest[],
    route: RouteWithPreviewRules,
    target: Target,
  ): RouteWithPreviewRules['rules'] => readPreviewRules(adapter, applyPendingPatches(requests, route), target);
  const addPreviewRuleRemoval = (
    requests: readonly WriteRequest[],
    cache: ObjectCache,
    target: Target,
    guard: FencingGuard,
  ): readonly WriteRequest[] =>
    readRoutes(cache, target).reduce((mergedRequests, route) => {
      const operations = readRulesAfterPatches(mergedRequests, route, target)
        .toReversed()
        .flatMap((rule) => [...rule.identity, ...rule.remove]);
      return mergeOperationsIntoPatch(
        mergedRequests,
        route.ref,
        [buildFencingTokenTest(route.ref, guard.holder)],
        operations,
      );
    }, requests);
  const addPreviewRollback = (
    requests: readonly WriteRequest[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: FencingGuard },
    isDeferred: boolean,
  ): readonly WriteRequest[] =>
    readRoutes(cache, target).reduce((mergedRequests, route) => {
      const operations = buildRetargetRulesOperations(
        readRulesAfterPatches(mergedRequests, route, target),
        target.service ?? '',
        isDeferred,
      );
      return mergeOperationsIntoPatch(
        mergedRequests,
        route.ref,
        [buildFencingTokenTest(route.ref, guard.wayBack)],
        operations,
      );
    }, requests);
  return {
    ...router,
    abilities: { ...router.abilities, header: true, cookie: true },
    preview: { permissions: [], ownPod: true, address: adapter.address ?? (() => null) },
    check: (cache, target, original) => [
      ...router.check(cache, target, original),
      ...(original !== undefined
        ? []
        : readRoutes(cache, target).flatMap(({ ref, object }) => {
            const { preview, service } = target;
            if (preview === undefined || service === null || isClaimedByRollout({ object }, target)) return [];
            const insertion = adapter.open(object, service, service, preview.cohort);
            return insertion.ok ? [] : [buildPreviewUnsupportedFinding(ref, insertion.problem, preview.cohort)];
          })),
    ],
    current: (cache, target, original) => {
      const traffic = router.current(cache, target, original);
      const previewService = findCohortService(target);
      if (!traffic.ok || previewService === null) return traffic;
      const isOpen = readRoutes(cache, target).every((route) => doesPreviewTargetService(route, previewService));
      return ok({ ...traffic.value, cohort: isOpen ? (target.preview?.cohort ?? null) : null });
    },
    plan: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.plan(cache, target, { ...desiredTraffic, cohort: null }, guard, original);
      const { service } = target;
      const previewService = findCohortService(target);
      if (!weightRequests.ok || previewService === null || service === null) return weightRequests;
      // With `match`, the rules are removed. A rule that sent the cohort to stable would exclude those users from the
      // weighted split.
      if (desiredTraffic.cohort === null && hasMatchCohort(target))
        return ok(addPreviewRuleRemoval(weightRequests.value, cache, target, guard));
      const cohort =
        desiredTraffic.cohort ??
        (adapter.isCreatedDisabled && desiredTraffic.canary === 0 ? target.preview?.cohort : undefined);
      let requests = weightRequests.value;
      for (const route of readRoutes(cache, target)) {
        const { ref, object, rules } = route;
        const guards = [...buildUnchangedSpecTests(object), buildFencingTokenTest(ref, guard.holder)];
        const insertion =
          cohort === undefined || rules.length > 0 ? ok([]) : adapter.open(object, service, previewService, cohort);
        if (!insertion.ok) return problem(`${formatObjectRef(ref)}: ${insertion.problem}`);
        requests = mergeOperationsIntoPatch(requests, ref, guards, insertion.value);
        if (desiredTraffic.cohort !== null && rules.length === 0) continue;
        requests = mergeOperationsIntoPatch(
          requests,
          ref,
          guards,
          buildRetargetRulesOperations(
            readRulesAfterPatches(requests, route, target),
            desiredTraffic.cohort === null ? service : previewService,
          ),
        );
      }
      return ok(requests);
    },
    planRollback: (cache, target, guard, original) =>
      addPreviewRollback(router.planRollback(cache, target, guard, original), { cache, target, guard }, false),
    planDeferredRollback: (cache, target, guard) =>
      addPreviewRollback(router.planDeferredRollback(cache, target, guard), { cache, target, guard }, true),
    restore: (cache, target, original, guard) =>
      addPreviewRuleRemoval(router.restore(cache, target, original, guard), cache, target, guard),
    fields: (cache, target) => {
      const weightFields = router.fields(cache, target);
      const fieldsByRoute = readRoutes(cache, target).map(({ ref, object }) => {
        const key = toCacheKey(ref);
        return [key, [...(weightFields[key] ?? []), ...adapter.fields(object, target.service ?? '')]] as const;
      });
      return { ...weightFields, ...Object.fromEntries(fieldsByRoute) };
    },
    verify: (cache, target, desiredTraffic, original) => {
      const previewService = findCohortService(target);
      const pendingRoute = readRoutes(cache, target).find(
        (route) => previewService !== null && !doesPreviewTargetService(route, previewService),
      );
      return desiredTraffic.cohort !== null && pendingRoute !== undefined
        ? { kind: 'pending', waitingFor: `${formatObjectRef(pendingRoute.ref)} to route to Service ${previewService}` }
        : router.verify(cache, target, { ...desiredTraffic, cohort: null }, original);
    },
  };
};
