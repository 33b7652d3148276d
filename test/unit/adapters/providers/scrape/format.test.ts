import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { MAX_EXPOSITION_SERIES, parsePrometheusExposition } from '../../../../../src/adapters/providers/exposition.ts';
import { anyUnicodeString } from '../../../../any-characters.ts';

const PROPERTY_TEST_OPTIONS = { seed: 20_261_121, numRuns: 500 };

const parseToTuples = (text: string) => {
  const result = parsePrometheusExposition(text);
  return result.ok
    ? result.value.map(({ name, labels, value }) => [name, Object.fromEntries(labels), value])
    : result.problem;
};

describe('parsePrometheusExposition', () => {
  test('parses the text format example from the Prometheus documentation', () => {
    const text = String.raw`# HELP http_requests_total The total number of HTTP requests.
# TYPE http_requests_total counter
http_requests_total{method="post",code="200"} 1027 1395066363000
http_requests_total{method="post",code="400"}    3 1395066363000

# Escaping in label values:
msdos_file_access_time_seconds{path="C:\\DIR\\FILE.TXT",error="Cannot find file:\n\"FILE.TXT\""} 1.458255915e9

# Minimalistic line:
metric_without_timestamp_and_labels 12.47

# A weird metric from before the epoch:
something_weird{problem="division by zero"} +Inf -3982045
`;

    expect(parseToTuples(text)).toEqual([
      ['http_requests_total', { method: 'post', code: '200' }, 1027],
      ['http_requests_total', { method: 'post', code: '400' }, 3],
      [
        'msdos_file_access_time_seconds',
        { path: 'C:\\DIR\\FILE.TXT', error: 'Cannot find file:\n"FILE.TXT"' },
        1_458_255_915,
      ],
      ['metric_without_timestamp_and_labels', {}, 12.47],
      ['something_weird', { problem: 'division by zero' }, Number.POSITIVE_INFINITY],
    ]);
  });

  test('parses OpenMetrics, and drops timestamps and exemplars', () => {
    const text = [
      '# TYPE foo histogram',
      '# UNIT foo seconds',
      'foo_bucket{le="0.1"} 8 # {} 0.054',
      'foo_bucket{le="1.0"} 11 1520879607.789 # {trace_id="a } b"} 0.67 1520879607.789',
      'foo_created 1520872607.123',
      'foo_total 17.0 1520879607',
      '# EOF',
      '',
    ].join('\n');

    expect(parseToTuples(text)).toEqual([
      ['foo_bucket', { le: '0.1' }, 8],
      ['foo_bucket', { le: '1.0' }, 11],
      ['foo_created', {}, 1_520_872_607.123],
      ['foo_total', {}, 17],
    ]);
  });

  test.each<[string, unknown]>([
    ['a{b="c",} 1', ['a', { b: 'c' }, 1]],
    ['  a  { b = "c" , d = "e" }  1  ', ['a', { b: 'c', d: 'e' }, 1]],
    ['a{} -0.5', ['a', {}, -0.5]],
    ['a NaN', ['a', {}, Number.NaN]],
    ['a -Inf', ['a', {}, Number.NEGATIVE_INFINITY]],
    ['a inf', ['a', {}, Number.POSITIVE_INFINITY]],
    ['a{b="}"} 1', ['a', { b: '}' }, 1]],
    ['a{b="# no exemplar"} 1', ['a', { b: '# no exemplar' }, 1]],
    ['job:rate:5m 1e-3', ['job:rate:5m', {}, 0.001]],
    ['{"http.requests", "route.name"="/"} 4', ['http.requests', { 'route.name': '/' }, 4]],
    [String.raw`a{b="\x\\n"} 1`, ['a', { b: String.raw`\x\n` }, 1]],
  ])('parses the sample line %s', (line, sample) => {
    expect(parseToTuples(line)).toEqual([sample]);
  });

  test.each([
    '<!doctype html>',
    '{"status":"ok"}',
    'a',
    'a{b="c"}',
    'a{b="c" 1',
    'a{b=c} 1',
    'a{b} 1',
    'a{b="1" c="2"} 1',
    'a{b="1",b="2"} 1',
    'a{,} 1',
    '{} 1',
    '{"a","b"} 1',
    'a{"b"} 1',
    '1a 2',
    'a one',
    'a 0x10',
    'a 1 2 3',
    'a 1 tomorrow',
    `a{b="${'x'.repeat(20_000)}"} 1`,
    `a{${Array.from({ length: 65 }, (_, index) => `l${index}="1"`).join(',')}} 1`,
  ])('rejects the whole exposition for the invalid line %s', (line) => {
    expect(parseToTuples(`good 1\n${line}\n`)).toBe('line 2 is not a valid sample in the Prometheus text format');
  });

  test('rejects samples after `# EOF`', () => {
    expect(parseToTuples('a 1\n# EOF\n\n')).toHaveLength(1);
    expect(parseToTuples('a 1\n# EOF\nb 2\n')).toBe('line 3 comes after `# EOF`');
  });

  test('rejects an exposition with more than 20,000 series', () => {
    const lines = Array.from({ length: MAX_EXPOSITION_SERIES }, (_, index) => `a{b="${index}"} 1`).join('\n');

    expect(parseToTuples(lines)).toHaveLength(MAX_EXPOSITION_SERIES);
    expect(parseToTuples(`${lines}\na 1`)).toBe('it has more than 20000 series');
  });

  test('accepts labels named `__proto__` and `constructor`', () => {
    const result = parsePrometheusExposition('a{__proto__="x",constructor="y"} 1');

    expect(result.ok && [...(result.value[0]?.labels ?? [])]).toEqual([
      ['__proto__', 'x'],
      ['constructor', 'y'],
    ]);
  });

  test('round-trips any escaped label value', async () => {
    const escapeLabelValue = (text: string): string =>
      text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');
    const value = anyUnicodeString(40);

    await fc.assert(
      fc.property(value, value, fc.double({ noNaN: true }), (first, second, number) => {
        const valueText = String(number).replace('Infinity', 'Inf');

        expect(parseToTuples(`m{a="${escapeLabelValue(first)}",b="${escapeLabelValue(second)}"} ${valueText}`)).toEqual(
          [['m', { a: first, b: second }, Number(String(number))]],
        );
      }),
      PROPERTY_TEST_OPTIONS,
    );
  });

  test('never throws on random exposition text', async () => {
    const line = fc.string({ unit: fc.constantFrom(...'ab{}",=\\# 1.eE+-\n\tN'), maxLength: 60 });

    await fc.assert(
      fc.property(line, (text) => {
        expect(['string', 'object']).toContain(typeof parseToTuples(text));
      }),
      PROPERTY_TEST_OPTIONS,
    );
  });
});
