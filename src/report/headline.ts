import { hasConfigPosition } from '../base/findings/position.ts';
import { listMembers } from '../base/model/group.ts';
import { hasLogsPreset } from '../base/model/logs.ts';
import { findLostAccess } from '../base/model/lost-access.ts';
import { isCountingMatchStep } from '../base/model/matched-users.ts';
import { hasOpenFinding } from '../base/model/open-finding.ts';
import type { FirstRelease, PlanDetails, RunOutcome } from '../base/model/outcome.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isSplitByRouter, isStableUpdatedUnderTraffic } from '../base/model/serving.ts';
import { hasStageFlag } from '../base/model/stages.ts';
import { getReachedStepWeight } from '../base/model/trickle.ts';
import { formatDuration, formatWeight } from '../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../base/util/units.ts';
import { findCanaryStartError, findWhyNotAnalysed, formatAllTrafficPhrase } from '../core/rollout/status.ts';
import { describeMissingAnalysis } from './analysed.ts';
import { buildExternalControllerHeadline } from './controllers/headline.ts';
import { truncateWithEllipsis } from './escape.ts';
import { formatAbortCause, formatReasonClause, formatReasonSuffix } from './headline-cause.ts';
import {
  formatConcernsSuffix,
  formatFailedGateSuffix,
  formatLogsOnlySuffix,
  formatOutOfServiceSuffix,
  formatSkippedStepsSuffix,
} from './headline-caveats.ts';
import {
  type InlineText,
  inlineCode,
  inlineMessage,
  inlineText,
  joinInline,
  toHeadlineClause,
  toMarkdown,
  toPlainText,
} from './inline.ts';
import { formatTruncatedNameList, formatUtcTimeToMinute } from './numbers.ts';
import { summariseStableOutage } from './outage.ts';
import { buildControlCommandHeadline, buildUnchangedHeadline } from './overview.ts';
import { buildPlanHeadline, selectRiskiestPlan } from './plan-headline.ts';
import {
  findMostUrgentWait,
  formatMetricName,
  formatPausedBy,
  formatSubjectName,
  getLastKnownWeight,
  getLatestStepRecord,
  getNewVersionWeight,
  getPauseDeadline,
  getRollingBackIcon,
  getRolloutElapsedMs,
  isMetricUnanalysed,
  isTrafficConfirmedOnStable,
  type ReportSubject,
  wasRolloutAborted,
} from './subject.ts';
import { formatTrafficWarningSuffix } from './traffic-warnings.ts';
import {
  formatOldAndNewVersion,
  formatRollbackTarget,
  formatShortImageVersion,
  hasStableOldVersion,
  isStableOnNewVersion,
} from './versions.ts';
import { areAllMetricsPassing, describeHoldReason, formatStepPosition } from './waits.ts';

const listOtherMemberNames = (plan: Plan, members: readonly { readonly plan: Plan }[] = []): readonly string[] =>
  members.map((member) => member.plan.target.deployment).filter((name) => name !== plan.target.deployment);

const formatOtherMembersSuffix = ({ plan, members }: Rollout | PlanDetails): string => {
  const names = listOtherMemberNames(plan, members);
  return names.length === 0 ? '' : ` · together with ${formatTruncatedNameList(names)}`;
};

/**
 * Builds the report's first line, which by itself shows whether the release is fine. `cluster` is the cluster name to
 * use if there is no rollout yet.
 */
export const buildReportHeadline = (subject: ReportSubject, now: Ms, cluster: string | null = null): InlineText =>
  inlineText`${describeOutcome(subject, now, cluster)}${formatMissingAnalysisSuffix(subject)}`;

const formatMissingAnalysisSuffix = (subject: ReportSubject): InlineText => {
  const text = describeMissingAnalysis(subject);
  return text === null ? inlineText`` : inlineText` · ${inlineMessage(text)}`;
};

