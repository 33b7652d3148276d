import type { RuleId } from '../../findings/catalog/index.ts';
import type { Finding } from '../../findings/finding.ts';
import { buildAddOperation, buildRemoveOperation } from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import { buildLabelsForCopy } from '../../kube/objects/tracking.ts';
import {
  BALANCER_CONFLICT_ADVICE,
  isSameTraefikPort,
  listDifferingBalancerSettings,
} from '../../kube/objects/traefik-balancers.ts';
import { buildCohortCookiePattern } from '../../model/cohort-text.ts';
import type { Cohort, StableRequirement } from '../../model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter, UnsplittableKind } from '../../ports/traffic-router.ts';
import {
  asArray,
  asCount,
  asRecord,
  asString,
  isRecord,
  toCanonicalJson,
  type UnknownRecord,
} from '../../util/shape.ts';
import { type Json, ok, problem } from '../../util/units.ts';
import { buildSplitsConnectionsFinding, createRouteFinding } from '../base/findings.ts';
import type { UnsplittableKindAdapter } from '../base/kinds.ts';
import type { PreviewRouteAdapter } from '../base/preview/adapter.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import { withStickySessions } from '../base/sticky/router.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackendService,
  cloneJsonWithChanges,
  createBackendListWriters,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, toServiceNames } from '../base/weighted/router.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { createTraefikStickyAdapter } from './sticky.ts';

// The TraefikService API reference:
// https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/traefikservice/

const createTraefikRouteKind = (kind: string, plural: string): SupportedRouteKind => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1alpha1'],
});

/** In Traefik, a name that contains `@` refers to a service of another provider, not to a Kubernetes Service. */
const isKubernetesServiceEntry = (entry: UnknownRecord): boolean =>
  ['Service', '', null].includes(asString(entry['kind'])) && !String(entry['name']).includes('@');

/** Returns the Kubernetes Service that a Traefik entry references, or null if it references something else. */
const getBackendService = (entry: UnknownRecord, namespace: string): ServiceHost | null =>
  isKubernetesServiceEntry(entry)
    ? { name: asString(entry['name']) ?? '', namespace: asString(entry['namespace']) || namespace }
    : null;

/** Returns the entry's port number or name. An entry that references a TraefikService has no port. */
const getBackendPort = (entry: UnknownRecord): Json => asCount(entry['port']) ?? asString(entry['port']);

const createTraefikBackendParser = (
  object: KubeObject,
  serviceNames: ServiceNames,
): ((entry: UnknownRecord) => BackendDescription | null) => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return (entry) => {
    const name = asString(entry['name']);
    const port = getBackendPort(entry);
    if (name === null) return null;
    return {
      role: classifyBackendService(getBackendService(entry, namespace), serviceNames),
      name,
      pair: toCanonicalJson([port, entry['scheme'] ?? null]),
      key: toCanonicalJson([
        isKubernetesServiceEntry(entry) ? 'Service' : entry['kind'],
        entry['namespace'] ?? namespace,
        name,
        port,
      ]),
      identity: ['/name', '/port'],
    };
  };
};

/** The adapter fields that all Traefik kinds share. Each has a list of weighted services, whose default weight is 1. */
const commonAdapterFields: Pick<
  RouteAdapter,
  'limits' | 'zeroWeightEntry' | 'insert' | 'remove' | 'rename' | 'fields'
> = {
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  // The canary is removed at weight 0, because it may be broken. A Traefik route fails entirely if any of its Services
  // has no ready endpoints, at any weight, unless `allowEmptyServices` is on
  // (pkg/provider/kubernetes/crd/kubernetes_http.go, "no servers found").
  zeroWeightEntry: false,
  ...createBackendListWriters('name', ({ text }) => text),
};

const INVALID_SERVICES_REASON = 'is not a list of services with integer weights';

/** Returns true if one of these Traefik service entries sends requests to stable. */
const hasActiveStableBackend = (list: readonly unknown[], object: KubeObject, serviceNames: ServiceNames): boolean =>
  list
    .map(asRecord)
    .some(
      (entry) =>
        entry['weight'] !== 0 &&
        classifyBackendService(
          getBackendService(entry, object.metadata.namespace ?? serviceNames.namespace),
          serviceNames,
        ) === 'stable',
    );

