import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const ACTION_ANNOTATION_PREFIX = 'alb.ingress.kubernetes.io/actions.';

const parseJsonOrNull = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

/** Reads every forward action. An annotation with invalid JSON routes nowhere, as it does in the ALB controller. */
const readAlbSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap(({ metadata }) =>
      Object.entries(metadata.annotations ?? {})
        .filter(([key]) => key.startsWith(ACTION_ANNOTATION_PREFIX))
        .map(([key, text]) => {
          const groups = listAt(parseJsonOrNull(text), 'forwardConfig', 'targetGroups');
          const entries = groups.map((group) => ({
            name: textAt(group, 'serviceName'),
            weight: groups.length === 1 ? numberAt(group, 'weight') || 1 : numberAt(group, 'weight'),
          }));
          return splitOf(key.slice(ACTION_ANNOTATION_PREFIX.length), entries);
        }),
    ),
  );

const buildForwardAction = (targetGroups: readonly object[], extraConfig: object = {}): string =>
  JSON.stringify({ type: 'forward', forwardConfig: { targetGroups, ...extraConfig } });

const buildIngressPath = (value: string, name: string, port: object) => ({
  path: value,
  pathType: 'Prefix',
  backend: { service: { name, port } },
});
const USE_ANNOTATION_PORT = { name: 'use-annotation' };

const buildAlbIngress = (namespace: string): KubeObject =>
  objectOf(
    'networking.k8s.io/v1',
    'Ingress',
    {
      name: 'checkout',
      namespace,
      annotations: {
        'alb.ingress.kubernetes.io/scheme': 'internet-facing',
        'alb.ingress.kubernetes.io/target-type': 'ip',
        [`${ACTION_ANNOTATION_PREFIX}old`]: JSON.stringify({
          type: 'redirect',
          redirectConfig: { host: 'new.example', statusCode: 'HTTP_301' },
        }),
        [`${ACTION_ANNOTATION_PREFIX}${STABLE}`]: buildForwardAction([
          { serviceName: STABLE, servicePort: 80, weight: 1 },
        ]),
        [`${ACTION_ANNOTATION_PREFIX}shared`]: buildForwardAction([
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
                buildIngressPath('/old', 'old', USE_ANNOTATION_PORT),
                buildIngressPath('/search', 'search', { number: 80 }),
                buildIngressPath('/api', 'shared', USE_ANNOTATION_PORT),
                buildIngressPath('/', STABLE, USE_ANNOTATION_PORT),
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
    objects: (namespace) => [...shop(namespace), buildAlbIngress(namespace)],
    watched: ['Ingress'],
    splits: readAlbSplits,
    isSlow: true,
  },
];
