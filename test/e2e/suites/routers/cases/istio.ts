import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import { buildAppDeployment, buildHttpService } from '../../../harness/objects.ts';
import { createHttpSender } from '../../../stack/senders.ts';
import { PORT } from '../../../stack/settings.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  getShopHost,
  type ObservedSplit,
  type RouterCase,
  type RouterDataPlane,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

/** Reads the HTTP routes. A route with a single destination sends it all traffic, with or without a weight. */
const readVirtualServiceSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap((object) =>
      getArrayAtPath(object, 'spec', 'http').map((rule, index) => {
        const routes = getArrayAtPath(rule, 'route');
        const entries = routes.map((route) => ({
          name: getStringAtPath(route, 'destination', 'host').split('.')[0] ?? '',
          weight: routes.length === 1 ? 1 : Number(getNumberAtPath(route, 'weight')) || 0,
        }));
        return toObservedSplit(`spec.http[${index}]`, entries);
      }),
    ),
  );

const SERVICE_PORT = { number: 80 };
const NO_RETRIES = { attempts: 0 }; // Envoy's retries would hide a lost request.

const buildVirtualService = (namespace: string, subset: object): KubeObject =>
  buildRouterObject(
    'networking.istio.io/v1',
    'VirtualService',
    { name: 'checkout', namespace },
    {
      spec: {
        hosts: [getShopHost(namespace)],
        gateways: ['istio-system/canary-gateway'],
        http: [
          {
            name: 'search',
            match: [{ uri: { prefix: '/search' } }],
            route: [{ destination: { host: 'search', port: SERVICE_PORT } }],
          },
          {
            name: 'shared',
            match: [{ uri: { prefix: '/api' }, headers: { 'x-shop': { exact: 'one' } } }],
            timeout: '10s',
            retries: NO_RETRIES,
            route: [
              { destination: { host: 'legacy', port: SERVICE_PORT }, weight: 20 },
              { destination: { host: STABLE_NAME, port: SERVICE_PORT, ...subset }, weight: 80 },
            ],
          },
          {
            name: 'own',
            retries: NO_RETRIES,
            route: [
              {
                destination: { host: STABLE_NAME, port: SERVICE_PORT, ...subset },
                headers: { request: { set: { 'x-team': 'shop' } } },
              },
            ],
          },
        ],
      },
    },
  );

const ISTIO_DATA_PLANE: RouterDataPlane = {
  needs: 'istio',
  sender: (host, headers = {}) =>
    createHttpSender({ url: `http://127.0.0.1:${PORT.istioGateway}`, host, headers, method: 'POST' }),
};

const STABLE_LABELS = { app: STABLE_NAME, track: 'stable' };

const buildSubsetDestinationRule = (namespace: string): KubeObject =>
  buildRouterObject(
    'networking.istio.io/v1',
    'DestinationRule',
    { name: STABLE_NAME, namespace },
    {
      spec: {
        host: STABLE_NAME,
        trafficPolicy: { loadBalancer: { simple: 'ROUND_ROBIN' } },
        subsets: [
          { name: 'v1', labels: { app: STABLE_NAME } },
          { name: 'own', labels: STABLE_LABELS },
          { name: 'next', labels: { track: 'next' } },
        ],
      },
    },
  );

export const istioRouterCases: readonly RouterCase[] = [
  {
    name: 'virtualservice-host',
    route: 'virtualservice/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildVirtualService(namespace, {})],
    watched: ['VirtualService'],
    splits: readVirtualServiceSplits,
    plane: ISTIO_DATA_PLANE,
  },
  {
    name: 'virtualservice-subset',
    short: 'released',
    route: 'virtualservice/checkout',
    objects: (namespace) => [
      buildAppDeployment({ namespace, name: STABLE_NAME, version: '1.0', labels: STABLE_LABELS }),
      buildHttpService(namespace, STABLE_NAME),
      buildHttpService(namespace, 'search'),
      buildHttpService(namespace, 'legacy'),
      buildSubsetDestinationRule(namespace),
      buildVirtualService(namespace, { subset: 'v1' }),
    ],
    watched: ['VirtualService'],
    splits: readVirtualServiceSplits,
    inputs: { copy: 'DestinationRule' },
    plane: ISTIO_DATA_PLANE,
  },
  {
    name: 'virtualservice-shared',
    route: 'virtualservice/checkout',
    objects: (namespace) => [
      buildAppDeployment({ namespace, name: STABLE_NAME, version: '1.0', labels: STABLE_LABELS }),
      // This Deployment fails every request, so a request that is misrouted to it counts as lost.
      buildAppDeployment({
        namespace,
        name: 'next',
        version: '9.0-bad100',
        labels: { ...STABLE_LABELS, track: 'next' },
      }),
      buildHttpService(namespace, STABLE_NAME),
      buildHttpService(namespace, 'search'),
      buildHttpService(namespace, 'legacy'),
      buildSubsetDestinationRule(namespace),
      buildVirtualService(namespace, { subset: 'own' }),
    ],
    watched: ['VirtualService'],
    splits: readVirtualServiceSplits,
    inputs: { copy: 'DestinationRule' },
    plane: ISTIO_DATA_PLANE,
  },
];
