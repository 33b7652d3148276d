import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../../../src/base/model/sample.ts';
import { zeroFillErrorSeries } from '../../../../src/base/promql/zero-fill.ts';
import { appendSample } from '../../../sandbox/prometheus/samples.ts';
import { POD_MEASURED_QUERY, SCRAPE_START_TIME, scrapeSignal } from '../../adapters/providers/pods.ts';
import { buildSamplesFromExposition, createInMemoryPrometheus } from '../../adapters/providers/stores.ts';

const formatSeries = (labels: string, value = 100): string => `r{pod="c-1",${labels}} ${value}\n`;
const ERROR_RATE_QUERY = 'sum(r{pod=~"c-.*", code=~"5.."}) / sum(r{pod=~"c-.*"})';

const sampleQuery = async (metricsText: string, query = ERROR_RATE_QUERY) => {
  const { source } = createInMemoryPrometheus(buildSamplesFromExposition(metricsText));
  const [sample] = await source.sample([{ ...POD_MEASURED_QUERY, query } as BoundQuery], 0, Date.now(), scrapeSignal);
  return sample;
};

describe('the error rate of a version without failures', () => {
  test.each([
    ['an error ratio', ERROR_RATE_QUERY, 0],
    ['a success ratio derived from errors', '1 - sum(r{code=~"5.."}) / sum(r)', 1],
    ['a negated regex for success codes', '100 * (sum(r{code!~"[23].."}) / sum(r))', 0],
    ['a negated match for one success code', 'sum(r{code!="200"}) / sum(r)', 0],
    ['a plain error sum', 'sum(r{code=~"5..|4.."})', 0],
    ['a ratio grouped by pod', 'sum by (pod) (r{code="500"}) / sum by (pod) (r)', 0],
  ])('treats a missing error series as zero failures if the version has requests: %s', async (_, query, value) => {
    expect(await sampleQuery(formatSeries('code="200"'), query)).toMatchObject({
      kind: 'value',
      value,
      assumption: expect.stringContaining('counts as zero failures'),
    });
  });

  test.each([
    ['the version has no series', 'other{pod="c-1"} 1\n'],
    ['its series lack the status label', formatSeries('status="200"')],
    ['it has had no requests', formatSeries('code="200"', 0)],
  ])("reports no data for a version's error rate if %s", async (_, metricsText) => {
    expect(await sampleQuery(metricsText)).toMatchObject({ kind: 'no-data' });
  });

  test('reports no data if the first failure was just scraped and has no rate yet', async () => {
    const samples = buildSamplesFromExposition(formatSeries('code="200"'));
    appendSample(samples, { __name__: 'r', pod: 'c-1', code: '500' }, SCRAPE_START_TIME - 1_000, 7);
    const query = 'sum(rate(r{code=~"5.."}[5m])) / sum(rate(r[5m]))';
    const { source } = createInMemoryPrometheus(samples);
    const [sample] = await source.sample(
      [{ ...POD_MEASURED_QUERY, query } as BoundQuery],
      0,
      SCRAPE_START_TIME,
      scrapeSignal,
    );

    expect(sample).toMatchObject({ kind: 'no-data', why: 'empty' });
  });

  test('returns the measured error rate, with no assumption, if failures exist', async () => {
    const sample = await sampleQuery(formatSeries('code="200"', 90) + formatSeries('code="500"', 10));

    expect(sample).toMatchObject({ kind: 'value', value: 0.1 });
    expect(sample).not.toHaveProperty('assumption');
  });
});

describe('the success rate of a version without successes', () => {
  const SUCCESS_RATE_QUERY = 'sum(r{pod=~"c-.*", code=~"2.."}) / sum(r{pod=~"c-.*"})';
  const sampleQueryFailingAtZero = async (metricsText: string, query: string) => {
    const { source } = createInMemoryPrometheus(buildSamplesFromExposition(metricsText));
    const boundQuery = { ...POD_MEASURED_QUERY, query, hasPositiveMin: true } as BoundQuery;
    return (await source.sample([boundQuery], 0, Date.now(), scrapeSignal))[0];
  };

  test.each([SUCCESS_RATE_QUERY, '100 * sum(r{code!~"5.."}) / sum(r)'])(
    'treats a missing success series as 0 in %s',
    async (query) => {
      expect(await sampleQueryFailingAtZero(formatSeries('code="500"'), query)).toMatchObject({
        kind: 'value',
        value: 0,
      });
    },
  );

  test.each([
    ['its series lack the status label', formatSeries('status="500"'), SUCCESS_RATE_QUERY],
    ['it has had no requests', formatSeries('code="500"', 0), SUCCESS_RATE_QUERY],
    ['the query is not a ratio', formatSeries('code="500"'), 'sum(r{code="200"}) + sum(r)'],
    ['a histogram bucket is missing', formatSeries('le="1"'), 'sum(r{le="0.5"}) / sum(r)'],
  ])("reports no data for a version's success rate if %s", async (_, metricsText, query) => {
    expect(await sampleQueryFailingAtZero(metricsText, query)).toMatchObject({ kind: 'no-data' });
  });

  test.each([
    ['offers `allow: failing-stable`', SUCCESS_RATE_QUERY, 0.99, 'failing-stable'],
    ['offers no `allow` if 0 could pass', SUCCESS_RATE_QUERY, null, undefined],
    ['offers no `allow` if the query is not a ratio', 'sum(r{code="200"}) + sum(r)', 0.99, undefined],
  ])('rejects the release if stable has no success series: %s', async (_, query, min, allow) => {
    const { source } = createInMemoryPrometheus(buildSamplesFromExposition(formatSeries('code="500"')));
    const { findings } = await source.check(
      [{ ...POD_MEASURED_QUERY, query, thresholds: { min, max: null } } as BoundQuery],
      scrapeSignal,
    );

    expect(findings.map((finding) => [finding.severity, finding.code, finding.allow])).toEqual([
      ['error', 'metric-not-found', allow],
    ]);
  });

  test('reports no data for a missing success series if 0 could meet the threshold', async () => {
    expect(await sampleQuery(formatSeries('code="500"'), SUCCESS_RATE_QUERY)).toMatchObject({ kind: 'no-data' });
  });
});

test.each([
  'histogram_quantile(0.9, sum by (le) (rate(b{code="500"}[1m])))',
  'sum(r{code=~"5.."}) > 3',
  '(sum(r{code=~"5.."}) or vector(0)) / sum(r)',
  'absent(r{code="500"})',
  'max_over_time(sum(r{code="500"})[5m:1m])',
  'sum(errors_total) / sum(r)',
  'sum(r{code=~"2.."}) / sum(r)',
  'sum(b{le="500"})',
  'sum(r{code!="500"}) / sum(r)',
])('does not zero-fill the query %s', (query) => {
  expect(zeroFillErrorSeries(query)).toBeNull();
});
