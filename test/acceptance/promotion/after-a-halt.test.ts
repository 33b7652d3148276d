import { describe, expect, test } from 'vitest';
import { buildShopObjects } from '../../sandbox/shop.ts';
import {
  buildCommandInputs,
  buildNumberedRun,
  LIFECYCLE_SHOP_OPTIONS,
  LONG_TIMEOUT,
  NEXT_IMAGE,
  runUntilHalted,
  TWO_STEP_INPUTS,
  waitForAllTrafficOnCanary,
  waitMs,
} from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  deployToStable,
  expectStatus,
  listRecentVersions,
  readRouteWeights,
  readShopStableImage,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, type ReleaseRun, type Shop, STABLE_IMAGE } from '../harness/shop.ts';

const HOTFIX_IMAGE = 'registry.example/checkout:1.4.9';

/** Asserts that stable serves this image, that no request was lost, and that the rollout is cleaned up. */
const expectStableServing = async (shop: Shop, image: string): Promise<void> => {
  await waitMs(2_000);
  expect([readShopStableImage(shop), listRecentVersions(shop)]).toEqual([image, [image.split(':')[1]]]);
  expect(shop.traffic.report().lost).toBe(0);
  await expectCleanedUp(shop);
};

/**
 * Each row is a change to stable between the halt and the next job, and stable's image once the promotion is undone.
 */
const STABLE_STATES: readonly (readonly [string, (shop: Shop) => Promise<void>, string])[] = [
  ['is still stuck', async () => {}, STABLE_IMAGE],
  ['was reverted by hand', (shop) => deployToStable(shop, STABLE_IMAGE), STABLE_IMAGE],
  ['got a hotfix', (shop) => deployToStable(shop, HOTFIX_IMAGE), HOTFIX_IMAGE],
];

describe.each(STABLE_STATES)('a halted promotion whose stable %s', (_state, changeStable, image) => {
  test(
    '`abort` undoes a halted promotion',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      expectStatus(await runUntilHalted(shop), 'halted', 'promote-failed', 1);
      await changeStable(shop);
      const abort = await shop.release(buildCommandInputs('abort'), buildNumberedRun(43));

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(abort.summary.split('\n')[0]).toContain(`all traffic is on \`${image.split(':')[1]}\``);
      await expectStableServing(shop, image);
    }),
  );
});

describe('a halted promotion', () => {
  test(
    'a halted promotion does not block the next release',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await runUntilHalted(shop);

      expectStatus(
        await shop.release({ ...TWO_STEP_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43)),
        'promoted',
        'completed',
        0,
      );
      await expectStableServing(shop, NEXT_IMAGE);
    }),
  );

  test(
    '`abort` restores a whole pod template from the old ReplicaSet after a halt',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release(TWO_STEP_INPUTS, LONG_TIMEOUT);
      await runUntilHalted(shop, { command: 'rollback', image: '' });

      expectStatus(await shop.release(buildCommandInputs('abort'), LONG_TIMEOUT), 'aborted', 'aborted-by-user', 1);
      await expectStableServing(shop, GOOD_IMAGE);
    }),
  );

  test(
    'a sweep cleans up a halted promotion and keeps the hotfix that was deployed to stable',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await runUntilHalted(shop);
      await deployToStable(shop, HOTFIX_IMAGE);

      expectStatus(await shop.release(buildCommandInputs('sweep'), LONG_TIMEOUT), 'accepted', 'swept', 0);
      await expectStableServing(shop, HOTFIX_IMAGE);
    }),
  );

  test(
    'rejects `rollback` during a halt, suggests `abort`, and never rolls back to the halted version',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await runUntilHalted(shop);
      const rollback = { ...TWO_STEP_INPUTS, command: 'rollback', image: '' };
      const rejectedRollback = await shop.release(rollback, buildNumberedRun(43));
      const suggestedCommand = /`(\w+)` command/.exec(rejectedRollback.outputs['reason'] ?? '')?.[1] ?? '';

      expectStatus(rejectedRollback, 'rejected', 'command-refused', 1);
      expectStatus(
        await shop.release(buildCommandInputs(suggestedCommand), buildNumberedRun(44)),
        'aborted',
        'aborted-by-user',
        1,
      );
      expectStatus(await shop.release(rollback, buildNumberedRun(45)), 'rejected', 'nothing-to-roll-back', 1);
      await expectStableServing(shop, STABLE_IMAGE);
    }),
  );

  test(
    'the next release finishes a promotion that was halted by a cancellation',
    inShop({ ...LIFECYCLE_SHOP_OPTIONS, post: true }, async (shop) => {
      const run = startShopRelease(shop, TWO_STEP_INPUTS, buildNumberedRun(42));
      await waitForAllTrafficOnCanary(shop);
      shop.cluster.pace.startDelayMs = 15_000;
      await shop.until('the update of stable', () => readShopStableImage(shop) === GOOD_IMAGE, 60_000);
      expectStatus(await run.cancel(), 'halted', 'cancelled', 1);
      const requestCount = shop.traffic.records.length;
      const next = await shop.release({ ...TWO_STEP_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43));

      expectStatus(next, 'promoted', 'completed', 0);
      expect(shop.traffic.records.slice(requestCount).filter(({ version }) => version === '1.4.1')).toEqual([]);
    }),
  );

  test(
    'with `until: promotion`, a second `abort` accepts the image that the deploy step installed',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, until: 'promotion' }, LONG_TIMEOUT);
      await deployToStable(shop, HOTFIX_IMAGE);

      expectStatus(await shop.release(buildCommandInputs('abort'), LONG_TIMEOUT), 'halted', 'stable-not-updated', 1);
      expectStatus(await shop.release(buildCommandInputs('sweep'), LONG_TIMEOUT), 'accepted', 'sweep-failed', 1);
      expectStatus(await shop.release(buildCommandInputs('abort'), LONG_TIMEOUT), 'aborted', 'aborted-by-user', 1);
      await expectStableServing(shop, HOTFIX_IMAGE);
    }),
  );
});

