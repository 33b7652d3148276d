import { type KubeObject, type ObjectRef, objectRef } from '../../src/kube/objects/objects.ts';
import { type Fields, fieldsOf, listOf } from '../../src/util/shape.ts';
import { type World, worldOf } from '../conformance/world.ts';

// RouteTables and VirtualServices of Gloo, for tests. Nothing here asks the adapter anything.

const API_VERSION = 'gateway.solo.io/v1';
export const routeTable = objectRef(
  { apiVersion: API_VERSION, kind: 'RouteTable', plural: 'routetables' },
  'shop',
  'checkout',
);
export const virtualService = objectRef(
  { apiVersion: API_VERSION, kind: 'VirtualService', plural: 'virtualservices' },
  'shop',
  'checkout',
);

export const kube = (name: string, port = 80): Fields => ({ kube: { ref: { name, namespace: 'shop' }, port } });
export const upstream = (name: string): Fields => ({
  upstream: { name: `shop-${name}-80`, namespace: 'gloo-system' },
});
export const weighted = (destination: Fields, weight?: number): Fields => ({
  destination,
  ...(weight === undefined ? {} : { weight }),
});

export const single = (destination: Fields, prefix = '/'): Fields => ({
  matchers: [{ prefix }],
  routeAction: { single: destination },
  options: { timeout: '10s' },
});
export const multi = (destinations: unknown, prefix = '/'): Fields => ({
  matchers: [{ prefix }],
  routeAction: { multi: { destinations } },
});

export const routeOf = (routes: unknown, ref: ObjectRef = routeTable): KubeObject => ({
  apiVersion: API_VERSION,
  kind: ref.kind,
  metadata: { name: 'checkout', namespace: 'shop', uid: 'uid-1', generation: 2, resourceVersion: '5' },
  spec: ref.kind === 'RouteTable' ? { routes } : { virtualHost: { domains: ['*'], routes } },
});
export const withStatus = (object: KubeObject, state: unknown, reason?: string): KubeObject => ({
  ...object,
  status: { statuses: { 'gloo-system': { state, ...(reason === undefined ? {} : { reason }) } } },
});
export const worldWith = (routes: unknown, ref: ObjectRef = routeTable): World =>
  worldOf([{ ref, object: withStatus(routeOf(routes, ref), 'Accepted') }]);

export const routesOf = ({ kind, ...object }: KubeObject): readonly Fields[] => {
  const spec = fieldsOf(object['spec']);
  return listOf(kind === 'RouteTable' ? spec['routes'] : fieldsOf(spec['virtualHost'])['routes']).map(fieldsOf);
};
export const withRoutes = (object: KubeObject, routes: readonly unknown[]): KubeObject => {
  const spec = fieldsOf(object['spec']);
  const changed =
    object.kind === 'RouteTable'
      ? { ...spec, routes }
      : { ...spec, virtualHost: { ...fieldsOf(spec['virtualHost']), routes } };
  return { ...object, spec: changed };
};

/** The destinations of a route, each with its weight; one alone has all. */
export const entriesOf = ({
  routeAction,
}: Fields): readonly { destination: Fields; weight: number; more: Fields }[] => {
  const action = fieldsOf(routeAction);
  if (action['single'] !== undefined) return [{ destination: fieldsOf(action['single']), weight: 1, more: {} }];
  return listOf(fieldsOf(action['multi'])['destinations']).map((one) => {
    const { destination, weight, ...more } = fieldsOf(one);
    return { destination: fieldsOf(destination), weight: Number(weight ?? 0), more };
  });
};

export const nameOf = (destination: Fields): string => {
  const named = fieldsOf(fieldsOf(destination['kube'])['ref'])['name'];
  const discovered = String(fieldsOf(destination['upstream'])['name'] ?? '');
  return String(named ?? discovered.replace(/^shop-/, '').replace(/-\d+$/, ''));
};
