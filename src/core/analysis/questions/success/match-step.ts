import type { RequestCounts } from '../../../../base/model/evidence.ts';
import type { MetricState } from '../../../../base/model/metric.ts';
import type { PlannedMetric } from '../../../../base/model/planned-metric.ts';
import { computeFailureRatio } from '../../statistics/evidence.ts';
import { buildVerdict } from '../answer.ts';
import { formatFailureRates } from '../verdict-text.ts';

/**
 * An A/B test's cohort is analysed in batches of this many requests, so that an hour of successes cannot hide failures
 * in the last minute. Even at a normal error rate of 20%, half of a batch fails by chance only twice in a million.
 */
const REQUESTS_PER_BATCH = 50;

const areMostMatchedUsersFailing = (cohort: RequestCounts, others: RequestCounts): boolean =>
  cohort.failures >= REQUESTS_PER_BATCH / 2 &&
  computeFailureRatio(cohort) >= 0.5 &&
  computeFailureRatio(others) < computeFailureRatio(cohort) / 2;

const NOT_ANALYSED_TEXT = 'not analysed, because a cohort is not a random sample of users';

/**
 * Analyses a metric while the canary serves an A/B test's cohort. A cohort behaves differently from other users
 * whatever the version, so an error metric fails only if most of the cohort's requests fail. Any other verdict is
 * `ignored`, and a full batch that has not failed it is emptied for the next one.
 */
export const analyseMatchStep = (spec: PlannedMetric | undefined, metric: MetricState): MetricState => {
  // An error metric has one sequential test. It does not run in this step, so its `pending` counts collect the batch.
  const { canary = null, stable = null } = metric.streams[0]?.pending ?? {};
  const ignored = { ...metric, verdict: buildVerdict('ignored', NOT_ANALYSED_TEXT) };
  if (spec?.kind !== 'counted' || canary === null || stable === null) return ignored;
  if (areMostMatchedUsersFailing(canary, stable)) {
    const rates = formatFailureRates({ canary, stable });
    const explanation = `${rates} in the latest requests. The canary fails for most of the cohort`;
    return { ...metric, verdict: buildVerdict('failed', explanation) };
  }
  if (canary.requests < REQUESTS_PER_BATCH) return ignored;
  const withEmptyBatch = metric.streams.map((stream) => ({ ...stream, pending: { stable: null, canary: null } }));
  return { ...ignored, streams: withEmptyBatch };
};
