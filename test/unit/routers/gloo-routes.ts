import { createObjectRef, type KubeObject, type ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { type World, worldOf } from '../../conformance/world.ts';

// Builders and readers of Gloo RouteTables and VirtualServices for tests. They are independent of the adapter under
// test.

const API_VERSION = 'gateway.solo.io/v1';
export const routeTable = createObjectRef(
  { apiVersion: API_VERSION, kind: 'RouteTable', plural: 'routetables' },
  'shop',
  'checkout',
);
export const virtualService = createObjectRef(
  { apiVersion: API_VERSION, kind: 'VirtualService', plural: 'virtualservices' },
  'shop',
  'checkout',
);

export const kube = (name: string, port = 80): UnknownRecord => ({ kube: { ref: { name, namespace: 'shop' }, port } });
export const upstream = (name: string): UnknownRecord => ({
  upstream: { name: `shop-${name}-80`, namespace: 'gloo-system' },
});
export const weighted = (destination: UnknownRecord, weight?: number): UnknownRecord => ({
  destination,
  ...(weight === undefined ? {} : { weight }),
});

export const single = (destination: UnknownRecord, prefix = '/'): UnknownRecord => ({
  matchers: [{ prefix }],
  routeAction: { single: destination },
  options: { timeout: '10s' },
});
export const multi = (destinations: unknown, prefix = '/'): UnknownRecord => ({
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

export const routesOf = ({ kind, ...object }: KubeObject): readonly UnknownRecord[] => {
  const spec = asRecord(object['spec']);
  return asArray(kind === 'RouteTable' ? spec['routes'] : asRecord(spec['virtualHost'])['routes']).map(asRecord);
};
export const withRoutes = (object: KubeObject, routes: readonly unknown[]): KubeObject => {
  const spec = asRecord(object['spec']);
  const newSpec =
    object.kind === 'RouteTable'
      ? { ...spec, routes }
      : { ...spec, virtualHost: { ...asRecord(spec['virtualHost']), routes } };
  return { ...object, spec: newSpec };
};

/** Returns a route's destinations with their weights. A `single` destination gets all traffic. */
export const entriesOf = ({
  routeAction,
}: UnknownRecord): readonly { destination: UnknownRecord; weight: number; more: UnknownRecord }[] => {
  const action = asRecord(routeAction);
  if (action['single'] !== undefined) return [{ destination: asRecord(action['single']), weight: 1, more: {} }];
  return asArray(asRecord(action['multi'])['destinations']).map((entry) => {
    const { destination, weight, ...more } = asRecord(entry);
    return { destination: asRecord(destination), weight: Number(weight ?? 0), more };
  });
};

export const nameOf = (destination: UnknownRecord): string => {
  const serviceName = asRecord(asRecord(destination['kube'])['ref'])['name'];
  const upstreamName = String(asRecord(destination['upstream'])['name'] ?? '');
  return String(serviceName ?? upstreamName.replace(/^shop-/, '').replace(/-\d+$/, ''));
};
