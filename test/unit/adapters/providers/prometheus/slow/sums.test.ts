import { describe, expect, test } from 'vitest';
import { createProviderFromQueryRunner } from '../../../../../../src/adapters/providers/prometheus/index.ts';
import {
  createInvalidQueryProblem,
  createUnreachable,
  type PrometheusQueryResult,
  type RunQuery,
} from '../../../../../../src/adapters/providers/prometheus/response.ts';
import { ObjectCache } from '../../../../../../src/base/kube/objects.ts';
import { parseSeriesLabels } from '../../../../../../src/base/model/sample.ts';
import { ok } from '../../../../../../src/base/util/units.ts';
import { validateMetrics } from '../../../../../../src/preflight/metrics/validate-metrics.ts';
import type { WrittenSeries } from '../../../../../conformance/prometheus/server.ts';
import {
  assertEqualHistory,
  assertEqualPollCounts,
  buildServiceSeries,
  END,
  FEW_SERIES,
  POD_NAMES,
  QUERY_FIELDS,
  SERVICE_QUERIES,
  START,
} from '../../../../../conformance/prometheus/sums.ts';
import { buildTestSpec } from '../../../../../fakes/spec.ts';
import { evaluatePromql } from '../../../../../sandbox/prometheus/promql.ts';
import { appendSample, type SeriesStore } from '../../../../../sandbox/prometheus/samples.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC } from '../../../../core/rollout/plan.ts';
import { mockWorkload } from '../../../../core/rollout/reconciler/adapters.ts';
import { LATENCY_HISTOGRAM_METRIC } from '../../../../core/rollout/verdict-builders.ts';

const { signal } = new AbortController();
const NOW = END - 15_000;
const ERRORS_QUERY = {
  ...QUERY_FIELDS,
  kind: 'counted',
  requests: 'r_total',
  failures: 'r_total{code="500"}',
} as const;

/** Evaluates queries in the sandbox's PromQL, and records their results. `intercept` can replace a result. */
const createSandboxPrometheus = (
  series: readonly WrittenSeries[],
  intercept: (query: string) => PrometheusQueryResult | null = () => null,
) => {
  const store: SeriesStore = new Map();
  for (const { labels, points } of series) for (const [at, value] of points) appendSample(store, labels, at, value);
  const evaluate = (query: string, at: number): PrometheusQueryResult => {
    const value = evaluatePromql(query, store, at);
    if (value.kind === 'matrix') return ok({ type: 'matrix', series: value.series });
    if (value.kind !== 'vector') throw new Error(`unexpected ${value.kind}`);
    return ok({
      type: 'vector',
      series: value.samples.map(({ labels, value }) => ({ labels, points: [[at, value]] })),
    });
  };
  const results = new Map<string, PrometheusQueryResult>();
  const runQuery: RunQuery = async (query, at) => {
    const result = intercept(query) ?? evaluate(query, at ?? NOW);
    results.set(query, result);
    return result;
  };
  return { results, createProvider: (maxRawSeries: number) => createProviderFromQueryRunner(runQuery, maxRawSeries) };
};

const SERVICE_SERIES = buildServiceSeries();
const COUNTER_SERIES = SERVICE_SERIES.filter(({ labels }) => labels['__name__'] === 'r_total');

describe.each(SERVICE_QUERIES)('summed $metric', (query) => {
  const { createProvider } = createSandboxPrometheus(query.kind === 'counted' ? COUNTER_SERIES : SERVICE_SERIES);

  test('equal the raw counts when a pod restarts, is deleted, loses a series or has two scrapers', () =>
    assertEqualPollCounts(createProvider, query));

  test('have a history of one raw total a minute', () => assertEqualHistory(createProvider, query));
});

