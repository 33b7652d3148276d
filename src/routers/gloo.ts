import { type Finding, finding } from '../findings/finding.ts';
import { addAt, type Operation, removeAt, testOf } from '../kube/objects/json-patch.ts';
import { type KubeObject, refText } from '../kube/objects/objects.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { cookiePattern } from '../rollout/model/cohort-text.ts';
import type { Cohort, Verification } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem, type Result } from '../util/units.ts';
import { routeFinding, stickyFinding } from './base/findings.ts';
import { routeKind } from './base/kinds.ts';
import { firstText, type PreviewRules, publicAddress } from './base/preview/dialect.ts';
import { withPreviewRules } from './base/preview/inline-rules.ts';
import { shortened } from './base/status.ts';
import type { Backend, Dialect, Route, Sides } from './base/weighted/dialect.ts';
import {
  addAfter,
  copyOf,
  type Described,
  identityTests,
  type Listing,
  readEntries,
  readRules,
  removeEntry,
  roleOf,
} from './base/weighted/entries.ts';
import { weightedRouter } from './base/weighted/router.ts';

/** Describes where a Gloo RouteTable or VirtualService keeps its list of routes. */
interface GlooKindLayout {
  readonly kind: RouteKind;
  /** The field names on the path from `spec` to the list of routes. */
  readonly path: readonly string[];
}

/** Returns the value of the field that holds the routes. The caller must check that it is a list. */
const getRoutesField = ({ path }: GlooKindLayout, object: KubeObject): unknown =>
  path.reduce<unknown>((value, member) => fieldsOf(value)[member], object['spec']) ?? [];

/**
 * A Gloo destination without a weight gets no traffic (projects/gloo/pkg/translator/route_config.go,
 * setWeightedClusters).
 */
const DESTINATION_LIST_FORMAT: Listing = { weight: 'weight', absent: () => 0 };

/** The Service that a Gloo destination references, with a function that points the destination at another Service. */
interface DestinationService {
  readonly service: string;
  readonly renamed: (service: string) => Json;
  /** The JSON Pointers to the fields that name the Service, relative to the destination. */
  readonly identity: Described['identity'];
}

const PORT_NUMBER = /^[0-9]{1,5}$/;

/**
 * Resolves a destination to a Service in the rollout's namespace, or returns null. A destination names either the
 * Service itself or its discovered Upstream, such as `shop-checkout-80`
 * (projects/gloo/pkg/plugins/kubernetes/uds_convert.go).
 */
const resolveDestinationService = (
  destination: Fields,
  { namespace, service, canaryService }: Sides,
): DestinationService | null => {
  const kube = fieldsOf(destination['kube']);
  const ref = fieldsOf(kube['ref']);
  const name = textOf(ref['name']);
  if (name !== null) {
    const withService = (otherService: string) =>
      copyOf(destination, { kube: copyOf(kube, { ref: copyOf(ref, { name: otherService }) }) });
    return ref['namespace'] === namespace
      ? { service: name, renamed: withService, identity: ['/kube/ref/name'] }
      : null;
  }
  const upstream = fieldsOf(destination['upstream']);
  const upstreamName = textOf(upstream['name']) ?? '';
  for (const serviceName of [service, canaryService]) {
    const prefix = `${namespace}-${serviceName}-`;
    const port = upstreamName.slice(prefix.length);
    if (serviceName === null || !upstreamName.startsWith(prefix) || !PORT_NUMBER.test(port)) continue;
    const withService = (otherService: string) =>
      copyOf(destination, { upstream: copyOf(upstream, { name: `${namespace}-${otherService}-${port}` }) });
    return { service: serviceName, renamed: withService, identity: ['/upstream/name'] };
  }
  return null;
};

