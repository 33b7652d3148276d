import { labelsOf, type Series } from '../../../rollout/model/sample.ts';
import { type CounterQuery, createCounters, createSelectors } from '../counters.ts';
import type { Endpoint } from '../endpoint.ts';
import type { PodReader } from '../read-pod.ts';
import { lastOf, requestsIn } from './agreement.ts';
import { isTold, type Told } from './twins.ts';

/** Requests a second beside which one more on each pod moves the canary's share by two points at most. */
const BUSY = { pod: 20, all: 50 } as const;
const MOST_READS = 8;

const perSecond = ({ points }: Series): number => {
  const [first, last] = [points.at(-5) ?? points[0], points.at(-1)];
  return first === undefined || last === undefined || first === last
    ? 0
    : (1_000 * (last[1] - first[1])) / (last[0] - first[0]);
};

const isBusy = (series: readonly Series[]): boolean =>
  series.reduce((sum, one) => sum + perSecond(one), 0) >=
  Math.max(BUSY.all, BUSY.pod * new Set(series.map(({ pod }) => pod)).size);

/**
 * Whether reading the pods could pass for users. Many apps count a request for their metrics like any other: with little
 * traffic the canary would seem to have more than its share, and enough requests where it had none.
 */
export const countsReads = async (
  query: CounterQuery,
  stored: Told,
  { reader, endpoint }: { readonly reader: PodReader; readonly endpoint: Endpoint },
  signal: AbortSignal,
): Promise<boolean> => {
  const series = requestsIn(stored);
  if (series.some(({ id }) => [...labelsOf(id).values()].includes(endpoint.path))) return true;
  if (isBusy(series)) return false;
  const counters = createCounters(createSelectors());
  let before: number | null = null;
  for (let at = 0; at < MOST_READS; at += 1) {
    const answer = await reader.read(endpoint, signal);
    if (answer.kind !== 'answer') return true;
    const sample = counters.sample(query, [{ ...answer, endpoint, at }]);
    const count = isTold(sample) ? requestsIn(sample).reduce((sum, one) => sum + lastOf(one)[1], 0) : 0;
    if (count === before) return false;
    before = count;
  }
  return true;
};
