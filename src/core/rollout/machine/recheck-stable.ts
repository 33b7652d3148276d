// A halt needs a person, so a doubtful finding against the updated stable is rechecked first. The canary is still
// running, and serves as the control.

import { withMetricTitle } from '../../../base/model/metric-label.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isStableUpdatedInPlace } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { findFailuresAtStart } from '../../analysis/control.ts';
import { withoutEvidence } from '../../analysis/samples.ts';
import { enterStageByName } from './stage.ts';
import { dropCancellableEffects } from './transitions.ts';

/**
 * Repeats the return of traffic once, if the finding came with the first requests of stable's new pods, or after stable
 * had passed with less traffic. Returns null for any other failure.
 */
export const recheckUpdatedStable = (rollout: Rollout, reason: Reason, now: Ms): Rollout | null => {
  const { plan, stage, traffic, promotion, observation, analysis } = rollout;
  const spec = plan.metrics.find(({ name }) => name === reason.metric);
  const metric = analysis.metrics.find(({ name }) => name === reason.metric);
  if (!hasStageFlag(stage, 'isTrafficReturn') || promotion.hasRecheckedStable) return null;
  if (spec === undefined || spec.kind === 'measured' || metric === undefined) return null;
  const canCanaryServe =
    plan.capabilities.supportsAllTraffic &&
    plan.capabilities.weightGranularity < ALL_TRAFFIC &&
    (observation?.canary?.ready ?? 0) > 0;
  const hasPassedFirstWeight = !hasStageFlag(stage, 'isFirstTrafficReturn');
  const isDoubtful = hasPassedFirstWeight || (spec.kind === 'counted' && findFailuresAtStart(metric) !== null);
  if (!canCanaryServe || !isDoubtful) return null;

  const canaryWeight = isStableUpdatedInPlace(plan) ? (rollout.record.steps.at(-1)?.weight ?? 0) : ALL_TRAFFIC;
  const restarted = updateRollout(dropCancellableEffects(rollout), {
    traffic: { desired: { ...traffic.desired, canary: canaryWeight } },
    promotion: { hasRecheckedStable: true },
    analysis: { metrics: analysis.metrics.map((each) => ({ ...withoutEvidence(each), podAges: each.podAges })) },
  });
  const warning = `The updated stable is compared with the canary again, because an incident or its new pods may have caused this finding. ${withMetricTitle(plan.metrics, metric.name, metric.verdict.explanation)}`;
  // Requests that queued up at the higher weight would fail in the second comparison too. With `promote-at: last-step`,
  // the canary has too few pods to take all traffic meanwhile.
  const nextStage = hasPassedFirstWeight && !isStableUpdatedInPlace(plan) ? 'drain-stable' : 'return-some';
  return canaryWeight === 0 ? null : enterStageByName(withWarnings(restarted, warning), nextStage, now);
};
