// Where a mesh does not apply a route, or a DestinationRule, to the canary as it does to stable's Service.
import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { COPIED } from '../../kube/objects/copied-kinds.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  objectIn,
  refKey,
  refText,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { serviceOfHost } from '../../kube/objects/service-host.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { someOf } from '../../util/nearest.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { hasService, subsetsLeft } from '../../workloads/deployment/canary/destination-rules.ts';
import { selects, serviceSelector } from '../../workloads/deployment/read/selectors.ts';
import { items, plain } from '../../workloads/deployment/read/shape.ts';
import { withNewTemplate } from '../../workloads/deployment/read/template.ts';
import { findOneSided } from './copied.ts';
import { mismatch, resource } from './mismatch.ts';

/** The destinations that get requests: one alone needs no weight. */
const destinationsIn = (spec: unknown): readonly Fields[] =>
  ['http', 'tls', 'tcp']
    .flatMap((section) => listOf(fieldsOf(spec)[section]))
    .map((rule) => listOf(fieldsOf(rule)['route']).map(fieldsOf))
    .flatMap((entries) => entries.filter(({ weight }) => entries.length === 1 || Number(weight) > 0))
    .map(({ destination }) => fieldsOf(destination));

/**
 * Requests for a subset that nothing defines are answered 503 (https://github.com/istio/istio/issues/6335), while the canary
 * needs none: it would seem the cure until the release ends. Only a warning, as rules of other namespaces are not seen.
 */
const findUndefinedSubsets = (
  cache: ObjectCache,
  { namespace, service, routes, router }: Target,
): readonly Finding[] => {
  const rules = cache.lists.get(refKey(listRef(COPIED.DestinationRule, namespace)));
  if (router !== 'istio' || service === null || rules === undefined) return [];
  const isStable = (host: unknown): boolean => {
    const found = serviceOfHost(textOf(host) ?? '', namespace);
    return found?.name === service && found.namespace === namespace;
  };
  const defined = rules
    .filter((rule) => hasService(rule, service, namespace))
    .flatMap(({ spec }) => listOf(fieldsOf(spec)['subsets']).map((subset) => fieldsOf(subset)['name']));
  return routes.flatMap((ref): readonly Finding[] => {
    const missing = destinationsIn(objectIn(cache, ref)?.['spec']).flatMap(({ host, subset }) =>
      subset && isStable(host) && !defined.includes(subset) ? [plain(String(subset))] : [],
    );
    if (missing.length === 0) return [];
    const where = refText(ref);
    const message = `${where} routes to subset ${someOf([...new Set(missing)])} of Service ${service}, which no DestinationRule in namespace ${namespace} defines.`;
    const advice =
      'Unless a DestinationRule in another namespace defines it, these requests get a 503. Define the subset, or remove `subset`.';
    return [finding('istio-undefined-subset', where, message, advice)];
  });
};

/** Promoting a template with different labels empties the subset, so requests to it fail. */
const findLeftSubsets = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const { service, namespace } = target;
  if (stable === null || service === null || target.template === null) return [];
  const pods = { service, namespace, now: stable.labels, next: withNewTemplate(stable, target).labels };
  return listIn(cache, listRef(COPIED.DestinationRule, namespace)).flatMap((rule) => {
    const names = subsetsLeft(rule, pods).slice(0, 5).map(plain);
    if (names.length === 0) return [];
    return [
      mismatch('istio-subset-labels', target, {
        kind: 'DestinationRule',
        name: rule.metadata.name,
        fact: `has ${names.length === 1 ? 'subset' : 'subsets'} ${names.join(', ')} matching stable's pod labels, but the new version has different labels`,
        consequence: 'after promotion, requests that a VirtualService routes to that subset would get a 503',
        advice: 'Select the subset by labels that both versions have.',
      }),
    ];
  });
};

const isHashed = (holder: unknown): boolean => {
  const policy = fieldsOf(fieldsOf(holder)['trafficPolicy']);
  return [policy, ...listOf(policy['portLevelSettings'])].some(
    (settings) => fieldsOf(fieldsOf(settings)['loadBalancer'])['consistentHash'] !== undefined,
  );
};

const holdsCallers = ({ spec }: KubeObject): boolean => [spec, ...listOf(fieldsOf(spec)['subsets'])].some(isHashed);

/**
 * The hash picks a pod after the weights have picked the host (istio.io/api,
 * networking/v1alpha3/destination_rule.proto), so a client is pinned to one pod of each version.
 */
const findHashedCallers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const { service, canaryService, namespace, router } = target;
  if (router !== 'istio' || service === null || canaryService === null) return [];
  return listIn(cache, listRef(COPIED.DestinationRule, namespace))
    .filter((rule) => hasService(rule, service, namespace) && holdsCallers(rule))
    .map(({ metadata: { name } }) =>
      finding(
        'mesh-consistent-hash',
        `DestinationRule ${namespace}/${name}`,
        `DestinationRule ${namespace}/${name} uses consistentHash, which pins each client to a pod but not to a version. During the rollout, one client's requests go to both versions.`,
        'Make sure that the app does not keep session state in a single pod.',
      ),
    );
};

