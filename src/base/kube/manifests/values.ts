// Converts the YAML nodes of a document to JSON. Aliases are expanded within a size budget, and maps are merged as in
// kubectl: https://github.com/yaml/go-yaml/blob/v2.4.3/decode.go
import { type Alias, isAlias, isMap, isScalar, isSeq, type ParsedNode, type Scalar, type YAMLMap } from 'yaml';
import { toCanonicalJson } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { MAX_DEPTH, RefusalError, TOO_DEEP_MESSAGE } from './refusal.ts';
import {
  formatYamlKeyForJson,
  resolvePlainScalar,
  resolveTaggedScalar,
  type ScalarValue,
  STANDARD_TAG_PREFIX,
  wouldIntegerLosePrecision,
} from './scalars.ts';
import type { DocumentText } from './split.ts';
import type { ParsedDocument } from './syntax.ts';
import { UNKNOWN_ALIAS } from './syntax-errors.ts';

/** The number of bytes that expanding YAML aliases may still add. All documents of a file share this budget. */
export interface AliasBudget {
  remainingBytes: number;
}

/** A key that appears twice in one YAML map. The last value wins, as in kubectl. */
export interface DuplicateKey {
  readonly key: string;
  readonly offset: number;
  readonly parentKind: 'root' | 'list entry' | 'map';
  readonly hasDifferentValues: boolean;
}

interface ConversionState {
  readonly blockScalars: ParsedDocument['blockScalars'];
  readonly format: DocumentText['format'];
  readonly aliasBudget: AliasBudget;
  readonly mayRoundIntegers: boolean;
  readonly anchors: Map<string, ParsedNode>;
  /** The node that each alias resolved to. It is remembered because an anchor name can be redefined later. */
  readonly aliasTargets: Map<Alias, ParsedNode>;
  readonly duplicateKeys: DuplicateKey[];
}

interface NodeContext {
  readonly depth: number;
  readonly parentKind: DuplicateKey['parentKind'];
  readonly mapKey: string | null;
  /** The offset of the outermost alias that is being expanded. */
  readonly aliasOffset: number | null;
}

interface MapEntry {
  readonly keyType: string;
  readonly value: Json;
}

/**
 * The minimum cost, in bytes of the expansion budget, of each node that a YAML alias copies. A node uses memory even if
 * its text is short. With a 64 MiB budget, this allows about as many aliased nodes as kubectl does.
 */
const MIN_BYTES_PER_NODE = 64;
/**
 * In these fields of a CRD's schema, an integer above 2^53 is rounded instead of rejected. The API server stores them
 * as floats, so it would round the value anyway.
 */
const FLOAT_FIELDS: readonly (string | null)[] = ['maximum', 'minimum', 'multipleOf'];

const throwYamlNodeError = (kind: RefusalError['kind'], node: ParsedNode, message: string): never => {
  throw new RefusalError(kind, node.range[0], message);
};

const readScalarText = ({ blockScalars }: ConversionState, node: Scalar.Parsed): string =>
  (node.source === '~' ? blockScalars.get(node.range[0]) : undefined) ?? node.source;

const isPlainYamlScalar = ({ blockScalars }: ConversionState, node: Scalar.Parsed): boolean =>
  node.type === 'PLAIN' && !(node.source === '~' && blockScalars.has(node.range[0]));

const resolveAliasTarget = (conversion: ConversionState, alias: Alias.Parsed): ParsedNode => {
  const target = conversion.aliasTargets.get(alias) ?? conversion.anchors.get(alias.source);
  if (target === undefined) return throwYamlNodeError('invalid', alias, UNKNOWN_ALIAS);
  if (alias.range[0] < target.range[1])
    throwYamlNodeError('invalid', alias, 'an alias refers to the value that contains it');
  conversion.aliasTargets.set(alias, target);
  return target;
};

