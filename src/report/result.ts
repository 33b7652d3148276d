import { type Finding, withRuleId } from '../findings/finding.ts';
import { passedWithoutData } from '../rollout/machine/steps.ts';
import type { Forecast, Known, MetricForecast, Worse } from '../rollout/model/forecast.ts';
import type { FirstRelease, Outcome, Status } from '../rollout/model/outcome.ts';
import { REASONS, type Reason } from '../rollout/model/reason.ts';
import type { Rollout, StepRecord } from '../rollout/model/rollout.ts';
import { unreachable } from '../util/units.ts';
import { harmOf } from './harm.ts';
import { type ResultLoad, resultLoad } from './load.ts';
import { isoTime } from './numbers.ts';
import { type ResultRollout, resultRollouts } from './overview.ts';
import { routeNames, shareOfNew, wasAborted } from './subject.ts';
import { type ResultWorkflow, resultWorkflows } from './workflows.ts';

/** The `result` output. Users parse it: fields are added, never changed or removed, within one version. */
export interface ResultJson {
  readonly schemaVersion: 1;
  readonly status: Status;
  readonly reasonCode: string;
  readonly reason: string;
  /** null when nothing was started. */
  readonly rollout: {
    readonly id: string;
    readonly namespace: string;
    readonly deployment: string;
    /** The input `cluster-name` of the run that began it; absent: it had none. */
    readonly cluster?: string;
    /** The controller that carried it out; absent: this action did. */
    readonly engine?: string;
    readonly routes: readonly string[];
    readonly fromImages: readonly string[];
    readonly toImages: readonly string[];
    readonly startedAt: string | null;
    readonly finishedAt: string | null;
  } | null;
  readonly steps: readonly ResultStep[];
  /** null when no metric counts requests. */
  readonly harm: {
    readonly canaryRequests: number | null;
    readonly canaryFailures: number | null;
    /** Some of the canary's requests are in no counter; absent: nothing suggests that. */
    readonly isLowerBound?: true;
    /** An estimate of those that it never answered; absent: that was not why it was rolled back. */
    readonly canaryUnanswered?: number;
  };
  /** Without rule ids. */
  readonly warnings: readonly string[];
  /** Every pre-flight error and warning. */
  readonly findings: readonly ResultFinding[];
  /** The user's own workflows that tested the canary; absent: none did. */
  readonly workflows?: readonly ResultWorkflow[];
  /** The responses to `load`; absent: none was sent. */
  readonly load?: readonly ResultLoad[];
  /** Of `status` and `sweep` only: every open rollout that was found. */
  readonly rollouts?: readonly ResultRollout[];
  /** Of `plan` only: what stable's past tells; null: nothing is judged on evidence. */
  readonly foresight?: ResultForecast | null;
}

type ResultFinding = Pick<Finding, 'severity' | 'where' | 'message'> & { readonly rule: string };

type ResultMetric = StepRecord['metrics'][number];

interface ResultStep {
  /** Percent. */
  readonly weight: number;
  readonly startedAt: string | null;
  readonly endedAt: string | null;
  readonly verification: StepRecord['verification'];
  /** Percent; null when not observable. */
  readonly observedShare: number | null;
  readonly verdict: StepRecord['verdict'];
  /** The verdict is `passed`, but no metric had enough data. Absent otherwise. */
  readonly notAnalysed?: true;
  readonly metrics: readonly ResultMetric[];
}

export const statusOf = (outcome: Outcome): Status => {
  if (outcome.kind === 'first-release') return outcome.status;
  if (outcome.kind !== 'finished') return outcome.kind;
  const { rollout } = outcome;
  switch (rollout.phase) {
    case 'promoted':
      return 'promoted';
    case 'rolled-back':
      return wasAborted(rollout) ? 'aborted' : 'rolled-back';
    case 'left':
      return 'paused';
    default:
      return 'halted';
  }
};

export const reasonOf = (outcome: Outcome): Reason => {
  if (outcome.kind !== 'finished') return outcome.reason;
  const { phase, reason } = outcome.rollout;
  if (reason !== null) return reason;
  if (phase === 'left') return { code: 'paused', text: REASONS.paused, metric: null };
  if (phase === 'promoted') return { code: 'completed', text: REASONS.completed, metric: null };
  return { code: 'internal-error', text: `The rollout ended as ${phase} without a reason.`, metric: null };
};

