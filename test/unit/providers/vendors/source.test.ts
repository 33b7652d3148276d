import { describe, expect, test } from 'vitest';
import { type Behind, openStore, standIn } from '../../../conformance/count-store-subject.ts';
import { naming } from '../findings.ts';

/** Datadog, which tells these requests of stable, bucket by bucket: one list for each look. */
const telling = (...looks: (readonly number[])[]) => {
  const behind = standIn('datadog');
  const answer: Behind['answer'] = async () => {
    const pointlist = (looks.shift() ?? []).map((count, index) => [behind.origin + index * 60_000, count]);
    return {
      status: 200,
      retryAfterMs: null,
      body: JSON.stringify({ status: 'ok', series: [{ query_index: 0, pointlist }] }),
    };
  };
  return openStore({ ...behind, answer });
};

describe('a store of buckets', () => {
  test('is asked once for each bucket, however often it is sampled', async () => {
    const store = telling([10]);

    expect(await store.counts(1)).toEqual(await store.counts(1));
    expect(store.requests()).toBe(1);
  });

  test('has totals that do not fall when it takes a count back', async () => {
    const store = telling([100], [40, 10]);
    await store.counts(1);
    const [stable] = await store.counts(2);

    expect(stable?.kind === 'counters' && stable.requests[0]?.points.map(([, total]) => total)).toEqual([0, 100, 110]);
  });

  test.each([
    ['counter-no-failures', [30, 30], 2],
    ['counter-running-total', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], 10],
    ['counter-fractions', [2.5, 1.3], 2],
    ['metrics-provider-delay 2m', [30, 30], 4],
    ['query-rejected', [30, -1], 2],
  ])('is doubted before the start: %s', async (words, counts, buckets) => {
    const found = (await telling(counts).check(buckets)).map(({ rule, message }) => `${rule} ${message}`);
    expect(found).toContainEqual(naming(...words.split(' ')));
  });

  test('gives no requests when the request for their failures failed', async () => {
    const [well, limited] = [standIn('google'), standIn('google', 'limited')];
    const store = openStore({
      ...well,
      answer: (call) => (call.url.search.includes('response_code') ? limited : well).answer(call),
    });

    expect((await store.counts(1)).map(({ kind }) => kind)).toEqual(['error', 'error']);
  });

  test.each([
    ['newrelic', '/graphql'],
    ['loki', '/loki/api/v1/query_range'],
    ['dynatrace', '/api/v2/'],
  ])('%s is found at an address that was copied with %s', async (name, path) => {
    const [stable] = await openStore({ ...standIn(name), url: `http://127.0.0.1:9${path}` }).counts(1);

    expect(stable?.kind).toBe('no-data');
  });
});
