// `route: selector` exposes all users to the canary at once. Missing data therefore blocks the switch, and after the
// switch it fails the rollout without a long wait.

import type { MetricState } from '../../../base/model/metric.ts';
import { withMetricTitle } from '../../../base/model/metric-label.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout, Wait } from '../../../base/model/rollout.ts';
import { formatCount, formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { isBaselineStep, usesStableBaseline } from '../../analysis/verdicts.ts';

/**
 * Returns the metrics that compare the canary with stable's requests from before the selector switch. Dry-run metrics
 * and metrics that ignore missing data are left out.
 */
const listMetricsNeedingBaseline = (rollout: Rollout): readonly MetricState[] => {
  if (rollout.plan.analysis.mode === 'dry-run') return [];
  return rollout.plan.metrics
    .filter((spec) => usesStableBaseline(rollout, spec) && !spec.dryRun && spec.onNoData !== 'ignore')
    .flatMap((spec) =>
      rollout.analysis.metrics.filter(({ name, streams }) => name === spec.name && streams.length > 0),
    );
};

type EvidenceWait = Extract<Wait, { kind: 'evidence' }>;

/**
 * Returns a wait for each metric that has counted too few stable requests to serve as the baseline for a selector
 * switch.
 */
export const listWaitsForStableBaseline = (rollout: Rollout): readonly EvidenceWait[] => {
  if (!isBaselineStep(rollout)) return [];
  const { minRequests } = rollout.plan.analysis;
  const waits: EvidenceWait[] = [];
  for (const { name, streams, noDataReason } of listMetricsNeedingBaseline(rollout)) {
    const stableRequests = streams[0]?.total.stable.requests ?? 0;
    const isQuery = rollout.plan.metrics.some((spec) => spec.name === name && spec.origin === 'query');
    if (isQuery || stableRequests >= minRequests) continue;
    const shortfallText = `stable had ${formatCount(stableRequests)} of the ${formatCount(minRequests)} requests that the baseline needs`;
    waits.push({
      kind: 'evidence',
      metric: name,
      why: withMetricTitle(rollout.plan.metrics, name, noDataReason ?? shortfallText),
    });
  }
  return waits;
};

/** New pods may take this long to be discovered and scraped twice, so the canary does not count as idle any earlier. */
const MIN_IDLE_PERIOD_MS: Ms = 60_000;
const MIN_EXPECTED_REQUESTS = 100;
/**
 * After a selector switch, a canary with at most this fraction of the expected requests counts as serving no users. Its
 * few requests may be health probes.
 */
const MAX_STRAY_REQUEST_RATIO = 0.03;

/**
 * Returns a failure if the canary has served almost no requests since the selector switch. A canary that hangs counts
 * no requests, and would otherwise keep all users for `keep-stable` plus `no-data-timeout`.
 */
export const checkCanaryIdleAfterSwitch = (rollout: Rollout): Reason | null => {
  const { plan, record, stage } = rollout;
  const [baselineStep] = record.steps;
  if (baselineStep?.weight !== 0 || baselineStep.endedAt === null || stage.verifiedAt === null) return null;
  for (const { name, streams, step, sampledAt } of listMetricsNeedingBaseline(rollout)) {
    // Metrics from a provider with time buckets are skipped. It reports minutes late, so a busy canary would look idle.
    if (plan.metrics.some((spec) => spec.name === name && spec.provider !== undefined)) continue;
    const elapsedMs = (sampledAt ?? 0) - stage.verifiedAt;
    const expectedRequests =
      ((streams[0]?.total.stable.requests ?? 0) * elapsedMs) / (baselineStep.endedAt - baselineStep.startedAt);
    const isDue =
      elapsedMs >= Math.max(MIN_IDLE_PERIOD_MS, plan.timings.minWindowMs) && expectedRequests >= MIN_EXPECTED_REQUESTS;
    if (!isDue || step.canary.requests > MAX_STRAY_REQUEST_RATIO * expectedRequests) continue;
    const state = `The canary served ${formatCount(step.canary.requests)} requests in the ${formatDuration(elapsedMs)} after the switch, although about ${formatCount(expectedRequests)} were expected`;
    const text = `${withMetricTitle(plan.metrics, name, state)}. Either it hangs, is not scraped, or keep-alive connections stay on stable`;
    return { code: 'metric-no-data', metric: name, text, cause: 'no-users' };
  }
  return null;
};
