// Builds the always-visible lines of a rollout report.

import { rates } from '../analysis/verdict-text.ts';
import { isSameImage } from '../kube/objects/image-name.ts';
import { waitsForApproval } from '../rollout/machine/waiting.ts';
import { countsCohort } from '../rollout/model/cohort.ts';
import type { ContainerImage } from '../rollout/model/plan.ts';
import type { Rollout, Unwatched, Wait } from '../rollout/model/rollout.ts';
import { findStableRequirement } from '../rollout/model/serving.ts';
import { formatCount, formatDuration, formatTime, formatWeight } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import { canaryEnds, ways } from './commands.ts';
import { code, type Inline, joined, link, prose, say, strong, toMarkdown } from './inline.ts';
import { loadLines } from './load.ts';
import { clockMinute, clockTime, instant, instantOfDay } from './numbers.ts';
import { adviseKeepingStable } from './outage.ts';
import { rollbackList, whatFailed } from './rollback.ts';
import {
  approvalEnd,
  currentStep,
  elapsed,
  holdEnd,
  isNewStable,
  mostPressing,
  pausedBy,
  versions,
} from './subject.ts';

/** Describes each wait of an open rollout: its reason, its deadline, and who can end it and how. */
const describeRolloutWaits = (rollout: Rollout, now: Ms): readonly Inline[] => {
  if (rollout.phase === 'left') return describePausedRollout(rollout, now);
  if (rollout.phase !== 'progressing') return [];
  const mostUrgentWait = mostPressing(rollout.waits);
  return rollout.waits.flatMap((wait) => describeWaitDetails(rollout, wait, wait === mostUrgentWait, now));
};

/** The headline states the most urgent wait. Its details and the other waits are reported here. */
const describeWaitDetails = (rollout: Rollout, wait: Wait, isInHeadline: boolean, now: Ms): readonly Inline[] => {
  switch (wait.kind) {
    case 'paused':
      return [
        say`Paused ${pausedBy(wait.by)} since ${instantOfDay(wait.since, now)}. ${describeAnalysisDuringWait(rollout)} To continue, use ${ways(rollout, 'resume')}. Otherwise it is rolled back at ${instant(holdEnd(rollout, wait.since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}).`,
      ];
    case 'approval':
      return [describePendingApproval(rollout, wait.since, now)];
    case 'no-data':
      return isInHeadline
        ? []
        : [say`No data for ${code(wait.metric)} since ${instantOfDay(wait.since, now)}: ${prose(wait.why)}.`];
    case 'evidence':
      return isInHeadline ? [] : [say`Also held: ${prose(wait.why)}.`];
  }
};

/** Describes whether the analysis continues during a wait. Before the first weight, there is no traffic to analyse. */
const describeAnalysisDuringWait = (rollout: Rollout): string =>
  countsCohort(rollout) && rollout.traffic.wanted.cohort !== null
    ? 'The cohort stays on the new version, and a total failure still triggers a rollback.'
    : rollout.traffic.wanted.canary === 0
      ? 'No user gets the new version meanwhile.'
      : 'The analysis continues at this weight, and can still trigger a rollback.';

const MAX_APPROVERS_SHOWN = 20;

const describePendingApproval = (rollout: Rollout, since: Ms, now: Ms): Inline => {
  const { timeoutMs } = rollout.plan.conduct.approval;
  return say`The step at ${formatWeight(rollout.traffic.wanted.canary)} has been waiting for approval since ${instantOfDay(since, now)}. Approvers: ${describeApprovers(rollout)}. To approve, use ${ways(rollout, 'resume')}. ${describeAnalysisDuringWait(rollout)} Without approval it is rolled back at ${instant(approvalEnd(rollout, since), now)} (${code('approval-timeout')}: ${formatDuration(timeoutMs)}).`;
};

