import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { toHeaderCondition } from '../../../base/model/header-routing.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { type Json, ok, problem } from '../../../base/util/units.ts';
import { formatPublicAddress, type PreviewRule, type PreviewRulesAdapter } from '../base/preview/adapter.ts';
import { describeOversizedHeaderPattern } from '../base/preview/regex-size.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import {
  DESTINATION_FIELD_POINTER,
  type DestinationService,
  type GlooDestination,
  type GlooHeaderMatcher,
  type GlooMatcher,
  type GlooRoute,
  type GlooWeightedDestination,
  getGlooSpec,
  listGlooRoutes,
  locateGlooRouteList,
  MAX_DISCOVERED_UPSTREAM_NAME_LENGTH,
  resolveDestinationService,
} from './routes.ts';

/**
 * The name prefix of preview routes. The Service's name follows it, because several rollouts can share a route object.
 */
const PREVIEW_ROUTE_PREFIX = 'canary-rollout-preview-';

export const isGlooPreviewRoute = ({ name }: GlooRoute): boolean => name?.startsWith(PREVIEW_ROUTE_PREFIX) === true;

/** The JSON Pointer to the only destination of a preview route. */
const PREVIEW_DESTINATION_POINTER = `/routeAction/multi/destinations/0${DESTINATION_FIELD_POINTER}`;

const buildPreviewHeaderMatcher = (headerRouting: HeaderRouting): GlooHeaderMatcher => {
  const { name, value, isRegex } = toHeaderCondition(headerRouting);
  return isRegex ? { name, value, regex: true } : { name, value };
};

/** Gloo's default for `regexMaxProgramSize` (projects/gloo/api/v1/settings.proto). */
const MAX_REGEX_PROGRAM_SIZE = 100;

interface PreviewServices {
  readonly namespace: string;
  readonly service: string;
  /** The Service to which the preview routes send their requests. */
  readonly targetService: string;
}

/**
 * Points a Gloo destination at the preview Service, and drops its subset, which only stable's Upstream defines. Returns
 * null if the destination references neither stable's Service nor the preview Service.
 */
const pointDestinationAtPreview = (
  { destination }: GlooWeightedDestination,
  { namespace, service, targetService }: PreviewServices,
): Json => {
  const { subset: _subset, ...withoutSubset } = destination ?? {};
  const serviceNames = { namespace, service, canaryService: targetService };
  return resolveDestinationService(withoutSubset, serviceNames)?.withService(targetService) ?? null;
};

/** Finds the destination of a user's route that sends traffic to stable. Returns null if there is none. */
const findActiveStable = (route: GlooRoute, namespace: string, service: string): GlooWeightedDestination | null => {
  if (isGlooPreviewRoute(route)) return null;
  const { single, multi } = route.routeAction ?? {};
  const entries = single === undefined ? (multi?.destinations ?? []) : [{ destination: single, weight: 1 }];
  const serviceNames = { namespace, service, canaryService: null };
  const isActiveStableEntry = ({ destination, weight }: GlooWeightedDestination): boolean =>
    (weight ?? 0) > 0 && resolveDestinationService(destination ?? {}, serviceNames)?.service === service;
  return entries.find(isActiveStableEntry) ?? null;
};

const hasPredictableUpstreamName = ({ upstream }: GlooDestination): boolean =>
  (upstream?.name ?? '').length <= MAX_DISCOVERED_UPSTREAM_NAME_LENGTH;

/** Reads the Service that a preview route currently references. */
const readPreviewRouteService = (route: GlooRoute, namespace: string): DestinationService | null => {
  const destination = route.routeAction?.multi?.destinations?.[0]?.destination ?? {};
  const service = (destination.upstream?.name ?? '').slice(namespace.length + 1).replace(/-\d+$/, '');
  return resolveDestinationService(destination, { namespace, service, canaryService: null });
};

/**
 * Builds the preview copy of a route. A Gloo route without matchers has the prefix `/`
 * (projects/gateway/pkg/defaults/matchers.go).
 */
const buildPreviewRoute = (
  route: GlooRoute,
  entry: GlooWeightedDestination,
  services: PreviewServices,
  headerRouting: HeaderRouting,
): Json => {
  const matchers: readonly GlooMatcher[] = route.matchers?.length ? route.matchers : [{ prefix: '/' }];
  const destination = pointDestinationAtPreview(entry, services);
  return cloneWith({
    ...route,
    name: `${PREVIEW_ROUTE_PREFIX}${services.service}`,
    matchers: matchers.map((matcher) => ({
      ...matcher,
      headers: [...(matcher.headers ?? []), buildPreviewHeaderMatcher(headerRouting)],
    })),
    routeAction: { multi: { destinations: [{ ...entry, destination, weight: 1 }] } },
  });
};

