// Measures the service's warm-up and routed share during a rollout, for the next release.

import { REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { LatencySpec } from '../../../base/model/metric-spec.ts';
import { sumOverRoutes } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { ServiceProfile } from '../../../base/model/service-profile.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { isSlowNow } from '../comparison/slowdown.ts';
import { measureRoutedShare } from '../comparison/unanswered.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';

/** With fewer requests on cold pods, a warm-up could go unnoticed. */
const MIN_COLD_REQUESTS = 30;
/** A measurement is capped here, because it is only used up to a few minutes. */
const MAX_MEASURED_WARM_UP_MS: Ms = 600_000;

/** Returns how long the newest pods have been slow, 0 if they are fast, or null if that is not known yet. */
const measureWarmUpMs = (spec: LatencySpec, { latencyProfiles, warmUp }: MetricState): Ms | null => {
  if (latencyProfiles?.duringShortWarmUp === undefined || warmUp === undefined) return null;
  if (sumOverRoutes(latencyProfiles.duringShortWarmUp, REQUESTS_KEY) < MIN_COLD_REQUESTS) return null;
  if (!isSlowNow(spec, latencyProfiles)) return 0;
  return Math.round(Math.min(MAX_MEASURED_WARM_UP_MS, Math.max(0, latencyProfiles.updatedAt - warmUp.since)));
};

/** Updates the rollout's measurements of the service from the state of its metrics. */
export const withMeasuredServiceProfile = (rollout: Rollout): Rollout => {
  const { plan, analysis } = rollout;
  if (getVersionUnderTest(rollout) !== 'canary' || rollout.phase === 'rolling-back') return rollout;
  let serviceProfile: ServiceProfile = rollout.analysis.serviceProfile ?? {};
  for (const spec of plan.metrics) {
    const metric = analysis.metrics.find(({ name }) => name === spec.name);
    if (metric === undefined || spec.dryRun) continue;
    // `ignore-first` hides the warm-up, which would then be measured as 0.
    const warmUpMs =
      spec.kind === 'latency' && plan.analysis.ignoreFirstMs === 0 ? measureWarmUpMs(spec, metric) : null;
    if (warmUpMs !== null)
      serviceProfile = { ...serviceProfile, warmUpMs: Math.max(serviceProfile.warmUpMs ?? 0, warmUpMs) };
    const routedShare = measureRoutedShare(rollout, metric);
    if (routedShare !== null) serviceProfile = { ...serviceProfile, routedShare };
  }
  return Object.keys(serviceProfile).length === 0 ? rollout : updateRollout(rollout, { analysis: { serviceProfile } });
};
