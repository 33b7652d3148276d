import { getStringAtPath, getValueAtPath } from '../../e2e/harness/json.ts';
import { buildHttpService } from '../../e2e/harness/objects.ts';
import { deployShop } from '../../e2e/harness/shop.ts';
import { applyStackObjects } from '../../e2e/stack/meshes/mesh.ts';
import { PROMETHEUS_URL } from '../../e2e/stack/settings.ts';
import { APP_NAME, buildStableDeployment, buildVirtualService, setImageTag } from './app.ts';
import { type Contender, type ContenderOutcome, pollOutcome } from './contender.ts';
import { buildTunedChecks } from './tuned-checks.ts';

const API_VERSION = 'argoproj.io/v1alpha1';
const CANARY_SERVICE = `${APP_NAME}-canary`;
const ANALYSIS = { templates: [{ templateName: APP_NAME }] };

const buildProvider = (query: string): object => ({ prometheus: { address: PROMETHEUS_URL, query } });

const buildTemplateAndRollout = (namespace: string, metrics: readonly object[], canary: object): readonly object[] => {
  const { metadata, spec } = buildStableDeployment(namespace);
  const routing = {
    stableService: APP_NAME,
    canaryService: CANARY_SERVICE,
    trafficRouting: { istio: { virtualService: { name: APP_NAME } } },
  };
  return [
    { apiVersion: API_VERSION, kind: 'AnalysisTemplate', metadata, spec: { metrics } },
    {
      apiVersion: API_VERSION,
      kind: 'Rollout',
      metadata,
      spec: { ...(spec as object), strategy: { canary: { ...routing, ...canary } } },
    },
  ];
};

/**
 * The example "Inline Analysis" of Argo Rollouts (docs/features/analysis.md). The page's other example would harm more
 * requests, because it starts its analysis after ten minutes at 20%.
 */
const buildDocumentedObjects = (namespace: string): readonly object[] => {
  const canary = `reporter="source",destination_service=~"${CANARY_SERVICE}.${namespace}.svc.cluster.local"`;
  const buildRate = (matchers: string): string => `sum(irate(istio_requests_total{${matchers}}[5m]))`;
  const provider = buildProvider(`${buildRate(`${canary},response_code!~"5.*"`)} / ${buildRate(canary)}`);
  return buildTemplateAndRollout(
    namespace,
    [{ name: 'success-rate', successCondition: 'result[0] >= 0.95', provider }],
    { steps: [{ setWeight: 20 }, { pause: { duration: '5m' } }, { analysis: ANALYSIS }] },
  );
};

/** A background analysis that measures as often as the action does, and aborts at the first failure. */
const buildTunedObjects = (namespace: string): readonly object[] => {
  const metrics = buildTunedChecks(namespace).map(({ name, query, max }) => ({
    name,
    interval: '5s',
    failureLimit: 0,
    successCondition: `result[0] <= ${max}`,
    provider: buildProvider(query),
  }));
  const steps = [1, 5, 10, 20, 50, 80].flatMap((setWeight) => [{ setWeight }, { pause: { duration: '50s' } }]);
  return buildTemplateAndRollout(namespace, metrics, { analysis: ANALYSIS, steps });
};

const getRolloutPath = (namespace: string): string =>
  `/apis/${API_VERSION}/namespaces/${namespace}/rollouts/${APP_NAME}`;

/** Returns the hash of the pods that have all traffic, or null while the Rollout is not healthy. */
const findStableHash = (rollout: unknown): string | null =>
  getStringAtPath(rollout, 'status', 'phase') === 'Healthy' ? getStringAtPath(rollout, 'status', 'stableRS') : null;

const toOutcome = (rollout: unknown, oldHash: string | null): ContenderOutcome | null => {
  if (getValueAtPath(rollout, 'status', 'abort') === true)
    return { verdict: 'rolled-back', reason: getStringAtPath(rollout, 'status', 'message') };
  return (findStableHash(rollout) ?? oldHash) === oldHash ? null : { verdict: 'promoted', reason: '' };
};

const createArgoContender = (key: string, name: string, buildObjects: typeof buildTunedObjects): Contender => ({
  key,
  name,
  install: async (context, namespace) => {
    const { kube, stack } = context;
    await deployShop(context, namespace, [
      buildHttpService(namespace, APP_NAME),
      buildHttpService(namespace, CANARY_SERVICE, { app: APP_NAME }),
      buildVirtualService(namespace, { [APP_NAME]: 100, [CANARY_SERVICE]: 0 }),
    ]);
    await applyStackObjects(stack, buildObjects(namespace));
    const isHealthy = async (): Promise<boolean> => findStableHash(await kube.get(getRolloutPath(namespace))) !== null;
    await kube.until(`the Rollout in ${namespace} to be healthy`, isHealthy);
  },
  release: async (context, namespace, tag) => {
    const path = getRolloutPath(namespace);
    const oldHash = findStableHash(await context.kube.get(path));
    await setImageTag(context, path, tag);
    return pollOutcome(async () => toOutcome(await context.kube.get(path), oldHash));
  },
});

export const ARGO_CONTENDERS: readonly Contender[] = [
  createArgoContender('argo', 'Argo Rollouts, documented', buildDocumentedObjects),
  createArgoContender('argo-tuned', 'Argo Rollouts, tuned', buildTunedObjects),
];
