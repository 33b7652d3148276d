import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { commentEvent, mergeGroupEvent, pullRequestEvent, pushEvent } from '../sandbox/github/events.ts';
import type { GitHubFault, GitHubRequest } from '../sandbox/github/index.ts';
import { HOLDING } from './log-lines.ts';
import type { Release } from './shop.ts';
import { expectClean, HEAD, inShop } from './shop.ts';
import { begin } from './steering.ts';

const EVENT = pullRequestEvent({ number: 7, headSha: HEAD });
const REPORTS = { comment: 'auto', 'commit-status': 'auto' };
const PULLS = [{ number: 7, headSha: HEAD }];

const warnings = ({ annotations }: Release, about: RegExp): string[] =>
  annotations.flatMap(({ level, message }) => (level === 'warning' && about.test(message) ? [message] : []));

const ANSWERS: readonly (readonly [what: string, answer: GitHubFault['answer'], words: RegExp])[] = [
  ['403', { kind: 'status', code: 403 }, /403/],
  ['404', { kind: 'status', code: 404 }, /404/],
  ['422', { kind: 'status', code: 422 }, /422/],
  ['429', { kind: 'status', code: 429, retryAfterSeconds: 3_600 }, /rate limit/],
  ['500', { kind: 'status', code: 500 }, /500/],
  ['nothing', { kind: 'reset' }, /is unreachable/],
];

describe.concurrent('a release whose reports GitHub answers with', () => {
  test.each(ANSWERS)('%s is not affected, and says so once for comment and status', async (_what, answer, words) => {
    await inShop({ post: true, github: { pulls: PULLS } }, async (shop) => {
      shop.github.faults.push({ answer });
      const release = await shop.release(REPORTS, { event: EVENT });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'comment-url': '' });
      expect([release.code, release.post?.code]).toEqual([0, 0]);
      for (const about of [/comment on the pull request/, /set the commit status/]) {
        expect(warnings(release, about)).toHaveLength(1);
        expect(warnings(release, about)[0]).toMatch(words);
      }
      expect(release.summary).toContain('🟢 checkout: `1.4.2`');
      await expectClean(shop);
    })();
  });
});

