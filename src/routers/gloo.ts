import { createFinding, type Finding } from '../findings/finding.ts';
import {
  buildAddOperation,
  buildRemoveOperation,
  buildTestOperation,
  type PatchOperation,
} from '../kube/objects/json-patch.ts';
import { formatObjectRef, type KubeObject } from '../kube/objects/objects.ts';
import { buildCohortCookiePattern } from '../model/cohort-text.ts';
import type { Cohort, Verification } from '../model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { asArray, asCount, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import { type Json, ok, problem, type Result } from '../util/units.ts';
import { buildPodAffinityFinding, createRouteFinding } from './base/findings.ts';
import { createRouteKind } from './base/kinds.ts';
import { findFirstStringField, formatPublicAddress, type PreviewRulesAdapter } from './base/preview/adapter.ts';
import { withPreviewRules } from './base/preview/inline-rules.ts';
import { truncateQuotedText } from './base/status.ts';
import type { Backend, RouteAdapter, ServiceNames, WeightedRoute } from './base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  buildBackendIdentityTests,
  buildInsertAfterOperation,
  buildRemoveBackendOperations,
  classifyBackendService,
  cloneJsonWithChanges,
  parseBackendList,
  parseRouteRules,
} from './base/weighted/entries.ts';
import { createWeightedRouter } from './base/weighted/router.ts';

/** Describes where a Gloo RouteTable or VirtualService keeps its list of routes. */
interface GlooKindLayout {
  readonly kind: SupportedRouteKind;
  /** The field names on the path from `spec` to the list of routes. */
  readonly path: readonly string[];
}

/** Returns the value of the field that holds the routes. The caller must check that it is a list. */
const getRoutesField = ({ path }: GlooKindLayout, object: KubeObject): unknown =>
  path.reduce<unknown>((value, member) => asRecord(value)[member], object['spec']) ?? [];

/**
 * A Gloo destination without a weight gets no traffic (projects/gloo/pkg/translator/route_config.go,
 * setWeightedClusters).
 */
const DESTINATION_LIST_FORMAT: BackendListFormat = { weight: 'weight', absent: () => 0 };

/** The Service that a Gloo destination references, with a function that points the destination at another Service. */
interface DestinationService {
  readonly service: string;
  readonly withService: (service: string) => Json;
  /** The JSON Pointers to the fields that name the Service, relative to the destination. */
  readonly identity: BackendDescription['identity'];
}

const PORT_NUMBER = /^[0-9]{1,5}$/;

/**
 * Resolves a destination to a Service in the rollout's namespace, or returns null. A destination names either the
 * Service itself or its discovered Upstream, such as `shop-checkout-80`
 * (projects/gloo/pkg/plugins/kubernetes/uds_convert.go).
 */
const resolveDestinationService = (
  destination: UnknownRecord,
  { namespace, service, canaryService }: ServiceNames,
): DestinationService | null => {
  const kube = asRecord(destination['kube']);
  const ref = asRecord(kube['ref']);
  const name = asString(ref['name']);
  if (name !== null) {
    const withService = (otherService: string) =>
      cloneJsonWithChanges(destination, {
        kube: cloneJsonWithChanges(kube, { ref: cloneJsonWithChanges(ref, { name: otherService }) }),
      });
    return ref['namespace'] === namespace ? { service: name, withService, identity: ['/kube/ref/name'] } : null;
  }
  const upstream = asRecord(destination['upstream']);
  const upstreamName = asString(upstream['name']) ?? '';
  for (const serviceName of [service, canaryService]) {
    const prefix = `${namespace}-${serviceName}-`;
    const port = upstreamName.slice(prefix.length);
    if (serviceName === null || !upstreamName.startsWith(prefix) || !PORT_NUMBER.test(port)) continue;
    const withService = (otherService: string) =>
      cloneJsonWithChanges(destination, {
        upstream: cloneJsonWithChanges(upstream, { name: `${namespace}-${otherService}-${port}` }),
      });
    return { service: serviceName, withService, identity: ['/upstream/name'] };
  }
  return null;
};

