import { type Finding, finding } from '../findings/finding.ts';
import { crossesNamespaces } from '../kube/objects/cross-namespace.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type ReadRef,
  refText,
  SERVICE,
} from '../kube/objects/objects.ts';
import type { ServiceHost } from '../kube/objects/service-host.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { RefusedRoute } from '../ports/refused-route.ts';
import type { PathKind } from '../ports/rule.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import type { Workload, WorkloadRequest } from '../ports/workload.ts';
import type { Target, UnroutedTarget } from '../rollout/model/plan.ts';
import type { RouteChoice, Spec } from '../rollout/model/spec.ts';
import type { Routing } from '../rollout/reconciler/context.ts';
import { EMPTY_CACHE, mergeCaches, readAll } from '../rollout/reconciler/observe.ts';
import { nearest, someOf } from '../util/nearest.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { type Chosen, findRoute, refusedMesh, refusedSameName, servedOf, type Wanted } from './find-route.ts';

// Resolves the input `route` to a router and its objects.

/** The adapter that a choice names, before anything is read; null when it has to be found, also by `ingress/NAME`. */
export const routerNamed = (routers: readonly TrafficRouter[], choice: RouteChoice | null): TrafficRouter | null => {
  if (choice === null) return null;
  if (choice.kind !== 'objects') return routers.find(({ name }) => name === choice.kind) ?? null;
  const first = choice.routes[0]?.kind;
  return (
    routers.find(({ kinds }) => kinds.some(({ aliases }) => first !== undefined && aliases.includes(first))) ?? null
  );
};

const wantedIn = (choice: RouteChoice | null): Wanted | null => (choice?.kind === 'objects' ? choice.routes : null);

/** Finds the objects that the user named, or the only one that leads to the Service. */
export const chooseRoute = async (
  cluster: Cluster,
  routing: Routing,
  choice: RouteChoice | null,
  service: { readonly namespace: string; readonly name: string | null } & Pick<Target, 'subsets'>,
  signal: AbortSignal,
): Promise<Result<Chosen, Finding>> => {
  const { namespace, name } = service;
  const router = routerNamed(routing.routers, choice);
  if (choice?.kind === 'replicas' && router !== null) return ok({ router, routes: [], words: [], findings: [] });
  if (choice?.kind === 'selector' && router !== null && name !== null)
    return ok({ router, routes: [objectRef(SERVICE, namespace, name)], words: [], findings: [] });
  if (name === null && (router === null || choice?.kind === 'selector')) {
    return problem(
      finding(
        'route-without-service',
        'route',
        'The pods have no Service, so no route can reach them.',
        'For queue workers, set `route: replicas`.',
      ),
    );
  }
  const chosen =
    choice?.kind === 'objects' && router !== null
      ? await namedRoutes(cluster, router, choice, namespace, signal)
      : await findRoute(cluster, routing, { ...service, name: name ?? '' }, signal, wantedIn(choice));
  if (!chosen.ok && chosen.problem.code === 'route-not-found')
    return problem((await unserved(cluster, routing, choice, namespace, signal)) ?? chosen.problem);
  if (!chosen.ok) return chosen;
  const refused = await refusedMesh(cluster, routing.refused, chosen.value.routes, signal);
  return refused === null ? chosen : problem(refused);
};

/** Of several routes to a Service that versions share, those that lead only to the subsets of others are not meant. */
export const routeOf = async (
  input: Routing & {
    readonly spec: Spec;
    readonly namespace: string;
    readonly cluster: Cluster;
    readonly workload: Workload;
    readonly signal: AbortSignal;
  },
  name: string | null,
  request: WorkloadRequest,
  discovered: ObjectCache,
): ReturnType<typeof chooseRoute> => {
  const { spec, namespace, cluster, workload, signal } = input;
  const chosen = await chooseRoute(cluster, input, spec.route, { namespace, name }, signal);
  if (chosen.ok || chosen.problem.code !== 'ambiguous-route') return chosen;
  const subsets = workload.resolve(discovered, { ...request, bySubsets: true }).target?.subsets;
  if (subsets === undefined) return chosen;
  const narrowed = await chooseRoute(cluster, input, spec.route, { namespace, name, subsets }, signal);
  return narrowed.ok || narrowed.problem.code === 'ambiguous-route' ? narrowed : chosen;
};

/** Where the cluster has only the refused group of a kind, that says more than that the other one is not served. */
const unserved = async (
  cluster: Cluster,
  { routers, refused }: Routing,
  choice: RouteChoice | null,
  namespace: string,
  signal: AbortSignal,
): Promise<Finding | null> => {
  const [named] = wantedIn(choice) ?? [];
  const type = routerNamed(routers, choice)?.kinds.find(({ aliases }) => aliases.includes(named?.kind ?? ''));
  if (named === undefined || type === undefined) return null;
  return refusedSameName(cluster, refused, { kind: type.kind, namespace, name: named.name }, signal);
};

const namedRoutes = async (
  cluster: Cluster,
  router: TrafficRouter,
  choice: Extract<RouteChoice, { kind: 'objects' }>,
  namespace: string,
  signal: AbortSignal,
): Promise<Result<Chosen, Finding>> => {
  const kinds: RouteKind[] = [];
  for (const named of choice.routes) {
    const kind = router.kinds.find(({ aliases }) => aliases.includes(named.kind));
    if (kind === undefined) {
      return problem(
        finding(
          'route-mixed-routers',
          'route',
          `Route ${named.kind}/${named.name} does not belong to router ${router.name}. All routes of a rollout must use the same router.`,
        ),
      );
    }
    kinds.push(kind);
  }
  const served = await servedOf(cluster, kinds, signal);
  if (!served.ok) return served;
  const routes: ObjectRef[] = [];
  for (const [index, named] of choice.routes.entries()) {
    const type = served.value[index] ?? null;
    if (type === null) {
      const { plural = '', versions = [] } = kinds[index] ?? {};
      return problem(
        finding(
          'route-kind-not-served',
          `${named.kind}/${named.name}`,
          `This cluster does not serve ${plural} in ${versions.join(' or ')}.`,
          'Check that the kubeconfig points to the right cluster. The route must be in the same cluster as the Deployment. Otherwise, omit `route` to discover a route of another kind, or set `route: replicas` to split by pod count.',
        ),
      );
    }
    routes.push(objectRef(type, named.namespace ?? namespace, named.name));
  }
  return ok({ router, routes, words: choice.routes.map(({ kind }) => kind), findings: [] });
};

