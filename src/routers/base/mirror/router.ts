import { createFinding, type Finding } from '../../../findings/finding.ts';
import type { PatchOperation } from '../../../kube/objects/json-patch.ts';
import { formatObjectRef, type KubeObject, type ObjectCache, type ObjectRef } from '../../../kube/objects/objects.ts';
import type { Target } from '../../../model/plan.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import { formatWeight } from '../../../util/format.ts';
import { type BasisPoints, ok } from '../../../util/units.ts';
import { listExistingRoutes } from '../kinds.ts';
import { buildFencingTokenTest, buildUnchangedSpecTests, mergeOperationsIntoPatch } from '../patches.ts';

/** A route rule that targets stable, with the share of its requests that is mirrored to the canary. */
interface MirroredRule {
  /** The share of requests that is mirrored to the canary. Null if the rule has no mirror entry for the canary. */
  readonly share: BasisPoints | null;
  /** JSON Patch tests that the canary's mirror entry has not moved. */
  readonly identity: readonly PatchOperation[];
  /** Builds the operations that add the canary's mirror entry or change its share. */
  readonly put: (share: BasisPoints) => readonly PatchOperation[];
  readonly remove: readonly PatchOperation[];
}

/** Describes how one route kind mirrors requests to the canary. Its functions are pure. */
export interface MirrorAdapter {
  /** Explains why the route cannot mirror requests. Returns null if it can. */
  readonly describeObstacle: (object: KubeObject, service: string) => string | null;
  readonly rules: (object: KubeObject, service: string, canaryService: string) => readonly MirroredRule[];
}

interface MirroredRoute {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  readonly rules: readonly MirroredRule[];
}

const buildMirrorUnsupportedFinding = (ref: ObjectRef, reason: string): Finding =>
  createFinding(
    'mirror-route-unsupported',
    formatObjectRef(ref),
    `${formatObjectRef(ref)} cannot mirror requests to the canary: ${reason}`,
    'Leave `mirror` out.',
  );

/**
 * Adds traffic mirroring to a router. Mirror entries are added at 0% from the start, so that any later run can find and
 * disable them.
 */
export const withTrafficMirroring = (router: TrafficRouter, adapter: MirrorAdapter): TrafficRouter => {
  const listMirroredRoutes = (cache: ObjectCache, target: Target): readonly MirroredRoute[] => {
    const { service, canaryService } = target;
    if (target.mirrors !== true || service === null || canaryService === null) return [];
    return listExistingRoutes(cache, target).map((route) => ({
      ...route,
      rules: adapter.rules(route.object, service, canaryService),
    }));
  };
  const buildStopMirroringOperations = (
    rules: readonly MirroredRule[],
    isDeferred: boolean,
  ): readonly PatchOperation[] =>
    rules.flatMap((rule) =>
      rule.share === null || (rule.share === 0 && !isDeferred) ? [] : [...rule.identity, ...rule.put(0)],
    );
  return {
    ...router,
    abilities: { ...router.abilities, mirror: true },
    check: (cache, target, original) => [
      ...router.check(cache, target, original),
      ...(original !== undefined || target.mirrors !== true
        ? []
        : listExistingRoutes(cache, target).flatMap(({ ref, object }) => {
            const reason = adapter.describeObstacle(object, target.service ?? '');
            return reason === null ? [] : [buildMirrorUnsupportedFinding(ref, reason)];
          })),
    ],
    current: (cache, target, original) => {
      const traffic = router.current(cache, target, original);
      const shares = listMirroredRoutes(cache, target).flatMap(({ rules }) => rules.map(({ share }) => share ?? 0));
      return traffic.ok ? ok({ ...traffic.value, mirror: Math.max(0, ...shares) }) : traffic;
    },
    plan: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.plan(cache, target, { ...desiredTraffic, mirror: 0 }, guard, original);
      if (!weightRequests.ok) return weightRequests;
      return ok(
        listMirroredRoutes(cache, target).reduce((requests, { ref, object, rules }) => {
          const operations = rules.flatMap((rule) =>
            rule.share === desiredTraffic.mirror ? [] : rule.put(desiredTraffic.mirror),
          );
          return mergeOperationsIntoPatch(
            requests,
            ref,
            [...buildUnchangedSpecTests(object), buildFencingTokenTest(ref, guard.holder)],
            operations,
          );
        }, weightRequests.value),
      );
    },
    planRollback: (cache, target, guard, original) =>
      listMirroredRoutes(cache, target).reduce(
        (requests, { ref, rules }) =>
          mergeOperationsIntoPatch(
            requests,
            ref,
            [buildFencingTokenTest(ref, guard.wayBack)],
            buildStopMirroringOperations(rules, false),
          ),
        router.planRollback(cache, target, guard, original),
      ),
    planDeferredRollback: (cache, target, guard) =>
      listMirroredRoutes(cache, target).reduce(
        (requests, { ref, rules }) =>
          mergeOperationsIntoPatch(
            requests,
            ref,
            [buildFencingTokenTest(ref, guard.wayBack)],
            buildStopMirroringOperations(rules, true),
          ),
        router.planDeferredRollback(cache, target, guard),
      ),
    restore: (cache, target, original, guard) =>
      listMirroredRoutes(cache, target).reduce(
        (requests, { ref, rules }) => {
          const operations = rules.flatMap((rule) => (rule.share === null ? [] : [...rule.identity, ...rule.remove]));
          return mergeOperationsIntoPatch(requests, ref, [buildFencingTokenTest(ref, guard.holder)], operations);
        },
        router.restore(cache, target, original, guard),
      ),
    verify: (cache, target, desiredTraffic, original) => {
      const pendingRoute = listMirroredRoutes(cache, target).find(({ rules }) =>
        rules.some(({ share }) => (share ?? 0) !== desiredTraffic.mirror),
      );
      return pendingRoute === undefined
        ? router.verify(cache, target, { ...desiredTraffic, mirror: 0 }, original)
        : {
            kind: 'pending',
            waitingFor: `${formatObjectRef(pendingRoute.ref)} to mirror ${formatWeight(desiredTraffic.mirror)} of requests`,
          };
    },
  };
};
