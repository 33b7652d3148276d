import { type Finding, withRuleId } from '../base/findings/finding.ts';
import type { Forecast, MetricForecast, MetricPowerAnalysis, RegressionFactor } from '../base/model/forecast.ts';
import { prefixWithDeployment } from '../base/model/group.ts';
import type { NotAnalysedCause } from '../base/model/not-analysed.ts';
import type { FirstRelease, ReleaseStatus, RunOutcome } from '../base/model/outcome.ts';
import { REASONS, type Reason } from '../base/model/reason.ts';
import type { Rollout, StepRecord } from '../base/model/rollout.ts';
import { assertNever } from '../base/util/units.ts';
import { hasStepPassedWithoutData } from '../core/rollout/status.ts';
import { findWhyRunWasNotAnalysed } from './analysed.ts';
import { buildHarmOutput, type ResultHarm } from './harm.ts';
import { buildLoadResultOutput, type ResultLoad } from './load.ts';
import { formatIsoTimestamp } from './numbers.ts';
import { buildOpenRolloutsOutput, listSweptRolloutWarnings, type ResultRollout } from './overview.ts';
import { getNewVersionShare, listRouteDisplayNames, wasRolloutAborted } from './subject.ts';
import { buildCheckWorkflowsOutput, type ResultWorkflow } from './workflows.ts';

/**
 * The `result` output. Users parse it, so within one schema version, fields may be added but never changed or removed.
 */
export interface ResultJson {
  readonly schemaVersion: 1;
  readonly status: ReleaseStatus;
  readonly reasonCode: string;
  readonly reason: string;
  readonly analysed: boolean;
  /** Why `analysed` is false. Null if it is true. */
  readonly notAnalysedCause: NotAnalysedCause | null;
  /** The details of the rollout. Null if no rollout was started or planned. */
  readonly rollout: {
    readonly id: string;
    readonly namespace: string;
    readonly deployment: string;
    /** The `cluster-name` input of the run that started the rollout. Unset if that run had none. */
    readonly cluster?: string;
    /** The controller that ran the release, Flagger or Argo Rollouts. Unset if this action ran it. */
    readonly engine?: string;
    readonly routes: readonly string[];
    readonly fromImages: readonly string[];
    readonly toImages: readonly string[];
    readonly startedAt: string | null;
    readonly finishedAt: string | null;
  } | null;
  readonly steps: readonly ResultStep[];
  readonly harm: ResultHarm;
  /** The warning messages, without their rule ids. */
  readonly warnings: readonly string[];
  /** Every pre-flight finding, with its rule id and severity. */
  readonly findings: readonly ResultFinding[];
  /** The user's own workflows that tested the canary. Unset if there were none. */
  readonly workflows?: readonly ResultWorkflow[];
  /** The responses to the generated requests of `load`. Unset if none were sent. */
  readonly load?: readonly ResultLoad[];
  /**
   * The result of each Deployment that had a canary, if `deployment` names several. `rollout`, `steps` and `harm` then
   * describe the one that decided the status.
   */
  readonly services?: readonly ResultService[];
  /** Every open rollout that was found. Only set for `status` and `sweep`. */
  readonly rollouts?: readonly ResultRollout[];
  /**
   * The forecast from stable's history. Only set for `command: plan`, and null if there is no error-rate or latency
   * metric to forecast, or with `route: selector`.
   */
  readonly foresight?: ResultForecast | null;
}

type ResultFinding = Pick<Finding, 'severity' | 'where' | 'message'> & { readonly rule: string };

type ResultService = Pick<ResultJson, 'status' | 'reasonCode' | 'reason' | 'rollout' | 'steps' | 'harm'>;

type ResultMetric = StepRecord['metrics'][number];

interface ResultStep {
  /** The canary's weight, in percent. */
  readonly weight: number;
  readonly startedAt: string | null;
  readonly endedAt: string | null;
  readonly verification: StepRecord['verification'];
  /** The canary's measured share of the traffic, in percent. Null if it could not be observed. */
  readonly observedShare: number | null;
  readonly verdict: StepRecord['verdict'];
  /** True if the verdict is `passed` although no metric had enough data. Unset otherwise. */
  readonly notAnalysed?: true;
  readonly metrics: readonly ResultMetric[];
}

