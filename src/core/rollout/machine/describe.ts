import { describeCheckKind } from '../../../base/model/checks.ts';
import type { RolloutCommand } from '../../../base/model/command.ts';
import type { JournalEntry } from '../../../base/model/journal.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { withMetricTitle } from '../../../base/model/metric-label.ts';
import { isPromotedOrPassed } from '../../../base/model/outcome.ts';
import { isAbortReason } from '../../../base/model/reason.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import { isTerminalPhase, type Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { formatDuration, formatPodCount, formatWeight } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { describeCheckStatusChange } from './describe-checks.ts';
import { describeAllMetrics, describeMetricState } from './describe-metrics.ts';
import { describeNewCanaryStartError } from './describe-pods.ts';
import { describeStageStart, isStageLoggedAtDebugLevel } from './describe-stages.ts';
import { describeConfirmedWeight, describeNewWaitsForMetricData } from './describe-waits.ts';
import { isDrainConfirmed } from './drain.ts';
import { createLogEntry, joinSentences } from './log-entry.ts';
import { describeLoadErrorRates } from './phases/load.ts';
import { recordRolloutEvent } from './record.ts';
import { hasStepEndedUnanalysed } from './steps.ts';
import { isAwaitingApproval } from './waiting.ts';

/**
 * Builds the log lines for one event, without side effects. Changes are logged at `info` or above, and polls and
 * bookkeeping at `debug`.
 */
export const buildEventLogEntries = (
  before: Rollout,
  event: RolloutEvent,
  after: Rollout,
  recorded: Rollout = recordRolloutEvent(before, event),
): readonly JournalEntry[] => [
  ...describeMetricSamples(before, event, recorded),
  ...describeErrorsAndWarnings(before, event, after),
  ...describeNewWaitsForMetricData(before, event, after),
  ...describeCommandResult(before, event, after),
  ...describeApprovalRequest(before, event, after),
  ...describeCheckUpdates(before, event, after),
  ...describePassedStep(before, event, after),
  ...describeStateTransition(before, event, after),
  ...describeEnteredStage(before, event, after),
  ...describeRolloutEnd(before, event, after),
];

// --- analysis -----------------------------------------------------------------

/**
 * Describes the state right after the samples were recorded. The same event may also start a new weight, which resets
 * the request counts.
 */
const describeMetricSamples = (before: Rollout, event: RolloutEvent, recorded: Rollout): readonly JournalEntry[] => {
  if (event.kind !== 'sampled') return [];
  const effect = before.effects.pending.find(({ id }) => id === event.effect);
  if (effect?.kind !== 'query') return [];
  // The log lines are grouped under the phase in which the samples were taken, because a verdict on these samples may
  // already have ended that phase.
  const entries: JournalEntry[] = [];
  for (const name of effect.metrics) {
    const state = recorded.analysis.metrics.find((metric) => metric.name === name);
    if (state === undefined) continue;
    entries.push(createLogEntry(before, event.now, describeMetricState(recorded, state, event.now), 'debug'));
  }
  for (const state of recorded.analysis.metrics) {
    const warning = describeNewSuspectMetric(before, state);
    if (warning !== null) entries.push(createLogEntry(before, event.now, warning, 'warning'));
  }
  return entries;
};

/**
 * Returns a warning if a metric has started to block the next weight, or if a dry-run metric would have rolled back for
 * the first time. Returns null otherwise.
 */
