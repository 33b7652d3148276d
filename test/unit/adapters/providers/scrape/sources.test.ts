import { describe, expect, test } from 'vitest';
import { combineMetricsProviders } from '../../../../../src/adapters/providers/combined.ts';
import {
  createMetricsProvider,
  listMetricsProviderNotices,
  listProviderPermissions,
  METRICS_PROVIDERS,
} from '../../../../../src/adapters/providers/index.ts';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import { createFinding } from '../../../../../src/base/findings/finding.ts';
import type { ProvidersSpec } from '../../../../../src/base/model/providers-spec.ts';
import type { BoundQuery, Sample } from '../../../../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../../../../src/base/ports/metrics-provider.ts';
import { stringWithFragments } from '../findings.ts';
import {
  buildAppPodListRef,
  buildPodCounterQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  formatRequestsTotal,
  POD_MEASURED_QUERY,
  type PodScrapeFixture,
  SCRAPE_START_TIME,
  scrapeSignal,
} from '../pods.ts';

const APP_SCRAPE_SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;
const ROUTER_SCRAPE_SPEC = { namespace: 'ingress', service: 'web', port: '9100', path: '/metrics' } as const;
const PROMETHEUS_SPEC = {
  address: { kind: 'service', namespace: 'monitoring', name: 'prometheus', port: '9090' },
  headers: [],
  ca: null,
} as const;

interface ProviderCall {
  readonly verb: 'check' | 'sample' | 'history';
  readonly metrics: readonly string[];
}

/** Creates a fake Prometheus that has the named counters, and returns 1 for every expression. */
const createFakePrometheus = (metricNames: readonly string[]): MetricsProvider & { readonly asked: ProviderCall[] } => {
  const calls: ProviderCall[] = [];
  const recordCall = (verb: ProviderCall['verb'], queries: readonly BoundQuery[]): void =>
    void calls.push({ verb, metrics: queries.map(({ metric, version }) => `${metric}/${version}`) });
  const buildSample = ({ metric, version, kind }: BoundQuery, at: number): Sample => {
    if (kind === 'measured') return { metric, version, kind: 'value', value: 1, at };
    if (!metricNames.includes(metric)) return { metric, version, kind: 'no-data', why: 'empty' };
    return {
      metric,
      version,
      kind: 'counters',
      requests: [{ id: 'store', pod: null, points: [[at, 1]] }],
      failures: [],
    };
  };
  return {
    asked: calls,
    check: async (queries) => {
      recordCall('check', queries);
      const missing = queries.filter(({ metric, kind }) => kind !== 'measured' && !metricNames.includes(metric));
      const findings = missing.map(({ metric }) =>
        createFinding('query-no-data', { where: `metric "${metric}"`, message: 'The store has none.' }),
      );
      return { findings, scrapeIntervalMs: 15_000, minPollIntervalMs: 5_000 };
    },
    sample: async (queries, _from, to) => {
      recordCall('sample', queries);
      return queries.map((query) => buildSample(query, to));
    },
    readHistory: async (queries, _from, to) => {
      recordCall('history', queries);
      return queries.map((query) => buildSample(query, to));
    },
  };
};

const createTwoPodFixture = (): PodScrapeFixture => {
  const world = createPodScrapeFixture([buildScrapedPod('s-1'), buildScrapedPod('c-1', { app: 'canary' })]);
  world.pages.set('s-1', formatRequestsTotal(10)).set('c-1', formatRequestsTotal(2));
  return world;
};

const podQuery = buildPodCounterQuery({ metric: 'app', requests: 'http_requests_total' });
const podCanaryQuery = buildPodCounterQuery({ ...podQuery, version: 'canary', podList: buildAppPodListRef('canary') });
const prometheusQuery = buildPodCounterQuery({ metric: 'mesh', requests: 'istio_requests_total' });
const prometheusCanaryQuery = buildPodCounterQuery({
  ...prometheusQuery,
  version: 'canary',
  podList: buildAppPodListRef('canary'),
});
const listSampleOrigins = (samples: readonly Sample[]) =>
  samples.map((sample) =>
    sample.kind === 'counters' ? sample.requests.map(({ id }) => (id === 'store' ? id : 'pod')) : sample.kind,
  );