export const getOutcomeStatus = (outcome: RunOutcome): ReleaseStatus => {
  if (outcome.kind === 'first-release') return outcome.status;
  if (outcome.kind !== 'finished') return outcome.kind;
  const { rollout } = outcome;
  switch (rollout.phase) {
    case 'promoted':
    case 'passed':
      return rollout.phase;
    case 'rolled-back':
      return wasRolloutAborted(rollout) ? 'aborted' : 'rolled-back';
    case 'left':
      return 'paused';
    default:
      return 'halted';
  }
};

export const getOutcomeReason = (outcome: RunOutcome): Reason => {
  if (outcome.kind !== 'finished') return outcome.reason;
  const { phase, reason, plan, members = [] } = outcome.rollout;
  const { deployment } = plan.target;
  if (reason !== null && members.some(({ reason }) => reason?.deployment === deployment && !reason.isReleaseWide))
    return { ...reason, text: prefixWithDeployment(reason.text, deployment) };
  if (reason !== null) return reason;
  if (phase === 'left') return { code: 'paused', text: REASONS.paused, metric: null };
  if (phase === 'promoted') return { code: 'completed', text: REASONS.completed, metric: null };
  return { code: 'internal-error', text: `The rollout ended as ${phase} without a reason.`, metric: null };
};

/** Returns 1 if the workflow step must fail, and otherwise 0. */
export const getOutcomeExitCode = (outcome: RunOutcome, failOnRollback: boolean): 0 | 1 => {
  const status = getOutcomeStatus(outcome);
  switch (status) {
    case 'promoted':
    case 'passed':
    case 'unchanged':
    case 'planned':
    case 'paused':
      return 0;
    case 'accepted':
      return outcome.kind === 'accepted' && outcome.failed ? 1 : 0;
    case 'rolled-back':
    case 'aborted':
      return failOnRollback ? 1 : 0;
    case 'halted':
    case 'rejected':
      return 1;
    default:
      return assertNever(status);
  }
};

/**
 * The `final-weight` output for each status of a first release. It is 0 if the new Deployment was removed again. It is
 * unknown if the release halted with the Deployment not ready.
 */
const FIRST_RELEASE_FINAL_WEIGHTS = {
  planned: null,
  promoted: 100,
  passed: 0,
  'rolled-back': 0,
  aborted: 0,
  halted: null,
} as const;

/** Returns the share of users on the new version in percent, or null if it is unknown. */
export const getFinalWeightPercent = (outcome: RunOutcome): number | null => {
  if (outcome.kind === 'unchanged') return 100;
  if (outcome.kind === 'first-release') return FIRST_RELEASE_FINAL_WEIGHTS[outcome.status];
  if (outcome.kind !== 'finished') return null;
  const share = getNewVersionShare(outcome.rollout);
  return share === null ? null : share / 100;
};

const buildFirstReleaseResult = (
  { rolloutId, subject, times }: FirstRelease,
  cluster?: string,
): ResultJson['rollout'] => ({
  id: rolloutId,
  namespace: subject.namespace ?? '',
  deployment: subject.deployment,
  ...(cluster === undefined ? {} : { cluster }),
  routes: [],
  fromImages: [],
  toImages: subject.images,
  startedAt: formatIsoTimestamp(times?.startedAt ?? null),
  finishedAt: formatIsoTimestamp(times?.finishedAt ?? null),
});

const buildRolloutResult = (outcome: RunOutcome, cluster?: string): ResultJson['rollout'] => {
  if (outcome.kind === 'first-release') return buildFirstReleaseResult(outcome, cluster);
  if (outcome.kind !== 'finished' && outcome.kind !== 'planned') return null;
  const plan = outcome.kind === 'finished' ? outcome.rollout.plan : outcome.details.plan;
  const times = outcome.kind === 'finished' ? outcome.rollout.record : { startedAt: null, finishedAt: null };
  return {
    id: plan.target.rolloutId,
    namespace: plan.target.namespace,
    deployment: plan.target.deployment,
    ...(plan.run.cluster === undefined ? {} : { cluster: plan.run.cluster }),
    ...(plan.controller === undefined ? {} : { engine: plan.controller.title }),
    routes: listRouteDisplayNames(plan.target),
    fromImages: plan.fromImages.map(({ image }) => image),
    toImages: plan.target.images.map(({ image }) => image),
    startedAt: formatIsoTimestamp(times.startedAt),
    finishedAt: formatIsoTimestamp(times.finishedAt),
  };
};

