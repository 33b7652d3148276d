import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import type { GitHubFault } from '../../sandbox/github/index.ts';
import { TWO_STEP_INPUTS } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT, RETRY_SCHEDULED } from '../harness/log-lines.ts';
import { startShopRelease } from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  expectCleanedUp,
  GOOD_IMAGE,
  HEAD_SHA,
  inShop,
  type ReleaseRun,
  type Shop,
} from '../harness/shop.ts';
import { signalAtEndOfCleanup } from '../harness/stages.ts';

const MINUTE = 60_000;
const REPORTING_INPUTS = { comment: 'auto', 'commit-status': 'auto', interval: '10s' };
const RUN_OPTIONS = { event: buildPushEvent(HEAD_SHA), timeoutMs: 30 * MINUTE };
const SHOP_OPTIONS = {
  post: true,
  prometheus: { scrapeIntervalMs: 3_000 },
  github: { pulls: [{ number: 7, headSha: HEAD_SHA }] },
};

/** Returns the latest state of each commit status. */
const listLatestStatusStates = ({ github }: Shop): readonly string[] => [
  ...new Map(github.statuses.map(({ context, state }) => [context, state])).values(),
];

const listCommentBodies = ({ github }: Shop): readonly string[] => github.comments.map(({ body }) => body);

const listPostStepWarnings = ({ post }: ReleaseRun): readonly string[] =>
  post?.annotations.map(({ message }) => message) ?? [];

/** Makes GitHub return this response for `ms`, starting with the first request that reports the promotion. */
const buildFaultAtFinalReport = (answer: GitHubFault['answer'], ms: number): GitHubFault => {
  let faultEnd: number | null = null;
  return {
    answer,
    matches: ({ at, body }) => {
      if (JSON.stringify(body).includes('serves all traffic')) faultEnd ??= at + ms;
      return faultEnd !== null && at < faultEnd;
    },
  };
};

/** Starts a release, and exhausts GitHub's rate limit while the first weight is held. */
const startRateLimitedRelease = async (shop: Shop, inputs: Readonly<Record<string, string>>, resetsInMs: number) => {
  const running = startShopRelease(shop, { ...REPORTING_INPUTS, ...inputs }, RUN_OPTIONS);
  await running.waitForLogLine(HOLDING_WEIGHT);
  await sleep(1_000);
  shop.github.rateLimit.drain(resetsInMs);
  return running;
};

describe('a final report that the main step could not send', () => {
  test.each([
    ['`retry-after: 10`', { kind: 'status', code: 403, message: 'secondary rate limit', retryAfterSeconds: 10 }],
    ['a 502', { kind: 'status', code: 502 }],
    ['no answer', { kind: 'stall' }],
  ] as const)('the post step sends the final commit status and comment after %s', (_, answer) =>
    inShop(SHOP_OPTIONS, async (shop) => {
      shop.github.faults.push(buildFaultAtFinalReport(answer, 10_000));
      const release = await shop.release(REPORTING_INPUTS, RUN_OPTIONS);

      expect([release.code, release.post?.code, listPostStepWarnings(release)]).toEqual([0, 0, []]);
      expect([listLatestStatusStates(shop), listCommentBodies(shop)]).toEqual([
        ['success'],
        [expect.stringContaining('🟢 checkout: `1.4.2`')],
      ]);
    })(),
  );

  test(
    'the post step waits for the rate limit to reset, and then sends the final report',
    inShop(SHOP_OPTIONS, async (shop) => {
      const release = await (await startRateLimitedRelease(shop, {}, 8 * MINUTE)).ended;

      expect([listLatestStatusStates(shop), listCommentBodies(shop)]).toEqual([
        ['success'],
        [expect.stringContaining('🟢 checkout: `1.4.2`')],
      ]);
      expect(shop.github.requests.filter(({ code }) => code === 403).length).toBeLessThanOrEqual(2);
      expect(release.durationMs).toBeLessThan(MINUTE);
    }),
  );

  test(
    'the post step sends the final report of a cancelled release',
    inShop(SHOP_OPTIONS, async (shop) => {
      await (await startRateLimitedRelease(shop, { interval: '5m' }, 2 * MINUTE)).cancel();

      expect([listLatestStatusStates(shop), listCommentBodies(shop)]).toEqual([
        ['failure'],
        [expect.stringContaining('aborted')],
      ]);
    }),
  );

  test(
    'the post step sends the final report of a multi-cluster release',
    inShop(SHOP_OPTIONS, async (shop) => {
      await (await startRateLimitedRelease(shop, { 'cluster-name': 'eu', clusters: 'eu, us' }, 2 * MINUTE)).ended;

      expect(shop.github.statuses.findLast(({ context }) => context.endsWith('(eu)'))?.state).toBe('success');
      expect(listCommentBodies(shop)).toEqual([expect.stringContaining('serves all traffic')]);
    }),
  );

  test(
    'the post step does not overwrite the report of a later job',
    inShop(SHOP_OPTIONS, async (shop) => {
      const running = startShopRelease(shop, { ...REPORTING_INPUTS, until: '50' }, RUN_OPTIONS);
      await running.waitForLogLine(HOLDING_WEIGHT);
      await sleep(1_000);
      shop.github.faults.push({ answer: { kind: 'status', code: 429, retryAfterSeconds: 300 } });
      await running.waitForLogLine(RETRY_SCHEDULED);
      shop.github.faults.length = 0;
      await shop.release({ ...REPORTING_INPUTS, command: 'resume', image: '' }, RUN_OPTIONS);
      const paused = await running.ended;

      expect([paused.outputs['status'], listPostStepWarnings(paused)]).toEqual(['paused', []]);
      expect([listLatestStatusStates(shop), listCommentBodies(shop)]).toEqual([
        ['success'],
        [expect.stringContaining('🟢 checkout: `1.4.2`')],
      ]);
    }),
  );
});

