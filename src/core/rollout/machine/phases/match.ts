import { describeHeaderRouting } from '../../../../base/model/header-routing.ts';
import { isCountingMatchStep } from '../../../../base/model/matched-users.ts';
import { getMetricLabel } from '../../../../base/model/metric-label.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { toTrafficSplit } from '../../../../base/model/traffic.ts';
import { withWarnings } from '../../../../base/model/update-rollout.ts';
import { defineStage, type StageDefinition } from './stage-definition.ts';
import { describeWeightWait } from './waits.ts';

/**
 * The scrapes to wait for after the route rule for the `match` input was removed. Two are needed, because the first may
 * still include requests that were in flight at the removal.
 */
const MIN_SCRAPES_AFTER_MATCH = 2;

/**
 * Describes the wait for a metric to report the last requests that `match` selected, or returns null. Without this
 * wait, requests that are reported late would be analysed as traffic of the first weight.
 */
const describeWaitForMatchStepMetrics = ({ plan, analysis }: Rollout): string | null => {
  const laggingMetric = analysis.metrics.find(
    ({ name, total, shareScrapes, pendingShare, noDataSince }) =>
      total.canary.requests > 0 &&
      shareScrapes + pendingShare.scrapes < MIN_SCRAPES_AFTER_MATCH &&
      // A metric without data is not awaited here, because the next step waits for it.
      noDataSince === null &&
      plan.metrics.some((spec) => spec.name === name && spec.kind !== 'measured' && !spec.dryRun),
  );
  return laggingMetric === undefined
    ? null
    : `${getMetricLabel(plan.metrics, laggingMetric.name)} to report the last requests of the cohort`;
};

/**
 * The stage between the `match` step and the first weight. It removes the route rule for `match`, so that the canary
 * has no traffic.
 */
export const endMatchStage: StageDefinition = defineStage('end-cohort', 'weight-not-confirmed', {
  shouldRun: (rollout) => isCountingMatchStep(rollout) && rollout.step === rollout.record.steps.length,
  desiredTraffic: () => toTrafficSplit(0),
  intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
  waitingFor: (rollout, now) => {
    const isWithinNoDataTimeout = now - (rollout.stage.verifiedAt ?? now) < rollout.plan.timings.noDataTimeoutMs;
    return (
      describeWeightWait(rollout, now) ?? (isWithinNoDataTimeout ? describeWaitForMatchStepMetrics(rollout) : null)
    );
  },
  deadlineMs: ({ timings }) => timings.verifyTimeoutMs + timings.noDataTimeoutMs,
});

/**
 * Warns if the canary got no request that `match` selects. Otherwise a header that is misspelt, or dropped by an
 * upstream proxy, would look like a successful test.
 */
export const withUnusedMatchWarning = (rollout: Rollout): Rollout => {
  const { plan, analysis, stage } = rollout;
  const countedMetrics = analysis.metrics.filter(({ streams }) => streams.length > 0);
  const hadNoRequests = countedMetrics.length > 0 && countedMetrics.every(({ total }) => total.canary.requests === 0);
  if (stage.name !== 'end-cohort' || !hadNoRequests || plan.target.preview === undefined) return rollout;
  const text = `The canary received no request with ${describeHeaderRouting(plan.target.preview.headerRouting)}, so the \`match\` step tested nothing. Check that requests reach the router with a matching value`;
  return withWarnings(rollout, text);
};
