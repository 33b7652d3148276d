import { REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { addRouteCounts, getRouteCount, listCountedRoutes, type RouteCounts } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { countAllRequests, sumScrapeReadings } from '../counting/service-counts.ts';
import { CLEAR_CHANGE, type EventRate, isClearlyHigher } from '../statistics/poisson.ts';

interface VanishedRoute {
  readonly route: string;
  /** The route's share of stable's first requests. */
  readonly was: EventRate;
  /** Its share of the canary's last requests. */
  readonly is: EventRate;
}

/**
 * Finds a route that had a clear share of stable's requests in the first half of the steps, and has lost most of it on
 * the canary since the last step's weight was verified. Returns null if there is none, or if it may only be renamed.
 */
export const findVanishedRoute = ({ record }: Rollout, metric: MetricState): VanishedRoute | null => {
  const steps = metric.responsesByStep ?? [];
  const half = Math.ceil(steps.length / 2);
  const before = addRouteCounts(steps.slice(0, half).map(({ stable }) => stable));
  // A step's own counts include scrapes that were mostly at the previous weight, and lack those at full load.
  const since = record.steps.at(-1)?.verifiedAt ?? 0;
  const scrapes = metric.recentScrapes?.readings.canary ?? [];
  const after = sumScrapeReadings(scrapes.filter(({ from, to }) => (from + to) / 2 >= since));
  const toShare = (counts: RouteCounts, route: string): EventRate => ({
    events: getRouteCount(counts, REQUESTS_KEY, route),
    exposure: countAllRequests(counts),
  });
  const newRoutes = listCountedRoutes(after).filter((route) => getRouteCount(before, REQUESTS_KEY, route) === 0);
  const shareOfNewRoutes = sumBy(newRoutes, (route) => toShare(after, route).events) / countAllRequests(after);
  for (const route of listCountedRoutes(before)) {
    const [was, is] = [toShare(before, route), toShare(after, route)];
    // New routes may have taken the requests over: with the factor 3, if they have over 10% where this one had 30%.
    const mayBeRenamed = shareOfNewRoutes > was.events / was.exposure / CLEAR_CHANGE.factor;
    if (isClearlyHigher(was, is) && !mayBeRenamed) return { route, was, is };
  }
  return null;
};
