// Builds the always-visible lines of a rollout report.

import { isSameImage } from '../base/kube/image-name.ts';
import { LOGS_METRIC_NAME } from '../base/model/logs.ts';
import { isCountingMatchStep } from '../base/model/matched-users.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { ContainerImage } from '../base/model/plan.ts';
import { findRunningControl } from '../base/model/recheck.ts';
import type { Rollout, UnanalysedPeriod, Wait } from '../base/model/rollout.ts';
import { findStableRequirement } from '../base/model/serving.ts';
import { endsAtVerdict } from '../base/model/until-verdict.ts';
import { formatCount, formatDuration, formatTime, formatWeight } from '../base/util/format.ts';
import type { Ms } from '../base/util/units.ts';
import { formatFailureRates } from '../core/analysis/figures.ts';
import { isAwaitingApproval } from '../core/rollout/status.ts';
import { describeCanaryCleanup, describeWaysToSendCommand } from './commands.ts';
import {
  boldText,
  type InlineText,
  inlineCode,
  inlineLink,
  inlineMessage,
  inlineText,
  joinInline,
  toMarkdown,
} from './inline.ts';
import { describeLoadResults } from './load.ts';
import { describeLogsResult } from './logs.ts';
import { formatClockMinute, formatClockTime, formatUtcTimeToMinute, formatUtcTimeToSecond } from './numbers.ts';
import { adviseKeepingStablePodReady } from './outage.ts';
import { explainMetricFailure, renderRollbackSummary } from './rollback.ts';
import {
  findMostUrgentWait,
  formatPausedBy,
  getApprovalDeadline,
  getLatestStepRecord,
  getPauseDeadline,
  getRolloutElapsedMs,
} from './subject.ts';
import { describePassedCanary } from './until-verdict.ts';
import { formatOldAndNewVersion, isStableOnNewVersion } from './versions.ts';

/**
 * Describes everything that an open rollout is waiting for, such as an approval or metric data. Each line gives the
 * reason, any deadline, and who can end the wait.
 */
const describeRolloutWaits = (rollout: Rollout, now: Ms): readonly InlineText[] => {
  if (rollout.phase === 'left') return describePausedRollout(rollout, now);
  if (rollout.phase !== 'progressing') return [];
  const mostUrgentWait = findMostUrgentWait(rollout.control.waits);
  return rollout.control.waits.flatMap((wait) => describeWaitDetails(rollout, wait, wait === mostUrgentWait, now));
};

/**
 * Describes one thing that the rollout is waiting for. The headline already states the most urgent wait, so only
 * further details are added for that one.
 */
