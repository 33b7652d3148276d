// Passes large values from the action's main step to its post step. Only a file's path goes into the action's state,
// because the state is an environment variable and too small for a report.
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { getState, saveState } from '@actions/core';
import { withEnvValuesHashed } from '../../base/kube/env-digests.ts';
import { isRecord } from '../../base/util/shape.ts';

export interface PostStepFile<Value> {
  /** Saves the value in a new file in `folder`. Null withdraws a value that was saved earlier. */
  readonly save: (value: Value | null, folder: string | null) => void;
  /** Returns null if no value is saved. Throws if a later step has removed the file. */
  readonly load: () => Value | null;
}

/** The pod template of a rollout's target can hold a secret. Later steps of the job can read the file. */
const withTemplatesHashed = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(withTemplatesHashed);
  if (!isRecord(value) || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const { rolloutId, template } = value;
  if (typeof rolloutId === 'string' && isRecord(template))
    return { ...value, template: withEnvValuesHashed(template, rolloutId) };
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, withTemplatesHashed(field)]));
};

export const definePostStepFile = <Value>(stateKey: string): PostStepFile<Value> => ({
  save: (value, folder) => {
    const path = join(folder ?? tmpdir(), `canary-rollout-${stateKey}-${randomUUID()}`);
    if (value !== null) writeFileSync(path, serialize(withTemplatesHashed(value)), { mode: 0o600 });
    saveState(stateKey, value === null ? '' : path);
  },
  load: () => {
    const path = getState(stateKey);
    return path === '' ? null : (deserialize(readFileSync(path)) as Value);
  },
});
