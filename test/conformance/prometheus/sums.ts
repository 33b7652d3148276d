// Compares summed and raw reads of the same series. It runs on a real Prometheus, and on the sandbox's in `npm test`.

import assert from 'node:assert/strict';
import { POD } from '../../../src/base/kube/objects.ts';
import { createListRef } from '../../../src/base/kube/refs.ts';
import { type BoundQuery, parseSeriesLabels, type Sample, type Series } from '../../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../../src/base/ports/metrics-provider.ts';
import { extractCounterIncrements } from '../../../src/core/analysis/counting/increments.ts';
import type { WrittenSeries } from './server.ts';

export type CreateProvider = (maxRawSeries: number) => MetricsProvider;

const { signal } = new AbortController();
export const QUERY_FIELDS = {
  metric: 'm',
  version: 'stable',
  replicaLabels: ['replica'],
  podList: createListRef(POD, 'shop'),
  probePaths: [],
} as const;

export const START = Date.now() - 600_000;
export const END = START + 540_000;
/** The names end in different characters, so that the pods are in different shards. */
export const POD_NAMES = ['web-b', 'web-c', 'web-d', 'web-f', 'web-0'];
/** With this limit, each metric is summed, and read in several shards. */
export const FEW_SERIES = 50;

/**
 * Pod 1 restarts, and pod 2 is deleted. Pod 3 loses a series and gains one, and gets the busiest route late.
 * Two replicas scrape pod 4.
 */
const buildPodSeries = (pod: number, replica: number): WrittenSeries[] => {
  const series: WrittenSeries[] = [];
  for (let route = 0; route < 34; route += 1)
    for (const [code, method] of [
      ['200', 'GET'],
      ['200', 'PUT'],
      ['500', 'GET'],
    ] as const) {
      const points: [number, number | null][] = [];
      const isChanging = pod === 3 && method === 'PUT';
      const isLate = pod === 3 && route === 0;
      const end = pod === 2 || (isChanging && route === 1) ? 24 : 36;
      for (let scrape = (isChanging && route === 2) || isLate ? 22 : 0; scrape <= end; scrape += 1) {
        const age = (scrape + replica / 2 - (pod === 1 && scrape > 25 ? 25 : 0)) * 2;
        points.push([
          START + scrape * 15_000 + pod * 1_700 + replica * 7_500,
          scrape === end ? null : age * (40 - route),
        ]);
      }
      const labels = { pod: POD_NAMES[pod] ?? '', replica: `${replica}`, route: `/r${route}`, code, method };
      series.push({ labels: { ...labels, __name__: 'r_total' }, points });
      for (const [le, factor] of [
        ['0.1', 0.5],
        ['+Inf', 1],
        ['', 0.25],
      ] as const)
        series.push({
          labels: le === '' ? { ...labels, __name__: 'd_sum' } : { ...labels, __name__: 'd_bucket', le },
          points: points.map(([at, value]) => [at, value === null ? null : value * factor]),
        });
    }
  return series;
};

export const buildServiceSeries = (): WrittenSeries[] => [
  ...POD_NAMES.flatMap((_name, pod) => buildPodSeries(pod, 0)),
  ...buildPodSeries(4, 1),
];

export const SERVICE_QUERIES: readonly BoundQuery[] = [
  { ...QUERY_FIELDS, metric: 'errors', kind: 'counted', requests: 'r_total', failures: 'r_total{code=~"5.."}' },
  { ...QUERY_FIELDS, metric: 'latency', kind: 'latency', histogram: 'd_bucket' },
];

const listSeriesByRole = (sample: Sample | undefined): Record<string, readonly Series[]> => {
  if (sample?.kind === 'counters') return { requests: sample.requests, failures: sample.failures };
  assert.ok(sample?.kind === 'buckets', JSON.stringify(sample));
  return { ...Object.groupBy(sample.buckets, ({ bound }) => `le ${bound}`), sums: sample.sums ?? [] };
};

/** Polls as a rollout does, and totals the increments by pod, scrape time, status and route. */
const countByPolling = async (
  provider: MetricsProvider,
  query: BoundQuery,
  isAggregated: boolean,
): Promise<Record<string, number>> => {
  const totals: Record<string, number> = {};
  let cursors = {};
  for (let to = START + 240_000; to < START + 560_000; to += 40_000) {
    const [sample] = await provider.sample([query], to - 75_000, to, signal);
    assert.equal(sample?.isAggregated === true, isAggregated, JSON.stringify(sample).slice(0, 300));
    for (const [keyPrefix, series] of Object.entries(listSeriesByRole(sample))) {
      const decreasesByPod = new Map([['web-c', 'reset-to-zero' as const]]);
      const options = { keyPrefix, podKeyPrefix: 'pod', countFrom: START + 200_000, scrapeMs: 15_000, decreasesByPod };
      const extracted = extractCounterIncrements(cursors, series, options);
      cursors = extracted.cursors;
      for (const { seriesId, pod, to: at, amount } of extracted.increments) {
        const labels = parseSeriesLabels(seriesId);
        const isMerged =
          /^\/r3\d/.test(labels.get('route') ?? '') || (query.kind === 'latency' && labels.get('code') === '500');
        const key = [keyPrefix, pod, at, labels.get('code'), isMerged ? '(other)' : labels.get('route')].join(' ');
        totals[key] = (totals[key] ?? 0) + amount;
      }
    }
  }
  return totals;
};

export const assertEqualPollCounts = async (createProvider: CreateProvider, query: BoundQuery): Promise<void> => {
  const raw = await countByPolling(createProvider(Infinity), query, false);
  const summed = await countByPolling(createProvider(FEW_SERIES), query, true);
  assert.ok(Object.keys(raw).length > 5_000);
  const differences = Object.keys({ ...raw, ...summed }).filter((key) => raw[key] !== summed[key]);
  assert.deepEqual(
    differences.slice(0, 9).map((key) => [key, raw[key], summed[key]]),
    [],
  );
};

/** Totals one pod's counters at each of its scrapes. */
const sumByScrape = (series: readonly Series[], pod: string): ReadonlyMap<number, number> => {
  const totals = new Map<number, number>();
  for (const { points } of series.filter((candidate) => candidate.pod === pod))
    for (const [at, value] of points) totals.set(at, (totals.get(at) ?? 0) + value);
  return totals;
};

export const assertEqualHistory = async (createProvider: CreateProvider, query: BoundQuery): Promise<void> => {
  const [[raw], [summed]] = await Promise.all([
    createProvider(Infinity).readHistory([query], START, END, signal),
    createProvider(FEW_SERIES).readHistory([query], START, END, signal),
  ]);
  const summedByRole = listSeriesByRole(summed);
  for (const [role, series] of Object.entries(listSeriesByRole(raw)))
    for (const pod of ['web-b', 'web-c', 'web-d', 'web-0']) {
      const [rawTotals, totals] = [sumByScrape(series, pod), sumByScrape(summedByRole[role] ?? [], pod)];
      assert.ok(role === 'sums' || totals.size >= 5, `${role} of ${pod} has ${totals.size} points`);
      assert.ok(pod !== 'web-b' || totals.size <= 10, 'one scrape a minute is enough');
      for (const [at, total] of totals) assert.equal(total, rawTotals.get(at), `${role} of ${pod} at ${at - START}`);
    }
};