describe.concurrent('GitHub', () => {
  test(
    'that nobody reaches does not affect the release',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      await shop.github.stop();
      const release = await shop.release(REPORTS, { event: EVENT });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(warnings(release, /is unreachable \(ECONNREFUSED\)/)).toHaveLength(2);
    }),
  );

  test(
    'of an enterprise is asked at its own address',
    inShop({ github: { pulls: PULLS, basePath: '/enterprise/api/v3' } }, async (shop) => {
      const release = await shop.release({ ...REPORTS, command: 'plan' }, { event: EVENT });

      expect(release.outputs['status']).toBe('planned');
      expect(shop.github.comments).toHaveLength(1);
      expect(shop.github.requests.every(({ path }) => path.startsWith('/repos/acme/checkout/'))).toBe(true);
    }),
  );

  test(
    'has the report on the pull request that a merge queue tests',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      const queued = mergeGroupEvent(7, 'a1'.repeat(20));
      const release = await shop.release({ ...REPORTS, command: 'plan' }, { event: queued });

      expect(release.outputs['status'], release.stdout).toBe('planned');
      expect(shop.github.comments.map(({ issue }) => issue)).toEqual([7]);
    }),
  );

  test(
    'is asked for the pull request of the commit where the event does not name it',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      await shop.release({ ...REPORTS, command: 'plan' }, { event: pushEvent(HEAD) });

      expect(shop.github.comments.map(({ issue }) => issue)).toEqual([7]);
    }),
  );

  test(
    'without a token is left alone, with one warning',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      const release = await shop.release({ ...REPORTS, command: 'plan', 'github-token': '' }, { event: EVENT });

      expect(shop.github.requests).toEqual([]);
      expect(warnings(release, /github-token/)).toHaveLength(1);
    }),
  );

  test(
    'keeps one comment over several runs',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      await shop.release({ ...REPORTS, command: 'plan' }, { event: EVENT });
      await shop.release({ ...REPORTS, image: 'registry.example/checkout:1.4.1' }, { event: EVENT });

      expect(shop.github.comments).toHaveLength(1);
      expect(shop.github.comments[0]?.edits).toBe(1);
      expect(shop.github.statuses.map(({ state }) => state)).toEqual(['success']);
    }),
  );

  test(
    'that never answers makes the release five seconds longer at most, all reports together',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      const asked: Span[] = [];
      const silent = await serve((_request, response) => {
        const from = Date.now();
        response.on('close', () => asked.push([from, Date.now()]));
      });
      const release = await shop.release(REPORTS, { event: pushEvent(HEAD), env: { GITHUB_API_URL: silent.url } });
      await silent.stop();

      // What was sent during the rollout kept nobody waiting.
      const worked = shop.cluster.calls.filter(({ userAgent }) => userAgent.startsWith('canary-rollout/'));
      const [from, until] = [worked[0]?.at ?? 0, worked.at(-1)?.at ?? 0];
      const awaited = asked.filter(([sent]) => sent < from || sent > until);
      const told = Number(/^Waited (\S+)s for GitHub without a response$/m.exec(release.stdout)?.[1]);
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(warnings(release, /is unreachable \(no response within/)).toHaveLength(2);
      expect(told).toBeGreaterThan(3);
      expect(told).toBeLessThanOrEqual(5);
      // From outside, where a machine at work on much else is late in closing what it has given up.
      expect(covered(awaited)).toBeLessThan(10_000);
    }),
  );

  test(
    'that takes two and a half seconds for each answer gets comment and status all the same',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      const slow = await serve(async (request, response) => {
        const body = await text(request);
        await sleep(2_500);
        await passOn(shop.github.url, request, body, response);
      });
      const release = await shop.release(REPORTS, { event: pushEvent(HEAD), env: { GITHUB_API_URL: slow.url } });
      await slow.stop();

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.comments.map(({ body }) => body)).toEqual([expect.stringContaining('🟢 checkout: `1.4.2`')]);
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
      expect(warnings(release, /GitHub|comment|status/)).toEqual([]);
    }),
  );

  test(
    'that takes six seconds for each answer keeps nobody from aborting a release by a comment',
    inShop({ rps: 20, github: { pulls: PULLS, roles: { mona: 'write' } } }, async (shop) => {
      const run = begin(shop, { interval: '120s' }, { event: EVENT });
      await run.said(HOLDING);
      // GitHub's times are whole seconds, and a comment from before the rollout is none for it.
      await sleep(2_000);
      const slow = await serve(async (request, response) => {
        const body = await text(request);
        await sleep(6_000);
        await passOn(shop.github.url, request, body, response);
      });
      const comment = shop.github.say({ issue: 7, body: '/canary abort', author: 'mona' });
      const env = {
        GITHUB_ACTOR: 'mona',
        GITHUB_TRIGGERING_ACTOR: 'mona',
        GITHUB_WORKFLOW_REF: 'acme/checkout/.github/workflows/chatops.yml@refs/heads/main',
        GITHUB_API_URL: slow.url,
      };
      const abort = await shop.release({ command: 'abort', image: '' }, { event: commentEvent(comment), env });
      await slow.stop();

      expect(abort.outputs, abort.stdout).toMatchObject({ status: 'accepted' });
      expect((await run.ended).outputs).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    'that swallows a status under way gets the last one',
    inShop({ github: { pulls: PULLS } }, async (shop) => {
      const isStatus = ({ method, path }: GitHubRequest): boolean => method === 'POST' && path.includes('/statuses/');
      shop.github.faults.push({ answer: { kind: 'stall' }, matches: isStatus, times: 1 });
      const release = await shop.release(REPORTS, { event: EVENT });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
    }),
  );
});

type Span = readonly [from: number, until: number];

/** How long at least one of them lasted. */
const covered = (spans: readonly Span[]): number => {
  let [until, sum] = [0, 0];
  for (const [from, end] of [...spans].sort(([a], [b]) => a - b)) {
    sum += Math.max(0, end - Math.max(from, until));
    until = Math.max(until, end);
  }
  return sum;
};

const serve = async (answer: RequestListener): Promise<{ readonly url: string; stop(): Promise<void> }> => {
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};

const passOn = async (
  target: string,
  { method = 'GET', url, headers }: IncomingMessage,
  body: string,
  response: ServerResponse,
): Promise<void> => {
  const { authorization = '', 'user-agent': agent = '' } = headers;
  const answer = await fetch(`${target}${url}`, {
    method,
    headers: { authorization, 'user-agent': agent },
    ...(body === '' ? {} : { body }),
  });
  response.writeHead(answer.status, { 'content-type': 'application/json' });
  response.end(await answer.text());
};
