// Releases in which an estimate, a control or the user's selector is wrong. Each needs one guard of the analysis. The
// expected outcomes are model-labelled.
import {
  buildBadRelease,
  buildGoodRelease,
  buildUndecidableRelease,
  type Change,
  chainChanges,
  type Effect,
  failFirstRequests,
  failWith500,
  injectFault,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  slowDownBy,
  warmUpByRequests,
} from './faults.ts';
import { type Scenario, STATUS_HANGS } from './scenario.ts';
import { BUSY_SERVICE, SERVICE } from './services.ts';

const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';

const countFailures = (matcher: string) => ({
  metrics: `- { name: errors, requests: 'http_requests_total{${PODS}}', failures: 'http_requests_total{${PODS}, ${matcher}}' }`,
});

const queryErrorRate = (counter: string, labels: string) => ({
  metrics: `- { name: errors, max: 1%, query: 'sum(rate(${counter}{${labels}, code=~"5.."}[1m])) / sum(rate(${counter}{${labels}}[1m]))' }`,
});
const APP_QUERY = queryErrorRate('http_requests_total', PODS);

const failAll = injectFault(matchEveryRequest, failWith500);
const hangAll = injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS));
const beTwiceAsSlow = injectFault(matchEveryRequest, slowDownBy(2));

/** Every 30 s, one of stable's pods fails all its requests for 3 s. */
const failInBursts: Change = (_, { pod, age }) =>
  age % 30 < 3 && pod === Math.floor(age / 30) % 3 ? { code: 503 } : null;

/** The old version cannot start afresh, as after a migration. */
const breakControl =
  (effect: Effect): Change =>
  (response, { isFresh, isNew }) =>
    isFresh && !isNew ? { ...effect(response), harmed: true } : null;

const slowDownBeforeRelease: Change = ({ ms }, { age }) => (age > 100 && age < 780 ? { ms: ms * 30 } : null);

const overloadAfterAnIncident: Change = (_, { seconds, newShare, random }) => {
  if (seconds > 20 && seconds < 400) return random() < 0.2 ? { code: 503 } : null;
  return newShare >= 0.5 && random() < 0.15 ? { code: 503, harmed: true } : null;
};

export const GUARD_SCENARIOS: readonly Scenario[] = [
  buildBadRelease('500-for-all-beside-large-bursts', chainChanges(failInBursts, failAll), { ...SERVICE, rps: 30 }),
  buildBadRelease('404-for-all-0.2rps', injectFault(matchEveryRequest, respondWithStatus(404)), { rps: 0.2 }),
  buildBadRelease('404-for-all-after-a-selector-switch', injectFault(matchEveryRequest, respondWithStatus(404)), {
    ...SERVICE,
    inputs: { route: 'selector', weights: '', 'keep-stable': '2m' },
  }),
  buildBadRelease(
    '2x-slower-with-a-failing-control',
    chainChanges(
      chainChanges(warmUpByRequests(500), beTwiceAsSlow),
      breakControl(() => ({ code: 500 })),
    ),
    SERVICE,
  ),
  buildBadRelease(
    '2x-slower-with-a-hanging-control',
    chainChanges(beTwiceAsSlow, breakControl(respondWithStatus(STATUS_HANGS))),
    { ...SERVICE, rps: 100 },
  ),
  buildBadRelease(
    '2x-slower-with-a-stalled-control',
    chainChanges(beTwiceAsSlow, breakControl(slowDownBy(50))),
    SERVICE,
  ),
  buildBadRelease(
    'tail-3%-1s-after-a-slow-period',
    chainChanges(
      slowDownBeforeRelease,
      injectFault(matchShareOfRequests(0.03), () => ({ ms: 1000 })),
    ),
    SERVICE,
  ),
  buildBadRelease(
    'renamed-routes-and-3x-slower',
    ({ route, ms }, { isNew }) => (isNew ? { route: `/v2${route}`, ms: 3 * ms, harmed: true } : null),
    SERVICE,
  ),
  buildBadRelease('500-for-30%-with-a-short-history', injectFault(matchShareOfRequests(0.3), failWith500), {
    ...SERVICE,
    errorRate: 0,
    historyMs: 90_000,
    inputs: { ...countFailures('code=~"5.."'), weights: '5', interval: '30s', 'promote-at': 'last-step' },
  }),
  buildBadRelease(
    '500-for-all-like-stable-with-a-ceiling',
    (_, { isNew, age }) => (age > 800 ? { code: 500, harmed: isNew } : null),
    {
      ...SERVICE,
      inputs: { metrics: '- { preset: http, ceiling: 5% }', weights: '20, 50' },
    },
  ),
  buildBadRelease('hangs-30%-query', injectFault(matchShareOfRequests(0.3), respondWithStatus(STATUS_HANGS)), {
    routerExporter: 'traefik',
    inputs: APP_QUERY,
  }),
  buildGoodRelease('shared-outage-90%', {
    change: (_, { seconds, random }) => (seconds >= 150 && seconds < 190 && random() < 0.9 ? { code: 503 } : null),
  }),
  buildBadRelease('500-for-all-0.1rps-at-95%', failAll, {
    rps: 0.1,
    historyMs: 60_000,
    countsProbes: false,
    inputs: { ...countFailures('code=~"5.."'), weights: '95' },
  }),
  buildUndecidableRelease('hangs-all-2rps-own-counters', {
    rps: 2,
    change: hangAll,
    inputs: countFailures('code=~"5.."'),
  }),
  buildBadRelease('no-user-takes-the-route-own-counters', failAll, {
    rps: 10,
    bypass: 1,
    inputs: countFailures('code=~"5.."'),
  }),
  buildBadRelease('health-checks-hide-that-no-user-takes-the-route', failAll, {
    rps: 5,
    bypass: 1,
    probeSeconds: 2,
    inputs: countFailures('code=~"5.."'),
  }),
  buildBadRelease('overloads-after-an-incident', overloadAfterAnIncident, SERVICE),
  buildBadRelease('503-that-the-selector-misses', injectFault(matchShareOfRequests(0.3), respondWithStatus(503)), {
    ...SERVICE,
    inputs: countFailures('code="500"'),
  }),
  buildBadRelease('hangs-50%-own-counters', injectFault(matchShareOfRequests(0.5), respondWithStatus(STATUS_HANGS)), {
    inputs: countFailures('code=~"5.."'),
  }),
  buildBadRelease('hangs-all-300rps-own-counters', hangAll, { ...BUSY_SERVICE, inputs: countFailures('code=~"5.."') }),
  buildBadRelease('500-for-all-300rps-own-counters', failAll, {
    ...BUSY_SERVICE,
    inputs: countFailures('code=~"5.."'),
  }),
  buildGoodRelease('equal-300rps-own-counters', { ...BUSY_SERVICE, inputs: countFailures('code=~"5.."') }),
  buildGoodRelease('fails-first-6-requests-100rps-own-counters', {
    rps: 100,
    errorRate: 0,
    countsProbes: false,
    change: (_, { isFresh, served }) => (isFresh && served < 6 ? { code: 500 } : null),
    inputs: countFailures('code=~"5.."'),
  }),
  buildBadRelease('hangs-all-300rps-query', hangAll, { ...BUSY_SERVICE, inputs: APP_QUERY }),
  buildBadRelease('500-for-all-300rps-query', failAll, { ...BUSY_SERVICE, inputs: APP_QUERY }),
  buildGoodRelease('fails-first-3-requests-300rps-query', {
    ...BUSY_SERVICE,
    change: failFirstRequests,
    inputs: APP_QUERY,
  }),
];
