// Label matchers, evaluated as Prometheus does.
import { RE2JS } from 're2js';

export interface Matcher {
  /** As written: `code=~"5.."`. */
  readonly text: string;
  readonly label: string;
  readonly operator: string;
  readonly value: string;
  readonly matches: (value: string) => boolean;
}

/** Throws where its regular expression is invalid. */
export const matcherOf = ({ text, label, operator, value }: Omit<Matcher, 'matches'>): Matcher => {
  const isSame = operator === '=' || operator === '!=' ? (one: string) => one === value : expression(value);
  const isNegative = operator.startsWith('!');
  return { text, label, operator, value, matches: (one) => isSame(one) !== isNegative };
};

/**
 * RE2 itself, in linear time whatever the expression: JavaScript's own engine reads some of them in another way and can be
 * kept busy for ever. Anchored on both sides, and a dot is any character, as in Prometheus. Throws where it is wrong.
 */
const expression = (source: string): ((value: string) => boolean) => {
  const compiled = RE2JS.compile(source, RE2JS.DOTALL);
  // Series follow each other with the same pod, path or code.
  let last: { readonly value: string; readonly matches: boolean } | null = null;
  return (value) => {
    if (last?.value !== value) last = { value, matches: compiled.matches(value) };
    return last.matches;
  };
};

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** A string of PromQL, which follows Go: in backticks it is what it says. */
export const unquote = (literal: string): string => {
  const inside = literal.slice(1, -1);
  if (literal.startsWith('`')) return inside;
  return inside.replace(
    /\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-7]{3})|(.))/gs,
    (all: string, byte?: string, short?: string, long?: string, octal?: string, char?: string) => {
      const hex = byte ?? short ?? long;
      if (char !== undefined) return ESCAPES[char] ?? char;
      const code = hex === undefined ? Number.parseInt(octal ?? '', 8) : Number.parseInt(hex, 16);
      return code <= 0x10ffff ? String.fromCodePoint(code) : all;
    },
  );
};
