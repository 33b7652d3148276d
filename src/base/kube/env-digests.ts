// A pod template can hold a password in an `env` value, an argument or a probe's header. Whatever the action saves
// outside a Secret has a digest in place of each such value, and a later run looks the value up in the cluster.
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../util/shape.ts';
import { ANNOTATION_PREFIX, computeShortHash } from './fencing-tokens.ts';

const DIGEST_PREFIX = `${ANNOTATION_PREFIX}env-digest:`;
const HASH_LENGTH = computeShortHash('').length;

const mapLiteralValues = (template: UnknownRecord, mapValue: (value: string) => string): UnknownRecord => {
  const spec = asRecord(template['spec']);
  const mapEnvVariable = (variable: UnknownRecord): UnknownRecord => {
    const value = asString(variable['value']);
    // The `STAKATER_` variables that Reloader adds to restart pods are left unchanged. Their values are already hashes,
    // and are needed to recognise these variables later.
    return value === null || String(variable['name']).startsWith('STAKATER_')
      ? variable
      : { ...variable, value: mapValue(value) };
  };
  // Probes and lifecycle hooks nest `httpHeaders` and `command` at different depths. Headers have the same name and
  // value shape as `env`.
  const mapField = (key: string, value: unknown): unknown => {
    if (isRecord(value)) return mapContainerValues(value);
    if (!Array.isArray(value)) return value;
    if (key === 'env' || key === 'httpHeaders') return value.map(asRecord).map(mapEnvVariable);
    return key === 'args' || key === 'command' ? value.map((word) => mapValue(String(word))) : value;
  };
  const mapContainerValues = (fields: UnknownRecord): UnknownRecord =>
    Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, mapField(key, value)]));
  const listKeys = ['containers', 'initContainers'].filter((listKey) => listKey in spec);
  const mappedLists = listKeys.map((listKey) => [
    listKey,
    asArray(spec[listKey]).map(asRecord).map(mapContainerValues),
  ]);
  return { ...template, spec: { ...spec, ...Object.fromEntries(mappedLists) } };
};

/** Lists a pod template's `env` values, arguments and probe headers. */
export const listLiteralValues = (template: UnknownRecord): readonly string[] => {
  const values: string[] = [];
  mapLiteralValues(template, (value) => {
    values.push(value);
    return value;
  });
  return values;
};

const isDigest = (value: string): boolean => value.startsWith(DIGEST_PREFIX);
const toDigest = (value: string, salt: string): string => `${DIGEST_PREFIX}${salt}${computeShortHash(salt + value)}`;
const readSalt = (digest: string): string => digest.slice(DIGEST_PREFIX.length, -HASH_LENGTH);

/** The salt comes from the rollout's random ID, so no table of known digests applies, and no two rollouts compare. */
export const withEnvValuesHashed = (template: UnknownRecord, rolloutId: string): UnknownRecord => {
  const salt = computeShortHash(rolloutId);
  return mapLiteralValues(template, (value) => (isDigest(value) ? value : toDigest(value, salt)));
};

export const hasHashedEnvValues = (value: unknown): boolean => JSON.stringify(value).includes(DIGEST_PREFIX);

/**
 * Replaces the digests in a saved pod template with the real values, which are looked up in `otherTemplates`. A digest
 * that matches none of them stays in place.
 */
export const withEnvValuesRestored = (
  template: UnknownRecord,
  otherTemplates: readonly UnknownRecord[],
): UnknownRecord => {
  const salts = new Set(listLiteralValues(template).filter(isDigest).map(readSalt));
  const knownValues = new Set(otherTemplates.flatMap(listLiteralValues));
  const valuesByDigest = new Map<string, string>();
  for (const salt of salts) for (const value of knownValues) valuesByDigest.set(toDigest(value, salt), value);
  return mapLiteralValues(template, (value) => valuesByDigest.get(value) ?? value);
};
