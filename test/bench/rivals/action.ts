import { type ActionInputs, formatLogTail, startAction } from '../../e2e/harness/action.ts';
import { buildAppHttpRoute, buildHttpService, buildImageRef } from '../../e2e/harness/objects.ts';
import {
  buildShortReleaseInputs,
  deployShop,
  type E2eShop,
  issueAccountKubeconfig,
  type SuiteContext,
} from '../../e2e/harness/shop.ts';
import { createHttpSender } from '../../e2e/stack/senders.ts';
import { PORT } from '../../e2e/stack/settings.ts';
import type { RouterDataPlane } from '../../e2e/suites/routers/case.ts';
import {
  buildContenderDeployment,
  CONTENDER_APP_NAME,
  CONTENDER_PLAN,
  type Contender,
  type ContenderOutcome,
} from './contender.ts';

const METRICS = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
`;

export const releaseWithAction = async (
  context: SuiteContext,
  shop: E2eShop,
  version: string,
  extraInputs: ActionInputs,
): Promise<ContenderOutcome> => {
  const inputs = {
    ...buildShortReleaseInputs(shop, buildImageRef(CONTENDER_APP_NAME, version), CONTENDER_APP_NAME),
    // A whole benchmark outlasts one token.
    kubeconfig: await issueAccountKubeconfig(context, shop.namespace, 'release'),
    metrics: METRICS,
    weights: CONTENDER_PLAN.weights.join(', '),
    interval: `${CONTENDER_PLAN.stepSeconds}s`,
    ...extraInputs,
  };
  const run = await startAction(inputs, context.github.url).done;
  const { status, reason = '' } = run.outputs;
  // By default the action falls back to Prometheus without a warning if it cannot scrape the pods. The note shows when
  // a result measures that fallback.
  const [scrapeNote = ''] = /Pods are not scraped directly.*/.exec(run.summary) ?? [];
  if (status === 'promoted' || status === 'rolled-back')
    return { verdict: status, reason: `${reason} ${scrapeNote}`.trim() };
  return { verdict: 'no verdict', reason: `${status}: ${reason || formatLogTail(run)}` };
};

const createActionContender = (name: string, key: string, extraInputs: ActionInputs): Contender => ({
  name,
  key,
  install: async (context, namespace) => {
    const app = buildContenderDeployment(namespace);
    const route = buildAppHttpRoute(namespace, CONTENDER_APP_NAME, [
      { backendRefs: [{ name: CONTENDER_APP_NAME, port: 80 }] },
    ]);
    const shop = await deployShop(context, namespace, [app, buildHttpService(namespace, CONTENDER_APP_NAME), route]);
    return { host: shop.host, release: (version) => releaseWithAction(context, shop, version, extraInputs) };
  },
});

/** The shipped bundle with only `prometheus` set. It finds the pods' metrics endpoint through their annotation. */
export const defaultActionContender = createActionContender('Canary Rollout, default settings', 'ours', {});

/** The action with the quick start's metrics. The other configurations only compare the rate of 5xx responses. */
export const presetContender = createActionContender('Canary Rollout, preset: auto', 'ours-preset', {
  metrics: '- preset: auto',
});

/** The action with `scrape: off`, which reads metrics only from Prometheus. */
export const prometheusOnlyContender = createActionContender('Canary Rollout, Prometheus', 'ours-store', {
  scrape: 'off',
});

/** The action with explicit scraping of the pods. Stable's history still comes from Prometheus. */
export const directScrapeContender = createActionContender('Canary Rollout, direct scraping', 'ours-scrape', {
  scrape: `:${PORT.farmMetrics}/metrics`,
});

const istioPlane: RouterDataPlane = {
  needs: 'istio',
  sender: (host) => createHttpSender({ url: `http://127.0.0.1:${PORT.istioRoutes}`, host, method: 'POST' }),
};

/**
 * The action with half of the requests mirrored to the canary first. Its traffic goes through Istio, because Traefik
 * does not mirror for this route.
 */
export const mirroringContender: Contender = {
  name: 'Canary Rollout, mirroring first',
  key: 'ours-mirror',
  plane: istioPlane,
  install: async (context, namespace) => {
    const route = buildAppHttpRoute(namespace, CONTENDER_APP_NAME, [
      { backendRefs: [{ name: CONTENDER_APP_NAME, port: 80 }] },
    ]);
    const parentRefs = [{ name: 'canary-gateway', namespace: 'istio-system' }];
    const istioRoute = { ...route, spec: { ...(route.spec as object), parentRefs } };
    const shop = await deployShop(context, namespace, [
      buildContenderDeployment(namespace),
      buildHttpService(namespace, CONTENDER_APP_NAME),
      istioRoute,
    ]);
    const extraInputs = { mirror: '50%', allow: 'repeated-requests' };
    return {
      host: shop.host,
      sender: istioPlane.sender(shop.host),
      release: (version) => releaseWithAction(context, shop, version, extraInputs),
    };
  },
};
