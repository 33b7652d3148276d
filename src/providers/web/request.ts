import type { BoundQuery, Series } from '../../rollout/model/sample.ts';
import { meantKey, numbersAt, parseJsonPath } from '../../util/json-path.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { invalid, type Lack, onlyNumber, type Reading } from './reading.ts';

type Count = readonly [at: Ms, requests: number, failures: number];

/** The last counts by metric and arm: the judgement tells by them a counter that began anew. */
export type Counts = Map<string, readonly Count[]>;

const KEPT = 30;

const numberAt = (content: unknown, text: string): Result<number, Lack> => {
  const path = parseJsonPath(text);
  if (!path.ok) return invalid(`\`${text}\` is no path into JSON`);
  const near = meantKey(content, path.value.steps);
  const advice =
    near === null
      ? 'Write the path of one number in the answer, or compare a text: `$.status == "ok"`.'
      : `Did you mean \`${near}\`?`;
  return onlyNumber(numbersAt(content, path.value), `\`${text}\``, advice);
};

const countAt = (content: unknown, text: string): Result<number, Lack> => {
  const found = numberAt(content, text);
  if (!found.ok || (Number.isSafeInteger(found.value) && found.value >= 0)) return found;
  return problem({
    why: 'nan',
    message: `\`${text}\` is no count of requests`,
    advice: 'Judge a rate or a ratio by `query`.',
  });
};

/** What a page says to a query at `at`. Failures that are not there are not 0: the new version may call them otherwise. */
export const readWeb = (query: BoundQuery, content: unknown, at: Ms, counts: Counts): Reading => {
  const { metric, arm } = query;
  if (query.kind === 'latency') return invalid('an endpoint has no histogram');
  if (query.kind === 'measured') {
    const found = numberAt(content, query.query);
    return found.ok ? ok({ metric, arm, kind: 'value', value: found.value, at }) : found;
  }
  const [requests, failures] = [countAt(content, query.requests), countAt(content, query.failures)];
  if (!requests.ok) return requests;
  if (!failures.ok) return failures;
  const key = JSON.stringify([metric, arm, query.pods, query.requests]);
  const earlier = (counts.get(key) ?? []).filter(([then]) => then < at);
  const all: readonly Count[] = [...earlier.slice(-KEPT), [at, requests.value, failures.value]];
  counts.set(key, all);
  const series = (side: 1 | 2): readonly Series[] => [
    { id: '[]', pod: null, points: all.map((one) => [one[0], one[side]]) },
  ];
  return ok({ metric, arm, kind: 'counters', requests: series(1), failures: series(2) });
};
