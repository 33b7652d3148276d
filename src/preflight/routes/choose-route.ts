import { readObjects } from '../../base/calls/read-objects.ts';
import { createFinding, type Finding } from '../../base/findings/finding.ts';
import { canRouteAcrossNamespaces } from '../../base/kube/cross-namespace.ts';
import { type KubeObject, ObjectCache, SERVICE } from '../../base/kube/objects.ts';
import { createListRef, createObjectRef, formatObjectRef, type ObjectRef, type ReadRef } from '../../base/kube/refs.ts';
import type { ServiceHost } from '../../base/kube/service-host.ts';
import type { RouteChoice, Spec } from '../../base/model/spec.ts';
import type { Target, UnroutedTarget } from '../../base/model/target.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { TrafficPathKind } from '../../base/ports/rule.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import type { UnsupportedRouter } from '../../base/ports/unsupported-router.ts';
import type { Workload, WorkloadRequest } from '../../base/ports/workload.ts';
import { findClosestName, formatNameList } from '../../base/util/name-suggestions.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { RouteSupport } from '../../core/rollout/run.ts';
import { discoverRoute, type RequestedRoutes, type RouteSelection } from './find-route.ts';
import { discoverServedKinds } from './route-candidates.ts';
import { checkUnsupportedGroup, checkUnsupportedMesh } from './unsupported-routes.ts';

// Resolves the input `route` to a router and its objects.

/**
 * Returns the router that the `route` input names, without reading the cluster. Returns null if the router must be
 * discovered, as for `ingress/NAME`.
 */
export const findNamedRouter = (
  routers: readonly TrafficRouter[],
  choice: RouteChoice | null,
): TrafficRouter | null => {
  if (choice === null) return null;
  if (choice.kind !== 'objects') return routers.find(({ name }) => name === choice.kind) ?? null;
  const firstKind = choice.routes[0]?.kind;
  return (
    routers.find(({ kinds }) => kinds.some(({ aliases }) => firstKind !== undefined && aliases.includes(firstKind))) ??
    null
  );
};

const getRequestedRoutes = (choice: RouteChoice | null): RequestedRoutes | null =>
  choice?.kind === 'objects' ? choice.routes : null;

/** Finds the routes that the user named, or else the only route that points to the Service. */
export const chooseRoute = async (
  cluster: Cluster,
  routing: RouteSupport,
  choice: RouteChoice | null,
  service: { readonly namespace: string; readonly name: string | null } & Pick<Target, 'subsets'>,
  signal: AbortSignal,
): Promise<Result<RouteSelection, Finding>> => {
  const { namespace, name } = service;
  const router = findNamedRouter(routing.routers, choice);
  if (choice?.kind === 'replicas' && router !== null)
    return ok({ router, routes: [], routePrefixes: [], findings: [] });
  if (choice?.kind === 'selector' && router !== null && name !== null)
    return ok({ router, routes: [createObjectRef(SERVICE, namespace, name)], routePrefixes: [], findings: [] });
  if (name === null && (router === null || choice?.kind === 'selector')) {
    return problem(
      createFinding('route-without-service', {
        where: 'route',
        message: 'The pods have no Service, so no route can reach them.',
        advice: 'For queue workers, set `route: replicas`.',
      }),
    );
  }
  const selection =
    choice?.kind === 'objects' && router !== null
      ? await resolveNamedRoutes(cluster, router, choice, namespace, signal)
      : await discoverRoute(cluster, routing, { ...service, name: name ?? '' }, signal, getRequestedRoutes(choice));
  if (!selection.ok) {
    if (selection.problem.code !== 'route-not-found') return selection;
    const groupFinding = await checkUnsupportedRouteGroup(cluster, routing, choice, namespace, signal);
    return problem(groupFinding ?? selection.problem);
  }
  const meshFinding = await checkUnsupportedMesh(cluster, routing.unsupportedRouters, selection.value.routes, signal);
  return meshFinding === null ? selection : problem(meshFinding);
};

/**
 * Chooses the workload's route. If several Deployments share the Service, routes that point only to the other
 * Deployments' subsets are ignored.
 */
export const chooseRouteForWorkload = async (
  input: RouteSupport & {
    readonly spec: Spec;
    readonly namespace: string;
    readonly cluster: Cluster;
    readonly workload: Workload;
    readonly signal: AbortSignal;
  },
  name: string | null,
  request: WorkloadRequest,
  discoveryCache: ObjectCache,
): ReturnType<typeof chooseRoute> => {
  const { spec, namespace, cluster, workload, signal } = input;
  const selection = await chooseRoute(cluster, input, spec.route, { namespace, name }, signal);
  if (selection.ok || selection.problem.code !== 'ambiguous-route') return selection;
  const subsets = workload.resolve(discoveryCache, { ...request, supportsSubsets: true }).target?.subsets;
  if (subsets === undefined) return selection;
  const subsetSelection = await chooseRoute(cluster, input, spec.route, { namespace, name, subsets }, signal);
  return subsetSelection.ok || subsetSelection.problem.code === 'ambiguous-route' ? subsetSelection : selection;
};

