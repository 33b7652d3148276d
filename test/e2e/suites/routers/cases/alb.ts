import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const ACTION = 'alb.ingress.kubernetes.io/actions.';

const decoded = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

/** Every forwarding action; text that is no JSON leads nowhere, as with the controller. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap(({ metadata }) =>
      Object.entries(metadata.annotations ?? {})
        .filter(([key]) => key.startsWith(ACTION))
        .map(([key, text]) => {
          const groups = listAt(decoded(text), 'forwardConfig', 'targetGroups');
          const entries = groups.map((group) => ({
            name: textAt(group, 'serviceName'),
            weight: groups.length === 1 ? numberAt(group, 'weight') || 1 : numberAt(group, 'weight'),
          }));
          return splitOf(key.slice(ACTION.length), entries);
        }),
    ),
  );

const forward = (targetGroups: readonly object[], more: object = {}): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups, ...more } });

const path = (value: string, name: string, port: object) => ({
  path: value,
  pathType: 'Prefix',
  backend: { service: { name, port } },
});
const byAnnotation = { name: 'use-annotation' };

const ingress = (namespace: string): KubeObject =>
  objectOf(
    'networking.k8s.io/v1',
    'Ingress',
    {
      name: 'checkout',
      namespace,
      annotations: {
        'alb.ingress.kubernetes.io/scheme': 'internet-facing',
        'alb.ingress.kubernetes.io/target-type': 'ip',
        [`${ACTION}old`]: JSON.stringify({
          type: 'redirect',
          redirectConfig: { host: 'new.example', statusCode: 'HTTP_301' },
        }),
        [`${ACTION}${STABLE}`]: forward([{ serviceName: STABLE, servicePort: 80, weight: 1 }]),
        [`${ACTION}shared`]: forward([
          { serviceName: 'legacy', servicePort: '80', weight: 20 },
          { serviceName: STABLE, servicePort: 80, weight: 80 },
        ]),
      },
    },
    {
      spec: {
        ingressClassName: 'alb',
        rules: [
          {
            host: hostOf(namespace),
            http: {
              paths: [
                path('/old', 'old', byAnnotation),
                path('/search', 'search', { number: 80 }),
                path('/api', 'shared', byAnnotation),
                path('/', STABLE, byAnnotation),
              ],
            },
          },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'alb',
    short: 'planned',
    route: 'alb/checkout',
    objects: (namespace) => [...shop(namespace), ingress(namespace)],
    watched: ['Ingress'],
    splits,
    isSlow: true,
  },
];
