import type { Json } from '../../base/util/units.ts';
import { formatDurationInput } from '../text/durations.ts';
import { formatBacktickList } from '../text/words.ts';
import {
  getSubfield,
  isFieldSet,
  listChildFields,
  readFieldDuration,
  type SourceField,
  type SourceFieldPath,
} from './read/field.ts';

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
export interface ConversionRow {
  readonly status: ConversionStatus;
  readonly field: SourceField;
  /** The note for the migration report, with code in backticks. It never quotes a value that could hold a secret. */
  readonly text: string;
  /** The settings that this row adds to the config file. Lists from several rows are concatenated. */
  readonly config?: ConfigValues;
  /** The inputs that this row adds to the workflow step. */
  readonly inputs?: StepInputValues;
  /** True if the release needs an extra workflow that rolls back without analysis. */
  readonly isFastRollback?: true;
  /**
   * True if this row of the migration report only comments on the field as a whole. Its nested fields still need rows
   * of their own.
   */
  readonly isRemark?: true;
}

type RowBuilder = (field: SourceField, text: string, config?: ConfigValues) => ConversionRow;

const createConversionRowBuilder =
  (status: ConversionStatus): RowBuilder =>
  (field, text, config = {}) => ({ status, field, text: text.replace(/\?\.$/, '?'), config });

export const buildManualStepRow: RowBuilder = createConversionRowBuilder('by-hand');
export const buildUnsupportedFieldRow: RowBuilder = createConversionRowBuilder('lost');
export const buildChangedBehaviourRow: RowBuilder = createConversionRowBuilder('changed');
export const buildConvertedFieldRow: RowBuilder = createConversionRowBuilder('carried');

export const mapFieldToConfig = (field: SourceField, config: ConfigValues): ConversionRow =>
  buildConvertedFieldRow(field, formatBacktickList(Object.keys(config)), config);
export const markConversionRowAsRemark = (row: ConversionRow): ConversionRow => ({ ...row, isRemark: true });

/**
 * Converts a duration field to the setting `key`. For an invalid duration it returns no row, so that the migration
 * report lists the field as unrecognised.
 */
export const mapDurationToConfig = (field: SourceField, key: string): readonly ConversionRow[] => {
  const duration = readFieldDuration(field);
  return duration === null ? [] : [mapFieldToConfig(field, { [key]: formatDurationInput(duration) })];
};

/**
 * Describes Flagger or Argo Rollouts fields whose conversion does not depend on their value. `names` lists dotted field
 * paths, separated by spaces.
 */
export type FieldMappings = readonly (readonly [names: string, buildRow: RowBuilder, text: string])[];

export const applyFieldMappings = (field: SourceField, mappings: FieldMappings): readonly ConversionRow[] =>
  mappings.flatMap(([names, buildRow, text]) =>
    names
      .split(' ')
      .map((name) => getSubfield(field, ...name.split('.')))
      .filter(isFieldSet)
      .map((subfield) => buildRow(subfield, text)),
  );

/** Wraps the text in `${{ }}`, as a GitHub Actions expression. */
export const toActionsExpression = (text: string): string => `\${{ ${text} }}`;

const hasPathPrefix = (path: SourceFieldPath, prefix: SourceFieldPath): boolean =>
  prefix.every((key, index) => path[index] === key);

const isFieldEmpty = (field: SourceField): boolean =>
  field.value === '' || (typeof field.value === 'object' && listChildFields(field).length === 0);

/**
 * Adds a row to the migration report for each nested field that has none. This way, fields from newer versions of
 * Flagger or Argo Rollouts are never dropped silently.
 */
export const buildUnrecognisedFieldRows = (
  field: SourceField,
  rows: readonly ConversionRow[],
): readonly ConversionRow[] => {
  const coveringRows = rows.filter((row) => row.field.source === field.source && row.isRemark !== true);
  if (coveringRows.some((row) => hasPathPrefix(field.path, row.field.path))) return [];
  if (isFieldEmpty(field)) return [buildConvertedFieldRow(field, 'Empty.')];
  const nestedRows = rows.filter(
    (row) => row.field.source === field.source && hasPathPrefix(row.field.path, field.path),
  );
  const children = listChildFields(field);
  if (children.length > 0 && (nestedRows.length > 0 || children.every(isFieldEmpty)))
    return children.flatMap((child) => buildUnrecognisedFieldRows(child, nestedRows));
  return [
    buildManualStepRow(
      field,
      'Not converted, because this field or its value is not recognised here. Check its spelling and indentation.',
    ),
  ];
};
