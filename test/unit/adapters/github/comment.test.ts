import { afterEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../src/adapters/github/client.ts';
import { buildCommentMarker, createCommentReporter } from '../../../../src/adapters/github/comment.ts';
import { promotedRollout, REPORT_FIXTURES } from '../../../fakes/report-fixtures.ts';
import { buildTestRollout, toEpochMs } from '../../../fakes/rollout.ts';
import {
  buildTestRunContext,
  createBackgroundTimeouts,
  createMockCommentStore,
  type RecordedGitHubCall,
  type ScriptedGitHub,
  type ScriptedGitHubResponse,
  startScriptedGitHub,
} from './server.ts';

const MARKER = '<!-- canary-rollout:shop/checkout -->';
const servers: ScriptedGitHub[] = [];

afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.close()));
});

const startCommentReporter = async (
  respond: (call: RecordedGitHubCall) => ScriptedGitHubResponse,
  changes: { pullRequest?: number | null; isRequired?: boolean } = {},
) => {
  const server = await startScriptedGitHub(respond);
  servers.push(server);
  const warnings: string[] = [];
  const reporter = createCommentReporter({
    client: createGitHubClient({ token: 't', apiUrl: server.url, timeouts: createBackgroundTimeouts(2_000) }),
    context: buildTestRunContext({ pullRequest: changes.pullRequest === undefined ? 7 : changes.pullRequest }),
    target: { namespace: 'shop', deployment: 'checkout' },
    isRequired: changes.isRequired ?? false,
    showsPodLogs: false,
    now: () => toEpochMs('10:04:39'),
    warn: (text) => warnings.push(text),
    clusterHash: async () => null,
    onOtherCluster: async () => {},
  });
  return { server, reporter, warnings };
};

const buildComment = (id: number, body = `comment ${id}`, user: object = { type: 'User', login: 'mona' }) => ({
  id,
  body,
  user,
});

