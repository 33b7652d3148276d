// Measures the service's warm-up and routed share during a rollout, for the next release.

import { isDetectingHangs } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { ServiceProfile } from '../../../base/model/service-profile.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';
import { measureRoutedShare } from '../verdict/unanswered.ts';
import { findWarmUpForNextRelease } from '../windows/warm-up.ts';

/** Updates the rollout's measurements of the service from the state of its metrics. */
export const withMeasuredServiceProfile = (rollout: Rollout): Rollout => {
  const { plan, analysis } = rollout;
  if (getVersionUnderTest(rollout) !== 'canary' || isWithdrawingCanary(rollout)) return rollout;
  let serviceProfile: ServiceProfile = rollout.analysis.serviceProfile ?? {};
  for (const spec of plan.metrics) {
    const metric = analysis.metrics.find(({ name }) => name === spec.name);
    if (metric === undefined || spec.dryRun || spec.kind === 'measured' || !isDetectingHangs(spec)) continue;
    const routedShare = measureRoutedShare(rollout, metric);
    if (routedShare !== null) serviceProfile = { ...serviceProfile, routedShare };
  }
  const warmUp = hasStageFlag(rollout.stage, 'isControl') ? null : findWarmUpForNextRelease(rollout);
  if (warmUp !== null) serviceProfile = { ...serviceProfile, warmUp };
  return Object.keys(serviceProfile).length === 0 ? rollout : updateRollout(rollout, { analysis: { serviceProfile } });
};
