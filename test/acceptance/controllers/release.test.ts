import { describe, expect, test } from 'vitest';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildCommentEvent, buildPullRequestEvent } from '../../sandbox/github/events.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import {
  expectControllerRolloutEnded,
  inControllerShop,
  letTimePass,
  OTHER_HEAD_SHA,
} from '../harness/controller-shop.ts';
import { FOLLOWING_CONTROLLER } from '../harness/log-lines.ts';
import { expectStatus, getFinalStepOutcome, getRolloutEntries } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE, STABLE_IMAGE } from '../harness/shop.ts';

const CONTROLLERS = (['Flagger', 'Argo', 'Argo with workloadRef'] as const).slice(
  0,
  process.env['FULL'] === '1' ? 3 : 1,
);
const NEXT_IMAGE = 'registry.example/checkout:1.4.3';
const NEXT_PULL_REQUEST_RUN = {
  event: buildPullRequestEvent({ number: 8, headSha: OTHER_HEAD_SHA }),
  env: { GITHUB_RUN_ID: '10' },
};

describe.each(CONTROLLERS)('a release that %s runs', (name) => {
  test(
    "other jobs can pause, list, resume and promote a controller's release",
    inControllerShop(name, async (shop) => {
      const running = await shop.underWay();
      expectStatus(await shop.give('resume'), 'rejected', 'command-refused', 1);
      expectStatus(await shop.give('pause'), 'accepted', 'handed-over', 0);
      await letTimePass(45_000);
      expect(shop.comment()).toMatch(/is at 20%, paused by mona/);
      expect(getRolloutEntries(await shop.give('status'))).toMatchObject([
        { weight: 20, waits: ['paused'], until: null },
      ]);
      expectStatus(await shop.give('resume'), 'accepted', 'handed-over', 0);
      expectStatus(await shop.give('promote'), 'accepted', 'handed-over', 0);
      expect((await running.ended).result).toMatchObject({ status: 'promoted', steps: [{}, { verdict: 'skipped' }] });
      expectControllerRolloutEnded(shop, GOOD_IMAGE);
    }),
  );

  test(
    "aborts a controller's release only for a comment on that release's pull request",
    inControllerShop(name, async (shop) => {
      const running = await shop.underWay();
      const abortOn = (issue: number) =>
        shop.give(
          'abort',
          {},
          { event: buildCommentEvent(shop.github.say({ issue, body: '/canary abort', author: 'mona' })) },
        );
      expectStatus(await abortOn(8), 'rejected', 'command-refused', 1);
      expectStatus(await abortOn(7), 'accepted', 'handed-over', 0);
      expectStatus(await running.ended, 'aborted', 'aborted-by-user', 1);
      expectControllerRolloutEnded(shop, STABLE_IMAGE);
    }),
  );

  test(
    "a cancellation aborts a controller's release, even before the controller has noticed it",
    inControllerShop(name, async (shop) => {
      const running = shop.start({}, { skipPost: false });
      await running.waitForLogLine(FOLLOWING_CONTROLLER);
      const ended = getFinalStepOutcome(await running.cancel());
      expectStatus(ended, 'aborted', 'cancelled', 1);
      expect(JSON.parse(ended.outputs['result'] ?? '').harm.canaryRequests).toBeNull();
      expectControllerRolloutEnded(shop, STABLE_IMAGE);
    }),
  );

  test(
    "rolls back a canary that is within the controller's thresholds but worse than stable",
    inControllerShop(name, async (shop) => {
      await shop.users();
      const release = await shop.start({ image: 'registry.example/checkout:2-bad25', metrics: ERRORS_METRIC }).ended;
      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(release.result.reason).toMatch(/^errors: .*Evidence score/);
      expect(release.result.harm.canaryFailures).toBeGreaterThan(2);
      expectControllerRolloutEnded(shop, STABLE_IMAGE);
    }),
  );

  test(
    'the controller continues after `until`, and a sweep reports the outcome on the pull request once',
    inControllerShop(name, async (shop) => {
      expectStatus(await shop.start({ image: BAD_IMAGE, until: '20' }).ended, 'paused', 'paused', 0);
      await letTimePass(90_000);
      expectStatus(await shop.give('sweep', { deployment: '' }), 'accepted', 'swept', 0);
      expect(shop.comment()).toMatch(/🔴.*rolled back: .*(success rate 50|assessed Failed)/);
      expect(shop.github.statuses.at(-1)?.state).toBe('failure');
      expect(getRolloutEntries(await shop.give('sweep'))).toEqual([]);
      expectControllerRolloutEnded(shop, STABLE_IMAGE);
    }),
  );

  test(
    'a new release supersedes a paused one whose runner died, and reports that on its pull request',
    inControllerShop(name, async (shop) => {
      await (await shop.underWay()).die();
      await shop.give('pause');
      expectStatus(await shop.start({ image: NEXT_IMAGE }, NEXT_PULL_REQUEST_RUN).ended, 'promoted', 'completed', 0);
      expect(shop.comment(7)).toMatch(/superseded: Replaced by a release of .*1\.4\.3/);
      expectControllerRolloutEnded(shop, NEXT_IMAGE);
    }),
  );

  test(
    "reports a controller's release as superseded, not promoted, when the image is reverted",
    inControllerShop(name, async (shop) => {
      const running = await shop.underWay();
      shop.setImage(STABLE_IMAGE);
      expectStatus(await running.ended, 'rolled-back', 'superseded', 1);
    }),
  );

  test(
    'under GitOps, waits for its own image despite an earlier failure, and writes nothing',
    inControllerShop(name, async (shop) => {
      patchClusterObject(shop.cluster, shop.controller.holder(), {
        metadata: { labels: { 'kustomize.toolkit.fluxcd.io/name': 'apps' } },
      });
      shop.setImage(BAD_IMAGE);
      await letTimePass(110_000);
      expectStatus(await shop.give('run', { image: BAD_IMAGE }), 'rolled-back', 'metric-failed', 1);
      expectStatus(await shop.give('run', { image: GOOD_IMAGE, timeout: '20s' }), 'rejected', 'timeout', 1);
      const ended = shop.give('run', { image: GOOD_IMAGE });
      await letTimePass(15_000);
      shop.setImage(GOOD_IMAGE);
      expectStatus(await ended, 'promoted', 'completed', 0);
      expect((await ended).stdout).toContain('Waiting for the Flux Kustomization apps');
      expect(shop.cluster.writes()).toEqual([]);
    }),
  );
});
