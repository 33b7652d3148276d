// Whether a slowdown is large enough to matter, and lasts. The evidence alone cannot say: 21 ms against 24 ms can move every
// request over a bucket's edge.
import type { LatencyProfiles } from '../rollout/model/metric.ts';
import {
  boundsIn,
  type Counts,
  countIn,
  REQUESTS,
  routesIn,
  SUM,
  slowerThan,
  totalOf,
} from '../rollout/model/readings.ts';
import type { LatencySpec } from '../rollout/model/spec.ts';
import { INEXACT, ofReference, VARIANCE } from './latency-profiles.ts';
import { excess } from './poisson.ts';

/** A slowdown matters from this factor and this difference on. From `gross` on the short warm-up is enough. */
export const MATTERS = { factor: 1.3, ms: 25, gross: 4 } as const;
/** A tail matters from this share of the requests on. */
const LEAST_TAIL = 0.005;
const FEWEST = 5;
/** Standard errors, and the logarithm of the odds, that make a slowdown certain. */
const CERTAIN = { errors: 3, tail: Math.log(1000), bound: Math.log(5) } as const;
/** Of the mean. Buckets hide the spread of requests that all fall into one. */
const LEAST_SPREAD = 0.25;

export type Slowdown =
  /** Mean latencies in the histogram's unit. `route` '': all routes. */
  | { readonly kind: 'mean'; readonly route: string; readonly subject: number; readonly reference: number }
  /** So many requests exceed a bound that the reference keeps. */
  | { readonly kind: 'tail' };

/** `warming`: it holds the weight, and cannot roll back yet. */
export type SlowdownState =
  | { readonly kind: 'none' }
  | { readonly kind: 'warming' | 'lasting'; readonly slowdown: Slowdown };

/** Milliseconds in the histogram's unit; null: neither `unit` nor its name says. https://prometheus.io/docs/practices/naming/ */
export const msPerUnit = ({ unit, histogram }: LatencySpec): number | null => {
  if (unit === 's' || unit === 'ms') return unit === 's' ? 1000 : 1;
  if (/_(?:milliseconds|millis|ms)_bucket\b/.test(histogram)) return 1;
  return /_(?:seconds|secs?|s)_bucket\b/.test(histogram) ? 1000 : null;
};

interface Threshold {
  readonly factor: number;
  /** In the histogram's unit. */
  readonly least: number;
  /** false: the estimate alone decides. */
  readonly isCertain: boolean;
}

interface Dependencies {
  readonly route: string;
  readonly requests: number;
  readonly subject: number;
  readonly reference: number;
  /** Of their difference. */
  readonly variance: number;
}

const dependenciesOf = (profile: Counts, route: string): Dependencies => {
  const requests = countIn(profile, REQUESTS, route);
  const [mine, theirs] = [(what: string): string => what, ofReference].map((named) => {
    const mean = (what: string): number => countIn(profile, named(what), route) / requests;
    return {
      mean: mean(SUM),
      variance: Math.max(mean(VARIANCE.squares) - mean(VARIANCE.sum) ** 2, (LEAST_SPREAD * mean(SUM)) ** 2),
    };
  });
  const [own, other] = [mine?.variance ?? 0, theirs?.variance ?? 0];
  const variance = Math.max(own, other) / requests + (other * countIn(profile, INEXACT, route)) / requests ** 2;
  return { route, requests, subject: mine?.mean ?? 0, reference: theirs?.mean ?? 0, variance };
};

const overall = (routes: readonly Dependencies[]): Dependencies => {
  const requests = routes.reduce((sum, one) => sum + one.requests, 0);
  const mean = (of: (one: Dependencies) => number): number =>
    routes.reduce((sum, one) => sum + (one.requests / requests) * of(one), 0);
  const variance = mean((one) => (one.requests / requests) * one.variance);
  return {
    route: '',
    requests,
    subject: mean((one) => one.subject),
    reference: mean((one) => one.reference),
    variance,
  };
};

