// Kinds of release that test the rules of the analysis: one question, rechecks, and measurements of the service. The
// expected outcomes are model-labelled.
import {
  buildBadRelease,
  buildGoodRelease,
  type Change,
  injectFault,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  simulateColdStart,
  slowDownBy,
} from './faults.ts';
import { buildAfterIncidentScenario, INCIDENTS } from './incidents.ts';
import { type Scenario, STATUS_HANGS } from './scenario.ts';

/** Turns a share of the requests into long polls. Most of them wait for the whole 25 s. */
export const simulateLongPolls =
  (share: number): Change =>
  (_, { random }) =>
    random() < share ? { route: '/events', code: 200, ms: random() < 0.7 ? 25_000 : 25_000 * random() } : null;

const combineChanges =
  (first: Change, second: Change): Change =>
  (response, request) =>
    first(response, request) ?? second(response, request);

const hangHalf = injectFault(matchShareOfRequests(0.5), respondWithStatus(STATUS_HANGS));
const failAtFullLoad = injectFault(
  (_, { newShare, random }) => newShare > 0.9 && random() < 0.2,
  respondWithStatus(503),
);
const beTwiceAsSlow = injectFault(matchEveryRequest, slowDownBy(2));

/** Makes both versions six times as slow, for ten minutes from the second step on. */
const slowDownBothVersions: Change = ({ ms }, { seconds }) => (seconds >= 90 && seconds < 690 ? { ms: ms * 6 } : null);

/** Lets the traffic fall from two minutes before the release on, as at the end of a working day. */
export const halveEveryTenMinutes = (age: number): number => 0.5 ** (Math.max(0, age - 800) / 600);

const HEAVY_TENANT = { rps: 3, from: 10, seconds: 3600, sticks: true, route: '/search', code: 200, ms: 600 };
const FEW_STICKY_CLIENTS = {
  rps: 20,
  errorRate: 0.002,
  sessions: { gapSeconds: 1, seconds: 1_200, failing: 0.01, spread: 0.3 },
  inputs: { sticky: 'true', allow: 'sticky-untested-controller' },
};

export const MORE_SCENARIOS: readonly Scenario[] = [
  buildBadRelease('grpc-all-refused', injectFault(matchEveryRequest, respondWithStatus(403)), {
    exporter: 'grpc',
    rps: 20,
    countsProbes: false,
  }),
  buildBadRelease('10x-slower-without-buckets', injectFault(matchEveryRequest, slowDownBy(10)), {
    exporter: 'spring',
    rps: 20,
  }),
  buildBadRelease(
    '3x-slower-beside-long-polls',
    combineChanges(simulateLongPolls(0.3), injectFault(matchEveryRequest, slowDownBy(3))),
    { exporter: 'istio' },
  ),
  buildBadRelease('hangs-50%', hangHalf),
  buildBadRelease('hangs-50%-second-release', hangHalf, { earlierRelease: {} }),
  buildBadRelease('fails-at-full-load', failAtFullLoad),
  buildBadRelease('fails-at-full-load-traefik', failAtFullLoad, { exporter: 'traefik' }),
  buildBadRelease(
    '3x-slower-at-full-load',
    injectFault((_, { newShare }) => newShare > 0.9, slowDownBy(3)),
    { rps: 20 },
  ),
  buildBadRelease(
    '2x-slower-with-a-small-fix',
    combineChanges(beTwiceAsSlow, (_, { random }) => (random() < 0.05 ? { code: 500 } : null)),
    { exporter: 'traefik' },
  ),
  buildBadRelease(
    'hangs-at-full-load',
    injectFault((_, { newShare }) => newShare > 0.9, respondWithStatus(STATUS_HANGS)),
    { exporter: 'traefik' },
  ),
  buildBadRelease('2x-slower-second-release', beTwiceAsSlow, { earlierRelease: {} }),
  buildBadRelease(
    'throttled-from-50%',
    injectFault((_, { newShare }) => newShare >= 0.5, slowDownBy(3)),
  ),
  {
    ...buildAfterIncidentScenario(INCIDENTS['50% for 2m'], 0.2, { exporter: 'traefik' }),
    name: '20%-after-an-incident',
  },
  buildBadRelease('no-users-exec-probes', injectFault(matchEveryRequest, respondWithStatus(500)), {
    exporter: 'express',
    rps: 0,
    probeCommand: ['/app/healthcheck.sh'],
  }),
  buildGoodRelease('fixes-a-fast-failing-route', {
    change: ({ route }, { isNew, age }) => (!isNew && age > 600 && route === '/search' ? { code: 500, ms: 3 } : null),
  }),
  buildGoodRelease('turns-500-into-400', {
    change: ({ route }, { isNew, random }) =>
      route === '/cart' && random() < 0.08 ? { code: isNew ? 400 : 500 } : null,
  }),
  buildGoodRelease('both-slow-down', { change: slowDownBothVersions }),
  buildGoodRelease('heavy-tenant-sticks', { client: HEAVY_TENANT }),
  buildGoodRelease('equal-without-buckets', { exporter: 'spring', rps: 20 }),
  buildGoodRelease('equal-beside-long-polls', { exporter: 'istio', change: simulateLongPolls(0.3) }),
  buildGoodRelease('equal-bypass-50%', { bypass: 0.5 }),
  buildGoodRelease('equal-traffic-falls', { bypass: 0.3, rpsFactor: halveEveryTenMinutes }),
  buildGoodRelease('equal-few-sticky-clients', FEW_STICKY_CLIENTS),
  buildGoodRelease('cold-90s-second-release', {
    change: simulateColdStart(45),
    earlierRelease: { change: simulateColdStart(45) },
  }),
  buildGoodRelease('adds-cold-90s-second-release', { change: simulateColdStart(45), earlierRelease: {} }),
];
