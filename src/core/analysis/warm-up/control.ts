// Decides whether a finding needs a control, and what the control has shown. A control is a fresh pod of the old
// version that takes the canary's place, at the same weight.

import type { MetricState } from '../../../base/model/metric.ts';
import type { LatencySpec } from '../../../base/model/metric-spec.ts';
import type { Control, Recheck } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { FIRST_REQUESTS } from '../../../base/model/warm-up.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { RELEVANT_SLOWDOWN } from '../comparison/slowdown.ts';
import type { EvidenceSpec } from '../comparison/verdict.ts';
import { canRecheck } from '../recheck/doubt.ts';
import { computeLatencyAllowance, findFailuresAtStart, getKnownWarmUp, measureWarmUp } from './allowance.ts';
import { listPodHistories, sumPeriods } from './pod-history.ts';
import { computeRelativeLatency, haveFastPodsSlowedDown, measureNewPods } from './trend.ts';

/** A warm-up can differ with the load, so a later step may have a second control. */
const MAX_CONTROLS = 2;

const listControls = ({ analysis: { rechecks = [] } }: Rollout, metric: string): readonly Control[] =>
  rechecks.flatMap(({ control, rollbackReason }) => (control && rollbackReason.metric === metric ? [control] : []));

/** Returns this metric's control if the canary's pods have replaced it, and none has been added since. */
const findControlBeforePods = (rollout: Rollout, { name, versionUnderTest }: MetricState): Control | null => {
  const control = listControls(rollout, name).at(-1);
  if (control === undefined || control.problem !== undefined || versionUnderTest !== 'canary') return null;
  return (rollout.observation?.canary?.ready ?? 0) <= control.pods ? control : null;
};

/**
 * True if the old version can take the canary's place. The canary Deployment must be the rollout's own, and its Service
 * must have the old version's ports. A running check would test the wrong version.
 */
const canRunControl = (rollout: Rollout, spec: EvidenceSpec): boolean => {
  const { target } = rollout.plan;
  const controls = listControls(rollout, spec.name);
  return (
    canRecheck(rollout) &&
    spec.provider === undefined &&
    !spec.dryRun &&
    getWorkloadKind(target).canarySource === 'created' &&
    (target.wholeRelease?.portChanges ?? []).length === 0 &&
    (rollout.checks.workflows ?? []).every(({ state }) => state === 'passed') &&
    controls.length < MAX_CONTROLS &&
    controls.every(({ problem }) => problem === undefined)
  );
};

/** What the latency of the newest pods means for a slowdown. */
export interface NewPodAssessment {
  /** True if a slowdown may only hold the weight for now. */
  readonly mayWarmUp: boolean;
  /** True if the pods were slow throughout, so that a slowdown counts at any evidence score. A control then checks it. */
  readonly areSlow: boolean;
  /** Set if the pods that followed a control are slow like the first ones. That is enough for a rollback. */
  readonly repeatedSlowdown?: { readonly factor: number; readonly requests: number };
}

/** The second pods' latency must be this many standard errors above the allowed one. It only confirms a finding. */
const MIN_STANDARD_ERRORS_TO_CONFIRM = 2.5;

const findRepeatedSlowdown = (rollout: Rollout, metric: MetricState, { canaryLevel }: Control) => {
  const periods = listPodHistories(metric).flat();
  const requests = sumPeriods(periods, 'requests');
  if (requests < FIRST_REQUESTS) return null;
  const warmUp = getKnownWarmUp(rollout);
  const allowed = 1 + periods.reduce((sum, period) => sum + computeLatencyAllowance(warmUp, period), 0) / requests;
  const factor = computeRelativeLatency(periods);
  // The standard deviation of latency within one route is assumed to be two thirds of its mean.
  const significantFactor = Math.exp((MIN_STANDARD_ERRORS_TO_CONFIRM * (2 / 3)) / Math.sqrt(requests));
  const minFactor = Math.max(
    allowed * significantFactor,
    allowed * RELEVANT_SLOWDOWN.factor,
    Math.sqrt(allowed * canaryLevel),
  );
  return factor >= minFactor ? { factor, requests } : null;
};