/**
 * Returns a finding if the named route exists in an unsupported API group. That is more useful than reporting that the
 * supported group is not served.
 */
const checkUnsupportedRouteGroup = async (
  cluster: Cluster,
  { routers, unsupportedRouters }: RouteSupport,
  choice: RouteChoice | null,
  namespace: string,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const [namedRoute] = getRequestedRoutes(choice) ?? [];
  const type = findNamedRouter(routers, choice)?.kinds.find(({ aliases }) => aliases.includes(namedRoute?.kind ?? ''));
  if (namedRoute === undefined || type === undefined) return null;
  return checkUnsupportedGroup(
    cluster,
    unsupportedRouters,
    { kind: type.kind, namespace, name: namedRoute.name },
    signal,
  );
};

const resolveNamedRoutes = async (
  cluster: Cluster,
  router: TrafficRouter,
  choice: Extract<RouteChoice, { kind: 'objects' }>,
  namespace: string,
  signal: AbortSignal,
): Promise<Result<RouteSelection, Finding>> => {
  const kinds: SupportedRouteKind[] = [];
  for (const namedRoute of choice.routes) {
    const kind = router.kinds.find(({ aliases }) => aliases.includes(namedRoute.kind));
    if (kind === undefined) {
      return problem(
        createFinding('route-mixed-routers', {
          where: 'route',
          message: `Route ${namedRoute.kind}/${namedRoute.name} does not belong to router ${router.name}. All routes of a rollout must use the same router.`,
        }),
      );
    }
    kinds.push(kind);
  }
  const servedKinds = await discoverServedKinds(cluster, kinds, signal);
  if (!servedKinds.ok) return servedKinds;
  const routes: ObjectRef[] = [];
  for (const [index, namedRoute] of choice.routes.entries()) {
    const type = servedKinds.value[index] ?? null;
    if (type === null) {
      const { plural = '', versions = [] } = kinds[index] ?? {};
      return problem(
        createFinding('route-kind-not-served', {
          where: `${namedRoute.kind}/${namedRoute.name}`,
          message: `This cluster does not serve ${plural} in ${versions.join(' or ')}.`,
          advice:
            'Check that the kubeconfig points to the right cluster. The route must be in the same cluster as the Deployment. Otherwise, omit `route` to discover a route of another kind, or set `route: replicas` to split by pod count.',
        }),
      );
    }
    routes.push(createObjectRef(type, namedRoute.namespace ?? namespace, namedRoute.name));
  }
  return ok({ router, routes, routePrefixes: choice.routes.map(({ kind }) => kind), findings: [] });
};

/** Lists the names of routes of the same kind in the namespace. Returns an empty list if the request fails. */
const listRouteNames = async (cluster: Cluster, ref: ObjectRef, signal: AbortSignal): Promise<readonly string[]> => {
  const response = await cluster.list(createListRef(ref, ref.namespace), signal);
  return response.kind === 'ok' ? response.value.map(({ metadata }) => metadata.name) : [];
};

const formatMissingRouteAdvice = (
  ref: ObjectRef,
  existingNames: readonly string[],
  kinds: readonly SupportedRouteKind[],
): string => {
  const nearestName = findClosestName(ref.name, existingNames);
  if (nearestName !== null) return `Did you mean "${nearestName}"?`;
  const existingNamesText = existingNames.length === 0 ? '' : ` (found: ${formatNameList(existingNames)})`;
  const namespaceAdvice = canRouteAcrossNamespaces(ref)
    ? 'For a route in another namespace, use `KIND/NAMESPACE/NAME`'
    : `Routes must be in the Deployment's namespace, so move a route from another namespace to ${ref.namespace}`;
  const { notFoundHint } = kinds.find(({ kind }) => kind === ref.kind) ?? {};
  const elsewhereText = notFoundHint === undefined ? '' : `; ${notFoundHint}`;
  return `Check the name${existingNamesText}, or omit \`route\`. ${namespaceAdvice}${elsewhereText}.`;
};

