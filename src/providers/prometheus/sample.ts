import {
  type LabelledSeries,
  rangeOf,
  readSelector,
  type SelectorText,
  selectorsIn,
  sumOfHistogram,
} from '../../promql/selectors.ts';
import { FIXED } from '../../promql/statuses.ts';
import { withoutFailures } from '../../promql/zero-fill.ts';
import type { BoundQuery, BucketSeries, Sample, Series } from '../../rollout/model/sample.ts';
import type { Ms } from '../../util/units.ts';
import { errorSample, invalidSample, noData } from '../samples.ts';
import { type QueryAnswer, RANGE_MESSAGE, type RunQuery, toNumber } from './response.ts';

/** How far before `from` to read, so that each series has a previous point. Equals Prometheus's lookback delta. */
export const LOOKBACK_MS = 5 * 60_000;

/** A histogram has a dozen series for each of a counter's, and `from` lies four scrapes back already. */
const HISTOGRAM_LOOKBACK_MS = 60_000;

/** History is read in chunks, because hours of raw points exceed providers' response limits. */
const PIECE_MS = 10 * 60_000;
/** Per selector. Older chunks beyond it are skipped. */
const MOST_POINTS = 500_000;

type Counters = BoundQuery & { readonly kind: 'counted' | 'latency' };
type Measured = BoundQuery & { readonly kind: 'measured' };

/** Raw points of a selector, series for series. */
type Raw = (selector: string) => Promise<QueryAnswer>;

/** A whole tick of one query. */
export const sampleQuery = (
  run: RunQuery,
  query: BoundQuery,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  if (query.kind === 'measured')
    return query.counters === true || query.points === true
      ? sampleArrivals(run, query, { from, to, signal })
      : sampleWithCut(run, query, to, signal);
  const lookback = query.kind === 'latency' ? HISTOGRAM_LOOKBACK_MS : LOOKBACK_MS;
  const range = `${Math.max(0, Math.round(to - from)) + lookback}ms`;
  const raw: Raw = (selector) => run(rangeOf(selector, range), to, signal);
  const sample = sampleCounters(query, raw, to - LOOKBACK_MS);
  return query.kind === 'latency' ? withSums(query, raw, sample) : sample;
};

/** The mean latency says how large a slowdown is. A histogram without `_sum` is analysed by its buckets alone. */
const withSums = async (
  query: Counters & { readonly kind: 'latency' },
  raw: Raw,
  buckets: Promise<Sample>,
): Promise<Sample> => {
  const selector = sumOfHistogram(query.histogram);
  const [sample, sums] = await Promise.all([buckets, selector === null ? null : raw(selector)]);
  if (sample.kind !== 'buckets' || sums === null) return sample;
  if (!sums.ok) return errorSample(query, sums.problem);
  return sums.value.series.length === 0
    ? sample
    : { ...sample, sums: toSeries(sums.value.series, query.replicaLabels) };
};

