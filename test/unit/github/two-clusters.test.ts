import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../src/github/client.ts';
import { openCommandThread } from '../../../src/github/command-reply.ts';
import { buildCommentMarker } from '../../../src/github/comment.ts';
import { parseCommentEvent } from '../../../src/github/comment-event.ts';
import type { RunContext } from '../../../src/github/context.ts';
import { buildGitHubReporters } from '../../../src/github/reporters.ts';
import { buildCommitStatusName } from '../../../src/github/status.ts';
import { buildRejection } from '../../../src/model/rejection.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import { aPlan, aRollout, at } from '../../fakes/rollout.ts';
import { promoted, rolledBack } from '../../fakes/stories.ts';
import { type Answer, aContext, type Call, commentStore, type FakeGitHub, playGitHub } from './server.ts';

const [EU, US] = ['aaaaaaaaaa', 'bbbbbbbbbb'];
const MARKER = '<!-- canary-rollout:shop/checkout -->';
const BOT = { type: 'Bot', login: 'github-actions[bot]' };

let store: ReturnType<typeof commentStore>;
let statuses: Call['body'][];
let server: FakeGitHub;
let folder: string;
let tellsStatuses: boolean;
let listsComments: boolean;

/** The newest of each name on a commit, as GitHub combines them. */
const combined = (sha: string): Answer => {
  const own = statuses.filter((status) => status['sha'] === sha);
  const latest = new Map(own.map((status) => [status['context'], status]));
  return { status: 200, body: { statuses: [...latest.values()] } };
};

