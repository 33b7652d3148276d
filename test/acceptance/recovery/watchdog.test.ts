import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import type { Shop } from '../harness/shop.ts';
import {
  expectCleanedUp,
  expectClusterUntouched,
  filterApiCalls,
  inShop,
  listWeightOperations,
} from '../harness/shop.ts';
import { SHOP_WATCHDOG_INPUTS, setUpWatchdogAccount } from '../harness/watchdog-account.ts';

const listJobNames = (shop: Shop): readonly string[] =>
  shop.cluster.list('batch/v1', 'Job', 'shop').map(({ metadata }) => metadata.name);

describe.concurrent('a release with a watchdog', () => {
  test(
    'starts the watchdog Job before the canary gets traffic, and deletes it after the promotion',
    inShop({ rps: 100 }, async (shop) => {
      const release = await shop.release({ ...setUpWatchdogAccount(shop), metrics: ERRORS_METRIC });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      const calls = shop.cluster.calls.filter(({ dryRun, code }) => !dryRun && code < 300);
      const jobIndex = calls.findIndex(({ verb, resource }) => verb === 'create' && resource === 'jobs');
      const shiftIndex = calls.findIndex((call) =>
        listWeightOperations(call).some(({ path, value }) => /\/1\//.test(path) && value !== 0),
      );
      expect(jobIndex).toBeGreaterThan(-1);
      expect(jobIndex).toBeLessThan(shiftIndex);
      expect(filterApiCalls(shop.cluster.calls, 'create', 'jobs')).toHaveLength(1);
      expect(listJobNames(shop)).toEqual([]);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'shifts no traffic when the watchdog never reads the Lease, and names the cause',
    inShop({ rps: 100 }, async (shop) => {
      const release = await shop.release({ ...SHOP_WATCHDOG_INPUTS, metrics: ERRORS_METRIC, 'ready-timeout': '20s' });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'watchdog-not-ready',
      });
      expect(release.summary).toContain('Check that the ServiceAccount watchdog exists');
      expect(release.summary).toContain('The canary never had traffic');
      expect(new Set(shop.traffic.records.map(({ version }) => version))).toEqual(new Set(['1.4.1']));
      expect(listJobNames(shop)).toEqual([]);
      await expectCleanedUp(shop);
    }),
  );

  test(
    "`plan` prints the watchdog's Role, and creates its Job only as a dry run",
    inShop({ rps: 100 }, async (shop) => {
      const plan = await shop.release({ ...setUpWatchdogAccount(shop), metrics: ERRORS_METRIC, command: 'plan' });

      expect(plan.outputs, plan.stdout).toMatchObject({ status: 'planned' });
      for (const text of [
        '`Job shop/checkout-canary-watchdog` | create',
        '`Job shop/checkout-canary-watchdog` | delete',
        'resourceNames: ["canary-rollout-checkout"], verbs: [get] }',
        'resources: ["httproutes"], resourceNames: ["checkout"], verbs: [get, patch] }',
        'resources: ["services"], resourceNames: ["checkout-canary"], verbs: [get, patch] }',
        'kind: ServiceAccount, name: "watchdog", namespace: "shop"',
        'resources: ["jobs"], verbs: [get, create, delete] }',
      ])
        expect(plan.summary).toContain(text);
      expect(shop.cluster.calls.filter(({ dryRun, resource }) => dryRun && resource === 'jobs')).toMatchObject([
        { verb: 'create', code: 201 },
      ]);
      expectClusterUntouched(shop);
    }),
  );
});

test(
  "the watchdog Job and its dry run have stable's tolerations, node selector and image pull secrets",
  inShop({ rps: 1 }, async (shop) => {
    const spec = {
      tolerations: [{ key: 'team', operator: 'Exists' }],
      nodeSelector: { 'kubernetes.io/arch': 'amd64' },
      imagePullSecrets: [{ name: 'registry' }],
    };
    const stable = structuredClone(shop.object('Deployment', 'checkout'));
    Object.assign(Object(stable.spec).template.spec, spec);
    shop.cluster.apply([stable]);
    await shop.ready('shop', 'checkout');

    const release = await shop.release(setUpWatchdogAccount(shop));

    const creations = shop.cluster.calls.filter(({ verb, resource }) => verb === 'create' && resource === 'jobs');
    expect(creations, release.stdout).toMatchObject(
      [true, false].map((dryRun) => ({ dryRun, body: { spec: { template: { spec } } } })),
    );
  }),
);
