// Runs a control. A finding that fresh pods or their node may have caused is not the new version's fault yet. So fresh
// pods of the old version take the canary's place, and show what a warm-up costs. New canary pods then repeat the step,
// on another node if there is one.

import { isSameImageId } from '../../../base/kube/image-id.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Reason } from '../../../base/model/reason.ts';
import { type Control, findRunningControl, isControlDeployed, type Recheck } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { formatCount, formatNumber } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { withoutEvidence, withReplacedPods } from '../../analysis/samples.ts';
import { findFailuresAtStart, planControl, withControlResult } from '../../analysis/warm-up.ts';
import { findControlledMetric } from './phases/control.ts';
import { findFreshObservation } from './phases/waits.ts';
import { findDoubtToRecheck, restoreWeight, startRecheck } from './recheck.ts';
import { enterStageByName } from './stage.ts';
import { dropCancellableEffects, isStableUnableToTakeTraffic, rollBackOrHalt } from './transitions.ts';

const startControlIfNeeded = (rollout: Rollout, reason: Reason, now: Ms): Rollout | null => {
  const spec = rollout.plan.metrics.find(({ name }) => name === reason.metric);
  const metric = rollout.analysis.metrics.find(({ name }) => name === reason.metric);
  if (reason.code !== 'metric-failed' || spec === undefined || spec.kind === 'measured' || metric === undefined)
    return null;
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
  return startRecheck(rollout, { doubt, rollbackReason: reason, control }, now);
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

const mapMetrics = (rollout: Rollout, change: (metric: MetricState) => MetricState): Rollout =>
  updateRollout(rollout, { analysis: { metrics: rollout.analysis.metrics.map(change) } });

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

/** Returns what keeps the control from being measured, if this failure is the control's and not the release's. */
export const findControlProblem = (rollout: Rollout, failure: Reason | null): string | null => {
  const { stage, analysis } = rollout;
  if (stage.name !== 'control-start' && stage.name !== 'control') return null;
  if (failure !== null) return ['canary-not-ready', 'refused-by-cluster'].includes(failure.code) ? failure.text : null;
  const { canary, stable } = findFreshObservation(rollout) ?? {};
  const isAmong = (ids: readonly string[] = []): boolean =>
    canary?.imageIds.some((id) => ids.some((other) => isSameImageId(id, other))) === true;
  const hasNewImage = canary?.isControl && canary.rolledOut && isAmong(analysis.imageDigests?.imageIds);
  return hasNewImage && !isAmong(stable?.imageIds) ? "stable's image tag now points to the new version" : null;
};

const describeControlResult = ({ doubt, control }: Recheck): string => {
  if (control?.measured === undefined) return '';
  const { canaryLevel, measured, pods } = control;
  const subject = pods === 1 ? 'A fresh pod of the old version' : `${pods} fresh pods of the old version`;
  const requests = `${pods === 1 ? 'its' : 'their'} first ${formatCount(measured.requests)} requests`;
  if (doubt.signal === 'errors') return `${subject} failed ${formatCount(measured.level * pods)} of ${requests}`;
  const formatFactor = (factor: number): string => `${formatNumber(Number(factor.toFixed(1)), '')}x`;
  return `${subject} had ${formatFactor(measured.level)} stable's latency in ${requests}, and the canary ${formatFactor(canaryLevel)}`;
};

const describeFinishedControl = (recheck: Recheck): string => {
  const { control, rollbackReason, outcome } = recheck;
  if (control?.problem !== undefined)
    return `The canary could not be compared with a fresh pod of the old version, so a warm-up may count against it. Cause: ${control.problem}`;
  const conclusion =
    outcome === 'continued'
      ? 'New pods of this service warm up, so the step is repeated with that allowance'
      : 'The step is repeated with new canary pods, in case a pod or its node was the cause';
  return `${describeControlResult(recheck)}. ${conclusion} (${rollbackReason.metric})`;
};

/** Adds what the last control showed to the reason of a rollback for the same metric. */
export const withControlResultInReason = ({ analysis }: Rollout, reason: Reason): Reason => {
  const recheck = analysis.rechecks?.findLast(({ control }) => control?.measured !== undefined);
  if (recheck?.rollbackReason.metric !== reason.metric || reason.code !== 'metric-failed') return reason;
  return { ...reason, text: `${reason.text}. ${describeControlResult(recheck)}` };
};

const deployControl = (rollout: Rollout, now: Ms): Rollout => {
  const node = rollout.observation?.canary?.nodeName;
  const deployed = updateControl(rollout, { deployedAt: now, ...(node !== undefined && { node }) });
  return enterStageByName(mapMetrics(deployed, withReplacedPods), 'control-start', now);
};

/** Failures that a warm-up explains no longer count. Slowness keeps its score, but must show again in the new pods. */
const withEvidenceForNewPods = ({ rollbackReason, doubt, outcome }: Recheck, metric: MetricState): MetricState => {
  const restarted = withReplacedPods(metric);
  if (metric.name !== rollbackReason.metric) return restarted;
  if (doubt.signal === 'errors' && outcome !== 'continued') return restarted;
  if (doubt.signal === 'errors') return { ...withoutEvidence(restarted), failuresByPod: {}, traffic: metric.traffic };
  const profiles = restarted.latencyProfiles;
  return {
    ...restarted,
    latencyProfiles: profiles && { ...profiles, decayedCounts: {}, allCounts: {}, settledCounts: {} },
  };
};

/** Moves a control on from a stage that has ended. */
export const advanceControl = (rollout: Rollout, now: Ms): Rollout => {
  const running = findControlledMetric(rollout);
  if (running === null) return restoreWeight(rollout, now);
  const { recheck, control, spec, metric } = running;
  const isCertainWithoutWarmUp = spec.kind === 'counted' && recheck.doubt.degradedLevel === 0;
  if (rollout.stage.name === 'control-start') return enterStageByName(rollout, 'control', now);
  if (rollout.stage.name === 'control') return enterStageByName(rollout, 'control-drain', now);
  if (rollout.stage.name === 'control-end') {
    const ended = mapMetrics(updateControl(rollout, { endedAt: now }), (each) => withEvidenceForNewPods(recheck, each));
    return restoreWeight(ended, now);
  }

  if (!isControlDeployed(rollout.analysis)) {
    // The last scrape may show that the failures went on after the pods' first requests.
    if (!isCertainWithoutWarmUp || metric.podHistory === undefined || findFailuresAtStart(metric) !== null)
      return deployControl(rollout, now);
    return rollBackOrHalt(withLastRecheck(rollout, { ...recheck, outcome: 'stopped' }), recheck.rollbackReason, now);
  }
  const result = recheck.outcome === null ? withControlResult(spec, metric, recheck, control) : recheck;
  const measured = withLastRecheck(rollout, result);
  // Failures do not depend on the node, so they need no second attempt.
  if (isCertainWithoutWarmUp && result.outcome !== 'continued') {
    const warned = result.outcome === 'no-data' ? withWarnings(measured, describeFinishedControl(result)) : measured;
    return rollBackOrHalt(warned, withControlResultInReason(measured, recheck.rollbackReason), now);
  }
  const ending = result.outcome === 'no-data' ? measured : updateControl(measured, { replacedAt: now });
  return enterStageByName(withWarnings(ending, describeFinishedControl(result)), 'control-end', now);
};

/** A control that a lost job left behind has served unobserved requests, so its pods are no longer fresh. */
export const withInterruptedControl = (rollout: Rollout): Rollout => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  const control = findRunningControl(rollout.analysis);
  if (recheck?.outcome !== null || control?.deployedAt === undefined) return rollout;
  return withLastRecheck(rollout, {
    ...recheck,
    outcome: 'no-data',
    control: { ...control, problem: 'the job was interrupted' },
  });
};
