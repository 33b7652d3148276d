import { describe, expect, test } from 'vitest';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import {
  buildAppPodListRef,
  buildPodCounterQuery,
  buildPodLatencyQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  formatRequestsTotal,
  type MetricsEndpointResponse,
  POD_MEASURED_QUERY,
  SCRAPE_START_TIME,
  scrapeSignal,
} from '../pods.ts';

const SPEC = { kind: 'port', port: 'metrics', path: '/metrics' } as const;

const createScraperWithResponses = (responses: Readonly<Record<string, MetricsEndpointResponse>>) => {
  const world = createPodScrapeFixture(Object.keys(responses).map((name) => buildScrapedPod(name)));
  for (const [name, response] of Object.entries(responses)) world.pages.set(name, response);
  return { world, source: createAppPodScraper({ ...world, spec: SPEC }) };
};

const formatSeriesId = (labels: Readonly<Record<string, string>>): string =>
  JSON.stringify(Object.entries(labels).sort());
const TARGET_LABELS = { container: 'app', namespace: 'shop', pod: 's-1' };

describe('scraped counters', () => {
  test('returns the selected counters of each pod, timestamped when they were scraped', async () => {
    const { source } = createScraperWithResponses({ 's-1': formatRequestsTotal(95, 5), 's-2': formatRequestsTotal(7) });

    const [sample] = await source.sample(
      [buildPodCounterQuery()],
      SCRAPE_START_TIME - 5_000,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(sample).toEqual({
      metric: 'errors',
      version: 'stable',
      kind: 'counters',
      requests: [
        { id: formatSeriesId({ ...TARGET_LABELS, code: '200' }), pod: 's-1', points: [[SCRAPE_START_TIME, 95]] },
        { id: formatSeriesId({ ...TARGET_LABELS, code: '500' }), pod: 's-1', points: [[SCRAPE_START_TIME, 5]] },
        {
          id: formatSeriesId({ ...TARGET_LABELS, pod: 's-2', code: '200' }),
          pod: 's-2',
          points: [[SCRAPE_START_TIME, 7]],
        },
      ],
      failures: [
        { id: formatSeriesId({ ...TARGET_LABELS, code: '500' }), pod: 's-1', points: [[SCRAPE_START_TIME, 5]] },
      ],
    });
  });

  test('reads a timer without buckets as one `+Inf` bucket and a sum', async () => {
    const { source } = createScraperWithResponses({
      's-1': '# TYPE timer_seconds summary\ntimer_seconds_count{code="200"} 8\ntimer_seconds_sum{code="200"} 2.5\n',
    });
    const query = buildPodLatencyQuery({ form: 'summary', histogram: 'timer_seconds_count{pod=~"s-.*"}' });
    const id = formatSeriesId({ ...TARGET_LABELS, code: '200' });

    expect((await source.check([query], scrapeSignal)).findings).toEqual([]);
    expect(await source.sample([query], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)).toMatchObject([
      {
        buckets: [{ id, bound: Infinity, points: [[SCRAPE_START_TIME, 8]] }],
        sums: [{ id, points: [[SCRAPE_START_TIME, 2.5]] }],
      },
    ]);
  });

  test('does not accept a `_count` series without `_sum` as a timer', async () => {
    const { source } = createScraperWithResponses({ 's-1': 'timer_seconds_count{code="200"} 8\n' });
    const query = buildPodLatencyQuery({ form: 'summary', histogram: 'timer_seconds_count{pod=~"s-.*"}' });

    expect((await source.check([query], scrapeSignal)).findings).toMatchObject([{ rule: 'query-no-data' }]);
  });

  test("scrapes each version's counters from its own pods", async () => {
    const world = createPodScrapeFixture([buildScrapedPod('s-1'), buildScrapedPod('c-1', { app: 'canary' })]);
    world.pages.set('s-1', formatRequestsTotal(1)).set('c-1', formatRequestsTotal(2));
    const source = createAppPodScraper({ ...world, spec: SPEC });
    const requests = 'http_requests_total';

    const samples = await source.sample(
      [
        buildPodCounterQuery({ requests }),
        buildPodCounterQuery({ requests, version: 'canary', podList: buildAppPodListRef('canary') }),
      ],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(samples).toMatchObject([
      { version: 'stable', requests: [{ pod: 's-1', points: [[SCRAPE_START_TIME, 1]] }] },
      { version: 'canary', requests: [{ pod: 'c-1', points: [[SCRAPE_START_TIME, 2]] }] },
    ]);
  });

  test('starts a new series at zero if its pod was scraped before', async () => {
    const { world, source } = createScraperWithResponses({ 's-1': formatRequestsTotal(95) });
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    world.at(SCRAPE_START_TIME + 1_000);
    world.pages.set('s-1', formatRequestsTotal(99, 6));

    const [sample] = await source.sample(
      [buildPodCounterQuery()],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME + 1_000,
      scrapeSignal,
    );

    const id = formatSeriesId({ ...TARGET_LABELS, code: '500' });
    const pointsFromZero = [
      [SCRAPE_START_TIME, 0],
      [SCRAPE_START_TIME + 1_000, 6],
    ];
    expect(sample).toMatchObject({
      requests: [{ points: [[SCRAPE_START_TIME + 1_000, 99]] }, { id, points: pointsFromZero }],
      failures: [{ id, points: pointsFromZero }],
    });
  });

  test('does not restart a series at zero if it disappears and comes back', async () => {
    const { world, source } = createScraperWithResponses({ 's-1': formatRequestsTotal(95, 5) });
    const points: unknown[] = [];
    for (const [second, response] of [
      formatRequestsTotal(95, 5),
      formatRequestsTotal(96),
      formatRequestsTotal(97, 6),
    ].entries()) {
      world.at(SCRAPE_START_TIME + second * 1_000);
      world.pages.set('s-1', response);
      const [sample] = await source.sample(
        [buildPodCounterQuery()],
        SCRAPE_START_TIME,
        SCRAPE_START_TIME,
        scrapeSignal,
      );
      points.push(sample?.kind === 'counters' ? sample.failures.map((series) => series.points) : null);
    }

    expect(points).toEqual([[[[SCRAPE_START_TIME, 5]]], [], [[[SCRAPE_START_TIME + 2_000, 6]]]]);
  });

  test('does not continue the series of an earlier pod with the same name', async () => {
    const { world, source } = createScraperWithResponses({ 's-1': formatRequestsTotal(95) });
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    const recreatedPod = buildScrapedPod('s-1', { uid: 'another' });
    const ref = { apiVersion: 'v1', kind: 'Pod', plural: 'pods', namespace: 'shop', name: 's-1' };
    world.cluster.remove(ref);
    world.cluster.put(ref, recreatedPod);
    world.pages.set('s-1', formatRequestsTotal(3, 2));
    world.at(SCRAPE_START_TIME + 6_000);

    const [sample] = await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(sample).toMatchObject({ failures: [{ points: [[SCRAPE_START_TIME + 6_000, 2]] }] });
  });

  test('keeps timestamps increasing even if the clock goes back', async () => {
    const { world, source } = createScraperWithResponses({ 's-1': formatRequestsTotal(1) });
    await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    world.at(SCRAPE_START_TIME - 60_000);
    world.pages.set('s-1', formatRequestsTotal(2));

    expect(
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal),
    ).toMatchObject([{ requests: [{ points: [[SCRAPE_START_TIME + 1, 2]] }] }]);
  });

  test('renames conflicting labels to `exported_*`, as Prometheus does', async () => {
    const podLabels = '{pod="theirs",exported_pod="older",namespace="theirs",job="",code="200"}';
    const { source } = createScraperWithResponses({ 's-1': `http_requests_total${podLabels} 1\n` });

    const [sample] = await source.sample(
      [buildPodCounterQuery({ requests: 'http_requests_total{exported_namespace="theirs"}' })],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    const labels = {
      ...TARGET_LABELS,
      exported_exported_pod: 'theirs',
      exported_pod: 'older',
      exported_namespace: 'theirs',
    };
    expect(sample).toMatchObject({ requests: [{ id: formatSeriesId({ ...labels, code: '200' }), pod: 's-1' }] });
  });

  test('drops NaN, negative and infinite values, and duplicate series', async () => {
    const response = 'r{a="1"} NaN\nr{a="2"} -1\nr{a="3"} +Inf\nr{a="4"} 4\nr{a="4"} 5\n';
    const { source } = createScraperWithResponses({ 's-1': response });

    const [sample] = await source.sample(
      [buildPodCounterQuery({ requests: 'r', failures: 'r{a="1"}' })],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(sample).toMatchObject({ requests: [{ points: [[SCRAPE_START_TIME, 4]] }], failures: [] });
    expect(sample?.kind === 'counters' && sample.requests).toHaveLength(1);
  });

  test('keeps scraped series apart if a selector matches several metrics', async () => {
    const { source } = createScraperWithResponses({ 's-1': 'r1 1\nr2 2\n' });

    const [sample] = await source.sample(
      [buildPodCounterQuery({ requests: '{__name__=~"r."}', failures: 'r1' })],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(sample?.kind === 'counters' && new Set(sample.requests.map(({ id }) => id)).size).toBe(2);
  });

  test('keeps replica labels on scraped series, because the pod itself set them', async () => {
    const { source } = createScraperWithResponses({ 's-1': 'r{replica="a"} 1\nr{replica="b"} 2\n' });

    const [sample] = await source.sample(
      [buildPodCounterQuery({ requests: 'r', failures: 'r{replica="c"}' })],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(sample?.kind === 'counters' && sample.requests.map(({ points }) => points)).toEqual([
      [[SCRAPE_START_TIME, 1]],
      [[SCRAPE_START_TIME, 2]],
    ]);
  });
});

describe('scraped histograms', () => {
  test('gives all buckets of a scraped histogram one series id', async () => {
    const formatBucket = (le: string, count: number): string =>
      `http_request_duration_seconds_bucket{code="200",le="${le}"} ${count}\n`;
    const { source } = createScraperWithResponses({
      's-1': `${formatBucket('0.5', 90)}${formatBucket('1.0', 95)}${formatBucket('+Inf', 100)}${formatBucket('nan', 1)}`,
    });

    const [sample] = await source.sample([buildPodLatencyQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    const id = formatSeriesId({ ...TARGET_LABELS, code: '200' });
    expect(sample).toEqual({
      metric: 'slow',
      version: 'stable',
      kind: 'buckets',
      buckets: [
        { id, pod: 's-1', bound: 0.5, points: [[SCRAPE_START_TIME, 90]] },
        { id, pod: 's-1', bound: 1, points: [[SCRAPE_START_TIME, 95]] },
        { id, pod: 's-1', bound: Number.POSITIVE_INFINITY, points: [[SCRAPE_START_TIME, 100]] },
      ],
    });
  });
});

describe('missing scrape data', () => {
  test("returns the other pods' counters if one pod fails to respond", async () => {
    const { source } = createScraperWithResponses({
      's-1': { status: 503, body: 'not yet' },
      's-2': formatRequestsTotal(7),
    });

    expect(
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal),
    ).toMatchObject([{ kind: 'counters', requests: [{ pod: 's-2' }] }]);
  });

  test.each<[string, MetricsEndpointResponse, string]>([
    ['refuse the connection', { kind: 'unreachable', message: 'connection refused' }, 's-1: connection refused'],
    ['respond with an error', { status: 500, body: '' }, 's-1: HTTP 500'],
    ['redirect', { status: 302, body: '' }, 's-1: HTTP 302: redirects are not followed'],
    [
      'return HTML',
      '<html>',
      's-1: the response is not valid metrics: line 1 is not a valid sample in the Prometheus text format',
    ],
    ['are forbidden by RBAC', { kind: 'forbidden', message: 'pods/proxy: no' }, 's-1: pods/proxy: no'],
  ])('returns an error, not zero, if all pods %s', async (_name, response, expectedText) => {
    const { source } = createScraperWithResponses({ 's-1': response, 's-2': response });

    expect(await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)).toEqual([
      {
        metric: 'errors',
        version: 'stable',
        kind: 'error',
        code: 'metrics-unreachable',
        message: `no metrics from any of the 2 pods scraped: ${expectedText}`,
        retryAfterMs: null,
      },
    ]);
  });

  test("passes on the API server's retry delay if scrapes are throttled", async () => {
    const { source } = createScraperWithResponses({
      's-1': { kind: 'throttled', message: 'slow down', retryAfterMs: 4_000 },
    });

    expect(
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal),
    ).toMatchObject([{ kind: 'error', retryAfterMs: 4_000 }]);
  });

  test('returns no data for missing pods, a missing series or history', async () => {
    const noData = { metric: 'errors', version: 'stable', kind: 'no-data', why: 'empty' };
    const { source } = createScraperWithResponses({ 's-1': formatRequestsTotal(1) });

    expect(
      await source.sample(
        [buildPodCounterQuery({ podList: buildAppPodListRef('nobody') })],
        SCRAPE_START_TIME,
        SCRAPE_START_TIME,
        scrapeSignal,
      ),
    ).toEqual([noData]);
    expect(
      await source.sample(
        [buildPodCounterQuery({ requests: 'other' })],
        SCRAPE_START_TIME,
        SCRAPE_START_TIME,
        scrapeSignal,
      ),
    ).toEqual([{ ...noData, isEmptyOnPods: true }]);
    expect(
      await source.readHistory(
        [buildPodCounterQuery(), POD_MEASURED_QUERY],
        SCRAPE_START_TIME - 900_000,
        SCRAPE_START_TIME,
        scrapeSignal,
      ),
    ).toEqual([noData]);
  });

  test('returns an error if the pods cannot be listed', async () => {
    const { world, source } = createScraperWithResponses({ 's-1': formatRequestsTotal(1) });
    world.cluster.interfere(() => ({ kind: 'forbidden', message: 'pods: no' }));

    expect(
      await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal),
    ).toMatchObject([
      { kind: 'error', code: 'metrics-unreachable', message: 'the pods could not be listed: pods: no' },
    ]);
  });

  test('returns an error that asks for `prometheus` for a PromQL expression', async () => {
    const { source } = createScraperWithResponses({ 's-1': formatRequestsTotal(1) });

    expect(await source.sample([POD_MEASURED_QUERY], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal)).toMatchObject(
      [{ kind: 'error', code: 'metric-invalid', message: expect.stringContaining('needs `prometheus`') }],
    );
  });

  test('returns the parse error of an invalid selector', async () => {
    const { source } = createScraperWithResponses({ 's-1': formatRequestsTotal(1) });

    expect(
      await source.sample(
        [buildPodCounterQuery({ failures: 'r{a=~"("}' })],
        SCRAPE_START_TIME,
        SCRAPE_START_TIME,
        scrapeSignal,
      ),
    ).toMatchObject([{ kind: 'error', code: 'metric-invalid', message: expect.stringContaining('missing closing )') }]);
  });
});
