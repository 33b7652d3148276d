import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { AT_WEIGHT_50 } from './log-lines.ts';
import { BAD, expectClean, expectRejected, GOOD, inShop, type Shop, STABLE } from './shop.ts';
import { annotate, begin, entriesOf, expectStatus, give, holderOf, imageOfStable, lastVersions } from './steering.ts';

const HOLD_INPUTS = { 'on-failure': 'hold', hold: '2m', metrics: ERRORS_METRIC, interval: '10s' } as const;
const FAILING_INPUTS = { ...HOLD_INPUTS, image: BAD } as const;

const countCanaryPods = ({ cluster }: Shop): number =>
  cluster.list('v1', 'Pod', 'shop').filter(({ metadata }) => metadata.name.includes('canary')).length;

const waitMs = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const runFailedReleaseWithHold = async (shop: Shop): Promise<void> => {
  const route = structuredClone(shop.object('HTTPRoute', 'checkout').spec);
  expectStatus(await shop.release(FAILING_INPUTS), 'rolled-back', 'metric-failed', 1);
  expect(countCanaryPods(shop)).toBeGreaterThan(0);
  expect(shop.object('HTTPRoute', 'checkout').spec).toEqual(route);
  expect(holderOf(shop)).toBe('');
};

describe.concurrent('on-failure: hold', () => {
  test(
    'returns traffic to stable but keeps the failed canary, which a sweep deletes only after `hold`',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      const earlySweep = await give(shop, 'sweep');
      expectStatus(earlySweep, 'accepted', 'swept', 0);
      expect(entriesOf(earlySweep)).toMatchObject([{ phase: 'rolled-back', weight: 0, failed: false }]);
      expect(countCanaryPods(shop)).toBeGreaterThan(0);
      expect(lastVersions(shop)).toEqual(['1.4.1']);

      await waitMs(120_000);
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
      expect(imageOfStable(shop)).toBe(STABLE);
      await expectClean(shop);
    }),
  );

  test(
    'rejects `promote` for a held failed canary, and `abort` deletes it',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      expectStatus(await give(shop, 'promote'), 'rejected', 'command-refused', 1);
      expectStatus(await give(shop, 'abort'), 'rolled-back', 'metric-failed', 1);
      await expectClean(shop);
    }),
  );

  test(
    'the next sweep deletes a held canary after an `abort` annotation',
    inShop({ rps: 50 }, async (shop) => {
      await runFailedReleaseWithHold(shop);
      await annotate(shop, 'abort');
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
      await expectClean(shop);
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
      expect(imageOfStable(shop)).toBe(GOOD);
      await expectClean(shop);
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
      const run = begin(shop, HOLD_INPUTS);
      await run.said(AT_WEIGHT_50);
      await annotate(shop, 'abort');
      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      await expectClean(shop);
    }),
  );

  test.for([/back to stable/, /Restoring the original route/, /Keeping Deployment/])(
    'a sweep cleans up a held canary if the runner is killed at %s',
    (line) =>
      inShop({ rps: 50 }, async (shop) => {
        const run = begin(shop, FAILING_INPUTS);
        await run.said(line);
        await run.die();
        await waitMs(120_000);
        expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
        expect(imageOfStable(shop)).toBe(STABLE);
        await expectClean(shop);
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
