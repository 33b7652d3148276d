// Good and bad releases of the realistic application. The expected outcomes are model-labelled.
import { BUSY_SCENARIOS } from './busy-scenarios.ts';
import { EXCUSE_SCENARIOS } from './excuse-scenarios.ts';
import {
  buildBadRelease,
  buildGoodRelease,
  buildUndecidableRelease,
  type Change,
  type Effect,
  failWith500,
  injectFault,
  isCheckoutRequest,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  simulateColdStart,
  slowDownBy,
} from './faults.ts';
import { GUARD_SCENARIOS } from './guard-scenarios.ts';
import { LIKE_WITH_LIKE_SCENARIOS } from './like-with-like-scenarios.ts';
import { MORE_SCENARIOS } from './more-scenarios.ts';
import {
  DEFAULT_APP_ROUTES,
  type ExtraClient,
  type Route,
  type Scenario,
  STATUS_DROPS,
  STATUS_HANGS,
} from './scenario.ts';
import { TWO_REPLICA_SCENARIOS } from './two-replica-scenarios.ts';

const buildSingleRoute = (ms: number): readonly Route[] => [{ name: '/api', share: 1, ms }];
const ROUTES_WITH_RARE_CHECKOUT = DEFAULT_APP_ROUTES.map((route) =>
  route.name === '/checkout' ? { ...route, share: 0.003 } : route,
);
const ROUTES_WITH_ROOT = DEFAULT_APP_ROUTES.map((route) =>
  route.name === '/products' ? { ...route, name: '/' } : route,
);

const delayFirstRequests: Change = ({ ms }, { isNew, served }) => (isNew && served < 10 ? { ms: ms + 800 } : null);
const slowDownHarmlessly =
  (factor: number): Change =>
  ({ ms }, { isNew }) =>
    isNew ? { ms: ms * factor } : null;
/** Simulates an incident that hits both versions equally for a minute. */
const simulateSharedIncident =
  (share: number, effect: Effect = failWith500): Change =>
  (response, { seconds, random }) =>
    seconds >= 150 && seconds < 210 && random() < share ? effect(response) : null;
/** Simulates an overload that hits both versions equally, and grows with the new version's share of the traffic. */
const simulateSharedOverload =
  (effect: Effect, slope: number): Change =>
  (response, { newShare, random }) =>
    random() < slope * Math.max(0, newShare - 0.15) ? { ...effect(response), harmed: true } : null;
const addSlowExportRoute: Change = (_, { isNew, random, newShare }) => {
  if (newShare === 0 || random() >= 0.01) return null;
  return isNew ? { route: '/export', code: 200, ms: 900 } : { route: 'unmatched', code: 404, ms: 2 };
};

const RETRY_STORM = { rps: 3, from: 20, seconds: 20, route: '/cart', code: 500, ms: 35 };
export const STICKY_BOT: ExtraClient = {
  rps: 1,
  from: 10,
  seconds: 3600,
  sticks: true,
  route: 'unmatched',
  code: 404,
  ms: 2,
};
const IGNORE_FIRST = { 'ignore-first': '30s' };

