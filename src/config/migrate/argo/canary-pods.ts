// Converts the Argo Rollouts settings for the number of canary pods, and for how long a failed canary is kept. Source:
// argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
import { formatDurationInput } from '../../text/durations.ts';
import {
  getFieldKey,
  getSpecField,
  getSubfield,
  isFieldSet,
  listFieldItems,
  readFieldDuration,
  readFieldNumber,
  type SourceField,
} from '../read/field.ts';
import {
  applyFieldMappings,
  buildChangedBehaviourRow,
  buildConvertedFieldRow,
  buildUnsupportedFieldRow,
  type ConversionRow,
  mapFieldToConfig,
} from '../row.ts';
import { ONE_MINUTE_MS } from '../steps.ts';

const SCALED_BY_WEIGHT_NOTE = 'The canary is scaled to match its weight.';

/**
 * Returns the pod count of an Argo `setCanaryScale` step. Returns null if the count follows the traffic weight. Also
 * returns null if the count is a percentage and the Rollout does not set `replicas`.
 */
const computeCanaryScaleReplicas = (scale: SourceField): number | null => {
  const weightedReplicas =
    ((readFieldNumber(scale, 'weight') ?? 0) * (readFieldNumber(getSpecField(scale.source), 'replicas') ?? 0)) / 100;
  return (readFieldNumber(scale, 'replicas') ?? Math.ceil(weightedReplicas)) || null;
};

/** Argo Rollouts can change the canary's size in every step, but this action has only one fixed size or one minimum. */
const convertCanaryScaleSettings = (canary: SourceField): readonly ConversionRow[] => {
  const steps = listFieldItems(getSubfield(canary, 'steps'));
  const scales = steps.map((step) => getSubfield(step, 'setCanaryScale')).filter(isFieldSet);
  const minPods = getSubfield(canary, 'minPodsPerReplicaSet');
  const counts = scales.flatMap((scale) => computeCanaryScaleReplicas(scale) ?? []);
  const earlierSteps = steps.slice(
    0,
    steps.findIndex((step) => isFieldSet(getSubfield(step, 'setCanaryScale'))),
  );
  const hasEarlierHold = earlierSteps.some((step) =>
    ['pause', 'analysis', 'experiment'].some((key) => isFieldSet(getSubfield(step, key))),
  );
  const isFixed = new Set(counts).size === 1 && counts.length === scales.length && !hasEarlierHold;
  const smallestCount = counts.length === 0 ? 0 : Math.min(...counts);
  const replicas = isFixed ? smallestCount : Math.max(smallestCount, readFieldNumber(minPods) ?? 0);
  const key = isFixed ? 'canary-replicas' : 'min-canary-replicas';
  const config = replicas > 0 ? { [key]: replicas } : {};
  const convertScaleStep = (scale: SourceField): ConversionRow => {
    if (computeCanaryScaleReplicas(scale) === null) {
      if (isFieldSet(getSubfield(scale, 'matchTrafficWeight')))
        return buildConvertedFieldRow(scale, SCALED_BY_WEIGHT_NOTE);
      return buildUnsupportedFieldRow(scale, SCALED_BY_WEIGHT_NOTE);
    }
    if (isFixed && isFieldSet(getSubfield(scale, 'replicas'))) return mapFieldToConfig(scale, config);
    return buildChangedBehaviourRow(
      scale,
      `Converted to \`${key}: ${replicas}\`, which applies to every step.`,
      config,
    );
  };
  const rows = scales.map(convertScaleStep);
  if (readFieldNumber(minPods) !== null) rows.push(buildConvertedFieldRow(minPods, `\`${key}\``, config));
  return rows;
};

/**
 * The shortest `abortScaleDownDelaySeconds` that is converted to `on-failure: hold`. A shorter delay only gives proxies
 * time to update, which the `drain` input already does.
 */
const MIN_HOLD_MS = 5 * ONE_MINUTE_MS;
const MAX_HOLD_MS = 24 * 60 * ONE_MINUTE_MS;

/**
 * Converts `abortScaleDownDelaySeconds` to the time for which a failed canary is kept. In Argo Rollouts, 0 keeps the
 * canary pods forever, so it becomes the longest `hold`.
 */
const convertAbortScaleDownDelay = (delay: SourceField): readonly ConversionRow[] => {
  const delayMs = readFieldDuration(delay);
  if (delayMs === null) return [];
  if (delayMs > 0 && delayMs < MIN_HOLD_MS)
    return [
      buildChangedBehaviourRow(
        delay,
        'After a rollback, the canary is removed once it is drained, or after `drain` at the latest.',
      ),
    ];
  const hold = formatDurationInput(Math.min(MAX_HOLD_MS, delayMs || MAX_HOLD_MS));
  const text = `Converted to \`on-failure: hold\`. A failed canary is kept without traffic until the next release, or until a scheduled \`sweep\` after ${hold}. A manual abort deletes it at once.`;
  return [buildChangedBehaviourRow(delay, text, { 'on-failure': 'hold', hold })];
};

const convertPreviewReplicaCount = (count: SourceField): readonly ConversionRow[] => {
  const replicas = readFieldNumber(count);
  if (replicas === null) return [];
  if (replicas <= 0) return [buildUnsupportedFieldRow(count, 'At least one pod runs before the switch.')];
  return [mapFieldToConfig(count, { 'canary-replicas': replicas })];
};

export const convertArgoCanaryPodSettings = (strategy: SourceField): readonly ConversionRow[] => {
  const holdRows = convertAbortScaleDownDelay(getSubfield(strategy, 'abortScaleDownDelaySeconds'));
  if (getFieldKey(strategy) === 'blueGreen')
    return [...convertPreviewReplicaCount(getSubfield(strategy, 'previewReplicaCount')), ...holdRows];
  if (isFieldSet(getSubfield(strategy, 'trafficRouting')))
    return [...convertCanaryScaleSettings(strategy), ...holdRows];
  const unusedNote = 'Argo Rollouts also needs `trafficRouting` for this.';
  return [
    ...listFieldItems(getSubfield(strategy, 'steps')).flatMap((step) =>
      applyFieldMappings(step, [
        ['setCanaryScale', buildUnsupportedFieldRow, `${SCALED_BY_WEIGHT_NOTE} ${unusedNote}`],
      ]),
    ),
    ...applyFieldMappings(strategy, [
      ['minPodsPerReplicaSet abortScaleDownDelaySeconds', buildConvertedFieldRow, `Not needed. ${unusedNote}`],
    ]),
  ];
};
