// Detects cases in which a mesh does not apply a route or a DestinationRule to the canary as it does to stable's
// Service.

import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { COPIED_RESOURCE_KINDS } from '../../kube/objects/copied-kinds.ts';
import { formatObjectRef, getCachedObject, type KubeObject, SERVICE } from '../../kube/objects/objects.ts';
import { parseServiceHost } from '../../kube/objects/service-host.ts';
import type { Target } from '../../model/plan.ts';
import { formatNameList } from '../../util/name-suggestions.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../util/shape.ts';
import { canRuleHostMatchService, listSubsetsLosingPods } from '../../workloads/deployment/canary/destination-rules.ts';
import { findVersionDeployment } from '../../workloads/deployment/canary/version-objects.ts';
import { getServiceSelector, serviceSelectsLabels } from '../../workloads/deployment/read/selectors.ts';
import { asRecordArray, toSanitizedLine } from '../../workloads/deployment/read/shape.ts';
import { withReleasedTemplate } from '../../workloads/deployment/read/template.ts';
import {
  type CheckContext,
  findListedObjects,
  getListedObjects,
  type ListedKind,
  type ReportFinding,
} from '../define-rule.ts';
import { checkPoliciesCoverBothVersions } from './copied.ts';
import { defineResourceKind, reportPolicyMismatch } from './mismatch.ts';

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
const checkUndefinedSubsets = (context: CheckContext, report: ReportFinding): void => {
  const { namespace, service, routes, router } = context.target;
  const rules = findListedObjects(context, COPIED_RESOURCE_KINDS.DestinationRule);
  if (router !== 'istio' || service === null || rules === null) return;
  const isStableHost = (host: unknown): boolean => {
    const serviceHost = parseServiceHost(asString(host) ?? '', namespace);
    return serviceHost?.name === service && serviceHost.namespace === namespace;
  };
  const definedSubsets = rules
    .filter((rule) => canRuleHostMatchService(rule, service, namespace))
    .flatMap(({ spec }) => asArray(asRecord(spec)['subsets']).map((subset) => asRecord(subset)['name']));
  for (const ref of routes) {
    const missingSubsets = listActiveDestinations(getCachedObject(context.cache, ref)?.['spec'])
      .filter(({ host, subset }) => subset && isStableHost(host) && !definedSubsets.includes(subset))
      .map(({ subset }) => toSanitizedLine(String(subset)));
    if (missingSubsets.length === 0) continue;
    const where = formatObjectRef(ref);
    report('istio-undefined-subset', {
      where,
      message: `${where} routes to subset ${formatNameList([...new Set(missingSubsets)])} of Service ${service}, which no DestinationRule in namespace ${namespace} defines.`,
      advice:
        'Unless a DestinationRule in another namespace defines it, these requests get a 503. Define the subset, or remove `subset`.',
    });
  }
};

/**
 * Promoting a pod template with different labels leaves a DestinationRule subset without pods, so requests to that
 * subset fail.
 */
const checkSubsetsLosingPods = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const { service, namespace } = target;
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null || service === null || target.template === null) return;
  const pods = {
    service,
    namespace,
    currentLabels: stable.labels,
    newLabels: withReleasedTemplate(stable, target).labels,
  };
  for (const rule of getListedObjects(context, COPIED_RESOURCE_KINDS.DestinationRule)) {
    const names = listSubsetsLosingPods(rule, pods).slice(0, 5).map(toSanitizedLine);
    if (names.length === 0) continue;
    reportPolicyMismatch(report, 'istio-subset-labels', target, {
      kind: 'DestinationRule',
      name: rule.metadata.name,
      fact: `has ${names.length === 1 ? 'subset' : 'subsets'} ${names.join(', ')} matching stable's pod labels, but the new version has different labels`,
      consequence: 'after promotion, requests that a VirtualService routes to that subset would get a 503',
      advice: 'Select the subset by labels that both versions have.',
    });
  }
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
const checkIstioConsistentHash = (context: CheckContext, report: ReportFinding): void => {
  const { service, canaryService, namespace, router } = context.target;
  if (router !== 'istio' || service === null || canaryService === null) return;
  for (const rule of getListedObjects(context, COPIED_RESOURCE_KINDS.DestinationRule)) {
    if (!canRuleHostMatchService(rule, service, namespace) || !pinsClientsByHash(rule)) continue;
    const where = `DestinationRule ${namespace}/${rule.metadata.name}`;
    report('mesh-consistent-hash', {
      where,
      message: `${where} uses consistentHash, which pins each client to a pod but not to a version. During the rollout, one client's requests go to both versions.`,
      advice: 'Make sure that the app does not keep session state in a single pod.',
    });
  }
};

/**
 * Checks for Istio DestinationRules that miss the canary's host or use consistent hashing, and for subsets that are
 * undefined or would lose their pods.
 */
export const checkDestinationRules = (context: CheckContext, report: ReportFinding): void => {
  checkPoliciesCoverBothVersions(context, report, 'istio-destination-rule-mismatch', 'DestinationRule');
  checkSubsetsLosingPods(context, report);
  checkIstioConsistentHash(context, report);
  checkUndefinedSubsets(context, report);
};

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
const listServiceProfilePrefixes = ({ cache, target }: CheckContext): readonly string[] => {
  const prefixes: string[] = [];
  for (const ref of target.routes) {
    const route = getCachedObject(cache, ref);
    if (route === null || !isLinkerdRoute(route)) continue;
    for (const { name, namespace } of listServiceParentRefs(route)) {
      if (typeof name === 'string') prefixes.push(`${name}.${asString(namespace) ?? ref.namespace}.svc.`);
    }
  }
  return prefixes;
};

