// Rewrites the tokens between the lexer and the parser of the `yaml` package, so that it reads YAML as kubectl does.
// The package follows YAML 1.2, while kubectl's scanner is more lenient:
// https://github.com/yaml/go-yaml/blob/v2.4.3/scannerc.go
//
// A token is rejected if the two parsers would silently disagree about it. Rewriting preserves all offsets, so that
// nodes and errors point into the original text.
import { CST, Lexer, Parser } from 'yaml';
import { readBlockScalar } from './block-scalar.ts';
import { MAX_DEPTH, RefusalError, TOO_DEEP_MESSAGE } from './refusal.ts';
import { BAD_ANCHOR, BAD_TAG, MISALIGNED, UNCLOSED_BRACKET, UNKNOWN_ALIAS } from './syntax-errors.ts';

export interface SyntaxTree {
  readonly tokens: readonly CST.Token[];
  /** The values of block scalars, keyed by offset. The syntax tree has only a placeholder for each. */
  readonly blockScalars: ReadonlyMap<number, string>;
}

interface ScanState {
  readonly text: string;
  readonly parser: Parser;
  readonly tokens: CST.Token[];
  readonly blockScalars: Map<number, string>;
  /** Whitespace that the parser has not seen yet, because a block scalar may follow. */
  readonly pendingWhitespace: string[];
  offset: number;
  flowDepth: number;
  dashValueCount: number;
  followsPlainScalar: boolean;
}

/**
 * The limit on lone `-` values inside brackets, as in `[cat, -]`, in one YAML document. Each is expensive, because it
 * needs a new lexer with a copy of the remaining text.
 */
const MAX_DASH_VALUES = 1_000;

/**
 * Matches U+2028 and U+2029, which are rejected because YAML 1.1 treats them as line breaks and YAML 1.2 does not. They
 * are allowed in the middle of a quoted word, where both versions keep them.
 */
const LINE_SEPARATOR = /[\u2028\u2029]/;
const LINE_SEPARATOR_BESIDE_SPACE = /[ \t\n\\][\u2028\u2029]|[\u2028\u2029](?:[ \t\n]|---|\.\.\.)/;

const throwSyntaxError = (scan: ScanState, message: string): never => {
  throw new RefusalError('invalid', scan.offset, message);
};

const isQuotedScalar = (type: CST.TokenType | null): boolean =>
  type === 'double-quoted-scalar' || type === 'single-quoted-scalar';

const getCurrentColumn = ({ text, offset }: ScanState): number => offset - text.lastIndexOf('\n', offset) - 1;

const sendTextToYamlParser = (scan: ScanState, ...sources: readonly string[]): void => {
  for (const source of [...scan.pendingWhitespace.splice(0), ...sources])
    for (const token of scan.parser.next(source)) scan.tokens.push(token);
};

const queuePendingSpaces = (scan: ScanState, count: number): void => {
  if (count > 0) scan.pendingWhitespace.push(' '.repeat(count));
};

const rejectUnicodeLineSeparator = (scan: ScanState, source: string, pattern: RegExp = LINE_SEPARATOR): void => {
  if (pattern.test(source))
    throwSyntaxError(scan, 'the text has a Unicode line separator (U+2028 or U+2029). Remove it');
};

/**
 * Reads a YAML block scalar, and gives the parser a placeholder for it on the line of its key. kubectl allows `|` on a
 * line of its own in the key's column, which the `yaml` package would not accept.
 */
const sendBlockScalarToParser = (scan: ScanState): void => {
  const { text, offset } = scan;
  const parent = scan.parser.stack.findLast((token) => token.type === 'block-map' || token.type === 'block-seq');
  const parentIndent = parent?.indent ?? -1;
  if (getCurrentColumn(scan) < parentIndent) throwSyntaxError(scan, '`|` or `>` is indented less than its key');
  const { value, endOffset } = readBlockScalar(text, offset, parentIndent);
  rejectUnicodeLineSeparator(scan, text.slice(offset, endOffset));
  scan.blockScalars.set(offset, value);
  queuePendingSpaces(scan, scan.pendingWhitespace.splice(0).join('').length);
  sendTextToYamlParser(scan, CST.SCALAR, '~');
  queuePendingSpaces(scan, endOffset - offset - 2);
  scan.pendingWhitespace.push('\n');
  scan.offset = endOffset;
};

