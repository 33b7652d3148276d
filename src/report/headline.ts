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

/**
 * Describes at which weight and after how long an external controller's release ended. If no job saw it end, both are
 * unknown.
 */
const describeControllerReleaseEnd = (rollout: Rollout, now: Ms): string => {
  if (rollout.followed?.wasWatched !== true) return '';
  const step = currentStep(rollout);
  return `${step === null ? '' : ` at ${formatWeight(step.weight)}`} after ${formatDuration(elapsed(rollout, now))}`;
};

/**
 * Builds the headline of a release that Flagger or Argo Rollouts runs. `workflowMetricCause` is shown if one of the
 * workflow's own metrics failed.
 */
const buildControllerHeadline = (rollout: Rollout, now: Ms, workflowMetricCause: Inline): Inline => {
  const { plan, reason, step, followed } = rollout;
  const name = deploymentIn(plan.target.deployment, plan.run.cluster);
  const { to } = versions(plan);
  const title = plan.engine?.title ?? '';
  // A check of the external controller may have the same name as one of the workflow's metrics.
  const isWorkflowMetric =
    reason !== followed?.standing.reason &&
    reason?.code === 'metric-failed' &&
    plan.metrics.some((metric) => metric.name === reason.metric);
  const cause =
    isWorkflowMetric || reason === null ? workflowMetricCause : say`: ${prose(reason.text.replace(/\.$/, ''))}`;
  const stepText = followed?.standing.phase === 'stepping' ? ` · step ${step + 1} of ${plan.steps.length}` : '';
  const statusText = say`${prose(releaseStatusText(rollout))}${stepText}`;
  switch (rollout.phase) {
    case 'promoted':
      return say`🟢 ${name}: ${to} promoted by ${title}${followed?.wasWatched === true ? ` · ${formatDuration(elapsed(rollout, now))}` : ''}`;
    case 'rolled-back':
      if (reason?.code === 'superseded')
        return say`⏹️ ${name}: ${to} superseded${describeControllerReleaseEnd(rollout, now)}${cause}`;
      return wasAborted(rollout)
        ? say`⏹️ ${name}: ${to} aborted${describeControllerReleaseEnd(rollout, now)}${cause}`
        : say`🔴 ${name}: ${to} rolled back${describeControllerReleaseEnd(rollout, now)}${cause}`;
    case 'rolling-back':
      return say`🔴 ${name}: rolling back ${to}${cause} · waiting for ${title} to shift traffic back`;
    case 'halted':
      return say`⛔ ${name}: ${to} halted: ${prose(reason?.text ?? '')}`;
    case 'left':
      return say`🟠 ${name}: ${to} is in progress, and no job follows it: ${statusText}`;
    default:
      return say`${rollout.waits.length > 0 || reason !== null ? '🟠' : '🟡'} ${name}: ${to}: ${statusText}`;
  }
};

