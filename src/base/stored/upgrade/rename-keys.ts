// Renames the keys of stored JSON by a table.
import { isRecord } from '../../util/shape.ts';

/**
 * An entry is a key's new name, the table for the keys inside it, or both. The table of a list applies to each item,
 * and `*` stands for every key of a record.
 */
export interface KeyTable {
  readonly [key: string]: string | KeyTable | readonly [name: string, inside: KeyTable];
}

const isNameWithTable = (entry: KeyTable[string] | undefined): entry is readonly [string, KeyTable] =>
  Array.isArray(entry);

const renameEntry = (key: string, value: unknown, table: KeyTable): readonly [string, unknown] => {
  const entry = Object.hasOwn(table, key) ? table[key] : table['*'];
  if (entry === undefined) return [key, value];
  if (typeof entry === 'string') return [entry, value];
  return isNameWithTable(entry) ? [entry[0], renameKeys(value, entry[1])] : [key, renameKeys(value, entry)];
};

/** Returns a copy of a value with its keys renamed. Anything that does not have the expected shape is left as it is. */
export const renameKeys = (value: unknown, table: KeyTable): unknown => {
  const rename = (item: unknown): unknown =>
    isRecord(item)
      ? Object.fromEntries(Object.entries(item).map(([key, member]) => renameEntry(key, member, table)))
      : item;
  return Array.isArray(value) ? value.map(rename) : rename(value);
};
