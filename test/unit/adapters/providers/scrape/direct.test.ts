import { describe, expect, test } from 'vitest';
import { doesScrapeMatchPrometheus } from '../../../../../src/adapters/providers/scrape/direct/agreement.ts';
import { findMetricsEndpointCandidates } from '../../../../../src/adapters/providers/scrape/direct/candidates.ts';
import { createSampleMerger } from '../../../../../src/adapters/providers/scrape/direct/merge.ts';
import { chooseDirectScrapeMetrics } from '../../../../../src/adapters/providers/scrape/direct/probe.ts';
import type { CounterSample } from '../../../../../src/adapters/providers/scrape/direct/series-pairing.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import type { Series } from '../../../../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../../../../src/base/ports/metrics-provider.ts';
import { countScrapesPerPod } from '../../../../../src/core/analysis/counting/direct-scrape.ts';
import {
  buildPodCounterQuery,
  buildPodLatencyQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  formatRequestsTotal,
  SCRAPE_START_TIME,
  scrapeSignal,
} from '../pods.ts';

/** Builds a series of pod `s-1`. The keys of `values` are times in seconds. */
const buildSeries = (labels: object, values: Readonly<Record<number, number>> = { 0: 100 }): Series => ({
  id: JSON.stringify(Object.entries({ pod: 's-1', code: '200', ...labels })),
  pod: 's-1',
  points: Object.entries(values).map(([second, value]) => [Number(second) * 1_000, value]),
});
const buildCounterSample = (...requests: readonly Series[]): CounterSample => ({
  metric: 'errors',
  version: 'stable',
  kind: 'counters',
  requests,
  failures: [],
});
const JOB_LABEL = { job: 'pods' };

describe('findMetricsEndpointCandidates', () => {
  const metadata = { name: 'shop', namespace: 'shop', labels: { team: 'a' } };
  const buildMonitor = (kind: string, matchLabels: object, spec: object): KubeObject => ({
    apiVersion: 'monitoring.coreos.com/v1',
    kind,
    metadata,
    spec: { selector: { matchLabels }, ...spec },
  });
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector: { app: 'stable' }, ports: [{ name: 'web', port: 80, targetPort: 'http' }] },
  };
  const findFirstEndpoint = async (objects: readonly KubeObject[], annotations = {}): Promise<string | undefined> =>
    (
      await findMetricsEndpointCandidates(
        buildScrapedPod('s-1', { annotations }),
        createPodScrapeFixture(objects).cluster,
        scrapeSignal,
      )
    ).map(({ declaredBy, endpoint: { scheme, port, path } }) => `${scheme}:${port}${path} ${declaredBy}`)[0];

  test.each([
    [
      'https:8080/m PodMonitor shop',
      [
        buildMonitor(
          'PodMonitor',
          { app: 'stable' },
          { podMetricsEndpoints: [{ port: 'http', path: '/m', scheme: 'HTTPS' }] },
        ),
      ],
    ],
    [
      'http:8080/metrics ServiceMonitor shop',
      [service, buildMonitor('ServiceMonitor', { team: 'a' }, { endpoints: [{ port: 'web' }] })],
    ],
    [
      'http:9102/metrics the port name',
      [service, buildMonitor('ServiceMonitor', { team: 'b' }, { endpoints: [{ port: 'web' }] })],
    ],
    [
      'http:9102/metrics the port name',
      [buildMonitor('PodMonitor', {}, { podMetricsEndpoints: [{ port: 'http', path: '/../x' }] })],
    ],
  ])("finds the pod's metrics endpoint and its source: %s", async (expected, objects) =>
    expect(await findFirstEndpoint(objects)).toBe(expected),
  );

  test('finds no metrics endpoint on a pod with `prometheus.io/scrape: "false"`', async () => {
    expect(await findFirstEndpoint([], { 'prometheus.io/scrape': 'false' })).toBeUndefined();
  });
});

