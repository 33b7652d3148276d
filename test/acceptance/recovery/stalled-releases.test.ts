import { expect, test } from 'vitest';
import { LONG_TIMEOUT, waitMs } from '../harness/lifecycle.ts';
import { runCommandJob } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop } from '../harness/shop.ts';

test(
  'with `route: replicas`, a missing image is rolled back without waiting for `ready-timeout`',
  inShop({}, async (shop) => {
    const startedAt = Date.now();

    const run = await shop.release(
      { route: 'replicas', weights: '50', image: `${GOOD_IMAGE}-missing`, 'ready-timeout': '2m' },
      LONG_TIMEOUT,
    );

    expect(run.outputs).toMatchObject({ status: 'rolled-back', 'reason-code': 'canary-not-ready' });
    expect(Date.now() - startedAt).toBeLessThan(120_000);
  }),
);

test(
  '`status` has a note once the lock of a killed run has expired, and none while the run lives',
  inShop({}, async (shop) => {
    const readRollouts = async () => JSON.parse((await runCommandJob(shop, 'status')).outputs['result'] ?? '').rollouts;
    const die = new AbortController();
    const release = shop.release({ weights: '50', interval: '2m' }, { ...LONG_TIMEOUT, die: die.signal });
    await waitMs(40_000);
    expect(await readRollouts()).toMatchObject([{ lock: 'held', note: null }]);

    die.abort();
    await release;
    await waitMs(31_000);

    expect(await readRollouts()).toMatchObject([{ lock: 'held', note: expect.stringContaining('sweep') }]);
  }),
);
