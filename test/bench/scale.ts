// Measures what reading a preset's metrics costs, on a real Prometheus. It needs Linux, for Prometheus's CPU time.
//
// With --before, today's pre-flight also runs with the Prometheus provider of that commit.
//
//   npx node test/bench/scale.ts [--before COMMIT] [--prometheus PROGRAM] [--sizes 3x4,10x10,50x50]

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { PRESETS } from '../../src/adapters/providers/presets/index.ts';
import type { createPrometheusProvider } from '../../src/adapters/providers/prometheus/index.ts';
import { createHttpClient } from '../../src/adapters/system/http/http.ts';
import { ObjectCache, POD } from '../../src/base/kube/objects.ts';
import { createListRef } from '../../src/base/kube/refs.ts';
import type { BoundQuery, Sample } from '../../src/base/model/sample.ts';
import { validateMetrics } from '../../src/preflight/metrics/validate-metrics.ts';
import { startRealPrometheus, type WrittenSeries, writeSeries } from '../conformance/prometheus/server.ts';
import { buildTestSpec } from '../fakes/spec.ts';
import { buildThreeStepPlan } from '../unit/core/rollout/plan.ts';
import { mockWorkload } from '../unit/core/rollout/reconciler/adapters.ts';

const ROOT = join(import.meta.dirname, '../..');
const { values: options } = parseArgs({
  options: {
    before: { type: 'string' },
    prometheus: { type: 'string', default: 'prometheus' },
    sizes: { type: 'string', default: '3x4,10x10,50x50' },
  },
});
const BOUNDS = ['0.005', '0.01', '0.025', '0.05', '0.1', '0.25', '0.5', '1', '2.5', '5', '10', '+Inf'];
const NAME = 'http_request_duration_seconds';
const PODS = 'web-7d9c6b5f4-.+';
const NOW = Date.now();
const { signal } = new AbortController();

/** Builds 15 minutes of one pod's series, scraped every 15 seconds. */
const buildPodSeries = (namespace: string, index: number, routes: number): WrittenSeries[] => {
  const pod = `web-7d9c6b5f4-x${index}k${'bcdfghjklmnpqrstvwxz2456789'[index % 27]}`;
  const target = { namespace, pod, job: 'web', service: 'web', container: 'web', instance: `10.0.0.${index}:8080` };
  const series: WrittenSeries[] = [];
  for (let route = 0; route < routes; route += 1)
    for (const code of ['200', '404', '500']) {
      const add = (labels: Record<string, string>, perScrape: number): void => {
        const rate = (code === '200' ? routes - route : 1) * perScrape;
        const points = Array.from(
          { length: 60 },
          (_, scrape) => [NOW - (59 - scrape) * 15_000 - index * 280, rate * (scrape + 100)] as const,
        );
        series.push({ labels: { ...target, route: `/api/v1/r${route}`, method: 'GET', code, ...labels }, points });
      };
      add({ __name__: 'http_requests_total' }, BOUNDS.length);
      add({ __name__: `${NAME}_sum` }, 0.37);
      for (const [bucket, le] of BOUNDS.entries()) add({ __name__: `${NAME}_bucket`, le }, bucket + 1);
    }
  return series;
};

const LIMITS = { ceiling: null, floor: null, slo: null, bound: null };
const SPEC = buildTestSpec({
  metrics: [
    { kind: 'preset', name: 'web', preset: 'http', onNoData: 'wait', dryRun: false, replicaLabels: [], ...LIMITS },
  ],
});
const WORKLOAD = { ...mockWorkload, podsExpression: () => ({ stable: PODS, canary: null }) };

const sources = new Map([['now', ROOT]]);
if (options.before !== undefined) {
  const folder = join(ROOT, '.cache/scale', options.before.replaceAll(/\W/g, '-'));
  mkdirSync(folder, { recursive: true });
  const input = execFileSync('git', ['archive', options.before, 'src'], { cwd: ROOT, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input });
  sources.set(options.before, folder);
}

