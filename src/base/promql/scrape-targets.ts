import { findPlaceholders, isPlaceholder } from '../model/placeholders.ts';
import {
  hasVersionPlaceholder,
  isFunctionCall,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
} from './expression.ts';

/**
 * Builds selectors that show whether Prometheus scrapes the canary's or stable's pods yet. The query itself may not
 * show this, because its series may only appear with the first error.
 *
 * Each selector keeps only the query's label matchers that contain placeholders. Selectors for the query's own metrics
 * come first. Those for `up` follow, which Prometheus writes on every scrape
 * (https://prometheus.io/docs/concepts/jobs_instances/).
 */
export const buildScrapeTargetSelectors = (query: string): readonly string[] => {
  const metricSelectors: string[] = [];
  const upSelectors: string[] = [];
  for (const { metric, matchers } of listExpressionSelectors(parsePromql(query))) {
    const placeholderMatchers = matchers.filter(({ value }) =>
      findPlaceholders(value).some(({ name }) => isPlaceholder(name)),
    );
    const isVersionSpecific = placeholderMatchers.some(
      (matcher) => hasVersionPlaceholder(matcher) && !matcher.operator.startsWith('!'),
    );
    if (metric === null || !isVersionSpecific) continue;
    const matchersText = placeholderMatchers.map(({ text }) => text).join(', ');
    metricSelectors.push(`{__name__=${JSON.stringify(metric)}, ${matchersText}}`);
    upSelectors.push(`up{${matchersText}}`);
  }
  return [...new Set([...metricSelectors, ...upSelectors])];
};

/**
 * True if the query calls `vector()`, as in the fallback `… or vector(0)`. The query then returns a value even before
 * any pod is scraped.
 */
export const hasVectorFallback = (query: string): boolean =>
  listSubexpressions(parsePromql(query)).some((part) => isFunctionCall(part, 'vector'));