/** These scenarios are analysed with the pods' own counters, unless the name includes a router. */
export const APP_SCENARIOS: readonly Scenario[] = [
  buildGoodRelease('equal'),
  buildBadRelease('500-for-5%', injectFault(matchShareOfRequests(0.05), failWith500)),
  buildBadRelease('500-for-all', injectFault(matchEveryRequest, failWith500)),
  // Releases that fail on a single route.
  buildBadRelease('route-2%-500', injectFault(isCheckoutRequest, failWith500)),
  buildBadRelease('route-2%-500-base-2%', injectFault(isCheckoutRequest, failWith500), { errorRate: 0.02 }),
  buildBadRelease('route-2%-500-at-5rps', injectFault(isCheckoutRequest, failWith500), { rps: 5 }),
  buildBadRelease('route-0.3%-500', injectFault(isCheckoutRequest, failWith500), { routes: ROUTES_WITH_RARE_CHECKOUT }),
  // Releases that return a wrong status other than 5xx.
  buildBadRelease('404-for-all', injectFault(matchEveryRequest, respondWithStatus(404))),
  buildBadRelease('401-for-all-traefik', injectFault(matchEveryRequest, respondWithStatus(401)), {
    exporter: 'traefik',
  }),
  buildBadRelease('302-for-all', injectFault(matchEveryRequest, respondWithStatus(302))),
  buildBadRelease('429-for-30%', injectFault(matchShareOfRequests(0.3), respondWithStatus(429))),
  buildBadRelease('route-2%-400', injectFault(isCheckoutRequest, respondWithStatus(400))),
  buildUndecidableRelease('200-fast-and-empty', { change: injectFault(matchEveryRequest, respondWithStatus(200)) }),
  // Releases that hang or drop connections.
  buildBadRelease('hangs-all', injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS))),
  buildBadRelease('hangs-all-probes-not-counted', injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS)), {
    countsProbes: false,
  }),
  buildBadRelease('hangs-20%', injectFault(matchShareOfRequests(0.2), respondWithStatus(STATUS_HANGS))),
  buildBadRelease('hangs-30%', injectFault(matchShareOfRequests(0.3), respondWithStatus(STATUS_HANGS))),
  buildBadRelease(
    'hangs-after-200-requests',
    injectFault((_, { served }) => served >= 200, respondWithStatus(STATUS_HANGS)),
  ),
  // At 50 requests a second, 90% of the canary's share cannot be told from the 95% that is tolerated.
  buildUndecidableRelease('drops-connection-10%', {
    harmLimit: 'too few requests',
    change: injectFault(matchShareOfRequests(0.1), respondWithStatus(STATUS_DROPS)),
  }),
  buildBadRelease(
    'drops-connection-12%-120rps',
    injectFault(matchShareOfRequests(0.12), respondWithStatus(STATUS_DROPS)),
    {
      rps: 120,
    },
  ),
  buildBadRelease('hangs-30%-traefik', injectFault(matchShareOfRequests(0.3), respondWithStatus(STATUS_HANGS)), {
    exporter: 'traefik',
  }),
  // Bad releases with little or no traffic.
  buildBadRelease('500-for-all-no-users', injectFault(matchEveryRequest, failWith500), { rps: 0 }),
  buildBadRelease('500-for-all-no-users-10-pods', injectFault(matchEveryRequest, failWith500), {
    rps: 0,
    replicas: 10,
  }),
  buildBadRelease('500-for-all-0.05rps', injectFault(matchEveryRequest, failWith500), { rps: 0.05 }),
  buildBadRelease('500-for-all-0.5rps', injectFault(matchEveryRequest, failWith500), { rps: 0.5 }),
  buildUndecidableRelease('500-for-20%-0.2rps', {
    change: injectFault(matchShareOfRequests(0.2), failWith500),
    rps: 0.2,
  }),
  buildBadRelease('500-for-10%-2rps', injectFault(matchShareOfRequests(0.1), failWith500), { rps: 2 }),
  // Releases that are slower than stable.
  buildBadRelease('2x-slower', injectFault(matchEveryRequest, slowDownBy(2))),
  buildBadRelease('2x-slower-in-one-bucket', injectFault(matchEveryRequest, slowDownBy(2)), {
    routes: buildSingleRoute(110),
    spread: 0.05,
  }),
  buildBadRelease('3x-slower-traefik', injectFault(matchEveryRequest, slowDownBy(3)), {
    exporter: 'traefik',
    routes: buildSingleRoute(15),
    spread: 0.25,
  }),
  buildBadRelease(
    'tail-1%-3s',
    injectFault(matchShareOfRequests(0.01), () => ({ ms: 3000 })),
  ),
  buildBadRelease('route-2%-10x-slower', injectFault(isCheckoutRequest, slowDownBy(10))),
  // Faults that do not appear in the request counters, or that appear in those of both versions.
  { name: 'oom-after-4min', expect: 'rolled-back', oomSeconds: 240 },
  buildBadRelease(
    'error-logs-only',
    injectFault(isCheckoutRequest, () => ({})),
    { logsErrors: true, inputs: { metrics: '' } },
  ),
  buildBadRelease('hammers-the-database', simulateSharedOverload(failWith500, 0.5)),
  // Good releases, which should not be rolled back.
  buildGoodRelease('cold-30s', { change: simulateColdStart(15) }),
  buildGoodRelease('cold-30s-ignore-first', { change: simulateColdStart(15), inputs: IGNORE_FIRST }),
  buildGoodRelease('cold-first-10-requests', { change: delayFirstRequests }),
  buildGoodRelease('cold-first-10-requests-ignore-first', { change: delayFirstRequests, inputs: IGNORE_FIRST }),
  buildGoodRelease('shared-incident-20%', { change: simulateSharedIncident(0.2) }),
  buildGoodRelease('shared-incident-20%-scraped-together', {
    change: simulateSharedIncident(0.2),
    scrapedTogether: true,
  }),
  buildGoodRelease('shared-incident-4%', { change: simulateSharedIncident(0.04) }),
  buildGoodRelease('noisy-node-1.5x', { change: ({ ms }, { nth }) => (nth === 0 ? { ms: ms * 1.5 } : null) }),
  buildGoodRelease('retry-storm-spread', { client: { ...RETRY_STORM, sticks: false } }),
  buildUndecidableRelease('retry-storm-sticks', { client: { ...RETRY_STORM, sticks: true } }),
  buildGoodRelease('bot-404-sticks', { client: STICKY_BOT }),
  buildGoodRelease('bot-search-sticks', { client: { ...STICKY_BOT, route: '/search', code: 200, ms: 90 } }),
  buildGoodRelease('new-slow-route', { change: addSlowExportRoute }),
  buildGoodRelease('renamed-routes', { change: ({ route }, { isNew }) => (isNew ? { route: `/v1${route}` } : null) }),
  buildGoodRelease('other-buckets', { newBuckets: [0.01, 0.03, 0.1, 0.3, 1, 3, 10] }),
  buildUndecidableRelease('renamed-metrics', { newNames: true }),
  buildGoodRelease('probe-503-while-starting', {
    listensEarly: true,
    startSeconds: 60,
    probeSeconds: 5,
    errorRate: 0.001,
    rps: 10,
  }),
  buildGoodRelease('equal-2rps', { rps: 2 }),
  buildGoodRelease('equal-2rps-6-pods', { rps: 2, replicas: 6 }),
  buildGoodRelease('equal-2rps-6-pods-probes-not-counted', { rps: 2, replicas: 6, countsProbes: false }),
  buildGoodRelease('equal-0.2rps', { rps: 0.2 }),
  buildGoodRelease('equal-0.5rps', { rps: 0.5 }),
  ...MORE_SCENARIOS,
  ...LIKE_WITH_LIKE_SCENARIOS,
  ...BUSY_SCENARIOS,
  ...EXCUSE_SCENARIOS,
  ...GUARD_SCENARIOS,
  ...TWO_REPLICA_SCENARIOS,
];

