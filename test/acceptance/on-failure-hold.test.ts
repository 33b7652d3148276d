import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { AT_WEIGHT_50 } from './log-lines.ts';
import { BAD, expectClean, expectRejected, GOOD, inShop, type Shop, STABLE } from './shop.ts';
import { annotate, begin, entriesOf, expectStatus, give, holderOf, imageOfStable, lastVersions } from './steering.ts';

const HOLD = { 'on-failure': 'hold', hold: '2m', metrics: ERRORS_METRIC, interval: '10s' } as const;
const FAILING = { ...HOLD, image: BAD } as const;

const canaryPods = ({ cluster }: Shop): number =>
  cluster.list('v1', 'Pod', 'shop').filter(({ metadata }) => metadata.name.includes('canary')).length;

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const failed = async (shop: Shop): Promise<void> => {
  const route = structuredClone(shop.object('HTTPRoute', 'checkout').spec);
  expectStatus(await shop.release(FAILING), 'rolled-back', 'metric-failed', 1);
  expect(canaryPods(shop)).toBeGreaterThan(0);
  expect(shop.object('HTTPRoute', 'checkout').spec).toEqual(route);
  expect(holderOf(shop)).toBe('');
};

describe.concurrent('on-failure: hold', () => {
  test(
    'returns the traffic, keeps the pods, and a sweep deletes them only after `hold`',
    inShop({ rps: 50 }, async (shop) => {
      await failed(shop);
      const early = await give(shop, 'sweep');
      expectStatus(early, 'accepted', 'swept', 0);
      expect(entriesOf(early)).toMatchObject([{ phase: 'rolled-back', weight: 0, failed: false }]);
      expect(canaryPods(shop)).toBeGreaterThan(0);
      expect(lastVersions(shop)).toEqual(['1.4.1']);

      await wait(120_000);
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
      expect(imageOfStable(shop)).toBe(STABLE);
      await expectClean(shop);
    }),
  );

  test(
    'refuses `promote`, and `abort` deletes the canary',
    inShop({ rps: 50 }, async (shop) => {
      await failed(shop);
      expectStatus(await give(shop, 'promote'), 'rejected', 'command-refused', 1);
      expectStatus(await give(shop, 'abort'), 'rolled-back', 'metric-failed', 1);
      await expectClean(shop);
    }),
  );

  test(
    'obeys an abort by annotation at the next sweep',
    inShop({ rps: 50 }, async (shop) => {
      await failed(shop);
      await annotate(shop, 'abort');
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
      await expectClean(shop);
    }),
  );

  test(
    'retries the same version from the first step, and makes way for a fix',
    inShop({ rps: 50 }, async (shop) => {
      await failed(shop);
      const first = shop.object('Deployment', 'checkout-canary').metadata.uid;
      await failed(shop);
      expect(shop.object('Deployment', 'checkout-canary').metadata.uid).not.toBe(first);

      expectStatus(await shop.release(HOLD), 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
      await expectClean(shop);
    }),
  );

  test(
    'keeps a canary that never starts',
    inShop({}, async (shop) => {
      const crashing = { ...HOLD, metrics: '', 'ready-timeout': '20s', image: 'registry.example/checkout:1.5.0-crash' };
      expectStatus(await shop.release(crashing), 'rolled-back', 'canary-not-ready', 1);
      expect(canaryPods(shop)).toBeGreaterThan(0);
    }),
  );

  test(
    'keeps nothing after an abort',
    inShop({ rps: 50 }, async (shop) => {
      const run = begin(shop, HOLD);
      await run.said(AT_WEIGHT_50);
      await annotate(shop, 'abort');
      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      await expectClean(shop);
    }),
  );

  test.for([/back to stable/, /Restoring the original route/, /Keeping Deployment/])(
    'is cleaned up by a sweep when the runner is killed at %s',
    (line) =>
      inShop({ rps: 50 }, async (shop) => {
        const run = begin(shop, FAILING);
        await run.said(line);
        await run.die();
        await wait(120_000);
        expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
        expect(imageOfStable(shop)).toBe(STABLE);
        await expectClean(shop);
      })(),
  );

  test(
    'is rejected where the pods are the weight',
    inShop({}, async (shop) => {
      const release = await shop.release({ ...HOLD, route: 'replicas' });
      expectRejected(shop, release, 'invalid-config');
      expectFinding(release, 'conflicting-inputs', 'error', 'on-failure');
    }),
  );
});
