// Finds label matchers and aggregations that are valid PromQL, but match nothing or hide a bad version.

import type { RuleId } from '../../base/findings/catalog/index.ts';
import { findPlaceholders } from '../../base/model/placeholders.ts';
import {
  type Expression,
  isBinaryOperation,
  isFunctionCall,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
  type SelectorExpression,
} from '../../base/promql/expression.ts';
import type { LabelMatcher } from '../../base/promql/matcher.ts';
import { suggestRegexMatcher } from '../../base/promql/statuses.ts';
import { quoteUserValue } from '../text/words.ts';

export interface QuerySemanticProblem {
  readonly rule: RuleId;
  readonly message: string;
  /**
   * True if the query's syntax alone proves the mistake. Otherwise the query may be correct, and the finding is only a
   * warning.
   */
  readonly isCertain: boolean;
  /** A PromQL query for pre-flight to run. If it returns no series, the suspected mistake is confirmed. */
  readonly probeQuery?: string;
}

/** Finds likely mistakes in a valid query that would make every version look healthy, or return no data. */
export const findQuerySemanticProblems = (query: string): readonly QuerySemanticProblem[] => {
  const expression = parsePromql(query);
  const parts = listSubexpressions(expression);
  const checkEachMatcher = (
    checkMatcher: (matcher: LabelMatcher, selector: SelectorExpression) => QuerySemanticProblem | null,
  ): readonly QuerySemanticProblem[] =>
    listExpressionSelectors(expression).flatMap((selector) =>
      selector.matchers.flatMap((matcher) => checkMatcher(matcher, selector) ?? []),
    );
  const problems = [...checkEachMatcher(checkUnexpandedVariable), ...checkEachMatcher(checkRegexUsedAsLiteral)];
  if (!parts.some((part) => isBinaryOperation(part, 'unless')))
    problems.push(...checkEachMatcher(checkFlaggerNameSuffix).slice(0, 1));
  problems.push(...parts.flatMap((part) => checkQuantileKeepsBucketLabel(part) ?? []));
  return [...new Map(problems.map((problem) => [problem.message, problem])).values()];
};

const buildQueryToTestLabelMatcher = (
  { text, matches }: LabelMatcher,
  { metric }: SelectorExpression,
): Pick<QuerySemanticProblem, 'probeQuery'> =>
  metric === null || matches('') ? {} : { probeQuery: `count({__name__=${JSON.stringify(metric)}, ${text}})` };

/**
 * Matches an unexpanded Grafana or shell variable in a label value: `$namespace` at its start, or `${namespace}`
 * anywhere. A later `$` without braces, as in `/products/$id`, is treated as an ordinary character.
 */
const UNEXPANDED_VARIABLE = /^\$\{?([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)\}/;
/**
 * Matches an unexpanded variable such as `$namespace` in a `=~` label matcher. In a regular expression `$` means the
 * end of the text, so a pattern with letters after it can never match.
 */
const VARIABLE_IN_REGEX = /^[\w.*+/-]*\$\{?([A-Za-z_]\w*)[^|]*$/;

const checkUnexpandedVariable = (matcher: LabelMatcher, selector: SelectorExpression): QuerySemanticProblem | null => {
  const { operator, value } = matcher;
  const variableInRegex = operator === '=~' ? VARIABLE_IN_REGEX.exec(value)?.[1] : undefined;
  const name = variableInRegex ?? UNEXPANDED_VARIABLE.exec(value)?.slice(1).join('');
  if (name === undefined) return null;
  const advice = value.startsWith('/')
    ? 'To match a dollar sign in a regular expression, use `[$]`'
    : "Use `{{pods}}` for each version's pods, or `{{namespace}}`, `{{deployment}}` or `{{service}}`";
  const message = `The variable ${quoteUserValue(`$${name}`)} is not expanded. ${advice}`;
  return {
    rule: 'query-unexpanded-variable',
    message,
    isCertain: variableInRegex !== undefined,
    ...buildQueryToTestLabelMatcher(matcher, selector),
  };
};

/**
 * Detects a label matcher such as `{{deployment}}-canary` or `{{service}}-primary`. It matches neither version, because
 * the placeholder already expands to the version's full name. Patterns with `|` are skipped, because another
 * alternative may match. The habit comes from Flagger's queries: https://github.com/fluxcd/flagger/issues/739
 */
const checkFlaggerNameSuffix = (matcher: LabelMatcher, selector: SelectorExpression): QuerySemanticProblem | null => {
  const { operator, value } = matcher;
  const name = findPlaceholderWithVersionSuffix(value);
  if (name === null || operator.startsWith('!') || value.includes('|')) return null;
  const message = `${quoteUserValue(name)} matches neither version. The query runs once per version, and the placeholder expands to the full name. Remove the suffix, and compare with stable using \`max-increase\`, or \`requests\` and \`failures\``;
  return {
    rule: 'query-version-suffix',
    message,
    isCertain: false,
    ...buildQueryToTestLabelMatcher(matcher, selector),
  };
};

/** Returns the first text such as `{{deployment}}-canary` in a label value, or null if there is none. */
const findPlaceholderWithVersionSuffix = (value: string): string | null => {
  for (const { name, startOffset, endOffset } of findPlaceholders(value)) {
    if (name !== 'deployment' && name !== 'service') continue;
    const suffix = /^-(?:primary|canary)\b/.exec(value.slice(endOffset));
    if (suffix !== null) return value.slice(startOffset, endOffset) + suffix[0];
  }
  return null;
};

/**
 * Detects a label matcher that compares a regular expression as a literal string, such as `code="5.."`. This is a
 * warning, which pre-flight turns into an error if stable's series show that the label holds status codes.
 */
const checkRegexUsedAsLiteral = (matcher: LabelMatcher): QuerySemanticProblem | null => {
  const advice = suggestRegexMatcher(matcher);
  if (advice === null) return null;
  return {
    rule: 'query-regex-as-literal',
    message: `${quoteUserValue(matcher.text)} matches the literal string. For a regular expression, use ${quoteUserValue(advice)}`,
    isCertain: false,
  };
};

/**
 * The labels that hold a histogram's bucket boundary. VictoriaMetrics uses `vmrange` instead of `le`:
 * https://github.com/VictoriaMetrics/metrics/issues/44
 */
const BUCKET_LABELS = ['le', 'vmrange'];

/**
 * Detects an aggregation that drops the `le` label before `histogram_quantile`. Native histograms are skipped, because
 * they have no `_bucket` series and need no such label.
 */
const checkQuantileKeepsBucketLabel = (expression: Expression): QuerySemanticProblem | null => {
  const sum = isFunctionCall(expression, 'histogram_quantile') ? expression.args[1] : undefined;
  if (sum?.kind !== 'call' || !isFunctionCall(sum, 'sum', 'avg', 'max', 'min')) return null;
  if (!listExpressionSelectors(sum).some(({ metric }) => metric?.endsWith('_bucket'))) return null;
  const { grouping } = sum;
  if (grouping !== null && grouping.labels.some((label) => BUCKET_LABELS.includes(label)) !== grouping.isExcluding)
    return null;
  const message =
    'The aggregation drops the `le` label, so `histogram_quantile` returns no data. Use `sum by (le) (…)`';
  return { rule: 'quantile-without-le', message, isCertain: true };
};