/** Resolves an alias, records an anchor, and enforces the limits on nesting depth and alias expansion. */
const resolveYamlNodeWithinLimits = (
  conversion: ConversionState,
  node: ParsedNode,
  context: NodeContext,
): readonly [Exclude<ParsedNode, Alias>, NodeContext] => {
  if (isAlias(node))
    return resolveYamlNodeWithinLimits(conversion, resolveAliasTarget(conversion, node), {
      ...context,
      aliasOffset: context.aliasOffset ?? node.range[0],
    });
  if (context.depth > MAX_DEPTH) throw new RefusalError('unsupported', 0, TOO_DEEP_MESSAGE);
  if (context.aliasOffset === null) {
    if (node.anchor !== undefined) conversion.anchors.set(node.anchor, node);
    return [node, context];
  }
  conversion.aliasBudget.remainingBytes -= Math.max(
    MIN_BYTES_PER_NODE,
    isScalar(node) ? readScalarText(conversion, node).length : 0,
  );
  if (conversion.aliasBudget.remainingBytes < 0)
    throw new RefusalError('unsupported', context.aliasOffset, 'its aliases expand it beyond the size limit');
  return [node, context];
};

const resolveScalarNode = (conversion: ConversionState, node: Scalar.Parsed): ScalarValue => {
  // Go replaces a lone surrogate with U+FFFD. Only a `\u` escape can produce one.
  const text = readScalarText(conversion, node).replace(/\p{Surrogate}/gu, '\uFFFD');
  if (node.tag !== undefined) {
    const value = resolveTaggedScalar(node.tag, text);
    return value === undefined ? throwYamlNodeError('invalid', node, 'a value does not fit its `!!` tag') : value;
  }
  if (!isPlainYamlScalar(conversion, node)) return text;
  const value = resolvePlainScalar(text);
  return conversion.format === 'json' && typeof value === 'string' ? Number(text) : value;
};

const convertScalarToJson = (conversion: ConversionState, node: Scalar.Parsed, { mapKey }: NodeContext): Json => {
  const value = resolveScalarNode(conversion, node);
  if (
    typeof value === 'bigint' &&
    wouldIntegerLosePrecision(value) &&
    !conversion.mayRoundIntegers &&
    !FLOAT_FIELDS.includes(mapKey)
  )
    throwYamlNodeError(
      'unsupported',
      node,
      'an integer above 2^53 would be rounded. Put it in quotes, or use a smaller number',
    );
  if (typeof value !== 'bigint' && typeof value !== 'number') return value;
  if (!Number.isFinite(Number(value)))
    throwYamlNodeError('invalid', node, 'a number is infinite or NaN, which JSON does not allow. Put it in quotes');
  // Adding zero turns -0 into 0, as kubectl does.
  return Number(value) + 0;
};

const isYamlMergeKey = (conversion: ConversionState, key: ParsedNode): boolean => {
  if (!isScalar(key) || readScalarText(conversion, key) !== '<<') return false;
  return key.tag === undefined
    ? isPlainYamlScalar(conversion, key)
    : ['!', `${STANDARD_TAG_PREFIX}merge`].includes(key.tag);
};

const setMapEntry = (entries: Map<string, MapEntry>, key: string, entry: MapEntry, keyNode: ParsedNode): void => {
  const previous = entries.get(key);
  // Keys such as `1` and `"1"` with different values are rejected. kubectl keeps both until it converts the keys to
  // strings, and then picks one of the values at random.
  if (
    previous !== undefined &&
    previous.keyType !== entry.keyType &&
    toCanonicalJson(previous.value) !== toCanonicalJson(entry.value)
  )
    throwYamlNodeError('unsupported', keyNode, 'two keys differ only in type, such as `1` and `"1"`. Remove one');
  entries.set(key, entry);
};

/**
 * Returns the maps of a `<<` merge key in the order in which to apply them. The list is reversed because its first map
 * wins.
 */