const SCENARIOS_AT_20_RPS: readonly Scenario[] = [
  buildBadRelease('403-for-all', injectFault(matchEveryRequest, respondWithStatus(403))),
  buildBadRelease('404-for-30%', injectFault(matchShareOfRequests(0.3), respondWithStatus(404))),
  buildBadRelease('route-2%-400', injectFault(isCheckoutRequest, respondWithStatus(400))),
  buildBadRelease('route-2%-500', injectFault(isCheckoutRequest, failWith500)),
  buildBadRelease('hangs-all', injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS))),
  buildBadRelease('hangs-50%', injectFault(matchShareOfRequests(0.5), respondWithStatus(STATUS_HANGS))),
  buildBadRelease('gets-no-user', injectFault(matchEveryRequest, failWith500), { bypass: 1 }),
  buildBadRelease('overloads-errors', simulateSharedOverload(failWith500, 0.5)),
  buildBadRelease('overloads-latency', simulateSharedOverload(slowDownBy(20), 1.2)),
  buildBadRelease('3x-slower', injectFault(matchEveryRequest, slowDownBy(3))),
  buildGoodRelease('shared-incident-20%', { change: simulateSharedIncident(0.2) }),
  buildGoodRelease('shared-401-incident', { change: simulateSharedIncident(0.5, respondWithStatus(401)) }),
  buildGoodRelease('bot-404-and-bypass-30%', { client: STICKY_BOT, bypass: 0.3 }),
  buildGoodRelease('21ms-to-24ms', { change: slowDownHarmlessly(24 / 21), routes: buildSingleRoute(22), spread: 0.05 }),
  buildGoodRelease('2ms-to-8ms', { change: slowDownHarmlessly(4), routes: buildSingleRoute(2), spread: 0.2 }),
  buildGoodRelease('95ms-to-110ms', {
    change: slowDownHarmlessly(110 / 95),
    routes: buildSingleRoute(95),
    spread: 0.03,
  }),
  buildGoodRelease('cold-90s', { change: simulateColdStart(45) }),
  buildGoodRelease('equal-0.2rps', { rps: 0.2 }),
];