// Unless a comment names another source, the Traefik behaviour described below is from github.com/traefik/traefik at
// v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go.

const DOCS_PAGE = 'docs/routers/traefik.md';

type FindingFactory = (rule: RuleId, text: string, advice: string) => Finding;

const createWarningFactory =
  (route: WeightedRoute): FindingFactory =>
  (rule, text, advice) =>
    createRouteFinding(rule, route, `: ${text}`, advice, { severity: 'warning' });

/** Creates findings for side effects on stable's traffic. They are errors that the `allow` input can downgrade. */
const createAllowableErrorFactory =
  (route: WeightedRoute): FindingFactory =>
  (rule, text, advice) =>
    createRouteFinding(rule, route, `: ${text}`, advice, { allow: `${route.ref.kind}/${route.ref.name}` });

/**
 * Without `allowEmptyServices`, Traefik returns 404 at every weight while no canary pod is ready (measured on 3.7.10).
 * That option is in Traefik's static configuration, in an unknown namespace, so this can only warn. `nativeLB` is not
 * affected, because it uses the Service's own address.
 */
const checkAllowEmptyServices = (stableBackends: readonly Backend[], warn: FindingFactory): readonly Finding[] =>
  stableBackends.every(({ fields }) => fields['nativeLB'] === true)
    ? []
    : [
        warn(
          'traefik-empty-services',
          'Traefik returns 404 for all requests while no canary pod is ready, unless `providers.kubernetesCRD.allowEmptyServices` is enabled. Pre-flight cannot read that setting',
          `Check that it is enabled. The Helm chart enables it, but Traefik's own default is off (${DOCS_PAGE}).`,
        ),
      ];

/** Returns the setting that pins a client to a pod within one Traefik service, or null if there is none. */
const findPodAffinitySetting = ({ sticky, strategy }: UnknownRecord): string | null => {
  if (asRecord(sticky)['cookie'] !== undefined) return 'sticky.cookie';
  return strategy === 'hrw' ? 'strategy hrw' : null;
};

/**
 * Only `weighted.sticky` pins a client to a version. A cookie on a single service entry does not: by default it is
 * named after that service, and an explicit name is overwritten by whichever version responds (pkg/server/cookie,
 * pkg/server/service/loadbalancer/sticky.go).
 */
const checkPodAffinity = (
  { text }: RouteRule,
  stableBackends: readonly Backend[],
  report: FindingFactory,
): readonly Finding[] => {
  const affinitySetting =
    stableBackends.map(({ fields }) => findPodAffinitySetting(fields)).find((setting) => setting !== null) ?? null;
  return affinitySetting === null
    ? []
    : [
        report(
          'traefik-pod-affinity',
          `${text} pins users to a pod with ${affinitySetting}, but not to a version. A user's requests can go to either version, and may return to a different pod`,
          `Use a TraefikService with \`weighted.sticky.cookie\`. See ${DOCS_PAGE} for an example.`,
        ),
      ];
};

/** The canary Service has no node ports, so with `nodePortLB` Traefik falls back to calling its pods by their IPs. */
const checkNodePortLoadBalancing = (
  { text }: RouteRule,
  stableBackends: readonly Backend[],
  report: FindingFactory,
): readonly Finding[] =>
  stableBackends.some(({ fields }) => fields['nodePortLB'] === true)
    ? [
        report(
          'traefik-node-port',
          `${text} has nodePortLB, but the canary Service has no node ports. Traefik could not reach it from outside the cluster`,
          'Run Traefik where it can reach pod IPs, or use another route.',
        ),
      ]
    : [];

/**
 * Warns that Traefik's sticky sessions keep users on their first version:
 * https://doc.traefik.io/traefik/reference/routing-configuration/http/load-balancing/service/#sticky-sessions
 */
