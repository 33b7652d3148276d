// Runs examples/monorepo on pushes to a real Git repository. The first test runs it unmodified.
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Scenario } from '../../sandbox/app/scenario.ts';
import { type PodTemplate, viewSpec } from '../../sandbox/cluster/objects.ts';
import { readExample } from '../../sandbox/examples/folder.ts';
import { type RunningExample, runWithExample } from '../../sandbox/examples/run-example.ts';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import { createScratchFolder } from '../../sandbox/scratch.ts';

const example = readExample('monorepo');
const GOOD_SCENARIO: Scenario = { name: 'good', expect: 'promoted', rps: 10 };
const BAD_SCENARIO: Scenario = {
  ...GOOD_SCENARIO,
  name: 'bad',
  expect: 'rolled-back',
  change: (_, { isNew }) => (isNew ? { code: 500 } : null),
};
/** Shortens the releases of the tests that are about which services a push releases. */
const ONE_STEP_CONFIG = {
  '.github/canary.yml': readFileSync(join(example.path, '.github/canary.yml'), 'utf8').replaceAll(
    /weights: .*/g,
    'weights: 50',
  ),
};
const COMBINED_STATUS_CONTEXT = 'canary-rollout/shop (all services in production)';

interface ServiceResult {
  readonly status: string;
  readonly rollout: { readonly deployment: string } | null;
  readonly findings: readonly { readonly severity: string }[];
}

interface Repository {
  /** Writes these files on top of `parent`, and returns the commit. */
  commit(parent: string | null, files: Readonly<Record<string, string>>): string;
  /** Returns the path of a fresh clone after a push of this commit, which may be a force push. */
  checkout(sha: string): string;
}

const createGitRepository = (): Repository => {
  const root = createScratchFolder('canary-monorepo-');
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const [origin, clone] = [join(root, 'origin'), join(root, 'clone')];
  const env = { PATH: process.env['PATH'], HOME: root };
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      ...{ cwd: origin, env, encoding: 'utf8', stdio: 'pipe' },
    }).trim();
  cpSync(example.path, origin, { recursive: true });
  git('init', '--initial-branch=main');
  return {
    commit: (parent, files) => {
      if (parent !== null) git('reset', '--hard', parent);
      for (const [path, text] of Object.entries(files)) writeFileSync(join(origin, path), text);
      git('add', '.');
      git('commit', '--allow-empty', '-m', 'change');
      return git('rev-parse', 'HEAD');
    },
    checkout: (sha) => {
      git('reset', '--hard', sha);
      rmSync(clone, { recursive: true, force: true });
      // A local clone would also copy the commits that a force push dropped.
      git('clone', '--no-local', origin, clone);
      return clone;
    },
  };
};

/** Returns the example with both Deployments running the image of this commit. */
const buildExampleAtCommit = (sha: string): typeof example => ({
  ...example,
  manifests: JSON.parse(JSON.stringify(example.manifests).replaceAll(':1.4.1', `:${sha}@sha256:${'a'.repeat(64)}`)),
});

/** Pushes the commit, and returns the status of each service that was released. */
const pushAndRelease = async ({ trigger }: RunningExample, repository: Repository, sha: string): Promise<object> => {
  const runs = await trigger(buildPushEvent(sha), { workspace: repository.checkout(sha) });
  const results = runs.map(({ outputs }): ServiceResult => JSON.parse(outputs['result'] ?? 'null'));
  expect(results.flatMap(({ findings }) => findings.filter(({ severity }) => severity !== 'note'))).toEqual([]);
  return Object.fromEntries(results.map(({ rollout, status }) => [rollout?.deployment, status]));
};

const readImageTags = ({ sandbox }: RunningExample): object =>
  Object.fromEntries(
    sandbox.cluster.list('apps/v1', 'Deployment', 'shop').map((deployment) => {
      const [container] = viewSpec<{ template: PodTemplate }>(deployment).template.spec.containers;
      return [deployment.metadata.name, container?.image.split(/[:@]/)[1]];
    }),
  );

