import type { RollbackCause, RollbackRisk } from '../findings/finding.ts';
import { hasPosition } from '../findings/position.ts';
import { rollbackRiskOf } from '../findings/rollback-risk.ts';
import { allTrafficOf } from '../rollout/machine/bypass-traffic.ts';
import { startTrouble } from '../rollout/machine/describe-pods.ts';
import { isYieldingToHelm } from '../rollout/machine/phases/application.ts';
import { isKeeping } from '../rollout/machine/phases/promoting.ts';
import { countsCohort } from '../rollout/model/cohort.ts';
import type { FirstRelease, Outcome, PlanDetails } from '../rollout/model/outcome.ts';
import type { Plan } from '../rollout/model/plan.ts';
import { PODS } from '../rollout/model/pod-health.ts';
import type { Reason } from '../rollout/model/reason.ts';
import type { Rollout, StageName, StepMetric, Wait } from '../rollout/model/rollout.ts';
import { updatesUnderTraffic } from '../rollout/model/serving.ts';
import type { Cause } from '../rollout/model/signals.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { formatDuration as duration, formatDuration, formatWeight, formatWeight as share } from '../util/format.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../util/units.ts';
import { cut } from './escape.ts';
import { releaseStatusText } from './external/describe.ts';
import { code, type Inline, linkedRuns, prose, say, toMarkdown, toPlain } from './inline.ts';
import { loadFailureText } from './load.ts';
import { instant } from './numbers.ts';
import { summariseOutage } from './outage.ts';
import { acceptedLine, unchangedLine } from './overview.ts';
import {
  approvalEnd,
  currentStep,
  deploymentIn,
  elapsed,
  holdEnd,
  isNewStable,
  isOldStable,
  isReturned,
  knownWeight,
  mostPressing,
  pausedBy,
  returnedTo,
  type Situation,
  skippedSteps,
  versions,
  wasAborted,
} from './subject.ts';

/** If no job saw the release end, its last weight and its duration are unknown. */
const endedAt = (rollout: Rollout, now: Ms): string => {
  if (rollout.followed?.wasWatched !== true) return '';
  const step = currentStep(rollout);
  return `${step === null ? '' : ` at ${formatWeight(step.weight)}`} after ${formatDuration(elapsed(rollout, now))}`;
};

/** The headline of a release that Flagger or Argo Rollouts runs. `ofOurs`: the cause, if one of our metrics failed. */
const followedLine = (rollout: Rollout, now: Ms, ofOurs: Inline): Inline => {
  const { plan, reason, step, followed } = rollout;
  const name = deploymentIn(plan.target.deployment, plan.run.cluster);
  const { to } = versions(plan);
  const title = plan.engine?.title ?? '';
  // The controller's own check may have the name of one of our metrics.
  const isOurs =
    reason !== followed?.standing.reason &&
    reason?.code === 'metric-failed' &&
    plan.metrics.some((one) => one.name === reason.metric);
  const why = isOurs || reason === null ? ofOurs : say`: ${prose(reason.text.replace(/\.$/, ''))}`;
  const count = followed?.standing.phase === 'stepping' ? ` · step ${step + 1} of ${plan.steps.length}` : '';
  const does = say`${prose(releaseStatusText(rollout))}${count}`;
  switch (rollout.phase) {
    case 'promoted':
      return say`🟢 ${name}: ${to} promoted by ${title}${followed?.wasWatched === true ? ` · ${formatDuration(elapsed(rollout, now))}` : ''}`;
    case 'rolled-back':
      if (reason?.code === 'superseded') return say`⏹️ ${name}: ${to} superseded${endedAt(rollout, now)}${why}`;
      return wasAborted(rollout)
        ? say`⏹️ ${name}: ${to} aborted${endedAt(rollout, now)}${why}`
        : say`🔴 ${name}: ${to} rolled back${endedAt(rollout, now)}${why}`;
    case 'rolling-back':
      return say`🔴 ${name}: rolling back ${to}${why} · waiting for ${title} to shift traffic back`;
    case 'halted':
      return say`⛔ ${name}: ${to} halted: ${prose(reason?.text ?? '')}`;
    case 'left':
      return say`🟠 ${name}: ${to} is in progress, and no job follows it: ${does}`;
    default:
      return say`${rollout.waits.length > 0 || reason !== null ? '🟠' : '🟡'} ${name}: ${to}: ${does}`;
  }
};

