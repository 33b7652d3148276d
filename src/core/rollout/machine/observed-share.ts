// Computes the canary's observed share of the traffic, and checks it against the weight.

import { hasMatchStep, isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { areCountsComplete } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { canAnswer, isCountingResponses } from '../../../base/model/planned-metric.ts';
import { isMetricInUse, selectsSomeRoutes } from '../../../base/model/query-value.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { formatCount, formatWeight } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, type BasisPoints } from '../../../base/util/units.ts';
import { computeMeasuredShare, computeScrapedPodShare } from '../../analysis/samples.ts';

/**
 * The fewest requests that are enough to reveal a serious fault in a version. If this many were expected and none
 * arrived, that is not chance.
 */
export const MIN_MEANINGFUL_REQUESTS = 20;

/**
 * Lists the metrics that count requests. A recognised query may count a single route, and so comes after the team's
 * other metrics. Added sources come last, and only while they have data.
 */
export const listRequestCountMetrics = (rollout: Rollout): readonly MetricState[] => {
  const { plan, analysis } = rollout;
  const rank = (spec: PlannedCounter): number => {
    if (spec.origin === 'added') return 3;
    return spec.origin === 'query' ? 2 - Number(canAnswer(spec, 'share')) : 0;
  };
  const isReadable = (spec: PlannedCounter, metric: MetricState): boolean =>
    spec.origin !== 'added' || (metric.noDataSince === null && areCountsComplete(metric));
  return plan.metrics
    .filter((spec) => spec.kind !== 'measured')
    .filter((spec) => spec.origin !== 'query' || isCountingResponses(spec))
    .filter(({ name }) => isMetricInUse(rollout, name))
    .sort((a, b) => Number(selectsSomeRoutes(a)) - Number(selectsSomeRoutes(b)) || rank(a) - rank(b))
    .flatMap((spec) => analysis.metrics.filter((metric) => metric.name === spec.name && isReadable(spec, metric)));
};

const findTrafficShareMetric = (rollout: Rollout): MetricState | undefined => listRequestCountMetrics(rollout)[0];

/**
 * Returns the canary's share of the request rate, or null if a version has not been counted yet. Rates are used
 * because, in a short step, one version may have been counted for a scrape longer than the other.
 */
const computeCanaryShareOfRequestRate = ({ share, shareMs }: MetricState): number | null => {
  if (shareMs.canary === 0 || shareMs.stable === 0) return null;
  const canaryRate = share.canary / shareMs.canary;
  const stableRate = share.stable / shareMs.stable;
  return canaryRate / (canaryRate + stableRate);
};

/** Returns the share that the reports show, or null if it could not be measured at the current weight. */
export const computeObservedShare = (rollout: Rollout): BasisPoints | null => {
  const source = rollout.plan.metrics.find(({ name }) => name === findTrafficShareMetric(rollout)?.name);
  if (selectsSomeRoutes(source)) return null;
  const state = findTrafficShareMetric(rollout);
  return state === undefined ? null : computeMeasuredShare(rollout, state);
};

/**
 * Estimates the share from all scrapes at the current weight, even if they miss some pods. It only checks the weight.
 */
export const estimateTrafficShare = (
  rollout: Rollout,
): {
  readonly share: BasisPoints;
  readonly requests: number;
  readonly scrapes: number;
} | null => {
  const state = findTrafficShareMetric(rollout);
  if (state === undefined) return null;
  const requests = state.share.canary + state.share.stable;
  const canaryShare = computeCanaryShareOfRequestRate(state);
  if (requests === 0 || state.shareScrapes === 0 || canaryShare === null) return null;
  const share = Math.round(canaryShare * ALL_TRAFFIC);
  return { share, requests, scrapes: state.shareScrapes };
};

/**
 * Returns a lower bound for the canary's traffic share. It takes the lower of two estimates, because either can be too
 * high. The share of the request rate is too high if one sample spans the time before the canary grew. The share of the
 * request count is too high if stable was counted for a shorter time. The result is also corrected for stable pods that
 * the metrics provider has not scraped, which inflate both.
 */
const computeCanaryShareLowerBound = (rollout: Rollout, state: MetricState): number => {
  const { canary, stable } = state.share;
  const share = Math.min(canary / (canary + stable), computeCanaryShareOfRequestRate(state) ?? 1);
  return share / (share + (1 - share) / computeScrapedPodShare(rollout, state, 'stable'));
};

/**
 * Assumptions about a single client that keeps its connection to the canary, and so raises the canary's traffic share
 * above its weight. `rps` is the client's request rate. The extra share that is tolerated lies between `minShare` and
 * `maxShare`.
 */
const STICKY_CLIENT = { rps: 2, minShare: 0.08, maxShare: 0.4 } as const;

const computeRequestsPerSecond = ({ share, shareMs }: MetricState): number =>
  (1000 * (share.canary + share.stable)) / Math.max(1, shareMs.canary, shareMs.stable);

const estimateStickyClientShare = (state: MetricState): number =>
  Math.min(
    STICKY_CLIENT.maxShare,
    Math.max(STICKY_CLIENT.minShare, STICKY_CLIENT.rps / computeRequestsPerSecond(state)),
  );

/**
 * Checks that the canary's observed traffic share is not above its weight, which would then not be in effect. The
 * analysis checks a lower share.
 *
 * The tolerance is at least three percentage points or four standard errors. It also allows for the versions' samples
 * being one and a half scrapes apart.
 */
export const checkObservedShare = (rollout: Rollout): Reason | null => {
  const observed = estimateTrafficShare(rollout);
  const state = findTrafficShareMetric(rollout);
  const { steps, capabilities, target } = rollout.plan;
  if ((steps[rollout.step]?.mirror ?? 0) > 0 || isCountingMatchStep(rollout) || state === undefined) return null;
  // With sticky sessions, the router splits clients and not requests. A few busy clients can give the canary any share.
  if (hasStickySessions(target)) return null;
  // If the canary's own pods serve the `preview` input, the testers' requests add to the canary's traffic share, so the
  // share cannot be checked.
  if (observed === null || capabilities.splitUnit === 'pods' || (target.preview?.pod === null && !hasMatchStep(target)))
    return null;
  const spec = rollout.plan.metrics.find(({ name }) => name === state.name);
  // Health checks that nobody declared can raise an added source's share, and only complete counts give a share at all.
  if (spec === undefined || spec.origin === 'added' || !areCountsComplete(state)) return null;
  const expectedShare = rollout.traffic.desired.canary / ALL_TRAFFIC;
  const standardError = Math.sqrt((expectedShare * (1 - expectedShare)) / observed.requests);
  const minTolerance = spec.origin !== 'counters' && spec.work === 'requests' ? estimateStickyClientShare(state) : 0.03;
  const tolerance =
    Math.max(minTolerance, 4 * standardError) + (1.5 * expectedShare * (1 - expectedShare)) / observed.scrapes;
  // A recheck has shown that the router obeys the weight, and that a client's requests stay on the canary.
  const hasStickyClient = rollout.analysis.rechecks?.some(
    ({ outcome, doubt, control }) =>
      outcome === 'continued' && control === undefined && doubt.signal !== 'overload' && doubt.signal !== 'unanswered',
  );
  if (hasStickyClient || computeCanaryShareLowerBound(rollout, state) <= expectedShare + tolerance) return null;
  const text = `The canary weight is ${formatWeight(rollout.traffic.desired.canary)}, but the canary received ${formatWeight(computeObservedShare(rollout) ?? observed.share)} of ${formatCount(observed.requests)} requests`;
  return { code: 'weight-not-confirmed', metric: null, text };
};
