import { bucketStart } from '../../rollout/model/buckets.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import type { Ms } from '../../util/units.ts';
import { errorSample, noData } from '../samples.ts';
import type { Point, Polled, Sides } from './poll.ts';
import type { ProviderProblem } from './send.ts';
import { seriesOf, type Totals, withAnswer } from './totals.ts';

/** Without the time to come back: the source keeps it itself, and other sources are not to wait with it. */
export const errorOf = (query: BoundQuery, { code, message }: Pick<ProviderProblem, 'code' | 'message'>): Sample =>
  errorSample(query, { code, message });

/** Of the newest bucket that has one, with the time of its end. */
const newestValue = (query: BoundQuery, values: readonly Point[], bucketMs: Ms): Sample => {
  const { metric, arm } = query;
  const start = bucketStart(
    { bucketMs },
    values.reduce((most, { at }) => Math.max(most, at), 0),
  );
  const [one, ...others] = values.filter(({ at }) => at >= start);
  if (one === undefined) return noData(query, 'empty');
  if (others.length > 0) return noData(query, 'several');
  return Number.isFinite(one.value)
    ? { metric, arm, kind: 'value', value: one.value, at: start + bucketMs }
    : noData(query, 'nan');
};

/** Totals never fall, and requests without their failures would be a pass: both sides end before a provisional count. */
const settled = (sides: Sides, bucketMs: Ms): Sides => {
  const starts = sides.failures.flatMap(({ at, isProvisional }) =>
    isProvisional ? bucketStart({ bucketMs }, at) : [],
  );
  const end = Math.min(...starts);
  const isBefore = ({ at }: Point): boolean => at < end;
  return { ...sides, requests: sides.requests.filter(isBefore), failures: sides.failures.filter(isBefore) };
};

export interface Sampled {
  readonly sample: Sample;
  readonly totals: Totals;
}

/** An answer as a sample, going on from the totals so far. */
export const toSample = ({ query, answer }: Polled, before: Totals, bucketMs: Ms): Sampled => {
  if (!answer.ok) return { sample: errorOf(query, answer.problem), totals: before };
  if (query.kind === 'measured') return { sample: newestValue(query, answer.value.values, bucketMs), totals: before };
  const totals = withAnswer(before, settled(answer.value, bucketMs), bucketMs);
  if (totals.requests.size === 0) return { sample: noData(query, 'empty'), totals };
  const sides = { requests: seriesOf(totals.requests), failures: seriesOf(totals.failures) };
  return { sample: { metric: query.metric, arm: query.arm, kind: 'counters', ...sides }, totals };
};