const buildVersionAffinityFinding = (canaryService: string, warn: FindingFactory): Finding =>
  warn(
    'route-version-affinity',
    'spec.weighted.sticky.cookie pins users to the version that served them first, so weight changes affect only new users',
    `A rollback removes the backend ${canaryService} immediately, which returns its users to stable.`,
  );

/** A TraefikService's checks only warn, because earlier releases of this action accepted these settings. */
const checkTraefikService: NonNullable<RouteAdapter['check']> = (
  route,
  { canaryService, sticky: cookie },
  isRolloutStarted,
) => {
  const warn = createWarningFactory(route);
  const { sticky } = asRecord(asRecord(route.object['spec'])['weighted']);
  const hasVersionCookie = asRecord(sticky)['cookie'] !== undefined;
  if (isRolloutStarted || canaryService === null) return [];
  return route.rules.flatMap((rule) => {
    const stableBackends = listBackendsByRole(rule, 'stable');
    if (stableBackends.length === 0) return [];
    return [
      ...checkAllowEmptyServices(stableBackends, warn),
      ...(cookie !== undefined
        ? []
        : hasVersionCookie
          ? [buildVersionAffinityFinding(canaryService, warn)]
          : checkPodAffinity(rule, stableBackends, warn)),
      ...checkNodePortLoadBalancing(rule, stableBackends, warn),
    ];
  });
};

// The checks in this section cover side effects of adding a second service to an IngressRoute's rule.

interface StableReference {
  readonly rule: RouteRule;
  readonly backend: Backend;
}

/**
 * Traefik names a rule's only service after the route. Once the rule has several, it names each after its Service and
 * port (fullServiceName). Rules for the same Service and port then share one definition, and the last rule's settings
 * apply to all.
 */
const checkConflictingServiceSettings = (route: WeightedRoute, report: FindingFactory): readonly Finding[] => {
  const references: readonly StableReference[] = route.rules.flatMap((rule) =>
    listBackendsByRole(rule, 'stable').map((backend) => ({ rule, backend })),
  );
  return references.flatMap((reference, index) => {
    const earlierReference = references
      .slice(0, index)
      .find(({ backend }) => isSameTraefikPort(backend.fields, reference.backend.fields));
    const hasSoleBackendRule = [reference, earlierReference].some((candidate) => candidate?.rule.backends.length === 1);
    const fields =
      earlierReference === undefined
        ? []
        : listDifferingBalancerSettings(earlierReference.backend.fields, reference.backend.fields);
    if (earlierReference === undefined || !hasSoleBackendRule || fields.length === 0) return [];
    return [
      report(
        'traefik-conflicting-settings',
        `${earlierReference.rule.text} and ${reference.rule.text} route to Service ${reference.backend.name} with different ${fields.join(', ')}. During the rollout, Traefik would apply one rule's settings to both`,
        BALANCER_CONFLICT_ADVICE,
      ),
    ];
  });
};

/**
 * Rejects IngressRoute settings whose side effects stable's users would notice. Unlike for TraefikServices, no earlier
 * release accepted them.
 */
const checkIngressRoute: NonNullable<RouteAdapter['check']> = (route, { canaryService }, isRolloutStarted) => {
  const reject = createAllowableErrorFactory(route);
  const allStableBackends = route.rules.flatMap((rule) => listBackendsByRole(rule, 'stable'));
  if (isRolloutStarted || canaryService === null || allStableBackends.length === 0) return [];
  return [
    ...checkAllowEmptyServices(allStableBackends, createWarningFactory(route)),
    ...route.rules.flatMap((rule) => {
      const stableBackends = listBackendsByRole(rule, 'stable');
      return [
        ...checkPodAffinity(rule, stableBackends, reject),
        ...checkNodePortLoadBalancing(rule, stableBackends, reject),
      ];
    }),
    ...checkConflictingServiceSettings(route, reject),
  ];
};

const checkIngressRouteTcp: NonNullable<RouteAdapter['check']> = (route, _sides, isRolloutStarted) =>
  isRolloutStarted
    ? []
    : [
        ...route.rules.flatMap((rule) =>
          checkNodePortLoadBalancing(rule, listBackendsByRole(rule, 'stable'), createAllowableErrorFactory(route)),
        ),
        buildSplitsConnectionsFinding(route),
      ];