/** kubectl accepts the escape `\'`, which YAML does not have. */
const sendDoubleQuotedToParser = (scan: ScanState, source: string): void => {
  const rewritten = source.replace(/\\(?:\n[ \t]*\n|.)/gs, (sequence) => {
    if (sequence.length > 2)
      throwSyntaxError(scan, 'an empty line follows a `\\` in a quoted value. Write `\\n` instead');
    return sequence === "\\'" ? "'" : sequence;
  });
  sendTextToYamlParser(scan, rewritten);
  queuePendingSpaces(scan, source.length - rewritten.length);
};

/**
 * True if a `:` starts a line in a column where no enclosing YAML map has its keys. That colon is rejected, because the
 * `yaml` package would drop the value of the `? key` before it.
 */
const isMisalignedColon = (scan: ScanState): boolean => {
  if (!scan.pendingWhitespace.includes('\n')) return false;
  const column = getCurrentColumn(scan);
  return !scan.parser.stack.some((token) => token.type === 'block-map' && token.indent === column);
};

/** Rejects tokens that the `yaml` package would accept but interpret differently from kubectl. */
const rejectAmbiguousToken = (scan: ScanState, source: string, type: CST.TokenType | null): void => {
  const isFollowedByText = /[^ \t\n]/.test(scan.text.charAt(scan.offset + source.length));
  if (type === 'flow-error-end') throwSyntaxError(scan, UNCLOSED_BRACKET);
  if (type === 'byte-order-mark') throwSyntaxError(scan, 'a line starts with a byte order mark (U+FEFF). Remove it');
  if (scan.flowDepth > 0 && type === 'scalar' && /^[?:]/.test(source))
    throwSyntaxError(scan, 'a value in `[ ]` or `{ }` starts with `?` or `:`. Put it in quotes');
  if (scan.flowDepth > 0 && type === 'map-value-ind' && scan.followsPlainScalar && isFollowedByText)
    throwSyntaxError(scan, 'a `:` in `[ ]` or `{ }` has no space after it. Add one, or put the value in quotes');
  if ((type === 'anchor' || type === 'alias') && !/^.[\w-]+$/.test(source))
    throwSyntaxError(scan, type === 'alias' ? UNKNOWN_ALIAS : BAD_ANCHOR);
  if (type === 'tag' && (isFollowedByText || source.includes('%'))) throwSyntaxError(scan, BAD_TAG);
  if (scan.flowDepth === 0 && type === 'map-value-ind' && isMisalignedColon(scan)) throwSyntaxError(scan, MISALIGNED);
  rejectUnicodeLineSeparator(scan, source, isQuotedScalar(type) ? LINE_SEPARATOR_BESIDE_SPACE : LINE_SEPARATOR);
};

const sendTokenToParser = (scan: ScanState, source: string, type: CST.TokenType | null): void => {
  if (type === 'flow-seq-start' || type === 'flow-map-start') scan.flowDepth += 1;
  if (scan.flowDepth > 0 && (type === 'flow-seq-end' || type === 'flow-map-end')) scan.flowDepth -= 1;
  if (scan.flowDepth > MAX_DEPTH) throw new RefusalError('unsupported', 0, TOO_DEEP_MESSAGE);

  const isWhitespace = type === 'space' || type === 'newline';
  if (isWhitespace) scan.pendingWhitespace.push(source);
  // A comment is replaced with spaces, because kubectl accepts one without a space before it, and YAML 1.2 does not.
  else if (type === 'comment') queuePendingSpaces(scan, source.length);
  else if (type === 'double-quoted-scalar') sendDoubleQuotedToParser(scan, source);
  else if (type === 'scalar') sendTextToYamlParser(scan, CST.SCALAR, source);
  else sendTextToYamlParser(scan, source);
  if (!isWhitespace) scan.followsPlainScalar = type === 'scalar';
  scan.offset += source.length;
};

