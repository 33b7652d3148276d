// Detects cases in which a mesh does not apply a route or a DestinationRule to the canary as it does to stable's
// Service.
import { createFinding, type Finding } from '../../findings/finding.ts';
import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { COPIED_RESOURCE_KINDS } from '../../kube/objects/copied-kinds.ts';
import {
  createListRef,
  formatObjectRef,
  getCachedList,
  getCachedObject,
  type KubeObject,
  type ListRef,
  type ObjectCache,
  SERVICE,
  toCacheKey,
} from '../../kube/objects/objects.ts';
import { parseServiceHost } from '../../kube/objects/service-host.ts';
import type { Target } from '../../model/plan.ts';
import { formatNameList } from '../../util/name-suggestions.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../util/shape.ts';
import { canRuleHostMatchService, listSubsetsLosingPods } from '../../workloads/deployment/canary/destination-rules.ts';
import { findVersionDeployment } from '../../workloads/deployment/canary/version-objects.ts';
import { getServiceSelector, serviceSelectsLabels } from '../../workloads/deployment/read/selectors.ts';
import { asRecordArray, toSanitizedLine } from '../../workloads/deployment/read/shape.ts';
import { withReleasedTemplate } from '../../workloads/deployment/read/template.ts';
import { checkPoliciesCoverBothVersions } from './copied.ts';
import { buildPolicyMismatchFinding, defineResourceKind } from './mismatch.ts';

/** Lists the VirtualService destinations that receive traffic. A route's only destination needs no weight. */
const listActiveDestinations = (spec: unknown): readonly UnknownRecord[] =>
  ['http', 'tls', 'tcp']
    .flatMap((section) => asArray(asRecord(spec)[section]))
    .map((rule) => asArray(asRecord(rule)['route']).map(asRecord))
    .flatMap((entries) => entries.filter(({ weight }) => entries.length === 1 || Number(weight) > 0))
    .map(({ destination }) => asRecord(destination));

/**
 * Requests to an undefined subset get a 503 (https://github.com/istio/istio/issues/6335). The canary uses no subset, so
 * it would appear to fix those errors until the release ends. This is only a warning, because DestinationRules in other
 * namespaces are not read.
 */
const checkUndefinedSubsets = (
  cache: ObjectCache,
  { namespace, service, routes, router }: Target,
): readonly Finding[] => {
  const rules = cache.lists.get(toCacheKey(createListRef(COPIED_RESOURCE_KINDS.DestinationRule, namespace)));
  if (router !== 'istio' || service === null || rules === undefined) return [];
  const isStableHost = (host: unknown): boolean => {
    const serviceHost = parseServiceHost(asString(host) ?? '', namespace);
    return serviceHost?.name === service && serviceHost.namespace === namespace;
  };
  const definedSubsets = rules
    .filter((rule) => canRuleHostMatchService(rule, service, namespace))
    .flatMap(({ spec }) => asArray(asRecord(spec)['subsets']).map((subset) => asRecord(subset)['name']));
  return routes.flatMap((ref): readonly Finding[] => {
    const missingSubsets = listActiveDestinations(getCachedObject(cache, ref)?.['spec']).flatMap(({ host, subset }) =>
      subset && isStableHost(host) && !definedSubsets.includes(subset) ? [toSanitizedLine(String(subset))] : [],
    );
    if (missingSubsets.length === 0) return [];
    const where = formatObjectRef(ref);
    const message = `${where} routes to subset ${formatNameList([...new Set(missingSubsets)])} of Service ${service}, which no DestinationRule in namespace ${namespace} defines.`;
    const advice =
      'Unless a DestinationRule in another namespace defines it, these requests get a 503. Define the subset, or remove `subset`.';
    return [createFinding('istio-undefined-subset', where, message, advice)];
  });
};

/**
 * Promoting a pod template with different labels leaves a DestinationRule subset without pods, so requests to that
 * subset fail.
 */
