// The CronJob of examples/in-cluster sweeps every minute, so other jobs and evictions often meet a running sweep.
import { expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  expectPausedAtWeight,
  expectStatus,
  getRolloutEntries,
  readLockHolder,
  readRouteWeights,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { inShop, type Shop } from '../harness/shop.ts';

const SWEEP_INPUTS = { command: 'sweep', deployment: '', image: '', weights: '', interval: '', drain: '', route: '' };

const startSoak = async (shop: Shop): Promise<void> => {
  const inputs = { weights: '20, 60', until: '20', metrics: ERRORS_METRIC, interval: '2s' };
  expectPausedAtWeight(shop, await shop.release(inputs), 20);
};

const startSweepOfSoak = async (shop: Shop) => {
  await startSoak(shop);
  // A short outage of Prometheus keeps the sweep running until the other job has started.
  const outageEnd = Date.now() + 4_000;
  shop.prometheus.faults.push({ matches: () => Date.now() < outageEnd, answer: { kind: 'status', code: 503 } });
  const sweep = startShopRelease(shop, SWEEP_INPUTS);
  await shop.until('the sweep to take the lock', () => readLockHolder(shop) !== '');
  return sweep;
};

test(
  'a sweep that is cancelled leaves a healthy canary paused',
  inShop({ rps: 50 }, async (shop) => {
    const sweep = await (await startSweepOfSoak(shop)).cancel();

    expect([readRouteWeights(shop), readLockHolder(shop)], sweep.stdout).toEqual([[80, 20], '']);
  }),
);

test(
  'the next sweep keeps a healthy canary after a sweep was killed',
  inShop({ rps: 50 }, async (shop) => {
    await (await startSweepOfSoak(shop)).die();

    expect(getRolloutEntries(await shop.release(SWEEP_INPUTS))).toMatchObject([{ phase: 'paused', weight: 20 }]);
  }),
);

test(
  'a `resume` during a sweep runs the rollout in its own job',
  inShop({ rps: 50 }, async (shop) => {
    const sweep = await startSweepOfSoak(shop);

    expectStatus(await runCommandJob(shop, 'resume'), 'promoted', 'completed', 0);
    expect(getRolloutEntries(await sweep.ended)).toMatchObject([{ phase: 'paused' }]);
  }),
);

test(
  'a `resume` with `until` waits for a running sweep',
  inShop({ rps: 50 }, async (shop) => {
    const sweep = await startSweepOfSoak(shop);

    expectPausedAtWeight(shop, await runCommandJob(shop, 'resume', { until: '60' }), 60);
    await sweep.ended;
  }),
);

test(
  'a sweep without metrics does not call the canary safe',
  inShop({ rps: 50 }, async (shop) => {
    await startSoak(shop);
    shop.prometheus.faults.push({ matches: () => true, answer: { kind: 'status', code: 503 } });

    expect((await shop.release(SWEEP_INPUTS)).summary).toMatch(/^### 🟠/);
  }),
);

test(
  'an `abort` during a sweep is applied by the sweep',
  inShop({ rps: 50 }, async (shop) => {
    const sweep = await startSweepOfSoak(shop);

    expectStatus(await runCommandJob(shop, 'abort'), 'accepted', 'handed-over', 0);
    expect(getRolloutEntries(await sweep.ended)).toMatchObject([{ phase: 'rolled-back' }]);
  }),
);

test(
  'a newer release during a sweep replaces the paused canary',
  inShop({ rps: 50 }, async (shop) => {
    const sweep = await startSweepOfSoak(shop);

    expectStatus(await shop.release({ image: 'registry.example/checkout:1.6.0' }), 'promoted', 'completed', 0);
    await sweep.ended;
  }),
);