describe('a large service', () => {
  const listShardPods = async (series: readonly WrittenSeries[], label: string): Promise<readonly string[][]> => {
    const { results, createProvider } = createSandboxPrometheus(series);
    await createProvider(FEW_SERIES).sample([ERRORS_QUERY], START + 100_000, START + 175_000, signal);
    return [...results]
      .filter(([query]) => query.includes('[^:]*') && !query.includes('code="500"'))
      .map(([, result]) => [...new Set(result.ok ? result.value.series.map(({ labels }) => labels[label] ?? '') : [])]);
  };

  test('is read in shards that have each pod once', async () => {
    const shards = await listShardPods(COUNTER_SERIES, 'pod');

    expect(shards.filter((pods) => pods.length > 0)).toHaveLength(3);
    expect(shards.flat().sort()).toEqual(POD_NAMES.toSorted());
  });

  test('is sharded by address if its series have no pod label', async () => {
    const series = COUNTER_SERIES.map(({ labels: { pod = '', ...labels }, points }) => ({
      labels: { ...labels, instance: `10.0.0.${POD_NAMES.indexOf(pod) + 3}:8080` },
      points,
    }));
    const shards = await listShardPods(series, 'instance');

    expect(shards.filter((addresses) => addresses.length > 0)).toHaveLength(3);
    expect(shards.flat()).toHaveLength(POD_NAMES.length);
  });

  test("keeps a pod's scrapes if its busiest series ends without a staleness marker", async () => {
    const series = COUNTER_SERIES.map(({ labels, points }) =>
      labels['pod'] === 'web-0' && labels['route'] === '/r0'
        ? { labels, points: points.slice(0, 32) }
        : { labels, points },
    );
    const query = { ...ERRORS_QUERY, failures: 'r_total{code="500", route="/r1"}' };
    const { createProvider } = createSandboxPrometheus(series);
    const readLastFailures = async (maxRawSeries: number) => {
      const [sample] = await createProvider(maxRawSeries).sample([query], NOW - 75_000, NOW, signal);
      const failures = sample?.kind === 'counters' ? sample.failures : [];
      return failures.find(({ pod }) => pod === 'web-0')?.points.slice(-8);
    };

    expect(await readLastFailures(FEW_SERIES)).toEqual(await readLastFailures(Infinity));
    expect(await readLastFailures(FEW_SERIES)).toHaveLength(8);
  });

  test('has no sample if one shard fails', async () => {
    const { createProvider } = createSandboxPrometheus(COUNTER_SERIES, (query) =>
      query.includes('pod!~') ? createUnreachable('no response within 10s') : null,
    );

    expect(await createProvider(FEW_SERIES).sample([ERRORS_QUERY], NOW - 75_000, NOW, signal)).toMatchObject([
      { kind: 'error', code: 'metrics-unreachable' },
    ]);
  });

  test('is read raw if the server rejects subqueries', async () => {
    const { createProvider } = createSandboxPrometheus(COUNTER_SERIES, (query) =>
      /ms:\d+ms\]$/.test(query) ? createInvalidQueryProblem('subqueries are not supported') : null,
    );
    const samples = await createProvider(FEW_SERIES).sample([ERRORS_QUERY], NOW, NOW, signal);

    expect(samples).toEqual(await createProvider(Infinity).sample([ERRORS_QUERY], NOW, NOW, signal));
    expect(samples).toMatchObject([{ kind: 'counters' }]);
  });

  test('with long routes keeps the busiest by name, in queries that fit a URL of 8 KiB', async () => {
    const toLongRoute = (route = ''): string => `/api/v1/tenants/{tenant}/orders/{order}/items/{item}${route}`;
    const series = SERVICE_SERIES.map(({ labels, points }) => ({
      labels: { ...labels, route: toLongRoute(labels['route']), namespace: 'shop' },
      points,
    }));
    const { results, createProvider } = createSandboxPrometheus(series);
    const query = { ...QUERY_FIELDS, kind: 'latency', histogram: 'd_bucket{namespace="shop", pod=~"web-.+"}' } as const;
    const [sample] = await createProvider(FEW_SERIES).sample([query], NOW, NOW, signal);
    const routes = sample?.kind === 'buckets' ? sample.buckets.map(({ id }) => parseSeriesLabels(id).get('route')) : [];

    expect(routes).toEqual(expect.arrayContaining([toLongRoute('/r0'), toLongRoute('/r9'), '(other)']));
    for (const text of results.keys()) expect(String(new URLSearchParams({ query: text })).length).toBeLessThan(8_000);
  });

  test.each([
    ['/healthz', true],
    ['/api/v1/health/ready', true],
    ['/q/health/started', true],
    ['/actuator/health/liveness', true],
    ['/healthcare/patients/17', false],
    ['/live/events/17', false],
  ])('keeps the name of the rare route %s only if it may be a probe: %s', async (route, isKept) => {
    const rareSeries = COUNTER_SERIES.filter(({ labels }) => labels['route'] === '/r0').map(({ labels, points }) => ({
      labels: { ...labels, route },
      points: points.map(([at]) => [at, 0] as const),
    }));
    const { createProvider } = createSandboxPrometheus([...COUNTER_SERIES, ...rareSeries]);
    const [sample] = await createProvider(FEW_SERIES).sample([ERRORS_QUERY], NOW, NOW, signal);
    const routes =
      sample?.kind === 'counters' ? sample.requests.map(({ id }) => parseSeriesLabels(id).get('route')) : [];

    expect(routes).toContain('(other)');
    expect(routes.includes(route)).toBe(isKept);
  });

  test('passes pre-flight with warnings if its history times out', async () => {
    const { createProvider } = createSandboxPrometheus(SERVICE_SERIES, (query) =>
      query.endsWith(':60000ms]') ? createUnreachable('no response within 10s') : null,
    );
    const metrics = [
      { ...COUNTED_ERROR_METRIC, requests: ERRORS_QUERY.requests, failures: ERRORS_QUERY.failures },
      { ...LATENCY_HISTOGRAM_METRIC, name: 'slow', histogram: 'd_bucket', bound: null },
    ];
    const provider = createProvider(FEW_SERIES);
    const { findings, calibrations } = await validateMetrics(
      { spec: buildTestSpec({ metrics }), provider, presets: [], workload: mockWorkload, now: NOW, signal },
      buildThreeStepPlan().target,
      new ObjectCache({ objects: new Map(), lists: new Map() }),
    );

    expect(findings).toMatchObject(metrics.map(() => ({ rule: 'metrics-no-history', severity: 'warning' })));
    expect(calibrations['slow']).toMatchObject({ latencyBounds: [0.1], history: null, learnsDispersion: true });
  });
});