const buildStepResult = (rollout: Rollout, step: StepRecord): ResultStep => ({
  weight: step.weight / 100,
  startedAt: formatIsoTimestamp(step.startedAt),
  endedAt: formatIsoTimestamp(step.endedAt),
  verification: step.verification,
  observedShare: step.observedShare === null ? null : step.observedShare / 100,
  verdict: step.verdict,
  ...(hasStepPassedWithoutData(rollout, step) && { notAnalysed: true }),
  metrics: step.metrics.map(
    ({ name, verdict, canary, stable, unit, requests, failures, odds, explanation }): ResultMetric => ({
      name,
      verdict,
      canary,
      stable,
      unit,
      requests,
      failures,
      odds,
      explanation,
    }),
  ),
});

const listOutcomeFindings = (outcome: RunOutcome): readonly ResultFinding[] => {
  if (outcome.kind === 'finished')
    return outcome.rollout.record.findings.map((finding) => ({ severity: 'warning', ...finding }));
  if (outcome.kind === 'accepted') return [];
  return outcome.kind === 'planned' ? outcome.details.findings : outcome.findings;
};

const listOutcomeWarnings = (outcome: RunOutcome): readonly string[] => {
  const findings = listOutcomeFindings(outcome).filter(({ severity }) => severity === 'warning');
  if (outcome.kind === 'accepted') return listSweptRolloutWarnings(outcome.rollouts);
  if (outcome.kind !== 'finished') return findings.map(({ message }) => message);
  // A rollout saves its warnings as they are printed, including their rule ids. The `result` output lists them without
  // the ids.
  return outcome.rollout.record.warnings.map((text) =>
    findings.reduce((stripped, { rule }) => stripped.replace(withRuleId('', rule), ''), text),
  );
};

const listMemberOutcomes = (outcome: RunOutcome): readonly RunOutcome[] | undefined => {
  if (outcome.kind === 'planned') return outcome.details.members?.map((details) => ({ ...outcome, details }));
  return outcome.kind === 'finished' ? outcome.rollout.members?.map((rollout) => ({ ...outcome, rollout })) : undefined;
};

const buildServiceResult = (outcome: RunOutcome): ResultService => {
  const { status, reasonCode, reason, rollout, steps, harm } = buildResultOutput(outcome);
  return { status, reasonCode, reason, rollout, steps, harm };
};

/**
 * Builds the `result` output. `cluster` is this run's cluster name, and is used unless the rollout has a saved one.
 * `earlyFindings` are warnings that were logged before the outcome existed.
 */
export const buildResultOutput = (
  outcome: RunOutcome,
  cluster?: string,
  earlyFindings: readonly Finding[] = [],
): ResultJson => {
  const rollout = outcome.kind === 'finished' ? outcome.rollout : null;
  const { code, text } = getOutcomeReason(outcome);
  const notAnalysedCause = findWhyRunWasNotAnalysed(outcome);
  const services = listMemberOutcomes(outcome)?.map(buildServiceResult);
  return {
    schemaVersion: 1,
    status: getOutcomeStatus(outcome),
    reasonCode: code,
    reason: text,
    analysed: notAnalysedCause === null,
    notAnalysedCause,
    rollout: buildRolloutResult(outcome, cluster),
    steps: rollout?.record.steps.map((step) => buildStepResult(rollout, step)) ?? [],
    harm: buildHarmOutput(rollout),
    warnings: listOutcomeWarnings(outcome),
    findings: [...earlyFindings, ...listOutcomeFindings(outcome)].map(({ rule, severity, where, message }) => ({
      rule,
      severity,
      where,
      message,
    })),
    ...(services && { services }),
    ...(rollout?.checks.load === undefined ? {} : { load: buildLoadResultOutput(rollout) }),
    ...(rollout?.checks.workflows === undefined ? {} : { workflows: buildCheckWorkflowsOutput(rollout) }),
    ...(outcome.kind === 'accepted' && REASONS_WITH_ROLLOUT_LIST.has(code)
      ? { rollouts: buildOpenRolloutsOutput(outcome.rollouts) }
      : {}),
    ...(outcome.kind === 'planned' ? { foresight: buildForecastResult(outcome.details.forecast) } : {}),
  };
};

/**
 * The reason codes for which the `result` output has a `rollouts` list. A command that was passed on to another run
 * omits the list, because an empty one would mean that no rollout is open.
 */