/**
 * While a ServiceProfile exists, Linkerd's proxies use it instead of the route:
 * https://linkerd.io/2/reference/httproute/
 */
export const checkLinkerdServiceProfiles = (context: CheckContext, report: ReportFinding): void => {
  const prefixes = listServiceProfilePrefixes(context);
  for (const { metadata } of getListedObjects(context, SERVICE_PROFILE)) {
    if (!prefixes.some((prefix) => metadata.name.startsWith(prefix))) continue;
    reportPolicyMismatch(report, 'linkerd-service-profile', context.target, {
      kind: SERVICE_PROFILE.kind,
      name: metadata.name,
      fact: "applies to the route's parent Service",
      consequence: 'Linkerd uses the profile instead of the route, so traffic would not be split',
      advice: 'Move its retries and timeouts to route annotations, and delete the ServiceProfile.',
    });
  }
};

const TRAEFIK_MIDDLEWARE = defineResourceKind('traefik.io/v1alpha1', 'Middleware', 'middlewares');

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

/** Each kind is listed only for the routes that it can affect, so that other users do not need the RBAC permission. */
export const LINKERD_LISTS: readonly ListedKind[] = [
  {
    kind: SERVICE_PROFILE,
    why: 'detect Linkerd ServiceProfiles that override the route',
    when: (context) => listServiceProfilePrefixes(context).length > 0,
  },
  {
    kind: TRAEFIK_MIDDLEWARE,
    why: 'detect headers that bypass the canary',
    when: ({ target }) => listIngressRoutes(target).length > 0,
  },
];

export const checkLinkerdOverrideMiddlewares = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const middlewareNames = listIngressRoutes(target)
    .flatMap((ref) => getCachedObject(cache, ref) ?? [])
    .flatMap(listMiddlewareNames);
  for (const middleware of getListedObjects(context, TRAEFIK_MIDDLEWARE)) {
    const { name } = middleware.metadata;
    if (!middlewareNames.includes(name) || !overridesDestinationToStable(middleware, target)) continue;
    report('linkerd-override-middleware', {
      where: `Middleware ${target.namespace}/${name}`,
      message: `Middleware ${name} sets the \`${DST_OVERRIDE_HEADER}\` header to Service ${target.service} on every request. If the Linkerd proxy honours that header, the canary gets no traffic.`,
      advice: "Set `route` to the mesh's own route instead of the IngressRoute (docs/routers/README.md).",
    });
  }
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
  { target }: CheckContext,
  report: ReportFinding,
  service: KubeObject,
  routes: readonly KubeObject[],
): void => {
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
  if (portRanges === undefined || route === undefined) return;
  reportPolicyMismatch(report, 'linkerd-opaque-port', target, {
    kind: SERVICE.kind,
    name: service.metadata.name,
    fact: `lists the port of ${route.kind} ${route.metadata.name} in ${OPAQUE_PORTS_ANNOTATION}`,
    consequence: 'Linkerd forwards these connections without using the route, so traffic would not be split',
    advice: 'Remove the port from that annotation, on the pods too, or use `route: replicas`.',
  });
};

/**
 * With `istio.io/ingress-use-waypoint`, gateway traffic also goes through the waypoint, so a route on each splits it
 * twice: https://github.com/istio/istio/pull/52985
 */
const checkWaypointDoubleSplit = (
  { target }: CheckContext,
  report: ReportFinding,
  { metadata }: KubeObject,
  routes: readonly KubeObject[],
): void => {
  const kinds = routes.flatMap(listParentRefs).map(({ kind }) => kind ?? 'Gateway');
  if (metadata.labels?.[USE_WAYPOINT_LABEL] !== 'true' || !kinds.includes('Service') || !kinds.includes('Gateway'))
    return;
  const where = `Service ${target.namespace}/${metadata.name}`;
  report('istio-split-twice', {
    where,
    message: `${where} has ${USE_WAYPOINT_LABEL}. The waypoint splits the gateway's stable traffic a second time, so the canary gets up to twice its weight.`,
    advice: 'Set `route` to only the route whose parent is the Service. Gateway traffic goes through that route too.',
  });
};

/**
 * A VirtualService's `hosts` names the destination, but users often put the caller there:
 * https://github.com/istio/istio/issues/9268
 */
const checkVirtualServiceHosts = (
  { cache, target }: CheckContext,
  report: ReportFinding,
  services: readonly KubeObject[],
  routes: readonly KubeObject[],
): void => {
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
    return;
  report('istio-host-of-caller', {
    where: 'route',
    message: `The VirtualService handles calls to ${toSanitizedLine(String(host))}, which is another workload's Service. Calls to ${target.service} are not split.`,
    advice: `Put ${target.service} in \`hosts\`. To match on the caller, use \`sourceLabels\` in \`match\`.`,
  });
};

export const checkMeshAppliesRoutes = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const services = getListedObjects(context, SERVICE);
  const service = services.find(({ metadata }) => metadata.name === target.service);
  if (service === undefined) return;
  const routes = target.routes.flatMap((ref) => getCachedObject(cache, ref) ?? []);
  checkLinkerdOpaquePorts(context, report, service, routes);
  checkWaypointDoubleSplit(context, report, service, routes);
  checkVirtualServiceHosts(context, report, services, routes);
};
