import { describe, expect, test } from 'vitest';
import { parseQueryMetric } from './query-metric.ts';
import { VALID_PROMETHEUS_3_QUERIES, VALID_QUERIES } from './valid-queries.ts';

describe('a valid query', () => {
  test.each([...VALID_QUERIES, ...VALID_PROMETHEUS_3_QUERIES])(
    'accepts a valid query unchanged and without a warning: %s',
    (query, thresholds) => {
      const { metric, errors, warnings } = parseQueryMetric(query, thresholds);

      expect({ errors, warnings }).toEqual({ errors: [], warnings: [] });
      expect(metric).toMatchObject({ query, min: null, max: null, ...thresholds });
      expect(metric).not.toHaveProperty('suspectedMistakes');
    },
  );

  test.each([
    ['query-unexpanded-variable', 'max(queue{pod=~"{{pods}}", topic="$share"})', { max: 10 }],
    ['query-regex-as-literal', 'max(queue{pod=~"{{pods}}", status="5.."})', { max: 10 }],
    ['query-version-suffix', 'max(lag{service="{{service}}-primary"})', { max: 10 }],
    ['threshold-unreachable', 'max(wait_seconds{pod=~"{{pods}}"})', { max: 250, unit: 'ms' }],
    ['threshold-unreachable', 'sum(r{pod=~"{{pods}}", code="200"}) / sum(r{pod=~"{{pods}}"})', { max: 0.1 }],
  ])('accepts a suspicious query with the warning %s: %s', (rule, query, thresholds) => {
    const { metric, warnings } = parseQueryMetric(query, thresholds);

    expect(metric).toMatchObject({ query, ...thresholds });
    expect(warnings).toMatchObject([{ rule, severity: 'warning' }]);
  });

  test('accepts a query with a long `offset`, with a note', () => {
    const query = 'sum(r{pod=~"{{pods}}"} offset 1h)';
    const { metric, warnings } = parseQueryMetric(query, { max: 10 });

    expect(metric).toMatchObject({ query, max: 10 });
    expect(warnings).toMatchObject([{ rule: 'query-offset-before-pods', severity: 'note' }]);
  });
});

describe('a threshold with a unit', () => {
  const [SUCCESS_RATE, TOTAL_RATE] = [
    'sum(rate(r{pod=~"{{pods}}", outcome="SUCCESS"}[5m]))',
    'sum(rate(r{pod=~"{{pods}}"}[5m]))',
  ];
  const maxQuery = (name: string): string => `max(${name}{pod=~"{{pods}}"})`;

  test.each([
    [`100.0 * ${SUCCESS_RATE} / ${TOTAL_RATE}`, '99%', 99],
    [`${SUCCESS_RATE} / (${TOTAL_RATE} / 100)`, '99%', 99],
    [`${SUCCESS_RATE} / clamp_min(${TOTAL_RATE}, 100 * 1e-9)`, '99%', 0.99],
    [`${SUCCESS_RATE} / ${TOTAL_RATE} # not * 100`, '99%', 0.99],
    [`round(100 * ${SUCCESS_RATE} / ${TOTAL_RATE}, 0.1) or vector(100)`, '99%', 99],
    [`(${SUCCESS_RATE} + ${maxQuery('tolerated')}) / 2 / ${TOTAL_RATE}`, '90%', 0.9],
    [`${maxQuery('cpu_percent_sum')} / ${maxQuery('cpu_percent_count')}`, '80%', 80],
    [`${maxQuery('memory_bytes')} / 536870912`, '80%', 0.8],
    [`100.0 * ${SUCCESS_RATE} / ${TOTAL_RATE} default 100`, '99%', 99],
    [`${maxQuery('wait_seconds')} * 1000.0`, '500ms', 500],
    [`${maxQuery('wait_seconds')} / 0.001`, '500ms', 500],
    ['max(wait_seconds{pod=~"{{pods}}", queue="retry_ms", port="1000"})', '500ms', 0.5],
    [`${maxQuery('wait_milliseconds_sum')} / ${maxQuery('wait_milliseconds_count')}`, '2s', 2000],
  ])('converts a threshold to the unit of the query %s', (query, min, expectedThreshold) => {
    expect(parseQueryMetric(query, { min }).metric?.min).toBe(expectedThreshold);
  });

  test.each([
    [maxQuery('score'), '5%', 'percent', 5],
    [maxQuery('score'), '5%', 'ratio', 0.05],
    [maxQuery('wait'), '2s', 'ms', 2000],
    [`${maxQuery('wait_seconds')} / 60`, '30s', 'seconds', 30],
    [`${SUCCESS_RATE} / ${TOTAL_RATE} * 1000`, '5%', 'percent', 5],
  ])('requires `unit` to convert a threshold for the query %s', (query, max, unit, expectedThreshold) => {
    expect(parseQueryMetric(query, { max }).errors).toContain('metrics[0].unit');
    expect(parseQueryMetric(query, { max, unit }).metric?.max).toBe(expectedThreshold);
  });

  test.each([
    [`${maxQuery('memory_bytes')} / 536870912`, {}, 1],
    [`${maxQuery('memory_bytes')} / 536870912`, { unit: 'ratio' }, 0],
    [`${SUCCESS_RATE} / ${TOTAL_RATE} default 0`, {}, 1],
    [`${SUCCESS_RATE} / ${TOTAL_RATE}`, { unit: '%' }, 1],
    [`${SUCCESS_RATE} / ${TOTAL_RATE}`, {}, 0],
  ])("warns only if a threshold's conversion is a guess or contradicts `unit`: %s %j", (query, keys, count) => {
    expect(parseQueryMetric(query, { min: '80%', ...keys }).warnings).toHaveLength(count);
  });

  test('`unit: percent` overrides an inferred ratio but not a proven one, and `unit: %` does not', () => {
    const inferredRatio = `${maxQuery('good')} / ${maxQuery('all')}`;

    expect(parseQueryMetric(inferredRatio, { min: '99%', unit: 'percent' }).metric?.min).toBe(99);
    expect(parseQueryMetric(inferredRatio, { min: '99%', unit: '%' }).metric?.min).toBe(0.99);
    expect(parseQueryMetric(`${SUCCESS_RATE} / ${TOTAL_RATE}`, { min: '99%', unit: 'percent' }).metric?.min).toBe(0.99);
  });
});
