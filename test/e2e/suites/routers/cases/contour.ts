import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import { createHttpSender } from '../../../stack/senders.ts';
import { PORT } from '../../../stack/settings.ts';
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

/** A missing weight is 0. If all weights are 0, Contour splits traffic evenly. */
const readContourSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap((object) =>
      getArrayAtPath(object, 'spec', 'routes').map((route, index) => {
        const services = getArrayAtPath(route, 'services');
        const weights = services.map((entry) => getNumberAtPath(entry, 'weight') || 0);
        const isEven = weights.every((weight) => weight === 0);
        const entries = services.map((entry, position) => ({
          name: getStringAtPath(entry, 'name'),
          weight: isEven ? 1 : (weights[position] ?? 0),
        }));
        return toObservedSplit(`spec.routes[${index}]`, entries);
      }),
    ),
  );

const buildHttpProxy = (namespace: string): KubeObject =>
  buildRouterObject(
    'projectcontour.io/v1',
    'HTTPProxy',
    { name: 'checkout', namespace },
    {
      spec: {
        ingressClassName: 'contour',
        virtualhost: { fqdn: getShopHost(namespace) },
        routes: [
          { conditions: [{ prefix: '/search' }], services: [{ name: 'search', port: 80 }] },
          {
            conditions: [{ prefix: '/api' }, { header: { name: 'x-shop', exact: 'one' } }],
            timeoutPolicy: { response: '10s' },
            services: [
              { name: 'legacy', port: 80, weight: 20 },
              { name: STABLE_NAME, port: 80, weight: 80 },
            ],
          },
          {
            conditions: [{ prefix: '/' }],
            services: [
              { name: STABLE_NAME, port: 80, requestHeadersPolicy: { set: [{ name: 'x-team', value: 'shop' }] } },
            ],
          },
        ],
      },
    },
  );

export const contourRouterCases: readonly RouterCase[] = [
  {
    name: 'httpproxy',
    short: 'released',
    route: 'httpproxy/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildHttpProxy(namespace)],
    watched: ['HTTPProxy'],
    splits: readContourSplits,
    plane: {
      needs: 'contour',
      sender: (host, headers = {}) =>
        createHttpSender({ url: `http://127.0.0.1:${PORT.contourGateway}`, host, headers, method: 'POST' }),
    },
  },
];