/**
 * Traefik's v2 rule syntax has different names for the header matchers:
 * https://doc.traefik.io/traefik/v3.6/migrate/v2-to-v3-details/
 */
const formatCohortMatcher = ({ kind, name, value }: Cohort, syntax: unknown): string => {
  const [exactMatcher, regexMatcher] = syntax === 'v2' ? ['Headers', 'HeadersRegexp'] : ['Header', 'HeaderRegexp'];
  return kind === 'header'
    ? `${exactMatcher}(\`${name}\`, \`${value}\`)`
    : `${regexMatcher}(\`Cookie\`, \`${buildCohortCookiePattern({ kind, name, value })}\`)`;
};

const listSpecRoutes = (object: unknown): readonly UnknownRecord[] =>
  asArray(asRecord(asRecord(object)['spec'])['routes']).map(asRecord);

const isActiveBackendForService =
  (service: string, isOnlyEntry: boolean) =>
  (entry: UnknownRecord): boolean =>
    isKubernetesServiceEntry(entry) && entry['name'] === service && (isOnlyEntry || entry['weight'] !== 0);

const listActiveBackendsForService = (route: UnknownRecord, service: string): readonly UnknownRecord[] => {
  const services = asArray(route['services']).map(asRecord);
  return services.filter(isActiveBackendForService(service, services.length === 1));
};

/** A Traefik route's priority defaults to the length of its `match` rule (pkg/muxer/http, GetRulePriority). */
const getEffectiveRoutePriority = ({ match, priority }: UnknownRecord): number =>
  asCount(priority) || Buffer.byteLength(asString(match) ?? '');

/**
 * Limits the length of a `match` rule that is scanned, because it comes from the cluster and the regexes may take
 * quadratic time.
 */
const MAX_MATCH_RULE_LENGTH = 10_000;

const listMatcherArguments = (match: string, matcher: RegExp): readonly string[] =>
  [...match.slice(0, MAX_MATCH_RULE_LENGTH).matchAll(matcher)].flatMap(([, texts = '']) =>
    [...texts.matchAll(/[`"]([^`"]*)[`"]/g)].map(([, text = '']) => text),
  );

/** Returns true if one request could match both Traefik rules, judging by their hosts and paths. */
const mayMatchSameRequests = (match: string, otherMatch: string): boolean => {
  const areMatchersDisjoint = (matcher: RegExp, overlaps: (a: string, b: string) => boolean): boolean => {
    const [values, otherValues] = [listMatcherArguments(match, matcher), listMatcherArguments(otherMatch, matcher)];
    return values.length > 0 && otherValues.length > 0 && !values.some((a) => otherValues.some((b) => overlaps(a, b)));
  };
  if (/!/.test(match + otherMatch)) return true;
  return !(
    areMatchersDisjoint(/\bHost\(([^)]*)\)/g, (a, b) => a === b) ||
    areMatchersDisjoint(/\bPath(?:Prefix)?\(([^)]*)\)/g, (a, b) => a.startsWith(b) || b.startsWith(a))
  );
};

/**
 * Finds a route to another Service that would have the same priority as a preview route, or returns -1. Traefik
 * resolves such a tie arbitrarily (pkg/muxer/http, Less).
 */
const findPriorityTieIndex = (allRoutes: readonly UnknownRecord[], stableRoutes: readonly UnknownRecord[]): number =>
  allRoutes.findIndex(
    (otherRoute) =>
      !stableRoutes.includes(otherRoute) &&
      stableRoutes.some(
        (route) =>
          getEffectiveRoutePriority(otherRoute) === getEffectiveRoutePriority(route) + 1 &&
          mayMatchSameRequests(asString(otherRoute['match']) ?? '', asString(route['match']) ?? ''),
      ),
  );