/**
 * The same faults at 20 requests/s with each exporter, plus cases where no path label separates probes from user
 * requests.
 */
export const EXPORTER_SCENARIOS: readonly Scenario[] = [
  ...(['pods', 'express', 'traefik', 'istio'] as const).flatMap((exporter) =>
    SCENARIOS_AT_20_RPS.map(
      (scenario): Scenario => ({ rps: 20, ...scenario, exporter, name: `${exporter}/${scenario.name}` }),
    ),
  ),
  buildBadRelease('express/no-users', injectFault(matchEveryRequest, failWith500), { exporter: 'express', rps: 0 }),
  buildBadRelease('express/404-for-all-0.2rps', injectFault(matchEveryRequest, respondWithStatus(404)), {
    exporter: 'express',
    rps: 0.2,
  }),
  buildGoodRelease('express/probe-503-while-starting', {
    ...{ exporter: 'express', listensEarly: true, startSeconds: 60, probeSeconds: 5, errorRate: 0.001, rps: 10 },
  }),
  buildBadRelease(
    'express/10%-more-errors-5rps',
    (_response, { isNew, random }) => (isNew && random() < 0.1 ? { code: 500, harmed: true } : null),
    { exporter: 'express', rps: 5, errorRate: 0.1 },
  ),
  buildGoodRelease('express/probes-not-counted-10%-errors', {
    exporter: 'express',
    countsProbes: false,
    rps: 5,
    errorRate: 0.1,
  }),
  buildGoodRelease('express/probes-not-counted-0.5rps', { exporter: 'express', countsProbes: false, rps: 0.5 }),
  buildBadRelease('root-probe/no-users', injectFault(matchEveryRequest, failWith500), {
    probePath: '/',
    routes: ROUTES_WITH_ROOT,
    rps: 0,
  }),
  buildBadRelease('root-probe/hangs-all', injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS)), {
    probePath: '/',
    routes: ROUTES_WITH_ROOT,
    rps: 20,
  }),
  buildBadRelease(
    'root-probe/500-on-root',
    injectFault(({ route }) => route === '/', failWith500),
    { probePath: '/', routes: ROUTES_WITH_ROOT, rps: 20 },
  ),
  buildGoodRelease('root-probe/equal-0.5rps', { probePath: '/', routes: ROUTES_WITH_ROOT, rps: 0.5 }),
  buildGoodRelease('bound-500ms/3x-slower-below-it', {
    ...{ change: slowDownHarmlessly(3), routes: buildSingleRoute(40), spread: 0.2 },
    harmLimit: 'the team asked for it',
    inputs: { metrics: '- { preset: auto, bound: 500ms }' },
  }),
  buildBadRelease('bound-500ms/450ms-to-550ms', injectFault(matchEveryRequest, slowDownBy(550 / 450)), {
    ...{ routes: buildSingleRoute(450), spread: 0.05 },
    inputs: { metrics: '- { preset: auto, bound: 500ms }' },
  }),
];
