// Weighs one source against the others that count the same requests.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { getCountQuality } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { canAnswer, isDetectingHangs } from '../../../base/model/planned-metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { buildFailure, buildVerdict } from '../questions/answer.ts';
import { findObviousFailure } from '../statistics/backstop.ts';

const countCanarySuccesses = ({ total: { canary } }: MetricState): number => canary.requests - canary.failures;

/** Two sources are read at different moments, so either may be this far ahead. */
const MAX_LEAD = { factor: 1.1, requests: 3 } as const;

/**
 * True if another source has counted clearly more of the canary's successes. This one then misses requests, and its low
 * count is no shortfall. Only a router can outcount a metric that the team asked for, because it counts no probes.
 */
export const isOutcounted = ({ plan, analysis }: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  const maxSuccesses = MAX_LEAD.factor * countCanarySuccesses(metric) + MAX_LEAD.requests;
  const witnesses = plan.metrics.filter(
    (other) =>
      other.kind === 'counted' &&
      other.source !== spec.source &&
      isDetectingHangs(other) &&
      (other.source === 'router' || spec.origin === 'added'),
  );
  return analysis.metrics.some(
    (other) =>
      witnesses.some(({ name }) => name === other.name) &&
      getCountQuality(other) !== 'unusable' &&
      countCanarySuccesses(other) > maxSuccesses,
  );
};

const SHARED_COUNTERS = 'several worker processes share its counters';

/**
 * Returns the verdict on counters that workers share. Another source decides in their place. Without one, they can
 * still stop a canary that obviously fails, because each failure that they show did happen.
 */
export const judgeSharedCounters = (rollout: Rollout, metric: MetricState): MetricVerdict => {
  const { metrics } = rollout.plan;
  const spec = metrics.find(({ name }) => name === metric.name);
  const hasOtherSource = metrics.some(
    (other) =>
      other.work === spec?.work && canAnswer(other, 'success') && !other.dryRun && isMetricInUse(rollout, other.name),
  );
  const ignored = buildVerdict('ignored', `not analysed, because ${SHARED_COUNTERS}`);
  if (spec?.kind !== 'counted' || hasOtherSource || metric.versionUnderTest !== 'canary') return ignored;

  if (metric.streams.some(({ evidence }) => findObviousFailure(evidence, spec.floor) !== null))
    return buildVerdict(
      'failed',
      `the canary fails far more requests than stable. The rate is unknown, because ${SHARED_COUNTERS}`,
    );
  // Pre-flight rejects this too, if stable is old enough to show it.
  if (metric.quality.stable !== 'complete' && spec.onNoData !== 'ignore')
    return buildFailure('shared-counters', `${SHARED_COUNTERS}, and no other source counts the requests`);
  return ignored;
};
