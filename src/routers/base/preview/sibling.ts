import type { Finding } from '../../../findings/finding.ts';
import { type FencingToken, fitName, type Guard, markPath } from '../../../kube/objects/fencing-tokens.ts';
import { addAt, annotationPath, jsonPatch, type Operation, testOf } from '../../../kube/objects/json-patch.ts';
import { isMade, MANAGED_BY, MANAGER, type Made, makeRequest, unmakeRequest } from '../../../kube/objects/managed.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Permission,
  type Request,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import { copiedAnnotations } from '../../../kube/objects/tracking.ts';
import type { RouteKind, TrafficRouter } from '../../../ports/traffic-router.ts';
import { cohortService, hasMatch } from '../../../rollout/model/cohort.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { Cohort, Verification } from '../../../rollout/model/traffic.ts';
import { ok, problem, type Result } from '../../../util/units.ts';
import { cannotPreview, isClaimed } from '../findings.ts';
import type { Pair as SiblingPair } from '../sibling/copies.ts';
import { mainOf } from '../sibling/copies.ts';
import { leastSure } from '../status.ts';
import type { PreviewRoute } from './dialect.ts';

const NAME_LIMIT = 253;

/** A route of the target, and the one beside it. */
interface Pair extends SiblingPair {
  readonly dialect: PreviewRoute;
}

/** `preview-checkout` for the route `checkout`, `preview-shop-checkout` for `shop`: rollouts of several Services may share one. */
const madeRefOf = (ref: ObjectRef, service: string | null): ObjectRef => ({
  ...ref,
  name: fitName(`preview-${ref.name}${service === null || ref.name === service ? '' : `-${service}`}`, NAME_LIMIT),
});

const dialectOf = (dialects: readonly PreviewRoute[], ref: ObjectRef): PreviewRoute | null =>
  dialects.find(({ isOf }) => isOf(ref)) ?? null;

/** A preview that shares the canary's pods is not led there by a route of its own. */
const pairsIn = (dialects: readonly PreviewRoute[], cache: ObjectCache, target: Target): readonly Pair[] =>
  cohortService(target) === null
    ? []
    : target.routes.flatMap((ref) => {
        const dialect = dialectOf(dialects, ref);
        const madeRef = madeRefOf(ref, target.service);
        return dialect === null
          ? []
          : [{ dialect, ref, main: objectIn(cache, ref), madeRef, made: objectIn(cache, madeRef) }];
      });

const leadsTo = ({ dialect, made }: Pair, service: string): boolean => {
  const names = made === null ? [] : dialect.names(made);
  return names.length > 0 && names.every(([, name]) => name === service);
};

/** null: the condition is in the spec. */
const conditionIn = ({ dialect }: Pair, annotations: Made['annotations']): readonly Operation[] | null =>
  dialect.boundBy === undefined
    ? null
    : [testOf(annotationPath(dialect.boundBy), annotations?.[dialect.boundBy] ?? 'nothing')];

const isBound = ({ dialect, made }: Pair): boolean =>
  dialect.boundBy === undefined || made?.metadata.annotations?.[dialect.boundBy] !== undefined;

/** Makes the route beside the user's lead to another Service, whatever it leads to now. */
const pointed = (
  { dialect, madeRef }: Pair,
  copy: KubeObject,
  service: string,
  token: FencingToken,
  condition: readonly Operation[] | null = null,
): Request =>
  jsonPatch(madeRef, [
    testOf(markPath(madeRef.kind, token), token.value),
    ...(condition ?? []),
    ...dialect.names(copy).map(([pointer, , naming]) => addAt(pointer, naming?.(service) ?? service)),
  ]);

/**
 * Always creates the route pointing at stable. A create cannot check the fencing token, so a delayed one must not
 * expose the canary.
 */
const opening = (
  pair: Pair,
  target: Target,
  { service, to, cohort }: { readonly service: string; readonly to: string; readonly cohort: Cohort },
  guard: Guard,
): Result<readonly Request[], string> => {
  const { dialect, ref, main, madeRef, made } = pair;
  if (made !== null) {
    if (!isBound(pair)) return problem(`${refText(madeRef)} lost its match condition`);
    const condition = conditionIn(pair, made.metadata.annotations);
    return ok(leadsTo(pair, to) ? [] : [pointed(pair, made, to, guard.holder, condition)]);
  }
  if (main === null) return problem(`${refText(ref)} does not exist`);
  const copy = dialect.copy(main, service, cohort);
  if (!copy.ok) return problem(`${refText(ref)}: ${copy.problem}`);
  // Annotations name the controller, and logins such as Kong's plugins.
  const creation = makeRequest(madeRef, { annotations: copiedAnnotations(main), ...copy.value }, target, guard);
  const condition = conditionIn(pair, copy.value.annotations);
  return ok([creation, pointed(pair, { ...main, ...copy.value.fields }, to, guard.holder, condition)]);
};

const verdictOf = (pair: Pair, service: string): Verification | null => {
  const { dialect, madeRef, made } = pair;
  if (made === null || !leadsTo(pair, service))
    return { kind: 'pending', waitingFor: `${refText(madeRef)} to route to Service ${service}` };
  return dialect.status?.({ ref: madeRef, object: made }) ?? null;
};

