// Stands between the lexer and the parser of the `yaml` package, which follow YAML 1.2. kubectl's scanner descends from libyaml,
// and is more lenient: https://github.com/yaml/go-yaml/blob/v2.4.3/scannerc.go
// A token is rewritten where that gives kubectl's result, and refused where the two would silently disagree. Rewriting keeps all
// offsets, so that nodes and errors point into the original text.
import { CST, Lexer, Parser } from 'yaml';
import { readBlockScalar } from './block-scalar.ts';
import { MAX_DEPTH, RefusalError, TOO_DEEP } from './refusal.ts';
import { BAD_ANCHOR, BAD_TAG, MISALIGNED, UNCLOSED_BRACKET, UNKNOWN_ALIAS } from './syntax-errors.ts';

export interface SyntaxTree {
  readonly tokens: readonly CST.Token[];
  /** The values of block scalars, by offset. The tree has a placeholder for each. */
  readonly blockScalars: ReadonlyMap<number, string>;
}

interface Scan {
  readonly text: string;
  readonly parser: Parser;
  readonly tokens: CST.Token[];
  readonly blockScalars: Map<number, string>;
  /** Whitespace that the parser has not seen yet, because a block scalar may follow. */
  readonly heldBack: string[];
  offset: number;
  flowDepth: number;
  dashValues: number;
  followsPlainScalar: boolean;
}

/** Each needs a new lexer with a copy of the remaining text. */
const MAX_DASH_VALUES = 1_000;

/** YAML 1.1 ends a line at these two characters, and YAML 1.2 does not. Within a word in quotes, both keep them. */
const LINE_SEPARATOR = /[\u2028\u2029]/;
const LINE_SEPARATOR_BESIDE_SPACE = /[ \t\n\\][\u2028\u2029]|[\u2028\u2029](?:[ \t\n]|---|\.\.\.)/;

const refuse = (scan: Scan, message: string): never => {
  throw new RefusalError('invalid', scan.offset, message);
};

const isQuoted = (type: CST.TokenType | null): boolean =>
  type === 'double-quoted-scalar' || type === 'single-quoted-scalar';

const findColumn = ({ text, offset }: Scan): number => offset - text.lastIndexOf('\n', offset) - 1;

const send = (scan: Scan, ...sources: readonly string[]): void => {
  for (const source of [...scan.heldBack.splice(0), ...sources])
    for (const token of scan.parser.next(source)) scan.tokens.push(token);
};

const holdSpaces = (scan: Scan, count: number): void => {
  if (count > 0) scan.heldBack.push(' '.repeat(count));
};

const refuseLineSeparator = (scan: Scan, source: string, pattern: RegExp = LINE_SEPARATOR): void => {
  if (pattern.test(source)) refuse(scan, 'the text has a Unicode line separator (U+2028 or U+2029). Remove it');
};

/** kubectl allows `|` on a line of its own in the column of its key. The parser gets a placeholder on the key's line. */
const sendBlockScalar = (scan: Scan): void => {
  const { text, offset } = scan;
  const parent = scan.parser.stack.findLast((token) => token.type === 'block-map' || token.type === 'block-seq');
  const parentIndent = parent?.indent ?? -1;
  if (findColumn(scan) < parentIndent) refuse(scan, '`|` or `>` is indented less than its key');
  const { value, end } = readBlockScalar(text, offset, parentIndent);
  refuseLineSeparator(scan, text.slice(offset, end));
  scan.blockScalars.set(offset, value);
  holdSpaces(scan, scan.heldBack.splice(0).join('').length);
  send(scan, CST.SCALAR, '~');
  holdSpaces(scan, end - offset - 2);
  scan.heldBack.push('\n');
  scan.offset = end;
};

/** kubectl accepts the escape `\'`, which YAML does not have. */
const sendDoubleQuoted = (scan: Scan, source: string): void => {
  const rewritten = source.replace(/\\(?:\n[ \t]*\n|.)/gs, (sequence) => {
    if (sequence.length > 2) refuse(scan, 'an empty line follows a `\\` in a quoted value. Write `\\n` instead');
    return sequence === "\\'" ? "'" : sequence;
  });
  send(scan, rewritten);
  holdSpaces(scan, source.length - rewritten.length);
};

/** The `yaml` package drops the value of a `? key` whose `:` is in another column. */
const isMisalignedColon = (scan: Scan): boolean => {
  if (!scan.heldBack.includes('\n')) return false;
  const column = findColumn(scan);
  return !scan.parser.stack.some((token) => token.type === 'block-map' && token.indent === column);
};

