// Parses one document into nodes. All scalars are still text: `scalars.ts` gives them their types.
import { Composer, type Document, isScalar, type ParsedNode, Parser } from 'yaml';
import { RefusalError, TOO_DEEP } from './refusal.ts';
import type { DocumentText } from './split.ts';
import { describeSyntaxError } from './syntax-errors.ts';
import { parseTokens, type SyntaxTree } from './tokens.ts';

export interface ParsedDocument {
  readonly root: ParsedNode | null;
  readonly blockScalars: SyntaxTree['blockScalars'];
}

const OPTIONS = { schema: 'failsafe', resolveKnownTags: false, merge: false, uniqueKeys: false } as const;

/** Text that is refused wherever it stands. */
const FORBIDDEN: readonly (readonly [pattern: RegExp, message: string])[] = [
  [/[^\P{Cc}\t\n]|[\uFFFE\uFFFF]/u, 'the text has a control character. Remove it'],
  [/(?<=^|\n)---[^\s#]/, 'text follows `---` on the same line. Move it to the next line'],
];

/** `%YAML 1.1` stands before the `---` of its document, so it is split off from it. */
const isOnlyDirectives = (text: string): boolean => /^%YAML /m.test(text) && !/^(?!%YAML |[ \t]*(?:#|$))/m.test(text);

const isEmpty = ({ contents }: Document.Parsed): boolean =>
  contents === null || (isScalar(contents) && contents.range[0] === contents.range[1]);

const parseTree = ({ text, format }: Pick<DocumentText, 'text' | 'format'>): SyntaxTree => {
  try {
    // Valid JSON is valid YAML 1.2, so its tokens need no rewriting.
    return format === 'json' ? { tokens: [...new Parser().parse(text)], blockScalars: new Map() } : parseTokens(text);
  } catch (error) {
    // The parser closes nested collections by recursion.
    throw error instanceof RangeError ? new RefusalError('unsupported', 0, TOO_DEEP) : error;
  }
};

export const parseDocument = ({ text, format }: DocumentText): ParsedDocument => {
  for (const [pattern, message] of format === 'yaml' ? FORBIDDEN : []) {
    const offset = text.search(pattern);
    if (offset >= 0) throw new RefusalError('invalid', offset, message);
  }
  if (isOnlyDirectives(text)) return { root: null, blockScalars: new Map() };
  const { tokens, blockScalars } = parseTree({ text, format });
  const [document, ...others] = new Composer(OPTIONS).compose(tokens, true, text.length);
  // One typo causes errors in all that follows, so only the first is reported.
  const [error] = document?.errors ?? [];
  if (error?.code === 'RESOURCE_EXHAUSTION') throw new RefusalError('unsupported', 0, TOO_DEEP);
  if (error !== undefined) throw new RefusalError('invalid', error.pos[0], describeSyntaxError(error, text));
  const ignored = others.find((other) => !isEmpty(other) || other.errors.length > 0);
  if (ignored !== undefined) {
    const message = 'kubectl would ignore this document. Separate documents with `---`, and use LF or CRLF line ends';
    throw new RefusalError('unsupported', ignored.range[0], message);
  }
  return { root: document?.contents ?? null, blockScalars };
};
