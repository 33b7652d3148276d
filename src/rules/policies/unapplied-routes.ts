// Where a mesh does not apply a route to stable's Service as its weights say.

import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, objectIn, SERVICE } from '../../kube/objects/objects.ts';
import { serviceOfHost } from '../../kube/objects/service-host.ts';
import type { CheckRow } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import { deploymentIn } from '../../workloads/deployment/canary/arms.ts';
import { selects, serviceSelector } from '../../workloads/deployment/read/selectors.ts';
import { items, plain } from '../../workloads/deployment/read/shape.ts';
import { mismatch, warningRow } from './mismatch.ts';
import { isLinkerd } from './service-profiles.ts';
import { destinationsIn } from './undefined-subsets.ts';

const OPAQUE = 'config.linkerd.io/opaque-ports';
const THROUGH_WAYPOINT = 'istio.io/ingress-use-waypoint';

export const UNAPPLIED_ROUTE_ROWS: readonly CheckRow[] = [
  {
    found: 'a Service whose port is opaque to Linkerd, as the parent of an HTTPRoute or GRPCRoute',
    handling: 'refuses: Linkerd then ignores the route',
    code: 'policy-mismatch',
    override: '`allow: Service/NAME`',
  },
  warningRow(
    `\`${THROUGH_WAYPOINT}\` on the Service, and routes of both the gateway and the mesh`,
    "warns: the gateway's requests are split twice",
  ),
  warningRow(
    'a VirtualService of the mesh whose host is the Service of other pods',
    "warns: calls of stable's own Service are not split",
  ),
];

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
      fact: `has the port of ${route.kind} ${route.metadata.name} in ${OPAQUE}`,
      consequence: 'Linkerd passes its connections on without the route, so no request would be split',
      advice: 'take the port out of that annotation, also on the pods, or use `route: replicas`',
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
      `${where} has ${THROUGH_WAYPOINT}: what the gateway leaves to stable is split again by the waypoint, so that its users meet the canary up to twice as often as the weight says`,
      'Name in `route` only the one whose parent is the Service: the requests of the gateway pass it too.',
    ),
  ];
};

/** `hosts` is whom a call is for, and people write who makes it: https://github.com/istio/istio/issues/9268 */
const hostOfCaller = (
  seen: ObjectCache,
  target: Target,
  services: readonly KubeObject[],
  routes: readonly KubeObject[],
): readonly Finding[] => {
  const specs = routes.filter(({ kind }) => kind === 'VirtualService').map(({ spec }) => fieldsOf(spec));
  const labels = deploymentIn(seen, target, 'stable')?.labels ?? {};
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
      `the VirtualService is for calls to ${plain(String(host))}, the Service of other pods: calls to ${target.service} are not split`,
      `Write ${target.service} in \`hosts\`; who calls is told by \`sourceLabels\` in \`match\`.`,
    ),
  ];
};

export const findUnappliedRoutes = (seen: ObjectCache, target: Target): readonly Finding[] => {
  const services = listIn(seen, listRef(SERVICE, target.namespace));
  const service = services.find(({ metadata }) => metadata.name === target.service);
  const routes = target.routes.flatMap((ref) => objectIn(seen, ref) ?? []);
  if (service === undefined) return [];
  return [
    ...opaque(target, service, routes),
    ...splitTwice(target, service, routes),
    ...hostOfCaller(seen, target, services, routes),
  ];
};
