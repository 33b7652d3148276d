import type { MetricsProvider } from '../../../ports/metrics-provider.ts';
import type { SourcesSpec } from '../../../rollout/model/providers-spec.ts';
import type { BoundQuery, Sample } from '../../../rollout/model/sample.ts';
import type { Arm, Ms } from '../../../util/units.ts';
import { checkingLabels } from '../../prometheus/lost-labels.ts';
import { throttle } from '../../throttled.ts';
import type { CounterQuery } from '../counters.ts';
import { isOfCounters } from '../pod-source.ts';
import { choose, type DirectScrapeOptions } from './choose.ts';
import { createJoining, type Joining } from './joining.ts';
import { isTold } from './twins.ts';

const CHOOSE_MS: Ms = 5_000;
/** The store's answer waits no longer for pods. */
const READ_MS: Ms = 1_500;
/** An arm of which no pod answered so many times in a row is left alone for a while. */
const SILENT = { looks: 3, ms: 15_000 } as const;

const within = (ms: Ms, signal: AbortSignal): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(ms)]);

/** Other stores and web endpoints have languages of their own. */
const isOfPrometheus = (query: BoundQuery): query is CounterQuery =>
  isOfCounters(query) && !('store' in query) && !('from' in query);

/**
 * Where nobody said anything about `scrape`: the store's counters, continued by what their pods show now. The store is
 * asked all the same, so that whatever a pod does not tell (the time between two jobs, its own silence) comes from there.
 */
export const withDirectScrape = (
  store: MetricsProvider,
  sources: SourcesSpec,
  options: DirectScrapeOptions,
): MetricsProvider => {
  const { prometheus, scrape, scrapeRouter, scrapeOff } = sources;
  if (prometheus === null || scrape !== null || scrapeRouter !== null || scrapeOff === true) return store;
  let isTried = false;
  let chosen: { readonly metrics: readonly string[]; readonly source: MetricsProvider } = {
    metrics: [],
    source: store,
  };
  const readAhead: NonNullable<MetricsProvider['readAhead']> = async (queries, signal) => {
    const ofStable = queries.filter(isOfPrometheus).filter(({ arm }) => arm === 'stable');
    if (ofStable.length === 0) return null;
    isTried = true;
    const { metrics, how, pods } = await choose(store, ofStable, options, within(CHOOSE_MS, signal));
    chosen = { metrics, source: pods === null ? store : checkingLabels(joined(store, pods, options)) };
    return { metrics, how };
  };
  return {
    ...store,
    readAhead,
    sample: async (queries, from, to, signal) => {
      const isRollout = queries.some(({ arm }) => arm === 'canary');
      // A job that takes a rollout up has checked nothing, and may have other rights. No look waits for the answer.
      if (isRollout && !isTried) readAhead(queries, signal).catch(() => null);
      const quick = isRollout ? queries.filter(({ metric }) => chosen.metrics.includes(metric)) : [];
      if (quick.length === 0) return store.sample(queries, from, to, signal);
      const rest = queries.filter((query) => !quick.includes(query));
      const answers = await Promise.all([
        chosen.source.sample(quick, from, to, signal),
        rest.length === 0 ? [] : store.sample(rest, from, to, signal),
      ]);
      return queries.flatMap((query) => answerTo(query, answers.flat()) ?? []);
    },
  };
};

const answerTo = ({ metric, arm }: Pick<Sample, 'metric' | 'arm'>, samples: readonly Sample[]): Sample | undefined =>
  samples.find((one) => one.metric === metric && one.arm === arm);

const joined = (store: MetricsProvider, pods: MetricsProvider, { clock }: DirectScrapeOptions): MetricsProvider => {
  const slow = throttle(store, clock);
  const joinings = new Map<string, Joining>();
  const silent: Record<Arm, { looks: number; at: Ms }> = { stable: { looks: 0, at: 0 }, canary: { looks: 0, at: 0 } };
  const isAsked = ({ arm }: BoundQuery): boolean =>
    silent[arm].looks < SILENT.looks || clock.now() - silent[arm].at >= SILENT.ms;
  return {
    ...store,
    sample: async (queries, from, to, signal) => {
      const areHeard = (): boolean => silent.stable.looks + silent.canary.looks === 0;
      const [stored, read] = await Promise.all([
        (areHeard() ? slow : store).sample(queries, from, to, signal),
        pods.sample(queries.filter(isAsked), from, to, within(READ_MS, signal)),
      ]);
      for (const [arm, samples] of Map.groupBy(read, (one) => one.arm)) {
        const isSilent = !samples.some(isTold) && samples.some(({ kind }) => kind === 'error');
        silent[arm] = { looks: isSilent ? silent[arm].looks + 1 : 0, at: clock.now() };
      }
      const isAhead = Math.max(silent.stable.looks, silent.canary.looks) < SILENT.looks;
      return stored.map((sample) => {
        const key = `${sample.arm} ${sample.metric}`;
        const join = joinings.get(key) ?? createJoining();
        joinings.set(key, join);
        return { ...join(sample, answerTo(sample, read), from), ...(isAhead && { isAhead }) };
      });
    },
  };
};