/** The most important problem to fix before the release; null: none. */
const planWarning = ({ plan, foresight, findings }: PlanDetails): string | null => {
  const { placebo = null, metrics = [] } = foresight ?? {};
  const deciding = metrics.filter(({ dryRun }) => !dryRun);
  if (plan.metrics.length === 0 && !plan.engine && !plan.load) return 'but only pod readiness is checked';
  if (placebo?.kind === 'replayed' && 30 * placebo.rolledBack > placebo.releases)
    return 'but the backtest shows too many false positives';
  if (deciding.length > 0 && deciding.every((metric) => metric.kind === 'known' && metric.cost === null))
    return 'but not even a total failure would be detected';
  const warnings = findings.filter(({ severity }) => severity === 'warning').length;
  return warnings === 0 ? null : `with ${warnings === 1 ? '1 warning' : `${warnings} warnings`}`;
};

const RISK_TEXTS: Readonly<Record<RollbackCause, string>> = {
  'too-little-traffic': 'too little user traffic to analyse it',
  'pods-do-not-start': 'its pods cannot become ready',
  'no-nodes': 'the nodes have no room for its pods',
  'no-series': 'a metric would have no data for it',
  metric: 'stable already fails a metric',
  image: 'an image looks like a mistake',
  check: 'stable does not pass a check',
};

/** The most certain rollback that a warning predicts. Metrics that only report roll nothing back. */
const predictedRollback = ({ plan, findings }: PlanDetails): RollbackRisk | null => {
  const deciding = plan.judgement.mode === 'dry-run' ? [] : plan.metrics.filter(({ dryRun }) => !dryRun);
  const risks = findings
    .flatMap((finding) => rollbackRiskOf(finding) ?? [])
    .filter(
      ({ cause, isCertain }) => isCertain || deciding.length > 0 || (cause !== 'metric' && cause !== 'no-series'),
    );
  return risks.find(({ isCertain }) => isCertain) ?? risks[0] ?? null;
};

export const plannedLine = (outcome: Outcome & { readonly kind: 'planned' }): Inline => {
  const { plan, durationMs } = outcome.details;
  const steps = plan.steps.length === 1 ? '1 step' : `${plan.steps.length} steps`;
  const { to } = versions(plan);
  const deployment = deploymentIn(plan.target.deployment, plan.run.cluster);
  const risk = predictedRollback(outcome.details);
  if (risk !== null)
    return say`⚠️ ${deployment}: plan: ${to} ${risk.isCertain ? 'would' : 'may'} be rolled back: ${RISK_TEXTS[risk.cause]}; nothing was changed`;
  const warning = planWarning(outcome.details);
  const [sign, but] = warning === null ? ['🟢', ''] : ['⚠️', `, ${warning}`];
  return say`${sign} ${deployment}: plan: ${to} can be released${but}: ${steps}, at least ${formatDuration(durationMs)}; nothing was changed`;
};

/** The first line: it alone answers "is it fine?". `cluster`: its name, for what is no rollout yet. */
export const headline = (situation: Situation, now: Ms, cluster: string | null = null): Inline => {
  if ('rollout' in situation && situation.rollout.plan.engine !== undefined)
    return followedLine(situation.rollout, now, because(situation.rollout, now));
  switch (situation.kind) {
    case 'running':
      return runningLine(situation.rollout, now);
    case 'finished':
      return finishedLine(situation.rollout, now);
    case 'unchanged':
      return unchangedLine(situation, sentence(situation.reason, now), cluster);
    case 'planned':
      return plannedLine(situation);
    case 'first-release':
      return firstLine(situation, now, cluster);
    case 'accepted':
      return acceptedLine(situation, now, cluster);
    case 'rejected':
      return rejectedLine(situation, now, cluster);
  }
};

export const headlineMarkdown = (situation: Situation, now: Ms, cluster: string | null = null): string =>
  `### ${toMarkdown(headline(situation, now, cluster))}`;

/** For the commit status: at most 140 characters. */
export const statusDescription = (situation: Situation, now: Ms, cluster: string | null = null): string =>
  cut(toPlain(headline(situation, now, cluster)), 140);

const deploymentOf = ({ target, run }: Plan): Inline => deploymentIn(target.deployment, run.cluster);

/** As a clause of the headline. */
const sentence = (reason: Reason, now: Ms): Inline => linkedRuns(reason.text.replace(/\.$/, ''), now);

const stepCount = (rollout: Rollout): string =>
  `step ${Math.max(1, rollout.step + 1)} of ${Math.max(rollout.plan.steps.length, rollout.step + 1)}`;