const createGlooDestinationParser =
  (serviceNames: Sides, pointerPrefix: string) =>
  (destination: Fields): Described => {
    const destinationService = resolveDestinationService(destination, serviceNames);
    const upstream = fieldsOf(destination['upstream']);
    const { kube, upstream: _upstream, ...rest } = destination;
    return {
      role: roleOf(
        destinationService === null ? null : { name: destinationService.service, namespace: serviceNames.namespace },
        serviceNames,
      ),
      name:
        destinationService?.service ??
        textOf(upstream['name']) ??
        textOf(fieldsOf(fieldsOf(kube)['ref'])['name']) ??
        '?',
      pair: canonical([
        isFields(kube) ? ['kube', fieldsOf(kube)['port'] ?? null] : ['upstream', upstream['namespace'] ?? null],
        /-([0-9]+)$/.exec(textOf(upstream['name']) ?? '')?.[1] ?? null,
        rest,
      ]),
      key: canonical(destination),
      identity: (destinationService?.identity ?? []).map((pointer) => `${pointerPrefix}${pointer}`),
    };
  };

/** The JSON Pointer to the destination within a `multi` entry. That destination has the same structure as `single`. */
const DESTINATION_FIELD_POINTER = '/destination';

/** Parses a route's `single` destination, which gets all traffic and has no weight field. */
const parseSingleDestination = (single: Fields, pointer: string, serviceNames: Sides): Backend => {
  const { role, name, pair, key, identity: members } = createGlooDestinationParser(serviceNames, '')(single);
  const identity = identityTests(single, pointer, members);
  const fields = { destination: single };
  return { role, name, pair, key, at: pointer, weightAt: `${pointer}/weight`, weight: 1, written: 1, identity, fields };
};

/**
 * Parses the backends of a route action. Returns an empty list if it has none of its own, and null if the format is
 * unknown.
 */
