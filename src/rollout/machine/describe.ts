import { listCopiedResources } from '../../kube/objects/managed.ts';
import { formatObjectRef } from '../../kube/objects/objects.ts';
import { describeCheckKind, isJobCheck, type RequestedCheck } from '../../model/checks.ts';
import { hasMatchCohort } from '../../model/cohort.ts';
import { describeCohort } from '../../model/cohort-text.ts';
import type { RolloutCommand } from '../../model/command.ts';
import type { JournalEntry } from '../../model/journal.ts';
import { formatLoadRequest } from '../../model/load.ts';
import type { Plan } from '../../model/plan.ts';
import type { MetricState, Rollout, RolloutEvent, StageName } from '../../model/rollout.ts';
import { findReadyStableRequirement } from '../../model/serving.ts';
import { hasStageFlag } from '../../model/stage-flags.ts';
import type { VerificationLevel } from '../../model/traffic.ts';
import { describeCanaryStart } from '../../model/workload-kind.ts';
import { formatDuration, formatWeight } from '../../util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import { formatAllTrafficPhrase } from './bypass-traffic.ts';
import { describeAllMetrics, describeMetricState } from './describe-metrics.ts';
import { describeNewCanaryStartError } from './describe-pods.ts';
import { isDrainConfirmed } from './drain.ts';
import { isStableOnOldVersion, isStableUpdatedInPlace } from './phases/in-place.ts';
import { describeLoadErrorRates, getLoadStageDurationMs } from './phases/load.ts';
import { recordRolloutEvent } from './record.ts';
import { findStageDefinition, isTerminalPhase } from './stage.ts';
import { hasStepPassedWithoutData } from './steps.ts';
import { isAwaitingApproval } from './waiting.ts';

/**
 * Builds the log lines for one event, without side effects. Changes are logged at `info` or above, and polls and
 * bookkeeping at `debug`.
 */
export const buildEventLogEntries = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => [
  // Samples are described from the state right after they were recorded, because a new weight resets the counts.
  ...describeMetricSamples(before, event, event.kind === 'sampled' ? recordRolloutEvent(before, event) : after),
  ...describeErrorsAndWarnings(before, event, after),
  ...describeNewDataWaits(before, event, after),
  ...describeCommandResult(before, event, after),
  ...describeApprovalRequest(before, event, after),
  ...describeCheckUpdates(before, event, after),
  ...describePassedStep(before, event, after),
  ...describeStateTransition(before, event, after),
  ...describeEnteredStage(before, event, after),
  ...describeRolloutEnd(before, event, after),
];

const getLogGroupTitle = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'preparing':
      return 'Prepare';
    case 'progressing': {
      const step = rollout.plan.steps[rollout.step];
      return `Step ${rollout.step + 1}/${rollout.plan.steps.length}: ${formatWeight(step?.weight ?? 0)}`;
    }
    case 'promoting':
    case 'promoted':
      return 'Promote';
    case 'rolling-back':
    case 'rolled-back':
      return 'Roll back';
    case 'halted':
    case 'left':
      return 'Result';
  }
};

const createLogEntry = (
  rollout: Rollout,
  at: Ms,
  text: string,
  level: JournalEntry['level'] = 'info',
): JournalEntry => ({
  at,
  group: getLogGroupTitle(rollout),
  level,
  text,
});

const joinSentences = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join('. ');

const formatPodCount = (count: number): string => `${count} ${count === 1 ? 'pod' : 'pods'}`;

// --- heartbeat ----------------------------------------------------------------

/** Builds the periodic log line with the canary weight, the current activity and the latest metrics. */
export const buildHeartbeatEntry = (rollout: Rollout, now: Ms): JournalEntry => {
  const weight = `Canary at ${formatWeight(rollout.traffic.wanted.canary)}`;
  const metrics = hasStageFlag(rollout.stage, 'logsMetricsInHeartbeat') ? describeAllMetrics(rollout, now) : '';
  return createLogEntry(rollout, now, joinSentences(`${weight}, ${describeCurrentActivity(rollout, now)}`, metrics));
};

