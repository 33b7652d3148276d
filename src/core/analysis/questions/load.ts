// Compares both versions' responses to the generated requests of `load`, with the same tests as for metrics.

import type { CountsByVersion, Evidence, RequestCounts } from '../../../base/model/evidence.ts';
import {
  formatLoadRequest,
  LOAD_ROUND_MS,
  type LoadRequestResult,
  type LoadRound,
  type LoadSignal,
  type LoadState,
  type PlannedLoad,
  type PlannedRequest,
  type RequestState,
} from '../../../base/model/load.ts';
import type { PlannedAnalysis } from '../../../base/model/plan.ts';
import { formatCount, formatDuration, formatNumber } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import {
  addRequestCounts,
  buildSimpleSettings,
  computeEvidenceScore,
  type EvidenceSettings,
  NO_EVIDENCE,
  sumRequestCounts,
  updateEvidence,
  ZERO_COUNTS,
} from '../statistics/evidence.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { countScoreOnlyIf } from './rate-score.ts';
import { addLatencyRound, computeLoadMeans, findLoadSlowdown, type LoadMeans } from './speed/load-latency.ts';
import { computeMinIncrease } from './speed/mean-latency.ts';
import { formatFailureRates, formatScoreAndThreshold } from './verdict-text.ts';

/** A body has shrunk if it is under a quarter of stable's median size, and is either empty or over 64 bytes smaller. */
const SHRUNK_BODY = { factor: 4, bytes: 64 } as const;
/** Stable's median latency and body size are computed from this many of its latest responses. */
const MEDIAN_SAMPLE_SIZE = 15;

const COUNTED_SIGNALS = ['errors', 'size'] as const satisfies readonly LoadSignal[];
type CountedSignal = (typeof COUNTED_SIGNALS)[number];

/**
 * The test settings for the errors and body size of generated requests. The canary may fail `tolerance` times as often
 * as stable. One round of requests counts as at most `perRound` failures, because one pause of a pod fails many
 * requests at once. The cap does not bias the test, which depends only on how the failures split between the versions.
 */
const SIGNAL_TESTS: Readonly<Record<CountedSignal, { readonly tolerance: number; readonly perRound: number }>> = {
  errors: { tolerance: 1.1, perRound: 2 },
  size: { tolerance: 1.5, perRound: 3 },
};
/** A test starts at each of this many steps, to detect faults that begin late. More would bloat the saved state. */
const MAX_STEP_TESTS = 4;
/** From the evidence score `odds` on, a failed request delays the next step until `rounds` rounds have no other. */
const HOLD_LIMITS = { odds: 2, rounds: 10 } as const;

const buildLoadTestSettings = (signal: CountedSignal, dispersion = 1): EvidenceSettings =>
  buildSimpleSettings(SIGNAL_TESTS[signal].tolerance, dispersion, MAX_STEP_TESTS);

const INITIAL_REQUEST_STATE: RequestState = {
  errors: NO_EVIDENCE,
  latency: { subject: ZERO_COUNTS, reference: ZERO_COUNTS },
  size: NO_EVIDENCE,
  stableLatencies: [],
  stableSizes: [],
  lastError: null,
};

export const INITIAL_LOAD_STATE: LoadState = {
  requests: [],
  analysedRounds: 0,
  answeredAt: null,
  holdUntilRound: 0,
  problem: null,
  failure: null,
};

/** Describes why a response counts as failed, or returns null if it succeeded. The response body is never quoted. */
export const describeLoadError = (
  { expectedStatus, timeoutMs }: PlannedRequest,
  response: LoadRequestResult['response'],
): string | null => {
  if (response.kind !== 'response')
    return response.kind === 'timeout' ? `no response within ${formatDuration(timeoutMs)}` : 'connection error';
  const isExpected =
    expectedStatus === null ? response.status >= 200 && response.status < 400 : response.status === expectedStatus;
  return isExpected ? null : `status ${response.status}`;
};

const computeMedian = (values: readonly number[]): number | null =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? null;

/**
 * Returns the smallest acceptable body size in bytes, or null if none is configured and stable has not responded yet.
 * If stable's median is 1,000 it is 250, at 80 it is 16, and at 40 it is 1.
 */
