// Searches by a pattern for `__name__` in a store that accepts only exact names, as Google's managed Prometheus does:
// https://cloud.google.com/stackdriver/docs/managed-prometheus/promql-differences

import { addSelectorMatchers, compileSelector, listQuerySelectors } from '../../../base/promql/selectors.ts';
import { type Ms, ok, type Result } from '../../../base/util/units.ts';
import { withConstantLabel } from './aggregation/subquery.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from './response.ts';

/** Resolves to null if the store does not list its names. */
export type ListMetricNames = (signal: AbortSignal) => Promise<readonly string[] | null>;

export const hasNamePattern = (query: string): boolean => /\b__name__\s*=~/.test(query);

/** Cloud Monitoring's own metrics are listed too. There are thousands, and none is an app's counter. */
const GOOGLE_METRIC_NAME = /^\w+_(?:googleapis_com|io):/;
/** The names are listed again after this time, because the canary's first failure may create one. */
const NAMES_LIFETIME_MS: Ms = 15_000;
/** A proxy such as nginx rejects a request line above 8 KiB. */
const MAX_QUERY_BYTES = 6_000;

/** Returns the selectors that have series. A store has hundreds of names that match, so one query tries many. */
const findSelectorsWithSeries = async (
  runQuery: RunQuery,
  selectors: readonly string[],
  at: Ms | null,
  signal: AbortSignal,
): Promise<Result<readonly string[], QueryProblem>> => {
  const batches: string[] = [];
  for (const [index, selector] of selectors.entries()) {
    const count = withConstantLabel(`count(${selector})`, 'index', String(index));
    const longer = `${batches.at(-1)} or ${count}`;
    if (batches.length > 0 && encodeURIComponent(longer).length <= MAX_QUERY_BYTES) batches.splice(-1, 1, longer);
    else batches.push(count);
  }
  const found: string[] = [];
  for (const response of await Promise.all(batches.map((batch) => runQuery(batch, at, signal)))) {
    if (!response.ok) return response;
    found.push(...response.value.series.flatMap(({ labels }) => selectors[Number(labels['index'])] ?? []));
  }
  return ok(found);
};

/**
 * If the store rejects a query with a name pattern, runs the query once for each matching name and joins the series.
 * That suits the provider's own reads of one selector, but not a user's expression, which may add the names up. If the
 * names cannot be listed, the store's first error is returned.
 */
export const withNamePatternFallback = (runQuery: RunQuery, listMetricNames: ListMetricNames): RunQuery => {
  let listed: { readonly names: readonly string[]; readonly expiry: AbortSignal } | null = null;
  return async (query, at, signal) => {
    const response = await runQuery(query, at, signal);
    if (response.ok || response.problem.code !== 'metric-invalid' || !hasNamePattern(query)) return response;
    const [written, ...others] = listQuerySelectors(query);
    const selector = compileSelector(written?.text ?? '');
    if (!selector.ok || others.length > 0) return response;
    if (listed === null || listed.expiry.aborted) {
      const names = await listMetricNames(signal);
      if (names === null) return response;
      listed = { names, expiry: AbortSignal.timeout(NAMES_LIFETIME_MS) };
    }

    const { text, matchers, matchesName } = selector.value;
    const exactSelectors = listed.names
      .filter((name) => /^[a-zA-Z_:][\w:]*$/.test(name) && !GOOGLE_METRIC_NAME.test(name) && matchesName(name))
      .map((name) =>
        addSelectorMatchers(
          name,
          matchers.map((matcher) => matcher.text),
        ),
      );
    const found = await findSelectorsWithSeries(runQuery, exactSelectors, at, signal);
    if (!found.ok) return found;
    const responses = await Promise.all(
      found.value.map((exact) =>
        runQuery(
          query.replaceAll(text, () => exact),
          at,
          signal,
        ),
      ),
    );
    const series = responses.flatMap((exactResponse) => (exactResponse.ok ? exactResponse.value.series : []));
    const joined: PrometheusQueryResult = ok({ type: query.endsWith(']') ? 'matrix' : 'vector', series });
    return responses.find((exactResponse) => !exactResponse.ok) ?? joined;
  };
};
