// Finds the parts of a flag's value that are, or look like, credentials.
import { assignedIn, credentialsIn, isCredentialName } from '../../config/text/credentials.ts';

/** A part of a text, from `start` up to `end`. */
export interface SecretSpan {
  readonly start: number;
  readonly end: number;
  /** Says which secret it is, without its value: `api_key`, `credentials`. */
  readonly label: string;
}

const SECRET_WORD =
  /^(?:\w*pass(?:word|wd|phrase)s?|pass|pwd|\w*tokens?|\w*secrets?|(?:api|access|secret|private)?keys?|credentials?|signature|sig|auth|authorization|jwt|salt|dsn)$/;
/** Names such as `existingSecret`, `secretName` and `topologyKey` refer to a secret, or have nothing to do with one. */
const REFERENCE_WORD =
  /^(?:existing|names?|ref|file|path|url|enabled|type|mode|method|provider|ttl|length|topology|label|annotation|sort|page|cache)$/;

const splitName = (name: string): readonly string[] =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z]+/);

export const isSecretName = (name: string): boolean => {
  const words = splitName(name);
  return words.some((word) => SECRET_WORD.test(word)) && !words.some((word) => REFERENCE_WORD.test(word));
};

/** Stands for each character of a variable, in inputs that expand variables. Elsewhere `$name` is ordinary text. */
export const VARIABLE_MARK = '\uFFFC';

const PLACEHOLDER = String.raw`(?:${VARIABLE_MARK}|\$?\{\{[^}]*\}\})`;
const HARMLESS = new RegExp(String.raw`^(?:|true|false|null|(?:[\w.-]*:)?${PLACEHOLDER}(?::?${PLACEHOLDER})*)$`);

/** True for an empty value, a switch, and a value that consists of variables or expressions, after an optional `user:`. */
export const isHarmless = (value: string): boolean => HARMLESS.test(value);

/** A password may contain `@` and `/`. A port with a path, and an image digest, are not credentials. */
const USER_INFO = /:\/\/(?<value>[^\s/"']+|[^\s/"':]*:(?!\d+\/)[^\s"']+?)@(?!sha256:)/dg;
/** An input that is one URL has no surrounding syntax, so its credentials end at the last `@`. */
const WHOLE_USER_INFO = /^(?:[a-z]+:\/\/)?(?<value>.+)@/dgi;
const WHOLE_PARAMETER = /[?&](?<name>[^=&]+)=(?<value>[^&#]+)/dg;

/** Matches may overlap, because one value can hold another, as a `body` holds JSON. */
const compile = (source: string): RegExp => new RegExp(`(?=${source})`, 'dg');

/** In YAML's flow style, a comma before a space or a key ends the value, and so does a closing bracket or quote. */
const BARE_VALUE = String.raw`(?<value>\$?\{\{[^}]*\}\}|(?:(?!,\s|,[\w-]+:\s|[}\]]+(?:[\s,]|$))[^\s&#"'\\]|(?<=\w)'(?=\w))+)`;
const QUOTED_VALUE = String.raw`(?<quote>\\?["'])(?<value>(?:(?!\k<quote>)(?:\\.|[^\\\n]))+)\k<quote>`;
const QUERY_PARAMETER = compile(String.raw`[?&](?<name>[\w.%[\]-]+)=${BARE_VALUE}`);
const ASSIGNMENT = compile(String.raw`(?<![\w.-])(?<name>[\w.-]+)=${BARE_VALUE}`);
const QUOTED_FIELD = compile(String.raw`(?<![\w-])(?<name>[\w-]+)(?:\\?["'])?\s*:\s*${QUOTED_VALUE}`);
const BARE_FIELD = compile(String.raw`(?<![\w-])(?<name>[\w-]+): +(?![{[|>])(?:(?:Bearer|Basic) )?${BARE_VALUE}`);

const matchSpans = (pattern: RegExp, text: string, isSecret: (name: string) => boolean): readonly SecretSpan[] =>
  [...text.matchAll(pattern)].flatMap(({ groups = {}, indices }) => {
    const { name, value = '' } = groups;
    const [start, end] = indices?.groups?.['value'] ?? [0, 0];
    if ((name !== undefined && !isSecret(name)) || isHarmless(value)) return [];
    return [{ start, end, label: name ?? 'credentials' }];
  });

/** Sorts the spans, and joins those that overlap. */
export const mergeSpans = (spans: readonly SecretSpan[]): readonly SecretSpan[] => {
  const merged: SecretSpan[] = [];
  for (const span of spans.toSorted((a, b) => a.start - b.start)) {
    const last = merged.at(-1);
    if (last === undefined || span.start >= last.end) merged.push(span);
    else merged[merged.length - 1] = { ...last, end: Math.max(last.end, span.end) };
  }
  return merged;
};

const findOccurrences = (text: string, value: string): readonly SecretSpan[] => {
  const spans: SecretSpan[] = [];
  for (let start = text.indexOf(value); start >= 0; start = text.indexOf(value, start + 1))
    spans.push({ start, end: start + value.length, label: 'token' });
  return spans;
};

/** Adds the values that the action masks in its log, unless a span has them already. */
const withMaskedValues = (
  text: string,
  spans: readonly SecretSpan[],
  masked: readonly string[],
): readonly SecretSpan[] => {
  const overlaps = ({ start, end }: SecretSpan): boolean => spans.some((span) => start < span.end && span.start < end);
  const more = masked.flatMap((value) => {
    const found = isHarmless(value) ? [] : findOccurrences(text, value);
    return found.some(overlaps) ? [] : found;
  });
  return mergeSpans([...spans, ...more]);
};

/** `labels`: an assignment is a label or an image. `url`: the config file's stricter rule for parameter names applies. */
export type Syntax = 'text' | 'labels' | 'url';

export const findSecrets = (text: string, syntax: Syntax): readonly SecretSpan[] => {
  if (syntax === 'url') {
    const inUrl = [
      ...matchSpans(WHOLE_USER_INFO, text, () => true),
      ...matchSpans(WHOLE_PARAMETER, text, isCredentialName),
    ];
    return withMaskedValues(text, inUrl, credentialsIn(text));
  }
  const spans = [
    ...matchSpans(USER_INFO, text, () => true),
    ...matchSpans(QUERY_PARAMETER, text, isSecretName),
    ...matchSpans(QUOTED_FIELD, text, isSecretName),
    ...matchSpans(BARE_FIELD, text, isSecretName),
  ];
  if (syntax === 'labels') return withMaskedValues(text, spans, credentialsIn(text));
  spans.push(...matchSpans(ASSIGNMENT, text, isSecretName));
  return withMaskedValues(text, spans, [...credentialsIn(text), ...assignedIn(text)]);
};