const parseRouteActionBackends = (action: Fields, pointer: string, serviceNames: Sides): readonly Backend[] | null => {
  const { single, multi } = action;
  if (isFields(single)) return [parseSingleDestination(single, `${pointer}/single`, serviceNames)];
  if (multi === undefined) return [];
  const describeEntry = (entry: Fields): Described =>
    createGlooDestinationParser(serviceNames, DESTINATION_FIELD_POINTER)(fieldsOf(entry['destination']));
  return readEntries(
    fieldsOf(multi)['destinations'],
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
const listGlooStatuses = ({ object }: Pick<Route, 'object'>): readonly GlooStatus[] =>
  Object.values(fieldsOf(fieldsOf(object['status'])['statuses'])).map((glooStatus) => {
    const { state, reason } = fieldsOf(glooStatus);
    const text = shortened(textOf(reason) ?? '');
    return { state: textOf(state) ?? STATUS_STATES[countOf(state) ?? 0] ?? '?', text };
  });

const formatGlooStatus = (route: Route, { state, text }: GlooStatus): string =>
  `Gloo ${state === 'Rejected' ? 'rejected' : 'reports a warning for'} ${refText(route.ref)}: ${text}`;

/**
 * An existing Gloo warning also blocks the rollout, because it could not be distinguished from one caused by the
 * canary.
 */
const buildNotAcceptedFinding = (route: Route, glooStatus: GlooStatus): Finding =>
  finding(
    'route-not-accepted',
    refText(route.ref),
    formatGlooStatus(route, glooStatus),
    'Fix the problem that Gloo reports, then retry.',
  );

/** A Gloo warning counts as pending, because it usually means that discovery has not created an Upstream yet. */
const verifyGlooRouteStatus = (route: Route): Verification | null => {
  const statuses = listGlooStatuses(route);
  const rejection = statuses.find(({ state }) => state === 'Rejected');
  const warning = statuses.find(({ state }) => state === 'Warning');
  if (rejection !== undefined)
    return { kind: 'refused', code: 'route-not-accepted', reason: formatGlooStatus(route, rejection) };
  return warning === undefined
    ? null
    : { kind: 'pending', waitingFor: `Gloo to accept ${refText(route.ref)} (${warning.text})`, taken: true };
};

const endOfLifeFinding = finding(
  'router-end-of-life',
  'route',
  'Open source Gloo Gateway reaches end of life on 2026-12-31 and gets no fixes after that',
  'Move the route to the Gateway API with kgateway: docs/routers/gateway-api.md.',
);

const listActionUpstreamNames = (action: Fields): readonly string[] =>
  [
    action['single'],
    ...listOf(fieldsOf(action['multi'])['destinations']).map((entry) => fieldsOf(entry)['destination']),
  ]
    .map((destination) => textOf(fieldsOf(fieldsOf(destination)['upstream'])['name']))
    .filter((name) => name !== null);

/**
 * Describes the routes that may reach stable indirectly, through a delegated RouteTable, an UpstreamGroup or an
 * Upstream. The rollout cannot split those in this object.
 */
const describeIndirectRoutes = (layout: GlooKindLayout, { object }: Route): readonly string[] =>
  listOf(getRoutesField(layout, object)).flatMap((route, index) => {
    const { delegateAction, routeAction } = fieldsOf(route);
    const text = `spec.${layout.path.join('.')}[${index}]`;
    if (isFields(delegateAction)) return [`${text} delegates to another RouteTable`];
    if (isFields(fieldsOf(routeAction)['upstreamGroup'])) return [`${text} routes to an UpstreamGroup`];
    return listActionUpstreamNames(fieldsOf(routeAction)).map(
      (name) => `${text} routes to Upstream ${name.slice(0, MAX_UPSTREAM_NAME_LENGTH)}`,
    );
  });

const checkUpstreamNameLength = (route: Route, serviceNames: Sides): readonly Finding[] =>
  route.rules.flatMap(({ text, backends }) =>
    backends
      .filter(({ role }) => role === 'stable')
      .flatMap(({ fields }) => {
        const upstream = fieldsOf(fieldsOf(fields['destination'])['upstream']);
        const port = /-([0-9]+)$/.exec(textOf(upstream['name']) ?? '')?.[1];
        const name = `${serviceNames.namespace}-${serviceNames.canaryService}-${port}`;
        if (port === undefined || name.length <= MAX_UPSTREAM_NAME_LENGTH) return [];
        const message = `: ${text} uses an Upstream. The discovered Upstream of Service ${serviceNames.canaryService} would get a truncated name that cannot be predicted`;
        const advice = 'Reference the Service directly with `kube: { ref: { name, namespace }, port }`.';
        return [routeFinding('gloo-upstream-name', route, message, advice)];
      }),
  );

const getRouteOptions = (layout: GlooKindLayout, { object }: Route, index: number): Fields =>
  fieldsOf(fieldsOf(listOf(getRoutesField(layout, object))[index])['options']);

/** Checks the `lbHash` and `subset` settings, which do not work as expected once the canary is a second destination. */
const checkAffinityAndSubsets = (layout: GlooKindLayout, route: Route): readonly Finding[] =>
  route.rules.flatMap(({ index, text, backends }) => {
    const stables = backends.filter(({ role }) => role === 'stable');
    const subset = stables.find(({ fields }) => isFields(fieldsOf(fields['destination'])['subset']));
    return [
      ...(stables.length > 0 && isFields(getRouteOptions(layout, route, index)['lbHash'])
        ? [stickyFinding(route, `${text}.options.lbHash`)]
        : []),
      // Gloo rejects a route whose subset is not defined by its Upstream (translator/route_config.go,
      // checkThatSubsetMatchesUpstream).
      ...(subset === undefined
        ? []
        : [
            routeFinding(
              'gloo-subset',
              route,
              `: ${text} routes to a subset of the Service. The canary's Upstream has subsets only if Service annotations define them`,
              'Route to the whole Service. The canary gets its own Service.',
            ),
          ]),
    ];
  });

const createGlooRouteChecker =
  (layout: GlooKindLayout): NonNullable<Dialect['check']> =>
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
      ...indirectRoutes.map((text) => routeFinding('gloo-indirect-destination', route, `: ${text}`, advice)),
    ];
  };

