import { describe, expect, test } from 'vitest';
import { buildCommentEvent, buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import type { Comment } from '../../sandbox/github/index.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { readShopStableImage } from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop, ShopOptions } from '../harness/shop.ts';
import { expectCleanedUp, GOOD_IMAGE, HEAD_SHA, inShop, onFirstMatchingLine, STABLE_IMAGE } from '../harness/shop.ts';

const PULL_REQUESTS = [
  { number: 7, headSha: HEAD_SHA },
  { number: 8, headSha: 'abad1deaabad1deaabad1deaabad1deaabad1dea' },
];
const SHOP_OPTIONS: ShopOptions = { github: { pulls: PULL_REQUESTS, roles: { mona: 'write', tessa: 'triage' } } };
const PULL_REQUEST_EVENT = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });
const WORKFLOW_PATH = '/acme/checkout/actions/workflows/chatops.yml';

/** A release that holds its only weight until a command arrives. */
interface HeldRelease {
  readonly ended: Promise<ReleaseRun>;
  /**
   * Resolves once the weight is held and a new comment would be newer than the rollout. GitHub's timestamps are whole
   * seconds.
   */
  readonly holds: Promise<void>;
}

const startHeldRelease = (
  shop: Shop,
  event = PULL_REQUEST_EVENT,
  run: Partial<ActionBundleOptions> = {},
): HeldRelease => {
  const { promise: holdLogged, resolve } = Promise.withResolvers<void>();
  const ended = shop.release(
    { interval: '120s', comment: 'auto', 'commit-status': 'auto' },
    { event, onLine: onFirstMatchingLine(HOLDING_WEIGHT, resolve), ...run },
  );
  const nextSecond = Math.ceil(Date.now() / 1000) * 1000 + 1000;
  const holds = Promise.race([holdLogged, ended]).then(() =>
    shop.until('the next second', () => Date.now() > nextSecond),
  );
  return { ended, holds };
};

const postComment = (shop: Shop, body: string, author = 'mona', issue = 7): Comment =>
  shop.github.say({ issue, body, author });

/** Runs the workflow that this comment triggers. `command` is the input that the workflow passes to the action. */
const runCommentWorkflow = (
  shop: Shop,
  comment: Comment,
  command: string,
  run: Partial<ActionBundleOptions> = {},
): Promise<ReleaseRun> =>
  shop.release(
    { command, image: '', comment: 'auto', 'commit-status': 'auto' },
    {
      event: buildCommentEvent(comment),
      env: {
        GITHUB_ACTOR: comment.author,
        GITHUB_TRIGGERING_ACTOR: comment.author,
        GITHUB_WORKFLOW_REF: 'acme/checkout/.github/workflows/chatops.yml@refs/heads/main',
      },
      ...run,
    },
  );

const listReactions = (shop: Shop, { id }: Comment): string[] =>
  shop.github.reactions.filter(({ comment }) => comment === id).map(({ content }) => content);
const listBotReplies = (shop: Shop): string[] =>
  shop.github.comments
    .filter(({ author, body }) => author.endsWith('[bot]') && !body.startsWith('<!--'))
    .map(({ body }) => body);
const readReportComment = (shop: Shop): string =>
  shop.github.comments.find(({ body }) => body.startsWith('<!--'))?.body ?? '';

/**
 * Asserts that a comment command was rejected. `reactions` starts with `eyes` if the comment is valid but does not
 * apply to the rollout.
 */
const expectRefused = (
  shop: Shop,
  release: ReleaseRun,
  comment: Comment,
  reactions: string[],
  replyPattern: RegExp,
): void => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'command-refused' });
  expect([release.code, listReactions(shop, comment)]).toEqual([1, reactions]);
  expect(listBotReplies(shop).at(-1)).toMatch(replyPattern);
};

