import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../src/adapters/github/client.ts';
import { createCommentCommandResponder } from '../../../../src/adapters/github/command-reply.ts';
import { buildCommentMarker } from '../../../../src/adapters/github/comment.ts';
import { parseCommentEvent } from '../../../../src/adapters/github/comment-event.ts';
import type { RunContext } from '../../../../src/adapters/github/context.ts';
import { buildGitHubReporters } from '../../../../src/adapters/github/reporters.ts';
import { buildCommitStatusName } from '../../../../src/adapters/github/status.ts';
import { toRejectedOutcome } from '../../../../src/base/model/rejection.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { promotedRollout, rolledBackRollout } from '../../../fakes/report-fixtures.ts';
import { buildTestPlan, buildTestRollout, toEpochMs } from '../../../fakes/rollout.ts';
import {
  buildTestRunContext,
  createMockCommentStore,
  type RecordedGitHubCall,
  type ScriptedGitHub,
  type ScriptedGitHubResponse,
  startScriptedGitHub,
} from './server.ts';

const [EU_FINGERPRINT, US_FINGERPRINT] = ['aaaaaaaaaa', 'bbbbbbbbbb'];
const MARKER = '<!-- canary-rollout:shop/checkout -->';
const BOT = { type: 'Bot', login: 'github-actions[bot]' };

let store: ReturnType<typeof createMockCommentStore>;
let statuses: RecordedGitHubCall['body'][];
let server: ScriptedGitHub;
let folder: string;
let canListStatuses: boolean;
let canListComments: boolean;

/** Builds GitHub's combined status of a commit, which has the newest status of each name. */
const buildCombinedStatusResponse = (sha: string): ScriptedGitHubResponse => {
  const commitStatuses = statuses.filter((status) => status['sha'] === sha);
  const latest = new Map(commitStatuses.map((status) => [status['context'], status]));
  return { status: 200, body: { statuses: [...latest.values()] } };
};