describe('a main step that is killed after it has deleted the state of its rollout', () => {
  test.each([
    [GOOD_IMAGE, 'promoted', 0, 'success'],
    [BAD_IMAGE, 'rolled-back', 1, 'failure'],
  ])('the post step reports that %s was %s', (image, status, code, commitState) =>
    inShop({ ...SHOP_OPTIONS, rps: 50 }, async (shop) => {
      const crash = signalAtEndOfCleanup(shop);
      const release = await shop.release({ ...REPORTING_INPUTS, ...TWO_STEP_INPUTS, image }, { ...RUN_OPTIONS, crash });

      expect([release.signal, release.outputs['status']], release.stdout).toEqual(['SIGKILL', undefined]);
      expect([release.post?.outputs['status'], release.post?.code]).toEqual([status, code]);
      expect([listLatestStatusStates(shop), listCommentBodies(shop).length]).toEqual([[commitState], 1]);
      await expectCleanedUp(shop);
    })(),
  );

  test(
    'the post step does not report an earlier release that was ended to make way for this one',
    inShop(SHOP_OPTIONS, async (shop) => {
      const earlier = startShopRelease(shop, { image: BAD_IMAGE, interval: '5m' }, RUN_OPTIONS);
      await earlier.waitForLogLine(HOLDING_WEIGHT);
      await earlier.die();
      const release = await shop.release({}, { ...RUN_OPTIONS, crash: signalAtEndOfCleanup(shop) });

      expect([release.signal, release.post?.outputs['status'], release.post?.code]).toEqual(['SIGKILL', undefined, 0]);
    }),
  );
});

describe('the post step', () => {
  test(
    'the post step sends nothing if the final report was already written',
    inShop(SHOP_OPTIONS, async (shop) => {
      const release = await shop.release(REPORTING_INPUTS, RUN_OPTIONS);

      expect([release.post?.stdout.replaceAll(/^::add-mask::.*\n?/gm, ''), listLatestStatusStates(shop)]).toEqual([
        '',
        ['success'],
      ]);
    }),
  );

  test(
    'the post step does not wait for a distant rate limit reset, and warns with the reset time',
    inShop(SHOP_OPTIONS, async (shop) => {
      const release = await (await startRateLimitedRelease(shop, {}, 50 * MINUTE)).ended;

      expect([release.code, release.post?.code, listLatestStatusStates(shop)]).toEqual([0, 0, ['pending']]);
      expect(release.post?.durationMs).toBeLessThan(5_000);
      expect(listPostStepWarnings(release)).toEqual([
        expect.stringMatching(/rate limit is reached until \d\d:\d\d:\d\d UTC/),
      ]);
    }),
  );

  test(
    "the post step retries an expired token once, and reports the token's lifetime",
    inShop(SHOP_OPTIONS, async (shop) => {
      shop.github.faults.push(
        buildFaultAtFinalReport({ kind: 'status', code: 401, message: 'Bad credentials' }, 60 * MINUTE),
      );
      const release = await shop.release(REPORTING_INPUTS, RUN_OPTIONS);

      expect([release.code, release.post?.code]).toEqual([0, 0]);
      expect(release.post?.stdout.match(/retrying at/g)).toHaveLength(1);
      expect(listPostStepWarnings(release)).toEqual([expect.stringMatching(/401.*expires after 1h/)]);
    }),
  );
});