/**
 * The name prefix of preview routes. The Service's name follows it, because several rollouts can share a route object.
 */
const PREVIEW_ROUTE_PREFIX = 'canary-rollout-preview-';

const isPreviewRoute = (route: unknown): boolean =>
  textOf(fieldsOf(route)['name'])?.startsWith(PREVIEW_ROUTE_PREFIX) === true;

/** The JSON Pointer to the only destination of a preview route. */
const PREVIEW_DESTINATION_POINTER = `/routeAction/multi/destinations/0${DESTINATION_FIELD_POINTER}`;

const buildCohortHeaderMatcher = (cohort: Cohort): Fields =>
  cohort.kind === 'header'
    ? { name: cohort.name, value: cohort.value }
    : { name: 'Cookie', value: cookiePattern(cohort), regex: true };

interface PreviewServices {
  readonly namespace: string;
  readonly service: string;
  readonly to: string;
}

/**
 * Points a destination at the preview Service, and drops its subset, which belongs to stable's Upstream. Returns null
 * if the destination is for neither of the two Services.
 */
const pointDestinationAtPreview = (destination: Fields, { namespace, service, to }: PreviewServices): Json => {
  const { subset: _subset, ...withoutSubset } = destination;
  return (
    resolveDestinationService(withoutSubset, { namespace, service, canaryService: to, companions: [] })?.renamed(to) ??
    null
  );
};

/** Finds the route's destination that sends traffic to stable. Returns null if there is none. */
const findActiveStableDestination = (
  route: Fields,
  { namespace, service }: Omit<PreviewServices, 'to'>,
): Fields | null => {
  const { single, multi } = fieldsOf(route['routeAction']);
  const entries = isFields(single)
    ? [{ destination: single, weight: 1 }]
    : listOf(fieldsOf(multi)['destinations']).map(fieldsOf);
  const serviceNames = { namespace, service, canaryService: null, companions: [] };
  const isActiveStableEntry = (entry: Fields): boolean =>
    Number(entry['weight'] ?? 0) > 0 &&
    resolveDestinationService(fieldsOf(entry['destination']), serviceNames)?.service === service;
  return entries.find(isActiveStableEntry) ?? null;
};

const hasPredictableUpstreamName = (destination: unknown): boolean =>
  (textOf(fieldsOf(fieldsOf(destination)['upstream'])['name']) ?? '').length <= MAX_UPSTREAM_NAME_LENGTH;

/** Reads the Service that a preview route currently references. */
const readPreviewRouteService = (route: Fields, namespace: string): ReturnType<typeof resolveDestinationService> => {
  const [entry] = listOf(fieldsOf(fieldsOf(route['routeAction'])['multi'])['destinations']);
  const destination = fieldsOf(fieldsOf(entry)['destination']);
  const upstreamName = textOf(fieldsOf(destination['upstream'])['name']) ?? '';
  const service = upstreamName.slice(namespace.length + 1).replace(/-\d+$/, '');
  return resolveDestinationService(destination, { namespace, service, canaryService: null, companions: [] });
};

/**
 * Builds the preview copy of a route. A Gloo route without matchers has the prefix `/`
 * (projects/gateway/pkg/defaults/matchers.go).
 */
const buildPreviewRoute = (route: Fields, entry: Fields, names: PreviewServices, cohort: Cohort): Json => {
  const matchers = listOf(route['matchers']).map(fieldsOf);
  const destination = pointDestinationAtPreview(fieldsOf(entry['destination']), names);
  return copyOf({
    ...route,
    name: `${PREVIEW_ROUTE_PREFIX}${names.service}`,
    matchers: (matchers.length === 0 ? [{ prefix: '/' }] : matchers).map((matcher) => ({
      ...matcher,
      headers: [...listOf(matcher['headers']), buildCohortHeaderMatcher(cohort)],
    })),
    routeAction: { multi: { destinations: [{ ...entry, destination, weight: 1 }] } },
  });
};

