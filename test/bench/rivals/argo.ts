import { at, textAt } from '../../e2e/harness/json.ts';
import { imageOf, service } from '../../e2e/harness/objects.ts';
import { type Context, openShop } from '../../e2e/harness/shop.ts';
import { PROMETHEUS_URL } from '../../e2e/stack/settings.ts';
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

const buildRolloutApiPath = (namespace: string): string =>
  `/apis/argoproj.io/v1alpha1/namespaces/${namespace}/rollouts/${APP}`;

/**
 * Uses the same metric, window and threshold as Flagger. An empty result passes, or a healthy release would be aborted
 * before its first request.
 */
const buildAnalysisTemplate = (namespace: string, intervalSeconds: number): object => {
  const pods = `namespace="${namespace}",pod_template_hash="{{args.hash}}"`;
  const buildRateQuery = (extraMatcher: string): string =>
    `sum(rate(http_requests_total{${pods}${extraMatcher}}[${COURSE.stepSeconds}s]))`;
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
          failureLimit: 0,
          successCondition: `len(result) == 0 || isNaN(result[0]) || result[0] >= ${COURSE.leastSuccessPercent / 100}`,
          provider: {
            prometheus: { address: PROMETHEUS_URL, query: `${buildRateQuery(',code!~"5.."')} / ${buildRateQuery('')}` },
          },
        },
      ],
    },
  };
};

const buildArgoRollout = (namespace: string): object => {
  const app = appIn(namespace);
  return {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Rollout',
    metadata: app.metadata,
    spec: {
      ...(app.spec as object),
      strategy: {
        canary: {
          stableService: APP,
          canaryService: `${APP}-canary`,
          trafficRouting: { traefik: { weightedTraefikServiceName: APP } },
          analysis: {
            templates: [{ templateName: 'success' }],
            args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
          },
          steps: COURSE.weights.flatMap((setWeight) => [
            { setWeight },
            { pause: { duration: `${COURSE.stepSeconds}s` } },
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
    metadata: { name: APP, namespace },
    spec: {
      weighted: {
        services: [
          { name: APP, port: 80, weight: 100 },
          { name: `${APP}-canary`, port: 80, weight: 0 },
        ],
      },
    },
  },
  {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'IngressRoute',
    metadata: { name: APP, namespace },
    spec: {
      entryPoints: ['web'],
      routes: [
        {
          kind: 'Rule',
          match: `Host(\`${namespace}.example\`)`,
          services: [{ kind: 'TraefikService', name: APP }],
        },
      ],
    },
  },
];

const isRolloutHealthy = (rollout: unknown): boolean =>
  textAt(rollout, 'status', 'phase') === 'Healthy' &&
  textAt(rollout, 'status', 'stableRS') === textAt(rollout, 'status', 'currentPodHash');

const readRolloutVerdict = (rollout: unknown): Verdict | null => {
  if (at(rollout, 'status', 'abort') === true) return 'rolled-back';
  return isRolloutHealthy(rollout) ? 'promoted' : null;
};

const releaseWithArgo = async (context: Context, namespace: string, version: string): Promise<Analysed> => {
  const path = buildRolloutApiPath(namespace);
  const previousPodHash = textAt(await context.kube.get(path), 'status', 'currentPodHash');
  await setImage(context, path, imageOf(APP, version));
  const verdict = await within(COURSE.longestMs, async () => {
    const rollout = await context.kube.get(path);
    return textAt(rollout, 'status', 'currentPodHash') === previousPodHash ? null : readRolloutVerdict(rollout);
  });
  const reason = textAt(await context.kube.get(path), 'status', 'message');
  return { verdict: verdict ?? 'no verdict', reason };
};

/** Creates the Argo Rollouts contender, whose background analysis aborts at the first failed measurement. */
export const argo = (intervalSeconds: number): Contender => ({
  name: `Argo Rollouts 1.9.1, failureLimit 0, ${intervalSeconds} s`,
  key: `argo-${intervalSeconds}`,
  install: async (context, namespace) => {
    const selector = { app: APP };
    const shop = await openShop(context, namespace, [
      service(namespace, APP, selector),
      service(namespace, `${APP}-canary`, selector),
    ]);
    await applyAll(context, [
      buildAnalysisTemplate(namespace, intervalSeconds),
      buildArgoRollout(namespace),
      ...buildTraefikRouteObjects(namespace),
    ]);
    await context.kube.until(`${namespace} healthy`, async () =>
      isRolloutHealthy(await context.kube.get(buildRolloutApiPath(namespace))),
    );
    return { host: shop.host, release: (version) => releaseWithArgo(context, namespace, version) };
  },
});
