import { reportTo } from '../../../../base/findings/finding.ts';
import type { FencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import type { PatchOperation } from '../../../../base/kube/json-patch.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { formatWeight } from '../../../../base/util/format.ts';
import { type BasisPoints, ok } from '../../../../base/util/units.ts';
import { aboutRoute } from '../findings.ts';
import { listExistingRoutes } from '../kinds.ts';
import { buildFencingTokenTest, buildSpecTests, mergeIntoPatch } from '../patches.ts';

/** A route rule that targets stable, with the share of its requests that is mirrored to the canary. */
export interface MirroredRule {
  /** The share of requests that is mirrored to the canary. Null if the rule has no mirror entry for the canary. */
  readonly share: BasisPoints | null;
  /** JSON Patch `test` operations that fail if the canary's mirror entry has moved within the route. */
  readonly identityPreconditions: readonly PatchOperation[];
  /** Builds the operations that add the canary's mirror entry or change its share. */
  readonly setShare: (share: BasisPoints) => readonly PatchOperation[];
  /** The operations that remove the canary's mirror entry, if the rule has one. */
  readonly removeOperations: readonly PatchOperation[];
}

/** Describes how one route kind mirrors requests to the canary. Its functions are pure. */
export interface MirrorAdapter {
  /** Explains why the route cannot mirror requests. Returns null if it can. */
  readonly describeObstacle: (object: KubeObject, service: string) => string | null;
  readonly listRules: (object: KubeObject, service: string, canaryService: string) => readonly MirroredRule[];
}

interface MirroredRoute {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly MirroredRule[];
}

/**
 * Adds traffic mirroring to a router. The route gets its mirror entries for the canary at the start of the rollout, at
 * 0%, so that any later run can find and disable them.
 */
export const withTrafficMirroring = (router: TrafficRouter, adapter: MirrorAdapter): TrafficRouter => {
  const listMirroredRoutes = (cache: ObjectCache, target: Target): readonly MirroredRoute[] => {
    const { service, canaryService } = target;
    if (target.mirrorsRequests !== true || service === null || canaryService === null) return [];
    return listExistingRoutes(cache, target).map((route) => ({
      ...route,
      rules: adapter.listRules(route.object, service, canaryService),
    }));
  };
  /**
   * Extends a rollback's patches to set mirroring to 0%. With `isDeferred`, mirrors that are already at 0% are
   * included, because they may be active by the time the watchdog sends the patch.
   */
  const addMirrorRollback = (
    weightRequests: readonly WriteRequest[],
    { cache, target, guard }: { readonly cache: ObjectCache; readonly target: Target; readonly guard: FencingGuard },
    isDeferred: boolean,
  ): readonly WriteRequest[] => {
    let requests = weightRequests;
    for (const { ref, rules } of listMirroredRoutes(cache, target)) {
      const operations = rules
        .filter(({ share }) => share !== null && (isDeferred || share !== 0))
        .flatMap((rule) => [...rule.identityPreconditions, ...rule.setShare(0)]);
      requests = mergeIntoPatch(requests, ref, [buildFencingTokenTest(ref, guard.rollbackToken)], operations);
    }
    return requests;
  };
  return {
    ...router,
    capabilities: { ...router.capabilities, supportsMirror: true },
    check: (cache, target, original) => {
      const findings = [...router.check(cache, target, original)];
      const report = reportTo(findings);
      if (original !== undefined || target.mirrorsRequests !== true) return findings;
      for (const { ref, object } of listExistingRoutes(cache, target)) {
        const reason = adapter.describeObstacle(object, target.service ?? '');
        if (reason === null) continue;
        const text = ` cannot mirror requests to the canary: ${reason}`;
        report('mirror-route-unsupported', { ...aboutRoute({ ref }, text), advice: 'Leave `mirror` out.' });
      }
      return findings;
    },
    readTraffic: (cache, target, original) => {
      const traffic = router.readTraffic(cache, target, original);
      const shares = listMirroredRoutes(cache, target).flatMap(({ rules }) => rules.map(({ share }) => share ?? 0));
      return traffic.ok ? ok({ ...traffic.value, mirror: Math.max(0, ...shares) }) : traffic;
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.planTraffic(cache, target, { ...desiredTraffic, mirror: 0 }, guard, original);
      if (!weightRequests.ok) return weightRequests;
      let requests = weightRequests.value;
      for (const { ref, object, rules } of listMirroredRoutes(cache, target)) {
        const guards = [...buildSpecTests(object), buildFencingTokenTest(ref, guard.holder)];
        const operations = rules
          .filter(({ share }) => share !== desiredTraffic.mirror)
          .flatMap((rule) => rule.setShare(desiredTraffic.mirror));
        requests = mergeIntoPatch(requests, ref, guards, operations);
      }
      return ok(requests);
    },
    planRollback: (cache, target, guard, original) =>
      addMirrorRollback(router.planRollback(cache, target, guard, original), { cache, target, guard }, false),
    planDeferredRollback: (cache, target, guard) =>
      addMirrorRollback(router.planDeferredRollback(cache, target, guard), { cache, target, guard }, true),
    restore: (cache, target, original, guard) => {
      let requests = router.restore(cache, target, original, guard);
      for (const { ref, rules } of listMirroredRoutes(cache, target)) {
        const operations = rules
          .filter(({ share }) => share !== null)
          .flatMap((rule) => [...rule.identityPreconditions, ...rule.removeOperations]);
        requests = mergeIntoPatch(requests, ref, [buildFencingTokenTest(ref, guard.holder)], operations);
      }
      return requests;
    },
    verify: (cache, target, desiredTraffic, original) => {
      const pendingRoute = listMirroredRoutes(cache, target).find(({ rules }) =>
        rules.some(({ share }) => (share ?? 0) !== desiredTraffic.mirror),
      );
      if (pendingRoute !== undefined)
        return {
          kind: 'pending',
          waitingFor: `${formatObjectRef(pendingRoute.ref)} to mirror ${formatWeight(desiredTraffic.mirror)} of requests`,
        };
      return router.verify(cache, target, { ...desiredTraffic, mirror: 0 }, original);
    },
  };
};
