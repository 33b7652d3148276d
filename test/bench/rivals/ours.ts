import { type Inputs, startAction, tailOf } from '../../e2e/harness/action.ts';
import { httpRoute, imageOf, service } from '../../e2e/harness/objects.ts';
import { type Context, openShop, releaseInputs, type Shop } from '../../e2e/harness/shop.ts';
import { createHttpSender } from '../../e2e/stack/senders.ts';
import { PORT } from '../../e2e/stack/settings.ts';
import type { Plane } from '../../e2e/suites/routers/case.ts';
import { type Analysed, APP, appIn, COURSE, type Contender } from './contender.ts';

const METRICS = `
- name: errors
  requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
  failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
`;

export const release = async (
  context: Context,
  shop: Shop,
  version: string,
  extraInputs: Inputs,
): Promise<Analysed> => {
  const inputs = {
    ...releaseInputs(shop, imageOf(APP, version), APP),
    metrics: METRICS,
    weights: COURSE.weights.join(', '),
    interval: `${COURSE.stepSeconds}s`,
    ...extraInputs,
  };
  const run = await startAction(inputs, context.github.url).done;
  const { status, reason = '' } = run.outputs;
  // By default the action falls back to Prometheus without a warning if it cannot scrape the pods. The note shows when
  // a result measures that fallback.
  const [scrapeNote = ''] = /Pods are not scraped directly.*/.exec(run.summary) ?? [];
  if (status === 'promoted' || status === 'rolled-back')
    return { verdict: status, reason: `${reason} ${scrapeNote}`.trim() };
  return { verdict: 'no verdict', reason: `${status}: ${reason || tailOf(run)}` };
};

const createActionContender = (name: string, key: string, extraInputs: Inputs): Contender => ({
  name,
  key,
  install: async (context, namespace) => {
    const app = appIn(namespace);
    const route = httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
    const shop = await openShop(context, namespace, [app, service(namespace, APP), route]);
    return { host: shop.host, release: (version) => release(context, shop, version, extraInputs) };
  },
});

/** The shipped bundle with only `prometheus` set. It finds the pods' metrics endpoint through their annotation. */
export const byDefault = createActionContender('ours, by default', 'ours', {});

/** The action with `scrape: off`, which reads metrics only from Prometheus. */
export const withVendor = createActionContender('ours, from Prometheus', 'ours-store', { scrape: 'off' });

/** The action with explicit scraping of the pods. Stable's history still comes from Prometheus. */
export const withScrape = createActionContender('ours, with scrape', 'ours-scrape', {
  scrape: `:${PORT.farmMetrics}/metrics`,
});

const istioPlane: Plane = {
  needs: 'istio',
  sender: (host) => createHttpSender({ url: `http://127.0.0.1:${PORT.istioRoutes}`, host, method: 'POST' }),
};

/**
 * The action with half of the requests mirrored to the canary first. Its traffic goes through Istio, because Traefik
 * does not mirror for this route.
 */
export const withMirror: Contender = {
  name: 'ours, on copies first',
  key: 'ours-mirror',
  plane: istioPlane,
  install: async (context, namespace) => {
    const route = httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
    const parentRefs = [{ name: 'canary-gateway', namespace: 'istio-system' }];
    const istioRoute = { ...route, spec: { ...(route.spec as object), parentRefs } };
    const shop = await openShop(context, namespace, [appIn(namespace), service(namespace, APP), istioRoute]);
    const extraInputs = { mirror: '50%', allow: 'repeated-requests' };
    return {
      host: shop.host,
      sender: istioPlane.sender(shop.host),
      release: (version) => release(context, shop, version, extraInputs),
    };
  },
};
