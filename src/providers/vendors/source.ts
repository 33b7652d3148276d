import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import type { Clock } from '../../ports/clock.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import { bucketStart, trustedUntil } from '../../rollout/model/buckets.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import { formatDuration } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import { errorSample, noData } from '../samples.ts';
import type { ProviderProblem, SendOptions } from './poll.ts';
import {
  look,
  NO_TOTALS,
  type Point,
  type Polled,
  type Sides,
  type Span,
  seriesOf,
  sumsByBucket,
  type Totals,
  withAnswer,
} from './poll.ts';

/** So many buckets are asked for again with each look, for what came late. */
const REQUERIED = 10;
const CHECKED_MS: Ms = 15 * 60_000;

export type StoreOptions = SendOptions & { readonly clock: Pick<Clock, 'now'> };

/** Adapts a provider of bucketed counts to cumulative counters. */
export const createVendorProvider = (options: StoreOptions): MetricsProvider => ({
  check: (queries, signal) => check(options, queries, signal),
  sample: sampler(options),
  history: async (queries, from, to, signal) => {
    const { spec } = options;
    const span = { from: trustedUntil(spec, from), to: trustedUntil(spec, to) };
    const counted = queries.filter(({ kind }) => kind === 'counted');
    if (span.from >= span.to) return counted.map((query) => noData(query, 'empty'));
    return (await look(options, counted, span, signal)).map((one) => toSample(one, NO_TOTALS, spec.bucketMs).sample);
  },
});

const isInvalid = ({ answer }: Polled): boolean => !answer.ok && answer.problem.code !== 'metrics-unreachable';

