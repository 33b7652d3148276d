import type { Finding } from '../findings/finding.ts';
import { findStatusCondition } from '../kube/objects/conditions.ts';
import { buildAddOperation, buildRemoveOperation, buildTestOperation } from '../kube/objects/json-patch.ts';
import { formatObjectRef, type KubeObject } from '../kube/objects/objects.ts';
import { findCohortService } from '../model/cohort.ts';
import { buildCohortCookiePattern } from '../model/cohort-text.ts';
import type { Cohort, Verification } from '../model/traffic.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import { asArray, asCount, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { buildPodAffinityFinding, buildSplitsConnectionsFinding, createRouteFinding } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import { findFirstStringField, formatPublicAddress, type PreviewRulesAdapter } from './base/preview/adapter.ts';
import { withPreviewRules } from './base/preview/inline-rules.ts';
import { truncateQuotedText } from './base/status.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  buildInsertAfterOperation,
  classifyBackendService,
  cloneJsonWithChanges,
  createBackendListWriters,
  parseBackendList,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { hasStableBackend } from './base/weighted/rules.ts';

/**
 * Replaces `%CONTOUR_SERVICE_NAME%` in a backend's headers with its Service's name, so that a copy for another Service
 * sends the same headers as stable, above all Host (internal/dag/httpproxy_processor.go at v1.33.8).
 */
const expandServiceNamePlaceholder = (entry: UnknownRecord): UnknownRecord =>
  asRecord(JSON.parse(JSON.stringify(entry).replaceAll('%CONTOUR_SERVICE_NAME%', String(entry['name']))));

const listHttpProxyRoutes = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['routes']).map(asRecord);
const listRouteServices = (route: UnknownRecord): readonly UnknownRecord[] => asArray(route['services']).map(asRecord);
const listRouteConditions = (route: UnknownRecord): readonly UnknownRecord[] =>
  asArray(route['conditions']).map(asRecord);
const listHeaderConditions = (route: UnknownRecord): readonly UnknownRecord[] =>
  listRouteConditions(route).flatMap(({ header }) => (header === undefined ? [] : [asRecord(header)]));

/**
 * A cookie is matched with `contains` as well as `regex`, because Contour only supports `regex` since 1.26
 * (changelogs/CHANGELOG-v1.26.0.md). An older version would ignore it, and send all users to the preview.
 */
const buildCohortConditions = (cohort: Cohort): readonly UnknownRecord[] => {
  const { kind, name, value } = cohort;
  return kind === 'header'
    ? [{ header: { name, exact: value } }]
    : [
        { header: { name: 'Cookie', contains: `${name}=${value}` } },
        { header: { name: 'Cookie', regex: buildCohortCookiePattern(cohort) } },
      ];
};

/**
 * HTTPProxy routes have no name. A preview route is recognised by its cohort condition and by its backend for the
 * preview Service, which stays in the route even at weight 0.
 */
const isPreviewRoute = (route: unknown, targetService: string | null, cohort: Cohort | undefined): boolean => {
  const hasCondition = (expectedCondition: UnknownRecord): boolean =>
    listRouteConditions(asRecord(route)).some(
      (condition) => toCanonicalJson(condition) === toCanonicalJson(expectedCondition),
    );
  return (
    cohort !== undefined &&
    listRouteServices(asRecord(route)).some(({ name }) => name === targetService) &&
    buildCohortConditions(cohort).some(hasCondition)
  );
};

/** Finds stable's backend in a route if it gets traffic. If no backend has a weight, Contour splits traffic evenly. */
const findActiveStableBackend = (route: UnknownRecord, service: string): UnknownRecord | null => {
  const backends = listRouteServices(route).filter(({ mirror }) => mirror !== true);
  const isEvenSplit = backends.every(({ weight }) => Number(weight ?? 0) === 0);
  return backends.find(({ name, weight }) => name === service && (isEvenSplit || Number(weight ?? 0) > 0)) ?? null;
};

const buildPreviewRoute = (route: UnknownRecord, entry: UnknownRecord, targetService: string, cohort: Cohort): Json =>
  cloneJsonWithChanges({
    ...route,
    conditions: [...listRouteConditions(route), ...buildCohortConditions(cohort)],
    services: [
      { ...asRecord(expandServiceNamePlaceholder(entry)), name: targetService, weight: 1 },
      { ...entry, weight: 0 },
      ...listRouteServices(route).filter(({ mirror }) => mirror === true),
    ],
  });

/**
 * Among routes with the same path and method, Contour prefers the most header conditions, and then the most query
 * parameters.
 */