/** Returns the most important problem to fix before the release, or null if there is none. */
const findMainPlanWarning = ({ plan, foresight, findings }: PlanDetails): string | null => {
  const { placebo = null, metrics = [] } = foresight ?? {};
  const decidingMetrics = metrics.filter(({ dryRun }) => !dryRun);
  if (plan.metrics.length === 0 && !plan.engine && !plan.load) return 'but only pod readiness is checked';
  if (placebo?.kind === 'replayed' && 30 * placebo.rolledBack > placebo.releases)
    return 'but the backtest shows too many false positives';
  if (decidingMetrics.length > 0 && decidingMetrics.every((metric) => metric.kind === 'known' && metric.cost === null))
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

/** Finds the most certain rollback that a pre-flight warning predicts. Dry-run metrics cannot cause a rollback. */
const findPredictedRollback = ({ plan, findings }: PlanDetails): RollbackRisk | null => {
  const decidingMetrics = plan.judgement.mode === 'dry-run' ? [] : plan.metrics.filter(({ dryRun }) => !dryRun);
  const risks = findings
    .flatMap((finding) => rollbackRiskOf(finding) ?? [])
    .filter(
      ({ cause, isCertain }) =>
        isCertain || decidingMetrics.length > 0 || (cause !== 'metric' && cause !== 'no-series'),
    );
  return risks.find(({ isCertain }) => isCertain) ?? risks[0] ?? null;
};

export const plannedLine = (outcome: Outcome & { readonly kind: 'planned' }): Inline => {
  const { plan, durationMs } = outcome.details;
  const steps = plan.steps.length === 1 ? '1 step' : `${plan.steps.length} steps`;
  const { to } = versions(plan);
  const deployment = deploymentIn(plan.target.deployment, plan.run.cluster);
  const risk = findPredictedRollback(outcome.details);
  if (risk !== null)
    return say`⚠️ ${deployment}: plan: ${to} ${risk.isCertain ? 'would' : 'may'} be rolled back: ${RISK_TEXTS[risk.cause]}; nothing was changed`;
  const warning = findMainPlanWarning(outcome.details);
  const [icon, warningSuffix] = warning === null ? ['🟢', ''] : ['⚠️', `, ${warning}`];
  return say`${icon} ${deployment}: plan: ${to} can be released${warningSuffix}: ${steps}, at least ${formatDuration(durationMs)}; nothing was changed`;
};

/**
 * Builds the report's first line, which by itself shows whether the release is fine. `cluster` is the cluster name to
 * use if there is no rollout yet.
 */
export const headline = (subject: Situation, now: Ms, cluster: string | null = null): Inline => {
  if ('rollout' in subject && subject.rollout.plan.engine !== undefined)
    return buildControllerHeadline(subject.rollout, now, formatReasonSuffix(subject.rollout, now));
  switch (subject.kind) {
    case 'running':
      return buildRunningHeadline(subject.rollout, now);
    case 'finished':
      return buildFinishedHeadline(subject.rollout, now);
    case 'unchanged':
      return unchangedLine(subject, formatReasonClause(subject.reason, now), cluster);
    case 'planned':
      return plannedLine(subject);
    case 'first-release':
      return buildFirstReleaseHeadline(subject, now, cluster);
    case 'accepted':
      return acceptedLine(subject, now, cluster);
    case 'rejected':
      return buildRejectedHeadline(subject, now, cluster);
  }
};

export const headlineMarkdown = (subject: Situation, now: Ms, cluster: string | null = null): string =>
  `### ${toMarkdown(headline(subject, now, cluster))}`;

/** Formats the headline as a GitHub commit status description, which is limited to 140 characters. */
export const statusDescription = (subject: Situation, now: Ms, cluster: string | null = null): string =>
  cut(toPlain(headline(subject, now, cluster)), 140);

const formatPlanDeployment = ({ target, run }: Plan): Inline => deploymentIn(target.deployment, run.cluster);

/** Formats a reason as a clause of the headline, without its final full stop. */
const formatReasonClause = (reason: Reason, now: Ms): Inline => linkedRuns(reason.text.replace(/\.$/, ''), now);

const formatStepPosition = (rollout: Rollout): string =>
  `step ${Math.max(1, rollout.step + 1)} of ${Math.max(rollout.plan.steps.length, rollout.step + 1)}`;

const buildRunningHeadline = (rollout: Rollout, now: Ms): Inline => {
  const deployment = formatPlanDeployment(rollout.plan);
  const [from, { to }] = [returnedTo(rollout), versions(rollout.plan)];
  switch (rollout.phase) {
    case 'preparing':
      return buildStartingHeadline(rollout);
    case 'promoting':
      if (rollout.undoes) {
        return say`🔴 ${deployment}: rolling back to ${from}${formatReasonSuffix(rollout, now)}${describeRollbackTraffic(rollout, from)}`;
      }
      return say`🟡 ${deployment}: promoting ${to}: ${describePromotionStage(rollout)}`;
    case 'rolling-back':
      return say`🔴 ${deployment}: rolling back ${to}${formatReasonSuffix(rollout, now)}${describeRollbackTraffic(rollout, from)}`;
    case 'progressing':
      return buildProgressingHeadline(rollout, now);
    default:
      return buildFinishedHeadline(rollout, now);
  }
};

const buildStartingHeadline = (rollout: Rollout): Inline => {
  const { from, to } = versions(rollout.plan);
  const startError = startTrouble(rollout);
  return startError === null
    ? say`🟡 ${formatPlanDeployment(rollout.plan)}: starting canary ${to} next to ${from}, no traffic yet`
    : say`🟠 ${formatPlanDeployment(rollout.plan)}: ${to} is not starting and has no traffic: ${prose(startError)}`;
};

const buildProgressingHeadline = (rollout: Rollout, now: Ms): Inline => {
  const deployment = formatPlanDeployment(rollout.plan);
  const { to } = versions(rollout.plan);
  const outage = summariseOutage(rollout);
  if (outage !== null) return say`🟠 ${deployment}: ${outage} · ${formatStepPosition(rollout)}`;
  const wait = mostPressing(rollout.waits);
  const weight = rollout.traffic.verified?.canary ?? 0;
  if (wait !== null) return say`🟠 ${deployment}: ${describeHoldReason(rollout, wait, weight, now)}`;
  if (rollout.checks)
    return say`🟡 ${deployment}: ${share(weight)} of traffic on ${to}, paused; checking its metrics once`;
  if (countsCohort(rollout)) return say`🟡 ${deployment}: only the cohort is on ${to} · ${formatStepPosition(rollout)}`;
  const desiredWeight = rollout.traffic.wanted.canary;
  if (desiredWeight !== weight) {
    return say`🟡 ${deployment}: shifting ${to} from ${share(weight)} to ${share(desiredWeight)} of traffic · ${formatStepPosition(rollout)}`;
  }
  return say`🟡 ${deployment}: ${share(weight)} of traffic on ${to}, ${describeCanaryHealth(rollout)} · ${formatStepPosition(rollout)}`;
};

const isMetricUnanalysed = ({ verdict }: StepMetric): boolean => verdict === 'pending' || verdict === 'ignored';

/** The canary is never called healthy before there is data to support that. */
const describeCanaryHealth = (rollout: Rollout): string => {
  const metrics = currentStep(rollout)?.metrics ?? [];
  if (rollout.load?.answeredAt != null && metrics.every(isMetricUnanalysed)) return 'healthy under load so far';
  if (rollout.plan.metrics.length === 0) return 'its pods are ready';
  return metrics.every(isMetricUnanalysed) ? 'waiting for metrics' : 'healthy so far';
};

const describeHoldReason = (rollout: Rollout, wait: Wait, weight: BasisPoints, now: Ms): Inline => {
  switch (wait.kind) {
    case 'no-data':
      return say`held at ${share(weight)}: no data for ${code(wait.metric)} from the canary for ${duration(now - wait.since)}`;
    case 'evidence':
      return say`held at ${share(weight)}: ${prose(wait.why)}`;
    case 'paused':
      return say`paused at ${share(weight)} ${pausedBy(wait.by)} · rolls back at ${instant(holdEnd(rollout, wait.since), now)} unless resumed · ${formatStepPosition(rollout)}`;
    case 'approval':
      return say`waiting for approval at ${share(weight)}${areAllMetricsPassing(rollout) ? ', healthy so far' : ''} · rolls back at ${instant(approvalEnd(rollout, wait.since), now)} unless approved · ${formatStepPosition(rollout)}`;
  }
};

/** Returns true if the current step has metrics, and all of them have enough data and pass. */
const areAllMetricsPassing = (rollout: Rollout): boolean => {
  const metrics = currentStep(rollout)?.metrics ?? [];
  const isAnalysed = rollout.waits.every(({ kind }) => kind === 'approval' || kind === 'paused');
  return isAnalysed && metrics.length > 0 && metrics.every(({ verdict }) => verdict === 'pass');
};

const STABLE_UPDATE_STAGES: ReadonlySet<StageName> = new Set(['update-stable', 'without-canary', 'stable-ready']);
const RETURN_STAGES: ReadonlySet<StageName> = new Set(['return-some', 'return-all']);

const AWAITING_STABLE_STAGES: ReadonlySet<StageName> = new Set(['read-stable', 'await-stable']);

const describeCanaryShare = (rollout: Rollout): Inline => {
  const outage = summariseOutage(rollout);
  if (outage !== null) return say`${outage}; `;
  const weight = knownWeight(rollout);
  return weight === null ? say`` : say`${share(weight)} of traffic on the canary, `;
};

const describePromotionStage = (rollout: Rollout): Inline => {
  const shareText = describeCanaryShare(rollout);
  const { name } = rollout.stage;
  if (isYieldingToHelm(name)) return say`${shareText}returning traffic to stable before Helm runs`;
  if (AWAITING_STABLE_STAGES.has(name)) return say`${shareText}waiting for stable to run the analysed image`;
  if (STABLE_UPDATE_STAGES.has(name)) return say`${shareText}updating stable`;
  if (isKeeping(name)) return say`${shareText}halting; the canary keeps the traffic that it can serve`;
  if (RETURN_STAGES.has(name)) return say`${shareText}shifting traffic to the updated stable`;
  if (rollout.committedAt === null) return say`${shareText}preparing to update stable`;
  return say`${shareText}cleaning up`;
};

/** The headline only names a failed metric. Its numbers are reported below the headline. */
const formatReasonSuffix = ({ reason, plan }: Pick<Rollout, 'reason' | 'plan'>, now: Ms): Inline => {
  if (reason === null) return say``;
  if (reason.code === 'metric-failed' && reason.metric !== null)
    return say`: ${describeFailedMetric(plan.metrics, reason.metric, reason.cause)}`;
  return say`: ${formatReasonClause(reason, now)}`;
};

const describeRollbackTraffic = (rollout: Rollout, from: Inline): Inline => {
  const outage = summariseOutage(rollout);
  if (outage !== null) return say` · ${outage}`;
  if (rollout.traffic.firstAt === null) return say` · it never had traffic`;
  if (isReturned(rollout)) return say` · all traffic is on ${from} again`;
  return say` · shifting traffic back to ${from}`;
};

const buildRolledBackHeadline = (rollout: Rollout, at: Inline, now: Ms): Inline => {
  const release = say`${formatPlanDeployment(rollout.plan)}: ${versions(rollout.plan).to}`;
  const outage = summariseOutage(rollout);
  const impact = outage === null ? say`` : say` · ${outage}`;
  if (!wasAborted(rollout)) return say`🔴 ${release} rolled back ${at}${formatReasonSuffix(rollout, now)}${impact}`;
  const traffic = outage === null && isReturned(rollout) ? say` · all traffic is on ${returnedTo(rollout)}` : impact;
  return say`⏹️ ${release} aborted ${at}${formatReasonSuffix(rollout, now)}${traffic}`;
};

const buildFinishedHeadline = (rollout: Rollout, now: Ms): Inline => {
  const deployment = formatPlanDeployment(rollout.plan);
  const { to } = versions(rollout.plan);
  const durationText = duration(elapsed(rollout, now));
  const weight = rollout.committedAt === null ? (currentStep(rollout)?.weight ?? null) : ALL_TRAFFIC;
  const at =
    weight === null || rollout.traffic.firstAt === null
      ? say`after ${durationText}, before it had traffic`
      : say`${countsCohort(rollout) ? 'on the cohort' : `at ${share(weight)}`} after ${durationText}`;
  switch (rollout.phase) {
    case 'promoted':
      return say`🟢 ${deployment}: ${to} serves ${allTrafficOf(rollout)} · ${durationText}${formatSkippedStepsSuffix(rollout)}${formatNotAnalysedSuffix(rollout)}`;
    case 'rolled-back':
      return buildRolledBackHeadline(rollout, at, now);
    case 'left':
      return buildPausedHeadline(rollout, now);
    default:
      return say`⛔ ${deployment}: halted${rollout.committedAt === null ? '' : ' while promoting'}: ${describeTrafficSplit(rollout)}${formatReasonSuffix(rollout, now)}`;
  }
};

/** Flags a release that was promoted without any analysed step, which `on-no-data: ignore` allows. */
const formatNotAnalysedSuffix = ({ steps, skipsSteps, load }: Rollout): string => {
  if (load?.answeredAt != null) return '';
  const stepMetrics = steps.flatMap(({ metrics }) => metrics);
  return stepMetrics.length > 0 && stepMetrics.every(isMetricUnanalysed) && !skipsSteps
    ? ' · not analysed: too little data'
    : '';
};

const formatSkippedStepsSuffix = (rollout: Rollout): string => {
  const count = skippedSteps(rollout);
  if (count === 0) return '';
  return count === 1 ? ' · 1 step was skipped' : ` · ${count} steps were skipped`;
};

/** Builds the headline of a rollout that waits for a person. Its health is only known up to the end of the last job. */
const buildPausedHeadline = (rollout: Rollout, now: Ms): Inline => {
  const deployment = formatPlanDeployment(rollout.plan);
  const { to } = versions(rollout.plan);
  const { paused, finishedAt } = rollout;
  const until = paused === null ? '' : ` until ${instant(holdEnd(rollout, paused.since), now)}`;
  const resume = say`waiting for ${code('resume')}${until}`;
  if (rollout.committedAt !== null) {
    const waitText = isNewStable(rollout) ? resume : say`waiting for your deploy step to update stable${until}`;
    return say`🟠 ${deployment}: ${describeTrafficSplit(rollout)} · ${waitText}`;
  }
  const weight = knownWeight(rollout);
  const at = weight === null ? say`` : say` at ${share(weight)}`;
  const by = paused === null ? formatReasonSuffix(rollout, now) : say` ${pausedBy(paused.by)}`;
  const healthText =
    areAllMetricsPassing(rollout) && finishedAt !== null ? `, healthy until ${instant(finishedAt, now)}` : '';
  return say`🟠 ${deployment}: ${to} paused${at}${by}${healthText} · ${resume}`;
};

/** Describes the traffic split from the last confirmed weight, and never guesses an unknown one. */
const describeTrafficSplit = (rollout: Rollout): Inline => {
  const outage = summariseOutage(rollout);
  if (outage !== null) return outage;
  const { to } = versions(rollout.plan);
  const weight = knownWeight(rollout);
  if (weight === null) return say`the traffic split could not be confirmed`;
  if (weight === ALL_TRAFFIC) return say`${allTrafficOf(rollout)} is on the canary (${to})`;
  if (weight === 0) return say`all traffic is on stable`;
  return say`${share(weight)} of traffic on ${to}, the rest on ${describeStableVersion(rollout)}`;
};

/** Describes the version that stable's users get. During an in-place update, stable runs both versions. */
const describeStableVersion = (rollout: Rollout): Inline => {
  if (rollout.committedAt === null || !updatesUnderTraffic(rollout.plan) || isOldStable(rollout))
    return versions(rollout.plan).from;
  return isNewStable(rollout) ? say`the updated stable` : say`the partly updated stable`;
};

const FIRST_RELEASE_ICONS = { 'rolled-back': '🔴', aborted: '⏹️', halted: '⛔' } as const;

const buildFirstReleaseHeadline = (
  { status, subject, reason, application }: FirstRelease,
  now: Ms,
  cluster: string | null,
): Inline => {
  const deployment = deploymentIn(subject.deployment, cluster);
  if (application !== undefined && application.isFirst !== true)
    return status === 'planned'
      ? say`⚪ ${deployment}: plan: its pods do not change, so the rest would be applied without a canary; nothing was changed`
      : status === 'promoted'
        ? say`🟢 ${deployment}: applied without a canary, because its pods do not change`
        : say`${FIRST_RELEASE_ICONS[status]} ${deployment}: ${formatReasonClause(reason, now)}`;
  if (status === 'planned')
    return say`⚪ ${deployment}: plan: it does not exist yet and would be created without canary analysis; nothing was changed`;
  if (status === 'promoted') return say`🟢 ${deployment}: first release: created and ready, without canary analysis`;
  return say`${FIRST_RELEASE_ICONS[status]} ${deployment}: first release: ${formatReasonClause(reason, now)}`;
};

const buildRejectedHeadline = (
  outcome: Outcome & { readonly kind: 'rejected' },
  now: Ms,
  cluster: string | null,
): Inline => {
  const name = deploymentIn(outcome.subject?.deployment ?? 'canary-rollout', cluster);
  const configErrorCount = outcome.findings.filter(hasPosition).length;
  if (configErrorCount > 0) {
    return say`⚪ ${name}: nothing was touched: ${configErrorCount === 1 ? '1 error' : `${configErrorCount} errors`} in the configuration`;
  }
  if (outcome.reason.code === 'command-refused')
    return say`⚪ ${name}: refused: ${formatReasonClause(outcome.reason, now)}`;
  return say`⚪ ${name}: nothing was touched: ${formatReasonClause(outcome.reason, now)}`;
};

const CAUSE_TEXTS: Readonly<Record<Cause, string>> = {
  'client-errors': '3xx or 4xx where stable succeeds',
  unanswered: 'requests get no response',
  'no-users': 'the canary serves no users',
  'per-route': 'one route fails',
  overload: 'both versions degraded',
};

/**
 * Describes a failed metric for the headline. The wording depends on its kind, because slow requests and threshold
 * breaches are not errors.
 */
const describeFailedMetric = (specs: readonly MetricSpec[], name: string, cause?: Cause): Inline => {
  if (cause !== undefined) return say`${CAUSE_TEXTS[cause]} (${code(name)})`;
  const kind = specs.find((spec) => spec.name === name)?.kind;
  if (kind === undefined && name === PODS) return say`its pods keep restarting or failing probes`;
  const loadFailure = kind === undefined ? loadFailureText(name) : null;
  if (loadFailure !== null) return loadFailure;
  if (kind === 'latency') return say`latency too high (${code(name)})`;
  return kind === 'counted' ? say`error rate too high (${code(name)})` : say`${code(name)} is outside its threshold`;
};
