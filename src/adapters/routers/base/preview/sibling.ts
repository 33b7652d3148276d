import { type ReportFinding, reportTo } from '../../../../base/findings/finding.ts';
import { type FencingGuard, type FencingToken, truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import { buildAnnotationPointer, JsonPatch, type PatchOperation } from '../../../../base/kube/json-patch.ts';
import {
  buildManagedCreate,
  buildManagedDelete,
  isCreatedByRollout,
  MANAGED_BY_LABEL,
  MANAGED_BY_VALUE,
  type ManagedObjectContent,
} from '../../../../base/kube/managed.ts';
import {
  getApiGroup,
  type KubeObject,
  type ObjectCache,
  type Permission,
  type WriteRequest,
} from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef, toCacheKey } from '../../../../base/kube/refs.ts';
import { buildAnnotationsForCanaryObject } from '../../../../base/kube/tracking.ts';
import { HEADER_PATTERN_TYPES } from '../../../../base/model/header-pattern.ts';
import { findHeaderRouteService, hasMatchStep } from '../../../../base/model/matched-users.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { HeaderRouting, Verification } from '../../../../base/model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { ok, problem, type Result } from '../../../../base/util/units.ts';
import { isRouteAnnotatedByThisRollout, reportPreviewUnsupported } from '../findings.ts';
import { buildFencingTokenTest } from '../patches.ts';
import { readUserRoute, type SiblingPair } from '../sibling/copies.ts';
import { selectWeakestVerification } from '../status.ts';
import type { PreviewRouteAdapter } from './adapter.ts';

const MAX_NAME_LENGTH = 253;

/** A user's route paired with its preview route. */
interface PreviewPair extends SiblingPair {
  readonly adapter: PreviewRouteAdapter;
}

/**
 * Names the preview route `preview-checkout` for the route `checkout`, or `preview-shop-checkout` for the route `shop`.
 * The Service is part of the name, because rollouts of several Services may share a route.
 */
const buildPreviewRouteRef = (ref: ObjectRef, service: string | null): ObjectRef => ({
  ...ref,
  name: truncateNameWithHash(
    `preview-${ref.name}${service === null || ref.name === service ? '' : `-${service}`}`,
    MAX_NAME_LENGTH,
  ),
});

const findPreviewAdapter = (adapters: readonly PreviewRouteAdapter[], ref: ObjectRef): PreviewRouteAdapter | null =>
  adapters.find(({ handlesKind }) => handlesKind(ref)) ?? null;

/**
 * Pairs each of the user's routes with its preview route. Returns an empty list if the rollout needs no preview routes,
 * as when the preview uses the canary's own pods.
 */
const listRoutesWithPreviewRoutes = (
  adapters: readonly PreviewRouteAdapter[],
  cache: ObjectCache,
  target: Target,
): readonly PreviewPair[] => {
  if (findHeaderRouteService(target) === null) return [];
  const pairs: PreviewPair[] = [];
  for (const ref of target.routes) {
    const adapter = findPreviewAdapter(adapters, ref);
    if (adapter === null) continue;
    const copyRef = buildPreviewRouteRef(ref, target.service);
    pairs.push({ adapter, ref, userRoute: cache.get(ref), copyRef, canaryCopy: cache.get(copyRef) });
  }
  return pairs;
};

const doesPreviewRoutePointAtService = ({ adapter, canaryCopy }: PreviewPair, service: string): boolean => {
  const names = canaryCopy === null ? [] : adapter.listServiceFields(canaryCopy);
  return names.length > 0 && names.every(([, name]) => name === service);
};

/**
 * Builds a JSON Patch test of the annotation that holds the preview's header or cookie condition. Returns an empty list
 * if the condition is in the route's spec.
 */
const buildConditionAnnotationTests = (
  { adapter }: PreviewPair,
  annotations: ManagedObjectContent['annotations'],
): readonly PatchOperation[] => {
  const key = adapter.conditionAnnotation;
  if (key === undefined) return [];
  return [JsonPatch.test(buildAnnotationPointer(key), annotations?.[key] ?? 'nothing')];
};

const hasPreviewCondition = ({ adapter, canaryCopy }: PreviewPair): boolean =>
  adapter.conditionAnnotation === undefined ||
  canaryCopy?.metadata.annotations?.[adapter.conditionAnnotation] !== undefined;

/** Builds a patch that points the preview route at a Service, regardless of its current backend. */
const buildPatchPointingPreviewAtService = (
  { adapter, copyRef }: PreviewPair,
  copy: KubeObject,
  service: string,
  token: FencingToken,
  conditionTests: readonly PatchOperation[] = [],
): WriteRequest =>
  JsonPatch.request(copyRef, [
    buildFencingTokenTest(copyRef, token),
    ...conditionTests,
    ...adapter
      .listServiceFields(copy)
      .map(([pointer, , naming]) => JsonPatch.add(pointer, naming?.(service) ?? service)),
  ]);

