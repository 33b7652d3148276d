import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  getShopHost,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

/** A route with a single backend sends it all traffic, whatever its weight. */
const readApisixSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap((object) =>
      getArrayAtPath(object, 'spec', 'http').map((rule) => {
        const backends = getArrayAtPath(rule, 'backends');
        const entries = backends.map((entry) => ({
          name: getStringAtPath(entry, 'serviceName'),
          weight: backends.length === 1 ? 1 : getNumberAtPath(entry, 'weight') || 0,
        }));
        return toObservedSplit(`route ${getStringAtPath(rule, 'name')}`, entries);
      }),
    ),
  );

const buildApisixRoute = (namespace: string): KubeObject =>
  buildRouterObject(
    'apisix.apache.org/v2',
    'ApisixRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        http: [
          {
            name: 'search',
            match: { hosts: [getShopHost(namespace)], paths: ['/search/*'] },
            backends: [{ serviceName: 'search', servicePort: 80 }],
          },
          {
            name: 'shared',
            priority: 10,
            match: {
              hosts: [getShopHost(namespace)],
              paths: ['/api/*'],
              exprs: [{ subject: { scope: 'Header', name: 'x-shop' }, op: 'Equal', value: 'one' }],
            },
            timeout: { connect: '2s', send: '10s', read: '10s' },
            backends: [
              { serviceName: 'legacy', servicePort: 80, weight: 20 },
              { serviceName: STABLE_NAME, servicePort: 80, weight: 80, resolveGranularity: 'endpoint' },
            ],
            plugins: [{ name: 'request-id', enable: true, config: { header_name: 'x-request-id' } }],
          },
          {
            name: 'own',
            match: { hosts: [getShopHost(namespace)], paths: ['/*'] },
            backends: [{ serviceName: STABLE_NAME, servicePort: 80, weight: 100 }],
          },
        ],
      },
    },
  );

export const apisixRouterCases: readonly RouterCase[] = [
  {
    name: 'apisixroute',
    short: 'planned',
    route: 'apisixroute/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildApisixRoute(namespace)],
    watched: ['ApisixRoute'],
    splits: readApisixSplits,
    mockStatus: (object) => ({
      conditions: [
        {
          type: 'ResourcesAvailable',
          reason: 'ResourcesSynced',
          status: 'True',
          message: 'Sync Successfully',
          observedGeneration: getNumberAtPath(object, 'metadata', 'generation'),
        },
      ],
    }),
  },
];
