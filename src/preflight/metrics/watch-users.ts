// Directly scraped pods have no history, so pre-flight watches their counters to find out whether stable has users.

import type { JournalEntry } from '../../base/model/journal.ts';
import type { Sample } from '../../base/model/sample.ts';
import type { Signals } from '../../base/model/signals.ts';
import type { Clock } from '../../base/ports/clock.ts';
import { formatDuration } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { listPodIntervals, withoutProbesInHistory } from '../../core/analysis/history.ts';
import { joinConsecutiveMetricSamples } from './history.ts';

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
