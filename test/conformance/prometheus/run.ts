// Checks native histograms, summaries and aggregated counters against a real Prometheus.
//
//   test/e2e/stack/build.sh histograms prometheus3
//   npx node test/conformance/prometheus/run.ts [PROMETHEUS_PROGRAM]

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { extractCounterIncrements } from '../../../src/analysis/counting/increments.ts';
import { createListRef, POD } from '../../../src/kube/objects/objects.ts';
import { type BoundQuery, parseSeriesLabels, type Sample, type Series } from '../../../src/model/sample.ts';
import { createPrometheusProvider } from '../../../src/providers/prometheus/index.ts';
import { createHttpClient } from '../../../src/system/http/http.ts';
import { findFreeAddress, startRealPrometheus, type WrittenSeries, waitUntil, writeSeries } from './server.ts';

const BIN = process.env['CANARY_STACK_BIN'] ?? join(homedir(), '.cache/canary-rollout-stack/bin');
const NAME = 'http_request_duration_seconds';
const { signal } = new AbortController();
const common = {
  metric: 'm',
  arm: 'stable',
  replicaLabels: ['replica'],
  pods: createListRef(POD, 'shop'),
  probePaths: [],
} as const;

const appAddress = await findFreeAddress();
const app = spawn(join(BIN, 'histograms'), [appAddress], { stdio: 'ignore' });
process.once('exit', () => app.kill());
const program = process.argv[2] ?? 'prometheus';
const prometheus = await startRealPrometheus(program, {
  global: { scrape_interval: '1s', ...(program.endsWith('3') && { scrape_native_histograms: true }) },
  scrape_configs: ['classic', 'native', 'both', 'summary'].map((job) => ({
    job_name: job,
    metrics_path: `/${job}`,
    static_configs: [{ targets: [appAddress], labels: { pod: 'web-1' } }],
  })),
});
after(async () => {
  app.kill();
  await prometheus.stop();
});

const createProvider = (maxRawSeries: number) =>
  createPrometheusProvider(
    {
      spec: { address: { kind: 'url', url: prometheus.url }, headers: [], ca: null },
      http: createHttpClient({ environment: {} }),
      cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
    },
    maxRawSeries,
  );

const START = Date.now() - 600_000;
/** Pod 1 restarts, pod 2 is deleted, pod 3 loses a series and gains one, and two replicas scrape pod 4. */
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
      const end = pod === 2 || (isChanging && route === 1) ? 24 : 36;
      for (let scrape = isChanging && route === 2 ? 22 : 0; scrape <= end; scrape += 1) {
        const age = (scrape + replica / 2 - (pod === 1 && scrape > 25 ? 25 : 0)) * 2;
        points.push([
          START + scrape * 15_000 + pod * 1_700 + replica * 7_500,
          scrape === end ? null : age * (40 - route),
        ]);
      }
      const labels = { pod: `web-${pod}`, replica: `${replica}`, route: `/r${route}`, code, method };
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

const listSeriesByRole = (sample: Sample | undefined): Record<string, readonly Series[]> => {
  if (sample?.kind === 'counters') return { requests: sample.requests, failures: sample.failures };
  assert.ok(sample?.kind === 'buckets', JSON.stringify(sample));
  return { ...Object.groupBy(sample.buckets, ({ bound }) => `le ${bound}`), sums: sample.sums ?? [] };
};

/** Polls as a rollout does, and totals the increments by pod, scrape time, status and route. */
const countByPolling = async (query: BoundQuery, isAggregated: boolean): Promise<Record<string, number>> => {
  const provider = createProvider(isAggregated ? 0 : 1e9);
  const totals: Record<string, number> = {};
  let cursors = {};
  for (let to = START + 240_000; to < START + 560_000; to += 40_000) {
    const [sample] = await provider.sample([query], to - 100_000, to, signal);
    assert.equal(sample?.isAggregated === true, isAggregated, JSON.stringify(sample).slice(0, 300));
    for (const [scope, series] of Object.entries(listSeriesByRole(sample))) {
      const falls = new Map([['web-1', 'reset' as const]]);
      const options = { scope, podScope: 'pod', since: START + 200_000, scrapeMs: 15_000, falls };
      const extracted = extractCounterIncrements(cursors, series, options);
      cursors = extracted.cursors;
      for (const { id, pod, to: at, amount } of extracted.increments) {
        const labels = parseSeriesLabels(id);
        const isMerged =
          /^\/r3\d/.test(labels.get('route') ?? '') || (query.kind === 'latency' && labels.get('code') === '500');
        const key = [scope, pod, at, labels.get('code'), isMerged ? '(other)' : labels.get('route')].join(' ');
        totals[key] = (totals[key] ?? 0) + amount;
      }
    }
  }
  return totals;
};

test('sums and raw series give the same counts for each pod, scrape, status and route', async () => {
  await writeSeries(prometheus.url, [
    ...[0, 1, 2, 3, 4].flatMap((pod) => buildPodSeries(pod, 0)),
    ...buildPodSeries(4, 1),
  ]);
  const queries: BoundQuery[] = [
    { ...common, kind: 'counted', requests: 'r_total', failures: 'r_total{code=~"5.."}' },
    { ...common, kind: 'latency', histogram: 'd_bucket' },
  ];
  for (const query of queries) {
    const [raw, summed] = [await countByPolling(query, false), await countByPolling(query, true)];
    assert.ok(Object.keys(raw).length > 5_000);
    const differences = Object.keys({ ...raw, ...summed }).filter((key) => raw[key] !== summed[key]);
    assert.deepEqual(
      differences.slice(0, 9).map((key) => [key, raw[key], summed[key]]),
      [],
    );
  }
});

test("reads the count and the sum of client_golang's summaries and native histograms", async () => {
  await fetch(`http://${appAddress}/observe?code=200&seconds=0.25&times=8`);
  const buildQuery = (job: string, form: 'summary' | 'native'): BoundQuery => ({
    ...common,
    kind: 'latency',
    form,
    histogram: `${NAME}${form === 'summary' ? '_count' : ''}{job="${job}"}`,
  });
  for (const query of [
    buildQuery('summary', 'summary'),
    buildQuery('native', 'native'),
    buildQuery('both', 'native'),
  ]) {
    await waitUntil('a scrape', async () => (await createProvider(0).check([query], signal)).findings.length === 0);
    for (const maxRawSeries of [1e9, 0]) {
      const [sample] = await createProvider(maxRawSeries).sample([query], Date.now(), Date.now(), signal);
      assert.ok(sample?.kind === 'buckets', JSON.stringify(sample));
      assert.deepEqual(
        sample.buckets.map(({ bound, pod, points }) => [bound, pod, points.at(-1)?.[1]]),
        [[Infinity, 'web-1', 8]],
      );
      assert.deepEqual(
        sample.sums?.map(({ id, points }) => [id, points.at(-1)?.[1]]),
        [[sample.buckets[0]?.id, 2]],
      );
    }
  }
  for (const query of [buildQuery('summary', 'native'), buildQuery('native', 'summary')])
    assert.deepEqual(
      (await createProvider(0).check([query], signal)).findings.map(({ rule }) => rule),
      ['query-no-data'],
    );
});
