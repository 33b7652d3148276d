// Parses the regular expressions that mean the same in RE2 (Envoy, Go), PCRE (NGINX) and Rust's regex crate (Linkerd).
import { RE2JS, RE2JSException } from 're2js';
import { ok, problem, type Result } from '../units.ts';

export type RegexNode =
  /** A `character` is a literal, a dot or a class. An `anchor` is `^`, `$` or `\b`. */
  | { readonly kind: 'character' | 'anchor'; readonly source: string }
  | { readonly kind: 'group'; readonly alternatives: RegexAlternatives }
  /** `max` is null if the repetition has no upper limit. */
  | { readonly kind: 'repetition'; readonly node: RegexNode; readonly min: number; readonly max: number | null };

export type RegexAlternatives = readonly (readonly RegexNode[])[];

export interface PortableRegex {
  readonly ignoresCase: boolean;
  readonly alternatives: RegexAlternatives;
}

export const IGNORE_CASE_FLAG = '(?i)';

/** Splits a valid regex into classes, escapes, group openers, quantifiers and single characters. */
const REGEX_TOKENS =
  /\[\^?(?:\\.|[^\]\\])*\]|\\x[0-7][\dA-Fa-f]|\\.|\(\?.|(?:[*+?]|\{(?:0|[1-9]\d*)(?:,(?:0|[1-9]\d*)?)?\})\??|./g;
/** Splits the content of a character class into shorthands such as `\d`, single characters and ranges. */
const CLASS_ITEMS = /(\\[dswDSW])|(\\x[0-7][\dA-Fa-f]|\\.|.)(?:-(\\x[0-7][\dA-Fa-f]|\\.|.))?/g;

export const toRegexHexEscape = (character: string): string =>
  `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;

/** Escapes a literal text. Quotes become hex escapes, so that the regex cannot end a string in a proxy's config. */
export const escapePortableRegexText = (text: string): string =>
  text.replace(/[\\^$.|?*+()[\]{}]/g, '\\$&').replace(/["'`]/g, toRegexHexEscape);

/** Returns the printable character that a token stands for, or null for other escapes, such as `\p` or `\Q`. */
const readLiteralToken = (token: string): string | null => {
  if (/^\\x[2-7].$/.test(token) && !/7f/i.test(token)) return String.fromCharCode(Number.parseInt(token.slice(2), 16));
  return /^(.|\\[^A-Za-z0-9])$/.test(token) ? token.slice(-1) : null;
};

/** Escapes punctuation that is special in any engine's classes. PCRE rejects `[\w-.]`, and Rust reads `&&` as "and". */
const normaliseCharacterClass = (token: string): string | null => {
  const opener = token.startsWith('[^') ? '[^' : '[';
  const items: string[] = [];
  for (const [, shorthand, first = '', last] of token.slice(opener.length, -1).matchAll(CLASS_ITEMS)) {
    if (shorthand !== undefined) {
      items.push(shorthand);
      continue;
    }
    const bounds: string[] = [];
    for (const bound of last === undefined ? [first] : [first, last]) {
      const character = readLiteralToken(bound);
      if (character === null || bound === '[') return null;
      bounds.push(/[-&~:=]/.test(character) ? toRegexHexEscape(character) : escapePortableRegexText(character));
    }
    items.push(bounds.join('-'));
  }
  return items.length === 0 ? null : `${opener}${items.join('')}]`;
};

const parseCharacterOrAnchor = (token: string): RegexNode | null => {
  if (['^', '$', '\\b'].includes(token)) return { kind: 'anchor', source: token };
  if (/^(\.|\\[dswDSW])$/.test(token)) return { kind: 'character', source: token };
  if (token.startsWith('[')) {
    const source = normaliseCharacterClass(token);
    return source === null ? null : { kind: 'character', source };
  }
  // Engines disagree on whether a brace such as that of `a{,3}` starts a quantifier.
  const character = token === '{' ? null : readLiteralToken(token);
  return character === null ? null : { kind: 'character', source: escapePortableRegexText(character) };
};

/** Returns null if the token is not a quantifier. A lazy quantifier accepts the same values as a greedy one. */
const parseQuantifier = (token: string): { readonly min: number; readonly max: number | null } | null => {
  if (token.startsWith('*')) return { min: 0, max: null };
  if (token.startsWith('+')) return { min: 1, max: null };
  if (token.startsWith('?')) return { min: 0, max: 1 };
  const [, min, max = min] = /^\{(\d+)(?:,(\d*))?\}/.exec(token) ?? [];
  if (min === undefined) return null;
  return { min: Number(min), max: max === '' ? null : Number(max) };
};

/** Consumes the tokens up to the end of the current group. Fails with the first token that is not portable. */
const parseAlternatives = (tokens: string[]): Result<RegexAlternatives, string> => {
  let sequence: RegexNode[] = [];
  const alternatives = [sequence];
  for (let token = tokens.shift(); token !== undefined && token !== ')'; token = tokens.shift()) {
    const quantifier = parseQuantifier(token);
    if (token === '|') {
      sequence = [];
      alternatives.push(sequence);
    } else if (token === '(' || token === '(?:') {
      const group = parseAlternatives(tokens);
      if (!group.ok) return group;
      sequence.push({ kind: 'group', alternatives: group.value });
    } else if (quantifier !== null) {
      // RE2 does not limit the counts inside a group that is repeated zero times.
      if (quantifier.max === 0) return problem(token);
      const node = sequence.pop();
      if (node === undefined || node.kind === 'anchor') return problem(`${node?.source ?? ''}${token}`);
      sequence.push({ kind: 'repetition', node, ...quantifier });
    } else {
      const node = parseCharacterOrAnchor(token);
      if (node === null) return problem(token);
      sequence.push(node);
    }
  }
  return ok(alternatives);
};

/** Fails with a clause about the regex, followed by advice. */
export const parsePortableRegex = (source: string): Result<PortableRegex, string> => {
  if (/[^ -~]/.test(source)) return problem('may only contain printable ASCII characters. Use `.+` for the others');
  try {
    RE2JS.compile(source);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    const reason = error.message.replace(/^error parsing regexp: /, '');
    return problem(
      `is invalid (${reason}). Use RE2 syntax, such as \`.*beta.*\`, without lookarounds or backreferences`,
    );
  }
  const ignoresCase = source.startsWith(IGNORE_CASE_FLAG);
  const body = ignoresCase ? source.slice(IGNORE_CASE_FLAG.length) : source;
  const alternatives = parseAlternatives(body.match(REGEX_TOKENS) ?? []);
  if (alternatives.ok) return ok({ ignoresCase, alternatives: alternatives.value });
  return problem(
    `has unsupported syntax at \`${alternatives.problem}\`. Use literals, classes such as \`[a-z]\` or \`\\d\`, unnamed groups, quantifiers, and \`(?i)\` only at the start`,
  );
};
