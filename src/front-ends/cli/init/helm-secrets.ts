// Replaces the secrets in the `helm` command line with variables, and leaves all other arguments as they were typed.
import { findRandomLookingStrings } from '../../../config/text/credentials.ts';
import {
  findSecretSpans,
  isNonSecretValue,
  isSecretName,
  mergeOverlappingSpans,
  type SecretSpan,
  VARIABLE_PLACEHOLDER_CHAR,
} from './find-secrets.ts';

/** One character of a shell word without its quoting, or a whole variable. */
interface ShellToken {
  readonly text: string;
  readonly isVariable: boolean;
}

/**
 * Matches one shell word. `${NAME:+words}` contains further words, so its prefix and its contents are captured in the
 * first two groups.
 */
const SHELL_WORD_PATTERN =
  /(\$\{\w+:\+)((?:\$\{\w+\}|[^}])*)\}|(?:\$\{\{.*?\}\}|'[^']*'|"(?:[^"\\]|\\.)*"|\\[^\r\n]|[^\s'"\\])+/gs;
const QUOTING_SEGMENT_PATTERN =
  /'(?<single>[^']*)'|"(?<double>(?:[^"\\]|\\.)*)"|\\(?<escaped>.)|(?<bare>(?:\$\{\{.*?\}\}|[^'"\\])+)/gs;