const describeWaitDetails = (rollout: Rollout, wait: Wait, isInHeadline: boolean, now: Ms): readonly InlineText[] => {
  switch (wait.kind) {
    case 'paused':
      return [
        inlineText`Paused ${formatPausedBy(wait.by)} since ${formatUtcTimeToSecond(wait.since, now)}. ${describeAnalysisDuringWait(rollout)} To continue, use ${describeWaysToSendCommand(rollout, 'resume')}. Otherwise it is rolled back at ${formatUtcTimeToMinute(getPauseDeadline(rollout, wait.since), now)} (${inlineCode('hold')}: ${formatDuration(rollout.plan.policy.holdMs)}).`,
      ];
    case 'approval':
      return [describePendingApproval(rollout, wait.since, now)];
    case 'no-data':
      return isInHeadline
        ? []
        : [
            inlineText`No data for ${inlineCode(wait.metric)} since ${formatUtcTimeToSecond(wait.since, now)}: ${inlineMessage(wait.why)}.`,
          ];
    case 'evidence':
      return isInHeadline ? [] : [inlineText`Also held: ${inlineMessage(wait.why)}.`];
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

const MAX_APPROVERS_SHOWN = 20;

const describePendingApproval = (rollout: Rollout, since: Ms, now: Ms): InlineText => {
  const { timeoutMs } = rollout.plan.policy.approval;
  return inlineText`The step at ${formatWeight(rollout.traffic.desired.canary)} has been waiting for approval since ${formatUtcTimeToSecond(since, now)}. Approvers: ${describeApprovers(rollout)}. To approve, use ${describeWaysToSendCommand(rollout, 'resume')}. ${describeAnalysisDuringWait(rollout)} Without approval it is rolled back at ${formatUtcTimeToMinute(getApprovalDeadline(rollout, since), now)} (${inlineCode('approval-timeout')}: ${formatDuration(timeoutMs)}).`;
};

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
      : inlineText`The job ended as planned`;
  const notAnalysedNote = inlineText`${endText}. ${boldText(inlineText`The canary is not being analysed`)} since ${formatUtcTimeToSecond(rollout.record.finishedAt ?? since, now)}, until a command, a sweep or the next run picks up the rollout.`;
  const recheck = rollout.analysis.rechecks?.at(-1);
  const isControlRunning = findRunningControl(rollout.analysis) !== null;
  if (recheck !== undefined && (recheck.outcome === null || isControlRunning)) {
    const state = isControlRunning
      ? 'All users are on the old version, because its comparison with the canary'
      : 'The weight is 0 because a recheck';
    const recheckNote = inlineText`${state} has not finished: ${inlineMessage(recheck.rollbackReason.text)}.`;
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

const MAX_GAPS_SHOWN = 5;

/** Reports the gaps in the analysis, during which a bad canary would not have been noticed. */
const describeAnalysisGaps = ({ analysis: { unanalysedPeriods } }: Rollout): readonly InlineText[] => {
  const gapTexts = unanalysedPeriods.slice(0, MAX_GAPS_SHOWN).map(formatAnalysisGap);
  if (gapTexts.length === 0) return [];
  const totalDuration = formatDuration(
    unanalysedPeriods.reduce((sum, { from, to }) => sum + Math.max(0, to - from), 0),
  );
  const overflowNote =
    unanalysedPeriods.length > MAX_GAPS_SHOWN
      ? ` and ${unanalysedPeriods.length - MAX_GAPS_SHOWN} more times, ${totalDuration} in total`
      : '';
  return [
    inlineText`${boldText(inlineText`Metrics were not analysed`)} from ${gapTexts.join(', from ')}${overflowNote}.`,
  ];
};

const formatAnalysisGap = ({ from, to }: UnanalysedPeriod): string =>
  to - from < 600_000
    ? `${formatClockTime(from)} to ${formatUtcTimeToSecond(to, from)} (${formatDuration(to - from)})`
    : `${formatClockMinute(from)} to ${formatUtcTimeToMinute(to, from)} (${formatDuration(to - from)})`;

/** Renders a line such as "`shop/checkout` · `1.4.1` → `1.4.2` · since 10:02 UTC · run 812". */
export const renderRolloutNameAndVersionsLine = (rollout: Rollout, now: Ms): string => {
  const { target, run } = rollout.plan;
  const { oldVersion, newVersion } = formatOldAndNewVersion(rollout.plan);
  const parts: InlineText[] = [
    inlineText`${inlineCode(`${target.namespace}/${target.deployment}`)}`,
    inlineText`${oldVersion} → ${newVersion}`,
  ];
  if (target.template !== null && target.manifestHash === undefined)
    parts.push(inlineText`rollback to the previous version`);
  parts.push(inlineText`${formatRolloutTimeSpan(rollout, now)}`);
  if (run.url !== null) parts.push(inlineLink(`run ${run.id}`, run.url));
  return toMarkdown(joinInline(parts, ' · '));
};

const formatRolloutTimeSpan = (rollout: Rollout, now: Ms): string => {
  const { startedAt, finishedAt } = rollout.record;
  const { pausedBetweenJobsMs } = rollout.control;
  const betweenJobsNote =
    pausedBetweenJobsMs === 0 ? '' : `, ${formatDuration(pausedBetweenJobsMs)} of it between jobs`;
  if (finishedAt !== null)
    return `${formatClockMinute(startedAt)} to ${formatUtcTimeToMinute(finishedAt, startedAt)}${betweenJobsNote}`;
  const remainingMs = estimateRemainingRolloutMs(rollout);
  const remainingText = remainingMs === null ? '' : `, at least ${formatDuration(remainingMs)} left`;
  return `since ${formatUtcTimeToMinute(startedAt, now)} (${formatDuration(getRolloutElapsedMs(rollout, now))}${betweenJobsNote})${remainingText}`;
};

/**
 * Estimates the rollout's remaining time from the remaining step intervals, plus the analysis of the updated stable.
 * Returns null if the rollout is not in its steps, or waits for a person.
 */
const estimateRemainingRolloutMs = (rollout: Rollout): Ms | null => {
  // The remaining time cannot be estimated while the rollout is paused or waiting for approval.
  const isWaitingForPerson = rollout.control.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  if (rollout.phase !== 'progressing' || rollout.control.isSampleOnly || isWaitingForPerson) return null;
  const step = getLatestStepRecord(rollout);
  const laterStepsMs = rollout.plan.steps
    .slice(rollout.record.steps.length)
    .reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  const currentStepMs = step === null ? 0 : Math.max(0, step.intervalMs - step.heldMs);
  return laterStepsMs + currentStepMs + (endsAtVerdict(rollout.plan) ? 0 : 2 * rollout.plan.timings.finalHoldMs);
};

/**
 * Renders the paragraphs above the step table, which cover the failure, the current traffic, the impact on users and
 * any waits.
 */
export const renderRolloutStatusParagraphs = (rollout: Rollout, now: Ms): readonly string[] => [
  renderOutcomeSummary(rollout),
  ...[...describeRolloutWaits(rollout, now), ...describeAnalysisGaps(rollout)].map(toMarkdown),
];

const renderBulletList = (lines: readonly (InlineText | null)[]): string =>
  lines.flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`])).join('\n');

const renderOutcomeSummary = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'rolling-back':
    case 'rolled-back':
      return renderRollbackSummary(rollout);
    case 'promoted':
    case 'passed':
      return renderBulletList([
        ...describeMetricComparisons(rollout),
        ...describeLoadResults(rollout),
        ...describeLogsResult(rollout),
        ...(rollout.phase === 'passed' ? describePassedCanary(rollout) : [describePromotedImage(rollout)]),
        describeCompletedCleanup(rollout),
      ]);
    case 'halted':
      return renderBulletList([explainMetricFailure(rollout), ...describeMetricComparisons(rollout)]);
    default:
      return rollout.promotion.isUndoing ? renderRollbackSummary(rollout) : '';
  }
};

/** Describes each metric that compares both versions, by its last verdict or by its counts over the whole rollout. */
const describeMetricComparisons = (rollout: Rollout): readonly InlineText[] => {
  const getMetricKind = (name: string) => rollout.plan.metrics.find((spec) => spec.name === name)?.kind ?? 'measured';
  return rollout.analysis.metrics.flatMap(({ name, total }): readonly InlineText[] => {
    if (getMetricKind(name) === 'measured') return [];
    const lastResult = rollout.record.steps.at(-1)?.metrics.find((metric) => metric.name === name);
    if (lastResult?.verdict === 'pass' && lastResult.odds !== null)
      return [inlineText`${boldText(inlineText`${name}`)}: ${inlineMessage(lastResult.explanation)}.`];
    if (lastResult?.verdict === 'pending' && isPromotedOrPassed(rollout.phase))
      return [inlineText`${boldText(inlineText`${name}`)} was not analysed: ${inlineMessage(lastResult.explanation)}.`];
    if (getMetricKind(name) !== 'counted') return [];
    return [inlineText`${boldText(inlineText`${name}`)}: ${formatFailureRates(total)} in the whole rollout.`];
  });
};

/** Describes the rollbacks that dry-run metrics would have triggered. */
export const describeDryRunRollbacks = ({ plan, analysis }: Rollout): readonly InlineText[] =>
  [...analysis.metrics, { name: LOGS_METRIC_NAME, dryRunFailure: analysis.logs?.dryRunFailure ?? null }].flatMap(
    ({ name, dryRunFailure }): readonly InlineText[] => {
      if (dryRunFailure === null) return [];
      const weight = plan.steps[dryRunFailure.step]?.weight;
      const at = weight === undefined ? '' : ` at ${formatWeight(weight)}`;
      return [
        inlineText`Dry run: ${boldText(inlineText`${name}`)} would have triggered a rollback${at}, ${formatTime(dryRunFailure.at)}: ${inlineMessage(dryRunFailure.explanation)}.`,
      ];
    },
  );

export const renderDryRunResults = (rollout: Rollout): readonly string[] => {
  const { plan, phase } = rollout;
  const lines = describeDryRunRollbacks(rollout);
  if (plan.analysis.mode === 'dry-run' && lines.length === 0 && isPromotedOrPassed(phase))
    return [toMarkdown(inlineText`Dry run: no metric would have triggered a rollback.`)];
  return lines.map(toMarkdown);
};

const describePromotedImage = (rollout: Rollout): InlineText | null => {
  const ids = rollout.observation?.stable?.imageIds ?? [];
  if (ids.length === 0) return null;
  return inlineText`Stable now runs ${joinInline(ids.map(inlineCode), ', ')}.`;
};

/**
 * True if the user's own canary Deployment has its original replicas again. It must also run its original images, or
 * stable's new ones after a promotion.
 */
const isUserProvidedCanaryRestored = ({ phase, plan, observation }: Rollout): boolean => {
  const { existingCanary, images } = plan.target;
  const canary = observation?.canary ?? null;
  if (existingCanary === null || canary === null) return false;
  const expectedImages = phase === 'promoted' ? images : existingCanary.images;
  return (
    canary.rolledOut && canary.replicas === existingCanary.replicas && runsExpectedImages(canary.images, expectedImages)
  );
};

const runsExpectedImages = (
  actualImages: readonly ContainerImage[],
  expectedImages: readonly ContainerImage[],
): boolean =>
  expectedImages.every((expectedImage) =>
    actualImages.some(
      ({ container, image }) => container === expectedImage.container && isSameImage(image, expectedImage.image),
    ),
  );

/** Describes only the cleanup that the last poll of the cluster confirmed. */
const describeCompletedCleanup = (rollout: Rollout): InlineText | null => {
  const { observation, plan } = rollout;
  const { target } = plan;
  if (observation === null) return null;
  const parts: InlineText[] = [];
  if (observation.canary === null) parts.push(inlineText`canary resources deleted`);
  if (isUserProvidedCanaryRestored(rollout))
    parts.push(
      inlineText`${inlineCode(target.canaryDeployment)} scaled back to ${formatCount(target.existingCanary?.replicas ?? 0)} replicas`,
    );
  if (observation.isRouteRestored && target.routes.length > 0) parts.push(inlineText`route restored`);
  return parts.length === 0 ? null : inlineText`Cleanup: ${joinInline(parts, ', ')}.`;
};
