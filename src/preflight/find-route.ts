import { createFinding, type Finding } from '../findings/finding.ts';
import { toSentence } from '../findings/sentence.ts';
import { canRouteAcrossNamespaces } from '../kube/objects/cross-namespace.ts';
import {
  createListRef,
  createObjectRef,
  formatObjectRef,
  getApiGroup,
  type KubeObject,
  type ListRef,
  type ObjectCache,
  type ObjectRef,
  type ResourceKind,
  toCacheKey,
} from '../kube/objects/objects.ts';
import { specMentionsService } from '../kube/objects/service-host.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import type { StableService, SupportedRouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import type { UnsupportedRouter } from '../ports/unsupported-router.ts';
import type { RouteSupport } from '../rollout/reconciler/context.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { ok, problem, type Result } from '../util/units.ts';

// Route discovery: finds the route that points to the Service when `route` does not name one.

export interface RouteSelection {
  readonly router: TrafficRouter;
  readonly routes: readonly ObjectRef[];
  /** The `route` prefix of each chosen route, such as `httproute`. */
  readonly words: readonly string[];
  /** The objects that discovery listed, keyed by the `toCacheKey` of each list. */
  readonly lists?: ObjectCache['lists'];
  readonly findings: readonly Finding[];
}

interface RouteCandidate {
  readonly router: TrafficRouter;
  readonly ref: ObjectRef;
  readonly object: KubeObject | null;
  readonly word: string;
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
  readonly unlisted: readonly ListRef[];
}

/** Lists all route kinds concurrently. Each kind is listed once, even if several routers support it. */
const listRouteObjects = async (
  cluster: Cluster,
  refs: readonly ListRef[],
  signal: AbortSignal,
): Promise<Result<RouteLists, Finding>> => {
  const uniqueRefs = [...new Map(refs.map((ref) => [toCacheKey(ref), ref])).values()];
  const responses = await Promise.all(
    uniqueRefs.map(async (ref) => ({ ref, answer: await cluster.list(ref, signal) })),
  );
  const objects = new Map<string, readonly KubeObject[]>();
  for (const { ref, answer } of responses) {
    if (answer.kind === 'ok') objects.set(toCacheKey(ref), answer.value);
    else if (answer.kind !== 'missing' && answer.kind !== 'forbidden')
      return problem(toApiErrorFinding(answer, `${ref.plural} in ${ref.namespace}`, cluster.server));
  }
  const unlisted = responses.flatMap(({ ref, answer }) => (answer.kind === 'forbidden' ? [ref] : []));
  return ok({ objects, unlisted });
};

const findRouteKind = (
  { kinds }: TrafficRouter,
  ref: Pick<ObjectRef, 'apiVersion' | 'plural'>,
): SupportedRouteKind | null =>
  kinds.find((kind) => kind.plural === ref.plural && getApiGroup(kind) === getApiGroup(ref)) ?? null;

const isFallbackRouteKind = (
  routers: readonly TrafficRouter[],
  ref: Pick<ObjectRef, 'apiVersion' | 'plural'>,
): boolean => routers.map((router) => findRouteKind(router, ref)).some((kind) => kind?.yields === true);

interface RouteCandidates {
  readonly found: readonly RouteCandidate[];
  /** Objects that reference the Service, even if their router does not recognise them as its routes. */
  readonly passedOver: readonly RouteCandidate[];
  readonly unlisted: string | null;
  readonly lists: ObjectCache['lists'];
}

