import { describe, expect, test } from 'vitest';
import { sampleEverySecond } from '../../case-sampling.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { AT_WEIGHT_50 } from '../harness/log-lines.ts';
import {
  expectStatus,
  getRolloutEntries,
  listRecentVersions,
  readLockHolder,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  expectRejected,
  GOOD_IMAGE,
  inShop,
  type Shop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const HOLD_INPUTS = { 'on-failure': 'hold', hold: '2m', metrics: ERRORS_METRIC, interval: '10s' } as const;
const FAILING_INPUTS = { ...HOLD_INPUTS, image: BAD_IMAGE } as const;

const countCanaryPods = ({ cluster }: Shop): number =>
  cluster.list('v1', 'Pod', 'shop').filter(({ metadata }) => metadata.name.includes('canary')).length;

const runFailedReleaseWithHold = async (shop: Shop): Promise<void> => {
  const route = structuredClone(shop.object('HTTPRoute', 'checkout').spec);
  expectStatus(await shop.release(FAILING_INPUTS), 'rolled-back', 'metric-failed', 1);
  expect(countCanaryPods(shop)).toBeGreaterThan(0);
  expect(shop.object('HTTPRoute', 'checkout').spec).toEqual(route);
  expect(readLockHolder(shop)).toBe('');
};

describe.concurrent('on-failure: hold', () => {
  test(
    'returns traffic to stable but keeps the failed canary, which a sweep deletes only after `hold`',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      const earlySweep = await runCommandJob(shop, 'sweep');
      expectStatus(earlySweep, 'accepted', 'swept', 0);
      expect(getRolloutEntries(earlySweep)).toMatchObject([{ phase: 'rolled-back', weight: 0, failed: false }]);
      expect(countCanaryPods(shop)).toBeGreaterThan(0);
      expect(listRecentVersions(shop)).toEqual(['1.4.1']);

      await waitMs(120_000);
      expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rejects `promote` for a held failed canary, and `abort` deletes it',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      expectStatus(await runCommandJob(shop, 'promote'), 'rejected', 'command-refused', 1);
      expectStatus(await runCommandJob(shop, 'abort'), 'rolled-back', 'metric-failed', 1);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'the next sweep deletes a held canary after an `abort` annotation',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      await sendCommandByAnnotation(shop, 'abort');
      expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a retry or a fix replaces the held canary with a new one',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      const firstUid = shop.object('Deployment', 'checkout-canary').metadata.uid;
      await runFailedReleaseWithHold(shop);
      expect(shop.object('Deployment', 'checkout-canary').metadata.uid).not.toBe(firstUid);

      expectStatus(await shop.release(HOLD_INPUTS), 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`on-failure: hold` keeps a canary that never starts',
    inShop({}, async (shop) => {
      const crashing = {
        ...HOLD_INPUTS,
        metrics: '',
        'ready-timeout': '20s',
        image: 'registry.example/checkout:1.5.0-crash',
      };
      expectStatus(await shop.release(crashing), 'rolled-back', 'canary-not-ready', 1);
      expect(countCanaryPods(shop)).toBeGreaterThan(0);
    }),
  );

  test(
    '`on-failure: hold` does not keep the canary after an abort',
    inShop({ rps: 50 }, async (shop) => {
      const run = startShopRelease(shop, HOLD_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_50);
      await sendCommandByAnnotation(shop, 'abort');
      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      await expectCleanedUp(shop);
    }),
  );

  test.for(sampleEverySecond([/back to stable/, /Restoring the original route/, /Keeping Deployment/]))(
    'a sweep cleans up a held canary if the runner is killed at %s',
    (line) =>
      inShop({ rps: 50 }, async (shop) => {
        const run = startShopRelease(shop, FAILING_INPUTS);
        await run.waitForLogLine(line);
        await run.die();
        await waitMs(120_000);
        expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
        expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
        await expectCleanedUp(shop);
      })(),
  );

  test(
    'rejects `on-failure: hold` with `route: replicas`',
    inShop({}, async (shop) => {
      const release = await shop.release({ ...HOLD_INPUTS, route: 'replicas' });
      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'conflicting-inputs', 'error', 'on-failure');
    }),
  );
});
