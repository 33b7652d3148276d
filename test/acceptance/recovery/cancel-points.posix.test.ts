import { describe, expect, test } from 'vitest';
import { sampleEverySecond } from '../../case-sampling.ts';
import {
  getFinalStepOutcome,
  listRecentVersions,
  readRouteWeights,
  readShopStableImage,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';
import { onFirstWriteInStage, TWO_WEIGHTS, WRITING_STAGES } from '../harness/stages.ts';

describe.concurrent('a run that is cancelled with a write in flight', () => {
  test.each(sampleEverySecond(WRITING_STAGES.filter(([, direction]) => direction === 'back')))(
    'a cancellation in %s, before the point of no return, rolls back and cleans up',
    (stage) =>
      inShop({ post: true, rps: 50 }, async (shop) => {
        const cancel = new AbortController();
        onFirstWriteInStage(shop, stage, false, () => cancel.abort());
        const release = await shop.release(TWO_WEIGHTS, { cancel: cancel.signal });

        expect(getFinalStepOutcome(release).outputs['status'], release.stdout).toBe('aborted');
        expect(readRouteWeights(shop)[1]).toBeNull();
        expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectCleanedUp(shop);
      })(),
  );

  test.each(sampleEverySecond(WRITING_STAGES.filter(([, direction]) => direction === 'on')))(
    'a cancellation in %s, past the point of no return, keeps users on the new version',
    (stage) =>
      inShop({ post: true, rps: 50 }, async (shop) => {
        const cancel = new AbortController();
        onFirstWriteInStage(shop, stage, false, () => cancel.abort());
        const release = await shop.release(TWO_WEIGHTS, { cancel: cancel.signal });

        expect(['halted', 'promoted'], release.stdout).toContain(getFinalStepOutcome(release).outputs['status']);
        expect(listRecentVersions(shop)).toEqual([GOOD_IMAGE.split(':').at(-1)]);
        expect(shop.traffic.report().lostBy).toEqual({});
      })(),
  );
});
