// Detects negative PromQL label matchers that exclude nothing.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../../base/findings/metric-allowances.ts';
import type { LabelMatcher } from '../../../base/promql/matcher.ts';
import { compileSelector, type LabelledSeries } from '../../../base/promql/selectors.ts';
import {
  excludesServerErrors,
  isStatusCodeOrClass,
  predictWhetherMatcherWillMatch,
  SUCCESS_SPELLINGS,
} from '../../../base/promql/statuses.ts';
import { formatLabelValues, formatMetricCodeSpan, formatMetricText } from './message-format.ts';

/**
 * Reports a matcher such as `code!~"5.."` that excludes no failures, because the label is missing or has different
 * values. The success rate would then always be 100%. `stableSeries` holds stable's series that the selector matches.
 */
export const checkMatcherExcludesFailures = (
  where: string,
  selector: string,
  stableSeries: readonly LabelledSeries[],
  report: ReportFinding,
): void => {
  const parsedSelector = compileSelector(selector);
  const matchers =
    parsedSelector.ok && stableSeries.length > 0 ? parsedSelector.value.matchers.filter(excludesServerErrors) : [];
  const problems = matchers.flatMap((matcher) => explainIneffectiveMatcher(matcher, stableSeries) ?? []);
  // Nothing is reported if at least one matcher does exclude failures. A query may be written for apps that use either
  // of two status labels, so its other matcher is expected to have no effect.
  if (problems.length < matchers.length) return;
  for (const { text, why, advice } of problems) {
    const message = `${formatMetricCodeSpan(text)} excludes nothing, so every failure counts as a success: ${why}.`;
    report('selector-keeps-failures', { where, message, advice, allow: METRIC_ALLOWANCES.unseen });
  }
};

const explainIneffectiveMatcher = (matcher: LabelMatcher, stableSeries: readonly LabelledSeries[]) => {
  const { text, label, matches } = matcher;
  const values = [...new Set(stableSeries.flatMap(({ labels }) => labels[label] ?? []))];
  if (values.length === 0) {
    const names = stableSeries.flatMap(({ labels }) =>
      Object.keys(labels).filter((name) => name !== 'le' && isStatusCodeOrClass(labels[name] ?? '')),
    );
    const advice =
      names.length === 0
        ? 'Use a metric with a status label.'
        : `The status is in: ${formatLabelValues([...new Set(names)])}.`;
    return { text, why: `no series of stable has the label ${formatMetricText(label)}`, advice };
  }
  const prediction = predictWhetherMatcherWillMatch({ ...matcher, matches: (value) => !matches(value) }, values);
  if (prediction.kind !== 'never' || prediction.instead === null) return null;
  return {
    text,
    why: `${formatMetricText(label)} is ${formatLabelValues(values)}`,
    advice: `Use ${formatMetricCodeSpan(prediction.instead.replace('=~', '!~'))}.`,
  };
};

/**
 * Reports a matcher such as `status!="OK"` that matches every request, because successes are labelled `200`. Call this
 * only for a query that exceeds its `max` on stable, because other queries may intend to match all requests.
 */
export const checkMatcherExcludesSuccesses = (
  where: string,
  selector: string,
  stableSeries: readonly LabelledSeries[],
  report: ReportFinding,
): void => {
  const parsedSelector = compileSelector(selector);
  if (!parsedSelector.ok) return;
  for (const { text, label, operator, matches } of parsedSelector.value.matchers) {
    const values = [...new Set(stableSeries.flatMap(({ labels }) => labels[label] ?? []))];
    const successValues = SUCCESS_SPELLINGS.find((spelling) => spelling.some((value) => values.includes(value)));
    const isMeantToExcludeSuccesses = operator.startsWith('!') && !SUCCESS_SPELLINGS.flat().every(matches);
    if (!isMeantToExcludeSuccesses || successValues === undefined || !successValues.every(matches)) continue;
    const suggestion = successValues.length === 1 ? `${label}!="${successValues[0]}"` : `${label}=~"5.."`;
    const message = `${formatMetricCodeSpan(text)} excludes no successes, so every request counts as a failure: ${formatMetricText(label)} is ${formatLabelValues(values)}.`;
    const advice = `Use ${formatMetricCodeSpan(suggestion)}.`;
    report('selector-keeps-successes', { where, message, advice, allow: METRIC_ALLOWANCES.unseen });
  }
};