const describeOutcome = (subject: ReportSubject, now: Ms, cluster: string | null): InlineText => {
  if ('rollout' in subject && subject.rollout.plan.controller !== undefined)
    return buildExternalControllerHeadline(subject.rollout, now, formatReasonSuffix(subject.rollout, now));
  switch (subject.kind) {
    case 'running':
      return inlineText`${buildRunningHeadline(subject.rollout, now)}${formatOtherMembersSuffix(subject.rollout)}`;
    case 'finished':
      return inlineText`${buildFinishedHeadline(subject.rollout, now)}${formatOtherMembersSuffix(subject.rollout)}`;
    case 'unchanged':
      return buildUnchangedHeadline(subject, formatReasonClause(subject.reason, now), cluster);
    case 'planned': {
      const details = selectRiskiestPlan(subject.details);
      return inlineText`${buildPlanHeadline({ ...subject, details })}${formatOutOfServiceSuffix(details.plan.target.wholeRelease)}${formatOtherMembersSuffix(details)}`;
    }
    case 'first-release':
      return inlineText`${buildFirstReleaseHeadline(subject, now, cluster)}${formatOutOfServiceSuffix(subject.wholeRelease)}${formatTrafficWarningSuffix(subject)}`;
    case 'accepted':
      return buildControlCommandHeadline(subject, now, cluster);
    case 'rejected':
      return buildRejectedHeadline(subject, now, cluster);
  }
};

export const renderHeadlineMarkdown = (subject: ReportSubject, now: Ms, cluster: string | null = null): string =>
  `### ${toMarkdown(buildReportHeadline(subject, now, cluster))}`;

/** Formats the headline as a GitHub commit status description, which is limited to 140 characters. */
export const formatCommitStatusDescription = (
  subject: ReportSubject,
  now: Ms,
  cluster: string | null = null,
): string => {
  const suffix = truncateWithEllipsis(toPlainText(formatMissingAnalysisSuffix(subject)), 80);
  return truncateWithEllipsis(toPlainText(describeOutcome(subject, now, cluster)), 140 - suffix.length) + suffix;
};

const formatDeploymentNameFromPlan = ({ target, run }: Plan): InlineText =>
  formatSubjectName(target.deployment, run.cluster);

const buildRunningHeadline = (rollout: Rollout, now: Ms): InlineText => {
  const deployment = formatDeploymentNameFromPlan(rollout.plan);
  const [from, { newVersion }] = [formatRollbackTarget(rollout), formatOldAndNewVersion(rollout.plan)];
  const lostAccess = findLostAccess(rollout.record);
  if (lostAccess !== null && rollout.record.finishedAt === null)
    return inlineText`⛔ ${deployment}: this run lost access to the cluster at ${formatWeight(rollout.traffic.verified?.canary ?? 0)} on ${newVersion}, and cannot roll back. Run the ${inlineCode('abort')} command with a new login. Cause: ${inlineMessage(lostAccess.reason)}`;
  if (hasStageFlag(rollout.stage, 'awaitsReplacedPods') && rollout.record.finishedAt === null)
    return inlineText`🟠 ${deployment}: waiting for new pods of ${newVersion}: ${toHeadlineClause(rollout.analysis.disruptions?.at(-1)?.reason ?? '', now)}`;
  if (hasStageFlag(rollout.stage, 'isControl') && rollout.record.finishedAt === null)
    return inlineText`🟠 ${deployment}: comparing ${newVersion} with a fresh pod of ${from}, which serves all users meanwhile`;
  if (hasStageFlag(rollout.stage, 'isRecheck') && rollout.record.finishedAt === null)
    return inlineText`🟠 ${deployment}: rechecking at weight 0 whether ${newVersion} is the cause of a finding in ${formatMetricName(rollout.plan, rollout.analysis.rechecks?.at(-1)?.rollbackReason.metric ?? 'metrics')}`;
  switch (rollout.phase) {
    case 'preparing':
      return buildStartingHeadline(rollout, now);
    case 'promoting':
      if (rollout.promotion.isUndoing) {
        return inlineText`${getRollingBackIcon(rollout)} ${deployment}: rolling back to ${from}${formatReasonSuffix(rollout, now)}${describeTrafficDuringRollback(rollout, from)}`;
      }
      return inlineText`🟡 ${deployment}: promoting ${newVersion}: ${describePromotionStage(rollout)}`;
    case 'rolling-back':
      return inlineText`${getRollingBackIcon(rollout)} ${deployment}: rolling back ${newVersion}${formatReasonSuffix(rollout, now)}${describeTrafficDuringRollback(rollout, from)}`;
    case 'passing':
      return inlineText`🟡 ${deployment}: ${newVersion} has ended its steps · removing the canary`;
    case 'progressing':
      return buildProgressingHeadline(rollout, now);
    default:
      return buildFinishedHeadline(rollout, now);
  }
};