const listRouteCandidates = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<Result<RouteCandidates, Finding>> => {
  const kinds = routers.flatMap((router) => router.kinds.map((kind) => ({ router, kind })));
  const types = kinds.map(({ kind }) => kind);
  const servedKinds = await discoverServedKinds(cluster, types, signal);
  if (!servedKinds.ok) return servedKinds;
  const lists = kinds.flatMap(({ router }, index) => {
    const type = servedKinds.value[index] ?? null;
    return type === null ? [] : [{ router, type, ref: createListRef(type, service.namespace) }];
  });
  const refs = lists.map(({ ref }) => ref);
  const listResult = await listRouteObjects(cluster, refs, signal);
  if (!listResult.ok) return listResult;
  const getListedObjects = (ref: ListRef): readonly KubeObject[] => listResult.value.objects.get(toCacheKey(ref)) ?? [];
  const objects = [...listResult.value.objects.values()].flat();
  const createCandidate = (router: TrafficRouter, ref: ObjectRef): RouteCandidate => ({
    router,
    ref,
    object: objects.find(({ kind, metadata }) => kind === ref.kind && metadata.name === ref.name) ?? null,
    word: findRouteKind(router, ref)?.aliases[0] ?? ref.kind.toLowerCase(),
  });
  const allCandidates = routers.flatMap((router) => {
    const routerObjects = lists.filter((list) => list.router === router).flatMap(({ ref }) => getListedObjects(ref));
    return router.candidates(routerObjects, service).map((ref) => createCandidate(router, ref));
  });
  const preferredCandidates = allCandidates.filter(({ ref }) => !isFallbackRouteKind(routers, ref));
  const candidates = preferredCandidates.length === 0 ? allCandidates : preferredCandidates;
  const passedOver = lists.flatMap(({ router, type, ref }) =>
    getListedObjects(ref)
      .filter((object) => specMentionsService(object, service))
      .map(({ metadata }) => createCandidate(router, createObjectRef(type, service.namespace, metadata.name))),
  );
  const forbiddenLists = listResult.value.unlisted.filter(
    (ref) => preferredCandidates.length === 0 || !isFallbackRouteKind(routers, ref),
  );
  const unlisted = describeMissingListPermissions(forbiddenLists, service.namespace);
  return ok({ found: candidates, passedOver, unlisted, lists: listResult.value.objects });
};

/** True if the routes belong to one router, which always splits them together. */
const areRoutesSplitTogether = (candidates: readonly RouteCandidate[], service: StableService): boolean =>
  candidates.every((candidate) =>
    candidates.every(
      (other) =>
        candidate.router === other.router &&
        candidate.object !== null &&
        other.object !== null &&
        candidate.router.sharesSplit?.(candidate.object, other.object, service) === true,
    ),
  );

/** Routes named by kind only, such as `ingress/NAME`, which does not identify the router. */
export type RequestedRoutes = readonly { readonly kind: string; readonly name: string }[];

const isRequestedRoute = ({ ref }: RouteCandidate, requestedRoutes: RequestedRoutes | null): boolean =>
  requestedRoutes === null ||
  requestedRoutes.some(({ kind, name }) => name === ref.name && kind === ref.kind.toLowerCase());

/** True if every requested route matches exactly one router, and it is the same router for all. */
const matchesRequestedRoutes = (
  candidates: readonly RouteCandidate[],
  requestedRoutes: RequestedRoutes | null,
): boolean =>
  candidates.length === requestedRoutes?.length &&
  findRoutesWithSeveralRouters(candidates).length === 0 &&
  candidates.every(({ router }) => router === candidates[0]?.router);

/**
 * Discovers the only route that points to the Service, or several routes that must be split together.
 * `requestedRoutes`, if set, limits the candidates.
 */
export const discoverRoute = async (
  cluster: Cluster,
  { routers, refused }: RouteSupport,
  service: StableService,
  signal: AbortSignal,
  requestedRoutes: RequestedRoutes | null = null,
): Promise<Result<RouteSelection, Finding>> => {
  const listResult = await listRouteCandidates(cluster, routers, service, signal);
  if (!listResult.ok) return problem(withSkipDiscoveryAdvice(listResult.problem));
  const { unlisted, lists } = listResult.value;
  const candidates = listResult.value.found.filter((candidate) => isRequestedRoute(candidate, requestedRoutes));
  const [first, ...others] = candidates;
  if (first === undefined)
    return problem(await buildNoRouteFinding(cluster, { routers, refused }, service, listResult.value, signal));
  if (
    others.length > 0 &&
    !matchesRequestedRoutes(candidates, requestedRoutes) &&
    !areRoutesSplitTogether(candidates, service)
  )
    return problem(buildAmbiguousRouteFinding(candidates, service, unlisted));
  return ok({
    router: first.router,
    routes: candidates.map(({ ref }) => ref),
    words: candidates.map(({ word }) => word),
    lists,
    findings: unlisted === null ? [] : [buildUnlistedKindsFinding(unlisted)],
  });
};

// --- Findings of route discovery ---

/**
 * Adds advice on skipping discovery. The failing kind may be unused, such as a CRD whose conversion webhook is gone.
 */
