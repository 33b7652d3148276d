import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../../src/base/util/shape.ts';
import {
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  type BackendListReader,
  buildObjectForRef,
  type WeightedBackend,
  withSpecFields,
} from './weighted-backends.ts';

// Builds VirtualServers, and reads them as F5's controller does, independently of the adapter under test.

const buildF5Ref = (kind: string, plural: string): ObjectRef => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural,
  namespace: 'shop',
  name: 'checkout',
});
export const VIRTUAL_SERVER_REF = buildF5Ref('VirtualServer', 'virtualservers');
export const VIRTUAL_SERVER_ROUTE_REF = buildF5Ref('VirtualServerRoute', 'virtualserverroutes');

const getRoutesFieldName = ({ kind }: Pick<KubeObject, 'kind'>): 'routes' | 'subroutes' =>
  kind === VIRTUAL_SERVER_REF.kind ? 'routes' : 'subroutes';
export const getF5Routes = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])[getRoutesFieldName(object)]).map(asRecord);
export const withF5Routes = (object: KubeObject, routes: readonly unknown[]): KubeObject =>
  withSpecFields(object, { [getRoutesFieldName(object)]: routes });
export const getF5Upstreams = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['upstreams']).map(asRecord);

export const buildF5Upstream = (name: string, service = name, changes: object = {}) => ({
  name,
  service,
  port: 80,
  ...changes,
});
export const buildPassAction = (name: string) => ({ pass: name });
export const buildF5Split = (weight: number, name: string) => ({ weight, action: buildPassAction(name) });

/** The default upstreams: one for another Service, and two for different ports of stable. */
export const DEFAULT_F5_UPSTREAMS = [
  buildF5Upstream('search'),
  buildF5Upstream('main', 'checkout', { 'connect-timeout': '3s', 'lb-method': 'round_robin' }),
  buildF5Upstream('grpc', 'checkout', { port: 9000 }),
];

/** Builds the object as a deep copy without shared references, so that a patch cannot change two places at once. */
export const buildVirtualServer = (
  ref: ObjectRef,
  routes: unknown,
  upstreams: unknown = DEFAULT_F5_UPSTREAMS,
): KubeObject =>
  JSON.parse(
    JSON.stringify(buildObjectForRef(ref, { host: 'shop.example', upstreams, [getRoutesFieldName(ref)]: routes })),
  );

export const buildVirtualServerSnapshot = (
  routes: unknown,
  upstreams: unknown = DEFAULT_F5_UPSTREAMS,
): ClusterSnapshot =>
  createClusterSnapshot([
    { ref: VIRTUAL_SERVER_REF, object: buildVirtualServer(VIRTUAL_SERVER_REF, routes, upstreams) },
  ]);
export const editVirtualServer = (
  snapshot: ClusterSnapshot,
  change: (object: KubeObject) => KubeObject,
): ClusterSnapshot =>
  withUpdatedObject(snapshot, VIRTUAL_SERVER_REF, change(getSnapshotObject(snapshot, VIRTUAL_SERVER_REF)));

const getActionUpstreamName = (action: UnknownRecord): unknown =>
  action['pass'] ?? asRecord(action['proxy'])['upstream'];

/** Resolves an action to its upstream, and the upstream to its Service, as F5's controller does. */
const resolveActionBackend = (object: KubeObject, weight: number, action: UnknownRecord): WeightedBackend => {
  const name = getActionUpstreamName(action);
  const definition = getF5Upstreams(object).find((candidate) => candidate['name'] === name);
  const service = definition === undefined ? `nothing: ${JSON.stringify(action)}` : String(definition['service']);
  const { pass: _pass, proxy, ...rest } = action;
  const { upstream: _upstream, ...proxied } = asRecord(proxy);
  const pair = String(definition?.['port']);
  return { name: service.split('/').at(-1) ?? '', weight, rest: [rest, proxied], pair };
};

const readWeightedBackends = (object: KubeObject, routeOrMatch: UnknownRecord): readonly WeightedBackend[] => {
  const { splits, action } = routeOrMatch;
  if (splits !== undefined)
    return asArray(splits)
      .map(asRecord)
      .map((entry) => resolveActionBackend(object, Number(entry['weight'] ?? 0), asRecord(entry['action'])));
  return action === undefined ? [] : [resolveActionBackend(object, 100, asRecord(action))];
};

export const listF5RoutesAndMatches = (object: KubeObject): readonly UnknownRecord[] =>
  getF5Routes(object).flatMap((route) => [route, ...asArray(route['matches']).map(asRecord)]);

const withoutActionAndSplits = ({ splits: _splits, action: _action, ...rest }: UnknownRecord): UnknownRecord => rest;

const createBackendReader = (kind: string): BackendListReader => ({
  kind,
  lists: (object) => listF5RoutesAndMatches(object).map((routeOrMatch) => readWeightedBackends(object, routeOrMatch)),
  blank: (object) =>
    withSpecFields(
      withF5Routes(
        object,
        getF5Routes(object).map((route) => ({
          ...withoutActionAndSplits(route),
          matches: asArray(route['matches']).map(asRecord).map(withoutActionAndSplits),
        })),
      ),
      { upstreams: getF5Upstreams(object).filter(({ service }) => !String(service).endsWith('checkout-canary')) },
    ),
});
export const f5BackendReaders = [VIRTUAL_SERVER_REF, VIRTUAL_SERVER_ROUTE_REF].map(({ kind }) =>
  createBackendReader(kind),
);

/**
 * Lists the errors for which F5's controller would reject the object and stop serving its host
 * (pkg/apis/configuration/validation/virtualserver.go).
 */
export const listF5ValidationErrors = (object: KubeObject): readonly string[] => {
  const names = getF5Upstreams(object).map(({ name }) => String(name));
  const duplicateErrors = names
    .filter((name, index) => names.indexOf(name) !== index)
    .map((name) => `${name} is defined twice`);
  const routeErrors = listF5RoutesAndMatches(object).flatMap(({ splits, action, route }) => {
    if ([splits, action, route].filter((part) => part !== undefined).length !== 1) return ['not exactly one form'];
    if (splits === undefined) return [];
    const entries = asArray(splits).map(asRecord);
    const sum = entries.reduce((total, { weight }) => total + Number(weight ?? 0), 0);
    return [...(entries.length < 2 ? ['less than two splits'] : []), ...(sum === 100 ? [] : [`the sum is ${sum}`])];
  });
  const actions = listF5RoutesAndMatches(object).flatMap(({ splits, action }) => [
    ...(action === undefined ? [] : [asRecord(action)]),
    ...asArray(splits).map((entry) => asRecord(asRecord(entry)['action'])),
  ]);
  const missingUpstreamErrors = actions
    .map(getActionUpstreamName)
    .filter((name) => name !== undefined && !names.includes(String(name)))
    .map((name) => `${name} is no upstream`);
  return [...duplicateErrors, ...routeErrors, ...missingUpstreamErrors];
};