const describeApprovers = ({ plan }: Rollout): Inline => {
  const { approvers, selfApproval } = plan.conduct.approval;
  const actor = plan.run.actor?.toLowerCase() ?? null;
  const isExcluded = (login: string): boolean => !selfApproval && login === actor;
  const exclusionNote =
    selfApproval || plan.run.actor === null ? say`` : say`, but not ${plan.run.actor}, who started the rollout`;
  if (approvers.length === 0) return say`anyone who can send commands${exclusionNote}`;
  const logins = approvers.filter((login) => !isExcluded(login));
  if (logins.length === 0) return say`only ${plan.run.actor ?? ''}, who started the rollout and cannot self-approve`;
  const overflowNote = logins.length > MAX_APPROVERS_SHOWN ? ` and ${logins.length - MAX_APPROVERS_SHOWN} more` : '';
  return say`${joined(
    logins.slice(0, MAX_APPROVERS_SHOWN).map((login) => say`${login}`),
    ', ',
  )}${overflowNote}`;
};

const describePausedRollout = (rollout: Rollout, now: Ms): readonly Inline[] => {
  const since = rollout.paused?.since ?? rollout.finishedAt ?? now;
  const endText =
    rollout.reason?.code === 'cancelled'
      ? say`The run was cancelled and left the rollout in place (${code('on-cancel: keep')})`
      : say`The job ended as planned`;
  const notAnalysedNote = say`${endText}. ${strong(say`The canary is not being analysed`)} since ${instantOfDay(rollout.finishedAt ?? since, now)}, until a command, a sweep or the next run picks up the rollout.`;
  return rollout.committedAt === null
    ? [notAnalysedNote, describePauseExpiry(rollout, since, now)]
    : [describeRequiredDeployStep(rollout), notAnalysedNote, describeDeployWaitExpiry(rollout, since, now)];
};

const describePauseExpiry = (rollout: Rollout, since: Ms, now: Ms): Inline => {
  const { from } = versions(rollout.plan);
  const approvalNote = waitsForApproval(rollout)
    ? say` It also needs approval, which ${code('resume')} gives. Approvers: ${describeApprovers(rollout)}.`
    : say``;
  return say`The pause expires at ${instant(holdEnd(rollout, since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}). After that, ${describeWhoReturnsTraffic(rollout)} returns all traffic to ${from}.${approvalNote}`;
};

const describeWhoReturnsTraffic = ({ plan }: Rollout): string =>
  plan.watchdog === null ? 'a sweep or the next run' : 'the watchdog, a sweep or the next run';

/** Describes exactly which images the user's own deploy step must apply, for `until: promotion`. */
const describeRequiredDeployStep = (rollout: Rollout): Inline => {
  const { target } = rollout.plan;
  const images = joined(
    target.images.map(({ container, image }) => say`${code(image)} in the container ${code(container)}`),
    ' and ',
  );
  const analysedText = target.template === null ? images : say`the whole pod template, with ${images}`;
  if (isNewStable(rollout)) return say`Stable already runs the analysed image. ${code('resume')} finishes the rollout.`;
  const meanwhile = rollout.plan.abilities.allTraffic
    ? say`Stable gets no traffic meanwhile. The canary serves all users, so keep its Deployment, its Service and its backend in the route.${adviseKeepingStable(rollout)} Then ${code('resume')} waits for stable, shifts traffic back to it in analysed steps`
    : say`The canary's pods keep their share of the traffic during stable's rolling update. Then ${code('resume')} waits for stable`;
  return say`${strong(say`Now update the Deployment ${target.deployment} with your own deploy step`)} (Helm, Kustomize, a GitOps commit) to exactly what was analysed: ${analysedText}. ${meanwhile} and ${canaryEnds(target, 'one')}.`;
};

const describeDeployWaitExpiry = (rollout: Rollout, since: Ms, now: Ms): Inline =>
  say`The pause expires at ${instant(holdEnd(rollout, since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}). After that, a sweep or the next run checks stable. If stable is ready with the new image, the rollout finishes. If it is ready with the old image, all traffic returns to it. Otherwise the rollout halts and the canary keeps ${findStableRequirement(rollout.plan) === null ? 'serving' : 'its weight'}.`;