/** 1 when the step of the workflow must fail. */
export const exitCode = (outcome: Outcome, failOnRollback: boolean): 0 | 1 => {
  const status = statusOf(outcome);
  switch (status) {
    case 'promoted':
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
      return unreachable(status);
  }
};

/** What was removed again has no users; of what stands and is not ready, nobody can tell. */
const FIRST_WEIGHTS = { planned: null, promoted: 100, 'rolled-back': 0, aborted: 0, halted: null } as const;

/** Share of users on the new version in percent; null when it is not known. */
export const finalWeight = (outcome: Outcome): number | null => {
  if (outcome.kind === 'unchanged') return 100;
  if (outcome.kind === 'first-release') return FIRST_WEIGHTS[outcome.status];
  if (outcome.kind !== 'finished') return null;
  const share = shareOfNew(outcome.rollout);
  return share === null ? null : share / 100;
};

const firstPart = ({ rolloutId, subject, times }: FirstRelease, cluster?: string): ResultJson['rollout'] => ({
  id: rolloutId,
  namespace: subject.namespace ?? '',
  deployment: subject.deployment,
  ...(cluster === undefined ? {} : { cluster }),
  routes: [],
  fromImages: [],
  toImages: subject.images,
  startedAt: isoTime(times?.startedAt ?? null),
  finishedAt: isoTime(times?.finishedAt ?? null),
});

const rolloutPart = (outcome: Outcome, cluster?: string): ResultJson['rollout'] => {
  if (outcome.kind === 'first-release') return firstPart(outcome, cluster);
  if (outcome.kind !== 'finished' && outcome.kind !== 'planned') return null;
  const plan = outcome.kind === 'finished' ? outcome.rollout.plan : outcome.details.plan;
  const times = outcome.kind === 'finished' ? outcome.rollout : { startedAt: null, finishedAt: null };
  return {
    id: plan.target.rolloutId,
    namespace: plan.target.namespace,
    deployment: plan.target.deployment,
    ...(plan.run.cluster === undefined ? {} : { cluster: plan.run.cluster }),
    ...(plan.engine === undefined ? {} : { engine: plan.engine.title }),
    routes: routeNames(plan.target),
    fromImages: plan.fromImages.map(({ image }) => image),
    toImages: plan.target.images.map(({ image }) => image),
    startedAt: isoTime(times.startedAt),
    finishedAt: isoTime(times.finishedAt),
  };
};

