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

/**
 * The period in which stable's pods are updated. Stable's series may still count requests to the old version until
 * `to`. A pod that appears after `from` runs the new version.
 */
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
 * Returns the period in which stable's series may mix the old and the new version, or null if they cannot. The first
 * scrape after stable's update still contains the old version's last requests. If the release is a fix, their failures
 * would be blamed on the new version.
 */
export const findStableUpdateWindow = (
  rollout: Rollout,
  metric: MetricState,
  version: VersionRole,
): StableUpdateWindow | null => {
  const { stage, plan } = rollout;
  const { committedAt } = rollout.promotion;
  if (version !== 'stable' || committedAt === null || getVersionUnderTest(rollout) !== 'stable') return null;
  // While the user's own deploy is awaited, stable may still run the old version, so the period has no end yet.
  if (hasStageFlag(stage, 'awaitsUserDeploy')) return { from: committedAt, to: Number.POSITIVE_INFINITY };
  // If the canary had all traffic, only requests that bypass the route reached the old version during the update. They
  // cannot make the new version look bad unless the old one failed more often.
  if (!isStableUpdatedUnderTraffic(plan) && !mayOldVersionFailMoreOften(metric)) return null;
  // `route: replicas` and `route: selector` have no `return-some` stage, so the current stage counts as the first.
  const hasNoRouter = !plan.capabilities.supportsAllTraffic || plan.target.selectors !== undefined;
  // Only the first stage after stable's update can see the old version's requests, which ended before that stage began.
  const isFirstStageAfterUpdate = hasStageFlag(stage, 'isFirstTrafficReturn') || hasNoRouter;
  return isFirstStageAfterUpdate ? { from: committedAt, to: stage.since } : null;
};
