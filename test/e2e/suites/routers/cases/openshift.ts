import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const toWeightedBackend = (entry: unknown) => ({ name: textAt(entry, 'name'), weight: numberAt(entry, 'weight') });

const readOpenShiftSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.map((route) => {
      const to = (route.spec as { readonly to?: unknown }).to;
      return splitOf(route.metadata.name, [to, ...listAt(route, 'spec', 'alternateBackends')].map(toWeightedBackend));
    }),
  );

const buildOpenShiftRoute = (namespace: string): KubeObject =>
  objectOf(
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
        host: hostOf(namespace),
        port: { targetPort: 'http' },
        to: { kind: 'Service', name: STABLE, weight: 4 },
        alternateBackends: [{ kind: 'Service', name: 'legacy', weight: 1 }],
        tls: { termination: 'edge', insecureEdgeTerminationPolicy: 'Redirect' },
        wildcardPolicy: 'None',
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'openshift',
    short: 'planned',
    route: 'openshiftroute/checkout',
    objects: (namespace) => [...shop(namespace), buildOpenShiftRoute(namespace)],
    watched: ['Route'],
    splits: readOpenShiftSplits,
    // The router's status, a RouteIngress, has no `observedGeneration`: https://docs.openshift.com
    plays: (object) => ({
      ingress: [
        {
          host: textAt(object, 'spec', 'host'),
          routerName: 'default',
          routerCanonicalHostname: 'router.example',
          wildcardPolicy: 'None',
          conditions: [{ type: 'Admitted', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
        },
      ],
    }),
  },
];
