// Converts the Argo Rollouts settings for the number of canary pods, and for how long a failed canary is kept. Source:
// argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
import { formatDuration } from '../../config/text/durations.ts';
import { MINUTE } from '../course.ts';
import { at, durationAt, type Field, isGiven, itemsOf, keyOf, numberAt, specOf } from '../read/field.ts';
import { becomes, carried, changed, fatesIn, lost, type Row } from '../row.ts';

const SCALED_BY_WEIGHT_NOTE = 'The canary is scaled to match its weight.';

/**
 * Returns the pod count of a `setCanaryScale` step. Returns null if the count follows the traffic weight, or is a
 * percentage of a `replicas` that the Rollout does not set.
 */
const computeCanaryScaleReplicas = (scale: Field): number | null => {
  const weightedReplicas = ((numberAt(scale, 'weight') ?? 0) * (numberAt(specOf(scale.source), 'replicas') ?? 0)) / 100;
  return (numberAt(scale, 'replicas') ?? Math.ceil(weightedReplicas)) || null;
};

/** Argo Rollouts can change the canary's size in every step, but this action has only one fixed size or one minimum. */
const convertCanaryScaleSettings = (canary: Field): readonly Row[] => {
  const steps = itemsOf(at(canary, 'steps'));
  const scales = steps.map((step) => at(step, 'setCanaryScale')).filter(isGiven);
  const minPods = at(canary, 'minPodsPerReplicaSet');
  const counts = scales.flatMap((scale) => computeCanaryScaleReplicas(scale) ?? []);
  const earlierSteps = steps.slice(
    0,
    steps.findIndex((step) => isGiven(at(step, 'setCanaryScale'))),
  );
  const hasEarlierHold = earlierSteps.some((step) =>
    ['pause', 'analysis', 'experiment'].some((key) => isGiven(at(step, key))),
  );
  const isFixed = new Set(counts).size === 1 && counts.length === scales.length && !hasEarlierHold;
  const replicas = isFixed
    ? (counts[0] ?? 0)
    : Math.max(counts.length === 0 ? 0 : Math.min(...counts), numberAt(minPods) ?? 0);
  const key = isFixed ? 'canary-replicas' : 'min-canary-replicas';
  const config = replicas > 0 ? { [key]: replicas } : {};
  const convertScaleStep = (scale: Field): Row => {
    if (computeCanaryScaleReplicas(scale) === null)
      return (isGiven(at(scale, 'matchTrafficWeight')) ? carried : lost)(scale, SCALED_BY_WEIGHT_NOTE);
    return isFixed && isGiven(at(scale, 'replicas'))
      ? becomes(scale, config)
      : changed(scale, `Converted to \`${key}: ${replicas}\`, which applies to every step.`, config);
  };
  return [
    ...scales.map(convertScaleStep),
    ...(numberAt(minPods) === null ? [] : [carried(minPods, `\`${key}\``, config)]),
  ];
};

/** A shorter `abortScaleDownDelaySeconds` only gives proxies time to update, which `drain` already does. */
const MIN_HOLD_MS = 5 * MINUTE;
const MAX_HOLD_MS = 24 * 60 * MINUTE;

/** In Argo Rollouts, a delay of 0 keeps the canary pods forever. It is converted to the maximum hold. */
const convertAbortScaleDownDelay = (delay: Field): readonly Row[] => {
  const delayMs = durationAt(delay);
  if (delayMs === null) return [];
  if (delayMs > 0 && delayMs < MIN_HOLD_MS)
    return [
      changed(delay, 'After a rollback, the canary is removed once it is drained, or after `drain` at the latest.'),
    ];
  const hold = formatDuration(Math.min(MAX_HOLD_MS, delayMs || MAX_HOLD_MS));
  const text = `Converted to \`on-failure: hold\`. A failed canary is kept without traffic until the next release, or until a scheduled \`sweep\` after ${hold}. A manual abort deletes it at once.`;
  return [changed(delay, text, { 'on-failure': 'hold', hold })];
};

const convertPreviewReplicaCount = (count: Field): readonly Row[] => {
  const replicas = numberAt(count);
  if (replicas === null) return [];
  return [
    replicas > 0
      ? becomes(count, { 'canary-replicas': replicas })
      : lost(count, 'At least one pod runs before the switch.'),
  ];
};

export const canaryPodRows = (strategy: Field): readonly Row[] => {
  const holdRows = convertAbortScaleDownDelay(at(strategy, 'abortScaleDownDelaySeconds'));
  if (keyOf(strategy) === 'blueGreen')
    return [...convertPreviewReplicaCount(at(strategy, 'previewReplicaCount')), ...holdRows];
  if (isGiven(at(strategy, 'trafficRouting'))) return [...convertCanaryScaleSettings(strategy), ...holdRows];
  const unusedNote = 'Argo Rollouts also needs `trafficRouting` for this.';
  return [
    ...itemsOf(at(strategy, 'steps')).flatMap((step) =>
      fatesIn(step, [['setCanaryScale', lost, `${SCALED_BY_WEIGHT_NOTE} ${unusedNote}`]]),
    ),
    ...fatesIn(strategy, [['minPodsPerReplicaSet abortScaleDownDelaySeconds', carried, `Not needed. ${unusedNote}`]]),
  ];
};
