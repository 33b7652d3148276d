import * as fc from 'fast-check';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { GitHubClient } from '../../../../src/adapters/github/client.ts';
import { type CombinedReporter, createGroupReporter } from '../../../../src/adapters/github/clusters/reporter.ts';
import { toRejectedOutcome } from '../../../../src/base/model/rejection.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { ok, problem } from '../../../../src/base/util/units.ts';
import { renderClustersComment } from '../../../../src/report/clusters.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';
import { promotedRollout, rolledBackRollout } from '../../../fakes/report-fixtures.ts';
import { buildTestRollout, toEpochMs } from '../../../fakes/rollout.ts';
import { loadGitHubApiContract } from '../../../sandbox/github/contract.ts';
import { type MockGitHub, startMockGitHub } from '../../../sandbox/github/index.ts';
import { findGitHubApiRoute } from '../../../sandbox/github/routes.ts';
import { buildTestRunContext } from './server.ts';

const contract = loadGitHubApiContract();
const WAVES = [['eu'], ['us', 'ap']];
const ALL_CLUSTERS_STATUS = 'canary-rollout/shop/checkout (all clusters)';

/** Creates the sandbox's mock GitHub with its server stopped, so that tests call its route handlers directly. */
const createOfflineGitHub = async (): Promise<MockGitHub> => {
  const github = await startMockGitHub({ pulls: [{ number: 7, headSha: 'c0ffee' }] });
  await github.stop();
  return github;
};

/**
 * Creates a client that calls the mock's route handlers directly. Each request waits for `beforeRequest`, so a test can
 * control their order.
 */
const createInProcessClient = (
  state: MockGitHub,
  beforeRequest: (route: string) => unknown = () => null,
): GitHubClient => ({
  isLow: () => false,
  call: async (route, body) => {
    await beforeRequest(route);
    const [method = '', path = ''] = route.replace(/\{(\w+)\}/g, (_, name: string) => String(body[name])).split(' ');
    const matchedRoute = findGitHubApiRoute(method, path);
    if (matchedRoute === null) throw new Error(`${route} is not played`);
    const url = new URL(`http://github.example/?per_page=${body['per_page']}&page=${body['page']}`);
    const response = matchedRoute.handle({ state, contract, url, parameters: matchedRoute.parameters, body });
    return response.code < 300 ? ok(response.body) : problem({ kind: 'not-found', status: response.code, message: '' });
  },
});

interface ClusterJob {
  readonly reporter: CombinedReporter;
  tell(rollout: Rollout): Promise<void>;
  end(rollout: Rollout): Promise<void>;
}

const createClusterJob = (client: GitHubClient, cluster: string, clusters = WAVES): ClusterJob => {
  const context = buildTestRunContext();
  const target = { namespace: 'shop', deployment: 'checkout', cluster };
  const commonOptions = {
    commentMode: 'auto',
    fallbackReporter: null,
    now: () => toEpochMs('10:10:00'),
    shouldReport: () => true,
  } as const;
  const reporter = createGroupReporter({
    ...commonOptions,
    client,
    context,
    target,
    clusters,
    warn: expect.fail,
  });
  const withJobIdentity = (rollout: Rollout): Rollout => ({
    ...rollout,
    plan: { ...rollout.plan, run: { ...rollout.plan.run, id: context.runId, cluster, clusters } },
  });
  return {
    reporter,
    tell: (rollout) => reporter.report(withJobIdentity(rollout), []),
    end: (rollout) => reporter.conclude({ kind: 'finished', rollout: withJobIdentity(rollout) }, [], []),
  };
};

/** Reports one matrix job of a monorepo release. `name` and `services` have the form `namespace/deployment`. */
const runServiceJob = async (
  client: GitHubClient,
  name: string,
  services: readonly string[],
  [last, ...progress]: readonly [Rollout, ...Rollout[]],
  cluster = 'eu',
): Promise<void> => {
  const [context, [namespace = '', deployment = '']] = [buildTestRunContext(), name.split('/')];
  const commonOptions = {
    commentMode: 'auto',
    fallbackReporter: null,
    now: () => toEpochMs('10:10:00'),
    shouldReport: () => true,
  } as const;
  const target = { namespace, deployment, cluster };
  const reporter = createGroupReporter({ ...commonOptions, client, context, target, warn: expect.fail });
  const withJobIdentity = ({ plan, ...rollout }: Rollout): Rollout => ({
    ...rollout,
    plan: {
      ...plan,
      target: { ...plan.target, namespace, deployment },
      run: { ...plan.run, id: context.runId, cluster, services },
    },
  });
  for (const rollout of progress) await reporter.report(withJobIdentity(rollout), []);
  await reporter.conclude({ kind: 'finished', rollout: withJobIdentity(last) }, [], []);
};

