import type { Advice, Cost, Detection, Forecast, Known, MetricForecast, Worse } from '../rollout/model/forecast.ts';
import type { Evidence } from '../rollout/model/metric.ts';
import type { Calibration, Plan, PlannedAnalysis } from '../rollout/model/plan.ts';
import type { Sample } from '../rollout/model/sample.ts';
import type { BasisPoints, Ms } from '../util/units.ts';
import { type PastMetric, runBacktest } from './backtest.ts';
import { AHEAD_MS } from './direct-scrape.ts';
import { addTick, frozenLimit, NO_EVIDENCE, NONE } from './evidence.ts';
import { podTicks } from './history.ts';
import { awaitedProvider } from './providers/planned-buckets.ts';
import { heldAtLeast } from './query-windows.ts';
import { ofUsers } from './user-history.ts';
import { calibrationOf, type EvidenceSpec, judge, settingsOf } from './verdict.ts';

// Power analysis and A/A backtest of a plan, from stable's history.

/** One of a plan judged on evidence that has a past. */
interface Read {
  readonly past: PastMetric;
  readonly profile: Profile;
  readonly known: Known;
}

/**
 * `samples`: what `MetricsProvider.history` answered of stable over `askedMs`. null: no metric of the plan is judged on
 * evidence, so there is nothing to foresee.
 */
export const forecastOf = (plan: Plan, samples: readonly Sample[], askedMs: Ms): Forecast | null => {
  const analysed = plan.metrics.filter((metric) => metric.kind !== 'measured');
  // The forecast models versions that share the traffic, which they never do with `route: selector`.
  if (analysed.length === 0 || plan.target.selectors !== undefined) return null;
  const schedule = scheduleOf(plan);
  const read = analysed.map((spec) => readMetric(plan, schedule, spec, samples));
  const known = read.filter((one) => 'past' in one);
  const deciding = known.find(({ past }) => !past.spec.dryRun);
  const { granularity, unit } = plan.abilities;
  return {
    askedMs,
    metrics: read.map((one, index): MetricForecast => {
      const { name, dryRun } = analysed[index] ?? { name: '', dryRun: false };
      return { name, dryRun, ...('past' in one ? one.known : one) };
    }),
    placebo:
      known.length === 0
        ? null
        : runBacktest(
            known.map(({ past }) => past),
            { steps: schedule.steps, sampleMs: plan.timings.sampleMs, judgement: schedule.judgement },
          ),
    advice:
      deciding === undefined
        ? []
        : adviceOn(deciding.profile, schedule, {
            granularity: unit === 'requests' ? granularity : null,
            timeoutMs: plan.timings.timeoutMs,
          }),
  };
};

const scheduleOf = (plan: Plan): Schedule => ({
  steps: plan.steps.map(({ weight }, index) => ({ share: weight / 10_000, ms: heldAtLeast(plan, index) })),
  judgement: plan.judgement,
  sampleMs: plan.timings.sampleMs,
  scrapeMs: plan.timings.minWindowMs / 4,
  ...providerSchedule(plan),
  ...(plan.metrics.every(({ kind, name }) => kind === 'measured' || plan.ahead?.metrics.includes(name)) && {
    sampleMs: AHEAD_MS,
    scrapeMs: AHEAD_MS,
  }),
});

/** Beside quicker sources a store's pace is taken for all: rather too slow than promised too much. */
const providerSchedule = (plan: Plan): Partial<Schedule> => {
  const store = awaitedProvider({ ...plan, metrics: plan.metrics.filter(({ kind }) => kind === 'counted') });
  return store === null ? {} : { sampleMs: store.bucketMs, scrapeMs: store.bucketMs, delayMs: store.delayMs };
};

type Unknown = Extract<MetricForecast, { readonly kind: 'unknown' }>;

const unknown = (why: Unknown['why']): Pick<Unknown, 'kind' | 'why'> => ({ kind: 'unknown', why });

