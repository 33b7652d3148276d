import { describe, expect, test } from 'vitest';
import { HOLDING_WEIGHT, PAUSE_REQUESTED, REFUSED_OTHER_ROLLOUT, RESUME_REQUESTED } from '../harness/log-lines.ts';
import {
  CHECKOUT_LOCK_NAME,
  expectStatus,
  getRolloutEntries,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { expectCleanedUp, expectClusterUntouched, inShop, STABLE_IMAGE } from '../harness/shop.ts';

const COMMAND_ANNOTATION = 'canary-rollout.github.io/command';

/** The route is polled once a second while a weight is held. */
const POLLS_IN_TWO_SECONDS = 2;

const countRoutePolls = (shop: Shop): number =>
  shop.cluster.calls.filter(({ verb, resource }) => verb === 'get' && resource === 'httproutes').length;

const readCommandAnnotation = (shop: Shop): string | undefined =>
  shop.object('ConfigMap', CHECKOUT_LOCK_NAME).metadata.annotations?.[COMMAND_ANNOTATION];

const listWriterUserAgents = (shop: Shop): ReadonlySet<string> =>
  new Set(shop.cluster.writes().map(({ userAgent }) => userAgent));

describe.concurrent('a command from another job', () => {
  test(
    '`abort` aborts the release, and the exit code follows `fail-on-rollback`',
    inShop({ rps: 20 }, async (shop) => {
      const release = startShopRelease(shop, { interval: '60s', 'fail-on-rollback': 'false' });
      await release.waitForLogLine(HOLDING_WEIGHT);
      const abort = await runCommandJob(shop, 'abort');
      const ended = await release.ended;

      expectStatus(abort, 'accepted', 'handed-over', 0);
      expectStatus(ended, 'aborted', 'aborted-by-user', 0);
      expect(ended.outputs).toMatchObject({ 'final-weight': '0', reason: 'Aborted by mona' });
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rejects a command if no rollout is in progress, and writes nothing',
    inShop({}, async (shop) => {
      const releases = await Promise.all(
        ['pause', 'resume', 'promote', 'abort'].map((name) => runCommandJob(shop, name)),
      );

      for (const release of releases) expectStatus(release, 'rejected', 'no-rollout', 1);
      expectClusterUntouched(shop);
    }),
  );

  test(
    '`status` lists the rollouts in progress, and writes nothing',
    inShop({ rps: 20 }, async (shop) => {
      const emptyStatus = await runCommandJob(shop, 'status', { deployment: '' });
      const release = startShopRelease(shop, { interval: '60s' });
      await release.waitForLogLine(HOLDING_WEIGHT);
      const statuses = await Promise.all([
        runCommandJob(shop, 'status'),
        runCommandJob(shop, 'status', { deployment: '' }),
        runCommandJob(shop, 'status', { deployment: '', namespace: '*' }),
      ]);
      const [id, writers] = [readSavedState(shop)?.plan.target.rolloutId, listWriterUserAgents(shop)];
      await runCommandJob(shop, 'abort');
      await release.ended;

      expectStatus(emptyStatus, 'accepted', 'listed', 0);
      expect([emptyStatus.outputs['reason'], getRolloutEntries(emptyStatus)]).toEqual([
        'No rollout is in progress',
        [],
      ]);
      for (const status of statuses) {
        expectStatus(status, 'accepted', 'listed', 0);
        expect(getRolloutEntries(status)).toMatchObject([
          {
            namespace: 'shop',
            deployment: 'checkout',
            id,
            phase: 'progressing',
            weight: 50,
            lock: 'held',
            failed: false,
          },
        ]);
        expect(status.summary).toContain('checkout');
      }
      expect(writers.size).toBe(1);
    }),
  );
});

describe.concurrent('a command sent with `kubectl annotate`', () => {
  test(
    'an annotation pauses the release within two seconds, and can also resume and abort it',
    inShop({ rps: 20 }, async (shop) => {
      const release = startShopRelease(shop, { interval: '60s' });
      await release.waitForLogLine(HOLDING_WEIGHT);
      const before = countRoutePolls(shop);
      expect(await sendCommandByAnnotation(shop, 'pause')).toBe(200);
      await release.waitForLogLine(PAUSE_REQUESTED);
      const polls = countRoutePolls(shop) - before;
      await shop.until('the removal of the command annotation', () => readCommandAnnotation(shop) === undefined);
      const paused = readSavedState(shop);
      await sendCommandByAnnotation(shop, 'resume');
      await release.waitForLogLine(RESUME_REQUESTED);
      await sendCommandByAnnotation(shop, `abort@${paused?.plan.target.rolloutId}`);
      const ended = await release.ended;

      expect(polls).toBeLessThanOrEqual(POLLS_IN_TWO_SECONDS);
      expect(paused?.control.commands).toMatchObject([{ name: 'pause', rejection: null }]);
      expectStatus(ended, 'aborted', 'aborted-by-user', 1);
      expect(ended.outputs['reason']).toBe('Aborted by a cluster user');
      await expectCleanedUp(shop);
    }),
  );

  test(
    'ignores an annotation that names another rollout or is not a command',
    inShop({ rps: 20 }, async (shop) => {
      const release = startShopRelease(shop, { interval: '3s' });
      await release.waitForLogLine(HOLDING_WEIGHT);
      await sendCommandByAnnotation(shop, 'abort@0000aaaa');
      await release.waitForLogLine(REFUSED_OTHER_ROLLOUT);
      await sendCommandByAnnotation(shop, 'explode now');
      const ended = await release.ended;

      expectStatus(ended, 'promoted', 'completed', 0);
      expect(ended.report).toMatch(/is for rollout 0000aaaa/);
      await expectCleanedUp(shop);
    }),
  );
});