/** Returns a finding for each named route that does not exist. */
export const checkMissingRoutes = (
  cluster: Cluster,
  routes: readonly ObjectRef[],
  exists: (ref: ObjectRef) => boolean,
  signal: AbortSignal,
  kinds: readonly SupportedRouteKind[] = [],
  refused: readonly UnsupportedRouter[] = [],
): Promise<readonly Finding[]> =>
  Promise.all(
    routes
      .filter((ref) => !exists(ref))
      .map(async (ref) => {
        const groupFinding = await checkUnsupportedGroup(cluster, refused, ref, signal);
        if (groupFinding !== null) return groupFinding;
        const names = await listRouteNames(cluster, ref, signal);
        const advice = formatMissingRouteAdvice(ref, names, kinds);
        return createFinding('route-missing', {
          where: formatObjectRef(ref),
          message: `${formatObjectRef(ref)} does not exist.`,
          advice,
        });
      }),
  );

/** Adds the chosen routes to the target, and the objects that the router creates next to them. */
export const withChosenRoutes = (unroutedTarget: UnroutedTarget, { router, routes }: RouteSelection): Target => {
  const target: Target = { ...unroutedTarget, router: router.name, routes };
  const createdRefs = router.listCreatedObjects?.(target) ?? [];
  return createdRefs.length === 0 ? target : { ...target, routerObjects: createdRefs };
};

interface ServiceInferenceInput {
  readonly spec: Spec;
  readonly routers: readonly TrafficRouter[];
  readonly routeKinds: readonly TrafficPathKind[];
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

interface RouteSource {
  readonly routeKind: TrafficPathKind;
  readonly ref: ReadRef;
  readonly listObjects: (cache: ObjectCache) => readonly KubeObject[];
}

/**
 * Returns the objects to read to find the route: the routes that the user named, or else all objects of each route
 * kind.
 */
const listRouteObjectsToRead = (
  { routers, routeKinds }: ServiceInferenceInput,
  choice: RouteChoice | null,
  namespace: string,
): readonly RouteSource[] => {
  const router = findNamedRouter(routers, choice);
  if (choice?.kind !== 'objects' || router === null)
    return routeKinds.map((routeKind) => {
      const ref = createListRef(routeKind.type, namespace);
      return { routeKind, ref, listObjects: (cache) => cache.list(ref) };
    });
  const sources: RouteSource[] = [];
  for (const { kind: alias, name, namespace: routeNamespace } of choice.routes) {
    const kind = router.kinds.find(({ aliases }) => aliases.includes(alias))?.kind;
    const path = routeKinds.find((pathKind) => pathKind.routerName === router.name && pathKind.type.kind === kind);
    if (path === undefined) continue;
    const ref = createObjectRef(path.type, routeNamespace ?? namespace, name);
    sources.push({
      routeKind: path,
      ref,
      listObjects: (cache) => [cache.get(ref)].filter((object) => object !== null),
    });
  }
  return sources;
};

/**
 * If several Services select stable's pods, such as an extra headless one, picks the one that the route points to. The
 * request is unchanged if that is ambiguous. Read errors are ignored here and reported later.
 */
export const withInferredService = async (
  input: ServiceInferenceInput,
  request: WorkloadRequest,
  discoveryCache: ObjectCache,
): Promise<WorkloadRequest> => {
  const { namespace, service, splitUnit } = request;
  const names =
    service === null && splitUnit === 'requests' ? input.workload.listServices(discoveryCache, request) : [];
  if (names.length < 2) return request;
  const sources = listRouteObjectsToRead(input, input.spec.route, namespace);
  const responses = await Promise.all(sources.map(({ ref }) => readObjects(input.cluster, [ref], input.signal)));
  let cache = ObjectCache.EMPTY;
  for (const response of responses) {
    if (response.kind === 'read') cache = cache.merge(response.cache);
  }
  const filterServiceNames = (
    test: (path: TrafficPathKind, object: KubeObject, service: ServiceHost) => boolean,
  ): readonly string[] =>
    names.filter((name) =>
      sources.some(({ routeKind, listObjects }) =>
        listObjects(cache).some((object) => test(routeKind, object, { namespace, name })),
      ),
    );
  // A route left over from Argo Rollouts has two Services that select the same pods. The Service with weight 0 is not
  // stable's.
  const [activeService, ...otherActiveServices] = filterServiceNames(
    (path, object, host) => path.canSplit(object, host) && path.routesToService(object, host) === true,
  );
  if (activeService !== undefined && otherActiveServices.length === 0) return { ...request, service: activeService };
  const routedServices = filterServiceNames(
    (path, object, host) => path.canSplit(object, host) || path.routesToService(object, host) === true,
  );
  // A header rule for testers may still reference `web-canary` next to `web`. The `-canary` Service is not stable's.
  const [firstService, ...otherServices] = routedServices.filter(
    (name) => !routedServices.some((other) => name === `${other}-canary`),
  );
  if (firstService !== undefined && otherServices.length === 0) return { ...request, service: firstService };
  return request;
};
