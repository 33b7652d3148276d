// Tolerance, overdispersion and latency bounds, estimated from stable's history.

import type { Tally } from '../rollout/model/metric.ts';
import type { Calibration } from '../rollout/model/plan.ts';
import type { Sample } from '../rollout/model/sample.ts';
import type { CountedSpec, LatencySpec, MetricSpec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import { type PodTick, podTicks } from './history.ts';
import { LARGEST_GUESS } from './overdispersion.ts';
import { burstiness, TOLERANCE, total, unevenness } from './overdispersion-estimate.ts';

/** Bounds that tell something: a share of requests above them that is neither too rare nor the rule. */
const TELLING = { least: 1e-4, most: 0.25, count: 6 } as const;

/** The 15 minutes that are asked for, less a seldom scrape at each end. */
const LONG_ENOUGH_MS: Ms = 13 * 60_000;

/**
 * What a metric's judgement has to know before the first request, from stable's past. `canaryPods`: of the first step.
 * `current`: what stable's counters show now, for a latency whose past names no bound. What a short past
 * does not tell of clumps is learnt later; a latency without any bound is not judged at all.
 */
export const calibrate = (
  metric: CountedSpec | LatencySpec,
  history: Sample | null,
  canaryPods: number,
  current: Sample | null = null,
  isSticky = false,
): Omit<Calibration, 'part'> => {
  const bounds = metric.kind === 'counted' ? [] : boundsOf(metric, history, current);
  const streams = (metric.kind === 'counted' ? [null] : bounds).map((bound) =>
    history === null ? [] : podTicks(history, bound),
  );
  const told = streams.filter((ticks) => ticks.length > 0);
  const [first = history === null ? [] : podTicks(history, null)] = told;
  const seen = told.map((ticks) => unevenness(ticks, canaryPods));
  const past = summary(first);
  const learns = (past?.ms ?? 0) < LONG_ENOUGH_MS;
  const phi = Math.max(1, ...seen.map((one) => one.phi));
  return {
    phi: isSticky ? stickyPhi(phi, told, learns) : phi,
    tolerance: Math.max(TOLERANCE, ...seen.map(({ tolerance }) => tolerance)),
    bounds,
    history: past,
    ...(learns && { learns }),
  };
};

/** Sessions outlast the longest block of time that is compared, so a block holds only a part of a client's failures. */
const SESSION_MARGIN = 2;

/**
 * With `sticky`, all failures of one client fall on one version. In stable's history they were spread over its pods, so the
 * comparison of pods misses them. They show over time instead, as such clients come and go. What is learnt during the steps
 * compares pods too, so a short history starts from a guess.
 */
const stickyPhi = (phi: number, streams: readonly (readonly PodTick[])[], learns: boolean): number =>
  Math.max(learns ? LARGEST_GUESS : 1, SESSION_MARGIN * Math.max(phi, ...streams.map(burstiness)));

const summary = (ticks: readonly PodTick[]): Calibration['history'] => {
  const { requests, failures } = total(ticks);
  const [from, to] = span(ticks);
  if (requests === 0 || to <= from) return null;
  return { ms: to - from, requestsPerSecond: (requests * 1_000) / (to - from), failureRatio: failures / requests };
};

const span = (ticks: readonly PodTick[]): readonly [Ms, Ms] => {
  let [from, to] = [Number.POSITIVE_INFINITY, 0];
  for (const tick of ticks) {
    from = Math.min(from, tick.from);
    to = Math.max(to, tick.to);
  }
  return [from, to];
};

// --- latency ------------------------------------------------------------------

/** The user's own first. */
const boundsOf = ({ bound }: LatencySpec, history: Sample | null, current: Sample | null): readonly number[] => {
  const own = bound === null ? [] : [bound];
  const before = exceeding(history, pastOf);
  const past = [...calmedBound(history, before), ...informativeBounds(before.filter((one) => one.bound !== bound))];
  const now = exceeding(current, totalsOf);
  // The user's bound alone decides. But beyond a bound that stable exceeds as a rule, a canary can be slower and slower without exceeding it more often.
  const known = before.some(({ requests }) => requests > 0) ? before : now;
  if (bound !== null && !known.some((one) => one.bound === bound && shareOf(one) > TELLING.most)) return own;
  if (past.length > 0) return [...new Set([...own, ...past])];
  const counts = bound === null ? now : known;
  const telling = informativeBounds(counts);
  return [...new Set([...own, ...(telling.length > 0 ? telling : nearestBound(counts))])];
};

/** Long enough for two scrapes of a store that scrapes every minute. */
const LATELY_MS: Ms = 2 * 60_000;
/** Of so many, a bound that half of all requests exceed looks kept less than once in 100 000 times. */
const NEWEST_REQUESTS = 30;

/** The last scrapes that have enough requests to tell; nothing where all have not. */
const newestOf = (ticks: readonly PodTick[]): Tally => {
  let [requests, failures] = [0, 0];
  for (const tick of ticks.toSorted((one, other) => other.to - one.to)) {
    [requests, failures] = [requests + tick.requests, failures + tick.failures];
    if (requests >= NEWEST_REQUESTS) return { requests, failures };
  }
  return total([]);
};

/** The lowest bound that stable exceeded too often to tell something, but no longer does: an incident is over. */
const calmedBound = (history: Sample | null, before: readonly Exceeding[]): readonly number[] => {
  const isCalm = ({ bound }: Exceeding): boolean => {
    const ticks = history === null ? [] : podTicks(history, bound);
    const [, end] = span(ticks);
    const lately = total(ticks.filter(({ from }) => from >= end - LATELY_MS));
    return [lately, newestOf(ticks)].some((one) => one.requests > 0 && shareOf(one) <= TELLING.most / 2);
  };
  const calmed = before.filter((one) => shareOf(one) > TELLING.most).find(isCalm);
  return calmed === undefined ? [] : [calmed.bound];
};

type Buckets = Extract<Sample, { kind: 'buckets' }>;

/** Requests, and among them those slower than a bound. */
interface Exceeding extends Tally {
  readonly bound: number;
}

/** Of each finite bound, rising. */
const exceeding = (sample: Sample | null, count: (buckets: Buckets, bound: number) => Tally): readonly Exceeding[] => {
  if (sample?.kind !== 'buckets') return [];
  const known = [...new Set(sample.buckets.map(({ bound }) => bound))].filter(Number.isFinite).sort((a, b) => a - b);
  return known.map((bound) => ({ bound, ...count(sample, bound) }));
};

const pastOf = (sample: Buckets, bound: number): Tally => total(podTicks(sample, bound));

/** Since stable's pods began: a source without a memory knows no more. */
const totalsOf = ({ buckets }: Buckets, bound: number): Tally => {
  const upTo = (limit: number): number =>
    buckets.filter((one) => one.bound === limit).reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0);
  const requests = upTo(Number.POSITIVE_INFINITY);
  return { requests, failures: requests - upTo(bound) };
};