const computeMinBodySize = ({ minResponseBytes }: PlannedRequest, stableSizes: readonly number[]): number | null => {
  if (minResponseBytes !== null) return minResponseBytes;
  const stableMedian = computeMedian(stableSizes);
  if (stableMedian === null) return null;
  // The canary's bodies may be empty only if stable's are.
  if (stableMedian === 0) return 0;
  const limit = Math.min(Math.ceil(stableMedian / SHRUNK_BODY.factor), stableMedian - SHRUNK_BODY.bytes);
  return Math.max(1, limit);
};

const getResponseBytes = ({ response }: LoadRequestResult): number =>
  response.kind === 'response' ? response.bytes : 0;

export interface LoadAnalysisOptions {
  readonly load: PlannedLoad;
  readonly analysis: Pick<PlannedAnalysis, 'rollbackOdds' | 'minFailures' | 'ignoreFirstMs'>;
  /** The index of the current step, or -1 before the first step. */
  readonly step: number;
}

type ResultTest = (result: LoadRequestResult) => boolean;

const isFromCanary: ResultTest = ({ version }) => version === 'canary';

const countByVersion = (results: readonly LoadRequestResult[], isBad: ResultTest): CountsByVersion => {
  const count = (version: VersionRole): RequestCounts => {
    const own = results.filter((result) => result.version === version);
    return { requests: own.length, failures: own.filter(isBad).length };
  };
  return { canary: count('canary'), stable: count('stable') };
};

/** Adds one round's counts to a signal's test. The test counts steps from 0, and `load` begins at step -1. */
const addEvidence = (before: Evidence, signal: CountedSignal, counts: CountsByVersion, step: number): Evidence => {
  const { canary, stable } = counts;
  // With 10 failures and a `perRound` of 2, the round's evidence is divided by 5.
  const dispersion = Math.max(1, (canary.failures + stable.failures) / SIGNAL_TESTS[signal].perRound);
  const observation = { step: step + 1, subject: canary, reference: stable };
  return updateEvidence(before, observation, buildLoadTestSettings(signal, dispersion));
};

/** Returns the latest values of stable's responses, from which its median is computed. */
const appendStableValues = (
  values: readonly number[],
  successes: readonly LoadRequestResult[],
  getValue: (result: LoadRequestResult) => number,
): readonly number[] =>
  [...values, ...successes.filter(({ version }) => version === 'stable').map(getValue)].slice(-MEDIAN_SAMPLE_SIZE);

const withErrors = (
  state: RequestState,
  request: PlannedRequest,
  results: readonly LoadRequestResult[],
  step: number,
): RequestState => {
  const isFailure: ResultTest = ({ response }) => describeLoadError(request, response) !== null;
  const errors = addEvidence(state.errors, 'errors', countByVersion(results, isFailure), step);
  const lastFailure = results.findLast((result) => isFromCanary(result) && isFailure(result));
  const lastError = lastFailure === undefined ? state.lastError : describeLoadError(request, lastFailure.response);
  return { ...state, errors, lastError };
};

/** Adds a round to the test of shrunk bodies. Both versions have the same limit, so shared variation cancels out. */
const withBodySizes = (
  state: RequestState,
  request: PlannedRequest,
  successes: readonly LoadRequestResult[],
  step: number,
): RequestState => {
  const stableSizes = appendStableValues(state.stableSizes, successes, getResponseBytes);
  const minBytes = computeMinBodySize(request, stableSizes);
  if (minBytes === null) return state;
  const counts = countByVersion(successes, (result) => getResponseBytes(result) < minBytes);
  return { ...state, stableSizes, size: addEvidence(state.size, 'size', counts, step) };
};

/** Adds a round to `meanLatency`, which decides, and to the counts of slow responses, which are only reported. */
const withLatencies = (state: RequestState, successes: readonly LoadRequestResult[], at: Ms): RequestState => {
  const stableLatencies = appendStableValues(state.stableLatencies, successes, ({ latencyMs }) => latencyMs);
  const stableMedian = computeMedian(stableLatencies);
  if (stableMedian === null) return state;
  const slowAboveMs = stableMedian + computeMinIncrease(stableMedian, RELEVANT_SLOWDOWN.ms);
  const { canary, stable } = countByVersion(successes, ({ latencyMs }) => latencyMs > slowAboveMs);
  const latency = {
    subject: addRequestCounts(state.latency.subject, canary),
    reference: addRequestCounts(state.latency.reference, stable),
  };
  const meanLatency = addLatencyRound(state.meanLatency, successes, at);
  return { ...state, stableLatencies, latency, ...(meanLatency && { meanLatency }) };
};

