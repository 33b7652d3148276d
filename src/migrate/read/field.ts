import { parseDuration } from '../../config/text/durations.ts';
import { below } from '../../config/text/words.ts';
import { fieldsOf, isFields, listOf } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';

export type Path = readonly (string | number)[];

/** One object of a file or of the cluster, or one workflow. */
export interface Source {
  /** With its group: `Canary.flagger.app`. Others have kinds of the same name. */
  readonly type: string;
  readonly name: string;
  readonly namespace: string | null;
  /** null: it is of the cluster. */
  readonly file: string | null;
  readonly content: unknown;
  /** Of the nearest part that exists. */
  readonly lineOf: (path: Path) => number | null;
}

/** A part of a source, which need not exist. */
export interface Field {
  readonly source: Source;
  readonly path: Path;
  readonly value: unknown;
}

export const wholeOf = (source: Source): Field => ({ source, path: [], value: source.content });

const partOf = (value: unknown, key: string | number): unknown =>
  typeof key === 'number' ? listOf(value)[key] : entryIn(fieldsOf(value), key);

/** Keys come from users: `constructor` is in no table. */
export const entryIn = <Value>(table: Readonly<Record<string, Value>>, key: string): Value | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

export const at = (field: Field, ...path: Path): Field => ({
  source: field.source,
  path: [...field.path, ...path],
  value: path.reduce(partOf, field.value),
});

export const specOf = (source: Source): Field => at(wholeOf(source), 'spec');
export const isGiven = ({ value }: Field): boolean => value !== undefined && value !== null;
export const keyOf = ({ path }: Field): string => String(path.at(-1) ?? '');
export const itemsOf = (field: Field): readonly Field[] => listOf(field.value).map((_, index) => at(field, index));

export const partsOf = (field: Field): readonly Field[] =>
  isFields(field.value) ? Object.keys(field.value).map((key) => at(field, key)) : itemsOf(field);

/** '': there is none. */
export const textAt = (field: Field, ...path: Path): string => {
  const { value } = at(field, ...path);
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value).trim() : '';
};

export const numberIn = (text: string): number | null =>
  text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : null;

export const numberAt = (field: Field, ...path: Path): number | null => numberIn(textAt(field, ...path));

/** kubectl reads YAML 1.1, where `yes` is true. */
export const isOn = (field: Field, ...path: Path): boolean => /^(?:true|yes|on)$/i.test(textAt(field, ...path));

/** A number alone is seconds, in all that is read here. */
export const durationIn = (text: string): Ms | null => {
  const parsed = parseDuration(/^\d+$/.test(text) ? `${text}s` : text, 0, Number.MAX_SAFE_INTEGER);
  return parsed.ok ? parsed.value : null;
};

export const durationAt = (field: Field, ...path: Path): Ms | null => durationIn(textAt(field, ...path));

export const pathText = ({ path }: Field): string => path.reduce<string>(below, '');

/** `Canary shop/checkout` */
export const titleOf = ({ type, namespace, name }: Source): string =>
  `${type.split('.')[0]} ${namespace === null ? '' : `${namespace}/`}${name}`;

/** `k8s/canary.yaml:14`. Objects from the cluster have no line numbers. */
export const placeOf = ({ source, path }: Field): string =>
  source.file === null ? titleOf(source) : `${source.file}:${source.lineOf(path) ?? 1}`;
