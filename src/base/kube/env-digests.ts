// With the `helm` or `apply` input, the saved state stores hashes instead of `env` values and probe headers. A Helm
// chart can render a secret into those fields. This prefix marks a value as hashed.
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../util/shape.ts';
import { ANNOTATION_PREFIX, computeShortHash } from './fencing-tokens.ts';

const DIGEST_PREFIX = `${ANNOTATION_PREFIX}env-digest:`;

const mapEnvAndHeaderValues = (template: UnknownRecord, mapValue: (value: string) => string): UnknownRecord => {
  const spec = asRecord(template['spec']);
  const mapEnvVariable = (variable: UnknownRecord): UnknownRecord => {
    const value = asString(variable['value']);
    // The `STAKATER_` variables that Reloader adds to restart pods are left unchanged. Their values are already hashes,
    // and are needed to recognise these variables later.
    return value === null || String(variable['name']).startsWith('STAKATER_')
      ? variable
      : { ...variable, value: mapValue(value) };
  };
  // Probes and lifecycle hooks nest `httpHeaders` at different depths. Headers have the same name and value shape as
  // `env`.
  const mapContainerValues = (fields: UnknownRecord): UnknownRecord =>
    Object.fromEntries(
      Object.entries(fields).map(([key, value]) => {
        if ((key === 'env' || key === 'httpHeaders') && Array.isArray(value))
          return [key, value.map(asRecord).map(mapEnvVariable)];
        return [key, isRecord(value) ? mapContainerValues(value) : value];
      }),
    );
  const listKeys = ['containers', 'initContainers'].filter((listKey) => listKey in spec);
  const mappedLists = listKeys.map((listKey) => [
    listKey,
    asArray(spec[listKey]).map(asRecord).map(mapContainerValues),
  ]);
  return { ...template, spec: { ...spec, ...Object.fromEntries(mappedLists) } };
};

const hashEnvValue = (value: string): string =>
  value.startsWith(DIGEST_PREFIX) ? value : `${DIGEST_PREFIX}${computeShortHash(value)}`;

export const withEnvValuesHashed = (template: UnknownRecord): UnknownRecord =>
  mapEnvAndHeaderValues(template, hashEnvValue);

export const hasHashedEnvValues = (value: unknown): boolean => JSON.stringify(value).includes(DIGEST_PREFIX);

/**
 * Replaces the hashes in a saved pod template's `env` and probe headers with the real values. The values are looked up
 * in `otherTemplates`. A hash that matches none of them stays in place.
 */
export const withEnvValuesRestored = (
  template: UnknownRecord,
  otherTemplates: readonly UnknownRecord[],
): UnknownRecord => {
  const valuesByDigest = new Map<string, string>();
  for (const otherTemplate of otherTemplates)
    mapEnvAndHeaderValues(otherTemplate, (value) => {
      valuesByDigest.set(hashEnvValue(value), value);
      return value;
    });
  return mapEnvAndHeaderValues(template, (value) => valuesByDigest.get(value) ?? value);
};
