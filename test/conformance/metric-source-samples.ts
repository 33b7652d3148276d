import { describe, expect, test } from 'vitest';
import {
  buildCountedQuery,
  buildLatencyQuery,
  buildMeasuredQuery,
  HISTOGRAM_SERIES,
  POLL_FROM,
  POLL_TO,
  type ProviderHarness,
  type QueryBuilder,
  type ScriptedResponse,
} from './metric-source-subject.ts';

/** Defines the tests of the samples that one poll returns, and that they contain no secrets. */
export const defineProviderSampleTests = (
  name: string,
  { signal, subject, sampleOf, filterPossible }: ProviderHarness,
): void => {
  describe(`${name}: samples`, () => {
    test("returns a query's value with its timestamp", async () => {
      const [sample] = await sampleOf({ kind: 'value', value: 0.25 });

      expect(sample).toMatchObject({ metric: 'latency', version: 'canary', kind: 'value', value: 0.25, at: POLL_TO });
    });

    test.each(['empty', 'nan', 'several'] as const)(
      'returns no data, never 0, if the query result is %s',
      async (kind) => {
        expect(await sampleOf({ kind })).toEqual([
          { metric: 'latency', version: 'canary', kind: 'no-data', why: kind },
        ]);
      },
    );

    test.each(
      filterPossible([
        ['401', { kind: 'status', status: 401 }, 'rejected the credentials'],
        ['403', { kind: 'status', status: 403 }, 'rejected the credentials'],
        ['404', { kind: 'status', status: 404 }, '404'],
        ['500', { kind: 'status', status: 500 }, '500'],
        [
          'a redirect',
          { kind: 'status', status: 302, headers: { location: 'http://127.0.0.1:1/' } },
          'redirects are not followed',
        ],
        ['something broken', { kind: 'broken' }, 'not JSON'],
        ['silence', { kind: 'silent' }, ''],
      ]),
    )(
      'returns `metrics-unreachable` if the metrics provider responds with %s',
      async (_name, scripted, expectedText) => {
        const [sample] = await sampleOf(scripted);

        expect(sample).toMatchObject({
          kind: 'error',
          code: 'metrics-unreachable',
          message: expect.stringContaining(expectedText),
        });
      },
    );

    test('passes on the Retry-After delay of a 429 response', async () => {
      const [sample] = await sampleOf({ kind: 'status', status: 429, headers: { 'retry-after': '9' } });

      expect(sample).toMatchObject({ kind: 'error', code: 'metrics-unreachable', retryAfterMs: 9_000 });
    });

    test('returns an error sample instead of throwing when the poll is aborted', async () => {
      const controller = new AbortController();
      const samples = await subject(
        () => {
          controller.abort();
          return { kind: 'silent' };
        },
        (fixture) => fixture.source.sample([buildMeasuredQuery(fixture)], POLL_FROM, POLL_TO, controller.signal),
      );

      expect(samples).toMatchObject([{ kind: 'error', code: 'metrics-unreachable' }]);
    });
  });

  describe(`${name}: secrets`, () => {
    test.each<[string, ScriptedResponse]>([
      ['a rejected query', { kind: 'invalid' }],
      ['rejected credentials', { kind: 'status', status: 401 }],
      ['a server error', { kind: 'status', status: 500 }],
      ['a partial response', { kind: 'partial', answer: { kind: 'value', value: 1 } }],
      ['a timeout', { kind: 'silent' }],
    ])('keeps secrets out of the message about %s', async (_name, scripted) => {
      const texts = await subject(
        () => scripted,
        async (fixture) => ({
          secret: fixture.secret,
          sample: JSON.stringify(
            await fixture.source.sample([buildMeasuredQuery(fixture)], POLL_FROM, POLL_TO, signal),
          ),
          check: JSON.stringify(await fixture.source.check([buildMeasuredQuery(fixture)], signal)),
        }),
      );

      expect(texts.secret.length).toBeGreaterThan(5);
      expect(texts.sample).not.toContain(texts.secret);
      expect(texts.check).not.toContain(texts.secret);
    });
  });
};

/** Defines the sample tests for a metrics provider that stores time series and has a query language. */
export const defineSeriesSampleTests = (name: string, { signal, subject, sampleOf }: ProviderHarness): void => {
  describe(`${name}: samples of time series`, () => {
    test("returns a counter's raw points with their own timestamps", async () => {
      const points = [
        [POLL_FROM - 5_000, 7],
        [POLL_FROM + 5_250, 9],
      ] as const;

      const [sample] = await sampleOf({ kind: 'counter', points }, buildCountedQuery);

      expect(sample).toMatchObject({ metric: 'errors', version: 'stable', kind: 'counters', requests: [{ points }] });
    });

    test('returns requests and no failures if the failure counter has no series', async () => {
      const [sample] = await subject(
        (query, getFixture) =>
          query.includes(getFixture().failures) ? { kind: 'empty' } : { kind: 'counter', points: [[POLL_FROM, 1]] },
        (fixture) => fixture.source.sample([buildCountedQuery(fixture)], POLL_FROM, POLL_TO, signal),
      );

      expect(sample).toMatchObject({ kind: 'counters', requests: [{ points: [[POLL_FROM, 1]] }], failures: [] });
    });

    test('returns no data if the counters match no series', async () => {
      expect(await sampleOf({ kind: 'empty' }, buildCountedQuery)).toMatchObject([{ kind: 'no-data', why: 'empty' }]);
    });

    test.each<[string, QueryBuilder, ScriptedResponse]>([
      ['of a value', buildMeasuredQuery, { kind: 'value', value: 1 }],
      ['of counters', buildCountedQuery, { kind: 'counter', points: [[POLL_FROM, 1]] }],
      ['of counters that match nothing', buildCountedQuery, { kind: 'empty' }],
      ['of a histogram', buildLatencyQuery, { kind: 'series', series: HISTOGRAM_SERIES }],
    ])('treats a partial response as an error in a sample %s', async (_name, query, answer) => {
      expect(await sampleOf({ kind: 'partial', answer }, query)).toMatchObject([
        { kind: 'error', code: 'metrics-unreachable', message: expect.stringContaining('partial response') },
      ]);
    });

    test('returns an error if only the response for the failure counter is partial', async () => {
      const points = [[POLL_FROM, 1]] as const;
      const [sample] = await subject(
        (query, getFixture) =>
          query.includes(getFixture().failures)
            ? { kind: 'partial', answer: { kind: 'empty' } }
            : { kind: 'counter', points },
        (fixture) => fixture.source.sample([buildCountedQuery(fixture)], POLL_FROM, POLL_TO, signal),
      );

      expect(sample).toMatchObject({ kind: 'error', code: 'metrics-unreachable' });
    });

    test("returns `metric-invalid` with the provider's message for a rejected query", async () => {
      const [sample] = await sampleOf({ kind: 'invalid' });

      expect(sample).toMatchObject({
        kind: 'error',
        code: 'metric-invalid',
        message: expect.stringMatching(/parse error/),
      });
    });

    test('returns one sample per query, in order, even if a query fails', async () => {
      const samples = await subject(
        (query, getFixture) =>
          query.includes(getFixture().measured) ? { kind: 'value', value: 1 } : { kind: 'invalid' },
        (fixture) =>
          fixture.source.sample([buildCountedQuery(fixture), buildMeasuredQuery(fixture)], POLL_FROM, POLL_TO, signal),
      );

      expect(samples.map(({ kind }) => kind)).toEqual(['error', 'value']);
    });
  });
};
