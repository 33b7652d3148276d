import type { Json } from '../base/util/units.ts';
import { formatDurationInput } from '../config/text/durations.ts';
import { formatBacktickList } from '../config/text/words.ts';
import type { SourceField, SourceFieldPath } from './read/field.ts';

export type ConfigValues = Readonly<Record<string, Json>>;
export type StepInputValues = Readonly<Record<string, string>>;

/**
 * The result of converting a field. `by-hand` needs a manual step, `lost` is unsupported, and `changed` behaves
 * differently. `carried` means that the field has the same effect here, or needs no setting.
 */
export type ConversionStatus = 'by-hand' | 'lost' | 'changed' | 'carried';

/**
 * One row of the migration report, about one source field. The generated files are built only from rows, so each
 * setting can be traced to its source.
 */
export interface Row {
  readonly status: ConversionStatus;
  readonly field: SourceField;
  /** The note for the migration report, with code in backticks. It never quotes a value that could hold a secret. */
  readonly text: string;
  /** The settings that this row adds to the config file. Lists from several rows are concatenated. */
  readonly addedConfig?: ConfigValues;
  readonly addedInputs?: StepInputValues;
  /** True if the release needs an extra workflow that rolls back without analysis. */
  readonly needsRollbackWorkflow?: true;
  /**
   * True if this row of the migration report only comments on the field as a whole. Its nested fields still need rows
   * of their own.
   */
  readonly isRemark?: true;
}

type RowBuilder = (field: SourceField, text: string, config?: ConfigValues) => Row;

const createRowBuilder =
  (status: ConversionStatus): RowBuilder =>
  (field, text, addedConfig = {}) => ({ status, field, text: text.replace(/\?\.$/, '?'), addedConfig });

/** Builds rows. The first four functions stand for the four values of `ConversionStatus`. */
export const Row = {
  manual: createRowBuilder('by-hand'),
  unsupported: createRowBuilder('lost'),
  changed: createRowBuilder('changed'),
  converted: createRowBuilder('carried'),
  /** Builds the row of a field that became these settings, with their names as its note. */
  config: (field: SourceField, config: ConfigValues): Row =>
    Row.converted(field, formatBacktickList(Object.keys(config)), config),
  remark: (row: Row): Row => ({ ...row, isRemark: true }),
};

/**
 * Converts a duration field to the setting `key`. For an invalid duration it returns no row, so that the migration
 * report lists the field as unrecognised.
 */
export const mapDurationToConfig = (field: SourceField, key: string): readonly Row[] => {
  const duration = field.duration();
  return duration === null ? [] : [Row.config(field, { [key]: formatDurationInput(duration) })];
};

/**
 * Describes Flagger or Argo Rollouts fields whose conversion does not depend on their value. `names` lists dotted field
 * paths, separated by spaces.
 */
export type FieldMappings = readonly (readonly [names: string, buildRow: RowBuilder, text: string])[];

export const applyFieldMappings = (field: SourceField, mappings: FieldMappings): readonly Row[] =>
  mappings.flatMap(([names, buildRow, text]) =>
    names
      .split(' ')
      .map((name) => field.get(...name.split('.')))
      .filter((subfield) => subfield.isSet())
      .map((subfield) => buildRow(subfield, text)),
  );

/** Wraps the text in `${{ }}`, as a GitHub Actions expression. */
export const toActionsExpression = (text: string): string => `\${{ ${text} }}`;

const hasPathPrefix = (path: SourceFieldPath, prefix: SourceFieldPath): boolean =>
  prefix.every((key, index) => path[index] === key);

const isFieldEmpty = (field: SourceField): boolean =>
  field.value === '' || (typeof field.value === 'object' && field.children().length === 0);

/**
 * Adds a row to the migration report for each nested field that has none. This way, fields from newer versions of
 * Flagger or Argo Rollouts are never dropped silently.
 */
export const buildUnrecognisedFieldRows = (field: SourceField, rows: readonly Row[]): readonly Row[] => {
  const coveringRows = rows.filter((row) => row.field.source === field.source && row.isRemark !== true);
  if (coveringRows.some((row) => hasPathPrefix(field.path, row.field.path))) return [];
  if (isFieldEmpty(field)) return [Row.converted(field, 'Empty.')];
  const nestedRows = rows.filter(
    (row) => row.field.source === field.source && hasPathPrefix(row.field.path, field.path),
  );
  const children = field.children();
  if (children.length > 0 && (nestedRows.length > 0 || children.every(isFieldEmpty)))
    return children.flatMap((child) => buildUnrecognisedFieldRows(child, nestedRows));
  return [
    Row.manual(
      field,
      'Not converted, because this field or its value is not recognised here. Check its spelling and indentation.',
    ),
  ];
};
