// Finds the errors in a user's PromQL that can be detected without querying a metrics provider.

import { findPlaceholders, findUnclosedPlaceholders, isPlaceholder } from '../../base/model/placeholders.ts';
import { PLACEHOLDERS } from '../../base/model/spec.ts';
import { parsePromql, VERSION_PLACEHOLDERS } from '../../base/promql/expression.ts';
import { unquotePromqlString } from '../../base/promql/matcher.ts';
import {
  findSyntaxNodesByName,
  listChildSyntaxNodes,
  listSyntaxNodes,
  parseTreeWithPlaceholders,
  type SyntaxNode,
} from '../../base/promql/tree.ts';
import { findClosestName, quoteUserValue } from '../text/words.ts';

const STRING_OR_COMMENT = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|#[^\n]*/gs;

/** Blanks out the contents of strings and comments in a query, and keeps its length so that offsets stay valid. */
export const blankOutStringsAndComments = (query: string): string =>
  query.replace(STRING_OR_COMMENT, (text) =>
    text.startsWith('#') ? ' '.repeat(text.length) : `"${'_'.repeat(text.length - 2)}"`,
  );

/** Matches a variable of a shell or of Grafana, or a template variable such as prometheus-adapter's `<<.Series>>`. */
const UNEXPANDED_VARIABLE = /\$\w+|\$\{\w+\}|<<\s*\.\w+\s*>>|%(?:\(\w+\))?s\b|\[\[\w+\]\]/;

/** Returns a hint if a variable outside of strings explains a syntax error, and otherwise the empty string. */
const describeUnexpandedQueryVariable = (query: string): string => {
  const variable = UNEXPANDED_VARIABLE.exec(blankOutStringsAndComments(query))?.[0];
  return variable === undefined
    ? ''
    : `. The variable ${quoteUserValue(variable)} is not expanded. Use its value, \`[{{window}}]\` for a range, or \`pod=~"{{pods}}"\` for each version's pods`;
};

export interface PromqlProblem {
  /** The error's offset in the query as the user wrote it. */
  readonly offset: number;
  readonly message: string;
  readonly isUnknownFunction?: true;
  /** True for a variable of Flagger or Argo Rollouts. The first one stands for all errors of the query. */
  readonly isControllerVariable?: boolean;
}

const VALID_PLACEHOLDERS_TEXT = PLACEHOLDERS.map((name) => `\`{{${name}}}\``).join(' ');
/** A selector longer than this is not quoted in an error message. */
const MAX_SHOWN_SELECTOR_LENGTH = 200;

/**
 * The role of a PromQL string. Counters and histograms must be plain selectors, and a `query` may be any expression
 * that returns one value.
 */
export type PromqlUse = 'counter' | 'histogram' | 'expression';

/** Checks a query's placeholders, syntax and result type, none of which needs a metrics provider. */
export const findPromqlProblems = (query: string, use: PromqlUse): readonly PromqlProblem[] => {
  if (query.trim() === '') return [{ offset: 0, message: 'The query is empty' }];

  const { top, text: sampleQuery } = parseTreeWithPlaceholders(query);
  const isInQuery = ({ offset }: PromqlProblem): boolean => !isInComment(top, offset);
  const placeholderErrors = findPlaceholderProblems(query).filter(isInQuery);
  const controllerVariable = placeholderErrors.find(({ isControllerVariable }) => isControllerVariable);
  if (controllerVariable !== undefined) return [controllerVariable];
  if (placeholderErrors.length > 0) return placeholderErrors;
  const escapeError = findUnknownEscape(top, query);
  if (escapeError !== null) return [escapeError];
  const syntax = findPromqlSyntaxError(top, query, sampleQuery);
  if (syntax !== null) return use === 'expression' && mayBePromqlExtension(syntax, sampleQuery) ? [] : [syntax];
  const problems = [
    ...findMisplacedPlaceholders(top, query).filter(isInQuery),
    ...findResultTypeProblems(top, use, query),
  ];
  if (use === 'histogram') problems.push(...findBucketMatcherProblems(top, sampleQuery));
  return problems;
};