/**
 * True if a new YAML lexer must take over at this opening bracket or quote. kubectl ignores indentation inside brackets
 * and quotes. A lexer that starts at the bracket or quote ignores it too, because it has not seen the enclosing block.
 * A quoted value that ends mid-line needs no new lexer, because it was lexed completely and may be a key.
 */
const shouldRestartLexer = (scan: ScanState, source: string, type: CST.TokenType | null): boolean => {
  if (scan.flowDepth > 0) return false;
  if (type === 'flow-seq-start' || type === 'flow-map-start') return true;
  return isQuotedScalar(type) && scan.text[scan.offset + source.length] === '\n';
};

/**
 * Every new lexer emits a document start, even in the middle of a document, so it is forwarded only if no document is
 * open.
 */
const sendDocumentStartToParser = (scan: ScanState): void => {
  if (scan.parser.stack.length === 0 || scan.parser.stack[0]?.type === 'doc-end')
    sendTextToYamlParser(scan, CST.DOCUMENT);
};

/**
 * Starts a YAML lexer at the current offset. The lexer first gets one `[` for each bracket that is open there, so that
 * it continues at the same nesting depth.
 */
function* lexFromCurrentOffset(
  scan: ScanState,
): Generator<{ readonly source: string; readonly type: CST.TokenType | null }> {
  let bracketsToSkip = scan.flowDepth;
  let isPlainScalar = false;
  for (const source of new Lexer().lex('['.repeat(bracketsToSkip) + scan.text.slice(scan.offset))) {
    if (isPlainScalar) yield { source, type: 'scalar' };
    else if (source === '[' && bracketsToSkip > 0) bracketsToSkip -= 1;
    else if (source !== CST.SCALAR) yield { source, type: CST.tokenType(source) };
    isPlainScalar = source === CST.SCALAR;
  }
}

/** Feeds tokens to the parser until the text ends or a new lexer must take over. */
const feedLexerTokensToParser = (scan: ScanState): void => {
  const start = scan.offset;
  for (const { source, type } of lexFromCurrentOffset(scan)) {
    if (type === 'doc-mode') {
      sendDocumentStartToParser(scan);
      continue;
    }
    if (scan.offset > start && shouldRestartLexer(scan, source, type)) return;
    if (type === 'block-scalar-header' && scan.flowDepth === 0) {
      sendBlockScalarToParser(scan);
      return;
    }
    // kubectl reads the dash in `[cat, -]` as a string value.
    const isDashValue =
      type === 'seq-item-ind' && scan.flowDepth > 0 && /[,\]}]/.test(scan.text.charAt(scan.offset + 1));
    rejectAmbiguousToken(scan, source, type);
    sendTokenToParser(scan, source, isDashValue ? 'scalar' : type);
    if (isDashValue) {
      scan.dashValueCount += 1;
      if (scan.dashValueCount > MAX_DASH_VALUES)
        throwSyntaxError(scan, 'too many values are a single `-`. Put them in quotes');
      return;
    }
  }
  scan.offset = scan.text.length;
};

export const parseYamlTokens = (text: string): SyntaxTree => {
  const scan: ScanState = {
    text,
    parser: new Parser(),
    tokens: [],
    blockScalars: new Map(),
    pendingWhitespace: [],
    offset: 0,
    flowDepth: 0,
    dashValueCount: 0,
    followsPlainScalar: false,
  };
  while (scan.offset < text.length) feedLexerTokensToParser(scan);
  sendTextToYamlParser(scan);
  return { tokens: [...scan.tokens, ...scan.parser.end()], blockScalars: scan.blockScalars };
};