const createGlooDestinationParser =
  (serviceNames: ServiceNames, pointerPrefix: string) =>
  (destination: UnknownRecord): BackendDescription => {
    const destinationService = resolveDestinationService(destination, serviceNames);
    const upstream = asRecord(destination['upstream']);
    const { kube, upstream: _upstream, ...rest } = destination;
    return {
      role: classifyBackendService(
        destinationService === null ? null : { name: destinationService.service, namespace: serviceNames.namespace },
        serviceNames,
      ),
      name:
        destinationService?.service ??
        asString(upstream['name']) ??
        asString(asRecord(asRecord(kube)['ref'])['name']) ??
        '?',
      pair: toCanonicalJson([
        isRecord(kube) ? ['kube', asRecord(kube)['port'] ?? null] : ['upstream', upstream['namespace'] ?? null],
        /-([0-9]+)$/.exec(asString(upstream['name']) ?? '')?.[1] ?? null,
        rest,
      ]),
      key: toCanonicalJson(destination),
      identity: (destinationService?.identity ?? []).map((pointer) => `${pointerPrefix}${pointer}`),
    };
  };

/** The JSON Pointer to the destination within a `multi` entry. That destination has the same structure as `single`. */
const DESTINATION_FIELD_POINTER = '/destination';

/** Parses a route's `single` destination, which gets all traffic and has no weight field. */
const parseSingleDestination = (single: UnknownRecord, pointer: string, serviceNames: ServiceNames): Backend => {
  const { role, name, pair, key, identity: members } = createGlooDestinationParser(serviceNames, '')(single);
  const identity = buildBackendIdentityTests(single, pointer, members);
  const fields = { destination: single };
  return { role, name, pair, key, at: pointer, weightAt: `${pointer}/weight`, weight: 1, written: 1, identity, fields };
};

/**
 * Parses the backends of a route action. Returns an empty list if it has none of its own, and null if the format is
 * unknown.
 */
const parseRouteActionBackends = (
  action: UnknownRecord,
  pointer: string,
  serviceNames: ServiceNames,
): readonly Backend[] | null => {
  const { single, multi } = action;
  if (isRecord(single)) return [parseSingleDestination(single, `${pointer}/single`, serviceNames)];
  if (multi === undefined) return [];
  const describeEntry = (entry: UnknownRecord): BackendDescription =>
    createGlooDestinationParser(serviceNames, DESTINATION_FIELD_POINTER)(asRecord(entry['destination']));
  return parseBackendList(
    asRecord(multi)['destinations'],
    `${pointer}/multi/destinations`,
    describeEntry,
    DESTINATION_LIST_FORMAT,
  );
};

/**
 * Gloo's status states, indexed by the numbers that older versions write instead of these names (projects/gloo/api/v1,
 * Status.State).
 */
const STATUS_STATES: readonly string[] = ['Pending', 'Accepted', 'Rejected', 'Warning'];

/** Gloo truncates and hashes the name of a discovered Upstream that is longer than this (solo-kit, SanitizeNameV2). */
const MAX_UPSTREAM_NAME_LENGTH = 63;

interface GlooStatus {
  readonly state: string;
  readonly text: string;
}

/** Lists one status for each Gloo installation that reports on the route. These statuses have no generation. */
const listGlooStatuses = ({ object }: Pick<WeightedRoute, 'object'>): readonly GlooStatus[] =>
  Object.values(asRecord(asRecord(object['status'])['statuses'])).map((glooStatus) => {
    const { state, reason } = asRecord(glooStatus);
    const text = truncateQuotedText(asString(reason) ?? '');
    return { state: asString(state) ?? STATUS_STATES[asCount(state) ?? 0] ?? '?', text };
  });

const formatGlooStatus = (route: WeightedRoute, { state, text }: GlooStatus): string =>
  `Gloo ${state === 'Rejected' ? 'rejected' : 'reports a warning for'} ${formatObjectRef(route.ref)}: ${text}`;

/**
 * An existing Gloo warning also blocks the rollout, because it could not be distinguished from one caused by the
 * canary.
 */
