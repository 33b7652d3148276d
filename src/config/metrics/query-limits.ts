// Refuses a query that is too long or too deep, before anything parses it.

import { MAX_QUERY_DEPTH, MAX_QUERY_LENGTH } from '../text/limits.ts';
import type { SourcePosition, Tree } from '../text/tree.ts';
import { blankOutStringsAndComments } from './syntax.ts';

const QUERY_KEYS = ['query', 'requests', 'failures', 'histogram'];

const measureBracketDepth = (query: string): number => {
  let [depth, maxDepth] = [0, 0];
  for (const character of blankOutStringsAndComments(query)) {
    if ('([{'.includes(character)) depth += 1;
    else if (')]}'.includes(character) && depth > 0) depth -= 1;
    maxDepth = Math.max(maxDepth, depth);
  }
  return maxDepth;
};

const findQueryLimitProblem = (query: string): string | null => {
  const advice = 'Simplify it, or move a part of it into a recording rule';
  if (query.length > MAX_QUERY_LENGTH)
    return `The query is longer than the limit of ${MAX_QUERY_LENGTH.toLocaleString('en-US')} characters. ${advice}`;
  if (measureBracketDepth(query) > MAX_QUERY_DEPTH)
    return `The query is nested deeper than the limit of ${MAX_QUERY_DEPTH} levels. ${advice}`;
  return null;
};

/** Finds the first query in `metrics` that exceeds a limit. Returns null if there is none. */
export const findQueryBeyondLimit = (
  metrics: Tree,
): { readonly place: SourcePosition; readonly message: string } | null => {
  for (const metric of metrics.kind === 'list' ? metrics.items : []) {
    for (const { key, value } of metric.kind === 'map' ? metric.entries : []) {
      const message = QUERY_KEYS.includes(key) && value.kind === 'scalar' ? findQueryLimitProblem(value.text) : null;
      if (message !== null) return { place: value.place, message };
    }
  }
  return null;
};
