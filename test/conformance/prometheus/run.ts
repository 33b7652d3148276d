// Checks native histograms, summaries and aggregated counters against a real Prometheus.
//
//   test/e2e/stack/build.sh histograms prometheus3
//   npx node test/conformance/prometheus/run.ts [PROMETHEUS_PROGRAM]

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { httpPreset } from '../../../src/adapters/providers/presets/http.ts';
import { createPrometheusProvider } from '../../../src/adapters/providers/prometheus/index.ts';
import { createHttpClient } from '../../../src/adapters/system/http/http.ts';
import type { MetricSpec } from '../../../src/base/model/metric-spec.ts';
import type { BoundQuery, Series } from '../../../src/base/model/sample.ts';
import { ok, problem } from '../../../src/base/util/units.ts';
import { type MetricProbe, resolvePresets } from '../../../src/preflight/metrics/presets.ts';
import { buildThreeStepPlan } from '../../unit/core/rollout/plan.ts';
import { findFreeAddress, startRealPrometheus, waitUntil, writeSeries } from './server.ts';
import {
  assertEqualHistory,
  assertEqualPollCounts,
  buildServiceSeries,
  QUERY_FIELDS,
  SERVICE_QUERIES,
} from './sums.ts';

const BIN = process.env['CANARY_STACK_BIN'] ?? join(homedir(), '.cache/canary-rollout-stack/bin');
const NAME = 'http_request_duration_seconds';
const { signal } = new AbortController();

const appAddress = await findFreeAddress();
const app = spawn(join(BIN, 'histograms'), [appAddress], { stdio: 'ignore' });
process.once('exit', () => app.kill());
const program = process.argv[2] ?? 'prometheus';
const prometheus = await startRealPrometheus(program, {
  global: { scrape_interval: '1s', ...(program.endsWith('3') && { scrape_native_histograms: true }) },
  scrape_configs: ['classic', 'native', 'both', 'summary', 'only-native'].map((job) => ({
    job_name: job,
    metrics_path: `/${job}`,
    static_configs: [{ targets: [appAddress], labels: { namespace: job, pod: 'web-1' } }],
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
      http: createHttpClient({ env: {} }),
      cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
    },
    maxRawSeries,
  );

await writeSeries(prometheus.url, buildServiceSeries());
for (const query of SERVICE_QUERIES) {
  test(`summed and raw polls count the same ${query.metric}`, () => assertEqualPollCounts(createProvider, query));
  test(`summed and raw history have the same ${query.metric}`, () => assertEqualHistory(createProvider, query));
}

test("reads the count and the sum of client_golang's summaries and native histograms", async () => {
  await fetch(`http://${appAddress}/observe?code=200&seconds=0.25&times=8`);
  const buildQuery = (job: string, form: 'summary' | 'native'): BoundQuery => ({
    ...QUERY_FIELDS,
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

test('a preset counts requests and failures from a native histogram, if the app has no counter', async () => {
  const provider = createProvider(5_000);
  const bind = (text: string): string => text.replace('{{namespace}}', 'only-native').replace('{{pods}}', 'web-.+');
  const toQuery = (metric: MetricSpec): BoundQuery => {
    const fields = { ...QUERY_FIELDS, metric: metric.name };
    if (metric.kind === 'counted')
      return { ...fields, kind: 'counted', requests: bind(metric.requests), failures: bind(metric.failures) };
    assert.ok(metric.kind === 'latency');
    return { ...fields, kind: 'latency', histogram: bind(metric.histogram), form: metric.form };
  };
  const probe: MetricProbe = async (metric) => {
    const error = (await provider.check([toQuery(metric)], signal)).findings.find(
      ({ severity }) => severity === 'error',
    );
    return error === undefined ? ok(true) : problem(error);
  };
  const limits = { ceiling: null, floor: null, slo: null, bound: null };
  const spec = {
    kind: 'preset',
    name: 'm',
    preset: 'http',
    onNoData: 'wait',
    dryRun: false,
    replicaLabels: [],
    ...limits,
  } as const;
  const resolve = () => resolvePresets([spec], [httpPreset], buildThreeStepPlan().target, probe);
  await waitUntil('a scrape', async () => (await resolve()).metrics.length > 0);
  const { metrics, findings } = await resolve();
  assert.deepEqual(findings, []);
  assert.deepEqual(
    metrics.map((metric) => (metric.kind === 'latency' ? metric.form : metric.kind)),
    ['counted', 'native'],
  );

  await fetch(`http://${appAddress}/observe?code=503&seconds=0.25&times=3`);
  const queries = metrics.slice(0, 1).map(toQuery);
  const countNow = async (maxRawSeries: number): Promise<string> => {
    const [sample] = await createProvider(maxRawSeries).sample(queries, Date.now(), Date.now(), signal);
    const sum = (series: readonly Series[]): number =>
      series.reduce((total, { points }) => total + (points.at(-1)?.[1] ?? 0), 0);
    return sample?.kind === 'counters' ? `${sum(sample.failures)}/${sum(sample.requests)}` : JSON.stringify(sample);
  };
  await waitUntil('3 failures of 11 requests', async () => (await countNow(1e9)) === '3/11');
  assert.equal(await countNow(0), '3/11');
  await waitUntil('the scrape interval', async () => (await provider.check(queries, signal)).scrapeIntervalMs !== null);
});
