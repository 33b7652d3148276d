// Compares the responses to generated requests, with the same sequential test as metrics.
import {
  LOAD_SIGNALS,
  type LoadResult,
  type LoadRound,
  type LoadSignal,
  type LoadState,
  type PlannedLoad,
  type PlannedRequest,
  type RequestState,
  ROUND_MS,
  requestText,
} from '../rollout/model/load.ts';
import type { Evidence, Tally } from '../rollout/model/metric.ts';
import type { PlannedAnalysis } from '../rollout/model/plan.ts';
import { formatCount, formatDuration, formatNumber } from '../util/format.ts';
import type { Arm, Ms } from '../util/units.ts';
import { addTallies, addTick, type EvidenceSettings, NO_EVIDENCE, NONE, oddsOf } from './evidence.ts';
import { formatOdds, rates } from './verdict-text.ts';

/** Slow: twice stable's median, and this much more. Shrunk: under a quarter of stable's median, and empty or this much less. */
const SLOW = { factor: 2, ms: 100 } as const;
const SHRUNK = { factor: 4, bytes: 64 } as const;
/** Stable's responses that a median is taken from. */
const RECENT = 15;

/**
 * `tolerance`: the canary may fail so many times as often. `perRound`: one pause of a pod fails many requests at once, so
 * a round weighs no more than so many failures. The test is conditional on their number, so this keeps it valid.
 */
const TESTS: Readonly<Record<LoadSignal, { readonly tolerance: number; readonly perRound: number }>> = {
  errors: { tolerance: 1.1, perRound: 2 },
  latency: { tolerance: 2, perRound: 1 },
  size: { tolerance: 1.5, perRound: 3 },
};
/** Evidence is also counted afresh from each of the first steps, for faults that begin late. More would bloat the state. */
const STARTS = 4;
/** A score from this on holds the weight, until there was no such failure for so many rounds. */
const SUSPECT = { odds: 2, rounds: 10 } as const;

const settingsOf = (signal: LoadSignal, phi = 1): EvidenceSettings => ({
  steps: STARTS,
  tolerance: TESTS[signal].tolerance,
  phi,
  ceiling: null,
  floor: null,
});

const NEW_REQUEST: RequestState = {
  errors: NO_EVIDENCE,
  latency: NO_EVIDENCE,
  size: NO_EVIDENCE,
  times: [],
  sizes: [],
  lastError: null,
};

export const NO_LOAD: LoadState = {
  requests: [],
  rounds: 0,
  answeredAt: null,
  suspectUntil: 0,
  trouble: null,
  failure: null,
};

/** How a response fails, in words; null: it succeeds. The body is never quoted. */
export const errorOf = ({ status, withinMs }: PlannedRequest, response: LoadResult['response']): string | null => {
  if (response.kind !== 'response')
    return response.kind === 'timeout' ? `no response within ${formatDuration(withinMs)}` : 'connection error';
  const isExpected = status === null ? response.status >= 200 && response.status < 400 : response.status === status;
  return isExpected ? null : `status ${response.status}`;
};

const median = (values: readonly number[]): number | null =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? null;

/** The slowest latency that is not slow; null: latency is not compared. */
const latencyLimit = (request: PlannedRequest, { times }: RequestState): Ms | null => {
  const usual = request.comparesLatency ? median(times) : null;
  return usual === null ? null : Math.max(SLOW.factor * usual, usual + SLOW.ms);
};

/** The smallest body that has not shrunk; null: stable has not answered yet. */
const sizeLimit = ({ minSize }: PlannedRequest, { sizes }: RequestState): number | null => {
  const usual = median(sizes);
  if (minSize !== null || usual === null) return minSize;
  return usual === 0 ? 0 : Math.max(1, Math.min(Math.ceil(usual / SHRUNK.factor), usual - SHRUNK.bytes));
};

const bytesOf = ({ response }: LoadResult): number => (response.kind === 'response' ? response.bytes : 0);

export interface LoadScope {
  readonly load: PlannedLoad;
  readonly judgement: Pick<PlannedAnalysis, 'rollbackOdds' | 'minFailures' | 'ignoreFirstMs'>;
  /** Index of the step; -1 before the first. */
  readonly step: number;
}

const withTick = (
  evidence: Evidence,
  signal: LoadSignal,
  { step }: LoadScope,
  results: readonly LoadResult[],
  fails: (result: LoadResult) => boolean,
): Evidence => {
  const tally = (arm: Arm): Tally => {
    const own = results.filter((one) => one.arm === arm);
    return { requests: own.length, failures: own.filter(fails).length };
  };
  const [subject, reference] = [tally('canary'), tally('stable')];
  const phi = Math.max(1, (subject.failures + reference.failures) / TESTS[signal].perRound);
  return addTick(evidence, { step: step + 1, subject, reference, frozen: null }, settingsOf(signal, phi));
};

