import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../src/adapters/github/client.ts';
import { resolvePullRequestHead } from '../../../../src/adapters/github/context.ts';
import { createCommitStatusReporter } from '../../../../src/adapters/github/status.ts';
import type { RunOutcome } from '../../../../src/base/model/outcome.ts';
import { promotedRollout, REPORT_FIXTURES, rolledBackRollout } from '../../../fakes/report-fixtures.ts';
import { buildTestRollout, toEpochMs } from '../../../fakes/rollout.ts';
import { buildTestRunContext, type ScriptedGitHub, startScriptedGitHub } from './server.ts';

let server: ScriptedGitHub;

beforeEach(async () => {
  server = await startScriptedGitHub(() => ({ status: 201 }));
});
afterEach(() => server.close());

const createTestStatusReporter = () =>
  createCommitStatusReporter({
    client: createGitHubClient({ token: 't', apiUrl: server.url }),
    context: buildTestRunContext(),
    target: { namespace: 'shop', deployment: 'checkout' },
    now: () => toEpochMs('10:04:39'),
    warn: () => {},
    clusterHash: async () => null,
    onOtherCluster: async () => {},
  });

const concludeAndGetState = async (outcome: RunOutcome): Promise<unknown> => {
  await createTestStatusReporter().conclude(outcome, [], []);
  return server.calls.at(-1)?.body['state'];
};

describe('the commit status', () => {
  test('sets a pending commit status with the headline while the rollout runs', async () => {
    await createTestStatusReporter().report(buildTestRollout(), []);

    expect(server.calls[0]?.path).toBe('/repos/acme/shop/statuses/c0ffee');
    expect(server.calls[0]?.body).toEqual({
      state: 'pending',
      context: 'canary-rollout/shop/checkout',
      description: 'checkout: 20% of traffic on 1.4.2, healthy so far · step 3 of 5',
      target_url: 'https://example.invalid/acme/shop/actions/runs/812/attempts/1',
    });
  });

  test("sets the commit status of a comment event on the pull request's head, not the default branch", async () => {
    const github = await startScriptedGitHub(({ method }) =>
      method === 'GET'
        ? { status: 200, body: { head: { sha: 'head', repo: { full_name: 'acme/shop' } } } }
        : { status: 201 },
    );
    const commentReporter = createCommitStatusReporter({
      client: createGitHubClient({ token: 't', apiUrl: github.url }),
      context: buildTestRunContext({ codeOrigin: 'unknown', sha: 'tip of main' }),
      target: { namespace: 'shop', deployment: 'checkout' },
      now: () => 0,
      warn: () => {},
      clusterHash: async () => null,
      onOtherCluster: async () => {},
    });

    await commentReporter.report(buildTestRollout(), []);
    await github.close();

    expect(github.calls.at(-1)?.path).toBe('/repos/acme/shop/statuses/head');
  });

  test('sets the commit status to success, failure or error according to the outcome', async () => {
    expect(await concludeAndGetState({ kind: 'finished', rollout: promotedRollout })).toBe('success');
    expect(await concludeAndGetState({ kind: 'finished', rollout: rolledBackRollout })).toBe('failure');
    expect(await concludeAndGetState(REPORT_FIXTURES['halted-promoting']?.situation as RunOutcome)).toBe('error');
    expect(await concludeAndGetState(REPORT_FIXTURES['rejected-by-config']?.situation as RunOutcome)).toBe('failure');
  });

  test.each([
    ['promoted', promotedRollout, 'success'],
    ['rolled back', rolledBackRollout, 'failure'],
  ])(
    'sets the final commit status for a rollout ended by a sweep or a newer release: %s',
    async (_, rollout, state) => {
      await createTestStatusReporter().report(rollout, []);

      expect(server.calls.at(-1)?.body['state']).toBe(state);
    },
  );

  test('sets no commit status for a plan or a `lock-held` rejection', async () => {
    await createTestStatusReporter().conclude(REPORT_FIXTURES['planned']?.situation as RunOutcome, [], []);
    await createTestStatusReporter().conclude(REPORT_FIXTURES['lock-held']?.situation as RunOutcome, [], []);

    expect(server.calls).toEqual([]);
  });

  test('does not resend an unchanged commit status', async () => {
    const statusReporter = createTestStatusReporter();
    await statusReporter.report(buildTestRollout(), []);
    await statusReporter.report(buildTestRollout(), []);

    expect(server.calls).toHaveLength(1);
  });
});

describe('resolvePullRequestHead', () => {
  const commentContext = buildTestRunContext({ codeOrigin: 'unknown', sha: 'tip of main' });
  const resolveWithPullResponse = async (pull: unknown) => {
    const github = await startScriptedGitHub(() => ({ status: 200, body: pull }));
    const context = await resolvePullRequestHead(
      createGitHubClient({ token: 't', apiUrl: github.url }),
      commentContext,
    );
    await github.close();
    return context;
  };

  test('resolves a comment event to the head commit of its pull request', async () => {
    const pull = { head: { sha: 'head', repo: { full_name: 'acme/shop' } } };

    expect(await resolveWithPullResponse(pull)).toMatchObject({ codeOrigin: 'same', sha: 'head' });
  });

  test("marks a comment event on a fork's pull request as coming from a fork", async () => {
    const pull = { head: { sha: 'head', repo: { full_name: 'mallory/shop' } } };

    expect(await resolveWithPullResponse(pull)).toMatchObject({ codeOrigin: 'fork', sha: 'head' });
  });

  test("leaves a comment event's origin unknown if GitHub returns no head or there is no token", async () => {
    expect(await resolveWithPullResponse({})).toEqual(commentContext);
    expect(await resolvePullRequestHead(null, commentContext)).toEqual(commentContext);
  });
});