const check = async (
  options: StoreOptions,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<SourceCheck> => {
  const { spec, clock } = options;
  const span = { from: trustedUntil(spec, clock.now() - CHECKED_MS), to: trustedUntil(spec, clock.now()) };
  const together = await look(options, queries, span, signal);
  const polled: Polled[] = [];
  // One invalid query fails the whole batch, so each is retried alone.
  for (const one of together)
    polled.push(...(isInvalid(one) && queries.length > 1 ? await look(options, [one.query], span, signal) : [one]));
  const findings = polled.flatMap((one) => findingsOf(options, one, span));
  const once = new Map(findings.map((finding) => [`${finding.where} ${finding.message}`, finding]));
  return { findings: [...once.values()], scrapeIntervalMs: null, paceMs: spec.bucketMs };
};

/** A sweep asks about several rollouts. */
const keyOf = ({ metric, arm, store }: BoundQuery): string =>
  JSON.stringify([metric, arm, store?.values.namespace, store?.values.deployment]);

/** A query for the series behind a value, which only Prometheus supports. */
const isRaw = (query: BoundQuery): boolean => query.kind === 'measured' && (query.counters ?? query.points) === true;

/** Queries the provider once per bucket however often it is called, and backs off while rate limited. */
const sampler = (options: StoreOptions): MetricsProvider['sample'] => {
  const { spec } = options;
  const known = new Map<string, Sampled & { readonly askedFor: Ms }>();
  let peace: (ProviderProblem & { readonly until: Ms }) | null = null;
  return async (queries, since, now, signal): Promise<readonly Sample[]> => {
    const waiting = peace;
    if (waiting !== null && now < waiting.until) return queries.map((query) => errorOf(query, waiting));
    const to = trustedUntil(spec, now);
    const due = queries.filter((query) => !isRaw(query) && known.get(keyOf(query))?.askedFor !== to);
    const ends = due.map((query) => known.get(keyOf(query))?.totals.until ?? trustedUntil(spec, since));
    const from = Math.min(to, ...ends) - REQUERIED * spec.bucketMs;
    const polled = await look(options, due, { from, to }, signal);
    for (const one of polled) {
      const key = keyOf(one.query);
      known.set(key, { ...toSample(one, known.get(key)?.totals ?? NO_TOTALS, spec.bucketMs), askedFor: to });
      if (!one.answer.ok && one.answer.problem.retryAfterMs !== null)
        peace = { ...one.answer.problem, until: now + one.answer.problem.retryAfterMs };
    }
    return queries.map(
      (query) => (isRaw(query) ? undefined : known.get(keyOf(query))?.sample) ?? noData(query, 'empty'),
    );
  };
};

type Warning = readonly [rule: RuleId, message: string, advice: string];

/** Traffic does not rise so many times in a row by chance. */
const RISING_BUCKETS = 10;
/** With so many requests in a usual bucket, an empty one is no chance. */
const BUSY = 20;

/** Findings about one query, from stable's recent data. */
const findingsOf = ({ vendor, spec }: SendOptions, polled: Polled, span: Span): readonly Finding[] => {
  const { query, answer } = polled;
  const where = whereOf(query);
  if (!answer.ok) {
    const { code, message } = answer.problem;
    const [rule, advice] = problemRule(code, vendor.title);
    return [finding(rule, rule === 'metrics-provider-unreachable' ? 'store' : where, `${message}.`, advice, { code })];
  }
  const { sample } = toSample(polled, NO_TOTALS, spec.bucketMs);
  if (sample.kind === 'no-data' && sample.why === 'several')
    return [
      finding(
        'query-several-series',
        where,
        'The query returns several series for stable instead of one.',
        'Aggregate them into one series.',
      ),
    ];
  if (sample.kind === 'no-data') {
    const time = `the ${formatDuration(span.to - span.from)} ending ${formatDuration(spec.delayMs)} ago`;
    const key = query.kind === 'measured' ? 'query' : 'requests';
    return [
      finding(
        'query-no-data',
        where,
        `${vendor.title} has no \`${key}\` data for stable in ${time}.`,
        `Check the names in the query, and that stable had traffic in that period${vendor.emptyHint ? `. ${vendor.emptyHint}` : ''}.`,
      ),
    ];
  }
  const warnings = query.kind === 'measured' ? [] : warningsOf(answer.value, span, spec.bucketMs);
  return warnings.map(([rule, message, advice]) => finding(rule, where, message, advice));
};

const problemRule = (code: Finding['code'], vendor: string): readonly [rule: RuleId, advice: string] => {
  if (code === 'metric-not-found')
    return [
      'query-no-data',
      'Check the metric name. If it only exists after the first failure, filter the request metric by status instead.',
    ];
  return code === 'metric-invalid'
    ? ['query-rejected', `Run the query in ${vendor}, with stable's values in place of the placeholders.`]
    : ['metrics-provider-unreachable', 'Check `store-url`, `store-settings`, and `store-headers` or `store-login`.'];
};

const warningsOf = ({ requests, failures }: Sides, { from, to }: Span, bucketMs: Ms): readonly Warning[] => {
  const buckets = [...sumsByBucket(requests, bucketMs)].filter(([, sum]) => sum > 0).sort(([a], [b]) => a - b);
  const sums = buckets.map(([, sum]) => sum);
  const behind = to - bucketMs - (buckets.at(-1)?.[0] ?? 0);
  const warnings: Warning[] = [];
  if (!failures.some(({ value }) => value > 0))
    warnings.push([
      'counter-no-failures',
      `\`failures\` matched nothing for stable in ${formatDuration(to - from)}. Either nothing failed, or the query never matches and every release would pass.`,
      'Run the query in your metrics provider over a period with known failures.',
    ]);
  if (sums.length >= RISING_BUCKETS && sums.every((sum, index) => sum > (sums[index - 1] ?? 0)))
    warnings.push([
      'counter-running-total',
      '`requests` increased in every bucket, like a cumulative counter. The same requests would be counted repeatedly.',
      'Query the increase per bucket.',
    ]);
  if (2 * sums.filter((sum) => Math.abs(sum - Math.round(sum)) > 0.01).length > sums.length)
    warnings.push([
      'counter-fractions',
      '`requests` returns fractions, like a rate or an average. Canary analysis needs counts.',
      'Query the number of requests.',
    ]);
  if (behind > 0 && (sums.toSorted((a, b) => a - b)[Math.floor(sums.length / 2)] ?? 0) >= BUSY)
    warnings.push([
      'metrics-provider-delay',
      `Stable's latest data lags ${formatDuration(behind)} more than \`delay\` allows, so steps will take longer than planned.`,
      'Increase `delay` in `store-settings` by that amount.',
    ]);
  return warnings;
};

/** Without the time to come back: the source keeps it itself, and other sources are not to wait with it. */
export const errorOf = (query: BoundQuery, { code, message }: Pick<ProviderProblem, 'code' | 'message'>): Sample =>
  errorSample(query, { code, message });

/** The value of the latest non-empty bucket, timed at the bucket's end. */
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

interface Sampled {
  readonly sample: Sample;
  readonly totals: Totals;
}

/** An answer as a sample, going on from the totals so far. */
const toSample = ({ query, answer }: Polled, before: Totals, bucketMs: Ms): Sampled => {
  if (!answer.ok) return { sample: errorOf(query, answer.problem), totals: before };
  if (query.kind === 'measured') return { sample: newestValue(query, answer.value.values, bucketMs), totals: before };
  const totals = withAnswer(before, settled(answer.value, bucketMs), bucketMs);
  if (totals.requests.size === 0) return { sample: noData(query, 'empty'), totals };
  const sides = { requests: seriesOf(totals.requests), failures: seriesOf(totals.failures) };
  return { sample: { metric: query.metric, arm: query.arm, kind: 'counters', ...sides }, totals };
};

/** For a job that resumes a rollout without the provider's inputs. */
const absent = (inputs: string): MetricsProvider => {
  const lack = { code: 'metrics-unreachable', message: `this job is missing ${inputs}` } as const;
  const answer = async (queries: readonly BoundQuery[]): Promise<readonly Sample[]> =>
    queries.map((query) => errorOf(query, lack));
  return {
    check: async (queries) => ({
      findings: queries.map(({ metric }) =>
        finding('metrics-provider-missing', whereOf({ metric }), lack.message, null, { code: lack.code }),
      ),
      scrapeIntervalMs: null,
      paceMs: 5_000,
    }),
    sample: answer,
    history: answer,
  };
};

/** Sends vendor queries only to the vendor, and all others to `rest`. */
export const withVendor = (rest: MetricsProvider | null, store: MetricsProvider | null): MetricsProvider | null => {
  if (rest === null && store === null) return null;
  const [others, own] = [rest ?? absent('`prometheus` or `scrape`'), store ?? absent('`store`')];
  const split = (queries: readonly BoundQuery[]): readonly [readonly BoundQuery[], readonly BoundQuery[]] => [
    queries.filter((query) => query.store === undefined),
    queries.filter((query) => query.store !== undefined),
  ];
  const both =
    (verb: 'sample' | 'history'): MetricsProvider['sample'] =>
    async (queries, ...when) => {
      const [theirs, its] = split(queries);
      if (its.length === 0) return others[verb](theirs, ...when);
      return (
        await Promise.all([theirs.length === 0 ? [] : others[verb](theirs, ...when), own[verb](its, ...when)])
      ).flat();
    };
  return {
    ...others,
    sample: both('sample'),
    history: both('history'),
    check: async (queries, signal) => {
      const [theirs, its] = split(queries);
      if (its.length === 0) return others.check(theirs, signal);
      if (theirs.length === 0) return own.check(its, signal);
      // The plan's timings come from `rest`. A vendor metric carries its own.
      const [first, second] = await Promise.all([others.check(theirs, signal), own.check(its, signal)]);
      return { ...first, findings: [...first.findings, ...second.findings] };
    },
  };
};
