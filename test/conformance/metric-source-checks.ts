import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../src/base/model/sample.ts';
import {
  buildCountedQuery,
  buildLatencyQuery,
  buildMeasuredQuery,
  HISTOGRAM_SERIES,
  POLL_FROM,
  type ProviderFixture,
  type ProviderHarness,
  type ScriptedResponse,
} from './metric-source-subject.ts';

/** Defines the tests of a metrics provider's pre-flight check. */
export const defineProviderCheckTests = (
  name: string,
  { signal, subject, checkOf, filterPossible }: ProviderHarness,
): void => {
  describe(`${name}: pre-flight check`, () => {
    test('reports no findings for a query that returns a value', async () => {
      expect((await checkOf({ kind: 'value', value: 1 })).findings).toEqual([]);
    });

    test.each(
      filterPossible([
        ['several series', { kind: 'several' }, 'metric-invalid'],
        ['no series', { kind: 'empty' }, 'metric-not-found'],
        ['a refusal of the query', { kind: 'invalid' }, 'metric-invalid'],
        ['rejected credentials', { kind: 'status', status: 401 }, 'metrics-unreachable'],
        ['a timeout', { kind: 'silent' }, 'metrics-unreachable'],
        ['an answer that is not all', { kind: 'partial', answer: { kind: 'value', value: 1 } }, 'metrics-unreachable'],
      ]),
    )('reports the matching error code for %s', async (_name, scripted, code) => {
      const { findings } = await checkOf(scripted);

      expect(findings).toMatchObject([{ severity: 'error', code }]);
    });

    test('warns if a query returns NaN', async () => {
      expect((await checkOf({ kind: 'nan' })).findings).toMatchObject([
        { severity: 'warning', code: 'metric-not-found' },
      ]);
    });

    test('reports an unreachable metrics provider only once for several queries', async () => {
      const { findings } = await subject(
        () => ({ kind: 'status', status: 503 }),
        (fixture) =>
          fixture.source.check(
            [
              buildMeasuredQuery(fixture),
              fixture.endpoint?.kind === 'external' ? buildMeasuredQuery(fixture) : buildCountedQuery(fixture),
            ],
            signal,
          ),
      );

      expect(findings).toMatchObject([{ code: 'metrics-unreachable' }]);
    });

    test('returns a minimum interval between polls', async () => {
      expect((await checkOf({ kind: 'value', value: 1 })).minPollIntervalMs).toBeGreaterThan(0);
    });
  });
};

/** Defines the pre-flight check tests for a metrics provider that stores time series and has a query language. */
export const defineSeriesCheckTests = (name: string, { signal, subject, checkOf }: ProviderHarness): void => {
  describe(`${name}: pre-flight check of time series`, () => {
    test("derives the scrape interval from a counter's raw points", async () => {
      const points = [0, 15, 30, 45].map((second): [number, number] => [POLL_FROM + second * 1_000, second]);

      const { scrapeIntervalMs } = await checkOf({ kind: 'counter', points }, buildCountedQuery);

      expect(scrapeIntervalMs).toBe(15_000);
    });

    test('accepts a histogram, and derives the scrape interval from its points', async () => {
      const series = HISTOGRAM_SERIES.map(({ labels }) => ({
        labels,
        points: [0, 15, 30, 45].map((second) => [POLL_FROM + second * 1_000, second] as const),
      }));

      expect(await checkOf({ kind: 'series', series }, buildLatencyQuery)).toMatchObject({
        findings: [],
        scrapeIntervalMs: 15_000,
      });
    });

    test.each<[string, ScriptedResponse, string, string]>([
      ['with no data', { kind: 'empty' }, 'metric-not-found', 'no data'],
      ['in the native format', { kind: 'native-histogram' }, 'metric-invalid', 'native'],
      ['without `le` labels', { kind: 'counter', points: [[POLL_FROM, 1]] }, 'metric-invalid', '`le`'],
      ['without +Inf', { kind: 'series', series: HISTOGRAM_SERIES.slice(0, -1) }, 'metric-invalid', '+Inf'],
    ])('reports an error for a histogram %s', async (_name, scripted, code, expectedText) => {
      expect((await checkOf(scripted, buildLatencyQuery)).findings).toMatchObject([
        { severity: 'error', code, message: expect.stringContaining(expectedText) },
      ]);
    });

    test('suggests the nearest bounds if the histogram lacks the configured `bound`', async () => {
      const buildQueryWithBound =
        (bound: number | null) =>
        (fixture: ProviderFixture): BoundQuery => ({
          ...buildLatencyQuery(fixture),
          kind: 'latency',
          histogram: fixture.histogram,
          bound,
        });
      const checkBound = async (bound: number | null) =>
        (await checkOf({ kind: 'series', series: HISTOGRAM_SERIES }, buildQueryWithBound(bound))).findings;

      expect(await checkBound(0.5)).toEqual([]);
      expect(await checkBound(null)).toEqual([]);
      expect(await checkBound(0.3)).toMatchObject([
        { code: 'metric-invalid', where: 'metric "slow"', advice: expect.stringContaining('0.1 and 0.5') },
      ]);
      expect(await checkBound(2)).toMatchObject([{ advice: expect.stringMatching(/: 0\.5\.$/) }]);
    });

    test('reports no findings if the failure counter has no series', async () => {
      const { findings } = await subject(
        (query, getFixture) =>
          query.includes(getFixture().failures) ? { kind: 'empty' } : { kind: 'counter', points: [[POLL_FROM, 1]] },
        (fixture) => fixture.source.check([buildCountedQuery(fixture)], signal),
      );

      expect(findings).toEqual([]);
    });
  });
};
