// Reports what an open rollout is waiting for, and for how long.

import { isWaitingForGroup, listMembers } from '../base/model/group.ts';
import { isCountingMatchStep } from '../base/model/matched-users.ts';
import { hasOpenFinding } from '../base/model/open-finding.ts';
import { findRunningControl } from '../base/model/recheck.ts';
import type { Rollout, Wait } from '../base/model/rollout.ts';
import { findStableRequirement } from '../base/model/serving.ts';
import { hasStageFlag } from '../base/model/stages.ts';
import { endsAtVerdict } from '../base/model/until-verdict.ts';
import { formatDuration, formatWeight } from '../base/util/format.ts';
import type { BasisPoints, Ms } from '../base/util/units.ts';
import { withoutEvidenceScore } from '../core/analysis/figures.ts';
import { findWaitDeadline, isAwaitingApproval, isWaitNoticeable, type WaitDeadline } from '../core/rollout/status.ts';
import { type CliName, describeCanaryCleanup, describeWaysToSendCommand } from './commands.ts';
import {
  boldText,
  type InlineText,
  inlineCode,
  inlineMessage,
  inlineText,
  joinInline,
  toHeadlineClause,
} from './inline.ts';
import { formatClockMinute, formatUtcTimeToMinute, formatUtcTimeToSecond } from './numbers.ts';
import { adviseKeepingStablePodReady } from './outage.ts';
import {
  findMostUrgentWait,
  formatMetricName,
  formatPausedBy,
  getApprovalDeadline,
  getLatestStepRecord,
  getPauseDeadline,
  getRolloutElapsedMs,
} from './subject.ts';
import { formatOldAndNewVersion, isStableOnNewVersion } from './versions.ts';

/**
 * Describes everything that an open rollout is waiting for, such as an approval or metric data. Each line gives the
 * reason, any deadline, and who can end the wait.
 */
export const describeRolloutWaits = (rollout: Rollout, now: Ms, cliName: CliName): readonly InlineText[] => {
  if (rollout.phase === 'left') return describePausedRollout(rollout, now);
  if (rollout.phase !== 'progressing') return [];
  const mostUrgentWait = findMostUrgentWait(rollout.control.waits);
  return rollout.control.waits.flatMap((wait) =>
    describeWaitDetails(rollout, wait, wait === mostUrgentWait, now, cliName),
  );
};

/**
 * Describes one thing that the rollout is waiting for. The headline already states the most urgent wait, so only
 * further details are added for that one.
 */
const describeWaitDetails = (
  rollout: Rollout,
  wait: Wait,
  isInHeadline: boolean,
  now: Ms,
  cliName: CliName,
): readonly InlineText[] => {
  switch (wait.kind) {
    case 'paused':
      return [
        inlineText`Paused ${formatPausedBy(wait.by)} since ${formatUtcTimeToSecond(wait.since, now)}. ${describeAnalysisDuringWait(rollout)} To continue, use ${describeWaysToSendCommand(rollout, 'resume', cliName)}. Otherwise it is rolled back at ${describeExpiry(rollout, wait, now)}.`,
      ];
    case 'approval':
      return [describePendingApproval(rollout, wait, now, cliName)];
    case 'no-data':
      return isInHeadline
        ? []
        : [
            inlineText`No data for ${formatMetricName(rollout.plan, wait.metric)} since ${formatUtcTimeToSecond(wait.since, now)}: ${inlineMessage(wait.why)}.`,
          ];
    case 'evidence':
      return isInHeadline ? [] : [inlineText`Also held: ${inlineMessage(withoutEvidenceScore(wait.why))}.`];
  }
};

/**
 * Describes whether the analysis continues during a pause or a wait for approval. Before the first weight, there is no
 * traffic to analyse.
 */
const describeAnalysisDuringWait = (rollout: Rollout): string => {
  if (isCountingMatchStep(rollout) && rollout.traffic.desired.headerRouting !== null)
    return 'The cohort stays on the new version, and a total failure still triggers a rollback.';
  if (rollout.traffic.desired.canary === 0) return 'No user gets the new version meanwhile.';
  return 'The analysis continues at this weight, and can still trigger a rollback.';
};