const withSkipDiscoveryAdvice = (discoveryFinding: Finding): Finding => ({
  ...discoveryFinding,
  advice: [discoveryFinding.advice ?? [], 'To skip discovery of other kinds, set `route: KIND/NAME`.'].flat().join(' '),
});

const describeMissingListPermissions = (refs: readonly ListRef[], namespace: string): string | null => {
  if (refs.length === 0) return null;
  const names = refs.map((ref) => `${ref.plural}.${getApiGroup(ref)}`).join(', ');
  return `Missing RBAC permission to list ${names} in namespace ${namespace}, so routes of these kinds were not discovered.`;
};

const buildUnlistedKindsFinding = (unlisted: string): Finding =>
  createFinding('route-kinds-unlisted', 'route', unlisted, 'Set `route: KIND/NAME` to skip route discovery.');

const buildAmbiguousRouteFinding = (
  candidates: readonly RouteCandidate[],
  service: StableService,
  unlisted: string | null,
): Finding => {
  const names = candidates.map(formatRouteName).join(', ');
  const duplicatesText = findRoutesWithSeveralRouters(candidates)
    .map((duplicates) => ` ${duplicates.map(formatRouteName).join(' and ')} are the same ${duplicates[0]?.ref.kind}.`)
    .join('');
  const prefixAdvice = duplicatesText === '' ? '' : ' Use the prefix of the controller that serves it.';
  const unlistedNote = unlisted === null ? '' : ` ${unlisted}`;
  return createFinding(
    'route-ambiguous',
    'route',
    `Several routes point to Service ${service.name}: ${names}.${duplicatesText}${prefixAdvice}${unlistedNote}`,
    formatRouteInputAdvice(candidates),
  );
};

/** Finds the objects that several routers claim, such as an Ingress with annotations for two controllers. */
const findRoutesWithSeveralRouters = (candidates: readonly RouteCandidate[]): readonly (readonly RouteCandidate[])[] =>
  [...new Set(candidates.map(({ ref }) => toCacheKey(ref)))]
    .map((key) => candidates.filter(({ ref }) => toCacheKey(ref) === key))
    .filter((duplicates) => duplicates.length > 1);

const formatRouteName = ({ word, ref }: RouteCandidate): string => `${word}/${ref.name}`;

/** Suggests a `route` input to paste. There is one block per router, because a rollout uses a single router. */
const formatRouteInputAdvice = (candidates: readonly RouteCandidate[]): string => {
  const routers = [...new Set(candidates.map(({ router }) => router))];
  const blocks = routers.map((router) => {
    const lines = candidates
      .filter((candidate) => candidate.router === router)
      .map((candidate) => `  ${formatRouteName(candidate)}`);
    return `route: |\n${lines.join('\n')}`;
  });
  return routers.length === 1
    ? `List the routes to split:\n${blocks.join('\n')}`
    : `List the routes to split, all from the same router:\n${blocks.join('\n# or\n')}`;
};

const listUnsupportedControllerHints = (candidates: readonly RouteCandidate[]) =>
  candidates.flatMap(({ router, object }) => (object === null ? [] : (router.describeOtherController?.(object) ?? [])));

/**
 * Explains why routes that reference the Service were skipped, such as an Ingress without a class or with a controller
 * that cannot split traffic.
 */
const describeSkippedRoutes = (passedOver: readonly RouteCandidate[]): readonly string[] => {
  const keys = [...new Set(passedOver.map(({ ref }) => toCacheKey(ref)))].slice(0, MAX_NAMED_ROUTES);
  return keys.map((key) => {
    const duplicates = passedOver.filter(({ ref }) => toCacheKey(ref) === key);
    const [hint] = listUnsupportedControllerHints(duplicates);
    if (hint !== undefined) return `${duplicates[0]?.ref.kind} ${duplicates[0]?.ref.name} ${hint.whose}`;
    const words = duplicates.map((candidate) => `\`${formatRouteName(candidate)}\``).join(' or ');
    return `${duplicates[0]?.ref.kind} ${duplicates[0]?.ref.name} references the Service, but nothing identifies it as ${words}`;
  });
};

const REPLICAS_ROUTE_ADVICE = 'Without a router that can split requests, `route: replicas` splits by pod count.';

const MAX_OTHER_NAMESPACE_ROUTES = 10;

/**
 * Finds routes to the Service in other namespaces, formatted for the `route` input. They are only suggested, because
 * the action never writes to another namespace unless asked. Most credentials cannot list them.
 */
