import { buildAppHttpRoute, buildHttpService } from '../../harness/objects.ts';
import {
  buildFragileDeployment,
  buildMigrationHpa,
  buildMigrationIngress,
  buildMigrationIngressRoute,
  buildObjectWithSpec,
  buildSuccessRateQuery,
  MIGRATED_APP,
  type MigrationCase,
} from './case.ts';

const ARGO_API_VERSION = 'argoproj.io/v1alpha1';
const ISTIO_API_VERSION = 'networking.istio.io/v1';
const CANARY_SERVICE = `${MIGRATED_APP}-canary`;
const ANALYSIS = {
  templates: [{ templateName: MIGRATED_APP }],
  args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
};
const CANARY_STEPS = {
  analysis: { ...ANALYSIS, startingStep: 1 },
  steps: [{ setWeight: 25 }, { pause: { duration: '10s' } }],
};
const CANARY_STEPS_WITH_SERVICES = { ...CANARY_STEPS, stableService: MIGRATED_APP, canaryService: CANARY_SERVICE };

/**
 * The template has Prometheus's in-cluster address, as a controller would use. The action reaches it through the API
 * server.
 */
const buildAnalysisTemplate = (namespace: string): object => {
  const query = buildSuccessRateQuery(`namespace="${namespace}",rollouts_pod_template_hash="{{args.hash}}"`, '1m');
  const provider = { prometheus: { address: 'http://prometheus.monitoring.svc:9090', query } };
  return buildObjectWithSpec(ARGO_API_VERSION, 'AnalysisTemplate', namespace, {
    args: [{ name: 'hash' }],
    metrics: [{ name: 'success', interval: '10s', count: 2, successCondition: 'result[0] >= 0.99', provider }],
  });
};

const buildRolloutAndTemplate = (
  namespace: string,
  strategy: object,
  workloadSpec = buildFragileDeployment(namespace).spec as object,
): readonly object[] => [
  buildAnalysisTemplate(namespace),
  buildObjectWithSpec(ARGO_API_VERSION, 'Rollout', namespace, { ...workloadSpec, strategy }),
];

const buildStableAndCanaryServices = (namespace: string): readonly object[] =>
  [MIGRATED_APP, CANARY_SERVICE].map((name) => buildHttpService(namespace, name, { app: MIGRATED_APP }));
const buildStableHttpRoute = (namespace: string): object =>
  buildAppHttpRoute(namespace, MIGRATED_APP, [{ backendRefs: [{ name: MIGRATED_APP, port: 80 }] }]);

export const ARGO_MIGRATION_CASES: readonly MigrationCase[] = [
  {
    name: 'argo-traefik',
    engine: 'argo',
    objects: (namespace) => [
      ...buildStableAndCanaryServices(namespace),
      buildObjectWithSpec('traefik.io/v1alpha1', 'TraefikService', namespace, {
        weighted: {
          services: [
            { name: MIGRATED_APP, port: 80, weight: 100 },
            { name: CANARY_SERVICE, port: 80, weight: 0 },
          ],
        },
      }),
      buildMigrationIngressRoute(namespace),
      buildMigrationHpa(namespace, ARGO_API_VERSION, 'Rollout'),
      ...buildRolloutAndTemplate(namespace, {
        canary: {
          ...CANARY_STEPS_WITH_SERVICES,
          trafficRouting: { traefik: { weightedTraefikServiceName: MIGRATED_APP } },
        },
      }),
    ],
    remainingObjects: ['TraefikService', 'HorizontalPodAutoscaler Deployment 2 6'],
  },
  {
    name: 'argo-nginx',
    engine: 'argo',
    dataPlane: 'ingress-nginx',
    objects: (namespace) => [
      ...buildStableAndCanaryServices(namespace),
      buildMigrationIngress(namespace),
      ...buildRolloutAndTemplate(namespace, {
        canary: {
          ...CANARY_STEPS_WITH_SERVICES,
          maxSurge: 1,
          trafficRouting: { nginx: { stableIngress: MIGRATED_APP } },
        },
      }),
    ],
    remainingObjects: ['Ingress'],
  },
  {
    name: 'argo-workload-ref',
    engine: 'argo',
    byPods: true,
    objects: (namespace) => [
      buildFragileDeployment(namespace),
      buildHttpService(namespace, MIGRATED_APP),
      buildStableHttpRoute(namespace),
      ...buildRolloutAndTemplate(
        namespace,
        { canary: CANARY_STEPS },
        {
          replicas: 3,
          workloadRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: MIGRATED_APP, scaleDown: 'progressively' },
        },
      ),
    ],
    remainingObjects: ['HTTPRoute'],
  },
  {
    name: 'argo-blue-green',
    engine: 'argo',
    objects: (namespace) => [
      buildHttpService(namespace, MIGRATED_APP),
      buildStableHttpRoute(namespace),
      ...buildRolloutAndTemplate(namespace, {
        blueGreen: {
          activeService: MIGRATED_APP,
          activeMetadata: { labels: { role: 'active' } },
          autoPromotionSeconds: 10,
          scaleDownDelaySeconds: 10,
          prePromotionAnalysis: ANALYSIS,
        },
      }),
    ],
    remainingObjects: ['HTTPRoute'],
  },
  {
    name: 'argo-istio-subsets',
    engine: 'argo',
    dataPlane: 'istio',
    objects: (namespace) => [
      buildHttpService(namespace, MIGRATED_APP),
      buildObjectWithSpec(ISTIO_API_VERSION, 'DestinationRule', namespace, {
        host: MIGRATED_APP,
        subsets: ['stable', 'canary'].map((name) => ({ name, labels: { app: MIGRATED_APP } })),
      }),
      buildObjectWithSpec(ISTIO_API_VERSION, 'VirtualService', namespace, {
        hosts: [`${namespace}.example`],
        gateways: ['istio-system/canary-gateway'],
        http: [
          {
            route: [
              { destination: { host: MIGRATED_APP, subset: 'stable' }, weight: 100 },
              { destination: { host: MIGRATED_APP, subset: 'canary' }, weight: 0 },
            ],
          },
        ],
      }),
      ...buildRolloutAndTemplate(namespace, {
        canary: {
          ...CANARY_STEPS,
          trafficRouting: {
            istio: {
              virtualService: { name: MIGRATED_APP },
              destinationRule: { name: MIGRATED_APP, stableSubsetName: 'stable', canarySubsetName: 'canary' },
            },
          },
        },
      }),
    ],
    remainingObjects: ['VirtualService', 'DestinationRule'],
  },
];
