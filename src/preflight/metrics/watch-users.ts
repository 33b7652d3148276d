// Finds out whether stable has users. Directly scraped pods have no history, so pre-flight watches their counters.

import { isListedInAllowInput } from '../../base/findings/allow.ts';
import type { Finding } from '../../base/findings/finding.ts';
import { collectFindings } from '../../base/findings/finding.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import type { PlannedCounter } from '../../base/model/planned-metric.ts';
import { MIN_REQUESTS_FOR_QUERY } from '../../base/model/query-gate.ts';
import type { Sample } from '../../base/model/sample.ts';
import type { Signals } from '../../base/model/signals.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { formatDuration } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { checkTrafficIsSufficient, listPodIntervals, withoutProbesInHistory } from '../../core/analysis/history.ts';
import type { StableSamples } from './calibrate-metrics.ts';
import { findMetricSample, getStableSamplesForMetric } from './calibrate-metrics.ts';
import { joinConsecutiveMetricSamples } from './history.ts';
import type { StableReader } from './stable-reader.ts';

const MAX_WATCH_MS: Ms = 20_000;
/** The scrapes are few, because the app may count each one as a request. A busy service needs only the first. */
const SCRAPE_OFFSETS_MS: readonly Ms[] = [1_000, 5_000, MAX_WATCH_MS];

interface WatchContext {
  readonly clock: Clock;
  readonly log: (entry: JournalEntry) => void;
  readonly signal: AbortSignal;
  readonly scrape: () => Promise<Sample | undefined>;
}

/** An app that counts its scrapes has a request between any two of them. */
const keepUserRequests = (history: Sample, signals: Signals | undefined): Sample => {
  const countsScrapes =
    signals?.scrapeCounting === 'maybe' && listPodIntervals(history, null).every(({ requests }) => requests > 0);
  return withoutProbesInHistory(history, countsScrapes ? { ...signals, scrapeCounting: 'counted' } : signals);
};

/** Returns a short history without users. Returns null at the first user request, or if a scrape fails. */
export const recordIdleHistory = async (
  { clock, log, signal, scrape }: WatchContext,
  firstSample: Sample,
  signals: Signals | undefined,
): Promise<Sample | null> => {
  const start = clock.now();
  let history = firstSample;
  for (const [index, offsetMs] of SCRAPE_OFFSETS_MS.entries()) {
    const text = `Waiting up to ${formatDuration(MAX_WATCH_MS)} to see whether stable has users`;
    if (index === 1) log({ at: clock.now(), group: 'Prepare', level: 'info', text });
    await clock.sleepUntil(start + offsetMs, signal).catch(() => undefined);
    const sample = signal.aborted ? undefined : await scrape();
    const joined = sample === undefined ? null : joinConsecutiveMetricSamples(history, sample);
    if (joined === null) return null;
    history = joined;
    if (listPodIntervals(keepUserRequests(history, signals), null).some(({ requests }) => requests > 0)) return null;
  }
  return keepUserRequests(history, signals);
};

const doesMetricWaitForUsers = ({ analysis }: Spec, { dryRun, onNoData }: PlannedCounter): boolean =>
  !dryRun && analysis.mode !== 'dry-run' && onNoData !== 'ignore';

/** Returns a short history if directly scraped pods have no users. A rollback is never delayed for this. */
const watchScrapedPods = async (
  { input: { spec, clock, log, signal }, provider, bindWithProbePaths }: StableReader,
  metric: PlannedCounter | undefined,
  samples: StableSamples,
): Promise<Sample | null> => {
  if (metric === undefined || clock === undefined || log === undefined) return null;
  if (spec.providers.podScrape === null && spec.providers.routerScrape === null) return null;
  if (spec.command === 'rollback' || isListedInAllowInput('metrics-low-traffic', spec.clusterOptions.allow))
    return null;
  const { history, current } = getStableSamplesForMetric(samples, metric);
  if (history?.kind !== 'no-data' || current === null) return null;
  const metricQueries = bindWithProbePaths([metric]);
  const scrape = async (): Promise<Sample | undefined> =>
    (await provider.sample(metricQueries, clock.now(), clock.now(), signal))[0];
  return recordIdleHistory({ clock, log, signal, scrape }, current, metric.signals);
};

/** `min-requests` does not apply to a query. */
const withRequestMinimum = (spec: Spec, { origin }: PlannedCounter): Spec => {
  const { isMinRequestsPerStep: _, ...analysis } = spec.analysis;
  return origin !== 'query' ? spec : { ...spec, analysis: { ...analysis, minRequests: MIN_REQUESTS_FOR_QUERY } };
};

/** Warns if stable has too few users for the metrics that wait for them. They count the same requests, so once is enough. */
export const checkStableHasUsers = async (
  reader: StableReader,
  metrics: readonly PlannedCounter[],
  samples: StableSamples,
  userSamples: StableSamples,
): Promise<readonly Finding[]> => {
  const { spec } = reader.input;
  const waitingMetrics = metrics.filter((metric) => doesMetricWaitForUsers(spec, metric));
  const watchedHistory = await watchScrapedPods(reader, waitingMetrics[0], samples);
  const findings = collectFindings((report) => {
    for (const metric of waitingMetrics) {
      const history = watchedHistory ?? findMetricSample(userSamples.history, metric);
      const where = formatMetricLocation(metric.name);
      checkTrafficIsSufficient(where, history, withRequestMinimum(spec, metric), report, metric.signals);
    }
  });
  return findings.slice(0, 1);
};
