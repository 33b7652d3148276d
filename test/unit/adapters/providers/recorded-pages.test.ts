// Resolves `preset: auto` against the pages of real exporters. recorded/README.md says how they were made.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type ExpositionSample, parsePrometheusExposition } from '../../../../src/adapters/providers/exposition.ts';
import { PRESETS } from '../../../../src/adapters/providers/presets/index.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { isProbeRoute, readRouteFromLabels } from '../../../../src/base/model/http-routes.ts';
import type { MetricSpec, PresetSpec } from '../../../../src/base/model/metric-spec.ts';
import { bindPlaceholders } from '../../../../src/base/model/placeholders.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import { compileSelector } from '../../../../src/base/promql/selectors.ts';
import { ok } from '../../../../src/base/util/units.ts';
import { getSelectorMetricName } from '../../../../src/preflight/metrics/preset-findings.ts';
import { withDetectedLabelsAndProbes } from '../../../../src/preflight/metrics/preset-signals.ts';
import { resolvePresets } from '../../../../src/preflight/metrics/presets.ts';
import { resolvePresetMetric } from '../../../../src/preflight/metrics/resolve-metrics.ts';
import { EDGE_ROUTERS } from '../../../e2e/suites/edge-routers/routers.ts';
import { buildThreeStepPlan } from '../../core/rollout/plan.ts';

type Page = readonly ExpositionSample[];

/** A page, and the workload to read from it. */
interface Recording {
  readonly page: string;
  readonly preset: string;
  readonly namespace?: string;
  readonly name?: string;
  /** Leaves out the lines that match, as a Prometheus that drops these series does. */
  readonly without?: RegExp;
}

const AUTO: PresetSpec = {
  ...{ kind: 'preset', name: 'auto', preset: 'auto', onNoData: 'wait', dryRun: false, replicaLabels: [] },
  ...{ ceiling: null, floor: null, slo: null, bound: null },
};
const ROUTE_KIND = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const TARGET = { ...buildThreeStepPlan().target, routes: [createObjectRef(ROUTE_KIND, 'shop', 'web')] };
const HEALTH_PROBE = { container: 'app', path: '/healthz', intervalMs: 10_000, isStartup: false };

/** Reads one section of a page, and adds the labels of the scrape target. */
const readPage = (
  { page, namespace = 'shop', name = 'checkout', without }: Recording,
  section: 'IDLE' | 'SERVED',
): Page => {
  const [idle = '', served = ''] = readFileSync(join(import.meta.dirname, `recorded/${page}.prom`), 'utf8').split(
    '# SERVED',
  );
  const lines = (section === 'IDLE' ? idle : served).split('\n').filter((line) => !without?.test(line));
  // Traefik's Kubernetes providers need a cluster, so its page is from the file provider.
  const parsed = parsePrometheusExposition(lines.join('\n').replaceAll('@file"', '@kubernetescrd"'));
  if (!parsed.ok) throw new Error(`${page} cannot be parsed`);
  const targetLabels = Object.entries({ namespace, deployment: name, pod: `${name}-1` });
  return parsed.value.map((sample) => ({ ...sample, labels: new Map([...targetLabels, ...sample.labels]) }));
};

const selectSeries = (page: Page, selector: string, { namespace = 'shop', name = 'checkout' }: Recording): Page => {
  const values = {
    namespace,
    deployment: name,
    service: name,
    pods: `${name}-1`,
    route: 'web',
    arm: 'stable',
    window: '',
  };
  const compiled = compileSelector(bindPlaceholders(selector, values));
  if (!compiled.ok) return [];
  return page.filter(
    (sample) => compiled.value.matchesName(sample.name) && compiled.value.matchesLabels(sample.labels),
  );
};

const sumValues = (series: Page): number => series.reduce((sum, { value }) => sum + value, 0);

/** Resolves the preset as pre-flight does. Envoy's page has clusters for two presets, so there it is named. */
const resolveMetrics = async (recording: Recording) => {
  const page = readPage(recording, 'SERVED');
  const probe = async (metric: MetricSpec) => {
    if (metric.kind === 'measured') return ok(false);
    if (metric.kind === 'latency') return ok(selectSeries(page, metric.histogram, recording).length > 0);
    // A provider rejects series without the status label, such as Rack's histogram, which has OpenTelemetry's name.
    const statusLabel = /(\w+)=~"5\.\./.exec(metric.failures)?.[1];
    const series = selectSeries(page, metric.requests, recording);
    return ok(series.some(({ labels }) => statusLabel === undefined || labels.has(statusLabel)));
  };
  const spec = recording.page === 'envoy' ? { ...AUTO, preset: recording.preset } : AUTO;
  const { metrics } = await resolvePresets([spec], PRESETS, TARGET, probe);
  const errorRates = metrics.filter((metric) => metric.kind === 'counted');
  const [errorRate] = errorRates;
  if (errorRate === undefined) throw new Error(`No preset has data on ${recording.page}`);
  return { page, errorRate, errorRates, latency: metrics.find((metric) => metric.kind === 'latency') };
};

