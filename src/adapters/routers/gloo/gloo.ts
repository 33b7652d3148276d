import { JsonPatch } from '../../../base/kube/json-patch.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../../base/ports/traffic-router.ts';
import { asRecord, isRecord, toCanonicalJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { type Json, problem } from '../../../base/util/units.ts';
import { createRouteKind } from '../base/kinds.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import type { Backend, RouteAdapter, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  buildBackendIdentityTests,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import { buildBackendRemoval, cloneWith, insertAfterBackend } from '../base/weighted/write-backends.ts';
import { GLOO_DATA_PLANE } from '../data-planes/envoy.ts';
import { checkGlooRoute, verifyGlooRouteStatus } from './check.ts';
import { glooPreviewAdapter, isGlooPreviewRoute } from './preview.ts';
import {
  DESTINATION_FIELD_POINTER,
  findUpstreamPort,
  type GlooDestination,
  type GlooRouteAction,
  type GlooWeightedDestination,
  getBackendDestination,
  listGlooRoutes,
  locateGlooRouteList,
  resolveDestinationService,
} from './routes.ts';

/**
 * A Gloo destination without a weight gets no traffic (projects/gloo/pkg/translator/route_config.go,
 * setWeightedClusters).
 */
const DESTINATION_LIST_FORMAT: BackendListFormat = { weightField: 'weight', getDefaultWeight: () => 0 };

/**
 * Works out a Gloo destination's name and keys, and whether it is stable, the canary or another Service.
 * `pointerPrefix` is the JSON Pointer to the destination within its list entry.
 */
const describeGlooDestination = (
  destination: GlooDestination,
  pointerPrefix: string,
  serviceNames: ServiceNames,
): BackendDescription => {
  const destinationService = resolveDestinationService(destination, serviceNames);
  const { kube, upstream, ...rest } = destination;
  return {
    role: classifyBackend(
      destinationService === null ? null : { name: destinationService.service, namespace: serviceNames.namespace },
      serviceNames,
    ),
    name: destinationService?.service ?? upstream?.name ?? kube?.ref?.name ?? '?',
    pairKey: toCanonicalJson([
      kube === undefined ? ['upstream', upstream?.namespace ?? null] : ['kube', kube.port ?? null],
      findUpstreamPort(destination) ?? null,
      rest,
    ]),
    key: toCanonicalJson(destination),
    identityPointers: (destinationService?.identityPointers ?? []).map((pointer) => `${pointerPrefix}${pointer}`),
  };
};

/** Parses a route's `single` destination, which gets all traffic and has no weight field. */
const parseSingleDestination = (single: UnknownRecord, pointer: string, serviceNames: ServiceNames): Backend => {
  const { role, name, pairKey, key, identityPointers: members } = describeGlooDestination(single, '', serviceNames);
  const identityPreconditions = buildBackendIdentityTests(single, pointer, members);
  const fields = { destination: single };
  return {
    role,
    name,
    pairKey,
    key,
    pointer,
    weightPointer: `${pointer}/weight`,
    weight: 1,
    explicitWeight: 1,
    identityPreconditions,
    fields,
  };
};

/**
 * Parses the backends of a Gloo `routeAction`. Returns an empty list if it has neither `single` nor `multi`, and null
 * if its destinations are malformed.
 */
const parseRouteActionBackends = (
  { single, multi }: GlooRouteAction,
  pointer: string,
  serviceNames: ServiceNames,
): readonly Backend[] | null => {
  if (isRecord(single)) return [parseSingleDestination(single, `${pointer}/single`, serviceNames)];
  if (multi === undefined) return [];
  const describeEntry = ({ destination }: GlooWeightedDestination): BackendDescription =>
    describeGlooDestination(asRecord(destination), DESTINATION_FIELD_POINTER, serviceNames);
  return parseBackendList(multi.destinations, `${pointer}/multi/destinations`, describeEntry, DESTINATION_LIST_FORMAT);
};

const parseGlooRouteRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const list = locateGlooRouteList(object);
  if (!Array.isArray(list.rawList)) return problem(`${list.fieldPath} is not a list`);
  return parseRouteRules(listGlooRoutes(object), (route, index) => {
    if (isGlooPreviewRoute(route)) return null;
    const fieldPath = `${list.fieldPath}[${index}]`;
    const action = route.routeAction ?? {};
    const backends = parseRouteActionBackends(action, `${list.pointer}/${index}/routeAction`, serviceNames);
    if (backends === null)
      return `${fieldPath}.routeAction.multi.destinations is not a list of destinations with integer weights`;
    const form = isRecord(action.single) ? 'single' : null;
    return { index, fieldPath, matchKey: toCanonicalJson([route.name, route.matchers]), backends, form };
  });
};

const buildWeightedDestination = (destination: Json, weight: number): Json => ({ destination, weight });