describe('comparing a direct scrape with Prometheus', () => {
  test('matches Prometheus if pods expose their own `pod` label and Prometheus honours it', () => {
    expect(
      doesScrapeMatchPrometheus(
        buildPodCounterQuery(),
        buildCounterSample(buildSeries(JOB_LABEL)),
        buildCounterSample(buildSeries({ exported_pod: 's-1' })),
      ),
    ).toBe(true);
  });

  test('matches Prometheus if it only adds and renames labels', () => {
    expect(
      doesScrapeMatchPrometheus(
        buildPodCounterQuery(),
        buildCounterSample(buildSeries({ ...JOB_LABEL, endpoint: 'web', exported_endpoint: '/a' })),
        buildCounterSample(buildSeries({ endpoint: '/a' })),
      ),
    ).toBe(true);
  });

  test.each([
    ['rewrites a label', [buildSeries({ path: '/:id' })], [buildSeries({ path: '/7' })]],
    ['drops series', [buildSeries({ path: '/' })], [buildSeries({ path: '/' }), buildSeries({ path: '/healthz' })]],
    ['scrapes twice', [buildSeries(JOB_LABEL), buildSeries({ job: 'again' })], [buildSeries({})]],
    ['has counted more', [buildSeries(JOB_LABEL, { 0: 101 })], [buildSeries({})]],
  ])('does not match Prometheus if it %s', (_, stored, scraped) =>
    expect(
      doesScrapeMatchPrometheus(buildPodCounterQuery(), buildCounterSample(...stored), buildCounterSample(...scraped)),
    ).toBe(false),
  );

  test('does not match Prometheus if only Prometheus has the label that marks failures', () => {
    expect(
      doesScrapeMatchPrometheus(
        buildPodCounterQuery({ failures: 'x{class="5xx"}' }),
        buildCounterSample(buildSeries({ class: '2xx' })),
        buildCounterSample(buildSeries({})),
      ),
    ).toBe(false);
  });

  test.each([
    [0, ['errors']],
    [1, []],
  ])('if each scrape counts as %i requests, scrapes these metrics directly: %j', async (cost, metrics) => {
    const status = { podIP: '10.1.2.3', conditions: [{ type: 'Ready', status: 'True' }] };
    const fixture = createPodScrapeFixture([{ ...buildScrapedPod('s-1'), status }]);
    fixture.pages.get = () => formatRequestsTotal(100 + cost * fixture.asked.length);
    const sample = async () => [buildCounterSample(buildSeries(JOB_LABEL))];
    const prometheus: MetricsProvider = {
      sample,
      readHistory: sample,
      check: async () => ({ findings: [], scrapeIntervalMs: null, minPollIntervalMs: 0 }),
    };

    expect(
      (await chooseDirectScrapeMetrics(prometheus, [buildPodCounterQuery()], fixture, scrapeSignal)).metrics,
    ).toEqual(metrics);
    expect(fixture.asked.filter((request) => request.startsWith('direct'))).toEqual([]);
  });

  const createReadyPodFixture = (page: string) => {
    const status = { podIP: '10.1.2.3', conditions: [{ type: 'Ready', status: 'True' }] };
    const fixture = createPodScrapeFixture([{ ...buildScrapedPod('s-1'), status }]);
    fixture.pages.set('s-1', page);
    return fixture;
  };
  const createPrometheusWithSample = (sample: CounterSample): MetricsProvider => ({
    sample: async () => [sample],
    readHistory: async () => [sample],
    check: async () => ({ findings: [], scrapeIntervalMs: null, minPollIntervalMs: 0 }),
  });

  test("tries only the separate metrics port if the annotated one counts Prometheus's scrapes", async () => {
    const status = { podIP: '10.1.2.3', conditions: [{ type: 'Ready', status: 'True' }] };
    const annotations = { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '8080' };
    const fixture = createPodScrapeFixture([{ ...buildScrapedPod('s-1', { annotations }), status }]);
    fixture.pages.set('s-1', 'http_requests_total{code="200",path="metrics"} 100\n');
    const prometheus = createPrometheusWithSample(buildCounterSample(buildSeries({ ...JOB_LABEL, path: 'metrics' })));

    const { metrics } = await chooseDirectScrapeMetrics(prometheus, [buildPodCounterQuery()], fixture, scrapeSignal);

    expect(metrics).toEqual(['errors']);
    expect(fixture.asked.filter((request) => request.includes(':8080'))).toEqual([]);
  });

  test('scrapes no pod if Prometheus sums the series', async () => {
    const fixture = createReadyPodFixture(formatRequestsTotal(100));
    const prometheus = createPrometheusWithSample({
      ...buildCounterSample(buildSeries(JOB_LABEL)),
      isAggregated: true,
    });
    const choice = await chooseDirectScrapeMetrics(prometheus, [buildPodCounterQuery()], fixture, scrapeSignal);

    expect(choice).toMatchObject({ metrics: [], scraper: null });
    expect(fixture.asked.filter((request) => request.startsWith('proxy'))).toEqual([]);
  });

  test.each([
    ['summary', 'timer_seconds_count'],
    ['native', 'timer_seconds'],
  ] as const)("extends Prometheus's %s with the pod's `_sum` and `_count`", async (form, name) => {
    const fixture = createReadyPodFixture('timer_seconds_count{code="200"} 104\ntimer_seconds_sum{code="200"} 26.5\n');
    const query = buildPodLatencyQuery({ form, histogram: `${name}{pod=~"s-.*"}` });
    const stored: CounterSample = {
      metric: query.metric,
      version: 'stable',
      kind: 'buckets',
      buckets: [{ ...buildSeries(JOB_LABEL), bound: Infinity }],
      sums: [buildSeries(JOB_LABEL, { 0: 25 })],
    };
    const { scraper } = await chooseDirectScrapeMetrics(
      createPrometheusWithSample(stored),
      [query],
      fixture,
      scrapeSignal,
    );
    const [scraped] = (await scraper?.sample([query], 0, 0, scrapeSignal)) ?? [];

    expect(createSampleMerger()(stored, scraped, 0)).toMatchObject({
      buckets: [
        {
          id: stored.buckets[0]?.id,
          bound: Infinity,
          points: [
            [0, 100],
            [SCRAPE_START_TIME, 104],
          ],
        },
      ],
      sums: [
        {
          id: stored.buckets[0]?.id,
          points: [
            [0, 25],
            [SCRAPE_START_TIME, 26.5],
          ],
        },
      ],
    });
  });
});

