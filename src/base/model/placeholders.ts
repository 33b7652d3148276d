import { PLACEHOLDERS, type Placeholder } from './spec.ts';
import type { Target } from './target.ts';

/**
 * One occurrence of `{{name}}` in a query. `startOffset` is the offset of its first brace, and `endOffset` the offset
 * after its last. `name` may be an unknown placeholder.
 */
export interface PlaceholderUse {
  readonly name: string;
  readonly startOffset: number;
  readonly endOffset: number;
}

const PLACEHOLDER_PATTERN = /\{\{\s*([^{}]*?)\s*\}\}/g;

export const isPlaceholder = (name: string): name is Placeholder => (PLACEHOLDERS as readonly string[]).includes(name);

/** Returns every `{{…}}` in the text in order, including unknown placeholders. */
export const findPlaceholders = (text: string): readonly PlaceholderUse[] =>
  [...text.matchAll(PLACEHOLDER_PATTERN)].map((match) => ({
    name: match[1] ?? '',
    startOffset: match.index,
    endOffset: match.index + match[0].length,
  }));

/** Returns the offset of each `{{` that has no closing `}}`. */
export const findUnclosedPlaceholders = (text: string): readonly number[] => {
  const uses = findPlaceholders(text);
  const isInsidePlaceholder = (offset: number): boolean =>
    uses.some((use) => offset >= use.startOffset && offset < use.endOffset);
  return [...text.matchAll(/\{\{/g)].map((match) => match.index).filter((offset) => !isInsidePlaceholder(offset));
};

type QuoteContext = 'code' | 'comment' | '"' | "'" | '`';

/**
 * Returns whether the character after this PromQL text is in code, in a comment or inside one of the three kinds of
 * quotes.
 */
const getPromqlQuoteContextAfterText = (text: string, start: QuoteContext): QuoteContext => {
  let context = start;
  for (let index = 0; index < text.length; index += 1) {
    const char = text.charAt(index);
    if (context === 'comment') {
      if (char === '\n') context = 'code';
    } else if (context === 'code') {
      if (char === '"' || char === "'" || char === '`') context = char;
      else if (char === '#') context = 'comment';
    } else if (char === '\\' && context !== '`') index += 1;
    else if (char === context) context = 'code';
  }
  return context;
};

/**
 * The values that are safe to insert where PromQL has no escaping. Backtick strings have no escape sequences, and
 * outside of quotes most characters are syntax.
 */
const SAFE_VALUE_PATTERNS: Readonly<Record<Exclude<QuoteContext, '"' | "'">, RegExp>> = {
  code: /^[A-Za-z0-9_.]*$/,
  comment: /^[^\r\n]*$/,
  '`': /^[^`]*$/,
};

const escapePromqlValue = (value: string, context: QuoteContext): string => {
  if (context === '"' || context === "'") {
    return value
      .replaceAll('\\', '\\\\')
      .replaceAll(context, `\\${context}`)
      .replaceAll('\n', '\\n')
      .replaceAll('\r', '\\r');
  }
  if (!SAFE_VALUE_PATTERNS[context].test(value))
    throw new Error('A placeholder value would change the structure of the query');
  return value;
};

/**
 * Replaces every known placeholder in a PromQL query with its value. Unknown placeholders are left unchanged.
 *
 * Inside `"…"` and `'…'`, the value's backslashes, quotes and line breaks are escaped. Elsewhere the value is inserted
 * as it is. Outside of quotes, as in `[{{window}}]`, it must be a duration or a plain name. Inside backticks, it must
 * not contain a backtick. Any other value throws, because it would change the query's structure.
 *
 * The caller must escape regular expressions. A Kubernetes name (`a-z`, `0-9`, `-`, `.`) has no character that could
 * end a string.
 */
export const bindPlaceholders = (text: string, values: Readonly<Record<Placeholder, string>>): string => {
  let context: QuoteContext = 'code';
  let offset = 0;
  let result = '';
  for (const use of findPlaceholders(text)) {
    const precedingText = text.slice(offset, use.startOffset);
    context = getPromqlQuoteContextAfterText(precedingText, context);
    result +=
      precedingText +
      (isPlaceholder(use.name)
        ? escapePromqlValue(values[use.name], context)
        : text.slice(use.startOffset, use.endOffset));
    offset = use.endOffset;
  }
  return result + text.slice(offset);
};

/**
 * Returns true if a query has a placeholder that expands differently for canary and stable. Under Flagger or Argo
 * Rollouts, `{{deployment}}` and `{{service}}` do not always qualify, because both versions may share a Deployment name
 * or a Service.
 */
export const canQuerySeparateVersions = (query: string, target: Target): boolean =>
  findPlaceholders(query).some(
    ({ name }) =>
      name === 'pods' ||
      name === 'arm' ||
      (name === 'service' && target.canaryService !== null) ||
      (name === 'deployment' && target.canaryDeployment !== target.deployment),
  );
