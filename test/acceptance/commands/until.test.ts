import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  deployToStable,
  expectPausedAtWeight,
  expectStatus,
  listRecentVersions,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
} from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { cloneSpec, expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';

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
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const release = await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' });
      expectPausedAtWeight(shop, release, 20);
      expect(release.outputs['steps-completed']).toBe('1');
      expect(release.summary).toMatch(/canary is not being analysed/);
      const resume = await runCommandJob(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
        [20, 'passed'],
        [60, 'passed'],
      ]);
      expect(resume.result.rollout?.id).toBe(release.result.rollout?.id);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'resuming a rollout without metrics does not warn that its weight was changed',
    inShop({ rps: 20 }, async (shop) => {
      // The second weight needs no further pod, so one poll ends the first step and starts the second.
      expectPausedAtWeight(shop, await shop.release({ weights: '20, 21', until: '20' }), 20);
      const resume = await runCommandJob(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(resume.stdout).not.toContain('Warning:');
    }),
  );

  test(
    'running the same release again resumes a paused rollout past its `until`',
    inShop({ rps: 20 }, async (shop) => {
      expectPausedAtWeight(shop, await shop.release(UNTIL_20_INPUTS), 20);
      const secondRun = await shop.release(UNTIL_20_INPUTS);

      expectStatus(secondRun, 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a paused rollout rejects `pause`, and `resume` without its metrics provider, and stays paused',
    inShop({ rps: 100 }, async (shop) => {
      expectPausedAtWeight(
        shop,
        await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' }),
        20,
      );
      const pause = await runCommandJob(shop, 'pause');
      const resumeWithoutMetrics = await runCommandJob(shop, 'resume', { prometheus: '' });

      expectStatus(pause, 'rejected', 'command-refused', 1);
      expect(pause.outputs['reason']).toMatch(/already paused/);
      expectStatus(resumeWithoutMetrics, 'rejected', 'command-refused', 1);
      expect(resumeWithoutMetrics.outputs['reason']).toMatch(/`prometheus`/);
      expect([readRouteWeights(shop), readSavedState(shop)?.phase]).toEqual([[80, 20], 'left']);
    }),
  );
});

describe.concurrent('`until: promotion`', () => {
  test(
    '`resume` accepts a route that the deploy step has already reset',
    inShop({ rps: 20 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      expectPausedAtWeight(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      await deployToStable(shop, GOOD_IMAGE);
      resetRoute(shop, before);
      const resume = await runCommandJob(shop, 'resume');

      expectStatus(resume, 'promoted', 'completed', 0);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`resume` halts if the deploy step does not come within `ready-timeout`, and a later `resume` finishes',
    inShop({ rps: 20 }, async (shop) => {
      expectPausedAtWeight(shop, await shop.release({ ...UNTIL_PROMOTION_INPUTS, 'ready-timeout': '3s' }), 100);
      const resume = await runCommandJob(shop, 'resume');
      expectStatus(resume, 'halted', 'stable-not-updated', 1);
      expect([readRouteWeights(shop), listRecentVersions(shop), readShopStableImage(shop)]).toEqual([
        [0, 100],
        ['1.4.2'],
        STABLE_IMAGE,
      ]);
      expect(resume.summary).toContain('**What to do.**');
      await deployToStable(shop, GOOD_IMAGE);
      const secondResume = await runCommandJob(shop, 'resume');

      expectStatus(secondResume, 'promoted', 'completed', 0);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );
});