const computeRoutePrecedence = (
  route: UnknownRecord,
): readonly [place: string, headers: number, parameters: number] => {
  const isMethodHeader = ({ name }: UnknownRecord): boolean => name === ':method';
  const paths = listRouteConditions(route).flatMap(({ prefix, exact, regex }) =>
    [prefix, exact, regex].some((value) => asString(value))
      ? [[prefix, exact, regex].map((value) => asString(value) ?? '')]
      : [],
  );
  const path = paths.length === 0 ? [['/', '', '']] : paths;
  const headers = listHeaderConditions(route);
  return [
    toCanonicalJson([path, headers.some(isMethodHeader)]),
    headers.filter((header) => !isMethodHeader(header)).length,
    listRouteConditions(route).filter(({ queryParameter }) => queryParameter !== undefined).length,
  ];
};

/** Returns true if a route to another backend takes precedence over this route, but not over its preview copy. */
const wouldPreviewOverrideRoute = (
  otherRoute: UnknownRecord,
  route: UnknownRecord,
  addedHeaderCount: number,
): boolean => {
  const [[otherPathKey, otherHeaders, otherParameters], [pathKey, headers, parameters]] = [
    computeRoutePrecedence(otherRoute),
    computeRoutePrecedence(route),
  ];
  const outranksRoute = otherHeaders > headers || (otherHeaders === headers && otherParameters > parameters);
  const outranksPreview =
    otherHeaders > headers + addedHeaderCount ||
    (otherHeaders === headers + addedHeaderCount && otherParameters > parameters);
  return otherPathKey === pathKey && outranksRoute && !outranksPreview;
};

/**
 * Preview routes are appended to the user's HTTPProxy, because a second HTTPProxy for the same host would make both
 * invalid. A route's position in the list does not matter: https://github.com/projectcontour/contour at v1.33.6
 * (internal/sorter/sorter.go, compareRoutesByMethodHeaderQueryParams).
 */
const previewRules: PreviewRulesAdapter = {
  // Envoy may receive a route before the cluster that it references, and returns 503 in the meantime
  // (test/e2e/stack/README.md).
  isCreatedDisabled: true,
  open: (object, service, targetService, cohort) => {
    const routes = listHttpProxyRoutes(object);
    const stableRoutes = routes.flatMap((route) => {
      const entry = findActiveStableBackend(route, service);
      return entry === null ? [] : [{ route, entry }];
    });
    const cohortConditions = buildCohortConditions(cohort);
    const header = cohort.kind === 'header' ? cohort.name : 'Cookie';
    const matchesOnCohortHeader = ({ route }: { readonly route: UnknownRecord }): boolean =>
      listHeaderConditions(route).some(({ name }) => asString(name)?.toLowerCase() === header.toLowerCase());
    if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);
    if (stableRoutes.some(matchesOnCohortHeader)) return problem(`its rules already match on the header ${header}`);
    const conflictIndex = routes.findIndex(
      (otherRoute) =>
        findActiveStableBackend(otherRoute, service) === null &&
        stableRoutes.some(({ route }) => wouldPreviewOverrideRoute(otherRoute, route, cohortConditions.length)),
    );
    if (conflictIndex >= 0)
      return problem(
        `spec.routes[${conflictIndex}] has an overlapping path and would lose requests that match both rules`,
      );
    return ok(
      stableRoutes.map(({ route, entry }) =>
        buildAddOperation('/spec/routes/-', buildPreviewRoute(route, entry, targetService, cohort)),
      ),
    );
  },
  address: (object, service) => {
    const route = listHttpProxyRoutes(object).find((candidate) => findActiveStableBackend(candidate, service) !== null);
    const paths = listRouteConditions(route ?? {}).flatMap(
      (condition) => findFirstStringField(condition, 'prefix', 'exact') ?? [],
    );
    return formatPublicAddress(asRecord(asRecord(object['spec'])['virtualhost'])['fqdn'], paths[0]);
  },
  rules: (object, service, preview, cohort) =>
    listHttpProxyRoutes(object).flatMap((route, index) => {
      if (!isPreviewRoute(route, preview, cohort)) return [];
      const pointer = `/spec/routes/${index}`;
      const entries = [preview, service].flatMap((name) => {
        const position = listRouteServices(route).findIndex(
          (backend) => backend['name'] === name && backend['mirror'] !== true,
        );
        return position < 0
          ? []
          : [{ name, at: `${pointer}/services/${position}`, weight: listRouteServices(route)[position]?.['weight'] }];
      });
      return [
        {
          service: entries.find(({ weight }) => Number(weight ?? 0) > 0)?.name ?? '',
          identity: entries.map((entry) => buildTestOperation(`${entry.at}/name`, entry.name)),
          point: (targetService) =>
            entries.map((entry) => buildAddOperation(`${entry.at}/weight`, entry.name === targetService ? 1 : 0)),
          remove: [buildRemoveOperation(pointer)],
        },
      ];
    }),
  fields: () => ['spec.routes[]'],
};

