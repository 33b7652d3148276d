// `load` in the state machine: when requests are sent, what a step waits for, and when the canary has failed.
import { foldRound, loadTotals, NO_LOAD } from '../../../analysis/load.ts';
import { rates } from '../../../analysis/verdict-text.ts';
import { formatDuration } from '../../../util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../../util/units.ts';
import { type LoadRound, loadMetric, ROUND_MS, requestText } from '../../model/load.ts';
import type { Plan, PlannedStep } from '../../model/plan.ts';
import type { Reason } from '../../model/reason.ts';
import type { Rollout } from '../../model/rollout.ts';
import { type StageRule, stage } from './rule.ts';

/** Successful responses of the canary, without which nothing has passed. */
const LEAST_SUCCESSES = 20;
/** How long a canary that looks worse than stable, but not enough for a rollback, holds a step. */
const LONGEST_HOLD_MS: Ms = 60_000;
/** Neither version gets a smaller share of the generated requests. */
const LEAST_SHARE = 0.05;

const isWithoutUsers = (step: PlannedStep | undefined): boolean =>
  step?.weight === 0 && step.match !== true && step.mirror === undefined;

/** A first step at weight 0 does the same. Where pods are the weight, there are none before the first step. */
export const hasLoadStage = ({ load, abilities, steps }: Plan): boolean =>
  load !== undefined && abilities.unit === 'requests' && !isWithoutUsers(steps[0]);

export const loadStageMs = (plan: Plan): Ms => (hasLoadStage(plan) ? (plan.load?.rounds ?? 0) * ROUND_MS : 0);

/** At the users' address generated requests cannot be subtracted from metrics, so they end when the first user comes. */
export const loadEndsEarly = ({ load, metrics }: Plan): boolean => load?.hasUrl === true && metrics.length > 0;

export const sendsLoad = ({ plan, phase, stage, step, checks }: Rollout): boolean => {
  if (plan.load === undefined || checks) return false;
  if (phase !== 'progressing') return stage.name === 'load' && phase === 'preparing';
  return !loadEndsEarly(plan) || isWithoutUsers(plan.steps[step]);
};

/**
 * The canary's share of the generated requests. Beside metrics it follows the weight: whatever cannot be subtracted from them
 * is then the same share of both versions' requests, and skews neither their comparison nor the observed share.
 */
export const loadShare = ({ plan, phase, step, traffic: { wanted } }: Rollout): number => {
  if (plan.metrics.length === 0 || phase === 'preparing' || isWithoutUsers(plan.steps[step])) return 0.5;
  return Math.min(1 - LEAST_SHARE, Math.max(LEAST_SHARE, (wanted.canary + wanted.mirror) / ALL_TRAFFIC));
};

export const recordLoad = (rollout: Rollout, rounds: readonly LoadRound[]): Rollout => {
  const { load: planned, judgement } = rollout.plan;
  if (planned === undefined || !sendsLoad(rollout)) return rollout;
  const scope = { load: planned, judgement, step: rollout.step };
  const load = rounds.reduce((state, round) => foldRound(state, round, scope), rollout.load ?? NO_LOAD);
  const { failure } = load;
  if (judgement.mode !== 'dry-run' || failure === null || rollout.load?.failure != null) return { ...rollout, load };
  const warning = `Dry run, would have rolled back. ${loadMetric(failure.signal)}: ${failure.explanation}`;
  return { ...rollout, load, warnings: [...rollout.warnings, warning] };
};

/** What the first analysis under load still lacks; null: it is complete. `promote` does not skip it. */
export const loadUnanalysed = ({ plan, load = NO_LOAD }: Rollout): string | null => {
  if (plan.load === undefined || (plan.judgement.mode === 'dry-run' && load.trouble !== null)) return null;
  if (load.rounds < plan.load.rounds) return withTrouble('the analysis under `load`', load.trouble);
  if (plan.judgement.mode === 'dry-run') return null;
  const index = load.requests.findIndex(({ errors: { subject } }) => subject.failures === subject.requests);
  const [request, error] = [plan.load.requests[index], load.requests[index]?.lastError ?? null];
  if (request !== undefined)
    return withTrouble(`a successful response of the canary to ${requestText(request)}`, error);
  const { requests, failures } = loadTotals(load, 'errors').canary;
  return requests - failures < LEAST_SUCCESSES ? withTrouble('more responses to `load`', load.trouble) : null;
};

const withTrouble = (what: string, trouble: string | null): string =>
  trouble === null ? what : `${what} (${trouble})`;

/** What `load` keeps the weight waiting for; null: nothing. `dueAt`: when the stage would have ended without it. */
export const loadPending = (rollout: Rollout, dueAt: Ms, now: Ms): string | null => {
  const { plan, stage, load = NO_LOAD } = rollout;
  if (!sendsLoad(rollout)) return null;
  const first = loadUnanalysed(rollout);
  if (first !== null || plan.judgement.mode === 'dry-run') return first;
  if (load.trouble !== null || (load.answeredAt ?? 0) < (stage.verifiedAt ?? stage.since))
    return withTrouble('responses to `load`', load.trouble);
  const isSuspect = load.rounds < load.suspectUntil && now - dueAt < LONGEST_HOLD_MS;
  return isSuspect ? 'more responses to `load`, because the canary looks worse than stable' : null;
};

export const badLoad = (rollout: Rollout, now: Ms): Reason | null => {
  const { plan, stage, step, load = NO_LOAD } = rollout;
  if (!sendsLoad(rollout) || plan.judgement.mode === 'dry-run') return null;
  if (load.failure !== null) {
    const metric = loadMetric(load.failure.signal);
    return { code: 'metric-failed', metric, text: `${metric}: ${load.failure.explanation}` };
  }
  const isDue = stage.name === 'load' || (stage.name === 'bake' && stage.heldMs >= (plan.steps[step]?.intervalMs ?? 0));
  if (!isDue) return null;
  const since =
    loadUnanalysed(rollout) === null
      ? Math.max(stage.countedUntil, load.answeredAt ?? 0)
      : stage.countedUntil + firstAnalysisMs(plan);
  const pending = now - since < plan.timings.noDataMs ? null : loadPending(rollout, Number.NEGATIVE_INFINITY, now);
  const text = `Timed out after ${formatDuration(now - since)} waiting for ${pending}`;
  return pending === null ? null : { code: 'metric-no-data', metric: loadMetric('errors'), text };
};

const firstAnalysisMs = ({ load, judgement }: Plan): Ms => (load?.rounds ?? 0) * ROUND_MS + judgement.ignoreFirstMs;

/** The canary is analysed under generated requests before any user can reach it. */
export const loadStage: StageRule = stage('load', 'metric-no-data', {
  applies: ({ plan }) => hasLoadStage(plan),
  waitingFor: (rollout, now) => loadPending(rollout, rollout.stage.since + firstAnalysisMs(rollout.plan), now),
  // `badLoad` ends it.
  deadlineMs: () => Number.POSITIVE_INFINITY,
});

/** `load errors: canary 0% (0/300), stable 0% (0/300)`; '' before the first round. */
export const loadText = ({ load }: Rollout): string =>
  load === undefined || load.rounds === 0 ? '' : `load errors so far: ${rates(loadTotals(load, 'errors'))}`;
