// The visible lines of a rollout report.

import { nextStepAfter } from '../findings/advice-by-reason.ts';
import { isSameImage } from '../kube/objects/image-name.ts';
import { waitsForApproval } from '../rollout/machine/waiting.ts';
import { countsCohort } from '../rollout/model/cohort.ts';
import type { ContainerImage } from '../rollout/model/plan.ts';
import type { Rollout, Unwatched, Wait } from '../rollout/model/rollout.ts';
import { formatCount, formatDuration, formatTime, formatWeight } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import { canaryEnds, ways } from './commands.ts';
import { harmLine } from './harm.ts';
import { code, type Inline, joined, link, prose, say, strong, toMarkdown } from './inline.ts';
import { clockMinute, clockTime, exactDuration, instant, instantOfDay } from './numbers.ts';
import {
  approvalEnd,
  currentStep,
  elapsed,
  holdEnd,
  isNewStable,
  isReturned,
  metricOf,
  mostPressing,
  pausedBy,
  returnedTo,
  VERIFICATION_LEVELS,
  versions,
  wasAborted,
} from './subject.ts';

/** What a rollout that is open waits for, until when, who can end it and how. */
const waitingLines = (rollout: Rollout, now: Ms): readonly Inline[] => {
  if (rollout.phase === 'left') return leftLines(rollout, now);
  if (rollout.phase !== 'progressing') return [];
  const first = mostPressing(rollout.waits);
  return rollout.waits.flatMap((wait) => waitLines(rollout, wait, wait === first, now));
};

/** The first line of the report tells of the wait that presses most; what it cannot tell is reported here. */
const waitLines = (rollout: Rollout, wait: Wait, isReported: boolean, now: Ms): readonly Inline[] => {
  switch (wait.kind) {
    case 'paused':
      return [
        say`Paused ${pausedBy(wait.by)} since ${instantOfDay(wait.since, now)}. ${standing(rollout)} To go on: ${ways(rollout, 'resume')}. Without that everything goes back at ${instant(holdEnd(rollout, wait.since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}).`,
      ];
    case 'approval':
      return [approvalLine(rollout, wait.since, now)];
    case 'no-data':
      return isReported
        ? []
        : [say`No data for ${code(wait.metric)} since ${instantOfDay(wait.since, now)}: ${prose(wait.why)}.`];
    case 'evidence':
      return isReported ? [] : [say`Held as well: ${prose(wait.why)}.`];
  }
};

/** Before the first weight there is nobody to judge the canary by. */
const standing = (rollout: Rollout): string =>
  countsCohort(rollout) && rollout.traffic.wanted.cohort !== null
    ? 'The cohort keeps the new version meanwhile; a total failure goes back at once.'
    : rollout.traffic.wanted.canary === 0
      ? 'No user gets the new version meanwhile.'
      : 'The weight stands, and is judged all the same: what is bad goes back at once.';

const LOGINS = 20;

const approvalLine = (rollout: Rollout, since: Ms, now: Ms): Inline => {
  const { timeoutMs } = rollout.plan.conduct.approval;
  return say`To go on from ${formatWeight(rollout.traffic.wanted.canary)} it needs an approval, asked for since ${instantOfDay(since, now)}. Who may give it: ${whoMayApprove(rollout)}. How: ${ways(rollout, 'resume')}. ${standing(rollout)} Without an approval everything goes back at ${instant(approvalEnd(rollout, since), now)} (${code('approval-timeout')}: ${formatDuration(timeoutMs)}).`;
};

const whoMayApprove = ({ plan }: Rollout): Inline => {
  const { approvers, selfApproval } = plan.conduct.approval;
  const actor = plan.run.actor?.toLowerCase() ?? null;
  const isOut = (login: string): boolean => !selfApproval && login === actor;
  const mayNot =
    selfApproval || plan.run.actor === null ? say`` : say`, but not ${plan.run.actor}, who started the rollout`;
  if (approvers.length === 0) return say`whoever may send commands${mayNot}`;
  const logins = approvers.filter((login) => !isOut(login));
  if (logins.length === 0) return say`nobody but ${plan.run.actor ?? ''}, who started the rollout and may not`;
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
      ? say`The run was cancelled and left everything as it is (${code('on-cancel: keep')})`
      : say`The job has ended on purpose`;
  const nobody = say`${ended}, and since ${instantOfDay(rollout.finishedAt ?? since, now)} ${strong(say`nobody judges the canary`)}: not before a command, a sweep or the next run of this Deployment looks at it.`;
  return rollout.committedAt === null
    ? [nobody, holdLine(rollout, since, now)]
    : [deployLine(rollout), nobody, stableFirstLine(rollout, since, now)];
};