/**
 * Builds the requests that point the preview route at the new version. A missing route is first created pointing at
 * stable. A create request cannot test that this run still holds the lock, so a late one must not expose the new
 * version.
 */
const planPreviewRoute = (
  pair: PreviewPair,
  target: Target,
  {
    service,
    to,
    headerRouting,
  }: { readonly service: string; readonly to: string; readonly headerRouting: HeaderRouting },
  guard: FencingGuard,
): Result<readonly WriteRequest[], string> => {
  const { adapter, ref, userRoute, copyRef, canaryCopy } = pair;
  if (canaryCopy !== null) {
    if (!hasPreviewCondition(pair)) return problem(`${formatObjectRef(copyRef)} lost its match condition`);
    if (doesPreviewRoutePointAtService(pair, to)) return ok([]);
    const conditionTests = buildConditionAnnotationTests(pair, canaryCopy.metadata.annotations);
    return ok([buildPatchPointingPreviewAtService(pair, canaryCopy, to, guard.holder, conditionTests)]);
  }
  if (userRoute === null) return problem(`${formatObjectRef(ref)} does not exist`);
  const content = adapter.buildPreviewRoute(userRoute, service, headerRouting);
  if (!content.ok) return problem(`${formatObjectRef(ref)}: ${content.problem}`);
  // The annotations are copied because they select the controller and configure authentication, such as Kong's plugins.
  const createRequest = buildManagedCreate(
    copyRef,
    { annotations: buildAnnotationsForCanaryObject(userRoute), ...content.value },
    target,
    guard,
  );
  const conditionTests = buildConditionAnnotationTests(pair, content.value.annotations);
  return ok([
    createRequest,
    buildPatchPointingPreviewAtService(
      pair,
      { ...userRoute, ...content.value.fields },
      to,
      guard.holder,
      conditionTests,
    ),
  ]);
};

const verifyPreviewRoute = (pair: PreviewPair, service: string): Verification | null => {
  const { adapter, copyRef, canaryCopy } = pair;
  if (canaryCopy === null || !doesPreviewRoutePointAtService(pair, service))
    return { kind: 'pending', waitingFor: `${formatObjectRef(copyRef)} to route to Service ${service}` };
  return adapter.readStatus?.({ ref: copyRef, object: canaryCopy }) ?? null;
};

const listPreviewPermissions = (
  kinds: readonly SupportedRouteKind[],
  adapters: readonly PreviewRouteAdapter[],
): readonly Permission[] =>
  kinds
    .filter((kind) => adapters.some(({ handlesKind }) => handlesKind(kind)))
    .map((kind) => ({
      group: getApiGroup(kind),
      resource: kind.plural,
      verbs: ['get', 'create', 'patch', 'delete'],
      why: 'create and delete the preview route',
    }));

const checkPreviewSupport = (
  adapters: readonly PreviewRouteAdapter[],
  cache: ObjectCache,
  target: Target,
  headerRouting: HeaderRouting,
  report: ReportFinding,
): void => {
  for (const ref of target.routes) {
    const adapter = findPreviewAdapter(adapters, ref);
    if (adapter === null) {
      reportPreviewUnsupported(ref, `${ref.kind} cannot match on headers`, headerRouting, report);
      continue;
    }
    const object = cache.get(ref);
    if (object === null || isRouteAnnotatedByThisRollout({ object }, target)) continue;
    const content = adapter.buildPreviewRoute(object, target.service ?? '', headerRouting);
    if (!content.ok) {
      reportPreviewUnsupported(ref, content.problem, headerRouting, report);
      continue;
    }
    const reason = adapter.describeObstacle?.(readUserRoute(cache, ref, object), headerRouting) ?? null;
    if (reason !== null) reportPreviewUnsupported(ref, reason, headerRouting, report);
  }
};

