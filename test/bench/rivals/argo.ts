import { getStringAtPath, getValueAtPath } from '../../e2e/harness/json.ts';
import { buildHttpService, buildImageRef } from '../../e2e/harness/objects.ts';
import { deployShop, type SuiteContext } from '../../e2e/harness/shop.ts';
import { PROMETHEUS_URL } from '../../e2e/stack/settings.ts';
import {
  applyObjectsServerSide,
  build2xxShareQuery,
  buildContenderDeployment,
  CONTENDER_APP_NAME,
  CONTENDER_PLAN,
  type Contender,
  type ContenderOutcome,
  type ContenderVerdict,
  patchWorkloadImage,
  pollUntilNonNull,
  type SuccessDefinition,
} from './contender.ts';

const buildRolloutApiPath = (namespace: string): string =>
  `/apis/argoproj.io/v1alpha1/namespaces/${namespace}/rollouts/${CONTENDER_APP_NAME}`;

/**
 * Uses the same metric, window and threshold as Flagger. With `not-5xx` an empty result passes, or a healthy release
 * would be aborted before its first request. With `2xx` it fails, so the first measurement waits for one window.
 */
const buildAnalysisTemplate = (namespace: string, intervalSeconds: number, success: SuccessDefinition): object => {
  const pods = `namespace="${namespace}",pod_template_hash="{{args.hash}}"`;
  const buildRateQuery = (extraMatcher: string): string =>
    `sum(rate(http_requests_total{${pods}${extraMatcher}}[${CONTENDER_PLAN.stepSeconds}s]))`;
  const query =
    success === '2xx' ? build2xxShareQuery(pods) : `${buildRateQuery(',code!~"5.."')} / ${buildRateQuery('')}`;
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'AnalysisTemplate',
    metadata: { name: 'success', namespace },
    spec: {
      args: [{ name: 'hash' }],
      metrics: [
        {
          name: 'success',
          interval: `${intervalSeconds}s`,
          ...(success === '2xx' && { initialDelay: `${CONTENDER_PLAN.stepSeconds}s` }),
          failureLimit: 0,
          successCondition: `len(result) == 0 || isNaN(result[0]) || result[0] >= ${CONTENDER_PLAN.leastSuccessPercent / 100}`,
          provider: {
            prometheus: { address: PROMETHEUS_URL, query },
          },
        },
      ],
    },
  };
};

const buildArgoRollout = (namespace: string): object => {
  const app = buildContenderDeployment(namespace);
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Rollout',
    metadata: app.metadata,
    spec: {
      ...(app.spec as object),
      strategy: {
        canary: {
          stableService: CONTENDER_APP_NAME,
          canaryService: `${CONTENDER_APP_NAME}-canary`,
          trafficRouting: { traefik: { weightedTraefikServiceName: CONTENDER_APP_NAME } },
          analysis: {
            templates: [{ templateName: 'success' }],
            args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
          },
          steps: CONTENDER_PLAN.weights.flatMap((setWeight) => [
            { setWeight },
            { pause: { duration: `${CONTENDER_PLAN.stepSeconds}s` } },
          ]),
        },
      },
    },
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
    metadata: { name: CONTENDER_APP_NAME, namespace },
    spec: {
      weighted: {
        services: [
          { name: CONTENDER_APP_NAME, port: 80, weight: 100 },
          { name: `${CONTENDER_APP_NAME}-canary`, port: 80, weight: 0 },
        ],
      },
    },
  },
  {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'IngressRoute',
    metadata: { name: CONTENDER_APP_NAME, namespace },
    spec: {
      entryPoints: ['web'],
      routes: [
        {
          kind: 'Rule',
          match: `Host(\`${namespace}.example\`)`,
          services: [{ kind: 'TraefikService', name: CONTENDER_APP_NAME }],
        },
      ],
    },
  },
];

const isRolloutHealthy = (rollout: unknown): boolean =>
  getStringAtPath(rollout, 'status', 'phase') === 'Healthy' &&
  getStringAtPath(rollout, 'status', 'stableRS') === getStringAtPath(rollout, 'status', 'currentPodHash');

const readRolloutVerdict = (rollout: unknown): ContenderVerdict | null => {
  if (getValueAtPath(rollout, 'status', 'abort') === true) return 'rolled-back';
  return isRolloutHealthy(rollout) ? 'promoted' : null;
};

const releaseWithArgo = async (
  context: SuiteContext,
  namespace: string,
  version: string,
): Promise<ContenderOutcome> => {
  const path = buildRolloutApiPath(namespace);
  const previousPodHash = getStringAtPath(await context.kube.get(path), 'status', 'currentPodHash');
  await patchWorkloadImage(context, path, buildImageRef(CONTENDER_APP_NAME, version));
  const verdict = await pollUntilNonNull(CONTENDER_PLAN.longestMs, async () => {
    const rollout = await context.kube.get(path);
    return getStringAtPath(rollout, 'status', 'currentPodHash') === previousPodHash
      ? null
      : readRolloutVerdict(rollout);
  });
  const reason = getStringAtPath(await context.kube.get(path), 'status', 'message');
  return { verdict: verdict ?? 'no verdict', reason };
};

/** Creates the Argo Rollouts contender, whose background analysis aborts at the first failed measurement. */
export const createArgoContender = (intervalSeconds: number, success: SuccessDefinition = 'not-5xx'): Contender => ({
  name: `Argo Rollouts 1.9.1, failureLimit 0, ${intervalSeconds} s${success === '2xx' ? ', 2xx query' : ''}`,
  key: `argo-${intervalSeconds}${success === '2xx' ? '-2xx' : ''}`,
  install: async (context, namespace) => {
    const selector = { app: CONTENDER_APP_NAME };
    const shop = await deployShop(context, namespace, [
      buildHttpService(namespace, CONTENDER_APP_NAME, selector),
      buildHttpService(namespace, `${CONTENDER_APP_NAME}-canary`, selector),
    ]);
    await applyObjectsServerSide(context, [
      buildAnalysisTemplate(namespace, intervalSeconds, success),
      buildArgoRollout(namespace),
      ...buildTraefikRouteObjects(namespace),
    ]);
    await context.kube.until(`the Rollout in ${namespace} to be healthy`, async () =>
      isRolloutHealthy(await context.kube.get(buildRolloutApiPath(namespace))),
    );
    return { host: shop.host, release: (version) => releaseWithArgo(context, namespace, version) };
  },
});