type WaitForPerson = Extract<Wait, { kind: 'paused' | 'approval' }>;

/** Returns when a pause or a request for approval expires, and by which input. `timeout` may come first. */
const findExpiry = (
  rollout: Rollout,
  { kind, since }: WaitForPerson,
  now: Ms,
): { at: Ms; input: string; limitMs: Ms } => {
  const { policy, timings } = rollout.plan;
  const deadline = findWaitDeadline(rollout, now);
  if (deadline?.code === 'timeout') return { at: deadline.at, input: 'timeout', limitMs: timings.timeoutMs };
  if (kind === 'paused') return { at: getPauseDeadline(rollout, since), input: 'hold', limitMs: policy.holdMs };
  return { at: getApprovalDeadline(rollout, since), input: 'approval-timeout', limitMs: policy.approval.timeoutMs };
};

const describeExpiry = (rollout: Rollout, wait: WaitForPerson, now: Ms): InlineText => {
  const { at, input, limitMs } = findExpiry(rollout, wait, now);
  return inlineText`${formatUtcTimeToMinute(at, now)} (${inlineCode(input)}: ${formatDuration(limitMs)})`;
};

const MAX_APPROVERS_SHOWN = 20;

const describePendingApproval = (rollout: Rollout, wait: WaitForPerson, now: Ms, cliName: CliName): InlineText =>
  inlineText`The step at ${formatWeight(rollout.traffic.desired.canary)} has been waiting for approval since ${formatUtcTimeToSecond(wait.since, now)}. Approvers: ${describeApprovers(rollout)}. To approve, use ${describeWaysToSendCommand(rollout, 'resume', cliName)}. ${describeAnalysisDuringWait(rollout)} Without approval it is rolled back at ${describeExpiry(rollout, wait, now)}.`;

const describeApprovers = ({ plan }: Rollout): InlineText => {
  const { approvers, selfApproval } = plan.policy.approval;
  const actor = plan.run.actor?.toLowerCase() ?? null;
  const isExcluded = (login: string): boolean => !selfApproval && login === actor;
  const exclusionNote =
    selfApproval || plan.run.actor === null
      ? inlineText``
      : inlineText`, but not ${plan.run.actor}, who started the rollout`;
  if (approvers.length === 0) return inlineText`anyone who can send commands${exclusionNote}`;
  const logins = approvers.filter((login) => !isExcluded(login));
  if (logins.length === 0)
    return inlineText`only ${plan.run.actor ?? ''}, who started the rollout and cannot self-approve`;
  const overflowNote = logins.length > MAX_APPROVERS_SHOWN ? ` and ${logins.length - MAX_APPROVERS_SHOWN} more` : '';
  return inlineText`${joinInline(
    logins.slice(0, MAX_APPROVERS_SHOWN).map((login) => inlineText`${login}`),
    ', ',
  )}${overflowNote}`;
};

const describePausedRollout = (rollout: Rollout, now: Ms): readonly InlineText[] => {
  const since = rollout.control.paused?.since ?? rollout.record.finishedAt ?? now;
  const endText =
    rollout.reason?.code === 'cancelled'
      ? inlineText`The run was cancelled and left the rollout in place (${inlineCode('on-cancel: keep')})`
      : inlineText`The run ended as planned`;
  const notAnalysedNote = inlineText`${endText}. ${boldText(inlineText`The canary is not being analysed`)} since ${formatUtcTimeToSecond(rollout.record.finishedAt ?? since, now)}, until a command, a sweep or the next run picks up the rollout.`;
  const recheck = rollout.analysis.rechecks?.at(-1);
  const isControlRunning = findRunningControl(rollout.analysis) !== null;
  if (recheck !== undefined && (recheck.outcome === null || isControlRunning)) {
    const state = isControlRunning
      ? 'All users are on the old version, because its comparison with the canary'
      : 'The weight is 0 because a recheck';
    const recheckNote = inlineText`${state} has not finished: ${inlineMessage(withoutEvidenceScore(recheck.rollbackReason.text))}.`;
    return [notAnalysedNote, recheckNote, describePauseExpiry(rollout, since, now)];
  }
  return rollout.promotion.committedAt === null
    ? [notAnalysedNote, describePauseExpiry(rollout, since, now)]
    : [describeRequiredDeployStep(rollout), notAnalysedNote, describeDeadlineForUserDeployStep(rollout, since, now)];
};

