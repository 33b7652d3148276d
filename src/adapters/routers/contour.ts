import type { ReportFinding } from '../../base/findings/finding.ts';
import { findStatusCondition } from '../../base/kube/conditions.ts';
import { JsonPatch } from '../../base/kube/json-patch.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { formatObjectRef } from '../../base/kube/refs.ts';
import { buildHeaderPatternRegex } from '../../base/model/header-pattern.ts';
import { buildCookieHeaderRegex } from '../../base/model/header-routing.ts';
import { findHeaderRouteService } from '../../base/model/matched-users.ts';
import type { HeaderRouting, Verification } from '../../base/model/traffic.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asCount, asRecord, asString, isRecord, toCanonicalJson } from '../../base/util/shape.ts';
import { type Json, ok, problem } from '../../base/util/units.ts';
import { aboutRoute, reportPodAffinity, reportSplitsConnections } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import { formatPublicAddress, type PreviewRule, type PreviewRulesAdapter } from './base/preview/adapter.ts';
import { withPreviewRules } from './base/preview/inline-rules.ts';
import { type RouteCondition, truncateQuotedText } from './base/status.ts';
import { asObjectList } from './base/typed-fields.ts';
import type {
  Backend,
  RouteAdapter,
  RouteCheck,
  RouteRule,
  ServiceNames,
  WeightedRoute,
} from './base/weighted/adapter.ts';
import { type BackendDescription, classifyBackend, parseBackendList } from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';
import { hasStableBackend } from './base/weighted/rules.ts';
import { cloneWith, createListWriters, insertAfterBackend } from './base/weighted/write-backends.ts';
import { CONTOUR_DATA_PLANE } from './data-planes/envoy.ts';

// The HTTPProxy API reference: https://projectcontour.io/docs/1.33/config/api/

interface HttpProxyService {
  readonly name?: string;
  readonly port?: number;
  readonly protocol?: string;
  readonly weight?: number;
  readonly mirror?: boolean;
}

interface HeaderMatchCondition {
  readonly name?: string;
  readonly exact?: string;
  readonly contains?: string;
  readonly regex?: string;
}

interface MatchCondition {
  readonly prefix?: string;
  readonly exact?: string;
  readonly regex?: string;
  readonly header?: HeaderMatchCondition;
  readonly queryParameter?: object;
}

interface HttpProxyRoute {
  readonly conditions?: readonly MatchCondition[];
  readonly services?: readonly HttpProxyService[];
  readonly loadBalancerPolicy?: { readonly strategy?: string };
}

interface HttpProxyInclude {
  readonly name?: string;
}

interface TcpProxy extends Pick<HttpProxyRoute, 'services' | 'loadBalancerPolicy'> {
  readonly include?: HttpProxyInclude;
  /** The deprecated name of `include`. */
  readonly includes?: HttpProxyInclude;
}

interface HttpProxySpec {
  readonly virtualhost?: { readonly fqdn?: string };
  readonly routes?: readonly HttpProxyRoute[];
  readonly tcpproxy?: TcpProxy;
  readonly includes?: readonly HttpProxyInclude[];
}

interface DetailedCondition extends RouteCondition {
  readonly errors?: readonly { readonly reason?: string; readonly message?: string }[];
}

const getHttpProxySpec = (object: KubeObject): HttpProxySpec => asRecord(object['spec']);

/**
 * Replaces `%CONTOUR_SERVICE_NAME%` in a backend's headers with its Service's name. A copy of the backend for another
 * Service then sends the same headers as stable, above all Host (internal/dag/httpproxy_processor.go at v1.33.8).
 */
const expandServiceNamePlaceholder = (entry: HttpProxyService): HttpProxyService =>
  JSON.parse(JSON.stringify(entry).replaceAll('%CONTOUR_SERVICE_NAME%', String(entry.name)));

const listHttpProxyRoutes = (object: KubeObject): readonly HttpProxyRoute[] =>
  asObjectList(getHttpProxySpec(object).routes);
const listRouteServices = (route: HttpProxyRoute): readonly HttpProxyService[] => asObjectList(route.services);
const listHeaderConditions = ({ conditions = [] }: HttpProxyRoute): readonly HeaderMatchCondition[] =>
  conditions.flatMap(({ header }) => header ?? []);

