// Runs a control. A finding that fresh pods or their node may have caused is not the new version's fault yet. So fresh
// pods of the old version take the canary's place, and show what a warm-up costs. New canary pods then repeat the step,
// and avoid the node of the first ones.

import { isSameImageId } from '../../../base/kube/image-id.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Reason } from '../../../base/model/reason.ts';
import { type Control, findRunningControl, type Recheck } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { updateMetrics, updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { formatCount, formatRate } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  CONTROL_TESTS,
  computeUnexplainedSlowdown,
  countTrickleSuccesses,
  findFailingControl,
  findFailuresAtStart,
  findHangingControl,
  findStalledControl,
  isSlownessUnlikeControl,
  MIN_TRICKLE_SUCCESSES,
  measureRepairedShares,
  planControl,
  RELEVANT_SLOWDOWN,
  recordCanaryWarmUp,
} from '../../analysis/control.ts';
import { withoutEvidence, withReplacedPods } from '../../analysis/samples.ts';
import { type AfterControl, describeControlResult, describeFinishedControl } from './describe-control.ts';
import { type ControlledMetric, findControlledMetric } from './phases/control.ts';
import { findFreshObservation } from './phases/waits.ts';
import { findDoubtToRecheck, restoreWeight, startRecheck } from './recheck.ts';
import { enterStageByName } from './stage.ts';
import { dropCancellableEffects, isStableUnableToTakeTraffic, rollBackOrHalt } from './transitions.ts';

const startControlIfNeeded = (rollout: Rollout, reason: Reason, now: Ms): Rollout | null => {
  const spec = rollout.plan.metrics.find(({ name }) => name === reason.metric);
  const metric = rollout.analysis.metrics.find(({ name }) => name === reason.metric);
  if (spec === undefined || spec.kind === 'measured' || metric?.verdict.kind !== 'failed') return null;
  const control = planControl(rollout, spec, metric);
  if (control === null || isStableUnableToTakeTraffic(rollout, rollout.observation)) return null;
  const signal = spec.kind === 'latency' ? 'slowness' : 'errors';
  const doubt = metric.verdict.recheckCause ?? {
    signal,
    countKind: '',
    route: null,
    degradedLevel: 0,
    healthyLevel: 0,
  };
  // The node is read before the drain, which deletes the pods with `route: replicas`.
  const node = rollout.observation?.canary?.nodeName;
  return startRecheck(rollout, { doubt, rollbackReason: reason, control: { ...control, ...(node && { node }) } }, now);
};

/** Starts a control or a recheck if a failure may have another cause than the new version. Otherwise returns null. */
export const startControlOrRecheck = (rollout: Rollout, reason: Reason, now: Ms): Rollout | null => {
  const controlled = startControlIfNeeded(rollout, reason, now);
  const doubt = findDoubtToRecheck(rollout, reason);
  if (controlled !== null || doubt === null) return controlled;
  return startRecheck(rollout, { doubt, rollbackReason: withControlResultInReason(rollout, reason) }, now);
};

const withLastRecheck = (rollout: Rollout, recheck: Recheck): Rollout =>
  updateRollout(rollout, { analysis: { rechecks: (rollout.analysis.rechecks ?? []).with(-1, recheck) } });

const updateControl = (rollout: Rollout, change: Partial<Control>): Rollout => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  if (recheck?.control === undefined) return rollout;
  return withLastRecheck(rollout, { ...recheck, control: { ...recheck.control, ...change } });
};

/** Gives up a control that cannot be measured. The canary gets its place back, and is analysed without a control. */
export const abandonControl = (rollout: Rollout, problem: string, now: Ms): Rollout => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  if (recheck?.control === undefined) return rollout;
  const abandoned = withLastRecheck(rollout, {
    ...recheck,
    outcome: 'no-data',
    control: { ...recheck.control, problem },
  });
  return enterStageByName(dropCancellableEffects(abandoned), 'control-drain', now);
};

/** Says how the control fails its users, or returns null if a warm-up explains what it does. */
const describeHarmfulControl = (rollout: Rollout): string | null => {
  const { plan, analysis } = rollout;
  const running = findControlledMetric(rollout);
  if (running === null) return null;
  const errorMetrics = analysis.metrics.filter(({ name }) =>
    plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted'),
  );
  const failing = findFailingControl(running.control, errorMetrics);
  if (failing !== null) return `that pod failed ${formatRate(failing.failures, failing.requests)} of its user requests`;
  const slowdown = findStalledControl(analysis.metrics);
  if (slowdown !== null) return `that pod had ${Math.round(slowdown)}x stable's latency after its first requests`;
  const hanging = findHangingControl(rollout, running.control, running.metric);
  if (hanging === null) return null;
  return `that pod may hang, because its metrics show ${formatCount(hanging.counted)} of about ${formatCount(hanging.expected)} expected requests`;
};

