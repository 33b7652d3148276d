import type { ReportFinding } from '../../../base/findings/finding.ts';
import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asString, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { problem, type Result } from '../../../base/util/units.ts';
import { aboutRoute, reportPodAffinity } from '../base/findings.ts';
import { createRouteKind } from '../base/kinds.ts';
import type { BackendRole, RouteAdapter, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { buildBackendRemoval, cloneWith } from '../base/weighted/write-backends.ts';
import { buildInsertFirstOperation, CONSISTENT_HASH, hasTrafficPredicate } from './predicates.ts';
import {
  buildRouteBackendsPointer,
  DEFAULT_BACKENDS_POINTER,
  findStableBackendListForRoute,
  getRouteGroupSpec,
  listBackendDefinitions,
  listRouteGroupRoutes,
  type RouteGroupBackend,
  type RouteGroupBackendReference,
  type RouteGroupRoute,
  usesDefaultBackends,
} from './route-group-spec.ts';
import { checkRouteGroupPriorities } from './route-priority.ts';

/** Returns the name of the preview backend, which routes to stable while the preview is off. */
export const toPreviewBackendName = (name: string): string => `${name}-preview`;

/**
 * Lists the names of the existing preview backends for stable's Service. The set is empty if the rollout has no
 * preview.
 */
export const listPreviewBackendNames = (
  object: KubeObject,
  { preview, service }: Pick<ServiceNames, 'preview' | 'service'>,
): ReadonlySet<string> => {
  const definitions = preview === undefined ? [] : listBackendDefinitions(object);
  const definedNames = new Set(definitions.map(({ name }) => name));
  const stable = definitions.filter(({ serviceName }) => service !== null && serviceName === service);
  return new Set(stable.map(({ name }) => toPreviewBackendName(name ?? '')).filter((name) => definedNames.has(name)));
};

/** Returns true if the route uses a preview backend, whether the preview is on or off. */
export const isRouteGroupPreviewRoute = (route: RouteGroupRoute, previewNames: ReadonlySet<string>): boolean =>
  (route.backends ?? []).some(({ backendName }) => previewNames.has(backendName ?? ''));

/**
 * Returns the name of the canary's backend definition in a RouteGroup. Routes reference backends by name, and the
 * canary's is a copy of stable's.
 */
const toCanaryBackendName = (name: string): string => `${name}-canary`;

export interface BackendDefinition {
  readonly name: string;
  readonly pointer: string;
  readonly role: BackendRole;
  readonly rawEntry: RouteGroupBackend;
}

export const classifyRouteGroupBackends = (
  object: KubeObject,
  serviceNames: ServiceNames,
): readonly BackendDefinition[] => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const previewNames = listPreviewBackendNames(object, serviceNames);
  const definitions: BackendDefinition[] = [];
  for (const [index, rawEntry] of listBackendDefinitions(object).entries()) {
    const { name, type, serviceName } = rawEntry;
    if (name === undefined || previewNames.has(name)) continue;
    const isService = (!type || type === 'service') && serviceName !== undefined;
    const role = classifyBackend(isService ? { name: serviceName, namespace } : null, serviceNames);
    definitions.push({ name, pointer: `/spec/backends/${index}`, role, rawEntry });
  }
  return definitions;
};

const ROUTE_GROUP = createRouteKind('zalando.org/v1', 'RouteGroup', 'routegroups');

/**
 * Skipper treats an omitted weight as 0, and splits traffic evenly if all weights are 0.
 * https://github.com/zalando/skipper/blob/master/dataclients/kubernetes/traffic.go
 */
const BACKEND_LIST_FORMAT: BackendListFormat = {
  weightField: 'weight',
  getDefaultWeight: (written) => (written.every((weight) => (weight ?? 0) === 0) ? 1 : 0),
};

