// Turns the nodes of a document into JSON: expands aliases within a budget, and merges maps as kubectl does.
// https://github.com/yaml/go-yaml/blob/v2.4.3/decode.go
import { type Alias, isAlias, isMap, isScalar, isSeq, type ParsedNode, type Scalar, type YAMLMap } from 'yaml';
import { canonical } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { MAX_DEPTH, RefusalError, TOO_DEEP } from './refusal.ts';
import {
  formatKey,
  resolvePlainScalar,
  resolveTaggedScalar,
  type ScalarValue,
  STANDARD_TAG,
  wouldLoseDigits,
} from './scalars.ts';
import type { DocumentText } from './split.ts';
import type { ParsedDocument } from './syntax.ts';
import { UNKNOWN_ALIAS } from './syntax-errors.ts';

/** The bytes that aliases may still add. All documents of a file share it. */
export interface AliasBudget {
  remainingBytes: number;
}

/** A key that is written twice in one map. The last value counts, as for kubectl. */
export interface DuplicateKey {
  readonly key: string;
  readonly offset: number;
  readonly within: 'root' | 'list entry' | 'map';
  readonly isConflict: boolean;
}

interface Conversion {
  readonly blockScalars: ParsedDocument['blockScalars'];
  readonly format: DocumentText['format'];
  readonly budget: AliasBudget;
  readonly mayRound: boolean;
  readonly anchors: Map<string, ParsedNode>;
  /** An anchor's name can be used again, so each alias remembers the node that it found. */
  readonly targets: Map<Alias, ParsedNode>;
  readonly duplicateKeys: DuplicateKey[];
}

interface Context {
  readonly depth: number;
  readonly within: DuplicateKey['within'];
  /** The key whose value is converted. */
  readonly key: string | null;
  /** The offset of the outermost alias that is being expanded. */
  readonly aliasOffset: number | null;
}

interface Entry {
  readonly keyType: string;
  readonly value: Json;
}

/** A node costs memory however short its text is. With 64 MiB, this allows about as many aliased nodes as kubectl does. */
const NODE_BYTES = 64;
/** The API server stores these fields of a CRD's schema as floats, so it rounds them too. */
const FLOAT_FIELDS: readonly (string | null)[] = ['maximum', 'minimum', 'multipleOf'];

const refuse = (kind: RefusalError['kind'], node: ParsedNode, message: string): never => {
  throw new RefusalError(kind, node.range[0], message);
};

const readText = ({ blockScalars }: Conversion, node: Scalar.Parsed): string =>
  (node.source === '~' ? blockScalars.get(node.range[0]) : undefined) ?? node.source;

const isPlain = ({ blockScalars }: Conversion, node: Scalar.Parsed): boolean =>
  node.type === 'PLAIN' && !(node.source === '~' && blockScalars.has(node.range[0]));

const findTarget = (conversion: Conversion, alias: Alias.Parsed): ParsedNode => {
  const target = conversion.targets.get(alias) ?? conversion.anchors.get(alias.source);
  if (target === undefined) return refuse('invalid', alias, UNKNOWN_ALIAS);
  if (alias.range[0] < target.range[1]) refuse('invalid', alias, 'an alias refers to the value that contains it');
  conversion.targets.set(alias, target);
  return target;
};

/** Follows an alias, records an anchor, and enforces the limits. */
const enter = (
  conversion: Conversion,
  node: ParsedNode,
  context: Context,
): readonly [Exclude<ParsedNode, Alias>, Context] => {
  if (isAlias(node))
    return enter(conversion, findTarget(conversion, node), {
      ...context,
      aliasOffset: context.aliasOffset ?? node.range[0],
    });
  if (context.depth > MAX_DEPTH) throw new RefusalError('unsupported', 0, TOO_DEEP);
  if (context.aliasOffset === null) {
    if (node.anchor !== undefined) conversion.anchors.set(node.anchor, node);
    return [node, context];
  }
  conversion.budget.remainingBytes -= Math.max(NODE_BYTES, isScalar(node) ? readText(conversion, node).length : 0);
  if (conversion.budget.remainingBytes < 0)
    throw new RefusalError('unsupported', context.aliasOffset, 'its aliases expand it beyond the size limit');
  return [node, context];
};

const resolveScalar = (conversion: Conversion, node: Scalar.Parsed): ScalarValue => {
  // Go replaces half of a surrogate pair, which only a `\u` escape can produce.
  const text = readText(conversion, node).replace(/\p{Surrogate}/gu, '\uFFFD');
  if (node.tag !== undefined) {
    const value = resolveTaggedScalar(node.tag, text);
    return value === undefined ? refuse('invalid', node, 'a value does not fit its `!!` tag') : value;
  }
  if (!isPlain(conversion, node)) return text;
  const value = resolvePlainScalar(text);
  return conversion.format === 'json' && typeof value === 'string' ? Number(text) : value;
};

