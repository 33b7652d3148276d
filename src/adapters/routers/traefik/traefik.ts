import { JsonPatch } from '../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { type ServiceHost, toServiceBackend } from '../../../base/kube/service-host.ts';
import type { SupportedRouteKind, TrafficRouter, UnsplittableKind } from '../../../base/ports/traffic-router.ts';
import { asCount, asString, isRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { UnsplittableKindAdapter } from '../base/kinds.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import { withStickySessions } from '../base/sticky/router.ts';
import { asObjectList } from '../base/typed-fields.ts';
import type { Backend, RouteAdapter, RouteRule, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackend,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, toServiceNames } from '../base/weighted/router.ts';
import { listBackendsByRole } from '../base/weighted/rules.ts';
import { createListWriters } from '../base/weighted/write-backends.ts';
import { TRAEFIK_CRD_DATA_PLANE } from '../data-planes/others.ts';
import { checkIngressRoute, checkIngressRouteTcp, checkTraefikService } from './check.ts';
import { traefikPreviewAdapter } from './preview.ts';
import {
  getIngressRouteSpec,
  getTraefikServiceSpec,
  isKubernetesServiceEntry,
  listIngressRouteRules,
  type TraefikServiceEntry,
  type TraefikServiceSpec,
} from './resources.ts';
import { createTraefikStickyAdapter } from './sticky.ts';

const createTraefikRouteKind = (kind: string, plural: string): SupportedRouteKind => ({
  apiVersion: 'traefik.io/v1alpha1',
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions: ['v1alpha1'],
});

/** Returns the Kubernetes Service that a Traefik entry references, or null if it references something else. */
const getBackendService = (entry: TraefikServiceEntry, namespace: string): ServiceHost | null =>
  isKubernetesServiceEntry(entry) ? { name: entry.name ?? '', namespace: entry.namespace || namespace } : null;

const createTraefikBackendParser = (
  object: KubeObject,
  serviceNames: ServiceNames,
): ((entry: TraefikServiceEntry) => BackendDescription | null) => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return (entry) => {
    const { name, scheme = null } = entry;
    if (name === undefined) return null;
    const port = asCount(entry.port) ?? asString(entry.port);
    const kind = isKubernetesServiceEntry(entry) ? 'Service' : entry.kind;
    return {
      role: classifyBackend(getBackendService(entry, namespace), serviceNames),
      name,
      service: toServiceBackend(getBackendService(entry, namespace), port),
      pairKey: toCanonicalJson([port, scheme]),
      key: toCanonicalJson([kind, entry.namespace ?? namespace, name, port]),
      identityPointers: ['/name', '/port'],
    };
  };
};

/** The adapter fields that all Traefik kinds share. Each has a list of weighted services, whose default weight is 1. */
const commonAdapterFields: Pick<
  RouteAdapter,
  | 'weightLimits'
  | 'allowsZeroWeight'
  | 'insertCanaryBackend'
  | 'removeBackend'
  | 'pointBackendAtStable'
  | 'listWrittenFields'
> = {
  weightLimits: { relative: { maxWeight: 1_000_000, weightTotal: 1000 }, maxBackends: null },
  // The canary is removed at weight 0, because it may be broken. A Traefik route fails entirely if any of its Services
  // has no ready endpoints, at any weight, unless `allowEmptyServices` is on
  // (pkg/provider/kubernetes/crd/kubernetes_http.go, "no servers found").
  allowsZeroWeight: false,
  ...createListWriters('name', ({ fieldPath }) => fieldPath),
};

const INVALID_SERVICES_REASON = 'is not a list of services with integer weights';

/** Returns true if one of these Traefik service entries sends requests to stable. */
const hasActiveStableBackend = (
  entries: readonly TraefikServiceEntry[],
  object: KubeObject,
  serviceNames: ServiceNames,
): boolean => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return entries.some(
    (entry) => entry.weight !== 0 && classifyBackend(getBackendService(entry, namespace), serviceNames) === 'stable',
  );
};

/**
 * Marks, in the saved state, a Traefik rule whose only service originally had weight 0, so that cleanup can restore
 * that weight.
 */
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
    : { backends: [{ ...firstBackend, weight: 1, explicitWeight: null }], form: ALONE_WITH_ZERO };
};

/**
 * Restores stable's original weight of 0 in an IngressRoute rule, if stable will be its only service again. If another
 * service was added since, weight 0 would stop stable's traffic.
 */
const restoreZeroWeightOfOnlyBackend: NonNullable<RouteAdapter['restoreForm']> = (rule) => {
  const [firstBackend, ...others] = listBackendsByRole(rule, 'stable');
  if (firstBackend === undefined || others.length > 0 || listBackendsByRole(rule, 'foreign').length > 0) return null;
  return [
    JsonPatch.add(firstBackend.weightPointer, 0),
    ...listBackendsByRole(rule, 'canary')
      .toReversed()
      .map(({ pointer }) => JsonPatch.remove(pointer)),
  ];
};

const parseIngressRouteRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const list = getIngressRouteSpec(object).routes ?? [];
  if (!Array.isArray(list)) return problem('spec.routes is not a list');
  return parseRouteRules(listIngressRouteRules(object), ({ match, priority, services }, index) => {
    const fieldPath = `spec.routes[${index}].services`;
    const entries = isRecord(list[index]) ? (services ?? []) : null;
    const backends = parseBackendList(
      entries,
      `/spec/routes/${index}/services`,
      createTraefikBackendParser(object, serviceNames),
    );
    if (backends === null) return `${fieldPath} ${INVALID_SERVICES_REASON}`;
    return { index, fieldPath, matchKey: toCanonicalJson([match, priority]), ...normaliseSoleBackendWeight(backends) };
  });
};