const describeNewSuspectMetric = (before: Rollout, { verdict, dryRunFailure, name }: MetricState): string | null => {
  const previousState = before.analysis.metrics.find((metric) => metric.name === name);
  if (dryRunFailure !== null && previousState?.dryRunFailure === null)
    return `Dry run, would have rolled back. ${withMetricTitle(before.plan.metrics, name, dryRunFailure.explanation)}`;
  const startsHolding = verdict.kind === 'held' && previousState?.verdict.kind !== 'held';
  if (!startsHolding || isWithdrawingCanary(before) || hasStageFlag(before.stage, 'omitsHoldWarning')) return null;
  // Each further weight of the slow start already logs stable's latency.
  const isLatency = before.plan.metrics.some((spec) => spec.name === name && spec.kind === 'latency');
  if (isLatency && hasStageFlag(before.stage, 'mayRepeat')) return null;
  const isStableAlone = hasStageFlag(before.stage, 'isTrafficReturn') && before.traffic.desired.canary === 0;
  return `${isStableAlone ? 'Keeping the canary running' : 'Holding the weight'}. ${withMetricTitle(before.plan.metrics, name, verdict.explanation)}`;
};

const describePassedStep = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (before.analysis.disruptions?.length !== after.analysis.disruptions?.length) return [];
  if (before.stage.name === 'load' && after.stage.name !== 'load' && after.reason === null)
    return [createLogEntry(before, event.now, joinSentences('Load test passed', describeLoadErrorRates(after)))];
  const isPassed = ({ record }: Rollout): boolean => record.steps[before.step]?.verdict === 'passed';
  if (before.phase !== 'progressing' || isPassed(before) || !isPassed(after)) return [];
  const step = after.record.steps[before.step];
  const outcome =
    step !== undefined && hasStepEndedUnanalysed(after, step) ? 'Step ended without analysis' : 'Step passed';
  // The log line shows the metrics from before the next step began, because a new weight resets the request counts.
  const metrics = describeAllMetrics(recordRolloutEvent(before, event), event.now);
  return [createLogEntry(before, event.now, joinSentences(outcome, metrics))];
};

// --- errors -------------------------------------------------------------------

const describeErrorsAndWarnings = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (event.kind === 'written' && event.outcome.kind !== 'done') {
    // A failed migration Job is not logged here, because the rollback that follows logs it. A cancelled write
    // is no longer wanted.
    if (event.outcome.code === 'migration-failed' || event.outcome.code === 'cancelled') return [];
    return [createLogEntry(before, event.now, `Could not apply a change: ${event.outcome.reason}`, 'warning')];
  }
  if (event.kind === 'observe-failed' && before.stage.problem !== event.reason) {
    return [createLogEntry(before, event.now, `Could not read from the API server: ${event.reason}`, 'warning')];
  }
  if (event.kind === 'save-failed')
    return [createLogEntry(before, event.now, `Could not save the rollout state: ${event.reason}`, 'warning')];
  const loadError = after.checks.load?.problem ?? null;
  // With `route: replicas`, the canary has no pod until the `shift` stage has started one. Errors of the requests that
  // `load` generates are expected during that stage, and are not logged.
  if (loadError !== null && loadError !== before.checks.load?.problem && !hasStageFlag(after.stage, 'setsStepWeight'))
    return [createLogEntry(after, event.now, `Could not analyse \`load\`: ${loadError}`, 'warning')];
  const warnings = after.record.warnings.slice(before.record.warnings.length);
  const podError = describeNewCanaryStartError(before, event, after);
  if (podError !== null) warnings.unshift(podError);
  const outageText = after.analysis.concerns?.find(({ kind }) => kind === 'stable-broken')?.text;
  return warnings.map((text) => ({
    ...createLogEntry(after, event.now, text, 'warning'),
    ...(text === outageText && { isUrgent: true }),
  }));
};

const isServiceSelectorFallbackWrite = ({ effects }: Rollout, id: number): boolean =>
  effects.pending.some((effect) => effect.id === id && effect.kind === 'write' && effect.intent.kind === 'last-resort');

/**
 * Returns the replica count if this effect scales the canary up for the next weight during the current step, and
 * otherwise null.
 */
const findScaleUpReplicasForNextWeight = ({ stage, effects }: Rollout, id: number): number | null => {
  const effect = hasStageFlag(stage, 'holdsStep')
    ? effects.pending.find((candidate) => candidate.id === id)
    : undefined;
  const isScaling = effect?.kind === 'write' && !effect.isSuperseded && effect.intent.kind === 'workload';
  return isScaling && effect.intent.stage.kind === 'canary' ? effect.intent.stage.replicas : null;
};

