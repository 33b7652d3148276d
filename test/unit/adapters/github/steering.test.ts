import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../src/adapters/github/client.ts';
import { fetchPullRequestIntoRunContext } from '../../../../src/adapters/github/comment.ts';
import { parseCommentEvent } from '../../../../src/adapters/github/comment-event.ts';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import { buildGitHubReporters } from '../../../../src/adapters/github/reporters.ts';
import type { RunOutcome } from '../../../../src/base/model/outcome.ts';
import { toRejectedOutcome } from '../../../../src/base/model/rejection.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { promotedRollout } from '../../../fakes/report-fixtures.ts';
import { buildTestPlan, toEpochMs } from '../../../fakes/rollout.ts';
import {
  buildTestRunContext,
  createBackgroundTimeouts,
  createMockCommentStore,
  type RecordedGitHubCall,
  type ScriptedGitHub,
  startScriptedGitHub,
} from './server.ts';

let store: ReturnType<typeof createMockCommentStore>;
let server: ScriptedGitHub;
beforeEach(async () => {
  store = createMockCommentStore();
  server = await startScriptedGitHub((call) =>
    call.path.includes('/statuses/') ? { status: 201 } : store.answer(call),
  );
});
afterEach(() => server.close());

const createTestClient = () =>
  createGitHubClient({ token: 't', apiUrl: server.url, timeouts: createBackgroundTimeouts(2_000), retryMs: 1 });
const buildTestReporters = (context: RunContext, isControlCommand: boolean) =>
  buildGitHubReporters({
    client: createTestClient(),
    context,
    settings: {
      target: { namespace: 'shop', deployment: 'checkout' },
      commentMode: 'auto',
      commitStatusMode: 'auto',
      podLogs: 'off',
      isControlCommand,
    },
    now: () => toEpochMs('10:04:39'),
    warn: () => {},
  });
const reportOutcome = async (context: RunContext, outcome: RunOutcome, isControlCommand = true): Promise<void> => {
  for (const reporter of buildTestReporters(context, isControlCommand).all) await reporter.conclude(outcome, [], []);
};
const listWriteRequests = () =>
  server.calls
    .filter(({ method }) => method !== 'GET')
    .map(({ method, path }: RecordedGitHubCall) => `${method} ${path}`);

const commentEventContext = buildTestRunContext({
  event: 'issue_comment',
  comment: parseCommentEvent({ action: 'created', issue: { number: 7, pull_request: {} }, comment: { id: 1 } }),
});

/** The context of a scheduled sweep, which runs on the tip of the default branch. */
const sweepContext = buildTestRunContext({ event: 'schedule', runId: '999', sha: 'tip', pullRequest: null });
const buildRolloutStartedBy = (run: Partial<Rollout['plan']['run']>): Rollout => {
  const plan = buildTestPlan();
  return { ...promotedRollout, plan: { ...plan, run: { ...plan.run, ...run } } };
};

describe('GitHub reports of a control command', () => {
  test.each([
    ['a refused command', toRejectedOutcome('command-refused', 'no')],
    [
      'a command that was handed over',
      { kind: 'accepted', reason: { code: 'handed-over', text: 'x', metric: null }, rollouts: [], failed: false },
    ],
  ] as const)('a control command writes no comment or commit status for %s', async (_, outcome) => {
    await reportOutcome(buildTestRunContext(), outcome);

    expect(server.calls).toEqual([]);
  });

  test('a control command reports a rollout that it had to finish itself', async () => {
    await reportOutcome(buildTestRunContext(), { kind: 'finished', rollout: promotedRollout });

    expect(listWriteRequests()).toEqual([
      'POST /repos/acme/shop/issues/7/comments',
      'POST /repos/acme/shop/statuses/c0ffee',
    ]);
  });

  test.each(['command-refused', 'untrusted-event'] as const)(
    'writes no rollout comment or status for a comment command refused as %s',
    async (code) => {
      const { comment } = commentEventContext;

      await reportOutcome(commentEventContext, toRejectedOutcome(code, 'no'), false);
      expect(server.calls).toEqual([]);
      await reportOutcome(
        { ...commentEventContext, comment: null, codeOrigin: 'same' },
        toRejectedOutcome(code, 'no'),
        false,
      );
      expect([comment === null, listWriteRequests().length]).toEqual([false, 2]);
    },
  );

  test('a rejected release writes both the comment and the commit status', async () => {
    await reportOutcome(buildTestRunContext(), toRejectedOutcome('invalid-config', 'no'), false);

    expect(listWriteRequests()).toHaveLength(2);
  });
});