const buildPreviewRoute = (route: UnknownRecord, service: string, cohort: Cohort): UnknownRecord => ({
  ...route,
  match: `(${asString(route['match']) ?? ''}) && ${formatCohortMatcher(cohort, route['syntax'])}`,
  // The priority is explicit, because the default (the rule's length) could outrank longer paths that route to other
  // Services.
  priority: getEffectiveRoutePriority(route) + 1,
  services: listActiveBackendsForService(route, service).map(({ weight: _weight, sticky: _sticky, ...entry }) => entry),
});

/**
 * The preview is a separate IngressRoute with an extra header matcher:
 * https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/ingressroute/
 */
const previewRoute: PreviewRouteAdapter = {
  handlesKind: ({ kind }) => kind === 'IngressRoute',
  copy: (object, service, cohort) => {
    const allRoutes = listSpecRoutes(object);
    const stableRoutes = allRoutes.filter((route) => listActiveBackendsForService(route, service).length > 0);
    if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);
    const tieIndex = findPriorityTieIndex(allRoutes, stableRoutes);
    if (tieIndex >= 0)
      return problem(
        `spec.routes[${tieIndex}] would have the same priority and could lose requests that match both rules. Raise its \`priority\``,
      );
    const spec = cloneJsonWithChanges({
      ...asRecord(object['spec']),
      routes: stableRoutes.map((route) => buildPreviewRoute(route, service, cohort)),
    });
    return ok({ labels: buildLabelsForCopy(object), fields: { spec } });
  },
  address: (object, service) => {
    const [route] = listSpecRoutes(object).filter(
      (candidate) => listActiveBackendsForService(candidate, service).length > 0,
    );
    const match = asString(route?.['match']) ?? '';
    const [, host] = /\bHost\(`([^`]+)`/.exec(match) ?? [];
    const [, path = '/'] = /\bPath(?:Prefix)?\(`([^`]+)`/.exec(match) ?? [];
    return host === undefined ? null : `${host}${path}`;
  },
  names: (copy) =>
    listSpecRoutes(copy).flatMap((route, routeIndex) =>
      asArray(route['services']).map(
        (entry, index) =>
          [`/spec/routes/${routeIndex}/services/${index}/name`, asString(asRecord(entry)['name']) ?? ''] as const,
      ),
    ),
};

/** The saved `form` of a rule whose only service has weight 0, so that this weight can be restored. */
const ALONE_WITH_ZERO = 'alone with a weight of 0';

/**
 * Traefik ignores the weight of a rule's only service, because it builds no load balancer for it. A weight of 0 is then
 * treated as omitted (github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd: kubernetes_http.go,
 * kubernetes_tcp.go, `len(route.Services)`).
 */
const normaliseSoleBackendWeight = (backends: readonly Backend[]): Pick<RouteRule, 'backends' | 'form'> => {
  const [firstBackend, ...others] = backends;
  return firstBackend === undefined || others.length > 0 || firstBackend.weight > 0
    ? { backends, form: null }
    : { backends: [{ ...firstBackend, weight: 1, written: null }], form: ALONE_WITH_ZERO };
};

/**
 * Restores stable's original weight of 0, but only if it will be the rule's only service again. Next to a service that
 * was added since, weight 0 would stop its traffic.
 */
const restoreSoleZeroWeight: NonNullable<RouteAdapter['restoreForm']> = (rule) => {
  const [firstBackend, ...others] = listBackendsByRole(rule, 'stable');
  if (firstBackend === undefined || others.length > 0 || listBackendsByRole(rule, 'foreign').length > 0) return null;
  return [
    buildAddOperation(firstBackend.weightAt, 0),
    ...[...listBackendsByRole(rule, 'canary')].reverse().map(({ at }) => buildRemoveOperation(at)),
  ];
};

const parseIngressRouteRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const list = asRecord(object['spec'])['routes'] ?? [];
  if (!Array.isArray(list)) return problem('spec.routes is not a list');
  return parseRouteRules(list, (route, index) => {
    const text = `spec.routes[${index}].services`;
    const services = isRecord(route) ? (route['services'] ?? []) : null;
    const backends = parseBackendList(
      services,
      `/spec/routes/${index}/services`,
      createTraefikBackendParser(object, serviceNames),
    );
    if (backends === null) return `${text} ${INVALID_SERVICES_REASON}`;
    const { match, priority } = asRecord(route);
    return { index, text, signature: toCanonicalJson([match, priority]), ...normaliseSoleBackendWeight(backends) };
  });
};

/**
 * Returns true if an IngressRoute sends requests to stable, even if its services cannot be parsed as a weighted list.
 */
const doesIngressRouteTargetStable: NonNullable<RouteAdapter['routesOutsideRules']> = (object, serviceNames) =>
  asArray(asRecord(object['spec'])['routes'])
    .map((route) => asArray(asRecord(route)['services']))
    .some((services) => {
      const [firstBackend, ...others] = services;
      return hasActiveStableBackend(
        others.length > 0 ? services : [{ ...asRecord(firstBackend), weight: 1 }],
        object,
        serviceNames,
      );
    });

/**
 * Traefik documents `weight` only for TraefikServices, but builds the same load balancer from an IngressRoute's
 * services. That holds from 2.10, the first version to read this API group (kubernetes_http.go, buildServicesLB).
 */
const ingressRouteAdapter: RouteAdapter = {
  ...commonAdapterFields,
  kind: { ...createTraefikRouteKind('IngressRoute', 'ingressroutes'), yields: true },
  rules: parseIngressRouteRules,
  restoreForm: restoreSoleZeroWeight,
  routesOutsideRules: doesIngressRouteTargetStable,
  check: checkIngressRoute,
};

const ingressRouteTcpAdapter: RouteAdapter = {
  ...commonAdapterFields,
  kind: createTraefikRouteKind('IngressRouteTCP', 'ingressroutetcps'),
  rules: parseIngressRouteRules,
  restoreForm: restoreSoleZeroWeight,
  routesOutsideRules: doesIngressRouteTargetStable,
  check: checkIngressRouteTcp,
};

/** Advice for each type of TraefikService that has no weights. */
const ADVICE_BY_UNWEIGHTED_FORM: Readonly<Record<string, string>> = {
  mirroring:
    'spec.mirroring does not split traffic. Point its `name` at a weighted TraefikService (`kind: TraefikService`) for the Service, and set `route` to that',
  highestRandomWeight: 'spec.highestRandomWeight pins each client to one service. Use spec.weighted instead',
  failover:
    'spec.failover does not split traffic. Point its `service` at a weighted TraefikService (`kind: TraefikService`) for the Service, and set `route` to that',
};

/** Explains an unusable TraefikService when auto-detection finds no route. */
const describeUnweightedTraefikService: NonNullable<TrafficRouter['describeOtherController']> = ({ kind, spec }) => {
  const [, wayOut] =
    Object.entries(ADVICE_BY_UNWEIGHTED_FORM).find(([name]) => asRecord(spec)[name] !== undefined) ?? [];
  return kind === 'TraefikService' && wayOut !== undefined
    ? { whose: 'references it, but has no weights', wayOut }
    : null;
};

const parseTraefikServiceRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const spec = asRecord(object['spec']);
  const { weighted } = spec;
  if (!isRecord(weighted)) {
    const form = Object.keys(ADVICE_BY_UNWEIGHTED_FORM).find((name) => spec[name] !== undefined);
    return problem(form === undefined ? 'spec.weighted is missing' : (ADVICE_BY_UNWEIGHTED_FORM[form] ?? form));
  }
  const backends = parseBackendList(
    weighted['services'] ?? [],
    '/spec/weighted/services',
    createTraefikBackendParser(object, serviceNames),
  );
  const text = 'spec.weighted.services';
  return backends === null
    ? problem(`${text} ${INVALID_SERVICES_REASON}`)
    : ok([{ index: 0, text, signature: 'weighted', backends, form: null }]);
};

/**
 * Returns true if a TraefikService of any type sends requests to stable. `mirroring.mirrors` does not count, because
 * mirrors do not serve responses to users.
 */