const findRoutesInOtherNamespaces = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const routeNames = await Promise.all(
    routers.flatMap((router) =>
      router.kinds.filter(canRouteAcrossNamespaces).map(async (kind) => {
        const response = await cluster.list(createListRef(kind, ''), signal);
        return router
          .candidates(response.kind === 'ok' ? response.value : [], service)
          .filter(({ namespace }) => namespace !== service.namespace)
          .map(({ namespace, name }) => `${kind.aliases[0]}/${namespace}/${name}`);
      }),
    ),
  );
  return routeNames.flat().slice(0, MAX_OTHER_NAMESPACE_ROUTES);
};

const buildNoRouteFinding = async (
  cluster: Cluster,
  { routers, refused }: RouteSupport,
  service: StableService,
  { unlisted, passedOver }: RouteCandidates,
  signal: AbortSignal,
): Promise<Finding> => {
  const [unsupportedRoutes, versionNotes, otherNamespaceRoutes] = await Promise.all([
    findUnsupportedRouteKinds(cluster, refused, service, signal),
    describeUnsupportedApiVersions(cluster, routers, signal),
    findRoutesInOtherNamespaces(cluster, routers, service, signal),
  ]);
  if (otherNamespaceRoutes.length > 0) {
    const message = `No route in namespace ${service.namespace} points to Service ${service.name}, but ${otherNamespaceRoutes.length === 1 ? 'a route in another namespace does' : 'routes in other namespaces do'}.`;
    return createFinding(
      'route-none-found',
      'route',
      message,
      `List the routes to split:\nroute: |\n${otherNamespaceRoutes.map((line) => `  ${line}`).join('\n')}`,
    );
  }
  const workarounds = [...new Set(listUnsupportedControllerHints(passedOver).map(({ wayOut }) => wayOut))];
  const namespaceAdvice = 'For an HTTPRoute or VirtualService in another namespace, use `KIND/NAMESPACE/NAME`.';
  const generalAdvice = [
    ...(workarounds.length === 0 ? ['Set `route: KIND/NAME`.', namespaceAdvice] : []),
    REPLICAS_ROUTE_ADVICE,
  ];
  const clauses = [
    `No route points to Service ${service.name}.`,
    ...(unlisted === null ? [] : [unlisted]),
    ...describeSkippedRoutes(passedOver),
    ...versionNotes,
    ...unsupportedRoutes.map(({ evidence, route }) => `${evidence}, but ${route.why}`),
  ];
  const advice = [
    ...workarounds,
    ...generalAdvice,
    ...unsupportedRoutes.map(({ route }) => `${route.name}: ${route.wayOut}`),
  ]
    .map(toSentence)
    .join(' ');
  return createFinding(
    'route-none-found',
    'route',
    clauses.map(toSentence).join(' '),
    advice,
    unlisted === null ? {} : { code: 'forbidden' },
  );
};

// The functions below detect unsupported route kinds, API versions and meshes, to explain why no route was found.

const MAX_NAMED_ROUTES = 3;

interface InstalledUnsupportedRoute {
  readonly route: UnsupportedRouter;
  readonly evidence: string;
}

/**
 * Finds the unsupported route kinds that the cluster serves. Errors are ignored, because this only adds detail to
 * another error.
 */
