// Detects series that are not counters.

import type { Sample, Series } from '../../../base/model/sample.ts';
import { findBusiestPoints } from './quality.ts';

/** The points of this many Prometheus replicas may alternate in one pod's series, each replica with its own clock. */
const MAX_PROMETHEUS_REPLICAS = 3;
/** A series must change its value at least this often before it can be rejected for not being a counter. */
const MIN_VALUE_CHANGES = 8;
/** A series with fewer distinct values for each supposed process is taken for a gauge that repeats itself. */
const MIN_VALUES_PER_PROCESS = 3;

/**
 * True if a series cannot be a counter. A counter only drops when its process restarts, and then to near zero. A series
 * that repeatedly drops to values well above zero is a gauge or a rate. These cases still count as counters:
 * - Prometheus replicas that scrape at different moments and respond in turn, where every second or third point still
 * only rises.
 * - Several processes in a pod that each have their own counter, and respond to scrapes in turn.
 * - A sum over pods that are being replaced, which only drops for a while.
 */
export const isNonCounterSeries = ({ points }: Pick<Series, 'points'>): boolean => {
  if (points.length <= MIN_VALUE_CHANGES) return false;
  const values = points.map(([, value]) => value);
  for (let replicas = 1; replicas <= MAX_PROMETHEUS_REPLICAS; replicas += 1)
    if (!hasRepeatedSmallValueDrops(values, replicas)) return false;
  return !looksLikeInterleavedCounters(values);
};

/**
 * True if the values look like several processes' counters that are scraped in turn, and not like a gauge.
 *
 * A counter never falls, so each process contributes at most one value to a decreasing subsequence. The length of the
 * longest such subsequence is therefore the number of processes needed to explain all values (Dilworth's theorem). For
 * n random values, that length grows like 2√n. A gauge with few distinct values also gives a small length, but is
 * recognised by its repeated values.
 */
const looksLikeInterleavedCounters = (values: readonly number[]): boolean => {
  const processes = measureLongestDecreasingSubsequence(values);
  return processes <= Math.sqrt(values.length) && new Set(values).size >= MIN_VALUES_PER_PROCESS * processes;
};

/** Returns the length of the longest strictly decreasing subsequence, by patience sorting. 5, 9, 4, 7, 2 gives 3. */
const measureLongestDecreasingSubsequence = (values: readonly number[]): number => {
  // For each length, `ends` holds the highest last value of any decreasing subsequence of that length.
  const ends: number[] = [];
  for (const value of values) {
    const at = ends.findIndex((end) => end <= value);
    ends[at === -1 ? ends.length : at] = value;
  }
  return ends.length;
};

/**
 * True if the values keep falling a little, as a gauge's do. Each is compared with the one `stride` points before it. A
 * drop by half or more may be a restart, so only smaller ones count. A gauge falls in about half of its changes, and a
 * quarter is enough. Each third of the series must have such a drop, which rules out a sum that only falls for a while.
 */
const hasRepeatedSmallValueDrops = (values: readonly number[], stride: number): boolean => {
  const changes: ('small-drop' | 'other')[] = [];
  for (const [index, value] of values.entries()) {
    const before = values[index - stride];
    if (before === undefined || value === before) continue;
    changes.push(value < before && value * 2 > before ? 'small-drop' : 'other');
  }
  if (changes.length < MIN_VALUE_CHANGES) return false;
  const third = Math.floor(changes.length / 3);
  const isThroughout = [0, third, 2 * third].every((from) => changes.slice(from, from + third).includes('small-drop'));
  const dropCount = changes.filter((change) => change === 'small-drop').length;
  return isThroughout && dropCount >= changes.length / 4;
};

/**
 * Returns the config key whose selector yields series that are not counters, or null if there is no sign of that. Only
 * the busiest series is judged, because a sparse one has too few distinct values to show what it is.
 */
export const findNonCounterSelectorKey = (sample?: Sample | null): 'requests' | 'failures' | 'histogram' | null => {
  const isBusiestNoCounter = (series: readonly Series[]): boolean =>
    isNonCounterSeries({ points: findBusiestPoints(series) });
  if (sample?.kind === 'buckets') return isBusiestNoCounter(sample.buckets) ? 'histogram' : null;
  if (sample?.kind !== 'counters') return null;
  if (isBusiestNoCounter(sample.requests)) return 'requests';
  return isBusiestNoCounter(sample.failures) ? 'failures' : null;
};
