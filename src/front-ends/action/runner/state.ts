import { getState, saveState } from '@actions/core';
import { getJsonField, getJsonString } from '../../../adapters/github/json.ts';
import type { SavedRun } from '../../../base/ports/host.ts';
import { parseJson } from '../../../base/util/shape.ts';

const ACTION_STATE_KEY = 'rollout';

export const saveRunForPostStep = (state: SavedRun): void => saveState(ACTION_STATE_KEY, JSON.stringify(state));

/**
 * Reads the state that the main step saved for the post step. Returns null if the main step never reached the point of
 * taking the lock.
 */
export const loadSavedRun = (): SavedRun | null => {
  const text = getState(ACTION_STATE_KEY);
  if (text === '') return null;
  const json: unknown = parseJson(text);
  const namespace = getJsonString(json, 'target', 'namespace');
  const deployment = getJsonString(json, 'target', 'deployment');
  const rolloutId = getJsonString(json, 'rolloutId');
  const holder = getJsonString(json, 'holder');
  if (namespace === null || deployment === null || rolloutId === null || holder === null) return null;
  return { target: { namespace, deployment }, rolloutId, holder, finished: getJsonField(json, 'finished') === true };
};
