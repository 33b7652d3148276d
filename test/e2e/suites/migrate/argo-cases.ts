import { httpRoute, service } from '../../harness/objects.ts';
import { APP, appIn, autoscaler, type Case, ingress, ingressRoute, objectOf, successOf } from './case.ts';

const ARGO_API_VERSION = 'argoproj.io/v1alpha1';
const ISTIO_API_VERSION = 'networking.istio.io/v1';
const CANARY_SERVICE = `${APP}-canary`;
const ANALYSIS = {
  templates: [{ templateName: APP }],
  args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
};
const CANARY_STEPS = {
  analysis: { ...ANALYSIS, startingStep: 1 },
  steps: [{ setWeight: 25 }, { pause: { duration: '10s' } }],
};
const CANARY_STEPS_WITH_SERVICES = { ...CANARY_STEPS, stableService: APP, canaryService: CANARY_SERVICE };

/**
 * The template has Prometheus's in-cluster address, as a controller would use. The action reaches it through the API
 * server.
 */
const buildAnalysisTemplate = (namespace: string): object => {
  const query = successOf(`namespace="${namespace}",rollouts_pod_template_hash="{{args.hash}}"`, '1m');
  const provider = { prometheus: { address: 'http://prometheus.monitoring.svc:9090', query } };
  return objectOf(ARGO_API_VERSION, 'AnalysisTemplate', namespace, {
    args: [{ name: 'hash' }],
    metrics: [{ name: 'success', interval: '10s', count: 2, successCondition: 'result[0] >= 0.99', provider }],
  });
};

const buildRolloutAndTemplate = (
  namespace: string,
  strategy: object,
  workloadSpec = appIn(namespace).spec as object,
): readonly object[] => [
  buildAnalysisTemplate(namespace),
  objectOf(ARGO_API_VERSION, 'Rollout', namespace, { ...workloadSpec, strategy }),
];

const buildStableAndCanaryServices = (namespace: string): readonly object[] =>
  [APP, CANARY_SERVICE].map((name) => service(namespace, name, { app: APP }));
const buildStableHttpRoute = (namespace: string): object =>
  httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);

export const ARGO_CASES: readonly Case[] = [
  {
    name: 'argo-traefik',
    engine: 'argo',
    objects: (namespace) => [
      ...buildStableAndCanaryServices(namespace),
      objectOf('traefik.io/v1alpha1', 'TraefikService', namespace, {
        weighted: {
          services: [
            { name: APP, port: 80, weight: 100 },
            { name: CANARY_SERVICE, port: 80, weight: 0 },
          ],
        },
      }),
      ingressRoute(namespace),
      autoscaler(namespace, ARGO_API_VERSION, 'Rollout'),
      ...buildRolloutAndTemplate(namespace, {
        canary: { ...CANARY_STEPS_WITH_SERVICES, trafficRouting: { traefik: { weightedTraefikServiceName: APP } } },
      }),
    ],
    left: ['TraefikService', 'HorizontalPodAutoscaler Deployment 2 6'],
  },
  {
    name: 'argo-nginx',
    engine: 'argo',
    objects: (namespace) => [
      ...buildStableAndCanaryServices(namespace),
      ingress(namespace),
      ...buildRolloutAndTemplate(namespace, {
        canary: { ...CANARY_STEPS_WITH_SERVICES, maxSurge: 1, trafficRouting: { nginx: { stableIngress: APP } } },
      }),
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
      buildStableHttpRoute(namespace),
      ...buildRolloutAndTemplate(
        namespace,
        { canary: CANARY_STEPS },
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
      buildStableHttpRoute(namespace),
      ...buildRolloutAndTemplate(namespace, {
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
      objectOf(ISTIO_API_VERSION, 'DestinationRule', namespace, {
        host: APP,
        subsets: ['stable', 'canary'].map((name) => ({ name, labels: { app: APP } })),
      }),
      objectOf(ISTIO_API_VERSION, 'VirtualService', namespace, {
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
      ...buildRolloutAndTemplate(namespace, {
        canary: {
          ...CANARY_STEPS,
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
