// Compares the mean latency of generated requests. No control is possible before the canary has users, so a slowdown
// counts only if it does not fade like a warm-up.

import {
  type LatencyWindow,
  type LoadLatency,
  type LoadRequestResult,
  MAX_LATENCY_WINDOWS,
} from '../../../../base/model/load.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../../base/util/units.ts';
import { RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { computeMinIncrease, isIncreaseConfirmed } from './mean-latency.ts';

const ROUNDS_PER_WINDOW = 10;
/** The rounds that a slowdown needs to hold the weight, to fail the canary if it is gross, and to fail it otherwise. */
const MIN_ROUNDS = { suspect: 3, gross: 20, moderate: 80 } as const;
/** A slowdown is fading if its later half has less than this share of the extra latency of its earlier half. */
const MAX_FADED_SHARE = 0.85;
/**
 * A moderate slowdown has failed to fade only if this many standard errors cannot hide that it did. Noise must not
 * excuse it for ever, so there are fewer once all windows are filled.
 */
const TREND_STANDARD_ERRORS = { early: 3, late: 1 } as const;
/** The requests of one round are sent over a second, so they date the start of their pod that roughly. */
const POD_START_PRECISION_MS: Ms = 2_000;
/** A pod without a response for this long is taken to be gone. */
const MAX_POD_SILENCE_MS: Ms = 30_000;

const NO_ROUNDS: LatencyWindow = { rounds: 0, canaryMs: 0, stableMs: 0, squaredDifferences: 0 };

const addWindows = (a: LatencyWindow, b: LatencyWindow): LatencyWindow => ({
  rounds: a.rounds + b.rounds,
  canaryMs: a.canaryMs + b.canaryMs,
  stableMs: a.stableMs + b.stableMs,
  squaredDifferences: a.squaredDifferences + b.squaredDifferences,
});

/** Adds a round to the newest window, or starts a window if that is full. Only the latest windows are kept. */
const appendRound = (windows: readonly LatencyWindow[], round: LatencyWindow): readonly LatencyWindow[] => {
  const last = windows.at(-1);
  if (last !== undefined && last.rounds < ROUNDS_PER_WINDOW) return windows.with(-1, addWindows(last, round));
  return [...windows, round].slice(-MAX_LATENCY_WINDOWS);
};

const computeMeanMs = (results: readonly LoadRequestResult[]): Ms =>
  sumBy(results, ({ latencyMs }) => latencyMs) / results.length;

/**
 * Adds one round of successful responses. Only the canary's oldest pods count, because a cold pod that joins them would
 * look like a slowdown that grows. A round is one sample, because a pause delays all of its requests at once. A round
 * without a response from both stable and those pods changes nothing. `podsSince` is when those pods started.
 */
export const addLatencyRound = (
  before: LoadLatency | undefined,
  results: readonly LoadRequestResult[],
  at: Ms,
): LoadLatency | undefined => {
  const { canary = [], stable = [] } = Object.groupBy(results, ({ version }) => version);
  if (canary.length === 0 || stable.length === 0) return before;
  const getPodStart = ({ podAgeMs }: LoadRequestResult): Ms => at - podAgeMs;
  // The measurement starts again with the pods that answer now, if the measured ones have gone.
  const arePodsGone = before === undefined || at - before.updatedAt > MAX_POD_SILENCE_MS;
  const { podsSince, windows } = arePodsGone
    ? { podsSince: Math.min(...canary.map(getPodStart)), windows: [] }
    : before;
  const fromOldestPods = canary.filter((result) => getPodStart(result) <= podsSince + POD_START_PRECISION_MS);
  if (fromOldestPods.length === 0) return before;

  const canaryMs = computeMeanMs(fromOldestPods);
  const stableMs = computeMeanMs(stable);
  const round = { rounds: 1, canaryMs, stableMs, squaredDifferences: (canaryMs - stableMs) ** 2 };
  return { podsSince, updatedAt: at, windows: appendRound(windows, round) };
};

/** Each version's mean latency in some rounds, and the variance of the difference between the two. */
export interface LoadMeans extends Readonly<Record<VersionRole, Ms>> {
  readonly rounds: number;
  readonly variance: number;
}

/**
 * Returns the means of all rounds in the windows, which hold sums, or null without any round. As in a paired t-test,
 * `variance` is the squared standard error of the mean of the rounds' differences.
 */
export const computeLoadMeans = (windows: readonly LatencyWindow[]): LoadMeans | null => {
  const { rounds, canaryMs, stableMs, squaredDifferences } = windows.reduce(addWindows, NO_ROUNDS);
  if (rounds === 0) return null;
  const canary = canaryMs / rounds;
  const stable = stableMs / rounds;
  // This is E[d²] - E[d]², which rounding can take below 0. A single round shows no spread, so its `variance` is 0.
  const varianceOfRound = Math.max(0, squaredDifferences / rounds - (canary - stable) ** 2);
  return { rounds, canary, stable, variance: varianceOfRound / Math.max(1, rounds - 1) };
};

/** True if the canary's mean exceeds stable's by more than the tolerances, and chance does not explain that. */
const isSlower = ({ rounds, canary, stable, variance }: LoadMeans): boolean => {
  const increase = canary - stable;
  const minIncrease = computeMinIncrease(stable, RELEVANT_SLOWDOWN.ms);
  return (
    rounds >= MIN_ROUNDS.suspect && increase >= minIncrease && isIncreaseConfirmed(increase, variance, minIncrease)
  );
};

/**
 * True if the canary's extra latency has not faded, even if `standardErrors` are taken off it. After 100 ms extra, it
 * must still be 85 ms. The error is that of `later - 0.85 * earlier`, for independent halves.
 */
const hasStayedSlow = (earlier: LoadMeans, later: LoadMeans, standardErrors: number): boolean => {
  const fadedMs = MAX_FADED_SHARE * (earlier.canary - earlier.stable);
  const errorMs = Math.sqrt(later.variance + MAX_FADED_SHARE ** 2 * earlier.variance);
  return later.canary - later.stable - standardErrors * errorMs >= fadedMs;
};

/** True if a slowdown has not faded in enough rounds. A gross one needs fewer, and gets no allowance for noise. */
const isSlowdownLasting = (earlier: LoadMeans, later: LoadMeans, windowCount: number): boolean => {
  const rounds = earlier.rounds + later.rounds;
  const isGross = later.canary >= RELEVANT_SLOWDOWN.gross * later.stable;
  if (isGross) return rounds >= MIN_ROUNDS.gross && hasStayedSlow(earlier, later, 0);
  const standardErrors = TREND_STANDARD_ERRORS[windowCount < MAX_LATENCY_WINDOWS ? 'early' : 'late'];
  return rounds >= MIN_ROUNDS.moderate && hasStayedSlow(earlier, later, standardErrors);
};

/** A `warming` slowdown holds the weight, and a `lasting` one fails the canary. `means` are the recent ones. */
export interface LoadSlowdown {
  readonly kind: 'warming' | 'lasting';
  readonly means: LoadMeans;
}

/** Returns the slowdown in the later half of the windows, or null if it is within the tolerances. */
export const findLoadSlowdown = (windows: readonly LatencyWindow[]): LoadSlowdown | null => {
  const middle = Math.floor(windows.length / 2);
  const earlier = computeLoadMeans(windows.slice(0, middle));
  const later = computeLoadMeans(windows.slice(middle));
  if (later === null || !isSlower(later)) return null;
  // A single window has no earlier half, so it cannot show whether the slowdown fades.
  const isLasting = earlier !== null && isSlowdownLasting(earlier, later, windows.length);
  return { kind: isLasting ? 'lasting' : 'warming', means: later };
};
