import { describe, expect, test } from 'vitest';
import { COMMITTING } from './log-lines.ts';
import type { Release, Shop } from './shop.ts';
import { expectClean, GOOD, inShop, when } from './shop.ts';

const MIRROR = 'docker.io/acme/checkout';

/** One release, with something that happens to the nodes once the canary was judged. */
const releaseWhile = (shop: Shop, happens: () => void): Promise<Release> =>
  shop.release({}, { onLine: when(COMMITTING, happens) });

const idsOfStable = (shop: Shop): string[] =>
  shop.cluster
    .list('v1', 'Pod', 'shop')
    .filter(({ metadata }) => metadata.labels?.['app'] === 'checkout')
    .map(({ status }) => /"imageID":"([^"]+)"/.exec(JSON.stringify(status))?.[1] ?? '');

describe.concurrent('the image of the updated stable', () => {
  test(
    'is the judged one by its digest, whatever its nodes call it',
    inShop({ rps: 50 }, async (shop) => {
      const release = await releaseWhile(shop, () => shop.cluster.namedImages.set(GOOD, MIRROR));

      expect(idsOfStable(shop)[0]).toMatch(/^docker\.io\/acme\/checkout@sha256:/);
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'reason-code': 'completed' });
      expect(release.result.warnings.filter((text) => /not compared/.test(text))).toEqual([]);
      await expectClean(shop);
    }),
  );

  test(
    'halts the release where the tag leads to another digest, until it leads back',
    inShop({ rps: 50 }, async (shop) => {
      const release = await releaseWhile(shop, () => shop.cluster.movedImages.set(GOOD, 'another build'));
      const again = await shop.release({ command: 'promote', image: '' });

      for (const one of [release, again])
        expect(one.outputs, one.stdout).toMatchObject({ status: 'halted', 'reason-code': 'image-moved' });
      expect(shop.traffic.report().lostBy).toEqual({});

      shop.cluster.movedImages.delete(GOOD);
      shop.cluster.namedImages.set(GOOD, MIRROR);
      const wrong = idsOfStable(shop);
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        if (metadata.labels?.['app'] === 'checkout') shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await shop.until('pods of the judged image', () => {
        const ids = idsOfStable(shop);
        return ids.length === 3 && ids.every((id) => id.startsWith(MIRROR) && !wrong.includes(id));
      });
      const finished = await shop.release({ command: 'promote', image: '' });

      expect(finished.outputs, finished.stdout).toMatchObject({ status: 'promoted' });
      await expectClean(shop);
    }),
  );
});