const buildNotAcceptedFinding = (route: WeightedRoute, glooStatus: GlooStatus): Finding =>
  createFinding(
    'route-not-accepted',
    formatObjectRef(route.ref),
    formatGlooStatus(route, glooStatus),
    'Fix the problem that Gloo reports, then retry.',
  );

/** A Gloo warning counts as pending, because it usually means that discovery has not created an Upstream yet. */
const verifyGlooRouteStatus = (route: WeightedRoute): Verification | null => {
  const statuses = listGlooStatuses(route);
  const rejection = statuses.find(({ state }) => state === 'Rejected');
  const warning = statuses.find(({ state }) => state === 'Warning');
  if (rejection !== undefined)
    return { kind: 'refused', code: 'route-not-accepted', reason: formatGlooStatus(route, rejection) };
  return warning === undefined
    ? null
    : { kind: 'pending', waitingFor: `Gloo to accept ${formatObjectRef(route.ref)} (${warning.text})`, taken: true };
};

const endOfLifeFinding = createFinding(
  'router-end-of-life',
  'route',
  'Open source Gloo Gateway reaches end of life on 2026-12-31 and gets no fixes after that',
  'Move the route to the Gateway API with kgateway: docs/routers/gateway-api.md.',
);

const listActionUpstreamNames = (action: UnknownRecord): readonly string[] =>
  [
    action['single'],
    ...asArray(asRecord(action['multi'])['destinations']).map((entry) => asRecord(entry)['destination']),
  ]
    .map((destination) => asString(asRecord(asRecord(destination)['upstream'])['name']))
    .filter((name) => name !== null);

/**
 * Describes the routes that may reach stable indirectly, through a delegated RouteTable, an UpstreamGroup or an
 * Upstream. The rollout cannot split those in this object.
 */
const describeIndirectRoutes = (layout: GlooKindLayout, { object }: WeightedRoute): readonly string[] =>
  asArray(getRoutesField(layout, object)).flatMap((route, index) => {
    const { delegateAction, routeAction } = asRecord(route);
    const text = `spec.${layout.path.join('.')}[${index}]`;
    if (isRecord(delegateAction)) return [`${text} delegates to another RouteTable`];
    if (isRecord(asRecord(routeAction)['upstreamGroup'])) return [`${text} routes to an UpstreamGroup`];
    return listActionUpstreamNames(asRecord(routeAction)).map(
      (name) => `${text} routes to Upstream ${name.slice(0, MAX_UPSTREAM_NAME_LENGTH)}`,
    );
  });

const checkUpstreamNameLength = (route: WeightedRoute, serviceNames: ServiceNames): readonly Finding[] =>
  route.rules.flatMap(({ text, backends }) =>
    backends
      .filter(({ role }) => role === 'stable')
      .flatMap(({ fields }) => {
        const upstream = asRecord(asRecord(fields['destination'])['upstream']);
        const port = /-([0-9]+)$/.exec(asString(upstream['name']) ?? '')?.[1];
        const name = `${serviceNames.namespace}-${serviceNames.canaryService}-${port}`;
        if (port === undefined || name.length <= MAX_UPSTREAM_NAME_LENGTH) return [];
        const message = `: ${text} uses an Upstream. The discovered Upstream of Service ${serviceNames.canaryService} would get a truncated name that cannot be predicted`;
        const advice = 'Reference the Service directly with `kube: { ref: { name, namespace }, port }`.';
        return [createRouteFinding('gloo-upstream-name', route, message, advice)];
      }),
  );

const getRouteOptions = (layout: GlooKindLayout, { object }: WeightedRoute, index: number): UnknownRecord =>
  asRecord(asRecord(asArray(getRoutesField(layout, object))[index])['options']);

