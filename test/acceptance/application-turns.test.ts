// The sandbox's application has two Deployments, `checkout` and `worker`. Here each has a job of its own.
import { describe, expect, test } from 'vitest';
import { GOOD } from './shop.ts';
import { expectStatus, stateOf } from './steering.ts';
import { expectNothingLeft, inWholeShop } from './whole.ts';

const WORKER = { deployment: 'worker', route: 'replicas', weights: '50' };

describe.concurrent.each(['apply', 'helm'] as const)('two runs for one release by %s', (form) => {
  test('take turns if one starts during the other', () =>
    inWholeShop(form, async (shop) => {
      const first = shop.deploy(GOOD, { interval: '2m' });
      await shop.until('the first rollout', () => stateOf(shop)?.phase === 'progressing');
      const second = await shop.deploy(GOOD, WORKER);

      expectStatus(await first, 'promoted', 'completed', 0);
      expect([second.code, second.result.steps]).toEqual([0, []]);
      expect(shop.app.migrations).toEqual([GOOD]);
      expectNothingLeft(shop);
    }));

  test('take turns if they start at the same moment', () =>
    inWholeShop(form, async (shop) => {
      const runs = await Promise.all([shop.deploy(GOOD), shop.deploy(GOOD, WORKER)]);

      expect(runs.map(({ code }) => code)).toEqual([0, 0]);
      expect(runs.map(({ result }) => result.steps.length).toSorted()).toEqual([0, 1]);
      expect(shop.app.migrations).toEqual([GOOD]);
      expectNothingLeft(shop);
    }));

  test('the second is rejected while the first is paused', () =>
    inWholeShop(form, async (shop) => {
      await shop.deploy(GOOD, { weights: '20, 50', until: '20' });

      expectStatus(await shop.deploy(GOOD, WORKER), 'rejected', 'lock-held', 1);
      expect(shop.versions()).toEqual(['1.4.1', '1.4.1', '1.4.1']);
    }));
});

test('the lock of a run that died before it saved anything does not block the other Deployment for good', () =>
  inWholeShop('apply', async (shop) => {
    const metadata = { name: 'canary-rollout-worker', namespace: 'shop' };
    shop.cluster.apply([
      { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec: { holderIdentity: 'dead' } },
    ]);

    expectStatus(await shop.deploy(GOOD), 'promoted', 'completed', 0);
  }));
