// Weighs one source against the others that count the same requests.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { areCountsComplete, getCountQuality } from '../../../base/model/metric.ts';
import { canAnswer, isDetectingHangs, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { buildFailure, buildVerdict, holdAtEndOfStep } from '../questions/answer.ts';
import { mayBeOnlyProbes } from '../questions/share/silence.ts';
import { findObviousFailure } from '../statistics/backstop.ts';
import { type Check, getStepProgress } from './check.ts';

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
 * Returns the verdict on counters that workers share. They are ignored if another source decides in their place.
 * Without one, they fail a canary that obviously fails, because each failure that they show did happen. They also fail
 * it if stable's counters are affected too, because the service then has no usable source.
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
  // Pre-flight rejects an old version with such counters too, if stable is old enough to show them.
  const isStableAffectedToo = metric.quality.stable !== 'complete';
  if (isStableAffectedToo && spec.onNoData !== 'ignore')
    return buildFailure('shared-counters', `${SHARED_COUNTERS}, and no other source counts the requests`);
  return ignored;
};

/** One of several workers gets fewer probes and scrapes than this in a minute. */
const MAX_PROBES_PER_WORKER_MINUTE = 30;

/** True if a canary pod's busiest counter is higher than probes can make it. Every request in it did happen. */
const hasCounterOutgrownProbes = ({ record }: Rollout, { busiestPoints = {} }: MetricState): boolean =>
  Object.entries(busiestPoints)
    .filter(([key]) => key.startsWith('canary|'))
    .flatMap(([, points]) => points)
    .some(([at, value]) => value > (MAX_PROBES_PER_WORKER_MINUTE * (at - record.startedAt)) / 60_000);

/** Once the counters are known to be shared, their counts by step are unusable, and only their height shows users. */
const doOwnCountersShowUsers = (rollout: Rollout, metric: MetricState): boolean => {
  const steps = isMetricInUse(rollout, metric.name) ? (metric.traffic?.countsByStep ?? []) : [];
  return steps.some((step) => !mayBeOnlyProbes(step)) || hasCounterOutgrownProbes(rollout, metric);
};

/** True if a complete count of responses has a success of the canary. Only a metric that counts them has `traffic`. */
const doesCompleteSourceShowUsers = ({ analysis: { metrics } }: Rollout): boolean =>
  metrics.some(
    (metric) => areCountsComplete(metric) && metric.traffic !== undefined && countCanarySuccesses(metric) > 0,
  );

/**
 * Counters that fall cannot be compared with the weight, so a canary that hangs would pass on its probes. If the team
 * asked for them, the last step ends only once they or another source show that the canary has served users.
 */
export const askWhetherFallingCountersShowUsers: Check = (rollout, spec, metric) => {
  const progress = getStepProgress(rollout);
  const isAskedFor = isDetectingHangs(spec) && spec.onNoData !== 'ignore';
  // These points are only kept once a counter has fallen without a restart.
  const hasCounterFallen = metric.busiestPoints !== undefined;
  if (!isAskedFor || !progress.isLastStep || !hasCounterFallen) return null;
  if (doesCompleteSourceShowUsers(rollout) || doOwnCountersShowUsers(rollout, metric)) return null;
  const explanation = `its counters fall without a restart, and none shows more than health probes. The canary may hang`;
  return holdAtEndOfStep(buildFailure('shared-counters', explanation), progress);
};