const prometheus = await startRealPrometheus(options.prometheus);
const readPrometheusCpuSeconds = async (): Promise<number> =>
  Number(/^process_cpu_seconds_total (\S+)/m.exec(await (await fetch(`${prometheus.url}/metrics`)).text())?.[1]);
const listErrors = (samples: readonly Sample[]): string[] =>
  samples.flatMap((sample) =>
    sample.kind === 'counters' || sample.kind === 'buckets'
      ? []
      : [sample.kind === 'error' ? sample.message : sample.kind],
  );

console.log(
  '| Pods x routes | Stored series | Code | Phase | Series read | MiB | Action CPU s | Prometheus CPU s | Wall s | Problems |',
);
console.log('|---|---|---|---|---|---|---|---|---|---|');
for (const size of options.sizes.split(',')) {
  const [pods = 0, routes = 0] = size.split('x').map(Number);
  for (let pod = 0; pod < pods; pod += 1) await writeSeries(prometheus.url, buildPodSeries(size, pod, routes));
  const matchers = `namespace="${size}", pod=~"${PODS}"`;
  // Version 1.0.0 reads the version from `arm`, and has its providers directly in src/.
  const common = {
    version: 'stable',
    arm: 'stable',
    replicaLabels: [],
    podList: createListRef(POD, size),
    probePaths: [],
  } as const;
  const queries: BoundQuery[] = [
    {
      ...common,
      metric: 'web: failures',
      kind: 'counted',
      requests: `http_requests_total{${matchers}}`,
      failures: `http_requests_total{${matchers}, code=~"5.."}`,
    },
    { ...common, metric: 'web: latency', kind: 'latency', histogram: `${NAME}_bucket{${matchers}}` },
  ];
  for (const [code, folder] of sources) {
    const adapters = join(folder, existsSync(join(folder, 'src/adapters')) ? 'src/adapters' : 'src');
    const module: { createPrometheusProvider: typeof createPrometheusProvider } = await import(
      join(adapters, 'providers/prometheus/index.ts')
    );
    const client = createHttpClient({ env: {} });
    let [bytes, series] = [0, 0];
    const get: typeof client.get = async (address, request) => {
      // The check asks for the current time, by which the written series may be stale.
      const url = new URL(address);
      if (!url.searchParams.has('time')) url.searchParams.set('time', String(NOW / 1000));
      const response = await client.get(url.href, request);
      const body = response.kind === 'unreachable' ? '' : response.body;
      bytes += body.length;
      series += body.split('{"metric":').length - 1;
      return response;
    };
    const provider = module.createPrometheusProvider({
      spec: { address: { kind: 'url', url: prometheus.url }, headers: [], ca: null },
      http: { get },
      cluster: { proxy: async () => ({ kind: 'unreachable', message: 'not used' }) },
    });
    const phases = {
      'pre-flight': async () => {
        const input = { spec: SPEC, provider, presets: PRESETS, workload: WORKLOAD, now: NOW, signal };
        const target = { ...buildThreeStepPlan().target, namespace: size };
        const { findings } = await validateMetrics(
          input,
          target,
          new ObjectCache({ objects: new Map(), lists: new Map() }),
        );
        return findings.map(({ severity, rule }) => `${severity} ${rule}`);
      },
      poll: async () => listErrors(await provider.sample(queries, NOW - 75_000, NOW, signal)),
    };
    for (const [phase, run] of Object.entries(phases)) {
      [bytes, series] = [0, 0];
      const [prometheusCpu, actionCpu] = [await readPrometheusCpuSeconds(), process.cpuUsage()];
      const startedAt = performance.now();
      const errors = [...new Set(await run())].join('; ');
      const { user, system } = process.cpuUsage(actionCpu);
      const wallSeconds = (performance.now() - startedAt) / 1000;
      const costs = [
        bytes / 2 ** 20,
        (user + system) / 1e6,
        (await readPrometheusCpuSeconds()) - prometheusCpu,
        wallSeconds,
      ];
      const stored = pods * routes * 3 * (BOUNDS.length + 2);
      console.log(
        `| ${[size, stored, code, phase, series, ...costs.map((cost) => cost.toFixed(2)), errors].join(' | ')} |`,
      );
    }
  }
}
await prometheus.stop();