const readMetric = (
  plan: Plan,
  schedule: Schedule,
  spec: EvidenceSpec,
  samples: readonly Sample[],
): Read | Pick<Unknown, 'kind' | 'why'> => {
  const sample = samples.find(({ metric, arm }) => metric === spec.name && arm === 'stable');
  if (sample?.kind === 'error') return unknown({ kind: 'error', message: sample.message });
  if (sample?.kind !== 'counters' && sample?.kind !== 'buckets') return unknown({ kind: 'empty' });
  const calibration = calibrationOf(plan.judgement, spec.name);
  const past = pastOf(spec, calibration, ofUsers(sample, spec.signals));
  const [main] = past.streams;
  if (main === undefined) return unknown({ kind: 'bounds' });
  if (main.ticks.length === 0) return unknown({ kind: 'empty' });
  const from = main.ticks.reduce((least, tick) => Math.min(least, tick.from), Number.POSITIVE_INFINITY);
  const to = main.ticks.reduce((most, tick) => Math.max(most, tick.to), 0);
  const requests = main.ticks.reduce((sum, tick) => sum + tick.requests, 0);
  if (requests === 0 || to <= from) return unknown({ kind: 'idle' });
  const rates = past.streams.map(({ bound, ticks }) => {
    const failures = ticks.reduce((sum, tick) => sum + tick.failures, 0);
    return { bound, failures, failureRatio: Math.min(1, failures / requests) };
  });
  const requestsPerSecond = (1000 * requests) / (to - from);
  const profile: Profile = { spec, calibration, requestsPerSecond, rates };
  const { phi, tolerance } = calibration;
  const unit = spec.kind === 'latency' ? spec.unit : null;
  const measured = { phi, tolerance, ms: to - from, requests, requestsPerSecond, rates, unit };
  return { past, profile, known: { kind: 'known', ...measured, ...seenOf(profile, schedule) } };
};

const seenOf = (profile: Profile, schedule: Schedule): Pick<Known, 'steps' | 'whole' | 'cost'> => ({
  steps: schedule.steps.map(({ share, ms }, index) => ({
    weight: Math.round(share * 10_000),
    ms,
    sights: detectionsIn(profile, schedule, index, index),
  })),
  whole: detectionsIn(profile, schedule, 0, schedule.steps.length - 1),
  cost: costOfTotalFailure(profile, schedule),
});

const pastOf = (spec: EvidenceSpec, calibration: Calibration, sample: Sample): PastMetric => ({
  spec,
  calibration,
  streams: (spec.kind === 'counted' ? [null] : calibration.bounds).map((bound) => ({
    bound,
    ticks: podTicks(sample, bound),
  })),
});

// Changes to a plan that would detect regressions sooner, or at less cost.

