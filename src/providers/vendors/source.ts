import type { Clock } from '../../ports/clock.ts';
import type { MetricsProvider, SourceCheck } from '../../ports/metrics-provider.ts';
import { trustedUntil } from '../../rollout/model/buckets.ts';
import type { BoundQuery, Sample } from '../../rollout/model/sample.ts';
import type { Ms } from '../../util/units.ts';
import { noData } from '../samples.ts';
import { look, type Polled } from './poll.ts';
import { errorOf, type Sampled, toSample } from './samples.ts';
import type { ProviderProblem, SendOptions } from './send.ts';
import { NO_TOTALS } from './totals.ts';
import { findingsOf } from './validate.ts';

/** So many buckets are asked for again with each look, for what came late. */
const REQUERIED = 10;
const CHECKED_MS: Ms = 15 * 60_000;

export type StoreOptions = SendOptions & { readonly clock: Pick<Clock, 'now'> };

/** A store of counts by time bucket as a source of running totals. */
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
  // One wrong query spoils a request for all: only alone does each tell whether it is the one.
  for (const one of together)
    polled.push(...(isInvalid(one) && queries.length > 1 ? await look(options, [one.query], span, signal) : [one]));
  const findings = polled.flatMap((one) => findingsOf(options, one, span));
  const once = new Map(findings.map((finding) => [`${finding.where} ${finding.message}`, finding]));
  return { findings: [...once.values()], scrapeIntervalMs: null, paceMs: spec.bucketMs };
};

/** A sweep asks about several rollouts. */
const keyOf = ({ metric, arm, store }: BoundQuery): string =>
  JSON.stringify([metric, arm, store?.values.namespace, store?.values.deployment]);

/** The series behind a value, which only Prometheus can tell. */
const isRaw = (query: BoundQuery): boolean => query.kind === 'measured' && (query.counters ?? query.points) === true;

/** However often it is called, the store is asked once for each bucket, and not while it has asked for peace. */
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
