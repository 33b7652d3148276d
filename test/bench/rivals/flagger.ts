import { getStringAtPath } from '../../e2e/harness/json.ts';
import { apiPaths } from '../../e2e/harness/kube.ts';
import { buildImageRef } from '../../e2e/harness/objects.ts';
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

const METRIC_BY_SUCCESS: Readonly<Record<SuccessDefinition, object>> = {
  'not-5xx': { name: 'request-success-rate' },
  '2xx': { name: 'success', templateRef: { name: 'success' } },
};

/** The primary's pods have one more part in their names, so the pattern matches only the canary's. */
const build2xxMetricTemplate = (namespace: string): object => ({
  apiVersion: 'flagger.app/v1beta1',
  kind: 'MetricTemplate',
  metadata: { name: 'success', namespace },
  spec: {
    provider: { type: 'prometheus', address: PROMETHEUS_URL },
    query: `100 * (${build2xxShareQuery(`namespace="${namespace}",pod=~"${CONTENDER_APP_NAME}-[0-9a-z]+-[0-9a-z]+"`)})`,
  },
});

/**
 * A threshold of 1 and an interval of 10 s are Flagger's minimums, and it raises lower values. The metric for
 * `not-5xx` is Flagger's built-in success rate.
 */
const buildFlaggerCanary = (namespace: string, success: SuccessDefinition): object => ({
  apiVersion: 'flagger.app/v1beta1',
  kind: 'Canary',
  metadata: { name: CONTENDER_APP_NAME, namespace },
  spec: {
    provider: 'gatewayapi:v1',
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: CONTENDER_APP_NAME },
    progressDeadlineSeconds: 60,
    service: {
      port: 80,
      targetPort: 8080,
      hosts: [`${namespace}.example`],
      gatewayRefs: [{ name: 'canary-gateway', namespace: 'default' }],
    },
    analysis: {
      interval: `${CONTENDER_PLAN.stepSeconds}s`,
      threshold: 1,
      stepWeights: [...CONTENDER_PLAN.weights],
      metrics: [
        {
          ...METRIC_BY_SUCCESS[success],
          interval: `${CONTENDER_PLAN.stepSeconds}s`,
          thresholdRange: { min: CONTENDER_PLAN.leastSuccessPercent },
        },
      ],
    },
  },
});

const VERDICT_BY_PHASE: Readonly<Record<string, ContenderVerdict>> = { Succeeded: 'promoted', Failed: 'rolled-back' };

const readCanaryPhase = async ({ kube }: SuiteContext, namespace: string): Promise<string> =>
  getStringAtPath(
    await kube.get(`/apis/flagger.app/v1beta1/namespaces/${namespace}/canaries/${CONTENDER_APP_NAME}`),
    'status',
    'phase',
  );

const releaseWithFlagger = async (
  context: SuiteContext,
  namespace: string,
  version: string,
): Promise<ContenderOutcome> => {
  await patchWorkloadImage(
    context,
    `${apiPaths.deployments(namespace)}/${CONTENDER_APP_NAME}`,
    buildImageRef(CONTENDER_APP_NAME, version),
  );
  const readPhase = (): Promise<string> => readCanaryPhase(context, namespace);
  // The Canary keeps the previous release's phase until Flagger notices the new image.
  const started = await pollUntilNonNull(60_000, async () => ((await readPhase()) === 'Progressing' ? true : null));
  if (started === null) return { verdict: 'no verdict', reason: 'Flagger did not start the release' };
  const verdict = await pollUntilNonNull(
    CONTENDER_PLAN.longestMs,
    async () => VERDICT_BY_PHASE[await readPhase()] ?? null,
  );
  return { verdict: verdict ?? 'no verdict', reason: verdict === null ? `still ${await readPhase()}` : '' };
};

export const createFlaggerContender = (success: SuccessDefinition = 'not-5xx'): Contender => ({
  name: `Flagger 1.44.0, threshold 1, 10 s${success === '2xx' ? ', 2xx query' : ''}`,
  key: success === '2xx' ? 'flagger-2xx' : 'flagger',
  install: async (context, namespace) => {
    const app = buildContenderDeployment(namespace);
    const shop = await deployShop(context, namespace, [app]);
    if (success === '2xx') await applyObjectsServerSide(context, [build2xxMetricTemplate(namespace)]);
    await applyObjectsServerSide(context, [buildFlaggerCanary(namespace, success)]);
    const isReady = async (): Promise<boolean> => (await readCanaryPhase(context, namespace)) === 'Initialized';
    await context.kube.until(`Flagger to take over ${namespace}`, isReady, 120_000);
    return { host: shop.host, release: (version) => releaseWithFlagger(context, namespace, version) };
  },
});