const buildStartingHeadline = (rollout: Rollout, now: Ms): InlineText => {
  const { oldVersion, newVersion } = formatOldAndNewVersion(rollout.plan);
  const startError = findCanaryStartError(rollout);
  return startError === null
    ? inlineText`🟡 ${formatDeploymentNameFromPlan(rollout.plan)}: starting canary ${newVersion} next to ${oldVersion}, no traffic yet`
    : inlineText`🟠 ${formatDeploymentNameFromPlan(rollout.plan)}: ${newVersion} is not starting and has no traffic: ${toHeadlineClause(startError, now)}`;
};

const buildProgressingHeadline = (rollout: Rollout, now: Ms): InlineText => {
  const deployment = formatDeploymentNameFromPlan(rollout.plan);
  const { newVersion } = formatOldAndNewVersion(rollout.plan);
  const outage = summariseStableOutage(rollout);
  if (outage !== null) return inlineText`🟠 ${deployment}: ${outage} · ${formatStepPosition(rollout)}`;
  const wait = findMostUrgentWait(rollout.control.waits);
  const weight = rollout.traffic.verified?.canary ?? 0;
  if (wait !== null)
    return inlineText`🟠 ${deployment}: ${describeHoldReason(rollout, wait, weight, now)}${formatConcernsSuffix(listMembers(rollout))}`;
  if (rollout.control.isSampleOnly)
    return inlineText`🟡 ${deployment}: ${formatWeight(weight)} of traffic on ${newVersion}, paused; checking its metrics once`;
  if (isCountingMatchStep(rollout))
    return inlineText`🟡 ${deployment}: only the cohort is on ${newVersion} · ${formatStepPosition(rollout)}`;
  const desiredWeight = rollout.traffic.desired.canary;
  if (desiredWeight !== weight) {
    return inlineText`🟡 ${deployment}: shifting ${newVersion} from ${formatWeight(weight)} to ${formatWeight(desiredWeight)} of traffic · ${formatStepPosition(rollout)}`;
  }
  return inlineText`🟡 ${deployment}: ${formatWeight(weight)} of traffic on ${newVersion}, ${describeCanaryHealth(rollout)}${formatConcernsSuffix(listMembers(rollout))} · ${formatStepPosition(rollout)}`;
};

/** Describes the canary's health for the headline. It is never called healthy before there is data to support that. */
const describeCanaryHealth = (rollout: Rollout): string => {
  if (hasOpenFinding(rollout)) return 'watching whether a finding returns';
  const metrics = getLatestStepRecord(rollout)?.metrics ?? [];
  if (rollout.checks.load?.answeredAt != null && metrics.every(isMetricUnanalysed)) return 'healthy under load so far';
  if (rollout.plan.metrics.length === 0 && !hasLogsPreset(rollout.plan.analysis)) return 'its pods are ready';
  return metrics.every(isMetricUnanalysed) ? 'waiting for metrics' : 'healthy so far';
};

const describeCanaryShare = (rollout: Rollout): InlineText => {
  const outage = summariseStableOutage(rollout);
  if (outage !== null) return inlineText`${outage}; `;
  const weight = getLastKnownWeight(rollout);
  return weight === null ? inlineText`` : inlineText`${formatWeight(weight)} of traffic on the canary, `;
};

