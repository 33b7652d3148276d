import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { pushEvent } from '../sandbox/github/events.ts';
import type { GitHubFault } from '../sandbox/github/index.ts';
import { HOLDING, RETRYING } from './log-lines.ts';
import { HEAD, inShop, type Release, type Shop } from './shop.ts';
import { begin } from './steering.ts';

const MINUTE = 60_000;
const REPORTS = { comment: 'auto', 'commit-status': 'auto', interval: '10s' };
const RUN = { event: pushEvent(HEAD), timeoutMs: 30 * MINUTE };
const WORLD = {
  post: true,
  prometheus: { scrapeIntervalMs: 3_000 },
  github: { pulls: [{ number: 7, headSha: HEAD }] },
};

/** The latest state of each commit status. */
const states = ({ github }: Shop): readonly string[] => [
  ...new Map(github.statuses.map(({ context, state }) => [context, state])).values(),
];

const comments = ({ github }: Shop): readonly string[] => github.comments.map(({ body }) => body);

const postWarnings = ({ post }: Release): readonly string[] => post?.annotations.map(({ message }) => message) ?? [];

/** GitHub answers like this for `ms`, from the first request that says the release is promoted. */
const atTheEnd = (answer: GitHubFault['answer'], ms: number): GitHubFault => {
  let until: number | null = null;
  return {
    answer,
    matches: ({ at, body }) => {
      if (JSON.stringify(body).includes('serves all traffic')) until ??= at + ms;
      return until !== null && at < until;
    },
  };
};

/** The rate limit is exhausted from the first weight on. */
const limited = async (shop: Shop, inputs: Readonly<Record<string, string>>, resetsInMs: number) => {
  const running = begin(shop, { ...REPORTS, ...inputs }, RUN);
  await running.said(HOLDING);
  await sleep(1_000);
  shop.github.rateLimit.drain(resetsInMs);
  return running;
};

describe('the post step writes the final commit status and comment', () => {
  test.each([
    ['`retry-after: 10`', { kind: 'status', code: 403, message: 'secondary rate limit', retryAfterSeconds: 10 }],
    ['a 502', { kind: 'status', code: 502 }],
    ['no answer', { kind: 'stall' }],
  ] as const)('after %s', (_, answer) =>
    inShop(WORLD, async (shop) => {
      shop.github.faults.push(atTheEnd(answer, 10_000));
      const release = await shop.release(REPORTS, RUN);

      expect([release.code, release.post?.code, postWarnings(release)]).toEqual([0, 0, []]);
      expect([states(shop), comments(shop)]).toEqual([['success'], [expect.stringContaining('🟢 checkout: `1.4.2`')]]);
    })(),
  );

  test(
    'when the rate limit resets, and sends nothing before',
    inShop(WORLD, async (shop) => {
      const release = await (await limited(shop, {}, 8 * MINUTE)).ended;

      expect([states(shop), comments(shop)]).toEqual([['success'], [expect.stringContaining('🟢 checkout: `1.4.2`')]]);
      expect(shop.github.requests.filter(({ code }) => code === 403).length).toBeLessThanOrEqual(2);
      expect(release.durationMs).toBeLessThan(MINUTE);
    }),
  );

  test(
    'of a cancelled release',
    inShop(WORLD, async (shop) => {
      await (await limited(shop, { interval: '5m' }, 2 * MINUTE)).cancel();

      expect([states(shop), comments(shop)]).toEqual([['failure'], [expect.stringContaining('aborted')]]);
    }),
  );

  test(
    'of a release in several clusters',
    inShop(WORLD, async (shop) => {
      await (await limited(shop, { 'cluster-name': 'eu', clusters: 'eu, us' }, 2 * MINUTE)).ended;

      expect(shop.github.statuses.findLast(({ context }) => context.endsWith('(eu)'))?.state).toBe('success');
      expect(comments(shop)).toEqual([expect.stringContaining('serves all traffic')]);
    }),
  );

  test(
    'unless a later job has reported meanwhile',
    inShop(WORLD, async (shop) => {
      const running = begin(shop, { ...REPORTS, until: '50' }, RUN);
      await running.said(HOLDING);
      await sleep(1_000);
      shop.github.faults.push({ answer: { kind: 'status', code: 429, retryAfterSeconds: 300 } });
      await running.said(RETRYING);
      shop.github.faults.length = 0;
      await shop.release({ ...REPORTS, command: 'resume', image: '' }, RUN);
      const paused = await running.ended;

      expect([paused.outputs['status'], postWarnings(paused)]).toEqual(['paused', []]);
      expect([states(shop), comments(shop)]).toEqual([['success'], [expect.stringContaining('🟢 checkout: `1.4.2`')]]);
    }),
  );
});

describe('the post step', () => {
  test(
    'sends nothing when the final report was written',
    inShop(WORLD, async (shop) => {
      const release = await shop.release(REPORTS, RUN);

      expect([release.post?.stdout.replaceAll(/^::add-mask::.*\n?/gm, ''), states(shop)]).toEqual(['', ['success']]);
    }),
  );

  test(
    'does not hold the job for a reset that is far, and warns with its time',
    inShop(WORLD, async (shop) => {
      const release = await (await limited(shop, {}, 50 * MINUTE)).ended;

      expect([release.code, release.post?.code, states(shop)]).toEqual([0, 0, ['pending']]);
      expect(release.post?.durationMs).toBeLessThan(5_000);
      expect(postWarnings(release)).toEqual([expect.stringMatching(/rate limit is reached until \d\d:\d\d:\d\d UTC/)]);
    }),
  );

  test(
    'tries an expired token once, and names the token lifetimes',
    inShop(WORLD, async (shop) => {
      shop.github.faults.push(atTheEnd({ kind: 'status', code: 401, message: 'Bad credentials' }, 60 * MINUTE));
      const release = await shop.release(REPORTS, RUN);

      expect([release.code, release.post?.code]).toEqual([0, 0]);
      expect(release.post?.stdout.match(/retrying at/g)).toHaveLength(1);
      expect(postWarnings(release)).toEqual([expect.stringMatching(/401.*expires after 1h/)]);
    }),
  );
});
