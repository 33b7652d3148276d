import { describe, expect, test } from 'vitest';
import { change, imageIn } from '../sandbox/engines/player.ts';
import { pushEvent } from '../sandbox/github/events.ts';
import { expectOver, pass, under } from './followed.ts';
import { BAD, GOOD } from './shop.ts';
import { expectStatus } from './steering.ts';

const NEXT = 'registry.example/checkout:1.4.3';

const run = (number: number, attempt = 1) => ({
  event: pushEvent(String(number).repeat(20)),
  env: { GITHUB_RUN_ID: `7${number}`, GITHUB_RUN_NUMBER: String(number), GITHUB_RUN_ATTEMPT: String(attempt) },
});

describe.each(['Flagger', 'Argo'] as const)('under %s', (name) => {
  test(
    "a job of run 42 does not steer run 43's release, and a manual dispatch does",
    under(name, async (shop) => {
      await shop.start({ until: '20' }, run(42)).ended;
      await shop.start({ image: NEXT, until: '20' }, run(43)).ended;
      for (const command of ['resume', 'promote', 'abort', 'pause'])
        expectStatus(await shop.give(command, {}, run(42)), 'rejected', 'command-refused', 1);
      const dispatch = { ...run(44), event: { name: 'workflow_dispatch', payload: {} } };
      expectStatus(await shop.give('promote', {}, dispatch), 'promoted', 'completed', 0);
      expectOver(shop, NEXT);
    }),
  );

  test(
    'nor one that a delivery tool has put in the place of its own',
    under(name, async (shop) => {
      await shop.start({ until: '20' }, run(42)).ended;
      shop.setImage(NEXT);
      await pass(41_000);
      expectStatus(await shop.give('promote', {}, run(42)), 'rejected', 'command-refused', 1);
    }),
  );

  test(
    "nor does it report the outcome of run 43's release as its own",
    under(name, async (shop) => {
      await shop.start({ until: '20' }, run(42)).ended;
      await shop.start({ image: NEXT, until: '20' }, run(43)).ended;
      await pass(120_000);
      expectStatus(await shop.give('resume', {}, run(42)), 'rejected', 'no-rollout', 1);
      expectStatus(await shop.give('resume', {}, run(43)), 'promoted', 'completed', 0);
      expectStatus(await shop.give('resume', {}, run(43, 2)), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'a late push neither ends the newer canary nor replaces the newer version, and its re-run does',
    under(name, async (shop) => {
      const newer = await shop.underWay({ image: NEXT }, run(43));
      expectStatus(await shop.start({}, run(42)).ended, 'rejected', 'superseded', 1);
      expectStatus(await newer.ended, 'promoted', 'completed', 0);
      expectStatus(await shop.start({}, run(42)).ended, 'rejected', 'superseded', 1);
      expect(imageIn(shop.engine.holder())).toBe(NEXT);
      const { result } = await shop.start({}, run(42, 2)).ended;
      expect(result).toMatchObject({ status: 'promoted', warnings: [expect.stringContaining('older than run 43')] });
      expectOver(shop, GOOD);
    }),
  );

  test(
    'a promotion that no job saw still counts after a later release has failed, and the failed one does not',
    under(name, async (shop) => {
      await shop.start({ image: NEXT, until: '20' }, run(43)).ended;
      await pass(120_000);
      expectStatus(await shop.start({ image: BAD }, run(45)).ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({}, run(42)).ended, 'rejected', 'superseded', 1);
      expectStatus(await shop.start({}, run(44)).ended, 'promoted', 'completed', 0);
    }),
  );
});

test(
  'a re-run of `resume` with `until` does not open the next gate',
  under('Argo', async (shop) => {
    const steps = [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: {} }]);
    change(shop.cluster, shop.engine.object(), { spec: { strategy: { canary: { steps } } } });
    await shop.start({ until: '20' }, run(42)).ended;
    for (const attempt of [1, 2]) {
      expectStatus(await shop.give('resume', { until: '50' }, run(42, attempt)), 'paused', 'paused', 0);
      await pass(60_000);
      expect(shop.engine.object().status).toMatchObject({ currentStepIndex: 3, pauseConditions: [{}] });
    }
    expectStatus(await shop.give('resume', {}, run(42, 2)), 'promoted', 'completed', 0);
  }),
);
