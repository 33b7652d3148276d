import { describe, expect, test } from 'vitest';
import { HOLDING_WEIGHT } from '../acceptance/harness/log-lines.ts';
import type { Shop } from '../acceptance/harness/shop.ts';
import {
  cloneSpec,
  expectCleanedUp,
  findPatchedCanaryWeight,
  inShop,
  listWritesSince,
  onFirstMatchingLine,
  STABLE_IMAGE,
} from '../acceptance/harness/shop.ts';

const expectStableImage = (shop: Shop, image: string): void =>
  expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [{ image }] } },
  });

describe.concurrent('a run that is cancelled', () => {
  test(
    'a cancellation during a step first returns traffic to stable, and ends as aborted',
    inShop({ post: true, rps: 100 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const cancel = new AbortController();
      const atCancel = { writes: 0, time: 0 };
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => {
        atCancel.writes = shop.cluster.writes().length;
        atCancel.time = Date.now();
        cancel.abort();
      });
      const release = await shop.release({ interval: '60s' }, { onLine, cancel: cancel.signal });
      const [rollbackWrite, ...laterWrites] = listWritesSince(shop, atCancel.writes);

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'aborted',
        'reason-code': 'cancelled',
        'final-weight': '0',
        'steps-completed': '0',
      });
      expect([release.code, release.signal, release.post?.code]).toEqual([1, null, 0]);
      expect([rollbackWrite?.resource, rollbackWrite && findPatchedCanaryWeight(rollbackWrite)]).toEqual([
        'httproutes',
        0,
      ]);
      expect(laterWrites.filter((call) => Number(findPatchedCanaryWeight(call) ?? 0) > 0)).toEqual([]);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectStableImage(shop, STABLE_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
      console.log(`SIGINT to the request that returns the traffic: ${(rollbackWrite?.at ?? 0) - atCancel.time} ms`);
    }),
  );

  test(
    'a cancellation before the first write ends as rejected, and changes nothing',
    inShop({ post: true }, async (shop) => {
      const cancel = new AbortController();
      shop.cluster.faults.push({
        matches: ({ dryRun }) => {
          if (dryRun) cancel.abort();
          return dryRun;
        },
        // The dry run gets no response, so that pre-flight cannot finish before the signal arrives.
        answer: { kind: 'silence' },
      });
      const release = await shop.release({}, { cancel: cancel.signal });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'cancelled' });
      expect(shop.cluster.writes()).toEqual([]);
      expect(shop.listLeftovers()).toEqual([]);
    }),
  );

  test(
    'the post step does nothing if the run is cancelled before it logs anything',
    inShop({ post: true }, async (shop) => {
      const release = await shop.release({}, { cancel: AbortSignal.abort() });

      expect([release.signal, release.stdout]).toEqual(['SIGINT', '']);
      expect([release.post?.code, release.post?.shown]).toEqual([0, []]);
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );

  test(
    'the post step finishes the rollback if a cancelled run is killed while draining',
    inShop({ post: true, rps: 100 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const cancel = new AbortController();
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => cancel.abort());
      const release = await shop.release({ interval: '60s', drain: '12s' }, { onLine, cancel: cancel.signal });

      expect([release.signal, release.outputs['status']]).toEqual(['SIGKILL', undefined]);
      expect(release.post?.outputs, release.post?.stdout).toMatchObject({
        status: 'aborted',
        'reason-code': 'cancelled',
        'final-weight': '0',
      });
      expect(release.post?.code).toBe(1);
      expect(release.post?.summary).toMatch(/`1\.4\.2` aborted at 50%/);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectStableImage(shop, STABLE_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});