const describePauseExpiry = (rollout: Rollout, since: Ms, now: Ms): InlineText => {
  const { oldVersion } = formatOldAndNewVersion(rollout.plan);
  const approvalNote = isAwaitingApproval(rollout)
    ? inlineText` It also needs approval, which ${inlineCode('resume')} gives. Approvers: ${describeApprovers(rollout)}.`
    : inlineText``;
  return inlineText`The pause expires at ${formatUtcTimeToMinute(getPauseDeadline(rollout, since), now)} (${inlineCode('hold')}: ${formatDuration(rollout.plan.policy.holdMs)}). After that, ${describeWhoReturnsTraffic(rollout)} returns all traffic to ${oldVersion}.${approvalNote}`;
};

const describeWhoReturnsTraffic = ({ plan }: Rollout): string =>
  plan.watchdog === null ? 'a sweep or the next run' : 'the watchdog, a sweep or the next run';

/** Describes exactly which images the user's own deploy step must apply, for `until: promotion`. */
const describeRequiredDeployStep = (rollout: Rollout): InlineText => {
  const { target } = rollout.plan;
  const images = joinInline(
    target.images.map(
      ({ container, image }) => inlineText`${inlineCode(image)} in the container ${inlineCode(container)}`,
    ),
    ' and ',
  );
  const analysedText = target.template === null ? images : inlineText`the whole pod template, with ${images}`;
  if (isStableOnNewVersion(rollout))
    return inlineText`Stable already runs the analysed image. ${inlineCode('resume')} finishes the rollout.`;
  const meanwhile = rollout.plan.capabilities.supportsAllTraffic
    ? inlineText`Stable gets no traffic meanwhile. The canary serves all users, so keep its Deployment, its Service and its backend in the route.${adviseKeepingStablePodReady(rollout)} Then ${inlineCode('resume')} waits for stable, shifts traffic back to it in analysed steps`
    : inlineText`The canary's pods keep their share of the traffic during stable's rolling update. Then ${inlineCode('resume')} waits for stable`;
  return inlineText`${boldText(inlineText`Now update the Deployment ${target.deployment} with your own deploy step`)} (Helm, Kustomize, a GitOps commit) to exactly what was analysed: ${analysedText}. ${meanwhile} and ${describeCanaryCleanup(target, 'one')}.`;
};

const describeDeadlineForUserDeployStep = (rollout: Rollout, since: Ms, now: Ms): InlineText =>
  inlineText`The pause expires at ${formatUtcTimeToMinute(getPauseDeadline(rollout, since), now)} (${inlineCode('hold')}: ${formatDuration(rollout.plan.policy.holdMs)}). After that, a sweep or the next run checks stable. If stable is ready with the new image, the rollout finishes. If it is ready with the old image, all traffic returns to it. Otherwise the rollout halts and the canary keeps ${findStableRequirement(rollout.plan) === null ? 'serving' : 'its weight'}.`;

export const formatRolloutTimeSpan = (rollout: Rollout, now: Ms): string => {
  const { startedAt, finishedAt } = rollout.record;
  const { pausedBetweenJobsMs } = rollout.control;
  const betweenJobsNote =
    pausedBetweenJobsMs === 0 ? '' : `, ${formatDuration(pausedBetweenJobsMs)} of it between runs`;
  if (finishedAt !== null)
    return `${formatClockMinute(startedAt)} to ${formatUtcTimeToMinute(finishedAt, startedAt)}${betweenJobsNote}`;
  return `since ${formatUtcTimeToMinute(startedAt, now)} (${formatDuration(getRolloutElapsedMs(rollout, now))}${betweenJobsNote})${describeTimeLeft(rollout, now)}`;
};

const formatWaitDeadline = ({ at, outcome }: WaitDeadline, now: Ms): string =>
  `waits until ${formatUtcTimeToSecond(at, now)} at most, then ${outcome}`;

