// Parses one manifest document into YAML nodes. All scalars stay strings until `scalars.ts` resolves their types.
import { Composer, type Document, isScalar, type ParsedNode, Parser } from 'yaml';
import { RefusalError, TOO_DEEP_MESSAGE } from './refusal.ts';
import type { DocumentText } from './split.ts';
import { describeYamlSyntaxError } from './syntax-errors.ts';
import { parseYamlTokens, type SyntaxTree } from './tokens.ts';

export interface ParsedDocument {
  readonly root: ParsedNode | null;
  readonly blockScalars: SyntaxTree['blockScalars'];
}

const COMPOSER_OPTIONS = { schema: 'failsafe', resolveKnownTags: false, merge: false, uniqueKeys: false } as const;

/** These patterns are rejected anywhere in a YAML document. */
const FORBIDDEN_PATTERNS: readonly (readonly [pattern: RegExp, message: string])[] = [
  [/[^\P{Cc}\t\n]|[\uFFFE\uFFFF]/u, 'the text has a control character. Remove it'],
  [/(?<=^|\n)---[^\s#]/, 'text follows `---` on the same line. Move it to the next line'],
];

/** A `%YAML 1.1` directive comes before the `---` of its document, so splitting leaves it in a document of its own. */
const hasOnlyYamlDirectives = (text: string): boolean =>
  /^%YAML /m.test(text) && !/^(?!%YAML |[ \t]*(?:#|$))/m.test(text);

const isEmptyYamlDocument = ({ contents }: Document.Parsed): boolean =>
  contents === null || (isScalar(contents) && contents.range[0] === contents.range[1]);

const parseSyntaxTree = ({ text, format }: Pick<DocumentText, 'text' | 'format'>): SyntaxTree => {
  try {
    // A JSON document is valid YAML 1.2, so it is parsed directly. Only YAML needs its tokens rewritten to match
    // kubectl's parser.
    return format === 'json'
      ? { tokens: [...new Parser().parse(text)], blockScalars: new Map() }
      : parseYamlTokens(text);
  } catch (error) {
    // The YAML parser closes nested collections recursively, so very deep nesting overflows the stack.
    throw error instanceof RangeError ? new RefusalError('unsupported', 0, TOO_DEEP_MESSAGE) : error;
  }
};

export const parseDocumentToNodes = ({ text, format }: DocumentText): ParsedDocument => {
  for (const [pattern, message] of format === 'yaml' ? FORBIDDEN_PATTERNS : []) {
    const offset = text.search(pattern);
    if (offset >= 0) throw new RefusalError('invalid', offset, message);
  }
  if (hasOnlyYamlDirectives(text)) return { root: null, blockScalars: new Map() };
  const { tokens, blockScalars } = parseSyntaxTree({ text, format });
  const [document, ...others] = new Composer(COMPOSER_OPTIONS).compose(tokens, true, text.length);
  // One typo causes many follow-on syntax errors, so only the first is reported.
  const [error] = document?.errors ?? [];
  if (error?.code === 'RESOURCE_EXHAUSTION') throw new RefusalError('unsupported', 0, TOO_DEEP_MESSAGE);
  if (error !== undefined) throw new RefusalError('invalid', error.pos[0], describeYamlSyntaxError(error, text));
  const ignoredDocument = others.find((other) => !isEmptyYamlDocument(other) || other.errors.length > 0);
  if (ignoredDocument !== undefined) {
    const message = 'kubectl would ignore this document. Separate documents with `---`, and use LF or CRLF line ends';
    throw new RefusalError('unsupported', ignoredDocument.range[0], message);
  }
  return { root: document?.contents ?? null, blockScalars };
};
