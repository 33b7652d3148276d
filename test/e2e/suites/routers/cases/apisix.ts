import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** A route with a single backend sends it all traffic, whatever its weight. */
const readApisixSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'http').map((rule) => {
        const backends = listAt(rule, 'backends');
        const entries = backends.map((entry) => ({
          name: textAt(entry, 'serviceName'),
          weight: backends.length === 1 ? 1 : numberAt(entry, 'weight') || 0,
        }));
        return splitOf(`route ${textAt(rule, 'name')}`, entries);
      }),
    ),
  );

const buildApisixRoute = (namespace: string): KubeObject =>
  objectOf(
    'apisix.apache.org/v2',
    'ApisixRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        http: [
          {
            name: 'search',
            match: { hosts: [hostOf(namespace)], paths: ['/search/*'] },
            backends: [{ serviceName: 'search', servicePort: 80 }],
          },
          {
            name: 'shared',
            priority: 10,
            match: {
              hosts: [hostOf(namespace)],
              paths: ['/api/*'],
              exprs: [{ subject: { scope: 'Header', name: 'x-shop' }, op: 'Equal', value: 'one' }],
            },
            timeout: { connect: '2s', send: '10s', read: '10s' },
            backends: [
              { serviceName: 'legacy', servicePort: 80, weight: 20 },
              { serviceName: STABLE, servicePort: 80, weight: 80, resolveGranularity: 'endpoint' },
            ],
            plugins: [{ name: 'request-id', enable: true, config: { header_name: 'x-request-id' } }],
          },
          {
            name: 'own',
            match: { hosts: [hostOf(namespace)], paths: ['/*'] },
            backends: [{ serviceName: STABLE, servicePort: 80, weight: 100 }],
          },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'apisixroute',
    short: 'planned',
    route: 'apisixroute/checkout',
    objects: (namespace) => [...shop(namespace), buildApisixRoute(namespace)],
    watched: ['ApisixRoute'],
    splits: readApisixSplits,
    plays: (object) => ({
      conditions: [
        {
          type: 'ResourcesAvailable',
          reason: 'ResourcesSynced',
          status: 'True',
          message: 'Sync Successfully',
          observedGeneration: numberAt(object, 'metadata', 'generation'),
        },
      ],
    }),
  },
];
