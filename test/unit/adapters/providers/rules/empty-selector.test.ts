import { describe, expect, test } from 'vitest';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import type { BoundQuery } from '../../../../../src/base/model/sample.ts';
import type { MetricsProvider } from '../../../../../src/base/ports/metrics-provider.ts';
import { stringWithFragments } from '../findings.ts';
import {
  buildPodCounterQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  POD_MEASURED_QUERY,
  scrapeSignal,
} from '../pods.ts';
import { buildSamplesFromExposition, createInMemoryPrometheus } from '../stores.ts';

const POD_LABELS = 'namespace="shop",pod="s-1",container="app"';
const buildSeriesLine = (name: string, labels: string, value = 100): string => `${name}{${labels}} ${value}\n`;

/** Creates an in-memory Prometheus from exposition text for its current series and, optionally, its history. */
const createPrometheus = (page: string, history = ''): MetricsProvider =>
  createInMemoryPrometheus(buildSamplesFromExposition(page, history)).source;
const createPrometheusForPod = (page: string): MetricsProvider =>
  createPrometheus(page.replaceAll('{', `{${POD_LABELS},`));
const createPodScraper = (page: string): MetricsProvider => {
  const fixture = createPodScrapeFixture([buildScrapedPod('s-1')]);
  fixture.pages.set('s-1', page);
  return createAppPodScraper({ ...fixture, spec: { kind: 'port', port: '9102', path: '/metrics' } });
};

const REQUEST_SERIES = `${buildSeriesLine('http_requests_total', 'code="200"')}${buildSeriesLine('http_requests_total', 'code="404"', 3)}`;
const buildFailuresQuery = (failures: string): BoundQuery => buildPodCounterQuery({ failures });
const buildQueryWithMatcher = (matcher: string): BoundQuery =>
  buildFailuresQuery(`http_requests_total{pod=~"s-.*", ${matcher}}`);

const UNKNOWN_LABEL_ERROR = 'error selector-unknown-label unseen-series:';
const UNKNOWN_VALUE_ERROR = 'error selector-unknown-value unseen-series:';
const buildWarningPrefix = (kind: string): string => `warning selector-unknown-${kind} -:`;
const UNKNOWN_VALUE_NOTICE = 'notice selector-unknown-value:';

const runQueryCheck = async (source: MetricsProvider, query: BoundQuery) => {
  const { findings, planNotes = [] } = await source.check([query], scrapeSignal);
  const lines = findings.map(
    (finding) => `${finding.severity} ${finding.rule} ${finding.allow ?? '-'}: ${finding.message} → ${finding.advice}`,
  );
  return [...lines, ...planNotes.map(({ rule, message }) => `notice ${rule}: ${message}`)];
};

