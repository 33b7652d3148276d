import { buildAppHttpRoute } from '../../harness/objects.ts';
import { PROMETHEUS_URL } from '../../stack/settings.ts';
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

const FLAGGER_API_VERSION = 'flagger.app/v1beta1';

const buildMetricTemplate = (namespace: string): object =>
  buildObjectWithSpec(FLAGGER_API_VERSION, 'MetricTemplate', namespace, {
    provider: { type: 'prometheus', address: PROMETHEUS_URL },
    query: `100 * ${buildSuccessRateQuery('namespace="{{ namespace }}",pod=~"{{ target }}-[0-9a-z]+(-[0-9a-z]+)"', '{{ interval }}')}`,
  });

const CUSTOM_METRICS = [{ name: 'success', templateRef: { name: MIGRATED_APP }, thresholdRange: { min: 99 } }];
const BUILT_IN_METRICS = [
  { name: 'request-success-rate', thresholdRange: { min: 99 } },
  { name: 'request-duration', thresholdRange: { max: 5000 } },
];

const buildCanaryAndTemplate = (
  namespace: string,
  spec: object,
  service: object = {},
  metrics: readonly object[] = CUSTOM_METRICS,
): readonly object[] => [
  buildMetricTemplate(namespace),
  buildObjectWithSpec(FLAGGER_API_VERSION, 'Canary', namespace, {
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: MIGRATED_APP },
    service: { port: 80, targetPort: 8080, ...service },
    analysis: { interval: '10s', threshold: 1, stepWeights: [30], metrics },
    ...spec,
  }),
];

/** Flagger copies both the ConfigMap and the Secret for its primary Deployment. */
const buildAppWithConfigAndSecret = (namespace: string): readonly object[] => {
  const envFrom = JSON.stringify([{ configMapRef: { name: MIGRATED_APP } }, { secretRef: { name: MIGRATED_APP } }]);
  const metadata = { name: MIGRATED_APP, namespace };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { COLOUR: 'blue' } },
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { WORD: 'of-the-test' } },
    JSON.parse(JSON.stringify(buildFragileDeployment(namespace)).replace('"env":', `"envFrom":${envFrom},"env":`)),
  ];
};

export const FLAGGER_MIGRATION_CASES: readonly MigrationCase[] = [
  {
    name: 'flagger-httproute',
    engine: 'flagger',
    objects: (namespace) => [
      ...buildAppWithConfigAndSecret(namespace),
      buildMigrationHpa(namespace, 'apps/v1', 'Deployment'),
      ...buildCanaryAndTemplate(
        namespace,
        {
          revertOnDeletion: true,
          autoscalerRef: { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', name: MIGRATED_APP },
        },
        { hosts: [`${namespace}.example`], gatewayRefs: [{ name: 'canary-gateway', namespace: 'default' }] },
        BUILT_IN_METRICS,
      ),
    ],
    remainingObjects: ['ConfigMap', 'Secret', 'HorizontalPodAutoscaler Deployment 2 6', 'HTTPRoute'],
  },
  {
    name: 'flagger-traefik',
    engine: 'flagger',
    objects: (namespace) => [
      buildFragileDeployment(namespace),
      buildMigrationIngressRoute(namespace),
      ...buildCanaryAndTemplate(namespace, { provider: 'traefik' }),
    ],
    remainingObjects: ['TraefikService'],
  },
  {
    name: 'flagger-nginx',
    engine: 'flagger',
    dataPlane: 'ingress-nginx',
    objects: (namespace) => [
      buildFragileDeployment(namespace),
      buildMigrationIngress(namespace),
      ...buildCanaryAndTemplate(namespace, {
        provider: 'nginx',
        ingressRef: { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: MIGRATED_APP },
      }),
    ],
    remainingObjects: ['Ingress'],
  },
  {
    name: 'flagger-kubernetes',
    engine: 'flagger',
    byPods: true,
    objects: (namespace) => [
      buildFragileDeployment(namespace),
      buildAppHttpRoute(namespace, MIGRATED_APP, [{ backendRefs: [{ name: MIGRATED_APP, port: 80 }] }]),
      ...buildCanaryAndTemplate(namespace, { provider: 'kubernetes' }),
    ],
    remainingObjects: ['HTTPRoute'],
  },
  {
    name: 'flagger-istio',
    engine: 'flagger',
    dataPlane: 'istio',
    objects: (namespace) => [
      buildFragileDeployment(namespace),
      ...buildCanaryAndTemplate(
        namespace,
        { provider: 'istio' },
        {
          hosts: [`${namespace}.example`],
          gateways: ['istio-system/canary-gateway'],
          trafficPolicy: { tls: { mode: 'DISABLE' } },
        },
      ),
    ],
    remainingObjects: ['VirtualService', 'DestinationRule'],
  },
];