/** Checks the `lbHash` and `subset` settings, which do not work as expected once the canary is a second destination. */
const checkAffinityAndSubsets = (layout: GlooKindLayout, route: WeightedRoute): readonly Finding[] =>
  route.rules.flatMap(({ index, text, backends }) => {
    const stables = backends.filter(({ role }) => role === 'stable');
    const subset = stables.find(({ fields }) => isRecord(asRecord(fields['destination'])['subset']));
    return [
      ...(stables.length > 0 && isRecord(getRouteOptions(layout, route, index)['lbHash'])
        ? [buildPodAffinityFinding(route, `${text}.options.lbHash`)]
        : []),
      // Gloo rejects a route whose subset is not defined by its Upstream (translator/route_config.go,
      // checkThatSubsetMatchesUpstream).
      ...(subset === undefined
        ? []
        : [
            createRouteFinding(
              'gloo-subset',
              route,
              `: ${text} routes to a subset of the Service. The canary's Upstream has subsets only if Service annotations define them`,
              'Route to the whole Service. The canary gets its own Service.',
            ),
          ]),
    ];
  });

const createGlooRouteChecker =
  (layout: GlooKindLayout): NonNullable<RouteAdapter['check']> =>
  (route, serviceNames, isRolloutStarted) => {
    const problemStatus = listGlooStatuses(route).find(
      ({ state }) => state === 'Rejected' || (state === 'Warning' && !isRolloutStarted),
    );
    const statusFindings = problemStatus === undefined ? [] : [buildNotAcceptedFinding(route, problemStatus)];
    if (isRolloutStarted) return statusFindings;
    const routesToStable = route.rules.some(({ backends }) => backends.some(({ role }) => role === 'stable'));
    const indirectRoutes = routesToStable ? [] : describeIndirectRoutes(layout, route).slice(0, 3);
    const advice = `Set \`route\` to the RouteTable that routes directly to Service ${serviceNames.service}. UpstreamGroups and static Upstreams are not supported; use \`kube\` destinations.`;
    return [
      endOfLifeFinding,
      ...statusFindings,
      ...checkUpstreamNameLength(route, serviceNames),
      ...checkAffinityAndSubsets(layout, route),
      ...indirectRoutes.map((text) => createRouteFinding('gloo-indirect-destination', route, `: ${text}`, advice)),
    ];
  };

/**
 * The name prefix of preview routes. The Service's name follows it, because several rollouts can share a route object.
 */
const PREVIEW_ROUTE_PREFIX = 'canary-rollout-preview-';

const isPreviewRoute = (route: unknown): boolean =>
  asString(asRecord(route)['name'])?.startsWith(PREVIEW_ROUTE_PREFIX) === true;

/** The JSON Pointer to the only destination of a preview route. */
const PREVIEW_DESTINATION_POINTER = `/routeAction/multi/destinations/0${DESTINATION_FIELD_POINTER}`;

const buildCohortHeaderMatcher = (cohort: Cohort): UnknownRecord =>
  cohort.kind === 'header'
    ? { name: cohort.name, value: cohort.value }
    : { name: 'Cookie', value: buildCohortCookiePattern(cohort), regex: true };

interface PreviewServices {
  readonly namespace: string;
  readonly service: string;
  readonly to: string;
}

/**
 * Points a destination at the preview Service, and drops its subset, which belongs to stable's Upstream. Returns null
 * if the destination is for neither of the two Services.
 */
const pointDestinationAtPreview = (destination: UnknownRecord, { namespace, service, to }: PreviewServices): Json => {
  const { subset: _subset, ...withoutSubset } = destination;
  return (
    resolveDestinationService(withoutSubset, { namespace, service, canaryService: to, companions: [] })?.withService(
      to,
    ) ?? null
  );
};

/** Finds the route's destination that sends traffic to stable. Returns null if there is none. */
const findActiveStableDestination = (
  route: UnknownRecord,
  { namespace, service }: Omit<PreviewServices, 'to'>,
): UnknownRecord | null => {
  const { single, multi } = asRecord(route['routeAction']);
  const entries = isRecord(single)
    ? [{ destination: single, weight: 1 }]
    : asArray(asRecord(multi)['destinations']).map(asRecord);
  const serviceNames = { namespace, service, canaryService: null, companions: [] };
  const isActiveStableEntry = (entry: UnknownRecord): boolean =>
    Number(entry['weight'] ?? 0) > 0 &&
    resolveDestinationService(asRecord(entry['destination']), serviceNames)?.service === service;
  return entries.find(isActiveStableEntry) ?? null;
};

