// Tests when the Jobs of a whole release run, and what the plan says about them.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { patchClusterObject } from '../../sandbox/controllers/mock-controller.ts';
import { buildHookJobManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { GOOD_IMAGE } from '../harness/shop.ts';
import { inTeam } from '../harness/team.ts';
import { inWholeReleaseShop, type WholeReleaseShop } from '../harness/whole-release-shop.ts';

const NEXT_IMAGE = 'registry.example/checkout:1.4.3';
const NO_NAMED_JOBS = { migrations: '' };

const buildJob = (name: string, annotations: Record<string, string>, image = 'registry.example/job:1'): KubeObject => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name, namespace: 'shop', annotations },
  spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'job', image }] } } },
});
const asArgoHook = (hook: string, wave = '0') => ({
  'argocd.argoproj.io/hook': hook,
  'argocd.argoproj.io/sync-wave': wave,
});
const asHelmHook = (hook: string, weight = '0') => ({ 'helm.sh/hook': hook, 'helm.sh/hook-weight': weight });

const setReleaseJobs = ({ app }: WholeReleaseShop, jobs: readonly KubeObject[]): void => {
  app.edit = (objects) => [...objects.filter(({ kind }) => kind !== 'Job'), ...jobs];
};

/** Records the name of each Job that is created, with the version that the worker has at that moment. */
const recordJobStarts = (shop: WholeReleaseShop): readonly string[] => {
  const starts: string[] = [];
  shop.cluster.context.store.listeners.add(({ type, object }) => {
    if (type === 'ADDED' && object.kind === 'Job') starts.push(`${object.metadata.name} ${shop.versions()[1]}`);
  });
  return starts;
};

test('an evicted migration is not started again, and the report names the eviction', () =>
  inWholeReleaseShop('apply', async (shop) => {
    const starts = recordJobStarts(shop);
    const listJobPods = () =>
      shop.cluster.list('v1', 'Pod', 'shop').filter(({ metadata }) => metadata.labels?.['job-name'] === 'migrate');
    shop.cluster.context.store.listeners.add(({ object }) => {
      if (object.kind !== 'Job' || !JSON.stringify(object.status ?? {}).includes('BackoffLimitExceeded')) return;
      const conditions = [{ type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' }];
      for (const pod of listJobPods())
        setTimeout(() => patchClusterObject(shop.cluster, pod, { status: { phase: 'Failed', conditions } }));
    });
    const release = await shop.deploy('registry.example/checkout:broken-migration');

    expectStatus(release, 'rolled-back', 'migration-failed', 1);
    expect(release.result.reason).toContain('EvictionByEvictionAPI');
    expect(starts).toHaveLength(1);
  }));

describe.concurrent('Jobs with a hook annotation in `apply`', () => {
  test('run by phase, wave and name, in every release', () =>
    inWholeReleaseShop('apply', async (shop) => {
      setReleaseJobs(shop, [
        buildJob('announce', asArgoHook('PostSync', '-5')),
        buildJob('warm-cache', asArgoHook('Sync', '1')),
        buildJob('seed', asArgoHook('Sync', '-1')),
        buildJob('migrate', asArgoHook('PreSync', '10')),
        buildJob('verify', asHelmHook('pre-upgrade, post-upgrade', '2')),
        buildJob('backup', asArgoHook('PreSync', '2')),
      ]);
      const starts = recordJobStarts(shop);
      for (const image of [GOOD_IMAGE, NEXT_IMAGE])
        expectStatus(await shop.deploy(image, NO_NAMED_JOBS), 'promoted', 'completed', 0);
      expectStatus(await shop.deploy(NEXT_IMAGE, NO_NAMED_JOBS), 'unchanged', 'already-running', 0);

      const listExpectedStarts = (from: string, to: string) => [
        ...['backup', 'verify', 'migrate', 'seed'].map((name) => `${name} ${from}`),
        ...['warm-cache', 'announce', 'verify'].map((name) => `${name} ${to}`),
      ];
      expect(starts).toEqual([...listExpectedStarts('1.4.1', '1.4.2'), ...listExpectedStarts('1.4.2', '1.4.3')]);
    }));

  test('do not run for other events, and are deleted as their policy asks', () =>
    inWholeReleaseShop('apply', async (shop) => {
      setReleaseJobs(shop, [
        buildJob('drop-database', asHelmHook('pre-delete')),
        buildJob('create-database', asHelmHook('pre-install')),
        buildJob('migrate', { ...asArgoHook('PreSync'), 'argocd.argoproj.io/hook-delete-policy': 'HookSucceeded' }),
      ]);
      const starts = recordJobStarts(shop);

      expectFinding(await shop.deploy(GOOD_IMAGE, NO_NAMED_JOBS), 'job-hook-not-run', 'warning', 'drop-database');
      expect([starts, shop.cluster.list('batch/v1', 'Job', 'shop')]).toEqual([['migrate 1.4.1'], []]);
    }));
});

test.each(['apply', 'helm'] as const)(
  'with %s, the plan of a large release names each Job that runs after the canary',
  (mode) =>
    inWholeReleaseShop(mode, async (shop) => {
      const budgets = Array.from({ length: 60 }, (_, index) => ({
        apiVersion: 'policy/v1',
        kind: 'PodDisruptionBudget',
        metadata: { name: `other-${index}`, namespace: 'shop' },
        spec: { maxUnavailable: 1, selector: { matchLabels: { app: `other-${index}` } } },
      }));
      setReleaseJobs(shop, [...budgets, buildJob('migrate', asHelmHook('post-upgrade')), buildJob('reindex', {})]);
      const plan = await shop.deploy(GOOD_IMAGE, { ...NO_NAMED_JOBS, command: 'plan' });

      expectFinding(plan, 'job-after-canary', 'note', 'reindex, migrate');
      for (const job of ['Job migrate', 'Job reindex']) expect(plan.summary).toContain(job);
    }),
);

test('runs each of two hook Jobs that have the same `generateName`', () =>
  inTeam({ tool: 'apply', installed: buildRoutedService('web', '1') }, async (team) => {
    const metadata = { generateName: 'hook-', annotations: { 'argocd.argoproj.io/hook': 'PreSync' } };
    const jobs = ['schema', 'seed'].map((name) => ({ ...buildHookJobManifest(name, '2'), metadata }) as never);

    expectStatus(
      await team.deploy([...buildRoutedService('web', '2'), ...jobs], { deployment: 'web' }),
      'promoted',
      'completed',
      0,
    );
    expect(team.jobs).toEqual(['registry.example/schema:2', 'registry.example/seed:2']);
  }));
