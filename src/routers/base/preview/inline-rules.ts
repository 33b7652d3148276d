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

interface Route {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly PreviewRule[];
}

const rulesIn = (dialect: PreviewRules, object: KubeObject, target: Target): Route['rules'] =>
  dialect.rules(object, target.service ?? '', cohortService(target) ?? '', target.preview?.cohort);

const routesIn = (dialect: PreviewRules, cache: ObjectCache, target: Target): readonly Route[] => {
  if (cohortService(target) === null || target.service === null) return [];
  return existingRoutes(cache, target).map((route) => ({ ...route, rules: rulesIn(dialect, route.object, target) }));
};

const pointed = (rules: readonly PreviewRule[], service: string, always = false): readonly Operation[] =>
  rules.flatMap((rule) =>
    rule.service === null || (rule.service === service && !always) ? [] : [...rule.identity, ...rule.point(service)],
  );

const leadsTo = ({ rules }: Route, service: string): boolean =>
  rules.length > 0 && rules.every((rule) => rule.service === null || rule.service === service);

/**
 * For routers without sibling routes. Each preview rule is inserted into the user's route, before the rule that it
 * copies.
 */
export const withPreviewRules = (router: TrafficRouter, dialect: PreviewRules): TrafficRouter => {
  const routes = (cache: ObjectCache, target: Target): readonly Route[] => routesIn(dialect, cache, target);
  const rulesAfter = (requests: readonly Request[], route: Route, target: Target): Route['rules'] =>
    rulesIn(dialect, afterWrites(requests, route), target);
  const withRemoval = (
    requests: readonly Request[],
    cache: ObjectCache,
    target: Target,
    guard: Guard,
  ): readonly Request[] =>
    routes(cache, target).reduce((all, route) => {
      const removed = rulesAfter(all, route, target)
        .toReversed()
        .flatMap((rule) => [...rule.identity, ...rule.remove]);
      return joined(all, route.ref, [tokenTest(route.ref, guard.holder)], removed);
    }, requests);
  const back = (
    requests: readonly Request[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: Guard },
    always: boolean,
  ): readonly Request[] =>
    routes(cache, target).reduce((all, route) => {
      const operations = pointed(rulesAfter(all, route, target), target.service ?? '', always);
      return joined(all, route.ref, [tokenTest(route.ref, guard.wayBack)], operations);
    }, requests);
  return {
    ...router,
    abilities: { ...router.abilities, header: true, cookie: true },
    preview: { permissions: [], ownPod: true, address: dialect.address ?? (() => null) },
    check: (cache, target, original) => [
      ...router.check(cache, target, original),
      ...(original !== undefined
        ? []
        : routes(cache, target).flatMap(({ ref, object }) => {
            const { preview, service } = target;
            if (preview === undefined || service === null || isClaimed({ object }, target)) return [];
            const opened = dialect.open(object, service, service, preview.cohort);
            return opened.ok ? [] : [cannotPreview(ref, opened.problem, preview.cohort)];
          })),
    ],
    current: (cache, target, original) => {
      const now = router.current(cache, target, original);
      const to = cohortService(target);
      if (!now.ok || to === null) return now;
      const isOpen = routes(cache, target).every((route) => leadsTo(route, to));
      return ok({ ...now.value, cohort: isOpen ? (target.preview?.cohort ?? null) : null });
    },
    plan: (cache, target, want, guard, original) => {
      const weights = router.plan(cache, target, { ...want, cohort: null }, guard, original);
      const { service } = target;
      const to = cohortService(target);
      if (!weights.ok || to === null || service === null) return weights;
      // A rule that led chosen users to stable would keep them from the weights.
      if (want.cohort === null && hasMatch(target)) return ok(withRemoval(weights.value, cache, target, guard));
      const cohort =
        want.cohort ?? (dialect.standsClosedFirst && want.canary === 0 ? target.preview?.cohort : undefined);
      let requests = weights.value;
      for (const route of routes(cache, target)) {
        const { ref, object, rules } = route;
        const guards = [...unchanged(object), tokenTest(ref, guard.holder)];
        const opened = cohort === undefined || rules.length > 0 ? ok([]) : dialect.open(object, service, to, cohort);
        if (!opened.ok) return problem(`${refText(ref)}: ${opened.problem}`);
        requests = joined(requests, ref, guards, opened.value);
        if (want.cohort !== null && rules.length === 0) continue;
        requests = joined(
          requests,
          ref,
          guards,
          pointed(rulesAfter(requests, route, target), want.cohort === null ? service : to),
        );
      }
      return ok(requests);
    },
    wayBack: (cache, target, guard, original) =>
      back(router.wayBack(cache, target, guard, original), { cache, target, guard }, false),
    returns: (cache, target, guard) => back(router.returns(cache, target, guard), { cache, target, guard }, true),
    restore: (cache, target, original, guard) =>
      withRemoval(router.restore(cache, target, original, guard), cache, target, guard),
    fields: (cache, target) => {
      const all = router.fields(cache, target);
      const rules = routes(cache, target).map(({ ref, object }) => {
        const key = refKey(ref);
        return [key, [...(all[key] ?? []), ...dialect.fields(object, target.service ?? '')]] as const;
      });
      return { ...all, ...Object.fromEntries(rules) };
    },
    verify: (cache, target, want, original) => {
      const to = cohortService(target);
      const closed = routes(cache, target).find((route) => to !== null && !leadsTo(route, to));
      return want.cohort !== null && closed !== undefined
        ? { kind: 'pending', waitingFor: `${refText(closed.ref)} to route to Service ${to}` }
        : router.verify(cache, target, { ...want, cohort: null }, original);
    },
  };
};