const holdLine = (rollout: Rollout, since: Ms, now: Ms): Inline => {
  const { from } = versions(rollout.plan);
  const asWell = waitsForApproval(rollout)
    ? say` It also needs an approval, which ${code('resume')} is. Who may give it: ${whoMayApprove(rollout)}.`
    : say``;
  return say`It may wait until ${instant(holdEnd(rollout, since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}); who looks first after that returns all traffic to ${from}: ${watchers(rollout)}.${asWell}`;
};

const watchers = ({ plan }: Rollout): string =>
  plan.watchdog === null
    ? 'a sweep, or the next run of this Deployment'
    : 'the watchdog in the cluster, a sweep, or the next run of this Deployment';

/** `until: promotion`: what the user's own deploy step has to do, exactly. */
const deployLine = (rollout: Rollout): Inline => {
  const { target } = rollout.plan;
  const images = joined(
    target.images.map(({ container, image }) => say`${code(image)} in the container ${code(container)}`),
    ' and ',
  );
  const analysed = target.template === null ? images : say`the whole pod template, with ${images}`;
  if (isNewStable(rollout)) return say`Stable runs the judged image already: ${code('resume')} finishes the rollout.`;
  return say`${strong(say`Now update the Deployment ${target.deployment} with your own deploy step`)} (helm, kustomize, a GitOps commit) to exactly what was judged: ${analysed}. It gets no traffic meanwhile. The canary serves everybody: keep its Deployment, its Service and its entry in the route. Then ${code('resume')} waits for stable, returns the traffic to it in judged steps and ${canaryEnds(target, 'one')}.`;
};

const stableFirstLine = (rollout: Rollout, since: Ms, now: Ms): Inline =>
  say`It may wait until ${instant(holdEnd(rollout, since), now)} (${code('hold')}: ${formatDuration(rollout.plan.conduct.holdMs)}). Who looks first after that (a sweep, or the next run of this Deployment) reads stable first: with the judged image and ready, the rollout is finished; with the old one and ready, all traffic returns to it; with neither, the canary keeps serving and a person is called.`;

const SPANS = 5;

/** When nobody looked at the metrics: a bad canary would not have been noticed then. */
const unwatchedLines = ({ unwatched }: Rollout): readonly Inline[] => {
  const shown = unwatched.slice(0, SPANS).map(spanText);
  if (shown.length === 0) return [];
  const all = formatDuration(unwatched.reduce((sum, { from, to }) => sum + Math.max(0, to - from), 0));
  const more = unwatched.length > SPANS ? ` and ${unwatched.length - SPANS} more times, ${all} in all` : '';
  return [say`${strong(say`Nobody looked at the metrics`)} from ${shown.join(', from ')}${more}.`];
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
  if (target.template !== null && target.manifest === undefined) parts.push(say`back to the version before`);
  parts.push(say`${timeSpan(rollout, now)}`);
  if (run.url !== null) parts.push(link(`run ${run.id}`, run.url));
  return toMarkdown(joined(parts, ' · '));
};

const timeSpan = (rollout: Rollout, now: Ms): string => {
  const { startedAt, finishedAt, leftMs } = rollout;
  const between = leftMs === 0 ? '' : `, ${formatDuration(leftMs)} of it between two jobs`;
  if (finishedAt !== null) return `${clockMinute(startedAt)} to ${instant(finishedAt, startedAt)}${between}`;
  const left = remaining(rollout);
  const toGo = left === null ? '' : `, at least ${formatDuration(left)} to go`;
  return `since ${instant(startedAt, now)} (${formatDuration(elapsed(rollout, now))}${between})${toGo}`;
};

/** The intervals that are still to be held; null when the end is not a matter of intervals. */
const remaining = (rollout: Rollout): Ms | null => {
  // How long a person takes is nobody's to know.
  const asksSomebody = rollout.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  if (rollout.phase !== 'progressing' || rollout.checks || asksSomebody) return null;
  const current = currentStep(rollout);
  const rest = rollout.plan.steps.slice(rollout.steps.length).reduce((sum, { intervalMs }) => sum + intervalMs, 0);
  const own = current === null ? 0 : Math.max(0, current.intervalMs - current.heldMs);
  return rest + own + 2 * rollout.plan.timings.returnMs;
};

/** Paragraphs above the table: what went wrong, where the traffic is, who was harmed. */
export const storyLines = (rollout: Rollout, now: Ms): readonly string[] => {
  const lines = story(rollout).filter((line) => line !== null);
  const blocks = [...waitingLines(rollout, now), ...unwatchedLines(rollout)].map(toMarkdown);
  return lines.length === 0 ? blocks : [lines.map(toMarkdown).join('\n'), ...blocks];
};

const story = (rollout: Rollout): readonly (Inline | null)[] => {
  switch (rollout.phase) {
    case 'rolling-back':
    case 'rolled-back':
      return [whatFailed(rollout), trafficReturn(rollout), harmLine(rollout), nextLine(rollout)];
    case 'promoted':
      return [...comparison(rollout), promotedImage(rollout), cleanedUp(rollout)];
    case 'halted':
      return [whatFailed(rollout), whatStopped(rollout), ...comparison(rollout)];
    default:
      return rollout.undoes ? [trafficReturn(rollout), harmLine(rollout)] : [];
  }
};

