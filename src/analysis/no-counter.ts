// Detects series that are not counters, or that mix the counters of several workers.
import { type Finding, finding } from '../findings/finding.ts';
import type { Sample, Series } from '../rollout/model/sample.ts';

/** Stores of one pod whose points may alternate in a series, each with a clock of its own. */
const MOST_PROVIDERS = 3;
/** With fewer changes nothing is concluded. */
const FEWEST_CHANGES = 8;

/**
 * Whether a series cannot be a counter. A counter falls when its process begins anew, and then to near zero; what falls
 * again and again to values well above that is a gauge or a rate. Not taken for one:
 * - stores that read a counter at other moments and tell it in turns: every second or third point still only rises;
 * - processes of a pod that count each for itself, of which now one answers and now another;
 * - a sum over pods that are replaced: it falls for a while, not all the time.
 */
export const isNoCounter = ({ points }: Pick<Series, 'points'>): boolean => {
  if (points.length <= FEWEST_CHANGES) return false;
  const values = points.map(([, value]) => value);
  const keeps = Array.from({ length: MOST_PROVIDERS }, (_, index) => index + 1).every((apart) =>
    keepsFalling(values, apart),
  );
  return keeps && !isOfProcesses(values);
};

/**
 * Counters that are read in any order fall at most once for each of them in any row of values: as many as the longest
 * falling row has are enough to explain all values (Dilworth's theorem). Of values by chance that row grows with twice the
 * root of their number. A gauge of few different values has a short one too, but comes back to the same values.
 */
const isOfProcesses = (values: readonly number[]): boolean => {
  const processes = longestFall(values);
  return processes <= Math.sqrt(values.length) && new Set(values).size >= 3 * processes;
};

const longestFall = (values: readonly number[]): number => {
  // Of all falling rows of each length, the highest last value.
  const ends: number[] = [];
  for (const value of values) {
    const at = ends.findIndex((end) => end <= value);
    ends[at === -1 ? ends.length : at] = value;
  }
  return ends.length;
};

const keepsFalling = (values: readonly number[], apart: number): boolean => {
  const falls = values.slice(apart).flatMap((value, index) => {
    const before = values[index] ?? value;
    return value === before ? [] : [value < before && value * 2 > before];
  });
  const third = Math.floor(falls.length / 3);
  const isThroughout = [0, third, 2 * third].every((from) => falls.slice(from, from + third).includes(true));
  return falls.length >= FEWEST_CHANGES && isThroughout && falls.filter(Boolean).length * 4 >= falls.length;
};

/** The key of a metric whose series are no counters; null: nothing shows that. */
export const notCounted = (sample: Sample | null | undefined): 'requests' | 'failures' | 'histogram' | null => {
  if (sample?.kind === 'buckets') return sample.buckets.some(isNoCounter) ? 'histogram' : null;
  if (sample?.kind !== 'counters') return null;
  if (sample.requests.some(isNoCounter)) return 'requests';
  return sample.failures.some(isNoCounter) ? 'failures' : null;
};

/** Falls that no restart explains. Two Prometheus replicas that answer in turns only rise at every second point. */
const hasWorkers = ({ points }: Series): boolean =>
  [1, 2].every((apart) => {
    const falls = points.filter(([, value], index) => value < (points[index - apart]?.[1] ?? 0)).length;
    return falls >= Math.max(MOST_PROVIDERS, points.length / 8);
  });

/** Worker processes that share one metrics port each answer a scrape with their own counters. */
export const severalWorkers = (where: string, history: Sample | null): Finding | null =>
  history?.kind === 'counters' && notCounted(history) === null && history.requests.some(hasWorkers)
    ? finding(
        'counter-several-workers',
        where,
        "Stable's counters jump up and down, as when several worker processes share one metrics port. Each scrape shows one worker, so the analysis sees only a part of the requests.",
        "Export the sum of all workers (`PROMETHEUS_MULTIPROC_DIR` in Python, prom-client's `AggregatorRegistry` in Node.js), or use the preset of your router",
      )
    : null;
