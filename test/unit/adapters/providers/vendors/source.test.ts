import { describe, expect, test } from 'vitest';
import {
  createMockVendorBackend,
  createVendorUnderTest,
  type VendorBackend,
} from '../../../../conformance/count-store-subject.ts';
import { stringWithFragments } from '../findings.ts';

/** Creates a Datadog mock that reports stable's request count per bucket. Each argument is the response to one poll. */
const createScriptedDatadog = (...polls: (readonly number[])[]) => {
  const backend = createMockVendorBackend('datadog');
  const answer: VendorBackend['answer'] = async () => {
    const pointlist = (polls.shift() ?? []).map((count, index) => [backend.origin + index * 60_000, count]);
    return {
      status: 200,
      retryAfterMs: null,
      body: JSON.stringify({ status: 'ok', series: [{ query_index: 0, pointlist }] }),
    };
  };
  return createVendorUnderTest({ ...backend, answer });
};

describe('a vendor that counts in time buckets', () => {
  test('queries the vendor once per bucket, however often it is polled', async () => {
    const vendor = createScriptedDatadog([10]);

    expect(await vendor.counts(1)).toEqual(await vendor.counts(1));
    expect(vendor.requests()).toBe(1);
  });

  test('keeps totals from decreasing if the vendor lowers an earlier count', async () => {
    const vendor = createScriptedDatadog([100], [40, 10]);
    await vendor.counts(1);
    const [stable] = await vendor.counts(2);

    expect(stable?.kind === 'counters' && stable.requests[0]?.points.map(([, total]) => total)).toEqual([0, 100, 110]);
  });

  test.each([
    ['counter-no-failures', [30, 30], 2],
    ['counter-running-total', [1, 2, 3, 4, 5, 6, 7, 8, 9, 10], 10],
    ['counter-fractions', [2.5, 1.3], 2],
    ['metrics-provider-delay 2m', [30, 30], 4],
    ['query-rejected', [30, -1], 2],
  ])('reports suspicious counts in the pre-flight check: %s', async (expectedWords, counts, buckets) => {
    const findingLines = (await createScriptedDatadog(counts).check(buckets)).map(
      ({ rule, message }) => `${rule} ${message}`,
    );
    expect(findingLines).toContainEqual(stringWithFragments(...expectedWords.split(' ')));
  });

  test('returns no request counts if the query for failures fails', async () => {
    const [healthy, limited] = [createMockVendorBackend('google'), createMockVendorBackend('google', 'limited')];
    const vendor = createVendorUnderTest({
      ...healthy,
      answer: (call) => (call.url.search.includes('response_code') ? limited : healthy).answer(call),
    });

    expect((await vendor.counts(1)).map(({ kind }) => kind)).toEqual(['error', 'error']);
  });

  test('keeps a path prefix that equals the start of the API path', async () => {
    const backend = createMockVendorBackend('loki');
    const paths: string[] = [];
    const answer: VendorBackend['answer'] = (call) => {
      paths.push(call.url.pathname);
      return backend.answer(call);
    };
    await createVendorUnderTest({ ...backend, answer, url: 'http://127.0.0.1:9/loki' }).counts(1);

    expect(new Set(paths)).toEqual(new Set(['/loki/loki/api/v1/query_range']));
  });
});
