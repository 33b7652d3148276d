// Releases a busy service through three real routers, with a Prometheus that scrapes every 15 s.
import { expectRunStatus, runActionOnStack } from '../harness/case.ts';
import type { SuiteContext } from '../harness/shop.ts';
import { SLOW_PROMETHEUS_URL, startSlowPrometheus, waitForSlowPrometheusSamples } from '../harness/slow-prometheus.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { countLostRequests, formatLostRequests, startUserTraffic, waitUntilAppResponds } from '../harness/traffic.ts';
import { getShopHost, type RouterCase, type RouterDataPlane } from './routers/case.ts';
import { ALL_ROUTER_CASES } from './routers/cases/index.ts';
import { startDataPlanes } from './routers/definitions.ts';
import { createCaseAssertions } from './routers/index.ts';
import { buildRouterCaseInputs, deployRouterCase } from './routers/open.ts';

const CASE_NAMES = ['httproute-traefik', 'virtualservice-host', 'ingress-nginx'];
/** At this rate, the first weight would send the canary 15 requests a second. */
const REQUESTS_PER_SECOND = 150;
const INPUTS = { prometheus: SLOW_PROMETHEUS_URL, metrics: '- preset: http', weights: '10, 50', interval: '60s' };

/** The releases come in a row, so each finds the series and the incident of the one before. */
const RELEASES = [
  { version: '2.0-bad100', status: 'rolled-back', reasonCode: 'metric-failed', maxHarmed: 60 },
  { version: '3.0-hang', status: 'rolled-back', reasonCode: 'metric-no-data', maxHarmed: 150 },
  { version: '4.0', status: 'promoted', reasonCode: 'completed', maxHarmed: 0 },
] as const;

const releaseThroughRouter = async (
  context: SuiteContext,
  routerCase: RouterCase,
  plane: RouterDataPlane,
): Promise<void> => {
  const { claims, seed } = context;
  const shop = await deployRouterCase(context, routerCase, `trickle-${routerCase.name}`);
  const createSender = () => plane.sender(getShopHost(shop.namespace));
  await waitUntilAppResponds(createSender());
  // Each load has its own sender, because ending a load closes the sender's connections.
  const startTraffic = () => startUserTraffic({ sender: createSender(), rps: REQUESTS_PER_SECOND, seed });
  let traffic = startTraffic();
  await waitForSlowPrometheusSamples(context, shop);

  for (const { version, status, reasonCode, maxHarmed } of RELEASES) {
    const run = await runActionOnStack(context, { ...buildRouterCaseInputs(routerCase, shop, version), ...INPUTS });
    const ended = traffic.end();
    traffic = startTraffic();
    const report = await ended;
    const weights = [...run.log.matchAll(/Setting canary weight to ([\d.]+)%/g)].map(([, weight]) => Number(weight));
    const [trickle = Number.NaN, ...later] = weights;
    const isGood = status === 'promoted';

    expectRunStatus(context, run, status, reasonCode, isGood ? 0 : 1);
    claims.claim(`${version} begins with a trickle`, trickle <= 1, weights);
    claims.claim(`${version} gets its weights only if it answers`, later.join() === (isGood ? '10,50' : ''), weights);
    const isHarmSmall = countLostRequests(report) <= maxHarmed;
    claims.claim(`${version} harms at most ${maxHarmed} requests`, isHarmSmall, formatLostRequests(report));
  }
  await traffic.end();
};

export const trickleSuite: E2eSuite = {
  name: 'trickle',
  title: 'a broken version of a busy service harms few requests behind Traefik, Istio and ingress-nginx',
  runsAlone: true,
  components: ['istio', 'envoy', 'ingressnginx'],
  run: async (context) => {
    const names = context.only.length > 0 ? context.only : CASE_NAMES;
    const cases = ALL_ROUTER_CASES.flatMap((routerCase) =>
      names.includes(routerCase.name) && routerCase.plane ? [{ routerCase, plane: routerCase.plane }] : [],
    );
    await startSlowPrometheus(context.stack);
    await startDataPlanes(
      context,
      cases.map(({ plane }) => plane),
    );
    await Promise.all(
      cases.map(({ routerCase, plane }) => {
        const claims = createCaseAssertions(context.claims, routerCase.name).own;
        return releaseThroughRouter({ ...context, claims }, routerCase, plane);
      }),
    );
  },
};