const describeCurrentActivity = (rollout: Rollout, now: Ms): string => {
  const { stage, paused, plan, step } = rollout;
  if (paused !== null) return `paused for ${formatDuration(now - paused.since)}`;
  if (isAwaitingApproval(rollout)) return 'waiting for approval';
  const intervalMs = plan.steps[step]?.intervalMs ?? 0;
  if (hasStageFlag(stage, 'holdsStep') && stage.heldMs < intervalMs)
    return `${formatDuration(stage.heldMs)} of ${formatDuration(intervalMs)}`;
  if (rollout.waits.length > 0) return 'waiting for more data';
  return `waiting for ${findStageDefinition(rollout)?.waitingFor(rollout, now) ?? 'the analysis'}`;
};

// --- analysis -----------------------------------------------------------------

const describeMetricSamples = (before: Rollout, event: RolloutEvent, recorded: Rollout): readonly JournalEntry[] => {
  if (event.kind !== 'sampled') return [];
  const effect = before.open.find(({ id }) => id === event.effect);
  if (effect?.kind !== 'query') return [];
  // A verdict may have ended the phase in which the sample was taken, so the lines are grouped under the earlier phase.
  const entries: JournalEntry[] = [];
  for (const name of effect.metrics) {
    const state = recorded.metrics.find((metric) => metric.name === name);
    if (state === undefined) continue;
    entries.push(createLogEntry(before, event.now, describeMetricState(recorded, state, event.now), 'debug'));
  }
  for (const state of recorded.metrics) {
    const warning = describeNewSuspectMetric(before, state);
    if (warning !== null) entries.push(createLogEntry(before, event.now, warning, 'warning'));
  }
  return entries;
};

/**
 * Returns a warning if a metric has started to block the next weight, or if a dry-run metric would have rolled back for
 * the first time. Returns null otherwise.
 */
const describeNewSuspectMetric = (before: Rollout, { verdict, wouldHave, name }: MetricState): string | null => {
  const previousState = before.metrics.find((metric) => metric.name === name);
  if (wouldHave !== null && previousState?.wouldHave === null)
    return `Dry run, would have rolled back. ${name}: ${wouldHave.explanation}`;
  const startsHolding = verdict.kind === 'held' && previousState?.verdict.kind !== 'held';
  if (!startsHolding || hasStageFlag(before.stage, 'hidesSuspectMetrics')) return null;
  return `Holding the weight. ${name}: ${verdict.explanation}`;
};

/** Builds a warning when missing metric data starts to delay a step. Other waits appear only in the heartbeat. */
const describeNewDataWaits = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] =>
  after.waits
    .filter((wait) => wait.kind === 'no-data')
    .filter(({ metric }) => !before.waits.some((wait) => wait.kind === 'no-data' && wait.metric === metric))
    .map(({ why }) => createLogEntry(after, event.now, `Waiting for metrics (${why})`, 'warning'));

const describePassedStep = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (before.stage.name === 'load' && after.stage.name !== 'load' && after.reason === null)
    return [createLogEntry(before, event.now, joinSentences('Load test passed', describeLoadErrorRates(after)))];
  const isPassed = ({ steps }: Rollout): boolean => steps[before.step]?.verdict === 'passed';
  if (before.phase !== 'progressing' || isPassed(before) || !isPassed(after)) return [];
  const step = after.steps[before.step];
  const outcome =
    step !== undefined && hasStepPassedWithoutData(after, step) ? 'Step ended without analysis' : 'Step passed';
  // The metrics come from the state before the next step, because a new weight resets the counts.
  const metrics = describeAllMetrics(recordRolloutEvent(before, event), event.now);
  return [createLogEntry(before, event.now, joinSentences(outcome, metrics))];
};

const describeEndOfSteps = (rollout: Rollout): string => {
  if (rollout.skipsSteps) return 'Skipping the remaining steps';
  const count = rollout.steps.filter((step) => hasStepPassedWithoutData(rollout, step)).length;
  return count === 0 ? 'All steps passed' : `All steps ended, ${count} of ${rollout.steps.length} without analysis`;
};

// --- errors -------------------------------------------------------------------