describe.each([
  ['a metrics provider', createPrometheusForPod],
  ['directly scraped pods', createPodScraper],
])('a `failures` selector that matches no series in %s', (_, createProvider) => {
  test('rejects a selector whose label no series has, and lists the existing labels', async () => {
    expect(await runQueryCheck(createProvider(REQUEST_SERIES), buildQueryWithMatcher('status_code=~"5.."'))).toEqual([
      stringWithFragments(UNKNOWN_LABEL_ERROR, '`failures`', 'http_requests_total', 'status_code', 'code (200, 404)'),
    ]);
  });

  test.each([
    ['code="5xx"', '`code=~"5.."`'],
    ['code=~"4xx|5xx"', '`code=~"4..|5.."`'],
    ['code="5"', ''],
  ])('rejects the matcher %s, which cannot match a numeric status code', async (matcher, advice) => {
    expect(await runQueryCheck(createProvider(REQUEST_SERIES), buildQueryWithMatcher(matcher))).toEqual([
      stringWithFragments(UNKNOWN_VALUE_ERROR, 'http_requests_total', '200, 404', `\`${matcher}\``, '→', advice),
    ]);
  });

  test('rejects a status code matcher if the label holds words, or classes that it cannot match', async () => {
    const classes = buildSeriesLine('http_requests_total', 'code="2xx"');
    const words = buildSeriesLine('http_requests_total', 'code="success"');

    expect(await runQueryCheck(createProvider(classes), buildQueryWithMatcher('code=~"500|503"'))).toEqual([
      stringWithFragments(UNKNOWN_VALUE_ERROR, '→', '`code=~"5xx"`'),
    ]);
    expect(await runQueryCheck(createProvider(words), buildQueryWithMatcher('code=~"5.."'))).toEqual([
      stringWithFragments(UNKNOWN_VALUE_ERROR),
    ]);
    expect(await runQueryCheck(createProvider(classes), buildQueryWithMatcher('code=~"5.."'))).toEqual([
      stringWithFragments(UNKNOWN_VALUE_NOTICE),
    ]);
  });

  test('gives only a notice for a 5xx matcher that has not matched any series yet', async () => {
    expect(await runQueryCheck(createProvider(REQUEST_SERIES), buildQueryWithMatcher('code=~"5.."'))).toEqual([
      stringWithFragments(UNKNOWN_VALUE_NOTICE, 'http_requests_total', '`code=~"5.."`', '200, 404'),
    ]);
  });

  test.each([
    ['grpc_code=~"Internal|Unavailable"', 'grpc_code="OK"'],
    ['grpc_status=~"13|14"', 'grpc_status="0"'],
    ['outcome="SERVER_ERROR"', 'outcome="SUCCESS"'],
    ['code=~"5.."', 'code="0"} 1\nhttp_requests_total{code="200"'],
  ])('gives only a notice if %s uses the same status convention as %s', async (matcher, labels) => {
    expect(
      await runQueryCheck(
        createProvider(buildSeriesLine('http_requests_total', labels)),
        buildQueryWithMatcher(matcher),
      ),
    ).toEqual([stringWithFragments(UNKNOWN_VALUE_NOTICE)]);
  });

  test.each([
    ['code="connection_refused"', 'code="200"'],
    ['code=~"[A-Z].+Exception"', 'code="200"'],
    ['code="timeout"', 'code="2xx"'],
    ['code="INTERNAL"', 'code="OK"} 9\nhttp_requests_total{code="NotFound"'],
    ['code=~"5.."', 'code="0"'],
    ['code=~"5.."', 'code="served"'],
  ])('only warns if %s may be an app-specific value next to %s', async (matcher, labels) => {
    expect(
      await runQueryCheck(
        createProvider(buildSeriesLine('http_requests_total', labels)),
        buildQueryWithMatcher(matcher),
      ),
    ).toEqual([stringWithFragments(buildWarningPrefix('value'))]);
  });

  test('only warns about a missing label that a convention sets on failures only', async () => {
    const name = 'http_server_request_duration_seconds_count';
    const page = buildSeriesLine(name, 'http_response_status_code="200"');
    const query = buildPodCounterQuery({
      requests: `${name}{pod=~"s-.*"}`,
      failures: `${name}{pod=~"s-.*", error_type!=""}`,
    });

    expect(await runQueryCheck(createProvider(page), query)).toEqual([
      stringWithFragments(buildWarningPrefix('label'), 'error_type', '→ null'),
    ]);
  });

  test.each(['error!=""', 'error=~".+"'])(
    'only warns if %s just requires a label that successful requests lack',
    async (matcher) => {
      expect(await runQueryCheck(createProvider(REQUEST_SERIES), buildQueryWithMatcher(matcher))).toEqual([
        stringWithFragments(buildWarningPrefix('label'), 'error', '→ null'),
      ]);
    },
  );

  test('warns about an unknown label value or metric that may still appear', async () => {
    const page = buildSeriesLine('http_requests_total', 'result="good"');

    expect(await runQueryCheck(createProvider(page), buildQueryWithMatcher('result="bda"'))).toEqual([
      stringWithFragments(buildWarningPrefix('value'), '`result="bda"`', 'good'),
    ]);
    expect(
      await runQueryCheck(createProvider(REQUEST_SERIES), buildFailuresQuery('http_errors_total{pod=~"s-.*"}')),
    ).toEqual([stringWithFragments(buildWarningPrefix('metric'), 'http_errors_total')]);
  });

  test('suggests the existing metric name if only the `_total` suffix differs', async () => {
    const page = `${REQUEST_SERIES}${buildSeriesLine('http_errors_total', 'pod="other"')}`;

    expect(await runQueryCheck(createProvider(page), buildFailuresQuery('http_errors{pod=~"s-.*"}'))).toEqual([
      stringWithFragments(buildWarningPrefix('metric'), '→', 'http_errors_total'),
    ]);
  });

  test('truncates long label values, and keeps their backticks out of the message', async () => {
    const many = Array.from({ length: 12 }, (_unused, index) => `l${index}="${'`x'.repeat(500)}"`).join(',');
    const [line = ''] = await runQueryCheck(
      createProvider(buildSeriesLine('http_requests_total', many)),
      buildQueryWithMatcher('status_code=~"5.."'),
    );

    expect(line).toEqual(stringWithFragments(UNKNOWN_LABEL_ERROR, 'status_code'));
    expect(line.length).toBeLessThan(1_000);
    expect(line.match(/`/g)?.length).toBe(2);
  });
});

describe('a `failures` selector checked against other series in the metrics provider', () => {
  const buildPodLabels = (pod: string, labels: string): string => `namespace="shop",pod="${pod}",${labels}`;
  const page = buildSeriesLine('http_requests_total', buildPodLabels('s-1', 'code="200"'));

  test('accepts a selector that matches the series of other pods', async () => {
    const others = buildSeriesLine('http_requests_total', buildPodLabels('other', 'code="200",error="timeout"'));

    expect(await runQueryCheck(createPrometheus(page + others), buildQueryWithMatcher('error!=""'))).toEqual([]);
  });

  test.each([
    ['fails now', ['200', '500'], []],
    ['failed in the last day', ['200'], ['500']],
    ['never failed', ['200'], []],
  ])('rejects a label that only another app has, whether that app %s', async (_, currentCodes, pastCodes) => {
    const stableSeries = buildSeriesLine('http_requests_total', buildPodLabels('s-1', 'status="200"'));
    const buildOtherAppSeries = (codes: readonly string[]): string =>
      codes.map((code) => buildSeriesLine('http_requests_total', buildPodLabels('other', `code="${code}"`))).join('');
    const [others, history] = [buildOtherAppSeries(currentCodes), buildOtherAppSeries(pastCodes)];

    expect(
      await runQueryCheck(createPrometheus(stableSeries + others, history), buildQueryWithMatcher('code=~"5.."')),
    ).toEqual([stringWithFragments(UNKNOWN_LABEL_ERROR, 'http_requests_total', 'code', 'status (200)')]);
  });

  test('rejects a status class such as 5xx if only another app uses that format', async () => {
    const others = buildSeriesLine('http_requests_total', buildPodLabels('other', 'code="5xx"'));

    expect(await runQueryCheck(createPrometheus(page + others), buildQueryWithMatcher('code="5xx"'))).toEqual([
      stringWithFragments(UNKNOWN_VALUE_ERROR, '200', '`code="5xx"`', '→', '`code=~"5.."`'),
    ]);
    expect(
      await runQueryCheck(createPrometheus(page + others.replace('5xx', 'E42')), buildQueryWithMatcher('code="E42"')),
    ).toEqual([]);
  });

  test('accepts a selector that matched series within the last day', async () => {
    const history = buildSeriesLine('http_requests_total', buildPodLabels('s-0', 'code="500",error="timeout"'));

    expect(await runQueryCheck(createPrometheus(page, history), buildQueryWithMatcher('error!=""'))).toEqual([]);
    expect(await runQueryCheck(createPrometheus(page, history), buildQueryWithMatcher('code=~"5.."'))).toEqual([]);
    expect(
      await runQueryCheck(
        createPrometheus(page, buildSeriesLine('errors_total', 'pod="s-0"')),
        buildFailuresQuery('errors_total{pod=~"s-.*"}'),
      ),
    ).toEqual([]);
  });

  test('warns about a label that the series had until recently', async () => {
    const history = ['200', '500'].map((code) =>
      buildSeriesLine('http_requests_total', buildPodLabels('s-0', `status_code="${code}"`)),
    );

    expect(
      await runQueryCheck(createPrometheus(page, history.join('')), buildQueryWithMatcher('status_code=~"5.."')),
    ).toEqual([stringWithFragments(buildWarningPrefix('label'), 'status_code', 'code (200)')]);
  });

  test('accepts a counter that only other pods have, under a different pod label', async () => {
    const errors = buildSeriesLine('errors_total', 'kubernetes_pod="other"');

    expect(
      await runQueryCheck(createPrometheus(page + errors), buildFailuresQuery('errors_total{kubernetes_pod=~"s-.*"}')),
    ).toEqual([]);
  });

  test.each([
    ['reason="db"', 'type="db"'],
    ['code="E42"', 'code="500"'],
  ])('only warns about %s on an error counter if just another app has it, with %s', async (matcher, labels) => {
    const query = buildFailuresQuery(`errors_total{pod=~"s-.*", ${matcher}}`);

    expect(
      await runQueryCheck(
        createPrometheus(page + buildSeriesLine('errors_total', buildPodLabels('other', labels))),
        query,
      ),
    ).toEqual([stringWithFragments('warning selector-unknown-', 'errors_total')]);
    expect(
      await runQueryCheck(
        createPrometheus(page + buildSeriesLine('errors_total', buildPodLabels('s-1', labels))),
        query,
      ),
    ).toEqual([stringWithFragments('error selector-unknown-', 'unseen-series')]);
  });

  test('rejects an `le` bound that the histogram does not have', async () => {
    const buckets =
      buildSeriesLine('slow_bucket', buildPodLabels('s-1', 'le="0.5"')) +
      buildSeriesLine('slow_bucket', buildPodLabels('s-1', 'le="+Inf"'));

    expect(
      await runQueryCheck(createPrometheus(page + buckets), buildFailuresQuery('slow_bucket{pod=~"s-.*", le="0.50"}')),
    ).toEqual([stringWithFragments(UNKNOWN_VALUE_ERROR, 'slow_bucket', '0.5, "+Inf"')]);
  });

  test('only warns about an unknown label if the history query fails', async () => {
    const { source } = createInMemoryPrometheus(buildSamplesFromExposition(page), (query) =>
      query.includes('last_over_time') ? Promise.resolve({ kind: 'unreachable', message: 'too slow' }) : null,
    );

    expect(await runQueryCheck(source, buildQueryWithMatcher('status_code=~"5.."'))).toEqual([
      stringWithFragments(buildWarningPrefix('label'), 'status_code'),
    ]);
  });

  test.each(['count(', 'last_over_time'])(
    'does not reject a selector if the provider finds the %s query too large',
    async (part) => {
      const tooMany = { status: 'error', errorType: 'execution', error: 'the query would load too many samples' };
      const { source } = createInMemoryPrometheus(buildSamplesFromExposition(page), (query) =>
        query.includes(part)
          ? Promise.resolve({ kind: 'answer', status: 422, body: JSON.stringify(tooMany), retryAfterMs: null })
          : null,
      );

      expect(
        (await runQueryCheck(source, buildQueryWithMatcher('status_code=~"5.."'))).filter((line) =>
          line.startsWith('error'),
        ),
      ).toEqual([]);
    },
  );

  test('investigates an empty selector with a few count and topk queries, never all series', async () => {
    const { source, asked } = createInMemoryPrometheus(buildSamplesFromExposition(page));

    await source.check([buildQueryWithMatcher('status_code=~"5.."')], scrapeSignal);

    const followUpQueries = asked.filter((query) => !query.endsWith('[5m]'));
    expect(followUpQueries.length).toBeGreaterThan(0);
    expect(followUpQueries.length).toBeLessThan(10);
    expect(followUpQueries.filter((query) => !/^(count\(|topk\(\d+, )/.test(query))).toEqual([]);
  });

  test('sends no extra queries if the `failures` selector matches a series', async () => {
    const { source, asked } = createInMemoryPrometheus(
      buildSamplesFromExposition(page + buildSeriesLine('http_requests_total', buildPodLabels('s-1', 'code="500"'))),
    );

    expect(await runQueryCheck(source, buildQueryWithMatcher('code=~"5.."'))).toEqual([]);
    expect(asked).toHaveLength(2);
  });
});

describe('a query that returns a value although one of its selectors matches nothing', () => {
  const page = buildSeriesLine('r', 'pod="s-1",code="200"');
  const checkQuery = (query: string) =>
    runQueryCheck(createPrometheus(page), { ...POD_MEASURED_QUERY, query } as BoundQuery);

  test.each([
    'sum(r{pod="s-1", status=~"5.."}) / sum(r{pod="s-1"}) or vector(0)',
    '(sum(r{status=~"5.."}) or vector(0)) / sum(r)',
    'sum(r{status=~"5.."}) or vector(0)',
    'sum(r{status=~"5.."}) or sum(r{state=~"5.."}) or vector(0)',
    '(sum(r{status=~"5.."}) or 0 * sum(r)) / sum(r)',
    '(sum(r{status=~"5.."}) or (sum(r) * 0)) / sum(r)',
  ])('rejects a query whose fallback hides a label that no series has: %s', async (query) => {
    expect((await checkQuery(query))[0]).toEqual(stringWithFragments(UNKNOWN_LABEL_ERROR, '`r{…}`'));
  });

  test.each([
    'sum(r{pod="s-1", code=~"5.."}) or vector(0)',
    'sum(r{status=~"2.."}) or sum(r{code=~"2.."})',
    'sum(r{status=~"5.."}) or sum(r{code=~"5.."}) or vector(0)',
    'sum(r unless on (pod) r{draining="true"})',
    'absent(r{status="stuck"})',
    'sum(r{pod="s-2"}) or vector(0)',
  ])('accepts a query that is designed for an empty selector: %s', async (query) => {
    expect((await checkQuery(query)).filter((line) => !line.startsWith('notice'))).toEqual([]);
  });

  test('accepts an empty selector on a metric that only other apps have, with other labels', async () => {
    const errors = buildSeriesLine('errors_total', 'pod="other",type="db"');
    const query = 'sum(errors_total{pod="s-1", reason="db"}) or vector(0)';

    expect(
      await runQueryCheck(createPrometheus(page + errors), { ...POD_MEASURED_QUERY, query } as BoundQuery),
    ).toEqual([]);
  });

  test.each([
    ['no alert is active', ''],
    ['only other alerts are active', buildSeriesLine('ALERTS', 'alertname="Watchdog",alertstate="firing"')],
  ])('accepts a query that counts alerts if %s', async (_, alerts) => {
    const query = 'count(ALERTS{alertname="Slow", alertstate="firing", deployment="checkout"}) or vector(0)';

    expect(
      await runQueryCheck(createPrometheus(page + alerts), { ...POD_MEASURED_QUERY, query } as BoundQuery),
    ).toEqual([]);
  });

  test('warns about a query whose fallback hides a metric that does not exist', async () => {
    expect(await checkQuery('sum(errors) / sum(r) or vector(0)')).toEqual([
      stringWithFragments(buildWarningPrefix('metric'), '`errors{…}`'),
    ]);
  });
});

describe('a query over failure series that stable already has', () => {
  const buildExposition = (failed: number) =>
    buildSeriesLine('r', 'pod="s-1",code="200"', 90) + buildSeriesLine('r', 'pod="s-1",code="500"', failed);
  const checkQuery = (query: string, failed = 3) =>
    runQueryCheck(createPrometheus(buildExposition(failed)), { ...POD_MEASURED_QUERY, query } as BoundQuery);
  const buckets =
    buildSeriesLine('t_bucket', 'pod="s-1",le="500"', 90) + buildSeriesLine('t_bucket', 'pod="s-1",le="+Inf"');

  test('warns if a query would return no value for a version that never fails', async () => {
    expect(await checkQuery('sum(r{code=~"5.."}) >= 0')).toEqual([
      stringWithFragments('warning query-failures-only', '`r{…}`', 'or vector(0)'),
    ]);
  });

  test.each([
    ['it is a plain error ratio, so a missing series counts as zero', 'sum(r{code=~"5.."}) / sum(r)', 3],
    ['it has `or vector(0)`', '(sum(r{code=~"5.."}) or vector(0)) / sum(r)', 3],
    ['its series exist before the first failure', 'sum(r{code=~"5.."}) / sum(r)', 0],
    ['it selects successes', 'sum(r{code!~"5.."}) / sum(r)', 3],
  ])('does not warn about a failure query if %s', async (_, query, failed) => {
    expect(await checkQuery(query, failed)).toEqual([]);
  });

  test('does not mistake the histogram bound le="500" for a status code', async () => {
    const query = 'sum(t_bucket{le="500"}) / sum(t_bucket{le="+Inf"})';

    expect(await runQueryCheck(createPrometheus(buckets), { ...POD_MEASURED_QUERY, query } as BoundQuery)).toEqual([]);
  });
});
