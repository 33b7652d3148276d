import { describe, expect, test } from 'vitest';
import { HOLDING } from './log-lines.ts';
import type { Shop } from './shop.ts';
import { canaryWeight, expectClean, inShop, STABLE, specOf, when, writesSince } from './shop.ts';

const imageOfStable = (shop: Shop, image: string): void =>
  expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
    template: { spec: { containers: [{ image }] } },
  });

describe.concurrent('a run that is cancelled', () => {
  test(
    'during a step returns the traffic before anything else and ends as aborted',
    inShop({ post: true, rps: 100 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      const cancel = new AbortController();
      const at = { writes: 0, time: 0 };
      const onLine = when(HOLDING, () => {
        at.writes = shop.cluster.writes().length;
        at.time = Date.now();
        cancel.abort();
      });
      const release = await shop.release({ interval: '60s' }, { onLine, cancel: cancel.signal });
      const [wayBack, ...rest] = writesSince(shop, at.writes);

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'aborted',
        'reason-code': 'cancelled',
        'final-weight': '0',
        'steps-completed': '0',
      });
      expect([release.code, release.signal, release.post?.code]).toEqual([1, null, 0]);
      expect([wayBack?.resource, wayBack && canaryWeight(wayBack)]).toEqual(['httproutes', 0]);
      expect(rest.filter((call) => Number(canaryWeight(call) ?? 0) > 0)).toEqual([]);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      imageOfStable(shop, STABLE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
      console.log(`SIGINT to the request that returns the traffic: ${(wayBack?.at ?? 0) - at.time} ms`);
    }),
  );

  test(
    'before anything was written is rejected, with nothing touched',
    inShop({ post: true }, async (shop) => {
      const cancel = new AbortController();
      shop.cluster.faults.push({
        matches: ({ dryRun }) => {
          if (dryRun) cancel.abort();
          return dryRun;
        },
        // No answer: the checks cannot be over before the signal is there.
        answer: { kind: 'silence' },
      });
      const release = await shop.release({}, { cancel: cancel.signal });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'cancelled' });
      expect(shop.cluster.writes()).toEqual([]);
      expect(shop.remains()).toEqual([]);
    }),
  );

  test(
    'before it said a word does nothing in its post step either',
    inShop({ post: true }, async (shop) => {
      const release = await shop.release({}, { cancel: AbortSignal.abort() });

      expect([release.signal, release.stdout]).toEqual(['SIGINT', '']);
      expect([release.post?.code, release.post?.shown]).toEqual([0, []]);
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );

  test(
    'and killed while it still drains is finished by the post step',
    inShop({ post: true, rps: 100 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      const cancel = new AbortController();
      const onLine = when(HOLDING, () => cancel.abort());
      const release = await shop.release({ interval: '60s', drain: '12s' }, { onLine, cancel: cancel.signal });

      expect([release.signal, release.outputs['status']]).toEqual(['SIGKILL', undefined]);
      expect(release.post?.outputs, release.post?.stdout).toMatchObject({
        status: 'aborted',
        'reason-code': 'cancelled',
        'final-weight': '0',
      });
      expect(release.post?.code).toBe(1);
      expect(release.post?.summary).toMatch(/`1\.4\.2` aborted at 50%/);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      imageOfStable(shop, STABLE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );
});
