import { describe, expect, test } from 'vitest';
import { PAST_POINT_OF_NO_RETURN } from '../harness/log-lines.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, onFirstMatchingLine } from '../harness/shop.ts';

const MIRROR_REPOSITORY = 'docker.io/acme/checkout';

/** Runs a release, and changes the nodes' images once the canary has passed its analysis. */
const runReleaseWithChangeAtCommit = (shop: Shop, change: () => void): Promise<ReleaseRun> =>
  shop.release({}, { onLine: onFirstMatchingLine(PAST_POINT_OF_NO_RETURN, change) });

const listStableImageIds = (shop: Shop): string[] =>
  shop.cluster
    .list('v1', 'Pod', 'shop')
    .filter(({ metadata }) => metadata.labels?.['app'] === 'checkout')
    .map(({ status }) => /"imageID":"([^"]+)"/.exec(JSON.stringify(status))?.[1] ?? '');

describe.concurrent('the image of the updated stable', () => {
  test(
    'halts if the tag moves to another digest, and promotes once stable runs the analysed one',
    inShop({ rps: 50 }, async (shop) => {
      const release = await runReleaseWithChangeAtCommit(shop, () =>
        shop.cluster.movedImages.set(GOOD_IMAGE, 'another build'),
      );
      const retry = await shop.release({ command: 'promote', image: '' });

      for (const run of [release, retry])
        expect(run.outputs, run.stdout).toMatchObject({ status: 'halted', 'reason-code': 'image-moved' });
      expect(shop.traffic.report().lostBy).toEqual({});

      shop.cluster.movedImages.delete(GOOD_IMAGE);
      shop.cluster.namedImages.set(GOOD_IMAGE, MIRROR_REPOSITORY);
      const wrongIds = listStableImageIds(shop);
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        if (metadata.labels?.['app'] === 'checkout') shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await shop.until('pods with the analysed image', () => {
        const ids = listStableImageIds(shop);
        return ids.length === 3 && ids.every((id) => id.startsWith(MIRROR_REPOSITORY) && !wrongIds.includes(id));
      });
      const finished = await shop.release({ command: 'promote', image: '' });

      expect(finished.outputs, finished.stdout).toMatchObject({ status: 'promoted' });
      await expectCleanedUp(shop);
    }),
  );
});
