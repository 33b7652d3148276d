import { quote } from '../text/words.ts';

const TEXT_OR_COMMENT = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|#[^\n]*/gs;

/** With nothing within its quotes and comments, and of the same length. */
const syntaxOf = (query: string): string =>
  query.replace(TEXT_OR_COMMENT, (text) =>
    text.startsWith('#') ? ' '.repeat(text.length) : `"${'_'.repeat(text.length - 2)}"`,
  );

const CLASSES: Readonly<Record<string, string>> = {
  '>=500': '=~"5.."',
  '>499': '=~"5.."',
  '>=400': '=~"[45].."',
  '>399': '=~"[45].."',
  '<500': '!~"5.."',
  '<=499': '!~"5.."',
  '<400': '!~"[45].."',
  '<=399': '!~"[45].."',
};

/** Within braces, where a matcher begins. */
const matcher = (rest: string): RegExp => new RegExp(String.raw`(?<=\{(?:[^{}]*,)?\s*)(\w+)\s*${rest}`, 'd');

/** Labels have four operators, and texts for values: https://prometheus.io/docs/prometheus/latest/querying/basics/#instant-vector-selectors */
const HINTS: readonly (readonly [found: RegExp, hint: (parts: readonly string[]) => string])[] = [
  [
    // https://github.com/kubernetes-sigs/prometheus-adapter/issues/300
    /<<\s*\.\w+\s*>>|%(?:\(\w+\))?s\b|\[\[\w+\]\]/d,
    ([whole = '']) =>
      `nothing fills in ${quote(whole)} here; write what it stands for, and \`pod=~"{{pods}}"\` for the pods of each version`,
  ],
  [/\[\s*\$\{?\w+\}?\s*\]/d, () => 'nothing fills in a variable here; for the time to look at write `[{{window}}]`'],
  [/\$\{?\w+/d, ([whole = '']) => `nothing fills in ${quote(whole.replace('{', ''))} here; write what it stands for`],
  [
    matcher(String.raw`([<>]=?)\s*("_*"|\d+)`),
    ([, label, operator, value = '']) =>
      `a label is a text, and is not compared as a number; write a pattern, such as ${quote(`${label}${CLASSES[`${operator}${value.replace(/\D/g, '')}`] ?? '=~"5.."'}`)}`,
  ],
  [matcher('(?:==|:|~=?|<>|!==|!=~)\\s*"'), () => 'a label is compared by `=`, `!=`, `=~` or `!~`'],
  [
    matcher(String.raw`(=~?|![=~])\s*([\w.*|-]+)\s*[,}]`),
    ([, label, operator, value]) => `a value needs its quotes: ${quote(`${label}${operator}"${value}"`)}`,
  ],
  [/"\s+(?:and\s+)?\w+\s*(?:=~?|![=~])\s*"/di, () => 'a comma stands between two matchers'],
  [/\[\s*\d+\s*(?:secs?|seconds?|mins?|minutes?|hours?)\s*\]/d, () => 'a time is written as `[30s]`, `[5m]` or `[1h]`'],
  [/\]\s*\{/d, () => 'the matchers stand before the time: `name{…}[5m]`'],
  [
    /\b(?:i?rate|increase)\s*\([^()]*\)\s*(?:by|without)\b/d,
    () => 'only an aggregation has labels: `sum by (…) (rate(…))`',
  ],
];

/**
 * The parser only says where it stopped, which is often behind the slip. `; WHAT TO WRITE` for the slips that people make;
 * nothing for others. `bound`: the query with stand-ins for its placeholders.
 */
export const syntaxHint = (query: string, bound: string): string => {
  const syntax = syntaxOf(bound);
  for (const [pattern, hint] of HINTS) {
    const places = pattern.exec(syntax)?.indices;
    if (places !== undefined) return `; ${hint([...places].map((place) => query.slice(...(place ?? [0, 0]))))}`;
  }
  return '';
};
