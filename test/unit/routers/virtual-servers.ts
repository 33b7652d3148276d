import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { objectAt, type World, worldOf, write } from '../../conformance/world.ts';
import { type Item, objectFor, type Reading, withSpec } from './lists.ts';

// Builds VirtualServers, and reads them as F5's controller does, independently of the adapter under test.

const buildF5Ref = (kind: string, plural: string): ObjectRef => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural,
  namespace: 'shop',
  name: 'checkout',
});
export const SERVER = buildF5Ref('VirtualServer', 'virtualservers');
export const ROUTE = buildF5Ref('VirtualServerRoute', 'virtualserverroutes');

const getRoutesFieldName = ({ kind }: Pick<KubeObject, 'kind'>): 'routes' | 'subroutes' =>
  kind === SERVER.kind ? 'routes' : 'subroutes';
export const routesIn = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])[getRoutesFieldName(object)]).map(asRecord);
export const withRoutes = (object: KubeObject, routes: readonly unknown[]): KubeObject =>
  withSpec(object, { [getRoutesFieldName(object)]: routes });
export const upstreamsIn = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['upstreams']).map(asRecord);

export const upstream = (name: string, service = name, changes: object = {}) => ({
  name,
  service,
  port: 80,
  ...changes,
});
export const pass = (name: string) => ({ pass: name });
export const split = (weight: number, name: string) => ({ weight, action: pass(name) });

/** The default upstreams: one for another Service, and two for different ports of stable. */
export const UPSTREAMS = [
  upstream('search'),
  upstream('main', 'checkout', { 'connect-timeout': '3s', 'lb-method': 'round_robin' }),
  upstream('grpc', 'checkout', { port: 9000 }),
];

/** Builds the object as a deep copy without shared references, so that a patch cannot change two places at once. */
export const server = (ref: ObjectRef, routes: unknown, upstreams: unknown = UPSTREAMS): KubeObject =>
  JSON.parse(JSON.stringify(objectFor(ref, { host: 'shop.example', upstreams, [getRoutesFieldName(ref)]: routes })));

export const worldWith = (routes: unknown, upstreams: unknown = UPSTREAMS): World =>
  worldOf([{ ref: SERVER, object: server(SERVER, routes, upstreams) }]);
export const edit = (snapshot: World, change: (object: KubeObject) => KubeObject): World =>
  write(snapshot, SERVER, change(objectAt(snapshot, SERVER)));

const getActionUpstreamName = (action: UnknownRecord): unknown =>
  action['pass'] ?? asRecord(action['proxy'])['upstream'];

/** Resolves an action to its upstream, and the upstream to its Service, as F5's controller does. */
const resolveActionBackend = (object: KubeObject, weight: number, action: UnknownRecord): Item => {
  const name = getActionUpstreamName(action);
  const definition = upstreamsIn(object).find((candidate) => candidate['name'] === name);
  const service = definition === undefined ? `nothing: ${JSON.stringify(action)}` : String(definition['service']);
  const { pass: _pass, proxy, ...rest } = action;
  const { upstream: _upstream, ...proxied } = asRecord(proxy);
  const pair = String(definition?.['port']);
  return { name: service.split('/').at(-1) ?? '', weight, rest: [rest, proxied], pair };
};

const readWeightedBackends = (object: KubeObject, routeOrMatch: UnknownRecord): readonly Item[] => {
  const { splits, action } = routeOrMatch;
  if (splits !== undefined)
    return asArray(splits)
      .map(asRecord)
      .map((entry) => resolveActionBackend(object, Number(entry['weight'] ?? 0), asRecord(entry['action'])));
  return action === undefined ? [] : [resolveActionBackend(object, 100, asRecord(action))];
};

export const placesIn = (object: KubeObject): readonly UnknownRecord[] =>
  routesIn(object).flatMap((route) => [route, ...asArray(route['matches']).map(asRecord)]);

const withoutActionAndSplits = ({ splits: _splits, action: _action, ...rest }: UnknownRecord): UnknownRecord => rest;

const createBackendReader = (kind: string): Reading => ({
  kind,
  lists: (object) => placesIn(object).map((routeOrMatch) => readWeightedBackends(object, routeOrMatch)),
  blank: (object) =>
    withSpec(
      withRoutes(
        object,
        routesIn(object).map((route) => ({
          ...withoutActionAndSplits(route),
          matches: asArray(route['matches']).map(asRecord).map(withoutActionAndSplits),
        })),
      ),
      { upstreams: upstreamsIn(object).filter(({ service }) => !String(service).endsWith('checkout-canary')) },
    ),
});
export const readings = [SERVER, ROUTE].map(({ kind }) => createBackendReader(kind));

/**
 * Lists the errors for which F5's controller would reject the object and stop serving its host
 * (pkg/apis/configuration/validation/virtualserver.go).
 */
export const faultsIn = (object: KubeObject): readonly string[] => {
  const names = upstreamsIn(object).map(({ name }) => String(name));
  const duplicateErrors = names
    .filter((name, index) => names.indexOf(name) !== index)
    .map((name) => `${name} is defined twice`);
  const routeErrors = placesIn(object).flatMap(({ splits, action, route }) => {
    if ([splits, action, route].filter((part) => part !== undefined).length !== 1) return ['not exactly one form'];
    if (splits === undefined) return [];
    const entries = asArray(splits).map(asRecord);
    const sum = entries.reduce((total, { weight }) => total + Number(weight ?? 0), 0);
    return [...(entries.length < 2 ? ['less than two splits'] : []), ...(sum === 100 ? [] : [`the sum is ${sum}`])];
  });
  const actions = placesIn(object).flatMap(({ splits, action }) => [
    ...(action === undefined ? [] : [asRecord(action)]),
    ...asArray(splits).map((entry) => asRecord(asRecord(entry)['action'])),
  ]);
  const missingUpstreamErrors = actions
    .map(getActionUpstreamName)
    .filter((name) => name !== undefined && !names.includes(String(name)))
    .map((name) => `${name} is no upstream`);
  return [...duplicateErrors, ...routeErrors, ...missingUpstreamErrors];
};
