import { describe, expect, test } from 'vitest';
import { change, imageIn } from '../sandbox/engines/player.ts';
import { pushEvent } from '../sandbox/github/events.ts';
import { expectOver, pass, under } from './followed.ts';
import { BAD, GOOD } from './shop.ts';
import { expectStatus } from './steering.ts';

const NEXT_IMAGE = 'registry.example/checkout:1.4.3';

const buildRunOptions = (number: number, attempt = 1) => ({
  event: pushEvent(String(number).repeat(20)),
  env: { GITHUB_RUN_ID: `7${number}`, GITHUB_RUN_NUMBER: String(number), GITHUB_RUN_ATTEMPT: String(attempt) },
});

describe.each(['Flagger', 'Argo'] as const)('the order of workflow runs under %s', (name) => {
  test(
    "rejects an older run's commands for a newer run's release, but accepts a manual dispatch",
    under(name, async (shop) => {
      await shop.start({ until: '20' }, buildRunOptions(42)).ended;
      await shop.start({ image: NEXT_IMAGE, until: '20' }, buildRunOptions(43)).ended;
      for (const command of ['resume', 'promote', 'abort', 'pause'])
        expectStatus(await shop.give(command, {}, buildRunOptions(42)), 'rejected', 'command-refused', 1);
      const dispatch = { ...buildRunOptions(44), event: { name: 'workflow_dispatch', payload: {} } };
      expectStatus(await shop.give('promote', {}, dispatch), 'promoted', 'completed', 0);
      expectOver(shop, NEXT_IMAGE);
    }),
  );

  test(
    "rejects a run's command after a delivery tool has replaced its release",
    under(name, async (shop) => {
      await shop.start({ until: '20' }, buildRunOptions(42)).ended;
      shop.setImage(NEXT_IMAGE);
      await pass(41_000);
      expectStatus(await shop.give('promote', {}, buildRunOptions(42)), 'rejected', 'command-refused', 1);
    }),
  );

  test(
    "an older run's `resume` does not report the outcome of a newer run's release as its own",
    under(name, async (shop) => {
      await shop.start({ until: '20' }, buildRunOptions(42)).ended;
      await shop.start({ image: NEXT_IMAGE, until: '20' }, buildRunOptions(43)).ended;
      await pass(120_000);
      expectStatus(await shop.give('resume', {}, buildRunOptions(42)), 'rejected', 'no-rollout', 1);
      expectStatus(await shop.give('resume', {}, buildRunOptions(43)), 'promoted', 'completed', 0);
      expectStatus(await shop.give('resume', {}, buildRunOptions(43, 2)), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'rejects a late push as superseded during and after a newer release, but promotes its re-run',
    under(name, async (shop) => {
      const newer = await shop.underWay({ image: NEXT_IMAGE }, buildRunOptions(43));
      expectStatus(await shop.start({}, buildRunOptions(42)).ended, 'rejected', 'superseded', 1);
      expectStatus(await newer.ended, 'promoted', 'completed', 0);
      expectStatus(await shop.start({}, buildRunOptions(42)).ended, 'rejected', 'superseded', 1);
      expect(imageIn(shop.engine.holder())).toBe(NEXT_IMAGE);
      const { result } = await shop.start({}, buildRunOptions(42, 2)).ended;
      expect(result).toMatchObject({ status: 'promoted', warnings: [expect.stringContaining('older than run 43')] });
      expectOver(shop, GOOD);
    }),
  );

  test(
    'an unobserved promotion supersedes older runs, but a later failed release does not',
    under(name, async (shop) => {
      await shop.start({ image: NEXT_IMAGE, until: '20' }, buildRunOptions(43)).ended;
      await pass(120_000);
      expectStatus(await shop.start({ image: BAD }, buildRunOptions(45)).ended, 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.start({}, buildRunOptions(42)).ended, 'rejected', 'superseded', 1);
      expectStatus(await shop.start({}, buildRunOptions(44)).ended, 'promoted', 'completed', 0);
    }),
  );
});

test(
  'a re-run of `resume` with `until` does not open the next gate',
  under('Argo', async (shop) => {
    const steps = [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: {} }]);
    change(shop.cluster, shop.engine.object(), { spec: { strategy: { canary: { steps } } } });
    await shop.start({ until: '20' }, buildRunOptions(42)).ended;
    for (const attempt of [1, 2]) {
      expectStatus(await shop.give('resume', { until: '50' }, buildRunOptions(42, attempt)), 'paused', 'paused', 0);
      await pass(60_000);
      expect(shop.engine.object().status).toMatchObject({ currentStepIndex: 3, pauseConditions: [{}] });
    }
    expectStatus(await shop.give('resume', {}, buildRunOptions(42, 2)), 'promoted', 'completed', 0);
  }),
);
