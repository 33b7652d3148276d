import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** In a Kuma route, a missing weight is 1. */
const readKumaSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'to').flatMap((to, toIndex) =>
        listAt(to, 'rules').map((rule, ruleIndex) => {
          const entries = listAt(rule, 'default', 'backendRefs').map((entry) => ({
            name: textAt(entry, 'name'),
            weight: Number.isNaN(numberAt(entry, 'weight')) ? 1 : numberAt(entry, 'weight'),
          }));
          return splitOf(`spec.to[${toIndex}].rules[${ruleIndex}]`, entries);
        }),
      ),
    ),
  );

const buildMeshServiceRef = (namespace: string, name: string, weight: number) => ({
  kind: 'MeshService',
  name,
  namespace,
  port: 80,
  weight,
});
const buildPrefixMatches = (value: string) => [{ path: { type: 'PathPrefix', value } }];

const buildMeshHttpRoute = (namespace: string): KubeObject =>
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
            rules: [
              {
                matches: buildPrefixMatches('/'),
                default: { backendRefs: [buildMeshServiceRef(namespace, 'search', 1)] },
              },
            ],
          },
          {
            targetRef: { kind: 'MeshService', name: STABLE, namespace, sectionName: 'http' },
            rules: [
              {
                matches: buildPrefixMatches('/api'),
                default: {
                  filters: [
                    {
                      type: 'RequestHeaderModifier',
                      requestHeaderModifier: { add: [{ name: 'x-team', value: 'shop' }] },
                    },
                  ],
                  backendRefs: [
                    buildMeshServiceRef(namespace, 'legacy', 20),
                    buildMeshServiceRef(namespace, STABLE, 80),
                  ],
                },
              },
              {
                matches: buildPrefixMatches('/'),
                default: { backendRefs: [buildMeshServiceRef(namespace, STABLE, 1)] },
              },
            ],
          },
        ],
      },
    },
  );

const buildMeshTcpRoute = (namespace: string): KubeObject =>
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
            rules: [
              {
                default: {
                  backendRefs: [
                    buildMeshServiceRef(namespace, STABLE, 80),
                    buildMeshServiceRef(namespace, 'legacy', 20),
                  ],
                },
              },
            ],
          },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'meshhttproute',
    route: 'meshhttproute/checkout',
    objects: (namespace) => [...shop(namespace), buildMeshHttpRoute(namespace)],
    watched: ['MeshHTTPRoute'],
    splits: readKumaSplits,
  },
  {
    name: 'meshtcproute',
    route: 'meshtcproute/checkout',
    objects: (namespace) => [...shop(namespace), buildMeshTcpRoute(namespace)],
    watched: ['MeshTCPRoute'],
    splits: readKumaSplits,
  },
];
