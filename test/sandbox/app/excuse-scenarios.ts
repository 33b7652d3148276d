// Bad releases that hide behind an excuse for good ones, such as a warm-up, an incident or the last release's profile.
// The good releases here need those excuses. The expected outcomes are model-labelled.
import {
  buildBadRelease,
  buildGoodRelease,
  buildUndecidableRelease,
  type Change,
  chainChanges,
  failFirstRequests,
  failWith500,
  failWithFlappingDependency,
  fillLocalCache,
  injectFault,
  isCheckoutRequest,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  slowDownBy,
  warmUpByRequests,
} from './faults.ts';
import { type Scenario, STATUS_HANGS } from './scenario.ts';
import { JVM, SERVICE } from './services.ts';

const BLUE_GREEN = { ...JVM, inputs: { weights: '', strategy: 'blue-green' } } as const;
const KEEPS_STABLE = { ...JVM, inputs: { 'keep-stable': '10m' } } as const;

const warmUp = warmUpByRequests(500);
const beTwiceAsSlow = injectFault(matchEveryRequest, slowDownBy(2));

const changeByVersion =
  (oldVersion: Change, newVersion: Change): Change =>
  (response, request) =>
    (request.isNew ? newVersion : oldVersion)(response, request);

/** Fails 30% of the requests of both versions for 20 s, from `from` seconds after the new version's first request. */
const simulateShortIncident =
  (from: number): Change =>
  (_, { seconds, random }) =>
    seconds > from && seconds < from + 20 && random() < 0.3 ? { code: 503 } : null;

const slowDownFreshPods =
  (factor: number): Change =>
  ({ ms }, { isFresh }) =>
    isFresh ? { ms: ms * factor } : null;

const failAfterSeconds = (seconds: number): Change =>
  injectFault((_, { busySeconds, random }) => busySeconds > seconds && random() < 0.3, failWith500);

/** Returns a fault that needs minutes of full load, and recovers without it. */
const failUnderSustainedLoad = (): Change => {
  let [since, lastAt] = [0, 0];
  return (_, { isNew, newShare, age, random }) => {
    if (!isNew) return null;
    if (newShare < 0.9 || Math.abs(age - lastAt) > 15) since = age;
    lastAt = age;
    return age - since > 240 && random() < 0.3 ? { code: 500, harmed: true } : null;
  };
};

