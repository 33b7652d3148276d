import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { toCanonicalJson } from '../../../base/util/shape.ts';
import { type Json, ok, problem } from '../../../base/util/units.ts';
import {
  formatPublicAddress,
  type PreviewRule,
  type PreviewRulesAdapter,
  toPreviewServiceNames,
} from '../base/preview/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import { buildPreviewPredicates, hasPredicateOnPreviewHeader } from './predicates.ts';
import {
  type BackendDefinition,
  classifyRouteGroupBackends,
  isRouteGroupPreviewRoute,
  listPreviewBackendNames,
  toPreviewBackendName,
} from './route-group.ts';
import {
  getRouteGroupSpec,
  listBackendDefinitions,
  listRouteGroupRoutes,
  type RouteGroupRoute,
  usesDefaultBackends,
} from './route-group-spec.ts';
import { parseRouteGroupRouteRank, wouldCanaryOutrankRoute } from './route-priority.ts';

/**
 * A RouteGroup without `routes` has an implicit catch-all route, which must be made explicit when preview routes are
 * added. The empty lists have no effect, and let cleanup recognise that the rollout added this route.
 */
const CATCH_ALL_ROUTE = { filters: [], methods: [], predicates: [] } as const;
const isAddedCatchAllRoute = (route: RouteGroupRoute): boolean =>
  toCanonicalJson(route) === toCanonicalJson(CATCH_ALL_ROUTE);

interface ResolvedRoute {
  readonly route: RouteGroupRoute;
  readonly index: number;
  /** The name of the stable backend that gets this route's traffic, or null if there is none. */
  readonly stableBackend: string | null;
  readonly backendCount: number;
}

const listStableBackendDefinitions = (object: KubeObject, service: string): readonly BackendDefinition[] =>
  classifyRouteGroupBackends(object, toPreviewServiceNames(object, service, '')).filter(
    ({ role }) => role === 'stable',
  );

/**
 * Finds the stable backend that each route of a RouteGroup sends traffic to. If no backend has a weight, Skipper splits
 * traffic evenly.
 */
const resolveStableBackendPerRoute = (object: KubeObject, service: string): readonly ResolvedRoute[] => {
  const stableNames = new Set(listStableBackendDefinitions(object, service).map(({ name }) => name));
  const writtenRoutes = listRouteGroupRoutes(object);
  const routes: readonly RouteGroupRoute[] = writtenRoutes.length === 0 ? [CATCH_ALL_ROUTE] : writtenRoutes;
  return routes.map((route, index) => {
    const entries = (usesDefaultBackends(route) ? getRouteGroupSpec(object).defaultBackends : route.backends) ?? [];
    const isEvenSplit = entries.every(({ weight }) => (weight ?? 0) === 0);
    const stableEntry = entries.find(
      ({ backendName, weight }) => stableNames.has(backendName ?? '') && (isEvenSplit || (weight ?? 0) > 0),
    );
    return { route, index, stableBackend: stableEntry?.backendName ?? null, backendCount: entries.length };
  });
};

const buildPreviewRoute = ({ route, stableBackend, backendCount }: ResolvedRoute, headerRouting: HeaderRouting): Json =>
  cloneWith({
    ...route,
    predicates: [...(route.predicates ?? []), ...buildPreviewPredicates(headerRouting, backendCount)],
    backends: [{ backendName: toPreviewBackendName(stableBackend ?? '') }],
  });

/**
 * Finds a RouteGroup route to another Service that would lose requests to the preview. That happens if it outranks
 * stable's route, but not the preview's copy of that route.
 */
const findRouteOutrankedByPreview = (
  resolvedRoutes: readonly ResolvedRoute[],
  { route, index, backendCount }: ResolvedRoute,
): ResolvedRoute | undefined => {
  const stableRank = parseRouteGroupRouteRank(route, index);
  return resolvedRoutes.find((otherRoute) => {
    const otherRank = parseRouteGroupRouteRank(otherRoute.route, otherRoute.index);
    return (
      otherRoute.stableBackend === null &&
      otherRank.path === stableRank.path &&
      wouldCanaryOutrankRoute(stableRank, otherRank, backendCount + 1)
    );
  });
};

/**
 * Groups all routes that the preview added to a RouteGroup into one `PreviewRule`. Cleanup can then remove
 * `spec.routes` entirely if the RouteGroup did not have it.
 */
