import { httpRoute, service } from '../../harness/objects.ts';
import { APP, appIn, autoscaler, type Case, ingress, ingressRoute, objectOf, successOf } from './case.ts';

const API = 'argoproj.io/v1alpha1';
const ISTIO = 'networking.istio.io/v1';
const CANARY = `${APP}-canary`;
const ANALYSIS = {
  templates: [{ templateName: APP }],
  args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
};
const COURSE = {
  analysis: { ...ANALYSIS, startingStep: 1 },
  steps: [{ setWeight: 25 }, { pause: { duration: '10s' } }],
};
const SPLIT = { ...COURSE, stableService: APP, canaryService: CANARY };

/** As a controller in a cluster has it. The action reaches it through the API server. */
const template = (namespace: string): object => {
  const query = successOf(`namespace="${namespace}",rollouts_pod_template_hash="{{args.hash}}"`, '1m');
  const provider = { prometheus: { address: 'http://prometheus.monitoring.svc:9090', query } };
  return objectOf(API, 'AnalysisTemplate', namespace, {
    args: [{ name: 'hash' }],
    metrics: [{ name: 'success', interval: '10s', count: 2, successCondition: 'result[0] >= 0.99', provider }],
  });
};

const rollout = (namespace: string, strategy: object, pods = appIn(namespace).spec as object): readonly object[] => [
  template(namespace),
  objectOf(API, 'Rollout', namespace, { ...pods, strategy }),
];

const both = (namespace: string): readonly object[] =>
  [APP, CANARY].map((name) => service(namespace, name, { app: APP }));
const route = (namespace: string): object => httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);

export const ARGO_CASES: readonly Case[] = [
  {
    name: 'argo-traefik',
    engine: 'argo',
    objects: (namespace) => [
      ...both(namespace),
      objectOf('traefik.io/v1alpha1', 'TraefikService', namespace, {
        weighted: {
          services: [
            { name: APP, port: 80, weight: 100 },
            { name: CANARY, port: 80, weight: 0 },
          ],
        },
      }),
      ingressRoute(namespace),
      autoscaler(namespace, API, 'Rollout'),
      ...rollout(namespace, { canary: { ...SPLIT, trafficRouting: { traefik: { weightedTraefikServiceName: APP } } } }),
    ],
    left: ['TraefikService', 'HorizontalPodAutoscaler Deployment 2 6'],
  },
  {
    name: 'argo-nginx',
    engine: 'argo',
    objects: (namespace) => [
      ...both(namespace),
      ingress(namespace),
      ...rollout(namespace, { canary: { ...SPLIT, maxSurge: 1, trafficRouting: { nginx: { stableIngress: APP } } } }),
    ],
    left: ['Ingress'],
  },
  {
    name: 'argo-workload-ref',
    engine: 'argo',
    byPods: true,
    objects: (namespace) => [
      appIn(namespace),
      service(namespace, APP),
      route(namespace),
      ...rollout(
        namespace,
        { canary: COURSE },
        {
          replicas: 3,
          workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP, scaleDown: 'progressively' },
        },
      ),
    ],
    left: ['HTTPRoute'],
  },
  {
    name: 'argo-blue-green',
    engine: 'argo',
    objects: (namespace) => [
      service(namespace, APP),
      route(namespace),
      ...rollout(namespace, {
        blueGreen: {
          activeService: APP,
          activeMetadata: { labels: { role: 'active' } },
          autoPromotionSeconds: 10,
          scaleDownDelaySeconds: 10,
          prePromotionAnalysis: ANALYSIS,
        },
      }),
    ],
    left: ['HTTPRoute'],
  },
  {
    name: 'argo-istio-subsets',
    engine: 'argo',
    isOfIstio: true,
    objects: (namespace) => [
      service(namespace, APP),
      objectOf(ISTIO, 'DestinationRule', namespace, {
        host: APP,
        subsets: ['stable', 'canary'].map((name) => ({ name, labels: { app: APP } })),
      }),
      objectOf(ISTIO, 'VirtualService', namespace, {
        hosts: [`${namespace}.example`],
        gateways: ['istio-system/canary-gateway'],
        http: [
          {
            route: [
              { destination: { host: APP, subset: 'stable' }, weight: 100 },
              { destination: { host: APP, subset: 'canary' }, weight: 0 },
            ],
          },
        ],
      }),
      ...rollout(namespace, {
        canary: {
          ...COURSE,
          trafficRouting: {
            istio: {
              virtualService: { name: APP },
              destinationRule: { name: APP, stableSubsetName: 'stable', canarySubsetName: 'canary' },
            },
          },
        },
      }),
    ],
    left: ['VirtualService', 'DestinationRule'],
  },
];