/** The estimate of the remaining time would stand still during a wait, so the wait's deadline replaces it. */
const describeTimeLeft = (rollout: Rollout, now: Ms): string => {
  // The headline gives the deadline of a step that is held.
  if (rollout.phase === 'progressing' && rollout.control.waits.length > 0) return '';
  const [deadline] = listMembers(rollout)
    .filter((member) => !isWaitingForGroup(member))
    .filter(
      (member) =>
        member.control.waits.length > 0 ||
        hasStageFlag(member.stage, 'announcesDeadline') ||
        isWaitNoticeable(member, now),
    )
    .flatMap((member) => findWaitDeadline(member, now) ?? [])
    .toSorted((a, b) => a.at - b.at);
  if (deadline !== undefined) return `, ${formatWaitDeadline(deadline, now)}`;
  // The steps do not advance during a recheck, which may end in a rollback at any moment.
  if (listMembers(rollout).some(({ stage }) => hasStageFlag(stage, 'isRecheck'))) return '';
  const remainingMs = estimateRemainingRolloutMs(rollout);
  return remainingMs === null ? '' : `, at least ${formatDuration(remainingMs)} left`;
};

/**
 * Estimates the rollout's remaining time from the remaining step intervals, plus the analysis of the updated stable.
 * Returns null if the rollout is not in its steps, or waits for other Deployments.
 */
const estimateRemainingRolloutMs = (rollout: Rollout): Ms | null => {
  if (rollout.phase !== 'progressing' || rollout.control.isSampleOnly || isWaitingForGroup(rollout)) return null;
  const step = getLatestStepRecord(rollout);
  const laterStepsMs = rollout.plan.steps
    .slice(rollout.record.steps.length)
    .reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  const currentStepMs = step === null ? 0 : Math.max(0, step.intervalMs - step.heldMs);
  return laterStepsMs + currentStepMs + (endsAtVerdict(rollout.plan) ? 0 : 2 * rollout.plan.timings.finalHoldMs);
};

export const formatStepPosition = (rollout: Rollout): string =>
  `step ${Math.max(1, rollout.step + 1)} of ${Math.max(rollout.plan.steps.length, rollout.step + 1)}`;

const describeHoldDeadline = (rollout: Rollout, now: Ms): string => {
  const deadline = findWaitDeadline(rollout, now);
  return deadline === null ? '' : ` · ${formatWaitDeadline(deadline, now)}`;
};

export const describeHoldReason = (rollout: Rollout, wait: Wait, weight: BasisPoints, now: Ms): InlineText => {
  switch (wait.kind) {
    case 'no-data':
      return inlineText`held at ${formatWeight(weight)}: no data for ${formatMetricName(rollout.plan, wait.metric)} from the canary for ${formatDuration(now - wait.since)}${describeHoldDeadline(rollout, now)}`;
    case 'evidence':
      return inlineText`held at ${formatWeight(weight)}: ${toHeadlineClause(withoutEvidenceScore(wait.why), now)}${describeHoldDeadline(rollout, now)}`;
    case 'paused':
      return inlineText`paused at ${formatWeight(weight)} ${formatPausedBy(wait.by)} · rolls back at ${formatUtcTimeToMinute(findExpiry(rollout, wait, now).at, now)} unless resumed · ${formatStepPosition(rollout)}`;
    case 'approval':
      return inlineText`waiting for approval at ${formatWeight(weight)}${areAllMetricsPassing(rollout) ? ', healthy so far' : ''} · rolls back at ${formatUtcTimeToMinute(findExpiry(rollout, wait, now).at, now)} unless approved · ${formatStepPosition(rollout)}`;
  }
};

/** Returns true if the current step has metrics, all of them have enough data and pass, and no finding is open. */
export const areAllMetricsPassing = (rollout: Rollout): boolean => {
  const metrics = getLatestStepRecord(rollout)?.metrics ?? [];
  const isAnalysed = rollout.control.waits.every(({ kind }) => kind === 'approval' || kind === 'paused');
  return (
    isAnalysed && !hasOpenFinding(rollout) && metrics.length > 0 && metrics.every(({ verdict }) => verdict === 'pass')
  );
};