/** Settings for connections to stable's host that miss the canary's, and subsets that the new version leaves. */
export const findDestinationRules = (cache: ObjectCache, target: Target): readonly Finding[] => [
  ...findOneSided('istio-destination-rule-mismatch', 'DestinationRule', target, cache),
  ...findLeftSubsets(cache, target),
  ...findHashedCallers(cache, target),
  ...findUndefinedSubsets(cache, target),
];

/** https://linkerd.io/2/reference/service-profiles/ */
export const SERVICE_PROFILE = resource('linkerd.io/v1alpha2', 'ServiceProfile', 'serviceprofiles');

const serviceParentsOf = (route: KubeObject): readonly Fields[] =>
  listOf(fieldsOf(route['spec'])['parentRefs'])
    .map(fieldsOf)
    .filter(({ kind }) => kind === 'Service');

const isLinkerd = (route: KubeObject): boolean =>
  listOf(fieldsOf(route['status'])['parents']).some((parent) =>
    (textOf(fieldsOf(parent)['controllerName']) ?? '').startsWith('linkerd.io/'),
  );

/** `checkout.shop.`: what the name of a profile begins with; the domain of the cluster follows. */
const profilePrefixes = (cache: ObjectCache, { routes }: Target): readonly string[] =>
  routes.flatMap((ref) => {
    const route = objectIn(cache, ref);
    if (route === null || !isLinkerd(route)) return [];
    return serviceParentsOf(route).flatMap(({ name, namespace }) =>
      typeof name === 'string' ? [`${name}.${textOf(namespace) ?? ref.namespace}.svc.`] : [],
    );
  });

/** Only with a Linkerd route, so that other users do not need the permission. */
export const serviceProfileReads = (cache: ObjectCache, target: Target): readonly ListRef[] =>
  profilePrefixes(cache, target).length === 0 ? [] : [listRef(SERVICE_PROFILE, target.namespace)];

/** https://linkerd.io/2/reference/httproute/: proxies use the profile, rather than the route, as long as it exists. */
export const findServiceProfiles = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const prefixes = profilePrefixes(cache, target);
  return listIn(cache, listRef(SERVICE_PROFILE, target.namespace))
    .filter(({ metadata }) => prefixes.some((prefix) => metadata.name.startsWith(prefix)))
    .map(({ metadata }) =>
      mismatch('linkerd-service-profile', target, {
        kind: SERVICE_PROFILE.kind,
        name: metadata.name,
        fact: "applies to the route's parent Service",
        consequence: 'Linkerd uses the profile instead of the route, so traffic would not be split',
        advice: 'Move its retries and timeouts to route annotations, and delete the ServiceProfile.',
      }),
    );
};

export const MIDDLEWARE = resource('traefik.io/v1alpha1', 'Middleware', 'middlewares');

/** In its ingress mode Linkerd goes by this header, not by the address that was called: https://linkerd.io/2.9/tasks/using-ingress/ */
const OVERRIDE = 'l5d-dst-override';

const routesOf = ({ routes }: Target) => routes.filter(({ kind }) => kind === 'IngressRoute');

const middlewaresOf = (route: KubeObject): readonly unknown[] =>
  listOf(fieldsOf(route['spec'])['routes'])
    .flatMap((rule) => listOf(fieldsOf(rule)['middlewares']).map(fieldsOf))
    .filter(({ namespace }) => !namespace || namespace === route.metadata.namespace)
    .map(({ name }) => name);

const namesStable = (middleware: KubeObject, { service, namespace }: Target): boolean =>
  Object.entries(fieldsOf(fieldsOf(fieldsOf(middleware['spec'])['headers'])['customRequestHeaders'])).some(
    ([name, value]) => name.toLowerCase() === OVERRIDE && (textOf(value) ?? '').startsWith(`${service}.${namespace}.`),
  );

export const middlewareReads = (target: Target): readonly ListRef[] =>
  routesOf(target).length === 0 ? [] : [listRef(MIDDLEWARE, target.namespace)];

export const findMiddlewares = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const used = routesOf(target)
    .flatMap((ref) => objectIn(cache, ref) ?? [])
    .flatMap(middlewaresOf);
  if (used.length === 0) return [];
  return listIn(cache, listRef(MIDDLEWARE, target.namespace))
    .filter((one) => used.includes(one.metadata.name) && namesStable(one, target))
    .map(({ metadata: { name } }) =>
      finding(
        'linkerd-override-middleware',
        `Middleware ${target.namespace}/${name}`,
        `Middleware ${name} sets the \`${OVERRIDE}\` header to Service ${target.service} on every request. If the Linkerd proxy honours that header, the canary gets no traffic.`,
        "Set `route` to the mesh's own route instead of the IngressRoute (docs/routers/README.md).",
      ),
    );
};