describe('the pull request comment', () => {
  test('creates the pull request comment once, and then edits it', async () => {
    const store = createMockCommentStore();
    const { server, reporter, warnings } = await startCommentReporter(store.answer);

    await reporter.report(buildTestRollout(), []);
    await reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], []);

    expect(store.comments).toHaveLength(1);
    expect(store.comments[0]?.['body']).toMatch(/^<!-- canary-rollout:shop\/checkout -->\n### 🟢 checkout/);
    expect(server.calls.map(({ method }) => method)).toEqual(['GET', 'POST', 'PATCH']);
    expect(reporter.url()).toBe('https://example.invalid/c/1000');
    expect(warnings).toEqual([]);
  });

  test('finds and edits its own comment among 250 on the pull request', async () => {
    const reporterComment = buildComment(77, `${MARKER}\nold`, { type: 'Bot', login: 'github-actions[bot]' });
    const store = createMockCommentStore([
      ...Array.from({ length: 249 }, (_, index) => buildComment(5000 + index)),
      reporterComment,
    ]);
    const { reporter } = await startCommentReporter(store.answer);

    await reporter.report(buildTestRollout(), []);

    expect(store.comments).toHaveLength(250);
    expect(store.comments[249]?.['body']).toContain('20% of traffic');
  });

  test("never edits another author's comment, even if it contains the marker", async () => {
    const store = createMockCommentStore([
      buildComment(1, `${MARKER}\nmine`),
      buildComment(2, `quote: ${MARKER}`, { type: 'Bot', login: 'other[bot]' }),
    ]);
    const { reporter } = await startCommentReporter((call) =>
      call.path === '/user' ? { status: 403, body: { message: 'no' } } : store.answer(call),
    );

    await reporter.report(buildTestRollout(), []);

    expect(store.comments).toHaveLength(3);
    expect(store.comments[0]?.['body']).toBe(`${MARKER}\nmine`);
  });

  test("edits a marked comment that the token's own user wrote", async () => {
    const store = createMockCommentStore([buildComment(1, `${MARKER}\nmine`, { type: 'User', login: 'release-user' })]);
    const { reporter } = await startCommentReporter((call) =>
      call.path === '/user' ? { status: 200, body: { login: 'release-user' } } : store.answer(call),
    );

    await reporter.report(buildTestRollout(), []);

    expect(store.comments).toHaveLength(1);
  });

  test('recreates the pull request comment if it was deleted', async () => {
    const store = createMockCommentStore();
    const { reporter, warnings } = await startCommentReporter(store.answer);
    await reporter.report(buildTestRollout(), []);
    store.comments.length = 0;

    await reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], []);

    expect(store.comments).toHaveLength(1);
    expect(warnings).toEqual([]);
  });

  test('coalesces rapid comment updates, and ends with the latest state', async () => {
    const store = createMockCommentStore();
    const { server, reporter } = await startCommentReporter(store.answer);

    const reports = Array.from({ length: 20 }, (_, step) => reporter.report(buildTestRollout({ step }), []));
    await Promise.all([...reports, reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], [])]);

    expect(store.comments).toHaveLength(1);
    expect(store.comments[0]?.['body']).toContain('serves all traffic');
    expect(server.calls.length).toBeLessThanOrEqual(4);
  });

  test('does not update the comment if its text is unchanged', async () => {
    const { server, reporter } = await startCommentReporter(createMockCommentStore().answer);

    await reporter.report(buildTestRollout(), []);
    await reporter.report(buildTestRollout(), []);

    expect(server.calls).toHaveLength(2);
  });

  test("a run rejected with `lock-held` leaves the lock holder's comment unchanged", async () => {
    const body = `${MARKER}\nthe other run`;
    const store = createMockCommentStore([buildComment(1, body, { type: 'Bot', login: 'github-actions[bot]' })]);
    const { reporter } = await startCommentReporter(store.answer);

    await reporter.conclude(REPORT_FIXTURES['lock-held']?.situation as never, [], []);

    expect(store.comments).toEqual([buildComment(1, body, { type: 'Bot', login: 'github-actions[bot]' })]);
  });

  test('comments on the newest open pull request that contains the commit', async () => {
    const pulls = [
      { number: 3, state: 'closed', merged_at: '2026-02-01T00:00:00Z', created_at: '2026-01-09T00:00:00Z' },
      { number: 4, state: 'open', merged_at: null, created_at: '2026-01-02T00:00:00Z' },
      { number: 5, state: 'open', merged_at: null, created_at: '2026-01-03T00:00:00Z' },
    ];
    const store = createMockCommentStore();
    const { server, reporter } = await startCommentReporter(
      (call) => (call.path.endsWith('/commits/c0ffee/pulls') ? { status: 200, body: pulls } : store.answer(call)),
      { pullRequest: null },
    );

    await reporter.report(buildTestRollout(), []);

    expect(server.calls.at(-1)?.path).toBe('/repos/acme/shop/issues/5/comments');
  });

  test('skips the comment without a pull request, and warns only for `comment: true`', async () => {
    const respondWithUnmergedPull = (): ScriptedGitHubResponse => ({
      status: 200,
      body: [{ number: 3, state: 'closed', merged_at: null }],
    });
    const optional = await startCommentReporter(respondWithUnmergedPull, { pullRequest: null });
    const required = await startCommentReporter(respondWithUnmergedPull, { pullRequest: null, isRequired: true });

    for (const { reporter } of [optional, required]) {
      await reporter.report(buildTestRollout(), []);
      await reporter.conclude({ kind: 'finished', rollout: promotedRollout }, [], []);
    }

    expect(optional.warnings).toEqual([]);
    expect(required.warnings).toEqual([expect.stringContaining('`comment: true`')]);
    expect(optional.server.calls).toHaveLength(1);
  });

  test("escapes names so that they cannot break out of the comment's HTML marker", () => {
    expect(buildCommentMarker({ namespace: 'a-->', deployment: '<img>' })).toMatch(/^<!-- [^<>]* -->$/);
  });
});