const hasHeaderMatcher = (route: Fields, name: unknown): boolean =>
  listOf(route['matchers'])
    .flatMap((matcher) => listOf(fieldsOf(matcher)['headers']))
    .some((header) => textOf(fieldsOf(header)['name'])?.toLowerCase() === String(name).toLowerCase());

/**
 * Each preview route is inserted ahead of the route that it copies, because Gloo uses the first match. When Gloo merges
 * several RouteTables, it sorts only by path and method. https://github.com/solo-io/gloo at v1.22.1
 * (projects/gateway/pkg/translator/converter.go, visit; projects/gloo/pkg/utils/sort_routes.go)
 */
const createPreviewRulesAdapter = (layouts: readonly GlooKindLayout[]): PreviewRules => {
  const locateRouteList = (
    object: KubeObject,
  ): { readonly path: readonly string[]; readonly routes: readonly Fields[] } => {
    const layout = layouts.find(({ kind }) => kind.kind === object.kind);
    return layout === undefined
      ? { path: [], routes: [] }
      : { path: ['spec', ...layout.path], routes: listOf(getRoutesField(layout, object)).map(fieldsOf) };
  };
  const buildInsertPreviewOperations = (
    object: KubeObject,
    names: PreviewServices,
    cohort: Cohort,
  ): Result<readonly Operation[], string> => {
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
        hasPredictableUpstreamName(pointDestinationAtPreview(fieldsOf(entry['destination']), names)),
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
          addAt(`/${path.join('/')}/${index}`, buildPreviewRoute(route, entry, names, cohort)),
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
      const { domains } = fieldsOf(fieldsOf(object['spec'])['virtualHost']);
      const names = { namespace: object.metadata.namespace ?? '', service };
      const route = locateRouteList(object).routes.find(
        (candidate) => !isPreviewRoute(candidate) && findActiveStableDestination(candidate, names) !== null,
      );
      const matcher = fieldsOf(listOf(route?.['matchers'])[0]);
      return publicAddress(listOf(domains)[0], firstText(matcher, 'prefix', 'exact'));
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
            identity: [testOf(`${pointer}/name`, `${PREVIEW_ROUTE_PREFIX}${service}`)],
            point: (targetService) =>
              currentService === null
                ? []
                : [addAt(`${pointer}${PREVIEW_DESTINATION_POINTER}`, currentService.renamed(targetService))],
            remove: [removeAt(pointer)],
          },
        ];
      });
    },
    fields: (object, service) => [`${locateRouteList(object).path.join('.')}[${PREVIEW_ROUTE_PREFIX}${service}]`],
  };
};

const createGlooRulesParser =
  (layout: GlooKindLayout): Dialect['rules'] =>
  (object, serviceNames) => {
    const listPath = ['spec', ...layout.path];
    const routes = getRoutesField(layout, object);
    if (!Array.isArray(routes)) return problem(`${listPath.join('.')} is not a list`);
    return readRules(routes, (route, index) => {
      if (isPreviewRoute(route)) return null;
      const text = `${listPath.join('.')}[${index}]`;
      const { routeAction, matchers, name } = fieldsOf(route);
      const action = fieldsOf(routeAction);
      const backends = parseRouteActionBackends(action, `/${listPath.join('/')}/${index}/routeAction`, serviceNames);
      if (backends === null)
        return `${text}.routeAction.multi.destinations is not a list of destinations with integer weights`;
      const form = isFields(action['single']) ? 'single' : null;
      return { index, text, signature: canonical([name, matchers]), backends, form };
    });
  };

const buildWeightedDestination = (destination: Json, weight: number): Json => ({ destination, weight });

