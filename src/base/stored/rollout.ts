// Reads a rollout from the JSON in its ConfigMap. That JSON is the model itself, with a `schemaVersion`.
import { type Rollout, rolloutSchema } from '../model/rollout.ts';
import type { UnknownRecord } from '../util/shape.ts';
import { ok, problem, type Result } from '../util/units.ts';
import { upgradeState } from './upgrade/state.ts';

/** The `schemaVersion` of a rollout, a group, a reservation, and the note on a Flagger Canary or Argo Rollout. */
export const STATE_VERSION = 4;

const MAX_LISTED_ISSUES = 3;

/** Upgrades and validates a stored rollout. The problem is a clause about the state. */
export const parseStoredRollout = (stored: UnknownRecord): Result<Rollout, string> => {
  const state = upgradeState(stored);
  const version = state['schemaVersion'];
  if (typeof version === 'number' && version > STATE_VERSION)
    return problem(`it was written by a newer version of this action (state version ${version})`);
  if (version !== STATE_VERSION) return problem('the state is invalid (schemaVersion: unknown)');
  try {
    const { data, error } = rolloutSchema.safeParse(state);
    if (error === undefined) return ok(data);
    const issues = error.issues.slice(0, MAX_LISTED_ISSUES).map(({ path, message }) => `${path.join('.')}: ${message}`);
    return problem(`the state is invalid (${issues.join('; ')})`);
  } catch (error) {
    if (error instanceof RangeError) return problem('the state is nested too deeply');
    throw error;
  }
};