beforeEach(async () => {
  store = commentStore();
  statuses = [];
  tellsStatuses = true;
  listsComments = true;
  folder = mkdtempSync(join(tmpdir(), 'two-clusters-'));
  server = await playGitHub((call) => {
    const sha = call.path.split('/').at(-2) ?? '';
    if (call.path.endsWith('/status')) return tellsStatuses ? combined(sha) : { status: 403 };
    if (call.method === 'GET' && !listsComments) return { status: 502 };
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
  /** null: it cannot be told which one it is. Of several, the last one stays. */
  readonly mark?: string | null | readonly (string | null)[];
  readonly cluster?: string;
  readonly context?: Partial<RunContext>;
}

const aRun = ({ mark = null, cluster, context = {} }: RunOptions) => {
  const warnings: string[] = [];
  const marks = Array.isArray(mark) ? [...mark] : [mark];
  const { all, reportPath } = buildGitHubReporters({
    client: createGitHubClient({ token: 't', apiUrl: server.url, retryMs: 1 }),
    context: aContext({ temporary: folder, ...context }),
    settings: {
      target: { namespace: 'shop', deployment: 'checkout', ...(cluster === undefined ? {} : { cluster }) },
      comment: 'auto',
      commitStatus: 'auto',
      podLogs: 'off',
    },
    now: () => at('10:04:39'),
    warn: (text) => warnings.push(text),
    clusterMark: async () => (marks.length > 1 ? marks.shift() : marks[0]),
  });
  const named = (rollout: Rollout): Rollout => {
    const run = { ...rollout.plan.run, commit: context.sha ?? 'c0ffee', ...(cluster === undefined ? {} : { cluster }) };
    return { ...rollout, plan: { ...rollout.plan, run } };
  };
  const endAsSaved = (rollout: Rollout) =>
    Promise.all(all.map((reporter) => reporter.conclude({ kind: 'finished', rollout }, [], [])));
  return {
    warnings,
    summary: () => readFileSync(reportPath() ?? '', 'utf8'),
    report: (step = 2) => Promise.all(all.map((reporter) => reporter.report(named(aRollout({ step })), []))),
    end: (rollout: Rollout) => endAsSaved(named(rollout)),
    endAsSaved,
    reject: () =>
      Promise.all(all.map((one) => one.conclude(buildRejection('cluster-unreachable', 'no answer'), [], []))),
  };
};

const headlines = (): readonly string[] =>
  store.comments.map(({ body }) => /^### (.*?)(?: after| · |$)/m.exec(String(body))?.[1] ?? '');
const verdicts = (): readonly unknown[] => [
  ...new Map(statuses.map((status) => [status['context'], status['state']])).entries(),
];

const PROMOTED = '🟢 checkout: `1.4.2` serves all traffic';
const ROLLED_BACK = '🔴 checkout: `1.4.2` rolled back at 20%';

describe('the same Deployment in two clusters without names', () => {
  test('has both verdicts on the pull request and the commit, though both runs began together', async () => {
    const [eu, us] = [aRun({ mark: EU }), aRun({ mark: US })];
    await Promise.all([eu.report(), us.report()]);
    await eu.end(rolledBack);
    await us.end(promoted);

    expect([...headlines()].sort()).toEqual([PROMOTED, ROLLED_BACK].sort());
    expect(
      verdicts()
        .map((verdict) => String((verdict as string[])[1]))
        .sort(),
    ).toEqual(['failure', 'success']);
  });

  test('has them though both took the comment that an earlier version left', async () => {
    store.comments.push({ id: 1, body: `${MARKER}\nold`, user: BOT });
    const [eu, us] = [aRun({ mark: EU }), aRun({ mark: US })];
    await Promise.all([eu.report(), us.report()]);
    await eu.end(rolledBack);
    await us.end(promoted);

    expect([...headlines()].sort()).toEqual([PROMOTED, ROLLED_BACK].sort());
  });

  test('is told so in log, summary and comment, with the line that helps', async () => {
    await aRun({ mark: EU }).end(rolledBack);
    const us = aRun({ mark: US });
    await us.end(promoted);

    expect(us.warnings).toHaveLength(2);
    expect(us.warnings.join('\n')).toContain('https://example.invalid/c/1000');
    for (const text of [...us.warnings, us.summary(), String(store.comments[1]?.['body'])])
      expect(text).toMatch(/`cluster-name: NAME`/);
  });

  test('finds the comment and the status of each again', async () => {
    for (const end of [rolledBack, promoted]) {
      await aRun({ mark: EU }).end(promoted);
      await aRun({ mark: US }).end(end);
    }

    expect(headlines()).toEqual([PROMOTED, PROMOTED]);
    expect(verdicts()).toEqual([
      ['canary-rollout/shop/checkout', 'success'],
      [`canary-rollout/shop/checkout (cluster ${US})`, 'success'],
    ]);
  });

  test('keeps the verdict on a newer commit when a release of an older one ends later in the other cluster', async () => {
    const [eu, us] = [aRun({ mark: EU }), aRun({ mark: US, context: { sha: 'beef' } })];
    await eu.report();
    await us.report();
    await us.end(rolledBack);
    await eu.end(promoted);

    expect([...headlines()].sort()).toEqual([PROMOTED, ROLLED_BACK].sort());
  });

  test('keeps both verdicts though GitHub stops telling which statuses are there', async () => {
    const [eu, us] = [aRun({ mark: EU }), aRun({ mark: US })];
    await eu.end(rolledBack);
    await us.report();
    tellsStatuses = false;
    await us.end(promoted);

    expect(verdicts()).toEqual([
      ['canary-rollout/shop/checkout', 'failure'],
      [`canary-rollout/shop/checkout (cluster ${US})`, 'success'],
    ]);
  });

  test('keeps its verdict when a run reaches neither cluster', async () => {
    await aRun({ mark: EU }).end(rolledBack);
    await aRun({ mark: null }).reject();

    expect(headlines()).toEqual([ROLLED_BACK]);
  });
});

describe('a cluster that gets a name', () => {
  test('goes on with the comment that it had without one, or that an earlier version left', async () => {
    await aRun({ mark: EU }).end(rolledBack);
    await aRun({ mark: EU, cluster: 'eu' }).end(promoted);
    expect(store.comments).toHaveLength(1);
    expect(store.comments[0]?.['body']).toContain('checkout@eu');

    store.comments.splice(0, 1, { id: 1, body: `${MARKER}\nold`, user: BOT });
    await aRun({ mark: EU, cluster: 'eu' }).end(promoted);
    expect(store.comments).toHaveLength(1);
  });

  test('leaves the comment of another cluster alone', async () => {
    await aRun({ mark: US }).end(rolledBack);
    await aRun({ mark: EU, cluster: 'eu' }).end(promoted);

    expect(store.comments).toHaveLength(2);
    expect(store.comments[0]?.['body']).not.toContain('@eu');
  });
});

describe('one cluster without a name', () => {
  test('that is made anew for each commit keeps one comment, and nobody is warned', async () => {
    await aRun({ mark: EU }).end(rolledBack);
    const next = aRun({ mark: US, context: { sha: 'beef' } });
    await next.end(promoted);

    expect(headlines()).toEqual([PROMOTED]);
    expect(next.warnings).toEqual([]);
  });

  test('has no comment that stays at the beginning of a run whose cluster could not be told then', async () => {
    await aRun({ mark: EU }).end(rolledBack);
    // The comment and the status ask once each.
    const again = aRun({ mark: [null, null, EU] });
    await again.report();
    await again.end(promoted);

    expect(headlines()).toEqual([ROLLED_BACK, PROMOTED]);
  });

  test('has its verdict on the pull request though GitHub stops telling which comments are there', async () => {
    const eu = aRun({ mark: EU });
    await eu.report();
    listsComments = false;
    await eu.end(promoted);

    expect(headlines()).toEqual([PROMOTED]);
  });

  test('asks GitHub for comments and statuses a few times, however often a long release is reported', async () => {
    const eu = aRun({ mark: EU });
    for (let step = 0; step < 30; step += 1) await eu.report(step);
    await eu.end(promoted);

    expect(statuses.length).toBeGreaterThan(5);
    expect(server.calls.filter(({ method }) => method === 'GET').length).toBeLessThanOrEqual(6);
    expect(headlines()).toEqual([PROMOTED]);
  });

  test('is reported as ever where it cannot be told from others', async () => {
    await aRun({ mark: null }).end(rolledBack);
    await aRun({ mark: null }).end(promoted);

    expect(headlines()).toEqual([PROMOTED]);
    expect(store.comments[0]?.['body']).toMatch(/^<!-- canary-rollout:shop\/checkout -->\n### /);
    expect(verdicts()).toEqual([['canary-rollout/shop/checkout', 'success']]);
  });

  test('has a status though GitHub does not tell of those that are there', async () => {
    tellsStatuses = false;
    await aRun({ mark: EU }).end(promoted);

    expect(verdicts()).toEqual([['canary-rollout/shop/checkout', 'success']]);
  });
});

describe('a cluster with a name', () => {
  test('has a comment and a status of its own, which say the name', async () => {
    await aRun({ mark: EU }).end(rolledBack);
    const us = aRun({ mark: US, cluster: 'us-east' });
    await us.end(promoted);

    expect(headlines()).toEqual([ROLLED_BACK, '🟢 checkout in us-east: `1.4.2` serves all traffic']);
    expect(verdicts()).toEqual([
      ['canary-rollout/shop/checkout', 'failure'],
      ['canary-rollout/shop/checkout (us-east)', 'success'],
    ]);
    expect(statuses.at(-1)?.['description']).toMatch(/^checkout in us-east: /);
    expect(us.warnings).toEqual([]);
  });

  test('keeps them when a run without the name ends its rollout', async () => {
    await aRun({ cluster: 'us-east' }).report();
    const plan = aPlan();
    const rollout = { ...promoted, plan: { ...plan, run: { ...plan.run, cluster: 'us-east' } } };
    const sweep = aRun({ mark: US, context: { event: 'schedule', runId: '999', sha: 'tip', pullRequest: null } });
    await sweep.endAsSaved(rollout);

    expect(headlines()).toEqual(['🟢 checkout in us-east: `1.4.2` serves all traffic']);
    expect(verdicts()).toEqual([['canary-rollout/shop/checkout (us-east)', 'success']]);
  });

  test('is named in the answer to a comment that several clusters answer', async () => {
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
    const thread = openCommandThread({
      client: createGitHubClient({ token: 't', apiUrl: server.url, retryMs: 1 }),
      context: aContext({ event: 'issue_comment', comment: parseCommentEvent(payload) }),
      command: 'abort',
      cluster: 'us-east',
      now: () => at('10:04:39'),
      warn: () => {},
    });
    await thread.conclude(buildRejection('no-rollout', 'no rollout of shop/checkout is open'));

    expect(store.comments.map(({ body }) => body)).toEqual([expect.stringContaining('was refused in us-east: no')]);
  });

  const PLACES = [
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

  test('shares neither marker nor status with any other', () => {
    expect(new Set(PLACES.map(buildCommentMarker)).size).toBe(PLACES.length);
    expect(new Set(PLACES.map(buildCommitStatusName)).size).toBe(PLACES.length);
    expect(Math.max(...PLACES.map((place) => buildCommitStatusName(place).length))).toBeLessThanOrEqual(255);
  });

  test('cannot break out of the marker, whatever a saved rollout says', () => {
    expect(buildCommentMarker({ ...{ namespace: 'a', deployment: 'b' }, cluster: '--> <img>\n\ud800' })).toMatch(
      /^<!-- [A-Za-z0-9_.:/@]*(?:-[A-Za-z0-9_.:/@]+)* -->$/,
    );
  });
});
