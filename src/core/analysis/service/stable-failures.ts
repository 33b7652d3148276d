import type { ReportFinding } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import { formatCount, formatRate } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';

/**
 * Stable needs this many requests before a very high error rate is blamed on the metric's selectors. With fewer, a
 * short incident would look like a wrong selector.
 */
const MIN_REQUESTS_FOR_CHECK = 50;
const NEARLY_ALL_RATIO = 0.9;

/**
 * Reports a metric under which nearly all of stable's requests count as failed. Its `failures` selector then selects
 * successes, or is swapped with `requests`. A canary that fails every request would look no worse than stable.
 * `history` covers stable's last minutes, and is null if unavailable.
 */
export const checkStableFailures = (where: string, history: Sample | null, report: ReportFinding): void => {
  if (history?.kind !== 'counters') return;
  const { requests, failures } = sumCounterSample(history);
  if (Math.max(requests, failures) < MIN_REQUESTS_FOR_CHECK || failures < NEARLY_ALL_RATIO * requests) return;
  // The counts are taken as equal while either is nearly all of the other.
  const hasMoreFailuresThanRequests = failures > requests / NEARLY_ALL_RATIO;
  const numbers = hasMoreFailuresThanRequests
    ? `more failures (${formatCount(failures)}) than requests (${formatCount(requests)})`
    : `an error rate of ${formatRate(failures, requests)}`;
  report('counter-all-failures', {
    where,
    message: `With these selectors, stable has ${numbers}. No canary could do worse, so the metric would never fail.`,
    advice: hasMoreFailuresThanRequests
      ? 'Check that `requests` and `failures` are not swapped, and that both count the same requests'
      : 'Check that `failures` selects only failed requests, such as `code=~"5.."`',
    allow: METRIC_ALLOWANCES.failing,
  });
};

const sumCounterSample = ({ requests, failures }: Extract<Sample, { kind: 'counters' }>): RequestCounts => {
  // A source without history returns one point per series, which holds the count since the pod started.
  const isSinceStart = [...requests, ...failures].every(({ points }) => points.length < 2);
  const sumSeries = (seriesList: readonly Series[]): number =>
    sumBy(seriesList, ({ points }) => (isSinceStart ? (points[0]?.[1] ?? 0) : sumCounterIncreases(points)));
  return { requests: sumSeries(requests), failures: sumSeries(failures) };
};

/** Sums a counter's rises between consecutive points. A reset adds nothing, so 5, 8, 2, 6 gives 7. */
export const sumCounterIncreases = (points: Series['points']): number =>
  points.reduce((sum, [, value], index) => sum + Math.max(0, value - (points[index - 1]?.[1] ?? value)), 0);
