// Evaluates PromQL label matchers the way Prometheus does.
import { RE2JS } from 're2js';

export interface LabelMatcher {
  /** The matcher as it is written in the query, such as `code=~"5.."`. */
  readonly text: string;
  readonly label: string;
  readonly operator: string;
  readonly value: string;
  readonly matches: (value: string) => boolean;
}

/** Compiles a PromQL label matcher into a predicate. Throws if its regular expression is invalid. */
export const compileLabelMatcher = ({ text, label, operator, value }: Omit<LabelMatcher, 'matches'>): LabelMatcher => {
  const matchesValue =
    operator === '=' || operator === '!=' ? (labelValue: string) => labelValue === value : compileLabelRegex(value);
  const isNegative = operator.startsWith('!');
  return { text, label, operator, value, matches: (labelValue) => matchesValue(labelValue) !== isNegative };
};

/**
 * Compiles a label regex with RE2, which always matches in linear time. JavaScript's engine interprets some patterns
 * differently, and can backtrack almost forever. As in Prometheus, the pattern is anchored at both ends and a dot
 * matches any character. Throws if the pattern is invalid.
 */
const compileLabelRegex = (source: string): ((value: string) => boolean) => {
  const compiled = RE2JS.compile(source, RE2JS.DOTALL);
  // The last result is cached, because consecutive series often have the same pod, path or status code.
  let lastResult: { readonly value: string; readonly matches: boolean } | null = null;
  return (value) => {
    if (lastResult?.value !== value) lastResult = { value, matches: compiled.matches(value) };
    return lastResult.matches;
  };
};

const ESCAPE_CHARACTERS: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** Unquotes a PromQL string literal. Escapes follow Go's rules, and a string in backticks has none. */
export const unquotePromqlString = (literal: string): string => {
  const content = literal.slice(1, -1);
  if (literal.startsWith('`')) return content;
  return content.replace(
    /\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-7]{3})|(.))/gs,
    (sequence: string, byte?: string, short?: string, long?: string, octal?: string, char?: string) => {
      const hex = byte ?? short ?? long;
      if (char !== undefined) return ESCAPE_CHARACTERS[char] ?? char;
      const code = hex === undefined ? Number.parseInt(octal ?? '', 8) : Number.parseInt(hex, 16);
      return code <= 0x10ffff ? String.fromCodePoint(code) : sequence;
    },
  );
};

export const createLabelMatcher = (label: string, operator: string, value: string): LabelMatcher => {
  const name = /^\w+$/.test(label) ? label : JSON.stringify(label);
  return compileLabelMatcher({ text: `${name}${operator}${JSON.stringify(value)}`, label, operator, value });
};

/** Returns a matcher's value as a regular expression. Braces stay as they are, because placeholders have them. */
export const toMatcherPattern = ({ operator, value }: LabelMatcher): string =>
  operator.endsWith('~') ? value : value.replace(/[.*+?^$()|[\]\\]/g, '\\$&');

export const formatSelector = (metric: string, matchers: readonly LabelMatcher[]): string => {
  const texts = matchers.map(({ text }) => text);
  return /^[\w:]+$/.test(metric)
    ? `${metric}{${texts.join(', ')}}`
    : `{${[JSON.stringify(metric), ...texts].join(', ')}}`;
};

export const listMatchersMissingFromSelector = (
  matchers: readonly LabelMatcher[],
  selector: { readonly matchers: readonly LabelMatcher[] },
): readonly LabelMatcher[] =>
  matchers.filter(
    ({ label, operator, value }) =>
      !selector.matchers.some((other) => other.label === label && other.operator === operator && other.value === value),
  );
