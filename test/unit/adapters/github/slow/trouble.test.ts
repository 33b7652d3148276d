import { afterEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../../src/adapters/github/client.ts';
import { buildGitHubReporters } from '../../../../../src/adapters/github/reporters.ts';
import { promotedRollout } from '../../../../fakes/report-fixtures.ts';
import { buildTestRollout, toEpochMs } from '../../../../fakes/rollout.ts';
import {
  buildTestRunContext,
  createBackgroundTimeouts,
  type ScriptedGitHub,
  type ScriptedGitHubResponse,
  startScriptedGitHub,
} from '../server.ts';

const servers: ScriptedGitHub[] = [];

afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.close()));
});

/** Pass a short `timeoutMs` only if the server never responds, because a busy machine responds late. */
const reportWholeRollout = async (apiUrl: string, timeoutMs = 10_000) => {
  const warnings: string[] = [];
  const { all, commentUrl } = buildGitHubReporters({
    client: createGitHubClient({
      token: 'secret-token',
      apiUrl,
      timeouts: createBackgroundTimeouts(timeoutMs),
      maxRateLimitWaitMs: 1_000,
      retryMs: 5,
    }),
    context: buildTestRunContext(),
    settings: {
      target: { namespace: 'shop', deployment: 'checkout' },
      commentMode: 'auto',
      commitStatusMode: 'auto',
      podLogs: 'auto',
    },
    now: () => toEpochMs('10:04:39'),
    warn: (text) => warnings.push(text),
  });
  const apiReporters = all.filter(({ name }) => name !== 'summary');
  for (const step of [1, 2, 3]) {
    const steps = buildTestRollout().record.steps.slice(0, step);
    for (const reporter of apiReporters) await reporter.report(buildTestRollout({ record: { steps } }), []);
  }
  for (const reporter of apiReporters) await reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], []);
  return { warnings, commentUrl: commentUrl() };
};

const reportToScriptedGitHub = async (respond: () => ScriptedGitHubResponse, timeoutMs?: number) => {
  const server = await startScriptedGitHub(respond);
  servers.push(server);
  return { ...(await reportWholeRollout(server.url, timeoutMs)), server };
};

describe('GitHub API errors', () => {
  test('on a 403, each reporter warns once, names the missing permission, and stops trying', async () => {
    const { warnings, server } = await reportToScriptedGitHub(() => ({
      status: 403,
      body: { message: 'Resource not accessible by integration' },
    }));

    expect(warnings).toEqual([
      'Could not comment on the pull request: GitHub returned 403 (Resource not accessible by integration). The job needs `permissions: pull-requests: write`. The rollout is not affected.',
      'Could not set the commit status: GitHub returned 403 (Resource not accessible by integration). The job needs `permissions: statuses: write`. The rollout is not affected.',
    ]);
    expect(server.calls).toHaveLength(2);
  });

  test.each([
    ['401', { status: 401, body: { message: 'Bad credentials' } }, 'rejected the token (401, Bad credentials)'],
    ['404', { status: 404, body: { message: 'Not Found' } }, 'returned 404 (Not Found)'],
    [
      '422',
      { status: 422, body: { message: 'Validation Failed: body is too long' } },
      'returned 422 (Validation Failed',
    ],
    [
      '429 with a long wait',
      { status: 429, headers: { 'retry-after': '3600' }, body: { message: 'slow down' } },
      'rate limit is reached (429, slow down)',
    ],
    [
      '403 from the secondary rate limit',
      { status: 403, body: { message: 'You have exceeded a secondary rate limit' } },
      'rate limit is reached (403',
    ],
    ['500', { status: 500, body: { message: 'oops' } }, 'returned 500 (oops)'],
    [
      'a body that is not JSON',
      { status: 502, headers: { 'content-type': 'text/html' }, body: '<h1>' },
      'returned 502',
    ],
    ['a timeout', { status: 200, hang: true }, 'is unreachable (no response within 0.3s)'],
    ['JSON with an unexpected shape', { status: 200, body: { unexpected: true } }, null],
  ] as const)(
    "each reporter warns at most once, and does not throw, if GitHub's response is: %s",
    async (_, response, expectedText) => {
      const { warnings, commentUrl } = await reportToScriptedGitHub(
        () => response,
        'hang' in response ? 300 : undefined,
      );

      expect(warnings).toHaveLength(expectedText === null ? 0 : 2);
      for (const warning of warnings) expect(warning).toContain(expectedText);
      expect(commentUrl).toBeNull();
    },
  );

  test('each reporter warns once, without the token, if GitHub refuses the connection', async () => {
    const server = await startScriptedGitHub(() => ({ status: 200 }));
    await server.close();

    const { warnings } = await reportWholeRollout(server.url);

    expect(warnings).toHaveLength(2);
    expect(warnings[0]).toContain('ECONNREFUSED');
    expect(warnings.join()).not.toContain('secret-token');
  });

  test('keeps a GitHub error message with control characters on one line', async () => {
    const { warnings } = await reportToScriptedGitHub(() => ({
      status: 422,
      body: { message: 'a\n::error::b\u202e' },
    }));

    expect(warnings[0]).toContain('(a ::error::b⟨U+202E⟩)');
  });

  test('retries a GitHub request after a 429 with a short `retry-after`', async () => {
    let calls = 0;
    const server = await startScriptedGitHub(() => {
      calls += 1;
      return calls === 1 ? { status: 429, headers: { 'retry-after': '0' } } : { status: 200, body: [] };
    });
    servers.push(server);

    const result = await createGitHubClient({ token: 't', apiUrl: server.url }).call('GET /user', {});

    expect(result).toEqual({ ok: true, value: [] });
    expect(calls).toBe(2);
  });

  test.each([
    ['a comment is not sent again, because it may have been created', 'issues/{sha}/comments', 1],
    ['a commit status is sent again, because only the last one counts', 'statuses/{sha}', 2],
  ])('retry after a GitHub 500: %s', async (_, route, calls) => {
    const server = await startScriptedGitHub(() => ({ status: 500 }));
    servers.push(server);

    await createGitHubClient({ token: 't', apiUrl: server.url, retryMs: 1 }).call(
      `POST /repos/{owner}/{repo}/${route}`,
      {
        owner: 'a',
        repo: 'b',
        sha: 'c',
      },
    );

    expect(server.calls).toHaveLength(calls);
  });

  test('warns once without a token, and keeps only the job summary reporter', () => {
    const warnings: string[] = [];

    const { all } = buildGitHubReporters({
      client: null,
      context: buildTestRunContext(),
      settings: {
        target: { namespace: null, deployment: 'd' },
        commentMode: 'auto',
        commitStatusMode: 'auto',
        podLogs: 'auto',
      },
      now: () => 0,
      warn: (text) => warnings.push(text),
    });

    expect(all.map(({ name }) => name)).toEqual(['summary']);
    expect(warnings).toEqual([expect.stringMatching(/`github-token`.*comment.*status/)]);
  });
});