// --- transitions --------------------------------------------------------------

const describeStateTransition = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  const isSameStage =
    before.stage.name === after.stage.name && before.phase === after.phase && before.step === after.step;
  if (
    event.kind === 'observed' &&
    isSameStage &&
    before.stage.write.kind === 'done' &&
    after.stage.write.kind === 'none'
  )
    return [createLogEntry(after, event.now, 'The last change is no longer in effect. Applying it again', 'warning')];
  if (event.kind === 'cancel-requested' && isSameStage && after.phase === 'promoting') {
    const text = 'Ignoring the cancellation, because finishing this stage is the safest option';
    return [createLogEntry(after, event.now, text, 'warning')];
  }
  if (event.kind === 'written' && event.outcome.kind === 'done') {
    if (isServiceSelectorFallbackWrite(before, event.effect)) {
      const text = `Could not restore the weights. Service ${after.plan.target.canaryService} now selects the stable pods instead`;
      return [createLogEntry(after, event.now, text, 'warning')];
    }
    const prescaleReplicas = findScaleUpReplicasForNextWeight(before, event.effect);
    if (prescaleReplicas !== null) {
      const text = `Scaling the canary to ${formatPodCount(prescaleReplicas)} ahead of the next weight`;
      return [createLogEntry(before, event.now, text)];
    }
  }
  // A job that takes over may start in the middle of a rollback.
  if ((before.phase !== 'rolling-back' || event.kind === 'started') && after.phase === 'rolling-back') {
    // The run's one error is its outcome, which follows the cleanup.
    const level = isAbortReason(after.reason) ? 'info' : 'warning';
    return [createLogEntry(after, event.now, `Rolling back. ${after.reason?.text ?? ''}`, level)];
  }
  if (!hasStageFlag(before.stage, 'isFallbackToCanary') && after.stage.name === 'keep-canary') {
    const isWeightUnchanged = after.traffic.desired.canary === before.traffic.desired.canary;
    const trafficText = isWeightUnchanged ? 'Traffic is unchanged' : 'Shifting traffic to the canary';
    const text = `Promotion stopped. ${after.reason?.text ?? ''}. ${trafficText}`;
    return [createLogEntry(after, event.now, text, 'warning')];
  }
  return [];
};

const describeEnteredStage = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  const isSameStage =
    before.stage.name === after.stage.name && before.stage.since === after.stage.since && before.phase === after.phase;
  const lines: JournalEntry[] = [];
  if (hasDrainEnded(before, after)) {
    const stage = before.stage.name === 'drain' ? before.stage : { ...before.stage, since: event.now };
    const wasDrainConfirmed = [before, after].some((rollout) => isDrainConfirmed({ ...rollout, stage }, event.now));
    lines.push(createLogEntry(before, event.now, wasDrainConfirmed ? 'Canary drained' : 'Drain period ended'));
  }
  const text = isSameStage && event.kind !== 'started' ? null : describeStageStart(after);
  if (text !== null && !isTerminalPhase(after.phase))
    lines.push(createLogEntry(after, event.now, text, isStageLoggedAtDebugLevel(after) ? 'debug' : 'info'));
  return lines;
};

/** True if this transition ended the drain. That includes skipping the stage because the canary was already drained. */
const hasDrainEnded = (before: Rollout, after: Rollout): boolean => {
  if (before.stage.name === 'drain') return after.stage.name !== 'drain';
  const isReturned = hasStageFlag(before.stage, 'precedesDrain');
  return (
    isReturned &&
    after.traffic.firstTrafficAt !== null &&
    after.stage.name !== 'drain' &&
    hasStageFlag(after.stage, 'isCleanup')
  );
};