/**
 * Builds the Contour conditions that match a preview's header or cookie. A cookie needs `contains` as well as `regex`,
 * because Contour supports `regex` only since 1.26 (changelogs/CHANGELOG-v1.26.0.md). An older version would ignore a
 * lone `regex` condition, and send all users to the preview.
 */
const buildPreviewMatchConditions = (headerRouting: HeaderRouting): readonly MatchCondition[] => {
  const { kind, name, value, pattern } = headerRouting;
  if (pattern !== undefined) return [{ header: { name, regex: buildHeaderPatternRegex(pattern) } }];
  return kind === 'header'
    ? [{ header: { name, exact: value } }]
    : [
        { header: { name: 'Cookie', contains: `${name}=${value}` } },
        { header: { name: 'Cookie', regex: buildCookieHeaderRegex(headerRouting) } },
      ];
};

/**
 * Recognises a preview route in an HTTPProxy, whose routes have no name. It matches the preview's header or cookie, and
 * has a backend for the preview Service, which stays even at weight 0.
 */
const isPreviewRoute = (
  route: HttpProxyRoute,
  targetService: string | null,
  headerRouting: HeaderRouting | undefined,
): boolean => {
  if (headerRouting === undefined || !listRouteServices(route).some(({ name }) => name === targetService)) return false;
  const conditions = (route.conditions ?? []).map(toCanonicalJson);
  return buildPreviewMatchConditions(headerRouting).some((condition) =>
    conditions.includes(toCanonicalJson(condition)),
  );
};

/** Finds stable's backend in a route if it gets traffic. If no backend has a weight, Contour splits traffic evenly. */
const findActiveStableBackend = (route: HttpProxyRoute, service: string): HttpProxyService | null => {
  const backends = listRouteServices(route).filter(({ mirror }) => mirror !== true);
  const isEvenSplit = backends.every(({ weight = 0 }) => weight === 0);
  return backends.find(({ name, weight = 0 }) => name === service && (isEvenSplit || weight > 0)) ?? null;
};

const buildPreviewRoute = (
  route: HttpProxyRoute,
  entry: HttpProxyService,
  targetService: string,
  headerRouting: HeaderRouting,
): Json =>
  cloneWith({
    ...route,
    conditions: [...(route.conditions ?? []), ...buildPreviewMatchConditions(headerRouting)],
    services: [
      { ...expandServiceNamePlaceholder(entry), name: targetService, weight: 1 },
      { ...entry, weight: 0 },
      ...listRouteServices(route).filter(({ mirror }) => mirror === true),
    ],
  });

interface RoutePrecedence {
  /** A key that is equal for two routes if they have the same path, and both or neither match on the HTTP method. */
  readonly pathKey: string;
  readonly headerCount: number;
  readonly parameterCount: number;
}

/**
 * Among routes with the same path and method, Contour prefers the most header conditions, and then the most query
 * parameters.
 */
const computeRoutePrecedence = (route: HttpProxyRoute): RoutePrecedence => {
  const { conditions = [] } = route;
  const isMethodHeader = ({ name }: HeaderMatchCondition): boolean => name === ':method';
  const paths = conditions
    .map(({ prefix = '', exact = '', regex = '' }) => [prefix, exact, regex])
    .filter((values) => values.some((value) => value !== ''));
  const headers = listHeaderConditions(route);
  return {
    pathKey: toCanonicalJson([paths.length === 0 ? [['/', '', '']] : paths, headers.some(isMethodHeader)]),
    headerCount: headers.filter((header) => !isMethodHeader(header)).length,
    parameterCount: conditions.filter(({ queryParameter }) => queryParameter !== undefined).length,
  };
};

/**
 * Returns true if the preview's copy of `route` would take requests away from `otherRoute`. That happens if
 * `otherRoute` outranks `route`, but not the copy, which has more header conditions.
 */
const wouldPreviewOverrideRoute = (
  otherRoute: HttpProxyRoute,
  route: HttpProxyRoute,
  addedHeaderCount: number,
): boolean => {
  const other = computeRoutePrecedence(otherRoute);
  const { pathKey, headerCount, parameterCount } = computeRoutePrecedence(route);
  const outranksRouteWithHeaders = (count: number): boolean =>
    other.headerCount > count || (other.headerCount === count && other.parameterCount > parameterCount);
  return (
    other.pathKey === pathKey &&
    outranksRouteWithHeaders(headerCount) &&
    !outranksRouteWithHeaders(headerCount + addedHeaderCount)
  );
};

