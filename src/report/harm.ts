// Counts the user requests that failed on the canary.

import { lateCounter } from '../analysis/providers/planned-buckets.ts';
import { answeredAndDue } from '../analysis/unanswered.ts';
import { isClientError, isUnanswered } from '../promql/statuses.ts';
import { type Counts, REQUESTS, totalIn, totalOf } from '../rollout/model/readings.ts';
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import { formatCount } from '../util/format.ts';
import { type Inline, say, strong } from './inline.ts';

export interface Harm {
  readonly requests: number;
  readonly failures: number;
  /** True if some of the canary's requests were not counted, so the real numbers may be higher. */
  readonly isLowerBound: boolean;
  /**
   * The estimated requests that the canary never responded to, in addition to `requests`. Null if there is no sign of
   * any.
   */
  readonly unanswered: number | null;
}

const countClientErrors = (counts: Counts): number => totalIn(counts, isClientError);

/** 3xx and 4xx responses count as failures if they caused the rollback, but only those above stable's rate. */
const countFailedUserRequests = ({ reason }: Rollout, { name, total, counts }: MetricState): number => {
  if (counts === undefined || reason?.cause !== 'client-errors' || reason.metric !== name) return total.canary.failures;
  const stableRate = countClientErrors(counts.stable) / Math.max(1, totalOf(counts.stable, REQUESTS));
  const excess = countClientErrors(counts.canary) - stableRate * totalOf(counts.canary, REQUESTS);
  return total.canary.failures + Math.max(0, Math.round(excess));
};

/**
 * Estimates the requests that got no response. The counts end one scrape before the traffic does, so the remainder is
 * extrapolated at the same rate.
 */
const estimateUnansweredRequests = ({ reason, plan, steps }: Rollout, { traffic }: MetricState): number | null => {
  if (traffic === undefined || (reason?.cause !== 'unanswered' && reason?.cause !== 'no-users')) return null;
  const missingByStep = traffic.steps.map((stepTraffic) => {
    const { answered, due } = answeredAndDue({ ...traffic, steps: [stepTraffic] }, plan);
    const { verifiedAt = null, endedAt = null } = steps[stepTraffic.step] ?? {};
    const ms = verifiedAt === null || endedAt === null ? stepTraffic.ms : endedAt - verifiedAt;
    return (due - answered) * Math.max(1, ms / stepTraffic.ms);
  });
  return Math.max(0, Math.round(missingByStep.reduce((sum, count) => sum + count, 0)));
};

const areCanaryCountsIncomplete = (
  { plan, traffic, pods }: Rollout,
  { isPartial, scrapedUntil, counts }: MetricState,
): boolean =>
  lateCounter(plan) !== null ||
  isPartial === true ||
  (pods?.canary.restarts ?? 0) > 0 ||
  (scrapedUntil !== undefined && scrapedUntil < (traffic.wayBackDoneAt ?? 0)) ||
  // A router only counts a hanging request when its client gives up.
  totalIn(counts?.canary ?? {}, isUnanswered) > 0;

/**
 * Returns the canary's failed requests, from the counter metric with the most failures. Returns null if no metric
 * counts requests.
 */
export const harmOf = (rollout: Rollout): Harm | null => {
  if (rollout.traffic.firstAt === null) return { requests: 0, failures: 0, isLowerBound: false, unanswered: null };
  const harms = rollout.metrics
    .filter(({ name }) => rollout.plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted'))
    .map((metric): Harm => {
      const unanswered = estimateUnansweredRequests(rollout, metric);
      const isLowerBound = unanswered !== null || areCanaryCountsIncomplete(rollout, metric);
      return {
        requests: metric.total.canary.requests,
        failures: countFailedUserRequests(rollout, metric),
        isLowerBound,
        unanswered,
      };
    });
  return harms.toSorted((a, b) => b.failures - a.failures || b.requests - a.requests)[0] ?? null;
};

export const harmLine = (rollout: Rollout): Inline | null => {
  if (rollout.traffic.firstAt === null) return null;
  const harm = harmOf(rollout);
  if (harm === null) return say`The number of failed user requests is unknown, because no metric counts them.`;
  const [failures, requests] = [formatCount(harm.failures), formatCount(harm.requests)];
  if (harm.unanswered !== null) {
    const count = `${formatCount(harm.unanswered)} user requests`;
    return rollout.reason?.cause === 'no-users'
      ? say`${strong(say`The number of failed user requests is unknown`)}: none if no user reached the canary, about ${formatCount(harm.unanswered)} if it hangs.`
      : say`${strong(say`About ${count} got no response`)} from the canary. It served ${requests} others, of which ${failures} failed.`;
  }
  const failedText = `${harm.isLowerBound ? 'At least ' : ''}${failures} user ${harm.failures === 1 ? 'request' : 'requests'}`;
  return say`${strong(say`${failedText} failed`)} out of ${requests} sent to the canary.`;
};
