// The visible lines of a rollout report.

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

/** What an open rollout waits for, until when, who can end it and how. */
const waitingLines = (rollout: Rollout, now: Ms): readonly Inline[] => {
  if (rollout.phase === 'left') return leftLines(rollout, now);
  if (rollout.phase !== 'progressing') return [];
  const first = mostPressing(rollout.waits);
  return rollout.waits.flatMap((wait) => waitLines(rollout, wait, wait === first, now));
};

/** The headline states the most urgent wait. Its details and the other waits are reported here. */
const waitLines = (rollout: Rollout, wait: Wait, isReported: boolean, now: Ms): readonly Inline[] => {
  switch (wait.kind) {
    case 'paused':
      return [
        say`Paused ${pausedBy(wait.by)} since ${instantOfDay(wait.since, now)}. ${standing(rollout)} To continue, use ${ways(rollout, 'resume')}. Otherwise it is rolled back at ${instant(holdEnd(rollout, wait.since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}).`,
      ];
    case 'approval':
      return [approvalLine(rollout, wait.since, now)];
    case 'no-data':
      return isReported
        ? []
        : [say`No data for ${code(wait.metric)} since ${instantOfDay(wait.since, now)}: ${prose(wait.why)}.`];
    case 'evidence':
      return isReported ? [] : [say`Also held: ${prose(wait.why)}.`];
  }
};

/** Before the first weight there is no traffic to analyse. */
const standing = (rollout: Rollout): string =>
  countsCohort(rollout) && rollout.traffic.wanted.cohort !== null
    ? 'The cohort stays on the new version, and a total failure still triggers a rollback.'
    : rollout.traffic.wanted.canary === 0
      ? 'No user gets the new version meanwhile.'
      : 'The analysis continues at this weight, and can still trigger a rollback.';

const LOGINS = 20;

const approvalLine = (rollout: Rollout, since: Ms, now: Ms): Inline => {
  const { timeoutMs } = rollout.plan.conduct.approval;
  return say`The step at ${formatWeight(rollout.traffic.wanted.canary)} has been waiting for approval since ${instantOfDay(since, now)}. Approvers: ${whoMayApprove(rollout)}. To approve, use ${ways(rollout, 'resume')}. ${standing(rollout)} Without approval it is rolled back at ${instant(approvalEnd(rollout, since), now)} (${code('approval-timeout')}: ${formatDuration(timeoutMs)}).`;
};

const whoMayApprove = ({ plan }: Rollout): Inline => {
  const { approvers, selfApproval } = plan.conduct.approval;
  const actor = plan.run.actor?.toLowerCase() ?? null;
  const isOut = (login: string): boolean => !selfApproval && login === actor;
  const mayNot =
    selfApproval || plan.run.actor === null ? say`` : say`, but not ${plan.run.actor}, who started the rollout`;
  if (approvers.length === 0) return say`anyone who can send commands${mayNot}`;
  const logins = approvers.filter((login) => !isOut(login));
  if (logins.length === 0) return say`only ${plan.run.actor ?? ''}, who started the rollout and cannot self-approve`;
  const more = logins.length > LOGINS ? ` and ${logins.length - LOGINS} more` : '';
  return say`${joined(
    logins.slice(0, LOGINS).map((login) => say`${login}`),
    ', ',
  )}${more}`;
};

const leftLines = (rollout: Rollout, now: Ms): readonly Inline[] => {
  const since = rollout.paused?.since ?? rollout.finishedAt ?? now;
  const ended =
    rollout.reason?.code === 'cancelled'
      ? say`The run was cancelled and left the rollout in place (${code('on-cancel: keep')})`
      : say`The job ended as planned`;
  const nobody = say`${ended}. ${strong(say`The canary is not being analysed`)} since ${instantOfDay(rollout.finishedAt ?? since, now)}, until a command, a sweep or the next run picks up the rollout.`;
  return rollout.committedAt === null
    ? [nobody, holdLine(rollout, since, now)]
    : [deployLine(rollout), nobody, stableFirstLine(rollout, since, now)];
};

const holdLine = (rollout: Rollout, since: Ms, now: Ms): Inline => {
  const { from } = versions(rollout.plan);
  const asWell = waitsForApproval(rollout)
    ? say` It also needs approval, which ${code('resume')} gives. Approvers: ${whoMayApprove(rollout)}.`
    : say``;
  return say`The pause expires at ${instant(holdEnd(rollout, since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}). After that, ${watchers(rollout)} returns all traffic to ${from}.${asWell}`;
};

