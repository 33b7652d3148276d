import type { LabelledSeries } from '../../promql/selectors.ts';
import type { Ms } from '../../util/units.ts';
import type { RunQuery } from './response.ts';

/** The series of the first query that returns any. null: a query failed. */
export const firstSeries = async (
  run: RunQuery,
  queries: readonly string[],
  at: Ms | null,
  signal: AbortSignal,
): Promise<readonly LabelledSeries[] | null> => {
  for (const query of queries) {
    const answer = await run(query, at, signal);
    if (!answer.ok) return null;
    if (answer.value.series.length > 0) return answer.value.series;
  }
  return [];
};

/** Whether none of these selectors has the two samples that a rate needs. */
export const isUnscraped = async (
  run: RunQuery,
  targets: readonly string[],
  at: Ms,
  signal: AbortSignal,
): Promise<boolean> => {
  const queries = targets.map((selector) => `count(count_over_time(${selector}[5m]) > 1)`);
  return queries.length > 0 && (await firstSeries(run, queries, at, signal))?.length === 0;
};
