import { type Finding, finding } from '../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../findings/metric-allowances.ts';
import type { Tally } from '../rollout/model/metric.ts';
import type { Sample, Series } from '../rollout/model/sample.ts';
import { formatCount, formatRate } from '../util/format.ts';

/** With fewer, a short trouble of stable looks like a wrong selector. */
const FEWEST = 50;
const NEARLY_ALL = 0.9;

/**
 * Selectors by which nearly all that stable answered has failed: successes given as failures, or both mixed up. With them
 * a canary that fails everything is no worse than stable. `counted`: of stable's last minutes; null where that says nothing.
 */
export const failingStable = (where: string, counted: Sample | null): Finding | null => {
  if (counted?.kind !== 'counters') return null;
  const { requests, failures } = totalsOf(counted);
  if (Math.max(requests, failures) < FEWEST || failures < NEARLY_ALL * requests) return null;
  const isMore = failures > requests / NEARLY_ALL;
  const numbers = isMore
    ? `more failures (${formatCount(failures)}) than requests (${formatCount(requests)})`
    : `an error rate of ${formatRate(failures, requests)}`;
  return finding(
    'counter-all-failures',
    where,
    `With these selectors, stable has ${numbers}. No canary could do worse, so the metric would never fail.`,
    isMore
      ? 'Check that `requests` and `failures` are not swapped, and that both count the same requests'
      : 'Check that `failures` selects only failed requests, such as `code=~"5.."`',
    { allow: METRIC_ALLOWANCES.failing },
  );
};

const totalsOf = ({ requests, failures }: Extract<Sample, { kind: 'counters' }>): Tally => {
  // A source without a memory has one point of each, which counts since the pods began.
  const isSinceStart = [...requests, ...failures].every(({ points }) => points.length < 2);
  const total = (all: readonly Series[]): number =>
    all.reduce((sum, { points }) => sum + (isSinceStart ? (points[0]?.[1] ?? 0) : riseOf(points)), 0);
  return { requests: total(requests), failures: total(failures) };
};

export const riseOf = (points: Series['points']): number =>
  points.reduce((sum, [, value], index) => sum + Math.max(0, value - (points[index - 1]?.[1] ?? value)), 0);
