// Releases in which a new pod is not like an old one, stable is not healthy, or this minute's requests are too few. The
// expected outcomes are model-labelled.
import {
  buildBadRelease,
  buildGoodRelease,
  type Change,
  chainChanges,
  failFirstRequests,
  failWith500,
  failWithFlappingDependency,
  fillLocalCache,
  injectFault,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  slowDownBy,
  warmUpByRequests,
} from './faults.ts';
import { halveEveryTenMinutes } from './more-scenarios.ts';
import { type Scenario, STATUS_HANGS } from './scenario.ts';
import { JVM, SERVICE } from './services.ts';

/** All traffic keeps the only pod 70% busy when it is warm, so a cold one cannot serve it. */
const BUSY_POD = {
  ...SERVICE,
  exporter: 'traefik',
  replicas: 1,
  routes: [{ name: '/invoice', share: 1, ms: 31 }],
  queueTimeoutMs: 3_000,
} as const;
const STICKY_USERS = {
  sessions: { gapSeconds: 5, seconds: 120 },
  inputs: { sticky: 'true', allow: 'sticky-untested-controller' },
} as const;

const failOnSickStablePod: Change = (_, { pod, random }) => (pod === 1 && random() < 0.1 ? { code: 500 } : null);
const slowDownSickStablePod: Change = ({ ms }, { pod }) => (pod === 1 ? { ms: ms * 8 } : null);
const failFastOnSickStablePod: Change = (_, { pod }) => (pod === 1 ? { code: 500, ms: 1 } : null);
/** Stable's three pods fill the other nodes, so the scheduler puts the canary's first pod on this one. */
const slowDownFourthNode: Change = ({ ms }, { node }) => (node === 'node-4' ? { ms: ms * 2 } : null);
const hangHalf = injectFault(matchShareOfRequests(0.5), respondWithStatus(STATUS_HANGS));

/** The new version writes data that the old one cannot read. */
const breakStableWithTheWeight: Change = (_, { isNew, newShare, random }) =>
  !isNew && random() < 0.16 * newShare ? { code: 500, harmed: true } : null;

/** The new version's pages lack the checkout button, so its users browse on instead. */
const loseCheckouts: Change = ({ route, ms }, { newShare, random }) =>
  route === '/checkout' && random() < newShare ? { route: '/products', ms: ms / 7.5, harmed: true } : null;

/** A quarter of the requests are for a file of the build that served the page. The other build answers 404. */
const requestHashedAssets: Change = (_, { isNew, newShare, random }) => {
  if (random() >= 0.25) return null;
  const isFileOfNewVersion = random() < newShare;
  return {
    route: '/assets',
    ms: 2,
    code: isFileOfNewVersion === isNew ? 200 : 404,
    harmed: isFileOfNewVersion !== isNew,
  };
};

export const LIKE_WITH_LIKE_SCENARIOS: readonly Scenario[] = [
  buildGoodRelease('jit-warm-up', { ...JVM, change: warmUpByRequests(500) }),
  buildGoodRelease('jit-warm-up-traefik', { ...SERVICE, exporter: 'traefik', change: warmUpByRequests(500) }),
  buildGoodRelease('jit-warm-up-second-release', {
    ...JVM,
    change: warmUpByRequests(500),
    earlierRelease: { change: warmUpByRequests(500) },
  }),
  buildGoodRelease('jit-warm-up-uneven-pods', { ...JVM, podSpeedSpread: 0.2, change: warmUpByRequests(500) }),
  buildGoodRelease('jit-warm-up-busy-pod', { ...BUSY_POD, change: warmUpByRequests(500) }),
  buildGoodRelease('cache-warm-up', { ...SERVICE, change: fillLocalCache }),
  buildGoodRelease('fails-first-3-requests', { ...SERVICE, change: failFirstRequests }),
  buildBadRelease(
    'jit-warm-up-and-3x-slower',
    chainChanges(warmUpByRequests(500), injectFault(matchEveryRequest, slowDownBy(3))),
    JVM,
  ),
  buildBadRelease(
    'fails-first-3-requests-and-5%',
    chainChanges(failFirstRequests, injectFault(matchShareOfRequests(0.05), failWith500)),
    SERVICE,
  ),
  buildGoodRelease('slow-node-2x', { ...SERVICE, nodes: 4, change: slowDownFourthNode }),
  buildBadRelease('500-for-5%-2rps', injectFault(matchShareOfRequests(0.05), failWith500), { ...SERVICE, rps: 2 }),
  buildBadRelease('500-for-30%-0.2rps', injectFault(matchShareOfRequests(0.3), failWith500), {
    ...SERVICE,
    rps: 0.2,
    replicas: 2,
  }),
  buildBadRelease(
    '500-for-8%-beside-a-sick-pod',
    chainChanges(failOnSickStablePod, injectFault(matchShareOfRequests(0.08), failWith500)),
    { ...SERVICE, summaryPattern: /pod checkout-(?!canary)\w+-\w+/ },
  ),
  buildGoodRelease('equal-beside-a-sick-pod', { ...SERVICE, change: failOnSickStablePod }),
  buildBadRelease(
    '2x-slower-beside-a-slow-pod',
    chainChanges(slowDownSickStablePod, injectFault(matchEveryRequest, slowDownBy(2))),
    { ...SERVICE, summaryPattern: /pod checkout-(?!canary)\w+-\w+ has/ },
  ),
  buildGoodRelease('equal-beside-a-slow-pod', { ...SERVICE, change: slowDownSickStablePod }),
  buildGoodRelease('equal-beside-a-pod-that-fails-fast', { ...SERVICE, replicas: 2, change: failFastOnSickStablePod }),
  buildGoodRelease('dependency-flaps', { ...SERVICE, change: failWithFlappingDependency }),
  buildBadRelease('hangs-50%-sticky', hangHalf, { ...SERVICE, ...STICKY_USERS }),
  buildBadRelease('hangs-50%-traffic-falls', hangHalf, { ...SERVICE, rpsFactor: halveEveryTenMinutes }),
  buildBadRelease('hangs-50%-traffic-rises', hangHalf, {
    ...SERVICE,
    rpsFactor: (age) => 1 / halveEveryTenMinutes(age),
  }),
  buildBadRelease('hangs-50%-traffic-in-waves', hangHalf, {
    ...SERVICE,
    rpsFactor: (age) => 1 + 0.5 * Math.sin(age / 30),
  }),
  buildBadRelease(
    '401-for-10%-of-a-route',
    injectFault(({ route }, { random }) => route === '/cart' && random() < 0.1, respondWithStatus(401)),
    SERVICE,
  ),
  buildBadRelease(
    'extra-second-for-3%-traefik',
    injectFault(matchShareOfRequests(0.03), ({ ms }) => ({ ms: ms + 1000 })),
    { ...SERVICE, exporter: 'traefik' },
  ),
  buildBadRelease('breaks-stable', breakStableWithTheWeight, SERVICE),
  buildGoodRelease('route-vanishes', { ...SERVICE, rps: 50, change: loseCheckouts, summaryPattern: /^###.*⚠️/m }),
  buildBadRelease('hashed-assets', requestHashedAssets, { ...SERVICE, summaryPattern: /sticky: true/ }),
];
