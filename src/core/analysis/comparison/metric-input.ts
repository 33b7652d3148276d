// Collects everything that the verdict of a counter metric depends on.

import { REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { addRouteCounts, getRouteCount, listCountedRoutes, type RouteCounts } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { isLowTrafficStep } from '../counting/low-traffic.ts';
import { assessSymptom } from '../recheck/doubt.ts';
import { countUnsuccessfulResponses } from '../recheck/symptom.ts';
import { withLearnedDispersion } from '../service/dispersion-learning.ts';
import { assessNewPods } from '../warm-up/new-pods.ts';
import { findClientErrorEvidence } from './client-errors.ts';
import { scoreHigherRate } from './poisson.ts';
import { findRouteErrorEvidence } from './route-errors.ts';
import type { SignalEvidence } from './signal-evidence.ts';
import { MIN_SHARE_OF_BROKEN_ROUTE } from './slowdown.ts';
import { findUnansweredEvidence } from './unanswered.ts';
import { type EvidenceSpec, getMetricCalibration, type MetricInput } from './verdict.ts';

/** Returns the burst size of a metric's failures, as it is known at this point of the rollout. */
export const getCurrentDispersion = ({ plan }: Rollout, { name, streams: [stream] }: MetricState): number => {
  const calibration = getMetricCalibration(plan.analysis, name);
  return stream === undefined ? calibration.dispersion : withLearnedDispersion(calibration, stream).dispersion;
};

const listSignalEvidence = (rollout: Rollout, spec: EvidenceSpec, metric: MetricState): readonly SignalEvidence[] => {
  if (spec.kind !== 'counted' || metric.versionUnderTest !== 'canary') return [];
  const { total } = metric;
  const dispersion = getCurrentDispersion(rollout, metric);
  const byRoute = isPresetCheckEnabled(spec.signals, 'per-route');
  const isBelowFloor = spec.floor !== null && total.canary.failures <= spec.floor * total.canary.requests;
  const evidence: (SignalEvidence | null)[] = [];
  if (byRoute && !isBelowFloor) evidence.push(findRouteErrorEvidence(metric, dispersion));
  if (isPresetCheckEnabled(spec.signals, 'client-errors'))
    evidence.push(findClientErrorEvidence(metric, { dispersion, byRoute }));
  if (isPresetCheckEnabled(spec.signals, 'unanswered')) evidence.push(findUnansweredEvidence(rollout, metric));
  return evidence.filter((signal) => signal !== null);
};

/** The log-likelihood ratio at which a route counts as failing less often on the canary. */
const MIN_LOG_ODDS_OF_REPAIR = Math.log(20);

/**
 * Returns, for each route that the canary repairs, the share of its requests that only stable fails. A failure is often
 * faster than the real work, so the latency comparison must allow for those requests.
 */
export const measureRepairedShares = ({ analysis }: Rollout): ReadonlyMap<string, number> => {
  const responses = analysis.metrics.find((metric) => metric.responsesByStep !== undefined)?.responsesByStep ?? [];
  const canary = addRouteCounts(responses.map((step) => step.canary));
  const stable = addRouteCounts(responses.map((step) => step.stable));
  const shares = new Map<string, number>();
  for (const route of listCountedRoutes(canary)) {
    const toRate = (counts: RouteCounts) => ({
      events: countUnsuccessfulResponses(counts, route),
      exposure: getRouteCount(counts, REQUESTS_KEY, route),
    });
    const [canaryRate, stableRate] = [toRate(canary), toRate(stable)];
    const share = stableRate.events / stableRate.exposure - canaryRate.events / canaryRate.exposure;
    // A few requests show that a route takes longer than failing did, so its repair must not need more of them.
    const wasBroken = share >= MIN_SHARE_OF_BROKEN_ROUTE;
    if (wasBroken || scoreHigherRate(stableRate, canaryRate, 1.5) >= MIN_LOG_ODDS_OF_REPAIR) shares.set(route, share);
  }
  return shares;
};

export const buildMetricInput = (rollout: Rollout, spec: EvidenceSpec, state: MetricState): MetricInput => {
  const repairedShares = spec.kind === 'latency' ? measureRepairedShares(rollout) : new Map();
  return {
    spec,
    state,
    hasLowTraffic: isLowTrafficStep(rollout, state),
    signalEvidence: listSignalEvidence(rollout, spec, state),
    repairedShares,
    ...(spec.kind === 'latency' && { newPods: assessNewPods(rollout, spec, state, repairedShares.size > 0) }),
    assessSymptom: (symptom) => assessSymptom(rollout, state, symptom),
  };
};