/**
 * Reads a preview route of an HTTPProxy. The route lists both the preview Service and stable as backends, and routes to
 * whichever has a weight above 0.
 */
const readPreviewRoute = (
  route: HttpProxyRoute,
  index: number,
  service: string,
  previewService: string,
): PreviewRule => {
  const pointer = `/spec/routes/${index}`;
  const services = listRouteServices(route);
  const entries: { readonly name: string; readonly at: string; readonly weight: number }[] = [];
  for (const name of [previewService, service]) {
    const position = services.findIndex((backend) => backend.name === name && backend.mirror !== true);
    if (position >= 0)
      entries.push({ name, at: `${pointer}/services/${position}`, weight: services[position]?.weight ?? 0 });
  }
  return {
    service: entries.find(({ weight }) => weight > 0)?.name ?? '',
    identityPreconditions: entries.map(({ at, name }) => JsonPatch.test(`${at}/name`, name)),
    pointAtService: (targetService) =>
      entries.map(({ at, name }) => JsonPatch.add(`${at}/weight`, name === targetService ? 1 : 0)),
    removeOperations: [JsonPatch.remove(pointer)],
  };
};

/**
 * Preview routes are appended to the user's HTTPProxy, because a second HTTPProxy for the same host would make both
 * invalid. A route's position in the list does not matter: https://github.com/projectcontour/contour at v1.33.6
 * (internal/sorter/sorter.go, compareRoutesByMethodHeaderQueryParams).
 */
const previewRules: PreviewRulesAdapter = {
  // A header condition has no prefix, so both types use `regex` (internal/dag/conditions.go). The CRD before 1.26
  // lacks that field, and strict field validation then rejects the write.
  supportedPatternTypes: ['prefix', 'regex'],
  // Preview routes are added early and route to stable at first. Envoy may receive a route before the cluster that it
  // references, and returns 503 in the meantime (test/e2e/stack/README.md).
  isCreatedDisabled: true,
  addRules: (object, service, targetService, headerRouting) => {
    const routes = listHttpProxyRoutes(object);
    const stableRoutes = routes.flatMap((route) => {
      const entry = findActiveStableBackend(route, service);
      return entry === null ? [] : [{ route, entry }];
    });
    const headerConditions = buildPreviewMatchConditions(headerRouting);
    const header = headerRouting.kind === 'header' ? headerRouting.name : 'Cookie';
    const matchesOnRoutingHeader = ({ route }: { readonly route: HttpProxyRoute }): boolean =>
      listHeaderConditions(route).some(({ name }) => name?.toLowerCase() === header.toLowerCase());
    if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);
    if (stableRoutes.some(matchesOnRoutingHeader)) return problem(`its rules already match on the header ${header}`);
    const conflictIndex = routes.findIndex(
      (otherRoute) =>
        findActiveStableBackend(otherRoute, service) === null &&
        stableRoutes.some(({ route }) => wouldPreviewOverrideRoute(otherRoute, route, headerConditions.length)),
    );
    if (conflictIndex >= 0)
      return problem(
        `spec.routes[${conflictIndex}] has an overlapping path and would lose requests that match both rules`,
      );
    return ok(
      stableRoutes.map(({ route, entry }) =>
        JsonPatch.add('/spec/routes/-', buildPreviewRoute(route, entry, targetService, headerRouting)),
      ),
    );
  },
  findAddress: (object, service) => {
    const route = listHttpProxyRoutes(object).find((candidate) => findActiveStableBackend(candidate, service) !== null);
    const path = route?.conditions?.map(({ prefix, exact }) => prefix || exact).find(Boolean);
    return formatPublicAddress(getHttpProxySpec(object).virtualhost?.fqdn, path);
  },
  listRules: (object, service, preview, headerRouting) => {
    const rules: PreviewRule[] = [];
    for (const [index, route] of listHttpProxyRoutes(object).entries()) {
      if (isPreviewRoute(route, preview, headerRouting)) rules.push(readPreviewRoute(route, index, service, preview));
    }
    return rules;
  },
  listWrittenFields: () => ['spec.routes[]'],
};

