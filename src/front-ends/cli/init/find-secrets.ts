// Finds the parts of a flag's value that are, or look like, credentials.
import { findAssignedSecrets, findCredentialsInText, isCredentialName } from '../../../config/text/credentials.ts';

/** The position of a secret in a text, from `startOffset` up to but not including `endOffset`. */
export interface SecretSpan {
  readonly startOffset: number;
  readonly endOffset: number;
  /** A name for the secret that does not reveal its value, such as `api_key` or `credentials`. */
  readonly label: string;
}

const SECRET_WORD_PATTERN =
  /^(?:\w*pass(?:word|wd|phrase)s?|(?:db|admin|root|user)?pass|pwd?|\w*tokens?|\w*secrets?|(?:api|access|secret|private)?keys?|credentials?|signature|sig|auth|authorization|jwt|salt|dsn)$/;
/**
 * A key whose name contains one of these words is not treated as a secret. For example, `existingSecret` and
 * `secretName` only refer to a Secret, and `topologyKey` is unrelated.
 */
const NON_SECRET_WORD_PATTERN =
  /^(?:existing|names?|ref|file|path|url|enabled|type|mode|method|provider|ttl|length|topology|label|annotation|sort|page|cache)$/;

const splitNameIntoWords = (name: string): readonly string[] =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z]+/);

export const isSecretName = (name: string): boolean => {
  const words = splitNameIntoWords(name);
  // The last word says what a value is, so `CACHE_PASSWORD` is a secret, unlike `passwordFile`.
  if (/pass(?:word|wd|phrase)$/.test(words.at(-1) ?? '')) return true;
  return (
    words.some((word) => SECRET_WORD_PATTERN.test(word)) && !words.some((word) => NON_SECRET_WORD_PATTERN.test(word))
  );
};

/**
 * Masks variables such as `$name` during the search for secrets, so that they are not taken for secrets. Each character
 * of the variable is replaced with this one. This only applies to inputs that expand variables.
 */
export const VARIABLE_PLACEHOLDER_CHAR = '\uFFFC';

const PLACEHOLDER = String.raw`(?:${VARIABLE_PLACEHOLDER_CHAR}|\$?\{\{[^}]*\}\})`;
const NON_SECRET_VALUE_PATTERN = new RegExp(
  String.raw`^(?:|true|false|null|(?:[\w.-]*:)?${PLACEHOLDER}(?::?${PLACEHOLDER})*)$`,
);

/**
 * True for an empty value, a boolean, `null`, or a value that has only variables or expressions after an optional
 * `user:`.
 */
export const isNonSecretValue = (value: string): boolean => NON_SECRET_VALUE_PATTERN.test(value);

/**
 * Matches the credentials in a URL. A password may contain `@` and `/`. A port with a path, and an image digest, are
 * not credentials.
 */