const readPreviewRoutes = (object: KubeObject, previewNames: ReadonlySet<string>): PreviewRule | null => {
  const routes = listRouteGroupRoutes(object);
  const identityPreconditions: PatchOperation[] = [];
  const removeOperations: PatchOperation[] = [];
  for (const [index, route] of routes.entries()) {
    const pointer = `/spec/routes/${index}`;
    if (isAddedCatchAllRoute(route)) {
      identityPreconditions.push(JsonPatch.test(pointer, CATCH_ALL_ROUTE));
      removeOperations.unshift(JsonPatch.remove(pointer));
    } else if (isRouteGroupPreviewRoute(route, previewNames)) {
      for (const [backendIndex, { backendName }] of (route.backends ?? []).entries()) {
        identityPreconditions.push(
          JsonPatch.test(`${pointer}/backends/${backendIndex}/backendName`, backendName ?? null),
        );
      }
      removeOperations.unshift(JsonPatch.remove(pointer));
    }
  }
  if (removeOperations.length === 0) return null;
  const hasOnlyAddedRoutes = removeOperations.length === routes.length;
  const remove = hasOnlyAddedRoutes ? [JsonPatch.remove('/spec/routes')] : removeOperations;
  return { service: null, identityPreconditions, pointAtService: () => [], removeOperations: remove };
};

const appendPreviewRoutes: PreviewRulesAdapter['addRules'] = (object, service, targetService, headerRouting) => {
  const [conflictingName] = listPreviewBackendNames(object, toPreviewServiceNames(object, service, targetService));
  if (conflictingName !== undefined) return problem(`spec.backends already defines ${conflictingName}`);
  const resolvedRoutes = resolveStableBackendPerRoute(object, service);
  const stableRoutes = resolvedRoutes.filter(({ stableBackend }) => stableBackend !== null);
  if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);
  const predicates = stableRoutes.flatMap(({ route }) => route.predicates ?? []);
  if (predicates.some((predicate) => hasPredicateOnPreviewHeader(predicate, headerRouting)))
    return problem(`its rules already match on the header ${headerRouting.name}`);
  for (const stableRoute of stableRoutes) {
    const outrankedRoute = findRouteOutrankedByPreview(resolvedRoutes, stableRoute);
    if (outrankedRoute !== undefined)
      return problem(
        `spec.routes[${outrankedRoute.index}] has an overlapping path and would lose requests that match both rules. Add \`Weight(${outrankedRoute.backendCount + 1})\` to it`,
      );
  }

  const usedNames = new Set(stableRoutes.map(({ stableBackend }) => stableBackend));
  const operations: PatchOperation[] = [];
  for (const { name, rawEntry } of listStableBackendDefinitions(object, service)) {
    if (!usedNames.has(name)) continue;
    const definition = cloneWith({ ...rawEntry, name: toPreviewBackendName(name), serviceName: targetService });
    operations.push(JsonPatch.add('/spec/backends/-', definition));
  }
  const previewRoutes = stableRoutes.map((stableRoute) => buildPreviewRoute(stableRoute, headerRouting));
  if (listRouteGroupRoutes(object).length === 0) {
    operations.push(JsonPatch.add('/spec/routes', [cloneWith(CATCH_ALL_ROUTE), ...previewRoutes]));
  } else {
    operations.push(...previewRoutes.map((route) => JsonPatch.add('/spec/routes/-', route)));
  }
  return ok(operations);
};

const listPreviewRoutesAndBackends: PreviewRulesAdapter['listRules'] = (object, service, preview) => {
  const previewNames = listPreviewBackendNames(object, toPreviewServiceNames(object, service, preview));
  const previewRules: PreviewRule[] = [];
  const previewRoutes = readPreviewRoutes(object, previewNames);
  if (previewRoutes !== null) previewRules.push(previewRoutes);
  for (const [index, { name, serviceName }] of listBackendDefinitions(object).entries()) {
    if (name === undefined || !previewNames.has(name)) continue;
    const pointer = `/spec/backends/${index}`;
    previewRules.push({
      service: serviceName ?? '',
      identityPreconditions: [JsonPatch.test(`${pointer}/name`, name)],
      pointAtService: (targetService) => [JsonPatch.add(`${pointer}/serviceName`, targetService)],
      removeOperations: [JsonPatch.remove(pointer)],
    });
  }
  return previewRules;
};

/**
 * Preview routes are appended to the user's RouteGroup, because Skipper picks the route with the most predicates in any
 * position. A second RouteGroup for the host would get a catch-all 404 route, which could outrank a user's route that
 * matches only the host. https://github.com/zalando/skipper at v0.27.65 (dataclients/kubernetes/hosts.go,
 * hostCatchAllRoutes)
 */
export const routeGroupPreviewAdapter: PreviewRulesAdapter = {
  supportedPatternTypes: ['prefix', 'regex'],
  addRules: appendPreviewRoutes,
  findAddress: (object, service) => {
    const route = resolveStableBackendPerRoute(object, service).find(
      ({ stableBackend }) => stableBackend !== null,
    )?.route;
    return formatPublicAddress(getRouteGroupSpec(object).hosts?.[0], route?.path || route?.pathSubtree);
  },
  listRules: listPreviewRoutesAndBackends,
  listWrittenFields: (object, service) => [
    'spec.routes[]',
    ...listStableBackendDefinitions(object, service).map(({ name }) => `spec.backends[${toPreviewBackendName(name)}]`),
  ],
};