const MAX_GAPS_SHOWN = 5;

/** Reports the gaps in the analysis, during which a bad canary would not have been noticed. */
const describeAnalysisGaps = ({ unwatched }: Rollout): readonly Inline[] => {
  const gapTexts = unwatched.slice(0, MAX_GAPS_SHOWN).map(formatAnalysisGap);
  if (gapTexts.length === 0) return [];
  const totalDuration = formatDuration(unwatched.reduce((sum, { from, to }) => sum + Math.max(0, to - from), 0));
  const overflowNote =
    unwatched.length > MAX_GAPS_SHOWN
      ? ` and ${unwatched.length - MAX_GAPS_SHOWN} more times, ${totalDuration} in total`
      : '';
  return [say`${strong(say`Metrics were not analysed`)} from ${gapTexts.join(', from ')}${overflowNote}.`];
};

const formatAnalysisGap = ({ from, to }: Unwatched): string =>
  to - from < 600_000
    ? `${clockTime(from)} to ${instantOfDay(to, from)} (${formatDuration(to - from)})`
    : `${clockMinute(from)} to ${instant(to, from)} (${formatDuration(to - from)})`;

/** Renders a line such as "`shop/checkout` · `1.4.1` → `1.4.2` · since 10:02 UTC · run 812". */
export const subjectLine = (rollout: Rollout, now: Ms): string => {
  const { target, run } = rollout.plan;
  const { from, to } = versions(rollout.plan);
  const parts: Inline[] = [say`${code(`${target.namespace}/${target.deployment}`)}`, say`${from} → ${to}`];
  if (target.template !== null && target.manifest === undefined) parts.push(say`rollback to the previous version`);
  parts.push(say`${formatRolloutTimeSpan(rollout, now)}`);
  if (run.url !== null) parts.push(link(`run ${run.id}`, run.url));
  return toMarkdown(joined(parts, ' · '));
};

const formatRolloutTimeSpan = (rollout: Rollout, now: Ms): string => {
  const { startedAt, finishedAt, leftMs } = rollout;
  const betweenJobsNote = leftMs === 0 ? '' : `, ${formatDuration(leftMs)} of it between jobs`;
  if (finishedAt !== null) return `${clockMinute(startedAt)} to ${instant(finishedAt, startedAt)}${betweenJobsNote}`;
  const remainingMs = estimateRemainingRolloutMs(rollout);
  const remainingText = remainingMs === null ? '' : `, at least ${formatDuration(remainingMs)} left`;
  return `since ${instant(startedAt, now)} (${formatDuration(elapsed(rollout, now))}${betweenJobsNote})${remainingText}`;
};

/** Sums the step intervals that remain. Returns null if the rollout's end does not depend on intervals alone. */
const estimateRemainingRolloutMs = (rollout: Rollout): Ms | null => {
  // A wait for a person has no known length.
  const isWaitingForPerson = rollout.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  if (rollout.phase !== 'progressing' || rollout.checks || isWaitingForPerson) return null;
  const step = currentStep(rollout);
  const laterStepsMs = rollout.plan.steps
    .slice(rollout.steps.length)
    .reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  const currentStepMs = step === null ? 0 : Math.max(0, step.intervalMs - step.heldMs);
  return laterStepsMs + currentStepMs + 2 * rollout.plan.timings.returnMs;
};

/**
 * Renders the paragraphs above the step table, which cover the failure, the current traffic, the impact on users and
 * any waits.
 */
export const storyLines = (rollout: Rollout, now: Ms): readonly string[] => [
  renderOutcomeSummary(rollout),
  ...[...describeRolloutWaits(rollout, now), ...describeAnalysisGaps(rollout)].map(toMarkdown),
];