const hasPredictableUpstreamName = (destination: unknown): boolean =>
  (asString(asRecord(asRecord(destination)['upstream'])['name']) ?? '').length <= MAX_UPSTREAM_NAME_LENGTH;

/** Reads the Service that a preview route currently references. */
const readPreviewRouteService = (
  route: UnknownRecord,
  namespace: string,
): ReturnType<typeof resolveDestinationService> => {
  const [entry] = asArray(asRecord(asRecord(route['routeAction'])['multi'])['destinations']);
  const destination = asRecord(asRecord(entry)['destination']);
  const upstreamName = asString(asRecord(destination['upstream'])['name']) ?? '';
  const service = upstreamName.slice(namespace.length + 1).replace(/-\d+$/, '');
  return resolveDestinationService(destination, { namespace, service, canaryService: null, companions: [] });
};

/**
 * Builds the preview copy of a route. A Gloo route without matchers has the prefix `/`
 * (projects/gateway/pkg/defaults/matchers.go).
 */
const buildPreviewRoute = (
  route: UnknownRecord,
  entry: UnknownRecord,
  names: PreviewServices,
  cohort: Cohort,
): Json => {
  const matchers = asArray(route['matchers']).map(asRecord);
  const destination = pointDestinationAtPreview(asRecord(entry['destination']), names);
  return cloneJsonWithChanges({
    ...route,
    name: `${PREVIEW_ROUTE_PREFIX}${names.service}`,
    matchers: (matchers.length === 0 ? [{ prefix: '/' }] : matchers).map((matcher) => ({
      ...matcher,
      headers: [...asArray(matcher['headers']), buildCohortHeaderMatcher(cohort)],
    })),
    routeAction: { multi: { destinations: [{ ...entry, destination, weight: 1 }] } },
  });
};

const hasHeaderMatcher = (route: UnknownRecord, name: unknown): boolean =>
  asArray(route['matchers'])
    .flatMap((matcher) => asArray(asRecord(matcher)['headers']))
    .some((header) => asString(asRecord(header)['name'])?.toLowerCase() === String(name).toLowerCase());

/**
 * Each preview route is inserted ahead of the route that it copies, because Gloo uses the first match. When Gloo merges
 * several RouteTables, it sorts only by path and method. https://github.com/solo-io/gloo at v1.22.1
 * (projects/gateway/pkg/translator/converter.go, visit; projects/gloo/pkg/utils/sort_routes.go)
 */