const createRouteGroupBackendParser = (definitions: readonly BackendDefinition[]) => {
  const stableNames = definitions.filter(({ role }) => role === 'stable').map(({ name }) => name);
  return (entry: RouteGroupBackendReference): BackendDescription | null => {
    const name = asString(entry.backendName);
    if (name === null) return null;
    const definition = definitions.find((candidate) => candidate.name === name);
    const stableName = stableNames.find((stable) => toCanaryBackendName(stable) === name) ?? null;
    // A reference to the canary backend still counts as the canary's if its definition was removed. The next patch
    // restores the definition.
    const role = definition?.role ?? (stableName === null ? 'foreign' : 'canary');
    const pairKey = role === 'canary' ? (stableName ?? name) : name;
    return { role, name, pairKey, key: name, identityPointers: ['/backendName'] };
  };
};

/** A list of backends in a RouteGroup, with its location and the match conditions of its route. */
interface LocatedBackendList {
  readonly fieldPath: string;
  readonly pointer: string;
  readonly backends: readonly RouteGroupBackendReference[] | undefined;
  readonly conditions: unknown;
}

/** Collects each list of backends in a RouteGroup. Preview routes are skipped. */
const collectRouteGroupBackendLists = (
  object: KubeObject,
  previewNames: ReadonlySet<string>,
): readonly LocatedBackendList[] => {
  const { defaultBackends } = getRouteGroupSpec(object);
  const lists: LocatedBackendList[] = [];
  if (defaultBackends !== undefined) {
    lists.push({
      fieldPath: 'spec.defaultBackends',
      pointer: DEFAULT_BACKENDS_POINTER,
      backends: defaultBackends,
      conditions: null,
    });
  }
  for (const [index, route] of listRouteGroupRoutes(object).entries()) {
    if (usesDefaultBackends(route) || isRouteGroupPreviewRoute(route, previewNames)) continue;
    lists.push({
      fieldPath: `spec.routes[${index}].backends`,
      pointer: buildRouteBackendsPointer(index),
      backends: route.backends,
      conditions: [route.path, route.pathSubtree, route.pathRegexp, route.methods, route.predicates],
    });
  }
  return lists;
};

const parseRouteGroupRules = (object: KubeObject, serviceNames: ServiceNames): Result<readonly RouteRule[], string> => {
  const { backends: definitions, routes } = getRouteGroupSpec(object);
  if (!Array.isArray(definitions) || !definitions.every(isRecord))
    return problem('spec.backends is not a list of backends');
  if (routes !== undefined && !Array.isArray(routes)) return problem('spec.routes is not a list');
  const describeEntry = createRouteGroupBackendParser(classifyRouteGroupBackends(object, serviceNames));
  const lists = collectRouteGroupBackendLists(object, listPreviewBackendNames(object, serviceNames));
  return parseRouteRules(lists, ({ fieldPath, pointer, backends: list, conditions }, index) => {
    const backends = parseBackendList(list, pointer, describeEntry, BACKEND_LIST_FORMAT);
    if (backends === null) return `${fieldPath} is not a list of backends with integer weights`;
    return { index, fieldPath, matchKey: toCanonicalJson(conditions), backends, form: null };
  });
};

const addCanaryBackendDefinitions = (
  { object, rules: routeRules }: WeightedRoute,
  serviceNames: ServiceNames,
): readonly PatchOperation[] => {
  const definitions = classifyRouteGroupBackends(object, serviceNames);
  const usedNames = new Set(routeRules.flatMap((rule) => listBackendsByRole(rule, 'stable').map(({ name }) => name)));
  return definitions
    .filter(({ name, role }) => role === 'stable' && usedNames.has(name))
    .filter(({ name }) => !definitions.some((candidate) => candidate.name === toCanaryBackendName(name)))
    .map(({ name, rawEntry }) =>
      JsonPatch.add(
        '/spec/backends/-',
        cloneWith({ ...rawEntry, name: toCanaryBackendName(name), serviceName: serviceNames.canaryService }),
      ),
    );
};

