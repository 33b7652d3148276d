import { describe, expect, test } from 'vitest';
import { getTemplateImage, patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import { expectControllerRolloutEnded, inControllerShop, letTimePass } from '../harness/controller-shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE } from '../harness/shop.ts';

const NEXT_IMAGE = 'registry.example/checkout:1.4.3';

const buildRunOptions = (number: number, attempt = 1) => ({
  event: buildPushEvent(String(number).repeat(20)),
  env: { GITHUB_RUN_ID: `7${number}`, GITHUB_RUN_NUMBER: String(number), GITHUB_RUN_ATTEMPT: String(attempt) },
});

describe.each(['Flagger', 'Argo'] as const)('the order of workflow runs under %s', (name) => {
  test(
    "rejects an older run's commands for a newer run's release, but accepts a manual dispatch",
    inControllerShop(name, async (shop) => {
      await shop.start({ until: '20' }, buildRunOptions(42)).ended;
      await shop.start({ image: NEXT_IMAGE, until: '20' }, buildRunOptions(43)).ended;
      for (const command of ['resume', 'promote', 'abort', 'pause'])
        expectStatus(await shop.give(command, {}, buildRunOptions(42)), 'rejected', 'command-refused', 1);
      const dispatch = { ...buildRunOptions(44), event: { name: 'workflow_dispatch', payload: {} } };
      expectStatus(await shop.give('promote', {}, dispatch), 'promoted', 'completed', 0);
      expectControllerRolloutEnded(shop, NEXT_IMAGE);
    }),
  );

  test(
    "rejects a run's command after a delivery tool has replaced its release",
    inControllerShop(name, async (shop) => {
      await shop.start({ until: '20' }, buildRunOptions(42)).ended;
      shop.setImage(NEXT_IMAGE);
      await letTimePass(41_000);
      expectStatus(await shop.give('promote', {}, buildRunOptions(42)), 'rejected', 'command-refused', 1);
    }),
  );

  test(
    "an older run's `resume` does not report the outcome of a newer run's release as its own",
    inControllerShop(name, async (shop) => {
      await shop.start({ until: '20' }, buildRunOptions(42)).ended;
      await shop.start({ image: NEXT_IMAGE, until: '20' }, buildRunOptions(43)).ended;
      await letTimePass(120_000);
      expectStatus(await shop.give('resume', {}, buildRunOptions(42)), 'rejected', 'no-rollout', 1);
      expectStatus(await shop.give('resume', {}, buildRunOptions(43)), 'promoted', 'completed', 0);
      expectStatus(await shop.give('resume', {}, buildRunOptions(43, 2)), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'rejects a late push as superseded during and after a newer release, but promotes its re-run',
    inControllerShop(name, async (shop) => {
      const newer = await shop.underWay({ image: NEXT_IMAGE }, buildRunOptions(43));
      expectStatus(await shop.start({}, buildRunOptions(42)).ended, 'rejected', 'superseded', 1);
      expectStatus(await newer.ended, 'promoted', 'completed', 0);
      expectStatus(await shop.start({}, buildRunOptions(42)).ended, 'rejected', 'superseded', 1);
      expect(getTemplateImage(shop.controller.holder())).toBe(NEXT_IMAGE);
      const { result } = await shop.start({}, buildRunOptions(42, 2)).ended;
      expect(result).toMatchObject({ status: 'promoted', warnings: [expect.stringContaining('older than run 43')] });
      expectControllerRolloutEnded(shop, GOOD_IMAGE);
    }),
  );

  test(
    'an unobserved promotion supersedes older runs, but a later failed release does not',
    inControllerShop(name, async (shop) => {
      await shop.start({ image: NEXT_IMAGE, until: '20' }, buildRunOptions(43)).ended;
      await letTimePass(120_000);
      expectStatus(
        await shop.start({ image: BAD_IMAGE }, buildRunOptions(45)).ended,
        'rolled-back',
        'metric-failed',
        1,
      );
      expectStatus(await shop.start({}, buildRunOptions(42)).ended, 'rejected', 'superseded', 1);
      expectStatus(await shop.start({}, buildRunOptions(44)).ended, 'promoted', 'completed', 0);
    }),
  );
});

test(
  'a re-run of `resume` with `until` does not open the next gate',
  inControllerShop('Argo', async (shop) => {
    const steps = [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: {} }]);
    patchClusterObject(shop.cluster, shop.controller.object(), { spec: { strategy: { canary: { steps } } } });
    await shop.start({ until: '20' }, buildRunOptions(42)).ended;
    for (const attempt of [1, 2]) {
      expectStatus(await shop.give('resume', { until: '50' }, buildRunOptions(42, attempt)), 'paused', 'paused', 0);
      await letTimePass(60_000);
      expect(shop.controller.object().status).toMatchObject({ currentStepIndex: 3, pauseConditions: [{}] });
    }
    expectStatus(await shop.give('resume', {}, buildRunOptions(42, 2)), 'promoted', 'completed', 0);
  }),
);