export const assessNewPods = (rollout: Rollout, spec: LatencySpec, metric: MetricState): NewPodAssessment => {
  const control = findControlBeforePods(rollout, metric);
  if (control !== null) {
    // With a `bound`, a higher mean alone does not count.
    const repeatedSlowdown = spec.bound === null ? findRepeatedSlowdown(rollout, metric, control) : null;
    return { mayWarmUp: false, areSlow: false, ...(repeatedSlowdown && { repeatedSlowdown }) };
  }
  const pods = measureNewPods(metric);
  // The updated stable runs the canary's image, so its new pods always get the whole time.
  if (pods === null || metric.versionUnderTest === 'stable') return { mayWarmUp: pods !== null, areSlow: false };
  if (haveFastPodsSlowedDown(metric)) return { mayWarmUp: false, areSlow: false };
  const hasControl = canRunControl(rollout, spec);
  const staysSlow = pods.trend === 'flat' && (hasControl || pods.factor >= RELEVANT_SLOWDOWN.gross);
  return { mayWarmUp: !staysSlow, areSlow: hasControl && pods.factor >= RELEVANT_SLOWDOWN.factor };
};

/** Returns the mean latency of the pods in a metric's history, as a multiple of stable's. */
const computeLatencyFactor = (metric: MetricState): number => {
  const periods = listPodHistories(metric).flat();
  return 1 + sumPeriods(periods, 'extraLatency') / Math.max(1, sumPeriods(periods, 'requests'));
};

const countRequestsOfNewestPod = (metric: MetricState): number => {
  const requests = listPodHistories(metric).map((periods) => sumPeriods(periods, 'requests'));
  return requests.length === 0 ? 0 : Math.min(...requests);
};

/** Returns the control for a metric's failed verdict, or null if a warm-up or a slow node cannot be its cause. */
export const planControl = (rollout: Rollout, spec: EvidenceSpec, metric: MetricState): Control | null => {
  const { cause } = metric.verdict;
  if (cause !== undefined && cause !== 'per-route') return null;
  if (!canRunControl(rollout, spec) || findControlBeforePods(rollout, metric) !== null) return null;
  if (spec.kind === 'latency' && haveFastPodsSlowedDown(metric)) return null;
  const canaryLevel = spec.kind === 'latency' ? computeLatencyFactor(metric) : findFailuresAtStart(metric);
  if (canaryLevel === null) return null;
  const requests = Math.round(countRequestsOfNewestPod(metric));
  return {
    pods: Math.max(1, rollout.observation?.canary?.replicas ?? 1),
    weight: rollout.traffic.desired.canary,
    requests: spec.kind === 'latency' ? Math.max(2 * FIRST_REQUESTS, requests) : Math.min(FIRST_REQUESTS, requests),
    canaryLevel,
  };
};

/** True if the control has enough of the canary's symptom that the two are not clearly different. */
const hasSameSymptom = (spec: EvidenceSpec, { canaryLevel }: Control, level: number): boolean =>
  spec.kind === 'latency'
    ? level >= Math.min(RELEVANT_SLOWDOWN.factor, 1 + Math.abs(canaryLevel - 1) / 2)
    : level >= canaryLevel / 2;

/**
 * True once the control has served as many requests as the canary's pods had. A slow control needs two scrapes, to show
 * how its latency falls. One that is as fast as stable ends early.
 */
export const hasControlEnoughRequests = (spec: EvidenceSpec, metric: MetricState, control: Control): boolean => {
  const pods = listPodHistories(metric);
  const requests = pods.length < control.pods ? 0 : countRequestsOfNewestPod(metric);
  if (spec.kind === 'counted') return requests >= Math.max(1, control.requests);
  if (!hasSameSymptom(spec, control, computeLatencyFactor(metric)))
    return requests >= Math.min(control.requests, 4 * FIRST_REQUESTS);
  return requests >= control.requests && pods.every((periods) => periods.length > 1);
};

/** Returns a recheck with the result of its control, whose requests are in the metric's history. */
export const withControlResult = (
  spec: EvidenceSpec,
  metric: MetricState,
  recheck: Recheck,
  control: Control,
): Recheck => {
  const warmUp = measureWarmUp(spec, metric);
  if (warmUp === null)
    return { ...recheck, outcome: 'no-data', control: { ...control, problem: 'none of its requests was counted' } };
  const requests = Math.round(sumPeriods(listPodHistories(metric).flat(), 'requests'));
  const level = spec.kind === 'latency' ? computeLatencyFactor(metric) : warmUp.failures;
  const measured = { ...control, measured: { level, requests } };
  return hasSameSymptom(spec, control, level)
    ? { ...recheck, outcome: 'continued', control: { ...measured, warmUp } }
    : { ...recheck, outcome: 'stopped', control: measured };
};
