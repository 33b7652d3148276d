// Good and bad releases of the realistic application. The expected outcomes are model-labelled.
import {
  type Client,
  DROPS,
  HANGS,
  type Request,
  type Response,
  ROUTES,
  type Route,
  type Scenario,
} from './scenario.ts';

type Change = NonNullable<Scenario['change']>;
type Condition = (response: Response, request: Request) => boolean;
type Effect = (response: Response) => Partial<Response>;
type Settings = Omit<Scenario, 'name' | 'expect'>;

/** The new version does this to the requests that meet the condition, and harms them. */
const fault =
  (when: Condition, effect: Effect): Change =>
  (response, request) =>
    request.isNew && when(response, request) ? { ...effect(response), harmed: true } : null;
const all: Condition = () => true;
const some =
  (share: number): Condition =>
  (_, { random }) =>
    random() < share;
const onCheckout: Condition = ({ route }) => route === '/checkout';
const status =
  (code: number): Effect =>
  () => ({ code, ms: 3 });
const fails: Effect = () => ({ code: 500 });
const slower =
  (factor: number): Effect =>
  ({ ms }) => ({ ms: ms * factor });

const good = (name: string, settings: Settings = {}): Scenario => ({ name, expect: 'promoted', ...settings });
const limit = (name: string, settings: Settings): Scenario => ({ name, expect: 'limit', ...settings });
const bad = (name: string, change: Change, settings: Settings = {}): Scenario => ({
  name,
  expect: 'rolled-back',
  change,
  ...settings,
});

const oneRoute = (ms: number): readonly Route[] => [{ name: '/api', share: 1, ms }];
const RARE_CHECKOUT = ROUTES.map((route) => (route.name === '/checkout' ? { ...route, share: 0.003 } : route));
const ROOT_ROUTE = ROUTES.map((route) => (route.name === '/products' ? { ...route, name: '/' } : route));

/** Four times as slow at first. The excess fades to a third every `seconds`. */
const cold =
  (seconds: number): Change =>
  ({ ms }, { isNew, busySeconds }) =>
    isNew ? { ms: ms * (1 + 3 * Math.exp(-busySeconds / seconds)) } : null;
const lazy: Change = ({ ms }, { isNew, served }) => (isNew && served < 10 ? { ms: ms + 800 } : null);
const harmlessly =
  (factor: number): Change =>
  ({ ms }, { isNew }) =>
    isNew ? { ms: ms * factor } : null;
/** Hits both versions alike, for a minute. */
const incident =
  (share: number, effect: Effect = fails): Change =>
  (response, { seconds, random }) =>
    seconds >= 150 && seconds < 210 && random() < share ? effect(response) : null;
/** Hits both versions alike, and grows with the new version's share. */
const overload =
  (effect: Effect, slope: number): Change =>
  (response, { newShare, random }) =>
    random() < slope * Math.max(0, newShare - 0.15) ? { ...effect(response), harmed: true } : null;
const newSlowRoute: Change = (_, { isNew, random, newShare }) => {
  if (newShare === 0 || random() >= 0.01) return null;
  return isNew ? { route: '/export', code: 200, ms: 900 } : { route: 'unmatched', code: 404, ms: 2 };
};

const STORM = { rps: 3, from: 20, seconds: 20, route: '/cart', code: 500, ms: 35 };
export const STICKY_BOT: Client = {
  rps: 1,
  from: 10,
  seconds: 3600,
  sticks: true,
  route: 'unmatched',
  code: 404,
  ms: 2,
};
const IGNORE_FIRST = { 'ignore-first': '30s' };

