// The one reader of Kubernetes manifests: `manifest`, `apply`, charts, Job files and `migrate`.
// The `manifests` end-to-end suite compares it with kubectl. docs/reference/manifest-format.md states the rules.
import { isMap, isScalar, isSeq, type ParsedNode } from 'yaml';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { boundAliasGrowth } from './alias-bound.ts';
import type { Path } from './lists.ts';
import { RefusalError, type RefusalKind } from './refusal.ts';
import { type DocumentText, splitDocuments } from './split.ts';
import { parseDocument } from './syntax.ts';
import { explainUnfinishedFile } from './syntax-errors.ts';
import { type AliasBudget, convertDocument, type DuplicateKey } from './values.ts';

export const MAX_MANIFEST_MIB = 64;
export const MAX_MANIFEST_BYTES = MAX_MANIFEST_MIB * 1024 * 1024;
/** The API server accepts no larger request. */
const MAX_ALIAS_BYTES_PER_DOCUMENT = 3 * 1024 * 1024;

/** A position in the file. Lines and columns start at 1. */
export interface Location {
  readonly line: number;
  readonly column: number;
}

export interface ManifestDocument {
  readonly source: DocumentText;
  /** Null for an empty document. */
  readonly value: Json;
  readonly duplicateKeys: readonly (DuplicateKey & Location)[];
  /** Finds a value or its key. If the path does not exist, it finds the nearest ancestor. */
  readonly locate: (path: Path, part?: 'key' | 'value') => Location;
}

export interface Refusal extends Location {
  readonly source: DocumentText;
  readonly kind: RefusalKind;
  /** A clause in lower case, which never quotes the text. */
  readonly message: string;
}

export interface ReadOptions {
  /** Limits the size of the text with its aliases expanded. */
  readonly maxBytes?: number;
  /** The JSON that kubectl or Helm made of documents that the parser refuses, by the text of the document. */
  readonly conversions?: Conversions | undefined;
  /** Integers beyond 2^53 are rounded instead of refused. This is for text that Helm applies itself, with the exact value. */
  readonly mayRound?: boolean;
}

export type Conversions = ReadonlyMap<string, string>;

/** Is asked only for the text of a file that the reader refuses. */
export type FindConversions = (text: string) => Conversions | undefined;

const createLocator = ({ text, line }: DocumentText): ((offset: number) => Location) => {
  let lineStarts: readonly number[] | undefined;
  return (offset) => {
    lineStarts ??= [0, ...Array.from(text.slice(0, -1).matchAll(/\n/g), ({ index }) => index + 1)];
    let [low, high] = [0, lineStarts.length - 1];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((lineStarts[middle] ?? 0) <= offset) low = middle;
      else high = middle - 1;
    }
    return { line: line + low, column: offset - (lineStarts[low] ?? 0) + 1 };
  };
};

const findOffset = (root: ParsedNode | null, path: Path, part: 'key' | 'value'): number => {
  let node = root;
  let offset = root?.range[0] ?? 0;
  for (const step of path) {
    const pair = isMap(node)
      ? node.items.findLast(({ key }) => isScalar(key) && key.source === String(step))
      : undefined;
    const child = isSeq(node) ? node.items[Number(step)] : (pair?.value ?? pair?.key);
    if (child === undefined) break;
    offset = (part === 'key' ? (pair?.key ?? child) : child).range[0];
    node = child;
  }
  return offset;
};

const readDocument = (
  source: DocumentText,
  budget: AliasBudget,
  { conversions, mayRound = false }: ReadOptions = {},
): Result<ManifestDocument, Refusal> => {
  const json = conversions?.get(source.text);
  const parsedText: DocumentText = json === undefined ? source : { ...source, text: json, format: 'json' };
  // The offsets in a converted document mean nothing in the file.
  const locateOffset = json === undefined ? createLocator(source) : () => ({ line: source.line, column: 1 });
  try {
    const parsed = parseDocument(parsedText);
    const { value, duplicateKeys } = convertDocument(parsed, parsedText.format, budget, mayRound);
    return ok({
      source,
      value,
      duplicateKeys: duplicateKeys.map((duplicate) => ({ ...duplicate, ...locateOffset(duplicate.offset) })),
      locate: (path, part = 'value') => locateOffset(findOffset(parsed.root, path, part)),
    });
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
    const cause = error.kind === 'invalid' ? explainUnfinishedFile(parsedText.text, error.offset) : null;
    return problem({ source, kind: error.kind, message: cause ?? error.message, ...locateOffset(error.offset) });
  }
};

/** Reads each document on its own, and only when it is asked for, so that the nodes of a large file are not all in memory. */
export function* readManifest(
  text: string,
  { maxBytes = MAX_MANIFEST_BYTES, ...options }: ReadOptions = {},
): Generator<Result<ManifestDocument, Refusal>> {
  const budget: AliasBudget = { remainingBytes: maxBytes - text.length };
  for (const source of splitDocuments(text)) yield readDocument(source, budget, options);
}

/** For callers that split a file themselves, to skip the documents that they do not need. */
export const readSingleDocument = (source: DocumentText): Result<ManifestDocument, Refusal> =>
  readDocument(source, { remainingBytes: MAX_ALIAS_BYTES_PER_DOCUMENT });

/** Returns the size of a text with its aliases expanded. It stops counting beyond `maxBytes`, and skips invalid documents. */
export const measureExpandedSize = (text: string, maxBytes: number): number => {
  if (boundAliasGrowth(text) === 1) return text.length;
  const budget: AliasBudget = { remainingBytes: maxBytes - text.length };
  for (const source of splitDocuments(text))
    if (budget.remainingBytes >= 0 && boundAliasGrowth(source.text) > 1) readDocument(source, budget);
  return maxBytes - budget.remainingBytes;
};