const HTTP_PROXY = createRouteKind('projectcontour.io/v1', 'HTTPProxy', 'httpproxies');

/** An HTTPProxy can route only to Services in its own namespace. */
const createHttpProxyBackendParser =
  (namespace: string, serviceNames: ServiceNames) =>
  ({ name, port, protocol }: HttpProxyService): BackendDescription | null => {
    if (name === undefined) return null;
    return {
      role: classifyBackend({ name, namespace }, serviceNames),
      name,
      service: { name, namespace, port: port ?? null },
      pairKey: toCanonicalJson([port ?? null, protocol ?? null]),
      key: toCanonicalJson([name, port ?? null]),
      identityPointers: ['/name', '/port'],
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
    weightField: 'weight',
    getDefaultWeight: () => 0,
  });
  if (entries === null) return null;
  const backends = entries.filter(({ fields }: { readonly fields: HttpProxyService }) => fields.mirror !== true);
  const isEvenSplit = backends.every(({ weight }) => weight === 0);
  return isEvenSplit ? backends.map((backend) => ({ ...backend, weight: 1 })) : backends;
};

const INVALID_SERVICES_REASON = 'is not a list of services with integer weights';

const parseHttpProxyRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const { routes = [], tcpproxy } = getHttpProxySpec(object);
  if (!Array.isArray(routes)) return problem('spec.routes is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const routeRules: RouteRule[] = [];
  for (const [index, route] of listHttpProxyRoutes(object).entries()) {
    if (isPreviewRoute(route, findHeaderRouteService(serviceNames), serviceNames.preview?.headerRouting)) continue;
    const fieldPath = `spec.routes[${index}].services`;
    const services = isRecord(routes[index]) ? (route.services ?? []) : null;
    const backends = parseHttpProxyBackends(services, `/spec/routes/${index}/services`, namespace, serviceNames);
    if (backends === null) return problem(`${fieldPath} ${INVALID_SERVICES_REASON}`);
    const matchKey = toCanonicalJson(route.conditions ?? []);
    routeRules.push({ specField: 'routes', index, fieldPath, matchKey, backends, form: null });
  }
  if (!tcpproxy) return ok(routeRules);
  const text = 'spec.tcpproxy.services';
  const backends = parseHttpProxyBackends(tcpproxy.services ?? [], '/spec/tcpproxy/services', namespace, serviceNames);
  if (backends === null) return problem(`${text} ${INVALID_SERVICES_REASON}`);
  const index = routes.length;
  routeRules.push({ specField: 'tcpproxy', index, fieldPath: text, matchKey: 'tcpproxy', backends, form: null });
  return ok(routeRules);
};

const isTcpProxyRule = ({ specField }: RouteRule): boolean => specField === 'tcpproxy';

const findValidCondition = ({ object }: Pick<WeightedRoute, 'object'>): DetailedCondition | null =>
  findStatusCondition(object['status'], 'Valid');

/** Contour puts error details in the condition's `errors` list, in addition to its message. */
const formatConditionErrors = ({ message, errors = [] }: DetailedCondition): string =>
  truncateQuotedText([message, ...errors.map((error) => error.message)].filter(Boolean).join(': '));

const hasOnlyMissingServiceErrors = ({ errors = [] }: DetailedCondition): boolean =>
  errors.length > 0 && errors.every(({ reason }) => reason === 'ServiceUnresolvedReference');

/**
 * Contour's `Valid` condition includes the generation that it refers to, so it can confirm a weight (internal/status).
 */
const verifyHttpProxyStatus: NonNullable<RouteAdapter['readStatus']> = (route): Verification | null => {
  const validCondition = findValidCondition(route);
  const name = formatObjectRef(route.ref);
  if (
    validCondition === null ||
    (asCount(validCondition.observedGeneration) ?? 0) < (route.object.metadata.generation ?? 0)
  )
    return { kind: 'pending', waitingFor: `Contour to accept ${name}` };
  if (validCondition.status === 'True') return null;
  // A missing Service counts as pending instead of a rejection, because Contour still serves the rest of the HTTPProxy.
  if (hasOnlyMissingServiceErrors(validCondition))
    return {
      kind: 'pending',
      waitingFor: `Contour to resolve the Services of ${name} (${formatConditionErrors(validCondition)})`,
      areWeightsApplied: true,
    };
  return {
    kind: 'refused',
    code: 'route-not-accepted',
    reason: `Contour rejected ${name}: ${formatConditionErrors(validCondition)}`,
  };
};