/** Counts the requests that no label marks as a probe or a scrape, and returns how pre-flight reads the series. */
const countUnmarkedRequests = async (recording: Recording, section: 'IDLE' | 'SERVED') => {
  const { page, errorRate } = await resolveMetrics(recording);
  const requests = selectSeries(page, errorRate.requests, recording).map(({ labels, value }) => ({
    id: JSON.stringify([...labels]),
    pod: null,
    points: [[0, value] as const],
  }));
  const current: Sample = { kind: 'counters', metric: errorRate.name, version: 'stable', requests, failures: [] };
  const { signals } = withDetectedLabelsAndProbes(
    resolvePresetMetric(errorRate, 'preset'),
    { history: null, current },
    [HEALTH_PROBE],
  );
  const unmarkedSeries = selectSeries(readPage(recording, section), errorRate.requests, recording).filter(
    ({ labels }) => !isProbeRoute(readRouteFromLabels(labels, signals?.routeLabels ?? [])),
  );
  return { count: sumValues(unmarkedSeries), signals };
};

/** Each of these got one probe, two successes and one failure. */
const RECORDINGS: readonly (Recording & {
  /** The requests that the exporter counts without a label that marks them, so the analysis must subtract them. */
  readonly unmarked?: readonly ('probes' | 'scrapes')[];
})[] = [
  { page: 'traefik', preset: 'traefik' },
  { page: 'envoy', preset: 'envoy-gateway' },
  { page: 'envoy', preset: 'contour' },
  { page: 'otel-go', preset: 'otel' },
  { page: 'otel-python', preset: 'otel' },
  { page: 'otel-js', preset: 'otel', unmarked: ['scrapes'] },
  { page: 'otel-js-0.203', preset: 'otel', unmarked: ['probes', 'scrapes'] },
  { page: 'otel-grpc-go', preset: 'otel' },
  { page: 'otel-grpc-go-0.68', preset: 'otel' },
  { page: 'otel-grpc-go-0.63', preset: 'otel' },
  { page: 'promhttp', preset: 'http' },
  { page: 'fastapi', preset: 'http' },
  { page: 'express', preset: 'http' },
  { page: 'spring', preset: 'http' },
  { page: 'grpc-go', preset: 'http' },
  { page: 'grpc-python', preset: 'http' },
  { page: 'ruby-exporter', preset: 'frameworks', unmarked: ['probes'] },
  { page: 'rack', preset: 'frameworks' },
  { page: 'django', preset: 'frameworks' },
  { page: 'django', preset: 'frameworks', without: /by_status_view_method/, unmarked: ['probes', 'scrapes'] },
  { page: 'flask', preset: 'frameworks', unmarked: ['probes'] },
  { page: 'starlette', preset: 'frameworks' },
  { page: 'echo', preset: 'frameworks' },
  { page: 'gin', preset: 'frameworks' },
  { page: 'ktor', preset: 'frameworks' },
];

describe.each(RECORDINGS)('the $preset preset on the page $page', (recording) => {
  const { unmarked = [] } = recording;

  test('finds no user request on an idle pod', async () => {
    const { count, signals } = await countUnmarkedRequests(recording, 'IDLE');

    expect(count).toBe(unmarked.length);
    if (unmarked.includes('probes')) expect(signals?.probes).toMatchObject([{ route: null }]);
    if (unmarked.includes('scrapes')) expect(signals?.scrapeCounting).toBe('maybe');
  });

  test('counts three requests, of which one failed', async () => {
    const { page, errorRate } = await resolveMetrics(recording);
    const { count } = await countUnmarkedRequests(recording, 'SERVED');
    const overhead = (unmarked.includes('probes') ? 1 : 0) + (unmarked.includes('scrapes') ? 2 : 0);

    expect(errorRate.name).toBe(`${recording.preset}: failures`);
    expect([count - overhead, sumValues(selectSeries(page, errorRate.failures, recording))]).toEqual([3, 1]);
  });

  test('finds the latency, in the right unit', async () => {
    const { page, latency } = await resolveMetrics(recording);
    const series = selectSeries(page, latency?.histogram ?? '', recording);

    expect(sumValues(series.filter(({ labels }) => (labels.get('le') ?? '+Inf') === '+Inf'))).toBeGreaterThanOrEqual(3);
    // Every exporter's highest bucket is between a second and an hour, so a wrong unit moves it out of this range.
    for (const bound of series.map(({ labels }) => Number(labels.get('le'))).filter(Number.isFinite)) {
      const seconds = latency?.unit === 'ms' ? bound / 1000 : bound;
      expect(seconds >= 1 && seconds <= 3600, `${seconds}s`).toBe(true);
    }
  });
});