/** Returns what keeps the control from being measured, if this failure is the control's and not the release's. */
export const findControlProblem = (rollout: Rollout, failure: Reason | null): string | null => {
  const { stage, analysis } = rollout;
  if (stage.name !== 'control-start' && stage.name !== 'control') return null;
  if (failure !== null) return ['canary-not-ready', 'refused-by-cluster'].includes(failure.code) ? failure.text : null;
  const harm = stage.name === 'control' ? describeHarmfulControl(rollout) : null;
  if (harm !== null) return `${harm}. A restart of stable may fail too`;
  const { canary, stable } = findFreshObservation(rollout) ?? {};
  const isAmong = (ids: readonly string[] = []): boolean =>
    canary?.imageIds.some((id) => ids.some((other) => isSameImageId(id, other))) === true;
  const hasNewImage = canary?.isControl && canary.rolledOut && isAmong(analysis.imageDigests?.imageIds);
  return hasNewImage && !isAmong(stable?.imageIds) ? "stable's image tag now points to the new version" : null;
};

/** Adds what the last control showed to the reason of a rollback for the same metric. */
export const withControlResultInReason = ({ analysis }: Rollout, reason: Reason): Reason => {
  const { control, rollbackReason } = analysis.rechecks?.findLast((recheck) => recheck.control !== undefined) ?? {};
  const isSameFinding = rollbackReason?.metric === reason.metric && rollbackReason?.cause === reason.cause;
  const result = control !== undefined && isSameFinding ? describeControlResult(control) : null;
  if (result === null || reason.code !== rollbackReason?.code) return reason;
  const hint = control?.symptom === 'slowness' ? '. If only the new version has to warm up, set `ignore-first`' : '';
  return { ...reason, text: `${reason.text}. ${result}${hint}` };
};

const deployControl = (rollout: Rollout, { control, metric }: ControlledMetric, now: Ms): Rollout => {
  const deployed = updateControl(rollout, {
    deployedAt: now,
    ...(control.symptom === 'slowness' && recordCanaryWarmUp(metric)),
  });
  return enterStageByName(deployed, 'control-start', now);
};

/**
 * Failures that a warm-up explains no longer count, and neither does a finding whose control was interrupted. Slowness
 * keeps its score, but must show again in the new pods.
 */
const withEvidenceForNewPods = ({ symptom, warmUp, wasInterrupted }: Control, metric: MetricState): MetricState => {
  if (wasInterrupted || (symptom === 'first-failures' && warmUp !== undefined))
    return { ...withoutEvidence(metric), failuresByPod: {}, traffic: metric.traffic };
  if (symptom !== 'slowness' || metric.latencyProfiles === undefined) return metric;
  return {
    ...metric,
    latencyProfiles: { ...metric.latencyProfiles, decayedCounts: {}, allCounts: {}, settledCounts: {} },
  };
};

/** Records the control's result when it loses its weight. */
const measureControl = (rollout: Rollout, running: ControlledMetric, now: Ms): Rollout => {
  const { recheck, control } = running;
  const reading = CONTROL_TESTS[control.symptom].measureControl(rollout, running);
  if (reading === null) return abandonControl(rollout, 'too few of its requests were counted', now);
  const { measured, explanation } = reading;
  const result = { ...control, measured, ...explanation };
  const isExplained =
    explanation !== undefined &&
    computeUnexplainedSlowdown(result) < RELEVANT_SLOWDOWN.factor &&
    !isSlownessUnlikeControl(result);
  const finished = withLastRecheck(rollout, {
    ...recheck,
    outcome: isExplained ? 'continued' : 'stopped',
    control: result,
  });
  return enterStageByName(finished, 'control-drain', now);
};

const hasDoubt = ({ doubt }: Recheck): boolean => doubt.degradedLevel > 0;

