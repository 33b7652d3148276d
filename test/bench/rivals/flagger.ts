import { textAt } from '../../e2e/harness/json.ts';
import { paths } from '../../e2e/harness/kube.ts';
import { imageOf } from '../../e2e/harness/objects.ts';
import { type Context, openShop } from '../../e2e/harness/shop.ts';
import {
  type Analysed,
  APP,
  appIn,
  applyAll,
  COURSE,
  type Contender,
  setImage,
  type Verdict,
  within,
} from './contender.ts';

/**
 * A threshold of 1 and an interval of 10 s are Flagger's minimums, and it raises lower values. The metric is Flagger's
 * built-in success rate.
 */
const buildFlaggerCanary = (namespace: string): object => ({
  apiVersion: 'flagger.app/v1beta1',
  kind: 'Canary',
  metadata: { name: APP, namespace },
  spec: {
    provider: 'gatewayapi:v1',
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP },
    progressDeadlineSeconds: 60,
    service: {
      port: 80,
      targetPort: 8080,
      hosts: [`${namespace}.example`],
      gatewayRefs: [{ name: 'canary-gateway', namespace: 'default' }],
    },
    analysis: {
      interval: `${COURSE.stepSeconds}s`,
      threshold: 1,
      stepWeights: [...COURSE.weights],
      metrics: [
        {
          name: 'request-success-rate',
          interval: `${COURSE.stepSeconds}s`,
          thresholdRange: { min: COURSE.leastSuccessPercent },
        },
      ],
    },
  },
});

const VERDICT_BY_PHASE: Readonly<Record<string, Verdict>> = { Succeeded: 'promoted', Failed: 'rolled-back' };

const readCanaryPhase = async ({ kube }: Context, namespace: string): Promise<string> =>
  textAt(await kube.get(`/apis/flagger.app/v1beta1/namespaces/${namespace}/canaries/${APP}`), 'status', 'phase');

const releaseWithFlagger = async (context: Context, namespace: string, version: string): Promise<Analysed> => {
  await setImage(context, `${paths.deployments(namespace)}/${APP}`, imageOf(APP, version));
  const readPhase = (): Promise<string> => readCanaryPhase(context, namespace);
  // The Canary keeps the previous release's phase until Flagger notices the new image.
  const started = await within(60_000, async () => ((await readPhase()) === 'Progressing' ? true : null));
  if (started === null) return { verdict: 'no verdict', reason: 'it did not notice the release' };
  const verdict = await within(COURSE.longestMs, async () => VERDICT_BY_PHASE[await readPhase()] ?? null);
  return { verdict: verdict ?? 'no verdict', reason: verdict === null ? `still ${await readPhase()}` : '' };
};

export const flagger: Contender = {
  name: 'Flagger 1.44.0, threshold 1, 10 s',
  key: 'flagger',
  install: async (context, namespace) => {
    const app = appIn(namespace);
    const shop = await openShop(context, namespace, [app]);
    await applyAll(context, [buildFlaggerCanary(namespace)]);
    const isReady = async (): Promise<boolean> => (await readCanaryPhase(context, namespace)) === 'Initialized';
    await context.kube.until(`Flagger to take over ${namespace}`, isReady, 120_000);
    return { host: shop.host, release: (version) => releaseWithFlagger(context, namespace, version) };
  },
};
