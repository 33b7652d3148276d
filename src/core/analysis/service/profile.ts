// Measures the service's warm-up and routed share during a rollout, for the next release.

import type { LatencySpec } from '../../../base/model/metric-spec.ts';
import { REQUESTS_KEY, sumCountsOverHttpRoutes } from '../../../base/model/readings.ts';
import type { MetricState, Rollout } from '../../../base/model/rollout.ts';
import type { ServiceProfile } from '../../../base/model/service-profile.ts';
import type { Ms } from '../../../base/util/units.ts';
import { isSlowNow } from '../comparison/slowdown.ts';
import { measureRoutedShare } from '../comparison/unanswered.ts';
import { getVersionUnderTest } from '../metric-state.ts';

/** With fewer requests on cold pods, a warm-up could go unnoticed. */
const MIN_COLD_REQUESTS = 30;
/** A measurement is capped here, because it is only used up to a few minutes. */
const MAX_MEASURED_WARM_UP_MS: Ms = 600_000;

/** Returns how long the newest pods have been slow, 0 if they are fast, or null if that is not known yet. */
const measureWarmUpMs = (spec: LatencySpec, { latency, warmUp }: MetricState): Ms | null => {
  if (latency?.cold === undefined || warmUp === undefined) return null;
  if (sumCountsOverHttpRoutes(latency.cold, REQUESTS_KEY) < MIN_COLD_REQUESTS) return null;
  if (!isSlowNow(spec, latency)) return 0;
  return Math.round(Math.min(MAX_MEASURED_WARM_UP_MS, Math.max(0, latency.at - warmUp.since)));
};

/** Updates the rollout's measurements of the service from the state of its metrics. */
export const withMeasuredServiceProfile = (rollout: Rollout): Rollout => {
  const { plan, metrics } = rollout;
  if (getVersionUnderTest(rollout) !== 'canary' || rollout.phase === 'rolling-back') return rollout;
  let profile: ServiceProfile = rollout.profile ?? {};
  for (const spec of plan.metrics) {
    const metric = metrics.find(({ name }) => name === spec.name);
    if (metric === undefined || spec.dryRun) continue;
    // `ignore-first` hides the warm-up, which would then be measured as 0.
    const warmUpMs =
      spec.kind === 'latency' && plan.judgement.ignoreFirstMs === 0 ? measureWarmUpMs(spec, metric) : null;
    if (warmUpMs !== null) profile = { ...profile, warmUpMs: Math.max(profile.warmUpMs ?? 0, warmUpMs) };
    const routedShare = measureRoutedShare(rollout, metric);
    if (routedShare !== null) profile = { ...profile, routedShare };
  }
  return Object.keys(profile).length === 0 ? rollout : { ...rollout, profile };
};
