// A chart can render a secret into a plain `env` value, so the saved state of a whole release has digests in their place.
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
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
  const mapContainer = (container: Fields): Fields =>
    Array.isArray(container['env'])
      ? { ...container, env: container['env'].map(fieldsOf).map(mapVariable) }
      : container;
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
