// Errors in a user's PromQL that need no metrics provider to find.

import { parseQuery, VERSION_PLACEHOLDERS } from '../../promql/expression.ts';
import { unquote } from '../../promql/matcher.ts';
import { childrenOf, nodesOf, readable, type SyntaxNode } from '../../promql/tree.ts';
import { isPlaceholder, placeholdersIn, unclosedPlaceholders } from '../../rollout/model/placeholders.ts';
import { PLACEHOLDERS } from '../../rollout/model/spec.ts';
import { nearest, quote } from '../text/words.ts';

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
      `The template variable ${quote(whole)} is not expanded. Use its value, or \`pod=~"{{pods}}"\` for each version's pods`,
  ],
  [/\[\s*\$\{?\w+\}?\s*\]/d, () => 'Variables are not expanded. Use `[{{window}}]` for the range'],
  [/\$\{?\w+/d, ([whole = '']) => `The variable ${quote(whole.replace('{', ''))} is not expanded. Use its value`],
  [
    matcher(String.raw`([<>]=?)\s*("_*"|\d+)`),
    ([, label, operator, value = '']) =>
      `Label values are strings and cannot be compared as numbers. Use a regular expression, such as ${quote(`${label}${CLASSES[`${operator}${value.replace(/\D/g, '')}`] ?? '=~"5.."'}`)}`,
  ],
  [matcher('(?:==|:|~=?|<>|!==|!=~)\\s*"'), () => 'Label matchers use `=`, `!=`, `=~` or `!~`'],
  [
    matcher(String.raw`(=~?|![=~])\s*([\w.*|-]+)\s*[,}]`),
    ([, label, operator, value]) => `Label values need quotes, as in ${quote(`${label}${operator}"${value}"`)}`,
  ],
  [/"\s+(?:and\s+)?\w+\s*(?:=~?|![=~])\s*"/di, () => 'Separate matchers with commas'],
  [/\[\s*\d+\s*(?:secs?|seconds?|mins?|minutes?|hours?)\s*\]/d, () => 'Write a range as `[30s]`, `[5m]` or `[1h]`'],
  [/\]\s*\{/d, () => 'Put matchers before the range, as in `name{…}[5m]`'],
  [
    /\b(?:i?rate|increase)\s*\([^()]*\)\s*(?:by|without)\b/d,
    () => 'Only aggregations can group by label, as in `sum by (…) (rate(…))`',
  ],
];

/**
 * The parser only reports where it stopped, often after the mistake. Returns a sentence to append for common mistakes,
 * otherwise nothing. `bound` is the query with sample values for its placeholders.
 */
const syntaxHint = (query: string, bound: string): string => {
  const syntax = syntaxOf(bound);
  for (const [pattern, hint] of HINTS) {
    const places = pattern.exec(syntax)?.indices;
    if (places !== undefined) return `. ${hint([...places].map((place) => query.slice(...(place ?? [0, 0]))))}`;
  }
  return '';
};

export interface PromqlProblem {
  /** Offset in the text as the user wrote it. */
  readonly offset: number;
  readonly message: string;
  readonly isUnknownFunction?: true;
}

const KNOWN = PLACEHOLDERS.map((name) => `\`{{${name}}}\``).join(' ');
export const LONGEST_QUERY = 10_000;
/** Of a selector in a message. */
const LONGEST_SHOWN = 200;

/** Counter metrics take a selector. A `query` metric takes any expression that returns one value. */
export type PromqlUse = 'counter' | 'histogram' | 'expression';

/** The checks that need no metrics provider: placeholders, syntax and result type. */
export const promqlProblems = (query: string, use: PromqlUse): readonly PromqlProblem[] => {
  if (query.trim() === '') return [{ offset: 0, message: 'The query is empty' }];
  if (query.length > LONGEST_QUERY)
    return [{ offset: 0, message: `The query is longer than ${LONGEST_QUERY} characters` }];
  const { top, text: bound } = readable(query);
  const isInQuery = ({ offset }: PromqlProblem): boolean => !isInComment(top, offset);
  const wrong = placeholderProblems(query).filter(isInQuery);
  if (wrong.length > 0) return wrong;
  const syntax = syntaxProblem(top, query, bound);
  if (syntax !== null) return use === 'expression' && isLeftToProvider(syntax, bound) ? [] : [syntax];
  return [
    ...placementProblems(top, query).filter(isInQuery),
    ...kindProblems(top, use, query),
    ...(use === 'histogram' ? bucketProblems(top, bound) : []),
  ];
};

const isInComment = (top: SyntaxNode, offset: number): boolean => top.resolveInner(offset, 1).name === 'LineComment';

/** What Flagger calls them: https://docs.flagger.app/usage/metrics#custom-metrics */
const ELSEWHERE: Readonly<Record<string, string>> = { interval: 'window', target: 'deployment', ingress: 'route' };

