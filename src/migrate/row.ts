import { formatDuration } from '../config/text/durations.ts';
import { listed } from '../config/text/words.ts';
import type { Json } from '../util/units.ts';
import { at, durationAt, type Field, isGiven, type Path, partsOf } from './read/field.ts';

export type Keys = Readonly<Record<string, Json>>;
export type Inputs = Readonly<Record<string, string>>;

/** What became of a field. `carried`: it means the same here, or nothing is needed for it. */
export type Fate = 'by-hand' | 'lost' | 'changed' | 'carried';

/** The files are made of rows and of nothing else, so each of their lines has a place that it comes from. */
export interface Row {
  readonly fate: Fate;
  readonly field: Field;
  /** Backticks mark code. It quotes no value that can hold a secret. */
  readonly text: string;
  /** For the config file; lists add up. */
  readonly config?: Keys;
  /** For the step of the workflow. */
  readonly inputs?: Inputs;
  /** It needs a workflow for a rollback without analysis. */
  readonly isFastRollback?: true;
  /** It speaks of the place only: the fields within need rows of their own. */
  readonly isRemark?: true;
}

type Make = (field: Field, text: string, config?: Keys) => Row;

const rowOf =
  (fate: Fate): Make =>
  (field, text, config = {}) => ({ fate, field, text: text.replace(/\?\.$/, '?'), config });

export const byHand: Make = rowOf('by-hand');
export const lost: Make = rowOf('lost');
export const changed: Make = rowOf('changed');
export const carried: Make = rowOf('carried');

export const becomes = (field: Field, config: Keys): Row => carried(field, listed(Object.keys(config)), config);
export const remark = (row: Row): Row => ({ ...row, isRemark: true });

/** Returns no row for an invalid duration, so that it is listed as unrecognised. */
export const becomesDuration = (field: Field, key: string): readonly Row[] => {
  const duration = durationAt(field);
  return duration === null ? [] : [becomes(field, { [key]: formatDuration(duration) })];
};

/** Fields whose fate does not depend on their value: names apart by spaces, parts of a name by dots. */
export type Fates = readonly (readonly [names: string, make: Make, text: string])[];

export const fatesIn = (field: Field, fates: Fates): readonly Row[] =>
  fates.flatMap(([names, make, text]) =>
    names
      .split(' ')
      .map((name) => at(field, ...name.split('.')))
      .filter(isGiven)
      .map((one) => make(one, text)),
  );

/** As a workflow has it. */
export const expression = (text: string): string => `\${{ ${text} }}`;

const begins = (path: Path, start: Path): boolean => start.every((key, index) => path[index] === key);

const isEmpty = (field: Field): boolean =>
  field.value === '' || (typeof field.value === 'object' && partsOf(field).length === 0);

/**
 * Adds a row for each part of `field` that has none, so that fields of newer controller versions are never dropped
 * silently.
 */
export const unaccounted = (field: Field, rows: readonly Row[]): readonly Row[] => {
  const own = rows.filter((row) => row.field.source === field.source && row.isRemark !== true);
  if (own.some((row) => begins(field.path, row.field.path))) return [];
  if (isEmpty(field)) return [carried(field, 'Empty.')];
  const within = rows.filter((row) => row.field.source === field.source && begins(row.field.path, field.path));
  const parts = partsOf(field);
  return parts.length > 0 && (within.length > 0 || parts.every(isEmpty))
    ? parts.flatMap((part) => unaccounted(part, within))
    : [
        byHand(
          field,
          'Not converted, because this field or its value is not recognised here. Check its spelling and indentation.',
        ),
      ];
};
