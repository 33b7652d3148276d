// A small app whose scrapes a test writes itself, and a provider that reads them through one of the sandbox's stores.
import { createProviderFromQueryRunner } from '../../../../../src/adapters/providers/prometheus/index.ts';
import type { PrometheusQueryResult, RunQuery } from '../../../../../src/adapters/providers/prometheus/response.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';
import type { BoundQuery, Sample, Series } from '../../../../../src/base/model/sample.ts';
import { ok, type VersionRole } from '../../../../../src/base/util/units.ts';
import type { Labels } from '../../../../sandbox/counters.ts';
import { evaluatePromql } from '../../../../sandbox/prometheus/promql.ts';
import { appendSample, type SeriesStore } from '../../../../sandbox/prometheus/samples.ts';

export const START = Date.parse('2026-03-01T10:00:00Z');
export const SCRAPE_MS = 15_000;
export const { signal } = new AbortController();

export interface AppSeries {
  readonly labels: Labels;
  /** Requests per second since `START`. */
  readonly rps: number;
  /** The series is in the scrapes from `from` and before `to`, in ms since `START`. */
  readonly from?: number;
  readonly to?: number;
  /** True if the series ends without a staleness marker, as pushed series do. */
  readonly lacksMarker?: boolean;
}

/** Scrapes a counter and a histogram for each entry. */
export const scrapeApp = (app: readonly AppSeries[], offsetMs: number, durationMs = 600_000): SeriesStore => {
  const store: SeriesStore = new Map();
  for (const { labels, rps, from = 0, to = Infinity, lacksMarker } of app)
    for (const [own, share] of [
      [{ __name__: 'r_total' }, 1],
      [{ __name__: 'd_bucket', le: '0.1' }, 0.5],
      [{ __name__: 'd_bucket', le: '+Inf' }, 1],
      [{ __name__: 'd_sum' }, 0.1],
    ] as const) {
      const allLabels = { ...labels, ...own };
      for (let ms = offsetMs; ms < Math.min(durationMs, to + (lacksMarker ? 0 : SCRAPE_MS)); ms += SCRAPE_MS)
        if (ms >= from) appendSample(store, allLabels, START + ms, ms < to ? (share * rps * ms) / 1000 : null);
    }
  return store;
};

/** Builds an error and a latency query for the pods whose names begin with the version. */
export const buildQueries = (version: VersionRole, podNames?: readonly string[]): readonly BoundQuery[] => {
  const common = { version, replicaLabels: [], podList: createListRef(POD, 'shop'), ...(podNames && { podNames }) };
  const pods = `pod=~"${version}.*"`;
  return [
    {
      ...common,
      metric: 'errors',
      kind: 'counted',
      requests: `r_total{${pods}}`,
      failures: `r_total{${pods}, code="500"}`,
    },
    { ...common, metric: 'latency', kind: 'latency', histogram: `d_bucket{${pods}}` },
  ];
};

/** `view` returns the samples that the store has for a query, or the response itself. */
export const createStoreProvider = (
  view: (query: string, at: number) => SeriesStore | PrometheusQueryResult,
  maxRawSeries?: number,
) => {
  const queries: string[] = [];
  const runQuery: RunQuery = async (query, time) => {
    const at = time ?? START;
    queries.push(query);
    const store = view(query, at);
    if (!(store instanceof Map)) return store;
    const value = evaluatePromql(query, store, at);
    if (value.kind === 'matrix') return ok({ type: 'matrix', series: value.series });
    const samples = value.kind === 'vector' ? value.samples : [];
    return ok({ type: 'vector', series: samples.map(({ labels, value }) => ({ labels, points: [[at, value]] })) });
  };
  return { queries, runQuery, provider: createProviderFromQueryRunner(runQuery, maxRawSeries) };
};

export const listAllSeries = (sample: Sample | undefined): readonly Series[] => {
  if (sample?.kind === 'counters') return [...sample.requests, ...sample.failures];
  return sample?.kind === 'buckets' ? [...sample.buckets, ...(sample.sums ?? [])] : [];
};

/** Returns the time of the last point of each series, in ms since `START`. */
export const listLastTimes = (samples: readonly Sample[]): readonly number[] =>
  samples.flatMap(listAllSeries).map(({ points }) => (points.at(-1)?.[0] ?? 0) - START);
