// Parses Kubernetes manifests for the `manifest` and `apply` inputs, Helm charts, Job files and `command: migrate`. The
// `manifests` end-to-end suite compares the results with kubectl's, and docs/reference/manifest-format.md states the
// rules.
import { isMap, isScalar, isSeq, type ParsedNode } from 'yaml';
import { type Json, ok, problem, type Result } from '../../util/units.ts';
import { estimateMaxAliasExpansion } from './alias-bound.ts';
import type { DocumentPath } from './lists.ts';
import { RefusalError, type RefusalKind } from './refusal.ts';
import { type DocumentText, splitManifestDocuments } from './split.ts';
import { parseDocumentToNodes } from './syntax.ts';
import { explainMergeConflictOrTemplate, findPasteMistake } from './syntax-errors.ts';
import { type AliasBudget, convertDocumentToJson, type DuplicateKey } from './values.ts';

export const MAX_MANIFEST_MIB = 64;
export const MAX_MANIFEST_BYTES = MAX_MANIFEST_MIB * 1024 * 1024;
/**
 * The most bytes that YAML aliases may add to a document in `readSingleManifestDocument`. It equals the size of the
 * largest request that the API server accepts.
 */
export const MAX_ALIAS_BYTES_PER_DOCUMENT = 3 * 1024 * 1024;

/** A position in the file. Lines and columns start at 1. */
export interface Location {
  readonly line: number;
  readonly column: number;
}

export interface ManifestDocument {
  readonly documentText: DocumentText;
  /** The document's content, or null if the document is empty. */
  readonly value: Json;
  readonly duplicateKeys: readonly (DuplicateKey & Location)[];
  /**
   * Returns the position of the value or key at a path. If the path does not exist, returns the position of its nearest
   * ancestor.
   */
  readonly locate: (path: DocumentPath, part?: 'key' | 'value') => Location;
}

export interface ManifestParseError extends Location {
  readonly documentText: DocumentText;
  readonly kind: RefusalKind;
  /** The error as a lower-case clause. It never quotes the manifest. */
  readonly message: string;
}

export interface ReadOptions {
  /** The maximum size of the manifest after its YAML aliases are expanded. */
  readonly maxBytes?: number;
  /**
   * The JSON that kubectl or Helm produced for documents that the built-in YAML parser rejects, keyed by the document's
   * text.
   */
  readonly fallbackJsonByText?: Conversions | undefined;
  /**
   * If true, integers beyond 2^53 are rounded instead of rejected. That is safe for manifests that Helm applies itself,
   * because the cluster gets the exact value from Helm.
   */
  readonly mayRoundIntegers?: boolean;
}

export type Conversions = ReadonlyMap<string, string>;

/**
 * Returns the JSON that kubectl or Helm produced for the documents of a manifest file. It is called only for files that
 * the built-in YAML parser rejects.
 */
export type FindConversions = (text: string) => Conversions | undefined;

const createOffsetToLineConverter = ({ text, line }: DocumentText): ((offset: number) => Location) => {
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

const findOffsetAtPath = (root: ParsedNode | null, path: DocumentPath, part: 'key' | 'value'): number => {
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

const readManifestDocument = (
  documentText: DocumentText,
  budget: AliasBudget,
  { fallbackJsonByText, mayRoundIntegers = false }: ReadOptions = {},
): Result<ManifestDocument, ManifestParseError> => {
  const json = fallbackJsonByText?.get(documentText.text);
  const parsedText: DocumentText = json === undefined ? documentText : { ...documentText, text: json, format: 'json' };
  // If the document was parsed from kubectl's or Helm's JSON conversion, its offsets do not match the user's file.
  // Every position then maps to the start of the document.
  const locateOffset =
    json === undefined ? createOffsetToLineConverter(documentText) : () => ({ line: documentText.line, column: 1 });
  try {
    const parsed = parseDocumentToNodes(parsedText);
    const { value, duplicateKeys } = convertDocumentToJson(parsed, parsedText.format, budget, mayRoundIntegers);
    return ok({
      documentText,
      value,
      duplicateKeys: duplicateKeys.map((duplicate) => ({ ...duplicate, ...locateOffset(duplicate.offset) })),
      locate: (path, part = 'value') => locateOffset(findOffsetAtPath(parsed.root, path, part)),
    });
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
    const cause = error.kind === 'invalid' ? explainMergeConflictOrTemplate(parsedText.text, error.offset) : null;
    const location = locateOffset(error.offset);
    const pasted =
      error.kind === 'invalid' ? findPasteMistake(documentText.text, location.line, documentText.line) : null;
    return problem({ documentText, kind: error.kind, message: cause ?? error.message, ...location, ...pasted });
  }
};

/**
 * Parses the documents of a manifest lazily, one at a time, so that a large file's syntax nodes are never all in
 * memory.
 */
export function* readManifestDocuments(
  text: string,
  { maxBytes = MAX_MANIFEST_BYTES, ...options }: ReadOptions = {},
): Generator<Result<ManifestDocument, ManifestParseError>> {
  const budget: AliasBudget = { remainingBytes: maxBytes - text.length };
  for (const source of splitManifestDocuments(text)) yield readManifestDocument(source, budget, options);
}

/** Parses one document, for callers that split the file themselves to skip documents they do not need. */
export const readSingleManifestDocument = (source: DocumentText): Result<ManifestDocument, ManifestParseError> =>
  readManifestDocument(source, { remainingBytes: MAX_ALIAS_BYTES_PER_DOCUMENT });

/**
 * Returns the size of a manifest with its YAML aliases expanded. Counting stops once it exceeds `maxBytes`, and invalid
 * documents are skipped.
 */
export const measureSizeWithAliasesExpanded = (text: string, maxBytes: number): number => {
  if (estimateMaxAliasExpansion(text) === 1) return text.length;
  const budget: AliasBudget = { remainingBytes: maxBytes - text.length };
  for (const source of splitManifestDocuments(text))
    if (budget.remainingBytes >= 0 && estimateMaxAliasExpansion(source.text) > 1) readManifestDocument(source, budget);
  return maxBytes - budget.remainingBytes;
};

/** A no-break space can leave the YAML valid, and hide the object's `kind` or name. */
export const findPasteMistakeInHeader = ({ documentText, locate }: ManifestDocument) =>
  findPasteMistake(documentText.text, locate(['metadata']).line, documentText.line);