// The HTTPProxy API reference: https://projectcontour.io/docs/1.33/config/api/

const HTTP_PROXY = createRouteKind('projectcontour.io/v1', 'HTTPProxy', 'httpproxies');

/** An HTTPProxy can route only to Services in its own namespace. */
const createHttpProxyBackendParser =
  (namespace: string, serviceNames: ServiceNames) =>
  (entry: UnknownRecord): BackendDescription | null => {
    const name = asString(entry['name']);
    const port = asCount(entry['port']);
    if (name === null) return null;
    return {
      role: classifyBackendService({ name, namespace }, serviceNames),
      name,
      pair: toCanonicalJson([port, entry['protocol'] ?? null]),
      key: toCanonicalJson([name, port]),
      identity: ['/name', '/port'],
    };
  };

/**
 * Mirror backends are excluded from the split, because their weight is the share of requests to copy. If all other
 * weights are 0 or omitted, Contour splits traffic evenly (internal/envoy/v3/route.go, weightedClusters; listener.go,
 * TCPProxy).
 */
const parseHttpProxyBackends = (
  list: unknown,
  pointer: string,
  namespace: string,
  serviceNames: ServiceNames,
): readonly Backend[] | null => {
  const entries = parseBackendList(list, pointer, createHttpProxyBackendParser(namespace, serviceNames), {
    weight: 'weight',
    absent: () => 0,
  });
  const backends = entries?.filter(({ fields }) => fields['mirror'] !== true) ?? null;
  const isEvenSplit = backends?.every(({ weight }) => weight === 0) === true;
  return isEvenSplit ? (backends?.map((backend) => ({ ...backend, weight: 1 })) ?? null) : backends;
};

const TCP_PROXY_SERVICES_PATH = 'spec.tcpproxy.services';
const INVALID_SERVICES_REASON = 'is not a list of services with integer weights';

const parseHttpProxyRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const { routes = [], tcpproxy } = asRecord(object['spec']);
  if (!Array.isArray(routes)) return problem('spec.routes is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const routeRules: RouteRule[] = [];
  for (const [index, route] of routes.entries()) {
    if (isPreviewRoute(route, findCohortService(serviceNames), serviceNames.preview?.cohort)) continue;
    const text = `spec.routes[${index}].services`;
    const services = isRecord(route) ? (route['services'] ?? []) : null;
    const backends = parseHttpProxyBackends(services, `/spec/routes/${index}/services`, namespace, serviceNames);
    if (backends === null) return problem(`${text} ${INVALID_SERVICES_REASON}`);
    routeRules.push({
      index,
      text,
      signature: toCanonicalJson(asRecord(route)['conditions'] ?? []),
      backends,
      form: null,
    });
  }
  if (!isRecord(tcpproxy)) return ok(routeRules);
  const text = TCP_PROXY_SERVICES_PATH;
  const backends = parseHttpProxyBackends(
    tcpproxy['services'] ?? [],
    '/spec/tcpproxy/services',
    namespace,
    serviceNames,
  );
  if (backends === null) return problem(`${text} ${INVALID_SERVICES_REASON}`);
  return ok([...routeRules, { index: routes.length, text, signature: 'tcpproxy', backends, form: null }]);
};

const findValidCondition = ({ object }: Pick<WeightedRoute, 'object'>): UnknownRecord | null =>
  findStatusCondition(object['status'], 'Valid');

/** Contour puts error details in the condition's `errors` list, in addition to its message. */
const formatConditionErrors = (validCondition: UnknownRecord): string => {
  const errors = asArray(validCondition['errors']).map((error) => asString(asRecord(error)['message']));
  return truncateQuotedText([asString(validCondition['message']), ...errors].filter((part) => part).join(': '));
};

const hasOnlyMissingServiceErrors = (validCondition: UnknownRecord): boolean => {
  const errors = asArray(validCondition['errors']).map(asRecord);
  return errors.length > 0 && errors.every(({ reason }) => reason === 'ServiceUnresolvedReference');
};

/**
 * Contour's `Valid` condition includes the generation that it refers to, so it can confirm a weight (internal/status).
 */
const verifyHttpProxyStatus: NonNullable<RouteAdapter['status']> = (route): Verification | null => {
  const validCondition = findValidCondition(route);
  const name = formatObjectRef(route.ref);
  if (
    validCondition === null ||
    (asCount(validCondition['observedGeneration']) ?? 0) < (route.object.metadata.generation ?? 0)
  )
    return { kind: 'pending', waitingFor: `Contour to accept ${name}` };
  if (validCondition['status'] === 'True') return null;
  // Contour serves the rest of the route without the missing Service.
  if (hasOnlyMissingServiceErrors(validCondition))
    return {
      kind: 'pending',
      waitingFor: `Contour to resolve the Services of ${name} (${formatConditionErrors(validCondition)})`,
      taken: true,
    };
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `Contour rejected ${name}: ${formatConditionErrors(validCondition)}`,
  };
};

