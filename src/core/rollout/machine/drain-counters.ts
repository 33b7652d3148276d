// Confirms that the canary has drained when a rollout has only `query` metrics, by reading the counters behind those
// queries.

import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import { updateMetrics } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';

/** The canary counts as drained after this long without a request, however few scrapes that covers. */
const DRAINED_AFTER_MS: Ms = 10_000;
/**
 * A period without requests proves that the canary has drained only if at least this many requests were expected in it,
 * at the earlier request rate.
 */
const MIN_EXPECTED_REQUESTS = 20;
/** The number of scrapes before the drain from which the expected request rate is computed. */
const RATE_SAMPLE_SCRAPES = 4;

const getScrapeIntervalMs = ({ plan }: Rollout): Ms => Math.max(1_000, plan.timings.minWindowMs / 4);

/**
 * Returns how many scrapes without a request are needed, at this scrape interval, before the canary counts as drained.
 */
export const getIdleScrapesNeededForDrain = (scrapeIntervalMs: Ms): number =>
  scrapeIntervalMs >= DRAINED_AFTER_MS ? 1 : 2;

/**
 * True if the drain must be confirmed from the raw counters behind the `query` metrics, because no other metric counts
 * the canary's requests.
 */
export const shouldReadDrainCounters = ({ stage, plan, traffic }: Rollout): boolean =>
  stage.name === 'drain' &&
  traffic.desired.canary === 0 &&
  plan.capabilities.splitUnit === 'requests' &&
  plan.metrics.every(({ kind }) => kind === 'measured');

const getDrainStartTime = ({ stage }: Rollout): Ms => stage.verifiedAt ?? stage.since;

/** Returns the earliest time at which there can be enough scrapes to confirm that the canary has drained. */
export const getDrainQueryDueTime = (rollout: Rollout): Ms =>
  getDrainStartTime(rollout) +
  getIdleScrapesNeededForDrain(getScrapeIntervalMs(rollout)) * getScrapeIntervalMs(rollout);

/**
 * Returns the start of the time range for the query that checks whether the canary has drained. The range includes some
 * scrapes from when it still had traffic.
 */
export const getDrainQueryRangeStart = (rollout: Rollout): Ms =>
  getDrainStartTime(rollout) - (RATE_SAMPLE_SCRAPES + 1) * getScrapeIntervalMs(rollout);

/**
 * Returns the time between two queries that check whether the canary has drained. Each pod is scraped at its own time,
 * so the query is repeated more often than the scrape interval.
 */
const getDrainQueryIntervalMs = (rollout: Rollout): Ms => Math.min(getScrapeIntervalMs(rollout) / 2, 2_000);

export const recordDrainCounters = (
  rollout: Rollout,
  names: readonly string[],
  samples: readonly Sample[],
  now: Ms,
): Rollout =>
  updateMetrics(rollout, names, (metric) => {
    const sample = samples.find((candidate) => candidate.metric === metric.name && candidate.version === 'canary');
    const neededScrapes = getIdleScrapesNeededForDrain(getScrapeIntervalMs(rollout));
    const isDrained =
      sample?.kind === 'counters' && haveCountersStopped(sample.requests, getDrainStartTime(rollout), neededScrapes);
    return {
      ...metric,
      nextQueryAt: now + getDrainQueryIntervalMs(rollout),
      idleScrapes: isDrained ? neededScrapes : 0,
    };
  });

type Points = Series['points'];

/**
 * Returns a counter's increase per millisecond while the canary had traffic. Returns 0 if there are too few scrapes, or
 * if any of them showed no increase.
 */
const computeCounterRateBeforeDrain = (points: Points, until: Ms): number => {
  const earlierPoints = points.filter(([at]) => at <= until).slice(-RATE_SAMPLE_SCRAPES - 1);
  const [first, last] = [earlierPoints[0], earlierPoints.at(-1)];
  const isSteady = earlierPoints.every(
    ([, value], index) => index === 0 || value > (earlierPoints[index - 1]?.[1] ?? value),
  );
  if (first === undefined || last === undefined || earlierPoints.length <= RATE_SAMPLE_SCRAPES || !isSteady) return 0;
  return (last[1] - first[1]) / (last[0] - first[0]);
};

/** Returns a counter's data points since its value last changed, leaving out those before `since`. */
const listPointsSinceLastChange = (points: Points, since: Ms): Points => {
  const lastChangeIndex = points.findLastIndex(([, value], index) => index > 0 && value !== points[index - 1]?.[1]);
  return points.slice(Math.max(0, lastChangeIndex)).filter(([at]) => at >= since);
};

/**
 * True if the counters show that the canary gets no more requests. A query may read any kind of counter, so the test is
 * cautious:
 * - A counter that keeps rising means that the canary is not drained, even if it counts something other than requests.
 * - A counter that did not rise steadily under traffic is no evidence of a drain.
 * - A pod that was busy and has no newer scrapes is not assumed to be drained.
 */
const haveCountersStopped = (series: readonly Series[], since: Ms, neededScrapes: number): boolean => {
  const counters = series.map(({ points }) => ({
    ratePerMs: computeCounterRateBeforeDrain(points, since),
    points,
    idlePoints: listPointsSinceLastChange(points, since),
  }));
  const relevantCounters = counters.filter(
    ({ ratePerMs, points }) => ratePerMs > 0 || (points.at(-1)?.[0] ?? 0) >= since,
  );
  const quietMs = Math.min(
    ...relevantCounters.map(({ idlePoints }) => (idlePoints.at(-1)?.[0] ?? 0) - (idlePoints[0]?.[0] ?? 0)),
  );
  const areAllIdle =
    relevantCounters.length > 0 && relevantCounters.every(({ idlePoints }) => idlePoints.length > neededScrapes);
  return (
    areAllIdle && Math.max(...relevantCounters.map(({ ratePerMs }) => ratePerMs)) * quietMs >= MIN_EXPECTED_REQUESTS
  );
};
