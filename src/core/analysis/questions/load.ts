// Compares both versions' responses to the generated requests of `load`, with the same sequential test as for metrics.

import type { CountsByVersion, RequestCounts } from '../../../base/model/evidence.ts';
import {
  formatLoadRequest,
  LOAD_ROUND_MS,
  LOAD_SIGNALS,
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
  buildSimpleSettings,
  computeEvidenceScore,
  type EvidenceSettings,
  NO_EVIDENCE,
  sumRequestCounts,
  updateEvidence,
} from '../statistics/evidence.ts';
import { formatEvidenceScore, formatFailureRates } from './verdict-text.ts';

/**
 * A response is slow if it takes more than twice stable's median, and exceeds that median by over 100 ms. A body has
 * shrunk if it is under a quarter of stable's median size, and is either empty or over 64 bytes smaller.
 */
const SLOW_RESPONSE = { factor: 2, ms: 100 } as const;
const SHRUNK_BODY = { factor: 4, bytes: 64 } as const;
/** Stable's median latency and body size are computed from this many of its latest responses. */
const MEDIAN_SAMPLE_SIZE = 15;

/**
 * The test settings for the errors, latency and body size of generated requests. The canary may fail `tolerance` times
 * as often as stable. One round of requests counts as at most `perRound` failures, because one pause of a pod fails
 * many requests at once. The cap does not bias the test, which depends only on how the failures split between the
 * versions.
 */
const SIGNAL_TESTS: Readonly<Record<LoadSignal, { readonly tolerance: number; readonly perRound: number }>> = {
  errors: { tolerance: 1.1, perRound: 2 },
  latency: { tolerance: 2, perRound: 1 },
  size: { tolerance: 1.5, perRound: 3 },
};
/**
 * A separate test starts at each of the first few steps, to detect faults that begin late. More tests would bloat the
 * saved state.
 */
const MAX_STEP_TESTS = 4;
/**
 * A failed generated request delays the next step if the evidence score is at least `odds`. The delay ends after
 * `rounds` rounds of requests without another such failure.
 */
const HOLD_LIMITS = { odds: 2, rounds: 10 } as const;

const buildLoadTestSettings = (signal: LoadSignal, dispersion = 1): EvidenceSettings =>
  buildSimpleSettings(SIGNAL_TESTS[signal].tolerance, dispersion, MAX_STEP_TESTS);

