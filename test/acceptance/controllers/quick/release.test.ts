import { describe, expect, test } from 'vitest';
import { expectControllerRolloutEnded, inControllerShop } from '../../harness/controller-shop.ts';
import { expectStatus } from '../../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE } from '../../harness/shop.ts';

describe.each(['Flagger', 'Argo', 'Argo with workloadRef'] as const)('a release that %s runs', (name) => {
  test(
    "fails the job with the controller's reason, and does not blame the next release for it",
    inControllerShop(name, async (shop) => {
      const badRelease = await shop.start({ image: BAD_IMAGE }).ended;
      expectStatus(badRelease, 'rolled-back', 'metric-failed', 1);
      expect(badRelease.outputs).toMatchObject({
        'final-weight': '0',
        'failed-metric': expect.stringContaining('success'),
      });
      expect(shop.comment()).toMatch(/🔴.*rolled back at 20.*(success rate 50|assessed Failed)/);
      const goodRelease = await shop.start().ended;
      expectStatus(goodRelease, 'promoted', 'completed', 0);
      expect(goodRelease.result.steps.map(({ weight, verdict }) => `${weight} ${verdict}`)).toEqual([
        '20 passed',
        '50 passed',
      ]);
      // The sandbox's Rollout declares no analysis, while its Canary has metrics.
      expect(goodRelease.annotations).toMatchObject(
        name === 'Flagger' ? [] : [{ properties: { title: 'Not analysed' } }],
      );
      expect(shop.cluster.writes().filter(({ verb }) => verb !== 'patch')).toEqual([]);
      expectStatus(await shop.start().ended, 'unchanged', 'already-running', 0);
      expectControllerRolloutEnded(shop, GOOD_IMAGE);
    }),
  );
});