beforeEach(async () => {
  store = createMockCommentStore();
  statuses = [];
  canListStatuses = true;
  canListComments = true;
  folder = mkdtempSync(join(tmpdir(), 'two-clusters-'));
  server = await startScriptedGitHub((call) => {
    const sha = call.path.split('/').at(-2) ?? '';
    if (call.path.endsWith('/status')) return canListStatuses ? buildCombinedStatusResponse(sha) : { status: 403 };
    if (call.method === 'GET' && !canListComments) return { status: 502 };
    if (!call.path.includes('/statuses/')) return store.answer(call);
    statuses.push({ ...call.body, sha: call.path.split('/').at(-1) });
    return { status: 201 };
  });
});
afterEach(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

interface RunOptions {
  /**
   * The cluster's fingerprint, or null if the cluster cannot be identified. A list gives one value per lookup, and its
   * last value repeats.
   */
  readonly mark?: string | null | readonly (string | null)[];
  readonly cluster?: string;
  readonly context?: Partial<RunContext>;
}

const createReportingRun = ({ mark = null, cluster, context = {} }: RunOptions) => {
  const warnings: string[] = [];
  const marks = Array.isArray(mark) ? [...mark] : [mark];
  const { all, reportPath } = buildGitHubReporters({
    client: createGitHubClient({ token: 't', apiUrl: server.url, retryMs: 1 }),
    context: buildTestRunContext({ tempFolder: folder, ...context }),
    settings: {
      target: { namespace: 'shop', deployment: 'checkout', ...(cluster === undefined ? {} : { cluster }) },
      commentMode: 'auto',
      commitStatusMode: 'auto',
      podLogs: 'off',
    },
    now: () => toEpochMs('10:04:39'),
    warn: (text) => warnings.push(text),
    clusterHash: async () => (marks.length > 1 ? marks.shift() : marks[0]),
  });
  const withRunIdentity = (rollout: Rollout): Rollout => {
    const run = { ...rollout.plan.run, commit: context.sha ?? 'c0ffee', ...(cluster === undefined ? {} : { cluster }) };
    return { ...rollout, plan: { ...rollout.plan, run } };
  };
  const endAsSaved = (rollout: Rollout) =>
    Promise.all(all.map((reporter) => reporter.conclude({ kind: 'finished', rollout }, [], [])));
  return {
    warnings,
    summary: () => readFileSync(reportPath() ?? '', 'utf8'),
    report: (step = 2) =>
      Promise.all(all.map((reporter) => reporter.report(withRunIdentity(buildTestRollout({ step })), []))),
    end: (rollout: Rollout) => endAsSaved(withRunIdentity(rollout)),
    endAsSaved,
    reject: () =>
      Promise.all(
        all.map((reporter) => reporter.conclude(toRejectedOutcome('cluster-unreachable', 'no answer'), [], [])),
      ),
  };
};

const listCommentHeadlines = (): readonly string[] =>
  store.comments.map(({ body }) => /^### (.*?)(?: after| · |$)/m.exec(String(body))?.[1] ?? '');
const listLatestStatuses = (): readonly unknown[] => [
  ...new Map(statuses.map((status) => [status['context'], status['state']])).entries(),
];

const PROMOTED_HEADLINE = '🟢 checkout: `1.4.2` serves all traffic';
const ROLLED_BACK_HEADLINE = '🔴 checkout: `1.4.2` rolled back at 20%';

describe('the same Deployment in two unnamed clusters', () => {
  test('keeps a comment and a status for each of two unnamed clusters whose runs start together', async () => {
    const [eu, us] = [createReportingRun({ mark: EU_FINGERPRINT }), createReportingRun({ mark: US_FINGERPRINT })];
    await Promise.all([eu.report(), us.report()]);
    await eu.end(rolledBackRollout);
    await us.end(promotedRollout);

    expect([...listCommentHeadlines()].sort()).toEqual([PROMOTED_HEADLINE, ROLLED_BACK_HEADLINE].sort());
    expect(
      listLatestStatuses()
        .map((verdict) => String((verdict as string[])[1]))
        .sort(),
    ).toEqual(['failure', 'success']);
  });

  test("keeps a comment for each unnamed cluster, even if both adopted an older version's comment", async () => {
    store.comments.push({ id: 1, body: `${MARKER}\nold`, user: BOT });
    const [eu, us] = [createReportingRun({ mark: EU_FINGERPRINT }), createReportingRun({ mark: US_FINGERPRINT })];
    await Promise.all([eu.report(), us.report()]);
    await eu.end(rolledBackRollout);
    await us.end(promotedRollout);

    expect([...listCommentHeadlines()].sort()).toEqual([PROMOTED_HEADLINE, ROLLED_BACK_HEADLINE].sort());
  });

  test('suggests `cluster-name` in the log, summary and comment if a second unnamed cluster reports', async () => {
    await createReportingRun({ mark: EU_FINGERPRINT }).end(rolledBackRollout);
    const us = createReportingRun({ mark: US_FINGERPRINT });
    await us.end(promotedRollout);

    expect(us.warnings).toHaveLength(2);
    expect(us.warnings.join('\n')).toContain('https://example.invalid/c/1000');
    for (const text of [...us.warnings, us.summary(), String(store.comments[1]?.['body'])])
      expect(text).toMatch(/`cluster-name: NAME`/);
  });

  test("reuses each unnamed cluster's comment and commit status in later runs", async () => {
    for (const finalRollout of [rolledBackRollout, promotedRollout]) {
      await createReportingRun({ mark: EU_FINGERPRINT }).end(promotedRollout);
      await createReportingRun({ mark: US_FINGERPRINT }).end(finalRollout);
    }

    expect(listCommentHeadlines()).toEqual([PROMOTED_HEADLINE, PROMOTED_HEADLINE]);
    expect(listLatestStatuses()).toEqual([
      ['canary-rollout/shop/checkout', 'success'],
      [`canary-rollout/shop/checkout (cluster ${US_FINGERPRINT})`, 'success'],
    ]);
  });

  test("keeps a newer commit's result if an older commit's release ends later in another cluster", async () => {
    const [eu, us] = [
      createReportingRun({ mark: EU_FINGERPRINT }),
      createReportingRun({ mark: US_FINGERPRINT, context: { sha: 'beef' } }),
    ];
    await eu.report();
    await us.report();
    await us.end(rolledBackRollout);
    await eu.end(promotedRollout);

    expect([...listCommentHeadlines()].sort()).toEqual([PROMOTED_HEADLINE, ROLLED_BACK_HEADLINE].sort());
  });

  test("keeps both clusters' commit statuses if listing statuses starts to fail", async () => {
    const [eu, us] = [createReportingRun({ mark: EU_FINGERPRINT }), createReportingRun({ mark: US_FINGERPRINT })];
    await eu.end(rolledBackRollout);
    await us.report();
    canListStatuses = false;
    await us.end(promotedRollout);

    expect(listLatestStatuses()).toEqual([
      ['canary-rollout/shop/checkout', 'failure'],
      [`canary-rollout/shop/checkout (cluster ${US_FINGERPRINT})`, 'success'],
    ]);
  });

  test("a run that cannot reach its cluster does not overwrite a cluster's comment", async () => {
    await createReportingRun({ mark: EU_FINGERPRINT }).end(rolledBackRollout);
    await createReportingRun({ mark: null }).reject();

    expect(listCommentHeadlines()).toEqual([ROLLED_BACK_HEADLINE]);
  });
});

describe('a cluster that gets a name', () => {
  test('a newly named cluster reuses its unnamed comment, or the comment of an older version', async () => {
    await createReportingRun({ mark: EU_FINGERPRINT }).end(rolledBackRollout);
    await createReportingRun({ mark: EU_FINGERPRINT, cluster: 'eu' }).end(promotedRollout);
    expect(store.comments).toHaveLength(1);
    expect(store.comments[0]?.['body']).toContain('checkout@eu');

    store.comments.splice(0, 1, { id: 1, body: `${MARKER}\nold`, user: BOT });
    await createReportingRun({ mark: EU_FINGERPRINT, cluster: 'eu' }).end(promotedRollout);
    expect(store.comments).toHaveLength(1);
  });

  test("a newly named cluster leaves another cluster's comment unchanged", async () => {
    await createReportingRun({ mark: US_FINGERPRINT }).end(rolledBackRollout);
    await createReportingRun({ mark: EU_FINGERPRINT, cluster: 'eu' }).end(promotedRollout);

    expect(store.comments).toHaveLength(2);
    expect(store.comments[0]?.['body']).not.toContain('@eu');
  });
});

describe('a single unnamed cluster', () => {
  test('keeps one comment, without a warning, if the cluster is recreated for each commit', async () => {
    await createReportingRun({ mark: EU_FINGERPRINT }).end(rolledBackRollout);
    const nextRun = createReportingRun({ mark: US_FINGERPRINT, context: { sha: 'beef' } });
    await nextRun.end(promotedRollout);

    expect(listCommentHeadlines()).toEqual([PROMOTED_HEADLINE]);
    expect(nextRun.warnings).toEqual([]);
  });

  test('finishes the comment that a run started before it could identify its cluster', async () => {
    await createReportingRun({ mark: EU_FINGERPRINT }).end(rolledBackRollout);
    // The comment reporter and the status reporter each look up the fingerprint once.
    const secondRun = createReportingRun({ mark: [null, null, EU_FINGERPRINT] });
    await secondRun.report();
    await secondRun.end(promotedRollout);

    expect(listCommentHeadlines()).toEqual([ROLLED_BACK_HEADLINE, PROMOTED_HEADLINE]);
  });

  test('writes the result to the comment even if listing comments starts to fail', async () => {
    const eu = createReportingRun({ mark: EU_FINGERPRINT });
    await eu.report();
    canListComments = false;
    await eu.end(promotedRollout);

    expect(listCommentHeadlines()).toEqual([PROMOTED_HEADLINE]);
  });

  test('makes at most six GET requests to GitHub, however often a long release reports', async () => {
    const eu = createReportingRun({ mark: EU_FINGERPRINT });
    for (let step = 0; step < 30; step += 1) await eu.report(step);
    await eu.end(promotedRollout);

    expect(statuses.length).toBeGreaterThan(5);
    expect(server.calls.filter(({ method }) => method === 'GET').length).toBeLessThanOrEqual(6);
    expect(listCommentHeadlines()).toEqual([PROMOTED_HEADLINE]);
  });

  test('uses the plain marker and status name if the cluster cannot be identified', async () => {
    await createReportingRun({ mark: null }).end(rolledBackRollout);
    await createReportingRun({ mark: null }).end(promotedRollout);

    expect(listCommentHeadlines()).toEqual([PROMOTED_HEADLINE]);
    expect(store.comments[0]?.['body']).toMatch(/^<!-- canary-rollout:shop\/checkout -->\n### /);
    expect(listLatestStatuses()).toEqual([['canary-rollout/shop/checkout', 'success']]);
  });

  test('sets the commit status even if listing statuses fails', async () => {
    canListStatuses = false;
    await createReportingRun({ mark: EU_FINGERPRINT }).end(promotedRollout);

    expect(listLatestStatuses()).toEqual([['canary-rollout/shop/checkout', 'success']]);
  });
});

describe('a named cluster', () => {
  test('a named cluster gets its own comment and commit status, which show its name', async () => {
    await createReportingRun({ mark: EU_FINGERPRINT }).end(rolledBackRollout);
    const us = createReportingRun({ mark: US_FINGERPRINT, cluster: 'us-east' });
    await us.end(promotedRollout);

    expect(listCommentHeadlines()).toEqual([
      ROLLED_BACK_HEADLINE,
      '🟢 checkout in us-east: `1.4.2` serves all traffic',
    ]);
    expect(listLatestStatuses()).toEqual([
      ['canary-rollout/shop/checkout', 'failure'],
      ['canary-rollout/shop/checkout (us-east)', 'success'],
    ]);
    expect(statuses.at(-1)?.['description']).toMatch(/^checkout in us-east: /);
    expect(us.warnings).toEqual([]);
  });

  test("a sweep without `cluster-name` updates the named cluster's comment and commit status", async () => {
    await createReportingRun({ cluster: 'us-east' }).report();
    const plan = buildTestPlan();
    const rollout = { ...promotedRollout, plan: { ...plan, run: { ...plan.run, cluster: 'us-east' } } };
    const sweep = createReportingRun({
      mark: US_FINGERPRINT,
      context: { event: 'schedule', runId: '999', sha: 'tip', pullRequest: null },
    });
    await sweep.endAsSaved(rollout);

    expect(listCommentHeadlines()).toEqual(['🟢 checkout in us-east: `1.4.2` serves all traffic']);
    expect(listLatestStatuses()).toEqual([['canary-rollout/shop/checkout (us-east)', 'success']]);
  });

  test('names the cluster in the reply to a comment command', async () => {
    const payload = {
      action: 'created',
      issue: { number: 7, pull_request: {} },
      comment: {
        id: 5,
        body: '/canary abort',
        user: { type: 'User', login: 'mona' },
        issue_url: 'https://api.example.invalid/repos/acme/shop/issues/7',
      },
    };
    const thread = createCommentCommandResponder({
      client: createGitHubClient({ token: 't', apiUrl: server.url, retryMs: 1 }),
      context: buildTestRunContext({ event: 'issue_comment', comment: parseCommentEvent(payload) }),
      command: 'abort',
      cluster: 'us-east',
      now: () => toEpochMs('10:04:39'),
      warn: () => {},
    });
    await thread.conclude(toRejectedOutcome('no-rollout', 'no rollout of shop/checkout is open'));

    expect(store.comments.map(({ body }) => body)).toEqual([expect.stringContaining('was refused in us-east: no')]);
  });

  const DISTINCT_TARGETS = [
    { namespace: 'a', deployment: 'b' },
    { namespace: 'a', deployment: 'b', cluster: 'c' },
    { namespace: 'a', deployment: 'b', cluster: 'b/c' },
    { namespace: 'a', deployment: 'b', cluster: 'c.2d.d' },
    { namespace: 'a', deployment: 'b', cluster: 'c-d' },
    { namespace: 'a', deployment: 'b.c' },
    { namespace: 'a', deployment: 'b.c', cluster: 'c' },
    { namespace: null, deployment: 'b', cluster: 'c' },
    { namespace: 'x'.repeat(63), deployment: 'y'.repeat(253), cluster: 'eu' },
    { namespace: 'x'.repeat(63), deployment: 'y'.repeat(253), cluster: 'us' },
  ];

  test('gives each target a unique marker, and a unique status name of at most 255 characters', () => {
    expect(new Set(DISTINCT_TARGETS.map(buildCommentMarker)).size).toBe(DISTINCT_TARGETS.length);
    expect(new Set(DISTINCT_TARGETS.map(buildCommitStatusName)).size).toBe(DISTINCT_TARGETS.length);
    expect(Math.max(...DISTINCT_TARGETS.map((target) => buildCommitStatusName(target).length))).toBeLessThanOrEqual(
      255,
    );
  });

  test('escapes a cluster name so that it cannot break out of the comment marker', () => {
    expect(buildCommentMarker({ ...{ namespace: 'a', deployment: 'b' }, cluster: '--> <img>\n\ud800' })).toMatch(
      /^<!-- [A-Za-z0-9_.:/@]*(?:-[A-Za-z0-9_.:/@]+)* -->$/,
    );
  });
});
