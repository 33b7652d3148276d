import { reportTo } from '../../../../base/findings/finding.ts';
import type { FencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import { getValueAtPointer, JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import { isCreatedByRollout } from '../../../../base/kube/managed.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import type { HeaderPatternType } from '../../../../base/model/header-pattern.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { HeaderRouting } from '../../../../base/model/traffic.ts';
import type { TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { ok } from '../../../../base/util/units.ts';
import { reportPreviewUnsupported } from '../findings.ts';
import { buildFencingTokenTest, mergeIntoPatch } from '../patches.ts';
import type { RouteFieldValue } from '../sibling/adapter.ts';
import type { FindPublicAddress } from './adapter.ts';

/**
 * Describes the fields on the canary's own route object that send preview requests to the canary. Its functions are
 * pure.
 */
export interface PreviewFieldsAdapter {
  /** The patterns by which the route can match a header's value. */
  readonly supportedPatternTypes: readonly HeaderPatternType[];
  readonly listEnablingFields: (headerRouting: HeaderRouting) => readonly RouteFieldValue[];
  /**
   * Returns the field values that turn the preview off by matching no request. They can safely overwrite any current
   * value.
   */
  readonly listDisablingFields: (headerRouting: HeaderRouting) => readonly RouteFieldValue[];
  readonly findAddress?: FindPublicAddress;
  /** Explains why the router cannot match the preview's header or cookie. Returns null if it can. */
  readonly describeObstacle: (headerRouting: HeaderRouting) => string | null;
}

const hasFieldValues = (object: KubeObject | null, fields: readonly RouteFieldValue[]): boolean =>
  object !== null && fields.every(([pointer, value]) => (getValueAtPointer(object, pointer) ?? null) === value);

/**
 * Adds previews to a router that allows only one canary object for each route, such as ingress-nginx's canary Ingress.
 * The preview's header or cookie condition is set on that object.
 */
export const withPreviewFields = (router: TrafficRouter, adapter: PreviewFieldsAdapter): TrafficRouter => {
  const listCanaryCopies = (
    cache: ObjectCache,
    target: Target,
  ): readonly { readonly ref: ObjectRef; readonly copy: KubeObject | null }[] =>
    target.preview === undefined
      ? []
      : (router.listCreatedObjects?.(target) ?? []).map((ref) => ({ ref, copy: cache.get(ref) }));
  const addPreviewRollback = (
    weightRequests: readonly WriteRequest[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: FencingGuard },
    isDeferred: boolean,
  ): readonly WriteRequest[] => {
    if (target.preview === undefined) return weightRequests;
    const disabledFields = adapter.listDisablingFields(target.preview.headerRouting);
    const operations = disabledFields.map(([pointer, value]) => JsonPatch.add(pointer, value));
    let requests = weightRequests;
    for (const { ref, copy } of listCanaryCopies(cache, target)) {
      if (copy === null || !isCreatedByRollout(copy, guard)) continue;
      if (!isDeferred && hasFieldValues(copy, disabledFields)) continue;
      requests = mergeIntoPatch(requests, ref, [buildFencingTokenTest(ref, guard.rollbackToken)], operations);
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
    preview: { permissions: [], supportsPreviewPod: false, findPublicAddress: adapter.findAddress ?? (() => null) },
    check: (cache, target, original) => {
      const findings = [...router.check(cache, target, original)];
      if (original !== undefined || target.preview === undefined) return findings;
      const { headerRouting } = target.preview;
      const reason = adapter.describeObstacle(headerRouting);
      if (reason === null) return findings;
      for (const ref of target.routes) reportPreviewUnsupported(ref, reason, headerRouting, reportTo(findings));
      return findings;
    },
    readTraffic: (cache, target, original) => {
      const traffic = router.readTraffic(cache, target, original);
      const headerRouting = target.preview?.headerRouting;
      if (!traffic.ok || headerRouting === undefined) return traffic;
      const isOpen = listCanaryCopies(cache, target).every(({ copy }) =>
        hasFieldValues(copy, adapter.listEnablingFields(headerRouting)),
      );
      return ok({ ...traffic.value, headerRouting: isOpen ? headerRouting : null });
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.planTraffic(
        cache,
        target,
        { ...desiredTraffic, headerRouting: null },
        guard,
        original,
      );
      const headerRouting = target.preview?.headerRouting;
      if (!weightRequests.ok || headerRouting === undefined) return weightRequests;
      const desiredFields =
        desiredTraffic.headerRouting === null
          ? adapter.listDisablingFields(headerRouting)
          : adapter.listEnablingFields(headerRouting);
      let requests = weightRequests.value;
      for (const { ref, copy } of listCanaryCopies(cache, target)) {
        const operations: PatchOperation[] = [];
        for (const [pointer, value] of desiredFields) {
          const currentValue = copy === null ? null : (getValueAtPointer(copy, pointer) ?? null);
          if (currentValue === value) continue;
          operations.push(value === null ? JsonPatch.remove(pointer) : JsonPatch.add(pointer, value));
        }
        requests = mergeIntoPatch(requests, ref, [buildFencingTokenTest(ref, guard.holder)], operations);
      }
      return ok(requests);
    },
    planRollback: (cache, target, guard, original) =>
      addPreviewRollback(router.planRollback(cache, target, guard, original), { cache, target, guard }, false),
    planDeferredRollback: (cache, target, guard) =>
      addPreviewRollback(router.planDeferredRollback(cache, target, guard), { cache, target, guard }, true),
    verify: (cache, target, desiredTraffic, original) => {
      const { headerRouting } = desiredTraffic;
      const pendingCopy = listCanaryCopies(cache, target).find(
        ({ copy }) => headerRouting !== null && !hasFieldValues(copy, adapter.listEnablingFields(headerRouting)),
      );
      if (pendingCopy !== undefined)
        return {
          kind: 'pending',
          waitingFor: `${formatObjectRef(pendingCopy.ref)} to route preview traffic to the canary`,
        };
      return router.verify(cache, target, { ...desiredTraffic, headerRouting: null }, original);
    },
  };
};