/** Both versions are held to the same limits, so a response that varies a lot on stable is no evidence. */
const foldRequest = (
  before: RequestState,
  request: PlannedRequest,
  results: readonly LoadResult[],
  scope: LoadScope,
): RequestState => {
  const failure = ({ response }: LoadResult): string | null => errorOf(request, response);
  const succeeded = results.filter((one) => failure(one) === null);
  const ofStable = succeeded.filter(({ arm }) => arm === 'stable');
  const state = {
    ...before,
    times: [...before.times, ...ofStable.map(({ ms }) => ms)].slice(-RECENT),
    sizes: [...before.sizes, ...ofStable.map(bytesOf)].slice(-RECENT),
  };
  const [slowest, smallest] = [latencyLimit(request, state), sizeLimit(request, state)];
  // A new pod is slow until its caches and its JIT compiler are warm.
  const warm = succeeded.filter(({ podAgeMs }) => podAgeMs >= (scope.load.rounds * ROUND_MS) / 2);
  const errors = results.flatMap((one) => (one.arm === 'canary' ? (failure(one) ?? []) : []));
  return {
    ...state,
    errors: withTick(state.errors, 'errors', scope, results, (one) => failure(one) !== null),
    latency:
      slowest === null ? state.latency : withTick(state.latency, 'latency', scope, warm, ({ ms }) => ms > slowest),
    size:
      smallest === null ? state.size : withTick(state.size, 'size', scope, succeeded, (one) => bytesOf(one) < smallest),
    lastError: errors.at(-1) ?? state.lastError,
  };
};

interface Scored {
  readonly index: number;
  readonly signal: LoadSignal;
  readonly evidence: Evidence;
  readonly odds: number;
}

const scoresOf = (requests: readonly RequestState[]): readonly Scored[] =>
  requests.flatMap((state, index) =>
    LOAD_SIGNALS.map((signal) => ({
      index,
      signal,
      evidence: state[signal],
      odds: oddsOf(state[signal], settingsOf(signal)),
    })),
  );

const faultText = (signal: LoadSignal, request: PlannedRequest, state: RequestState): string => {
  if (signal === 'errors') return `failed (${state.lastError})`;
  if (signal === 'latency') return `took longer than ${formatNumber((latencyLimit(request, state) ?? 0) / 1000, 's')}`;
  const limit = sizeLimit(request, state) ?? 0;
  const usual = `stable returns ${formatCount(median(state.sizes) ?? 0)} bytes`;
  return `returned ${limit <= 1 ? 'an empty body' : `fewer than ${formatCount(limit)} bytes`} (${usual})`;
};

/** The mean of all scores decides, as it does for metrics. The highest one is named. */
const failureOf = (requests: readonly RequestState[], { load, judgement }: LoadScope): LoadState['failure'] => {
  const scores = scoresOf(requests).map((one) =>
    one.evidence.subject.failures < judgement.minFailures ? { ...one, odds: Math.min(1, one.odds) } : one,
  );
  const odds = scores.reduce((sum, one) => sum + one.odds, 0) / scores.length;
  const [worst] = scores.toSorted((a, b) => b.odds - a.odds);
  const [request, state] = [load.requests[worst?.index ?? 0], requests[worst?.index ?? 0]];
  if (odds < judgement.rollbackOdds || worst === undefined || request === undefined || state === undefined) return null;
  const counts = rates({ canary: worst.evidence.subject, stable: worst.evidence.reference });
  return {
    signal: worst.signal,
    explanation: `${requestText(request)} ${faultText(worst.signal, request, state)}: ${counts}. Evidence score ${formatOdds(odds)}; rollback threshold ${judgement.rollbackOdds}`,
  };
};

export const foldRound = (state: LoadState, round: LoadRound, scope: LoadScope): LoadState => {
  const { load, judgement } = scope;
  const failure = ({ request, response }: LoadResult): string | null => {
    const planned = load.requests[request];
    return planned === undefined ? 'an unknown request' : errorOf(planned, response);
  };
  const [first] = round.results;
  if (first === undefined) return { ...state, trouble: round.trouble ?? state.trouble };
  // An API server that hangs looks like this too. It must not count in the canary's favour.
  if (round.results.every((one) => failure(one) !== null))
    return { ...state, trouble: `all requests fail: ${failure(first)}` };
  const results = round.results.filter(({ podAgeMs }) => podAgeMs >= judgement.ignoreFirstMs);
  if (!results.some(({ arm }) => arm === 'canary')) return { ...state, trouble: null };
  const requests = load.requests.map((request, index) => {
    const own = results.filter((one) => one.request === index);
    return foldRequest(state.requests[index] ?? NEW_REQUEST, request, own, scope);
  });
  const isSuspect = scoresOf(requests).some(
    ({ index, signal, evidence, odds }) =>
      odds >= SUSPECT.odds && evidence.subject.failures > (state.requests[index]?.[signal].subject.failures ?? 0),
  );
  const hasAnswered = results.some((one) => one.arm === 'canary' && failure(one) === null);
  return {
    requests,
    rounds: state.rounds + 1,
    answeredAt: hasAnswered ? Math.max(round.at, state.answeredAt ?? 0) : state.answeredAt,
    suspectUntil: isSuspect ? state.rounds + 1 + SUSPECT.rounds : state.suspectUntil,
    trouble: null,
    failure: state.failure ?? failureOf(requests, scope),
  };
};

/** Over all requests of the plan. */
export const loadTotals = ({ requests }: LoadState, signal: LoadSignal): Readonly<Record<Arm, Tally>> => ({
  canary: requests.reduce((sum, one) => addTallies(sum, one[signal].subject), NONE),
  stable: requests.reduce((sum, one) => addTallies(sum, one[signal].reference), NONE),
});
