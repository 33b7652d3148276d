import { ok, problem, type Result } from '../util/units.ts';
import { findPlaceholders, findUnclosedPlaceholders, isPlaceholder, type PlaceholderUse } from './placeholders.ts';

/** Describes how a query language quotes strings and matches names, as far as filling in placeholders requires. */
export interface QueryLanguage {
  readonly quoteCharacters: string;
  /**
   * Formats a Kubernetes name for a placeholder that is not inside quotes. Unset if the query language would misread an
   * unquoted name, for example its hyphen as an operator.
   */
  readonly formatUnquoted?: (name: string) => string;
  /** How the language writes regular expressions. Unset if it has none. */
  readonly regexSyntax?: {
    /**
     * A regular expression that is tested on the query text before a placeholder. It matches if the placeholder is
     * inside one of the query's own regular expressions. Its last capture group is that expression's text up to the
     * placeholder.
     */
    readonly regexContext: RegExp;
    /**
     * True if the query language anchors regular expressions itself, so that they must match the whole value. Otherwise
     * the action adds `^` if a placeholder starts the expression or an alternative, and `$` if it ends one.
     */
    readonly isAnchored: boolean;
    readonly example: string;
  };
  /**
   * Formats the regular expression of `{{pods}}` for use outside of quotes. If unset, the placeholder must be quoted or
   * inside one of the query's regular expressions.
   */
  readonly formatUnquotedPods?: (expression: string) => string;
  /**
   * Matches the query text before a placeholder if the placeholder is used in a substring search. There, stable's name
   * `checkout` would also find `checkout-canary`.
   */
  readonly substringContext?: RegExp;
  /**
   * Matches the query text before a `{{…}}` that is the query language's own template syntax, as in LogQL's
   * `line_format`. Quoted strings in that text have been replaced with `_` characters.
   */
  readonly templateContext?: RegExp;
  /** True if the language supports the `{{target-group}}` placeholder. */
  readonly hasTargetGroups?: true;
}

export const TARGET_GROUP_PLACEHOLDER = 'target-group';

/**
 * Replaces every quoted string in a query with `_` characters of the same length. A search for keywords in the result
 * finds them at their original offsets, and never inside a string.
 */
export const blankQuotedStrings = (text: string, quotes: string): string => {
  if (quotes === '') return text;
  const stringPatterns = [...quotes].map((quote) => `${quote}(?:\\\\.|[^${quote}\\\\])*${quote}`);
  return text.replace(new RegExp(stringPatterns.join('|'), 'gs'), (match) => '_'.repeat(match.length));
};

const isInQueryLanguageTemplate = (
  { quoteCharacters, templateContext }: QueryLanguage,
  text: string,
  offset: number,
): boolean => {
  const blanked = blankQuotedStrings(text, quoteCharacters);
  return blanked[offset] === '_' && templateContext?.test(blanked.slice(0, offset)) === true;
};

/**
 * Returns every `{{…}}` that the action must fill in, including misspelt ones. The query language's own templates are
 * skipped.
 */
export const findQueryPlaceholders = (language: QueryLanguage, text: string): readonly PlaceholderUse[] =>
  findPlaceholders(text).filter(
    ({ name, startOffset }) => isPlaceholder(name) || !isInQueryLanguageTemplate(language, text, startOffset),
  );

/**
 * Returns the offset of each `{{` that is not closed. In `{{{service}},other}`, the first brace belongs to the query
 * language and is not reported.
 */
export const findUnclosedQueryPlaceholders = (language: QueryLanguage, text: string): readonly number[] => {
  const starts = findPlaceholders(text).map(({ startOffset }) => startOffset);
  return findUnclosedPlaceholders(text).filter(
    (at) => !starts.includes(at + 1) && !isInQueryLanguageTemplate(language, text, at),
  );
};

interface PlaceholderContext {
  readonly textBefore: string;
  readonly textAfter: string;
  readonly isQuoted: boolean;
  /**
   * The part of the enclosing regular expression that precedes the placeholder, or null if the placeholder is not
   * inside one.
   */
  readonly regexPrefix: string | null;
}

const getPlaceholderContext = (
  { quoteCharacters, regexSyntax }: QueryLanguage,
  text: string,
  { startOffset, endOffset }: PlaceholderUse,
): PlaceholderContext => ({
  textBefore: text.slice(0, startOffset),
  textAfter: text.slice(endOffset),
  isQuoted: blankQuotedStrings(text, quoteCharacters)[startOffset] === '_',
  regexPrefix: regexSyntax?.regexContext.exec(text.slice(0, startOffset))?.at(-1) ?? null,
});