const slowerMean = (profile: Counts, { factor, least, isCertain }: Threshold, byRoute: boolean): Slowdown | null => {
  const routes = routesIn(profile)
    .map((route) => dependenciesOf(profile, route))
    .filter(({ requests }) => requests > 0);
  const isSlower = ({ requests, subject, reference, variance }: Dependencies): boolean => {
    const needed = Math.max(least, (factor - 1) * reference);
    const surely = subject - reference - CERTAIN.errors * Math.sqrt(variance);
    return subject - reference >= needed && (!isCertain || (requests >= FEWEST && surely >= needed / 2));
  };
  const slow = (byRoute ? routes : []).filter(isSlower);
  const all = overall(routes);
  // One slow route is named, although it raises the mean of all.
  const isOneRoute = slow.length === 1 && 2 * (slow[0]?.requests ?? 0) < all.requests;
  const found = !isOneRoute && routes.length > 0 && isSlower(all) ? all : slow[0];
  return found === undefined
    ? null
    : { kind: 'mean', route: found.route, subject: found.subject, reference: found.reference };
};

const referenceBounds = (profile: Counts): readonly number[] =>
  Object.keys(profile).flatMap((key) =>
    key.startsWith(ofReference('>')) ? [Number.parseFloat(key.slice(ofReference('>').length))] : [],
  );

/** More requests exceed a bound than the reference has above a much lower one: no bucket's edge explains that. */
const slowerTail = (profile: Counts, { factor, least }: Threshold): Slowdown | null => {
  const fewest = Math.max(FEWEST, LEAST_TAIL * totalOf(profile, REQUESTS));
  const isSlower = (bound: number): boolean => {
    const slow = countIn(profile, slowerThan(bound), '');
    return referenceBounds(profile).some((lower) => {
      const expected = countIn(profile, ofReference(slowerThan(lower)), '');
      const isApart = bound >= factor * lower && bound - lower >= least;
      return isApart && slow >= fewest && excess(slow, 1.5 * expected + 1) >= CERTAIN.tail;
    });
  };
  return boundsIn(profile).some(isSlower) ? { kind: 'tail' } : null;
};

const aboveBound = (profile: Counts, bound: number, isCertain: boolean): Slowdown | null => {
  const slow = countIn(profile, slowerThan(bound), '');
  const expected = countIn(profile, ofReference(slowerThan(bound)), '');
  return excess(slow, 1.1 * expected + 0.5) > (isCertain ? CERTAIN.bound : 0) ? { kind: 'tail' } : null;
};

const thresholdOf = (spec: LatencySpec, factor: number, isCertain: boolean): Threshold => {
  const ms = msPerUnit(spec);
  return { factor, isCertain, least: ms === null ? 0 : MATTERS.ms / ms };
};

const slower = (spec: LatencySpec, profile: Counts, factor: number, isCertain = true): Slowdown | null => {
  const threshold = thresholdOf(spec, factor, isCertain);
  const byRoute = spec.signals?.off.includes('per-route') === false;
  return slowerMean(profile, threshold, byRoute) ?? slowerTail(profile, threshold);
};

/** A slowdown that matters, whatever the evidence says: for the report. */
export const meanSlowdown = (spec: LatencySpec, { started }: LatencyProfiles): Slowdown | null =>
  slowerMean(started, thresholdOf(spec, MATTERS.factor, true), false);

export interface Circumstances {
  /** The bounds that are analysed. */
  readonly bounds: readonly (number | null)[];
  /** The updated stable runs the canary's image: only the long warm-up tells a slow one from a cold one. */
  readonly isSameImage: boolean;
  /** The weight cannot be held any longer. */
  readonly isHeldLongEnough: boolean;
}

export const slowdownOf = (
  spec: LatencySpec,
  { recent, started, warm }: LatencyProfiles,
  { bounds, isSameImage, isHeldLongEnough }: Circumstances,
): SlowdownState => {
  const { bound } = spec;
  const matters = (profile: Counts, isCertain = true): Slowdown | null =>
    (bound === null ? null : aboveBound(profile, bound, isCertain)) ??
    (bounds.some((one) => one !== bound) ? slower(spec, profile, MATTERS.factor, isCertain) : null);
  const gross = isSameImage || matters(started) === null ? null : slower(spec, started, MATTERS.gross);
  const lasting = matters(warm) ?? gross;
  if (lasting !== null) return { kind: 'lasting', slowdown: lasting };
  const slowdown = matters(recent) ?? (matters(recent, false) === null ? null : matters(started));
  if (slowdown === null) return { kind: 'none' };
  const wasFastWhenWarm = totalOf(warm, REQUESTS) >= 100 && matters(warm, false) === null;
  return { kind: isHeldLongEnough && !isSameImage && !wasFastWhenWarm ? 'lasting' : 'warming', slowdown };
};