const findUnsupportedRouteKinds = async (
  cluster: Cluster,
  refused: readonly UnsupportedRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<readonly InstalledUnsupportedRoute[]> => {
  const kinds = refused.flatMap((route) => route.kinds.map((kind) => ({ route, kind })));
  const response = await cluster.discover(
    kinds.map(({ kind }) => kind),
    signal,
  );
  if (response.kind !== 'ok') return [];
  const servedKinds = kinds.flatMap(({ route, kind }, index) => {
    const [apiVersion] = response.value[index] ?? [];
    return apiVersion === undefined ? [] : [{ route, kind: { ...kind, apiVersion } }];
  });
  const kindLists = await Promise.all(
    servedKinds.map(async ({ route, kind }) => ({
      route,
      kind,
      names: listNamesReferencingService(
        await cluster.list(createListRef(kind, kind.isNamespaced ? service.namespace : ''), signal),
        service,
      ),
    })),
  );
  return refused.flatMap((route) => {
    const routeKindLists = kindLists.filter((kindList) => kindList.route === route);
    const objects = routeKindLists.flatMap(({ kind, names }) => names.map((name) => `${kind.kind} ${name}`));
    const [first] = routeKindLists;
    if (first === undefined || (objects.length === 0 && route.isUsual === true)) return [];
    const evidence =
      objects.length === 0
        ? `This cluster serves ${first.kind.plural}.${getApiGroup(first.kind)}`
        : `${objects.slice(0, MAX_NAMED_ROUTES).join(', ')} (${getApiGroup(first.kind)}) ${objects.length === 1 ? 'references' : 'reference'} the Service`;
    return [{ route, evidence }];
  });
};

const listNamesReferencingService = (
  response: CallResult<readonly KubeObject[]>,
  service: StableService,
): readonly string[] =>
  response.kind === 'ok'
    ? response.value.filter((object) => specMentionsService(object, service)).map(({ metadata }) => metadata.name)
    : [];

/** Returns a finding if an unsupported mesh is installed that also reads this kind of route, and otherwise null. */
export const checkUnsupportedMesh = async (
  cluster: Cluster,
  refused: readonly UnsupportedRouter[],
  routes: readonly ObjectRef[],
  signal: AbortSignal,
): Promise<Finding | null> => {
  const meshKinds = refused.flatMap((route) => {
    const affectedRoute = routes.find((ref) => route.takes.includes(`${ref.plural}.${getApiGroup(ref)}`));
    return affectedRoute === undefined ? [] : route.kinds.map((kind) => ({ route, kind, taken: affectedRoute }));
  });
  if (meshKinds.length === 0) return null;
  const response = await cluster.discover(
    meshKinds.map(({ kind }) => kind),
    signal,
  );
  if (response.kind !== 'ok') return toApiErrorFinding(response, 'route kinds', cluster.server);
  const installedMesh = meshKinds.find((_, index) => (response.value[index]?.length ?? 0) > 0);
  if (installedMesh === undefined) return null;
  const { route, kind, taken } = installedMesh;
  return createFinding(
    'route-mesh-unsupported',
    formatObjectRef(taken),
    `This cluster serves ${kind.plural}.${getApiGroup(kind)}, and ${route.why}.`,
    `${toSentence(route.wayOut)} If that mesh is no longer running, delete its CRDs (\`kubectl get crd\`).`,
  );
};

/**
 * Returns a finding if the named route exists in an unsupported API group, and otherwise null. Read errors are ignored.
 */
export const checkRouteInUnsupportedGroup = async (
  cluster: Cluster,
  refused: readonly UnsupportedRouter[],
  { kind, namespace, name }: Pick<ObjectRef, 'kind' | 'namespace' | 'name'>,
  signal: AbortSignal,
): Promise<Finding | null> => {
  for (const route of refused)
    for (const type of route.kinds.filter((refusedKind) => refusedKind.kind === kind && refusedKind.isNamespaced)) {
      const response = await cluster.list(createListRef(type, namespace), signal);
      if (response.kind !== 'ok' || !response.value.some(({ metadata }) => metadata.name === name)) continue;
      const where = `${kind} ${namespace}/${name}`;
      return createFinding(
        'route-group-unsupported',
        where,
        `${where} belongs to API group ${getApiGroup(type)}, and ${route.why}.`,
        toSentence(route.wayOut),
      );
    }
  return null;
};

const stripApiGroup = (apiVersion: string): string => apiVersion.slice(apiVersion.indexOf('/') + 1);

/**
 * Describes the route kinds that the cluster serves only in unsupported API versions, which discovery skips. Errors are
 * ignored, because this only adds detail to another error.
 */
const describeUnsupportedApiVersions = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const allKinds = routers.flatMap(({ kinds }) => kinds);
  const kinds = [...new Map(allKinds.map((kind) => [formatGroupResource(kind), kind])).values()];
  const response = await cluster.discover(kinds, signal);
  if (response.kind !== 'ok') return [];
  return kinds.flatMap((kind, index) => {
    const servedVersions = (response.value[index] ?? []).map(stripApiGroup);
    if (servedVersions.length === 0 || servedVersions.some((version) => kind.versions.includes(version))) return [];
    return [
      `The cluster serves ${formatGroupResource(kind)} only in ${servedVersions.join(', ')}, but the action supports only ${kind.versions.join(', ')}`,
    ];
  });
};

const formatGroupResource = (kind: SupportedRouteKind): string => `${kind.plural}.${getApiGroup(kind)}`;
