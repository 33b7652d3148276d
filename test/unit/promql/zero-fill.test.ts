import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../../src/model/sample.ts';
import { zeroFillErrorSeries } from '../../../src/promql/zero-fill.ts';
import { append } from '../../sandbox/prometheus/samples.ts';
import { measured, NOW, signal } from '../providers/pods.ts';
import { samplesOf, storeWith } from '../providers/stores.ts';

const series = (labels: string, value = 100): string => `r{pod="c-1",${labels}} ${value}\n`;
const USUAL = 'sum(r{pod=~"c-.*", code=~"5.."}) / sum(r{pod=~"c-.*"})';

const sampled = async (page: string, query = USUAL) => {
  const { source } = storeWith(samplesOf(page));
  const [sample] = await source.sample([{ ...measured, query } as BoundQuery], 0, Date.now(), signal);
  return sample;
};

describe('the share of failures of a version that never failed', () => {
  test.each([
    ['as usual', USUAL, 0],
    ['of successes', '1 - sum(r{code=~"5.."}) / sum(r)', 1],
    ['by what went not well', '100 * (sum(r{code!~"[23].."}) / sum(r))', 0],
    ['by one success alone', 'sum(r{code!="200"}) / sum(r)', 0],
    ['as a rate alone', 'sum(r{code=~"5..|4.."})', 0],
    ['by labels', 'sum by (pod) (r{code="500"}) / sum by (pod) (r)', 0],
  ])('is known where it has requests, written %s', async (_, query, value) => {
    expect(await sampled(series('code="200"'), query)).toMatchObject({
      kind: 'value',
      value,
      assumed: expect.stringContaining('counts as zero failures'),
    });
  });

  test.each([
    ['it has no series at all', 'other{pod="c-1"} 1\n'],
    ['it has no such label', series('status="200"')],
    ['it was never asked', series('code="200"', 0)],
  ])('is missing where %s', async (_, page) => {
    expect(await sampled(page)).toMatchObject({ kind: 'no-data' });
  });

  test('is missing where the first failure was just read, and has no rate yet', async () => {
    const samples = samplesOf(series('code="200"'));
    append(samples, { __name__: 'r', pod: 'c-1', code: '500' }, NOW - 1_000, 7);
    const query = 'sum(rate(r{code=~"5.."}[5m])) / sum(rate(r[5m]))';
    const { source } = storeWith(samples);
    const [sample] = await source.sample([{ ...measured, query } as BoundQuery], 0, NOW, signal);

    expect(sample).toMatchObject({ kind: 'no-data', why: 'empty' });
  });

  test('is what it is where there are failures', async () => {
    const sample = await sampled(series('code="200"', 90) + series('code="500"', 10));

    expect(sample).toMatchObject({ kind: 'value', value: 0.1 });
    expect(sample).not.toHaveProperty('assumed');
  });
});

describe('the share of successes of a version that had none', () => {
  const SHARE = 'sum(r{pod=~"c-.*", code=~"2.."}) / sum(r{pod=~"c-.*"})';
  const judged = async (page: string, query: string) => {
    const { source } = storeWith(samplesOf(page));
    const asked = { ...measured, query, failsAtZero: true } as BoundQuery;
    return (await source.sample([asked], 0, Date.now(), signal))[0];
  };

  test.each([SHARE, '100 * sum(r{code!~"5.."}) / sum(r)'])('is 0 in %s', async (query) => {
    expect(await judged(series('code="500"'), query)).toMatchObject({ kind: 'value', value: 0 });
  });

  test.each([
    ['it has no such label', series('status="500"'), SHARE],
    ['it was never asked', series('code="500"', 0), SHARE],
    ['the query is no share', series('code="500"'), 'sum(r{code="200"}) + sum(r)'],
    ['a bucket is lacking', series('le="1"'), 'sum(r{le="0.5"}) / sum(r)'],
  ])('is missing where %s', async (_, page, query) => {
    expect(await judged(page, query)).toMatchObject({ kind: 'no-data' });
  });

  test.each([
    ['with the allowance for a failing stable', SHARE, 0.99, 'failing-stable'],
    ['for good where 0 could pass', SHARE, null, undefined],
    ['for good where the query is no share', 'sum(r{code="200"}) + sum(r)', 0.99, undefined],
  ])('is refused for stable %s', async (_, query, min, allow) => {
    const { source } = storeWith(samplesOf(series('code="500"')));
    const { findings } = await source.check([{ ...measured, query, limits: { min, max: null } } as BoundQuery], signal);

    expect(findings.map((one) => [one.severity, one.code, one.allow])).toEqual([['error', 'metric-not-found', allow]]);
  });

  test('is missing where 0 could pass', async () => {
    expect(await sampled(series('code="500"'), SHARE)).toMatchObject({ kind: 'no-data' });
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
])('nothing is assumed in %s', (query) => {
  expect(zeroFillErrorSeries(query)).toBeNull();
});
