// Measures the service's warm-up and routed share during a rollout, for the next release.

import { areCountsComplete, type MetricState } from '../../../base/model/metric.ts';
import { isDetectingHangs } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { ServiceProfile } from '../../../base/model/service-profile.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { listWatchedWindows } from '../counting/expected-requests.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';
import { MIN_REQUESTS_FOR_ROUTED_SHARE } from '../experiments/control-tests.ts';
import { measureShareOfWork } from '../questions/share/share-counts.ts';
import { findWarmUpForNextRelease } from '../windows/warm-up.ts';

/**
 * Returns the share of the service's requests that followed the weight, or null if it cannot be measured yet. A canary
 * that served 60 of 1,000 requests at a weight of 10% gives 0.6.
 */
const measureRoutedShare = (rollout: Rollout, metric: MetricState): number | null => {
  // A sample of the requests, or users who stay on their version, would look like requests that bypass the route.
  if (!areCountsComplete(metric) || hasStickySessions(rollout.plan.target)) return null;
  const { events: served, exposure: due } = measureShareOfWork(listWatchedWindows(rollout, metric.traffic));
  return due < MIN_REQUESTS_FOR_ROUTED_SHARE ? null : Number(Math.min(1, served / due).toFixed(2));
};

/** Updates the service's routed share and warm-up. Of several metrics that count all requests, the last one wins. */
export const withMeasuredServiceProfile = (rollout: Rollout): Rollout => {
  const { plan, analysis } = rollout;
  if (getVersionUnderTest(rollout) !== 'canary' || isWithdrawingCanary(rollout)) return rollout;
  let serviceProfile: ServiceProfile = rollout.analysis.serviceProfile ?? {};
  for (const spec of plan.metrics) {
    const metric = analysis.metrics.find(({ name }) => name === spec.name);
    // A metric can detect hangs only if it counts the service's incoming requests, as the routed share needs too.
    const countsAllRequests = spec.kind !== 'measured' && isDetectingHangs(spec);
    if (metric === undefined || spec.dryRun || !countsAllRequests) continue;
    const routedShare = measureRoutedShare(rollout, metric);
    if (routedShare !== null) serviceProfile = { ...serviceProfile, routedShare };
  }
  // The next release needs the new version's warm-up, but during a control the canary's pods run the old version.
  const warmUp = hasStageFlag(rollout.stage, 'isControl') ? null : findWarmUpForNextRelease(rollout);
  if (warmUp !== null) serviceProfile = { ...serviceProfile, warmUp };
  return Object.keys(serviceProfile).length === 0 ? rollout : updateRollout(rollout, { analysis: { serviceProfile } });
};
