// Upgrades the JSON of a state ConfigMap, and of the note on a Flagger Canary or Argo Rollout, to the current version.
// Nothing here validates. A value of the wrong shape is passed on, and the caller's schema rejects it.
import type { UnknownRecord } from '../../util/shape.ts';
import { upgradeNoteToVersion4, upgradeRolloutToVersion4 } from './to-version-4.ts';

/** Returns a rollout, a group or a reservation in the current format. An unknown version is returned as it is. */
export const upgradeState = (stored: UnknownRecord): UnknownRecord => {
  let state = stored;
  // Version 3 is version 1 with a header pattern.
  if (state['schemaVersion'] === 1 || state['schemaVersion'] === 3) state = upgradeRolloutToVersion4(state);
  // Version 2 is a group or a reservation. Each member of a group has a version of its own.
  if (state['schemaVersion'] === 2) state = { ...state, schemaVersion: 4 };
  return state;
};

/** Returns a note in the current format. Before version 4, a note had no version. */
export const upgradeReleaseNote = (stored: UnknownRecord): UnknownRecord =>
  stored['schemaVersion'] === undefined ? upgradeNoteToVersion4(stored) : stored;