const convertScalar = (conversion: Conversion, node: Scalar.Parsed, { key }: Context): Json => {
  const value = resolveScalar(conversion, node);
  if (typeof value === 'bigint' && wouldLoseDigits(value) && !conversion.mayRound && !FLOAT_FIELDS.includes(key))
    refuse('unsupported', node, 'an integer above 2^53 would be rounded. Put it in quotes, or use a smaller number');
  if (typeof value !== 'bigint' && typeof value !== 'number') return value;
  if (!Number.isFinite(Number(value)))
    refuse('invalid', node, 'a number is infinite or NaN, which JSON does not allow. Put it in quotes');
  // Adding zero turns -0 into 0, as kubectl does.
  return Number(value) + 0;
};

const isMergeKey = (conversion: Conversion, key: ParsedNode): boolean => {
  if (!isScalar(key) || readText(conversion, key) !== '<<') return false;
  return key.tag === undefined ? isPlain(conversion, key) : ['!', `${STANDARD_TAG}merge`].includes(key.tag);
};

const setEntry = (entries: Map<string, Entry>, key: string, entry: Entry, keyNode: ParsedNode): void => {
  const previous = entries.get(key);
  // kubectl keeps both keys until it converts them to text, and then picks one at random.
  if (
    previous !== undefined &&
    previous.keyType !== entry.keyType &&
    canonical(previous.value) !== canonical(entry.value)
  )
    refuse('unsupported', keyNode, 'two keys differ only in type, such as `1` and `"1"`. Remove one');
  entries.set(key, entry);
};

/** Returns the maps of a `<<`, in the order in which they are applied. The first in a list wins. */
const readMergedMaps = (
  conversion: Conversion,
  key: ParsedNode,
  value: ParsedNode | null,
  context: Context,
): readonly ReadonlyMap<string, Entry>[] => {
  const message = 'the value of `<<` must be a map, or a list of maps';
  if (value === null) return refuse('invalid', key, message);
  enter(conversion, key, context);
  if (isSeq(value)) enter(conversion, value, context);
  const maps = (isSeq(value) ? value.items : [value]).map((item) => {
    const [node, inner] = enter(conversion, item, { ...context, depth: context.depth + 1, within: 'map' });
    return isMap(node) ? readEntries(conversion, node, inner) : refuse('invalid', key, message);
  });
  return maps.reverse();
};

const readKey = (conversion: Conversion, keyNode: ParsedNode, context: Context): { key: string; keyType: string } => {
  const [node] = enter(conversion, keyNode, context);
  if (!isScalar(node)) return refuse('invalid', keyNode, 'a map or list is used as a key. Put the value in quotes');
  const value = resolveScalar(conversion, node);
  const key =
    formatKey(value) ?? refuse('invalid', keyNode, 'a key is empty, null or too large a number. Put it in quotes');
  return { key, keyType: typeof value };
};

/** Entries apply in the order in which they are written, so `<<` overrides the keys before it. */
const readEntries = (conversion: Conversion, map: YAMLMap.Parsed, context: Context): ReadonlyMap<string, Entry> => {
  const entries = new Map<string, Entry>();
  const written = new Map<string, Json>();
  for (const { key: keyNode, value: valueNode } of map.items) {
    if (isMergeKey(conversion, keyNode)) {
      for (const merged of readMergedMaps(conversion, keyNode, valueNode, context))
        for (const [key, entry] of merged) setEntry(entries, key, entry, keyNode);
      continue;
    }
    const { key, keyType } = readKey(conversion, keyNode, context);
    const value = convertNode(conversion, valueNode, { ...context, depth: context.depth + 1, within: 'map', key });
    if (written.has(key) && context.aliasOffset === null) {
      const isConflict = canonical(written.get(key)) !== canonical(value);
      conversion.duplicateKeys.push({ key, offset: keyNode.range[0], within: context.within, isConflict });
    }
    written.set(key, value);
    setEntry(entries, key, { keyType, value }, keyNode);
  }
  return entries;
};

const convertNode = (conversion: Conversion, written: ParsedNode | null, outer: Context): Json => {
  if (written === null) return null;
  const [node, context] = enter(conversion, written, outer);
  if (isScalar(node)) return convertScalar(conversion, node, context);
  if (isMap(node))
    return Object.fromEntries([...readEntries(conversion, node, context)].map(([key, { value }]) => [key, value]));
  const inner: Context = { ...context, depth: context.depth + 1, within: 'list entry', key: null };
  return node.items.map((item) => convertNode(conversion, item, inner));
};

export const convertDocument = (
  { root, blockScalars }: ParsedDocument,
  format: DocumentText['format'],
  budget: AliasBudget,
  mayRound: boolean,
): { readonly value: Json; readonly duplicateKeys: readonly DuplicateKey[] } => {
  const conversion: Conversion = {
    blockScalars,
    format,
    budget,
    mayRound,
    anchors: new Map(),
    targets: new Map(),
    duplicateKeys: [],
  };
  const value = convertNode(conversion, root, { depth: 0, within: 'root', key: null, aliasOffset: null });
  return { value, duplicateKeys: conversion.duplicateKeys };
};