const OPAQUE = 'config.linkerd.io/opaque-ports';
const THROUGH_WAYPOINT = 'istio.io/ingress-use-waypoint';

const parentsOf = (route: KubeObject): readonly Fields[] => items(fieldsOf(route['spec'])['parentRefs']);

/** `80,4000-4100` */
const isListed = (list: string, port: unknown): boolean =>
  list.split(',').some((part) => {
    const [from = Number.NaN, to = from] = part.split('-').map(Number);
    return from <= Number(port) && Number(port) <= to;
  });

/** An opaque port is passed on as TCP, without routing: https://linkerd.io/2/features/protocol-detection/ */
const opaque = (target: Target, service: KubeObject, routes: readonly KubeObject[]): readonly Finding[] => {
  const list = service.metadata.annotations?.[OPAQUE];
  const all = (asKind('Service', service).spec?.ports ?? []).map(({ port }) => port);
  const isPassedOver = ({ kind, name, port }: Fields): boolean =>
    kind === 'Service' &&
    name === service.metadata.name &&
    (port == null ? all : [port]).every((one) => isListed(list ?? '', one));
  const route = routes.find(
    (one) => /^(?:HTTP|GRPC)Route$/.test(one.kind) && isLinkerd(one) && parentsOf(one).every(isPassedOver),
  );
  if (list === undefined || route === undefined) return [];
  return [
    mismatch('linkerd-opaque-port', target, {
      kind: SERVICE.kind,
      name: service.metadata.name,
      fact: `lists the port of ${route.kind} ${route.metadata.name} in ${OPAQUE}`,
      consequence: 'Linkerd forwards these connections without using the route, so traffic would not be split',
      advice: 'Remove the port from that annotation, on the pods too, or use `route: replicas`.',
    }),
  ];
};

/** https://github.com/istio/istio/pull/52985 */
const splitTwice = (target: Target, { metadata }: KubeObject, routes: readonly KubeObject[]): readonly Finding[] => {
  const kinds = routes.flatMap(parentsOf).map(({ kind }) => kind ?? 'Gateway');
  if (metadata.labels?.[THROUGH_WAYPOINT] !== 'true' || !kinds.includes('Service') || !kinds.includes('Gateway'))
    return [];
  const where = `Service ${target.namespace}/${metadata.name}`;
  return [
    finding(
      'istio-split-twice',
      where,
      `${where} has ${THROUGH_WAYPOINT}. The waypoint splits the gateway's stable traffic a second time, so the canary gets up to twice its weight.`,
      'Set `route` to only the route whose parent is the Service. Gateway traffic goes through that route too.',
    ),
  ];
};

/** `hosts` is the destination, but users often put the caller there: https://github.com/istio/istio/issues/9268 */
const hostOfCaller = (
  cache: ObjectCache,
  target: Target,
  services: readonly KubeObject[],
  routes: readonly KubeObject[],
): readonly Finding[] => {
  const specs = routes.filter(({ kind }) => kind === 'VirtualService').map(({ spec }) => fieldsOf(spec));
  const labels = deploymentIn(cache, target, 'stable')?.labels ?? {};
  const isOfOthers = (host: unknown): boolean => {
    const named = serviceOfHost(String(host), target.namespace);
    const service = services.find(
      ({ metadata }) => metadata.name === named?.name && named.namespace === target.namespace,
    );
    return service !== undefined && serviceSelector(service) !== null && !selects(service, labels);
  };
  const [host, ...more] = specs.flatMap(({ hosts }) => listOf(hosts));
  // One that leads to its host too is a front of several Services.
  const isFront = specs.flatMap(destinationsIn).some((destination) => isOfOthers(destination['host']));
  if (isFront || ![host, ...more].every(isOfOthers) || specs.some(({ gateways }) => gateways != null)) return [];
  return [
    finding(
      'istio-host-of-caller',
      'route',
      `The VirtualService handles calls to ${plain(String(host))}, which is another workload's Service. Calls to ${target.service} are not split.`,
      `Put ${target.service} in \`hosts\`. To match on the caller, use \`sourceLabels\` in \`match\`.`,
    ),
  ];
};

export const findUnappliedRoutes = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const services = listIn(cache, listRef(SERVICE, target.namespace));
  const service = services.find(({ metadata }) => metadata.name === target.service);
  const routes = target.routes.flatMap((ref) => objectIn(cache, ref) ?? []);
  if (service === undefined) return [];
  return [
    ...opaque(target, service, routes),
    ...splitTwice(target, service, routes),
    ...hostOfCaller(cache, target, services, routes),
  ];
};
