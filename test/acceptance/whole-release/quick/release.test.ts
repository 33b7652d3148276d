// `npm test` runs these two whole releases. The other cases and the kill points run in `npm run test:slow`.
import { expect, test } from 'vitest';
import { expectStatus } from '../../harness/rollout-control.ts';
import { GOOD_IMAGE } from '../../harness/shop.ts';
import { expectWholeReleaseCleanedUp, inWholeReleaseShop } from '../../harness/whole-release-shop.ts';

test.each(['apply', 'helm'] as const)(
  'a release with %s migrates once, and promotes the web Deployment, the worker and the config',
  (mode) =>
    inWholeReleaseShop(mode, async (shop) => {
      expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);
      expect([shop.versions(), shop.app.migrations]).toEqual([['1.4.2', '1.4.2', '1.4.2'], [GOOD_IMAGE]]);
      expectWholeReleaseCleanedUp(shop);
    }),
);
