import type { ProvidersSpec } from '../../../../base/model/providers-spec.ts';
import type { BoundQuery, Sample } from '../../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../../base/ports/metrics-provider.ts';
import type { Ms, VersionRole } from '../../../../base/util/units.ts';
import { throttleCounterQueries } from '../../combined.ts';
import { withMissingLabelDetection } from '../../prometheus/lost-labels.ts';
import type { CounterQuery } from '../counters.ts';
import { isCounterQuery } from '../index.ts';
import { createSampleMerger, type MergeSamples } from './merge.ts';
import { chooseDirectScrapeMetrics, type DirectScrapeOptions } from './probe.ts';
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
 * other query languages. Web and external metrics never get here, because `withWebAndExternalMetrics` routes them
 * elsewhere.
 */
const isPrometheusCounterQuery = (query: BoundQuery): query is CounterQuery =>
  isCounterQuery(query) && query.provider === undefined;

/**
 * Extends Prometheus counters with direct scrapes of the pods, which is the default when `scrape` is not set.
 * Prometheus is still queried, and fills gaps such as the time between two jobs or an unresponsive pod.
 */
export const withDirectScrape = (
  provider: MetricsProvider,
  sources: ProvidersSpec,
  options: DirectScrapeOptions,
): MetricsProvider => {
  const { prometheus, podScrape, routerScrape, isPodScrapeOff } = sources;
  if (prometheus === null || podScrape !== null || routerScrape !== null || isPodScrapeOff === true) return provider;
  let hasTriedDirectScrape = false;
  let directScrape: { readonly metrics: readonly string[]; readonly source: MetricsProvider } = {
    metrics: [],
    source: provider,
  };
  const enableDirectScrape: NonNullable<MetricsProvider['enableDirectScrape']> = async (queries, signal) => {
    const stableQueries = queries.filter(isPrometheusCounterQuery).filter(({ version }) => version === 'stable');
    if (stableQueries.length === 0) return null;
    hasTriedDirectScrape = true;
    const { metrics, metricsIgnoringScrapes, explanation, scraper } = await chooseDirectScrapeMetrics(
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
    return { metrics, metricsIgnoringScrapes, explanation };
  };
  return {
    ...provider,
    enableDirectScrape,
    sample: async (queries, from, to, signal) => {
      const isRollout = queries.some(({ version }) => version === 'canary');
      // A job that resumes a rollout has run no pre-flight and may have different permissions, so direct scraping is
      // set up here. Polls do not wait for the setup.
      if (isRollout && !hasTriedDirectScrape) enableDirectScrape(queries, signal).catch(() => null);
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
  { metric, version }: Pick<Sample, 'metric' | 'version'>,
  samples: readonly Sample[],
): Sample | undefined => samples.find((sample) => sample.metric === metric && sample.version === version);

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
  const shouldScrape = ({ version }: BoundQuery): boolean =>
    failedPolls[version].count < UNRESPONSIVE_BACKOFF.polls ||
    clock.now() - failedPolls[version].at >= UNRESPONSIVE_BACKOFF.ms;
  return {
    ...provider,
    sample: async (queries, from, to, signal) => {
      const arePodsResponding = (): boolean => failedPolls.stable.count + failedPolls.canary.count === 0;
      const [storedSamples, scrapedSamples] = await Promise.all([
        (arePodsResponding() ? throttledProvider : provider).sample(queries, from, to, signal),
        scraper.sample(queries.filter(shouldScrape), from, to, withTimeoutSignal(SCRAPE_TIMEOUT_MS, signal)),
      ]);
      for (const [version, samples] of Map.groupBy(scrapedSamples, (sample) => sample.version)) {
        const isUnresponsive = !samples.some(isCounterSample) && samples.some(({ kind }) => kind === 'error');
        failedPolls[version] = { count: isUnresponsive ? failedPolls[version].count + 1 : 0, at: clock.now() };
      }
      const hasDirectScrape = Math.max(failedPolls.stable.count, failedPolls.canary.count) < UNRESPONSIVE_BACKOFF.polls;
      return storedSamples.map((sample) => {
        const key = `${sample.version} ${sample.metric}`;
        const merge = mergers.get(key) ?? createSampleMerger();
        mergers.set(key, merge);
        const scraped = findSampleForQuery(sample, scrapedSamples);
        return {
          ...merge(sample, scraped, from),
          ...(scraped?.isEmptyOnPods && { isEmptyOnPods: true }),
          ...(hasDirectScrape && { hasDirectScrape }),
        };
      });
    },
  };
};