const REASONS_WITH_ROLLOUT_LIST: ReadonlySet<string> = new Set(['listed', 'swept', 'sweep-failed']);

export const OUTPUT_NAMES = [
  'status',
  'reason-code',
  'reason',
  'analysed',
  'final-weight',
  'steps-completed',
  'failed-metric',
  'comment-url',
  'report-path',
  'result',
] as const;

export type ActionOutputs = Readonly<Record<(typeof OUTPUT_NAMES)[number], string>>;

/**
 * True if a step passed, or if the job paused after the step's full interval. In that case the step has not passed yet,
 * because it is analysed again when the rollout resumes.
 */
const isStepCompleted = ({ verdict, heldMs, intervalMs }: StepRecord, status: ReleaseStatus): boolean =>
  verdict === 'passed' || (status === 'paused' && verdict === 'running' && heldMs >= intervalMs);

/** Builds all action outputs as strings. An unknown value becomes an empty string. */
export const buildActionOutputs = (
  outcome: RunOutcome,
  options: {
    readonly commentUrl: string | null;
    readonly reportPath: string | null;
    readonly cluster?: string;
    readonly earlyFindings?: readonly Finding[];
  },
): ActionOutputs => {
  const { code, text, metric } = getOutcomeReason(outcome);
  const steps = outcome.kind === 'finished' ? outcome.rollout.record.steps : [];
  return {
    status: getOutcomeStatus(outcome),
    'reason-code': code,
    reason: text,
    analysed: String(findWhyRunWasNotAnalysed(outcome) === null),
    'final-weight': String(getFinalWeightPercent(outcome) ?? ''),
    'steps-completed': String(steps.filter((step) => isStepCompleted(step, getOutcomeStatus(outcome))).length),
    'failed-metric': metric ?? '',
    'comment-url': options.commentUrl ?? '',
    'report-path': options.reportPath ?? '',
    result: JSON.stringify(buildResultOutput(outcome, options.cluster, options.earlyFindings)),
  };
};

/** The forecast in the `result` output of `plan`. Users parse it, so its fields must not change. */
interface ResultForecast {
  /** The result of the A/A backtest. Null if stable's history could not be replayed. */
  readonly placebo: { readonly releases: number; readonly rolledBack: number; readonly held: number } | null;
  /** The metrics for which stable has a history. */
  readonly metrics: readonly {
    readonly name: string;
    readonly dryRun: boolean;
    readonly phi: number;
    readonly tolerance: number;
    readonly requestsPerSecond: number;
    /**
     * Stable's failure ratio, from 0 to 1. For a latency metric, this is the share of requests that are slower than the
     * metric's first latency bound.
     */
    readonly failureRatio: number;
    /** The smallest regression that is detected in 9 of 10 releases before the plan ends. Null if there is none. */
    readonly seen: { readonly worse: RegressionFactor; readonly seconds: number } | null;
    /**
     * The requests and seconds until a release that fails every request is rolled back. Null if it would not be
     * detected.
     */
    readonly totalFailure: { readonly requests: number; readonly seconds: number } | null;
  }[];
}

const buildForecastResult = (forecast: Forecast | null): ResultForecast | null => {
  if (forecast === null) return null;
  const { backtest, metrics } = forecast;
  return {
    placebo:
      backtest?.kind === 'replayed'
        ? { releases: backtest.runCount, rolledBack: backtest.rollbackCount, held: backtest.heldCount }
        : null,
    metrics: metrics.filter((metric) => metric.kind === 'known').map(buildMetricForecastResult),
  };
};

const buildMetricForecastResult = (metric: MetricForecast & MetricPowerAnalysis): ResultForecast['metrics'][number] => {
  const { name, dryRun, dispersion, tolerance, requestsPerSecond, failureRates, detections, totalFailureCost } = metric;
  const detection = detections.find(({ isReliable, medianMs }) => isReliable && medianMs !== null);
  return {
    name,
    dryRun,
    phi: dispersion,
    tolerance,
    requestsPerSecond,
    failureRatio: failureRates[0]?.failureRatio ?? 0,
    seen:
      detection === undefined ? null : { worse: detection.regressionFactor, seconds: (detection.medianMs ?? 0) / 1000 },
    totalFailure:
      totalFailureCost === null
        ? null
        : { requests: Math.round(totalFailureCost.requests), seconds: totalFailureCost.detectionMs / 1000 },
  };
};
