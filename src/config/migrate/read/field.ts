import { asArray, asRecord, isRecord } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import { parseDuration } from '../../text/durations.ts';
import { appendKeyPath } from '../../text/words.ts';

export type SourceFieldPath = readonly (string | number)[];

/** One input of `migrate`: a Kubernetes object from a file or from the cluster, or a GitHub workflow. */
export interface SourceObject {
  /** The kind with its API group, such as `Canary.flagger.app`. Other API groups have kinds of the same name. */
  readonly type: string;
  readonly name: string;
  readonly namespace: string | null;
  /** The path of the object's file. Null if the object was read from the cluster. */
  readonly file: string | null;
  readonly content: unknown;
  /** Returns the line number of a field, or of its nearest existing parent. */
  readonly findLine: (path: SourceFieldPath) => number | null;
}

/** A field of a source object, with its path. The field need not exist, in which case `value` is undefined. */
export interface SourceField {
  readonly source: SourceObject;
  readonly path: SourceFieldPath;
  readonly value: unknown;
}

export const getRootField = (source: SourceObject): SourceField => ({ source, path: [], value: source.content });

const getChildValue = (value: unknown, key: string | number): unknown =>
  typeof key === 'number' ? asArray(value)[key] : getOwnProperty(asRecord(value), key);

/** Ignores inherited properties, because the key comes from user input and could be `constructor`. */
export const getOwnProperty = <Value>(table: Readonly<Record<string, Value>>, key: string): Value | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

export const getSubfield = (field: SourceField, ...path: SourceFieldPath): SourceField => ({
  source: field.source,
  path: [...field.path, ...path],
  value: path.reduce(getChildValue, field.value),
});

export const getSpecField = (source: SourceObject): SourceField => getSubfield(getRootField(source), 'spec');
export const isFieldSet = ({ value }: SourceField): boolean => value !== undefined && value !== null;
export const getFieldKey = ({ path }: SourceField): string => String(path.at(-1) ?? '');
export const listFieldItems = (field: SourceField): readonly SourceField[] =>
  asArray(field.value).map((_, index) => getSubfield(field, index));

export const listChildFields = (field: SourceField): readonly SourceField[] =>
  isRecord(field.value) ? Object.keys(field.value).map((key) => getSubfield(field, key)) : listFieldItems(field);

/** Returns a scalar field as trimmed text, or an empty string if the field is missing or not a scalar. */
export const readFieldText = (field: SourceField, ...path: SourceFieldPath): string => {
  const { value } = getSubfield(field, ...path);
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value).trim() : '';
};

export const parseFiniteNumber = (text: string): number | null =>
  text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : null;

export const readFieldNumber = (field: SourceField, ...path: SourceFieldPath): number | null =>
  parseFiniteNumber(readFieldText(field, ...path));

/** `yes` and `on` also count as true, because kubectl reads YAML 1.1. */
export const isFieldTrue = (field: SourceField, ...path: SourceFieldPath): boolean =>
  /^(?:true|yes|on)$/i.test(readFieldText(field, ...path));

/** A number without a unit means seconds, as it does in the resources that `migrate` reads. */
export const parseDurationOrSeconds = (text: string): Ms | null => {
  const duration = parseDuration(/^\d+$/.test(text) ? `${text}s` : text, 0, Number.MAX_SAFE_INTEGER);
  return duration.ok ? duration.value : null;
};

export const readFieldDuration = (field: SourceField, ...path: SourceFieldPath): Ms | null =>
  parseDurationOrSeconds(readFieldText(field, ...path));

export const formatSourceFieldPath = ({ path }: SourceField): string => path.reduce<string>(appendKeyPath, '');

/** Formats an object's kind, namespace and name, such as `Canary shop/checkout`. */
export const formatSourceKindAndName = ({ type, namespace, name }: SourceObject): string =>
  `${type.split('.')[0]} ${namespace === null ? '' : `${namespace}/`}${name}`;

/**
 * Formats a field's position, such as `k8s/canary.yaml:14`. An object from the cluster has no line numbers, so its kind
 * and name are used.
 */
export const formatFieldLocation = ({ source, path }: SourceField): string =>
  source.file === null ? formatSourceKindAndName(source) : `${source.file}:${source.findLine(path) ?? 1}`;