const EXPANDABLE_TOKEN_PATTERN = /\\(?<escaped>[$`"\\])|(?<variable>\$\{\{.*?\}\}|\$\{[^}]*\}|\$[A-Za-z_]\w*)|./gs;

const toLiteralTokens = (text: string): readonly ShellToken[] =>
  text.split('').map((character) => ({ text: character, isVariable: false }));

const tokenizeShellWord = (word: string): readonly ShellToken[] =>
  [...word.matchAll(QUOTING_SEGMENT_PATTERN)].flatMap(({ groups = {} }) => {
    const { single, escaped, double, bare = '' } = groups;
    const literal = single ?? escaped;
    if (literal !== undefined) return toLiteralTokens(literal);
    return [...(double ?? bare).matchAll(EXPANDABLE_TOKEN_PATTERN)].map(({ 0: text, groups = {} }) => ({
      text: groups['escaped'] ?? text,
      isVariable: groups['variable'] !== undefined,
    }));
  });

/**
 * Replaces a shell variable with placeholder characters, so that it is not taken for a secret. A variable with a
 * default, `${NAME:-value}`, is left as it is, because the default may be a secret.
 */
const maskVariableToken = ({ text, isVariable }: ShellToken): string =>
  isVariable && !text.includes(':-') ? VARIABLE_PLACEHOLDER_CHAR.repeat(text.length) : text;

/**
 * Inside double quotes, variables are still expanded, and only dollar signs, backticks, quotes and backslashes need
 * escaping.
 */
const escapeTokenForDoubleQuotes = ({ text, isVariable }: ShellToken): string =>
  isVariable ? text.replace(/^\$(\w+)$/, '$${$1}') : text.replace(/[$`"\\]/, '\\$&');

const NON_SECRET_KEY_PATTERN =
  /image|tag|repository|registry|digest|version|sha|commit|revision|checksum|host|name|id$|arn/i;
const SECRETS_MAP_PATTERN = /^(?:secrets?(?:Env|Data)?|envSecrets?|passwords|credentials|tokens|basicAuth)$/;
/** Matches a connection string without a scheme, such as Go's `user:password@tcp(db)/name`, but no image digest. */
const PASSWORD_BEFORE_HOST_PATTERN = /^(?!mailto:)[\w.-]+:(?!\/\/)[^\s\uFFFC]+@(?!sha256:)\w/;

/**
 * True if a Helm value is a secret, because its key has a name such as `password`, or is under one such as `secrets`.
 * Unless the key is known to be public, a value also counts if it looks random.
 */
export const isSecretHelmValue = (path: string, value: string): boolean => {
  const keys = path.split(/(?<!\\)\./);
  const key = keys.at(-1) ?? '';
  if (key === 'key' && /tolerations|affinity|matchExpressions|Ref\./i.test(path)) return false;
  if (isSecretName(key)) return true;
  const isUnderSecrets = keys.slice(0, -1).some((parent) => SECRETS_MAP_PATTERN.test(parent));
  if (isUnderSecrets && !/name$/i.test(key)) return true;
  if (PASSWORD_BEFORE_HOST_PATTERN.test(value)) return true;
  return !NON_SECRET_KEY_PATTERN.test(key) && isRandomLookingValue(value);
};

const isRandomLookingValue = (value: string): boolean => findRandomLookingStrings(value).join('') === value;

/**
 * Helm ends a `--set` value at a comma, unless a backslash or braces protect it. Source: helm.sh/helm/v3,
 * pkg/strvals/parser.go.
 */
const SET_PAIR_PATTERN = /(?<path>[^=,]+)=(?<value>\{[^}]*\}(?=,|$)|(?:\\.|[^,\\])*)/dgs;
const SINGLE_PAIR_PATTERN = /^(?<path>[^=]+)=(?<value>.*)$/dgs;

const findSecretsInHelmSetValues = (flag: string, text: string): readonly SecretSpan[] => {
  const pairPattern = /json|literal/.test(flag) ? SINGLE_PAIR_PATTERN : SET_PAIR_PATTERN;
  const spans: SecretSpan[] = [];
  for (const { groups = {}, indices } of text.matchAll(pairPattern)) {
    const { path = '', value = '' } = groups;
    if (isNonSecretValue(value)) continue;
    const [startOffset, endOffset] = indices?.groups?.['value'] ?? [0, 0];
    if (isSecretHelmValue(path, value)) {
      spans.push({ startOffset, endOffset, label: path });
      continue;
    }
    for (const span of findSecretSpans(value, 'text'))
      spans.push(shiftSecretSpan({ ...span, label: `${path} ${span.label}` }, startOffset));
  }
  return spans;
};

const shiftSecretSpan = (span: SecretSpan, offset: number): SecretSpan => ({
  ...span,
  startOffset: span.startOffset + offset,
  endOffset: span.endOffset + offset,
});

const findSecretsInFlagValue = (flag: string, value: string): readonly SecretSpan[] => {
  if (/^--set(?:-string|-json|-literal)?$/.test(flag)) return findSecretsInHelmSetValues(flag, value);
  if (flag === '--set-file' || isNonSecretValue(value)) return [];
  if (flag === '--password' || flag === '--kube-token')
    return [{ startOffset: 0, endOffset: value.length, label: flag.slice(2) }];
  return findSecretSpans(value, 'text');
};

/**
 * Finds the secrets in one word of the `helm` command line. The word may be `--flag=value`, or the value of the flag in
 * `previousWord`.
 */
const findSecretsInShellWord = (word: string, previousWord: string): readonly SecretSpan[] => {
  const [prefix = '', flag] = /^(--[\w-]+)=/.exec(word) ?? [];
  if (flag === undefined || previousWord === '--password')
    return mergeOverlappingSpans(findSecretsInFlagValue(previousWord, word));
  return mergeOverlappingSpans(
    findSecretsInFlagValue(flag, word.slice(prefix.length)).map((span) => shiftSecretSpan(span, prefix.length)),
  );
};

const replaceSecretSpansWithVariables = (
  tokens: readonly ShellToken[],
  spans: readonly SecretSpan[],
  getVariableName: (label: string) => string,
): string => {
  const variables = new Map(spans.map((span) => [span, `\${${getVariableName(span.label)}}`]));
  let [rewritten, offset] = ['', 0];
  for (const token of tokens) {
    const span = spans.find(
      ({ startOffset, endOffset }) => offset < endOffset && startOffset < offset + token.text.length,
    );
    rewritten += span === undefined ? escapeTokenForDoubleQuotes(token) : (variables.get(span) ?? '');
    if (span !== undefined) variables.delete(span);
    offset += token.text.length;
  }
  return `"${rewritten}"`;
};

/**
 * Replaces each secret in a `helm` command line with an environment variable. `getVariableName` returns the variable's
 * name for a secret's label, such as `api_key`.
 */
export const replaceHelmSecrets = (line: string, getVariableName: (label: string) => string): string => {
  let previousWord = '';
  return line.replace(SHELL_WORD_PATTERN, (word: string, condition?: string, inner = '') => {
    if (condition !== undefined) return `${condition}${replaceHelmSecrets(inner, getVariableName)}}`;
    const tokens = tokenizeShellWord(word);
    const text = tokens.map(maskVariableToken).join('');
    const spans = findSecretsInShellWord(text, previousWord);
    previousWord = text;
    return spans.length === 0 ? word : replaceSecretSpansWithVariables(tokens, spans, getVariableName);
  });
};