const checkSubsetsLosingPods = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const stable = findVersionDeployment(cache, target, 'stable');
  const { service, namespace } = target;
  if (stable === null || service === null || target.template === null) return [];
  const pods = {
    service,
    namespace,
    currentLabels: stable.labels,
    newLabels: withReleasedTemplate(stable, target).labels,
  };
  return getCachedList(cache, createListRef(COPIED_RESOURCE_KINDS.DestinationRule, namespace)).flatMap((rule) => {
    const names = listSubsetsLosingPods(rule, pods).slice(0, 5).map(toSanitizedLine);
    if (names.length === 0) return [];
    return [
      buildPolicyMismatchFinding('istio-subset-labels', target, {
        kind: 'DestinationRule',
        name: rule.metadata.name,
        fact: `has ${names.length === 1 ? 'subset' : 'subsets'} ${names.join(', ')} matching stable's pod labels, but the new version has different labels`,
        consequence: 'after promotion, requests that a VirtualService routes to that subset would get a 503',
        advice: 'Select the subset by labels that both versions have.',
      }),
    ];
  });
};

const hasConsistentHashPolicy = (holder: unknown): boolean => {
  const policy = asRecord(asRecord(holder)['trafficPolicy']);
  return [policy, ...asArray(policy['portLevelSettings'])].some(
    (settings) => asRecord(asRecord(settings)['loadBalancer'])['consistentHash'] !== undefined,
  );
};

const pinsClientsByHash = ({ spec }: KubeObject): boolean =>
  [spec, ...asArray(asRecord(spec)['subsets'])].some(hasConsistentHashPolicy);

/**
 * Istio's consistent hash picks a pod after the weights have picked the host (istio.io/api,
 * networking/v1alpha3/destination_rule.proto), so a client is pinned to one pod of each version.
 */
const checkIstioConsistentHash = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const { service, canaryService, namespace, router } = target;
  if (router !== 'istio' || service === null || canaryService === null) return [];
  return getCachedList(cache, createListRef(COPIED_RESOURCE_KINDS.DestinationRule, namespace))
    .filter((rule) => canRuleHostMatchService(rule, service, namespace) && pinsClientsByHash(rule))
    .map(({ metadata: { name } }) =>
      createFinding(
        'mesh-consistent-hash',
        `DestinationRule ${namespace}/${name}`,
        `DestinationRule ${namespace}/${name} uses consistentHash, which pins each client to a pod but not to a version. During the rollout, one client's requests go to both versions.`,
        'Make sure that the app does not keep session state in a single pod.',
      ),
    );
};

/**
 * Checks for Istio DestinationRules that miss the canary's host or use consistent hashing, and for subsets that are
 * undefined or would lose their pods.
 */
export const checkDestinationRules = (cache: ObjectCache, target: Target): readonly Finding[] => [
  ...checkPoliciesCoverBothVersions('istio-destination-rule-mismatch', 'DestinationRule', target, cache),
  ...checkSubsetsLosingPods(cache, target),
  ...checkIstioConsistentHash(cache, target),
  ...checkUndefinedSubsets(cache, target),
];

/** Linkerd's ServiceProfile kind: https://linkerd.io/2/reference/service-profiles/ */
export const SERVICE_PROFILE = defineResourceKind('linkerd.io/v1alpha2', 'ServiceProfile', 'serviceprofiles');

const listServiceParentRefs = (route: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(route['spec'])['parentRefs'])
    .map(asRecord)
    .filter(({ kind }) => kind === 'Service');

const isLinkerdRoute = (route: KubeObject): boolean =>
  asArray(asRecord(route['status'])['parents']).some((parent) =>
    (asString(asRecord(parent)['controllerName']) ?? '').startsWith('linkerd.io/'),
  );

/**
 * A ServiceProfile is named after its Service, such as `checkout.shop.svc.` followed by the cluster domain. Returns
 * these prefixes for the routes' parent Services.
 */
const listServiceProfilePrefixes = (cache: ObjectCache, { routes }: Target): readonly string[] =>
  routes.flatMap((ref) => {
    const route = getCachedObject(cache, ref);
    if (route === null || !isLinkerdRoute(route)) return [];
    return listServiceParentRefs(route).flatMap(({ name, namespace }) =>
      typeof name === 'string' ? [`${name}.${asString(namespace) ?? ref.namespace}.svc.`] : [],
    );
  });

/** ServiceProfiles are listed only for a Linkerd route, so that other users do not need the RBAC permission. */
export const listServiceProfileReads = (cache: ObjectCache, target: Target): readonly ListRef[] =>
  listServiceProfilePrefixes(cache, target).length === 0 ? [] : [createListRef(SERVICE_PROFILE, target.namespace)];

/**
 * While a ServiceProfile exists, Linkerd's proxies use it instead of the route:
 * https://linkerd.io/2/reference/httproute/
 */
