import { describe, expect, test } from 'vitest';
import { workflowRunEvent } from '../sandbox/github/events.ts';
import { HOLDING } from './log-lines.ts';
import type { Release, Shop, ShopOptions } from './shop.ts';
import { expectClean, HEAD, inShop, when } from './shop.ts';

const OPTIONS: ShopOptions = { github: { pulls: [{ number: 7, headSha: HEAD }], roles: { mona: 'write' } } };

const expectUntrusted = (shop: Shop, release: Release, calls: number): void => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'untrusted-event' });
  expect(release.code).toBe(1);
  expect(release.result.reason).toMatch(/mallory .*`read`.*manually/);
  expect(shop.cluster.calls.slice(calls)).toEqual([]);
};

describe.concurrent('a workflow that runs on another one', () => {
  test(
    'releases what a push has built, whoever pushed it',
    inShop(OPTIONS, async (shop) => {
      const event = workflowRunEvent({ event: 'push', actor: 'github-merge-queue[bot]' });
      const release = await shop.release({}, { event });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      await expectClean(shop);
    }),
  );

  test(
    'releases nothing for a stranger, whose comment began it or who stands at the beginning of a chain',
    inShop(OPTIONS, async (shop) => {
      for (const event of ['issue_comment', 'workflow_run'])
        expectUntrusted(shop, await shop.release({}, { event: workflowRunEvent({ event, actor: 'mallory' }) }), 0);
    }),
  );

  test(
    'passes on commands of those who may write, and of nobody else',
    inShop(OPTIONS, async (shop) => {
      const { promise: holds, resolve } = Promise.withResolvers<void>();
      const ended = shop.release({ interval: '120s' }, { onLine: when(HOLDING, resolve) });
      await Promise.race([holds, ended]);
      const by = (actor: string): Promise<Release> =>
        shop.release(
          { command: 'promote', image: '' },
          { event: workflowRunEvent({ event: 'issue_comment', actor }), env: { GITHUB_TRIGGERING_ACTOR: actor } },
        );
      const refused = await by('mallory');
      const obeyed = await by('mona');
      const release = await ended;

      expect(refused.outputs, refused.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'untrusted-event' });
      expect(obeyed.outputs, obeyed.stdout).toMatchObject({ status: 'accepted', 'reason-code': 'handed-over' });
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(release.everything).not.toContain('mallory');
      await expectClean(shop);
    }),
  );
});