/** By the pods' own counters, unless the name says otherwise. */
export const SCENARIOS: readonly Scenario[] = [
  good('equal'),
  bad('500-for-5%', fault(some(0.05), fails)),
  bad('500-for-all', fault(all, fails)),
  // One route
  bad('route-2%-500', fault(onCheckout, fails)),
  bad('route-2%-500-base-2%', fault(onCheckout, fails), { errorRate: 0.02 }),
  bad('route-2%-500-at-5rps', fault(onCheckout, fails), { rps: 5 }),
  bad('route-0.3%-500', fault(onCheckout, fails), { routes: RARE_CHECKOUT }),
  // Other statuses
  bad('404-for-all', fault(all, status(404))),
  bad('401-for-all-traefik', fault(all, status(401)), { exporter: 'traefik' }),
  bad('302-for-all', fault(all, status(302))),
  bad('429-for-30%', fault(some(0.3), status(429))),
  bad('route-2%-400', fault(onCheckout, status(400))),
  limit('200-fast-and-empty', { change: fault(all, status(200)) }),
  // No response
  bad('hangs-all', fault(all, status(HANGS))),
  bad('hangs-all-probes-not-counted', fault(all, status(HANGS)), { countsProbes: false }),
  bad('hangs-30%', fault(some(0.3), status(HANGS))),
  bad(
    'hangs-after-200-requests',
    fault((_, { served }) => served >= 200, status(HANGS)),
  ),
  limit('drops-connection-10%', { change: fault(some(0.1), status(DROPS)) }),
  bad('hangs-30%-traefik', fault(some(0.3), status(HANGS)), { exporter: 'traefik' }),
  // Little traffic
  bad('500-for-all-no-users', fault(all, fails), { rps: 0 }),
  bad('500-for-all-no-users-10-pods', fault(all, fails), { rps: 0, replicas: 10 }),
  bad('500-for-all-0.05rps', fault(all, fails), { rps: 0.05 }),
  bad('500-for-all-0.5rps', fault(all, fails), { rps: 0.5 }),
  limit('500-for-20%-0.2rps', { change: fault(some(0.2), fails), rps: 0.2 }),
  bad('500-for-10%-2rps', fault(some(0.1), fails), { rps: 2 }),
  // Latency
  bad('2x-slower', fault(all, slower(2))),
  limit('2x-slower-in-one-bucket', { change: fault(all, slower(2)), routes: oneRoute(110), spread: 0.05 }),
  limit('3x-slower-traefik', {
    change: fault(all, slower(3)),
    exporter: 'traefik',
    routes: oneRoute(15),
    spread: 0.25,
  }),
  bad(
    'tail-1%-3s',
    fault(some(0.01), () => ({ ms: 3000 })),
  ),
  bad('route-2%-10x-slower', fault(onCheckout, slower(10))),
  // Not in the request counters, or in those of both versions
  limit('oom-after-4min', { oomSeconds: 240 }),
  limit('error-logs-only', { change: fault(onCheckout, () => ({})), logsErrors: true }),
  bad('hammers-the-database', overload(fails, 0.5)),
  // Good releases
  good('cold-30s', { change: cold(15) }),
  good('cold-30s-ignore-first', { change: cold(15), inputs: IGNORE_FIRST }),
  good('cold-first-10-requests', { change: lazy }),
  good('cold-first-10-requests-ignore-first', { change: lazy, inputs: IGNORE_FIRST }),
  good('shared-incident-20%', { change: incident(0.2) }),
  good('shared-incident-20%-scraped-together', { change: incident(0.2), scrapedTogether: true }),
  good('shared-incident-4%', { change: incident(0.04) }),
  limit('noisy-node-1.5x', { change: ({ ms }, { nth }) => (nth === 0 ? { ms: ms * 1.5 } : null) }),
  good('retry-storm-spread', { client: { ...STORM, sticks: false } }),
  limit('retry-storm-sticks', { client: { ...STORM, sticks: true } }),
  good('bot-404-sticks', { client: STICKY_BOT }),
  good('bot-search-sticks', { client: { ...STICKY_BOT, route: '/search', code: 200, ms: 90 } }),
  good('new-slow-route', { change: newSlowRoute }),
  good('renamed-routes', { change: ({ route }, { isNew }) => (isNew ? { route: `/v1${route}` } : null) }),
  good('other-buckets', { newBuckets: [0.01, 0.03, 0.1, 0.3, 1, 3, 10] }),
  limit('renamed-metrics', { newNames: true }),
  good('probe-503-while-starting', {
    listensEarly: true,
    startSeconds: 60,
    probeSeconds: 5,
    errorRate: 0.001,
    rps: 10,
  }),
  good('equal-2rps', { rps: 2 }),
  good('equal-2rps-6-pods', { rps: 2, replicas: 6 }),
  good('equal-2rps-6-pods-probes-not-counted', { rps: 2, replicas: 6, countsProbes: false }),
  good('equal-0.2rps', { rps: 0.2 }),
  good('equal-0.5rps', { rps: 0.5 }),
];