/** Refuses the tokens that the `yaml` package would accept with another meaning than kubectl. */
const refuseAmbiguousToken = (scan: Scan, source: string, type: CST.TokenType | null): void => {
  const isFollowedByText = /[^ \t\n]/.test(scan.text.charAt(scan.offset + source.length));
  if (type === 'flow-error-end') refuse(scan, UNCLOSED_BRACKET);
  if (type === 'byte-order-mark') refuse(scan, 'a line starts with a byte order mark (U+FEFF). Remove it');
  if (scan.flowDepth > 0 && type === 'scalar' && /^[?:]/.test(source))
    refuse(scan, 'a value in `[ ]` or `{ }` starts with `?` or `:`. Put it in quotes');
  if (scan.flowDepth > 0 && type === 'map-value-ind' && scan.followsPlainScalar && isFollowedByText)
    refuse(scan, 'a `:` in `[ ]` or `{ }` has no space after it. Add one, or put the value in quotes');
  if ((type === 'anchor' || type === 'alias') && !/^.[\w-]+$/.test(source))
    refuse(scan, type === 'alias' ? UNKNOWN_ALIAS : BAD_ANCHOR);
  if (type === 'tag' && (isFollowedByText || source.includes('%'))) refuse(scan, BAD_TAG);
  if (scan.flowDepth === 0 && type === 'map-value-ind' && isMisalignedColon(scan)) refuse(scan, MISALIGNED);
  refuseLineSeparator(scan, source, isQuoted(type) ? LINE_SEPARATOR_BESIDE_SPACE : LINE_SEPARATOR);
};

const sendToken = (scan: Scan, source: string, type: CST.TokenType | null): void => {
  if (type === 'flow-seq-start' || type === 'flow-map-start') scan.flowDepth += 1;
  if (scan.flowDepth > 0 && (type === 'flow-seq-end' || type === 'flow-map-end')) scan.flowDepth -= 1;
  if (scan.flowDepth > MAX_DEPTH) throw new RefusalError('unsupported', 0, TOO_DEEP);

  const isWhitespace = type === 'space' || type === 'newline';
  if (isWhitespace) scan.heldBack.push(source);
  // kubectl needs no space before a comment.
  else if (type === 'comment') holdSpaces(scan, source.length);
  else if (type === 'double-quoted-scalar') sendDoubleQuoted(scan, source);
  else if (type === 'scalar') send(scan, CST.SCALAR, source);
  else send(scan, source);
  if (!isWhitespace) scan.followsPlainScalar = type === 'scalar';
  scan.offset += source.length;
};

/**
 * kubectl ignores indentation within brackets and quotes. So does a lexer that starts there, because it knows no enclosing block.
 * A quoted value that does not end its line was not cut short, and may be a key.
 */
const needsNewLexer = (scan: Scan, source: string, type: CST.TokenType | null): boolean => {
  if (scan.flowDepth > 0) return false;
  if (type === 'flow-seq-start' || type === 'flow-map-start') return true;
  return isQuoted(type) && scan.text[scan.offset + source.length] === '\n';
};

/** Each lexer announces a document, also one that takes over in the middle of it. */
const startDocument = (scan: Scan): void => {
  if (scan.parser.stack.length === 0 || scan.parser.stack[0]?.type === 'doc-end') send(scan, CST.DOCUMENT);
};

/** Starts a lexer at the current offset, inside as many brackets as are open there. */
function* lex(scan: Scan): Generator<{ readonly source: string; readonly type: CST.TokenType | null }> {
  let bracketsToSkip = scan.flowDepth;
  let isPlainScalar = false;
  for (const source of new Lexer().lex('['.repeat(bracketsToSkip) + scan.text.slice(scan.offset))) {
    if (isPlainScalar) yield { source, type: 'scalar' };
    else if (source === '[' && bracketsToSkip > 0) bracketsToSkip -= 1;
    else if (source !== CST.SCALAR) yield { source, type: CST.tokenType(source) };
    isPlainScalar = source === CST.SCALAR;
  }
}

/** Returns when the text ends, or when a new lexer must take over. */
const runLexer = (scan: Scan): void => {
  const start = scan.offset;
  for (const { source, type } of lex(scan)) {
    if (type === 'doc-mode') {
      startDocument(scan);
      continue;
    }
    if (scan.offset > start && needsNewLexer(scan, source, type)) return;
    if (type === 'block-scalar-header' && scan.flowDepth === 0) {
      sendBlockScalar(scan);
      return;
    }
    // For kubectl, the dash of `[cat, -]` is a value.
    const isDashValue =
      type === 'seq-item-ind' && scan.flowDepth > 0 && /[,\]}]/.test(scan.text.charAt(scan.offset + 1));
    refuseAmbiguousToken(scan, source, type);
    sendToken(scan, source, isDashValue ? 'scalar' : type);
    if (isDashValue) {
      scan.dashValues += 1;
      if (scan.dashValues > MAX_DASH_VALUES) refuse(scan, 'too many values are a single `-`. Put them in quotes');
      return;
    }
  }
  scan.offset = scan.text.length;
};

export const parseTokens = (text: string): SyntaxTree => {
  const scan: Scan = {
    text,
    parser: new Parser(),
    tokens: [],
    blockScalars: new Map(),
    heldBack: [],
    offset: 0,
    flowDepth: 0,
    dashValues: 0,
    followsPlainScalar: false,
  };
  while (scan.offset < text.length) runLexer(scan);
  send(scan);
  return { tokens: [...scan.tokens, ...scan.parser.end()], blockScalars: scan.blockScalars };
};
