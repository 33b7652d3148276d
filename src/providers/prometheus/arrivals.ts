import { rangeOf, type SelectorText, selectorsIn } from '../../promql/selectors.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import type { Ms } from '../../util/units.ts';
import { noData } from '../samples.ts';
import type { RunQuery } from './response.ts';
import { firstSeries } from './scrape-targets.ts';
import { toSeries } from './series.ts';

/**
 * Names of what is counted one by one: observations of histograms and summaries, and totals without a unit, which seconds and
 * bytes have. https://prometheus.io/docs/practices/naming/
 */
const COUNTS = /_(?:bucket|count)$|(?<!_(?:seconds|bytes|joules|volts|amperes|meters|grams|celsius|ratio))_total$/;

/** Raw points of the counters that an expression reads, or of all that it reads, whatever it makes of them. */
export const sampleArrivals = async (
  run: RunQuery,
  { metric, arm, query, replicaLabels, points, targets = [] }: BoundQuery & { readonly kind: 'measured' },
  { from, to, signal }: { readonly from: Ms; readonly to: Ms; readonly signal: AbortSignal },
): Promise<Sample> => {
  const isWanted = ({ metric }: SelectorText): boolean => metric !== null && (points === true || COUNTS.test(metric));
  const counters = selectorsIn(query).filter(isWanted);
  const range = `${Math.max(1_000, Math.round(to - from))}ms`;
  const answers = await Promise.all(counters.map(({ text }) => run(rangeOf(text, range), to, signal)));
  // What is not told may be where the requests are.
  if (answers.length === 0 || answers.some((answer) => !answer.ok)) return noData({ metric, arm }, 'empty');
  const requests = answers.flatMap((answer) => (answer.ok ? toSeries(answer.value.series, replicaLabels) : []));
  // A query for errors has no series of a version that never failed.
  const others = requests.length > 0 ? [] : targets.filter((target) => selectorsIn(target).some(isWanted));
  const instead =
    (await firstSeries(
      run,
      others.map((one) => rangeOf(one, range)),
      to,
      signal,
    )) ?? [];
  return { metric, arm, kind: 'counters', requests: [...requests, ...toSeries(instead, replicaLabels)], failures: [] };
};
