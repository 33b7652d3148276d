import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AWAITING_APPROVAL, AWAITING_HUBOT_OR_MONA, REFUSED_ANONYMOUS } from '../harness/log-lines.ts';
import {
  asActor,
  expectStatus,
  injectCanaryErrors,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, inShop, STABLE_IMAGE } from '../harness/shop.ts';

/** The first step needs an approval. */
const APPROVAL_STEPS = {
  weights: '',
  interval: '',
  steps: '- { weight: 20, interval: 1s, approval: true }\n- { weight: 60, interval: 1s }\n',
} as const;

describe.concurrent('a step that needs approval', () => {
  test(
    'accepts an approval only from a user in `approvers`',
    inShop({ rps: 20 }, async (shop) => {
      const release = startShopRelease(shop, { ...APPROVAL_STEPS, approvers: 'hubot, Mona' });
      await release.waitForLogLine(AWAITING_HUBOT_OR_MONA);
      const [stranger, promotion] = [
        await runCommandJob(shop, 'resume', {}, 'tessa'),
        await runCommandJob(shop, 'promote', {}, 'tessa'),
      ];
      const [phase, weights] = [readSavedState(shop)?.phase, readRouteWeights(shop)];
      const status = await runCommandJob(shop, 'status');
      const approver = await runCommandJob(shop, 'resume', {}, 'MONA');
      const ended = await release.ended;

      for (const rejection of [stranger, promotion]) {
        expectStatus(rejection, 'rejected', 'command-refused', 1);
        expect(rejection.outputs['reason']).toMatch(/tessa is not an approver \(hubot, mona\)/);
      }
      expect([phase, weights]).toEqual(['progressing', [80, 20]]);
      expect(status.result).toMatchObject({ rollouts: [{ waits: ['approval'], weight: 20 }] });
      expectStatus(approver, 'accepted', 'handed-over', 0);
      expect(ended.stdout).toMatch(/Received `resume` from MONA\. Step approved/);
      expect(ended.report).toMatch(/MONA/);
      expectStatus(ended, 'promoted', 'completed', 0);
      await expectCleanedUp(shop);
    }),
  );

  test(
    "rejects an anonymous approval, and the initiator's if `self-approval` is false",
    inShop({ rps: 20 }, async (shop) => {
      const release = startShopRelease(shop, { ...APPROVAL_STEPS, 'self-approval': 'false' }, asActor('tessa'));
      await release.waitForLogLine(AWAITING_APPROVAL);
      const selfApproval = await runCommandJob(shop, 'resume', {}, 'Tessa');
      await sendCommandByAnnotation(shop, 'resume');
      await release.waitForLogLine(REFUSED_ANONYMOUS);
      const weightsWhileWaiting = readRouteWeights(shop);
      await runCommandJob(shop, 'resume', {}, 'mona');
      const ended = await release.ended;

      expectStatus(selfApproval, 'rejected', 'command-refused', 1);
      expect(selfApproval.outputs['reason']).toMatch(/started the rollout, and self-approval is disabled/);
      expect(weightsWhileWaiting).toEqual([80, 20]);
      expectStatus(ended, 'promoted', 'completed', 0);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back when `approval-timeout` expires',
    inShop({ rps: 20 }, async (shop) => {
      const release = await shop.release({ ...APPROVAL_STEPS, 'approval-timeout': '2s' });

      expectStatus(release, 'rolled-back', 'approval-timeout', 1);
      expect(release.result.steps.map(({ weight }) => weight)).toEqual([20]);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rolls back if the canary starts failing while it waits for approval',
    inShop({ rps: 200 }, async (shop) => {
      const release = startShopRelease(shop, { ...APPROVAL_STEPS, metrics: ERRORS_METRIC });
      await release.waitForLogLine(AWAITING_APPROVAL);
      injectCanaryErrors(shop);
      const ended = await release.ended;

      expectStatus(ended, 'rolled-back', 'metric-failed', 1);
      expect(ended.outputs['failed-metric']).toBe('errors');
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectCleanedUp(shop);
    }),
  );
});