interface Bounds {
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

const adviceOn = (profile: Profile, schedule: Schedule, bounds: Bounds): readonly Advice[] =>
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

// Power analysis: which regressions a plan detects, and when.

/** A metric and what stable's traffic is like. */
export interface Profile {
  readonly spec: EvidenceSpec;
  readonly calibration: Calibration;
  /** Of both arms together. */
  readonly requestsPerSecond: number;
  /** What stable fails, 0 to 1: of a latency at each bound. */
  readonly rates: readonly { readonly bound: number | null; readonly failureRatio: number }[];
}

export interface Schedule {
  /** `share`: the canary's part of all requests, 0 to 1. */
  readonly steps: readonly { readonly share: number; readonly ms: Ms }[];
  readonly judgement: PlannedAnalysis;
  /** Time between two samples, and between two scrapes. */
  readonly sampleMs: Ms;
  readonly scrapeMs: Ms;
  /** How late a store of buckets tells; absent: there is none. */
  readonly delayMs?: Ms;
}

const REGRESSIONS: readonly Worse[] = [1.3, 1.5, 2, 3, 5, 10, 'all'];

/** 9 of 10 are luckier than this many standard deviations. */
const UNLUCKY = 1.28;
const RESOLUTION_MS: Ms = 100;

/**
 * Regressions that are there from step `first` on, seen up to the end of step `last`.
 *
 * The expected counts of both arms, as fractions, go through the judge itself. Each log-likelihood ratio of the mixture
 * then grows by its expected drift: per second, of R requests with a share w for the canary and a failure ratio p of
 * stable, k = R w p r failures fall on the canary and m = R (1-w) p on stable, and hypothesis j gains
 * [k ln(r_j) + (k+m) (ln(d w + 1-w) - ln(d r_j w + 1-w))] / phi. Where the mixture of these passes the limit, with three
 * failures, half of the real walks have. Steps before `first` had no regression. The sum of exponentials is convex in
 * time: it passes the limit once, which a bisection finds. For 9 of 10 the canary's failures are taken as 1.28 standard
 * deviations sqrt(phi k (1-p)) fewer.
 */
export const detectionsIn = (profile: Profile, schedule: Schedule, first: number, last: number): readonly Detection[] =>
  regressionsOf(profile).map((worse) => ({
    worse,
    ms: detectedAfter(profile, schedule, { worse, first, last, unlucky: 0 }, schedule.scrapeMs / 2),
    isSure: detectedAfter(profile, schedule, { worse, first, last, unlucky: UNLUCKY }, schedule.scrapeMs / 2) !== null,
  }));

/** Where stable never failed, nothing is some times as much. */
const regressionsOf = ({ rates }: Profile): readonly Worse[] => {
  const most = Math.max(0, ...rates.map(({ failureRatio }) => failureRatio));
  return REGRESSIONS.filter((worse) => worse === 'all' || (most > 0 && most * worse < 1));
};

/** null: the plan ends before it is seen. */
export const costOfTotalFailure = (profile: Profile, schedule: Schedule): Cost | null => {
  const course: Fault = { worse: 'all', first: 0, last: schedule.steps.length - 1, unlucky: 0 };
  const ms = detectedAfter(profile, schedule, course, schedule.scrapeMs / 2);
  if (ms === null) return null;
  const most = detectedAfter(profile, schedule, course, schedule.scrapeMs) ?? ms;
  return {
    ms,
    requests: canaryRequests(profile, schedule, ms),
    mostRequests: canaryRequests(profile, schedule, most),
  };
};

const canaryRequests = ({ requestsPerSecond }: Profile, { steps }: Schedule, ms: Ms): number => {
  let left = ms;
  return steps.reduce((sum, step) => {
    const part = Math.min(left, step.ms);
    left -= part;
    return sum + (requestsPerSecond * step.share * part) / 1000;
  }, 0);
};

interface Fault {
  readonly worse: Worse;
  readonly first: number;
  readonly last: number;
  readonly unlucky: number;
}

/** Data is `lag` old when it is looked at, and looks are a sample apart. */
const detectedAfter = (profile: Profile, schedule: Schedule, fault: Fault, lag: Ms): Ms | null => {
  const whole = schedule.steps.slice(fault.first, fault.last + 1).reduce((sum, { ms }) => sum + ms, 0);
  const isSeen = (ms: Ms): boolean => isRolledBack(profile, schedule, fault, ms);
  if (!isSeen(whole)) return null;
  let [low, high] = [0, whole];
  while (high - low > RESOLUTION_MS) {
    const middle = (low + high) / 2;
    if (isSeen(middle)) high = middle;
    else low = middle;
  }
  const look = Math.ceil((high + lag) / schedule.sampleMs) * schedule.sampleMs + (schedule.delayMs ?? 0);
  return look > whole ? null : look;
};

const isRolledBack = (profile: Profile, schedule: Schedule, fault: Fault, ms: Ms): boolean => {
  const { spec, calibration, rates } = profile;
  const past = schedule.steps.slice(0, fault.first).reduce((sum, step) => sum + step.ms, 0);
  const streams = rates.map(({ bound, failureRatio }) => ({
    bound,
    pending: { stable: null, canary: null },
    total: BOTH,
    evidence: expected(profile, schedule, fault, { bound, failureRatio }, past + ms),
  }));
  const [verdict] = judge([{ spec, state: { streams, step: BOTH, failuresByPod: {} } }], {
    judgement: { ...schedule.judgement, metrics: { [spec.name]: calibration } },
    subject: 'canary',
    steps: schedule.steps.length,
    isHeldLongEnough: false,
    isLast: false,
    canaryPods: 1,
  });
  return verdict?.kind === 'failed';
};

const BOTH = { stable: NONE, canary: NONE };

/** Evidence of the expected counts after `until`. One tick a step is enough: within a step nothing changes. */
const expected = (
  { spec, calibration, requestsPerSecond }: Profile,
  schedule: Schedule,
  { worse, first, unlucky }: Fault,
  { bound, failureRatio }: Profile['rates'][number],
  until: Ms,
): Evidence => {
  const settings = settingsOf(spec, calibration, schedule.steps.length, bound);
  const bad = worse === 'all' ? 1 : Math.min(1, failureRatio * worse);
  const ticks = ticksOf(schedule, requestsPerSecond, until);
  const faulty = ticks.slice(first).reduce((sum, { canary }) => sum + canary * bad, 0);
  const luck = faulty === 0 ? 1 : Math.max(0, 1 - unlucky * Math.sqrt((calibration.phi * (1 - bad)) / faulty));
  let reference = NONE;
  return ticks.reduce((evidence, { canary, stable }, step) => {
    const subject = { requests: canary, failures: canary * (step < first ? failureRatio : bad * luck) };
    const other = { requests: stable, failures: stable * failureRatio };
    reference = { requests: reference.requests + stable, failures: reference.failures + other.failures };
    const frozen = stable === 0 && canary > 0 ? frozenLimit(reference, calibration.phi) : null;
    return addTick(evidence, { step, subject, reference: other, frozen }, settings);
  }, NO_EVIDENCE);
};

const ticksOf = (
  { steps }: Schedule,
  requestsPerSecond: number,
  until: Ms,
): readonly { readonly canary: number; readonly stable: number }[] => {
  let left = until;
  return steps.flatMap(({ share, ms }) => {
    const part = Math.min(left, ms);
    left -= part;
    const requests = (requestsPerSecond * part) / 1000;
    return part <= 0 ? [] : [{ canary: requests * share, stable: requests * (1 - share) }];
  });
};
