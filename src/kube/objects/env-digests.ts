// A chart can render a secret into a plain `env` value or a probe's header, so the saved state of a whole release has digests in their place.
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { MARK_PREFIX, shortHash } from './fencing-tokens.ts';

const PREFIX = `${MARK_PREFIX}env-digest:`;

const mapValues = (template: Fields, map: (value: string) => string): Fields => {
  const spec = fieldsOf(template['spec']);
  const mapVariable = (variable: Fields): Fields => {
    const value = textOf(variable['value']);
    // Reloader's restart markers are recognised by their values, which are hashes.
    return value === null || String(variable['name']).startsWith('STAKATER_')
      ? variable
      : { ...variable, value: map(value) };
  };
  // Probes and lifecycle hooks have their headers at different depths, in the shape of `env`.
  const mapContainer = (fields: Fields): Fields =>
    Object.fromEntries(
      Object.entries(fields).map(([key, value]) => {
        if ((key === 'env' || key === 'httpHeaders') && Array.isArray(value))
          return [key, value.map(fieldsOf).map(mapVariable)];
        return [key, isFields(value) ? mapContainer(value) : value];
      }),
    );
  const lists = ['containers', 'initContainers'].filter((list) => list in spec);
  const mapped = lists.map((list) => [list, listOf(spec[list]).map(fieldsOf).map(mapContainer)]);
  return { ...template, spec: { ...spec, ...Object.fromEntries(mapped) } };
};

const digestOf = (value: string): string => (value.startsWith(PREFIX) ? value : `${PREFIX}${shortHash(value)}`);

export const withEnvDigests = (template: Fields): Fields => mapValues(template, digestOf);

export const hasEnvDigests = (value: unknown): boolean => JSON.stringify(value).includes(PREFIX);

/** Replaces each digest whose value one of the other pod templates has. */
export const withEnvValues = (template: Fields, others: readonly Fields[]): Fields => {
  const values = new Map<string, string>();
  for (const other of others)
    mapValues(other, (value) => {
      values.set(digestOf(value), value);
      return value;
    });
  return mapValues(template, (value) => values.get(value) ?? value);
};