const LEADING_WILDCARD_PATTERN = /^[-_]?[*%]/;
const OPEN_ENDED_REGEX_PATTERN = /^\)?[-_]?\(?(?:\.[*+]|\[|\\+[wS])|^-["'`/]/;

/**
 * Matches a delimiter, such as `.` or `/`, directly after a placeholder. With it, a prefix or substring search for
 * `checkout` cannot also find `checkout-canary`.
 */
const NAME_DELIMITER_PATTERN = /^(?:[./:,]|\\"|\s+["'`])/;
/**
 * Matches text that ends with a non-regex comparison operator (such as `=`, `:` or `like`) and an opening quote. A
 * regular expression in that string would be compared as plain text.
 */
const LITERAL_COMPARISON_PATTERN = /(?:(?<![~|])[=:]|\blike)\s*["'`]$/i;
/**
 * The placeholders whose value is a name that differs between stable and the canary. `{{pods}}` and `{{target-group}}`
 * also differ, but are not listed. The canary's name contains a hyphen, as in `checkout-canary`, which a query language
 * may read as an operator unless it is quoted.
 */
const VERSION_SPECIFIC_PLACEHOLDERS = ['deployment', 'service'];

/** Returns why a placeholder cannot work at its position in the query, or null if it may work. */
export const findPlaceholderError = (language: QueryLanguage, text: string, use: PlaceholderUse): string | null => {
  const { textBefore, isQuoted, regexPrefix } = getPlaceholderContext(language, text, use);
  const placeholderText = `\`{{${use.name}}}\``;
  if (regexPrefix !== null) return null;
  if (use.name !== 'pods') {
    const lacksQuotes =
      !isQuoted && language.formatUnquoted === undefined && VERSION_SPECIFIC_PLACEHOLDERS.includes(use.name);
    return lacksQuotes ? `${placeholderText} must be quoted` : null;
  }
  if (!isQuoted && language.formatUnquotedPods !== undefined) return null;
  if (language.regexSyntax === undefined)
    return `${placeholderText} is a regular expression, which this provider does not support. Select by \`{{deployment}}\``;
  if (isQuoted && !LITERAL_COMPARISON_PATTERN.test(textBefore)) return null;
  return `${placeholderText} is a regular expression. Use it as in \`${language.regexSyntax.example}\``;
};

/**
 * Returns a warning if a placeholder probably does not have the intended effect at its position in the query, or null.
 * This is only a warning, because the query is not fully parsed.
 */
export const findPlaceholderWarning = (language: QueryLanguage, text: string, use: PlaceholderUse): string | null => {
  const { textBefore, textAfter, isQuoted, regexPrefix } = getPlaceholderContext(language, text, use);
  const placeholderText = `\`{{${use.name}}}\``;
  const example = `\`${language.regexSyntax?.example}\``;
  if (use.name === 'pods') {
    if (regexPrefix !== null || !isQuoted) return null;
    return `${placeholderText} is a regular expression, and matches nothing where the query expects plain text. The usual form is ${example}`;
  }
  if (!VERSION_SPECIFIC_PLACEHOLDERS.includes(use.name)) {
    if (use.name === 'window' || regexPrefix !== null || isQuoted || language.formatUnquoted !== undefined) return null;
    return `${placeholderText} is not in quotes, so it is read as an identifier. Quote it if it is a value`;
  }
  const isPrefix =
    LEADING_WILDCARD_PATTERN.test(textAfter) ||
    (language.substringContext?.test(textBefore) === true && !NAME_DELIMITER_PATTERN.test(textAfter));
  const matchesPartOfName = regexPrefix === null ? isPrefix : OPEN_ENDED_REGEX_PATTERN.test(textAfter);
  if (!matchesPartOfName) return null;
  const alternative = language.regexSyntax === undefined ? '' : `, or write ${example}`;
  return `${placeholderText} seems to match part of a name. The canary's name begins with stable's, so its requests would count for both. Compare a field with the whole name${alternative}`;
};

/**
 * The characters allowed in a placeholder's value. The first pattern is for Kubernetes names and AWS target groups, and
 * the second for the regular expression of `{{pods}}`. No allowed character can end a quoted string in any query
 * language.
 */
const SAFE_NAME_PATTERN = /^[\w./-]*$/;
const SAFE_PODS_REGEX_PATTERN = /^[\w.()|[\]{}-]+$/;

const formatPlaceholderValue = (
  language: QueryLanguage,
  context: PlaceholderContext,
  name: string,
  value: string,
): string => {
  if (context.regexPrefix === null) {
    const formatUnquoted = name === 'pods' ? language.formatUnquotedPods : language.formatUnquoted;
    if (context.isQuoted) return name === 'pods' ? `(${value})` : value;
    return formatUnquoted?.(value) ?? value;
  }
  const expression = name === 'pods' ? `(${value})` : value.replaceAll('.', '[.]');
  if (language.regexSyntax?.isAnchored === true) return expression;
  const isFirst = /^(?:.*\|)?\(*$/s.test(context.regexPrefix);
  const isLast = /^\)*(?:[|"'`]|\/(?:$|[\s)]))/.test(context.textAfter);
  return `${isFirst ? '^' : ''}${expression}${isLast ? '$' : ''}`;
};

/**
 * Fills in the placeholders of a query for a metrics provider. The placeholders are validated again here, because the
 * query may come from the saved rollout state instead of from validated inputs.
 */
export const bindProviderQueryPlaceholders = (
  language: QueryLanguage,
  text: string,
  values: Readonly<Record<string, string>>,
): Result<string, string> => {
  let result = '';
  let offset = 0;
  for (const use of findQueryPlaceholders(language, text)) {
    const value = Object.hasOwn(values, use.name) ? values[use.name] : undefined;
    if (value === undefined) return problem('the query has an unknown placeholder');
    if (!(use.name === 'pods' ? SAFE_PODS_REGEX_PATTERN : SAFE_NAME_PATTERN).test(value))
      return problem(`the value of \`{{${use.name}}}\` would change the structure of the query`);
    const error = findPlaceholderError(language, text, use);
    if (error !== null) return problem(error);
    result +=
      text.slice(offset, use.startOffset) +
      formatPlaceholderValue(language, getPlaceholderContext(language, text, use), use.name, value);
    offset = use.endOffset;
  }
  return ok(result + text.slice(offset));
};