const stepPart = (rollout: Rollout, step: StepRecord): ResultStep => ({
  weight: step.weight / 100,
  startedAt: isoTime(step.startedAt),
  endedAt: isoTime(step.endedAt),
  verification: step.verification,
  observedShare: step.observedShare === null ? null : step.observedShare / 100,
  verdict: step.verdict,
  ...(passedWithoutData(rollout, step) && { notAnalysed: true }),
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

const harmPart = (rollout: Rollout | null): ResultJson['harm'] => {
  if (rollout === null) return { canaryRequests: 0, canaryFailures: 0 };
  const harm = harmOf(rollout);
  return {
    canaryRequests: harm?.requests ?? null,
    canaryFailures: harm?.failures ?? null,
    ...(harm?.isLowerBound && { isLowerBound: true }),
    ...(harm?.unanswered != null && { canaryUnanswered: harm.unanswered }),
  };
};

const findingsOf = (outcome: Outcome): readonly ResultFinding[] => {
  if (outcome.kind === 'finished')
    return (outcome.rollout.findings ?? []).map((one) => ({ severity: 'warning', ...one }));
  if (outcome.kind === 'accepted') return [];
  return outcome.kind === 'planned' ? outcome.details.findings : outcome.findings;
};

const warningsOf = (outcome: Outcome): readonly string[] => {
  const findings = findingsOf(outcome).filter(({ severity }) => severity === 'warning');
  if (outcome.kind !== 'finished') return findings.map(({ message }) => message);
  // A rollout keeps its warnings as they are printed.
  return outcome.rollout.warnings.map((text) =>
    findings.reduce((bare, { rule }) => bare.replace(withRuleId('', rule), ''), text),
  );
};

/** `cluster`: what this run calls it; a rollout knows its own. `logged`: warnings from before there was an outcome. */
export const resultOf = (outcome: Outcome, cluster?: string, logged: readonly Finding[] = []): ResultJson => {
  const rollout = outcome.kind === 'finished' ? outcome.rollout : null;
  const { code, text } = reasonOf(outcome);
  return {
    schemaVersion: 1,
    status: statusOf(outcome),
    reasonCode: code,
    reason: text,
    rollout: rolloutPart(outcome, cluster),
    steps: rollout?.steps.map((step) => stepPart(rollout, step)) ?? [],
    harm: harmPart(rollout),
    warnings: warningsOf(outcome),
    findings: [...logged, ...findingsOf(outcome)].map(({ rule, severity, where, message }) => ({
      rule,
      severity,
      where,
      message,
    })),
    ...(rollout?.load === undefined ? {} : { load: resultLoad(rollout) }),
    ...(rollout?.workflows === undefined ? {} : { workflows: resultWorkflows(rollout) }),
    ...(outcome.kind === 'accepted' && LISTS.has(code) ? { rollouts: resultRollouts(outcome.rollouts) } : {}),
    ...(outcome.kind === 'planned' ? { foresight: resultForecast(outcome.details.foresight) } : {}),
  };
};

/** A command that was handed over has no list, not an empty one. */
const LISTS: ReadonlySet<string> = new Set(['listed', 'swept', 'sweep-failed']);

export const OUTPUTS = [
  'status',
  'reason-code',
  'reason',
  'final-weight',
  'steps-completed',
  'failed-metric',
  'comment-url',
  'report-path',
  'result',
] as const;

export type Outputs = Readonly<Record<(typeof OUTPUTS)[number], string>>;

/** A step at whose end the job ended on purpose is not passed yet: it is judged again when the rollout goes on. */
const isHeldToItsEnd = ({ verdict, heldMs, intervalMs }: StepRecord, status: Status): boolean =>
  verdict === 'passed' || (status === 'paused' && verdict === 'running' && heldMs >= intervalMs);

/** All outputs as strings; what is not known is empty. */
export const outputsOf = (
  outcome: Outcome,
  places: {
    readonly commentUrl: string | null;
    readonly reportPath: string | null;
    readonly cluster?: string;
    readonly logged?: readonly Finding[];
  },
): Outputs => {
  const { code, text, metric } = reasonOf(outcome);
  const steps = outcome.kind === 'finished' ? outcome.rollout.steps : [];
  return {
    status: statusOf(outcome),
    'reason-code': code,
    reason: text,
    'final-weight': String(finalWeight(outcome) ?? ''),
    'steps-completed': String(steps.filter((step) => isHeldToItsEnd(step, statusOf(outcome))).length),
    'failed-metric': metric ?? '',
    'comment-url': places.commentUrl ?? '',
    'report-path': places.reportPath ?? '',
    result: JSON.stringify(resultOf(outcome, places.cluster, places.logged)),
  };
};

/** What a plan foretells, in the `result` of `plan`. Users parse it. */
interface ResultForecast {
  /** null: it could not be replayed. */
  readonly placebo: { readonly releases: number; readonly rolledBack: number; readonly held: number } | null;
  /** Those with a past. */
  readonly metrics: readonly {
    readonly name: string;
    readonly dryRun: boolean;
    readonly phi: number;
    readonly tolerance: number;
    readonly requestsPerSecond: number;
    /** 0 to 1; of a latency, of its first bound. */
    readonly failureRatio: number;
    /** The smallest regression that 9 of 10 times is seen before the plan ends; null: none is. */
    readonly seen: { readonly worse: Worse; readonly seconds: number } | null;
    /** What a release that fails every request costs; null: it is not seen. */
    readonly totalFailure: { readonly requests: number; readonly seconds: number } | null;
  }[];
}

const resultForecast = (foresight: Forecast | null): ResultForecast | null => {
  if (foresight === null) return null;
  const { placebo, metrics } = foresight;
  return {
    placebo:
      placebo?.kind === 'replayed'
        ? { releases: placebo.releases, rolledBack: placebo.rolledBack, held: placebo.held }
        : null,
    metrics: metrics.filter((one) => one.kind === 'known').map(metricPart),
  };
};

const metricPart = (metric: MetricForecast & Known): ResultForecast['metrics'][number] => {
  const { name, dryRun, phi, tolerance, requestsPerSecond, rates, whole, cost } = metric;
  const seen = whole.find(({ isSure, ms }) => isSure && ms !== null);
  return {
    name,
    dryRun,
    phi,
    tolerance,
    requestsPerSecond,
    failureRatio: rates[0]?.failureRatio ?? 0,
    seen: seen === undefined ? null : { worse: seen.worse, seconds: (seen.ms ?? 0) / 1000 },
    totalFailure: cost === null ? null : { requests: Math.round(cost.requests), seconds: cost.ms / 1000 },
  };
};