const describePromotionStage = (rollout: Rollout): InlineText => {
  const shareText = describeCanaryShare(rollout);
  const { stage } = rollout;
  if (hasStageFlag(stage, 'isHelmHandover')) return inlineText`${shareText}running Helm`;
  if (hasStageFlag(stage, 'awaitsUserDeploy'))
    return inlineText`${shareText}waiting for stable to run the analysed image`;
  if (hasStageFlag(stage, 'isReportedAsStableUpdate')) return inlineText`${shareText}updating stable`;
  if (hasStageFlag(stage, 'isFallbackToCanary'))
    return inlineText`${shareText}halting; the canary keeps the traffic that it can serve`;
  if (stage.name === 'drain-stable') return inlineText`${shareText}draining the updated stable for a second comparison`;
  if (hasStageFlag(stage, 'isTrafficReturn')) return inlineText`${shareText}shifting traffic to the updated stable`;
  if (hasStageFlag(stage, 'isFullLoad')) return inlineText`${shareText}analysing it at full load`;
  if (rollout.promotion.committedAt === null) return inlineText`${shareText}preparing to update stable`;
  return inlineText`${shareText}cleaning up`;
};

const describeTrafficDuringRollback = (rollout: Rollout, from: InlineText): InlineText => {
  const outage = summariseStableOutage(rollout);
  if (outage !== null) return inlineText` · ${outage}`;
  if (rollout.traffic.firstTrafficAt === null) return inlineText` · it never had traffic`;
  if (isTrafficConfirmedOnStable(rollout)) return inlineText` · all traffic is on ${from} again`;
  return inlineText` · shifting traffic back to ${from}`;
};

const buildRolledBackHeadline = (rollout: Rollout, at: InlineText, now: Ms): InlineText => {
  const release = inlineText`${formatDeploymentNameFromPlan(rollout.plan)}: ${formatOldAndNewVersion(rollout.plan).newVersion}`;
  const outage = summariseStableOutage(rollout);
  const impact = outage === null ? inlineText`` : inlineText` · ${outage}`;
  if (!wasRolloutAborted(rollout))
    return inlineText`🔴 ${release} rolled back ${at}${formatReasonSuffix(rollout, now)}${impact}${formatFailedGateSuffix(rollout)}`;
  const traffic =
    outage === null && isTrafficConfirmedOnStable(rollout)
      ? inlineText` · all traffic is on ${formatRollbackTarget(rollout)}`
      : impact;
  return inlineText`⏹️ ${release} aborted ${at}${formatAbortCause(rollout, now)}${traffic}`;
};

const buildFinishedHeadline = (rollout: Rollout, now: Ms): InlineText => {
  const deployment = formatDeploymentNameFromPlan(rollout.plan);
  const { newVersion } = formatOldAndNewVersion(rollout.plan);
  const durationText = formatDuration(getRolloutElapsedMs(rollout, now));
  const isAnalysed = findWhyNotAnalysed(rollout) === null;
  const outOfService =
    formatOutOfServiceSuffix(rollout.plan.target.wholeRelease) +
    formatTrafficWarningSuffix({ kind: 'finished', rollout });
  const caveats = inlineText`${formatSkippedStepsSuffix(rollout)}${outOfService}${isAnalysed ? formatLogsOnlySuffix(rollout) : ''}${formatConcernsSuffix(listMembers(rollout))}`;
  switch (rollout.phase) {
    case 'promoted':
      return inlineText`🟢 ${deployment}: ${newVersion} ${outOfService === '' ? `serves ${formatAllTrafficPhrase(rollout)}` : 'is released'} · ${durationText}${caveats}`;
    case 'passed':
      return inlineText`🟢 ${deployment}: ${newVersion} ${isAnalysed ? 'passed' : 'ran'} as a canary, and is ready to deploy · ${durationText}${caveats}`;
    case 'rolled-back':
      return buildRolledBackHeadline(rollout, describeWeightAndTimeAtRollback(rollout, durationText), now);
    case 'left':
      return buildPausedHeadline(rollout, now);
    default:
      return inlineText`⛔ ${deployment}: halted${rollout.promotion.committedAt === null ? '' : ' while promoting'}: ${describeTrafficSplit(rollout)}${formatReasonSuffix(rollout, now)}${formatFailedGateSuffix(rollout)}`;
  }
};

