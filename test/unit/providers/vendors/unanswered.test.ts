import { describe, expect, test } from 'vitest';
import { countUnansweredRequests } from '../../../../src/providers/vendors/cloudwatch.ts';
import { CANARY, type Opened, openStore, standIn } from '../../../conformance/count-store-subject.ts';
import { HANGS } from '../../../sandbox/app/scenario.ts';
import { ALB_UNANSWERED } from '../../../sandbox/stores/usages.ts';

const MINUTE = 60_000;

/** Minutes of `[requests, responses]` at 100 ms. */
const countsOf = (...minutes: (readonly [number, number])[]): readonly number[] =>
  countUnansweredRequests(
    minutes.map(([requests, responses]) => ({ requests, responses, latencyMs: responses > 0 ? 100 : 0 })),
    MINUTE,
  ).map(({ count }) => count);

describe('requests minus responses', () => {
  test('is every request of a version that never responds', () => {
    expect(countsOf([50, 0], [60, 0])).toEqual([50, 60]);
  });

  test('leaves out the allowance once, so a small steady loss is counted', () => {
    expect(countsOf([6_000, 5_980], [6_000, 5_980], [6_000, 5_980])).toEqual([0, 7, 20]);
  });

  test('is 0 for a burst whose responses come in the next minute', () => {
    expect(countsOf([600, 600], [1_100, 600], [600, 1_100])).toEqual([0, 0, 0]);
  });

  test('is 0 when traffic begins in the last moment of a minute', () => {
    expect(countsOf([20, 10], [6_000, 6_000])).toEqual([0, 0]);
  });

  test('leaves nothing of an earlier canary to the next', () => {
    expect(countsOf([6_000, 3_000], [0, 0], [10, 10]).slice(1)).toEqual([0, 0]);
  });
});

describe("CloudWatch's `unanswered`", () => {
  const opened = (): Opened =>
    openStore({ ...standIn('cloudwatch'), inputs: { metrics: JSON.stringify([ALB_UNANSWERED]) } });
  /** Evenly spaced requests to the canary, between two seconds. */
  const send = (store: Opened, from: number, to: number, rps: number, latencyMs: number, codes = [200]) =>
    store.add(
      Array.from({ length: (to - from) * rps }, (_, index) => ({
        at: store.origin + 1000 * (from + index / rps),
        pod: CANARY,
        code: codes[index % codes.length] ?? 200,
        latencyMs,
      })),
    );
  const totalsOf = async (store: Opened, buckets: number): Promise<readonly number[] | undefined> => {
    const [, canary] = await store.counts(buckets);
    if (canary?.kind !== 'counters') return undefined;
    return [canary.requests, canary.failures].map(([one]) => one?.points.at(-1)?.[1] ?? 0);
  };

  test.each([2, 30, 57, 59])('has no failures when the weight of a slow app rises tenfold at second %i', async (at) => {
    const store = opened();
    await send(store, at, 120 + at, 5, 3_000, [200, 302, 404, 500]);
    await send(store, 120 + at, 300, 50, 3_000, [200, 302, 404, 500]);
    for (const buckets of [1, 2, 3, 4]) await store.counts(buckets);

    expect(await totalsOf(store, 5)).toEqual([600 + (180 - at) * 50, 0]);
  });

  test('holds back a minute with missing responses, requests too, until the next minute confirms it', async () => {
    const store = opened();
    await send(store, 0, 60, 10, 1);
    await send(store, 60, 180, 10, 1, [200, HANGS]);

    expect(await totalsOf(store, 2)).toEqual([600, 0]);
    expect(await totalsOf(store, 3)).toEqual([1_200, 299]);
  });
});
