import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  expectTrafficSplits,
  openCase,
  runActionWatchingWeights,
} from '../harness/case.ts';
import type { KubeObject } from '../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';
import {
  createGatewayHttpSender,
  formatSharePercent,
  isShareWithinTolerance,
  measureVersionShare,
  startUserTraffic,
  waitUntilAppResponds,
} from '../harness/traffic.ts';

const NAMESPACE = 'routes';

/** One rule is shared with another app's backend, one routes only to stable, and one does not involve stable. */
const ROUTE_RULES = [
  {
    matches: [{ path: { type: 'PathPrefix', value: '/api' }, method: 'POST' }],
    filters: [{ type: 'RequestHeaderModifier', requestHeaderModifier: { add: [{ name: 'x-team', value: 'shop' }] } }],
    timeouts: { request: '10s', backendRequest: '5s' },
    backendRefs: [
      { name: 'catalog', port: 80, weight: 20 },
      { name: 'checkout', port: 80, weight: 80 },
    ],
  },
  {
    name: 'pay',
    matches: [
      { path: { type: 'Exact', value: '/pay' } },
      { path: { type: 'PathPrefix', value: '/buy' }, headers: [{ name: 'x-shop', value: 'one' }] },
    ],
    timeouts: { request: '3s' },
    backendRefs: [{ name: 'checkout', port: 80 }],
  },
  { matches: [{ path: { type: 'PathPrefix', value: '/catalog' } }], backendRefs: [{ name: 'catalog', port: 80 }] },
];

const buildShopWithCatalog = (route: KubeObject): readonly KubeObject[] => [
  buildAppDeployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0' }),
  buildAppDeployment({ namespace: NAMESPACE, name: 'catalog', version: '9.0', replicas: 1 }),
  buildHttpService(NAMESPACE, 'checkout'),
  buildHttpService(NAMESPACE, 'catalog'),
  route,
];

const runMultiRuleRouteRelease = async (context: SuiteContext): Promise<void> => {
  const route = buildAppHttpRoute(NAMESPACE, 'shop', ROUTE_RULES);
  const objects = buildShopWithCatalog(route);
  const image = buildImageRef('checkout', '2.0');
  const host = `${NAMESPACE}.example`;

  const opened = await openCase(context, {
    namespace: NAMESPACE,
    objects,
    rps: 100,
    sender: createGatewayHttpSender(host, '/api/a'),
  });
  const paySender = createGatewayHttpSender(host, '/pay');
  await waitUntilAppResponds(paySender);
  const payTraffic = startUserTraffic({ sender: paySender, rps: context.full ? 100 : 50, seed: context.seed });
  const startedAt = Date.now();
  const { run, held } = await runActionWatchingWeights(
    context,
    opened.shop,
    buildShortReleaseInputs(opened.shop, image, 'checkout'),
    route,
    'checkout-canary',
    1,
  );
  const apiReport = await opened.traffic.end();
  const payReport = await payTraffic.end();

  expectRunStatus(context, run, 'promoted', 'completed', 0);
  expectNoLostRequests(context, apiReport, 'no request is lost on the rule that is shared with another app');
  expectNoLostRequests(context, payReport, 'no request is lost on the rule that routes only to stable');
  expectTrafficSplits(context, held, payTraffic.answers, '2.0', [0.1, 0.5]);
  const catalogShare = measureVersionShare(opened.traffic.answers, '9.0', startedAt, run.endedAt);
  const measured = `${formatSharePercent(catalogShare.share)} of ${catalogShare.requests} requests`;
  context.claims.figure({ kind: 'share-error', value: Math.abs(catalogShare.share - 0.2) });
  context.claims.claim(
    "the other app's backend keeps 20% of the requests during the release",
    isShareWithinTolerance(catalogShare, 0.2),
    measured,
  );
  await expectStablePromoted(context, opened, 'checkout', image);
  await expectClusterRestored(context, opened, [
    'HTTPRoute/shop',
    'Deployment/catalog',
    'Service/catalog',
    'Service/checkout',
  ]);
};

export const routesSuite: E2eSuite = {
  name: 'routes',
  title: "an HTTPRoute with several rules, filters, timeouts and another app's backend is restored after the release",
  runsAlone: false,
  releases: 2,
  run: runMultiRuleRouteRelease,
};
