// The step from state versions 1 and 3 to version 4.
import { asRecord, omitKeys, type UnknownRecord } from '../../util/shape.ts';
import { renameKeys } from './rename-keys.ts';
import { RELEASE_NOTE_KEYS, ROLLOUT_KEYS, ROLLOUT_PARTS } from './version-1-keys.ts';

const groupIntoParts = (fields: UnknownRecord): UnknownRecord => {
  const parts = Object.entries(ROLLOUT_PARTS).map(([part, names]) => [
    part,
    Object.fromEntries(Object.entries(fields).filter(([name]) => names.includes(name))),
  ]);
  return { ...omitKeys(fields, new Set(Object.values(ROLLOUT_PARTS).flat())), ...Object.fromEntries(parts) };
};

/** In these stages, commit bbafa646 returned traffic to stable before Helm had updated it. */
const REMOVED_STAGES: readonly unknown[] = ['yield-traffic', 'yield-route', 'yield-autoscaler'];

const withCurrentStageName = (rollout: UnknownRecord): UnknownRecord => {
  const stage = asRecord(rollout['stage']);
  return REMOVED_STAGES.includes(stage['name']) ? { ...rollout, stage: { ...stage, name: 'update-stable' } } : rollout;
};

export const upgradeRolloutToVersion4 = (stored: UnknownRecord): UnknownRecord => ({
  ...withCurrentStageName(groupIntoParts(asRecord(renameKeys(stored, ROLLOUT_KEYS)))),
  schemaVersion: 4,
});

export const upgradeNoteToVersion4 = (stored: UnknownRecord): UnknownRecord => ({
  ...asRecord(renameKeys(stored, RELEASE_NOTE_KEYS)),
  schemaVersion: 4,
});