const watchers = ({ plan }: Rollout): string =>
  plan.watchdog === null ? 'a sweep or the next run' : 'the watchdog, a sweep or the next run';

/** `until: promotion`: what the user's own deploy step has to do, exactly. */
const deployLine = (rollout: Rollout): Inline => {
  const { target } = rollout.plan;
  const images = joined(
    target.images.map(({ container, image }) => say`${code(image)} in the container ${code(container)}`),
    ' and ',
  );
  const analysed = target.template === null ? images : say`the whole pod template, with ${images}`;
  if (isNewStable(rollout)) return say`Stable already runs the analysed image. ${code('resume')} finishes the rollout.`;
  const meanwhile = rollout.plan.abilities.allTraffic
    ? say`Stable gets no traffic meanwhile. The canary serves all users, so keep its Deployment, its Service and its backend in the route.${adviseKeepingStable(rollout)} Then ${code('resume')} waits for stable, shifts traffic back to it in analysed steps`
    : say`The canary's pods keep their share of the traffic during stable's rolling update. Then ${code('resume')} waits for stable`;
  return say`${strong(say`Now update the Deployment ${target.deployment} with your own deploy step`)} (Helm, Kustomize, a GitOps commit) to exactly what was analysed: ${analysed}. ${meanwhile} and ${canaryEnds(target, 'one')}.`;
};

const stableFirstLine = (rollout: Rollout, since: Ms, now: Ms): Inline =>
  say`The pause expires at ${instant(holdEnd(rollout, since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}). After that, a sweep or the next run checks stable. If stable is ready with the new image, the rollout finishes. If it is ready with the old image, all traffic returns to it. Otherwise the rollout halts and the canary keeps ${findStableRequirement(rollout.plan) === null ? 'serving' : 'its weight'}.`;

const SPANS = 5;

/** Gaps in the analysis, during which a bad canary would not have been noticed. */
const unwatchedLines = ({ unwatched }: Rollout): readonly Inline[] => {
  const shown = unwatched.slice(0, SPANS).map(spanText);
  if (shown.length === 0) return [];
  const all = formatDuration(unwatched.reduce((sum, { from, to }) => sum + Math.max(0, to - from), 0));
  const more = unwatched.length > SPANS ? ` and ${unwatched.length - SPANS} more times, ${all} in total` : '';
  return [say`${strong(say`Metrics were not analysed`)} from ${shown.join(', from ')}${more}.`];
};

const spanText = ({ from, to }: Unwatched): string =>
  to - from < 600_000
    ? `${clockTime(from)} to ${instantOfDay(to, from)} (${formatDuration(to - from)})`
    : `${clockMinute(from)} to ${instant(to, from)} (${formatDuration(to - from)})`;

/** `shop/checkout` · `1.4.1` → `1.4.2` · since 10:02 UTC · run 812 */
export const subjectLine = (rollout: Rollout, now: Ms): string => {
  const { target, run } = rollout.plan;
  const { from, to } = versions(rollout.plan);
  const parts: Inline[] = [say`${code(`${target.namespace}/${target.deployment}`)}`, say`${from} → ${to}`];
  if (target.template !== null && target.manifest === undefined) parts.push(say`rollback to the previous version`);
  parts.push(say`${timeSpan(rollout, now)}`);
  if (run.url !== null) parts.push(link(`run ${run.id}`, run.url));
  return toMarkdown(joined(parts, ' · '));
};

const timeSpan = (rollout: Rollout, now: Ms): string => {
  const { startedAt, finishedAt, leftMs } = rollout;
  const between = leftMs === 0 ? '' : `, ${formatDuration(leftMs)} of it between jobs`;
  if (finishedAt !== null) return `${clockMinute(startedAt)} to ${instant(finishedAt, startedAt)}${between}`;
  const left = remaining(rollout);
  const toGo = left === null ? '' : `, at least ${formatDuration(left)} left`;
  return `since ${instant(startedAt, now)} (${formatDuration(elapsed(rollout, now))}${between})${toGo}`;
};

