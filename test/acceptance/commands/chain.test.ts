import { describe, expect, test } from 'vitest';
import { buildWorkflowRunEvent } from '../../sandbox/github/events.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import type { ReleaseRun, Shop, ShopOptions } from '../harness/shop.ts';
import { expectCleanedUp, HEAD_SHA, inShop, onFirstMatchingLine } from '../harness/shop.ts';

const SHOP_OPTIONS: ShopOptions = { github: { pulls: [{ number: 7, headSha: HEAD_SHA }], roles: { mona: 'write' } } };

const expectUntrusted = (shop: Shop, release: ReleaseRun, callCount: number): void => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'untrusted-event' });
  expect(release.code).toBe(1);
  expect(release.result.reason).toMatch(/mallory .*`read`.*manually/);
  expect(shop.cluster.calls.slice(callCount)).toEqual([]);
};

describe.concurrent('a workflow triggered by `workflow_run`', () => {
  test(
    'rejects a `workflow_run` that a user without write access caused by a comment or a workflow chain',
    inShop(SHOP_OPTIONS, async (shop) => {
      for (const event of ['issue_comment', 'workflow_run'])
        expectUntrusted(shop, await shop.release({}, { event: buildWorkflowRunEvent({ event, actor: 'mallory' }) }), 0);
    }),
  );

  test(
    'accepts commands through `workflow_run` only from users with write access',
    inShop(SHOP_OPTIONS, async (shop) => {
      const { promise: holds, resolve } = Promise.withResolvers<void>();
      const ended = shop.release({ interval: '120s' }, { onLine: onFirstMatchingLine(HOLDING_WEIGHT, resolve) });
      await Promise.race([holds, ended]);
      const promoteAs = (actor: string): Promise<ReleaseRun> =>
        shop.release(
          { command: 'promote', image: '' },
          { event: buildWorkflowRunEvent({ event: 'issue_comment', actor }), env: { GITHUB_TRIGGERING_ACTOR: actor } },
        );
      const untrustedRun = await promoteAs('mallory');
      const trustedRun = await promoteAs('mona');
      const release = await ended;

      expect(untrustedRun.outputs, untrustedRun.stdout).toMatchObject({
        status: 'rejected',
        'reason-code': 'untrusted-event',
      });
      expect(trustedRun.outputs, trustedRun.stdout).toMatchObject({ status: 'accepted', 'reason-code': 'handed-over' });
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(release.everything).not.toContain('mallory');
      await expectCleanedUp(shop);
    }),
  );
});
