import { isCountingMatchedUserTraffic } from '../../../../base/model/cohort.ts';
import { describeRoutingHeaderOrCookie } from '../../../../base/model/cohort-text.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { buildTrafficSplitFromWeight } from '../../../../base/model/traffic.ts';
import { defineStage, describeWeightVerificationWait, type StageDefinition } from './stage-definition.ts';

/**
 * The scrapes to wait for after the route rule for the `match` input was removed. Two are needed, because the first may
 * still include requests that were in flight at the removal.
 */
const MIN_SCRAPES_AFTER_COHORT = 2;

/**
 * Describes the wait for a metric to report the last requests that `match` selected, or returns null. Without this
 * wait, requests that are reported late would be analysed as traffic of the first weight.
 */
const describeWaitForMatchStepMetrics = ({ plan, metrics }: Rollout): string | null => {
  const laggingMetric = metrics.find(
    ({ name, total, shareScrapes, unshared, noDataSince }) =>
      total.canary.requests > 0 &&
      shareScrapes + unshared.scrapes < MIN_SCRAPES_AFTER_COHORT &&
      // A metric without data is not awaited here, because the next step waits for it.
      noDataSince === null &&
      plan.metrics.some((spec) => spec.name === name && spec.kind !== 'measured' && !spec.dryRun),
  );
  return laggingMetric === undefined ? null : `${laggingMetric.name} to report the last requests of the cohort`;
};

/**
 * The stage between the `match` step and the first weight. It removes the route rule for `match`, so that the canary
 * has no traffic.
 */
export const endCohortStage: StageDefinition = defineStage('end-cohort', 'weight-not-confirmed', {
  applies: (rollout) => isCountingMatchedUserTraffic(rollout) && rollout.step === rollout.steps.length,
  desiredTraffic: () => buildTrafficSplitFromWeight(0),
  intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
  waitingFor: (rollout, now) => {
    const isWithinNoDataTimeout = now - (rollout.stage.verifiedAt ?? now) < rollout.plan.timings.noDataMs;
    return (
      describeWeightVerificationWait(rollout, now) ??
      (isWithinNoDataTimeout ? describeWaitForMatchStepMetrics(rollout) : null)
    );
  },
  deadlineMs: ({ timings }) => timings.verifyMs + timings.noDataMs,
});

/**
 * Warns if the canary got no request that `match` selects. Otherwise a header that is misspelt, or dropped by an
 * upstream proxy, would look like a successful test.
 */
export const withUnusedCohortWarning = (rollout: Rollout): Rollout => {
  const { plan, metrics, stage, warnings } = rollout;
  const countedMetrics = metrics.filter(({ streams }) => streams.length > 0);
  const hadNoRequests = countedMetrics.length > 0 && countedMetrics.every(({ total }) => total.canary.requests === 0);
  if (stage.name !== 'end-cohort' || !hadNoRequests || plan.target.preview === undefined) return rollout;
  const text = `The canary received no request with ${describeRoutingHeaderOrCookie(plan.target.preview.cohort)}, so the \`match\` step tested nothing. Check that requests reach the router with a matching value`;
  return { ...rollout, warnings: [...warnings, text] };
};
