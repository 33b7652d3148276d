import { type Finding, finding } from '../../findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../findings/metric-allowances.ts';
import type { SourceCheck } from '../../ports/metrics-provider.ts';
import { shortestRange } from '../../promql/ranges.ts';
import {
  type LabelledSeries,
  rangeOf,
  readSelector,
  type Selector,
  type SelectorText,
  scalarsIn,
  selectorsIn,
} from '../../promql/selectors.ts';
import { selectsServerErrors } from '../../promql/statuses.ts';
import { mayBeEmpty, withoutFailures } from '../../promql/zero-fill.ts';
import type { BoundQuery } from '../../rollout/model/sample.ts';
import {
  checkEmptySelector,
  type Diagnosis,
  emptyFailures,
  isError,
  joined,
  NOTHING,
  type SeriesIndex,
} from '../../rules/metrics/empty-selector.ts';
import { recordedRatesIn } from '../../rules/metrics/gauges.ts';
import { keepsFailures, keepsSuccesses } from '../../rules/metrics/ineffective-matcher.ts';
import { beyondLastBucket } from '../../rules/metrics/last-bucket.ts';
import { towardsOneNumber } from '../../rules/metrics/several-series.ts';
import { codeOf, whereOf } from '../../rules/metrics/shown.ts';
import type { Ms } from '../../util/units.ts';
import { type Checked, errorOf, explain, failed, type Missing, notFound, RAW_RANGE } from './findings.ts';
import { type QueryAnswer, RANGE_MESSAGE, type RunQuery } from './response.ts';
import { boundOf, firstSeries, NO_BOUNDS_MESSAGE, toBuckets, withoutReplicas, withoutSuccesses } from './sample.ts';

// Pre-flight checks of Prometheus queries against stable.

type Measured = BoundQuery & { readonly kind: 'measured' };

/** Each poll reads all raw points, so polling faster would add load but little information. */
const PACE_MS = 5_000;

