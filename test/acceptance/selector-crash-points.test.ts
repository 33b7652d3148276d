import { describe, expect, test } from 'vitest';
import { everySecond } from '../many.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { AT_WEIGHT_100 } from './log-lines.ts';
import { behindService, SELECTOR, selectorOf } from './selector-shop.ts';
import { GOOD, type Release, type Shop, STABLE } from './shop.ts';
import { atFirstWriteOf } from './stages.ts';
import { annotate, begin, entriesOf, expectStatus, give, imageOfStable } from './steering.ts';

/** The Lease of a dead run takes 30s to expire. */
const DEAD_MS = 180_000;
const INPUTS = { ...SELECTOR, metrics: ERRORS_METRIC };

/** The stages that write, and how a sweep ends the rollout from there. */
const STAGES = [
  ['preparing/claim', 'rolled-back'],
  ['preparing/canary', 'rolled-back'],
  ['progressing/bake', 'rolled-back'],
  ['progressing/shift', 'rolled-back'],
  ['promoting/commit', 'promoted'],
  ['promoting/update-stable', 'promoted'],
  ['promoting/return-all', 'promoted'],
  ['promoting/remove-canary', 'promoted'],
  ['promoting/remove-service', 'promoted'],
  ['promoting/unclaim', 'promoted'],
] as const;

const POINTS = STAGES.flatMap(([stage, end]) => [true, false].map((isLost) => ({ stage, end, isLost })));

const sweep = (shop: Shop): Promise<Release> => give(shop, 'sweep', { deployment: '', namespace: 'shop' });

const diesAt = async (shop: Shop, stage: string, isLost: boolean): Promise<void> => {
  const die = new AbortController();
  atFirstWriteOf(shop, stage, isLost, () => die.abort());
  const dead = await shop.release(INPUTS, { die: die.signal });
  expect(dead.signal, dead.stdout).toBe('SIGKILL');
};

describe.concurrent('a runner that dies with `route: selector`', () => {
  test.each(everySecond(POINTS))(
    'at the first write of $stage (lost: $isLost) is $end by a sweep',
    ({ stage, end, isLost }) =>
      behindService(async (shop) => {
        await diesAt(shop, stage, isLost);
        const swept = await sweep(shop);

        expectStatus(swept, 'accepted', 'swept', 0);
        expect(entriesOf(swept), swept.stdout).toMatchObject([{ phase: end }]);
        expect(imageOfStable(shop)).toBe(end === 'promoted' ? GOOD : STABLE);
      })(),
    DEAD_MS,
  );

  test.each(everySecond(POINTS.toReversed()))(
    'at the first write of $stage (lost: $isLost) is finished by the next run',
    ({ stage, isLost }) =>
      behindService(async (shop) => {
        await diesAt(shop, stage, isLost);
        const next = await shop.release(INPUTS);

        expect(next.code, next.stdout).toBe(0);
        expect(imageOfStable(shop)).toBe(GOOD);
      })(),
    DEAD_MS,
  );

  test(
    'before its switch back arrives leaves it to a sweep',
    behindService(async (shop) => {
      const die = new AbortController();
      const run = begin(shop, { ...INPUTS, 'keep-stable': '10m' }, { die: die.signal });
      await run.said(AT_WEIGHT_100);
      const matches = ({ verb, resource }: { readonly verb: string; readonly resource: string }): boolean => {
        if (die.signal.aborted || verb !== 'patch' || resource !== 'services') return false;
        die.abort();
        return true;
      };
      shop.cluster.faults.push({ matches, answer: { kind: 'silence' } });
      await annotate(shop, 'abort');
      expect((await run.ended).signal).toBe('SIGKILL');
      expect(selectorOf(shop)).toEqual({ app: 'checkout-canary' });

      expectStatus(await sweep(shop), 'accepted', 'swept', 0);
      expect(imageOfStable(shop)).toBe(STABLE);
    }),
    DEAD_MS,
  );
});