const runningLine = (rollout: Rollout, now: Ms): Inline => {
  const deployment = deploymentOf(rollout.plan);
  const [from, { to }] = [returnedTo(rollout), versions(rollout.plan)];
  switch (rollout.phase) {
    case 'preparing':
      return startingLine(rollout);
    case 'promoting':
      if (rollout.undoes) {
        return say`🔴 ${deployment}: rolling back to ${from}${because(rollout, now)}${returning(rollout, from)}`;
      }
      return say`🟡 ${deployment}: promoting ${to}: ${promoting(rollout)}`;
    case 'rolling-back':
      return say`🔴 ${deployment}: rolling back ${to}${because(rollout, now)}${returning(rollout, from)}`;
    case 'progressing':
      return progressingLine(rollout, now);
    default:
      return finishedLine(rollout, now);
  }
};

const startingLine = (rollout: Rollout): Inline => {
  const { from, to } = versions(rollout.plan);
  const trouble = startTrouble(rollout);
  return trouble === null
    ? say`🟡 ${deploymentOf(rollout.plan)}: starting canary ${to} next to ${from}, no traffic yet`
    : say`🟠 ${deploymentOf(rollout.plan)}: ${to} is not starting and has no traffic: ${prose(trouble)}`;
};

const progressingLine = (rollout: Rollout, now: Ms): Inline => {
  const deployment = deploymentOf(rollout.plan);
  const { to } = versions(rollout.plan);
  const outage = summariseOutage(rollout);
  if (outage !== null) return say`🟠 ${deployment}: ${outage} · ${stepCount(rollout)}`;
  const wait = mostPressing(rollout.waits);
  const weight = rollout.traffic.verified?.canary ?? 0;
  if (wait !== null) return say`🟠 ${deployment}: ${held(rollout, wait, weight, now)}`;
  if (rollout.checks)
    return say`🟡 ${deployment}: ${share(weight)} of traffic on ${to}, paused; checking its metrics once`;
  if (countsCohort(rollout)) return say`🟡 ${deployment}: only the cohort is on ${to} · ${stepCount(rollout)}`;
  const wanted = rollout.traffic.wanted.canary;
  if (wanted !== weight) {
    return say`🟡 ${deployment}: shifting ${to} from ${share(weight)} to ${share(wanted)} of traffic · ${stepCount(rollout)}`;
  }
  return say`🟡 ${deployment}: ${share(weight)} of traffic on ${to}, ${health(rollout)} · ${stepCount(rollout)}`;
};

const isUnanalysed = ({ verdict }: StepMetric): boolean => verdict === 'pending' || verdict === 'ignored';

/** Nothing is called healthy before there is something to go by. */
const health = (rollout: Rollout): string => {
  const metrics = currentStep(rollout)?.metrics ?? [];
  if (rollout.load?.answeredAt != null && metrics.every(isUnanalysed)) return 'healthy under load so far';
  if (rollout.plan.metrics.length === 0) return 'its pods are ready';
  return metrics.every(isUnanalysed) ? 'waiting for metrics' : 'healthy so far';
};

const held = (rollout: Rollout, wait: Wait, weight: BasisPoints, now: Ms): Inline => {
  switch (wait.kind) {
    case 'no-data':
      return say`held at ${share(weight)}: no data for ${code(wait.metric)} from the canary for ${duration(now - wait.since)}`;
    case 'evidence':
      return say`held at ${share(weight)}: ${prose(wait.why)}`;
    case 'paused':
      return say`paused at ${share(weight)} ${pausedBy(wait.by)} · rolls back at ${instant(holdEnd(rollout, wait.since), now)} unless resumed · ${stepCount(rollout)}`;
    case 'approval':
      return say`waiting for approval at ${share(weight)}${isHealthy(rollout) ? ', healthy so far' : ''} · rolls back at ${instant(approvalEnd(rollout, wait.since), now)} unless approved · ${stepCount(rollout)}`;
  }
};

/** Only where every metric has something to go by. */
const isHealthy = (rollout: Rollout): boolean => {
  const metrics = currentStep(rollout)?.metrics ?? [];
  const isAnalysed = rollout.waits.every(({ kind }) => kind === 'approval' || kind === 'paused');
  return isAnalysed && metrics.length > 0 && metrics.every(({ verdict }) => verdict === 'pass');
};

const STABLE_STAGES: ReadonlySet<StageName> = new Set(['update-stable', 'without-canary', 'stable-ready']);
const RETURN_STAGES: ReadonlySet<StageName> = new Set(['return-some', 'return-all']);

const WAITING_STAGES: ReadonlySet<StageName> = new Set(['read-stable', 'await-stable']);