/** The headline follows the log, so the end is logged at `debug` level unless its reason is new. */
const describeRolloutEnd = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (isTerminalPhase(before.phase) || !isTerminalPhase(after.phase)) return [];
  if (after.phase === 'left')
    return [createLogEntry(after, event.now, describePausedRollout(after, event.now), 'warning')];
  const text = `Ended as ${after.phase} after ${formatDuration(event.now - after.record.startedAt)}`;
  const { reason } = after;
  // An OOM kill may have been found only since the rollback began.
  const wasReasonLogged =
    (before.phase === 'rolling-back' || hasStageFlag(before.stage, 'isFallbackToCanary')) &&
    reason?.text === before.reason?.text &&
    reason?.cause !== 'oom-killed';
  if (reason === null || isPromotedOrPassed(after.phase) || wasReasonLogged)
    return [createLogEntry(after, event.now, text, 'debug')];
  return [createLogEntry(after, event.now, `${text}. ${reason.text}`, isAbortReason(reason) ? 'info' : 'warning')];
};

const describePausedRollout = (rollout: Rollout, now: Ms): string => {
  const { plan, reason, control } = rollout;
  const remainingMs = Math.max(0, (control.paused?.since ?? now) + plan.policy.holdMs - now);
  return `Paused with the ${isControlDeployed(rollout.analysis) ? "old version in the canary's place" : 'canary'} ${describeConfirmedWeight(rollout)}. ${reason?.text ?? ''}. Only a sweep checks it until a run resumes it, and \`hold\` expires in ${formatDuration(remainingMs)}`;
};

// --- commands and approvals ---------------------------------------------------

const describeCommandResult = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (event.kind !== 'commanded') return [];
  const recordedCommand = after.control.commands.at(-1);
  if (after.control.commands.length === before.control.commands.length || recordedCommand === undefined) return [];
  const { command, now } = event;
  const sender = command.sender ?? 'a cluster user';
  if (recordedCommand.rejection !== null) {
    const text = `Rejected \`${command.name}\` from ${sender}: ${recordedCommand.rejection}`;
    return [createLogEntry(before, now, text, 'warning')];
  }
  const text = `Received \`${command.name}\` from ${sender}${describeCommandEffect(before, command, after)}`;
  return [createLogEntry(before, now, text)];
};

const describeCommandEffect = (before: Rollout, { name }: RolloutCommand, after: Rollout): string => {
  const weight = formatWeight(after.traffic.desired.canary);
  switch (name) {
    case 'pause':
      return `. Holding at ${weight} for up to ${formatDuration(after.plan.policy.holdMs)} while the analysis continues`;
    case 'resume':
      return isAwaitingApproval(before) ? '. Step approved' : '';
    case 'promote':
      return before.phase === 'progressing' ? '. Skipping the remaining steps' : '';
    case 'abort':
      return '';
  }
};

const describeApprovalRequest = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (!isAwaitingApproval(after) || isAwaitingApproval(before)) return [];
  const { approvers, timeoutMs } = after.plan.policy.approval;
  const approversText = approvers.length === 0 ? 'any user who can send commands' : approvers.join(', ');
  const comment = after.plan.run.pullRequest === null ? '' : ' or comment `/canary resume`';
  const text = `Waiting for approval by ${approversText}, for up to ${formatDuration(timeoutMs)}. The analysis continues. To approve, run the \`resume\` command${comment}`;
  return [createLogEntry(after, event.now, text)];
};

// --- workflows and Jobs -------------------------------------------------------

/**
 * Builds the log lines for status changes of workflow and Job checks. A failure is logged by the rollback that it
 * causes.
 */
const describeCheckUpdates = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (before.checks.workflows === after.checks.workflows) return [];
  const entries: JournalEntry[] = [];
  for (const check of after.checks.workflows ?? []) {
    const previous = before.checks.workflows?.find(({ file, step }) => file === check.file && step === check.step);
    const update = describeCheckStatusChange(previous, check);
    if (update === null) continue;
    const text = `The ${describeCheckKind(check)} ${check.file} ${update.text}`;
    entries.push(createLogEntry(after, event.now, text, update.level));
  }
  return entries;
};
