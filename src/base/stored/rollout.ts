// Converts a rollout to and from the JSON in its ConfigMap.
import { type Rollout, rolloutSchema } from '../model/rollout.ts';
import { asRecord, type UnknownRecord } from '../util/shape.ts';
import type { Result } from '../util/units.ts';
import { withCurrentStageName } from './earlier-versions.ts';
import { ROLLOUT_KEYS } from './keys.ts';
import { toModelFields, toStoredKeys, toStoredPath } from './translate-keys.ts';

/**
 * The `schemaVersion` of a release of several Deployments. An earlier version of the action refuses it, instead of
 * ending one member and deleting the state of the others.
 */
export const GROUP_STATE_VERSION = 2;

/**
 * The `schemaVersion` of a rollout with a header pattern, so that an earlier version of the action refuses it. That
 * version would drop the pattern, and then not recognise its rule in a Contour HTTPProxy.
 */
const HEADER_PATTERN_STATE_VERSION = 3;

/** The fields of these parts are stored side by side, at the top level. */
const FLAT_PARTS = ['analysis', 'checks', 'control', 'promotion', 'record', 'effects'] as const;

export const toStoredRollout = (rollout: Rollout): UnknownRecord => {
  const { analysis, checks, control, promotion, record, effects, ...rest } = rollout;
  const fields = { ...rest, ...analysis, ...checks, ...control, ...promotion, ...record, ...effects };
  const hasHeaderPattern = rollout.plan.target.preview?.headerRouting.pattern !== undefined;
  const schemaVersion = hasHeaderPattern ? HEADER_PATTERN_STATE_VERSION : 1;
  return { schemaVersion, ...asRecord(toStoredKeys(fields, ROLLOUT_KEYS)) };
};

/** Returns the keys under which a field of a rollout is stored. */
export const toStoredRolloutPath = (path: readonly PropertyKey[]): readonly string[] =>
  toStoredPath(FLAT_PARTS.some((part) => part === path[0]) ? path.slice(1) : path, ROLLOUT_KEYS);

/** Validates a stored rollout of any released version. The problem is a clause about the state. */
export const parseStoredRollout = (stored: UnknownRecord): Result<Rollout, string> => {
  const version = stored['schemaVersion'];
  const isKnownVersion = version === 1 || version === HEADER_PATTERN_STATE_VERSION;
  if (!isKnownVersion && typeof version === 'number' && version > 1)
    return { ok: false, problem: `it was written by a newer version of this action (state version ${version})` };
  const fields = asRecord(toModelFields(withCurrentStageName(stored), ROLLOUT_KEYS));
  // Each part's schema picks its own fields.
  const parts = Object.fromEntries(FLAT_PARTS.map((part) => [part, fields]));
  try {
    const { data, error } = rolloutSchema.safeParse({ ...fields, ...parts });
    if (isKnownVersion && data !== undefined) return { ok: true, value: data };
    const issues = isKnownVersion ? [] : ['schemaVersion: Invalid input: expected 1'];
    for (const { path, message } of error?.issues ?? [])
      issues.push(`${toStoredRolloutPath(path).join('.')}: ${message}`);
    return { ok: false, problem: `the state is invalid (${issues.slice(0, 3).join('; ')})` };
  } catch (error) {
    if (error instanceof RangeError) return { ok: false, problem: 'the state is nested too deeply' };
    throw error;
  }
};
