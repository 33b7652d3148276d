import { recogniseQuery } from '../../base/promql/recognise.ts';
import type { ConfigValues } from '../row.ts';
import { isSingleSeriesQuery } from './query-shape.ts';
import { formatPercentSetting, type ThresholdRange } from './threshold-metric.ts';

/**
 * Converts a threshold on an error or success ratio to `requests`, `failures` and `ceiling`. Returns null for any other
 * query, and for thresholds that are not an upper limit on failures.
 */
export const convertRatioToErrorCounters = (query: string, { min, max }: ThresholdRange): ConfigValues | null => {
  const recognised = recogniseQuery(query);
  if (recognised?.failures === undefined || !isSingleSeriesQuery(query)) return null;
  const { formula, requests, failures } = recognised;
  // Another counter need not count a part of the requests.
  if (requests.split('{')[0] !== failures.split('{')[0]) return null;
  const bounds = [min ?? -Infinity, max ?? Infinity].map((limit) => (limit - formula.offset) / formula.factor);
  const ceiling = Math.max(...bounds);
  if (Math.min(...bounds) > 0 || !(ceiling > 0 && ceiling < 1)) return null;
  return { requests, failures, ceiling: formatPercentSetting(100 * ceiling) };
};
