import { describe, expect, test } from 'vitest';
import {
  buildCountedQuery,
  buildLatencyQuery,
  buildMeasuredQuery,
  HISTOGRAM_SERIES,
  listSeriesIds,
  POLL_FROM,
  POLL_TO,
  type ProviderHarness,
  type ScriptedResponse,
} from './metric-source-subject.ts';

/** Defines the tests for series that several Prometheus replicas scrape, for histogram buckets, and for history. */
export const defineReplicaHistogramAndHistoryTests = (
  name: string,
  { signal, subject, sampleOf, historyOf }: ProviderHarness,
): void => {
  describe(`${name}: samples with several series`, () => {
    test('merges series that differ only in replica labels, with one point per timestamp', async () => {
      const series = [
        {
          labels: { pod: 'a-1', replica: 'b' },
          points: [
            [POLL_FROM - 900, 5],
            [POLL_FROM + 1_100, 7],
          ],
        },
        {
          labels: { pod: 'a-1', replica: 'a' },
          points: [
            [POLL_FROM, 6],
            [POLL_FROM + 1_100, 8],
            [POLL_FROM + 2_000, 9],
          ],
        },
        { labels: { pod: 'a-2', replica: 'a' }, points: [[POLL_FROM, 1]] },
      ] as const;

      const [sample] = await sampleOf({ kind: 'series', series }, buildCountedQuery);

      const requests = sample?.kind === 'counters' ? sample.requests : [];
      expect(new Set(requests.map(({ id }) => id)).size).toBe(2);
      expect(requests.map(({ id }) => id).join()).not.toContain('replica');
      expect(requests.find(({ pod }) => pod === 'a-1')?.points).toEqual([
        [POLL_FROM - 900, 5],
        [POLL_FROM, 6],
        [POLL_FROM + 1_100, 8],
        [POLL_FROM + 2_000, 9],
      ]);
    });

    test("returns only the responding replica's points when two replicas alternate", async () => {
      const answers = [
        [
          [POLL_FROM - 400, 100],
          [POLL_FROM + 4_600, 150],
        ],
        [
          [POLL_FROM - 4_900, 41],
          [POLL_FROM + 100, 97],
        ],
      ] as const;
      let requestCount = 0;

      const [first, second] = await subject(
        (query, getFixture) => {
          if (query.includes(getFixture().failures)) return { kind: 'empty' };
          requestCount += 1;
          return { kind: 'counter', points: answers[requestCount === 1 ? 0 : 1] };
        },
        async (fixture) => {
          const firstPoll = await fixture.source.sample([buildCountedQuery(fixture)], POLL_FROM, POLL_TO, signal);
          return [
            firstPoll[0],
            (await fixture.source.sample([buildCountedQuery(fixture)], POLL_FROM, POLL_TO, signal))[0],
          ];
        },
      );

      expect(first).toMatchObject({ requests: [{ points: answers[0] }] });
      expect(second).toMatchObject({ requests: [{ points: answers[1] }] });
      expect(listSeriesIds(first)).toEqual(listSeriesIds(second));
    });

    test("returns a histogram's buckets with their bounds, under one series id", async () => {
      const [sample] = await sampleOf({ kind: 'series', series: HISTOGRAM_SERIES }, buildLatencyQuery);

      expect(sample).toMatchObject({ metric: 'slow', version: 'stable', kind: 'buckets' });
      const buckets = sample?.kind === 'buckets' ? sample.buckets : [];
      expect([...buckets].sort((a, b) => a.bound - b.bound)).toMatchObject([
        { pod: 'a-1', bound: 0.1, points: [[POLL_FROM, 2]] },
        { pod: 'a-1', bound: 0.5, points: [[POLL_FROM, 5]] },
        { pod: 'a-1', bound: Number.POSITIVE_INFINITY, points: [[POLL_FROM, 6]] },
      ]);
      expect(new Set(listSeriesIds(sample)).size).toBe(1);
    });

    test('returns each bucket once for a histogram that two replicas scrape', async () => {
      const series = HISTOGRAM_SERIES.flatMap(({ labels, points }) => [
        { labels: { ...labels, replica: 'a' }, points },
        { labels: { ...labels, replica: 'b' }, points: points.map(([at, value]) => [at + 400, value] as const) },
      ]);

      const [sample] = await sampleOf({ kind: 'series', series }, buildLatencyQuery);

      const buckets = sample?.kind === 'buckets' ? sample.buckets : [];
      expect(buckets.map(({ bound, points }) => [bound, points.length])).toHaveLength(3);
      expect(buckets.every(({ points }) => points.length === 2)).toBe(true);
      expect(new Set(listSeriesIds(sample)).size).toBe(1);
    });

    test('returns no data for a histogram that matches no series', async () => {
      expect(await sampleOf({ kind: 'empty' }, buildLatencyQuery)).toMatchObject([{ kind: 'no-data', why: 'empty' }]);
    });

    test.each<[string, ScriptedResponse]>([
      ['a native histogram', { kind: 'native-histogram' }],
      ['series without `le` labels', { kind: 'counter', points: [[POLL_FROM, 1]] }],
    ])('returns `metric-invalid` if a latency query finds %s', async (_name, scripted) => {
      expect(await sampleOf(scripted, buildLatencyQuery)).toMatchObject([
        { kind: 'error', code: 'metric-invalid', message: expect.stringContaining('histogram') },
      ]);
    });
  });

  describe(`${name}: history`, () => {
    const points = [0, 5, 10].map((second) => [POLL_FROM + second * 1_000, second * 10] as const);

    test('returns history as raw points, for counters and histograms', async () => {
      expect(await historyOf({ kind: 'counter', points })).toMatchObject([
        { metric: 'errors', version: 'stable', kind: 'counters', requests: [{ points }] },
      ]);
      expect(await historyOf({ kind: 'series', series: HISTOGRAM_SERIES }, buildLatencyQuery)).toMatchObject([
        { metric: 'slow', version: 'stable', kind: 'buckets' },
      ]);
    });

    test('returns each point only once in an hour of history', async () => {
      const [sample] = await historyOf({ kind: 'counter', points }, buildCountedQuery, POLL_FROM - 3_600_000);

      expect(sample).toMatchObject({ kind: 'counters', requests: [{ points }] });
    });

    test('returns no data if the metrics provider has no history for the series', async () => {
      expect(await historyOf({ kind: 'empty' })).toMatchObject([{ kind: 'no-data', why: 'empty' }]);
    });

    test('returns an error sample instead of throwing if the history request fails', async () => {
      expect(await historyOf({ kind: 'status', status: 500 })).toMatchObject([
        { kind: 'error', code: 'metrics-unreachable' },
      ]);
    });

    test('treats a partial response to a history request as an error', async () => {
      expect(await historyOf({ kind: 'partial', answer: { kind: 'counter', points } })).toMatchObject([
        { kind: 'error', code: 'metrics-unreachable', message: expect.stringContaining('partial response') },
      ]);
    });

    test('returns no history for queries that yield a single value', async () => {
      expect(await historyOf({ kind: 'value', value: 1 }, buildMeasuredQuery)).toEqual([]);
    });
  });
};
