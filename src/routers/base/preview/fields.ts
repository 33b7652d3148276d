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

/**
 * Describes the fields on the canary's own route object that send preview requests to the canary. Its functions are
 * pure.
 */
export interface PreviewFields {
  readonly open: (cohort: Cohort) => readonly Held[];
  /** Returns field values that match no request. They can safely overwrite any current value. */
  readonly closed: (cohort: Cohort) => readonly Held[];
  readonly address?: Address;
  /** Explains why the router cannot match this cohort's header or cookie. Returns null if it can. */
  readonly cannot: (cohort: Cohort) => string | null;
}

const hasFieldValues = (object: KubeObject | null, fields: readonly Held[]): boolean =>
  object !== null && fields.every(([pointer, value]) => (valueAt(object, pointer) ?? null) === value);

/**
 * Adds previews to a router that allows only one canary object for each route. The preview condition is set on that
 * object.
 */
export const withPreviewFields = (router: TrafficRouter, adapter: PreviewFields): TrafficRouter => {
  const listCanaryCopies = (
    cache: ObjectCache,
    target: Target,
  ): readonly { readonly ref: ObjectRef; readonly made: KubeObject | null }[] =>
    target.preview === undefined
      ? []
      : (router.creates?.(target) ?? []).map((ref) => ({ ref, made: objectIn(cache, ref) }));
  const addPreviewRollback = (
    requests: readonly Request[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: Guard },
    isDeferred: boolean,
  ): readonly Request[] =>
    listCanaryCopies(cache, target).reduce((mergedRequests, { ref, made: copy }) => {
      const disabledFields = target.preview === undefined ? [] : adapter.closed(target.preview.cohort);
      const shouldDisable =
        copy !== null && isMade(copy, guard) && (isDeferred || !hasFieldValues(copy, disabledFields));
      const operations = shouldDisable ? disabledFields.map(([pointer, value]) => addAt(pointer, value)) : [];
      return joined(mergedRequests, ref, [tokenTest(ref, guard.wayBack)], operations);
    }, requests);
  return {
    ...router,
    abilities: { ...router.abilities, header: true, cookie: true },
    preview: { permissions: [], ownPod: false, address: adapter.address ?? (() => null) },
    check: (cache, target, original) => {
      const cohort = original === undefined ? target.preview?.cohort : undefined;
      const reason = cohort === undefined ? null : adapter.cannot(cohort);
      const previewFindings =
        cohort === undefined || reason === null ? [] : target.routes.map((ref) => cannotPreview(ref, reason, cohort));
      return [...router.check(cache, target, original), ...previewFindings];
    },
    current: (cache, target, original) => {
      const traffic = router.current(cache, target, original);
      const cohort = target.preview?.cohort;
      if (!traffic.ok || cohort === undefined) return traffic;
      const isOpen = listCanaryCopies(cache, target).every(({ made: copy }) =>
        hasFieldValues(copy, adapter.open(cohort)),
      );
      return ok({ ...traffic.value, cohort: isOpen ? cohort : null });
    },
    plan: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.plan(cache, target, { ...desiredTraffic, cohort: null }, guard, original);
      const cohort = target.preview?.cohort;
      if (!weightRequests.ok || cohort === undefined) return weightRequests;
      const desiredFields = desiredTraffic.cohort === null ? adapter.closed(cohort) : adapter.open(cohort);
      const requests = listCanaryCopies(cache, target).reduce((mergedRequests, { ref, made: copy }) => {
        const operations = desiredFields.flatMap(([pointer, value]) => {
          const currentValue = copy === null ? null : (valueAt(copy, pointer) ?? null);
          if (currentValue === value) return [];
          return [value === null ? removeAt(pointer) : addAt(pointer, value)];
        });
        return joined(mergedRequests, ref, [tokenTest(ref, guard.holder)], operations);
      }, weightRequests.value);
      return ok(requests);
    },
    wayBack: (cache, target, guard, original) =>
      addPreviewRollback(router.wayBack(cache, target, guard, original), { cache, target, guard }, false),
    returns: (cache, target, guard) =>
      addPreviewRollback(router.returns(cache, target, guard), { cache, target, guard }, true),
    verify: (cache, target, desiredTraffic, original) => {
      const { cohort } = desiredTraffic;
      const pendingCopy = listCanaryCopies(cache, target).find(
        ({ made: copy }) => cohort !== null && !hasFieldValues(copy, adapter.open(cohort)),
      );
      return pendingCopy === undefined
        ? router.verify(cache, target, { ...desiredTraffic, cohort: null }, original)
        : { kind: 'pending', waitingFor: `${refText(pendingCopy.ref)} to route preview traffic to the canary` };
    },
  };
};
