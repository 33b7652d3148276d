import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { createHttpSender } from '../../../stack/senders.ts';
import { PORT } from '../../../stack/settings.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** A missing weight is 0. If all weights are 0, Contour splits traffic evenly. */
const readContourSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'routes').map((route, index) => {
        const services = listAt(route, 'services');
        const weights = services.map((entry) => numberAt(entry, 'weight') || 0);
        const isEven = weights.every((weight) => weight === 0);
        const entries = services.map((entry, position) => ({
          name: textAt(entry, 'name'),
          weight: isEven ? 1 : (weights[position] ?? 0),
        }));
        return splitOf(`spec.routes[${index}]`, entries);
      }),
    ),
  );

const buildHttpProxy = (namespace: string): KubeObject =>
  objectOf(
    'projectcontour.io/v1',
    'HTTPProxy',
    { name: 'checkout', namespace },
    {
      spec: {
        ingressClassName: 'contour',
        virtualhost: { fqdn: hostOf(namespace) },
        routes: [
          { conditions: [{ prefix: '/search' }], services: [{ name: 'search', port: 80 }] },
          {
            conditions: [{ prefix: '/api' }, { header: { name: 'x-shop', exact: 'one' } }],
            timeoutPolicy: { response: '10s' },
            services: [
              { name: 'legacy', port: 80, weight: 20 },
              { name: STABLE, port: 80, weight: 80 },
            ],
          },
          {
            conditions: [{ prefix: '/' }],
            services: [{ name: STABLE, port: 80, requestHeadersPolicy: { set: [{ name: 'x-team', value: 'shop' }] } }],
          },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'httpproxy',
    short: 'released',
    route: 'httpproxy/checkout',
    objects: (namespace) => [...shop(namespace), buildHttpProxy(namespace)],
    watched: ['HTTPProxy'],
    splits: readContourSplits,
    plane: {
      needs: 'contour',
      sender: (host, headers = {}) =>
        createHttpSender({ url: `http://127.0.0.1:${PORT.contourGateway}`, host, headers, method: 'POST' }),
    },
  },
];