/**
 * Matches a string up to its first escape that PromQL rejects:
 * https://prometheus.io/docs/prometheus/latest/querying/basics/#string-literals
 */
const TEXT_BEFORE_UNKNOWN_ESCAPE = /^["'](?:[^\\]|\\[abfnrtv\\"'0-7xuU])*(?=\\[^abfnrtv\\"'0-7xuU])/;

/** The grammar accepts any escape, but Prometheus rejects one such as the `\d` in `code=~"5\d\d"`. */
const findUnknownEscape = (top: SyntaxNode, query: string): PromqlProblem | null => {
  for (const { from, to } of findSyntaxNodesByName(top, 'StringLiteral')) {
    const textBefore = TEXT_BEFORE_UNKNOWN_ESCAPE.exec(query.slice(from, to))?.[0];
    if (textBefore !== undefined)
      return {
        offset: from + textBefore.length,
        message: 'Invalid PromQL: unknown escape sequence. Double the backslash, as in `code=~"5\\\\d\\\\d"`',
      };
  }
  return null;
};

const isInComment = (top: SyntaxNode, offset: number): boolean => top.resolveInner(offset, 1).name === 'LineComment';

const findPlaceholderProblems = (query: string): readonly PromqlProblem[] => {
  const problems: PromqlProblem[] = [];
  for (const offset of findUnclosedPlaceholders(query))
    problems.push({ offset, message: 'The placeholder has no closing `}}`' });
  for (const { name, startOffset } of findPlaceholders(query))
    if (!isPlaceholder(name))
      problems.push({
        offset: startOffset,
        message: describeUnknownPlaceholder(name),
        isControllerVariable: CONTROLLER_VARIABLE.test(name),
      });
  return problems;
};

/** Matches the variables of Flagger's and Argo Rollouts' templates. */
const CONTROLLER_VARIABLE = /^(?:target|ingress|interval|(?:variables|args)\..+)$/;

const describeUnknownPlaceholder = (name: string): string => {
  const error = `Unknown placeholder ${quoteUserValue(`{{${name}}}`)}`;
  if (CONTROLLER_VARIABLE.test(name))
    return `${error}. Use one of ${VALID_PLACEHOLDERS_TEXT}, or convert the Canary or Rollout with the \`migrate\` command`;
  const closestName = findClosestName(name, PLACEHOLDERS);
  if (closestName === null) return `${error}. Valid values: ${VALID_PLACEHOLDERS_TEXT}`;
  return `${error}. Did you mean \`{{${closestName}}}\`? Valid values: ${VALID_PLACEHOLDERS_TEXT}`;
};

/**
 * Matches MetricsQL syntax that PromQL lacks, including `or` between label matchers and durations in steps such as
 * `5i`.
 */
const METRICSQL_EXTENSION = /^\s*(?:(?:default|if|ifnot|keep_metric_names|limit|or)\b|i\s*[\]:])/;

/**
 * Returns true for MetricsQL syntax and for functions that this parser does not know. They are passed on to the metrics
 * provider, which rejects unsupported queries during pre-flight:
 * https://docs.victoriametrics.com/victoriametrics/metricsql/
 */
const mayBePromqlExtension = ({ offset, isUnknownFunction }: PromqlProblem, query: string): boolean =>
  isUnknownFunction === true || METRICSQL_EXTENSION.test(query.slice(offset));

/**
 * Explains how to write a metric or label name that contains dots. Prometheus 3 requires such names in quotes:
 * https://prometheus.io/docs/guides/utf8/#querying
 */
const describeDottedNameFix = (name: string, isLabel: boolean): string => {
  const form = isLabel ? `"${name}"` : `{"${name}", …}`;
  return `Use the metric name as Prometheus stores it, usually with \`_\` for each \`.\`. If Prometheus 3 keeps the dots, use ${quoteUserValue(form)}. For another query language, set \`store\``;
};