/** Describes how far the rollout had come when it was rolled back, such as `at 20% after 3m`. */
const describeWeightAndTimeAtRollback = (rollout: Rollout, durationText: string): InlineText => {
  const hadAllTraffic = rollout.promotion.committedAt !== null || rollout.promotion.hadAllTraffic === true;
  const step = getLatestStepRecord(rollout);
  const weight = hadAllTraffic ? ALL_TRAFFIC : step && getReachedStepWeight(step);
  if (rollout.traffic.firstTrafficAt === null) return inlineText`after ${durationText}, before it had traffic`;
  // With `route: replicas`, the first weight is only reached when its pods are ready.
  const isStarting = !isSplitByRouter(rollout) && rollout.step === 0 && step?.verifiedAt === null;
  if (weight === null || isStarting) return inlineText`after ${durationText}, before its first step`;
  const share = isCountingMatchStep(rollout) ? 'on the cohort' : `at ${formatWeight(weight)}`;
  return inlineText`${share} after ${durationText}`;
};

/**
 * Builds the headline of a paused rollout that no job is running. The canary's health is only known up to the end of
 * the last job.
 */
const buildPausedHeadline = (rollout: Rollout, now: Ms): InlineText => {
  const deployment = formatDeploymentNameFromPlan(rollout.plan);
  const { newVersion } = formatOldAndNewVersion(rollout.plan);
  const { paused } = rollout.control;
  const { finishedAt } = rollout.record;
  const until = paused === null ? '' : ` until ${formatUtcTimeToMinute(getPauseDeadline(rollout, paused.since), now)}`;
  const resume = inlineText`waiting for ${inlineCode('resume')}${until}`;
  if (rollout.promotion.committedAt !== null) {
    const waitText = isStableOnNewVersion(rollout)
      ? resume
      : inlineText`waiting for your deploy step to update stable${until}`;
    return inlineText`🟠 ${deployment}: ${describeTrafficSplit(rollout)}${formatConcernsSuffix(listMembers(rollout))} · ${waitText}`;
  }
  const weight = getNewVersionWeight(rollout);
  const at = weight === null ? inlineText`` : inlineText` at ${formatWeight(weight)}`;
  const by = paused === null ? formatReasonSuffix(rollout, now) : inlineText` ${formatPausedBy(paused.by)}`;
  const healthText =
    areAllMetricsPassing(rollout) && finishedAt !== null
      ? `, healthy until ${formatUtcTimeToMinute(finishedAt, now)}`
      : '';
  return inlineText`🟠 ${deployment}: ${newVersion} paused${at}${by}${healthText}${formatConcernsSuffix(listMembers(rollout))} · ${resume}`;
};

/** Describes the traffic split from the last confirmed weight, and never guesses an unknown one. */
const describeTrafficSplit = (rollout: Rollout): InlineText => {
  const outage = summariseStableOutage(rollout);
  if (outage !== null) return outage;
  const { newVersion } = formatOldAndNewVersion(rollout.plan);
  const weight = getLastKnownWeight(rollout);
  if (weight === null) return inlineText`the traffic split could not be confirmed`;
  if (weight === ALL_TRAFFIC && rollout.plan.target.routeAffinity !== undefined)
    return inlineText`new sessions go to the canary (${newVersion}), and older ones may still be on stable`;
  if (weight === ALL_TRAFFIC) return inlineText`${formatAllTrafficPhrase(rollout)} is on the canary (${newVersion})`;
  if (weight === 0) return inlineText`all traffic is on stable`;
  return inlineText`${formatWeight(weight)} of traffic on ${newVersion}, the rest on ${describeStableVersion(rollout)}`;
};

