// Finds the period in which stable's series mix requests to its old and its new version.

import { FAILED_KEY, REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { sumOverRoutes } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isStableUpdatedUnderTraffic } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { type EventRate, scoreHigherRate } from '../statistics/poisson.ts';
import { getVersionUnderTest } from './metric-state.ts';

/** Stable's series may count the old version's requests until `to`. A pod that appears after `from` is updated. */
export interface StableUpdateWindow {
  readonly from: Ms;
  readonly to: Ms;
}

/** The log-likelihood ratio at which the old version counts as failing more often than the canary did. */
const MIN_LOG_ODDS_OF_FIX = Math.log(5);

/** True if stable failed clearly more often than the canary, as before a fix, or if nothing was counted. */
const mayOldVersionFailMoreOften = ({ counts }: MetricState): boolean => {
  if (counts === undefined) return true;
  const toRate = (version: VersionRole): EventRate => ({
    events: sumOverRoutes(counts[version], FAILED_KEY),
    exposure: sumOverRoutes(counts[version], REQUESTS_KEY),
  });
  const toleratedFactor = 1;
  return scoreHigherRate(toRate('stable'), toRate('canary'), toleratedFactor) >= MIN_LOG_ODDS_OF_FIX;
};

/**
 * True if the old version's last requests could make the new one look bad. If the canary had all traffic during the
 * update, the old version only got the requests that bypass the route. Those matter only if it failed more often.
 */
const mayOldVersionBeBlamedOnNew = ({ plan }: Rollout, metric: MetricState): boolean =>
  isStableUpdatedUnderTraffic(plan) || mayOldVersionFailMoreOften(metric);

/** `route: replicas` and `route: selector` have no `return-some` stage, so any of their stages counts as the first. */
const isFirstStageAfterUpdate = ({ stage, plan }: Rollout): boolean =>
  hasStageFlag(stage, 'isFirstTrafficReturn') ||
  !plan.capabilities.supportsAllTraffic ||
  plan.target.selectors !== undefined;

/**
 * Returns the period whose scrapes must not be held against the updated stable, or null if all may be. The first scrape
 * after stable's update still contains the old version's last requests, which ended before the next stage began.
 */
export const findStableUpdateWindow = (
  rollout: Rollout,
  metric: MetricState,
  version: VersionRole,
): StableUpdateWindow | null => {
  const { stage } = rollout;
  const { committedAt } = rollout.promotion;
  if (version !== 'stable' || committedAt === null || getVersionUnderTest(rollout) !== 'stable') return null;
  // While the user's own deploy is awaited, stable may still run the old version, so the period has no end yet.
  if (hasStageFlag(stage, 'awaitsUserDeploy')) return { from: committedAt, to: Number.POSITIVE_INFINITY };
  if (!mayOldVersionBeBlamedOnNew(rollout, metric) || !isFirstStageAfterUpdate(rollout)) return null;
  return { from: committedAt, to: stage.since };
};
