import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import type { Shop } from './shop.ts';
import { expectClean, GOOD, inShop, STABLE, specOf } from './shop.ts';
import {
  deploy,
  expectLeft,
  expectStatus,
  give,
  imageOfStable,
  LOCK,
  lastVersions,
  stateOf,
  weightsOf,
} from './steering.ts';

const UNTIL_20_INPUTS = { weights: '20, 60', until: '20' } as const;
const UNTIL_PROMOTION_INPUTS = { until: 'promotion' } as const;

/** Resets the route to the chart's version, as `helm upgrade` does. */
const resetRoute = (shop: Shop, spec: unknown): void =>
  shop.cluster.apply([{ ...shop.object('HTTPRoute', 'checkout'), spec } as object]);

const expectNoLostRequests = (shop: Shop): void => expect(shop.traffic.report().lostBy).toEqual({});

describe.concurrent('`until` with a weight', () => {
  test(
    '`until: 20` ends the job as paused, and a later job resumes and promotes the rollout',
    inShop({ rps: 100, post: true }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' });
      expectLeft(shop, release, 20);
      expect(release.outputs['steps-completed']).toBe('1');
      expect(release.summary).toMatch(/canary is not being analysed/);
      const resume = await give(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
        [20, 'passed'],
        [60, 'passed'],
      ]);
      expect(resume.result.rollout?.id).toBe(release.result.rollout?.id);
      expect(imageOfStable(shop)).toBe(GOOD);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    'a later job aborts a rollout that is paused at a weight',
    inShop({ rps: 20 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      expectLeft(shop, await shop.release(UNTIL_20_INPUTS), 20);
      const abort = await give(shop, 'abort');

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    'running the same release again resumes a paused rollout past its `until`',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_20_INPUTS), 20);
      const secondRun = await shop.release(UNTIL_20_INPUTS);

      expectStatus(secondRun, 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    '`resume` with a later `until` pauses again at that weight',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_20_INPUTS), 20);
      const resumeTo60 = await give(shop, 'resume', { until: '60' });
      expectLeft(shop, resumeTo60, 60);
      const last = await give(shop, 'resume');

      expectStatus(last, 'promoted', 'completed', 0);
      await expectClean(shop);
    }),
  );

  test(
    'a paused rollout rejects `pause`, and `resume` without its metrics provider, and stays paused',
    inShop({ rps: 100 }, async (shop) => {
      expectLeft(shop, await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' }), 20);
      const pause = await give(shop, 'pause');
      const resumeWithoutMetrics = await give(shop, 'resume', { prometheus: '' });

      expectStatus(pause, 'rejected', 'command-refused', 1);
      expect(pause.outputs['reason']).toMatch(/already paused/);
      expectStatus(resumeWithoutMetrics, 'rejected', 'command-refused', 1);
      expect(resumeWithoutMetrics.outputs['reason']).toMatch(/`prometheus`/);
      expect([weightsOf(shop), stateOf(shop)?.phase]).toEqual([[80, 20], 'left']);
    }),
  );
});

describe.concurrent('`until: promotion`', () => {
  test(
    '`until: promotion` pauses with all traffic on the canary, and `resume` finishes after the deploy step',
    inShop({ rps: 20, post: true }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release(UNTIL_PROMOTION_INPUTS);
      expectLeft(shop, release, 100);
      await shop.until('the canary to have it all', () => lastVersions(shop).join() === '1.4.2');
      expect(imageOfStable(shop)).toBe(STABLE);
      await deploy(shop, GOOD);
      const resume = await give(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    '`resume` accepts a route that the deploy step has already reset',
    inShop({ rps: 20 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      expectLeft(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      await deploy(shop, GOOD);
      resetRoute(shop, before);
      const resume = await give(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    '`resume` halts if the deploy step does not come within `ready-timeout`, and a later `resume` finishes',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release({ ...UNTIL_PROMOTION_INPUTS, 'ready-timeout': '3s' }), 100);
      const resume = await give(shop, 'resume');
      expectStatus(resume, 'halted', 'stable-not-updated', 1);
      expect([weightsOf(shop), lastVersions(shop), imageOfStable(shop)]).toEqual([[0, 100], ['1.4.2'], STABLE]);
      expect(resume.summary).toContain('**What to do.**');
      await deploy(shop, GOOD);
      const secondResume = await give(shop, 'resume');

      expectStatus(secondResume, 'promoted', 'completed', 0);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    '`promote` updates stable itself after `until: promotion`, without a deploy step',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      const promote = await give(shop, 'promote');

      expectStatus(promote, 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    '`abort` after `until: promotion` returns all traffic to the old version',
    inShop({ rps: 20 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      expectLeft(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      const abort = await give(shop, 'abort');

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(abort.outputs['final-weight']).toBe('0');
      expect([imageOfStable(shop), lastVersions(shop)]).toEqual([STABLE, ['1.4.1']]);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    '`abort` halts and keeps the canary serving if the deploy step installed another image',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      await deploy(shop, 'registry.example/checkout:1.6.0');
      const abort = await give(shop, 'abort');

      expectStatus(abort, 'halted', 'stable-not-updated', 1);
      expect([weightsOf(shop), lastVersions(shop)]).toEqual([[0, 100], ['1.4.2']]);
      expect(shop.object('ConfigMap', LOCK)).toBeDefined();
      expectNoLostRequests(shop);
    }),
  );
});
