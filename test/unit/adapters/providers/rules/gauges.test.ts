import { describe, expect, test } from 'vitest';
import { isRecordedRate } from '../../../../../src/adapters/providers/rules/gauges.ts';
import { createAppPodScraper } from '../../../../../src/adapters/providers/scrape/index.ts';
import { stringWithFragments } from '../findings.ts';
import {
  buildPodCounterQuery,
  buildPodLatencyQuery,
  buildScrapedPod,
  createPodScrapeFixture,
  scrapeSignal,
} from '../pods.ts';
import { buildSamplesFromExposition, createInMemoryPrometheus } from '../stores.ts';

describe('isRecordedRate', () => {
  test.each([
    'namespace_pod:http_requests:rate5m',
    'job:http_requests:sum_irate',
    'slo:sli_error:ratio_rate5m',
    'path:request_latency_seconds:mean5m',
    'instance_path:request_failures_per_requests:ratio',
    'job:http_requests_rate5m',
    'job:http_request_duration_seconds_bucket:rate1m30s',
  ])('recognises the recording rule name %s as a rate', (name) => {
    expect(isRecordedRate(name)).toBe(true);
  });

  test.each([
    'namespace:http_requests_total:sum',
    'job:rate_limited_requests_total',
    'job:rate_limited_requests_total:sum',
    'http_requests_total',
    'rate5m',
    'job:operations:sum_without_instance',
  ])('does not take the metric name %s for a recorded rate', (name) => {
    expect(isRecordedRate(name)).toBe(false);
  });
});

describe('the check for gauges that are used as counters', () => {
  test('warns about recorded rates used as `requests`, `failures` or `histogram`', async () => {
    const { source } = createInMemoryPrometheus(
      buildSamplesFromExposition('a:r:rate5m{code="500"} 3\na:b:rate5m{le="0.5"} 1\na:b:rate5m{le="+Inf"} 1'),
    );
    const queries = [
      buildPodCounterQuery({ requests: 'a:r:rate5m', failures: 'a:r:rate5m{code=~"5.."}' }),
      buildPodLatencyQuery({ histogram: 'a:b:rate5m' }),
    ];

    const { findings } = await source.check(queries, scrapeSignal);

    const expectedFields = { rule: 'counter-is-gauge', severity: 'warning', allow: 'not-a-counter' };
    const expectedMessages = [
      stringWithFragments('`requests`', 'a:r:rate5m'),
      stringWithFragments('`failures`', 'a:r:rate5m'),
      stringWithFragments('`histogram`', 'a:b:rate5m'),
    ];
    expect(findings).toMatchObject(expectedMessages.map((message) => ({ ...expectedFields, message })));
  });

  const checkScrapedMetric = async (page: string, name: string) => {
    const fixture = createPodScrapeFixture([buildScrapedPod('s-1')]);
    fixture.pages.set('s-1', page);
    const source = createAppPodScraper({ ...fixture, spec: { kind: 'port', port: '9102', path: '/metrics' } });
    const { findings } = await source.check([buildPodCounterQuery({ requests: name, failures: name })], scrapeSignal);
    return findings.map(({ severity, rule, message }) => `${severity} ${rule} ${message}`);
  };

  test("rejects a counter that the pod's metrics endpoint declares as a gauge", async () => {
    expect(await checkScrapedMetric('# TYPE in_flight gauge\nin_flight 3\n', 'in_flight')).toEqual([
      stringWithFragments('error counter-is-gauge', '`requests`', 'in_flight', '# TYPE'),
      stringWithFragments('error counter-is-gauge', '`failures`', 'in_flight', '# TYPE'),
    ]);
  });

  test.each([
    ['counters', '# TYPE handled counter\nhandled 3\n', 'handled'],
    ['a metric without a type', 'handled 3\n', 'handled'],
    ['a total that its exporter types as a gauge', '# TYPE handled_total gauge\nhandled_total 3\n', 'handled_total'],
  ])('accepts %s as a request counter', async (_, page, name) => {
    expect(await checkScrapedMetric(page, name)).toEqual([]);
  });
});
