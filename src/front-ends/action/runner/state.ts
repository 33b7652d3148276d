import { getState, saveState } from '@actions/core';
import { getJsonField, getJsonString } from '../../../adapters/github/json.ts';
import { definePostStepFile, type PostStepFile } from '../../../adapters/github/step-files.ts';
import type { JournalEntry } from '../../../base/model/journal.ts';
import type { JobResult } from '../../../base/model/outcome.ts';
import type { SavedRun } from '../../../base/ports/host.ts';
import { parseJson } from '../../../base/util/shape.ts';

const ACTION_STATE_KEY = 'rollout';

/** The post step reports this result if the main step is killed after it has deleted the rollout's state. */
interface EndedRollout {
  readonly result: JobResult;
  readonly journal: readonly JournalEntry[];
}

export const endedRolloutFile: PostStepFile<EndedRollout> = definePostStepFile('result');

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