/**
 * Describes the version that stable's users get. During its rolling update, stable runs both the old and the new
 * version.
 */
const describeStableVersion = (rollout: Rollout): InlineText => {
  if (
    rollout.promotion.committedAt === null ||
    !isStableUpdatedUnderTraffic(rollout.plan) ||
    hasStableOldVersion(rollout)
  )
    return formatOldAndNewVersion(rollout.plan).oldVersion;
  return isStableOnNewVersion(rollout) ? inlineText`the updated stable` : inlineText`the partly updated stable`;
};

const FIRST_RELEASE_ICONS = { 'rolled-back': '🔴', aborted: '⏹️', halted: '⛔' } as const;

const buildFirstReleaseHeadline = (
  { status, subject, reason, wholeRelease, isDeployedByOtherTool, noCanaryCause }: FirstRelease,
  now: Ms,
  cluster: string | null,
): InlineText => {
  const deployment = formatSubjectName(subject.deployment, cluster);
  if (noCanaryCause === 'no-canary' && isPromotedOrPassed(status)) {
    const versions = joinInline([...new Set(subject.images.map(formatShortImageVersion))].map(inlineCode), ', ');
    return inlineText`🟢 ${deployment}: ${versions} is ${status === 'passed' ? 'left to your deploy command' : 'released'}`;
  }
  if (status === 'passed') return inlineText`🟢 ${deployment}: no canary ran. ${formatReasonClause(reason, now)}`;
  if (isDeployedByOtherTool || (status === 'planned' && noCanaryCause === 'no-canary'))
    return inlineText`⚪ ${deployment}: plan: no canary would run. ${formatReasonClause(reason, now)}`;
  if (wholeRelease !== undefined && wholeRelease.isFirst !== true) {
    if (status === 'planned')
      return inlineText`⚪ ${deployment}: plan: its pods do not change, so the rest would be applied without a canary`;
    const isDeleted = wholeRelease.changes.some(
      ({ ref, action }) => action === 'delete' && ref.kind === 'Deployment' && ref.name === subject.deployment,
    );
    if (status === 'promoted' && isDeleted)
      return inlineText`🟢 ${deployment}: deleted, and the other changes applied without a canary`;
    if (status === 'promoted')
      return inlineText`🟢 ${deployment}: applied without a canary, because its pods do not change`;
    return inlineText`${FIRST_RELEASE_ICONS[status]} ${deployment}: ${toHeadlineClause(reason.text, now, subject.images)}`;
  }
  if (status === 'planned')
    return inlineText`⚪ ${deployment}: plan: it does not exist yet and would be created without canary analysis`;
  if (status === 'promoted') return inlineText`🟢 ${deployment}: first release: created and ready`;
  return inlineText`${FIRST_RELEASE_ICONS[status]} ${deployment}: first release: ${toHeadlineClause(reason.text, now, subject.images)}`;
};

const buildRejectedHeadline = (
  outcome: RunOutcome & { readonly kind: 'rejected' },
  now: Ms,
  cluster: string | null,
): InlineText => {
  const name = formatSubjectName(outcome.subject?.deployment ?? 'canary-rollout', cluster);
  const configErrorCount = outcome.findings.filter(hasConfigPosition).length;
  if (configErrorCount > 0) {
    return inlineText`⚪ ${name}: nothing was touched: ${configErrorCount === 1 ? '1 error' : `${configErrorCount} errors`} in the configuration`;
  }
  if (outcome.reason.code === 'command-refused')
    return inlineText`⚪ ${name}: refused: ${formatReasonClause(outcome.reason, now)}`;
  // A finding is printed in full below the headline.
  const cause =
    outcome.findings.length > 0 ? toHeadlineClause(outcome.reason.text, now) : formatReasonClause(outcome.reason, now);
  return inlineText`⚪ ${name}: nothing was touched: ${cause}`;
};
