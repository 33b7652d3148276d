// Finds queries that miss the canary, because they select by the Deployment's name or look too far back.

import type { ConfiguredMetric, StableCheck } from '../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../base/model/placeholders.ts';
import {
  type Expression,
  isBinaryOperation,
  isFunctionCall,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
} from '../../base/promql/expression.ts';
import type { LabelMatcher } from '../../base/promql/matcher.ts';
import type { ConfigReporter } from '../text/reporter.ts';
import { quoteUserValue } from '../text/words.ts';
import { getMetricQueries } from './query-checks.ts';
import { hasPerVersionPlaceholder } from './syntax.ts';

/**
 * The condition that a query returns any value at all for stable. Pre-flight uses it to confirm that the query's
 * selector matches stable's series.
 */
const ANY_VALUE: StableCheck['when'] = { above: -Number.MAX_VALUE, upTo: null };

/**
 * Warns about queries that do not measure the canary separately from stable. For example, `app="web"` finds no canary
 * errors, because canary pods have a different `app` value.
 *
 * If no metric selects by version, pre-flight also gets a check that rejects the query when it returns data for stable.
 * Otherwise the query is allowed, because it can still check the health of the whole service.
 */
export const applyVersionSelectorChecks = (
  metrics: readonly ConfiguredMetric[],
  deployment: string | null,
  warn: ConfigReporter['warn'],
): readonly ConfiguredMetric[] => {
  const hasVersionAwareMetric = metrics.some(
    (metric) => !metric.dryRun && Object.values(getMetricQueries(metric)).every(hasPerVersionPlaceholder),
  );
  return metrics.map((metric) => {
    if (deployment === null || metric.kind !== 'measured' || metric.dryRun || metric.provider !== undefined)
      return metric;
    const selectorProblem = findVersionSelectorProblem(metric.query, deployment);
    if (selectorProblem !== null)
      warn('query-selects-by-app-name', `Metric ${quoteUserValue(metric.name)} ${selectorProblem}`);
    const offset = metric.onNoData === 'ignore' ? null : findOffsetOlderThanPods(metric.query);
    if (offset !== null)
      warn(
        'query-offset-before-pods',
        `Metric ${quoteUserValue(metric.name)} has no data until the canary pods are older than ${quoteUserValue(offset)}. Compare with stable instead, using \`max-increase\`, or \`requests\` and \`failures\``,
      );
    if (selectorProblem === null || hasVersionAwareMetric) return metric;
    const message = `No metric selects by version, and this one ${selectorProblem}.`;
    const check: StableCheck = { when: ANY_VALUE, severity: 'error', message, advice: null };
    return { ...metric, suspectedMistakes: [...(metric.suspectedMistakes ?? []), check] };
  });
};

/**
 * Explains why a query does not measure the canary separately from stable, or returns null. The text is worded to
 * follow the metric's name in a message.
 */
const findVersionSelectorProblem = (query: string, deployment: string): string | null => {
  const stableOnlyMatcher = findStableOnlyMatcher(query, deployment);
  if (stableOnlyMatcher !== null)
    return `probably never matches the canary, because ${quoteUserValue(stableOnlyMatcher)} selects stable. Select by \`{{pods}}\``;
  const sharedMatcher = findMatcherForBothVersions(query, deployment);
  if (sharedMatcher !== null)
    return `probably cannot distinguish canary from stable, because ${quoteUserValue(sharedMatcher)} matches both. Select by \`{{pods}}\``;
  return null;
};

/**
 * Matches labels that hold the name of a workload or its Service. The canary's series have a different value in these
 * labels.
 */
const WORKLOAD_NAME_LABEL =
  /^(?:app|k8s_app|app_kubernetes_io_(?:name|instance)|deployment|k8s_deployment_name|kubernetes_name|workload|service|job|destination_(?:app|workload|service|service_name))$/;

/**
 * Returns a label matcher that appears to select stable's series even when the canary is queried, or null if there is
 * none.
 */
const findStableOnlyMatcher = (query: string, deployment: string): string | null =>
  listDeploymentNameMatchers(query, deployment).find(
    ({ label, value, matches }) =>
      WORKLOAD_NAME_LABEL.test(label) &&
      !matches(`${deployment}-canary`) &&
      (matches(deployment) || (value.startsWith(`${deployment}.`) && value.includes('.svc'))),
  )?.text ?? null;

/**
 * Returns a `service_name` matcher that appears to select both versions together, or null. OpenTelemetry takes that
 * name from environment variables, which the canary shares with stable. Queries for the maximum or minimum are exempt,
 * because they still reveal a bad pod.
 */
const findMatcherForBothVersions = (query: string, deployment: string): string | null => {
  if (isFunctionCall(parsePromql(query) ?? undefined, 'max', 'min', 'topk', 'bottomk')) return null;
  const matchers = listDeploymentNameMatchers(query, deployment);
  return matchers.find(({ label, matches }) => label === 'service_name' && matches(deployment))?.text ?? null;
};

const listDeploymentNameMatchers = (query: string, deployment: string): readonly LabelMatcher[] => {
  if (hasPerVersionPlaceholder(query)) return [];
  return listExpressionSelectors(parsePromql(query))
    .flatMap(({ matchers }) => matchers)
    .filter(({ operator, value }) => !operator.startsWith('!') && value.includes(deployment) && !value.includes('|'));
};

/**
 * The shortest PromQL `offset` that triggers a warning about reading data from before the canary pods existed. The pods
 * may run long enough to have data for a shorter offset.
 */
const MIN_LONG_OFFSET_MS = 3_600_000;

/**
 * Finds an `offset` that makes a query read a version's pods at a time before they existed. Returns null if there is
 * none, or if the query uses `or` or `unless`, which may supply a fallback.
 */
const findOffsetOlderThanPods = (query: string): string | null => {
  const parts = listSubexpressions(parsePromql(query));
  if (parts.some((part) => isBinaryOperation(part, 'or', 'unless'))) return null;
  // The PromQL parser attaches `offset` to a whole binary expression, although it applies only to the last selector.
  const selectsByPods = (part: Expression): boolean =>
    findPlaceholders(listExpressionSelectors(part).at(-1)?.text ?? '').some(({ name }) => name === 'pods');
  for (const part of parts)
    if (part.kind === 'shift' && (part.ms ?? 0) >= MIN_LONG_OFFSET_MS && selectsByPods(part)) return part.text;
  return null;
};