const doesTraefikServiceTargetStable: NonNullable<RouteAdapter['routesOutsideRules']> = (object, serviceNames) => {
  const { weighted, highestRandomWeight, mirroring, failover } = asRecord(object['spec']);
  const { service, fallback } = asRecord(failover);
  const lists = [weighted, highestRandomWeight].flatMap((form) => asArray(asRecord(form)['services']));
  return hasActiveStableBackend([...lists, mirroring, service, fallback], object, serviceNames);
};

const traefikServiceAdapter: RouteAdapter = {
  ...commonAdapterFields,
  kind: createTraefikRouteKind('TraefikService', 'traefikservices'),
  rules: parseTraefikServiceRules,
  routesOutsideRules: doesTraefikServiceTargetStable,
  check: checkTraefikService,
};

/**
 * The legacy API group. Traefik 2.10 and 2.11 read both this group and `traefik.io`:
 * https://doc.traefik.io/traefik/migrate/v2-to-v3-details/
 */
const LEGACY_API_VERSION = 'traefik.containo.us/v1alpha1';

const createUnsplittableKindAdapter = (
  type: UnsplittableKind,
  routesToStable: typeof doesIngressRouteTargetStable,
): UnsplittableKindAdapter => ({
  kind: type,
  routesToService: (object, service) => routesToStable(object, toServiceNames(service)) === true,
});

/**
 * The Traefik kinds that are not split. UDP weights are unsupported, and no status shows whether a controller still
 * serves objects of the legacy API group.
 */
const UNSPLITTABLE_KINDS: readonly UnsplittableKindAdapter[] = [
  createUnsplittableKindAdapter(
    createTraefikRouteKind('IngressRouteUDP', 'ingressrouteudps'),
    doesIngressRouteTargetStable,
  ),
  ...['IngressRoute', 'IngressRouteTCP', 'IngressRouteUDP'].map((kind) =>
    createUnsplittableKindAdapter(
      { ...createTraefikRouteKind(kind, `${kind.toLowerCase()}s`), apiVersion: LEGACY_API_VERSION },
      doesIngressRouteTargetStable,
    ),
  ),
  createUnsplittableKindAdapter(
    { ...createTraefikRouteKind('TraefikService', 'traefikservices'), apiVersion: LEGACY_API_VERSION },
    doesTraefikServiceTargetStable,
  ),
];

const traefikWeightedRouter = createWeightedRouter({
  name: 'traefik',
  title: 'Traefik: IngressRoute, TraefikService and IngressRouteTCP',
  adapters: [ingressRouteAdapter, traefikServiceAdapter, ingressRouteTcpAdapter],
  unsplit: UNSPLITTABLE_KINDS,
  rung: 'V0',
  // Traefik's `providersThrottleDuration` (default 2s) can delay a change. On the e2e stack, the change itself took
  // under 0.25s.
  settleMs: 3000,
  writes: [
    '`spec.routes[].services[].weight` of an IngressRoute or IngressRouteTCP',
    '`spec.weighted.services[].weight` of a TraefikService',
    'a canary entry in the same list, while its weight is above 0',
  ],
});

/**
 * By default, Traefik fails the whole route if stable has no ready pod, because stable stays in the list at weight 0
 * (pkg/provider/kubernetes/crd/kubernetes_http.go, "no servers found").
 */
const NEEDS_READY_STABLE: StableRequirement = {
  controller: 'Traefik',
  status: 404,
  unless: '`providers.kubernetesCRD.allowEmptyServices` is enabled',
};

const routerWithPreviewAndSticky = withStickySessions(
  withPreviewRoutes(traefikWeightedRouter, [previewRoute]),
  createTraefikStickyAdapter(parseTraefikServiceRules),
);

/** The router for Traefik's own kinds. None of them has a status that could confirm a weight. */
export const traefikRouter: TrafficRouter = {
  ...routerWithPreviewAndSticky,
  abilities: { ...routerWithPreviewAndSticky.abilities, needsReadyStable: NEEDS_READY_STABLE },
  describeOtherController: describeUnweightedTraefikService,
};