/** What leads on from a rollback. Before it has ended there is nothing to do. */
const nextLine = ({ phase, reason }: Rollout): Inline | null => {
  const next = phase !== 'rolled-back' || reason === null ? null : nextStepAfter(reason);
  return next === null ? null : say`${strong(say`What to do next`)}: ${prose(next)}.`;
};

/** The first line has every other reason. */
const whatFailed = (rollout: Rollout): Inline | null => {
  const { reason } = rollout;
  if (reason?.code !== 'metric-failed') return null;
  const metric = metricOf(currentStep(rollout), reason.metric);
  if (metric === null || metric.verdict !== 'failed') return say`${prose(reason.text.replace(/\.$/, ''))}.`;
  return say`${strong(say`${metric.name}`)}: ${prose(metric.explanation)}.`;
};

/** The first line names the metric: what then kept the rollout from ending well stands behind it in the reason. */
const whatStopped = ({ reason }: Rollout): Inline | null => {
  const [, ...stopped] = reason?.code === 'metric-failed' ? reason.text.split('; then: ') : [];
  return stopped.length === 0 ? null : say`It stopped there: ${prose(stopped.join('; then: ').replace(/\.$/, ''))}.`;
};

const trafficReturn = (rollout: Rollout): Inline | null => {
  const { traffic } = rollout;
  const from = returnedTo(rollout);
  if (traffic.firstAt === null) return say`The canary never had traffic.`;
  if (rollout.undoes) {
    return isReturned(rollout)
      ? say`All traffic is on ${from}, returned in verified steps.`
      : say`The traffic returns to ${from} in verified steps.`;
  }
  if (traffic.wayBackDoneAt === null) {
    if (traffic.wayBackSentAt === null) return null;
    return say`The request that returns all traffic to ${from} was sent at ${formatTime(traffic.wayBackSentAt)}; not confirmed yet.`;
  }
  const start = currentStep(rollout)?.endedAt ?? traffic.wayBackSentAt;
  const since = wasAborted(rollout) ? 'it was asked for' : 'the verdict';
  const took = start === null ? '' : `, ${exactDuration(traffic.wayBackDoneAt - start)} after ${since}`;
  const when = `${formatTime(traffic.wayBackDoneAt)}${took}`;
  if (!isReturned(rollout)) {
    return say`The request that returns all traffic to ${from} was accepted at ${when}; not confirmed yet.`;
  }
  const level = traffic.rung === null ? '' : `: ${VERIFICATION_LEVELS[traffic.rung]} (${traffic.rung})`;
  return say`All traffic is on ${from} again, returned at ${when}, and confirmed${level}.`;
};

/** Both arms of each metric judged on evidence: what is known of them now, and what was counted over the whole rollout. */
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
    const canary = `${formatCount(total.canary.failures)} of ${formatCount(total.canary.requests)}`;
    const stable = `${formatCount(total.stable.failures)} of ${formatCount(total.stable.requests)}`;
    return [say`${strong(say`${name}`)}: ${canary} canary requests failed, ${stable} on stable.`];
  });
};

/** What metrics that only report would have done. */
export const dryRunLines = ({ plan, metrics, phase }: Rollout): readonly string[] => {
  const lines = metrics.flatMap(({ name, wouldHave }): readonly Inline[] => {
    if (wouldHave === null) return [];
    const weight = plan.steps[wouldHave.step]?.weight;
    const at = weight === undefined ? '' : ` at ${formatWeight(weight)}`;
    return [
      say`Dry run: ${strong(say`${name}`)} would have rolled it back${at}, ${formatTime(wouldHave.at)}: ${prose(wouldHave.explanation)}.`,
    ];
  });
  const isQuiet = plan.judgement.mode === 'dry-run' && lines.length === 0 && phase === 'promoted';
  return [...lines, ...(isQuiet ? [say`Dry run: no metric would have rolled it back.`] : [])].map(toMarkdown);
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

/** Said only of what the last look at the cluster showed. */
const cleanedUp = (rollout: Rollout): Inline | null => {
  const { observation, plan } = rollout;
  const { target } = plan;
  if (observation === null) return null;
  const parts: Inline[] = [];
  if (observation.canary === null) parts.push(say`the canary's objects are removed`);
  if (isGivenBack(rollout))
    parts.push(say`${code(target.canaryDeployment)} is back at ${formatCount(target.pair?.replicas ?? 0)} replicas`);
  if (observation.restored && target.routes.length > 0) parts.push(say`the route is as it was`);
  return parts.length === 0 ? null : say`Last look: ${joined(parts, ' and ')}.`;
};
