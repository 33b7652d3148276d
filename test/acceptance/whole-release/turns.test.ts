// The sandbox's application has two Deployments, `checkout` and `worker`. In these tests, each is released by its own
// job.
import { describe, expect, test } from 'vitest';
import { expectStatus, readSavedState } from '../harness/rollout-control.ts';
import { GOOD_IMAGE } from '../harness/shop.ts';
import { expectWholeReleaseCleanedUp, inWholeReleaseShop } from '../harness/whole-release-shop.ts';

const WORKER_INPUTS = { deployment: 'worker', route: 'replicas', weights: '50' };

describe.concurrent.each(['apply', 'helm'] as const)('two runs for the same whole release with %s', (mode) => {
  test('two runs of one whole release take turns if they start at the same moment', () =>
    inWholeReleaseShop(mode, async (shop) => {
      // If the worker's run goes first, it releases checkout too.
      const checkoutRun = shop.deploy(GOOD_IMAGE, { allow: 'released-without-canary' });
      const runs = await Promise.all([checkoutRun, shop.deploy(GOOD_IMAGE, WORKER_INPUTS)]);

      expect(runs.map(({ code }) => code)).toEqual([0, 0]);
      expect(runs.map(({ result }) => result.steps.length).toSorted()).toEqual([0, 1]);
      expect(shop.app.migrations).toEqual([GOOD_IMAGE]);
      expectWholeReleaseCleanedUp(shop);
    }));

  test('rejects a second run of a whole release while the first is paused', () =>
    inWholeReleaseShop(mode, async (shop) => {
      await shop.deploy(GOOD_IMAGE, { weights: '20, 50', until: '20' });

      expectStatus(await shop.deploy(GOOD_IMAGE, WORKER_INPUTS), 'rejected', 'lock-held', 1);
      expect(shop.versions()).toEqual(['1.4.1', '1.4.1', '1.4.1']);
    }));
});

test('two runs of one whole release take turns if one starts during the other', () =>
  inWholeReleaseShop('apply', async (shop) => {
    const first = shop.deploy(GOOD_IMAGE, { interval: '2m' });
    await shop.until('the first rollout', () => readSavedState(shop)?.phase === 'progressing');
    const second = await shop.deploy(GOOD_IMAGE, WORKER_INPUTS);

    expectStatus(await first, 'promoted', 'completed', 0);
    expect([second.code, second.result.steps]).toEqual([0, []]);
    expect(shop.app.migrations).toEqual([GOOD_IMAGE]);
    expectWholeReleaseCleanedUp(shop);
  }));

test('the lock of a run that died before saving its state does not block the other Deployment forever', () =>
  inWholeReleaseShop('apply', async (shop) => {
    const metadata = { name: 'canary-rollout-worker', namespace: 'shop' };
    shop.cluster.apply([
      { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec: { holderIdentity: 'dead' } },
    ]);

    expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);
  }));
