import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../../../src/base/model/sample.ts';
import { checkThresholds } from '../../../../src/core/analysis/thresholds/threshold.ts';
import { chooseCaseCount, sampleCombinations } from '../../../case-sampling.ts';
import { POD_MEASURED_QUERY, SCRAPE_START_TIME, scrapeSignal } from '../../adapters/providers/pods.ts';
import { buildSamplesFromExposition, createInMemoryPrometheus } from '../../adapters/providers/stores.ts';
import { parseQueryMetric } from '../query-metric.ts';

const PROPERTY_OPTIONS = { seed: 20_261_226, numRuns: chooseCaseCount(200, 2_000) };

const anyOf = fc.constantFrom;

/** Generates formatting choices that do not change the meaning of a PromQL query. */
const anyQueryStyle = fc.record({
  quote: anyOf('"', "'", '`'),
  gap: anyOf('', ' ', '\n  ', ' # times 100 / 1000, $id [5m]\n'),
  sum: anyOf('sum', 'sum BY (job)', 'sum without (code, outcome, grpc_status)'),
  isNameInside: fc.boolean(),
  isReversed: fc.boolean(),
  isWrapped: fc.boolean(),
});

type QueryStyle = typeof anyQueryStyle extends fc.Arbitrary<infer T> ? T : never;

const buildSumQuery = (
  status: string | null,
  { quote, gap, sum, isNameInside, isReversed, isWrapped }: QueryStyle,
): string => {
  const labelMatchers = ['pod=~"{{pods}}"', 'route="/p/$id"', ...(status === null ? [] : [status])];
  const matchers = [
    ...(isNameInside ? ['__name__="r"'] : []),
    ...(isReversed ? labelMatchers.toReversed() : labelMatchers),
  ];
  const text = `${sum}(${gap}${isNameInside ? '' : 'r'}{${matchers.join(`,${gap}`).replaceAll('"', quote)}})`;
  return isWrapped ? `(${text})` : text;
};

const anySpellingOf100 = anyOf('100', '100.0', '1e2', '1E+02', '0x64', '(10 * 10)', '(100)');

/** Generates equivalent ways to write `part / total` as a percentage. */
const anyPercentageFormula = anyOf<(part: string, total: string, hundred: string) => string>(
  (part, total, hundred) => `${hundred} * ${part} / ${total}`,
  (part, total, hundred) => `${part} / ${total} * ${hundred}`,
  (part, total, hundred) => `${part}*${hundred}/${total}`,
  (part, total, hundred) => `${hundred} * (${part} / (${total} > 0))`,
  (part, total, hundred) => `${part} / (${total} / ${hundred})`,
  (part, total) => `${part} / ${total} / 0.01`,
);

const STATUS_MATCHERS = [
  { good: 'code!~"5.."', bad: 'code=~"5.."' },
  { good: 'code="200"', bad: 'code!="200"' },
  { good: 'outcome="SUCCESS"', bad: 'outcome="SERVER_ERROR"' },
  { good: 'grpc_status="0"', bad: 'grpc_status=~"2|4|13"' },
  { good: 'grpc_status!="2"', bad: 'grpc_status="2"' },
] as const;

/**
 * Generates a query and threshold that mean "at most `tolerated` percent may fail": a success or error rate, as a ratio
 * or percentage.
 */
const anyErrorRateQuery = fc
  .record({
    styles: fc.tuple(anyQueryStyle, anyQueryStyle),
    spelling: anyOf(...STATUS_MATCHERS),
    hundred: anySpellingOf100,
    percentage: anyPercentageFormula,
    isPercent: fc.boolean(),
    countsErrors: fc.boolean(),
    isComplement: fc.boolean(),
    hasSign: fc.boolean(),
  })
  .map((form) => (tolerated: number) => {
    const { styles, spelling, isPercent, countsErrors, isComplement } = form;
    const part = buildSumQuery(countsErrors ? spelling.bad : spelling.good, styles[0]);
    const total = buildSumQuery(null, { ...styles[1], sum: styles[0].sum });
    const quotient = isPercent ? form.percentage(part, total, form.hundred) : `${part} / ${total}`;
    const query = isComplement ? `${isPercent ? form.hundred : 1} - ${quotient}` : quotient;
    const [key, percent] = countsErrors === isComplement ? ['min', 100 - tolerated] : ['max', tolerated];
    return { query, limits: { [key]: form.hasSign ? `${percent}%` : percent / (isPercent ? 1 : 100) } };
  });

const buildMetricsText = (failed: number): string => {
  const formatSample = (labels: string, value: number): string =>
    value === 0 ? '' : `r{job="j",pod="c-1",route="/p/$id",${labels}} ${value}\n`;
  return (
    formatSample('code="200",outcome="SUCCESS",grpc_status="0"', 1000 - failed) +
    formatSample('code="500",outcome="SERVER_ERROR",grpc_status="2"', failed)
  );
};

describe('equivalent queries', () => {
  test('equivalent error-rate queries all pass or fail according to the actual error rate', async () => {
    const property = fc.property(
      anyErrorRateQuery,
      anyOf(0.5, 1, 5),
      anyOf(0, 3, 20, 500),
      async (buildQuery, tolerated, failed) => {
        const { query, limits } = buildQuery(tolerated);
        const { metric, errors, warnings } = parseQueryMetric(query, limits);
        expect({ query, errors, warnings }).toEqual({ query: metric?.query, errors: [], warnings: [] });
        if (metric === null) return;

        const boundQuery = { ...POD_MEASURED_QUERY, query: metric.query.replaceAll('{{pods}}', 'c-.*') } as BoundQuery;
        const [sample] = await createInMemoryPrometheus(
          buildSamplesFromExposition(buildMetricsText(failed)),
        ).source.sample([boundQuery], 0, SCRAPE_START_TIME, scrapeSignal);

        const outcome = sample?.kind === 'value' ? checkThresholds(metric, sample.value, null).kind : sample;
        expect(outcome, query).toBe(failed / 10 > tolerated ? 'failed' : 'fine');
      },
    );

    await fc.assert(property, PROPERTY_OPTIONS);
  });

  test("converts a duration threshold to the query's unit, however the query scales seconds to ms", () => {
    const spellingsOf1000 = ['1000', '1000.0', '1e3', '1_000', '(10 ^ 3)'];
    const conversionsToMs: readonly ((query: string, thousand: string) => string)[] = [
      (query, factor) => `${query} * ${factor}`,
      (query, factor) => `${factor}*(${query})`,
      (query, factor) => `max(${query} * ${factor}) # in ms`,
      (query, factor) => `(${query} > 0) / (1 / ${factor})`,
    ];
    const queriesInSeconds = [
      'histogram_quantile(0.99, sum by (le) (rate(d_seconds_bucket{pod=~"{{pods}}", port="1000"}[5m])))',
      'sum(rate(d_seconds_sum{pod=~"{{pods}}"}[5m])) / sum(rate(d_seconds_count{pod=~"{{pods}}"}[5m]))',
      'max({__name__="d_seconds", pod=~"{{pods}}", timer="wait_ms"})',
    ];
    const conversions = sampleCombinations(conversionsToMs, spellingsOf1000, (convert, factor) => ({
      convert,
      factor,
    }));

    for (const query of queriesInSeconds)
      for (const max of ['250ms', '0.25s']) {
        expect(parseQueryMetric(query, { max }).metric?.max, query).toBe(0.25);
        for (const queryInMs of conversions.map(({ convert, factor }) => convert(query, factor)))
          expect(parseQueryMetric(queryInMs, { max }).metric?.max, queryInMs).toBe(250);
      }
  });
});
