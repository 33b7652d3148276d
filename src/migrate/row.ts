import { formatDuration } from '../config/text/durations.ts';
import { listed } from '../config/text/words.ts';
import type { Json } from '../util/units.ts';
import { at, durationAt, type Field, isGiven, type Path, partsOf } from './read/field.ts';

export type Keys = Readonly<Record<string, Json>>;
export type Inputs = Readonly<Record<string, string>>;

/**
 * The result of converting a field. `by-hand` needs a manual step, `lost` is unsupported, and `changed` behaves
 * differently. `carried` means that the field has the same effect here, or needs no setting.
 */
export type Fate = 'by-hand' | 'lost' | 'changed' | 'carried';

/**
 * One row of the migration report, about one source field. The generated files are built only from rows, so each
 * setting can be traced to its source.
 */
export interface Row {
  readonly fate: Fate;
  readonly field: Field;
  /** The note for the report, with code in backticks. It never quotes a value that could hold a secret. */
  readonly text: string;
  /** The settings that this row adds to the config file. Lists from several rows are concatenated. */
  readonly config?: Keys;
  /** The inputs that this row adds to the workflow step. */
  readonly inputs?: Inputs;
  /** True if the release needs an extra workflow that rolls back without analysis. */
  readonly isFastRollback?: true;
  /** True if the row is only a remark on the field as a whole. Its nested fields still need rows of their own. */
  readonly isRemark?: true;
}

type RowBuilder = (field: Field, text: string, config?: Keys) => Row;

const createRowBuilder =
  (fate: Fate): RowBuilder =>
  (field, text, config = {}) => ({ fate, field, text: text.replace(/\?\.$/, '?'), config });

export const byHand: RowBuilder = createRowBuilder('by-hand');
export const lost: RowBuilder = createRowBuilder('lost');
export const changed: RowBuilder = createRowBuilder('changed');
export const carried: RowBuilder = createRowBuilder('carried');

export const becomes = (field: Field, config: Keys): Row => carried(field, listed(Object.keys(config)), config);
export const remark = (row: Row): Row => ({ ...row, isRemark: true });

/** Returns no row for an invalid duration, so that the report lists the field as unrecognised. */
export const becomesDuration = (field: Field, key: string): readonly Row[] => {
  const duration = durationAt(field);
  return duration === null ? [] : [becomes(field, { [key]: formatDuration(duration) })];
};

/**
 * Describes fields that convert the same way whatever their value. `names` lists dotted field paths, separated by
 * spaces.
 */
export type Fates = readonly (readonly [names: string, make: RowBuilder, text: string])[];

export const fatesIn = (field: Field, mappings: Fates): readonly Row[] =>
  mappings.flatMap(([names, buildRow, text]) =>
    names
      .split(' ')
      .map((name) => at(field, ...name.split('.')))
      .filter(isGiven)
      .map((subfield) => buildRow(subfield, text)),
  );

/** Wraps the text in `${{ }}`, as a GitHub Actions expression. */
export const expression = (text: string): string => `\${{ ${text} }}`;

const hasPathPrefix = (path: Path, prefix: Path): boolean => prefix.every((key, index) => path[index] === key);

const isFieldEmpty = (field: Field): boolean =>
  field.value === '' || (typeof field.value === 'object' && partsOf(field).length === 0);

/**
 * Adds a row for each nested field that has none, so that fields of newer controller versions are never dropped
 * silently.
 */
export const unaccounted = (field: Field, rows: readonly Row[]): readonly Row[] => {
  const coveringRows = rows.filter((row) => row.field.source === field.source && row.isRemark !== true);
  if (coveringRows.some((row) => hasPathPrefix(field.path, row.field.path))) return [];
  if (isFieldEmpty(field)) return [carried(field, 'Empty.')];
  const nestedRows = rows.filter(
    (row) => row.field.source === field.source && hasPathPrefix(row.field.path, field.path),
  );
  const children = partsOf(field);
  return children.length > 0 && (nestedRows.length > 0 || children.every(isFieldEmpty))
    ? children.flatMap((child) => unaccounted(child, nestedRows))
    : [
        byHand(
          field,
          'Not converted, because this field or its value is not recognised here. Check its spelling and indentation.',
        ),
      ];
};