const summarizeGitHubReport = ({ sandbox: { github } }: RunningExample): object => ({
  rows: github.comments.map(({ body }) =>
    [...body.matchAll(/^\| (\S+) \| `(\w+)`/gm)].map(([, sign, name]) => `${name} ${sign}`),
  ),
  combined: github.statuses.findLast(({ context }) => context === COMBINED_STATUS_CONTEXT)?.state,
  violations: github.violations,
});

describe('examples/monorepo', () => {
  test('releases every service on the first push, with its own weights and one comment', () => {
    const repository = createGitRepository();
    const first = repository.commit(null, {});
    const body = async (session: RunningExample): Promise<void> => {
      expect(await pushAndRelease(session, repository, first)).toEqual({ cart: 'promoted', checkout: 'promoted' });

      const listStepTotals = (name: string): readonly string[] =>
        session.sandbox.github.statuses.flatMap(({ context, description }) =>
          context.includes(`/${name} `) ? (/step \d+ of (\d+)/.exec(description)?.[1] ?? []) : [],
        );
      expect([listStepTotals('cart')[0], listStepTotals('checkout')[0]]).toEqual(['3', '5']);
      expect(readImageTags(session)).toEqual({ cart: first, checkout: first });
      expect(summarizeGitHubReport(session)).toEqual({
        rows: [['cart 🟢', 'checkout 🟢']],
        combined: 'success',
        violations: [],
      });
      expect(await pushAndRelease(session, repository, repository.commit(first, { 'README.md': 'docs' }))).toEqual({});
    };
    return runWithExample(example, GOOD_SCENARIO, body, first);
  });

  test('releases all services when the shared folder changes, and retries a rolled-back one on the next push', () => {
    const repository = createGitRepository();
    const old = repository.commit(null, ONE_STEP_CONFIG);
    const shared = repository.commit(old, { 'shared/log.js': 'v2' });
    const unrelated = repository.commit(shared, { 'README.md': 'docs' });
    const body = async (session: RunningExample): Promise<void> => {
      expect(await pushAndRelease(session, repository, shared)).toEqual({ cart: 'promoted', checkout: 'rolled-back' });
      expect(readImageTags(session)).toEqual({ cart: shared, checkout: old });
      expect(summarizeGitHubReport(session)).toEqual({
        rows: [['cart 🟢', 'checkout 🔴']],
        combined: 'failure',
        violations: [],
      });

      expect(await pushAndRelease(session, repository, unrelated)).toEqual({ checkout: 'promoted' });
      expect(readImageTags(session)).toEqual({ cart: shared, checkout: unrelated });
    };
    return runWithExample(buildExampleAtCommit(old), BAD_SCENARIO, body, shared);
  });

  test('releases a change whose run was skipped, and reverts it after a force push', () => {
    const repository = createGitRepository();
    const old = repository.commit(null, ONE_STEP_CONFIG);
    const skipped = repository.commit(old, { 'services/cart/app.js': 'v2' });
    const later = repository.commit(skipped, { 'README.md': 'docs' });
    const forced = repository.commit(old, { 'README.md': 'rewritten' });
    return runWithExample(buildExampleAtCommit(old), GOOD_SCENARIO, async (session) => {
      expect(await pushAndRelease(session, repository, later)).toEqual({ cart: 'promoted' });
      expect(await pushAndRelease(session, repository, forced)).toEqual({ cart: 'promoted' });

      expect(readImageTags(session)).toEqual({ cart: forced, checkout: old });
    });
  });

  test('the monorepo workflow fails, instead of finding no changes, if it cannot read the cluster', () => {
    const rbac = example.rbac.filter(({ kind }) => kind !== 'RoleBinding');
    return runWithExample({ ...example, rbac }, GOOD_SCENARIO, async ({ trigger }) => {
      await expect(trigger(buildPushEvent('f'.repeat(40)))).rejects.toThrow('exited with 1');
    });
  });
});
