// How many canary pods run, and how long a failed canary is kept: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
import { formatDuration } from '../../config/text/durations.ts';
import { MINUTE } from '../course.ts';
import { at, durationAt, type Field, isGiven, itemsOf, keyOf, numberAt, specOf } from '../read/field.ts';
import { becomes, carried, changed, fatesIn, lost, type Row } from '../row.ts';

const SCALED = 'The canary is scaled to match its weight.';

/** null: it follows the weight, or is a share of a replica count that the Rollout does not have. */
const podsOf = (scale: Field): number | null => {
  const share = ((numberAt(scale, 'weight') ?? 0) * (numberAt(specOf(scale.source), 'replicas') ?? 0)) / 100;
  return (numberAt(scale, 'replicas') ?? Math.ceil(share)) || null;
};

/** Argo can change the size in every step. A release has one fixed size or one minimum. */
const sizeRows = (canary: Field): readonly Row[] => {
  const steps = itemsOf(at(canary, 'steps'));
  const scales = steps.map((step) => at(step, 'setCanaryScale')).filter(isGiven);
  const least = at(canary, 'minPodsPerReplicaSet');
  const counts = scales.flatMap((scale) => podsOf(scale) ?? []);
  const before = steps.slice(
    0,
    steps.findIndex((step) => isGiven(at(step, 'setCanaryScale'))),
  );
  const holdsBefore = before.some((step) => ['pause', 'analysis', 'experiment'].some((key) => isGiven(at(step, key))));
  const isFixed = new Set(counts).size === 1 && counts.length === scales.length && !holdsBefore;
  const replicas = isFixed
    ? (counts[0] ?? 0)
    : Math.max(counts.length === 0 ? 0 : Math.min(...counts), numberAt(least) ?? 0);
  const key = isFixed ? 'canary-replicas' : 'min-canary-replicas';
  const config = replicas > 0 ? { [key]: replicas } : {};
  const scaleRow = (scale: Field): Row => {
    if (podsOf(scale) === null) return (isGiven(at(scale, 'matchTrafficWeight')) ? carried : lost)(scale, SCALED);
    return isFixed && isGiven(at(scale, 'replicas'))
      ? becomes(scale, config)
      : changed(scale, `Converted to \`${key}: ${replicas}\`, which applies to every step.`, config);
  };
  return [...scales.map(scaleRow), ...(numberAt(least) === null ? [] : [carried(least, `\`${key}\``, config)])];
};

/** A shorter delay only lets proxies catch up, which `drain` does. */
const SHORTEST_HOLD_MS = 5 * MINUTE;
const LONGEST_HOLD_MS = 24 * 60 * MINUTE;

/** 0 keeps the pods for ever. */
const holdRows = (delay: Field): readonly Row[] => {
  const asked = durationAt(delay);
  if (asked === null) return [];
  if (asked > 0 && asked < SHORTEST_HOLD_MS)
    return [
      changed(delay, 'After a rollback, the canary is removed once it is drained, or after `drain` at the latest.'),
    ];
  const hold = formatDuration(Math.min(LONGEST_HOLD_MS, asked || LONGEST_HOLD_MS));
  const text = `Converted to \`on-failure: hold\`. A failed canary is kept without traffic until the next release, or until a scheduled \`sweep\` after ${hold}. A manual abort deletes it at once.`;
  return [changed(delay, text, { 'on-failure': 'hold', hold })];
};

const previewRows = (count: Field): readonly Row[] => {
  const replicas = numberAt(count);
  if (replicas === null) return [];
  return [
    replicas > 0
      ? becomes(count, { 'canary-replicas': replicas })
      : lost(count, 'At least one pod runs before the switch.'),
  ];
};

export const canaryPodRows = (strategy: Field): readonly Row[] => {
  const hold = holdRows(at(strategy, 'abortScaleDownDelaySeconds'));
  if (keyOf(strategy) === 'blueGreen') return [...previewRows(at(strategy, 'previewReplicaCount')), ...hold];
  if (isGiven(at(strategy, 'trafficRouting'))) return [...sizeRows(strategy), ...hold];
  const unused = 'Argo Rollouts also needs `trafficRouting` for this.';
  return [
    ...itemsOf(at(strategy, 'steps')).flatMap((step) =>
      fatesIn(step, [['setCanaryScale', lost, `${SCALED} ${unused}`]]),
    ),
    ...fatesIn(strategy, [['minPodsPerReplicaSet abortScaleDownDelaySeconds', carried, `Not needed. ${unused}`]]),
  ];
};