const INITIAL_REQUEST_STATE: RequestState = {
  errors: NO_EVIDENCE,
  latency: NO_EVIDENCE,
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

/** Returns the highest latency that does not count as slow, or null if latency is not compared. */
const computeSlowResponseLimit = (request: PlannedRequest, { stableLatencies }: RequestState): Ms | null => {
  const stableMedian = request.comparesLatency ? computeMedian(stableLatencies) : null;
  return stableMedian === null ? null : Math.max(SLOW_RESPONSE.factor * stableMedian, stableMedian + SLOW_RESPONSE.ms);
};

/**
 * Returns the smallest acceptable body size. Returns null if no minimum is configured and stable has not responded yet.
 */
const computeMinBodySize = ({ minResponseBytes }: PlannedRequest, { stableSizes }: RequestState): number | null => {
  const stableMedian = computeMedian(stableSizes);
  if (minResponseBytes !== null || stableMedian === null) return minResponseBytes;
  return stableMedian === 0
    ? 0
    : Math.max(1, Math.min(Math.ceil(stableMedian / SHRUNK_BODY.factor), stableMedian - SHRUNK_BODY.bytes));
};

const getResponseBytes = ({ response }: LoadRequestResult): number =>
  response.kind === 'response' ? response.bytes : 0;

export interface LoadAnalysisOptions {
  readonly load: PlannedLoad;
  readonly analysis: Pick<PlannedAnalysis, 'rollbackOdds' | 'minFailures' | 'ignoreFirstMs'>;
  /** The index of the current step, or -1 before the first step. */
  readonly step: number;
}

/**
 * Adds one round of responses to the evidence for one generated request. Both versions are tested against the same
 * latency and size limits, so variation that stable also shows is not evidence against the canary.
 */
const updateLoadRequestState = (
  before: RequestState,
  request: PlannedRequest,
  results: readonly LoadRequestResult[],
  options: LoadAnalysisOptions,
): RequestState => {
  const describeFailure = ({ response }: LoadRequestResult): string | null => describeLoadError(request, response);
  const isFailure = (result: LoadRequestResult): boolean => describeFailure(result) !== null;
  const successes = results.filter((result) => !isFailure(result));
  const stableSuccesses = successes.filter(({ version }) => version === 'stable');
  const stableLatencies = [...before.stableLatencies, ...stableSuccesses.map(({ latencyMs }) => latencyMs)];
  const stableSizes = [...before.stableSizes, ...stableSuccesses.map(getResponseBytes)].slice(-MEDIAN_SAMPLE_SIZE);
  const state = { ...before, stableLatencies: stableLatencies.slice(-MEDIAN_SAMPLE_SIZE), stableSizes };
  const addEvidence = (signal: LoadSignal, tested: typeof results, isBad: typeof isFailure): void => {
    const count = (version: VersionRole): RequestCounts => {
      const own = tested.filter((result) => result.version === version);
      return { requests: own.length, failures: own.filter(isBad).length };
    };
    const observation = { step: options.step + 1, subject: count('canary'), reference: count('stable') };
    const dispersion = Math.max(1, tested.filter(isBad).length / SIGNAL_TESTS[signal].perRound);
    state[signal] = updateEvidence(state[signal], observation, buildLoadTestSettings(signal, dispersion));
  };

  addEvidence('errors', results, isFailure);
  const maxLatencyMs = computeSlowResponseLimit(request, state);
  // A new pod is slow until its caches and its JIT compiler are warm.
  const warmSuccesses = successes.filter(({ podAgeMs }) => podAgeMs >= (options.load.minRounds * LOAD_ROUND_MS) / 2);
  if (maxLatencyMs !== null) addEvidence('latency', warmSuccesses, ({ latencyMs }) => latencyMs > maxLatencyMs);
  const minBytes = computeMinBodySize(request, state);
  if (minBytes !== null) addEvidence('size', successes, (result) => getResponseBytes(result) < minBytes);
  const lastCanaryFailure = results.findLast((result) => result.version === 'canary' && isFailure(result));
  if (lastCanaryFailure !== undefined) state.lastError = describeFailure(lastCanaryFailure);
  return state;
};

const computeLoadTestEvidenceScores = (requests: readonly RequestState[]) =>
  requests.flatMap((state, requestIndex) =>
    LOAD_SIGNALS.map((signal) => ({
      requestIndex,
      signal,
      evidence: state[signal],
      evidenceScore: computeEvidenceScore(state[signal], buildLoadTestSettings(signal)),
    })),
  );

const describeLoadFault = (signal: LoadSignal, request: PlannedRequest, state: RequestState): string => {
  if (signal === 'errors') return `failed (${state.lastError})`;
  if (signal === 'latency')
    return `took longer than ${formatNumber((computeSlowResponseLimit(request, state) ?? 0) / 1000, 's')}`;
  const limit = computeMinBodySize(request, state) ?? 0;
  const stableSizeText = `stable returns ${formatCount(computeMedian(state.stableSizes) ?? 0)} bytes`;
  return `returned ${limit <= 1 ? 'an empty body' : `fewer than ${formatCount(limit)} bytes`} (${stableSizeText})`;
};

/**
 * Returns a failure if the generated requests show that the canary is worse, or null. As with metrics, the mean of all
 * evidence scores decides. The explanation names the request and the signal (errors, latency or size) with the highest
 * score.
 */
const findLoadTestFailure = (
  requests: readonly RequestState[],
  { load, analysis }: LoadAnalysisOptions,
): LoadState['failure'] => {
  const scores = computeLoadTestEvidenceScores(requests).map((score) =>
    score.evidence.subject.failures < analysis.minFailures
      ? { ...score, evidenceScore: Math.min(1, score.evidenceScore) }
      : score,
  );
  const odds = sumBy(scores, (score) => score.evidenceScore) / scores.length;
  const [worst] = scores.toSorted((a, b) => b.evidenceScore - a.evidenceScore);
  const [request, state] = [load.requests[worst?.requestIndex ?? 0], requests[worst?.requestIndex ?? 0]];
  if (odds < analysis.rollbackOdds || worst === undefined || request === undefined || state === undefined) return null;
  const counts = formatFailureRates({ canary: worst.evidence.subject, stable: worst.evidence.reference });
  return {
    signal: worst.signal,
    explanation: `${formatLoadRequest(request)} ${describeLoadFault(worst.signal, request, state)}: ${counts}. Evidence score ${formatEvidenceScore(odds)}; rollback threshold ${analysis.rollbackOdds}`,
  };
};

export const analyseLoadTestRound = (state: LoadState, round: LoadRound, options: LoadAnalysisOptions): LoadState => {
  const { load, analysis } = options;
  const describeFailure = ({ requestIndex, response }: LoadRequestResult): string | null => {
    const plannedRequest = load.requests[requestIndex];
    return plannedRequest === undefined ? 'an unknown request' : describeLoadError(plannedRequest, response);
  };
  const [first] = round.results;
  if (first === undefined) return { ...state, problem: round.problem ?? state.problem };
  // A round in which every generated request fails is discarded. The cause could be a hanging API server, and stable's
  // failures would then count in the canary's favour.
  if (round.results.every((result) => describeFailure(result) !== null))
    return { ...state, problem: `all requests fail: ${describeFailure(first)}` };
  const results = round.results.filter(({ podAgeMs }) => podAgeMs >= analysis.ignoreFirstMs);
  if (!results.some(({ version }) => version === 'canary')) return { ...state, problem: null };
  const requests = load.requests.map((request, index) => {
    const requestResults = results.filter((result) => result.requestIndex === index);
    return updateLoadRequestState(state.requests[index] ?? INITIAL_REQUEST_STATE, request, requestResults, options);
  });
  const isSuspect = computeLoadTestEvidenceScores(requests).some(
    ({ requestIndex, signal, evidence, evidenceScore }) =>
      evidenceScore >= HOLD_LIMITS.odds &&
      evidence.subject.failures > (state.requests[requestIndex]?.[signal].subject.failures ?? 0),
  );
  const hasAnswered = results.some((result) => result.version === 'canary' && describeFailure(result) === null);
  return {
    requests,
    analysedRounds: state.analysedRounds + 1,
    answeredAt: hasAnswered ? Math.max(round.at, state.answeredAt ?? 0) : state.answeredAt,
    holdUntilRound: isSuspect ? state.analysedRounds + 1 + HOLD_LIMITS.rounds : state.holdUntilRound,
    problem: null,
    failure: state.failure ?? findLoadTestFailure(requests, options),
  };
};

/** Sums one signal's counts over all generated requests of the plan, for each version. */
export const sumLoadCounts = ({ requests }: LoadState, signal: LoadSignal): CountsByVersion => ({
  canary: sumRequestCounts(requests.map((request) => request[signal].subject)),
  stable: sumRequestCounts(requests.map((request) => request[signal].reference)),
});