const renderBulletList = (lines: readonly (Inline | null)[]): string =>
  lines.flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`])).join('\n');

const renderOutcomeSummary = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'rolling-back':
    case 'rolled-back':
      return rollbackList(rollout);
    case 'promoted':
      return renderBulletList([
        ...describeMetricComparisons(rollout),
        ...loadLines(rollout),
        describePromotedImage(rollout),
        describeCompletedCleanup(rollout),
      ]);
    case 'halted':
      return renderBulletList([whatFailed(rollout), ...describeMetricComparisons(rollout)]);
    default:
      return rollout.undoes ? rollbackList(rollout) : '';
  }
};

/** Describes each metric that compares both versions, by its last verdict or by its counts over the whole rollout. */
const describeMetricComparisons = (rollout: Rollout): readonly Inline[] => {
  const getMetricKind = (name: string) => rollout.plan.metrics.find((spec) => spec.name === name)?.kind ?? 'measured';
  return rollout.metrics.flatMap(({ name, total }): readonly Inline[] => {
    if (getMetricKind(name) === 'measured') return [];
    const lastResult = rollout.steps.at(-1)?.metrics.find((metric) => metric.name === name);
    if (lastResult?.verdict === 'pass' && lastResult.odds !== null)
      return [say`${strong(say`${name}`)}: ${prose(lastResult.explanation)}.`];
    if (lastResult?.verdict === 'pending' && rollout.phase === 'promoted')
      return [say`${strong(say`${name}`)} was not analysed: ${prose(lastResult.explanation)}.`];
    if (getMetricKind(name) !== 'counted') return [];
    return [say`${strong(say`${name}`)}: ${rates(total)}.`];
  });
};

/** Describes the rollbacks that dry-run metrics would have triggered. */
export const wouldHaveLines = ({ plan, metrics }: Rollout): readonly Inline[] =>
  metrics.flatMap(({ name, wouldHave }): readonly Inline[] => {
    if (wouldHave === null) return [];
    const weight = plan.steps[wouldHave.step]?.weight;
    const at = weight === undefined ? '' : ` at ${formatWeight(weight)}`;
    return [
      say`Dry run: ${strong(say`${name}`)} would have triggered a rollback${at}, ${formatTime(wouldHave.at)}: ${prose(wouldHave.explanation)}.`,
    ];
  });

export const dryRunLines = (rollout: Rollout): readonly string[] => {
  const { plan, phase } = rollout;
  const lines = wouldHaveLines(rollout);
  const isCleanDryRun = plan.judgement.mode === 'dry-run' && lines.length === 0 && phase === 'promoted';
  return [...lines, ...(isCleanDryRun ? [say`Dry run: no metric would have triggered a rollback.`] : [])].map(
    toMarkdown,
  );
};

const describePromotedImage = (rollout: Rollout): Inline | null => {
  const ids = rollout.observation?.stable?.imageIds ?? [];
  if (ids.length === 0) return null;
  return say`Stable now runs ${joined(ids.map(code), ', ')}.`;
};

/**
 * True if the user's own canary Deployment has its original replicas again. It must also run its original images, or
 * stable's new ones after a promotion.
 */
const isExistingCanaryRestored = ({ phase, plan, observation }: Rollout): boolean => {
  const { pair, images } = plan.target;
  const canary = observation?.canary ?? null;
  if (pair === null || canary === null) return false;
  const expectedImages = phase === 'promoted' ? images : pair.images;
  return canary.rolledOut && canary.replicas === pair.replicas && runsExpectedImages(canary.images, expectedImages);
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
const describeCompletedCleanup = (rollout: Rollout): Inline | null => {
  const { observation, plan } = rollout;
  const { target } = plan;
  if (observation === null) return null;
  const parts: Inline[] = [];
  if (observation.canary === null) parts.push(say`canary resources deleted`);
  if (isExistingCanaryRestored(rollout))
    parts.push(
      say`${code(target.canaryDeployment)} scaled back to ${formatCount(target.pair?.replicas ?? 0)} replicas`,
    );
  if (observation.restored && target.routes.length > 0) parts.push(say`route restored`);
  return parts.length === 0 ? null : say`Cleanup: ${joined(parts, ', ')}.`;
};