/** `args.service-name` of Argo Rollouts: https://argo-rollouts.readthedocs.io/en/stable/features/analysis/ */
const ARGUMENT = /^args\.(.+?)(?:-name)?$/;

/** How a chart keeps Helm from filling it in: https://github.com/prometheus-community/helm-charts/issues/2450 */
const KEPT_FROM_HELM = /^\{\{-?\s*(?:printf\s+)?["`](\{\{[^{}]*\}\})/;

const unclosed = (rest: string): string => {
  const kept = KEPT_FROM_HELM.exec(rest)?.[1];
  return kept === undefined
    ? 'The placeholder has no closing `}}`'
    : `Placeholders do not need Helm escaping here. Use ${quote(kept)}`;
};

/** Of `.Release.Namespace` in a chart and `.Interval` in another template of Go, the last word. */
const FIELD = /^\$?(?:\.\w+)*\.(\w+)$/;

const placeholderProblems = (query: string): readonly PromqlProblem[] => [
  ...unclosedPlaceholders(query).map((offset) => ({ offset, message: unclosed(query.slice(offset)) })),
  ...placeholdersIn(query)
    .filter((use) => !isPlaceholder(use.name))
    .map((use) => {
      const name = FIELD.exec(use.name)?.[1]?.toLowerCase() ?? use.name.replace(ARGUMENT, '$1');
      if (/hash$/i.test(name))
        return {
          offset: use.from,
          message: `Unknown placeholder ${quote(`{{${use.name}}}`)}. Use \`pod=~"{{pods}}"\` to select each version's pods`,
        };
      const best = (Object.hasOwn(ELSEWHERE, name) ? ELSEWHERE[name] : null) ?? nearest(name, PLACEHOLDERS);
      const known =
        best === null ? `. Valid values: ${KNOWN}` : `. Did you mean \`{{${best}}}\`? Valid values: ${KNOWN}`;
      return { offset: use.from, message: `Unknown placeholder ${quote(`{{${use.name}}}`)}${known}` };
    }),
];

/** Words of MetricsQL where PromQL has none; `or` stands between matchers, `5i` is a number of steps. */
const METRICSQL = /^\s*(?:(?:default|if|ifnot|keep_metric_names|limit|or)\b|i\s*[\]:])/;

/**
 * What VictoriaMetrics has beyond PromQL, other stores refuse in words of their own before anything is written:
 * https://docs.victoriametrics.com/victoriametrics/metricsql/. So are functions that this parser does not know yet.
 */
const isLeftToProvider = ({ offset, isUnknownFunction }: PromqlProblem, query: string): boolean =>
  isUnknownFunction === true || METRICSQL.test(query.slice(offset));

/** https://prometheus.io/docs/guides/utf8/#querying */
const dotted = (name: string, isLabel: boolean): string => {
  const form = isLabel ? `"${name}"` : `{"${name}", …}`;
  return `Use the metric name as Prometheus stores it, usually with \`_\` for each \`.\`. If Prometheus 3 keeps the dots, use ${quote(form)}. For another query language, set \`store\``;
};

/** As an offset it moves the points of a panel, and the window in its place would read another time than the step's. */
const ofGrafana = (before: string): string =>
  `Grafana variables are not expanded. ${/\boffset\s*-?\s*$/i.test(before) ? 'Remove this `offset`' : 'Use `{{window}}` for the range'}`;

const syntaxProblem = (top: SyntaxNode, query: string, bound: string): PromqlProblem | null => {
  const broken = nodesOf(top).find((node) => node.type.isError);
  if (broken === undefined) return null;
  const offset = broken.from;
  const rest = bound.slice(offset);
  if (rest.trim() === '') return { offset, message: 'Invalid PromQL: unexpected end of input' };
  const call = /([A-Za-z_][A-Za-z0-9_]*)\s*$/.exec(bound.slice(0, offset));
  if (call !== null && rest.trimStart().startsWith('(')) {
    return {
      offset: call.index,
      message: `Invalid PromQL: unknown function ${quote(call[1] ?? '')}`,
      isUnknownFunction: true,
    };
  }
  if (/^\$(?:__|\{__)/.test(rest)) return { offset, message: ofGrafana(bound.slice(0, offset)) };
  const inserted = placeholdersIn(query).find((use) => use.from <= offset && offset < use.to);
  const found = inserted === undefined ? (/^\s*([A-Za-z0-9_:.]+|.)/su.exec(rest)?.[1] ?? '') : `{{${inserted.name}}}`;
  const start = bound.slice(0, offset).search(/\b\w+$/);
  if (/^\.[A-Za-z_]/.test(rest) && start >= 0) {
    const isLabel = /(?:\{[^}]*|\b(?:by|without|on|ignoring)\s*\([^)]*)$/.test(bound.slice(0, start));
    const advice = dotted(bound.slice(start, offset) + found, isLabel);
    return { offset, message: `Invalid PromQL: unexpected ${quote(found)}. ${advice}` };
  }
  const hint =
    inserted === undefined || inserted.name === 'window' ? syntaxHint(query, bound) : '. Put the placeholder in quotes';
  return { offset, message: `Invalid PromQL: unexpected ${quote(found)}${hint}` };
};

/** A name outside of quotes would be syntax, and the pods' expression matches nothing when compared by `=`. */
const placementProblems = (top: SyntaxNode, query: string): readonly PromqlProblem[] =>
  placeholdersIn(query).flatMap((use) => {
    const node = top.resolveInner(use.from + 1, 0);
    const quoted = node.name === 'StringLiteral';
    const shown = `\`{{${use.name}}}\``;
    if (use.name === 'window') {
      return quoted ? [{ offset: use.from, message: `${shown} is a duration. Put it in \`[…]\`, without quotes` }] : [];
    }
    if (!quoted) return [{ offset: use.from, message: `${shown} must be inside a quoted label value` }];
    const operator = node.parent?.getChild('MatchOp')?.firstChild?.name;
    const exact = operator === 'EqlSingle' || operator === 'Neq';
    if (use.name !== 'pods' || !exact) return [];
    return [{ offset: use.from, message: `${shown} is a regular expression. Match it with \`=~\` or \`!~\`` }];
  });

/** A comment may come first. */
export const expressionOf = (top: SyntaxNode): SyntaxNode | null => childrenOf(top)[0] ?? null;

const WRAPPERS = ['ParenExpr', 'OffsetExpr', 'StepInvariantExpr', 'UnaryExpr'];

/** The expression within its parentheses. */
const innermost = (node: SyntaxNode | null): SyntaxNode | null => {
  if (node === null || !WRAPPERS.includes(node.name)) return node;
  const inner = node.name === 'UnaryExpr' ? node.lastChild : node.firstChild;
  return innermost(inner);
};

/** The one selector that an expression is made of, as the user wrote it. */
export const onlySelector = (whole: SyntaxNode, query: string): string | null => {
  const [selector, ...others] = nodesOf(whole).filter((node) => node.name === 'VectorSelector');
  const text = selector === undefined || others.length > 0 ? '' : query.slice(selector.from, selector.to);
  return text === '' || text.length > LONGEST_SHOWN || /[`\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(text) ? null : text;
};

const kindProblems = (top: SyntaxNode, use: PromqlUse, query: string): readonly PromqlProblem[] => {
  const whole = expressionOf(top);
  if (whole === null) return [];
  if (use !== 'expression') {
    if (whole.name === 'VectorSelector') return [];
    const example = use === 'counter' ? 'http_requests_total' : 'http_request_duration_seconds_bucket';
    const intended = onlySelector(whole, query);
    const instead = intended === null ? '' : `. Use \`${intended}\``;
    const message = `Expected a plain selector such as \`${example}{…}\`, without functions, operators, ranges or offsets. The action computes increases from the raw counters${instead}`;
    return [{ offset: whole.from, message }];
  }
  const kind = innermost(whole)?.name;
  if (kind === 'MatrixSelector' || kind === 'SubqueryExpr') {
    return [
      {
        offset: whole.from,
        message: 'The query must return one value, but returns a range vector. Wrap it in a function such as `rate(…)`',
      },
    ];
  }
  return kind === 'StringLiteral'
    ? [{ offset: whole.from, message: 'The query must return a number, but returns a string' }]
    : [];
};

const LABEL_NAMES = ['LabelName', 'QuotedLabelName'];

/** The matchers of a selector by their label's name, which may be in quotes of any kind. */
const matchersOf = (top: SyntaxNode, text: string): readonly { readonly label: string; readonly node: SyntaxNode }[] =>
  nodesOf(top)
    .filter((node) => LABEL_NAMES.includes(node.name) && node.nextSibling?.name === 'MatchOp')
    .map((node) => ({
      label: node.name === 'LabelName' ? text.slice(node.from, node.to) : unquote(text.slice(node.from, node.to)),
      node,
    }));

const bucketProblems = (top: SyntaxNode, text: string): readonly PromqlProblem[] =>
  matchersOf(top, text)
    .filter(({ label }) => label === 'le')
    .map(({ node }) => ({
      offset: node.from,
      message: 'Remove the `le` matcher. All buckets are read, and `bound` selects the latency threshold',
    }));

/** The name of the metric that a sound selector reads; null where an expression or nothing names it. */
export const metricNameOf = (selector: string): string | null => {
  const expression = parseQuery(selector);
  return expression?.kind === 'selector' ? expression.metric : null;
};

/** Whether a query has a placeholder that differs between canary and stable. */
export const selectsByVersion = (query: string): boolean =>
  placeholdersIn(query).some(({ name }) => VERSION_PLACEHOLDERS.includes(name));