const checkHttpProxyAccepted = (route: WeightedRoute, isRolloutStarted: boolean): readonly Finding[] => {
  const validCondition = findValidCondition(route);
  if (validCondition === null)
    return [
      createRouteFinding(
        'route-not-accepted',
        route,
        ' has no status from Contour. Check that Contour is running and that the ingress class matches',
      ),
    ];
  if (validCondition['status'] === 'True' || (isRolloutStarted && hasOnlyMissingServiceErrors(validCondition)))
    return [];
  return [createRouteFinding('route-not-accepted', route, ` is not valid: ${formatConditionErrors(validCondition)}`)];
};

const STICKY_STRATEGIES = ['Cookie', 'RequestHash'];

/**
 * Reports a load balancing strategy that pins users to a pod:
 * https://projectcontour.io/docs/1.33/config/request-routing/#load-balancing-strategy
 */
const checkSessionAffinity = (route: WeightedRoute, rule: RouteRule): readonly Finding[] => {
  const { routes, tcpproxy } = asRecord(route.object['spec']);
  const ruleFields = rule.signature === 'tcpproxy' ? tcpproxy : asArray(routes)[rule.index];
  const strategy = asString(asRecord(asRecord(ruleFields)['loadBalancerPolicy'])['strategy']);
  if (strategy === null || !STICKY_STRATEGIES.includes(strategy)) return [];
  return [buildPodAffinityFinding(route, `${rule.text}: loadBalancerPolicy ${strategy}`)];
};

const listIncludedProxyNames = (object: WeightedRoute['object']): readonly string[] => {
  const { includes, tcpproxy } = asRecord(object['spec']);
  const includeEntries = [...asArray(includes), asRecord(tcpproxy)['include'], asRecord(tcpproxy)['includes']];
  return includeEntries.flatMap((include) => asString(asRecord(include)['name']) ?? []).slice(0, 5);
};

const checkRouteDelegation = (route: WeightedRoute): readonly Finding[] => {
  const names = listIncludedProxyNames(route.object);
  if (names.length === 0) return [];
  return [
    createRouteFinding(
      'route-delegates',
      route,
      ' only includes other HTTPProxies and does not route to the Service itself',
      `Set \`route\` to the HTTPProxy that does: ${names.map((name) => `httpproxy/${name}`).join(', ')}.`,
    ),
  ];
};

const checkHttpProxy: NonNullable<RouteAdapter['check']> = (route, _sides, isRolloutStarted) => {
  const stableRules = route.rules.filter(hasStableBackend);
  return [
    ...checkHttpProxyAccepted(route, isRolloutStarted),
    ...(isRolloutStarted ? [] : stableRules.flatMap((rule) => checkSessionAffinity(route, rule))),
    ...(!isRolloutStarted && stableRules.some(({ text }) => text === TCP_PROXY_SERVICES_PATH)
      ? [buildSplitsConnectionsFinding(route)]
      : []),
    ...(isRolloutStarted || stableRules.length > 0 ? [] : checkRouteDelegation(route)),
  ];
};

const insertCanaryBackend: RouteAdapter['insert'] = (_rule, stable, { canary }, { canaryService }) => [
  buildInsertAfterOperation(
    stable,
    cloneJsonWithChanges(expandServiceNamePlaceholder(stable.fields), { name: canaryService, weight: canary }),
  ),
];

const httpProxyAdapter: RouteAdapter = {
  kind: HTTP_PROXY,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules: parseHttpProxyRules,
  ...createBackendListWriters('name', ({ text }) => text),
  insert: insertCanaryBackend,
  check: checkHttpProxy,
  status: verifyHttpProxyStatus,
};

const contourWeightedRouter = createWeightedRouter({
  name: 'contour',
  title: 'Contour: HTTPProxy',
  adapters: [httpProxyAdapter],
  rung: 'V1',
  // On the e2e stack, the first request follows a new weight 10 ms after the patch. One second allows for Envoy proxies
  // that lag behind.
  settleMs: 1000,
  writes: [
    '`spec.routes[].services[].weight` and `spec.tcpproxy.services[].weight`',
    'a canary entry in the same list',
  ],
});

/** The router for Contour, which sets weights in HTTPProxies. */
export const contourRouter: TrafficRouter = withPreviewRules(contourWeightedRouter, previewRules);
