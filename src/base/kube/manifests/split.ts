// Splits a manifest into documents as kubectl does, before any YAML is parsed. Helm installs its rendered manifest
// through the
// same decoder: https://github.com/kubernetes/apimachinery/blob/v0.34.3/pkg/util/yaml/decoder.go
import { parseJson } from '../../util/shape.ts';

export interface DocumentText {
  /** The document's text, with LF line endings and a final newline. */
  readonly text: string;
  /** The line of the file on which the document starts. */
  readonly line: number;
  readonly format: 'yaml' | 'json';
}

const BYTE_ORDER_MARK = /^\uFEFF/;
/**
 * Matches a `---` document separator. kubectl rejects text after `--- ` on the same line. That is valid YAML, so this
 * parser takes the text as the start of the next document.
 */
const DOCUMENT_SEPARATOR = /(?<=^|\n)---(?:[^\S\n]*(?:#[^\n]*)?\n|(?=[ \t]))/g;
/** YAML 1.1 also treats a lone CR and the NEL character as line endings. */
const OTHER_LINE_ENDS = /\r\n?|\u0085/g;

const countLines = (text: string): number => {
  let count = 0;
  for (let index = text.indexOf('\n'); index >= 0; index = text.indexOf('\n', index + 1)) count += 1;
  return count;
};

const splitYamlDocuments = (stream: string, firstLine: number): readonly DocumentText[] => {
  // kubectl reads line by line, so a block scalar at the end of the file gets a final newline.
  const text = stream.replaceAll('\r\n', '\n').replace(/(?<!\n)$/, '\n');
  const documents: DocumentText[] = [];
  let [start, line] = [0, firstLine];
  const addDocument = (end: number): void => {
    const content = text.slice(start, end).replace(BYTE_ORDER_MARK, '').replace(OTHER_LINE_ENDS, '\n');
    documents.push({ text: content, line, format: 'yaml' });
    line += countLines(content);
  };
  for (const { 0: separator, index } of text.matchAll(DOCUMENT_SEPARATOR)) {
    // A `---` with no document before it stays part of the next document.
    if (index === start) continue;
    addDocument(index);
    const isWholeLine = separator.endsWith('\n');
    start = isWholeLine ? index + separator.length : index;
    if (isWholeLine) line += 1;
  }
  addDocument(text.length);
  return documents;
};

/** Returns the end offset of the JSON object at `start`, or null if there is no valid JSON object there. */
const findJsonObjectEnd = (text: string, start: number): number | null => {
  const opening = /[ \t\r\n]*\{/y;
  opening.lastIndex = start;
  if (!opening.test(text)) return null;
  let [depth, isInString] = [1, false];
  let index = opening.lastIndex;
  for (; depth > 0 && index < text.length; index += 1) {
    const character = text[index];
    if (character === '"') isInString = !isInString;
    else if (isInString) index += character === '\\' ? 1 : 0;
    else if (character === '{') depth += 1;
    else if (character === '}') depth -= 1;
  }
  return parseJson(text.slice(start, index)) === undefined ? null : index;
};

/**
 * Splits a manifest into its documents. It may start with several JSON objects in a row, as `jq` prints them. The rest
 * of the file is split as YAML.
 */
export const splitManifestDocuments = (file: string): readonly DocumentText[] => {
  const text = file.replace(BYTE_ORDER_MARK, '');
  const documents: DocumentText[] = [];
  let [start, line] = [0, 1];
  for (let end = findJsonObjectEnd(text, start); end !== null; end = findJsonObjectEnd(text, start)) {
    const content = text.slice(start, end).replace(/\r\n?/g, '\n');
    documents.push({ text: `${content}\n`, line, format: 'json' });
    line += countLines(content);
    start = end;
  }
  // When kubectl falls back from JSON to YAML, it skips the whitespace up to the end of the line.
  const skippedText = /^\s*\{/.test(text) ? (/^[^\S\n]*\n?/.exec(text.slice(start))?.[0] ?? '') : '';
  return [...documents, ...splitYamlDocuments(text.slice(start + skippedText.length), line + countLines(skippedText))];
};
