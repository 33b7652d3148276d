// Health probes, metrics scrapes and the action's smoke tests are not user traffic. If no route label separates them
// from users, their expected number is subtracted. The kubelet probes each pod at a fixed period, whatever the weight.

import { FAILED_KEY, parseCountKey, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import { isProbeRoute } from '../../../base/model/http-routes.ts';
import {
  addRouteCounts,
  getRouteCount,
  type RouteCounts,
  type ScrapeReading,
  scaleRouteCounts,
  sumOverRoutes,
} from '../../../base/model/readings.ts';
import { type CountedProbe, isPresetCheckEnabled, type Signals } from '../../../base/model/signals.ts';
import { getHttpStatusClass, isResponseStatus } from '../../../base/promql/statuses.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { isGuessingProbes, withoutDisprovedAssumptions } from './assumed-probes.ts';
import type { Cursors } from './increments.ts';
import { createPollMemory, type PollMemory } from './poll-memory.ts';
import { removeFromRouteCounts } from './scrape-counts.ts';

/** The last round of the `checks` input. Each check sent one request to one pod. */
export interface SmokeTestRequests {
  readonly at: Ms;
  readonly requests: readonly { readonly path: string; readonly expectedStatus: number | null }[];
}

interface ProbeOptions {
  readonly version: VersionRole;
  readonly signals?: Signals | undefined;
  /** False if the route sent the version no traffic during a scrape. If it is unset, every scrape may have had some. */
  readonly mayHaveHadTraffic?: (reading: ScrapeReading) => boolean;
  readonly smokeRequests?: SmokeTestRequests | undefined;
}

/**
 * The time that Prometheus takes to discover a new pod. The kubelet probes the pod from its start, so the first scrape
 * also includes the probes of this period.
 */
const TARGET_DISCOVERY_MS: Ms = 10_000;
/** A scrape that covers less time than this is taken for one of the action's own direct scrapes. */
const MAX_DIRECT_READING_MS: Ms = 5_000;
/** The status that frameworks return to a readiness probe while they start. */
const NOT_READY_STATUS = '503';
/** This stands for every successful status: 2xx, and gRPC's `OK`. */
const SUCCESS = 'success';

/** Lists the wanted counts of a route. A null `route` means all: first '' (no route label), and then the busiest. */
const listCounts = (counts: RouteCounts, route: string | null, isWanted: (countName: string) => boolean) =>
  Object.entries(counts)
    .map(([key, count]) => {
      const [countName, countRoute] = parseCountKey(key);
      return { countName, countRoute, count };
    })
    .filter(({ countName, countRoute }) => isWanted(countName) && (route === null || countRoute === route))
    .sort((a, b) => Number(a.countRoute !== '') - Number(b.countRoute !== '') || b.count - a.count);

const matchesStatus = (countName: string, status: string): boolean =>
  status === SUCCESS
    ? getHttpStatusClass(countName) === 2 || countName === 'OK'
    : countName === status || countName === `${status[0]}xx`;

/**
 * Lists the requests with this route and status. If the series have no status label, only successes can be found, as
 * the requests that did not fail. Their `countName` is null.
 */
const listMatchingRequests = (
  counts: RouteCounts,
  route: string | null,
  status: string,
): readonly { readonly countName: string | null; readonly countRoute: string; readonly count: number }[] => {
  const hasStatuses = Object.keys(counts).some((key) => isResponseStatus(parseCountKey(key)[0]));
  if (hasStatuses) return listCounts(counts, route, (countName) => matchesStatus(countName, status));
  if (status !== SUCCESS) return [];
  return listCounts(counts, route, (countName) => countName === REQUESTS_KEY).map(({ countRoute, count }) => {
    const successes = count - getRouteCount(counts, FAILED_KEY, countRoute);
    return { countName: null, countRoute, count: successes };
  });
};

/**
 * Limits a histogram's slow requests, whose keys are `>BOUND ROUTE`, to the requests that are left. A histogram does
 * not show how long the probes took. They count as its fastest requests, which may be slow too.
 */
const capSlowRequests = (reading: ScrapeReading, slowKeys: readonly string[]): ScrapeReading => {
  const counts = { ...reading.counts };
  for (const key of slowKeys) {
    const [, route] = parseCountKey(key);
    counts[key] = Math.min(counts[key] ?? 0, getRouteCount(counts, REQUESTS_KEY, route));
  }
  return { ...reading, failures: reading.failures.map((count) => Math.min(count, reading.requests)), counts };
};

/** Returns a scrape without up to `maxRequests` of its requests with this route and status. A null `route` is any. */
const subtractRequests = (
  reading: ScrapeReading,
  maxRequests: number,
  route: string | null,
  status = SUCCESS,
): ScrapeReading => {
  const counts = { ...reading.counts };
  let remaining = maxRequests;
  let removedFailures = 0;
  for (const { countName, countRoute, count } of listMatchingRequests(counts, route, status)) {
    const amount = Math.max(0, Math.min(remaining, count));
    // Only a 5xx is taken for a failure. The route has fewer failures if the `failures` selector leaves this one out.
    const isFailure = countName !== null && getHttpStatusClass(countName) === 5;
    const failed = isFailure ? Math.min(amount, getRouteCount(counts, FAILED_KEY, countRoute)) : 0;
    removeFromRouteCounts(counts, countRoute, { requests: amount, status: countName, failed });
    remaining -= amount;
    removedFailures += failed;
  }
  const requests = reading.requests - (maxRequests - remaining);
  // Only a histogram has `>BOUND` counts. Its `failures` are slow requests, and not errors.
  const slowKeys = Object.keys(counts).filter((key) => key.startsWith('>'));
  if (slowKeys.length > 0) return capSlowRequests({ ...reading, requests, counts }, slowKeys);
  return { ...reading, requests, failures: reading.failures.map((count) => count - removedFailures), counts };
};

const OVERSUBTRACTED_KEY = 'oversubtracted';
const SCRAPES_NOT_COUNTED_KEY = 'scrapes-not-counted';

/** True if an idle pod counted fewer probes or scrapes than expected, so that users were subtracted in their place. */
export const wereUsersSubtracted = (cursors: Cursors, version: VersionRole): boolean =>
  cursors[`${OVERSUBTRACTED_KEY}|${version}`] !== undefined;

/**
 * Marks the route of an inferred probe as disproved once it has been silent on any pod for two periods. A client that
 * calls as regularly as a probe looks like one in stable's history, but it follows the weight. A startup probe is meant
 * to stop, so its silence disproves nothing.
 */
const recordDisprovedProbes = (
  probes: readonly CountedProbe[],
  reading: ScrapeReading,
  memory: PollMemory,
  { pod, scrapeRequests }: ProbedPod,
): void => {
  for (const { route, intervalMs, isStartup, isInferred } of probes) {
    if (!isInferred || isStartup) continue;
    const requests =
      route === null ? reading.requests - scrapeRequests : getRouteCount(reading.counts, REQUESTS_KEY, route);
    const key = `last-probe|${pod}|${route}`;
    const lastSeenAt = memory.getTime(key);
    // A probe that the pod has not had yet may still begin.
    const hasStopped = lastSeenAt !== undefined && reading.to - lastSeenAt > 2 * intervalMs;
    if (requests > 0) memory.remember(key, { at: reading.to });
    else if (hasStopped) memory.remember(`disproved-probe|${route}`);
  }
};

const isProbeDisproved = ({ route, isInferred }: CountedProbe, memory: PollMemory): boolean =>
  isInferred === true && memory.has(`disproved-probe|${route}`);

/** Returns the requests that a scrape itself adds to the counters. It is 1 if the app may count its scrapes. */
const countRequestsPerScrape = ({ scrapeCounting }: Signals, memory: PollMemory): number =>
  scrapeCounting === 'not-counted' || memory.has(SCRAPES_NOT_COUNTED_KEY) ? 0 : 1;

const isScrapeCountingUnknown = ({ scrapeCounting }: Signals, memory: PollMemory): boolean =>
  scrapeCounting === 'maybe' && !memory.has(SCRAPES_NOT_COUNTED_KEY);

/**
 * A probe that was expected but not yet counted is subtracted from the next scrape. This backlog is capped, because a
 * larger one means that the app does not count the probe at all.
 */
const MAX_BACKLOG_PER_PROBE = 2;

interface DueRequests {
  /** The time for which the kubelet probed the pod. */
  readonly probedMs: Ms;
  /** True until the pod has served a user. */
  readonly isStarting: boolean;
  /** The requests for the metrics themselves, which have no route. */
  readonly scrapeRequests: number;
  /** The probes that were due in the previous scrape, but not subtracted from it. It may be a fraction. */
  readonly backlog: number;
}

/**
 * Subtracts the probes that are due on one route, and returns the remainder as `missing`. In 15s, 1.5 probes with a
 * period of 10s are due, so 1 is subtracted and 0.5 are missing. A starting pod also gets its startup probes, and may
 * answer any probe with a 503.
 */
const subtractProbesOnRoute = (
  reading: ScrapeReading,
  route: string | null,
  probes: readonly CountedProbe[],
  { probedMs, isStarting, scrapeRequests, backlog }: DueRequests,
): { readonly rest: ScrapeReading; readonly missing: number } => {
  const periodicProbes = sumBy(probes, ({ isStartup, intervalMs }) => (isStartup ? 0 : probedMs / intervalMs));
  const startupProbes = sumBy(probes, ({ isStartup, intervalMs }) => (isStartup ? probedMs / intervalMs : 0));
  const due = periodicProbes + (route === null ? scrapeRequests : 0) + backlog;
  let rest = reading;
  if (isStarting) rest = subtractRequests(rest, Math.floor(due + startupProbes), route, NOT_READY_STATUS);
  const notReadyProbes = reading.requests - rest.requests;
  rest = subtractRequests(rest, Math.max(0, Math.floor(due) - notReadyProbes), route);
  const subtracted = reading.requests - rest.requests;
  return { rest, missing: Math.max(0, due - subtracted) };
};

interface ProbedPod extends Pick<DueRequests, 'isStarting' | 'scrapeRequests'> {
  /** The pod's version and name, under which the memory knows it. */
  readonly pod: string;
  readonly isFirstScrape: boolean;
}

/**
 * Subtracts the due requests on each route, and carries the missing ones over to the pod's next scrape.
 * `isBacklogFull` is true if a route lacked more than may be carried over.
 */
const subtractProbesWithBacklog = (
  reading: ScrapeReading,
  probes: readonly CountedProbe[],
  memory: PollMemory,
  { pod, isFirstScrape, isStarting, scrapeRequests }: ProbedPod,
): { readonly users: ScrapeReading; readonly isBacklogFull: boolean } => {
  const durationMs = reading.to - reading.from;
  const probedMs = isFirstScrape ? durationMs + TARGET_DISCOVERY_MS : durationMs;
  // After a pod's first direct scrape the backlog is smaller, because the allowance for discovery would cost it users.
  const maxBacklogPerProbe = isFirstScrape && durationMs < MAX_DIRECT_READING_MS ? 1 : MAX_BACKLOG_PER_PROBE;
  let isBacklogFull = false;
  let users = reading;
  // The null route is always visited, because the scrapes themselves are subtracted there.
  for (const route of new Set([...probes.map((probe) => probe.route), null])) {
    const routeProbes = probes.filter((probe) => probe.route === route);
    const probeCount = routeProbes.length;
    const backlogKey = `backlog|${pod}|${route}`;
    // A new pod begins with one request for each probe, so that rounding down leaves no probe among its users.
    const carriedOver = memory.getAmount(backlogKey) ?? probeCount;
    // The cap applies again here, because a probe may have been disproved since the last scrape.
    const backlog = Math.min(MAX_BACKLOG_PER_PROBE * probeCount, carriedOver);
    const due = { probedMs, isStarting, scrapeRequests, backlog };
    const { rest, missing } = subtractProbesOnRoute(users, route, routeProbes, due);
    users = rest;
    const maxBacklog = maxBacklogPerProbe * probeCount;
    memory.remember(backlogKey, { amount: Math.min(maxBacklog, missing) });
    if (missing > maxBacklog) isBacklogFull = true;
  }
  return { users, isBacklogFull };
};

/**
 * Returns one scrape of a pod without the expected probes and metrics scrapes. `memory` records whether the pod has
 * been scraped and has served a user, and which expectations it has disproved.
 */
const subtractProbes = (
  reading: ScrapeReading,
  memory: PollMemory,
  version: VersionRole,
  signals: Signals,
): ScrapeReading => {
  const pod = `${version}|${reading.pod ?? ''}`;
  const isFirstScrape = !memory.has(`scraped|${pod}`);
  const isStarting = !memory.has(`served|${pod}`);
  const isIdle = reading.requests === 0;
  // An app that counts metrics scrapes as requests has at least one request in every scrape interval. An interval
  // without any proves that this app does not count them, except the first: a scrape is counted after its response.
  const disprovesScrapes = isIdle && !isFirstScrape && isScrapeCountingUnknown(signals, memory);
  if (disprovesScrapes) memory.remember(SCRAPES_NOT_COUNTED_KEY);

  const probedPod = { pod, isFirstScrape, isStarting, scrapeRequests: countRequestsPerScrape(signals, memory) };
  recordDisprovedProbes(signals.probes, reading, memory, probedPod);
  const probes = signals.probes.filter((probe) => !isProbeDisproved(probe, memory));
  const { users, isBacklogFull } = subtractProbesWithBacklog(reading, probes, memory, probedPod);

  // If the app does not count all that was expected, the pod's earlier scrapes lost users in its place. A starting pod
  // has shown no users that it could have lost.
  const hasExpectedTooMany = disprovesScrapes || (isIdle && isBacklogFull);
  if (hasExpectedTooMany && !isStarting) memory.remember(`${OVERSUBTRACTED_KEY}|${version}`);
  memory.remember(`scraped|${pod}`);
  if (users.requests > 0) memory.remember(`served|${pod}`);
  return users;
};

/** Subtracts each smoke test of the last round once, from the first scrape after it that has a matching request. */
const subtractSmokeTests = (
  reading: ScrapeReading,
  memory: PollMemory,
  round: SmokeTestRequests,
  { routeLabels }: Signals,
): ScrapeReading => {
  if (reading.to < round.at) return reading;
  let rest = reading;
  for (const [index, { path, expectedStatus }] of round.requests.entries()) {
    const key = `check|${index}`;
    const route = path.replace(/\?.*/, '');
    const wasSubtracted = memory.getTime(key) === round.at;
    // With route labels, the series of health routes such as `/healthz` never enter a reading.
    const wasDroppedAsProbe = routeLabels.length > 0 && isProbeRoute(route);
    if (wasSubtracted || wasDroppedAsProbe) continue;
    // The path may not be a route, as with `/items/7` and `/items/:id`. The request is then taken from any route.
    const hasRouteCounts = toCountKey(REQUESTS_KEY, route) in reading.counts;
    const requestsBefore = rest.requests;
    rest = subtractRequests(rest, 1, hasRouteCounts ? route : null, expectedStatus?.toString());
    if (rest.requests < requestsBefore) memory.remember(key, { at: round.at });
  }
  return rest;
};

/**
 * Adapts the signals to readings that come from the action's frequent direct scrapes. Prometheus's scrape is then one
 * more periodic probe, and `scrapeCounting` says whether the app counts the direct scrapes.
 */
const withPrometheusScrapeAsProbe = (signals: Signals): Signals => {
  const { directScrape, probes } = signals;
  if (directScrape === undefined) return signals;
  const scrape = { route: null, intervalMs: directScrape.prometheusMs, isStartup: false };
  return { ...signals, scrapeCounting: directScrape.scrapeCounting, probes: [...probes, scrape] };
};

/** True if scrapes are subtracted although nothing has shown that the app counts them. */
const isGuessingScrapes = (signals: Signals, memory: PollMemory): boolean =>
  signals.areScrapesAssumed === true || isScrapeCountingUnknown(signals, memory);

/**
 * Returns 1 if a scrape's own request is subtracted even if the app turns out not to count its probes, and otherwise 0.
 * A scrape that is only `maybe` counted gives 1 too. It is a separate guess, which an interval without requests ends.
 */
const countScrapesOutsideProbeGuess = (expected: Signals, memory: PollMemory): number => {
  // Assumed scrapes are given up together with the assumed probes. Direct scrapes are never assumed to be `counted`.
  const isPartOfProbeGuess = expected.areScrapesAssumed && expected.scrapeCounting === 'counted';
  return isPartOfProbeGuess ? 0 : countRequestsPerScrape(expected, memory);
};

type AssumedProbes = NonNullable<ScrapeReading['assumedProbes']>;

/** Returns the requests that `whole` has beyond `part`. In a histogram, `failures` are the slow ones among them. */
const computeDifference = (whole: ScrapeReading, part: ScrapeReading): AssumedProbes => ({
  requests: Math.max(0, whole.requests - part.requests),
  failures: whole.failures.map((count, index) => Math.max(0, count - (part.failures[index] ?? 0))),
  counts: addRouteCounts([whole.counts, scaleRouteCounts(part.counts, -1)]),
});

/**
 * Returns the requests that were subtracted from `reading` to give `users`, but are users if the app does not count its
 * probes. The subtraction is repeated without that guess, and the results are compared. If 10 requests lost a starting
 * pod's 503, a scrape and 2 probes, the guess leaves 6 users. Without it 8 are left, so the 2 probes are returned.
 */
const selectAssumedProbes = (
  reading: ScrapeReading,
  users: ScrapeReading,
  scrapesOutsideGuess: number,
): AssumedProbes => {
  // The only failures that are ever subtracted are a starting pod's 503s, which are not taken for users either way.
  const notReadyProbes = sumOverRoutes(reading.counts, FAILED_KEY) - sumOverRoutes(users.counts, FAILED_KEY);
  const withoutNotReady = subtractRequests(reading, notReadyProbes, null, NOT_READY_STATUS);
  // The scrape is only removed here if it was among the successes that `users` lost.
  const subtractedSuccesses = withoutNotReady.requests - users.requests;
  const usersWithoutGuess = subtractRequests(withoutNotReady, Math.min(scrapesOutsideGuess, subtractedSuccesses), null);
  return computeDifference(usersWithoutGuess, users);
};

/** Counts the requests that one scrape lost on a guess: its assumed probes, and the scrape's own request. */
const countGuessedRequests = (reading: ScrapeReading, users: ScrapeReading, isScrapeGuessed: boolean): number => {
  const assumedProbes = users.assumedProbes?.requests ?? 0;
  // If more than the assumed probes was subtracted, one of those requests is taken for the scrape.
  const wasScrapeSubtracted = users.requests + assumedProbes < reading.requests;
  return assumedProbes + (wasScrapeSubtracted && isScrapeGuessed ? 1 : 0);
};

/**
 * Subtracts health probes, metrics scrapes and smoke tests from the counts of an app's pods, so that only user requests
 * remain. `assumedScrapes` counts the probes and scrapes that were subtracted without proof that the app counts them.
 */
export const withoutProbeRequests = (
  readings: readonly ScrapeReading[],
  cursors: Cursors,
  { version, signals, smokeRequests, mayHaveHadTraffic = () => true }: ProbeOptions,
): { readonly readings: readonly ScrapeReading[]; readonly cursors: Cursors; readonly assumedScrapes: number } => {
  // A null `podLabel` means that a router counts the requests, and probes do not pass through it.
  if (!isPresetCheckEnabled(signals, 'exclude-probes') || signals.podLabel === null)
    return { readings, cursors, assumedScrapes: 0 };
  const memory = createPollMemory(cursors);
  const expected = withPrometheusScrapeAsProbe(withoutDisprovedAssumptions(signals, cursors));
  const userReadings: ScrapeReading[] = [];
  let assumedScrapes = 0;
  for (const reading of readings) {
    let users = subtractProbes(reading, memory, version, expected);
    // A pod that had no traffic cannot have lost users to the guess.
    const mayProbesBeUsers = isGuessingProbes(signals, cursors) && (users.requests > 0 || mayHaveHadTraffic(reading));
    if (mayProbesBeUsers) {
      const assumedProbes = selectAssumedProbes(reading, users, countScrapesOutsideProbeGuess(expected, memory));
      users = { ...users, assumedProbes };
    }
    // This asks about Prometheus's scrapes, so it reads `signals`. `expected` may describe the direct scrapes instead.
    assumedScrapes += countGuessedRequests(reading, users, isGuessingScrapes(signals, memory));
    if (smokeRequests !== undefined) users = subtractSmokeTests(users, memory, smokeRequests, signals);
    userReadings.push(users);
  }
  return { readings: userReadings, cursors: memory.cursors, assumedScrapes };
};
