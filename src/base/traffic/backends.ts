// Finds the Services to which a route of any kind sends requests.
import { asBuiltInKind } from '../kube/built-in.ts';
import { isSameKind } from '../kube/identity.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { ResourceKind } from '../kube/refs.ts';
import type { ServiceBackend, ServiceHost } from '../kube/service-host.ts';
import type { TrafficPathKind } from '../ports/rule.ts';

export const INGRESS: ResourceKind = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };

export type RouteReader = Pick<TrafficPathKind, 'type' | 'routesToService' | 'listBackends'>;

export const listRouteTypes = (routeKinds: readonly RouteReader[]): readonly ResourceKind[] => [
  ...new Map(
    [INGRESS, ...routeKinds.map(({ type }) => type)].map((type) => [`${type.apiVersion}/${type.plural}`, type]),
  ).values(),
];

/** Lists the Services in an Ingress's standard backend fields, which mean the same to every controller. */
export const listIngressBackends = (ingress: KubeObject): readonly ServiceBackend[] => {
  const { rules = [], defaultBackend } = asBuiltInKind('Ingress', ingress).spec ?? {};
  const paths = rules.flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path, backend }) => ({ backend, matchKey: `${host} ${path}` })),
  );
  const { namespace = '' } = ingress.metadata;
  return [{ backend: defaultBackend, matchKey: 'default' }, ...paths].flatMap(({ backend, matchKey }) => {
    const { name, port } = backend?.service ?? {};
    return name === undefined ? [] : { name, namespace, port: port?.number ?? port?.name ?? null, matchKey };
  });
};

/** With this port, the backend of an Ingress names an action of the AWS Load Balancer Controller, and no Service. */
const ALB_ACTION_PORT = 'use-annotation';

/** A route that names its Services indirectly, as through an upstream, is asked about each of `knownServices`. */
export const listRouteBackends = (
  route: KubeObject,
  routeKinds: readonly RouteReader[],
  knownServices: readonly ServiceHost[],
): readonly ServiceBackend[] => {
  const kinds = routeKinds.filter(({ type }) => isSameKind(type, route));
  const named = isSameKind(route, INGRESS)
    ? listIngressBackends(route).filter(({ port }) => port !== ALB_ACTION_PORT)
    : kinds.flatMap(({ listBackends }) => listBackends?.(route) ?? []);
  const text = JSON.stringify([route['spec'], route.metadata.annotations]);
  const indirect = knownServices
    .filter(({ name }) => text.includes(name) && !named.some((backend) => backend.name === name))
    .filter((service) => kinds.some(({ routesToService }) => routesToService(route, service)));
  return [...named, ...indirect.map((service) => ({ ...service, port: null }))];
};
