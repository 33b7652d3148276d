import { getStringAtPath } from '../../harness/json.ts';
import { buildHttpService } from '../../harness/objects.ts';
import { deployShop, type SuiteContext } from '../../harness/shop.ts';
import { applyStackObjects } from '../../stack/meshes/mesh.ts';
import { PROMETHEUS_URL } from '../../stack/settings.ts';
import { APP_NAME, buildControllerDeployment } from './app.ts';

/** An empty result passes, or a healthy release would be aborted before its first request. */
const buildAnalysisTemplate = (namespace: string): object => {
  const buildRate = (matcher: string): string =>
    `sum(rate(http_requests_total{namespace="${namespace}",pod_template_hash="{{args.hash}}"${matcher}}[10s]))`;
  const metric = {
    name: 'success',
    interval: '5s',
    failureLimit: 1,
    successCondition: 'len(result) == 0 || isNaN(result[0]) || result[0] >= 0.7',
    provider: { prometheus: { address: PROMETHEUS_URL, query: `${buildRate(',code!~"5.."')} / ${buildRate('')}` } },
  };
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'AnalysisTemplate',
    metadata: { name: 'success', namespace },
    spec: { args: [{ name: 'hash' }], metrics: [metric] },
  };
};

const buildRollout = (namespace: string): object => {
  const { metadata, spec } = buildControllerDeployment(namespace);
  const canary = {
    stableService: APP_NAME,
    canaryService: `${APP_NAME}-canary`,
    trafficRouting: { traefik: { weightedTraefikServiceName: APP_NAME } },
    analysis: {
      templates: [{ templateName: 'success' }],
      args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
    },
    steps: [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: { duration: '15s' } }]),
  };
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Rollout',
    metadata,
    spec: { ...(spec as object), strategy: { canary } },
  };
};

/**
 * Argo's Gateway API plugin cannot be built from the Go module proxy, so the same Traefik is configured through its own
 * CRDs.
 */
const buildTraefikRouteObjects = (namespace: string): readonly object[] => [
  {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'TraefikService',
    metadata: { name: APP_NAME, namespace },
    spec: {
      weighted: {
        services: [
          { name: APP_NAME, port: 80, weight: 100 },
          { name: `${APP_NAME}-canary`, port: 80, weight: 0 },
        ],
      },
    },
  },
  {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'IngressRoute',
    metadata: { name: APP_NAME, namespace },
    spec: {
      entryPoints: ['web'],
      routes: [
        {
          kind: 'Rule',
          match: `Host(\`${namespace}.example\`)`,
          services: [{ kind: 'TraefikService', name: APP_NAME }],
        },
      ],
    },
  },
];

/** Installs the app as a Rollout, and returns that object's path once it is healthy. */
export const installArgoApp = async (context: SuiteContext, namespace: string): Promise<string> => {
  const { kube, stack } = context;
  const path = `/apis/argoproj.io/v1alpha1/namespaces/${namespace}/rollouts/${APP_NAME}`;
  await deployShop(context, namespace, [
    buildHttpService(namespace, APP_NAME),
    buildHttpService(namespace, `${APP_NAME}-canary`, { app: APP_NAME }),
  ]);
  await applyStackObjects(stack, [
    buildAnalysisTemplate(namespace),
    buildRollout(namespace),
    ...buildTraefikRouteObjects(namespace),
  ]);
  const isHealthy = async (): Promise<boolean> =>
    getStringAtPath(await kube.get(path), 'status', 'phase') === 'Healthy';
  await kube.until(`the Rollout in ${namespace} to be healthy`, isHealthy);
  return path;
};
