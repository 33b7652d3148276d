// Routes the queries of the sources that no input names. They are read through the API server, with the permissions that
// the run already has.

import { createFinding, hasErrors } from '../../base/findings/finding.ts';
import type { MetricSource } from '../../base/model/metric-spec.ts';
import type { BoundQuery } from '../../base/model/sample.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import { createAccessLogProvider } from './access-log/index.ts';
import type { LogReaderOptions } from './access-log/log-tail.ts';
import { createNoDataSample } from './samples.ts';
import { findMetricsEndpointCandidates } from './scrape/direct/candidates.ts';
import type { DirectScrapeOptions } from './scrape/direct/probe.ts';
import { canProxyToPods, findReadyPod } from './scrape/direct/probe.ts';
import { createAppPodScraper } from './scrape/index.ts';
import { SCRAPE_ROUND_INTERVAL_MS } from './scrape/rounds.ts';
import { toErrorSampleWithoutRetry } from './vendors/samples.ts';

type AddedSourceOptions = DirectScrapeOptions & LogReaderOptions;

const NO_ENDPOINT = { code: 'metrics-unreachable', message: 'the pods have no readable metrics endpoint' } as const;

/** Returns a scraper for the first declared endpoint that answers. Pod IPs are never contacted without `scrape`. */
const findPodScraper = async (
  query: BoundQuery,
  options: AddedSourceOptions,
  signal: AbortSignal,
): Promise<MetricsProvider | null> => {
  const { cluster } = options;
  if (!(await canProxyToPods(cluster, query.podList.namespace, signal))) return null;
  const pod = await findReadyPod(cluster, query.podList, signal);
  if (pod === undefined) return null;
  for (const { spec } of await findMetricsEndpointCandidates(pod, cluster, signal)) {
    const scraper = createAppPodScraper({ ...options, http: null, spec });
    const { podFindings } = await scraper.discover([query], signal);
    if (!hasErrors(podFindings)) return scraper;
  }
  return null;
};

/** Scrapes the app's pods. The endpoint is looked for at the first query, so that a resumed rollout finds it too. */
const createDiscoveredPodScraper = (options: AddedSourceOptions): MetricsProvider => {
  let search: Promise<MetricsProvider | null> | undefined;
  const getScraper = (queries: readonly BoundQuery[], signal: AbortSignal): Promise<MetricsProvider | null> => {
    const query = queries.find(({ version }) => version === 'stable');
    if (query !== undefined) search ??= findPodScraper(query, options, signal);
    return search ?? Promise.resolve(null);
  };
  return {
    check: async (queries, signal) =>
      (await getScraper(queries, signal))?.check(queries, signal) ?? {
        findings: [createFinding('metrics-provider-unreachable', { where: 'scrape', ...NO_ENDPOINT })],
        scrapeIntervalMs: null,
        minPollIntervalMs: SCRAPE_ROUND_INTERVAL_MS,
      },
    sample: async (queries, from, to, signal) =>
      (await getScraper(queries, signal))?.sample(queries, from, to, signal) ??
      queries.map((query) => toErrorSampleWithoutRetry(query, NO_ENDPOINT)),
    readHistory: async (queries) => queries.map((query) => createNoDataSample(query, 'empty')),
  };
};

/** Wraps the provider of the inputs, so that the metrics of the pods' endpoints and logs go to their own readers. */
export const withAddedSources = (provider: MetricsProvider, options: AddedSourceOptions): MetricsProvider => {
  const accessLog = createAccessLogProvider(options);
  const readers: Partial<Record<MetricSource, MetricsProvider>> = {
    pods: createDiscoveredPodScraper(options),
    'access-log': accessLog,
  };
  const getReader = ({ source }: Pick<BoundQuery, 'source'>): MetricsProvider =>
    (source && readers[source]) ?? provider;
  const createDispatcher =
    (method: 'sample' | 'readHistory'): MetricsProvider['sample'] =>
    async (queries, ...args) => {
      const batches = [...Map.groupBy(queries, getReader)];
      return (await Promise.all(batches.map(([reader, batch]) => reader[method](batch, ...args)))).flat();
    };
  return {
    ...provider,
    recallLogLines: accessLog.recallLogLines,
    // Pre-flight checks one source at a time.
    check: (queries, signal) => getReader(queries[0] ?? {}).check(queries, signal),
    sample: createDispatcher('sample'),
    readHistory: createDispatcher('readHistory'),
    enableDirectScrape: async (queries, signal) => {
      const ownQueries = queries.filter((query) => getReader(query) === provider);
      return provider.enableDirectScrape?.(ownQueries, signal) ?? null;
    },
  };
};
