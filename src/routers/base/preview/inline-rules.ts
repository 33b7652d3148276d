import type { Guard } from '../../../kube/objects/fencing-tokens.ts';
import type { Operation } from '../../../kube/objects/json-patch.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type Request,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import { cohortService, hasMatch } from '../../../rollout/model/cohort.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { ok, problem } from '../../../util/units.ts';
import { cannotPreview, isClaimed } from '../findings.ts';
import { existingRoutes } from '../kinds.ts';
import { afterWrites, joined, tokenTest, unchanged } from '../patches.ts';
import type { PreviewRule, PreviewRules } from './dialect.ts';

interface RouteWithPreviewRules {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly PreviewRule[];
}

const readPreviewRules = (adapter: PreviewRules, object: KubeObject, target: Target): RouteWithPreviewRules['rules'] =>
  adapter.rules(object, target.service ?? '', cohortService(target) ?? '', target.preview?.cohort);

const readRoutesWithPreviewRules = (
  adapter: PreviewRules,
  cache: ObjectCache,
  target: Target,
): readonly RouteWithPreviewRules[] => {
  if (cohortService(target) === null || target.service === null) return [];
  return existingRoutes(cache, target).map((route) => ({
    ...route,
    rules: readPreviewRules(adapter, route.object, target),
  }));
};

const buildRetargetRulesOperations = (
  rules: readonly PreviewRule[],
  service: string,
  isDeferred = false,
): readonly Operation[] =>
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
export const withPreviewRules = (router: TrafficRouter, adapter: PreviewRules): TrafficRouter => {
  const readRoutes = (cache: ObjectCache, target: Target): readonly RouteWithPreviewRules[] =>
    readRoutesWithPreviewRules(adapter, cache, target);
  const readRulesAfterPatches = (
    requests: readonly Request[],
    route: RouteWithPreviewRules,
    target: Target,
  ): RouteWithPreviewRules['rules'] => readPreviewRules(adapter, afterWrites(requests, route), target);
  const addPreviewRuleRemoval = (
    requests: readonly Request[],
    cache: ObjectCache,
    target: Target,
    guard: Guard,
  ): readonly Request[] =>
    readRoutes(cache, target).reduce((mergedRequests, route) => {
      const operations = readRulesAfterPatches(mergedRequests, route, target)
        .toReversed()
        .flatMap((rule) => [...rule.identity, ...rule.remove]);
      return joined(mergedRequests, route.ref, [tokenTest(route.ref, guard.holder)], operations);
    }, requests);
  const addPreviewRollback = (
    requests: readonly Request[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: Guard },
    isDeferred: boolean,
  ): readonly Request[] =>
    readRoutes(cache, target).reduce((mergedRequests, route) => {
      const operations = buildRetargetRulesOperations(
        readRulesAfterPatches(mergedRequests, route, target),
        target.service ?? '',
        isDeferred,
      );
      return joined(mergedRequests, route.ref, [tokenTest(route.ref, guard.wayBack)], operations);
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
            if (preview === undefined || service === null || isClaimed({ object }, target)) return [];
            const insertion = adapter.open(object, service, service, preview.cohort);
            return insertion.ok ? [] : [cannotPreview(ref, insertion.problem, preview.cohort)];
          })),
    ],
    current: (cache, target, original) => {
      const traffic = router.current(cache, target, original);
      const previewService = cohortService(target);
      if (!traffic.ok || previewService === null) return traffic;
      const isOpen = readRoutes(cache, target).every((route) => doesPreviewTargetService(route, previewService));
      return ok({ ...traffic.value, cohort: isOpen ? (target.preview?.cohort ?? null) : null });
    },
    plan: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.plan(cache, target, { ...desiredTraffic, cohort: null }, guard, original);
      const { service } = target;
      const previewService = cohortService(target);
      if (!weightRequests.ok || previewService === null || service === null) return weightRequests;
      // With `match`, the rules are removed. A rule that sent the cohort to stable would exclude those users from the
      // weighted split.
      if (desiredTraffic.cohort === null && hasMatch(target))
        return ok(addPreviewRuleRemoval(weightRequests.value, cache, target, guard));
      const cohort =
        desiredTraffic.cohort ??
        (adapter.standsClosedFirst && desiredTraffic.canary === 0 ? target.preview?.cohort : undefined);
      let requests = weightRequests.value;
      for (const route of readRoutes(cache, target)) {
        const { ref, object, rules } = route;
        const guards = [...unchanged(object), tokenTest(ref, guard.holder)];
        const insertion =
          cohort === undefined || rules.length > 0 ? ok([]) : adapter.open(object, service, previewService, cohort);
        if (!insertion.ok) return problem(`${refText(ref)}: ${insertion.problem}`);
        requests = joined(requests, ref, guards, insertion.value);
        if (desiredTraffic.cohort !== null && rules.length === 0) continue;
        requests = joined(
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
    wayBack: (cache, target, guard, original) =>
      addPreviewRollback(router.wayBack(cache, target, guard, original), { cache, target, guard }, false),
    returns: (cache, target, guard) =>
      addPreviewRollback(router.returns(cache, target, guard), { cache, target, guard }, true),
    restore: (cache, target, original, guard) =>
      addPreviewRuleRemoval(router.restore(cache, target, original, guard), cache, target, guard),
    fields: (cache, target) => {
      const weightFields = router.fields(cache, target);
      const fieldsByRoute = readRoutes(cache, target).map(({ ref, object }) => {
        const key = refKey(ref);
        return [key, [...(weightFields[key] ?? []), ...adapter.fields(object, target.service ?? '')]] as const;
      });
      return { ...weightFields, ...Object.fromEntries(fieldsByRoute) };
    },
    verify: (cache, target, desiredTraffic, original) => {
      const previewService = cohortService(target);
      const pendingRoute = readRoutes(cache, target).find(
        (route) => previewService !== null && !doesPreviewTargetService(route, previewService),
      );
      return desiredTraffic.cohort !== null && pendingRoute !== undefined
        ? { kind: 'pending', waitingFor: `${refText(pendingRoute.ref)} to route to Service ${previewService}` }
        : router.verify(cache, target, { ...desiredTraffic, cohort: null }, original);
    },
  };
};
