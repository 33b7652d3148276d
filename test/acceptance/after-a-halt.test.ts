import { describe, expect, test } from 'vitest';
import { shopObjects } from '../sandbox/shop.ts';
import { halt, LONG, NEXT, onCanary, only, PLAN, pass, runOf, SHOP } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { expectClean, GOOD, inShop, type Release, type Shop, STABLE } from './shop.ts';
import { annotate, begin, deploy, expectStatus, imageOfStable, lastVersions, weightsOf } from './steering.ts';

const HOTFIX_IMAGE = 'registry.example/checkout:1.4.9';

/** Asserts that stable serves this image, that no request was lost, and that the rollout is cleaned up. */
const expectStableServing = async (shop: Shop, image: string): Promise<void> => {
  await pass(2_000);
  expect([imageOfStable(shop), lastVersions(shop)]).toEqual([image, [image.split(':')[1]]]);
  expect(shop.traffic.report().lost).toBe(0);
  await expectClean(shop);
};

/**
 * Each row is a change to stable between the halt and the next job, and stable's image once the promotion is undone.
 */
const STABLE_STATES: readonly (readonly [string, (shop: Shop) => Promise<void>, string])[] = [
  ['is still stuck', async () => {}, STABLE],
  ['was reverted by hand', (shop) => deploy(shop, STABLE), STABLE],
  ['got a hotfix', (shop) => deploy(shop, HOTFIX_IMAGE), HOTFIX_IMAGE],
];

describe.each(STABLE_STATES)('a halted promotion whose stable %s', (_state, changeStable, image) => {
  test(
    '`abort` undoes a halted promotion',
    inShop(SHOP, async (shop) => {
      expectStatus(await halt(shop), 'halted', 'promote-failed', 1);
      await changeStable(shop);
      const abort = await shop.release(only('abort'), runOf(43));

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(abort.summary.split('\n')[0]).toContain(`all traffic is on \`${image.split(':')[1]}\``);
      await expectStableServing(shop, image);
    }),
  );

  test(
    'a halted promotion does not block the next release',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      await changeStable(shop);

      expectStatus(await shop.release({ ...PLAN, image: NEXT }, runOf(43)), 'promoted', 'completed', 0);
      await expectStableServing(shop, NEXT);
    }),
  );
});

describe('a halted promotion', () => {
  test(
    '`abort` restores a whole pod template from the old ReplicaSet after a halt',
    inShop(SHOP, async (shop) => {
      await shop.release(PLAN, LONG);
      await halt(shop, { command: 'rollback', image: '' });

      expectStatus(await shop.release(only('abort'), LONG), 'aborted', 'aborted-by-user', 1);
      await expectStableServing(shop, GOOD);
    }),
  );

  test(
    'a sweep cleans up a halted promotion and keeps the hotfix that was deployed to stable',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      await deploy(shop, HOTFIX_IMAGE);

      expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'swept', 0);
      await expectStableServing(shop, HOTFIX_IMAGE);
    }),
  );

  test(
    'rejects `rollback` during a halt, suggests `abort`, and never rolls back to the halted version',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      const rollback = { ...PLAN, command: 'rollback', image: '' };
      const rejectedRollback = await shop.release(rollback, runOf(43));
      const suggestedCommand = /`command: (\w+)`/.exec(rejectedRollback.outputs['reason'] ?? '')?.[1] ?? '';

      expectStatus(rejectedRollback, 'rejected', 'command-refused', 1);
      expectStatus(await shop.release(only(suggestedCommand), runOf(44)), 'aborted', 'aborted-by-user', 1);
      expectStatus(await shop.release(rollback, runOf(45)), 'rejected', 'nothing-to-roll-back', 1);
      await expectStableServing(shop, STABLE);
    }),
  );

  test(
    'the next release finishes a promotion that was halted by a cancellation',
    inShop({ ...SHOP, post: true }, async (shop) => {
      const run = begin(shop, PLAN, runOf(42));
      await onCanary(shop);
      shop.cluster.pace.startDelayMs = 15_000;
      await shop.until('the update of stable', () => imageOfStable(shop) === GOOD, 60_000);
      expectStatus(await run.cancel(), 'halted', 'cancelled', 1);
      const requestCount = shop.traffic.records.length;
      const next = await shop.release({ ...PLAN, image: NEXT }, runOf(43));

      expectStatus(next, 'promoted', 'completed', 0);
      expect(shop.traffic.records.slice(requestCount).filter(({ version }) => version === '1.4.1')).toEqual([]);
    }),
  );

  test(
    'with `until: promotion`, a second `abort` accepts the image that the deploy step installed',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until: 'promotion' }, LONG);
      await deploy(shop, HOTFIX_IMAGE);

      expectStatus(await shop.release(only('abort'), LONG), 'halted', 'stable-not-updated', 1);
      expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'sweep-failed', 1);
      expectStatus(await shop.release(only('abort'), LONG), 'aborted', 'aborted-by-user', 1);
      await expectStableServing(shop, HOTFIX_IMAGE);
    }),
  );
});

describe('the recovery commands in the report of a halt', () => {
  const runReportCommand = async (shop: Shop, { summary }: Release, title: string): Promise<void> => {
    const block = new RegExp(`\\*\\*${title}\\*\\*\\n\\n\`\`\`sh\\n([^\`]*)\`\`\``).exec(summary)?.[1] ?? '';
    const lines = block.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
    expect(lines).toHaveLength(1);
    const [, command = ''] =
      /^kubectl -n shop annotate configmap canary-rollout-checkout .*=(\S+)$/.exec(lines[0] ?? '') ?? [];
    expect(await annotate(shop, command)).toBe(200);
  };

  test.each([
    ['Finish', GOOD],
    ['Undo', STABLE],
  ])('the halt report\'s "%s" command works when pasted as is', (title, image) =>
    inShop(SHOP, async (shop) => {
      const halted = await halt(shop);
      // Fixes the cause of the halt by deleting the stuck pod, so that it is recreated.
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        if (!metadata.name.includes('canary') && JSON.stringify(shop.object('Pod', metadata.name).spec).includes(GOOD))
          shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await runReportCommand(shop, halted, title);

      expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'swept', 0);
      await expectStableServing(shop, image);
    })(),
  );
});

test(
  "keeps the canary's traffic until a deleted stable is restored",
  inShop(SHOP, async (shop) => {
    const run = begin(shop, { ...PLAN, interval: '1m' }, LONG);
    await run.said(HOLDING);
    shop.cluster.delete('apps/v1', 'Deployment', 'shop', 'checkout');
    expectStatus(await run.ended, 'halted', 'stable-changed', 1);

    expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'sweep-failed', 1);
    expectStatus(await shop.release(only('abort'), LONG), 'rejected', 'command-refused', 1);
    expect(weightsOf(shop)).toEqual([80, 20]);
    shop.cluster.apply(shopObjects().slice(0, 1));
    await shop.ready('shop', 'checkout');
    await pass(1_000);
    expectStatus(await shop.release(only('abort'), LONG), 'aborted', 'aborted-by-user', 1);
    await expectClean(shop);
  }),
);