const describeErrorsAndWarnings = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (event.kind === 'written' && event.outcome.kind !== 'done') {
    // A failed migration is logged by the rollback that follows.
    if (event.outcome.code === 'migration-failed') return [];
    return [createLogEntry(before, event.now, `Could not apply a change: ${event.outcome.reason}`, 'warning')];
  }
  if (event.kind === 'observe-failed' && before.stage.trouble !== event.reason) {
    return [createLogEntry(before, event.now, `Could not read from the API server: ${event.reason}`, 'warning')];
  }
  if (event.kind === 'save-failed')
    return [createLogEntry(before, event.now, `Could not save the rollout state: ${event.reason}`, 'warning')];
  const loadError = after.load?.trouble ?? null;
  // With `route: replicas`, the canary has no pod until the `shift` stage has started one, so load errors are expected
  // then.
  if (loadError !== null && loadError !== before.load?.trouble && !hasStageFlag(after.stage, 'setsStepWeight'))
    return [createLogEntry(after, event.now, `Could not analyse \`load\`: ${loadError}`, 'warning')];
  const warnings = after.warnings.slice(before.warnings.length);
  const podError = describeNewCanaryStartError(before, event, after);
  if (podError !== null) warnings.unshift(podError);
  return warnings.map((text) => createLogEntry(after, event.now, text, 'warning'));
};

const isLastResortWrite = ({ open }: Rollout, id: number): boolean =>
  open.some((effect) => effect.id === id && effect.kind === 'write' && effect.intent.kind === 'last-resort');

/**
 * Returns the replica count if this effect scales the canary up for the next weight during the current step, and
 * otherwise null.
 */
const findPrescaleReplicas = ({ stage, open }: Rollout, id: number): number | null => {
  const effect = hasStageFlag(stage, 'holdsStep') ? open.find((candidate) => candidate.id === id) : undefined;
  const isScaling = effect?.kind === 'write' && !effect.superseded && effect.intent.kind === 'workload';
  return isScaling && effect.intent.stage.kind === 'canary' ? effect.intent.stage.replicas : null;
};

// --- transitions --------------------------------------------------------------

const describeStateTransition = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  const isSameStage = before.stage.name === after.stage.name && before.phase === after.phase;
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
    if (isLastResortWrite(before, event.effect)) {
      const text = `Could not restore the weights. Service ${after.plan.target.canaryService} now selects the stable pods instead`;
      return [createLogEntry(after, event.now, text, 'warning')];
    }
    const prescaleReplicas = findPrescaleReplicas(before, event.effect);
    if (prescaleReplicas !== null) {
      const text = `Scaling the canary to ${formatPodCount(prescaleReplicas)} ahead of the next weight`;
      return [createLogEntry(before, event.now, text)];
    }
  }
  if (before.phase !== 'rolling-back' && after.phase === 'rolling-back') {
    return [createLogEntry(after, event.now, `Rolling back. ${after.reason?.text ?? ''}`, 'error')];
  }
  if (!hasStageFlag(before.stage, 'isFallbackToCanary') && after.stage.name === 'keep-canary') {
    const isWeightUnchanged = after.traffic.wanted.canary === before.traffic.wanted.canary;
    const trafficText = isWeightUnchanged
      ? 'Traffic is unchanged'
      : 'Shifting traffic to the canary, which passed the analysis';
    const text = `Promotion stopped. ${after.reason?.text ?? ''}. ${trafficText}`;
    return [createLogEntry(after, event.now, text, 'error')];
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
    lines.push(createLogEntry(after, event.now, text, isRoutineStage(after) ? 'debug' : 'info'));
  return lines;
};

const isRoutineStage = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'isRoutine') || (rollout.stage.name === 'scale' && !needsCanaryScaleUp(rollout));

const needsCanaryScaleUp = ({ plan, step, observation }: Rollout): boolean =>
  (observation?.canary?.replicas ?? 0) < (plan.steps[step]?.canaryReplicas ?? 0);

/** True if this transition ended the drain. That includes skipping the stage because the canary was already drained. */
const hasDrainEnded = (before: Rollout, after: Rollout): boolean => {
  if (before.stage.name === 'drain') return after.stage.name !== 'drain';
  const isReturned = hasStageFlag(before.stage, 'precedesDrain');
  return (
    isReturned &&
    after.traffic.firstAt !== null &&
    after.stage.name !== 'drain' &&
    hasStageFlag(after.stage, 'isCleanup')
  );
};

const describeRolloutEnd = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (isTerminalPhase(before.phase) || !isTerminalPhase(after.phase)) return [];
  const durationText = formatDuration(event.now - after.startedAt);
  const reason = after.reason?.text ?? '';
  switch (after.phase) {
    case 'promoted':
      return [createLogEntry(after, event.now, `Promoted after ${durationText}`)];
    case 'rolled-back':
      return [createLogEntry(after, event.now, `Rolled back after ${durationText}. ${reason}`, 'error')];
    case 'left':
      return [createLogEntry(after, event.now, describePausedRollout(after, event.now), 'warning')];
    default:
      return [createLogEntry(after, event.now, `Halted after ${durationText}. ${reason}`, 'error')];
  }
};