export const EXCUSE_SCENARIOS: readonly Scenario[] = [
  buildBadRelease(
    'jit-warm-up-and-a-slow-route',
    chainChanges(
      warmUp,
      injectFault(isCheckoutRequest, ({ ms }) => ({ ms: ms + 1000 })),
    ),
    JVM,
  ),
  buildBadRelease('jit-warm-up-and-2x-slower', chainChanges(warmUp, beTwiceAsSlow), JVM),
  buildBadRelease('never-warms-up-5rps', changeByVersion(warmUp, injectFault(matchEveryRequest, slowDownBy(3))), {
    ...JVM,
    rps: 5,
  }),
  buildBadRelease(
    'cache-never-hits',
    changeByVersion(
      fillLocalCache,
      injectFault(matchEveryRequest, ({ ms }) => ({ ms: ms + 200 })),
    ),
    SERVICE,
  ),
  buildBadRelease(
    'cache-never-hits-second-release',
    injectFault(matchEveryRequest, ({ ms }) => ({ ms: ms + 200 })),
    {
      ...SERVICE,
      earlierRelease: { change: fillLocalCache },
    },
  ),
  buildBadRelease(
    'cache-never-hits-and-gets-slower',
    ({ ms }, { isNew, served }) => (isNew ? { ms: ms + 150 + 100 * Math.min(1, served / 150), harmed: true } : null),
    { ...SERVICE, earlierRelease: { change: fillLocalCache } },
  ),
  buildBadRelease('2x-slower-after-a-long-warm-up', chainChanges(warmUpByRequests(1500), beTwiceAsSlow), {
    ...JVM,
    earlierRelease: { change: warmUpByRequests(1500) },
  }),
  buildBadRelease('2x-slower-after-a-release-on-slow-nodes', beTwiceAsSlow, {
    ...SERVICE,
    earlierRelease: { change: slowDownFreshPods(1.8) },
  }),
  // The canary is only 11% slower than fresh pods of the old version, which is within the tolerance.
  buildUndecidableRelease('2x-slower-with-a-slow-control', {
    ...SERVICE,
    harmLimit: 'within a stated tolerance',
    change: changeByVersion(slowDownFreshPods(1.8), beTwiceAsSlow),
  }),
  buildBadRelease(
    'slows-with-each-request',
    ({ ms }, { isNew, served }) => (isNew ? { ms: ms * (1 + served / 200), harmed: served > 100 } : null),
    SERVICE,
  ),
  buildBadRelease(
    'hangs-40%-after-a-release-with-bypass',
    injectFault(matchShareOfRequests(0.4), respondWithStatus(STATUS_HANGS)),
    { ...JVM, rps: 50, earlierRelease: { bypass: 0.5 } },
  ),
  buildBadRelease('500-for-20%-0.5rps-after-start-errors', injectFault(matchShareOfRequests(0.2), failWith500), {
    ...SERVICE,
    rps: 0.5,
    earlierRelease: { rps: 20, change: failFirstRequests },
  }),
  buildBadRelease(
    'fails-at-full-load-while-a-dependency-flaps',
    chainChanges(
      failWithFlappingDependency,
      injectFault((_, { newShare, random }) => newShare > 0.9 && random() < 0.15, failWith500),
    ),
    SERVICE,
  ),
  buildGoodRelease('equal-bypass-50%-second-release', { bypass: 0.5, earlierRelease: {} }),
  buildGoodRelease('slow-node-pool-1.8x', { ...SERVICE, change: slowDownFreshPods(1.8) }),
  buildGoodRelease('jit-warm-up-5rps', { ...JVM, rps: 5, change: warmUp }),
  buildGoodRelease('jit-warm-up-100rps', { ...JVM, rps: 100, change: warmUp }),
  buildGoodRelease('incident-at-full-load', {
    ...SERVICE,
    change: chainChanges(simulateShortIncident(305), simulateShortIncident(325)),
  }),
  buildGoodRelease('blue-green-short-incident', { ...BLUE_GREEN, change: simulateShortIncident(300) }),
  buildBadRelease('blue-green-500-for-5%', injectFault(matchShareOfRequests(0.05), failWith500), BLUE_GREEN),
  buildBadRelease('blue-green-fails-after-4min', failAfterSeconds(240), BLUE_GREEN),
  buildBadRelease('blue-green-fails-after-4min-of-full-load', failUnderSustainedLoad(), BLUE_GREEN),
  buildBadRelease(
    'blue-green-fails-every-4min',
    injectFault((_, { seconds }) => seconds % 240 > 220, failWith500),
    BLUE_GREEN,
  ),
  buildGoodRelease('keep-stable-short-incident', { ...KEEPS_STABLE, change: simulateShortIncident(500) }),
  buildGoodRelease('keep-stable-dependency-flaps', { ...KEEPS_STABLE, change: failWithFlappingDependency }),
  buildGoodRelease('keep-stable-traffic-in-waves', {
    ...KEEPS_STABLE,
    rpsFactor: (age) => 1 + 0.5 * Math.sin(age / 30),
  }),
  buildBadRelease(
    'keep-stable-hangs-at-full-load',
    injectFault((_, { newShare }) => newShare > 0.9, respondWithStatus(STATUS_HANGS)),
    KEEPS_STABLE,
  ),
  buildBadRelease('keep-stable-token-expires', failAfterSeconds(600), KEEPS_STABLE),
];