/** Runs every query once at the provider's current time. An unreachable provider is a single finding. */
export const checkQueries = async (
  run: RunQuery,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<SourceCheck> => {
  const checked = await Promise.all(queries.map((query) => checkQuery(run, query, signal)));
  const intervals = checked.flatMap(({ raw }) => scrapeInterval(raw) ?? []);
  const ineffective = queries.flatMap((query, index) =>
    beyondLastBucket(query, checked[index]?.raw ?? [], queries.length === 1),
  );
  return {
    findings: withoutRepeats([...checked.flatMap(({ findings }) => findings), ...ineffective]),
    notices: checked.flatMap(({ notices = [] }) => notices),
    // The slowest of them: no query may look at less than four scrapes.
    scrapeIntervalMs: intervals.length === 0 ? null : Math.max(...intervals),
    paceMs: PACE_MS,
  };
};

const checkQuery = async (run: RunQuery, query: BoundQuery, signal: AbortSignal): Promise<Checked> => {
  const checked = await checkKind(run, query, signal);
  if (query.kind === 'measured') {
    const others = checked.raw.length === 0 ? (query.targets ?? []) : [];
    const scraped = await firstSeries(
      run,
      others.map((one) => rangeOf(one, RAW_RANGE)),
      null,
      signal,
    );
    return { ...checked, raw: [...checked.raw, ...(scraped ?? [])] };
  }
  return { ...checked, findings: [...checked.findings, ...recordedRatesIn(query)] };
};

const checkKind = (run: RunQuery, query: BoundQuery, signal: AbortSignal): Promise<Checked> => {
  switch (query.kind) {
    case 'counted':
      return checkCounted(run, query, signal);
    case 'latency':
      return checkLatency(run, query, signal);
    case 'measured':
      return checkMeasured(run, query, signal);
  }
};

const withoutRepeats = (findings: readonly Finding[]): readonly Finding[] => [
  ...new Map(findings.map((one) => [JSON.stringify(one), one])).values(),
];

/** Failures that match nothing are no finding where they could: there may have been none yet. */
const checkCounted = async (
  run: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
): Promise<Checked> => {
  const [requests, failures] = await Promise.all([
    run(rangeOf(query.requests, RAW_RANGE), null, signal),
    run(rangeOf(query.failures, RAW_RANGE), null, signal),
  ]);
  const problems = [requests, failures].flatMap((answer) => (answer.ok ? [] : [errorOf(query, answer.problem)]));
  if (!requests.ok || problems.length > 0) return { findings: problems, raw: [] };
  const raw = requests.value.series;
  if (raw.length > 0) return { ...(isEmpty(failures) ? await checkEmptyFailures(run, query, signal) : NOTHING), raw };
  const missing = await Promise.all(
    selectorsIn(query.requests).map((selector) => explain(run, query, selector, signal)),
  );
  return { findings: [notFound(query, '`requests` has no data for stable.', missing)], raw: [] };
};

const checkMeasured = async (run: RunQuery, query: Measured, signal: AbortSignal): Promise<Checked> => {
  const selectors = selectorsIn(query.query);
  const [answer, ...raw] = await Promise.all([
    queryMeasured(run, query.query, signal),
    ...selectors.map((selector) => run(rangeOf(selector.text, RAW_RANGE), null, signal)),
  ]);
  if (!answer.ok) return failed(query, answer.problem);
  const { type } = answer.value;
  if (type === 'matrix') return failed(query, { code: 'metric-invalid', message: RANGE_MESSAGE, retryAfterMs: null });
  const found = raw.flatMap((one) => (one.ok ? one.value.series : []));
  const series = withoutReplicas(answer.value.series, query.replicaLabels);
  if (series.length > 1) return { findings: [several(query, series)], raw: found };
  const value = series[0]?.points[0]?.[1];
  const without = selectors.filter((_, index) => isEmpty(raw[index]));
  if (value !== undefined) {
    const hidden = without.length === 0 ? NOTHING : await checkEmptySelectors(run, query, without, signal);
    const read = raw.map((one) => (one.ok ? one.value.series : []));
    const failures = onlyFailures(
      query,
      selectors.map((selector, index) => ({ selector, found: read[index] ?? [] })),
    );
    const ofMatchers = value > (query.limits?.max ?? value) ? [keepsFailures, keepsSuccesses] : [keepsFailures];
    const ineffective = selectors.flatMap(({ text }, at) =>
      ofMatchers.flatMap((of) => of(whereOf(query), text, read[at] ?? [])),
    );
    const odd = Number.isFinite(value)
      ? [...beyondLimits(query, value), ...nothingToIncrease(query, value)]
      : [(await scalarOfSeveral(run, query, signal)) ?? notANumber(query, value)];
    return { ...hidden, findings: [...odd, ...hidden.findings, ...failures, ...ineffective], raw: found };
  }
  const missing = await Promise.all(without.map((selector) => explain(run, query, selector, signal)));
  const message = 'The query has no data for stable.';
  if (missing.length > 0)
    return { findings: [await orFailing(run, query, notFound(query, message, missing), signal)], raw: found };
  const isNew = found.length > 0 && found.every(({ points }) => points.length < 2);
  const short = isNew ? null : shortRange(query, found);
  return { findings: [isNew ? tooNew(query, message) : (short ?? nothingJoined(query, message))], raw: found };
};

/** A stable without any success looks like a code that is mistyped. Either way no canary passes without successes. */
const orFailing = async (run: RunQuery, query: Measured, found: Finding, signal: AbortSignal): Promise<Finding> => {
  if ((query.limits?.min ?? 0) <= 0) return found;
  if ((await withoutSuccesses(run, { ...query, failsAtZero: true }, null, signal)) === null) return found;
  return {
    ...found,
    message: `${found.message} Either stable fails every request, or the selector does not match its successful requests.`,
    advice: [found.advice, 'A version with no successful requests is rolled back.'].filter(Boolean).join(' '),
    allow: METRIC_ALLOWANCES.failing,
  };
};

/** Without failures there may be no value, and yet requests: as it is sampled later. */
const queryMeasured = async (run: RunQuery, query: string, signal: AbortSignal): Promise<QueryAnswer> => {
  const answer = await run(query, null, signal);
  const filled = isEmpty(answer) ? withoutFailures(query) : null;
  if (filled === null) return answer;
  const again = await run(filled.query, null, signal);
  return again.ok ? again : answer;
};

const isEmpty = (answer: QueryAnswer | undefined): boolean => answer?.ok === true && answer.value.series.length === 0;

const several = (query: Measured, series: readonly LabelledSeries[]): Finding =>
  finding(
    'query-several-series',
    whereOf(query),
    `The query returns ${series.length} series for stable instead of one.`,
    `${towardsOneNumber(query.query)}. They differ in: ${differingLabels(series).join(', ') || 'timestamps only'}.`,
  );

/** At most ten, so that hostile labels do not flood a report. */
const differingLabels = (series: readonly LabelledSeries[]): readonly string[] => {
  const names = [...new Set(series.flatMap(({ labels }) => Object.keys(labels)))];
  return names.filter((name) => new Set(series.map(({ labels }) => labels[name])).size > 1).slice(0, 10);
};

/** No reason to refuse: the new version may be the cure. */
const beyondLimits = (query: Measured, value: number): readonly Finding[] => {
  const { min = null, max = null } = query.limits ?? {};
  const limit = max !== null && value > max ? `above \`max: ${max}\`` : null;
  const beyond = min !== null && value < min ? `below \`min: ${min}\`` : limit;
  if (beyond === null) return [];
  return [
    finding(
      'query-stable-beyond-threshold',
      whereOf(query),
      `Stable already violates the threshold: ${Number(value.toPrecision(3))} is ${beyond}. A canary that behaves the same will be rolled back.`,
      "Check the threshold, and that it uses the query's unit.",
    ),
  ];
};

/** A version that fails would keep its users meanwhile. */
const nothingToIncrease = (query: Measured, value: number): readonly Finding[] => {
  const { max = null, maxIncrease = null } = query.limits ?? {};
  if (value !== 0 || max !== null || maxIncrease === null) return [];
  return [
    finding(
      'query-stable-zero',
      whereOf(query),
      "Stable's value is 0, so `max-increase` has no baseline. A canary above 0 keeps its weight until `no-data-timeout`, however bad it is.",
      'Add `max`, which applies immediately. For failures, use `requests` and `failures`, which need no threshold.',
    ),
  ];
};

/** It is NaN whatever the traffic: https://prometheus.io/docs/prometheus/latest/querying/functions/#scalar */
const scalarOfSeveral = async (run: RunQuery, query: Measured, signal: AbortSignal): Promise<Finding | null> => {
  const answers = await Promise.all(scalarsIn(query.query).map((inner) => run(inner, null, signal)));
  const most = Math.max(...answers.map((answer) => (answer.ok ? answer.value.series.length : 0)));
  if (most < 2) return null;
  return finding(
    'query-several-series',
    whereOf(query),
    `The query returns NaN for stable, because \`scalar\` gets ${most} series and needs exactly one.`,
    'Aggregate them first: scalar(sum(…)).',
  );
};

const notANumber = (query: BoundQuery, value: number): Finding =>
  finding(
    'query-nan',
    whereOf(query),
    `The query currently returns ${value} for stable, which counts as no data.`,
    'A ratio or quantile has no value without traffic. Make sure that there is traffic during the rollout.',
  );

/** `rate` and its like give nothing for one sample. */
const tooNew = (query: BoundQuery, message: string): Finding =>
  finding(
    'query-too-few-samples',
    whereOf(query),
    `${message} Prometheus has scraped each stable pod only once, and a rate needs two samples.`,
    'Retry after a few scrape intervals.',
    { passes: 'soon' },
  );

/** Two samples make a rate: a range that begins after the last but one gives nothing, now and later. */
const shortRange = (query: Measured, raw: readonly LabelledSeries[]): Finding | null => {
  const interval = scrapeInterval(raw);
  const range = shortestRange(query.query);
  if (interval === null || range === null || range.ms >= 2 * interval) return null;
  return finding(
    'query-range-too-short',
    whereOf(query),
    `The query has no data for stable. Its range [${range.text}] is too short: the pods are scraped every ${interval / 1000}s, and a rate needs two samples.`,
    'Use [{{window}}], which covers at least four scrapes.',
  );
};

const nothingJoined = (query: BoundQuery, message: string): Finding =>
  finding(
    'query-empty-result',
    whereOf(query),
    `${message} Its metrics have series, but the expression filters all of them out.`,
    'Check that both sides of each operator have the same labels. Comparison operators also drop series.',
  );

/** Enough gaps for a reliable median. */
const ENOUGH_GAPS = 3;

/**
 * The time between two points of the slowest series; null when no series has two. A scrape that was missed makes a gap
 * longer, never shorter: of series with few points the shortest gap counts.
 */
const scrapeInterval = (series: readonly LabelledSeries[]): Ms | null => {
  const gaps = series.map(({ points }) => gapsOf(points));
  const medians = gaps.filter((one) => one.length >= ENOUGH_GAPS).map((one) => one[Math.floor(one.length / 2)] ?? 0);
  if (medians.length > 0) return medians.reduce((slowest, one) => Math.max(slowest, one));
  const shortest = gaps.flatMap((one) => one[0] ?? []);
  return shortest.length === 0 ? null : shortest.reduce((least, one) => Math.min(least, one));
};

/** Ascending. */
const gapsOf = (points: LabelledSeries['points']): readonly Ms[] => {
  const gaps = points.slice(1).map(([at], index) => at - (points[index]?.[0] ?? at));
  return gaps.filter((gap) => gap > 0).sort((a, b) => a - b);
};

type Latency = BoundQuery & { readonly kind: 'latency' };

/** A classic histogram of stable: it has data, all its requests are counted (`+Inf`), and it has the bound that is asked for. */
const checkLatency = async (run: RunQuery, query: Latency, signal: AbortSignal): Promise<Checked> => {
  const answer = await run(rangeOf(query.histogram, RAW_RANGE), null, signal);
  if (!answer.ok) return failed(query, answer.problem);
  const { series } = answer.value;
  if (series.length > 0) return { findings: checkBounds(query, series), raw: series };
  const missing = await Promise.all(
    selectorsIn(query.histogram).map((selector) => explainHistogram(run, query, selector, signal)),
  );
  return { findings: [notFound(query, '`histogram` has no data for stable.', missing)], raw: [] };
};

const checkBounds = (query: Latency, series: readonly LabelledSeries[]): readonly Finding[] => {
  if (series.some(({ labels }) => boundOf(labels) === null)) {
    return [
      finding(
        'histogram-missing-buckets',
        whereOf(query),
        `Invalid query: ${NO_BOUNDS_MESSAGE}.`,
        'Select `NAME_bucket` series only.',
      ),
    ];
  }
  const bounds = boundsOf(query, series);
  if (bounds.some((all) => !all.has(Number.POSITIVE_INFINITY))) {
    return [
      finding(
        'histogram-missing-buckets',
        whereOf(query),
        'The histogram has no le="+Inf" bucket, so the total request count is unknown.',
        'Check that the selector and relabelling do not drop it.',
      ),
    ];
  }
  const { bound = null } = query;
  if (bound === null || bounds.every((all) => all.has(bound))) return [];
  const message = `The histogram has no bucket boundary at ${bound}, so slower requests cannot be counted.`;
  return [finding('histogram-unknown-bound', whereOf(query), message, nearestTo(bound, bounds))];
};

/** The bounds of each histogram that the selector matches: one for each pod, code, … */
const boundsOf = (query: Latency, series: readonly LabelledSeries[]): readonly ReadonlySet<number>[] => {
  const found = new Map<string, Set<number>>();
  for (const { id, bound } of toBuckets(series, query.replicaLabels)) {
    found.set(id, (found.get(id) ?? new Set<number>()).add(bound));
  }
  return [...found.values()];
};

/** Suggests the nearest bucket boundaries that all series share. */
const nearestTo = (bound: number, bounds: readonly ReadonlySet<number>[]): string => {
  // Milliseconds for seconds, or the other way round.
  const meant = [bound / 1000, bound * 1000].find((one) => bounds.every((all) => all.has(one)));
  if (meant !== undefined) return `Its unit is ${meant < bound ? 'seconds' : 'milliseconds'}. Use ${meant}.`;
  const common = [...(bounds[0] ?? [])].filter((one) => bounds.every((all) => all.has(one)) && Number.isFinite(one));
  const below = common
    .filter((one) => one < bound)
    .reduce<number | null>((best, one) => Math.max(best ?? one, one), null);
  const above = common
    .filter((one) => one > bound)
    .reduce<number | null>((best, one) => Math.min(best ?? one, one), null);
  const nearest = [below, above].filter((one) => one !== null);
  return nearest.length === 0
    ? 'Its series have no bucket boundary in common.'
    : `Use an existing boundary. Nearest: ${nearest.join(' and ')}.`;
};

const BUCKET = '_bucket';

/** Beside why any selector matches nothing: a native histogram has no `_bucket` series, and the base name is easily written. */
const explainHistogram = async (
  run: RunQuery,
  query: Latency,
  selector: SelectorText,
  signal: AbortSignal,
): Promise<Missing> => {
  const { text, metric } = selector;
  const isAny = async (expression: string): Promise<boolean> => {
    const answer = await run(`count(${expression})`, null, signal);
    return answer.ok && answer.value.series.length > 0;
  };
  const named = (name: string): string => `{__name__=${JSON.stringify(name)}}`;
  if (metric?.endsWith(BUCKET) === true) {
    const base = metric.slice(0, -BUCKET.length);
    // The function returns nothing for floats, and fails on providers without native histograms.
    if (!(await isAny(named(metric))) && (await isAny(`histogram_count(${named(base)})`))) {
      return {
        text: `${text} matches no series. ${base} is a native histogram, which has no \`${BUCKET}\` series.`,
        advice: 'Configure Prometheus to keep classic buckets too, or analyse a quantile with `query`.',
      };
    }
  } else if (metric !== null && (await isAny(named(`${metric}${BUCKET}`)))) {
    return { text: `${text} matches no series.`, advice: `Select the buckets: ${metric}${BUCKET}.` };
  }
  return explain(run, query, selector, signal);
};

const read = (text: string): Selector | null => {
  const selector = readSelector(text);
  return selector.ok ? selector.value : null;
};

/** Explains why stable has `requests` but no `failures` series, unless simply nothing failed. */
const checkEmptyFailures = async (
  run: RunQuery,
  query: BoundQuery & { readonly kind: 'counted' },
  signal: AbortSignal,
): Promise<Diagnosis> => {
  const [requests, failures] = [read(query.requests), read(query.failures)];
  if (requests === null || failures === null) return NOTHING;
  return checkEmptySelector(seriesIndexOf(run, signal), emptyFailures(query.metric, failures, requests));
};

/**
 * Alerts have series while they are active, each with the labels of its own rule:
 * https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/#inspecting-alerts-during-runtime
 */
const ALERTS: readonly (string | null)[] = ['ALERTS', 'ALERTS_FOR_STATE'];

/** The same of an expression that has a value all the same: `or vector(0)` or a comparison hides what is not there. */
const checkEmptySelectors = async (
  run: RunQuery,
  query: BoundQuery & { readonly kind: 'measured' },
  without: readonly SelectorText[],
  signal: AbortSignal,
): Promise<Diagnosis> => {
  const texts = without.map(({ text }) => text);
  const others = selectorsIn(query.query).flatMap(({ text }) => (texts.includes(text) ? [] : (read(text) ?? [])));
  const seriesIndex = seriesIndexOf(run, signal);
  const found = texts.map(async (text) => {
    const selector = mayBeEmpty(query.query, text, () => false) ? null : read(text);
    if (selector === null || ALERTS.includes(selector.metric)) return NOTHING;
    const what = `${codeOf(`${selector.metric}{…}`)} in the query`;
    return checkEmptySelector(seriesIndex, {
      metric: query.metric,
      what,
      effect: 'the query is evaluated without it',
      selector,
      others,
    });
  });
  const results = await Promise.all(found);
  const canMatch = ({ text }: SelectorText): boolean => results[texts.indexOf(text)]?.findings.some(isError) !== true;
  const isFallback = (part: string): boolean => !IS_ZERO.test(part) && selectorsIn(part).some(canMatch);
  return joined(results.filter((_, index) => !mayBeEmpty(query.query, texts[index] ?? '', isFallback)));
};

/** `0 * sum(…)`: it fills in what is not there, as `vector(0)` does, and says nothing else. */
const IS_ZERO = /^[(\s]*0\s*\*|\*\s*0[)\s]*$/;

/**
 * Selectors of failures that nothing fills in, nor can be. Stable has such series because it failed; a new version that never does
 * gives no value, and would be rolled back for it. Series at zero are there from the beginning, on the canary too.
 */
const onlyFailures = (
  query: BoundQuery & { readonly kind: 'measured' },
  series: readonly { readonly selector: SelectorText; readonly found: readonly LabelledSeries[] }[],
): readonly Finding[] => {
  const filled = withoutFailures(query.query)?.selectors ?? [];
  const open = series.filter(
    ({ selector, found }) =>
      found.length > 0 &&
      !filled.includes(selector.text) &&
      found.every(({ points }) => (points.at(-1)?.[1] ?? 0) > 0) &&
      read(selector.text)?.matchers.some(selectsServerErrors) === true &&
      !mayBeEmpty(query.query, selector.text, () => true),
  );
  return open.map(({ selector }) =>
    finding(
      'query-failures-only',
      whereOf(query),
      `${codeOf(`${selector.metric}{…}`)} in the query selects only failures. A canary with no failures returns no data, which never counts as a pass.`,
      'Default it to zero: `(… or vector(0))`.',
    ),
  );
};

/** Total for all queries about one selector. */
const TIMEOUT_MS: Ms = 8_000;
/** Long enough for a service that seldom fails to have failed. */
const PAST = '1d';
const MOST_VALUES = 100;
const EXAMPLES = 3;

/** Describes a metric across all workloads. Queries counts and a few examples, never all series. */
const seriesIndexOf = (run: RunQuery, signal: AbortSignal): SeriesIndex => {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const seriesOf = async (query: string): Promise<readonly LabelledSeries[] | null> => {
    const answer = await run(query, null, deadline);
    // A rejected query may have matched too much or looked back too far, so it does not mean empty.
    return answer.ok ? answer.value.series : null;
  };
  return {
    has: async (metric, matchers) => {
      const selector = selectorOf(metric, matchers);
      const now = await seriesOf(`count(${selector})`);
      // Without an answer nothing is held against the selector.
      if (now === null || now.length > 0) return 'now';
      const past = await seriesOf(`count(last_over_time(${selector}[${PAST}]))`);
      if (past === null) return 'unknown';
      return past.length > 0 ? 'past' : 'never';
    },
    labels: async (metric, matchers) => {
      const found = (await seriesOf(`topk(${EXAMPLES}, ${selectorOf(metric, matchers)})`)) ?? [];
      return new Map(found.flatMap(({ labels }) => Object.entries(labels)));
    },
    values: async (metric, label, matchers) => {
      const counted = `count by (${quoted(label)}) (${selectorOf(metric, matchers)})`;
      const found = await seriesOf(`topk(${MOST_VALUES}, ${counted})`);
      if (found === null || found.length >= MOST_VALUES) return null;
      return found.flatMap(({ labels }) => (Object.hasOwn(labels, label) ? (labels[label] ?? []) : []));
    },
  };
};

const selectorOf = (metric: string, matchers: readonly { readonly text: string }[]): string =>
  `{${[`__name__=${JSON.stringify(metric)}`, ...matchers.map(({ text }) => text)].join(', ')}}`;

/** Quoting allows any label name, on providers that support it. */
const quoted = (label: string): string => (/^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label));
