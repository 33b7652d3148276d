// Implements the `load` input in the state machine: when requests are generated, how long a step waits for them, and
// when the canary has failed.

import { formatLoadMetricName, formatLoadRequest, LOAD_ROUND_MS, type LoadRound } from '../../../../base/model/load.ts';
import { withMetricTitle } from '../../../../base/model/metric-label.ts';
import type { Plan, PlannedStep } from '../../../../base/model/plan.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { updateRollout } from '../../../../base/model/update-rollout.ts';
import { formatDuration } from '../../../../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../../../base/util/units.ts';
import { formatFailureRates } from '../../../analysis/figures.ts';
import { analyseLoadTestRound, INITIAL_LOAD_STATE, sumLoadCounts } from '../../../analysis/load.ts';
import { defineStage, type StageDefinition } from './stage-definition.ts';

/** The canary must return at least this many successful responses to generated requests before it can pass. */
const MIN_SUCCESSFUL_RESPONSES = 20;
/**
 * The longest time that a step is extended while the canary looks worse than stable under load, but not bad enough for
 * a rollback.
 */
const MAX_SUSPICION_WAIT_MS: Ms = 60_000;
/** Each version gets at least this share of the generated requests. */
const MIN_LOAD_SHARE = 0.05;

const isStepWithoutUsers = (step: PlannedStep | undefined): boolean =>
  step?.weight === 0 && step.isForMatchedUsers !== true && step.mirror === undefined;

/**
 * True if the plan needs a separate stage that sends the `load` requests before the canary gets users. A first step
 * without any traffic does the same, and replaces that stage. With `route: replicas`, the stage is impossible, because
 * the canary has no pods before the first step.
 */
export const hasLoadStage = ({ load, capabilities, steps }: Plan): boolean =>
  load !== undefined && capabilities.splitUnit === 'requests' && !isStepWithoutUsers(steps[0]);

export const getLoadStageDurationMs = (plan: Plan): Ms =>
  hasLoadStage(plan) ? (plan.load?.minRounds ?? 0) * LOAD_ROUND_MS : 0;

/**
 * True if the requests that `load` generates must stop when the canary gets its first users. Requests sent to
 * `load-url` cannot be subtracted from the metrics, and would be analysed as user traffic.
 */
export const shouldStopLoadBeforeUsers = ({ load, metrics }: Plan): boolean =>
  load?.hasUrl === true && metrics.length > 0;

export const shouldSendLoadTestRequests = ({ plan, phase, stage, step, control }: Rollout): boolean => {
  if (plan.load === undefined || control.isSampleOnly) return false;
  if (hasStageFlag(stage, 'isControl') || hasStageFlag(stage, 'awaitsReplacedPods')) return false;
  if (phase !== 'progressing') return stage.name === 'load' && phase === 'preparing';
  return !shouldStopLoadBeforeUsers(plan) || isStepWithoutUsers(plan.steps[step]);
};

/**
 * Returns the canary's share of the requests that `load` generates. If there are metrics, this share follows the
 * canary's weight, within 5% and 95%. Generated requests then make up the same fraction of each version's traffic, so
 * they skew neither the comparison nor the canary's observed traffic share.
 */
export const computeCanaryShareOfLoadTest = ({ plan, phase, step, traffic: { desired } }: Rollout): number => {
  if (plan.metrics.length === 0 || phase === 'preparing' || isStepWithoutUsers(plan.steps[step])) return 0.5;
  return Math.min(1 - MIN_LOAD_SHARE, Math.max(MIN_LOAD_SHARE, (desired.canary + desired.mirror) / ALL_TRAFFIC));
};

export const recordLoadRounds = (rollout: Rollout, rounds: readonly LoadRound[]): Rollout => {
  const { load: plannedLoad, analysis } = rollout.plan;
  if (plannedLoad === undefined || !shouldSendLoadTestRequests(rollout)) return rollout;
  const scope = { load: plannedLoad, analysis, step: rollout.step };
  let load = rollout.checks.load ?? INITIAL_LOAD_STATE;
  for (const round of rounds) load = analyseLoadTestRound(load, round, scope);
  const { failure } = load;
  if (analysis.mode !== 'dry-run' || failure === null || rollout.checks.load?.failure != null)
    return updateRollout(rollout, { checks: { load } });
  const warning = `Dry run, would have rolled back. ${formatLoadMetricName(failure.signal)}: ${failure.explanation}`;
  return updateRollout(rollout, { checks: { load }, record: { warnings: [...rollout.record.warnings, warning] } });
};

/**
 * Describes why the first analysis of the requests that `load` generates is incomplete, or returns null once it is
 * complete. `promote` does not skip this analysis.
 */
