import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** An absent weight is 1. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'to').flatMap((to, outer) =>
        listAt(to, 'rules').map((rule, inner) => {
          const entries = listAt(rule, 'default', 'backendRefs').map((entry) => ({
            name: textAt(entry, 'name'),
            weight: Number.isNaN(numberAt(entry, 'weight')) ? 1 : numberAt(entry, 'weight'),
          }));
          return splitOf(`spec.to[${outer}].rules[${inner}]`, entries);
        }),
      ),
    ),
  );

const backend = (namespace: string, name: string, weight: number) => ({
  kind: 'MeshService',
  name,
  namespace,
  port: 80,
  weight,
});
const prefix = (value: string) => [{ path: { type: 'PathPrefix', value } }];

const route = (namespace: string): KubeObject =>
  objectOf(
    'kuma.io/v1alpha1',
    'MeshHTTPRoute',
    { name: 'checkout', namespace, labels: { 'kuma.io/mesh': 'default' } },
    {
      spec: {
        targetRef: { kind: 'Mesh' },
        to: [
          {
            targetRef: { kind: 'MeshService', name: 'search', namespace },
            rules: [{ matches: prefix('/'), default: { backendRefs: [backend(namespace, 'search', 1)] } }],
          },
          {
            targetRef: { kind: 'MeshService', name: STABLE, namespace, sectionName: 'http' },
            rules: [
              {
                matches: prefix('/api'),
                default: {
                  filters: [
                    {
                      type: 'RequestHeaderModifier',
                      requestHeaderModifier: { add: [{ name: 'x-team', value: 'shop' }] },
                    },
                  ],
                  backendRefs: [backend(namespace, 'legacy', 20), backend(namespace, STABLE, 80)],
                },
              },
              { matches: prefix('/'), default: { backendRefs: [backend(namespace, STABLE, 1)] } },
            ],
          },
        ],
      },
    },
  );

const tcpRoute = (namespace: string): KubeObject =>
  objectOf(
    'kuma.io/v1alpha1',
    'MeshTCPRoute',
    { name: 'checkout', namespace, labels: { 'kuma.io/mesh': 'default' } },
    {
      spec: {
        targetRef: { kind: 'Mesh' },
        to: [
          {
            targetRef: { kind: 'MeshService', name: STABLE, namespace },
            rules: [{ default: { backendRefs: [backend(namespace, STABLE, 80), backend(namespace, 'legacy', 20)] } }],
          },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'meshhttproute',
    route: 'meshhttproute/checkout',
    objects: (namespace) => [...shop(namespace), route(namespace)],
    watched: ['MeshHTTPRoute'],
    splits,
  },
  {
    name: 'meshtcproute',
    route: 'meshtcproute/checkout',
    objects: (namespace) => [...shop(namespace), tcpRoute(namespace)],
    watched: ['MeshTCPRoute'],
    splits,
  },
];
