// The last-release annotation on stable records which workflow run released it. It is the only state that outlives a
// rollout.

import type { RunAttempt } from '../../rollout/model/run-order.ts';
import { countOf, type Fields, fieldsOf, jsonFields, listOf, textOf } from '../../util/shape.ts';
import { MARK_PREFIX } from './fencing-tokens.ts';
import type { KubeObject } from './objects.ts';

export const LAST_RELEASE = `${MARK_PREFIX}last-release`;

export interface LastRelease extends RunAttempt {
  /** True if the last release was made by `command: rollback`. */
  readonly isRollback?: true;
  /** The ReplicaSets of a later promotion that was undone. `command: rollback` never returns to these ReplicaSets. */
  readonly abandoned?: readonly string[];
}

const parseRunAttempt = ({ order, attempt, step }: Fields): RunAttempt => {
  const { workflow, number, trigger } = fieldsOf(order);
  if (typeof workflow !== 'string' || typeof trigger !== 'string' || !Number.isSafeInteger(number)) return {};
  return {
    order: { workflow, number: Number(number), trigger },
    attempt: countOf(attempt) ?? 1,
    step: textOf(step) ?? '',
  };
};

/** Anyone with write access can change the last-release annotation, so an invalid value is treated as absent. */
export const lastReleaseOf = (object: KubeObject | null): LastRelease => {
  const fields = jsonFields(object?.metadata.annotations?.[LAST_RELEASE] ?? '');
  const abandoned = listOf(fields['abandoned']).filter((name) => typeof name === 'string');
  return {
    ...parseRunAttempt(fields),
    ...(fields['isRollback'] === true && { isRollback: true }),
    ...(abandoned.length > 0 && { abandoned }),
  };
};