/** Adds the canary destination to `multi`. A route with a `single` destination is converted to `multi`. */
const insertCanaryDestination: Dialect['insert'] = (rule, stable, weights, serviceNames) => {
  const destination = fieldsOf(stable.fields['destination']);
  const canaryDestination =
    resolveDestinationService(destination, serviceNames)?.renamed(serviceNames.canaryService ?? '') ?? {};
  if (rule.form === null)
    return [addAfter(stable, copyOf(stable.fields, { destination: canaryDestination, weight: weights.canary }))];
  const actionPointer = stable.at.slice(0, stable.at.lastIndexOf('/'));
  const destinations = [
    buildWeightedDestination(copyOf(destination), weights.stable),
    buildWeightedDestination(canaryDestination, weights.canary),
  ];
  return [removeAt(stable.at), addAt(`${actionPointer}/multi`, { destinations })];
};

/**
 * Converts `multi` back to `single`. If a destination or options were added during the rollout, the list stays, and
 * stable gets the canary's weight.
 */
const restoreSingleDestination: NonNullable<Dialect['close']> = ({ backends }) => {
  const canaries = backends.filter(({ role }) => role === 'canary');
  const [stable, ...others] = backends.filter(({ role }) => role !== 'canary');
  if (stable?.role === 'stable' && others.length === 0 && stable.fields['options'] === undefined) {
    const actionPointer = stable.at.slice(0, stable.at.indexOf('/multi/'));
    return [
      removeAt(`${actionPointer}/multi`),
      addAt(`${actionPointer}/single`, copyOf(fieldsOf(stable.fields['destination']))),
    ];
  }
  const [first] = backends.filter(({ role }) => role === 'stable');
  if (first === undefined) return null;
  const combinedWeight = canaries.reduce((sum, { weight }) => sum + weight, first.weight);
  return [
    ...(combinedWeight === first.weight ? [] : [addAt(first.weightAt, combinedWeight)]),
    ...[...canaries].reverse().map(({ at }) => removeAt(at)),
  ];
};

const pointDestinationAtStable: Dialect['rename'] = ({ at, fields }, serviceNames) => {
  const stableDestination =
    serviceNames.service === null
      ? null
      : resolveDestinationService(fieldsOf(fields['destination']), serviceNames)?.renamed(serviceNames.service);
  return stableDestination == null ? [] : [addAt(`${at}${DESTINATION_FIELD_POINTER}`, stableDestination)];
};

/**
 * Gloo's WeightedDestination.weight is a uint32. A route whose weights are all 0 breaks the listener:
 * https://docs.solo.io/gloo-edge/latest/reference/api/
 */
const createGlooRouteAdapter = (layout: GlooKindLayout): Dialect => ({
  kind: layout.kind,
  // Envoy rejects a route whose weights add up to more than 4294967295. Dozens of weights at this limit stay below
  // that.
  limits: { relative: { largest: 100_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  rules: createGlooRulesParser(layout),
  insert: insertCanaryDestination,
  opens: ({ form }) => form !== null,
  remove: removeEntry,
  close: restoreSingleDestination,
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
  { kind: routeKind(API_VERSION, 'RouteTable', 'routetables'), path: ['routes'] },
  {
    kind: routeKind(API_VERSION, 'VirtualService', 'virtualservices', ['gloovirtualservice', 'gloovirtualservices']),
    path: ['virtualHost', 'routes'],
  },
];

const glooWeightedRouter = weightedRouter({
  name: 'gloo',
  title: 'Gloo Edge: RouteTable and VirtualService of gateway.solo.io',
  dialects: KIND_LAYOUTS.map(createGlooRouteAdapter),
  // Gloo's status has no generation, so `Accepted` may refer to the previous version of the route.
  rung: 'V0',
  settleMs: 10_000,
  writes: [
    '`routeAction.multi.destinations[].weight`',
    'an entry of `routeAction.multi.destinations` for the canary; `multi` in place of `single`, and back',
  ],
});

/** The router for Gloo Edge, which sets destination weights in RouteTables and VirtualServices. */
export const gloo: TrafficRouter = withPreviewRules(glooWeightedRouter, createPreviewRulesAdapter(KIND_LAYOUTS));
