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

export const release = async (context: Context, shop: Shop, version: string, more: Inputs): Promise<Analysed> => {
  const inputs = {
    ...releaseInputs(shop, imageOf(APP, version), APP),
    metrics: METRICS,
    weights: COURSE.weights.join(', '),
    interval: `${COURSE.stepSeconds}s`,
    ...more,
  };
  const run = await startAction(inputs, context.github.url).done;
  const { status, reason = '' } = run.outputs;
  // The default leaves the pods alone without a warning, and would be measured as the store.
  const [unread = ''] = /Pods are not scraped directly.*/.exec(run.summary) ?? [];
  if (status === 'promoted' || status === 'rolled-back')
    return { verdict: status, reason: `${reason} ${unread}`.trim() };
  return { verdict: 'no verdict', reason: `${status}: ${reason || tailOf(run)}` };
};

const contender = (name: string, key: string, more: Inputs): Contender => ({
  name,
  key,
  install: async (context, namespace) => {
    const app = appIn(namespace);
    const route = httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
    const shop = await openShop(context, namespace, [app, service(namespace, APP), route]);
    return { host: shop.host, release: (version) => release(context, shop, version, more) };
  },
});

/** The shipped bundle with nothing set but `prometheus`: an annotation of the pods says where their metrics are. */
export const byDefault = contender('ours, by default', 'ours', {});

/** On Prometheus alone. */
export const withVendor = contender('ours, from Prometheus', 'ours-store', { scrape: 'off' });

/** And with the pods themselves as the source; the history is still Prometheus'. */
export const withScrape = contender('ours, with scrape', 'ours-scrape', { scrape: `:${PORT.farmMetrics}/metrics` });

const istio: Plane = {
  needs: 'istio',
  sender: (host) => createHttpSender({ url: `http://127.0.0.1:${PORT.istioRoutes}`, host, method: 'POST' }),
};

/** Judged on copies of half of the requests first. Traefik makes none, so that its users come through Istio. */
export const withMirror: Contender = {
  name: 'ours, on copies first',
  key: 'ours-mirror',
  plane: istio,
  install: async (context, namespace) => {
    const route = httpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
    const parentRefs = [{ name: 'canary-gateway', namespace: 'istio-system' }];
    const throughIstio = { ...route, spec: { ...(route.spec as object), parentRefs } };
    const shop = await openShop(context, namespace, [appIn(namespace), service(namespace, APP), throughIstio]);
    const more = { mirror: '50%', allow: 'repeated-requests' };
    return {
      host: shop.host,
      sender: istio.sender(shop.host),
      release: (version) => release(context, shop, version, more),
    };
  },
};
