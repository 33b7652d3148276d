// Changes to a plan that would detect regressions sooner, or at less cost.
import type { Advice, Cost, Detection } from '../rollout/model/forecast.ts';
import type { BasisPoints, Ms } from '../util/units.ts';
import { costOfTotalFailure, detectionsIn, type Profile, type Schedule } from './power.ts';

export interface Bounds {
  /** The smallest weight that the router can express; null: it splits pods, not requests. */
  readonly granularity: BasisPoints | null;
  readonly timeoutMs: Ms;
}

/** Canary requests that one look should have, so that a bad release is seen by the first, and the weights that are sensible. */
const REQUESTS_PER_POLL = 20;
const LEAST_FIRST: BasisPoints = 100;
const MOST_FIRST: BasisPoints = 500;
const HALF_A_PERCENT: BasisPoints = 50;
/** What is not at least this many requests is not worth a change. */
const WORTH_REQUESTS = 10;
const TIMES = [1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 60];
/** Nobody waits longer for a release because a table says so. */
const LONGEST_MS: Ms = 2 * 3_600_000;
const SECOND: Ms = 1_000;

export const adviceOn = (profile: Profile, schedule: Schedule, bounds: Bounds): readonly Advice[] =>
  [firstWeight(profile, schedule, bounds), interval(profile, schedule, bounds), sooner(profile, schedule)].filter(
    (one) => one !== null,
  );

const firstWeight = (profile: Profile, schedule: Schedule, { granularity }: Bounds): Advice | null => {
  const [first, second] = schedule.steps;
  if (granularity === null || first === undefined) return null;
  const perPoll = (profile.requestsPerSecond * schedule.sampleMs) / 1000;
  const share = Math.min(MOST_FIRST, Math.max(LEAST_FIRST, (10_000 * REQUESTS_PER_POLL) / perPoll));
  const unit = Math.max(granularity, HALF_A_PERCENT);
  const weight = Math.ceil(share / unit) * unit;
  if (weight >= (second?.share ?? 1) * 10_000) return null;
  const [now, better] = [
    costOfTotalFailure(profile, schedule),
    costOfTotalFailure(profile, {
      ...schedule,
      steps: [{ ...first, share: weight / 10_000 }, ...schedule.steps.slice(1)],
    }),
  ];
  return now !== null && better !== null && isWorth(now, better) ? { kind: 'first-weight', weight, now, better } : null;
};

const isWorth = (now: Cost, better: Cost): boolean =>
  better.requests <= now.requests / 2 && now.requests - better.requests >= WORTH_REQUESTS;

/** Twice as many failures should be seen; where that takes too long, five times as many. */
const interval = (profile: Profile, schedule: Schedule, { timeoutMs }: Bounds): Advice | null => {
  const [first] = schedule.steps;
  if (first === undefined || profile.rates.every(({ failureRatio }) => failureRatio === 0)) return null;
  const now = smallestSure(detectionsIn(profile, schedule, 0, schedule.steps.length - 1));
  const whole = schedule.steps.reduce((sum, { ms }) => sum + ms, 0);
  const possible = TIMES.filter((times) => whole * times <= Math.min(timeoutMs / 2, LONGEST_MS));
  for (const goal of [2, 5]) {
    if (now !== null && now <= goal) return null;
    for (const times of possible) {
      const steps = schedule.steps.map((step) => ({ ...step, ms: step.ms * times }));
      const better = smallestSure(detectionsIn(profile, { ...schedule, steps }, 0, steps.length - 1));
      if (better !== null && better <= goal) return { kind: 'interval', times, firstMs: first.ms * times, now, better };
    }
  }
  return { kind: 'little-traffic', worse: 5 };
};

const smallestSure = (sights: readonly Detection[]): number | null => {
  const found = sights.find(({ isSure, ms }) => isSure && ms !== null)?.worse ?? null;
  return found === 'all' ? null : found;
};

const sooner = (profile: Profile, schedule: Schedule): Advice | null => {
  if (schedule.scrapeMs < 5 * SECOND) return null;
  const [now, better] = [
    costOfTotalFailure(profile, schedule),
    costOfTotalFailure(profile, { ...schedule, sampleMs: SECOND, scrapeMs: SECOND, delayMs: 0 }),
  ];
  return now !== null && better !== null && isWorth(now, better) ? { kind: 'sooner', now, better } : null;
};