const AT_20: readonly Scenario[] = [
  bad('403-for-all', fault(all, status(403))),
  bad('404-for-30%', fault(some(0.3), status(404))),
  bad('route-2%-400', fault(onCheckout, status(400))),
  bad('route-2%-500', fault(onCheckout, fails)),
  bad('hangs-all', fault(all, status(HANGS))),
  bad('hangs-50%', fault(some(0.5), status(HANGS))),
  bad('gets-no-user', fault(all, fails), { bypass: 1 }),
  bad('overloads-errors', overload(fails, 0.5)),
  bad('overloads-latency', overload(slower(20), 1.2)),
  bad('3x-slower', fault(all, slower(3))),
  good('shared-incident-20%', { change: incident(0.2) }),
  good('shared-401-incident', { change: incident(0.5, status(401)) }),
  good('bot-404-and-bypass-30%', { client: STICKY_BOT, bypass: 0.3 }),
  good('21ms-to-24ms', { change: harmlessly(24 / 21), routes: oneRoute(22), spread: 0.05 }),
  good('2ms-to-8ms', { change: harmlessly(4), routes: oneRoute(2), spread: 0.2 }),
  good('95ms-to-110ms', { change: harmlessly(110 / 95), routes: oneRoute(95), spread: 0.03 }),
  good('cold-90s', { change: cold(45) }),
  good('equal-0.2rps', { rps: 0.2 }),
];

/** The same faults at 20 requests/s, by each exporter, and the probes that no path label separates from users. */
export const VARIANTS: readonly Scenario[] = [
  ...(['pods', 'express', 'traefik', 'istio'] as const).flatMap((exporter) =>
    AT_20.map((scenario): Scenario => ({ rps: 20, ...scenario, exporter, name: `${exporter}/${scenario.name}` })),
  ),
  bad('express/no-users', fault(all, fails), { exporter: 'express', rps: 0 }),
  bad('express/404-for-all-0.2rps', fault(all, status(404)), { exporter: 'express', rps: 0.2 }),
  good('express/probe-503-while-starting', {
    ...{ exporter: 'express', listensEarly: true, startSeconds: 60, probeSeconds: 5, errorRate: 0.001, rps: 10 },
  }),
  good('express/probes-not-counted-0.5rps', { exporter: 'express', countsProbes: false, rps: 0.5 }),
  bad('root-probe/no-users', fault(all, fails), { probePath: '/', routes: ROOT_ROUTE, rps: 0 }),
  bad('root-probe/hangs-all', fault(all, status(HANGS)), { probePath: '/', routes: ROOT_ROUTE, rps: 20 }),
  bad(
    'root-probe/500-on-root',
    fault(({ route }) => route === '/', fails),
    { probePath: '/', routes: ROOT_ROUTE, rps: 20 },
  ),
  good('root-probe/equal-0.5rps', { probePath: '/', routes: ROOT_ROUTE, rps: 0.5 }),
  good('bound-500ms/3x-slower-below-it', {
    ...{ change: harmlessly(3), routes: oneRoute(40), spread: 0.2 },
    inputs: { metrics: '- { preset: auto, bound: 500ms }' },
  }),
  bad('bound-500ms/450ms-to-550ms', fault(all, slower(550 / 450)), {
    ...{ routes: oneRoute(450), spread: 0.05 },
    inputs: { metrics: '- { preset: auto, bound: 500ms }' },
  }),
];
