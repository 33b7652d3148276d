// How many requests each arm answered in each step, over exactly the same time.
import { countsCohort } from '../rollout/model/cohort.ts';
import type { StepTraffic, TrafficCounts } from '../rollout/model/metric.ts';
import type { Reading } from '../rollout/model/readings.ts';
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../util/units.ts';
import type { EvidenceSpec } from './verdict.ts';

const MOST_STEPS = 20;
const NO_SILENCE: TrafficCounts['silence'] = { ms: 0, due: 0, answered: 0 };
/** Of the requests that were due: probes that were not subtracted do not end a silence. */
const STRAY = 0.03;

/** The part of an arm's ready pods that a metric has counts of. 1 where its series do not name these pods: nobody can say. */
export const knownPart = ({ plan: { target }, observation }: Rollout, { cursors }: MetricState, arm: Arm): number => {
  const own = `pod|${arm}|${arm === 'canary' ? target.canaryDeployment : target.deployment}-`;
  const known = Object.keys(cursors).filter((key) => key.startsWith(own)).length;
  return known === 0 ? 1 : Math.min(1, known / (observation?.[arm]?.ready ?? 0));
};

interface Span {
  readonly step: number;
  readonly from: Ms;
  readonly to: Ms;
  /** The canary's, 0 to 1. */
  readonly weight: number;
}

/** When each weight was in force. The first span is the time before the first step, the last one the time after the last. */
const spansOf = ({ steps, phase, traffic }: Rollout): readonly Span[] => {
  const starts = steps.map(({ verifiedAt, startedAt }) => verifiedAt ?? startedAt);
  const end = (phase === 'progressing' ? null : steps.at(-1)?.endedAt) ?? Number.POSITIVE_INFINITY;
  return [
    { step: -1, from: 0, to: starts[0] ?? 0, weight: 0 },
    ...steps.map(({ weight }, step) => ({
      step,
      from: starts[step] ?? 0,
      to: starts[step + 1] ?? end,
      weight: weight / ALL_TRAFFIC,
    })),
    { step: -1, from: end, to: Number.POSITIVE_INFINITY, weight: Number(traffic.wanted.canary === ALL_TRAFFIC) },
  ];
};

const overlap = (a: Pick<Span, 'from' | 'to'>, b: Pick<Span, 'from' | 'to'>): Ms =>
  Math.max(0, Math.min(a.to, b.to) - Math.max(a.from, b.from));

/** The requests of a slice of one span. A reading that covers two weights is split as these would have split it. */
const requestsIn = (readings: readonly Reading[], arm: Arm, slice: Span, spans: readonly Span[]): number => {
  const exposure = (reading: Reading, span: Span): number =>
    overlap(reading, span) * (arm === 'canary' ? span.weight : 1 - span.weight);
  return readings.reduce((sum, reading) => {
    const own = exposure(reading, slice);
    return own === 0
      ? sum
      : sum + (reading.requests * own) / spans.reduce((all, span) => all + exposure(reading, span), 0);
  }, 0);
};

/** Up to when all scrape targets that still exist are counted. */
const scrapedUntil = (readings: readonly Reading[], scrapeMs: Ms): Ms => {
  const newest = [...new Map(readings.map(({ pod, to }) => [pod, to])).values()];
  return Math.min(...newest.filter((at) => Math.max(...newest) - at <= 2 * scrapeMs));
};

const withSlice = (
  before: TrafficCounts,
  slice: Span,
  { canary, stable }: Readonly<Record<Arm, number>>,
): TrafficCounts => {
  const { step, weight } = slice;
  const ms = slice.to - slice.from;
  const own: StepTraffic = before.steps.find((one) => one.step === step) ?? { step, ms: 0, canary: 0, stable: 0 };
  const next = { step, ms: own.ms + ms, canary: own.canary + canary, stable: own.stable + stable };
  const silence = {
    ms: before.silence.ms + ms,
    due: before.silence.due + (stable * weight) / (1 - weight),
    answered: before.silence.answered + canary,
  };
  return {
    ...before,
    steps: [...before.steps.filter((one) => one !== own), next].slice(-MOST_STEPS),
    silence: silence.answered > Math.max(0.5, STRAY * silence.due) ? NO_SILENCE : silence,
  };
};

/** Counts a preset's readings up to the moment that all scrape targets have reached. */
export const withTraffic = (rollout: Rollout, spec: EvidenceSpec, metric: MetricState): MetricState => {
  const { canary = [], stable = [] } = metric.recent?.readings ?? {};
  const { engine, timings } = rollout.plan;
  // A controller's weights are known only from its status, some seconds late.
  const applies = spec.kind === 'counted' && spec.signals !== undefined && engine === undefined;
  if (!applies || metric.subject !== 'canary' || countsCohort(rollout) || canary.length === 0 || stable.length === 0)
    return metric;
  // New pods have users at once, and are scraped some seconds later.
  if (knownPart(rollout, metric, 'canary') < 1) return metric;
  const until = Math.min(scrapedUntil(canary, timings.counterMs), scrapedUntil(stable, timings.counterMs));
  const before = metric.traffic ?? { until: 0, steps: [], silence: NO_SILENCE };
  const from = Math.max(before.until, canary[0]?.from ?? 0, stable[0]?.from ?? 0);
  if (until <= from) return metric;
  const spans = spansOf(rollout);
  const traffic = spans
    .map((span) => ({ ...span, from: Math.max(from, span.from), to: Math.min(until, span.to) }))
    .filter((slice) => slice.to > slice.from && slice.weight > 0 && slice.weight < 1)
    .reduce(
      (sofar, slice) =>
        withSlice(sofar, slice, {
          canary: requestsIn(canary, 'canary', slice, spans),
          stable: requestsIn(stable, 'stable', slice, spans),
        }),
      before,
    );
  return { ...metric, traffic: { ...traffic, until } };
};