export const describeFirstLoadAnalysisWait = ({
  plan,
  checks: { load = INITIAL_LOAD_STATE },
}: Rollout): string | null => {
  if (plan.load === undefined || (plan.analysis.mode === 'dry-run' && load.problem !== null)) return null;
  if (load.analysedRounds < plan.load.minRounds) return appendErrorDetail('the analysis under `load`', load.problem);
  if (plan.analysis.mode === 'dry-run') return null;
  const index = load.requests.findIndex(({ errors: { subject } }) => subject.failures === subject.requests);
  const request = plan.load.requests[index];
  const error = load.requests[index]?.lastError ?? null;
  if (request !== undefined)
    return appendErrorDetail(`a successful response of the canary to ${formatLoadRequest(request)}`, error);
  const { requests, failures } = sumLoadCounts(load, 'errors').canary;
  return requests - failures < MIN_SUCCESSFUL_RESPONSES
    ? appendErrorDetail('more responses to `load`', load.problem)
    : null;
};

const appendErrorDetail = (text: string, error: string | null): string =>
  error === null ? text : `${text} (${error})`;

/**
 * Describes why `load` keeps the weight from rising, or returns null. `dueAt` is when the stage would have ended
 * without `load`.
 */
export const describeLoadTestWait = (rollout: Rollout, dueAt: Ms, now: Ms): string | null => {
  const { plan, stage } = rollout;
  const { load = INITIAL_LOAD_STATE } = rollout.checks;
  if (!shouldSendLoadTestRequests(rollout)) return null;
  const firstAnalysisWait = describeFirstLoadAnalysisWait(rollout);
  if (firstAnalysisWait !== null || plan.analysis.mode === 'dry-run') return firstAnalysisWait;
  if (load.problem !== null || (load.answeredAt ?? 0) < (stage.verifiedAt ?? stage.since))
    return appendErrorDetail('responses to `load`', load.problem);
  const isSuspect = load.analysedRounds < load.holdUntilRound && now - dueAt < MAX_SUSPICION_WAIT_MS;
  return isSuspect ? 'more responses to `load`, because the canary looks worse than stable' : null;
};

export const checkLoadTestFailure = (rollout: Rollout, now: Ms): Reason | null => {
  const { plan, stage, step } = rollout;
  const { load = INITIAL_LOAD_STATE } = rollout.checks;
  if (!shouldSendLoadTestRequests(rollout) || plan.analysis.mode === 'dry-run') return null;
  if (load.failure !== null) {
    const metric = formatLoadMetricName(load.failure.signal);
    return { code: 'metric-failed', metric, text: withMetricTitle([], metric, load.failure.explanation) };
  }
  const isDue =
    stage.name === 'load' || (hasStageFlag(stage, 'holdsStep') && stage.heldMs >= (plan.steps[step]?.intervalMs ?? 0));
  if (!isDue) return null;
  const since =
    describeFirstLoadAnalysisWait(rollout) === null
      ? Math.max(stage.countedUntil, load.answeredAt ?? 0)
      : stage.countedUntil + getFirstLoadTestDurationMs(plan);
  if (now - since < plan.timings.noDataTimeoutMs) return null;
  const loadWait = describeLoadTestWait(rollout, Number.NEGATIVE_INFINITY, now);
  if (loadWait === null) return null;
  const text = `Timed out after ${formatDuration(now - since)} waiting for ${loadWait}`;
  return { code: 'metric-no-data', metric: formatLoadMetricName('errors'), text };
};

const getFirstLoadTestDurationMs = ({ load, analysis }: Plan): Ms =>
  (load?.minRounds ?? 0) * LOAD_ROUND_MS + analysis.ignoreFirstMs;

/** The stage that analyses the canary under generated requests, before any user can reach it. */
export const loadStage: StageDefinition = defineStage('load', 'metric-no-data', {
  shouldRun: ({ plan }) => hasLoadStage(plan),
  waitingFor: (rollout, now) =>
    describeLoadTestWait(rollout, rollout.stage.since + getFirstLoadTestDurationMs(rollout.plan), now),
  // The stage needs no deadline, because `checkLoadTestFailure` times it out.
  deadlineMs: () => Number.POSITIVE_INFINITY,
});

/**
 * Formats the error rates of the generated requests for the log, as in `load errors so far: canary 0% (0/300), stable
 * 0% (0/300)`. Returns '' before the first round.
 */
export const describeLoadErrorRates = ({ checks: { load } }: Rollout): string =>
  load === undefined || load.analysedRounds === 0
    ? ''
    : `load errors so far: ${formatFailureRates(sumLoadCounts(load, 'errors'))}`;
