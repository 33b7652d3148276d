// Translates between the model's field names and the keys under which the fields are stored.
import { isRecord } from '../util/shape.ts';

type Item<Value> = Value extends readonly (infer Element)[] ? Element : Value;
type FieldOf<Model> = Model extends object ? keyof Model : never;
type ValueOf<Model, Field> = Model extends object ? (Field extends keyof Model ? Item<Model[Field]> : never) : never;

/**
 * The stored keys of a type, for the fields whose names differ. An entry is the field's key, the keys inside the field,
 * or both. The keys inside a list apply to each item, and `*` stands for every field of a record.
 */
export type StoredKeys<Model> = {
  readonly [Field in FieldOf<Model>]?:
    | string
    | StoredKeys<ValueOf<Model, Field>>
    | readonly [key: string, inside: StoredKeys<ValueOf<Model, Field>>];
};

interface KeyTable {
  readonly [field: string]: string | KeyTable | readonly [string, KeyTable] | undefined;
}

const IGNORED = '';

const isKeyWithTable = (entry: KeyTable[string]): entry is readonly [string, KeyTable] => Array.isArray(entry);

const lookUp = (table: KeyTable, field: string): readonly [key: string, inside: KeyTable | null] => {
  const entry = Object.hasOwn(table, field) ? table[field] : table['*'];
  if (typeof entry === 'string') return [entry, null];
  return isKeyWithTable(entry) ? entry : [field, entry ?? null];
};

/** Returns a copy of a value with its stored keys. Anything that does not have the expected shape is left as it is. */
export const toStoredKeys = (value: unknown, table: KeyTable): unknown => {
  const translate = (item: unknown): unknown => {
    if (!isRecord(item)) return item;
    const entries = Object.entries(item).flatMap(([field, member]) => {
      const [key, inside] = lookUp(table, field);
      return key === IGNORED ? [] : [[key, inside === null ? member : toStoredKeys(member, inside)]];
    });
    return Object.fromEntries(entries);
  };
  return Array.isArray(value) ? value.map(translate) : translate(value);
};

const invert = (table: KeyTable): KeyTable => {
  const entries = Object.keys(table).map((field) => {
    const [key, inside] = lookUp(table, field);
    if (inside === null) return [key, field];
    return [key, key === field ? invert(inside) : [field, invert(inside)]];
  });
  // A later version may store a key that is a field's name here. It must not be taken for that field.
  return Object.fromEntries([...Object.keys(table).map((field) => [field, IGNORED]), ...entries]);
};

/** Returns a copy of stored JSON with the model's field names. The result must still be validated. */
export const toModelFields = (stored: unknown, table: KeyTable): unknown => toStoredKeys(stored, invert(table));

/** Translates the path of a field, so that an error names the key that the user finds in the cluster. */
export const toStoredPath = ([first, ...rest]: readonly PropertyKey[], table: KeyTable | null): readonly string[] => {
  if (first === undefined) return [];
  if (typeof first !== 'string' || table === null) return [String(first), ...toStoredPath(rest, table)];
  const [key, inside] = lookUp(table, first);
  return [key, ...toStoredPath(rest, inside)];
};
