// Autoscalers size each version for its own share of the traffic. Before a version gets all traffic, it needs enough
// pods for the whole load. The `minReplicas` of stable's HorizontalPodAutoscaler is therefore raised to that size, and
// the canary is scaled to it before it gets all traffic.

import { formatObjectRef } from '../../../base/kube/refs.ts';
import { getNewVersionReplicas, type Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { WriteOutcome } from '../../../base/model/rollout-events.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { MIN_REPLICAS_PATH, type PinnedAutoscaler, type Target } from '../../../base/model/target.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { formatPodCount } from '../../../base/util/format.ts';
import { asArray, asCount, asRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';

/** Returns the spec of the canary's copy of the HorizontalPodAutoscaler, or null if the canary has none. */
const findCanaryAutoscalerSpec = ({ copiedResources }: Target): UnknownRecord | null => {
  const copy = copiedResources.find(({ ref }) => ref.kind === 'HorizontalPodAutoscaler');
  return copy === undefined ? null : asRecord(asRecord(copy.manifest)['spec']);
};

/**
 * False if the HorizontalPodAutoscaler uses `Object` or `External` metrics. With these, stable's and the canary's
 * autoscalers each scale for the total load, so the two pod counts must not be added up.
 */
const usesOnlyPerPodMetrics = (spec: UnknownRecord): boolean =>
  asArray(spec['metrics']).every((metric) => !['Object', 'External'].includes(String(asRecord(metric)['type'])));

const findPinnedMinReplicas = ({ autoscaler }: Target): PinnedAutoscaler['pinnedFields'][number] | undefined =>
  autoscaler?.pinnedFields.find(({ path }) => path === MIN_REPLICAS_PATH);

/** Returns the most pods that serving all traffic has needed during this rollout. */
export const getReplicasForFullLoad = ({ target, stableReplicas }: Plan): number =>
  Math.max(stableReplicas, asCount(findPinnedMinReplicas(target)?.pinnedValue) ?? 0);

/**
 * Estimates from the last poll how many pods are needed to serve all traffic. Stable's pod count is used only once its
 * autoscaler has added pods. Until then, the count reflects the `minReplicas` that the rollout set, and not the load.
 */
const estimateReplicasForCurrentLoad = (rollout: Rollout, spec: UnknownRecord): number => {
  const { plan, observation, traffic, promotion } = rollout;
  const stable = observation?.stable?.replicas ?? 0;
  const canary = observation?.canary?.replicas ?? 0;
  const weight = traffic.desired.canary;
  // The pods that come with the release say nothing about the load. Stable gets them with its update.
  const released = plan.releasedReplicas ?? 0;
  const minimum = Math.max(plan.target.hpa?.minimum ?? 0, promotion.committedAt === null ? 0 : released);
  const hasGrown = stable > Math.max(getReplicasForFullLoad(plan), minimum);
  if (hasGrown && weight < ALL_TRAFFIC && usesOnlyPerPodMetrics(spec))
    return stable + Math.min(canary, Math.ceil((stable * weight) / (ALL_TRAFFIC - weight)));
  return canary > released ? canary : 0;
};

const canRaiseMinReplicas = ({ phase, stage }: Rollout): boolean =>
  (phase === 'progressing' || phase === 'promoting') &&
  !hasStageFlag(stage, 'isCleanup') &&
  !hasStageFlag(stage, 'isHelmHandover');

const pinAutoscalerMinimum = (target: Target, replicas: number): PinnedAutoscaler | null => {
  const field = findPinnedMinReplicas(target);
  if (target.autoscaler !== null && field !== undefined) {
    const earlierValues = [...(field.earlierValues ?? []), Number(field.pinnedValue)];
    return { ref: target.autoscaler.ref, pinnedFields: [{ ...field, pinnedValue: replicas, earlierValues }] };
  }
  if (target.hpa === undefined || (target.hpa.minimum ?? 1) >= replicas) return null;
  return {
    ref: target.hpa.ref,
    pinnedFields: [{ path: MIN_REPLICAS_PATH, originalValue: target.hpa.minimum, pinnedValue: replicas }],
  };
};

/**
 * Raises the planned `minReplicas` of stable's autoscaler if the load has grown. It is never lowered, because a
 * rollback has no time to scale up.
 */
export const withMinReplicasForLoad = (rollout: Rollout, now: Ms): Rollout => {
  const { plan } = rollout;
  const spec = findCanaryAutoscalerSpec(plan.target);
  if (spec === null || !canRaiseMinReplicas(rollout)) return rollout;
  const neededReplicas = Math.min(estimateReplicasForCurrentLoad(rollout, spec), asCount(spec['maxReplicas']) ?? 0);
  if (neededReplicas <= getReplicasForFullLoad(plan)) return rollout;
  const autoscaler = pinAutoscalerMinimum(plan.target, neededReplicas);
  if (autoscaler === null) return rollout;
  const target = { ...plan.target, autoscaler };
  return updateRollout(rollout, {
    plan: { ...plan, target },
    effects: { autoscalerResizeAt: now, revision: rollout.effects.revision + 1 },
  });
};

/**
 * Returns when to write the raised `minReplicas`. That happens only after the state is saved, so that any run can
 * restore the original value.
 */
export const getAutoscalerResizeDueTime = (rollout: Rollout): Ms =>
  rollout.effects.autoscalerResizeAt !== undefined &&
  canRaiseMinReplicas(rollout) &&
  rollout.effects.savedRevision >= rollout.effects.revision
    ? rollout.effects.autoscalerResizeAt
    : Number.POSITIVE_INFINITY;

const RESIZE_RETRY_MS: Ms = 5_000;

/**
 * Records the result of raising `minReplicas` of stable's autoscaler. A permanent failure is only a warning, because
 * the release is no less safe than before the attempt.
 */
export const recordAutoscalerResize = (rollout: Rollout, replicas: number, outcome: WriteOutcome, now: Ms): Rollout => {
  if (replicas < getReplicasForFullLoad(rollout.plan)) return rollout;
  const { autoscalerResizeAt: _due, ...effects } = rollout.effects;
  const updatedRollout = { ...rollout, effects };
  if (outcome.kind === 'done') return updatedRollout;
  if (outcome.kind === 'failed' || !outcome.final)
    return updateRollout(rollout, { effects: { autoscalerResizeAt: now + RESIZE_RETRY_MS } });
  const ref = rollout.plan.target.autoscaler?.ref;
  const warning = `The load needs ${formatPodCount(replicas)}, but minReplicas of ${ref === undefined ? 'the autoscaler' : formatObjectRef(ref)} could not be raised: ${outcome.reason}`;
  return withWarnings(updatedRollout, warning);
};

/**
 * How long to wait for the autoscaler to scale stable up. Its controller syncs every 15 s (kube-controller-manager,
 * `--horizontal-pod-autoscaler-sync-period`).
 */
const MAX_AUTOSCALER_WAIT_MS: Ms = 60_000;

/**
 * Describes the wait for the autoscaler to scale stable up for the whole load. Returns null once stable has enough
 * pods, or once the wait has timed out.
 */
export const describeStableAutoscalerWait = (rollout: Rollout, now: Ms): string | null => {
  const { plan, observation, stage, promotion } = rollout;
  const replicas = observation?.stable?.replicas ?? 0;
  const neededReplicas = Math.max(getReplicasForFullLoad(plan), promotion.isUndoing ? 0 : getNewVersionReplicas(plan));
  const isWithinTimeout = now - stage.since < Math.min(MAX_AUTOSCALER_WAIT_MS, plan.timings.readyTimeoutMs / 2);
  const isRaised = neededReplicas > plan.stableReplicas;
  return isRaised && replicas < neededReplicas && isWithinTimeout
    ? `the autoscaler to scale stable to ${formatPodCount(neededReplicas)}`
    : null;
};
