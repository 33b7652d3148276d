import fc from 'fast-check';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { GitHubClient } from '../../../src/github/client.ts';
import { type CombinedReporter, createCombinedReporter } from '../../../src/github/clusters/reporter.ts';
import { buildRejection } from '../../../src/model/rejection.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import { renderClustersComment } from '../../../src/report/clusters.ts';
import { ok, problem } from '../../../src/util/units.ts';
import { aRollout, at } from '../../fakes/rollout.ts';
import { promoted, rolledBack } from '../../fakes/stories.ts';
import { cases } from '../../many.ts';
import { loadContract } from '../../sandbox/github/contract.ts';
import { type GitHub, startGitHub } from '../../sandbox/github/index.ts';
import { findRoute } from '../../sandbox/github/routes.ts';
import { aContext } from './server.ts';

const contract = loadContract();
const WAVES = [['eu'], ['us', 'ap']];
const ALL = 'canary-rollout/shop/checkout (all clusters)';

/** The sandbox's GitHub, to be asked without a network. */
const aGitHub = async (): Promise<GitHub> => {
  const github = await startGitHub({ pulls: [{ number: 7, headSha: 'c0ffee' }] });
  await github.stop();
  return github;
};

/** `turn`: resolves when the request is to arrive. */
const clientOf = (state: GitHub, turn: (route: string) => unknown = () => null): GitHubClient => ({
  isLow: () => false,
  call: async (route, body) => {
    await turn(route);
    const [method = '', path = ''] = route.replace(/\{(\w+)\}/g, (_, name: string) => String(body[name])).split(' ');
    const found = findRoute(method, path);
    if (found === null) throw new Error(`${route} is not played`);
    const url = new URL(`http://github.example/?per_page=${body['per_page']}&page=${body['page']}`);
    const answer = found.handle({ state, contract, url, parameters: found.parameters, body });
    return answer.code < 300 ? ok(answer.body) : problem({ kind: 'not-found', status: answer.code, message: '' });
  },
});

interface Job {
  readonly reporter: CombinedReporter;
  tell(rollout: Rollout): Promise<void>;
  end(rollout: Rollout): Promise<void>;
}

const jobOf = (client: GitHubClient, cluster: string, clusters = WAVES): Job => {
  const context = aContext();
  const target = { namespace: 'shop', deployment: 'checkout', cluster };
  const rest = { comment: 'auto', own: null, now: () => at('10:10:00'), isNews: () => true } as const;
  const reporter = createCombinedReporter({ ...rest, client, context, target, clusters, warn: expect.fail });
  const here = (rollout: Rollout): Rollout => ({
    ...rollout,
    plan: { ...rollout.plan, run: { ...rollout.plan.run, id: context.runId, cluster, clusters } },
  });
  return {
    reporter,
    tell: (rollout) => reporter.report(here(rollout), []),
    end: (rollout) => reporter.conclude({ kind: 'finished', rollout: here(rollout) }, [], []),
  };
};

/** A matrix job of a monorepo. `name` and `services` are `namespace/deployment`. */
const release = async (
  client: GitHubClient,
  name: string,
  services: readonly string[],
  [last, ...progress]: readonly [Rollout, ...Rollout[]],
  cluster = 'eu',
): Promise<void> => {
  const [context, [namespace = '', deployment = '']] = [aContext(), name.split('/')];
  const rest = { comment: 'auto', own: null, now: () => at('10:10:00'), isNews: () => true } as const;
  const target = { namespace, deployment, cluster };
  const reporter = createCombinedReporter({ ...rest, client, context, target, warn: expect.fail });
  const here = ({ plan, ...rollout }: Rollout): Rollout => ({
    ...rollout,
    plan: {
      ...plan,
      target: { ...plan.target, namespace, deployment },
      run: { ...plan.run, id: context.runId, cluster, services },
    },
  });
  for (const rollout of progress) await reporter.report(here(rollout), []);
  await reporter.conclude({ kind: 'finished', rollout: here(last) }, [], []);
};

