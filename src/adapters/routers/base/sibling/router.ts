import { collectFindings, type ReportFinding } from '../../../../base/findings/finding.ts';
import { buildManagedDelete, MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../../base/kube/managed.ts';
import { getApiGroup, type KubeObject, type Permission, type WriteRequest } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef, toCacheKey } from '../../../../base/kube/refs.ts';
import { specMentionsService } from '../../../../base/kube/service-host.ts';
import type { Target } from '../../../../base/model/target.ts';
import { type RouterCapabilities, type Traffic, toTrafficSplit } from '../../../../base/model/traffic.ts';
import type { DataPlane } from '../../../../base/ports/data-plane.ts';
import type { TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { formatWeight } from '../../../../base/util/format.ts';
import { type BasisPoints, ok, problem, type Result } from '../../../../base/util/units.ts';
import { listRouteKindPermissions, matchesGroupAndKind, toRouteRef, type UnsplittableKindAdapter } from '../kinds.ts';
import { toStableRequirementCapability } from '../stable-requirement.ts';
import type { SiblingRouteAdapter } from './adapter.ts';
import { checkRoutesForCanaryCopies } from './check.ts';
import {
  buildCanaryRouteRollbackPatch,
  buildSameKindListRef,
  describeControllerMismatch,
  describeOutsideRouteEdit,
  isCanaryCopyRolledBack,
  listCanaryCopyRefs,
  listRoutesWithCanaryCopies,
  listRoutesWithOwnedCanaryCopies,
  planCanaryCopyWeight,
  readCanaryCopyWeight,
  type SiblingPair,
  serializeRouteLocations,
  toTargetWithServices,
} from './copies.ts';

/** Downgrades pre-flight errors that appeared during the rollout to warnings. */
export const asRouteChangedWarnings =
  (report: ReportFinding): ReportFinding =>
  (_rule, details) =>
    report('route-changed', { ...details, severity: 'warning', code: 'route-changed' });

/** Defines a router that sets the canary weight on a copy of the user's route, such as a canary Ingress. */
export interface SiblingRouterDefinition {
  readonly name: string;
  readonly title: string;
  readonly dataPlanes: readonly DataPlane[];
  readonly adapter: SiblingRouteAdapter;
  readonly unsplittableKinds?: readonly UnsplittableKindAdapter[];
  readonly settleMs: RouterCapabilities['settleMs'];
  readonly writtenFields: TrafficRouter['writtenFields'];
}

const listSiblingRouterPermissions = ({ kind, needsOtherRoutes }: SiblingRouteAdapter): readonly Permission[] => [
  ...listRouteKindPermissions([kind]),
  {
    group: getApiGroup(kind),
    resource: kind.plural,
    verbs: needsOtherRoutes ? ['list', 'create', 'delete'] : ['create', 'delete'],
    why: `create and delete the canary ${kind.kind}`,
  },
];

const buildSiblingRouterCapabilities = ({ adapter, settleMs }: SiblingRouterDefinition): RouterCapabilities => ({
  splitUnit: 'requests',
  weightGranularity: 10_000 / adapter.weightTotal,
  // The canary weight can only be confirmed as stored by the API server (level V0). The route's status does not show
  // whether the proxies have applied it.
  verificationLevel: 'V0',
  settleMs,
  allowsZeroWeight: true,
  supportsAllTraffic: true,
  supportsHeader: false,
  supportsCookie: false,
  supportsMirror: false,
});

const isDetectableRouteToService = (
  object: KubeObject,
  adapter: SiblingRouteAdapter,
  namespace: string,
  service: string,
): boolean => {
  if (
    !matchesGroupAndKind(object, adapter.kind) ||
    object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE ||
    adapter.handlesObject?.(object) === false
  )
    return false;
  const locations = adapter.findLocations(object, namespace, service);
  return locations.ok && locations.value.length > 0;
};

const describeUnsupportedTrafficSplit = (
  { canary, headerRouting, mirror }: Traffic,
  { weightTotal }: SiblingRouteAdapter,
): string | null => {
  if (headerRouting !== null || mirror > 0)
    return 'header routing, cookie routing and mirroring cannot be set as weights';
  const isWhole = Number.isInteger((canary * weightTotal) / 10_000) && canary >= 0 && canary <= 10_000;
  return isWhole ? null : `a weight of ${canary / 100}% is not supported`;
};

const NO_SERVICE_REASON = 'it needs a Service that selects the stable pods';

/**
 * Reads the canary weight from the route copies that send traffic to the canary. If two copies have different weights,
 * it fails with a message that names both.
 */
const readCommonCanaryWeight = (
  pairs: readonly SiblingPair[],
  adapter: SiblingRouteAdapter,
): Result<BasisPoints, string> => {
  let first: { readonly share: BasisPoints; readonly where: string } | null = null;
  for (const pair of pairs) {
    const share = readCanaryCopyWeight(pair, adapter);
    if (!share.ok) return share;
    const where = formatObjectRef(pair.copyRef);
    if (first !== null && first.share !== share.value)
      return problem(
        `${first.where} gives the canary ${formatWeight(first.share)}, ${where} ${formatWeight(share.value)}`,
      );
    first ??= { share: share.value, where };
  }
  return first === null ? problem('there is no route') : ok(first.share);
};

/**
 * Creates a router that leaves the user's route unchanged. It adds a copy that routes to the canary and holds the
 * weight, and deletes the copy at the end.
 */
export const createSiblingRouter = (definition: SiblingRouterDefinition): TrafficRouter => {
  const { name, title, dataPlanes, adapter, unsplittableKinds = [], writtenFields } = definition;
  const listCopyRefs = (target: Target): readonly ObjectRef[] => listCanaryCopyRefs(target, adapter);
  return {
    name,
    title,
    kinds: [adapter.kind],
    unsplittableKinds: unsplittableKinds.map(({ kind }) => kind),
    writtenFields,
    dataPlanes,
    capabilities: { ...buildSiblingRouterCapabilities(definition), ...toStableRequirementCapability(dataPlanes) },
    permissions: listSiblingRouterPermissions(adapter),
    listCreatedObjects: listCopyRefs,
    selectRoutes: (objects, service) =>
      objects
        .filter((object) => isDetectableRouteToService(object, adapter, service.namespace, service.name))
        .map((object) => toRouteRef(object, adapter.kind, service.namespace)),
    routesToService: (object, service) => {
      const unsplittable = unsplittableKinds.find(({ kind }) => matchesGroupAndKind(object, kind));
      if (unsplittable !== undefined) return unsplittable.routesToService(object, service);
      if (!matchesGroupAndKind(object, adapter.kind)) return null;
      const routesToService = adapter.routesToService(object, service);
      if (routesToService !== null || adapter.handlesObject?.(object) === false) return routesToService;
      const locations = adapter.findLocations(object, service.namespace, service.name);
      return locations.ok ? locations.value.length > 0 : specMentionsService(object, service);
    },
    listReads: (target) => {
      const refs = [...target.routes, ...listCopyRefs(target)];
      const [firstRoute] = target.routes;
      return adapter.needsOtherRoutes && firstRoute !== undefined ? [...refs, buildSameKindListRef(firstRoute)] : refs;
    },
    check: (cache, target, original) =>
      collectFindings((report) => checkRoutesForCanaryCopies(cache, target, adapter, original, report)),
    recordOriginal: (cache, target) =>
      Object.fromEntries(
        listRoutesWithCanaryCopies(cache, target, adapter).map(({ ref, userRoute }) => {
          const locations =
            userRoute === null ? null : adapter.findLocations(userRoute, target.namespace, target.service ?? '');
          return [toCacheKey(ref), serializeRouteLocations(locations?.ok === true ? locations.value : [])];
        }),
      ),
    readTraffic: (cache, target, original) => {
      const targetWithServices = toTargetWithServices(target);
      if (targetWithServices === null) return problem(NO_SERVICE_REASON);
      const pairs = listRoutesWithCanaryCopies(cache, target, adapter);
      for (const pair of pairs) {
        const edit = describeOutsideRouteEdit(pair, targetWithServices, adapter, original);
        if (edit !== null) return problem(edit);
      }
      const share = readCommonCanaryWeight(pairs, adapter);
      return share.ok ? ok(toTrafficSplit(share.value)) : share;
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const targetWithServices = toTargetWithServices(target);
      if (targetWithServices === null) return problem(NO_SERVICE_REASON);
      const unsupportedReason = describeUnsupportedTrafficSplit(desiredTraffic, adapter);
      if (unsupportedReason !== null) return problem(unsupportedReason);
      const requests: WriteRequest[] = [];
      for (const pair of listRoutesWithCanaryCopies(cache, target, adapter)) {
        // Outside edits to the routes do not block a change to weight 0, because the canary then gets no traffic
        // whatever the routes contain.
        const edit =
          desiredTraffic.canary === 0 ? null : describeOutsideRouteEdit(pair, targetWithServices, adapter, original);
        if (edit !== null) return problem(edit);
        const pairRequests = planCanaryCopyWeight(pair, targetWithServices, adapter, desiredTraffic.canary, guard);
        if (!pairRequests.ok) return pairRequests;
        requests.push(...pairRequests.value);
      }
      return ok(requests);
    },
    planRollback: (cache, target, guard) =>
      listRoutesWithOwnedCanaryCopies(cache, target, adapter, guard)
        .filter(({ canaryCopy }) => !isCanaryCopyRolledBack(canaryCopy, target, adapter))
        .map((pair) => buildCanaryRouteRollbackPatch(pair, target, adapter, guard)),
    planDeferredRollback: (cache, target, guard) =>
      listRoutesWithOwnedCanaryCopies(cache, target, adapter, guard).map((pair) =>
        buildCanaryRouteRollbackPatch(pair, target, adapter, guard),
      ),
    restore: (cache, target, _original, guard) =>
      listCopyRefs(target).flatMap((ref) => buildManagedDelete(cache, ref, guard) ?? []),
    verify: (cache, target, desiredTraffic) => {
      const pairs = listRoutesWithCanaryCopies(cache, target, adapter);
      for (const pair of pairs) {
        const mismatch = describeControllerMismatch(pair, adapter);
        if (mismatch !== null) return { kind: 'refused', code: 'route-changed', reason: mismatch };
      }
      const share = readCommonCanaryWeight(pairs, adapter);
      if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
      if (share.value === desiredTraffic.canary) return { kind: 'reached', level: 'V0' };
      return {
        kind: 'pending',
        waitingFor: `the canary weight to reach ${formatWeight(desiredTraffic.canary)} (currently ${formatWeight(share.value)})`,
      };
    },
    listWrittenFields: (_cache, target) =>
      Object.fromEntries(listCopyRefs(target).map((ref) => [toCacheKey(ref), [adapter.weightField]])),
  };
};
