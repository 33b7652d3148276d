import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { buildCommentEvent, buildPullRequestEvent, buildPushEvent } from '../../sandbox/github/events.ts';
import type { GitHubFault, GitHubRequest } from '../../sandbox/github/index.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { startShopRelease } from '../harness/rollout-control.ts';
import type { ReleaseRun } from '../harness/shop.ts';
import { expectCleanedUp, HEAD_SHA, inShop } from '../harness/shop.ts';

const EVENT = buildPullRequestEvent({ number: 7, headSha: HEAD_SHA });
const REPORTING_INPUTS = { comment: 'auto', 'commit-status': 'auto' };
const PULL_REQUESTS = [{ number: 7, headSha: HEAD_SHA }];

const listMatchingWarnings = ({ annotations }: ReleaseRun, topic: RegExp): string[] =>
  annotations.flatMap(({ level, message }) => (level === 'warning' && topic.test(message) ? [message] : []));

const FAILURE_RESPONSES: readonly (readonly [what: string, answer: GitHubFault['answer'], words: RegExp])[] = [
  ['403', { kind: 'status', code: 403 }, /403/],
  ['429', { kind: 'status', code: 429, retryAfterSeconds: 3_600 }, /rate limit/],
  ['nothing', { kind: 'reset' }, /is unreachable/],
];

describe.concurrent('a release whose reports GitHub does not accept', () => {
  test.each(FAILURE_RESPONSES)(
    'still promotes if GitHub responds with %s, and warns once each for the comment and the status',
    async (_what, answer, warningPattern) => {
      await inShop({ post: true, github: { pulls: PULL_REQUESTS } }, async (shop) => {
        shop.github.faults.push({ answer });
        const release = await shop.release(REPORTING_INPUTS, { event: EVENT });

        expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'comment-url': '' });
        expect([release.code, release.post?.code]).toEqual([0, 0]);
        for (const topic of [/comment on the pull request/, /set the commit status/]) {
          expect(listMatchingWarnings(release, topic)).toHaveLength(1);
          expect(listMatchingWarnings(release, topic)[0]).toMatch(warningPattern);
        }
        expect(release.summary).toContain('🟢 checkout: `1.4.2`');
        await expectCleanedUp(shop);
      })();
    },
  );
});

describe.concurrent('reporting to GitHub', () => {
  test(
    'waits at most five seconds in total for a GitHub that never responds',
    inShop({ github: { pulls: PULL_REQUESTS } }, async (shop) => {
      const requestSpans: TimeSpan[] = [];
      const silentServer = await startHttpServer((_request, response) => {
        const from = Date.now();
        response.on('close', () => requestSpans.push([from, Date.now()]));
      });
      const release = await shop.release(REPORTING_INPUTS, {
        event: buildPushEvent(HEAD_SHA),
        env: { GITHUB_API_URL: silentServer.url },
      });
      await silentServer.stop();

      // Requests sent during the rollout run in the background, and delay nothing.
      const clusterCalls = shop.cluster.calls.filter(({ userAgent }) => userAgent.startsWith('canary-rollout/'));
      const [from, until] = [clusterCalls[0]?.at ?? 0, clusterCalls.at(-1)?.at ?? 0];
      const blockingSpans = requestSpans.filter(([sent]) => sent < from || sent > until);
      const reportedWaitSeconds = Number(/^Waited (\S+)s for GitHub without a response$/m.exec(release.stdout)?.[1]);
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(listMatchingWarnings(release, /is unreachable \(no response within/)).toHaveLength(2);
      expect(reportedWaitSeconds).toBeGreaterThan(3);
      expect(reportedWaitSeconds).toBeLessThanOrEqual(5);
      // This limit is looser because it is measured at the server, and a busy machine closes abandoned requests late.
      expect(computeCoveredMs(blockingSpans)).toBeLessThan(10_000);
    }),
  );

  test(
    'a comment can still abort a release if each GitHub response takes six seconds',
    inShop({ rps: 20, github: { pulls: PULL_REQUESTS, roles: { mona: 'write' } } }, async (shop) => {
      const run = startShopRelease(shop, { interval: '120s' }, { event: EVENT });
      await run.waitForLogLine(HOLDING_WEIGHT);
      // GitHub's timestamps are whole seconds, and a comment that is older than the rollout is rejected.
      await sleep(2_000);
      const slowServer = await startHttpServer(async (request, response) => {
        const body = await text(request);
        await sleep(6_000);
        await proxyRequest(shop.github.url, request, body, response);
      });
      const comment = shop.github.say({ issue: 7, body: '/canary abort', author: 'mona' });
      const env = {
        GITHUB_ACTOR: 'mona',
        GITHUB_TRIGGERING_ACTOR: 'mona',
        GITHUB_WORKFLOW_REF: 'acme/checkout/.github/workflows/chatops.yml@refs/heads/main',
        GITHUB_API_URL: slowServer.url,
      };
      const abort = await shop.release({ command: 'abort', image: '' }, { event: buildCommentEvent(comment), env });
      await slowServer.stop();

      expect(abort.outputs, abort.stdout).toMatchObject({ status: 'accepted' });
      expect((await run.ended).outputs).toMatchObject({ status: 'aborted' });
    }),
  );

  test(
    'sets the final commit status even if an earlier status request hangs',
    inShop({ github: { pulls: PULL_REQUESTS } }, async (shop) => {
      const isStatus = ({ method, path }: GitHubRequest): boolean => method === 'POST' && path.includes('/statuses/');
      shop.github.faults.push({ answer: { kind: 'stall' }, matches: isStatus, times: 1 });
      const release = await shop.release(REPORTING_INPUTS, { event: EVENT });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(shop.github.statuses.at(-1)?.state).toBe('success');
    }),
  );
});

type TimeSpan = readonly [from: number, until: number];

/** Returns the total time during which at least one of the spans was open. */
const computeCoveredMs = (spans: readonly TimeSpan[]): number => {
  let [until, sum] = [0, 0];
  for (const [from, end] of [...spans].sort(([a], [b]) => a - b)) {
    sum += Math.max(0, end - Math.max(from, until));
    until = Math.max(until, end);
  }
  return sum;
};

const startHttpServer = async (listener: RequestListener): Promise<{ readonly url: string; stop(): Promise<void> }> => {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};

const proxyRequest = async (
  target: string,
  { method = 'GET', url, headers }: IncomingMessage,
  body: string,
  response: ServerResponse,
): Promise<void> => {
  const { authorization = '', 'user-agent': agent = '' } = headers;
  const upstreamResponse = await fetch(`${target}${url}`, {
    method,
    headers: { authorization, 'user-agent': agent },
    ...(body === '' ? {} : { body }),
  });
  response.writeHead(upstreamResponse.status, { 'content-type': 'application/json' });
  response.end(await upstreamResponse.text());
};