describe('a rollout that another run started', () => {
  test('a sweep reports a rollout on the pull request and commit that started it', async () => {
    await reportOutcome(sweepContext, {
      kind: 'finished',
      rollout: buildRolloutStartedBy({ pullRequest: 12, commit: 'beef' }),
    });

    expect(listWriteRequests()).toEqual([
      'POST /repos/acme/shop/issues/12/comments',
      'POST /repos/acme/shop/statuses/beef',
    ]);
  });

  test('a sweep does not report a rollout that another repository started', async () => {
    await reportOutcome(sweepContext, {
      kind: 'finished',
      rollout: buildRolloutStartedBy({ repository: 'acme/cart' }),
    });

    expect(server.calls).toEqual([]);
  });

  test('reports a replaced rollout and its replacement, each on its own pull request and commit', async () => {
    const { all } = buildTestReporters(buildTestRunContext({ runId: '999', sha: 'beef', pullRequest: 12 }), false);
    const replacedRollout = buildRolloutStartedBy({ pullRequest: 7, commit: 'c0ffee' });
    const newRollout = buildRolloutStartedBy({ id: '999', pullRequest: 12, commit: 'beef' });
    await Promise.all(
      all.flatMap((reporter) => [reporter.report(replacedRollout, []), reporter.report(newRollout, [])]),
    );

    expect(listWriteRequests().sort()).toEqual([
      'POST /repos/acme/shop/issues/12/comments',
      'POST /repos/acme/shop/issues/7/comments',
      'POST /repos/acme/shop/statuses/beef',
      'POST /repos/acme/shop/statuses/c0ffee',
    ]);
  });
});

describe('fetchPullRequestIntoRunContext', () => {
  const lookUpPullRequest = async (status: number, body: unknown) => {
    const github = await startScriptedGitHub(() => ({ status, body }));
    const context = buildTestRunContext({ pullRequest: null });
    const resolvedContext = await fetchPullRequestIntoRunContext(
      createGitHubClient({ token: 't', apiUrl: github.url, retryMs: 1 }),
      context,
    );
    await github.close();
    return [resolvedContext.pullRequest, github.calls.length];
  };

  test("finds the merged pull request that the run's commit came from", async () => {
    expect(await lookUpPullRequest(200, [{ number: 5, state: 'closed', merged_at: '2026-02-01T00:00:00Z' }])).toEqual([
      5, 1,
    ]);
  });

  test('finds no pull request if the commit has none, or if GitHub returns 403', async () => {
    expect(await lookUpPullRequest(200, [])).toEqual([null, 1]);
    expect(await lookUpPullRequest(403, { message: 'no' })).toEqual([null, 1]);
  });

  test('finds no pull request if the lookup times out', async () => {
    const github = await startScriptedGitHub(() => ({ status: 200, hang: true }));
    const context = buildTestRunContext({ pullRequest: null });

    const shortTimeoutClient = createGitHubClient({
      token: 't',
      apiUrl: github.url,
      timeouts: createBackgroundTimeouts(50),
      retryMs: 1,
    });

    expect(await fetchPullRequestIntoRunContext(shortTimeoutClient, context)).toEqual(context);
    await github.close();
  });

  test('skips the pull request lookup if the event names one, or if there is no token', async () => {
    const context = buildTestRunContext({ pullRequest: 7 });

    expect(await fetchPullRequestIntoRunContext(createTestClient(), context)).toBe(context);
    expect(await fetchPullRequestIntoRunContext(null, buildTestRunContext({ pullRequest: null }))).toMatchObject({
      pullRequest: null,
    });
    expect(server.calls).toEqual([]);
  });
});
