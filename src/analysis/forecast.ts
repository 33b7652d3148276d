// Power analysis and A/A backtest of a plan, from stable's history.
import type { Forecast, Known, MetricForecast } from '../rollout/model/forecast.ts';
import type { Calibration, Plan } from '../rollout/model/plan.ts';
import type { Sample } from '../rollout/model/sample.ts';
import type { Ms } from '../util/units.ts';
import { adviceOn } from './advice.ts';
import { runBacktest } from './backtest.ts';
import type { PastMetric } from './backtest-grid.ts';
import { AHEAD_MS } from './direct-scrape.ts';
import { podTicks } from './history.ts';
import { costOfTotalFailure, detectionsIn, type Profile, type Schedule } from './power.ts';
import { awaitedProvider } from './providers/planned-buckets.ts';
import { heldAtLeast } from './query-windows.ts';
import { ofUsers } from './user-history.ts';
import { calibrationOf, type EvidenceSpec } from './verdict.ts';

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
  if (analysed.length === 0) return null;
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
