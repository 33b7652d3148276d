import type { Ms } from '../../util/units.ts';
import type { Rollout } from '../model/rollout.ts';
import type { Sample, Series } from '../model/sample.ts';

/** A path without a request for so long is empty, however many scrapes that was. */
const EMPTY_MS: Ms = 10_000;
/** As many due requests make their absence mean something. */
const ENOUGH_REQUESTS = 20;
/** Scrapes before the traffic left, by which it is known how many were due since. */
const BUSY_SCRAPES = 4;

const scrapeMs = ({ plan }: Rollout): Ms => Math.max(1_000, plan.timings.minWindowMs / 4);

/** Scrapes without a request on the canary before its path counts as empty, where they come so often. */
export const emptyScrapes = (everyMs: Ms): number => (everyMs >= EMPTY_MS ? 1 : 2);

/**
 * Whether measured metrics are asked for the counters that their queries read, to see whether the canary still gets requests:
 * nothing else counts any.
 */
export const readsArrivals = ({ stage, plan, traffic }: Rollout): boolean =>
  stage.name === 'drain' &&
  traffic.wanted.canary === 0 &&
  plan.abilities.unit === 'requests' &&
  plan.metrics.every(({ kind }) => kind === 'measured');

const leftAt = ({ stage }: Rollout): Ms => stage.verifiedAt ?? stage.since;

/** From when on there can be enough scrapes of an empty path. */
export const arrivalsDue = (rollout: Rollout): Ms =>
  leftAt(rollout) + emptyScrapes(scrapeMs(rollout)) * scrapeMs(rollout);

/** Where a question about them has to begin. */
export const arrivalsFrom = (rollout: Rollout): Ms => leftAt(rollout) - (BUSY_SCRAPES + 1) * scrapeMs(rollout);

/** Each pod is read in a moment of its own, so that a seldom scrape is not waited for in whole ones. */
const queryAgainAfter = (rollout: Rollout): Ms => Math.min(scrapeMs(rollout) / 2, 2_000);

export const foldArrivals = (
  rollout: Rollout,
  names: readonly string[],
  samples: readonly Sample[],
  now: Ms,
): Rollout => ({
  ...rollout,
  metrics: rollout.metrics.map((metric) => {
    if (!names.includes(metric.name)) return metric;
    const sample = samples.find((one) => one.metric === metric.name && one.arm === 'canary');
    const needed = emptyScrapes(scrapeMs(rollout));
    const isEmpty = sample?.kind === 'counters' && isQuiet(sample.requests, leftAt(rollout), needed);
    return { ...metric, nextAt: now + queryAgainAfter(rollout), quietScrapes: isEmpty ? needed : 0 };
  }),
});

type Points = Series['points'];

/** What a counter gained in a millisecond while there was traffic; 0 where a scrape brought nothing new. */
const paceOf = (points: Points, until: Ms): number => {
  const before = points.filter(([at]) => at <= until).slice(-BUSY_SCRAPES - 1);
  const [first, last] = [before[0], before.at(-1)];
  const isSteady = before.every(([, value], index) => index === 0 || value > (before[index - 1]?.[1] ?? value));
  if (first === undefined || last === undefined || before.length <= BUSY_SCRAPES || !isSteady) return 0;
  return (last[1] - first[1]) / (last[0] - first[0]);
};

/** The points since which nothing changed any more. */
const restOf = (points: Points, since: Ms): Points => {
  const changed = points.findLastIndex(([, value], index) => index > 0 && value !== points[index - 1]?.[1]);
  return points.slice(Math.max(0, changed)).filter(([at]) => at >= since);
};

/**
 * Whatever a query reads may be counted. A counter that goes on without requests keeps the path from looking empty; one that
 * did not rise all the time while there was traffic says nothing; and a pod that was busy and is not told of any more is not
 * known to be empty.
 */
const isQuiet = (series: readonly Series[], since: Ms, needed: number): boolean => {
  const reported = series.map(({ points }) => ({ pace: paceOf(points, since), points, rest: restOf(points, since) }));
  const relevant = reported.filter(({ pace, points }) => pace > 0 || (points.at(-1)?.[0] ?? 0) >= since);
  const quietMs = Math.min(...relevant.map(({ rest }) => (rest.at(-1)?.[0] ?? 0) - (rest[0]?.[0] ?? 0)));
  const isRested = relevant.length > 0 && relevant.every(({ rest }) => rest.length > needed);
  return isRested && Math.max(...relevant.map(({ pace }) => pace)) * quietMs >= ENOUGH_REQUESTS;
};