const createPreviewRulesAdapter = (layouts: readonly GlooKindLayout[]): PreviewRulesAdapter => {
  const locateRouteList = (
    object: KubeObject,
  ): { readonly path: readonly string[]; readonly routes: readonly UnknownRecord[] } => {
    const layout = layouts.find(({ kind }) => kind.kind === object.kind);
    return layout === undefined
      ? { path: [], routes: [] }
      : { path: ['spec', ...layout.path], routes: asArray(getRoutesField(layout, object)).map(asRecord) };
  };
  const buildInsertPreviewOperations = (
    object: KubeObject,
    names: PreviewServices,
    cohort: Cohort,
  ): Result<readonly PatchOperation[], string> => {
    const { path, routes } = locateRouteList(object);
    const stableRoutes = routes.flatMap((route, index) => {
      const entry = isPreviewRoute(route) ? null : findActiveStableDestination(route, names);
      return entry === null ? [] : [{ route, index, entry }];
    });
    const { name } = buildCohortHeaderMatcher(cohort);
    if (stableRoutes.length === 0) return problem(`no rule routes to Service ${names.service}`);
    if (stableRoutes.some(({ route }) => hasHeaderMatcher(route, name)))
      return problem(`its rules already match on the header ${name}`);
    if (
      !stableRoutes.every(({ entry }) =>
        hasPredictableUpstreamName(pointDestinationAtPreview(asRecord(entry['destination']), names)),
      )
    )
      return problem(
        'it uses an Upstream, and the preview Upstream would get a truncated name that cannot be predicted',
      );
    // Routes are inserted starting from the last, so that no index moves before it is used.
    return ok(
      [...stableRoutes]
        .reverse()
        .map(({ route, index, entry }) =>
          buildAddOperation(`/${path.join('/')}/${index}`, buildPreviewRoute(route, entry, names, cohort)),
        ),
    );
  };
  return {
    open: (object, service, targetService, cohort) =>
      buildInsertPreviewOperations(
        object,
        { namespace: object.metadata.namespace ?? '', service, to: targetService },
        cohort,
      ),
    address: (object, service) => {
      const { domains } = asRecord(asRecord(object['spec'])['virtualHost']);
      const names = { namespace: object.metadata.namespace ?? '', service };
      const route = locateRouteList(object).routes.find(
        (candidate) => !isPreviewRoute(candidate) && findActiveStableDestination(candidate, names) !== null,
      );
      const matcher = asRecord(asArray(route?.['matchers'])[0]);
      return formatPublicAddress(asArray(domains)[0], findFirstStringField(matcher, 'prefix', 'exact'));
    },
    rules: (object, service) => {
      const { path, routes } = locateRouteList(object);
      return routes.flatMap((route, index) => {
        if (route['name'] !== `${PREVIEW_ROUTE_PREFIX}${service}`) return [];
        const pointer = `/${path.join('/')}/${index}`;
        const currentService = readPreviewRouteService(route, object.metadata.namespace ?? '');
        return [
          {
            service: currentService?.service ?? '',
            identity: [buildTestOperation(`${pointer}/name`, `${PREVIEW_ROUTE_PREFIX}${service}`)],
            point: (targetService) =>
              currentService === null
                ? []
                : [
                    buildAddOperation(
                      `${pointer}${PREVIEW_DESTINATION_POINTER}`,
                      currentService.withService(targetService),
                    ),
                  ],
            remove: [buildRemoveOperation(pointer)],
          },
        ];
      });
    },
    fields: (object, service) => [`${locateRouteList(object).path.join('.')}[${PREVIEW_ROUTE_PREFIX}${service}]`],
  };
};

const createGlooRulesParser =
  (layout: GlooKindLayout): RouteAdapter['rules'] =>
  (object, serviceNames) => {
    const listPath = ['spec', ...layout.path];
    const routes = getRoutesField(layout, object);
    if (!Array.isArray(routes)) return problem(`${listPath.join('.')} is not a list`);
    return parseRouteRules(routes, (route, index) => {
      if (isPreviewRoute(route)) return null;
      const text = `${listPath.join('.')}[${index}]`;
      const { routeAction, matchers, name } = asRecord(route);
      const action = asRecord(routeAction);
      const backends = parseRouteActionBackends(action, `/${listPath.join('/')}/${index}/routeAction`, serviceNames);
      if (backends === null)
        return `${text}.routeAction.multi.destinations is not a list of destinations with integer weights`;
      const form = isRecord(action['single']) ? 'single' : null;
      return { index, text, signature: toCanonicalJson([name, matchers]), backends, form };
    });
  };

const buildWeightedDestination = (destination: Json, weight: number): Json => ({ destination, weight });

/** Adds the canary destination to `multi`. A route with a `single` destination is converted to `multi`. */
const insertCanaryDestination: RouteAdapter['insert'] = (rule, stable, weights, serviceNames) => {
  const destination = asRecord(stable.fields['destination']);
  const canaryDestination =
    resolveDestinationService(destination, serviceNames)?.withService(serviceNames.canaryService ?? '') ?? {};
  if (rule.form === null)
    return [
      buildInsertAfterOperation(
        stable,
        cloneJsonWithChanges(stable.fields, { destination: canaryDestination, weight: weights.canary }),
      ),
    ];
  const actionPointer = stable.at.slice(0, stable.at.lastIndexOf('/'));
  const destinations = [
    buildWeightedDestination(cloneJsonWithChanges(destination), weights.stable),
    buildWeightedDestination(canaryDestination, weights.canary),
  ];
  return [buildRemoveOperation(stable.at), buildAddOperation(`${actionPointer}/multi`, { destinations })];
};

