import { describe, expect, test } from 'vitest';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import type { HttpResult } from '../../../../../src/base/ports/http.ts';
import {
  buildPodCounterQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  formatRequestsTotal,
  SCRAPE_START_TIME,
  scrapeSignal,
} from '../pods.ts';

const SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;
const DIRECT_REQUEST = 'direct http://10.1.2.3:9102/metrics';
const PROXY_REQUEST = 'proxy http:s-1:9102/metrics';

const buildHttpResponse = (body: string, status = 200): HttpResult => ({
  kind: 'answer',
  status,
  body,
  retryAfterMs: null,
});
const formatMetricsWithStartTime = (at: number): string =>
  `${formatRequestsTotal(1)}process_start_time_seconds ${at}\n`;

/** Runs two scrape rounds, and returns the requests that were sent and the kinds of the samples. */
const runTwoScrapeRounds = async (directResponse: HttpResult | null, proxyResponse: string | null, ip = '10.1.2.3') => {
  const fixture = createPodScrapeFixture([buildScrapedPod('s-1', { ip })]);
  if (directResponse !== null) fixture.near.set('10.1.2.3:9102', directResponse);
  if (proxyResponse !== null) fixture.pages.set('s-1', proxyResponse);
  const source = createAppPodScraper({ ...fixture, spec: SPEC });
  const first = await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
  fixture.at(SCRAPE_START_TIME + 1_000);
  const second = await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);
  return {
    asked: fixture.asked.filter((request) => request !== 'list'),
    kinds: [...first, ...second].map(({ kind }) => kind),
  };
};

describe("choosing between the pod IP and the API server's proxy", () => {
  test("keeps scraping the pod IP if its response matches the proxy's", async () => {
    const { asked, kinds } = await runTwoScrapeRounds(
      buildHttpResponse(formatMetricsWithStartTime(5)),
      formatMetricsWithStartTime(5),
    );

    expect(asked).toEqual([DIRECT_REQUEST, PROXY_REQUEST, DIRECT_REQUEST]);
    expect(kinds).toEqual(['counters', 'counters']);
  });

  test('scrapes the pod IP if the pod proxy is unavailable', async () => {
    expect(await runTwoScrapeRounds(buildHttpResponse(formatMetricsWithStartTime(5)), null)).toEqual({
      asked: [DIRECT_REQUEST, PROXY_REQUEST, DIRECT_REQUEST],
      kinds: ['counters', 'counters'],
    });
  });

  test('keeps using the pod proxy if the pod IP does not respond', async () => {
    expect(await runTwoScrapeRounds(null, formatMetricsWithStartTime(5))).toEqual({
      asked: [DIRECT_REQUEST, PROXY_REQUEST, PROXY_REQUEST],
      kinds: ['counters', 'counters'],
    });
  });

  test.each<[string, HttpResult]>([
    ['another process', buildHttpResponse(formatMetricsWithStartTime(6))],
    ['another app', buildHttpResponse('go_goroutines 1\nother_total 2\n')],
    ['a login page', buildHttpResponse('<html>log in</html>')],
    ['empty', buildHttpResponse('')],
    ['a redirect', buildHttpResponse('', 302)],
    ['an error', buildHttpResponse(formatMetricsWithStartTime(5), 404)],
  ])('uses the pod proxy if the response at the pod IP is %s', async (_name, directResponse) => {
    expect((await runTwoScrapeRounds(directResponse, formatMetricsWithStartTime(5))).asked).toEqual([
      DIRECT_REQUEST,
      PROXY_REQUEST,
      PROXY_REQUEST,
    ]);
  });

  test('keeps trying both the pod IP and the proxy while neither responds', async () => {
    expect(await runTwoScrapeRounds(null, null)).toEqual({
      asked: [DIRECT_REQUEST, PROXY_REQUEST, DIRECT_REQUEST, PROXY_REQUEST],
      kinds: ['error', 'error'],
    });
  });

  test('does not trust an empty response at the pod IP if the proxy is unavailable', async () => {
    expect(await runTwoScrapeRounds(buildHttpResponse(''), null)).toEqual({
      asked: [DIRECT_REQUEST, PROXY_REQUEST, DIRECT_REQUEST, PROXY_REQUEST],
      kinds: ['error', 'error'],
    });
  });

  test('falls back to the proxy for a single pod that does not respond at its IP', async () => {
    const fixture = createPodScrapeFixture([buildScrapedPod('s-1'), buildScrapedPod('s-2', { ip: '10.1.2.4' })]);
    fixture.near.set('10.1.2.3:9102', buildHttpResponse(formatMetricsWithStartTime(5)));
    fixture.pages.set('s-1', formatMetricsWithStartTime(5)).set('s-2', formatRequestsTotal(7));
    const source = createAppPodScraper({ ...fixture, spec: SPEC });

    const [sample] = await source.sample([buildPodCounterQuery()], SCRAPE_START_TIME, SCRAPE_START_TIME, scrapeSignal);

    expect(sample).toMatchObject({ requests: [{ pod: 's-1' }, { pod: 's-2' }] });
    expect(fixture.asked.slice(-2)).toEqual(['direct http://10.1.2.4:9102/metrics', 'proxy http:s-2:9102/metrics']);
  });

  test('probes direct access with one pod before it scrapes the others', async () => {
    const names = ['s-1', 's-2', 's-3'];
    const fixture = createPodScrapeFixture(names.map((name) => buildScrapedPod(name)));
    for (const name of names) fixture.pages.set(name, formatMetricsWithStartTime(5));

    await createAppPodScraper({ ...fixture, spec: SPEC }).sample(
      [buildPodCounterQuery()],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(fixture.asked.filter((request) => request.startsWith('direct'))).toHaveLength(1);
  });

  test.each(['127.0.0.1', ''])('never scrapes the pod IP %j directly', async (ip) => {
    expect(
      (await runTwoScrapeRounds(buildHttpResponse(formatMetricsWithStartTime(5)), formatMetricsWithStartTime(5), ip))
        .asked,
    ).toEqual([PROXY_REQUEST, PROXY_REQUEST]);
  });

  test('puts an IPv6 pod address in brackets', async () => {
    const fixture = createPodScrapeFixture([buildScrapedPod('s-1', { ip: 'fd00::12' })]);
    await createAppPodScraper({ ...fixture, spec: SPEC }).sample(
      [buildPodCounterQuery()],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(fixture.asked).toContain('direct http://[fd00::12]:9102/metrics');
  });

  test('sends direct scrapes without credentials or retries, and limits responses to 2 MiB', async () => {
    const fixture = createPodScrapeFixture([buildScrapedPod('s-1')]);
    const options: unknown[] = [];
    const http = {
      get: async (_url: string, requestOptions: object): Promise<HttpResult> => {
        options.push(requestOptions);
        return buildHttpResponse(formatMetricsWithStartTime(5));
      },
    };

    await createAppPodScraper({ ...fixture, http, spec: SPEC }).sample(
      [buildPodCounterQuery()],
      SCRAPE_START_TIME,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(options).toEqual([
      {
        headers: [['accept', 'text/plain;version=0.0.4;q=1,*/*;q=0.1']],
        ca: null,
        timeoutMs: 300,
        signal: scrapeSignal,
        maxResponseBytes: 2 * 1024 * 1024,
        retries: 0,
      },
    ]);
  });
});