/**
 * Returns true if an IngressRoute sends requests to stable, even if its services cannot be parsed as a weighted list.
 */
const doesIngressRouteTargetStable: NonNullable<RouteAdapter['routesOutsideRules']> = (object, serviceNames) =>
  listIngressRouteRules(object).some(({ services }) => {
    const entries = asObjectList(services);
    // Traefik ignores the weight of a rule's only service.
    return hasActiveStableBackend(
      entries.length === 1 ? [{ ...entries[0], weight: 1 }] : entries,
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
  kind: { ...createTraefikRouteKind('IngressRoute', 'ingressroutes'), isDetectedLast: true },
  parseRules: parseIngressRouteRules,
  restoreForm: restoreZeroWeightOfOnlyBackend,
  routesOutsideRules: doesIngressRouteTargetStable,
  check: checkIngressRoute,
};

const ingressRouteTcpAdapter: RouteAdapter = {
  ...commonAdapterFields,
  kind: createTraefikRouteKind('IngressRouteTCP', 'ingressroutetcps'),
  parseRules: parseIngressRouteRules,
  restoreForm: restoreZeroWeightOfOnlyBackend,
  routesOutsideRules: doesIngressRouteTargetStable,
  check: checkIngressRouteTcp,
};

/** Advice for each type of TraefikService that has no weights. */
const ADVICE_BY_UNWEIGHTED_FORM: readonly (readonly [form: keyof TraefikServiceSpec, advice: string])[] = [
  [
    'mirroring',
    'spec.mirroring does not split traffic. Point its `name` at a weighted TraefikService (`kind: TraefikService`) for the Service, and set `route` to that',
  ],
  ['highestRandomWeight', 'spec.highestRandomWeight pins each client to one service. Use spec.weighted instead'],
  [
    'failover',
    'spec.failover does not split traffic. Point its `service` at a weighted TraefikService (`kind: TraefikService`) for the Service, and set `route` to that',
  ],
];

const findUnweightedTraefikServiceAdvice = (spec: TraefikServiceSpec): string | null =>
  ADVICE_BY_UNWEIGHTED_FORM.find(([form]) => spec[form] !== undefined)?.[1] ?? null;

/**
 * Explains why a TraefikService without weights cannot be used, for the message shown when auto-detection finds no
 * route.
 */
const describeUnweightedTraefikService: NonNullable<TrafficRouter['explainUnusableRoute']> = (object) => {
  if (object.kind !== 'TraefikService') return null;
  const wayOut = findUnweightedTraefikServiceAdvice(getTraefikServiceSpec(object));
  return wayOut === null ? null : { whose: 'references it, but has no weights', wayOut };
};

const parseTraefikServiceRules: RouteAdapter['parseRules'] = (object, serviceNames) => {
  const spec = getTraefikServiceSpec(object);
  const { weighted } = spec;
  if (!isRecord(weighted)) return problem(findUnweightedTraefikServiceAdvice(spec) ?? 'spec.weighted is missing');
  const backends = parseBackendList(
    weighted.services ?? [],
    '/spec/weighted/services',
    createTraefikBackendParser(object, serviceNames),
  );
  const fieldPath = 'spec.weighted.services';
  return backends === null
    ? problem(`${fieldPath} ${INVALID_SERVICES_REASON}`)
    : ok([{ index: 0, fieldPath, matchKey: 'weighted', backends, form: null }]);
};

/**
 * Returns true if a TraefikService of any type sends requests to stable. `mirroring.mirrors` does not count, because
 * mirrors do not serve responses to users.
 */
const doesTraefikServiceTargetStable: NonNullable<RouteAdapter['routesOutsideRules']> = (object, serviceNames) => {
  const { weighted, highestRandomWeight, mirroring, failover } = getTraefikServiceSpec(object);
  const entries = [
    ...asObjectList(weighted?.services),
    ...asObjectList(highestRandomWeight?.services),
    mirroring,
    failover?.service,
    failover?.fallback,
  ].filter((entry) => entry !== undefined);
  return hasActiveStableBackend(entries, object, serviceNames);
};

const traefikServiceAdapter: RouteAdapter = {
  ...commonAdapterFields,
  kind: createTraefikRouteKind('TraefikService', 'traefikservices'),
  parseRules: parseTraefikServiceRules,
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
  dataPlanes: [TRAEFIK_CRD_DATA_PLANE],
  adapters: [ingressRouteAdapter, traefikServiceAdapter, ingressRouteTcpAdapter],
  unsplittableKinds: UNSPLITTABLE_KINDS,
  verificationLevel: 'V0',
  // Traefik's `providersThrottleDuration` (default 2s) can delay a change. On the e2e stack, the change itself took
  // under 0.25s.
  settleMs: 3000,
  writtenFields: [
    '`spec.routes[].services[].weight` of an IngressRoute or IngressRouteTCP',
    '`spec.weighted.services[].weight` of a TraefikService',
    'a canary entry in the same list, while its weight is above 0',
  ],
});

const routerWithPreviewAndSticky = withStickySessions(
  withPreviewRoutes(traefikWeightedRouter, [traefikPreviewAdapter]),
  createTraefikStickyAdapter(parseTraefikServiceRules),
);

/** The router for Traefik's own kinds. None of them has a status that could confirm a weight. */
export const traefikRouter: TrafficRouter = {
  ...routerWithPreviewAndSticky,
  explainUnusableRoute: describeUnweightedTraefikService,
};
