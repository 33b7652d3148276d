import type { Json } from './units.ts';

/**
 * An object from an untrusted source, such as an API response. The readers in this file check each value's type, and
 * treat a value of the wrong type as missing.
 */
export type UnknownRecord = Readonly<Record<string, unknown>>;

export const isRecord = (value: unknown): value is UnknownRecord =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const asRecord = (value: unknown): UnknownRecord => (isRecord(value) ? value : {});
export const asArray = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const asString = (value: unknown): string | null => (typeof value === 'string' ? value : null);
export const asCount = (value: unknown): number | null =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0 ? value : null;

/** Looks up an untrusted key in a table. A plain lookup would also find inherited members, such as `constructor`. */
export const getOwnValue = <Value>(table: Readonly<Record<string, Value>>, key: string): Value | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

const withSortedKeys = (record: UnknownRecord): UnknownRecord =>
  Object.fromEntries(Object.entries(record).sort(([a], [b]) => (a < b ? -1 : 1)));

/** Serialises a value as JSON with sorted keys, so that equal values give equal strings. */
export const toCanonicalJson = (value: unknown): string =>
  JSON.stringify(value, (_key, member: unknown) => (isRecord(member) ? withSortedKeys(member) : member)) ?? 'null';

/** Parses JSON, and returns undefined instead of throwing if the text is not valid. */
export const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
};

/** Parses a JSON object. Returns an empty object for any other text. */
export const parseJsonObject = (text: string): UnknownRecord => asRecord(parseJson(text));

/** Reads a value as an array of records. An element that is not an object becomes an empty record. */
export const asRecordArray = (value: unknown): readonly UnknownRecord[] => asArray(value).map(asRecord);

/** Converts a value to JSON, and drops properties that are `undefined`. */
export const toJson = (value: unknown): Json => {
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return value;
  if (Array.isArray(value)) return value.map(toJson);
  if (!isRecord(value)) return null;
  const definedEntries = Object.entries(value).filter(([, member]) => member !== undefined);
  return Object.fromEntries(definedEntries.map(([name, member]) => [name, toJson(member)]));
};

export const omitKeys = (value: UnknownRecord, names: ReadonlySet<string>): UnknownRecord =>
  Object.fromEntries(Object.entries(value).filter(([name]) => !names.has(name)));
