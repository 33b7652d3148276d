// A Helm chart can render a secret into a plain `env` value or a probe's header. The saved state of an application
// release therefore stores digests instead of these values.
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { MARK_PREFIX, shortHash } from './fencing-tokens.ts';

const DIGEST_PREFIX = `${MARK_PREFIX}env-digest:`;

const mapEnvAndHeaderValues = (template: Fields, mapValue: (value: string) => string): Fields => {
  const spec = fieldsOf(template['spec']);
  const mapEnvVariable = (variable: Fields): Fields => {
    const value = textOf(variable['value']);
    // Reloader's restart variables are left unchanged, because they are recognised by their values, which are already
    // hashes.
    return value === null || String(variable['name']).startsWith('STAKATER_')
      ? variable
      : { ...variable, value: mapValue(value) };
  };
  // Probes and lifecycle hooks nest `httpHeaders` at different depths. Headers have the same name and value shape as
  // `env`.
  const mapContainerValues = (fields: Fields): Fields =>
    Object.fromEntries(
      Object.entries(fields).map(([key, value]) => {
        if ((key === 'env' || key === 'httpHeaders') && Array.isArray(value))
          return [key, value.map(fieldsOf).map(mapEnvVariable)];
        return [key, isFields(value) ? mapContainerValues(value) : value];
      }),
    );
  const listKeys = ['containers', 'initContainers'].filter((listKey) => listKey in spec);
  const mappedLists = listKeys.map((listKey) => [listKey, listOf(spec[listKey]).map(fieldsOf).map(mapContainerValues)]);
  return { ...template, spec: { ...spec, ...Object.fromEntries(mappedLists) } };
};

const hashEnvValue = (value: string): string =>
  value.startsWith(DIGEST_PREFIX) ? value : `${DIGEST_PREFIX}${shortHash(value)}`;

export const withEnvDigests = (template: Fields): Fields => mapEnvAndHeaderValues(template, hashEnvValue);

export const hasEnvDigests = (value: unknown): boolean => JSON.stringify(value).includes(DIGEST_PREFIX);

/** Restores the real value behind each digest, if one of the other pod templates contains that value. */
export const withEnvValues = (template: Fields, otherTemplates: readonly Fields[]): Fields => {
  const valuesByDigest = new Map<string, string>();
  for (const otherTemplate of otherTemplates)
    mapEnvAndHeaderValues(otherTemplate, (value) => {
      valuesByDigest.set(hashEnvValue(value), value);
      return value;
    });
  return mapEnvAndHeaderValues(template, (value) => valuesByDigest.get(value) ?? value);
};
