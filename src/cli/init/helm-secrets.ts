// Replaces the secrets in a `helm` line with variables, and leaves the other words as they were typed.
import { randomIn } from '../../config/text/credentials.ts';
import { findSecrets, isHarmless, isSecretName, mergeSpans, type SecretSpan, VARIABLE_MARK } from './find-secrets.ts';

/** One character of a word without its quoting, or a whole variable. */
interface Unit {
  readonly text: string;
  readonly isVariable: boolean;
}

/** `${NAME:+words}` has words of its own, which the first two groups hold. */
const WORD = /(\$\{\w+:\+)((?:\$\{\w+\}|[^}])*)\}|(?:\$\{\{.*?\}\}|'[^']*'|"(?:[^"\\]|\\.)*"|\\[^\r\n]|[^\s'"\\])+/gs;
const PART = /'(?<single>[^']*)'|"(?<double>(?:[^"\\]|\\.)*)"|\\(?<escaped>.)|(?<bare>(?:\$\{\{.*?\}\}|[^'"\\])+)/gs;
const EXPANDED = /\\(?<escaped>[$`"\\])|(?<variable>\$\{\{.*?\}\}|\$\{[^}]*\}|\$[A-Za-z_]\w*)|./gs;

const toLiterals = (text: string): readonly Unit[] => text.split('').map((one) => ({ text: one, isVariable: false }));

const unquote = (word: string): readonly Unit[] =>
  [...word.matchAll(PART)].flatMap(({ groups = {} }) => {
    const { single, escaped, double, bare = '' } = groups;
    const literal = single ?? escaped;
    if (literal !== undefined) return toLiterals(literal);
    return [...(double ?? bare).matchAll(EXPANDED)].map(({ 0: text, groups = {} }) => ({
      text: groups['escaped'] ?? text,
      isVariable: groups['variable'] !== undefined,
    }));
  });

/** A variable with a default stays readable, because the default may be a secret. */
const spell = ({ text, isVariable }: Unit): string =>
  isVariable && !text.includes(':-') ? VARIABLE_MARK.repeat(text.length) : text;

/** Inside double quotes a variable is expanded, and only these characters need a backslash. */
const quoteUnit = ({ text, isVariable }: Unit): string =>
  isVariable ? text.replace(/^\$(\w+)$/, '$${$1}') : text.replace(/[$`"\\]/, '\\$&');

const PUBLIC_KEY = /image|tag|repository|registry|digest|version|sha|commit|revision|checksum|host|name|id$|arn/i;

/** A value below `secrets` is one whatever its own key is called, and so is a value that looks random. */
const isSecretValue = (path: string, value: string): boolean => {
  const keys = path.split(/(?<!\\)\./);
  const key = keys.at(-1) ?? '';
  if (key === 'key' && /tolerations|affinity|matchExpressions|Ref\./i.test(path)) return false;
  if (isSecretName(key)) return true;
  if (PUBLIC_KEY.test(key)) return false;
  return keys.slice(0, -1).some((parent) => /^secrets?(?:Env|Data)?$|^envSecrets?$/.test(parent)) || looksRandom(value);
};

const looksRandom = (value: string): boolean => randomIn(value).join('') === value;

/** Helm ends a value at a comma, unless a backslash or braces protect it (helm.sh/helm/v3, pkg/strvals/parser.go). */
const PAIR = /(?<path>[^=,]+)=(?<value>\{[^}]*\}(?=,|$)|(?:\\.|[^,\\])*)/dgs;
const WHOLE_PAIR = /^(?<path>[^=]+)=(?<value>.*)$/dgs;

const findInPairs = (flag: string, text: string): readonly SecretSpan[] =>
  [...text.matchAll(/json|literal/.test(flag) ? WHOLE_PAIR : PAIR)].flatMap(({ groups = {}, indices }) => {
    const { path = '', value = '' } = groups;
    const [start, end] = indices?.groups?.['value'] ?? [0, 0];
    if (isHarmless(value)) return [];
    if (isSecretValue(path, value)) return [{ start, end, label: path }];
    return findSecrets(value, 'text').map((span) => shift({ ...span, label: `${path} ${span.label}` }, start));
  });

const shift = (span: SecretSpan, by: number): SecretSpan => ({ ...span, start: span.start + by, end: span.end + by });

const findInValue = (flag: string, value: string): readonly SecretSpan[] => {
  if (/^--set(?:-string|-json|-literal)?$/.test(flag)) return findInPairs(flag, value);
  if (flag === '--set-file' || isHarmless(value)) return [];
  if (flag === '--password' || flag === '--kube-token') return [{ start: 0, end: value.length, label: flag.slice(2) }];
  return findSecrets(value, 'text');
};

/** A flag's value follows its `=`, or is the next word. */
const findInWord = (word: string, previous: string): readonly SecretSpan[] => {
  const [prefix = '', flag] = /^(--[\w-]+)=/.exec(word) ?? [];
  if (flag === undefined || previous === '--password') return mergeSpans(findInValue(previous, word));
  return mergeSpans(findInValue(flag, word.slice(prefix.length)).map((span) => shift(span, prefix.length)));
};

const rewriteWord = (units: readonly Unit[], spans: readonly SecretSpan[], name: (label: string) => string): string => {
  const variables = new Map(spans.map((span) => [span, `\${${name(span.label)}}`]));
  let [rewritten, offset] = ['', 0];
  for (const unit of units) {
    const span = spans.find(({ start, end }) => offset < end && start < offset + unit.text.length);
    rewritten += span === undefined ? quoteUnit(unit) : (variables.get(span) ?? '');
    if (span !== undefined) variables.delete(span);
    offset += unit.text.length;
  }
  return `"${rewritten}"`;
};

/** `name` returns the variable for a secret with this label. */
export const replaceHelmSecrets = (line: string, name: (label: string) => string): string => {
  let previous = '';
  return line.replace(WORD, (word: string, condition?: string, inner = '') => {
    if (condition !== undefined) return `${condition}${replaceHelmSecrets(inner, name)}}`;
    const units = unquote(word);
    const text = units.map(spell).join('');
    const spans = findInWord(text, previous);
    previous = text;
    return spans.length === 0 ? word : rewriteWord(units, spans, name);
  });
};
