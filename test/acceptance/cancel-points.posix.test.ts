import { describe, expect, test } from 'vitest';
import { everySecond } from '../many.ts';
import { expectClean, GOOD, inShop, STABLE } from './shop.ts';
import { atFirstWriteOf, STAGES, TWO_WEIGHTS } from './stages.ts';
import { imageOfStable, lastVersions, lastWord, weightsOf } from './steering.ts';

describe.concurrent('a run that is cancelled with a write in flight', () => {
  test.each(everySecond(STAGES.filter(([, direction]) => direction === 'back')))(
    'a cancellation in %s, before the point of no return, rolls back and cleans up',
    (stage) =>
      inShop({ post: true, rps: 50 }, async (shop) => {
        const cancel = new AbortController();
        atFirstWriteOf(shop, stage, false, () => cancel.abort());
        const release = await shop.release(TWO_WEIGHTS, { cancel: cancel.signal });

        // On a busy machine, the main step may be killed right after its cleanup. The post step then has no status to
        // report.
        expect(['aborted', undefined], release.stdout).toContain(lastWord(release).outputs['status']);
        expect(weightsOf(shop)[1]).toBeNull();
        expect(imageOfStable(shop)).toBe(STABLE);
        expect(shop.traffic.report().lostBy).toEqual({});
        await expectClean(shop);
      })(),
  );

  test.each(everySecond(STAGES.filter(([, direction]) => direction === 'on')))(
    'a cancellation in %s, past the point of no return, keeps users on the new version',
    (stage) =>
      inShop({ post: true, rps: 50 }, async (shop) => {
        const cancel = new AbortController();
        atFirstWriteOf(shop, stage, false, () => cancel.abort());
        const release = await shop.release(TWO_WEIGHTS, { cancel: cancel.signal });

        expect(['halted', 'promoted'], release.stdout).toContain(lastWord(release).outputs['status']);
        expect(lastVersions(shop)).toEqual([GOOD.split(':').at(-1)]);
        expect(shop.traffic.report().lostBy).toEqual({});
      })(),
  );
});