/** Adds one round of responses to one generated request. */
const updateRequestState = (
  before: RequestState,
  request: PlannedRequest,
  { results, at }: Pick<LoadRound, 'results' | 'at'>,
  { load, step }: LoadAnalysisOptions,
): RequestState => {
  const successes = results.filter(({ response }) => describeLoadError(request, response) === null);
  const state = withBodySizes(withErrors(before, request, results, step), request, successes, step);
  if (!request.comparesLatency) return state;
  // A new pod is slow until its caches and JIT compiler are warm. It gets half of the first analysis for that.
  const coldStartMs = (load.minRounds * LOAD_ROUND_MS) / 2;
  const warmSuccesses = successes.filter(({ podAgeMs }) => podAgeMs >= coldStartMs);
  return withLatencies(state, warmSuccesses, at);
};

/** One entry of `load`, with its state before and after a round. */
interface AnalysedRequest {
  readonly request: PlannedRequest;
  readonly before: RequestState;
  readonly state: RequestState;
}

const scoreSignal = (state: RequestState, signal: CountedSignal): number =>
  computeEvidenceScore(state[signal], buildLoadTestSettings(signal));

/** Returns a phrase such as `returned an empty body (stable returns 812 bytes)`. */
const describeShrunkBody = (request: PlannedRequest, state: RequestState): string => {
  // The test of body sizes has evidence only after stable has responded, so neither size is null here.
  const minBytes = computeMinBodySize(request, state.stableSizes) ?? 0;
  const stableBytes = computeMedian(state.stableSizes) ?? 0;
  const acceptsAnyContent = minBytes <= 1;
  const body = acceptsAnyContent ? 'an empty body' : `fewer than ${formatCount(minBytes)} bytes`;
  return `returned ${body} (stable returns ${formatCount(stableBytes)} bytes)`;
};

/**
 * Returns a failure if the mean score of all requests' errors and body sizes reaches the rollback threshold, or null.
 * It names the highest score: `GET /cart failed (status 500): canary 40% (8/20), stable 0% (0/20). Evidence score…`.
 */
const findBadResponses = (
  requests: readonly AnalysedRequest[],
  { minFailures, rollbackOdds }: LoadAnalysisOptions['analysis'],
): LoadState['failure'] => {
  const tests = requests.flatMap(({ request, state }) =>
    COUNTED_SIGNALS.map((signal) => {
      const hasEnoughFailures = state[signal].subject.failures >= minFailures;
      return { request, state, signal, score: countScoreOnlyIf(hasEnoughFailures, scoreSignal(state, signal)) };
    }),
  );
  // A mean of evidence scores is one too, so more entries in `load` do not raise the chance of a false rollback.
  const meanScore = sumBy(tests, ({ score }) => score) / tests.length;
  const [worst] = tests.toSorted((a, b) => b.score - a.score);
  if (worst === undefined || meanScore < rollbackOdds) return null;
  const { request, state, signal } = worst;
  const rates = formatFailureRates({ canary: state[signal].subject, stable: state[signal].reference });
  const fault = signal === 'errors' ? `failed (${state.lastError})` : describeShrunkBody(request, state);
  const score = formatScoreAndThreshold(meanScore, rollbackOdds);
  return { signal, explanation: `${formatLoadRequest(request)} ${fault}: ${rates}. ${score}` };
};

/** Returns a failure for the first request whose slowdown does not fade like a warm-up, or null. */
const findLastingSlowdown = (requests: readonly AnalysedRequest[]): LoadState['failure'] => {
  for (const { request, state } of requests) {
    const slowdown = findLoadSlowdown(state.meanLatency?.windows ?? []);
    if (slowdown?.kind !== 'lasting') continue;
    const { canary, stable } = slowdown.means;
    const means = `canary ${formatNumber(canary, 'ms')}, stable ${formatNumber(stable, 'ms')}`;
    const conclusion = 'The canary is not getting faster. If it needs longer to warm up, set `ignore-first`';
    return { signal: 'latency', explanation: `mean latency of ${formatLoadRequest(request)}: ${means}. ${conclusion}` };
  }
  return null;
};