const describeCanaryShare = (rollout: Rollout): Inline => {
  const outage = summariseOutage(rollout);
  if (outage !== null) return say`${outage}; `;
  const weight = knownWeight(rollout);
  return weight === null ? say`` : say`${share(weight)} of traffic on the canary, `;
};

const promoting = (rollout: Rollout): Inline => {
  const where = describeCanaryShare(rollout);
  const { name } = rollout.stage;
  if (isYieldingToHelm(name)) return say`${where}returning traffic to stable before Helm runs`;
  if (WAITING_STAGES.has(name)) return say`${where}waiting for stable to run the analysed image`;
  if (STABLE_STAGES.has(name)) return say`${where}updating stable`;
  if (isKeeping(name)) return say`${where}halting; the canary keeps the traffic that it can serve`;
  if (RETURN_STAGES.has(name)) return say`${where}shifting traffic to the updated stable`;
  if (rollout.committedAt === null) return say`${where}preparing to update stable`;
  return say`${where}cleaning up`;
};

/** The numbers of a failed metric are reported below the headline. */
const because = ({ reason, plan }: Pick<Rollout, 'reason' | 'plan'>, now: Ms): Inline => {
  if (reason === null) return say``;
  if (reason.code === 'metric-failed' && reason.metric !== null)
    return say`: ${failedText(plan.metrics, reason.metric, reason.cause)}`;
  return say`: ${sentence(reason, now)}`;
};

const returning = (rollout: Rollout, from: Inline): Inline => {
  const outage = summariseOutage(rollout);
  if (outage !== null) return say` · ${outage}`;
  if (rollout.traffic.firstAt === null) return say` · it never had traffic`;
  if (isReturned(rollout)) return say` · all traffic is on ${from} again`;
  return say` · shifting traffic back to ${from}`;
};

const rolledBackLine = (rollout: Rollout, at: Inline, now: Ms): Inline => {
  const subject = say`${deploymentOf(rollout.plan)}: ${versions(rollout.plan).to}`;
  const outage = summariseOutage(rollout);
  const impact = outage === null ? say`` : say` · ${outage}`;
  if (!wasAborted(rollout)) return say`🔴 ${subject} rolled back ${at}${because(rollout, now)}${impact}`;
  const traffic = outage === null && isReturned(rollout) ? say` · all traffic is on ${returnedTo(rollout)}` : impact;
  return say`⏹️ ${subject} aborted ${at}${because(rollout, now)}${traffic}`;
};

const finishedLine = (rollout: Rollout, now: Ms): Inline => {
  const deployment = deploymentOf(rollout.plan);
  const { to } = versions(rollout.plan);
  const took = duration(elapsed(rollout, now));
  const weight = rollout.committedAt === null ? (currentStep(rollout)?.weight ?? null) : ALL_TRAFFIC;
  const at =
    weight === null || rollout.traffic.firstAt === null
      ? say`after ${took}, before it had traffic`
      : say`${countsCohort(rollout) ? 'on the cohort' : `at ${share(weight)}`} after ${took}`;
  switch (rollout.phase) {
    case 'promoted':
      return say`🟢 ${deployment}: ${to} serves ${allTrafficOf(rollout)} · ${took}${skipped(rollout)}${unanalysed(rollout)}`;
    case 'rolled-back':
      return rolledBackLine(rollout, at, now);
    case 'left':
      return leftLine(rollout, now);
    default:
      return say`⛔ ${deployment}: halted${rollout.committedAt === null ? '' : ' while promoting'}: ${whereTraffic(rollout)}${because(rollout, now)}`;
  }
};

/** `on-no-data: ignore` let it through. */
const unanalysed = ({ steps, skipsSteps, load }: Rollout): string => {
  if (load?.answeredAt != null) return '';
  const all = steps.flatMap(({ metrics }) => metrics);
  return all.length > 0 && all.every(isUnanalysed) && !skipsSteps ? ' · not analysed: too little data' : '';
};

const skipped = (rollout: Rollout): string => {
  const count = skippedSteps(rollout);
  if (count === 0) return '';
  return count === 1 ? ' · 1 step was skipped' : ` · ${count} steps were skipped`;
};