describe.concurrent("a comment command on the rollout's pull request", () => {
  test(
    '`/canary abort` aborts the rollout, gets reactions and appears in the report, even after the merge',
    inShop({ ...SHOP_OPTIONS, rps: 50 }, async (shop) => {
      const release = startHeldRelease(shop, buildPushEvent(HEAD_SHA));
      await release.holds;
      const comment = postComment(shop, '/canary abort\r\nthe basket is empty');
      const command = await runCommentWorkflow(shop, comment, 'abort');
      const ended = await release.ended;

      expect(command.outputs, command.stdout).toMatchObject({ status: 'accepted', 'reason-code': 'handed-over' });
      expect([command.code, listReactions(shop, comment)]).toEqual([0, ['eyes', '+1']]);
      expect(ended.outputs, ended.stdout).toMatchObject({ status: 'aborted', 'reason-code': 'aborted-by-user' });
      expect(listBotReplies(shop)).toEqual([]);
      expect(readReportComment(shop)).toMatch(/mona/);
      expect(readReportComment(shop)).not.toContain('@mona');
      expect(shop.traffic.report().lostBy).toEqual({});
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'runs `/canary status`, `pause` and `promote` comments, and processes each comment only once',
    inShop(SHOP_OPTIONS, async (shop) => {
      const release = startHeldRelease(shop);
      await release.holds;
      const question = postComment(shop, '/canary status');
      const status = await runCommentWorkflow(shop, question, 'status');
      const pause = postComment(shop, '/canary pause');
      const paused = await runCommentWorkflow(shop, pause, 'pause');
      const repeatedPause = await runCommentWorkflow(shop, pause, 'pause');
      const promoted = await runCommentWorkflow(shop, postComment(shop, '/canary promote'), 'promote');
      const ended = await release.ended;

      expect([paused.outputs['status'], promoted.outputs['status']], paused.stdout).toEqual(['accepted', 'accepted']);
      expect(repeatedPause.outputs, repeatedPause.stdout).toMatchObject({
        status: 'rejected',
        'reason-code': 'command-refused',
      });
      expect(status.outputs, status.stdout).toMatchObject({ status: 'accepted', 'reason-code': 'listed' });
      expect(listReactions(shop, question)).toEqual(['eyes', '+1']);
      expect(listBotReplies(shop)).toEqual([
        expect.stringMatching(/checkout[\s\S]*50%/),
        expect.stringMatching(/already processed/),
      ]);
      expect(ended.outputs, ended.stdout).toMatchObject({ status: 'promoted' });
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'rejects a comment from a user without write access, on another pull request, or older than the rollout',
    inShop(SHOP_OPTIONS, async (shop) => {
      const oldComment = postComment(shop, '/canary abort');
      const release = startHeldRelease(shop);
      await release.holds;
      const expectAbortRefused = async (
        comment: Comment,
        replyPattern: RegExp,
        ...reactions: string[]
      ): Promise<void> =>
        expectRefused(
          shop,
          await runCommentWorkflow(shop, comment, 'abort'),
          comment,
          [...reactions, '-1'],
          replyPattern,
        );
      await expectAbortRefused(postComment(shop, '/canary abort', 'tessa'), /role `triage`/);
      await expectAbortRefused(
        postComment(shop, '/canary abort', 'mona', 8),
        /pull request acme\/checkout#&#8203;7/,
        'eyes',
      );
      await expectAbortRefused(oldComment, /older than the rollout/, 'eyes');
      const [before, statuses] = [readReportComment(shop), shop.github.statuses.map(({ state }) => state)];
      await runCommentWorkflow(shop, postComment(shop, '/canary abort'), 'abort');
      const ended = await release.ended;

      expect(before).toMatch(/its pods are ready/);
      expect([...new Set(statuses)]).toEqual(['pending']);
      expect(ended.outputs, ended.stdout).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    "`/canary abort` carries out the abort itself if the rollout's runner is dead",
    inShop(SHOP_OPTIONS, async (shop) => {
      const die = new AbortController();
      const release = startHeldRelease(shop, PULL_REQUEST_EVENT, { die: die.signal });
      await release.holds;
      die.abort();
      await release.ended;
      const comment = postComment(shop, '/canary abort');
      const command = await runCommentWorkflow(shop, comment, 'abort');

      expect(command.outputs, command.stdout).toMatchObject({ status: 'aborted', 'reason-code': 'aborted-by-user' });
      expect(listReactions(shop, comment)).toEqual(['eyes', 'rocket']);
      expect(readReportComment(shop)).toMatch(/aborted/);
      expect(shop.github.comments.filter(({ body }) => body.startsWith('<!--'))).toHaveLength(1);
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('an untrusted comment', () => {
  test(
    'rejects bot, edited, issue and review comments before any request to the cluster',
    inShop(SHOP_OPTIONS, async (shop) => {
      const callCount = shop.cluster.calls.length;
      const bot = postComment(shop, '/canary abort', 'helper[bot]');
      const editedComment = postComment(shop, '/canary abort');
      const originalEvent = buildCommentEvent({ ...editedComment });
      editedComment.body = '/canary promote';
      const issueComment = postComment(shop, '/canary abort');
      const runs = [
        await runCommentWorkflow(shop, bot, 'abort'),
        await runCommentWorkflow(shop, editedComment, 'abort', { event: originalEvent }),
        await runCommentWorkflow(shop, issueComment, 'abort', {
          event: buildCommentEvent(issueComment, { isIssue: true }),
        }),
        await runCommentWorkflow(shop, postComment(shop, '/canary abort'), 'abort', {
          event: { ...buildCommentEvent(postComment(shop, '/canary abort')), name: 'pull_request_review' },
        }),
      ];

      expect(runs.map(({ outputs }) => outputs['reason-code'])).toEqual([
        'untrusted-event',
        'command-refused',
        'untrusted-event',
        'untrusted-event',
      ]);
      expect(runs.map(({ code }) => code)).toEqual(runs.map(() => 1));
      expect(listReactions(shop, bot)).toEqual([]);
      expect(shop.cluster.calls.slice(callCount)).toEqual([]);
    }),
  );

  test(
    "rejects a comment command if GitHub fails to return the author's permission",
    inShop(SHOP_OPTIONS, async (shop) => {
      const callCount = shop.cluster.calls.length;
      const comment = postComment(shop, '/canary abort');
      shop.github.faults.push({
        matches: ({ path }) => path.includes('/permission'),
        answer: { kind: 'status', code: 500 },
      });
      const command = await runCommentWorkflow(shop, comment, 'abort');

      expectRefused(shop, command, comment, ['-1'], /could not verify/);
      expect(shop.cluster.calls.slice(callCount)).toEqual([]);
    }),
  );

  test(
    'rejects `/canary rollback`, and replies with a link to the workflow that can start it',
    inShop(SHOP_OPTIONS, async (shop) => {
      await shop.release();
      const [callCount, imageBefore] = [shop.cluster.calls.length, readShopStableImage(shop)];
      const comment = postComment(shop, '/canary rollback');
      const command = await runCommentWorkflow(shop, comment, 'rollback');
      const stranger = postComment(shop, '/canary rollback', 'stranger');
      const strangerRun = await runCommentWorkflow(shop, stranger, 'rollback');

      expect(command.outputs, command.stdout).toMatchObject({ status: 'rejected', 'reason-code': 'command-refused' });
      expect(strangerRun.outputs, strangerRun.stdout).toMatchObject({
        status: 'rejected',
        'reason-code': 'command-refused',
      });
      expect(listBotReplies(shop)).toEqual([
        expect.stringContaining(`${WORKFLOW_PATH})`),
        expect.stringMatching(/role `read`/),
      ]);
      expect(shop.cluster.calls.slice(callCount)).toEqual([]);
      expect([imageBefore, readShopStableImage(shop)]).toEqual([GOOD_IMAGE, GOOD_IMAGE]);
      expect(shop.github.statuses).toEqual([]);
    }),
  );
});
