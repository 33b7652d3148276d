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

const toWeightedBackend = (entry: unknown) => ({
  name: getStringAtPath(entry, 'name'),
  weight: getNumberAtPath(entry, 'weight'),
});

const readOpenShiftSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.map((route) => {
      const to = (route.spec as { readonly to?: unknown }).to;
      return toObservedSplit(
        route.metadata.name,
        [to, ...getArrayAtPath(route, 'spec', 'alternateBackends')].map(toWeightedBackend),
      );
    }),
  );

const buildOpenShiftRoute = (namespace: string): KubeObject =>
  buildRouterObject(
    'route.openshift.io/v1',
    'Route',
    {
      name: 'checkout',
      namespace,
      annotations: {
        'haproxy.router.openshift.io/disable_cookies': 'true',
        'haproxy.router.openshift.io/timeout': '10s',
      },
    },
    {
      spec: {
        host: getShopHost(namespace),
        port: { targetPort: 'http' },
        to: { kind: 'Service', name: STABLE_NAME, weight: 4 },
        alternateBackends: [{ kind: 'Service', name: 'legacy', weight: 1 }],
        tls: { termination: 'edge', insecureEdgeTerminationPolicy: 'Redirect' },
        wildcardPolicy: 'None',
      },
    },
  );

export const openShiftRouterCases: readonly RouterCase[] = [
  {
    name: 'openshift',
    short: 'planned',
    route: 'openshiftroute/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildOpenShiftRoute(namespace)],
    watched: ['Route'],
    splits: readOpenShiftSplits,
    // The router's status, a RouteIngress, has no `observedGeneration`: https://docs.openshift.com
    mockStatus: (object) => ({
      ingress: [
        {
          host: getStringAtPath(object, 'spec', 'host'),
          routerName: 'default',
          routerCanonicalHostname: 'router.example',
          wildcardPolicy: 'None',
          conditions: [{ type: 'Admitted', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
        },
      ],
    }),
  },
];
