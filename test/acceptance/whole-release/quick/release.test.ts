import { expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../../sandbox/shop.ts';
import { expectStatus } from '../../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE } from '../../harness/shop.ts';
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

test.each(['apply', 'helm'] as const)(
  'a bad release with %s leaves every workload and the config as they were',
  (mode) =>
    inWholeReleaseShop(mode, async (shop) => {
      expectStatus(
        await shop.deploy(BAD_IMAGE, { metrics: ERRORS_METRIC, interval: '30s' }),
        'rolled-back',
        'metric-failed',
        1,
      );
      expect(shop.versions()).toEqual(['1.4.1', '1.4.1', '1.4.1']);
      expectWholeReleaseCleanedUp(shop);
    }),
);
