import { describe, expect, test } from 'vitest';
import { shopObjects } from '../sandbox/shop.ts';
import { halt, LONG, NEXT, onCanary, only, PLAN, pass, runOf, SHOP } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { expectClean, GOOD, inShop, type Release, type Shop, STABLE } from './shop.ts';
import { annotate, begin, deploy, expectStatus, imageOfStable, lastVersions, weightsOf } from './steering.ts';

const HOTFIX = 'registry.example/checkout:1.4.9';

/** Nothing of the rollout is left, and users get this image from stable. */
const expectOn = async (shop: Shop, image: string): Promise<void> => {
  await pass(2_000);
  expect([imageOfStable(shop), lastVersions(shop)]).toEqual([image, [image.split(':')[1]]]);
  expect(shop.traffic.report().lost).toBe(0);
  await expectClean(shop);
};

/** What happened to stable between the halt and the next job, and the image that it has once the promotion is undone. */
const STATES: readonly (readonly [string, (shop: Shop) => Promise<void>, string])[] = [
  ['is still stuck', async () => {}, STABLE],
  ['was reverted by hand', (shop) => deploy(shop, STABLE), STABLE],
  ['got a hotfix', (shop) => deploy(shop, HOTFIX), HOTFIX],
];

describe.each(STATES)('a halted promotion whose stable %s', (_state, meanwhile, image) => {
  test(
    'is undone by `abort`',
    inShop(SHOP, async (shop) => {
      expectStatus(await halt(shop), 'halted', 'promote-failed', 1);
      await meanwhile(shop);
      const abort = await shop.release(only('abort'), runOf(43));

      expectStatus(abort, 'aborted', 'aborted-by-user', 1);
      expect(abort.summary.split('\n')[0]).toContain(`all traffic is on \`${image.split(':')[1]}\``);
      await expectOn(shop, image);
    }),
  );

  test(
    'lets the next release through',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      await meanwhile(shop);

      expectStatus(await shop.release({ ...PLAN, image: NEXT }, runOf(43)), 'promoted', 'completed', 0);
      await expectOn(shop, NEXT);
    }),
  );
});

describe('a halted promotion', () => {
  test(
    'of a whole pod template is undone from the old ReplicaSet',
    inShop(SHOP, async (shop) => {
      await shop.release(PLAN, LONG);
      await halt(shop, { command: 'rollback', image: '' });

      expectStatus(await shop.release(only('abort'), LONG), 'aborted', 'aborted-by-user', 1);
      await expectOn(shop, GOOD);
    }),
  );

  test(
    'gives way to a hotfix in a sweep',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      await deploy(shop, HOTFIX);

      expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'swept', 0);
      await expectOn(shop, HOTFIX);
    }),
  );

  test(
    'refuses `rollback` with a command that works, and is no version to roll back to afterwards',
    inShop(SHOP, async (shop) => {
      await halt(shop);
      const rollback = { ...PLAN, command: 'rollback', image: '' };
      const refused = await shop.release(rollback, runOf(43));
      const advised = /`command: (\w+)`/.exec(refused.outputs['reason'] ?? '')?.[1] ?? '';

      expectStatus(refused, 'rejected', 'command-refused', 1);
      expectStatus(await shop.release(only(advised), runOf(44)), 'aborted', 'aborted-by-user', 1);
      expectStatus(await shop.release(rollback, runOf(45)), 'rejected', 'nothing-to-roll-back', 1);
      await expectOn(shop, STABLE);
    }),
  );

  test(
    'after a cancel is finished by the next release',
    inShop({ ...SHOP, post: true }, async (shop) => {
      const run = begin(shop, PLAN, runOf(42));
      await onCanary(shop);
      shop.cluster.pace.startDelayMs = 15_000;
      await shop.until('the update of stable', () => imageOfStable(shop) === GOOD, 60_000);
      expectStatus(await run.cancel(), 'halted', 'cancelled', 1);
      const since = shop.traffic.records.length;
      const next = await shop.release({ ...PLAN, image: NEXT }, runOf(43));

      expectStatus(next, 'promoted', 'completed', 0);
      expect(shop.traffic.records.slice(since).filter(({ version }) => version === '1.4.1')).toEqual([]);
    }),
  );

  test(
    'with `until: promotion` gives way to what the deploy step brought, at the second `abort`',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until: 'promotion' }, LONG);
      await deploy(shop, HOTFIX);

      expectStatus(await shop.release(only('abort'), LONG), 'halted', 'stable-not-updated', 1);
      expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'sweep-failed', 1);
      expectStatus(await shop.release(only('abort'), LONG), 'aborted', 'aborted-by-user', 1);
      await expectOn(shop, HOTFIX);
    }),
  );
});

describe('the report of a halt has a block for each way out, which works when pasted whole', () => {
  const paste = async (shop: Shop, { summary }: Release, title: string): Promise<void> => {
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
  ])('%s', (title, image) =>
    inShop(SHOP, async (shop) => {
      const halted = await halt(shop);
      // The cause is fixed: the pod that hung is started anew.
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        if (!metadata.name.includes('canary') && JSON.stringify(shop.object('Pod', metadata.name).spec).includes(GOOD))
          shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await paste(shop, halted, title);

      expectStatus(await shop.release(only('sweep'), LONG), 'accepted', 'swept', 0);
      await expectOn(shop, image);
    })(),
  );
});

test(
  'a rollout whose stable was deleted keeps its traffic until stable is restored',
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