describe('a counter merged from Prometheus and direct scrapes', () => {
  test('takes the points before the first direct scrape from Prometheus', () => {
    expect(
      createSampleMerger()(
        buildCounterSample(buildSeries(JOB_LABEL, { 0: 1, 15: 5 })),
        buildCounterSample(buildSeries({}, { 20: 7 })),
        0,
      ),
    ).toEqual(buildCounterSample(buildSeries(JOB_LABEL, { 0: 1, 15: 5, 20: 7 })));
  });

  test.each([
    ['continues from Prometheus when its pod does not respond', { 15: 5, 30: 9 }, { 15: 5, 20: 7, 30: 9 }],
    ['does not decrease if Prometheus’s clock is ahead', { 22: 6, 37: 9 }, { 20: 7, 37: 9 }],
    ['resets when its pod restarts', { 45: 2 }, { 20: 7, 45: 2 }],
  ])('a merged counter %s, and keeps its first series id', (_, stored, merged) => {
    const merge = createSampleMerger();
    merge(
      { metric: 'errors', version: 'stable', kind: 'no-data', why: 'empty' },
      buildCounterSample(buildSeries({}, { 20: 7 })),
      0,
    );

    expect(merge(buildCounterSample(buildSeries(JOB_LABEL, stored)), undefined, 0)).toEqual(
      buildCounterSample(buildSeries({}, merged)),
    );
  });

  test('counts idle direct scrapes as one scrape only after a full Prometheus scrape interval', () => {
    const buildIdleSeconds = (length: number) =>
      Array.from({ length }, (_, at) => ({
        from: at * 1_000,
        to: at * 1_000 + 1_000,
        pod: 'c',
        requests: 0,
        failures: [0],
        counts: {},
      }));

    expect([14, 15].flatMap((length) => countScrapesPerPod(buildIdleSeconds(length), 15_000).map(Math.floor))).toEqual([
      0, 1,
    ]);
  });
});
