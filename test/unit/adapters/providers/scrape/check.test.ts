import { describe, expect, test } from 'vitest';
import { createAppPodScraper, createRouterPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import { stringWithFragments } from '../findings.ts';
import {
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

const SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;

const createFixtureWithResponses = (responses: Readonly<Record<string, MetricsEndpointResponse>>) => {
  const fixture = createPodScrapeFixture(Object.keys(responses).map((name) => buildScrapedPod(name)));
  for (const [name, response] of Object.entries(responses)) fixture.pages.set(name, response);
  return fixture;
};

const runScrapeCheck = (
  responses: Readonly<Record<string, MetricsEndpointResponse>>,
  queries = [buildPodCounterQuery()],
) => createAppPodScraper({ ...createFixtureWithResponses(responses), spec: SPEC }).check(queries, scrapeSignal);

describe('pre-flight check of scraped pods', () => {
  test('reports no findings if the pods expose the metric, and allows one scrape per second', async () => {
    expect(await runScrapeCheck({ 's-1': formatRequestsTotal(1, 0) })).toEqual({
      findings: [],
      planNotes: [],
      scrapeIntervalMs: 1_000,
      minPollIntervalMs: 1_000,
    });
  });

  test('reports a longer scrape interval if more than ten pods are scraped in turn', async () => {
    const responses = Object.fromEntries(
      Array.from({ length: 21 }, (_, index) => [`s-${index}`, formatRequestsTotal(1)]),
    );

    expect(await runScrapeCheck(responses)).toMatchObject({ findings: [], scrapeIntervalMs: 3_000 });
  });

  const EXAMPLE = '{code="200", namespace="shop", pod="s-1", container="app"}';

  test.each<[string, string, string[], string[]]>([
    ['no such metric', 'http_request_total{pod=~"s-.*"}', ['"http_request_total"'], ['"http_requests_total"']],
    ['missing labels', 'http_requests_total{job="shop", status="200"}', ['job, status', EXAMPLE], ['job', 'instance']],
    ['unmatched label values', 'http_requests_total{code="204"}', ['{code="204"}', EXAMPLE], []],
    ['a regex for the metric name', '{__name__=~"x.*"}', ['{__name__=~"x.*"}'], []],
  ])('explains a selector that matches no scraped series: %s', async (_name, requests, messageFragments, advice) => {
    const { findings } = await runScrapeCheck({ 's-1': formatRequestsTotal(1) }, [buildPodCounterQuery({ requests })]);

    const expectedFields = {
      rule: 'query-no-data',
      severity: 'error',
      code: 'metric-not-found',
      where: 'metric "errors"',
    };
    expect(findings).toEqual([
      {
        ...expectedFields,
        message: stringWithFragments('`requests`', ...messageFragments),
        advice: stringWithFragments(...advice),
      },
    ]);
  });

  test('suggests checking the port and path if the pods expose no metrics', async () => {
    const { findings } = await runScrapeCheck({ 's-1': '' });

    expect(findings).toMatchObject([{ advice: stringWithFragments('port', 'path') }]);
  });

  test('reports a histogram that the pods do not expose', async () => {
    const source = createAppPodScraper({
      ...createFixtureWithResponses({ 's-1': formatRequestsTotal(1) }),
      spec: SPEC,
    });

    expect((await source.check([buildPodLatencyQuery()], scrapeSignal)).findings).toMatchObject([
      { rule: 'query-no-data', message: stringWithFragments('`histogram`'), where: 'metric "slow"' },
    ]);
  });

  test('rejects an invalid selector, and a PromQL expression that needs Prometheus', async () => {
    const source = createAppPodScraper({
      ...createFixtureWithResponses({ 's-1': formatRequestsTotal(1) }),
      spec: SPEC,
    });
    const { findings } = await source.check(
      [buildPodCounterQuery({ failures: 'rate(r[1m])' }), POD_MEASURED_QUERY],
      scrapeSignal,
    );

    expect(findings).toMatchObject([
      { rule: 'query-rejected', where: 'metric "errors"' },
      { rule: 'query-needs-prometheus', where: 'metric "p99"' },
    ]);
  });

  test('reports unreachable pods once for several queries', async () => {
    const responses = { 's-1': { kind: 'unreachable', message: 'connection refused' } } as const;
    const { findings, scrapeIntervalMs } = await runScrapeCheck(responses, [
      buildPodCounterQuery(),
      buildPodCounterQuery({ metric: 'more' }),
    ]);

    expect(scrapeIntervalMs).toBeNull();
    expect(findings).toEqual([
      {
        severity: 'error',
        code: 'metrics-unreachable',
        message: stringWithFragments('s-1: connection refused'),
        rule: 'scrape-unreachable',
        where: 'scrape',
        advice: stringWithFragments('port', 'path'),
      },
    ]);
  });

  test('asks for `get` on `pods/proxy` if the pod proxy is forbidden', async () => {
    const { findings } = await runScrapeCheck({
      's-1': { kind: 'forbidden', message: 'User "ci" cannot get "pods/proxy"' },
    });

    expect(findings).toEqual([
      {
        severity: 'error',
        code: 'forbidden',
        message: stringWithFragments('s-1', 'User "ci" cannot get "pods/proxy"'),
        where: 'scrape',
        advice: stringWithFragments('`get` on `pods/proxy`'),
        rule: 'scrape-forbidden',
      },
    ]);
  });

  test('asks for `list` on `pods` if listing pods is forbidden', async () => {
    const fixture = createFixtureWithResponses({ 's-1': formatRequestsTotal(1) });
    fixture.cluster.interfere(() => ({ kind: 'forbidden', message: 'pods: no' }));

    expect(
      (await createAppPodScraper({ ...fixture, spec: SPEC }).check([buildPodCounterQuery()], scrapeSignal)).findings,
    ).toMatchObject([
      {
        rule: 'scrape-forbidden',
        message: stringWithFragments('pods: no'),
        advice: stringWithFragments('`list` on `pods`'),
      },
    ]);
  });

  test('names the expected annotation if `scrape: auto` cannot find the metrics port', async () => {
    const source = createAppPodScraper({
      ...createFixtureWithResponses({ 's-1': formatRequestsTotal(1) }),
      spec: { kind: 'auto' },
    });

    expect((await source.check([buildPodCounterQuery()], scrapeSignal)).findings).toMatchObject([
      { severity: 'error', code: 'metrics-unreachable', message: expect.stringContaining('prometheus.io/port') },
    ]);
  });

  test('warns if only some pods respond to a scrape', async () => {
    const { findings } = await runScrapeCheck({ 's-1': formatRequestsTotal(1), 's-2': { status: 404, body: '' } });

    expect(findings).toMatchObject([{ rule: 'scrape-partial', message: stringWithFragments('1 of 2', 's-2', '404') }]);
  });

  test("warns if the pods' responses are so large that they are scraped in turn", async () => {
    const response = `${formatRequestsTotal(1)}${'# a long comment\n'.repeat(30_000)}`;
    const { findings } = await runScrapeCheck({ 's-1': response, 's-2': response, 's-3': response, 's-4': response });

    expect(findings).toMatchObject([
      { rule: 'scrape-large-response', message: stringWithFragments('498 KiB', '2', '4') },
    ]);
  });

  test("does not quote a pod's response that is not in the Prometheus text format", async () => {
    const { findings } = await runScrapeCheck({ 's-1': 'secret: hunter2' });

    expect(findings).toMatchObject([{ rule: 'scrape-unreachable', message: stringWithFragments('s-1') }]);
    expect(JSON.stringify(findings)).not.toContain('hunter2');
  });
});

describe("scraping the router's pods", () => {
  const ROUTER = { namespace: 'ingress', service: 'nginx', port: '10254', path: '/metrics' } as const;
  const buildService = (selector: object | undefined) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'nginx', namespace: 'ingress' },
    spec: { selector },
  });
  const formatNginxSeries = (name: string, count: number): string =>
    `nginx_ingress_controller_requests{namespace="shop",service="${name}",status="200"} ${count}\n`;
  const buildRequestSelector = (name: string): string =>
    `nginx_ingress_controller_requests{exported_namespace="shop", service="${name}"}`;
  const createRouterFixture = (selector: object | undefined) => {
    const pod = buildScrapedPod('nginx-1', { namespace: 'ingress', app: 'nginx' });
    const other = buildScrapedPod('other-1', { namespace: 'ingress', app: 'other' });
    const fixture = createPodScrapeFixture([buildService(selector) as never, pod, other]);
    fixture.pages.set('nginx-1', `${formatNginxSeries('checkout', 10)}${formatNginxSeries('checkout-canary', 3)}`);
    return fixture;
  };

  test("scrapes the pods behind the router's Service once, and splits the series by version", async () => {
    const fixture = createRouterFixture({ app: 'nginx' });
    const source = createRouterPodScraper({ ...fixture, spec: ROUTER });
    const queries = [
      buildPodCounterQuery({ requests: buildRequestSelector('checkout') }),
      buildPodCounterQuery({ requests: buildRequestSelector('checkout-canary'), version: 'canary' }),
    ];

    const samples = await source.sample(queries, SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(samples).toMatchObject([
      { version: 'stable', requests: [{ pod: 'nginx-1', points: [[SCRAPE_START_TIME, 10]] }] },
      { version: 'canary', requests: [{ pod: 'nginx-1', points: [[SCRAPE_START_TIME, 3]] }] },
    ]);
    expect(fixture.asked.filter((request) => request.startsWith('proxy'))).toEqual([
      'proxy http:nginx-1:10254/metrics',
    ]);
  });

  test("starts a version's counter at zero if it had no requests in the previous scrape", async () => {
    const fixture = createRouterFixture({ app: 'nginx' });
    fixture.pages.set('nginx-1', formatNginxSeries('checkout', 10));
    const source = createRouterPodScraper({ ...fixture, spec: ROUTER });
    const canary = buildPodCounterQuery({ requests: buildRequestSelector('checkout-canary'), version: 'canary' });
    const before = await source.sample([canary], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
    fixture.at(SCRAPE_START_TIME + 1_000);
    fixture.pages.set('nginx-1', `${formatNginxSeries('checkout', 10)}${formatNginxSeries('checkout-canary', 3)}`);

    const after = await source.sample([canary], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(before).toMatchObject([{ kind: 'no-data' }]);
    const points = [
      [SCRAPE_START_TIME, 0],
      [SCRAPE_START_TIME + 1_000, 3],
    ];
    expect(after).toMatchObject([{ requests: [{ points }] }]);
  });

  test.each<[string, object | undefined]>([
    ['no selector', undefined],
    ['an empty selector', {}],
  ])('reports a router Service with %s', async (_name, selector) => {
    const { findings } = await createRouterPodScraper({ ...createRouterFixture(selector), spec: ROUTER }).check(
      [buildPodCounterQuery()],
      scrapeSignal,
    );

    expect(findings).toMatchObject([
      { rule: 'scrape-unreachable', message: stringWithFragments('ingress/nginx', 'selector'), where: 'scrape-router' },
    ]);
  });

  test('reports a router Service that does not exist', async () => {
    const source = createRouterPodScraper({
      ...createRouterFixture({ app: 'nginx' }),
      spec: { ...ROUTER, service: 'ngnix' },
    });

    expect((await source.check([buildPodCounterQuery()], scrapeSignal)).findings).toMatchObject([
      { code: 'metrics-unreachable', message: expect.stringContaining('"ngnix" not found') },
    ]);
  });
});