/** What follows a control. Users meet the new version again only if the step is repeated. */
const chooseStepAfterControl = (rollout: Rollout, { recheck, control, metric }: ControlledMetric): AfterControl => {
  if (control.wasInterrupted) return 'repeat';
  const confirm = hasDoubt(recheck) ? 'recheck' : 'roll-back';
  switch (control.symptom) {
    case 'first-failures':
      return recheck.outcome === 'continued' ? 'repeat' : confirm;
    case 'slowness': {
      // A second pod shows whether the node was slow. No node is this slow, but a repaired route may be.
      const isGross = control.measured !== undefined && computeUnexplainedSlowdown(control) >= RELEVANT_SLOWDOWN.gross;
      return (isGross || isSlownessUnlikeControl(control)) && measureRepairedShares(rollout).size === 0
        ? confirm
        : 'repeat';
    }
    case 'silence':
      return recheck.outcome === 'stopped' ? 'roll-back' : 'repeat';
    case 'missing-responses':
      if (recheck.outcome === 'stopped') return 'roll-back';
      // There was evidence that the missing requests hang, and they may do so on any fresh pod.
      return metric.verdict.evidenceScore === null ? 'repeat' : confirm;
  }
};

/** Decides, once the canary has lost its weight, whether the old version must still start. */
const startOrSkipControl = (rollout: Rollout, running: ControlledMetric, now: Ms): Rollout => {
  const { recheck, control, spec, metric } = running;
  // A slow router may have delivered the trickle after all.
  if (
    control.symptom === 'silence' &&
    countTrickleSuccesses(rollout, spec, metric, 0).successes >= MIN_TRICKLE_SUCCESSES
  )
    return restoreWeight(
      withLastRecheck(rollout, { ...recheck, outcome: 'continued', control: { ...control, endedAt: now } }),
      now,
    );
  // The last scrape may show that the failures went on after the pods' first requests.
  const haveFailuresGoneOn = metric.podHistory !== undefined && findFailuresAtStart(metric) === null;
  if (control.symptom !== 'first-failures' || !haveFailuresGoneOn) return deployControl(rollout, running, now);
  const { control: _, ...withoutControl } = recheck;
  return hasDoubt(recheck)
    ? enterStageByName(withLastRecheck(rollout, withoutControl), 'recheck', now)
    : rollBackOrHalt(withLastRecheck(rollout, { ...recheck, outcome: 'stopped' }), recheck.rollbackReason, now);
};

/** Goes on once the canary Deployment runs the new version again. */
const endControl = (rollout: Rollout, running: ControlledMetric, now: Ms): Rollout => {
  const { recheck, control, metric } = running;
  const restart = (each: MetricState): MetricState =>
    withReplacedPods(each === metric ? withEvidenceForNewPods(control, each) : each);
  const ended = updateControl(rollout, { endedAt: now });
  // If the old version never started, the canary still has its pods and their history.
  const restarted = control.servedSince === undefined ? ended : updateMetrics(ended, 'all', restart);
  if (chooseStepAfterControl(rollout, running) === 'repeat') return restoreWeight(restarted, now);
  const rollbackReason = withControlResultInReason(rollout, recheck.rollbackReason);
  return startRecheck(restarted, { doubt: recheck.doubt, rollbackReason }, now);
};

/** Moves a control on from a stage that has ended. */
export const advanceControl = (rollout: Rollout, now: Ms): Rollout => {
  const running = findControlledMetric(rollout);
  if (running === null) return restoreWeight(rollout, now);
  const { recheck, control } = running;
  if (rollout.stage.name === 'control-start')
    return enterStageByName(
      updateMetrics(updateControl(rollout, { servedSince: now }), 'all', withReplacedPods),
      'control',
      now,
    );
  if (rollout.stage.name === 'control') return measureControl(rollout, running, now);
  if (rollout.stage.name === 'control-end') return endControl(rollout, running, now);
  if (control.deployedAt === undefined) return startOrSkipControl(rollout, running, now);

  const next = chooseStepAfterControl(rollout, running);
  const warned = withWarnings(rollout, describeFinishedControl(recheck, control, next));
  if (next === 'roll-back') {
    const reason = withControlResultInReason(rollout, recheck.rollbackReason);
    return rollBackOrHalt(control.problem === undefined ? rollout : warned, reason, now);
  }
  return enterStageByName(
    control.servedSince === undefined ? warned : updateControl(warned, { replacedAt: now }),
    'control-end',
    now,
  );
};

/** A control that a lost job left behind has served unobserved requests, so its pods are no longer fresh. */
export const withInterruptedControl = (rollout: Rollout): Rollout => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  const control = findRunningControl(rollout.analysis);
  if (recheck?.outcome !== null || control?.servedSince === undefined) return rollout;
  return withLastRecheck(rollout, { ...recheck, outcome: 'no-data', control: { ...control, wasInterrupted: true } });
};