describe('the recovery commands in the report of a halt', () => {
  const runReportCommand = async (shop: Shop, { summary }: ReleaseRun, title: string): Promise<void> => {
    const block = new RegExp(`\\*\\*${title}\\*\\*\\n\\n\`\`\`sh\\n([^\`]*)\`\`\``).exec(summary)?.[1] ?? '';
    const lines = block.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
    expect(lines).toHaveLength(1);
    const [, command = ''] =
      /^kubectl -n shop annotate configmap canary-rollout-checkout .*=(\S+)$/.exec(lines[0] ?? '') ?? [];
    expect(await sendCommandByAnnotation(shop, command)).toBe(200);
  };

  test.each([
    ['Finish', GOOD_IMAGE],
    ['Undo', STABLE_IMAGE],
  ])('the halt report\'s "%s" command works when pasted as is', (title, image) =>
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const halted = await runUntilHalted(shop);
      // Fixes the cause of the halt by deleting the stuck pod, so that it is recreated.
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        if (
          !metadata.name.includes('canary') &&
          JSON.stringify(shop.object('Pod', metadata.name).spec).includes(GOOD_IMAGE)
        )
          shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await runReportCommand(shop, halted, title);

      expectStatus(await shop.release(buildCommandInputs('sweep'), LONG_TIMEOUT), 'accepted', 'swept', 0);
      await expectStableServing(shop, image);
    })(),
  );
});

test(
  "keeps the canary's traffic until a deleted stable is restored",
  inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
    const run = startShopRelease(shop, { ...TWO_STEP_INPUTS, interval: '1m' }, LONG_TIMEOUT);
    await run.waitForLogLine(HOLDING_WEIGHT);
    shop.cluster.delete('apps/v1', 'Deployment', 'shop', 'checkout');
    expectStatus(await run.ended, 'halted', 'stable-changed', 1);

    expectStatus(await shop.release(buildCommandInputs('sweep'), LONG_TIMEOUT), 'accepted', 'sweep-failed', 1);
    expectStatus(await shop.release(buildCommandInputs('abort'), LONG_TIMEOUT), 'rejected', 'command-refused', 1);
    expect(readRouteWeights(shop)).toEqual([80, 20]);
    shop.cluster.apply(buildShopObjects().slice(0, 1));
    await shop.ready('shop', 'checkout');
    await waitMs(1_000);
    expectStatus(await shop.release(buildCommandInputs('abort'), LONG_TIMEOUT), 'aborted', 'aborted-by-user', 1);
    await expectCleanedUp(shop);
  }),
);
