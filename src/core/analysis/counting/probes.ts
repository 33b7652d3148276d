// Health probes, metrics scrapes and the action's smoke tests are not user traffic. If no route label separates them
// from users, their expected number is subtracted. The kubelet probes each pod at a fixed period, whatever the weight.

import { FAILED_KEY, parseCountKey, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import { isProbeRoute } from '../../../base/model/http-routes.ts';
import {
  addRouteCounts,
  getRouteCount,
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

/** The last round of the `checks` input. Each check sent one request to one pod. */
export interface SmokeTestRequests {
  readonly at: Ms;
  readonly requests: readonly { readonly path: string; readonly expectedStatus: number | null }[];
}

interface ProbeOptions {
  readonly version: VersionRole;
  readonly signals?: Signals | undefined;
  readonly mayHaveHadTraffic?: (reading: ScrapeReading) => boolean;
  readonly smokeRequests?: SmokeTestRequests | undefined;
}

/**
 * The time that Prometheus takes to discover a new pod. The kubelet probes the pod from its start, so the first scrape
 * also includes the probes of this period.
 */
const TARGET_DISCOVERY_MS: Ms = 10_000;
const MAX_DIRECT_READING_MS: Ms = 5_000;
/** The status that frameworks return to a readiness probe while they start. */
const NOT_READY_STATUS = '503';

/**
 * Removes up to `maxRequests` requests from the counts of one scrape interval. Without a `status`, they are successes.
 * A null `route` means any route: first the requests without one, and then the busiest.
 */
const subtractRequests = (
  reading: ScrapeReading,
  maxRequests: number,
  route: string | null,
  status?: string,
): ScrapeReading => {
  const hasStatuses = Object.keys(reading.counts).some((key) => isResponseStatus(parseCountKey(key)[0]));
  const matchesStatus = (countName: string): boolean => {
    if (!hasStatuses) return status === undefined && countName === REQUESTS_KEY;
    return status === undefined
      ? getHttpStatusClass(countName) === 2 || countName === 'OK'
      : countName === status || countName === `${status[0]}xx`;
  };
  const counts = { ...reading.counts };
  let [remaining, removedFailures] = [maxRequests, 0];
  const hasRoute = (key: string): number => Number(parseCountKey(key)[1] !== '');
  const entries = Object.entries(counts).sort(([keyA, a], [keyB, b]) => hasRoute(keyA) - hasRoute(keyB) || b - a);
  for (const [key, count] of entries) {
    const [countName, countRoute] = parseCountKey(key);
    if (!matchesStatus(countName) || (route !== null && countRoute !== route)) continue;
    // Without statuses, the request count includes the failed requests, which must not be removed.
    const failed = getRouteCount(counts, FAILED_KEY, countRoute);
    const amount = Math.max(0, Math.min(remaining, count - (hasStatuses ? 0 : failed)));
    const failures = getHttpStatusClass(countName) === 5 ? Math.min(amount, failed) : 0;
    for (const countKey of new Set([key, toCountKey(REQUESTS_KEY, countRoute)]))
      counts[countKey] = (counts[countKey] ?? 0) - amount;
    if (failures > 0) counts[toCountKey(FAILED_KEY, countRoute)] = failed - failures;
    [remaining, removedFailures] = [remaining - amount, removedFailures + failures];
  }
  const requests = reading.requests - (maxRequests - remaining);
  // A histogram does not show how long the probes took. They count as its fastest requests, which may be slow too.
  for (const [key, count] of Object.entries(counts)) {
    if (key.startsWith('>'))
      counts[key] = Math.min(count, counts[toCountKey(REQUESTS_KEY, parseCountKey(key)[1])] ?? 0);
  }
  const isHistogram = Object.keys(counts).some((key) => key.startsWith('>'));
  const failures = reading.failures.map((count) => (isHistogram ? Math.min(count, requests) : count - removedFailures));
  return { ...reading, requests, failures, counts };
};

/**
 * Records which health probes have been subtracted from the counters. The entries share a map with each series' last
 * processed point. They last from poll to poll, but are not saved with the rollout's state.
 */
type PollMemory = Record<string, Cursors[string]>;

const OVERSUBTRACTED_KEY = 'oversubtracted';

/**
 * True if an idle pod counted fewer probes or scrapes than were expected. User requests were then subtracted in their
 * place.
 */
export const wereUsersSubtracted = (cursors: Cursors, version: VersionRole): boolean =>
  cursors[`${OVERSUBTRACTED_KEY}|${version}`] !== undefined;

/**
 * Returns the probes to subtract. A client that calls as regularly as a probe looks like one in stable's history, but
 * it follows the weight. An inferred probe is therefore dropped once any pod goes without it for two periods.
 */
const dropDisprovedProbes = (
  probes: readonly CountedProbe[],
  reading: ScrapeReading,
  memory: PollMemory,
  { pod, perScrape }: { readonly pod: string; readonly perScrape: number },
): readonly CountedProbe[] => {
  for (const { route, intervalMs, isStartup, isInferred } of probes) {
    if (isInferred !== true || isStartup) continue;
    const requests =
      route === null ? reading.requests - perScrape : (reading.counts[toCountKey(REQUESTS_KEY, route)] ?? 0);
    const key = `heard|${pod}|${route}`;
    const heardAt = memory[key]?.[0];
    if (requests > 0) memory[key] = [reading.to, 0];
    else if (heardAt !== undefined && reading.to - heardAt > 2 * intervalMs)
      memory[`unprobed|${route}`] = [reading.to, 0];
  }
  return probes.filter(({ route, isInferred }) => isInferred !== true || memory[`unprobed|${route}`] === undefined);
};

const countRequestsPerScrape = (scrapeCounting: Signals['scrapeCounting'], memory: PollMemory): number =>
  scrapeCounting === 'not-counted' || memory['scrapes'] !== undefined ? 0 : 1;

const subtractProbes = (
  reading: ScrapeReading,
  memory: PollMemory,
  version: VersionRole,
  signals: Signals,
): ScrapeReading => {
  const { probes: expectedProbes, scrapeCounting } = signals;
  const pod = `${version}|${reading.pod ?? ''}`;
  const isFirst = memory[`probed|${pod}`] === undefined;
  const isStarting = memory[`served|${pod}`] === undefined;
  const ms = reading.to - reading.from + (isFirst ? TARGET_DISCOVERY_MS : 0);
  const markUsersAsSubtracted = (): void => {
    if (!isStarting) memory[`${OVERSUBTRACTED_KEY}|${version}`] = [reading.to, 0];
  };
  // An app that counts metrics scrapes as requests has at least one request in every scrape interval. An interval
  // without any proves that this app does not count them.
  if (scrapeCounting === 'maybe' && reading.requests === 0 && !isFirst) {
    if (memory['scrapes'] === undefined) markUsersAsSubtracted();
    memory['scrapes'] = [reading.to, 0];
  }
  const perScrape = countRequestsPerScrape(scrapeCounting, memory);
  const probes = dropDisprovedProbes(expectedProbes, reading, memory, { pod, perScrape });
  let rest = reading;
  for (const route of new Set([...probes.map((probe) => probe.route), null])) {
    const routeProbes = probes.filter((probe) => probe.route === route);
    const estimateProbeCount = (isStartup: boolean): number =>
      sumBy(routeProbes, (probe) => (probe.isStartup === isStartup ? ms / probe.intervalMs : 0));
    const key = `debt|${pod}|${route}`;
    const toSubtract =
      estimateProbeCount(false) +
      (route === null ? perScrape : 0) +
      Math.min(2 * routeProbes.length, memory[key]?.[1] ?? routeProbes.length);
    const before = rest.requests;
    if (isStarting)
      rest = subtractRequests(rest, Math.floor(toSubtract + estimateProbeCount(true)), route, NOT_READY_STATUS);
    rest = subtractRequests(rest, Math.max(0, Math.floor(toSubtract) - (before - rest.requests)), route);
    // A probe that was expected but not yet counted is subtracted from the next scrape. This backlog is capped at two
    // per probe, because a larger one means that the app does not count the probe at all.
    // After a pod's first direct scrape it is one per probe, because the allowance for discovery would cost it users.
    const maxBacklog = (isFirst && reading.to - reading.from < MAX_DIRECT_READING_MS ? 1 : 2) * routeProbes.length;
    const backlog = Math.max(0, toSubtract - (before - rest.requests));
    if (backlog > maxBacklog && reading.requests === 0) markUsersAsSubtracted();
    memory[key] = [reading.to, Math.min(maxBacklog, backlog)];
  }
  memory[`probed|${pod}`] = [reading.to, 0];
  if (rest.requests > 0) memory[`served|${pod}`] = [reading.to, 0];
  return rest;
};

const subtractSmokeTests = (
  reading: ScrapeReading,
  memory: PollMemory,
  checks: SmokeTestRequests,
  signals: Signals,
): ScrapeReading => {
  let rest = reading;
  for (const [index, { path, expectedStatus }] of checks.requests.entries()) {
    const route = path.replace(/\?.*/, '');
    const isPending = reading.to >= checks.at && memory[`check|${index}`]?.[0] !== checks.at;
    if (!isPending || (signals.routeLabels.length > 0 && isProbeRoute(route))) continue;
    const hasRouteCounts = toCountKey(REQUESTS_KEY, route) in reading.counts;
    const next = subtractRequests(rest, 1, hasRouteCounts ? route : null, expectedStatus?.toString());
    if (next.requests < rest.requests) memory[`check|${index}`] = [checks.at, 0];
    rest = next;
  }
  return rest;
};

/** Among frequent direct scrapes, Prometheus's scrape is one more request with a fixed period. */
const withPrometheusScrapeAsProbe = (signals: Signals): Signals => {
  const { directScrape, probes } = signals;
  if (directScrape === undefined) return signals;
  const scrape = { route: null, intervalMs: directScrape.prometheusMs, isStartup: false };
  return { ...signals, scrapeCounting: directScrape.scrapeCounting, probes: [...probes, scrape] };
};

/** True if scrapes are subtracted although nothing has shown that the app counts them. */
const isGuessingScrapes = ({ scrapeCounting, areScrapesAssumed }: Signals, memory: PollMemory): boolean =>
  areScrapesAssumed === true || (scrapeCounting === 'maybe' && memory['scrapes'] === undefined);

/**
 * Returns the part of a subtraction that rests on the guess that the app counts its probes. That excludes a starting
 * pod's 503s, and the scrapes that are proven or that an interval without requests would have disproved.
 */
const selectAssumedProbes = (
  reading: ScrapeReading,
  users: ScrapeReading,
  { scrapeCounting, areScrapesAssumed }: Signals,
  memory: PollMemory,
): NonNullable<ScrapeReading['assumedProbes']> => {
  const notReady = sumOverRoutes(reading.counts, FAILED_KEY) - sumOverRoutes(users.counts, FAILED_KEY);
  const ready = subtractRequests(reading, notReady, null, NOT_READY_STATUS);
  const scrapes =
    areScrapesAssumed && scrapeCounting === 'counted' ? 0 : countRequestsPerScrape(scrapeCounting, memory);
  const { requests, failures, counts } = subtractRequests(
    ready,
    Math.min(scrapes, ready.requests - users.requests),
    null,
  );
  return {
    requests: Math.max(0, requests - users.requests),
    failures: failures.map((count, index) => Math.max(0, count - (users.failures[index] ?? 0))),
    counts: addRouteCounts([counts, scaleRouteCounts(users.counts, -1)]),
  };
};

/**
 * Subtracts health probes, metrics scrapes and smoke tests from the counts of a preset's metric, so that only user
 * requests remain.
 */
export const withoutProbeRequests = (
  readings: readonly ScrapeReading[],
  cursors: Cursors,
  { version, signals, smokeRequests, mayHaveHadTraffic = () => true }: ProbeOptions,
): { readonly readings: readonly ScrapeReading[]; readonly cursors: Cursors; readonly assumedScrapes: number } => {
  let assumedScrapes = 0;
  if (!isPresetCheckEnabled(signals, 'exclude-probes') || signals.podLabel === null)
    return { readings, cursors, assumedScrapes };
  const memory: PollMemory = { ...cursors };
  const periodicSignals = withPrometheusScrapeAsProbe(withoutDisprovedAssumptions(signals, memory));
  const userReadings = readings.map((reading) => {
    let rest = subtractProbes(reading, memory, version, periodicSignals);
    if (isGuessingProbes(signals, memory) && (rest.requests > 0 || mayHaveHadTraffic(reading)))
      rest = { ...rest, assumedProbes: selectAssumedProbes(reading, rest, periodicSignals, memory) };
    const assumedProbes = rest.assumedProbes?.requests ?? 0;
    const isScrapeAssumed = rest.requests + assumedProbes < reading.requests && isGuessingScrapes(signals, memory);
    assumedScrapes += assumedProbes + Number(isScrapeAssumed);
    return smokeRequests === undefined ? rest : subtractSmokeTests(rest, memory, smokeRequests, signals);
  });
  return { readings: userReadings, cursors: memory, assumedScrapes };
};