const readMergedMaps = (
  conversion: ConversionState,
  key: ParsedNode,
  value: ParsedNode | null,
  context: NodeContext,
): readonly ReadonlyMap<string, MapEntry>[] => {
  const message = 'the value of `<<` must be a map, or a list of maps';
  if (value === null) return throwYamlNodeError('invalid', key, message);
  resolveYamlNodeWithinLimits(conversion, key, context);
  if (isSeq(value)) resolveYamlNodeWithinLimits(conversion, value, context);
  const maps = (isSeq(value) ? value.items : [value]).map((item) => {
    const [node, childContext] = resolveYamlNodeWithinLimits(conversion, item, {
      ...context,
      depth: context.depth + 1,
      parentKind: 'map',
    });
    return isMap(node) ? readMapEntries(conversion, node, childContext) : throwYamlNodeError('invalid', key, message);
  });
  return maps.reverse();
};

const readMapKey = (
  conversion: ConversionState,
  keyNode: ParsedNode,
  context: NodeContext,
): { key: string; keyType: string } => {
  const [node] = resolveYamlNodeWithinLimits(conversion, keyNode, context);
  if (!isScalar(node))
    return throwYamlNodeError('invalid', keyNode, 'a map or list is used as a key. Put the value in quotes');
  const value = resolveScalarNode(conversion, node);
  const key =
    formatYamlKeyForJson(value) ??
    throwYamlNodeError('invalid', keyNode, 'a key is empty, null or too large a number. Put it in quotes');
  return { key, keyType: typeof value };
};

/** Map entries are applied in source order, so a `<<` merge overrides the keys before it. */
const readMapEntries = (
  conversion: ConversionState,
  map: YAMLMap.Parsed,
  context: NodeContext,
): ReadonlyMap<string, MapEntry> => {
  const entries = new Map<string, MapEntry>();
  const explicitValues = new Map<string, Json>();
  for (const { key: keyNode, value: valueNode } of map.items) {
    if (isYamlMergeKey(conversion, keyNode)) {
      for (const mergedMap of readMergedMaps(conversion, keyNode, valueNode, context))
        for (const [key, entry] of mergedMap) setMapEntry(entries, key, entry, keyNode);
      continue;
    }
    const { key, keyType } = readMapKey(conversion, keyNode, context);
    const value = convertNodeToJson(conversion, valueNode, {
      ...context,
      depth: context.depth + 1,
      parentKind: 'map',
      mapKey: key,
    });
    if (explicitValues.has(key) && context.aliasOffset === null) {
      const hasDifferentValues = toCanonicalJson(explicitValues.get(key)) !== toCanonicalJson(value);
      conversion.duplicateKeys.push({
        key,
        offset: keyNode.range[0],
        parentKind: context.parentKind,
        hasDifferentValues,
      });
    }
    explicitValues.set(key, value);
    setMapEntry(entries, key, { keyType, value }, keyNode);
  }
  return entries;
};

const convertNodeToJson = (
  conversion: ConversionState,
  sourceNode: ParsedNode | null,
  outerContext: NodeContext,
): Json => {
  if (sourceNode === null) return null;
  const [node, context] = resolveYamlNodeWithinLimits(conversion, sourceNode, outerContext);
  if (isScalar(node)) return convertScalarToJson(conversion, node, context);
  if (isMap(node))
    return Object.fromEntries([...readMapEntries(conversion, node, context)].map(([key, { value }]) => [key, value]));
  const childContext: NodeContext = { ...context, depth: context.depth + 1, parentKind: 'list entry', mapKey: null };
  return node.items.map((item) => convertNodeToJson(conversion, item, childContext));
};

export const convertDocumentToJson = (
  { root, blockScalars }: ParsedDocument,
  format: DocumentText['format'],
  aliasBudget: AliasBudget,
  mayRoundIntegers: boolean,
): { readonly value: Json; readonly duplicateKeys: readonly DuplicateKey[] } => {
  const conversion: ConversionState = {
    blockScalars,
    format,
    aliasBudget,
    mayRoundIntegers,
    anchors: new Map(),
    aliasTargets: new Map(),
    duplicateKeys: [],
  };
  const value = convertNodeToJson(conversion, root, { depth: 0, parentKind: 'root', mapKey: null, aliasOffset: null });
  return { value, duplicateKeys: conversion.duplicateKeys };
};
