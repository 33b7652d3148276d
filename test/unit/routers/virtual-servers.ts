import type { KubeObject, ObjectRef } from '../../../src/kube/objects/objects.ts';
import { asArray, asRecord, type UnknownRecord } from '../../../src/util/shape.ts';
import { objectAt, type World, worldOf, write } from '../../conformance/world.ts';
import { type Item, objectFor, type Reading, withSpec } from './lists.ts';

// VirtualServers as F5's controller reads them, for tests. Nothing here asks the adapter anything.

const ref = (kind: string, plural: string): ObjectRef => ({
  apiVersion: 'k8s.nginx.org/v1',
  kind,
  plural,
  namespace: 'shop',
  name: 'checkout',
});
export const SERVER = ref('VirtualServer', 'virtualservers');
export const ROUTE = ref('VirtualServerRoute', 'virtualserverroutes');

const listName = ({ kind }: Pick<KubeObject, 'kind'>): 'routes' | 'subroutes' =>
  kind === SERVER.kind ? 'routes' : 'subroutes';
export const routesIn = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])[listName(object)]).map(asRecord);
export const withRoutes = (object: KubeObject, routes: readonly unknown[]): KubeObject =>
  withSpec(object, { [listName(object)]: routes });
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

/** One of each sort: an upstream of stable that is used, one that is not, and one of others. */
export const UPSTREAMS = [
  upstream('search'),
  upstream('main', 'checkout', { 'connect-timeout': '3s', 'lb-method': 'round_robin' }),
  upstream('grpc', 'checkout', { port: 9000 }),
];

/** Nothing in it is there twice: a patch must not change two places at once. */
export const server = (at: ObjectRef, routes: unknown, upstreams: unknown = UPSTREAMS): KubeObject =>
  JSON.parse(JSON.stringify(objectFor(at, { host: 'shop.example', upstreams, [listName(at)]: routes })));

export const worldWith = (routes: unknown, upstreams: unknown = UPSTREAMS): World =>
  worldOf([{ ref: SERVER, object: server(SERVER, routes, upstreams) }]);
export const edit = (world: World, change: (object: KubeObject) => KubeObject): World =>
  write(world, SERVER, change(objectAt(world, SERVER)));

const upstreamNameOf = (action: UnknownRecord): unknown => action['pass'] ?? asRecord(action['proxy'])['upstream'];

/** The controller's own way: an action leads to an upstream, and that to a Service. */
const itemOf = (object: KubeObject, weight: number, action: UnknownRecord): Item => {
  const name = upstreamNameOf(action);
  const found = upstreamsIn(object).find((one) => one['name'] === name);
  const service = found === undefined ? `nothing: ${JSON.stringify(action)}` : String(found['service']);
  const { pass: _pass, proxy, ...rest } = action;
  const { upstream: _upstream, ...proxied } = asRecord(proxy);
  const pair = String(found?.['port']);
  return { name: service.split('/').at(-1) ?? '', weight, rest: [rest, proxied], pair };
};

const itemsOf = (object: KubeObject, place: UnknownRecord): readonly Item[] => {
  const { splits, action } = place;
  if (splits !== undefined)
    return asArray(splits)
      .map(asRecord)
      .map((one) => itemOf(object, Number(one['weight'] ?? 0), asRecord(one['action'])));
  return action === undefined ? [] : [itemOf(object, 100, asRecord(action))];
};

export const placesIn = (object: KubeObject): readonly UnknownRecord[] =>
  routesIn(object).flatMap((route) => [route, ...asArray(route['matches']).map(asRecord)]);

const blankPlace = ({ splits: _splits, action: _action, ...rest }: UnknownRecord): UnknownRecord => rest;

const readingOf = (kind: string): Reading => ({
  kind,
  lists: (object) => placesIn(object).map((place) => itemsOf(object, place)),
  blank: (object) =>
    withSpec(
      withRoutes(
        object,
        routesIn(object).map((route) => ({
          ...blankPlace(route),
          matches: asArray(route['matches']).map(asRecord).map(blankPlace),
        })),
      ),
      { upstreams: upstreamsIn(object).filter(({ service }) => !String(service).endsWith('checkout-canary')) },
    ),
});
export const readings = [SERVER, ROUTE].map(({ kind }) => readingOf(kind));

/** What the controller would refuse, and drop the host for (pkg/apis/configuration/validation/virtualserver.go). */
export const faultsIn = (object: KubeObject): readonly string[] => {
  const names = upstreamsIn(object).map(({ name }) => String(name));
  const twice = names.filter((name, index) => names.indexOf(name) !== index).map((name) => `${name} is defined twice`);
  const places = placesIn(object).flatMap(({ splits, action, route }) => {
    if ([splits, action, route].filter((part) => part !== undefined).length !== 1) return ['not exactly one form'];
    if (splits === undefined) return [];
    const entries = asArray(splits).map(asRecord);
    const sum = entries.reduce((total, { weight }) => total + Number(weight ?? 0), 0);
    return [...(entries.length < 2 ? ['less than two splits'] : []), ...(sum === 100 ? [] : [`the sum is ${sum}`])];
  });
  const actions = placesIn(object).flatMap(({ splits, action }) => [
    ...(action === undefined ? [] : [asRecord(action)]),
    ...asArray(splits).map((one) => asRecord(asRecord(one)['action'])),
  ]);
  const missing = actions
    .map(upstreamNameOf)
    .filter((name) => name !== undefined && !names.includes(String(name)))
    .map((name) => `${name} is no upstream`);
  return [...twice, ...places, ...missing];
};