const shareOf = ({ requests, failures }: Tally): number => (requests === 0 ? 0 : failures / requests);

/** Where stable is faster than every bound, a canary that exceeds the lowest is slower; where it is slower than all, the highest is left. */
const nearestBound = (counts: readonly Exceeding[]): readonly number[] => {
  const nearest = counts.find((one) => shareOf(one) <= TELLING.most) ?? counts.at(-1);
  return nearest === undefined ? [] : [nearest.bound];
};

/** Rising, and never two that the same requests exceeded. Of many, some over the whole range. */
const informativeBounds = (counts: readonly Exceeding[]): readonly number[] => {
  const telling: Exceeding[] = [];
  for (const one of counts) {
    const share = shareOf(one);
    if (share >= TELLING.least && share <= TELLING.most && telling.at(-1)?.failures !== one.failures) telling.push(one);
  }
  const count = Math.min(TELLING.count, telling.length);
  return Array.from({ length: count }, (_, index) =>
    Math.round((index * (telling.length - 1)) / Math.max(1, count - 1)),
  ).flatMap((index) => telling[index]?.bound ?? []);
};

// --- parts ------------------------------------------------------------------

const ERRORS_PART = 2 / 3;

/**
 * What each metric judged on evidence brings to the weighted mean, by name: failures together twice as much as latency,
 * where there are both, and the same inside a kind. One that does not decide stands for itself.
 */
export const partsOf = (metrics: readonly MetricSpec[]): Readonly<Record<string, number>> => {
  const analysed = metrics.filter((metric) => metric.kind !== 'measured');
  const count = (kind: MetricSpec['kind']): number =>
    analysed.filter((metric) => metric.kind === kind && !metric.dryRun).length;
  const [errors, latencies] = [count('counted'), count('latency')];
  const ofErrors = latencies === 0 ? 1 : ERRORS_PART;
  const ofLatencies = errors === 0 ? 1 : 1 - ERRORS_PART;
  return Object.fromEntries(
    analysed.map(({ name, kind, dryRun }) => [
      name,
      dryRun ? 1 : kind === 'counted' ? ofErrors / errors : ofLatencies / latencies,
    ]),
  );
};
