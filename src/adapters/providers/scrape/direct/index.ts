import type { SourcesSpec } from '../../../../base/model/providers-spec.ts';
import type { BoundQuery, Sample } from '../../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../../base/ports/metrics-provider.ts';
import type { Ms, VersionRole } from '../../../../base/util/units.ts';
import { throttleCounterQueries } from '../../combined.ts';
import { withMissingLabelDetection } from '../../prometheus/lost-labels.ts';
import type { CounterQuery } from '../counters.ts';
import { isCounterQuery } from '../index.ts';
import type { MergeSamples } from './merge.ts';
import { createSampleMerger } from './merge.ts';
import type { DirectScrapeOptions } from './probe.ts';
import { chooseDirectScrapeMetrics } from './probe.ts';
import { isCounterSample } from './series-pairing.ts';

const SETUP_TIMEOUT_MS: Ms = 5_000;
/** The longest time that a Prometheus result waits for the direct scrape of the pods. */
const SCRAPE_TIMEOUT_MS: Ms = 1_500;
/**
 * If no canary pod, or no stable pod, responds in this many consecutive polls, direct scrapes of those pods pause for
 * `ms`.
 */
const UNRESPONSIVE_BACKOFF = { polls: 3, ms: 15_000 } as const;

const withTimeoutSignal = (ms: Ms, signal: AbortSignal): AbortSignal =>
  AbortSignal.any([signal, AbortSignal.timeout(ms)]);

/**
 * True for a counter or histogram query in PromQL. Queries for vendors such as Datadog are excluded, because they use
 * other query languages. Web and external metrics never get here, because `withWebAndExternalMetrics` routes them elsewhere.
 */
const isPrometheusCounterQuery = (query: BoundQuery): query is CounterQuery =>
  isCounterQuery(query) && query.store === undefined;

/**
 * Extends Prometheus counters with direct scrapes of the pods, which is the default when `scrape` is not set.
 * Prometheus is still queried, and fills gaps such as the time between two jobs or an unresponsive pod.
 */
export const withDirectScrape = (
  provider: MetricsProvider,
  sources: SourcesSpec,
  options: DirectScrapeOptions,
): MetricsProvider => {
  const { prometheus, scrape, scrapeRouter, scrapeOff } = sources;
  if (prometheus === null || scrape !== null || scrapeRouter !== null || scrapeOff === true) return provider;
  let hasTriedDirectScrape = false;
  let directScrape: { readonly metrics: readonly string[]; readonly source: MetricsProvider } = {
    metrics: [],
    source: provider,
  };
  const readAhead: NonNullable<MetricsProvider['readAhead']> = async (queries, signal) => {
    const stableQueries = queries.filter(isPrometheusCounterQuery).filter(({ arm }) => arm === 'stable');
    if (stableQueries.length === 0) return null;
    hasTriedDirectScrape = true;
    const { metrics, uncounted, how, scraper } = await chooseDirectScrapeMetrics(
      provider,
      stableQueries,
      options,
      withTimeoutSignal(SETUP_TIMEOUT_MS, signal),
    );
    directScrape = {
      metrics,
      source:
        scraper === null
          ? provider
          : withMissingLabelDetection(combinePrometheusAndScrapes(provider, scraper, options)),
    };
    return { metrics, uncounted, how };
  };
  return {
    ...provider,
    readAhead,
    sample: async (queries, from, to, signal) => {
      const isRollout = queries.some(({ arm }) => arm === 'canary');
      // A job that resumes a rollout has run no pre-flight and may have different permissions, so direct scraping is
      // set up here. Polls do not wait for the setup.
      if (isRollout && !hasTriedDirectScrape) readAhead(queries, signal).catch(() => null);
      const directQueries = isRollout ? queries.filter(({ metric }) => directScrape.metrics.includes(metric)) : [];
      if (directQueries.length === 0) return provider.sample(queries, from, to, signal);
      const otherQueries = queries.filter((query) => !directQueries.includes(query));
      const samples = await Promise.all([
        directScrape.source.sample(directQueries, from, to, signal),
        otherQueries.length === 0 ? [] : provider.sample(otherQueries, from, to, signal),
      ]);
      return queries.flatMap((query) => findSampleForQuery(query, samples.flat()) ?? []);
    },
  };
};

const findSampleForQuery = (
  { metric, arm }: Pick<Sample, 'metric' | 'arm'>,
  samples: readonly Sample[],
): Sample | undefined => samples.find((sample) => sample.metric === metric && sample.arm === arm);

const combinePrometheusAndScrapes = (
  provider: MetricsProvider,
  scraper: MetricsProvider,
  { clock }: DirectScrapeOptions,
): MetricsProvider => {
  const throttledProvider = throttleCounterQueries(provider, clock);
  const mergers = new Map<string, MergeSamples>();
  const failedPolls: Record<VersionRole, { count: number; at: Ms }> = {
    stable: { count: 0, at: 0 },
    canary: { count: 0, at: 0 },
  };
  const shouldScrape = ({ arm }: BoundQuery): boolean =>
    failedPolls[arm].count < UNRESPONSIVE_BACKOFF.polls || clock.now() - failedPolls[arm].at >= UNRESPONSIVE_BACKOFF.ms;
  return {
    ...provider,
    sample: async (queries, from, to, signal) => {
      const arePodsResponding = (): boolean => failedPolls.stable.count + failedPolls.canary.count === 0;
      const [storedSamples, scrapedSamples] = await Promise.all([
        (arePodsResponding() ? throttledProvider : provider).sample(queries, from, to, signal),
        scraper.sample(queries.filter(shouldScrape), from, to, withTimeoutSignal(SCRAPE_TIMEOUT_MS, signal)),
      ]);
      for (const [arm, samples] of Map.groupBy(scrapedSamples, (sample) => sample.arm)) {
        const isUnresponsive = !samples.some(isCounterSample) && samples.some(({ kind }) => kind === 'error');
        failedPolls[arm] = { count: isUnresponsive ? failedPolls[arm].count + 1 : 0, at: clock.now() };
      }
      const isAhead = Math.max(failedPolls.stable.count, failedPolls.canary.count) < UNRESPONSIVE_BACKOFF.polls;
      return storedSamples.map((sample) => {
        const key = `${sample.arm} ${sample.metric}`;
        const merge = mergers.get(key) ?? createSampleMerger();
        mergers.set(key, merge);
        return { ...merge(sample, findSampleForQuery(sample, scrapedSamples), from), ...(isAhead && { isAhead }) };
      });
    },
  };
};
