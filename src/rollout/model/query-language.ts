import { ok, problem, type Result } from '../../util/units.ts';
import { isPlaceholder, type PlaceholderUse, placeholdersIn, unclosedPlaceholders } from './placeholders.ts';

/** How a query language quotes and matches, as far as placeholders need it. */
export interface Language {
  /** The characters that open and close a text. */
  readonly quotes: string;
  /** A name outside of quotes; absent: it would be syntax there. */
  readonly bare?: (name: string) => string;
  /** Absent: it has no regular expressions. */
  readonly pattern?: {
    /** Matches a query up to a place within a regular expression; its last group is the expression so far. */
    readonly within: RegExp;
    /** It has to match a whole name. Else anchors are added. */
    readonly isWhole: boolean;
    readonly example: string;
  };
  /** Renders an unquoted `{{pods}}` from the regular expression; absent: it must be quoted. */
  readonly barePods?: (expression: string) => string;
  /** Matches a query up to a place where a part of a name is enough: `checkout` would find `checkout-canary`. */
  readonly partly?: RegExp;
  /** Matches a query, with its strings blanked, up to a place in a string that holds the language's own `{{…}}`. */
  readonly templates?: RegExp;
  /** It takes `{{target-group}}`. */
  readonly hasTargetGroups?: true;
}

export const TARGET_GROUP = 'target-group';

/** What is in quotes becomes `_`: keywords are found at their own offsets, and none in a text. */
export const outsideQuotes = (text: string, quotes: string): string => {
  const texts = [...quotes].map((mark) => `${mark}(?:\\\\.|[^${mark}\\\\])*${mark}`);
  return quotes === '' ? text : text.replace(new RegExp(texts.join('|'), 'gs'), (found) => '_'.repeat(found.length));
};

const isInTemplate = ({ quotes, templates }: Language, text: string, offset: number): boolean => {
  const blanked = outsideQuotes(text, quotes);
  return blanked[offset] === '_' && templates?.test(blanked.slice(0, offset)) === true;
};

/** Every `{{…}}` that is ours to fill in, known or misspelt. */
export const placeholdersOf = (language: Language, text: string): readonly PlaceholderUse[] =>
  placeholdersIn(text).filter(({ name, from }) => isPlaceholder(name) || !isInTemplate(language, text, from));

/** In `{{{service}},other}` the first brace is the language's. */
export const unclosedOf = (language: Language, text: string): readonly number[] => {
  const starts = placeholdersIn(text).map(({ from }) => from);
  return unclosedPlaceholders(text).filter((at) => !starts.includes(at + 1) && !isInTemplate(language, text, at));
};

interface Stand {
  readonly before: string;
  readonly after: string;
  readonly isQuoted: boolean;
  /** The regular expression before it; null: it is in none. */
  readonly pattern: string | null;
}

const standOf = ({ quotes, pattern }: Language, text: string, { from, to }: PlaceholderUse): Stand => ({
  before: text.slice(0, from),
  after: text.slice(to),
  isQuoted: outsideQuotes(text, quotes)[from] === '_',
  pattern: pattern?.within.exec(text.slice(0, from))?.at(-1) ?? null,
});

const WILDCARD = /^[-_]?[*%]/;
const OPEN_END = /^\)?[-_]?\(?(?:\.[*+]|\[|\\+[wS])|^-["'`/]/;

/** The next character cannot continue a name, so a prefix or a substring still matches the whole name only. */
const DELIMITED = /^(?:[./:,]|\\"|\s+["'`])/;
/** The string so far is empty, and follows an operator that compares literally. */
const COMPARED = /(?:(?<![~|])[=:]|\blike)\s*["'`]$/i;
/** The canary's has a hyphen, which is an operator outside of quotes. */
const OF_VERSION = ['deployment', 'service'];

/** Why a placeholder certainly cannot work where it is; null: it may. */
export const misplaced = (language: Language, text: string, use: PlaceholderUse): string | null => {
  const { before, isQuoted, pattern } = standOf(language, text, use);
  const shown = `\`{{${use.name}}}\``;
  if (pattern !== null) return null;
  if (use.name !== 'pods')
    return !isQuoted && language.bare === undefined && OF_VERSION.includes(use.name) ? `${shown} must be quoted` : null;
  if (!isQuoted && language.barePods !== undefined) return null;
  if (language.pattern === undefined)
    return `${shown} is a regular expression, which this provider does not support. Select by \`{{deployment}}\``;
  return !isQuoted || COMPARED.test(before)
    ? `${shown} is a regular expression. Use it as in \`${language.pattern.example}\``
    : null;
};

/** Why a placeholder probably does not do what was meant. The text around it is not parsed, so this is only a warning. */
export const placeholderWarning = (language: Language, text: string, use: PlaceholderUse): string | null => {
  const { before, after, isQuoted, pattern } = standOf(language, text, use);
  const shown = `\`{{${use.name}}}\``;
  const example = `\`${language.pattern?.example}\``;
  if (use.name === 'pods')
    return pattern === null && isQuoted
      ? `${shown} is a regular expression, and matches nothing where the query expects plain text. The usual form is ${example}`
      : null;
  if (!OF_VERSION.includes(use.name))
    return use.name !== 'window' && pattern === null && !isQuoted && language.bare === undefined
      ? `${shown} is not in quotes, so it is read as an identifier. Quote it if it is a value`
      : null;
  const isPrefix = WILDCARD.test(after) || (language.partly?.test(before) === true && !DELIMITED.test(after));
  const other = language.pattern === undefined ? '' : `, or write ${example}`;
  return (pattern === null ? isPrefix : OPEN_END.test(after))
    ? `${shown} seems to match part of a name. The canary's name begins with stable's, so its requests would count for both. Compare a field with the whole name${other}`
    : null;
};

/** Names of Kubernetes and of target groups, and the expression for pods: none of these ends a text in any language. */
const NAME = /^[\w./-]*$/;
const PODS = /^[\w.()|[\]{}-]+$/;

const written = (language: Language, stand: Stand, name: string, value: string): string => {
  if (stand.pattern === null) {
    const write = name === 'pods' ? language.barePods : language.bare;
    if (stand.isQuoted) return name === 'pods' ? `(${value})` : value;
    return write?.(value) ?? value;
  }
  const expression = name === 'pods' ? `(${value})` : value.replaceAll('.', '[.]');
  if (language.pattern?.isWhole === true) return expression;
  const isFirst = /^(?:.*\|)?\(*$/s.test(stand.pattern);
  const isLast = /^\)*(?:[|"'`]|\/(?:$|[\s)]))/.test(stand.after);
  return `${isFirst ? '^' : ''}${expression}${isLast ? '$' : ''}`;
};

/** The query with its placeholders filled in. It may come from a saved state, so nothing is taken as checked. */
export const bindIn = (
  language: Language,
  text: string,
  values: Readonly<Record<string, string>>,
): Result<string, string> => {
  let [bound, done] = ['', 0];
  for (const use of placeholdersOf(language, text)) {
    const value = Object.hasOwn(values, use.name) ? values[use.name] : undefined;
    if (value === undefined) return problem('the query has an unknown placeholder');
    if (!(use.name === 'pods' ? PODS : NAME).test(value))
      return problem(`the value of \`{{${use.name}}}\` would change the structure of the query`);
    const wrong = misplaced(language, text, use);
    if (wrong !== null) return problem(wrong);
    bound += text.slice(done, use.from) + written(language, standOf(language, text, use), use.name, value);
    done = use.to;
  }
  return ok(bound + text.slice(done));
};