/** Adds the canary destination to `multi`. A route with a `single` destination is converted to `multi`. */
const insertCanaryDestination: RouteAdapter['insertCanaryBackend'] = (rule, stable, weights, serviceNames) => {
  const destination = getBackendDestination(stable);
  const canaryDestination =
    resolveDestinationService(destination, serviceNames)?.withService(serviceNames.canaryService ?? '') ?? {};
  if (rule.form === null)
    return [
      insertAfterBackend(stable, cloneWith(stable.fields, { destination: canaryDestination, weight: weights.canary })),
    ];
  const actionPointer = stable.pointer.slice(0, stable.pointer.lastIndexOf('/'));
  const destinations = [
    buildWeightedDestination(cloneWith({ ...destination }), weights.stable),
    buildWeightedDestination(canaryDestination, weights.canary),
  ];
  return [JsonPatch.remove(stable.pointer), JsonPatch.add(`${actionPointer}/multi`, { destinations })];
};

/**
 * Converts a Gloo route's `multi` action back to the original `single`. If another destination or `options` were added
 * during the rollout, the action stays `multi`, and stable gets the canary's weight.
 */
const restoreSingleDestination: NonNullable<RouteAdapter['restoreForm']> = ({ backends }) => {
  const canaries = backends.filter(({ role }) => role === 'canary');
  const [stable, ...others] = backends.filter(({ role }) => role !== 'canary');
  const stableEntry: GlooWeightedDestination = stable?.fields ?? {};
  if (stable?.role === 'stable' && others.length === 0 && stableEntry.options === undefined) {
    const actionPointer = stable.pointer.slice(0, stable.pointer.indexOf('/multi/'));
    return [
      JsonPatch.remove(`${actionPointer}/multi`),
      JsonPatch.add(`${actionPointer}/single`, cloneWith({ ...stableEntry.destination })),
    ];
  }
  const [first] = backends.filter(({ role }) => role === 'stable');
  if (first === undefined) return null;
  const combinedWeight = canaries.reduce((sum, { weight }) => sum + weight, first.weight);
  const removeOperations = canaries.toReversed().map(({ pointer }) => JsonPatch.remove(pointer));
  if (combinedWeight === first.weight) return removeOperations;
  return [JsonPatch.add(first.weightPointer, combinedWeight), ...removeOperations];
};

const pointDestinationAtStable: RouteAdapter['pointBackendAtStable'] = (backend, serviceNames) => {
  const destinationService = resolveDestinationService(getBackendDestination(backend), serviceNames);
  if (destinationService === null || serviceNames.service === null) return [];
  const stableDestination = destinationService.withService(serviceNames.service);
  return [JsonPatch.add(`${backend.pointer}${DESTINATION_FIELD_POINTER}`, stableDestination)];
};

/**
 * Gloo's WeightedDestination.weight is a uint32. A route whose weights are all 0 breaks the listener:
 * https://docs.solo.io/gloo-edge/latest/reference/api/
 */
const createGlooRouteAdapter = (kind: SupportedRouteKind): RouteAdapter => ({
  kind,
  // Envoy rejects a route whose weights add up to more than 4294967295. With each weight capped at 100,000,000, even
  // dozens of backends stay below that.
  weightLimits: { relative: { maxWeight: 100_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  parseRules: parseGlooRouteRules,
  insertCanaryBackend: insertCanaryDestination,
  insertSetsStableWeight: ({ form }) => form !== null,
  removeBackend: buildBackendRemoval,
  restoreForm: restoreSingleDestination,
  pointBackendAtStable: pointDestinationAtStable,
  check: checkGlooRoute,
  readStatus: verifyGlooRouteStatus,
  listWrittenFields: ({ fieldPath, form }, { service, canaryService }, isScaled) => {
    if (form !== null) return [`${fieldPath}.routeAction.single`, `${fieldPath}.routeAction.multi`];
    const list = `${fieldPath}.routeAction.multi.destinations`;
    return [`${list}[${canaryService}]`, isScaled ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const API_VERSION = 'gateway.solo.io/v1';
const GLOO_ROUTE_KINDS: readonly SupportedRouteKind[] = [
  createRouteKind(API_VERSION, 'RouteTable', 'routetables'),
  createRouteKind(API_VERSION, 'VirtualService', 'virtualservices', ['gloovirtualservice', 'gloovirtualservices']),
];

const glooWeightedRouter = createWeightedRouter({
  name: 'gloo',
  title: 'Gloo Edge: RouteTable and VirtualService of gateway.solo.io',
  dataPlanes: [GLOO_DATA_PLANE],
  adapters: GLOO_ROUTE_KINDS.map(createGlooRouteAdapter),
  // Gloo's status has no generation, so `Accepted` may refer to the previous version of the route.
  verificationLevel: 'V0',
  settleMs: 10_000,
  writtenFields: [
    '`routeAction.multi.destinations[].weight`',
    'an entry of `routeAction.multi.destinations` for the canary; `multi` in place of `single`, and back',
  ],
});

/** The router for Gloo Edge, which sets destination weights in RouteTables and VirtualServices. */
export const glooRouter: TrafficRouter = withPreviewRules(glooWeightedRouter, glooPreviewAdapter);