/** Adds previews to a router by creating a preview route next to each of the user's routes. */
export const withPreviewRoutes = (router: TrafficRouter, adapters: readonly PreviewRouteAdapter[]): TrafficRouter => {
  const listPairs = (cache: ObjectCache, target: Target): readonly PreviewPair[] =>
    listRoutesWithPreviewRoutes(adapters, cache, target);
  const listPreviewRouteRefs = (target: Target): readonly ObjectRef[] => {
    if (findHeaderRouteService(target) === null) return [];
    return target.routes
      .filter((ref) => findPreviewAdapter(adapters, ref) !== null)
      .map((ref) => buildPreviewRouteRef(ref, target.service));
  };
  const planPreviewRemoval = (cache: ObjectCache, target: Target, guard: FencingGuard): readonly WriteRequest[] =>
    listPreviewRouteRefs(target).flatMap((ref) => buildManagedDelete(cache, ref, guard) ?? []);
  /**
   * Builds the patches that point the preview routes back at stable. Like every rollback patch, they test the
   * annotation that allows a rollback.
   */
  const planPreviewRollback = (
    cache: ObjectCache,
    target: Target,
    guard: FencingGuard,
    isDeferred: boolean,
  ): readonly WriteRequest[] => {
    const { service } = target;
    if (service === null) return [];
    const requests: WriteRequest[] = [];
    for (const pair of listPairs(cache, target)) {
      if (pair.canaryCopy === null || !isCreatedByRollout(pair.canaryCopy, guard)) continue;
      if (isDeferred || !doesPreviewRoutePointAtService(pair, service))
        requests.push(buildPatchPointingPreviewAtService(pair, pair.canaryCopy, service, guard.rollbackToken));
    }
    return requests;
  };
  const headerPatterns = HEADER_PATTERN_TYPES.filter((type) =>
    adapters.every((adapter) => adapter.supportedPatternTypes.includes(type)),
  );
  return {
    ...router,
    capabilities: { ...router.capabilities, supportsHeader: true, supportsCookie: true, headerPatterns },
    preview: {
      permissions: listPreviewPermissions(router.kinds, adapters),
      supportsPreviewPod: true,
      findPublicAddress: (object, service) =>
        adapters.find(({ handlesKind }) => handlesKind(object))?.findAddress?.(object, service) ?? null,
    },
    // Auto-detection skips routes that this action created, because an orphaned preview route also routes to stable.
    selectRoutes: (objects, service) =>
      router.selectRoutes(
        objects.filter(({ metadata }) => metadata.labels?.[MANAGED_BY_LABEL] !== MANAGED_BY_VALUE),
        service,
      ),
    listCreatedObjects: (target) => [...(router.listCreatedObjects?.(target) ?? []), ...listPreviewRouteRefs(target)],
    listReads: (target) => [...router.listReads(target), ...listPreviewRouteRefs(target)],
    check: (cache, target, original) => {
      const findings = [...router.check(cache, target, original)];
      if (original !== undefined || target.preview === undefined) return findings;
      checkPreviewSupport(adapters, cache, target, target.preview.headerRouting, reportTo(findings));
      return findings;
    },
    readTraffic: (cache, target, original) => {
      const traffic = router.readTraffic(cache, target, original);
      const previewService = findHeaderRouteService(target);
      if (!traffic.ok || previewService === null) return traffic;
      const isOpen = listPairs(cache, target).every(
        (pair) => doesPreviewRoutePointAtService(pair, previewService) && hasPreviewCondition(pair),
      );
      return ok({ ...traffic.value, headerRouting: isOpen ? (target.preview?.headerRouting ?? null) : null });
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const weightRequests = router.planTraffic(
        cache,
        target,
        { ...desiredTraffic, headerRouting: null },
        guard,
        original,
      );
      const { service } = target;
      const previewService = findHeaderRouteService(target);
      if (!weightRequests.ok || previewService === null || service === null) return weightRequests;
      // When routing by the `match` input ends, its route is deleted instead of being pointed at stable. Otherwise the
      // matching users would be excluded from the weighted split.
      if (desiredTraffic.headerRouting === null && hasMatchStep(target))
        return ok([...planPreviewRemoval(cache, target, guard), ...weightRequests.value]);
      if (desiredTraffic.headerRouting === null) {
        const disableRequests: WriteRequest[] = [];
        for (const pair of listPairs(cache, target)) {
          if (pair.canaryCopy !== null && !doesPreviewRoutePointAtService(pair, service))
            disableRequests.push(buildPatchPointingPreviewAtService(pair, pair.canaryCopy, service, guard.holder));
        }
        return ok([...disableRequests, ...weightRequests.value]);
      }
      const requests: WriteRequest[] = [];
      for (const pair of listPairs(cache, target)) {
        const previewRequests = planPreviewRoute(
          pair,
          target,
          { service, to: previewService, headerRouting: desiredTraffic.headerRouting },
          guard,
        );
        if (!previewRequests.ok) return previewRequests;
        requests.push(...previewRequests.value);
      }
      return ok([...weightRequests.value, ...requests]);
    },
    planRollback: (cache, target, guard, original) => [
      ...planPreviewRollback(cache, target, guard, false),
      ...router.planRollback(cache, target, guard, original),
    ],
    planDeferredRollback: (cache, target, guard) => [
      ...planPreviewRollback(cache, target, guard, true),
      ...router.planDeferredRollback(cache, target, guard),
    ],
    restore: (cache, target, original, guard) => [
      ...planPreviewRemoval(cache, target, guard),
      ...router.restore(cache, target, original, guard),
    ],
    verify: (cache, target, desiredTraffic, original) => {
      const weightVerification = router.verify(cache, target, { ...desiredTraffic, headerRouting: null }, original);
      const previewService = findHeaderRouteService(target);
      if (desiredTraffic.headerRouting === null || previewService === null) return weightVerification;
      const verifications = listPairs(cache, target).flatMap((pair) => verifyPreviewRoute(pair, previewService) ?? []);
      return selectWeakestVerification([...verifications, weightVerification]) ?? weightVerification;
    },
    listWrittenFields: (cache, target) => ({
      ...router.listWrittenFields(cache, target),
      ...Object.fromEntries(listPreviewRouteRefs(target).map((ref) => [toCacheKey(ref), ['spec']])),
    }),
  };
};
