import { describe, expect, test } from 'vitest';
import { countUnansweredRequests } from '../../../../../src/adapters/providers/vendors/cloudwatch.ts';
import {
  CANARY_POD_NAME,
  createMockVendorBackend,
  createVendorUnderTest,
  type VendorUnderTest,
} from '../../../../conformance/count-store-subject.ts';
import { STATUS_HANGS } from '../../../../sandbox/app/scenario.ts';
import { ALB_UNANSWERED_METRIC } from '../../../../sandbox/stores/usages.ts';

const MINUTE = 60_000;

/** Counts unanswered requests from one `[requests, responses]` pair per minute, at a latency of 100 ms. */
const countUnansweredPerMinute = (...minutes: (readonly [number, number])[]): readonly number[] =>
  countUnansweredRequests(
    minutes.map(([requests, responses]) => ({ requests, responses, latencyMs: responses > 0 ? 100 : 0 })),
    MINUTE,
  ).map(({ count }) => count);

describe('countUnansweredRequests', () => {
  test('counts every request as unanswered if a version never responds', () => {
    expect(countUnansweredPerMinute([50, 0], [60, 0])).toEqual([50, 60]);
  });

  test('subtracts the in-flight allowance only once, so a small steady loss is counted', () => {
    expect(countUnansweredPerMinute([6_000, 5_980], [6_000, 5_980], [6_000, 5_980])).toEqual([0, 7, 20]);
  });

  test('counts no unanswered requests for a burst that is answered in the next minute', () => {
    expect(countUnansweredPerMinute([600, 600], [1_100, 600], [600, 1_100])).toEqual([0, 0, 0]);
  });

  test('counts no unanswered requests if traffic starts at the end of a minute', () => {
    expect(countUnansweredPerMinute([20, 10], [6_000, 6_000])).toEqual([0, 0]);
  });

  test("does not carry an earlier canary's unanswered requests over to the next", () => {
    expect(countUnansweredPerMinute([6_000, 3_000], [0, 0], [10, 10]).slice(1)).toEqual([0, 0]);
  });
});

describe("CloudWatch's `unanswered`", () => {
  const createCloudWatch = (): VendorUnderTest =>
    createVendorUnderTest({
      ...createMockVendorBackend('cloudwatch'),
      inputs: { metrics: JSON.stringify([ALB_UNANSWERED_METRIC]) },
    });
  /** Adds evenly spaced requests to the canary. `from` and `to` are in seconds. */
  const addCanaryRequests = (
    vendor: VendorUnderTest,
    from: number,
    to: number,
    rps: number,
    latencyMs: number,
    codes = [200],
  ) =>
    vendor.add(
      Array.from({ length: (to - from) * rps }, (_, index) => ({
        at: vendor.origin + 1000 * (from + index / rps),
        pod: CANARY_POD_NAME,
        code: codes[index % codes.length] ?? 200,
        latencyMs,
      })),
    );
  const pollCanaryTotals = async (vendor: VendorUnderTest, buckets: number): Promise<readonly number[] | undefined> => {
    const [, canary] = await vendor.counts(buckets);
    if (canary?.kind !== 'counters') return undefined;
    return [canary.requests, canary.failures].map(([series]) => series?.points.at(-1)?.[1] ?? 0);
  };

  test.each([2, 30, 57, 59])("counts no failures if a slow app's traffic rises tenfold at second %i", async (at) => {
    const vendor = createCloudWatch();
    await addCanaryRequests(vendor, at, 120 + at, 5, 3_000, [200, 302, 404, 500]);
    await addCanaryRequests(vendor, 120 + at, 300, 50, 3_000, [200, 302, 404, 500]);
    for (const buckets of [1, 2, 3, 4]) await vendor.counts(buckets);

    expect(await pollCanaryTotals(vendor, 5)).toEqual([600 + (180 - at) * 50, 0]);
  });

  test('withholds a minute with missing responses, and its requests, until the next minute confirms it', async () => {
    const vendor = createCloudWatch();
    await addCanaryRequests(vendor, 0, 60, 10, 1);
    await addCanaryRequests(vendor, 60, 180, 10, 1, [200, STATUS_HANGS]);

    expect(await pollCanaryTotals(vendor, 2)).toEqual([600, 0]);
    expect(await pollCanaryTotals(vendor, 3)).toEqual([1_200, 299]);
  });
});