describe('combineMetricsProviders', () => {
  const createCombinedProvider = (metricNames: readonly string[] = ['mesh', 'app']) => {
    const world = createTwoPodFixture();
    const store = createFakePrometheus(metricNames);
    const source = combineMetricsProviders(
      [createAppPodScraper({ ...world, spec: APP_SCRAPE_SPEC })],
      store,
      world.clock,
    );
    return { world, store, source };
  };

  test('reads counters from the pods that expose them, and everything else from Prometheus', async () => {
    const { source, store } = createCombinedProvider();
    const check = await source.check([podQuery, prometheusQuery, POD_MEASURED_QUERY], scrapeSignal);

    const samples = await source.sample(
      [prometheusQuery, podQuery, POD_MEASURED_QUERY, podCanaryQuery, prometheusCanaryQuery],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(listSampleOrigins(samples)).toEqual([['store'], ['pod'], 'value', ['pod'], ['store']]);
    expect(samples.map(({ metric, version }) => `${metric}/${version}`)).toEqual([
      'mesh/stable',
      'app/stable',
      'p99/stable',
      'app/canary',
      'mesh/canary',
    ]);
    expect(store.asked).toEqual([
      { verb: 'check', metrics: ['mesh/stable', 'p99/stable'] },
      { verb: 'sample', metrics: ['mesh/stable', 'p99/stable', 'mesh/canary'] },
    ]);
    expect(check).toMatchObject({ scrapeIntervalMs: 15_000, counterIntervalMs: 1_000, minPollIntervalMs: 1_000 });
    expect(check.findings).toMatchObject([{ rule: 'scrape-fallback', severity: 'warning', where: 'metric "mesh"' }]);
  });

  test('reports one error for each provider if none has the metric', async () => {
    const { findings } = await createCombinedProvider([]).source.check([prometheusQuery], scrapeSignal);

    expect(findings.map(({ severity, message }) => [severity, message])).toEqual([
      ['error', 'The store has none.'],
      ['error', stringWithFragments('"istio_requests_total"')],
    ]);
  });

  test.each([
    ['without a metrics provider', null],
    ['with a metrics provider that lacks the series too', createFakePrometheus([])],
  ])('scrapes pods every second even if the failure series does not exist yet, %s', async (_, store) => {
    const world = createTwoPodFixture();
    const source = combineMetricsProviders(
      [createAppPodScraper({ ...world, spec: APP_SCRAPE_SPEC })],
      store,
      world.clock,
    );
    const query = buildPodCounterQuery({ ...podQuery, failures: 'http_requests_total{error="timeout"}' });

    const check = await source.check([query], scrapeSignal);

    expect(check.findings).toContainEqual(expect.objectContaining({ severity: 'error', allow: 'unseen-series' }));
    expect(check).toMatchObject({ counterIntervalMs: 1_000, minPollIntervalMs: 1_000 });
    expect(listSampleOrigins(await source.sample([query], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal))).toEqual(
      [['pod']],
    );
  });

  test('keeps the provider that the check chose, even if the pods stop responding', async () => {
    const { source, world, store } = createCombinedProvider();
    await source.check([podQuery], scrapeSignal);
    world.pages.clear();
    world.at(SCRAPE_START_TIME + 1_000);

    expect(await source.sample([podQuery], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)).toMatchObject([
      { kind: 'error' },
    ]);
    expect(store.asked).toEqual([]);
  });

  test("without a check, chooses at the first poll the provider that has stable's data", async () => {
    const { source, store } = createCombinedProvider();

    const samples = await source.sample(
      [podCanaryQuery, podQuery, prometheusQuery, prometheusCanaryQuery],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(listSampleOrigins(samples)).toEqual([['pod'], ['pod'], ['store'], ['store']]);
    expect(store.asked).toEqual([{ verb: 'sample', metrics: ['mesh/stable', 'mesh/canary'] }]);
  });

  test("does not choose a provider that has only the canary's data", async () => {
    const { source, world } = createCombinedProvider();
    world.pages.set('c-1', 'istio_requests_total 1\n');

    expect(
      listSampleOrigins(
        await source.sample(
          [prometheusCanaryQuery, prometheusQuery],
          SCRAPE_START_TIME,
          SCRAPE_START_TIME,
          scrapeSignal,
        ),
      ),
    ).toEqual([['store'], ['store']]);
  });

  test('chooses a provider at a later poll if none has data at first', async () => {
    const { source, world } = createCombinedProvider(['mesh']);
    world.pages.clear();
    const first = await source.sample([podQuery], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    world.pages.set('s-1', formatRequestsTotal(1));
    world.at(SCRAPE_START_TIME + 1_000);

    const second = await source.sample([podQuery], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(first).toMatchObject([{ kind: 'error', message: expect.stringContaining('connection refused') }]);
    expect(second).toMatchObject([{ kind: 'counters' }]);
  });

  test('chooses the provider again at each check, as presets try several selectors under one name', async () => {
    const { source } = createCombinedProvider();
    await source.check([buildPodCounterQuery({ metric: 'app', requests: 'istio_requests_total' })], scrapeSignal);
    await source.check([podQuery], scrapeSignal);

    expect(
      listSampleOrigins(await source.sample([podQuery], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)),
    ).toEqual([['pod']]);
  });

  test('polls Prometheus for counters at most every five seconds, and for expressions every time', async () => {
    const { source, world, store } = createCombinedProvider();
    await source.check([podQuery, prometheusQuery], scrapeSignal);
    const times: unknown[] = [];
    for (let second = 0; second <= 5; second += 1) {
      world.at(SCRAPE_START_TIME + second * 1_000);
      const samples = await source.sample(
        [podQuery, prometheusQuery, POD_MEASURED_QUERY],
        SCRAPE_START_TIME,
        SCRAPE_START_TIME + second * 1_000,
        scrapeSignal,
      );
      times.push(samples[1]?.kind === 'counters' ? samples[1].requests[0]?.points[0]?.[0] : null);
    }

    expect(times).toEqual([
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      SCRAPE_START_TIME + 5_000,
    ]);
    const counts = store.asked.filter(({ verb }) => verb === 'sample').map(({ metrics }) => metrics.join());
    expect(counts).toEqual([
      'mesh/stable,p99/stable',
      ...Array.from({ length: 4 }, () => 'p99/stable'),
      'mesh/stable,p99/stable',
    ]);
  });

  test('reads the history of all metrics from Prometheus', async () => {
    const { source, store } = createCombinedProvider();

    expect(
      listSampleOrigins(
        await source.readHistory(
          [podQuery, prometheusQuery],
          SCRAPE_START_TIME - 900_000,
          SCRAPE_START_TIME,
          scrapeSignal,
        ),
      ),
    ).toEqual([['store'], ['store']]);
    expect(store.asked).toEqual([{ verb: 'history', metrics: ['app/stable', 'mesh/stable'] }]);
  });

  test('has no history and rejects PromQL expressions without Prometheus', async () => {
    const world = createTwoPodFixture();
    const source = combineMetricsProviders(
      [createAppPodScraper({ ...world, spec: APP_SCRAPE_SPEC })],
      null,
      world.clock,
    );

    expect(
      await source.readHistory(
        [podQuery, POD_MEASURED_QUERY],
        SCRAPE_START_TIME - 900_000,
        SCRAPE_START_TIME,
        scrapeSignal,
      ),
    ).toMatchObject([{ kind: 'no-data' }]);
    expect(await source.sample([POD_MEASURED_QUERY], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)).toMatchObject(
      [{ code: 'metric-invalid' }],
    );
    expect((await source.check([podQuery, POD_MEASURED_QUERY], scrapeSignal)).findings).toMatchObject([
      { rule: 'query-needs-prometheus', where: 'metric "p99"' },
    ]);
  });

  test("scrapes the router's pods for metrics that the app's pods do not expose", async () => {
    const world = createPodScrapeFixture([
      buildScrapedPod('s-1'),
      buildScrapedPod('web-1', { namespace: 'ingress', app: 'web' }),
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'web', namespace: 'ingress' },
        spec: { selector: { app: 'web' } },
      },
    ]);
    world.pages.set('s-1', formatRequestsTotal(1, 0)).set('web-1', 'istio_requests_total 5\nistio_failures_total 0\n');
    const routerQuery = buildPodCounterQuery({
      metric: 'mesh',
      requests: 'istio_requests_total',
      failures: 'istio_failures_total',
    });
    const source = createMetricsProvider(
      { prometheus: null, podScrape: APP_SCRAPE_SPEC, routerScrape: ROUTER_SCRAPE_SPEC },
      world,
    );
    const check = await source?.check([podQuery, routerQuery], scrapeSignal);

    const samples = await source?.sample([podQuery, routerQuery], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(check).toEqual({
      findings: [],
      planNotes: [],
      scrapeIntervalMs: 1_000,
      counterIntervalMs: 1_000,
      minPollIntervalMs: 1_000,
    });
    expect(samples).toMatchObject([{ requests: [{ pod: 's-1' }, { pod: 's-1' }] }, { requests: [{ pod: 'web-1' }] }]);
  });
});

describe('metrics providers configured by inputs', () => {
  const buildSourcesSpec = (overrides: Partial<ProvidersSpec>): ProvidersSpec => ({
    prometheus: null,
    podScrape: null,
    routerScrape: null,
    ...overrides,
  });

  test('creates no metrics provider and needs no permissions if none is configured', () => {
    expect(createMetricsProvider(buildSourcesSpec({}), createTwoPodFixture())).toBeNull();
    expect(listProviderPermissions(buildSourcesSpec({}))).toEqual([]);
    expect(listMetricsProviderNotices(buildSourcesSpec({ prometheus: PROMETHEUS_SPEC }), 'shop')).toEqual([]);
  });

  test("lists each configured provider's RBAC permissions in its namespace", () => {
    const permissions = listProviderPermissions(
      buildSourcesSpec({ prometheus: PROMETHEUS_SPEC, podScrape: APP_SCRAPE_SPEC, routerScrape: ROUTER_SCRAPE_SPEC }),
    );

    expect(
      permissions.map(({ resource, verbs, optional, namespace }) => ({ resource, verbs, optional, namespace })),
    ).toEqual([
      { resource: 'services/proxy', verbs: ['get'], optional: undefined, namespace: 'monitoring' },
      { resource: 'pods', verbs: ['list'], optional: undefined, namespace: undefined },
      { resource: 'pods/proxy', verbs: [], optional: ['get'], namespace: undefined },
      { resource: 'pods', verbs: ['list'], optional: undefined, namespace: 'ingress' },
      { resource: 'pods/proxy', verbs: [], optional: ['get'], namespace: 'ingress' },
      { resource: 'services', verbs: ['get'], optional: undefined, namespace: 'ingress' },
    ]);
    expect(permissions.find(({ resource }) => resource === 'pods/proxy')?.why).toContain('any GET on any port');
  });

  test('warns in the plan about the reach of the `pods/proxy` permission', () => {
    const notices = listMetricsProviderNotices(
      buildSourcesSpec({ podScrape: APP_SCRAPE_SPEC, routerScrape: ROUTER_SCRAPE_SPEC }),
      'shop',
    );

    expect(notices).toMatchObject([
      { rule: 'scrape-proxy-permission', severity: 'warning', where: 'scrape', message: stringWithFragments('shop') },
      {
        rule: 'scrape-proxy-permission',
        severity: 'warning',
        where: 'scrape-router',
        message: stringWithFragments('ingress'),
      },
    ]);
  });

  test('lists `prometheus`, `scrape` and `scrape-router` in METRICS_PROVIDERS', () => {
    expect(METRICS_PROVIDERS.map(({ name }) => name)).toEqual(['prometheus', 'scrape', 'scrape-router']);
  });
});
