import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkValueAgainstThresholds } from '../../../src/analysis/threshold.ts';
import type { BoundQuery } from '../../../src/model/sample.ts';
import { cases } from '../../many.ts';
import { measured, NOW, signal } from '../providers/pods.ts';
import { samplesOf, storeWith } from '../providers/stores.ts';
import { readGate } from './gate.ts';

const SEEDED = { seed: 20_261_226, numRuns: cases(200, 2_000) };

const one = fc.constantFrom;

/** What says nothing about the meaning of a query. */
const style = fc.record({
  quote: one('"', "'", '`'),
  gap: one('', ' ', '\n  ', ' # times 100 / 1000, $id [5m]\n'),
  sum: one('sum', 'sum BY (job)', 'sum without (code, outcome, grpc_status)'),
  isNameInside: fc.boolean(),
  isReversed: fc.boolean(),
  isWrapped: fc.boolean(),
});

type Style = typeof style extends fc.Arbitrary<infer T> ? T : never;

const sumOf = (status: string | null, { quote, gap, sum, isNameInside, isReversed, isWrapped }: Style): string => {
  const all = ['pod=~"{{pods}}"', 'route="/p/$id"', ...(status === null ? [] : [status])];
  const matchers = [...(isNameInside ? ['__name__="r"'] : []), ...(isReversed ? all.toReversed() : all)];
  const text = `${sum}(${gap}${isNameInside ? '' : 'r'}{${matchers.join(`,${gap}`).replaceAll('"', quote)}})`;
  return isWrapped ? `(${text})` : text;
};

const hundred = one('100', '100.0', '1e2', '1E+02', '0x64', '(10 * 10)', '(100)');

/** Each gives the quotient as a percentage. */
const percentage = one<(part: string, all: string, hundred: string) => string>(
  (part, all, h) => `${h} * ${part} / ${all}`,
  (part, all, h) => `${part} / ${all} * ${h}`,
  (part, all, h) => `${part}*${h}/${all}`,
  (part, all, h) => `${h} * (${part} / (${all} > 0))`,
  (part, all, h) => `${part} / (${all} / ${h})`,
  (part, all) => `${part} / ${all} / 0.01`,
);

const SPELLINGS = [
  { good: 'code!~"5.."', bad: 'code=~"5.."' },
  { good: 'code="200"', bad: 'code!="200"' },
  { good: 'outcome="SUCCESS"', bad: 'outcome="SERVER_ERROR"' },
  { good: 'grpc_status="0"', bad: 'grpc_status=~"2|4|13"' },
  { good: 'grpc_status!="2"', bad: 'grpc_status="2"' },
] as const;

/** "At most `tolerated` percent may fail", as a success rate or an error rate, a ratio or a percentage. */
const gate = fc
  .record({
    styles: fc.tuple(style, style),
    spelling: one(...SPELLINGS),
    hundred,
    percentage,
    isPercent: fc.boolean(),
    countsErrors: fc.boolean(),
    isComplement: fc.boolean(),
    hasSign: fc.boolean(),
  })
  .map((form) => (tolerated: number) => {
    const { styles, spelling, isPercent, countsErrors, isComplement } = form;
    const part = sumOf(countsErrors ? spelling.bad : spelling.good, styles[0]);
    const all = sumOf(null, { ...styles[1], sum: styles[0].sum });
    const quotient = isPercent ? form.percentage(part, all, form.hundred) : `${part} / ${all}`;
    const query = isComplement ? `${isPercent ? form.hundred : 1} - ${quotient}` : quotient;
    const [key, percent] = countsErrors === isComplement ? ['min', 100 - tolerated] : ['max', tolerated];
    return { query, limits: { [key]: form.hasSign ? `${percent}%` : percent / (isPercent ? 1 : 100) } };
  });

const pageOf = (failed: number): string => {
  const line = (labels: string, value: number): string =>
    value === 0 ? '' : `r{job="j",pod="c-1",route="/p/$id",${labels}} ${value}\n`;
  return (
    line('code="200",outcome="SUCCESS",grpc_status="0"', 1000 - failed) +
    line('code="500",outcome="SERVER_ERROR",grpc_status="2"', failed)
  );
};

describe('equivalent queries', () => {
  test('give the same outcome, which is that of the error rate', async () => {
    const property = fc.asyncProperty(gate, one(0.5, 1, 5), one(0, 3, 20, 500), async (write, tolerated, failed) => {
      const { query, limits } = write(tolerated);
      const { metric, errors, warnings } = readGate(query, limits);
      expect({ query, errors, warnings }).toEqual({ query: metric?.query, errors: [], warnings: [] });
      if (metric === null) return;

      const bound = { ...measured, query: metric.query.replaceAll('{{pods}}', 'c-.*') } as BoundQuery;
      const [sample] = await storeWith(samplesOf(pageOf(failed))).source.sample([bound], 0, NOW, signal);

      const outcome = sample?.kind === 'value' ? checkValueAgainstThresholds(metric, sample.value, null).kind : sample;
      expect(outcome, query).toBe(failed / 10 > tolerated ? 'failed' : 'fine');
    });

    await fc.assert(property, SEEDED);
  });

  test('convert a time to the same limit', () => {
    const thousand = one('1000', '1000.0', '1e3', '1_000', '(10 ^ 3)');
    const toMs = one<(query: string, thousand: string) => string>(
      (query, t) => `${query} * ${t}`,
      (query, t) => `${t}*(${query})`,
      (query, t) => `max(${query} * ${t}) # in ms`,
      (query, t) => `(${query} > 0) / (1 / ${t})`,
    );
    const seconds = one(
      'histogram_quantile(0.99, sum by (le) (rate(d_seconds_bucket{pod=~"{{pods}}", port="1000"}[5m])))',
      'sum(rate(d_seconds_sum{pod=~"{{pods}}"}[5m])) / sum(rate(d_seconds_count{pod=~"{{pods}}"}[5m]))',
      'max({__name__="d_seconds", pod=~"{{pods}}", timer="wait_ms"})',
    );
    const property = fc.property(seconds, toMs, thousand, one('250ms', '0.25s'), (query, convert, t, max) => {
      expect(readGate(query, { max }).metric?.max).toBe(0.25);
      expect(readGate(convert(query, t), { max }).metric?.max).toBe(250);
    });

    fc.assert(property, SEEDED);
  });
});
