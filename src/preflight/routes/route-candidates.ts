// Lists the routes of every served kind, and asks each router which of them point to the Service.

import type { Finding } from '../../base/findings/finding.ts';
import { getApiGroup, type KubeObject, type ObjectCache } from '../../base/kube/objects.ts';
import {
  createListRef,
  createObjectRef,
  type ListRef,
  type ObjectRef,
  type ResourceKind,
  toCacheKey,
} from '../../base/kube/refs.ts';
import { specMentionsService } from '../../base/kube/service-host.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { StableService, SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';

export interface RouteCandidate {
  readonly router: TrafficRouter;
  readonly ref: ObjectRef;
  readonly object: KubeObject | null;
  readonly routePrefix: string;
}

/**
 * Returns each route kind in the most preferred API version that the cluster serves, or null if it serves none. One
 * discovery call covers all kinds.
 */
export const discoverServedKinds = async (
  cluster: Cluster,
  kinds: readonly SupportedRouteKind[],
  signal: AbortSignal,
): Promise<Result<readonly (ResourceKind | null)[], Finding>> => {
  const response = await cluster.discover(kinds, signal);
  if (response.kind !== 'ok') return problem(toApiErrorFinding(response, 'route kinds', cluster.server));
  return ok(
    kinds.map((kind, index) => {
      const versions = response.value[index] ?? [];
      const supportedVersions = kind.versions.map((version) => `${getApiGroup(kind)}/${version}`);
      const apiVersion = supportedVersions.find((version) => versions.includes(version));
      return apiVersion === undefined ? null : { apiVersion, kind: kind.kind, plural: kind.plural };
    }),
  );
};

interface RouteLists {
  readonly objects: ReadonlyMap<string, readonly KubeObject[]>;
  /** The served kinds that the credentials lack RBAC permission to list. */
  readonly forbiddenLists: readonly ListRef[];
}

/** Lists all route kinds concurrently. Each kind is listed once, even if several routers support it. */
const listRouteObjects = async (
  cluster: Cluster,
  refs: readonly ListRef[],
  signal: AbortSignal,
): Promise<Result<RouteLists, Finding>> => {
  const uniqueRefs = [...new Map(refs.map((ref) => [toCacheKey(ref), ref])).values()];
  const responses = await Promise.all(
    uniqueRefs.map(async (ref) => ({ ref, response: await cluster.list(ref, signal) })),
  );
  const objects = new Map<string, readonly KubeObject[]>();
  const forbiddenLists: ListRef[] = [];
  for (const { ref, response } of responses) {
    if (response.kind === 'ok') objects.set(toCacheKey(ref), response.value);
    else if (response.kind === 'forbidden') forbiddenLists.push(ref);
    else if (response.kind !== 'missing')
      return problem(toApiErrorFinding(response, `${ref.plural} in ${ref.namespace}`, cluster.server));
  }
  return ok({ objects, forbiddenLists });
};

const findRouteKind = (
  { kinds }: TrafficRouter,
  ref: Pick<ObjectRef, 'apiVersion' | 'plural'>,
): SupportedRouteKind | null =>
  kinds.find((kind) => kind.plural === ref.plural && getApiGroup(kind) === getApiGroup(ref)) ?? null;

const isFallbackRouteKind = (
  routers: readonly TrafficRouter[],
  ref: Pick<ObjectRef, 'apiVersion' | 'plural'>,
): boolean => routers.map((router) => findRouteKind(router, ref)).some((kind) => kind?.isDetectedLast === true);

export interface RouteCandidates {
  readonly candidates: readonly RouteCandidate[];
  /** Objects that reference the Service, even if their router does not recognise them as its routes. */
  readonly referencingRoutes: readonly RouteCandidate[];
  /** The sentence that names the kinds that RBAC forbids listing, or null if all kinds were listed. */
  readonly forbiddenKindsNote: string | null;
  readonly routeLists: ObjectCache['lists'];
}

export const listRouteCandidates = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<Result<RouteCandidates, Finding>> => {
  const kinds = routers.flatMap((router) => router.kinds.map((kind) => ({ router, kind })));
  const types = kinds.map(({ kind }) => kind);
  const servedKinds = await discoverServedKinds(cluster, types, signal);
  if (!servedKinds.ok) return servedKinds;
  const lists: { router: TrafficRouter; type: ResourceKind; ref: ListRef }[] = [];
  for (const [index, { router }] of kinds.entries()) {
    const type = servedKinds.value[index] ?? null;
    if (type !== null) lists.push({ router, type, ref: createListRef(type, service.namespace) });
  }
  const refs = lists.map(({ ref }) => ref);
  const listResult = await listRouteObjects(cluster, refs, signal);
  if (!listResult.ok) return listResult;
  const getListedObjects = (ref: ListRef): readonly KubeObject[] => listResult.value.objects.get(toCacheKey(ref)) ?? [];
  const objects = [...listResult.value.objects.values()].flat();
  const createCandidate = (router: TrafficRouter, ref: ObjectRef): RouteCandidate => ({
    router,
    ref,
    object: objects.find(({ kind, metadata }) => kind === ref.kind && metadata.name === ref.name) ?? null,
    routePrefix: findRouteKind(router, ref)?.aliases[0] ?? ref.kind.toLowerCase(),
  });
  const allCandidates = routers.flatMap((router) => {
    const routerObjects = lists.filter((list) => list.router === router).flatMap(({ ref }) => getListedObjects(ref));
    return router.selectRoutes(routerObjects, service).map((ref) => createCandidate(router, ref));
  });
  const preferredCandidates = allCandidates.filter(({ ref }) => !isFallbackRouteKind(routers, ref));
  const candidates = preferredCandidates.length === 0 ? allCandidates : preferredCandidates;
  const referencingRoutes = lists.flatMap(({ router, type, ref }) =>
    getListedObjects(ref)
      .filter((object) => specMentionsService(object, service))
      .map(({ metadata }) => createCandidate(router, createObjectRef(type, service.namespace, metadata.name))),
  );
  const forbiddenLists = listResult.value.forbiddenLists.filter(
    (ref) => preferredCandidates.length === 0 || !isFallbackRouteKind(routers, ref),
  );
  const forbiddenKindsNote = describeMissingListPermissions(forbiddenLists, service.namespace);
  return ok({ candidates, referencingRoutes, forbiddenKindsNote, routeLists: listResult.value.objects });
};

const describeMissingListPermissions = (refs: readonly ListRef[], namespace: string): string | null => {
  if (refs.length === 0) return null;
  const names = refs.map((ref) => `${ref.plural}.${getApiGroup(ref)}`).join(', ');
  return `Missing RBAC permission to list ${names} in namespace ${namespace}, so routes of these kinds were not discovered.`;
};

/** Finds the objects that several routers claim, such as an Ingress with annotations for two controllers. */
export const findRoutesWithSeveralRouters = (
  candidates: readonly RouteCandidate[],
): readonly (readonly RouteCandidate[])[] =>
  [...new Set(candidates.map(({ ref }) => toCacheKey(ref)))]
    .map((key) => candidates.filter(({ ref }) => toCacheKey(ref) === key))
    .filter((duplicates) => duplicates.length > 1);