/** A rollout that waits for a person. Its health is known only up to the end of the job. */
const leftLine = (rollout: Rollout, now: Ms): Inline => {
  const deployment = deploymentOf(rollout.plan);
  const { to } = versions(rollout.plan);
  const { paused, finishedAt } = rollout;
  const until = paused === null ? '' : ` until ${instant(holdEnd(rollout, paused.since), now)}`;
  const resume = say`waiting for ${code('resume')}${until}`;
  if (rollout.committedAt !== null) {
    const next = isNewStable(rollout) ? resume : say`waiting for your deploy step to update stable${until}`;
    return say`🟠 ${deployment}: ${whereTraffic(rollout)} · ${next}`;
  }
  const weight = knownWeight(rollout);
  const at = weight === null ? say`` : say` at ${share(weight)}`;
  const by = paused === null ? because(rollout, now) : say` ${pausedBy(paused.by)}`;
  const was = isHealthy(rollout) && finishedAt !== null ? `, healthy until ${instant(finishedAt, now)}` : '';
  return say`🟠 ${deployment}: ${to} paused${at}${by}${was} · ${resume}`;
};

/** Where users are, by the last confirmed weight; unknown stays unsaid. */
const whereTraffic = (rollout: Rollout): Inline => {
  const outage = summariseOutage(rollout);
  if (outage !== null) return outage;
  const { to } = versions(rollout.plan);
  const weight = knownWeight(rollout);
  if (weight === null) return say`the traffic split could not be confirmed`;
  if (weight === ALL_TRAFFIC) return say`${allTrafficOf(rollout)} is on the canary (${to})`;
  if (weight === 0) return say`all traffic is on stable`;
  return say`${share(weight)} of traffic on ${to}, the rest on ${restOf(rollout)}`;
};

/** What stable serves to those who stay on it: in the middle of an update in place it is of both versions. */
const restOf = (rollout: Rollout): Inline => {
  if (rollout.committedAt === null || !updatesUnderTraffic(rollout.plan) || isOldStable(rollout))
    return versions(rollout.plan).from;
  return isNewStable(rollout) ? say`the updated stable` : say`the partly updated stable`;
};

const FIRST_ICONS = { 'rolled-back': '🔴', aborted: '⏹️', halted: '⛔' } as const;

const firstLine = ({ status, subject, reason, application }: FirstRelease, now: Ms, cluster: string | null): Inline => {
  const deployment = deploymentIn(subject.deployment, cluster);
  if (application !== undefined && application.isFirst !== true)
    return status === 'planned'
      ? say`⚪ ${deployment}: plan: its pods do not change, so the rest would be applied without a canary; nothing was changed`
      : status === 'promoted'
        ? say`🟢 ${deployment}: applied without a canary, because its pods do not change`
        : say`${FIRST_ICONS[status]} ${deployment}: ${sentence(reason, now)}`;
  if (status === 'planned')
    return say`⚪ ${deployment}: plan: it does not exist yet and would be created without canary analysis; nothing was changed`;
  if (status === 'promoted') return say`🟢 ${deployment}: first release: created and ready, without canary analysis`;
  return say`${FIRST_ICONS[status]} ${deployment}: first release: ${sentence(reason, now)}`;
};

const rejectedLine = (outcome: Outcome & { readonly kind: 'rejected' }, now: Ms, cluster: string | null): Inline => {
  const name = deploymentIn(outcome.subject?.deployment ?? 'canary-rollout', cluster);
  const mistakes = outcome.findings.filter(hasPosition).length;
  if (mistakes > 0) {
    return say`⚪ ${name}: nothing was touched: ${mistakes === 1 ? '1 error' : `${mistakes} errors`} in the configuration`;
  }
  if (outcome.reason.code === 'command-refused') return say`⚪ ${name}: refused: ${sentence(outcome.reason, now)}`;
  return say`⚪ ${name}: nothing was touched: ${sentence(outcome.reason, now)}`;
};

const CAUSES: Readonly<Record<Cause, string>> = {
  'client-errors': '3xx or 4xx where stable succeeds',
  unanswered: 'requests get no response',
  'no-users': 'the canary serves no users',
  'per-route': 'one route fails',
  overload: 'both versions degraded',
};

/** For the first line. Requests that were slow were answered, and a measured value is no request. */
const failedText = (specs: readonly MetricSpec[], name: string, cause?: Cause): Inline => {
  if (cause !== undefined) return say`${CAUSES[cause]} (${code(name)})`;
  const kind = specs.find((spec) => spec.name === name)?.kind;
  if (kind === undefined && name === PODS) return say`its pods keep restarting or failing probes`;
  const ofLoad = kind === undefined ? loadFailureText(name) : null;
  if (ofLoad !== null) return ofLoad;
  if (kind === 'latency') return say`latency too high (${code(name)})`;
  return kind === 'counted' ? say`error rate too high (${code(name)})` : say`${code(name)} is outside its threshold`;
};
