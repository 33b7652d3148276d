// Finds probes in stable's history whose request the pod template does not reveal, such as those of a script. Such a
// probe may send no request at all, so it is subtracted only if the history shows it: each pod always counted at least
// the probes, and in most minutes nothing else.

import { isHealthRoute, isProbeRoute } from '../../../base/model/http-routes.ts';
import type { Sample } from '../../../base/model/sample.ts';
import type { CountedProbe, Signals } from '../../../base/model/signals.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { PodInterval } from '../counting/intervals.ts';
import {
  doRequestsAlwaysCoverProbes,
  IDLE_WINDOW_MS,
  listScrapeIntervalsForRoute,
  mergeIntervalsIntoWindows,
  type PodWindow,
  withoutStartupProbes,
} from './user-history.ts';

type ProbeSchedule = Pick<CountedProbe, 'intervalMs' | 'isStartup'>;

const MIN_WINDOWS = 3;
/** A window's requests can differ from its expected probes by this much, because a probe may fall on either side. */
const MAX_COUNT_DEVIATION = 1.5;
/** Limits the combinations that are tried. A container has at most two periodic probes. */
const MAX_CANDIDATES = 4;
/** A script may check more than one URL in each run. */
const MAX_REQUESTS_PER_PROBE = 2;

/**
 * Lists every way in which the probes may be counted, fewest requests first. A probe appears once for each request that
 * it sends in one run, so `[a]` gives `[]`, `[a]` and `[a, a]`.
 */
const listCombinations = (probes: readonly CountedProbe[]): readonly (readonly CountedProbe[])[] => {
  let combinations: (readonly CountedProbe[])[] = [[]];
  for (const probe of probes) {
    const repeats = Array.from({ length: MAX_REQUESTS_PER_PROBE + 1 }, (_, count) => Array(count).fill(probe));
    combinations = combinations.flatMap((combination) => repeats.map((repeat) => [...combination, ...repeat]));
  }
  // Of equally many requests, those of different probes are likelier than two of one probe.
  return combinations.sort((a, b) => a.length - b.length || new Set(b).size - new Set(a).size);
};

/**
 * Returns the combination of candidates that explains the most windows, or none unless that is more than half of them.
 * A window is about a minute of one pod. It is explained if the probes and scrapes alone add up to its requests.
 * The pods must also almost always have counted at least as many requests as the combination sends.
 * `perScrapeOptions` are the numbers of requests that one metrics scrape may add. A tie goes to the fewest requests.
 */
const selectProbesThatExplainRequests = (
  intervals: readonly PodInterval[],
  knownProbes: readonly CountedProbe[],
  candidates: readonly CountedProbe[],
  perScrapeOptions: readonly number[],
): readonly CountedProbe[] => {
  const windows = mergeIntervalsIntoWindows(intervals, IDLE_WINDOW_MS);
  if (windows.length < MIN_WINDOWS) return [];
  let best: readonly CountedProbe[] = [];
  let windowsToBeat = windows.length / 2;
  for (const combination of listCombinations(candidates)) {
    const probes = [...withoutStartupProbes(knownProbes), ...combination];
    const probesPerMs = sumBy(probes, ({ intervalMs }) => 1 / intervalMs);
    for (const perScrape of perScrapeOptions) {
      const isExplained = ({ durationMs, scrapeCount, requests }: PodWindow): boolean =>
        Math.abs(requests - durationMs * probesPerMs - scrapeCount * perScrape) < MAX_COUNT_DEVIATION;
      const explainedWindows = windows.filter(isExplained).length;
      if (explainedWindows <= windowsToBeat || !doRequestsAlwaysCoverProbes(intervals, probes, perScrape)) continue;
      best = combination;
      windowsToBeat = explainedWindows;
    }
  }
  return best;
};

/**
 * Lists the routes on which to look for probes. Health routes come first, so that a probe which is counted there is not
 * also looked for among the users. If a known probe has no route or the app has none, null stands for all requests.
 */
const listRoutesToSearch = (signals: Signals, routes: readonly string[]): readonly (string | null)[] => {
  const isSplitByRoute = signals.routeLabels.length > 0 && signals.probes.every(({ route }) => route !== null);
  return isSplitByRoute ? [...routes.filter(isHealthRoute), ...signals.busiestRoutes] : [null];
};

/**
 * Returns those of the `hidden` probes that stable's history shows among the user requests, each with its route.
 * `routes` are all of stable's routes, and `signals.probes` the probes that are already known to be counted. A
 * candidate has no route until it is found on one, and is then not looked for on the others.
 */
export const inferHiddenProbes = (
  history: Sample | null,
  signals: Signals,
  routes: readonly string[],
  hidden: readonly ProbeSchedule[],
): readonly CountedProbe[] => {
  if (history === null) return [];
  let candidates = hidden
    .filter(({ isStartup }) => !isStartup)
    .slice(0, MAX_CANDIDATES)
    .map(({ intervalMs, isStartup }): CountedProbe => ({ route: null, intervalMs, isStartup, isInferred: true }));
  const inferred: CountedProbe[] = [];
  for (const route of listRoutesToSearch(signals, routes)) {
    if (candidates.length === 0) break;
    const intervals = listScrapeIntervalsForRoute(history, signals, route);
    const knownProbes = signals.probes.filter((probe) => probe.route === route);
    // A count of all requests may include the metrics scrapes too.
    const perScrapeOptions = route === null ? [0, 1] : [0];
    const found = selectProbesThatExplainRequests(intervals, knownProbes, candidates, perScrapeOptions);
    candidates = candidates.filter((probe) => !found.includes(probe));
    // A probe route is left out of the analysis as a whole, so nothing needs to be subtracted there.
    if (route === null || !isProbeRoute(route)) inferred.push(...found.map((probe) => ({ ...probe, route })));
  }
  return withStartupProbe(inferred, hidden);
};

/**
 * Adds the hidden startup probe on the route of the first inferred probe, if there are both. It has ended before the
 * history begins, but usually runs the same command as the other probes.
 */
const withStartupProbe = (inferred: readonly CountedProbe[], hidden: readonly ProbeSchedule[]) => {
  const [first] = inferred;
  const startupProbe = hidden.find(({ isStartup }) => isStartup);
  if (first === undefined || startupProbe === undefined) return inferred;
  return [...inferred, { ...first, intervalMs: startupProbe.intervalMs, isStartup: true }];
};