const EMBEDDED_URL_USER_INFO = /:\/\/(?<value>[^\s/"']+|[^\s/"':]*:(?!\d+\/)[^\s"']+?)@(?!sha256:)/dg;
/** If the whole input is one URL, no other syntax surrounds it, so its credentials end at the last `@`. */
const URL_INPUT_USER_INFO = /^(?:[a-z]+:\/\/)?(?<value>.+)@/dgi;
const URL_INPUT_PARAMETER = /[?&](?<name>[^=&]+)=(?<value>[^&#]+)/dg;

/**
 * Compiles a pattern inside a lookahead, so that its matches may overlap. One `name=value` pair can contain another, as
 * when a `body` value holds JSON with a password.
 */
const compileOverlappingRegex = (source: string): RegExp => new RegExp(`(?=${source})`, 'dg');

/**
 * Matches an unquoted value. In YAML's flow style, the value ends at a closing bracket, a quote, or a comma before a
 * space or a key.
 */
const BARE_VALUE = String.raw`(?<value>\$?\{\{[^}]*\}\}|(?:(?!,\s|,[\w-]+:\s|[}\]]+(?:[\s,]|$))[^\s&#"'\\]|(?<=\w)'(?=\w))+)`;
const QUOTED_VALUE = String.raw`(?<quote>\\?["'])(?<value>(?:(?!\k<quote>)(?:\\.|[^\\\n]))+)\k<quote>`;
const QUERY_PARAMETER = compileOverlappingRegex(String.raw`[?&](?<name>[\w.%[\]-]+)=${BARE_VALUE}`);
const ASSIGNMENT = compileOverlappingRegex(String.raw`(?<![\w.-])(?<name>[\w.-]+)=${BARE_VALUE}`);
const QUOTED_FIELD = compileOverlappingRegex(String.raw`(?<![\w-])(?<name>[\w-]+)(?:\\?["'])?\s*:\s*${QUOTED_VALUE}`);
const BARE_FIELD = compileOverlappingRegex(
  String.raw`(?<![\w-])(?<name>[\w-]+): +(?![{[|>])(?:(?:Bearer|Basic) )?${BARE_VALUE}`,
);

const matchSecretSpans = (
  pattern: RegExp,
  text: string,
  isSecret: (name: string) => boolean,
): readonly SecretSpan[] => {
  const spans: SecretSpan[] = [];
  for (const { groups = {}, indices } of text.matchAll(pattern)) {
    const { name, value = '' } = groups;
    if ((name !== undefined && !isSecret(name)) || isNonSecretValue(value)) continue;
    const [startOffset, endOffset] = indices?.groups?.['value'] ?? [0, 0];
    spans.push({ startOffset, endOffset, label: name ?? 'credentials' });
  }
  return spans;
};

/** Sorts the secret spans by position, and merges those that overlap. */
export const mergeOverlappingSpans = (spans: readonly SecretSpan[]): readonly SecretSpan[] => {
  const mergedSpans: SecretSpan[] = [];
  for (const span of spans.toSorted((a, b) => a.startOffset - b.startOffset)) {
    const last = mergedSpans.at(-1);
    if (last === undefined || span.startOffset >= last.endOffset) mergedSpans.push(span);
    else mergedSpans[mergedSpans.length - 1] = { ...last, endOffset: Math.max(last.endOffset, span.endOffset) };
  }
  return mergedSpans;
};

const findSubstringSpans = (text: string, value: string): readonly SecretSpan[] => {
  const spans: SecretSpan[] = [];
  for (let startOffset = text.indexOf(value); startOffset >= 0; startOffset = text.indexOf(value, startOffset + 1))
    spans.push({ startOffset, endOffset: startOffset + value.length, label: 'token' });
  return spans;
};

/** Adds spans for the values that the action masks in its log, unless an existing span already overlaps them. */
const addSpansForMaskedSecrets = (
  text: string,
  spans: readonly SecretSpan[],
  maskedValues: readonly string[],
): readonly SecretSpan[] => {
  const overlapsKnownSpan = ({ startOffset, endOffset }: SecretSpan): boolean =>
    spans.some((span) => startOffset < span.endOffset && span.startOffset < endOffset);
  const extraSpans: SecretSpan[] = [];
  for (const value of maskedValues) {
    if (isNonSecretValue(value)) continue;
    const occurrences = findSubstringSpans(text, value);
    if (!occurrences.some(overlapsKnownSpan)) extraSpans.push(...occurrences);
  }
  return mergeOverlappingSpans([...spans, ...extraSpans]);
};

/**
 * Selects how a text is searched for secrets. With `labels`, `name=value` is a label or an image, not a secret. With
 * `url`, the whole text is one URL, and its parameter names are checked as strictly as in the config file.
 */
export type SecretSyntax = 'text' | 'labels' | 'url';

export const findSecretSpans = (text: string, syntax: SecretSyntax): readonly SecretSpan[] => {
  if (syntax === 'url') {
    const urlSpans = [
      ...matchSecretSpans(URL_INPUT_USER_INFO, text, () => true),
      ...matchSecretSpans(URL_INPUT_PARAMETER, text, isCredentialName),
    ];
    return addSpansForMaskedSecrets(text, urlSpans, findCredentialsInText(text));
  }
  const spans = [
    ...matchSecretSpans(EMBEDDED_URL_USER_INFO, text, () => true),
    ...matchSecretSpans(QUERY_PARAMETER, text, isSecretName),
    ...matchSecretSpans(QUOTED_FIELD, text, isSecretName),
    ...matchSecretSpans(BARE_FIELD, text, isSecretName),
  ];
  if (syntax === 'labels') return addSpansForMaskedSecrets(text, spans, findCredentialsInText(text));
  spans.push(...matchSecretSpans(ASSIGNMENT, text, isSecretName));
  return addSpansForMaskedSecrets(text, spans, [...findCredentialsInText(text), ...findAssignedSecrets(text)]);
};