const permissionsOf = (kinds: readonly RouteKind[], dialects: readonly PreviewRoute[]): readonly Permission[] =>
  kinds
    .filter((kind) => dialects.some(({ isOf }) => isOf(kind)))
    .map((kind) => ({
      group: groupOf(kind),
      resource: kind.plural,
      verbs: ['get', 'create', 'patch', 'delete'],
      why: 'create and delete the preview route',
    }));

/** Adds previews to a router through a sibling route. */
export const withPreview = (router: TrafficRouter, dialects: readonly PreviewRoute[]): TrafficRouter => {
  const pairs = (cache: ObjectCache, target: Target): readonly Pair[] => pairsIn(dialects, cache, target);
  const creates = (target: Target): readonly ObjectRef[] =>
    cohortService(target) === null
      ? []
      : target.routes.filter((ref) => dialectOf(dialects, ref) !== null).map((ref) => madeRefOf(ref, target.service));
  const removal = (cache: ObjectCache, target: Target, guard: Guard): readonly Request[] =>
    creates(target).flatMap((ref) => unmakeRequest(cache, ref, guard) ?? []);
  /** Points the preview back at stable, with the same guard as the rollback patch. */
  const closing = (cache: ObjectCache, target: Target, guard: Guard, always: boolean): readonly Request[] => {
    const { service } = target;
    if (service === null) return [];
    return pairs(cache, target).flatMap((pair) =>
      pair.made !== null && isMade(pair.made, guard) && (always || !leadsTo(pair, service))
        ? [pointed(pair, pair.made, service, guard.wayBack)]
        : [],
    );
  };
  return {
    ...router,
    abilities: { ...router.abilities, header: true, cookie: true },
    preview: {
      permissions: permissionsOf(router.kinds, dialects),
      ownPod: true,
      address: (object, service) => dialects.find(({ isOf }) => isOf(object))?.address?.(object, service) ?? null,
    },
    // A preview route left by a lost run also routes to stable.
    candidates: (objects, service) =>
      router.candidates(
        objects.filter(({ metadata }) => metadata.labels?.[MANAGED_BY] !== MANAGER),
        service,
      ),
    creates: (target) => [...(router.creates?.(target) ?? []), ...creates(target)],
    reads: (target) => [...router.reads(target), ...creates(target)],
    check: (cache, target, original) => [
      ...router.check(cache, target, original),
      ...(original !== undefined || target.preview === undefined
        ? []
        : findingsOf(dialects, cache, target, target.preview.cohort)),
    ],
    current: (cache, target, original) => {
      const now = router.current(cache, target, original);
      const to = cohortService(target);
      if (!now.ok || to === null) return now;
      const isOpen = pairs(cache, target).every((pair) => leadsTo(pair, to) && isBound(pair));
      return ok({ ...now.value, cohort: isOpen ? (target.preview?.cohort ?? null) : null });
    },
    plan: (cache, target, want, guard, original) => {
      const weights = router.plan(cache, target, { ...want, cohort: null }, guard, original);
      const { service } = target;
      const to = cohortService(target);
      if (!weights.ok || to === null || service === null) return weights;
      // A rule that led chosen users to stable would keep them from the weights.
      if (want.cohort === null && hasMatch(target)) return ok([...removal(cache, target, guard), ...weights.value]);
      if (want.cohort === null) {
        const open = pairs(cache, target).filter((pair) => pair.made !== null && !leadsTo(pair, service));
        const closed = open.flatMap((pair) =>
          pair.made === null ? [] : [pointed(pair, pair.made, service, guard.holder)],
        );
        return ok([...closed, ...weights.value]);
      }
      const requests: Request[] = [];
      for (const pair of pairs(cache, target)) {
        const opened = opening(pair, target, { service, to, cohort: want.cohort }, guard);
        if (!opened.ok) return opened;
        requests.push(...opened.value);
      }
      return ok([...weights.value, ...requests]);
    },
    wayBack: (cache, target, guard, original) => [
      ...closing(cache, target, guard, false),
      ...router.wayBack(cache, target, guard, original),
    ],
    returns: (cache, target, guard) => [
      ...closing(cache, target, guard, true),
      ...router.returns(cache, target, guard),
    ],
    restore: (cache, target, original, guard) => [
      ...removal(cache, target, guard),
      ...router.restore(cache, target, original, guard),
    ],
    verify: (cache, target, want, original) => {
      const weights = router.verify(cache, target, { ...want, cohort: null }, original);
      const to = cohortService(target);
      if (want.cohort === null || to === null) return weights;
      const verdicts = pairs(cache, target).flatMap((pair) => verdictOf(pair, to) ?? []);
      return leastSure([...verdicts, weights]) ?? weights;
    },
    fields: (cache, target) => ({
      ...router.fields(cache, target),
      ...Object.fromEntries(creates(target).map((ref) => [refKey(ref), ['spec']])),
    }),
  };
};

const findingsOf = (
  dialects: readonly PreviewRoute[],
  cache: ObjectCache,
  target: Target,
  cohort: Cohort,
): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const dialect = dialectOf(dialects, ref);
    if (dialect === null) return [cannotPreview(ref, `${ref.kind} cannot match on headers`, cohort)];
    const object = objectIn(cache, ref);
    if (object === null || isClaimed({ object }, target)) return [];
    const copy = dialect.copy(object, target.service ?? '', cohort);
    const why = copy.ok ? (dialect.cannot?.(mainOf(cache, ref, object), cohort) ?? null) : copy.problem;
    return why === null ? [] : [cannotPreview(ref, why, cohort)];
  });
