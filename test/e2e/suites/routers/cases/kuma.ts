import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

/** In a Kuma route, a missing weight is 1. */
const readKumaSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap((object) =>
      getArrayAtPath(object, 'spec', 'to').flatMap((to, toIndex) =>
        getArrayAtPath(to, 'rules').map((rule, ruleIndex) => {
          const entries = getArrayAtPath(rule, 'default', 'backendRefs').map((entry) => ({
            name: getStringAtPath(entry, 'name'),
            weight: Number.isNaN(getNumberAtPath(entry, 'weight')) ? 1 : getNumberAtPath(entry, 'weight'),
          }));
          return toObservedSplit(`spec.to[${toIndex}].rules[${ruleIndex}]`, entries);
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
  buildRouterObject(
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
            targetRef: { kind: 'MeshService', name: STABLE_NAME, namespace, sectionName: 'http' },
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
                    buildMeshServiceRef(namespace, STABLE_NAME, 80),
                  ],
                },
              },
              {
                matches: buildPrefixMatches('/'),
                default: { backendRefs: [buildMeshServiceRef(namespace, STABLE_NAME, 1)] },
              },
            ],
          },
        ],
      },
    },
  );

const buildMeshTcpRoute = (namespace: string): KubeObject =>
  buildRouterObject(
    'kuma.io/v1alpha1',
    'MeshTCPRoute',
    { name: 'checkout', namespace, labels: { 'kuma.io/mesh': 'default' } },
    {
      spec: {
        targetRef: { kind: 'Mesh' },
        to: [
          {
            targetRef: { kind: 'MeshService', name: STABLE_NAME, namespace },
            rules: [
              {
                default: {
                  backendRefs: [
                    buildMeshServiceRef(namespace, STABLE_NAME, 80),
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

export const kumaRouterCases: readonly RouterCase[] = [
  {
    name: 'meshhttproute',
    route: 'meshhttproute/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildMeshHttpRoute(namespace)],
    watched: ['MeshHTTPRoute'],
    splits: readKumaSplits,
  },
  {
    name: 'meshtcproute',
    route: 'meshtcproute/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildMeshTcpRoute(namespace)],
    watched: ['MeshTCPRoute'],
    splits: readKumaSplits,
  },
];
