import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import { type ClusterSnapshot, createClusterSnapshot } from '../../../conformance/world.ts';

// Builders and readers of Gloo RouteTables and VirtualServices for tests. They are independent of the adapter under
// test.

const API_VERSION = 'gateway.solo.io/v1';
export const glooRouteTableRef = createObjectRef(
  { apiVersion: API_VERSION, kind: 'RouteTable', plural: 'routetables' },
  'shop',
  'checkout',
);
export const glooVirtualServiceRef = createObjectRef(
  { apiVersion: API_VERSION, kind: 'VirtualService', plural: 'virtualservices' },
  'shop',
  'checkout',
);

export const buildKubeDestination = (name: string, port = 80): UnknownRecord => ({
  kube: { ref: { name, namespace: 'shop' }, port },
});
export const buildUpstreamDestination = (name: string): UnknownRecord => ({
  upstream: { name: `shop-${name}-80`, namespace: 'gloo-system' },
});
export const buildWeightedDestination = (destination: UnknownRecord, weight?: number): UnknownRecord => ({
  destination,
  ...(weight === undefined ? {} : { weight }),
});

export const buildSingleDestinationRoute = (destination: UnknownRecord, prefix = '/'): UnknownRecord => ({
  matchers: [{ prefix }],
  routeAction: { single: destination },
  options: { timeout: '10s' },
});
export const buildMultiDestinationRoute = (destinations: unknown, prefix = '/'): UnknownRecord => ({
  matchers: [{ prefix }],
  routeAction: { multi: { destinations } },
});

export const buildGlooObject = (routes: unknown, ref: ObjectRef = glooRouteTableRef): KubeObject => ({
  apiVersion: API_VERSION,
  kind: ref.kind,
  metadata: { name: 'checkout', namespace: 'shop', uid: 'uid-1', generation: 2, resourceVersion: '5' },
  spec: ref.kind === 'RouteTable' ? { routes } : { virtualHost: { domains: ['*'], routes } },
});
export const withGlooStatus = (object: KubeObject, state: unknown, reason?: string): KubeObject => ({
  ...object,
  status: { statuses: { 'gloo-system': { state, ...(reason === undefined ? {} : { reason }) } } },
});
export const buildGlooSnapshot = (routes: unknown, ref: ObjectRef = glooRouteTableRef): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object: withGlooStatus(buildGlooObject(routes, ref), 'Accepted') }]);

export const getGlooRoutes = ({ kind, ...object }: KubeObject): readonly UnknownRecord[] => {
  const spec = asRecord(object['spec']);
  return asArray(kind === 'RouteTable' ? spec['routes'] : asRecord(spec['virtualHost'])['routes']).map(asRecord);
};
export const withGlooRoutes = (object: KubeObject, routes: readonly unknown[]): KubeObject => {
  const spec = asRecord(object['spec']);
  const newSpec =
    object.kind === 'RouteTable'
      ? { ...spec, routes }
      : { ...spec, virtualHost: { ...asRecord(spec['virtualHost']), routes } };
  return { ...object, spec: newSpec };
};

/** Returns a route's destinations with their weights. A `single` destination gets all traffic. */
export const readGlooDestinations = ({
  routeAction,
}: UnknownRecord): readonly { destination: UnknownRecord; weight: number; more: UnknownRecord }[] => {
  const action = asRecord(routeAction);
  if (action['single'] !== undefined) return [{ destination: asRecord(action['single']), weight: 1, more: {} }];
  return asArray(asRecord(action['multi'])['destinations']).map((entry) => {
    const { destination, weight, ...more } = asRecord(entry);
    return { destination: asRecord(destination), weight: Number(weight ?? 0), more };
  });
};

export const getGlooServiceName = (destination: UnknownRecord): string => {
  const serviceName = asRecord(asRecord(destination['kube'])['ref'])['name'];
  const upstreamName = String(asRecord(destination['upstream'])['name'] ?? '');
  return String(serviceName ?? upstreamName.replace(/^shop-/, '').replace(/-\d+$/, ''));
};