/**
 * Converts `multi` back to `single`. If a destination or options were added during the rollout, the list stays, and
 * stable gets the canary's weight.
 */
const restoreSingleDestination: NonNullable<RouteAdapter['restoreForm']> = ({ backends }) => {
  const canaries = backends.filter(({ role }) => role === 'canary');
  const [stable, ...others] = backends.filter(({ role }) => role !== 'canary');
  if (stable?.role === 'stable' && others.length === 0 && stable.fields['options'] === undefined) {
    const actionPointer = stable.at.slice(0, stable.at.indexOf('/multi/'));
    return [
      buildRemoveOperation(`${actionPointer}/multi`),
      buildAddOperation(`${actionPointer}/single`, cloneJsonWithChanges(asRecord(stable.fields['destination']))),
    ];
  }
  const [first] = backends.filter(({ role }) => role === 'stable');
  if (first === undefined) return null;
  const combinedWeight = canaries.reduce((sum, { weight }) => sum + weight, first.weight);
  return [
    ...(combinedWeight === first.weight ? [] : [buildAddOperation(first.weightAt, combinedWeight)]),
    ...[...canaries].reverse().map(({ at }) => buildRemoveOperation(at)),
  ];
};

const pointDestinationAtStable: RouteAdapter['rename'] = ({ at, fields }, serviceNames) => {
  const stableDestination =
    serviceNames.service === null
      ? null
      : resolveDestinationService(asRecord(fields['destination']), serviceNames)?.withService(serviceNames.service);
  return stableDestination == null ? [] : [buildAddOperation(`${at}${DESTINATION_FIELD_POINTER}`, stableDestination)];
};

/**
 * Gloo's WeightedDestination.weight is a uint32. A route whose weights are all 0 breaks the listener:
 * https://docs.solo.io/gloo-edge/latest/reference/api/
 */
const createGlooRouteAdapter = (layout: GlooKindLayout): RouteAdapter => ({
  kind: layout.kind,
  // Envoy rejects a route whose weights add up to more than 4294967295. Dozens of weights at this limit stay below
  // that.
  limits: { relative: { largest: 100_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: createGlooRulesParser(layout),
  insert: insertCanaryDestination,
  insertSetsStableWeight: ({ form }) => form !== null,
  remove: buildRemoveBackendOperations,
  restoreForm: restoreSingleDestination,
  rename: pointDestinationAtStable,
  check: createGlooRouteChecker(layout),
  status: verifyGlooRouteStatus,
  fields: ({ text, form }, { service, canaryService }, isScaled) => {
    if (form !== null) return [`${text}.routeAction.single`, `${text}.routeAction.multi`];
    const list = `${text}.routeAction.multi.destinations`;
    return [`${list}[${canaryService}]`, isScaled ? `${list}[].weight` : `${list}[${service}].weight`];
  },
});

const API_VERSION = 'gateway.solo.io/v1';
const KIND_LAYOUTS: readonly GlooKindLayout[] = [
  { kind: createRouteKind(API_VERSION, 'RouteTable', 'routetables'), path: ['routes'] },
  {
    kind: createRouteKind(API_VERSION, 'VirtualService', 'virtualservices', [
      'gloovirtualservice',
      'gloovirtualservices',
    ]),
    path: ['virtualHost', 'routes'],
  },
];

const glooWeightedRouter = createWeightedRouter({
  name: 'gloo',
  title: 'Gloo Edge: RouteTable and VirtualService of gateway.solo.io',
  adapters: KIND_LAYOUTS.map(createGlooRouteAdapter),
  // Gloo's status has no generation, so `Accepted` may refer to the previous version of the route.
  rung: 'V0',
  settleMs: 10_000,
  writes: [
    '`routeAction.multi.destinations[].weight`',
    'an entry of `routeAction.multi.destinations` for the canary; `multi` in place of `single`, and back',
  ],
});

/** The router for Gloo Edge, which sets destination weights in RouteTables and VirtualServices. */
export const glooRouter: TrafficRouter = withPreviewRules(glooWeightedRouter, createPreviewRulesAdapter(KIND_LAYOUTS));
