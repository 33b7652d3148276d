// How many users a canary failed.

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
  /** Some of the canary's requests are in no counter. */
  readonly isLowerBound: boolean;
  /** An estimate of those that it never answered, beside `requests`; null: nothing suggests any. */
  readonly unanswered: number | null;
}

const clientErrorsIn = (counts: Counts): number => totalIn(counts, isClientError);

/** 3xx and 4xx are failures where they caused the rollback, as far as they exceed stable's rate. */
const failuresOf = ({ reason }: Rollout, { name, total, counts }: MetricState): number => {
  if (counts === undefined || reason?.cause !== 'client-errors' || reason.metric !== name) return total.canary.failures;
  const usual = clientErrorsIn(counts.stable) / Math.max(1, totalOf(counts.stable, REQUESTS));
  const excess = clientErrorsIn(counts.canary) - usual * totalOf(counts.canary, REQUESTS);
  return total.canary.failures + Math.max(0, Math.round(excess));
};

/** The counts end a scrape before the traffic does: the rest is missing at the same rate. */
const unansweredOf = ({ reason, plan, steps }: Rollout, { traffic }: MetricState): number | null => {
  if (traffic === undefined || (reason?.cause !== 'unanswered' && reason?.cause !== 'no-users')) return null;
  const missing = traffic.steps.map((counted) => {
    const { answered, due } = answeredAndDue({ ...traffic, steps: [counted] }, plan);
    const { verifiedAt = null, endedAt = null } = steps[counted.step] ?? {};
    const ms = verifiedAt === null || endedAt === null ? counted.ms : endedAt - verifiedAt;
    return (due - answered) * Math.max(1, ms / counted.ms);
  });
  return Math.max(0, Math.round(missing.reduce((sum, one) => sum + one, 0)));
};

const isIncomplete = ({ plan, traffic, pods }: Rollout, { isPartial, scrapedUntil, counts }: MetricState): boolean =>
  lateCounter(plan) !== null ||
  isPartial === true ||
  (pods?.canary.restarts ?? 0) > 0 ||
  (scrapedUntil !== undefined && scrapedUntil < (traffic.wayBackDoneAt ?? 0)) ||
  // A router counts a request that hangs only when its client gives up.
  totalIn(counts?.canary ?? {}, isUnanswered) > 0;

/** By the counted metric that saw most failures; null: no metric counts requests. */
export const harmOf = (rollout: Rollout): Harm | null => {
  if (rollout.traffic.firstAt === null) return { requests: 0, failures: 0, isLowerBound: false, unanswered: null };
  const harms = rollout.metrics
    .filter(({ name }) => rollout.plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted'))
    .map((metric): Harm => {
      const unanswered = unansweredOf(rollout, metric);
      const isLowerBound = unanswered !== null || isIncomplete(rollout, metric);
      return {
        requests: metric.total.canary.requests,
        failures: failuresOf(rollout, metric),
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
  const failed = `${harm.isLowerBound ? 'At least ' : ''}${failures} user ${harm.failures === 1 ? 'request' : 'requests'}`;
  return say`${strong(say`${failed} failed`)} out of ${requests} sent to the canary.`;
};