const describePausedRollout = ({ plan, traffic, reason, paused }: Rollout, now: Ms): string => {
  const remainingMs = Math.max(0, (paused?.since ?? now) + plan.conduct.holdMs - now);
  return `Paused with the canary at ${formatWeight(traffic.wanted.canary)}. ${reason?.text ?? ''}. No analysis runs until a job resumes it, and \`hold\` expires in ${formatDuration(remainingMs)}`;
};

// --- commands and approvals ---------------------------------------------------

const describeCommandResult = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (event.kind !== 'commanded') return [];
  const recordedCommand = after.asked.at(-1);
  if (after.asked.length === before.asked.length || recordedCommand === undefined) return [];
  const { command, now } = event;
  const sender = command.by ?? 'a cluster user';
  if (recordedCommand.refused !== null) {
    const text = `Rejected \`${command.name}\` from ${sender}: ${recordedCommand.refused}`;
    return [createLogEntry(before, now, text, 'warning')];
  }
  const text = `Received \`${command.name}\` from ${sender}${describeCommandEffect(before, command, after)}`;
  return [createLogEntry(before, now, text)];
};

const describeCommandEffect = (before: Rollout, { name }: RolloutCommand, after: Rollout): string => {
  const weight = formatWeight(after.traffic.wanted.canary);
  switch (name) {
    case 'pause':
      return `. Holding at ${weight} for up to ${formatDuration(after.plan.conduct.holdMs)} while the analysis continues`;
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
  const { approvers, timeoutMs } = after.plan.conduct.approval;
  const approversText = approvers.length === 0 ? 'any user who can send commands' : approvers.join(', ');
  const comment = after.plan.run.pullRequest === null ? '' : ' or comment `/canary resume`';
  const text = `Waiting for approval by ${approversText}, for up to ${formatDuration(timeoutMs)}. The analysis continues. To approve, run a job with \`command: resume\`${comment}`;
  return [createLogEntry(after, event.now, text)];
};

// --- workflows and Jobs -------------------------------------------------------

/**
 * Builds the log lines for status changes of workflow and Job checks. A failure is logged by the rollback that it
 * causes.
 */
const describeCheckUpdates = (before: Rollout, event: RolloutEvent, after: Rollout): readonly JournalEntry[] => {
  if (before.workflows === after.workflows) return [];
  const entries: JournalEntry[] = [];
  for (const [index, check] of (after.workflows ?? []).entries()) {
    const update = describeCheckStatusChange(before.workflows?.[index], check);
    if (update === null) continue;
    const text = `The ${describeCheckKind(check)} ${check.file} ${update.text}`;
    entries.push(createLogEntry(after, event.now, text, update.level));
  }
  return entries;
};

type CheckUpdate = Pick<JournalEntry, 'text'> & Partial<Pick<JournalEntry, 'level'>>;

const describeCheckStatusChange = (previous: RequestedCheck | undefined, check: RequestedCheck): CheckUpdate | null => {
  if (previous === undefined) return { text: 'is starting' };
  if (check.endedAt !== null && previous.endedAt === null) return describeCheckEnd(check);
  if (check.endedAt !== null) return null;
  const { why } = check;
  const runUrl = check.run?.url ?? null;
  if (runUrl !== null && previous.run === null)
    return { text: `is running: ${runUrl}${why === null ? '' : ` (${why})`}` };
  if (isJobCheck(check) && check.state === 'started' && previous.state === 'asked') return { text: 'is running' };
  if (why === null || why === previous.why) return null;
  if (check.rateLimitedMs !== previous.rateLimitedMs)
    return {
      text: `is delayed: ${why}. The rollout waits, and this time does not count towards \`within\``,
      level: 'warning',
    };
  if (isJobCheck(check) && check.state === 'asked') return { text: `has not started yet: ${why}`, level: 'warning' };
  if (runUrl === null && !isJobCheck(check)) return { text: `has no run yet: ${why}`, level: 'warning' };
  return check.state === 'unheard'
    ? { text: `has an unknown status: ${why}`, level: 'warning' }
    : { text: `is in progress: ${why}` };
};

const describeCheckEnd = ({ state, why, askedAt, endedAt }: RequestedCheck): CheckUpdate | null => {
  if (state === 'passed') return { text: `passed after ${formatDuration((endedAt ?? askedAt) - askedAt)}` };
  if (state !== 'dropped') return null;
  return why === null
    ? { text: 'was cancelled because its result is no longer needed' }
    : { text: `could not be cancelled: ${why}`, level: 'warning' };
};

const VERIFICATION_LEVEL_TEXT: Readonly<Record<VerificationLevel, string>> = {
  V0: 'written to the route',
  V1: 'accepted by the router',
  V2: 'programmed in the data plane',
  V3: 'confirmed by metrics',
  V4: 'confirmed by metrics',
};

const describeTrafficShift = ({ traffic: { wanted }, plan: { target } }: Rollout): string => {
  if (hasMatchCohort(target) && wanted.cohort !== null)
    return `Routing requests with ${describeCohort(wanted.cohort)} to the canary`;
  if (wanted.mirror > 0) return `Mirroring ${formatWeight(wanted.mirror)} of requests to the canary`;
  if (target.selectors === undefined) return `Setting canary weight to ${formatWeight(wanted.canary)}`;
  if (wanted.canary === 0) return `Service ${target.service} still selects stable. The canary has no users yet`;
  return `Switching the selector of Service ${target.service} to the canary. Open connections stay on stable`;
};

const STAGE_TEXT: Readonly<Partial<Record<StageName, (rollout: Rollout) => string>>> = {
  'yield-traffic': () =>
    'The chart has the route or the autoscaler, so all traffic returns to stable before Helm runs. Users get the old version until its pods are replaced',
  claim: ({ plan }) => `Annotating the objects of ${plan.target.namespace}/${plan.target.deployment} for this rollout`,
  'canary-service': ({ plan }) => `Creating Service ${plan.target.canaryService}`,
  pin: ({ plan }) => `Pinning traffic to ${plan.target.succeeds?.stable}`,
  withdraw: ({ plan }) => `Redeploying the old version to replace ${plan.target.canaryDeployment}`,
  preview: () => 'Starting a preview pod with the new version',
  'preview-ready': () => 'Waiting for the preview pod',
  canary: ({ plan }) => describeCanaryStart(plan.target),
  smoke: ({ plan }) => `Running HTTP checks against the canary: ${plan.smoke?.map(({ path }) => path).join(', ')}`,
  load: ({ plan }) =>
    `Analysing the canary under load for ${formatDuration(getLoadStageDurationMs(plan))} before it gets traffic: ${plan.load?.requests.map(formatLoadRequest).join(', ')}`,
  watchdog: ({ plan }) =>
    `Starting the watchdog. It shifts traffic back to stable if this run stops responding for ${formatDuration(plan.watchdog?.afterMs ?? 0)}`,
  'hold-autoscaler': ({ plan }) =>
    usesKedaScaledObject(plan)
      ? `Pausing ${describeAutoscaler(plan)}`
      : `Holding ${describeAutoscaler(plan)} at ${formatPodCount(plan.stableReplicas)} or more`,
  companions: ({ plan }) => `Copying ${formatCopiedResources(listCopiedResources(plan.target, false))} for the canary`,
  'scraped-services': ({ plan }) =>
    `Copying ${formatCopiedResources(listCopiedResources(plan.target, true))} so that the canary is scraped`,
  'read-stable': ({ plan }) => `Checking which version Deployment ${plan.target.deployment} runs`,
  'await-stable': ({ plan }) => `Waiting for Deployment ${plan.target.deployment} to run the analysed version`,
  'route-entry': () => 'Canary is ready. Adding it to the route with weight 0',
  'open-preview': ({ plan: { target } }) =>
    target.preview === undefined ? '' : `Routing requests with ${describeCohort(target.preview.cohort)} to the preview`,
  settle: ({ plan }) =>
    `Waiting ${formatDuration(plan.timings.standMs)} to check that the route change is not reverted`,
  scale: (rollout) => {
    const pods = formatPodCount(rollout.plan.steps[rollout.step]?.canaryReplicas ?? 0);
    return needsCanaryScaleUp(rollout) ? `Scaling the canary to ${pods}` : `Checking that the canary has ${pods} ready`;
  },
  'end-cohort': () => 'The `match` step is over. Removing its rule from the route',
  shift: describeTrafficShift,
  bake: ({ traffic, plan, step, skipsSteps }) => {
    const verification = traffic.rung === null ? 'not verified' : VERIFICATION_LEVEL_TEXT[traffic.rung];
    const weightText = `Canary weight is ${formatWeight(traffic.wanted.canary)} (${verification})`;
    if (skipsSteps) return `${weightText}. Analysing the canary once before skipping the remaining steps`;
    return `${weightText}. Holding for ${formatDuration(plan.steps[step]?.intervalMs ?? 0)}`;
  },
  capacity: (rollout) => `${describeEndOfSteps(rollout)}. Checking that the canary has enough pods for all traffic`,
  'all-traffic': (rollout) => `Shifting ${formatAllTrafficPhrase(rollout)} to the canary`,
  commit: () => 'Promoting. Automatic rollback is no longer available',
  'update-stable': ({ plan, traffic }) => {
    const text = `Updating stable Deployment ${plan.target.deployment}`;
    if (!isStableUpdatedInPlace(plan)) return text;
    return `${text} in place, with the canary at ${formatWeight(traffic.wanted.canary)}`;
  },
  'stable-ready': () => 'Waiting for stable to roll out',
  'without-canary': () => 'The canary has no ready pods. Shifting all traffic back to stable',
  'without-stable': ({ plan }) =>
    findReadyStableRequirement(plan) === null
      ? 'Stable has no ready pods. Shifting all traffic to the canary'
      : 'Stable has no ready pods. Setting canary weight to 100%, which takes effect once a stable pod is ready',
  'revert-stable': ({ observation, plan }) =>
    observation?.stable?.isReleased === true
      ? `Reverting Deployment ${plan.target.deployment} to the old version`
      : `Waiting for Deployment ${plan.target.deployment} to be ready`,
  'return-some': ({ undoes, plan, traffic, observation }) => {
    const stableWeight = formatWeight(ALL_TRAFFIC - traffic.wanted.canary);
    if (isStableUpdatedInPlace(plan) && !undoes) return `Stable is updated. Analysing it at ${stableWeight} of traffic`;
    const versionText = undoes && isStableOnOldVersion(plan, observation?.stable) ? ' and runs the old version' : '';
    return `Stable is ready${versionText}. Shifting ${stableWeight} of traffic back to it`;
  },
  'return-all': () => 'Shifting all traffic back to stable',
  'keep-canary': ({ traffic }) =>
    traffic.wanted.canary === ALL_TRAFFIC
      ? 'Shifting all traffic to the canary'
      : `Setting canary weight to ${formatWeight(traffic.wanted.canary)}, the most that its pods can serve`,
  'keep-capacity': () => 'Scaling the canary for all traffic',
  'way-back': ({ plan, traffic }) =>
    plan.abilities.unit === 'pods' && traffic.firstAt !== null
      ? 'Shifting all traffic back to stable. Scaling the canary to 0 and waiting for its pods to terminate'
      : 'Shifting all traffic back to stable',
  drain: () => 'Draining the canary',
  'restore-route': () => 'Restoring the original route',
  'hold-canary': ({ plan }) =>
    `Keeping Deployment ${plan.target.canaryDeployment} for ${formatDuration(plan.conduct.holdMs)}, without traffic`,
  'remove-canary': ({ plan }) => `Deleting Deployment ${plan.target.canaryDeployment}`,
  'give-back': ({ plan }) => `Restoring Deployment ${plan.target.canaryDeployment}`,
  'remove-service': ({ plan }) => `Deleting Service ${plan.target.canaryService}`,
  'remove-companions': ({ plan }) => `Deleting the canary's copies of ${formatCopiedResources(plan.target.companions)}`,
  'release-autoscaler': ({ plan }) =>
    usesKedaScaledObject(plan)
      ? `Resuming ${describeAutoscaler(plan)}`
      : `Restoring the replica limits of ${describeAutoscaler(plan)}`,
  unclaim: () => "Removing this rollout's annotations",
};

const usesKedaScaledObject = ({ target }: Plan): boolean => target.autoscaler?.ref.kind === 'ScaledObject';

const describeAutoscaler = ({ target }: Plan): string =>
  target.autoscaler === null ? 'the autoscaler' : formatObjectRef(target.autoscaler.ref);

const formatCopiedResources = (companions: Plan['target']['companions']): string =>
  companions.map(({ ref }) => formatObjectRef(ref)).join(', ');

/** Returns the log line for the start of the current stage, or null if the stage has none. */
const describeStageStart = (rollout: Rollout): string | null => STAGE_TEXT[rollout.stage.name]?.(rollout) ?? null;