const ROUTE_METRICS_ONLY = /^response_/;

/** `failures` has one count for each of the preset's error rates. */
const LINKERD_RECORDINGS = [
  { page: 'linkerd-pod', namespace: 'k', name: 'web', requests: 2274, failures: [0] },
  { page: 'linkerd-caller', namespace: 'g', name: 'web', requests: 289, failures: [0] },
  { page: 'linkerd-caller', namespace: 'g', name: 'web-canary', requests: 9, failures: [4] },
  {
    page: 'linkerd-caller',
    namespace: 'g',
    name: 'web-canary',
    without: ROUTE_METRICS_ONLY,
    requests: 9,
    failures: [0, 4],
  },
  { page: 'linkerd-grpc-caller', namespace: 'd', name: 'web', requests: 1407, failures: [133] },
  { page: 'linkerd-grpc-caller', namespace: 'd', name: 'web-canary', requests: 194, failures: [14] },
  { page: 'linkerd-grpc-under-httproute', namespace: 'i', name: 'web-canary', requests: 307, failures: [158, 158] },
  { page: 'linkerd-two-namespaces', namespace: 'prod', name: 'web-canary', requests: 706, failures: [88] },
  { page: 'linkerd-two-namespaces', namespace: 'stg', name: 'web-canary', requests: 14, failures: [6] },
].map((recording) => ({ ...recording, preset: 'linkerd' }));

describe('the linkerd preset', () => {
  test.each(LINKERD_RECORDINGS)(
    'counts $failures failures of $namespace/$name on the page $page',
    async (recording) => {
      const { page, errorRate, errorRates } = await resolveMetrics(recording);

      expect({
        requests: sumValues(selectSeries(page, errorRate.requests, recording)),
        failures: errorRates.map(({ failures }) => sumValues(selectSeries(page, failures, recording))),
      }).toEqual({ requests: recording.requests, failures: recording.failures });
    },
  );

  test('finds no user request on an idle pod, although its proxy counts its own probes', async () => {
    const recording = { page: 'linkerd-pod', preset: 'linkerd' };

    expect(sumValues(selectSeries(readPage(recording, 'IDLE'), 'response_total', recording))).toBe(57);
    expect((await countUnmarkedRequests(recording, 'IDLE')).count).toBe(0);
  });

  test.each([
    { page: 'linkerd-pod', unit: 'ms', requests: 2274 },
    { page: 'linkerd-caller', namespace: 'g', name: 'web', without: ROUTE_METRICS_ONLY, unit: 's', requests: 289 },
    { page: 'linkerd-grpc-caller', namespace: 'd', name: 'web', unit: 's', requests: 1407 },
  ])('finds the latency of $requests requests on the page $page', async (row) => {
    const recording = { ...row, preset: 'linkerd' };
    const { page, latency } = await resolveMetrics(recording);
    const series = selectSeries(page, latency?.histogram ?? '', recording);

    expect(latency?.unit).toBe(row.unit);
    expect(sumValues(series.filter(({ labels }) => labels.get('le') === '+Inf'))).toBe(row.requests);
  });
});

test.each(PRESETS)(
  'the manual lists the counters of $name that neither a page nor an e2e release has',
  ({ name, variants }) => {
    const manual = readFileSync(join(import.meta.dirname, '../../../../docs/reference/presets.md'), 'utf8');
    const cell = manual
      .split('\n')
      .find((line) => line.startsWith(`| \`${name}\` |`))
      ?.split('|')
      .at(-2);
    const recordings = [...RECORDINGS, ...LINKERD_RECORDINGS].filter(({ preset }) => preset === name);
    const untested = new Set(variants.map(({ requests }) => getSelectorMetricName(requests)));
    for (const { requests } of variants) {
      const isRecorded = recordings.some((row) => selectSeries(readPage(row, 'SERVED'), requests, row).length > 0);
      if (isRecorded || EDGE_ROUTERS.some(({ preset }) => preset === name))
        untested.delete(getSelectorMetricName(requests));
    }

    expect(cell === undefined ? null : [...cell.matchAll(/`(\w+)`/g)].map(([, counter]) => counter)).toEqual([
      ...untested,
    ]);
  },
);