const signs = ({ comments }: GitHub): readonly string[] =>
  comments.map(({ body }) =>
    [...body.matchAll(/^\| (\S+) \|[^`\n]*`([\w/]+)`/gm)].map(([, sign, name]) => `${name} ${sign}`).join(', '),
  );
const states = ({ statuses }: GitHub, name = ALL): readonly string[] =>
  statuses.filter(({ context }) => context === name).map(({ state }) => state);

afterEach(() => void vi.useRealTimers());

describe('the report of all clusters', () => {
  test('is one comment with every last word, in whatever order the requests of the jobs arrive', async () => {
    const inAnyOrder = fc.asyncProperty(fc.scheduler(), fc.boolean(), async (order, hasProgress) => {
      const github = await aGitHub();
      const client = clientOf(github, (route) => order.schedule(Promise.resolve(), route));
      const jobs = WAVES.flat().map(async (name) => {
        const job = jobOf(client, name);
        if (hasProgress) await job.tell(aRollout());
        await job.end(name === 'us' ? rolledBack : promoted);
      });
      await order.waitFor(Promise.all(jobs));

      expect(signs(github)).toEqual(['eu 🟢, us 🔴, ap 🟢']);
      expect(states(github).at(-1)).toBe('failure');
      expect(states(github)).not.toContain('success');
    });

    await fc.assert(inAnyOrder, { numRuns: cases(60, 3000) });
  });

  test('is a success only when the last wave is done, also by a job that was run again', async () => {
    const github = await aGitHub();
    for (const [name, end] of [
      ['eu', promoted],
      ['us', rolledBack],
      ['ap', promoted],
      ['us', promoted],
    ] as const)
      await jobOf(clientOf(github), name).end(end);

    expect(states(github)).toEqual(['pending', 'failure', 'failure', 'success']);
    expect(github.comments[0]?.body).toContain('### 🟢 checkout: done in all 3 clusters');
  });

  test('does not hide a rollback in a cluster that this job does not list, or behind a hundred other statuses', async () => {
    const github = await aGitHub();
    const client = clientOf(github);
    for (let index = 0; index < 100; index += 1)
      await client.call('POST /repos/a/b/statuses/c0ffee', {
        state: 'success',
        context: `canary-rollout/shop/app${index} (sa)`,
      });
    await jobOf(client, 'us', [['us']]).end(rolledBack);
    await jobOf(client, 'eu', [['eu']]).end(promoted);

    expect([signs(github), states(github).at(-1)]).toEqual([['eu 🟢, us 🔴'], 'failure']);
  });

  test('has a job that found the lock held, unless the holder has the row', async () => {
    const github = await aGitHub();
    await jobOf(clientOf(github), 'eu').end(promoted);
    for (const name of ['eu', 'us'])
      await jobOf(clientOf(github), name).reporter.conclude(buildRejection('lock-held', 'held'), [], []);

    expect(signs(github)).toEqual(['eu 🟢, us 🚫, ap ⚪']);
  });

  test('comes back whole after somebody deleted it', async () => {
    const github = await aGitHub();
    await jobOf(clientOf(github), 'eu').end(promoted);
    github.deleted.push(...github.comments.splice(0));
    await jobOf(clientOf(github), 'us').end(promoted);

    expect(signs(github)).toEqual(['eu 🟢, us 🟢, ap ⚪']);
  });

  test('gathers progress into one update of four requests, and tells of a rollback at once', async () => {
    const github = await aGitHub();
    const asked: string[] = [];
    const job = jobOf(
      clientOf(github, (route) => asked.push(route)),
      'us',
    );
    vi.useFakeTimers();
    for (const step of [0, 1, 2, 3]) await job.tell(aRollout({ step }));
    await vi.advanceTimersByTimeAsync(59_000);
    expect(github.comments[0]?.body).toContain('step 1 of');
    asked.length = 0;

    await vi.advanceTimersByTimeAsync(1_000);
    expect([asked.length, github.comments[0]?.body]).toEqual([4, expect.stringContaining('step 4 of')]);

    await job.tell(aRollout({ phase: 'rolling-back' }));
    await vi.advanceTimersByTimeAsync(0);
    expect(states(github)).toEqual(['pending', 'failure']);
  });

  test('fits a comment with every row of the largest matrix, and lets no text be markup', () => {
    const row = {
      wave: 1,
      standing: 'rolled-back',
      text: '<b>|@ann '.repeat(15),
      runUrl: 'javascript:/actions/runs/1',
    } as const;
    const rows = Array.from({ length: 256 }, (_, index) => ({ ...row, name: `${index}`.padEnd(63, 'x') }));
    const [few = '', all = ''] = [rows.slice(0, 2), rows].map((some) =>
      renderClustersComment({ namespace: 'shop', deployment: 'checkout', commit: 'c0ffee', rows: some }),
    );

    expect(few).not.toMatch(/<b>|@ann|javascript/);
    expect([all.length < 65_000, all.match(/^\| 🔴/gm)?.length]).toEqual([true, 256]);
  });
});

describe('the report of all services', () => {
  const SERVICES = ['shop/search', 'shop/cart', 'shop/checkout'];
  const COMBINED = 'canary-rollout/shop (all services in eu)';

  test('is one comment with every result, in whatever order the requests of parallel jobs arrive', async () => {
    const inAnyOrder = fc.asyncProperty(fc.scheduler(), fc.boolean(), async (order, hasProgress) => {
      const github = await aGitHub();
      const client = clientOf(github, (route) => order.schedule(Promise.resolve(), route));
      const jobs = SERVICES.map((name) =>
        release(client, name, SERVICES, [
          name === 'shop/cart' ? rolledBack : promoted,
          ...(hasProgress ? [aRollout()] : []),
        ]),
      );
      await order.waitFor(Promise.all(jobs));

      expect(signs(github)).toEqual(['cart 🔴, checkout 🟢, search 🟢']);
      expect(states(github, COMBINED).at(-1)).toBe('failure');
      expect(states(github, COMBINED)).not.toContain('success');
    });

    await fc.assert(inAnyOrder, { numRuns: cases(60, 3000) });
  });

  test('is pending until every job has reported, and keeps the rows that a re-run no longer lists', async () => {
    const github = await aGitHub();
    await release(clientOf(github), 'shop/search', SERVICES, [promoted]);
    expect(signs(github)).toEqual(['cart ⚪, checkout ⚪, search 🟢']);

    await release(clientOf(github), 'shop/cart', SERVICES, [rolledBack]);
    await release(clientOf(github), 'shop/checkout', SERVICES, [promoted]);
    await release(clientOf(github), 'shop/cart', ['shop/cart'], [promoted]);

    expect(signs(github)).toEqual(['cart 🟢, checkout 🟢, search 🟢']);
    expect(states(github, COMBINED)).toEqual(['pending', 'failure', 'failure', 'success']);
  });

  test('spans the listed namespaces, and is separate for other namespaces and clusters', async () => {
    const github = await aGitHub();
    const both = ['shop/cart', 'billing/cart'];
    await release(clientOf(github), 'staging/cart', ['staging/cart'], [rolledBack]);
    await release(clientOf(github), 'shop/cart', both, [rolledBack], 'us');
    for (const name of both) await release(clientOf(github), name, both, [promoted]);

    expect(signs(github)).toEqual(['cart 🔴', 'billing/cart ⚪, shop/cart 🔴', 'billing/cart 🟢, shop/cart 🟢']);
  });
});