export const checkLinkerdServiceProfiles = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const prefixes = listServiceProfilePrefixes(cache, target);
  return getCachedList(cache, createListRef(SERVICE_PROFILE, target.namespace))
    .filter(({ metadata }) => prefixes.some((prefix) => metadata.name.startsWith(prefix)))
    .map(({ metadata }) =>
      buildPolicyMismatchFinding('linkerd-service-profile', target, {
        kind: SERVICE_PROFILE.kind,
        name: metadata.name,
        fact: "applies to the route's parent Service",
        consequence: 'Linkerd uses the profile instead of the route, so traffic would not be split',
        advice: 'Move its retries and timeouts to route annotations, and delete the ServiceProfile.',
      }),
    );
};

export const TRAEFIK_MIDDLEWARE = defineResourceKind('traefik.io/v1alpha1', 'Middleware', 'middlewares');

/**
 * In ingress mode, Linkerd routes by this header instead of the requested address:
 * https://linkerd.io/2.9/tasks/using-ingress/
 */
const DST_OVERRIDE_HEADER = 'l5d-dst-override';

const listIngressRoutes = ({ routes }: Target) => routes.filter(({ kind }) => kind === 'IngressRoute');

const listMiddlewareNames = (route: KubeObject): readonly unknown[] =>
  asArray(asRecord(route['spec'])['routes'])
    .flatMap((rule) => asArray(asRecord(rule)['middlewares']).map(asRecord))
    .filter(({ namespace }) => !namespace || namespace === route.metadata.namespace)
    .map(({ name }) => name);

const overridesDestinationToStable = (middleware: KubeObject, { service, namespace }: Target): boolean =>
  Object.entries(asRecord(asRecord(asRecord(middleware['spec'])['headers'])['customRequestHeaders'])).some(
    ([name, value]) =>
      name.toLowerCase() === DST_OVERRIDE_HEADER && (asString(value) ?? '').startsWith(`${service}.${namespace}.`),
  );

export const listMiddlewareReads = (target: Target): readonly ListRef[] =>
  listIngressRoutes(target).length === 0 ? [] : [createListRef(TRAEFIK_MIDDLEWARE, target.namespace)];

export const checkLinkerdOverrideMiddlewares = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const middlewareNames = listIngressRoutes(target)
    .flatMap((ref) => getCachedObject(cache, ref) ?? [])
    .flatMap(listMiddlewareNames);
  if (middlewareNames.length === 0) return [];
  return getCachedList(cache, createListRef(TRAEFIK_MIDDLEWARE, target.namespace))
    .filter(
      (middleware) =>
        middlewareNames.includes(middleware.metadata.name) && overridesDestinationToStable(middleware, target),
    )
    .map(({ metadata: { name } }) =>
      createFinding(
        'linkerd-override-middleware',
        `Middleware ${target.namespace}/${name}`,
        `Middleware ${name} sets the \`${DST_OVERRIDE_HEADER}\` header to Service ${target.service} on every request. If the Linkerd proxy honours that header, the canary gets no traffic.`,
        "Set `route` to the mesh's own route instead of the IngressRoute (docs/routers/README.md).",
      ),
    );
};

const OPAQUE_PORTS_ANNOTATION = 'config.linkerd.io/opaque-ports';
const USE_WAYPOINT_LABEL = 'istio.io/ingress-use-waypoint';

const listParentRefs = (route: KubeObject): readonly UnknownRecord[] =>
  asRecordArray(asRecord(route['spec'])['parentRefs']);

/** True if the port is in a list of ports and ranges, such as `80,4000-4100`. */
const isPortInRanges = (portRanges: string, port: unknown): boolean =>
  portRanges.split(',').some((part) => {
    const [from = Number.NaN, to = from] = part.split('-').map(Number);
    return from <= Number(port) && Number(port) <= to;
  });

/**
 * Linkerd forwards an opaque port as raw TCP, without applying routes:
 * https://linkerd.io/2/features/protocol-detection/
 */
