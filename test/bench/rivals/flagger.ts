import { getArrayAtPath, getStringAtPath } from '../../e2e/harness/json.ts';
import { apiPaths } from '../../e2e/harness/kube.ts';
import { deployShop, type SuiteContext } from '../../e2e/harness/shop.ts';
import { applyStackObjects } from '../../e2e/stack/meshes/mesh.ts';
import { PROMETHEUS_URL } from '../../e2e/stack/settings.ts';
import { APP_NAME, buildStableDeployment, GATEWAY, getAppHost, setImageTag } from './app.ts';
import { type Contender, type ContenderOutcome, pollOutcome } from './contender.ts';
import { buildTunedChecks } from './tuned-checks.ts';

const API_VERSION = 'flagger.app/v1beta1';

const buildCanary = (namespace: string, analysis: object): object => ({
  apiVersion: API_VERSION,
  kind: 'Canary',
  metadata: { name: APP_NAME, namespace },
  spec: {
    provider: 'istio',
    targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: APP_NAME },
    progressDeadlineSeconds: 60,
    service: { port: 80, targetPort: 8080, gateways: [GATEWAY], hosts: [getAppHost(namespace)] },
    analysis,
  },
});

/** The analysis of Flagger's Istio tutorial (docs/gitbook/tutorials/istio-progressive-delivery.md), without webhooks. */
const buildDocumentedObjects = (namespace: string): readonly object[] => [
  buildCanary(namespace, {
    interval: '1m',
    threshold: 5,
    maxWeight: 50,
    stepWeight: 10,
    metrics: [
      { name: 'request-success-rate', thresholdRange: { min: 99 }, interval: '1m' },
      { name: 'request-duration', thresholdRange: { max: 500 }, interval: '30s' },
    ],
  }),
];

/** Flagger checks once for each step. Many small steps let it check at every scrape, and still watch for five minutes. */
const buildTunedObjects = (namespace: string): readonly object[] => {
  const checks = buildTunedChecks(namespace);
  const templates = checks.map(({ name, query }) => ({
    apiVersion: API_VERSION,
    kind: 'MetricTemplate',
    metadata: { name, namespace },
    spec: { provider: { type: 'prometheus', address: PROMETHEUS_URL }, query },
  }));
  const canary = buildCanary(namespace, {
    interval: '15s',
    threshold: 1,
    stepWeights: [1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 20, 25, 30, 35, 40, 45, 50, 60, 70, 80],
    metrics: checks.map(({ name, max }) => ({ name, templateRef: { name }, interval: '1m', thresholdRange: { max } })),
  });
  return [...templates, canary];
};

const readCanaryPhase = async ({ kube }: SuiteContext, namespace: string): Promise<string> =>
  getStringAtPath(
    await kube.get(`/apis/${API_VERSION}/namespaces/${namespace}/canaries/${APP_NAME}`),
    'status',
    'phase',
  );

/** A Canary's status has no reason, but its events name the check that failed. */
const readLastFailedCheck = async ({ kube }: SuiteContext, namespace: string): Promise<string> =>
  getArrayAtPath(await kube.get(`/api/v1/namespaces/${namespace}/events`), 'items')
    .map((event) => getStringAtPath(event, 'message'))
    .findLast((message) => message.startsWith('Halt')) ?? '';

const readOutcome = async (context: SuiteContext, namespace: string): Promise<ContenderOutcome | null> => {
  const phase = await readCanaryPhase(context, namespace);
  if (phase === 'Failed') return { verdict: 'rolled-back', reason: await readLastFailedCheck(context, namespace) };
  return phase === 'Succeeded' ? { verdict: 'promoted', reason: '' } : null;
};

const createFlaggerContender = (key: string, name: string, buildObjects: typeof buildTunedObjects): Contender => ({
  key,
  name,
  install: async (context, namespace) => {
    await deployShop(context, namespace, [buildStableDeployment(namespace)]);
    await applyStackObjects(context.stack, buildObjects(namespace));
    const isInitialized = async (): Promise<boolean> => (await readCanaryPhase(context, namespace)) === 'Initialized';
    await context.kube.until(`Flagger to take over ${namespace}`, isInitialized, 300_000);
  },
  release: async (context, namespace, tag) => {
    await setImageTag(context, `${apiPaths.deployments(namespace)}/${APP_NAME}`, tag);
    return pollOutcome(() => readOutcome(context, namespace));
  },
});

export const FLAGGER_CONTENDERS: readonly Contender[] = [
  createFlaggerContender('flagger', 'Flagger, documented', buildDocumentedObjects),
  createFlaggerContender('flagger-tuned', 'Flagger, tuned', buildTunedObjects),
];