/** The intervals that are still to be held; null when the end is not a matter of intervals. */
const remaining = (rollout: Rollout): Ms | null => {
  // A wait for a person has no known length.
  const asksSomebody = rollout.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  if (rollout.phase !== 'progressing' || rollout.checks || asksSomebody) return null;
  const current = currentStep(rollout);
  const rest = rollout.plan.steps.slice(rollout.steps.length).reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  const own = current === null ? 0 : Math.max(0, current.intervalMs - current.heldMs);
  return rest + own + 2 * rollout.plan.timings.returnMs;
};

/** Paragraphs above the table: what went wrong, where the traffic is, who was affected. */
export const storyLines = (rollout: Rollout, now: Ms): readonly string[] => [
  story(rollout),
  ...[...waitingLines(rollout, now), ...unwatchedLines(rollout)].map(toMarkdown),
];

const bullets = (lines: readonly (Inline | null)[]): string =>
  lines.flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`])).join('\n');

const story = (rollout: Rollout): string => {
  switch (rollout.phase) {
    case 'rolling-back':
    case 'rolled-back':
      return rollbackList(rollout);
    case 'promoted':
      return bullets([...comparison(rollout), ...loadLines(rollout), promotedImage(rollout), cleanedUp(rollout)]);
    case 'halted':
      return bullets([whatFailed(rollout), ...comparison(rollout)]);
    default:
      return rollout.undoes ? rollbackList(rollout) : '';
  }
};

/** For each metric that compares both versions: its last verdict, or its counts over the whole rollout. */
const comparison = (rollout: Rollout): readonly Inline[] => {
  const kindOf = (name: string) => rollout.plan.metrics.find((spec) => spec.name === name)?.kind ?? 'measured';
  return rollout.metrics.flatMap(({ name, total }): readonly Inline[] => {
    if (kindOf(name) === 'measured') return [];
    const analysed = rollout.steps.at(-1)?.metrics.find((metric) => metric.name === name);
    if (analysed?.verdict === 'pass' && analysed.odds !== null)
      return [say`${strong(say`${name}`)}: ${prose(analysed.explanation)}.`];
    if (analysed?.verdict === 'pending' && rollout.phase === 'promoted')
      return [say`${strong(say`${name}`)} was not analysed: ${prose(analysed.explanation)}.`];
    if (kindOf(name) !== 'counted') return [];
    return [say`${strong(say`${name}`)}: ${rates(total)}.`];
  });
};

/** What dry-run metrics would have done. */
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
  const isQuiet = plan.judgement.mode === 'dry-run' && lines.length === 0 && phase === 'promoted';
  return [...lines, ...(isQuiet ? [say`Dry run: no metric would have triggered a rollback.`] : [])].map(toMarkdown);
};

const promotedImage = (rollout: Rollout): Inline | null => {
  const ids = rollout.observation?.stable?.imageIds ?? [];
  if (ids.length === 0) return null;
  return say`Stable now runs ${joined(ids.map(code), ', ')}.`;
};

/** Its images are what they were too, or those that stable has now. */
const isGivenBack = ({ phase, plan, observation }: Rollout): boolean => {
  const { pair, images } = plan.target;
  const canary = observation?.canary ?? null;
  if (pair === null || canary === null) return false;
  const wanted = phase === 'promoted' ? images : pair.images;
  return canary.rolledOut && canary.replicas === pair.replicas && runs(canary.images, wanted);
};

const runs = (has: readonly ContainerImage[], wanted: readonly ContainerImage[]): boolean =>
  wanted.every((one) =>
    has.some(({ container, image }) => container === one.container && isSameImage(image, one.image)),
  );

/** States only what the last poll of the cluster showed. */
const cleanedUp = (rollout: Rollout): Inline | null => {
  const { observation, plan } = rollout;
  const { target } = plan;
  if (observation === null) return null;
  const parts: Inline[] = [];
  if (observation.canary === null) parts.push(say`canary resources deleted`);
  if (isGivenBack(rollout))
    parts.push(
      say`${code(target.canaryDeployment)} scaled back to ${formatCount(target.pair?.replicas ?? 0)} replicas`,
    );
  if (observation.restored && target.routes.length > 0) parts.push(say`route restored`);
  return parts.length === 0 ? null : say`Cleanup: ${joined(parts, ', ')}.`;
};