const checkLinkerdOpaquePorts = (
  target: Target,
  service: KubeObject,
  routes: readonly KubeObject[],
): readonly Finding[] => {
  const portRanges = service.metadata.annotations?.[OPAQUE_PORTS_ANNOTATION];
  const servicePorts = (asBuiltInKind('Service', service).spec?.ports ?? []).map(({ port }) => port);
  const isOpaqueParent = ({ kind, name, port }: UnknownRecord): boolean =>
    kind === 'Service' &&
    name === service.metadata.name &&
    (port == null ? servicePorts : [port]).every((portNumber) => isPortInRanges(portRanges ?? '', portNumber));
  const route = routes.find(
    (candidate) =>
      /^(?:HTTP|GRPC)Route$/.test(candidate.kind) &&
      isLinkerdRoute(candidate) &&
      listParentRefs(candidate).every(isOpaqueParent),
  );
  if (portRanges === undefined || route === undefined) return [];
  return [
    buildPolicyMismatchFinding('linkerd-opaque-port', target, {
      kind: SERVICE.kind,
      name: service.metadata.name,
      fact: `lists the port of ${route.kind} ${route.metadata.name} in ${OPAQUE_PORTS_ANNOTATION}`,
      consequence: 'Linkerd forwards these connections without using the route, so traffic would not be split',
      advice: 'Remove the port from that annotation, on the pods too, or use `route: replicas`.',
    }),
  ];
};

/**
 * With `istio.io/ingress-use-waypoint`, gateway traffic also goes through the waypoint, so a route on each splits it
 * twice: https://github.com/istio/istio/pull/52985
 */
const checkWaypointDoubleSplit = (
  target: Target,
  { metadata }: KubeObject,
  routes: readonly KubeObject[],
): readonly Finding[] => {
  const kinds = routes.flatMap(listParentRefs).map(({ kind }) => kind ?? 'Gateway');
  if (metadata.labels?.[USE_WAYPOINT_LABEL] !== 'true' || !kinds.includes('Service') || !kinds.includes('Gateway'))
    return [];
  const where = `Service ${target.namespace}/${metadata.name}`;
  return [
    createFinding(
      'istio-split-twice',
      where,
      `${where} has ${USE_WAYPOINT_LABEL}. The waypoint splits the gateway's stable traffic a second time, so the canary gets up to twice its weight.`,
      'Set `route` to only the route whose parent is the Service. Gateway traffic goes through that route too.',
    ),
  ];
};

/**
 * A VirtualService's `hosts` names the destination, but users often put the caller there:
 * https://github.com/istio/istio/issues/9268
 */
const checkVirtualServiceHosts = (
  cache: ObjectCache,
  target: Target,
  services: readonly KubeObject[],
  routes: readonly KubeObject[],
): readonly Finding[] => {
  const specs = routes.filter(({ kind }) => kind === 'VirtualService').map(({ spec }) => asRecord(spec));
  const labels = findVersionDeployment(cache, target, 'stable')?.labels ?? {};
  const isOtherWorkloadHost = (host: unknown): boolean => {
    const serviceHost = parseServiceHost(String(host), target.namespace);
    const service = services.find(
      ({ metadata }) => metadata.name === serviceHost?.name && serviceHost.namespace === target.namespace,
    );
    return service !== undefined && getServiceSelector(service) !== null && !serviceSelectsLabels(service, labels);
  };
  const [host, ...otherHosts] = specs.flatMap(({ hosts }) => asArray(hosts));
  // A VirtualService that also routes to another workload's Service is a deliberate facade for several Services.
  const isFacade = specs
    .flatMap(listActiveDestinations)
    .some((destination) => isOtherWorkloadHost(destination['host']));
  if (isFacade || ![host, ...otherHosts].every(isOtherWorkloadHost) || specs.some(({ gateways }) => gateways != null))
    return [];
  return [
    createFinding(
      'istio-host-of-caller',
      'route',
      `The VirtualService handles calls to ${toSanitizedLine(String(host))}, which is another workload's Service. Calls to ${target.service} are not split.`,
      `Put ${target.service} in \`hosts\`. To match on the caller, use \`sourceLabels\` in \`match\`.`,
    ),
  ];
};

export const checkMeshAppliesRoutes = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const services = getCachedList(cache, createListRef(SERVICE, target.namespace));
  const service = services.find(({ metadata }) => metadata.name === target.service);
  const routes = target.routes.flatMap((ref) => getCachedObject(cache, ref) ?? []);
  if (service === undefined) return [];
  return [
    ...checkLinkerdOpaquePorts(target, service, routes),
    ...checkWaypointDoubleSplit(target, service, routes),
    ...checkVirtualServiceHosts(cache, target, services, routes),
  ];
};
