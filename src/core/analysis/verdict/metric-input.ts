// Collects everything that the verdict of a counter metric depends on.

import type { MetricState } from '../../../base/model/metric.ts';
import { isFromPreset, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { isLowTrafficStep } from '../counting/low-traffic.ts';
import { assessSymptom } from '../experiments/doubt.ts';
import type { MetricInput } from '../questions/scored-metric.ts';
import type { SignalEvidence } from '../questions/signal-evidence.ts';
import { findClientErrorEvidence } from '../questions/success/client-errors.ts';
import { findRouteErrorEvidence } from '../questions/success/route-errors.ts';
import { getCurrentDispersion } from '../service/dispersion-learning.ts';
import { measureRepairedShares } from '../windows/repairs.ts';
import { getKnownWarmUp } from '../windows/warm-up.ts';
import { assessNewPods } from './new-pods.ts';

/** Lists the evidence of a preset's further tests. No route is tested while the team's `floor` accepts the errors. */
const listSignalEvidence = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): readonly SignalEvidence[] => {
  if (spec.kind !== 'counted' || !isFromPreset(spec) || metric.versionUnderTest !== 'canary') return [];
  const { total } = metric;
  const dispersion = getCurrentDispersion(rollout, metric);
  const byRoute = isPresetCheckEnabled(spec.signals, 'per-route');
  const isBelowFloor = spec.floor !== null && total.canary.failures <= spec.floor * total.canary.requests;
  const evidence: (SignalEvidence | null)[] = [];
  if (byRoute && !isBelowFloor) evidence.push(findRouteErrorEvidence(metric, dispersion));
  if (isPresetCheckEnabled(spec.signals, 'client-errors'))
    evidence.push(findClientErrorEvidence(metric, { dispersion, byRoute }));
  return evidence.filter((signal) => signal !== null);
};

/** A router's series name the router's own pods, which a report must not take for the canary's. */
const selectFailuresOfCanaryPods = ({ plan }: Rollout, { failuresByPod }: MetricState): MetricState['failuresByPod'] =>
  Object.fromEntries(
    Object.entries(failuresByPod).filter(([pod]) => pod.startsWith(`${plan.target.canaryDeployment}-`)),
  );

export const buildMetricInput = (rollout: Rollout, spec: PlannedCounter, state: MetricState): MetricInput => {
  // A route is repaired if only stable fails its requests. A failure is often faster, so latency must allow for that.
  const repairedShares = spec.kind === 'latency' ? measureRepairedShares(rollout) : new Map();
  return {
    spec,
    state: { ...state, failuresByPod: selectFailuresOfCanaryPods(rollout, state) },
    hasLowTraffic: isLowTrafficStep(rollout, state),
    signalEvidence: listSignalEvidence(rollout, spec, state),
    repairedShares,
    warmUp: getKnownWarmUp(rollout),
    ...(spec.kind === 'latency' && { newPods: assessNewPods(rollout, spec, state, repairedShares.size > 0) }),
    assessSymptom: (symptom) => assessSymptom(rollout, state, symptom),
  };
};
