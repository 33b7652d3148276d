import { describe, expect, test } from 'vitest';
import { everySecond } from '../many.ts';
import { HOLDING } from './log-lines.ts';
import type { Release, Shop } from './shop.ts';
import { expectClean, GOOD, inShop, STABLE, specOf } from './shop.ts';
import { atFirstWriteOf, STAGES, TWO_WEIGHTS } from './stages.ts';
import { annotate, begin, entriesOf, expectStatus, give, imageOfStable } from './steering.ts';

/** The lease of a dead run is watched for its whole 30 s. */
const DEAD_MS = 180_000;

const sweep = (shop: Shop): Promise<Release> => give(shop, 'sweep', { deployment: '', namespace: 'shop' });

/** Dies as the first write of the stage leaves it: what was saved says that it was sent, and nobody got it. */
const diesAt = async (shop: Shop, stage: string): Promise<void> => {
  const die = new AbortController();
  atFirstWriteOf(shop, stage, true, () => die.abort());
  const dead = await shop.release(TWO_WEIGHTS, { die: die.signal });
  expect(dead.signal, dead.stdout).toBe('SIGKILL');
};

const inPeace = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 50 }, async (shop) => {
    const route = specOf(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectClean(shop);
  });

describe.concurrent('a runner that dies', () => {
  const turns = STAGES.map(([stage, where], index) => ({ stage, where, isSwept: index % 2 === 0 }));
  const swept = everySecond(turns.filter(({ isSwept }) => isSwept));
  const resumed = everySecond(turns.filter(({ isSwept }) => !isSwept));

  test.each(swept)(
    'at the first write of $stage has its release brought $where by a sweep, and nobody is lost',
    ({ stage, where }) =>
      inPeace(async (shop) => {
        await diesAt(shop, stage);
        const swept = await sweep(shop);

        expectStatus(swept, 'accepted', 'swept', 0);
        expect(entriesOf(swept), swept.stdout).toMatchObject([{ phase: where === 'on' ? 'promoted' : 'rolled-back' }]);
        expect(imageOfStable(shop)).toBe(where === 'on' ? GOOD : STABLE);
      })(),
    DEAD_MS,
  );

  test.each(resumed)(
    'at the first write of $stage has its release finished by the next run, and nobody is lost',
    ({ stage }) =>
      inPeace(async (shop) => {
        await diesAt(shop, stage);
        const next = await shop.release(TWO_WEIGHTS);

        expect(next.code, next.stdout).toBe(0);
        expect(imageOfStable(shop)).toBe(GOOD);
      })(),
    DEAD_MS,
  );

  test.each(['restore-route', 'remove-canary', 'remove-service', 'unclaim'])(
    'while it rolls back, at the first write of %s, leaves the rest to a sweep',
    (stage) =>
      inPeace(async (shop) => {
        const die = new AbortController();
        atFirstWriteOf(shop, `rolling-back/${stage}`, true, () => die.abort());
        const run = begin(shop, { interval: '60s' }, { die: die.signal });
        await run.said(HOLDING);
        await annotate(shop, 'abort');
        expect((await run.ended).signal).toBe('SIGKILL');
        const swept = await sweep(shop);

        expectStatus(swept, 'accepted', 'swept', 0);
        expect(imageOfStable(shop)).toBe(STABLE);
      })(),
    DEAD_MS,
  );
});