/**
 * Builds the error for an unexpanded Grafana variable in a query, and suggests `{{window}}` instead. After `offset`, it
 * suggests removing the offset, because `offset {{window}}` would read data from before the current step.
 */
const describeGrafanaVariable = (before: string): string =>
  `Grafana variables are not expanded. ${/\boffset\s*-?\s*$/i.test(before) ? 'Remove this `offset`' : 'Use `{{window}}` for the range'}`;

const findPromqlSyntaxError = (top: SyntaxNode, query: string, sampleQuery: string): PromqlProblem | null => {
  const errorNode = listSyntaxNodes(top).find((node) => node.type.isError);
  if (errorNode === undefined) return null;
  const offset = errorNode.from;
  const rest = sampleQuery.slice(offset);
  if (rest.trim() === '') return { offset, message: 'Invalid PromQL: unexpected end of input' };
  const call = /([A-Za-z_][A-Za-z0-9_]*)\s*$/.exec(sampleQuery.slice(0, offset));
  if (call !== null && rest.trimStart().startsWith('(')) {
    return {
      offset: call.index,
      message: `Invalid PromQL: unknown function ${quoteUserValue(call[1] ?? '')}`,
      isUnknownFunction: true,
    };
  }
  if (/^\$(?:__|\{__)/.test(rest)) return { offset, message: describeGrafanaVariable(sampleQuery.slice(0, offset)) };
  const placeholder = findPlaceholders(query).find(
    (occurrence) => occurrence.startOffset <= offset && offset < occurrence.endOffset,
  );
  const token =
    placeholder === undefined ? (/^\s*([A-Za-z0-9_:.]+|.)/su.exec(rest)?.[1] ?? '') : `{{${placeholder.name}}}`;
  if (/^[“”„‘’\\]/.test(token))
    return {
      offset,
      message: `Invalid PromQL: unexpected ${quoteUserValue(token)}. Use plain quotes, as in \`code="500"\``,
    };
  const start = sampleQuery.slice(0, offset).search(/\b\w+$/);
  if (/^\.[A-Za-z_]/.test(rest) && start >= 0) {
    const isLabel = /(?:\{[^}]*|\b(?:by|without|on|ignoring)\s*\([^)]*)$/.test(sampleQuery.slice(0, start));
    const advice = describeDottedNameFix(sampleQuery.slice(start, offset) + token, isLabel);
    return { offset, message: `Invalid PromQL: unexpected ${quoteUserValue(token)}. ${advice}` };
  }
  const hint =
    placeholder === undefined || placeholder.name === 'window'
      ? describeUnexpandedQueryVariable(sampleQuery)
      : '. Put the placeholder in quotes';
  return { offset, message: `Invalid PromQL: unexpected ${quoteUserValue(token)}${hint}` };
};

/**
 * Finds placeholders in the wrong part of a PromQL query. `{{window}}` is a duration and must not be quoted. All
 * others, such as `{{deployment}}`, must be inside a quoted label value. `{{pods}}` expands to a regular expression, so
 * it also needs `=~` or `!~`.
 */
const findMisplacedPlaceholders = (top: SyntaxNode, query: string): readonly PromqlProblem[] => {
  const problems: PromqlProblem[] = [];
  for (const { name, startOffset: offset } of findPlaceholders(query)) {
    const node = top.resolveInner(offset + 1, 0);
    const isQuoted = node.name === 'StringLiteral';
    const operator = node.parent?.getChild('MatchOp')?.firstChild?.name;
    const displayName = `\`{{${name}}}\``;
    if (name === 'window') {
      if (isQuoted)
        problems.push({ offset, message: `${displayName} is a duration. Put it in \`[…]\`, without quotes` });
    } else if (!isQuoted) {
      problems.push({ offset, message: `${displayName} must be inside a quoted label value` });
    } else if (name === 'pods' && (operator === 'EqlSingle' || operator === 'Neq')) {
      problems.push({ offset, message: `${displayName} is a regular expression. Match it with \`=~\` or \`!~\`` });
    }
  }
  return problems;
};

/** Returns the query's top-level expression node, skipping any leading comment. */
export const getRootExpressionNode = (top: SyntaxNode): SyntaxNode | null => listChildSyntaxNodes(top)[0] ?? null;

const WRAPPER_NODES = ['ParenExpr', 'OffsetExpr', 'StepInvariantExpr', 'UnaryExpr'];

/** Returns the expression inside any parentheses, signs, `offset` and `@` modifiers. */
const unwrapExpressionNode = (node: SyntaxNode | null): SyntaxNode | null => {
  if (node === null || !WRAPPER_NODES.includes(node.name)) return node;
  const inner = node.name === 'UnaryExpr' ? node.lastChild : node.firstChild;
  return unwrapExpressionNode(inner);
};

/**
 * Returns the text of an expression's only selector. Returns null if there is not exactly one, or if it is unsuitable
 * for quoting in a message.
 */
const findSingleSelectorText = (expression: SyntaxNode, query: string): string | null => {
  const [selector, ...others] = listSyntaxNodes(expression).filter((node) => node.name === 'VectorSelector');
  const text = selector === undefined || others.length > 0 ? '' : query.slice(selector.from, selector.to);
  return text === '' || text.length > MAX_SHOWN_SELECTOR_LENGTH || /[`\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(text)
    ? null
    : text;
};

const findResultTypeProblems = (top: SyntaxNode, use: PromqlUse, query: string): readonly PromqlProblem[] => {
  const expression = getRootExpressionNode(top);
  if (expression === null) return [];
  if (use !== 'expression') {
    if (expression.name === 'VectorSelector') return [];
    const example = use === 'counter' ? 'http_requests_total' : 'http_request_duration_seconds_bucket';
    const selectorText = findSingleSelectorText(expression, query);
    const suggestion = selectorText === null ? '' : `. Use \`${selectorText}\``;
    const message = `Expected a plain selector such as \`${example}{…}\`, without functions, operators, ranges or offsets. The action computes increases from the raw counters${suggestion}`;
    return [{ offset: expression.from, message }];
  }
  const kind = unwrapExpressionNode(expression)?.name;
  if (kind === 'MatrixSelector' || kind === 'SubqueryExpr') {
    return [
      {
        offset: expression.from,
        message: 'The query must return one value, but returns a range vector. Wrap it in a function such as `rate(…)`',
      },
    ];
  }
  return kind === 'StringLiteral'
    ? [{ offset: expression.from, message: 'The query must return a number, but returns a string' }]
    : [];
};

const LABEL_NAME_NODES = ['LabelName', 'QuotedLabelName'];

/** Lists a query's label matchers with their label names. Quoted label names are unquoted. */
const listMatcherNodes = (
  top: SyntaxNode,
  text: string,
): readonly { readonly label: string; readonly node: SyntaxNode }[] =>
  listSyntaxNodes(top)
    .filter((node) => LABEL_NAME_NODES.includes(node.name) && node.nextSibling?.name === 'MatchOp')
    .map((node) => ({
      label:
        node.name === 'LabelName'
          ? text.slice(node.from, node.to)
          : unquotePromqlString(text.slice(node.from, node.to)),
      node,
    }));

const findBucketMatcherProblems = (top: SyntaxNode, text: string): readonly PromqlProblem[] =>
  listMatcherNodes(top, text)
    .filter(({ label }) => label === 'le')
    .map(({ node }) => ({
      offset: node.from,
      message: 'Remove the `le` matcher. All buckets are read, and `bound` selects the latency threshold',
    }));

/**
 * Returns the metric name of a valid selector. Returns null for any other expression, or if the selector does not name
 * one metric.
 */
export const parseSelectorMetricName = (selector: string): string | null => {
  const expression = parsePromql(selector);
  return expression?.kind === 'selector' ? expression.metric : null;
};

/** Returns true if a query has a placeholder that expands differently for canary and stable. */
export const hasPerVersionPlaceholder = (query: string): boolean =>
  findPlaceholders(query).some(({ name }) => VERSION_PLACEHOLDERS.includes(name));
