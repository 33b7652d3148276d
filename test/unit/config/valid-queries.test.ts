import { describe, expect, test } from 'vitest';
import { readGate } from './gate.ts';
import { VALID_QUERIES, VALID_SINCE_3 } from './valid-queries.ts';

describe('a valid query', () => {
  test.each([...VALID_QUERIES, ...VALID_SINCE_3])('passes unchanged and without a warning: %s', (query, limits) => {
    const { metric, errors, warnings } = readGate(query, limits);

    expect({ errors, warnings }).toEqual({ errors: [], warnings: [] });
    expect(metric).toMatchObject({ query, min: null, max: null, ...limits });
    expect(metric).not.toHaveProperty('stableChecks');
  });

  test.each([
    ['query-unexpanded-variable', 'max(queue{pod=~"{{pods}}", topic="$share"})', { max: 10 }],
    ['query-regex-as-literal', 'max(queue{pod=~"{{pods}}", status="5.."})', { max: 10 }],
    ['query-offset-before-pods', 'sum(r{pod=~"{{pods}}"} offset 1h)', { max: 10 }],
    ['query-version-suffix', 'max(lag{service="{{service}}-primary"})', { max: 10 }],
    ['threshold-unreachable', 'max(wait_seconds{pod=~"{{pods}}"})', { max: 250, unit: 'ms' }],
    ['threshold-unreachable', 'sum(r{pod=~"{{pods}}", code="200"}) / sum(r{pod=~"{{pods}}"})', { max: 0.1 }],
  ])('gets the warning %s, and no error: %s', (rule, query, limits) => {
    const { metric, warnings } = readGate(query, limits);

    expect(metric).toMatchObject({ query, ...limits });
    expect(warnings).toMatchObject([{ rule, severity: 'warning' }]);
  });
});

describe('an invalid query that can be corrected', () => {
  test('gets a warning, and keeps the label values that were valid', () => {
    const { metric, warnings } = readGate('sum(rate(r{pod=~"{{pods}}", title="it’s"}[$__range]))', { max: 1 });

    expect(metric?.query).toBe('sum(rate(r{pod=~"{{pods}}", title="it’s"}[{{window}}]))');
    expect(warnings).toMatchObject([
      { rule: 'query-normalised', message: expect.stringContaining(metric?.query ?? '') },
    ]);
  });
});

describe('a limit with a unit', () => {
  const [OK, ALL] = ['sum(rate(r{pod=~"{{pods}}", outcome="SUCCESS"}[5m]))', 'sum(rate(r{pod=~"{{pods}}"}[5m]))'];
  const of = (name: string): string => `max(${name}{pod=~"{{pods}}"})`;

  test.each([
    [`100.0 * ${OK} / ${ALL}`, '99%', 99],
    [`${OK} / (${ALL} / 100)`, '99%', 99],
    [`${OK} / clamp_min(${ALL}, 100 * 1e-9)`, '99%', 0.99],
    [`${OK} / ${ALL} # not * 100`, '99%', 0.99],
    [`round(100 * ${OK} / ${ALL}, 0.1) or vector(100)`, '99%', 99],
    [`(${OK} + ${of('tolerated')}) / 2 / ${ALL}`, '90%', 0.9],
    [`${of('cpu_percent_sum')} / ${of('cpu_percent_count')}`, '80%', 80],
    [`${of('memory_bytes')} / 536870912`, '80%', 0.8],
    [`100.0 * ${OK} / ${ALL} default 100`, '99%', 99],
    [`${of('wait_seconds')} * 1000.0`, '500ms', 500],
    [`${of('wait_seconds')} / 0.001`, '500ms', 500],
    ['max(wait_seconds{pod=~"{{pods}}", queue="retry_ms", port="1000"})', '500ms', 0.5],
    [`${of('wait_milliseconds_sum')} / ${of('wait_milliseconds_count')}`, '2s', 2000],
  ])('is converted to the unit of %s', (query, min, applied) => {
    expect(readGate(query, { min }).metric?.min).toBe(applied);
  });

  test.each([
    [of('score'), '5%', 'percent', 5],
    [of('score'), '5%', 'ratio', 0.05],
    [of('wait'), '2s', 'ms', 2000],
    [`${of('wait_seconds')} / 60`, '30s', 'seconds', 30],
    [`${OK} / ${ALL} * 1000`, '5%', 'percent', 5],
  ])('needs `unit` for %s', (query, max, unit, applied) => {
    expect(readGate(query, { max }).errors).toContain('metrics[0].unit');
    expect(readGate(query, { max, unit }).metric?.max).toBe(applied);
  });

  test.each([
    [`${of('memory_bytes')} / 536870912`, {}, 1],
    [`${of('memory_bytes')} / 536870912`, { unit: 'ratio' }, 0],
    [`${OK} / ${ALL} default 0`, {}, 1],
    [`${OK} / ${ALL}`, { unit: '%' }, 1],
    [`${OK} / ${ALL}`, {}, 0],
  ])('gets a warning if it is converted on a guess or against `unit`: %s %j', (query, keys, count) => {
    expect(readGate(query, { min: '80%', ...keys }).warnings).toHaveLength(count);
  });

  test('follows the name of a unit against an inference, but not a label, and nothing against a proof', () => {
    const inferred = `${of('good')} / ${of('all')}`;

    expect(readGate(inferred, { min: '99%', unit: 'percent' }).metric?.min).toBe(99);
    expect(readGate(inferred, { min: '99%', unit: '%' }).metric?.min).toBe(0.99);
    expect(readGate(`${OK} / ${ALL}`, { min: '99%', unit: 'percent' }).metric?.min).toBe(0.99);
  });
});
