import { getState, saveState } from '@actions/core';
import { field, textAt } from '../../github/json.ts';
import type { SavedRun } from '../../ports/host.ts';
import { parseJson } from '../../util/shape.ts';

const ACTION_STATE_KEY = 'rollout';

export const saveRun = (state: SavedRun): void => saveState(ACTION_STATE_KEY, JSON.stringify(state));

/**
 * Reads the state that the main step saved for the post step. Returns null if the main step never reached the point of
 * taking the lock.
 */
export const loadRun = (): SavedRun | null => {
  const text = getState(ACTION_STATE_KEY);
  if (text === '') return null;
  const json: unknown = parseJson(text);
  const namespace = textAt(json, 'target', 'namespace');
  const deployment = textAt(json, 'target', 'deployment');
  const rolloutId = textAt(json, 'rolloutId');
  const holder = textAt(json, 'holder');
  if (namespace === null || deployment === null || rolloutId === null || holder === null) return null;
  return { target: { namespace, deployment }, rolloutId, holder, finished: field(json, 'finished') === true };
};