const hasHeaderMatcher = (route: GlooRoute, header: GlooHeaderMatcher): boolean =>
  (route.matchers ?? [])
    .flatMap(({ headers }) => headers ?? [])
    .some(({ name }) => name?.toLowerCase() === header.name?.toLowerCase());

const insertPreviewRoutes: PreviewRulesAdapter['addRules'] = (object, service, targetService, headerRouting) => {
  const services = { namespace: object.metadata.namespace ?? '', service, targetService };
  const stableRoutes: { route: GlooRoute; index: number; entry: GlooWeightedDestination }[] = [];
  for (const [index, route] of listGlooRoutes(object).entries()) {
    const entry = findActiveStable(route, services.namespace, service);
    if (entry !== null) stableRoutes.push({ route, index, entry });
  }
  if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);

  const sizeProblem = describeOversizedHeaderPattern(headerRouting, MAX_REGEX_PROGRAM_SIZE);
  if (sizeProblem !== null) return problem(sizeProblem);
  const header = buildPreviewHeaderMatcher(headerRouting);
  if (stableRoutes.some(({ route }) => hasHeaderMatcher(route, header)))
    return problem(`its rules already match on the header ${header.name}`);
  const previewDestinations = stableRoutes.map(({ entry }) => asRecord(pointDestinationAtPreview(entry, services)));
  if (!previewDestinations.every(hasPredictableUpstreamName))
    return problem('it uses an Upstream, and the preview Upstream would get a truncated name that cannot be predicted');

  // Routes are inserted starting from the last, so that no index moves before it is used.
  const { pointer } = locateGlooRouteList(object);
  return ok(
    stableRoutes
      .toReversed()
      .map(({ route, index, entry }) =>
        JsonPatch.add(`${pointer}/${index}`, buildPreviewRoute(route, entry, services, headerRouting)),
      ),
  );
};

const listPreviewRoutes: PreviewRulesAdapter['listRules'] = (object, service) => {
  const name = `${PREVIEW_ROUTE_PREFIX}${service}`;
  const previewRules: PreviewRule[] = [];
  for (const [index, route] of listGlooRoutes(object).entries()) {
    if (route.name !== name) continue;
    const pointer = `${locateGlooRouteList(object).pointer}/${index}`;
    const currentService = readPreviewRouteService(route, object.metadata.namespace ?? '');
    previewRules.push({
      service: currentService?.service ?? '',
      identityPreconditions: [JsonPatch.test(`${pointer}/name`, name)],
      pointAtService: (targetService) => {
        if (currentService === null) return [];
        const destination = currentService.withService(targetService);
        return [JsonPatch.add(`${pointer}${PREVIEW_DESTINATION_POINTER}`, destination)];
      },
      removeOperations: [JsonPatch.remove(pointer)],
    });
  }
  return previewRules;
};

/**
 * Each preview route is inserted ahead of the route that it copies, because Gloo uses the first match. When Gloo merges
 * several RouteTables, it sorts only by path and method. https://github.com/solo-io/gloo at v1.22.1
 * (projects/gateway/pkg/translator/converter.go, visit; projects/gloo/pkg/utils/sort_routes.go)
 */
export const glooPreviewAdapter: PreviewRulesAdapter = {
  // A regex becomes Envoy's full RE2 match (projects/gloo/pkg/translator, envoyHeaderMatcher).
  supportedPatternTypes: ['prefix', 'regex'],
  addRules: insertPreviewRoutes,
  findAddress: (object, service) => {
    const namespace = object.metadata.namespace ?? '';
    const route = listGlooRoutes(object).find((candidate) => findActiveStable(candidate, namespace, service) !== null);
    const matcher = route?.matchers?.[0];
    return formatPublicAddress(getGlooSpec(object).virtualHost?.domains?.[0], matcher?.prefix || matcher?.exact);
  },
  listRules: listPreviewRoutes,
  listWrittenFields: (object, service) => [
    `${locateGlooRouteList(object).fieldPath}[${PREVIEW_ROUTE_PREFIX}${service}]`,
  ],
};