const checkHttpProxyAccepted = (route: WeightedRoute, isRolloutStarted: boolean, report: ReportFinding): void => {
  const validCondition = findValidCondition(route);
  if (validCondition === null) {
    const text = ' has no status from Contour. Check that Contour is running and that the ingress class matches';
    report('route-not-accepted', aboutRoute(route, text));
    return;
  }
  if (validCondition.status === 'True' || (isRolloutStarted && hasOnlyMissingServiceErrors(validCondition))) return;
  report('route-not-accepted', aboutRoute(route, ` is not valid: ${formatConditionErrors(validCondition)}`));
};

const STICKY_STRATEGIES = ['Cookie', 'RequestHash'];

/**
 * Reports a load balancing strategy that pins users to a pod:
 * https://projectcontour.io/docs/1.33/config/request-routing/#load-balancing-strategy
 */
const checkSessionAffinity = (route: WeightedRoute, rule: RouteRule, report: ReportFinding): void => {
  const { routes, tcpproxy } = getHttpProxySpec(route.object);
  const strategy = (isTcpProxyRule(rule) ? tcpproxy : routes?.[rule.index])?.loadBalancerPolicy?.strategy;
  if (strategy === undefined || !STICKY_STRATEGIES.includes(strategy)) return;
  reportPodAffinity(route, `${rule.fieldPath}: loadBalancerPolicy ${strategy}`, report);
};

const listIncludedProxyNames = (object: KubeObject): readonly string[] => {
  const { includes = [], tcpproxy } = getHttpProxySpec(object);
  return [...includes, tcpproxy?.include, tcpproxy?.includes]
    .flatMap((include) => asString(include?.name) ?? [])
    .slice(0, 5);
};

const checkRouteDelegation = (route: WeightedRoute, report: ReportFinding): void => {
  const names = listIncludedProxyNames(route.object);
  if (names.length === 0) return;
  report('route-delegates', {
    ...aboutRoute(route, ' only includes other HTTPProxies and does not route to the Service itself'),
    advice: `Set \`route\` to the HTTPProxy that does: ${names.map((name) => `httpproxy/${name}`).join(', ')}.`,
  });
};

const checkHttpProxy: RouteCheck = (route, _serviceNames, isRolloutStarted, report) => {
  checkHttpProxyAccepted(route, isRolloutStarted, report);
  if (isRolloutStarted) return;

  const stableRules = route.rules.filter(hasStableBackend);
  for (const rule of stableRules) checkSessionAffinity(route, rule, report);
  if (stableRules.some(isTcpProxyRule)) reportSplitsConnections(route, report);
  if (stableRules.length === 0) checkRouteDelegation(route, report);
};

const insertCanaryBackend: RouteAdapter['insertCanaryBackend'] = (_rule, stable, { canary }, { canaryService }) => [
  insertAfterBackend(
    stable,
    cloneWith(expandServiceNamePlaceholder(stable.fields), { name: canaryService, weight: canary }),
  ),
];

const httpProxyAdapter: RouteAdapter = {
  kind: HTTP_PROXY,
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  allowsZeroWeight: true,
  missingWeightIsZero: true,
  parseRules: parseHttpProxyRules,
  ...createListWriters('name', ({ fieldPath }) => fieldPath),
  insertCanaryBackend,
  check: checkHttpProxy,
  readStatus: verifyHttpProxyStatus,
};

const contourWeightedRouter = createWeightedRouter({
  name: 'contour',
  title: 'Contour: HTTPProxy',
  dataPlanes: [CONTOUR_DATA_PLANE],
  adapters: [httpProxyAdapter],
  verificationLevel: 'V1',
  // In the end-to-end tests, Contour applies a new weight 10 ms after the patch. One second allows for Envoy proxies
  // that lag behind.
  settleMs: 1000,
  writtenFields: [
    '`spec.routes[].services[].weight` and `spec.tcpproxy.services[].weight`',
    'a canary entry in the same list',
  ],
});

/** The router for Contour, which sets weights in HTTPProxies. */
export const contourRouter: TrafficRouter = withPreviewRules(contourWeightedRouter, previewRules);