/** Raw points from `from` to `to`, limited by retention and `MOST_POINTS`; nothing for a measured query. */
export const historyOf = async (
  run: RunQuery,
  query: BoundQuery,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<readonly Sample[]> =>
  query.kind === 'measured'
    ? []
    : [await sampleCounters(query, (selector) => queryBackwards(run, selector, from, to, signal), from)];

/** From the newest piece to the oldest. A piece that fails fails all: what is missing in between would be taken for silence. */
const queryBackwards = async (
  run: RunQuery,
  selector: string,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<QueryAnswer> => {
  const found: LabelledSeries[] = [];
  let points = 0;
  for (let end = Math.round(to); end > from && points < MOST_POINTS; end -= PIECE_MS) {
    const length = Math.min(PIECE_MS, Math.round(end - from));
    const answer = await run(rangeOf(selector, `${length}ms`), end, signal);
    if (!answer.ok) return answer;
    for (const series of answer.value.series) {
      found.push(series);
      points += series.points.length;
    }
  }
  return { ok: true, value: { type: 'matrix', series: found } };
};

const sampleCounters = (query: Counters, raw: Raw, oldest: Ms): Promise<Sample> =>
  query.kind === 'counted' ? sampleCounted(query, raw, oldest) : sampleLatency(query, raw, oldest);

/** Raw points of both selectors. A selector of failures that matches nothing means that there were none. */
const sampleCounted = async (query: Counters & { readonly kind: 'counted' }, raw: Raw, oldest: Ms): Promise<Sample> => {
  const { metric, arm, replicaLabels } = query;
  const [requests, failures] = await Promise.all([raw(query.requests), raw(query.failures)]);
  if (!requests.ok) return errorSample(query, requests.problem);
  if (!failures.ok) return errorSample(query, failures.problem);
  const counted = toSeries(requests.value.series, replicaLabels, query.named);
  return (
    missing(query, counted, oldest) ?? {
      metric,
      arm,
      kind: 'counters',
      requests: counted,
      failures: toSeries(failures.value.series, replicaLabels),
    }
  );
};

export const NO_BOUNDS_MESSAGE =
  'the series have no `le` label, so they are not the `_bucket` series of a classic histogram';

const sampleLatency = async (query: Counters & { readonly kind: 'latency' }, raw: Raw, oldest: Ms): Promise<Sample> => {
  const { metric, arm, histogram, replicaLabels } = query;
  const answer = await raw(histogram);
  if (!answer.ok) return errorSample(query, answer.problem);
  const { series } = answer.value;
  if (series.length > 0 && series.every(({ labels }) => boundOf(labels) === null)) {
    return invalidSample(query, NO_BOUNDS_MESSAGE);
  }
  const buckets = toBuckets(series, replicaLabels);
  return missing(query, buckets, oldest) ?? { metric, arm, kind: 'buckets', buckets };
};

/** Why there is nothing to count: no series, or none with a point since `oldest`. */
const missing = (
  query: BoundQuery,
  series: readonly { readonly points: LabelledSeries['points'] }[],
  oldest: Ms,
): Sample | null => {
  if (series.length === 0) return noData(query, 'empty');
  const isFresh = series.some(({ points }) => (points.at(-1)?.[0] ?? 0) >= oldest);
  return isFresh ? null : noData(query, 'stale');
};

/** Shortens the range only if there are points to exclude, because a shorter range also changes a rate. */
const sampleWithCut = async (run: RunQuery, query: Measured, to: Ms, signal: AbortSignal): Promise<Sample> => {
  const { cut } = query;
  if (query.needsTarget === true && (await isUnscraped(run, query.targets ?? [], to, signal)))
    return noData(query, 'empty');
  const sample = await sampleMeasured(run, query, to, signal);
  if (cut === undefined || sample.kind !== 'value') return sample;
  const counts = cut.earlier.map((range) => `count(count_over_time(${range}))`);
  const earlier = await run(counts.join(' or '), cut.at, signal);
  if (!earlier.ok) return { ...sample, cut: errorSample(query, earlier.problem) };
  if (earlier.value.series.length === 0) return sample;
  return { ...sample, cut: await sampleMeasured(run, { ...query, query: cut.query }, to, signal) };
};

const sampleMeasured = async (run: RunQuery, query: Measured, to: Ms, signal: AbortSignal): Promise<Sample> => {
  const sample = await measuredOnce(run, query, to, signal);
  if (sample.kind !== 'no-data' || sample.why !== 'empty') return sample;
  const filled = withoutFailures(query.query);
  if (filled === null) return (await withoutSuccesses(run, query, to, signal)) ?? sample;
  const [again, ...failures] = await Promise.all([
    measuredOnce(run, { ...query, query: filled.query }, to, signal),
    ...filled.selectors.map((selector) => run(selector, to, signal)),
  ]);
  // A series that has just begun has no rate yet, and is a failure all the same.
  const isNone = failures.every((answer) => answer.ok && answer.value.series.length === 0);
  if (again.kind === 'no-data' && again.why === 'several') return again;
  if (again.kind !== 'value' || !isNone) return sample;
  const assumed = `there are requests but no series for ${filled.shown.join(' and ')}, which counts as zero failures`;
  return { ...again, assumed };
};

/** Of `r{code!~"5.."}` before `r`: that part, and the same as `r{code!=""}`; null: the query has other selectors. */
const partOfAll = (query: string): { readonly part: string; readonly all: string; readonly shown: string } | null => {
  const selectors = selectorsIn(query);
  const [part, all] = selectors.map(({ text }) => readSelector(text));
  const text = selectors[0]?.text ?? '';
  if (selectors.length !== 2 || !part?.ok || !all?.ok || part.value.metric !== all.value.metric) return null;
  const own = part.value.matchers.filter(
    ({ label, operator, value }) =>
      !all.value.matchers.some((one) => one.label === label && one.operator === operator && one.value === value),
  );
  if (own.length === 0 || own.some(({ label }) => FIXED.includes(label))) return null;
  return {
    part: text,
    all: own.reduce((each, { text, label }) => each.replace(text, () => `${label}!=""`), text),
    shown: `${part.value.metric ?? ''}{${own.map(({ text }) => text).join(', ')}}`,
  };
};

/**
 * A version that fails every request has no series of successes, and its share of them no value: its users would wait for
 * `no-data-timeout`. It is a share where all codes in place of the successes give 1, or 100. null: that is not the case.
 */
export const withoutSuccesses = async (
  run: RunQuery,
  query: Measured,
  to: Ms | null,
  signal: AbortSignal,
): Promise<Sample | null> => {
  const share = query.failsAtZero === true ? partOfAll(query.query) : null;
  if (share === null) return null;
  const [whole, successes] = await Promise.all([
    measuredOnce(run, { ...query, query: query.query.replaceAll(share.part, () => share.all) }, to, signal),
    run(share.part, to, signal),
  ]);
  const isNone = successes.ok && successes.value.series.length === 0;
  if (!isNone || whole.kind !== 'value' || ![1, 100].some((all) => Math.abs(whole.value - all) < 1e-6)) return null;
  const assumed = `there are requests but no series for ${share.shown}, which counts as zero successes`;
  return { ...whole, value: 0, assumed };
};

const measuredOnce = async (run: RunQuery, query: Measured, to: Ms | null, signal: AbortSignal): Promise<Sample> => {
  const { metric, arm } = query;
  const answer = await run(query.query, to, signal);
  if (!answer.ok) return errorSample(query, answer.problem);
  if (answer.value.type === 'matrix') return invalidSample(query, RANGE_MESSAGE);
  const [only, ...others] = withoutReplicas(answer.value.series, query.replicaLabels);
  if (others.length > 0) return noData(query, 'several');
  const point = only?.points[0];
  if (point === undefined) return noData(query, 'empty');
  const [at, value] = point;
  return Number.isFinite(value) ? { metric, arm, kind: 'value', value, at } : noData(query, 'nan');
};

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
  // A missing answer could hide requests.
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
const isUnscraped = async (
  run: RunQuery,
  targets: readonly string[],
  at: Ms,
  signal: AbortSignal,
): Promise<boolean> => {
  const queries = targets.map((selector) => `count(count_over_time(${selector}[5m]) > 1)`);
  return queries.length > 0 && (await firstSeries(run, queries, at, signal))?.length === 0;
};

type Labels = LabelledSeries['labels'];
type Points = LabelledSeries['points'];

/** The upper end of a bucket; Infinity for all requests. null: no bucket of a classic histogram. */
export const boundOf = (labels: Labels): number | null => {
  const bound = toNumber(labels['le'] ?? '');
  return Number.isNaN(bound) || bound === Number.NEGATIVE_INFINITY ? null : bound;
};

/** Merges series that differ only in `replicaLabels` or in time. */
const toSeries = (
  answer: readonly LabelledSeries[],
  replicaLabels: readonly string[],
  isNamed = false,
): readonly Series[] => {
  const found = countsOf(answer);
  const idOf = naming(found, replicaLabels, isNamed);
  return grouped(found, ({ labels }) => idOf(labels)).map(([first, ...rest]) => ({
    id: idOf(first.labels),
    pod: first.labels['pod'] ?? null,
    points: merged([first, ...rest]),
  }));
};

/** The same of a classic histogram; what has no bound is left out. */
export const toBuckets = (
  answer: readonly LabelledSeries[],
  replicaLabels: readonly string[],
): readonly BucketSeries[] => {
  const found = countsOf(answer);
  const idOf = naming(found, [...replicaLabels, 'le']);
  return grouped(found, ({ labels }) => JSON.stringify([idOf(labels), String(boundOf(labels))])).flatMap(
    ([first, ...rest]) => {
      const bound = boundOf(first.labels);
      const { labels } = first;
      return bound === null
        ? []
        : [{ id: idOf(labels), pod: labels['pod'] ?? null, bound, points: merged([first, ...rest]) }];
    },
  );
};

/** One of each set of series that differ only in `replicaLabels`: of one replica's, as far as it has a number. */
export const withoutReplicas = (
  found: readonly LabelledSeries[],
  replicaLabels: readonly string[],
): readonly LabelledSeries[] => {
  const idOf = naming(found, replicaLabels);
  return grouped(found, ({ labels }) => idOf(labels)).map(
    ([first, ...rest]) => [first, ...rest].find(({ points }) => Number.isFinite(points[0]?.[1])) ?? first,
  );
};

const textOf = (labels: Labels, leftOut: ReadonlySet<string>): string =>
  JSON.stringify(
    Object.entries(labels)
      .filter(([name]) => !leftOut.has(name))
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  );

/** The metric's name is left out, except where a selector matches several metrics: they would fall into one. */
const naming = (
  found: readonly LabelledSeries[],
  without: readonly string[],
  isNamed = false,
): ((labels: Labels) => string) => {
  const names = new Set(found.map(({ labels }) => labels['__name__']));
  const leftOut = new Set(isNamed || names.size > 1 ? without : [...without, '__name__']);
  const known = new Map<Labels, string>();
  return (labels) => {
    const name = known.get(labels) ?? textOf(labels, leftOut);
    known.set(labels, name);
    return name;
  };
};

type Group = readonly [LabelledSeries, ...LabelledSeries[]];

const NOTHING: ReadonlySet<string> = new Set();

/** The replicas of a group come in the order of their labels, so that the same one is the first every time. */
const grouped = (found: readonly LabelledSeries[], keyOf: (series: LabelledSeries) => string): readonly Group[] => {
  const groups = new Map<string, [LabelledSeries, ...LabelledSeries[]]>();
  for (const series of found) {
    const key = keyOf(series);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [series]);
    else group.push(series);
  }
  const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
  return [...groups]
    .sort(([a], [b]) => compare(a, b))
    .map(([, group]) => group.sort((a, b) => compare(textOf(a.labels, NOTHING), textOf(b.labels, NOTHING))));
};

/** Sorted by time. On equal timestamps the first replica wins. */
const merged = ([first, ...rest]: Group): Points => {
  if (rest.length === 0) return first.points;
  const byTime = new Map<Ms, number>();
  for (const [at, value] of [first, ...rest].flatMap(({ points }) => points)) {
    if (!byTime.has(at)) byTime.set(at, value);
  }
  return [...byTime].sort(([a], [b]) => a - b);
};

/** A count is a finite number of at least 0: other points are no counts, and a series without any is none. */
const countsOf = (found: readonly LabelledSeries[]): readonly LabelledSeries[] =>
  found.flatMap(({ labels, points }) => {
    const counts = points.filter(([, value]) => Number.isFinite(value) && value >= 0);
    return counts.length === 0 ? [] : [{ labels, points: counts }];
  });