const listCommentRows = ({ comments }: MockGitHub): readonly string[] =>
  comments.map(({ body }) =>
    [...body.matchAll(/^\| (\S+) \|[^`\n]*`([\w/]+)`/gm)].map(([, icon, name]) => `${name} ${icon}`).join(', '),
  );
const listStatusStates = ({ statuses }: MockGitHub, name = ALL_CLUSTERS_STATUS): readonly string[] =>
  statuses.filter(({ context }) => context === name).map(({ state }) => state);

afterEach(() => void vi.useRealTimers());

describe('the combined report for all clusters', () => {
  test("keeps one comment with every cluster's result, in any order of the jobs' requests", async () => {
    const inAnyOrder = fc.property(fc.scheduler(), fc.boolean(), async (scheduler, hasProgress) => {
      const github = await createOfflineGitHub();
      const client = createInProcessClient(github, (route) => scheduler.schedule(Promise.resolve(), route));
      const jobs = WAVES.flat().map(async (name) => {
        const job = createClusterJob(client, name);
        if (hasProgress) await job.tell(buildTestRollout());
        await job.end(name === 'us' ? rolledBackRollout : promotedRollout);
      });
      await scheduler.waitFor(Promise.all(jobs));

      expect(listCommentRows(github)).toEqual(['eu 🟢, us 🔴, ap 🟢']);
      expect(listStatusStates(github).at(-1)).toBe('failure');
      expect(listStatusStates(github)).not.toContain('success');
    });

    await fc.assert(inAnyOrder, { numRuns: chooseCaseCount(60, 3000) });
  });

  test('sets the combined status to success only once all clusters are promoted, counting re-runs', async () => {
    const github = await createOfflineGitHub();
    for (const [name, finalRollout] of [
      ['eu', promotedRollout],
      ['us', rolledBackRollout],
      ['ap', promotedRollout],
      ['us', promotedRollout],
    ] as const)
      await createClusterJob(createInProcessClient(github), name).end(finalRollout);

    expect(listStatusStates(github)).toEqual(['pending', 'failure', 'failure', 'success']);
    expect(github.comments[0]?.body).toContain('### 🟢 checkout: done in all 3 clusters');
  });

  test('shows a rollback in a cluster that this job does not list, even behind 100 other statuses', async () => {
    const github = await createOfflineGitHub();
    const client = createInProcessClient(github);
    for (let index = 0; index < 100; index += 1)
      await client.call('POST /repos/a/b/statuses/c0ffee', {
        state: 'success',
        context: `canary-rollout/shop/app${index} (sa)`,
      });
    await createClusterJob(client, 'us', [['us']]).end(rolledBackRollout);
    await createClusterJob(client, 'eu', [['eu']]).end(promotedRollout);

    expect([listCommentRows(github), listStatusStates(github).at(-1)]).toEqual([['eu 🟢, us 🔴'], 'failure']);
  });

  test("shows a `lock-held` rejection in a cluster's row only if that row has no result yet", async () => {
    const github = await createOfflineGitHub();
    await createClusterJob(createInProcessClient(github), 'eu').end(promotedRollout);
    for (const name of ['eu', 'us'])
      await createClusterJob(createInProcessClient(github), name).reporter.conclude(
        toRejectedOutcome('lock-held', 'held'),
        [],
        [],
      );

    expect(listCommentRows(github)).toEqual(['eu 🟢, us 🚫, ap ⚪']);
  });

  test('recreates a deleted combined comment with all its rows', async () => {
    const github = await createOfflineGitHub();
    await createClusterJob(createInProcessClient(github), 'eu').end(promotedRollout);
    github.deleted.push(...github.comments.splice(0));
    await createClusterJob(createInProcessClient(github), 'us').end(promotedRollout);

    expect(listCommentRows(github)).toEqual(['eu 🟢, us 🟢, ap ⚪']);
  });

  test('batches progress into one four-request update a minute, but reports a rollback at once', async () => {
    const github = await createOfflineGitHub();
    const requestedRoutes: string[] = [];
    const job = createClusterJob(
      createInProcessClient(github, (route) => requestedRoutes.push(route)),
      'us',
    );
    vi.useFakeTimers();
    for (const step of [0, 1, 2, 3]) await job.tell(buildTestRollout({ step }));
    await vi.advanceTimersByTimeAsync(59_000);
    expect(github.comments[0]?.body).toContain('step 1 of');
    requestedRoutes.length = 0;

    await vi.advanceTimersByTimeAsync(1_000);
    expect([requestedRoutes.length, github.comments[0]?.body]).toEqual([4, expect.stringContaining('step 4 of')]);

    await job.tell(buildTestRollout({ phase: 'rolling-back' }));
    await vi.advanceTimersByTimeAsync(0);
    expect(listStatusStates(github)).toEqual(['pending', 'failure']);
  });

  test('fits 256 clusters into one comment, and escapes markup and mentions in the rows', () => {
    const row = {
      wave: 1,
      releaseStatus: 'rolled-back',
      text: '<b>|@ann '.repeat(15),
      runUrl: 'javascript:/actions/runs/1',
    } as const;
    const rows = Array.from({ length: 256 }, (_, index) => ({ ...row, name: `${index}`.padEnd(63, 'x') }));
    const [shortComment = '', fullComment = ''] = [rows.slice(0, 2), rows].map((tableRows) =>
      renderClustersComment({ namespace: 'shop', deployment: 'checkout', commit: 'c0ffee', rows: tableRows }),
    );

    expect(shortComment).not.toMatch(/<b>|@ann|javascript/);
    expect([fullComment.length < 65_000, fullComment.match(/^\| 🔴/gm)?.length]).toEqual([true, 256]);
  });
});

describe('the combined report for all services', () => {
  const SERVICES = ['shop/search', 'shop/cart', 'shop/checkout'];
  const ALL_SERVICES_STATUS = 'canary-rollout/shop (all services in eu)';

  test("keeps one comment with every service's result, in any order of the jobs' requests", async () => {
    const inAnyOrder = fc.property(fc.scheduler(), fc.boolean(), async (scheduler, hasProgress) => {
      const github = await createOfflineGitHub();
      const client = createInProcessClient(github, (route) => scheduler.schedule(Promise.resolve(), route));
      const jobs = SERVICES.map((name) =>
        runServiceJob(client, name, SERVICES, [
          name === 'shop/cart' ? rolledBackRollout : promotedRollout,
          ...(hasProgress ? [buildTestRollout()] : []),
        ]),
      );
      await scheduler.waitFor(Promise.all(jobs));

      expect(listCommentRows(github)).toEqual(['cart 🔴, checkout 🟢, search 🟢']);
      expect(listStatusStates(github, ALL_SERVICES_STATUS).at(-1)).toBe('failure');
      expect(listStatusStates(github, ALL_SERVICES_STATUS)).not.toContain('success');
    });

    await fc.assert(inAnyOrder, { numRuns: chooseCaseCount(60, 3000) });
  });

  test('keeps the combined status pending until all services report, and keeps rows across a re-run', async () => {
    const github = await createOfflineGitHub();
    await runServiceJob(createInProcessClient(github), 'shop/search', SERVICES, [promotedRollout]);
    expect(listCommentRows(github)).toEqual(['cart ⚪, checkout ⚪, search 🟢']);

    await runServiceJob(createInProcessClient(github), 'shop/cart', SERVICES, [rolledBackRollout]);
    await runServiceJob(createInProcessClient(github), 'shop/checkout', SERVICES, [promotedRollout]);
    await runServiceJob(createInProcessClient(github), 'shop/cart', ['shop/cart'], [promotedRollout]);

    expect(listCommentRows(github)).toEqual(['cart 🟢, checkout 🟢, search 🟢']);
    expect(listStatusStates(github, ALL_SERVICES_STATUS)).toEqual(['pending', 'failure', 'failure', 'success']);
  });

  test('combines the listed namespaces in one comment, separate from other namespaces and clusters', async () => {
    const github = await createOfflineGitHub();
    const bothServices = ['shop/cart', 'billing/cart'];
    await runServiceJob(createInProcessClient(github), 'staging/cart', ['staging/cart'], [rolledBackRollout]);
    await runServiceJob(createInProcessClient(github), 'shop/cart', bothServices, [rolledBackRollout], 'us');
    for (const name of bothServices)
      await runServiceJob(createInProcessClient(github), name, bothServices, [promotedRollout]);

    expect(listCommentRows(github)).toEqual([
      'cart 🔴',
      'billing/cart ⚪, shop/cart 🔴',
      'billing/cart 🟢, shop/cart 🟢',
    ]);
  });
});
