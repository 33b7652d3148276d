import type { Guard } from '../../../kube/objects/fencing-tokens.ts';
import { addAt, removeAt, valueAt } from '../../../kube/objects/json-patch.ts';
import { isMade } from '../../../kube/objects/managed.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Request,
  refText,
} from '../../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import type { Cohort } from '../../../rollout/model/traffic.ts';
import { ok } from '../../../util/units.ts';
import { cannotPreview } from '../findings.ts';
import { joined, tokenTest } from '../patches.ts';
import type { Held } from '../sibling/dialect.ts';
import type { Address } from './dialect.ts';

/** Fields of the canary's own part of a route that lead chosen requests to it. Pure. */
export interface PreviewFields {
  readonly open: (cohort: Cohort) => readonly Held[];
  /** Values that match no request. They can overwrite whatever the fields hold. */
  readonly closed: (cohort: Cohort) => readonly Held[];
  readonly address?: Address;
  /** Why the router cannot match this cohort; null if it can. */
  readonly cannot: (cohort: Cohort) => string | null;
}

const holds = (object: KubeObject | null, fields: readonly Held[]): boolean =>
  object !== null && fields.every(([pointer, value]) => (valueAt(object, pointer) ?? null) === value);

/** A router whose canary has a part of the route to itself, where one canary is all that a route can have. */
export const withPreviewFields = (router: TrafficRouter, dialect: PreviewFields): TrafficRouter => {
  const parts = (
    cache: ObjectCache,
    target: Target,
  ): readonly { readonly ref: ObjectRef; readonly made: KubeObject | null }[] =>
    target.preview === undefined
      ? []
      : (router.creates?.(target) ?? []).map((ref) => ({ ref, made: objectIn(cache, ref) }));
  const back = (
    requests: readonly Request[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: Guard },
    always: boolean,
  ): readonly Request[] =>
    parts(cache, target).reduce((all, { ref, made }) => {
      const closed = target.preview === undefined ? [] : dialect.closed(target.preview.cohort);
      const isOurs = made !== null && isMade(made, guard) && (always || !holds(made, closed));
      const operations = isOurs ? closed.map(([pointer, value]) => addAt(pointer, value)) : [];
      return joined(all, ref, [tokenTest(ref, guard.wayBack)], operations);
    }, requests);
  return {
    ...router,
    abilities: { ...router.abilities, header: true, cookie: true },
    preview: { permissions: [], ownPod: false, address: dialect.address ?? (() => null) },
    check: (cache, target, original) => {
      const cohort = original === undefined ? target.preview?.cohort : undefined;
      const why = cohort === undefined ? null : dialect.cannot(cohort);
      const refused =
        cohort === undefined || why === null ? [] : target.routes.map((ref) => cannotPreview(ref, why, cohort));
      return [...router.check(cache, target, original), ...refused];
    },
    current: (cache, target, original) => {
      const now = router.current(cache, target, original);
      const cohort = target.preview?.cohort;
      if (!now.ok || cohort === undefined) return now;
      const isOpen = parts(cache, target).every(({ made }) => holds(made, dialect.open(cohort)));
      return ok({ ...now.value, cohort: isOpen ? cohort : null });
    },
    plan: (cache, target, want, guard, original) => {
      const weights = router.plan(cache, target, { ...want, cohort: null }, guard, original);
      const cohort = target.preview?.cohort;
      if (!weights.ok || cohort === undefined) return weights;
      const wanted = want.cohort === null ? dialect.closed(cohort) : dialect.open(cohort);
      const requests = parts(cache, target).reduce((all, { ref, made }) => {
        const operations = wanted.flatMap(([pointer, value]) => {
          const now = made === null ? null : (valueAt(made, pointer) ?? null);
          if (now === value) return [];
          return [value === null ? removeAt(pointer) : addAt(pointer, value)];
        });
        return joined(all, ref, [tokenTest(ref, guard.holder)], operations);
      }, weights.value);
      return ok(requests);
    },
    wayBack: (cache, target, guard, original) =>
      back(router.wayBack(cache, target, guard, original), { cache, target, guard }, false),
    returns: (cache, target, guard) => back(router.returns(cache, target, guard), { cache, target, guard }, true),
    verify: (cache, target, want, original) => {
      const { cohort } = want;
      const closed = parts(cache, target).find(({ made }) => cohort !== null && !holds(made, dialect.open(cohort)));
      return closed === undefined
        ? router.verify(cache, target, { ...want, cohort: null }, original)
        : { kind: 'pending', waitingFor: `${refText(closed.ref)} to route preview traffic to the canary` };
    },
  };
};