/** True if the canary is slow, or if this round has added a failure to evidence that was already suspicious. */
const isRequestSuspect = ({ before, state }: AnalysedRequest): boolean => {
  const hasSuspectFailure = (signal: CountedSignal): boolean =>
    state[signal].subject.failures > before[signal].subject.failures && scoreSignal(state, signal) >= HOLD_LIMITS.odds;
  return COUNTED_SIGNALS.some(hasSuspectFailure) || findLoadSlowdown(state.meanLatency?.windows ?? []) !== null;
};

/** Describes why a result counts as failed, or returns null. One that belongs to no planned request is no success. */
const describeResultError = (load: PlannedLoad, { requestIndex, response }: LoadRequestResult): string | null => {
  const request = load.requests[requestIndex];
  return request === undefined ? 'an unknown request' : describeLoadError(request, response);
};

const hasSuccess = (load: PlannedLoad, results: readonly LoadRequestResult[]): boolean =>
  results.some((result) => describeResultError(load, result) === null);

/** Adds a round to the tests of each entry of `load`. The first `failure` is final, and `answeredAt` never falls. */
const withAnalysedRound = (state: LoadState, { results, at }: LoadRound, options: LoadAnalysisOptions): LoadState => {
  const { load, analysis } = options;
  const requests = load.requests.map((request, index): AnalysedRequest => {
    const before = state.requests[index] ?? INITIAL_REQUEST_STATE;
    const ownRound = { at, results: results.filter(({ requestIndex }) => requestIndex === index) };
    return { request, before, state: updateRequestState(before, request, ownRound, options) };
  });
  const analysedRounds = state.analysedRounds + 1;
  const hasCanaryAnswered = hasSuccess(load, results.filter(isFromCanary));
  return {
    requests: requests.map((request) => request.state),
    analysedRounds,
    answeredAt: hasCanaryAnswered ? Math.max(at, state.answeredAt ?? 0) : state.answeredAt,
    holdUntilRound: requests.some(isRequestSuspect) ? analysedRounds + HOLD_LIMITS.rounds : state.holdUntilRound,
    problem: null,
    failure: state.failure ?? findBadResponses(requests, analysis) ?? findLastingSlowdown(requests),
  };
};

/** Returns the state after one more round of responses. A round that cannot be analysed only updates `problem`. */
export const analyseLoadTestRound = (state: LoadState, round: LoadRound, options: LoadAnalysisOptions): LoadState => {
  const { load, analysis } = options;
  const [first] = round.results;
  // An empty round does not show that an earlier problem has ended.
  if (first === undefined) return { ...state, problem: round.problem ?? state.problem };
  // If every request fails, the cause could be a hanging API server. Stable's failures would then excuse the canary's.
  if (!hasSuccess(load, round.results))
    return { ...state, problem: `all requests fail: ${describeResultError(load, first)}` };
  // Stable's `podAgeMs` is infinite, so only new canary pods are left out. Waiting for them is no problem.
  const results = round.results.filter(({ podAgeMs }) => podAgeMs >= analysis.ignoreFirstMs);
  if (!results.some(isFromCanary)) return { ...state, problem: null };
  return withAnalysedRound(state, { ...round, results }, options);
};

/** Returns each version's recent mean latency over all generated requests, or null if none has been compared. */
export const measureLoadLatency = ({ requests }: LoadState): LoadMeans | null =>
  computeLoadMeans(requests.flatMap(({ meanLatency }) => meanLatency?.windows ?? []));

/** Sums one signal's counts over all generated requests of the plan, for each version. */
export const sumLoadCounts = ({ requests }: LoadState, signal: LoadSignal): CountsByVersion => ({
  canary: sumRequestCounts(requests.map((request) => request[signal].subject)),
  stable: sumRequestCounts(requests.map((request) => request[signal].reference)),
});
