import { isPlaceholder, placeholdersIn } from '../rollout/model/placeholders.ts';
import { isCall, parseQuery, partsOf, selectorsOf, selectsVersion } from './expression.ts';

/**
 * Selectors that have series as soon as a version is scraped, for a query whose own series may only appear with the first
 * error. They keep the matchers with placeholders and drop the others. Best first: the query's own metrics, then `up`, which
 * Prometheus writes with every scrape (https://prometheus.io/docs/concepts/jobs_instances/).
 */
export const targetSelectors = (query: string): readonly string[] => {
  const own = selectorsOf(parseQuery(query)).flatMap(({ metric, matchers }) => {
    const kept = matchers.filter(({ value }) => placeholdersIn(value).some(({ name }) => isPlaceholder(name)));
    const isOfVersion = kept.some((matcher) => selectsVersion(matcher) && !matcher.operator.startsWith('!'));
    return metric !== null && isOfVersion ? [{ metric, matchers: kept.map(({ text }) => text).join(', ') }] : [];
  });
  return [
    ...new Set([
      ...own.map(({ metric, matchers }) => `{__name__=${JSON.stringify(metric)}, ${matchers}}`),
      ...own.map(({ matchers }) => `up{${matchers}}`),
    ]),
  ];
};

/** `… or vector(0)` has a value before the version's pods are scraped. */
export const hasDefaultValue = (query: string): boolean =>
  partsOf(parseQuery(query)).some((part) => isCall(part, 'vector'));
