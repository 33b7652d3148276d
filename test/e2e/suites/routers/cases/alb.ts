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

const ACTION_ANNOTATION_PREFIX = 'alb.ingress.kubernetes.io/actions.';

const parseJsonOrNull = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
};

/** Reads every forward action. An annotation with invalid JSON routes nowhere, as it does in the ALB controller. */
const readAlbSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap(({ metadata }) =>
      Object.entries(metadata.annotations ?? {})
        .filter(([key]) => key.startsWith(ACTION_ANNOTATION_PREFIX))
        .map(([key, text]) => {
          const groups = getArrayAtPath(parseJsonOrNull(text), 'forwardConfig', 'targetGroups');
          const entries = groups.map((group) => ({
            name: getStringAtPath(group, 'serviceName'),
            weight: groups.length === 1 ? getNumberAtPath(group, 'weight') || 1 : getNumberAtPath(group, 'weight'),
          }));
          return toObservedSplit(key.slice(ACTION_ANNOTATION_PREFIX.length), entries);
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
  buildRouterObject(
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
        [`${ACTION_ANNOTATION_PREFIX}${STABLE_NAME}`]: buildForwardAction([
          { serviceName: STABLE_NAME, servicePort: 80, weight: 1 },
        ]),
        [`${ACTION_ANNOTATION_PREFIX}shared`]: buildForwardAction([
          { serviceName: 'legacy', servicePort: '80', weight: 20 },
          { serviceName: STABLE_NAME, servicePort: 80, weight: 80 },
        ]),
      },
    },
    {
      spec: {
        ingressClassName: 'alb',
        rules: [
          {
            host: getShopHost(namespace),
            http: {
              paths: [
                buildIngressPath('/old', 'old', USE_ANNOTATION_PORT),
                buildIngressPath('/search', 'search', { number: 80 }),
                buildIngressPath('/api', 'shared', USE_ANNOTATION_PORT),
                buildIngressPath('/', STABLE_NAME, USE_ANNOTATION_PORT),
              ],
            },
          },
        ],
      },
    },
  );

export const albRouterCases: readonly RouterCase[] = [
  {
    name: 'alb',
    short: 'planned',
    route: 'alb/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildAlbIngress(namespace)],
    watched: ['Ingress'],
    splits: readAlbSplits,
    isSlow: true,
  },
];