/** Of the same kind, where it may be listed. */
const routesThere = async (cluster: Cluster, ref: ObjectRef, signal: AbortSignal): Promise<readonly string[]> => {
  const listed = await cluster.list(listRef(ref, ref.namespace), signal);
  return listed.kind === 'ok' ? listed.value.map(({ metadata }) => metadata.name) : [];
};

/** Named routes that do not exist, each as a finding. */
export const missingRoutes = (
  cluster: Cluster,
  routes: readonly ObjectRef[],
  exists: (ref: ObjectRef) => boolean,
  signal: AbortSignal,
  kinds: readonly RouteKind[] = [],
  refused: readonly RefusedRoute[] = [],
): Promise<readonly Finding[]> =>
  Promise.all(
    routes
      .filter((ref) => !exists(ref))
      .map(async (ref) => {
        const sameName = await refusedSameName(cluster, refused, ref, signal);
        if (sameName !== null) return sameName;
        const names = await routesThere(cluster, ref, signal);
        const near = nearest(ref.name, names);
        const there = names.length === 0 ? '' : ` (found: ${someOf(names)})`;
        const { elsewhere } = kinds.find(({ kind }) => kind === ref.kind) ?? {};
        const advice =
          near === null
            ? `Check the name${there}, or omit \`route\`. ${crossesNamespaces(ref) ? 'For a route in another namespace, use `KIND/NAMESPACE/NAME`' : `Routes must be in the Deployment's namespace, so move a route from another namespace to ${ref.namespace}`}${elsewhere === undefined ? '' : `; ${elsewhere}`}.`
            : `Did you mean "${near}"?`;
        return finding('route-missing', refText(ref), `${refText(ref)} does not exist.`, advice);
      }),
  );

/** The target with its routes, and with what the router makes beside them. */
export const withRoutes = (resolved: UnroutedTarget, { router, routes }: Chosen): Target => {
  const target: Target = { ...resolved, router: router.name, routes };
  const made = router.creates?.(target) ?? [];
  return made.length === 0 ? target : { ...target, made };
};

interface Input {
  readonly spec: Spec;
  readonly routers: readonly TrafficRouter[];
  readonly paths: readonly PathKind[];
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

interface Place {
  readonly path: PathKind;
  readonly ref: ReadRef;
  readonly objects: (cache: ObjectCache) => readonly KubeObject[];
}

/** The routes that were named, or the lists in which one is looked for. */
const placesOf = ({ routers, paths }: Input, choice: RouteChoice | null, namespace: string): readonly Place[] => {
  const router = routerNamed(routers, choice);
  if (choice?.kind !== 'objects' || router === null)
    return paths.map((path) => {
      const ref = listRef(path.type, namespace);
      return { path, ref, objects: (cache) => listIn(cache, ref) };
    });
  return choice.routes.flatMap(({ kind: word, name, namespace: other }) => {
    const kind = router.kinds.find(({ aliases }) => aliases.includes(word))?.kind;
    const path = paths.find((one) => one.router === router.name && one.type.kind === kind);
    if (path === undefined) return [];
    const ref = objectRef(path.type, other ?? namespace, name);
    return [{ path, ref, objects: (cache: ObjectCache) => [objectIn(cache, ref)].filter((object) => object !== null) }];
  });
};

/**
 * If several Services select stable's pods, such as an extra headless one, picks the only one that the route points to.
 * Read errors are ignored here and reported later.
 */
export const withInferredService = async (
  input: Input,
  request: WorkloadRequest,
  discovered: ObjectCache,
): Promise<WorkloadRequest> => {
  const { namespace, service, unit } = request;
  const names = service === null && unit === 'requests' ? input.workload.services(discovered, request) : [];
  if (names.length < 2) return request;
  const places = placesOf(input, input.spec.route, namespace);
  const answers = await Promise.all(places.map(({ ref }) => readAll(input.cluster, [ref], input.signal)));
  const cache = answers.reduce((all, one) => (one.kind === 'read' ? mergeCaches(all, one.seen) : all), EMPTY_CACHE);
  const among = (test: (path: PathKind, object: KubeObject, service: ServiceHost) => boolean): readonly string[] =>
    names.filter((name) =>
      places.some(({ path, objects }) => objects(cache).some((object) => test(path, object, { namespace, name }))),
    );
  // Argo Rollouts wants two Services in the route, on the same pods once it is gone: the one with weight 0 is not meant.
  const [serving, ...rivals] = among(
    (path, object, one) => path.splits(object, one) && path.leadsTo(object, one) === true,
  );
  const named = among((path, object, one) => path.splits(object, one) || path.leadsTo(object, one) === true);
  // Of `web` and `web-canary`, which a rule for testers may still have, the second is not stable's.
  const [only, ...others] = named.filter((name) => !named.some((other) => name === `${other}-canary`));
  const inferred = serving !== undefined && rivals.length === 0 ? serving : others.length === 0 ? only : undefined;
  return inferred === undefined ? request : { ...request, service: inferred };
};
