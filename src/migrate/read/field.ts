import { parseDuration } from '../../config/text/durations.ts';
import { below } from '../../config/text/words.ts';
import { fieldsOf, isFields, listOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';

export type Path = readonly (string | number)[];

/** One input of `migrate`: a Kubernetes object from a file or from the cluster, or a GitHub workflow. */
export interface Source {
  /** The kind with its API group, such as `Canary.flagger.app`. Other API groups have kinds of the same name. */
  readonly type: string;
  readonly name: string;
  readonly namespace: string | null;
  /** The path of the object's file. Null if the object was read from the cluster. */
  readonly file: string | null;
  readonly content: unknown;
  /** Returns the line number of a field, or of its nearest existing parent. */
  readonly lineOf: (path: Path) => number | null;
}

/** A field of a source object, with its path. The field need not exist, in which case `value` is undefined. */
export interface Field {
  readonly source: Source;
  readonly path: Path;
  readonly value: unknown;
}

export const wholeOf = (source: Source): Field => ({ source, path: [], value: source.content });

const getChildValue = (value: unknown, key: string | number): unknown =>
  typeof key === 'number' ? listOf(value)[key] : entryIn(fieldsOf(value), key);

/** Ignores inherited properties, because the key comes from user input and could be `constructor`. */
export const entryIn = <Value>(table: Readonly<Record<string, Value>>, key: string): Value | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

export const at = (field: Field, ...path: Path): Field => ({
  source: field.source,
  path: [...field.path, ...path],
  value: path.reduce(getChildValue, field.value),
});

export const specOf = (source: Source): Field => at(wholeOf(source), 'spec');
export const isGiven = ({ value }: Field): boolean => value !== undefined && value !== null;
export const keyOf = ({ path }: Field): string => String(path.at(-1) ?? '');
export const itemsOf = (field: Field): readonly Field[] => listOf(field.value).map((_, index) => at(field, index));

export const partsOf = (field: Field): readonly Field[] =>
  isFields(field.value) ? Object.keys(field.value).map((key) => at(field, key)) : itemsOf(field);

/** Returns a scalar field as trimmed text, or an empty string if the field is missing or not a scalar. */
export const textAt = (field: Field, ...path: Path): string => {
  const { value } = at(field, ...path);
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value).trim() : '';
};

export const numberIn = (text: string): number | null =>
  text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : null;

export const numberAt = (field: Field, ...path: Path): number | null => numberIn(textAt(field, ...path));

/** `yes` and `on` also count as true, because kubectl reads YAML 1.1. */
export const isOn = (field: Field, ...path: Path): boolean => /^(?:true|yes|on)$/i.test(textAt(field, ...path));

/** A number without a unit means seconds, as it does in the resources that `migrate` reads. */
export const durationIn = (text: string): Ms | null => {
  const duration = parseDuration(/^\d+$/.test(text) ? `${text}s` : text, 0, Number.MAX_SAFE_INTEGER);
  return duration.ok ? duration.value : null;
};

export const durationAt = (field: Field, ...path: Path): Ms | null => durationIn(textAt(field, ...path));

export const pathText = ({ path }: Field): string => path.reduce<string>(below, '');

/** Formats an object's kind, namespace and name, such as `Canary shop/checkout`. */
export const titleOf = ({ type, namespace, name }: Source): string =>
  `${type.split('.')[0]} ${namespace === null ? '' : `${namespace}/`}${name}`;

/**
 * Formats a field's position, such as `k8s/canary.yaml:14`. An object from the cluster has no line numbers, so its kind
 * and name are used.
 */
export const placeOf = ({ source, path }: Field): string =>
  source.file === null ? titleOf(source) : `${source.file}:${source.lineOf(path) ?? 1}`;