const removeCanaryBackendDefinitions = (
  { object }: WeightedRoute,
  serviceNames: ServiceNames,
): readonly PatchOperation[] => {
  const definitions = classifyRouteGroupBackends(object, serviceNames).filter(({ role }) => role === 'canary');
  return [
    ...definitions.flatMap(({ pointer, name }) => [
      JsonPatch.test(`${pointer}/name`, name),
      JsonPatch.test(`${pointer}/serviceName`, serviceNames.canaryService),
    ]),
    ...[...definitions].reverse().map(({ pointer }) => JsonPatch.remove(pointer)),
  ];
};

const checkBackendName = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  const definitions = classifyRouteGroupBackends(route.object, serviceNames);
  const conflictingDefinition = definitions.find(
    ({ name, role }) =>
      role === 'canary' ||
      definitions.some((candidate) => candidate.role === 'stable' && toCanaryBackendName(candidate.name) === name),
  );
  if (conflictingDefinition === undefined) return;
  const text = `: spec.backends already defines ${conflictingDefinition.name}, the backend name needed for Service ${serviceNames.canaryService}`;
  report('route-name-conflict', { ...aboutRoute(route, text), advice: 'Remove or rename it.' });
};

const checkTrafficPredicates = (route: WeightedRoute, report: ReportFinding): void => {
  for (const [index, { predicates }] of listRouteGroupRoutes(route.object).entries()) {
    if (!predicates?.some(hasTrafficPredicate) || findStableBackendListForRoute(route, index) === undefined) continue;
    const text = `: spec.routes[${index}] splits its requests by a Traffic() predicate, which cannot be combined with weights`;
    report('skipper-traffic-predicate', { ...aboutRoute(route, text), advice: 'Use backend weights instead.' });
  }
};

const checkConsistentHashBackends = (route: WeightedRoute, serviceNames: ServiceNames, report: ReportFinding): void => {
  for (const { name, role, rawEntry } of classifyRouteGroupBackends(route.object, serviceNames)) {
    if (role === 'stable' && rawEntry.algorithm === CONSISTENT_HASH)
      reportPodAffinity(route, `the algorithm ${CONSISTENT_HASH} of backend ${name}`, report);
  }
};

/** The adapter for Skipper's RouteGroups: https://opensource.zalando.com/skipper/kubernetes/routegroups/ */
export const routeGroupAdapter: RouteAdapter = {
  kind: ROUTE_GROUP,
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  missingWeightIsZero: true,
  parseRules: parseRouteGroupRules,
  insertCanaryBackend: (_rule, stable, { canary }) => [
    buildInsertFirstOperation(
      stable,
      cloneWith(stable.fields, { backendName: toCanaryBackendName(stable.name), weight: canary }),
    ),
  ],
  removeBackend: buildBackendRemoval,
  pointBackendAtStable: ({ pointer, pairKey }) => [JsonPatch.add(`${pointer}/backendName`, pairKey)],
  addDefinitions: addCanaryBackendDefinitions,
  removeDefinitions: removeCanaryBackendDefinitions,
  check: (route, serviceNames, isRolloutStarted, report) => {
    if (isRolloutStarted) return;
    checkBackendName(route, serviceNames, report);
    checkTrafficPredicates(route, report);
    checkRouteGroupPriorities(route, report);
    checkConsistentHashBackends(route, serviceNames, report);
  },
  listWrittenFields: (rule, _serviceNames, isScaled) => {
    const stableNames = listBackendsByRole(rule, 'stable').map(({ name }) => name);
    return [
      ...stableNames.map((name) => `spec.backends[${toCanaryBackendName(name)}]`),
      ...stableNames.map((name) => `${rule.fieldPath}[${toCanaryBackendName(name)}]`),
      isScaled ? `${rule.fieldPath}[].weight` : `${rule.fieldPath}[${stableNames[0] ?? ''}].weight`,
    ];
  },
};
