import { asArray, asRecord, isRecord } from '../../base/util/shape.ts';
import type { Ms } from '../../base/util/units.ts';
import { parseDurationInput } from '../../config/text/durations.ts';
import { appendKeyPath } from '../../config/text/words.ts';

export type SourceFieldPath = readonly (string | number)[];

/** One input of `migrate`: a Kubernetes object from a file or from the cluster, or a GitHub workflow. */
export interface SourceObject {
  /** The kind with its API group, such as `Canary.flagger.app`. Other API groups have kinds of the same name. */
  readonly groupKind: string;
  readonly name: string;
  readonly namespace: string | null;
  /** The path of the object's file. Null if the object was read from the cluster. */
  readonly file: string | null;
  readonly content: unknown;
  /** Returns the line number of a field, or of its nearest existing parent. */
  readonly findLine: (path: SourceFieldPath) => number | null;
}

/**
 * A field of a source object, with its path. The field need not exist, in which case `value` is undefined. A method
 * that is given a `path` reads the nested field at that path instead.
 */
export class SourceField {
  readonly source: SourceObject;
  readonly path: SourceFieldPath;
  readonly value: unknown;

  constructor(source: SourceObject, path: SourceFieldPath, value: unknown) {
    this.source = source;
    this.path = path;
    this.value = value;
  }

  get key(): string {
    return String(this.path.at(-1) ?? '');
  }

  get(...path: SourceFieldPath): SourceField {
    return new SourceField(this.source, [...this.path, ...path], path.reduce(getChildValue, this.value));
  }

  isSet(...path: SourceFieldPath): boolean {
    const { value } = this.get(...path);
    return value !== undefined && value !== null;
  }

  /** Lists the items of a list. Any other value has none. */
  items(...path: SourceFieldPath): readonly SourceField[] {
    return asArray(this.get(...path).value).map((_, index) => this.get(...path, index));
  }

  /** Lists the fields of a map, or the items of a list. */
  children(...path: SourceFieldPath): readonly SourceField[] {
    const field = this.get(...path);
    return isRecord(field.value) ? Object.keys(field.value).map((key) => field.get(key)) : field.items();
  }

  /** Returns a scalar field as trimmed text, or an empty string if the field is missing or not a scalar. */
  text(...path: SourceFieldPath): string {
    const { value } = this.get(...path);
    return ['string', 'number', 'boolean'].includes(typeof value) ? String(value).trim() : '';
  }

  number(...path: SourceFieldPath): number | null {
    return parseFiniteNumber(this.text(...path));
  }

  /** `yes` and `on` also count as true, because kubectl reads YAML 1.1. */
  isTrue(...path: SourceFieldPath): boolean {
    return /^(?:true|yes|on)$/i.test(this.text(...path));
  }

  duration(...path: SourceFieldPath): Ms | null {
    return parseDurationOrSeconds(this.text(...path));
  }

  formatPath(): string {
    return this.path.reduce<string>(appendKeyPath, '');
  }

  /**
   * Formats the field's position, such as `k8s/canary.yaml:14`. An object from the cluster has no line numbers, so its
   * kind and name are used.
   */
  formatLocation(): string {
    const { source, path } = this;
    return source.file === null ? formatSourceName(source) : `${source.file}:${source.findLine(path) ?? 1}`;
  }
}

export const getRootField = (source: SourceObject): SourceField => new SourceField(source, [], source.content);
export const getSpecField = (source: SourceObject): SourceField => getRootField(source).get('spec');

const getChildValue = (value: unknown, key: string | number): unknown =>
  typeof key === 'number' ? asArray(value)[key] : getOwnProperty(asRecord(value), key);

/** Ignores inherited properties, because the key comes from user input and could be `constructor`. */
export const getOwnProperty = <Value>(table: Readonly<Record<string, Value>>, key: string): Value | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

export const parseFiniteNumber = (text: string): number | null =>
  text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : null;

/** A number without a unit means seconds, as it does in the resources that `migrate` reads. */
export const parseDurationOrSeconds = (text: string): Ms | null => {
  const duration = parseDurationInput(/^\d+$/.test(text) ? `${text}s` : text, 0, Number.MAX_SAFE_INTEGER);
  return duration.ok ? duration.value : null;
};

/** Formats an object's kind, namespace and name, such as `Canary shop/checkout`. */
export const formatSourceName = ({ groupKind, namespace, name }: SourceObject): string =>
  `${groupKind.split('.')[0]} ${namespace === null ? '' : `${namespace}/`}${name}`;
