// examples/monorepo, as written, on pushes to a real Git repository.
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Scenario } from '../sandbox/app/scenario.ts';
import { type PodTemplate, viewSpec } from '../sandbox/cluster/objects.ts';
import { readExample } from '../sandbox/examples/folder.ts';
import { type Playing, withExample } from '../sandbox/examples/play.ts';
import { pushEvent } from '../sandbox/github/events.ts';
import { scratchFolder } from '../sandbox/scratch.ts';

const example = readExample('monorepo');
const GOOD: Scenario = { name: 'good', expect: 'promoted', rps: 10 };
const BAD: Scenario = {
  ...GOOD,
  name: 'bad',
  expect: 'rolled-back',
  change: (_, { isNew }) => (isNew ? { code: 500 } : null),
};
const COMBINED = 'canary-rollout/shop (all services in production)';

interface Result {
  readonly status: string;
  readonly rollout: { readonly deployment: string } | null;
  readonly findings: readonly { readonly severity: string }[];
}

interface Repository {
  /** Writes these files on top of `parent`, and returns the commit. */
  commit(parent: string | null, files: Readonly<Record<string, string>>): string;
  /** A fresh clone after a push of this commit, which may be a force push. */
  checkout(sha: string): string;
}

const aRepository = (): Repository => {
  const root = scratchFolder('canary-monorepo-');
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

/** The example, with both Deployments on this commit. */
const running = (sha: string): typeof example => ({
  ...example,
  manifests: JSON.parse(JSON.stringify(example.manifests).replaceAll(':1.4.1', `:${sha}@sha256:${'a'.repeat(64)}`)),
});

/** Returns the status of each service that was released. */
const push = async ({ trigger }: Playing, repository: Repository, sha: string): Promise<object> => {
  const runs = await trigger(pushEvent(sha), { workspace: repository.checkout(sha) });
  const results = runs.map(({ outputs }): Result => JSON.parse(outputs['result'] ?? 'null'));
  expect(results.flatMap(({ findings }) => findings.filter(({ severity }) => severity !== 'note'))).toEqual([]);
  return Object.fromEntries(results.map(({ rollout, status }) => [rollout?.deployment, status]));
};

const tagsOf = ({ sandbox }: Playing): object =>
  Object.fromEntries(
    sandbox.cluster.list('apps/v1', 'Deployment', 'shop').map((one) => {
      const [container] = viewSpec<{ template: PodTemplate }>(one).template.spec.containers;
      return [one.metadata.name, container?.image.split(/[:@]/)[1]];
    }),
  );

const reportOf = ({ sandbox: { github } }: Playing): object => ({
  rows: github.comments.map(({ body }) =>
    [...body.matchAll(/^\| (\S+) \| `(\w+)`/gm)].map(([, sign, name]) => `${name} ${sign}`),
  ),
  combined: github.statuses.findLast(({ context }) => context === COMBINED)?.state,
  violations: github.violations,
});

describe('examples/monorepo', () => {
  test('releases every service on the first push, with its own weights and one comment', () => {
    const repository = aRepository();
    const first = repository.commit(null, {});
    const body = async (playing: Playing): Promise<void> => {
      expect(await push(playing, repository, first)).toEqual({ cart: 'promoted', checkout: 'promoted' });

      const steps = (name: string): readonly string[] =>
        playing.sandbox.github.statuses.flatMap(({ context, description }) =>
          context.includes(`/${name} `) ? (/step \d+ of (\d+)/.exec(description)?.[1] ?? []) : [],
        );
      expect([steps('cart')[0], steps('checkout')[0]]).toEqual(['3', '5']);
      expect(tagsOf(playing)).toEqual({ cart: first, checkout: first });
      expect(reportOf(playing)).toEqual({ rows: [['cart 🟢', 'checkout 🟢']], combined: 'success', violations: [] });
      expect(await push(playing, repository, repository.commit(first, { 'README.md': 'docs' }))).toEqual({});
    };
    return withExample(example, GOOD, body, first);
  });

  test('releases all services for the shared folder, and retries the one that was rolled back', () => {
    const repository = aRepository();
    const old = repository.commit(null, {});
    const shared = repository.commit(old, { 'shared/log.js': 'v2' });
    const unrelated = repository.commit(shared, { 'README.md': 'docs' });
    const body = async (playing: Playing): Promise<void> => {
      expect(await push(playing, repository, shared)).toEqual({ cart: 'promoted', checkout: 'rolled-back' });
      expect(tagsOf(playing)).toEqual({ cart: shared, checkout: old });
      expect(reportOf(playing)).toEqual({ rows: [['cart 🟢', 'checkout 🔴']], combined: 'failure', violations: [] });

      expect(await push(playing, repository, unrelated)).toEqual({ checkout: 'promoted' });
      expect(tagsOf(playing)).toEqual({ cart: shared, checkout: unrelated });
    };
    return withExample(running(old), BAD, body, shared);
  });

  test('releases a change whose run was skipped, and takes it out again after a force push', () => {
    const repository = aRepository();
    const old = repository.commit(null, {});
    const skipped = repository.commit(old, { 'services/cart/app.js': 'v2' });
    const later = repository.commit(skipped, { 'README.md': 'docs' });
    const forced = repository.commit(old, { 'README.md': 'rewritten' });
    return withExample(running(old), GOOD, async (playing) => {
      expect(await push(playing, repository, later)).toEqual({ cart: 'promoted' });
      expect(await push(playing, repository, forced)).toEqual({ cart: 'promoted' });

      expect(tagsOf(playing)).toEqual({ cart: forced, checkout: old });
    });
  });

  test('fails, instead of finding no changes, if it cannot read the cluster', () => {
    const rbac = example.rbac.filter(({ kind }) => kind !== 'RoleBinding');
    return withExample({ ...example, rbac }, GOOD, async ({ trigger }) => {
      await expect(trigger(pushEvent('f'.repeat(40)))).rejects.toThrow('exited with 1');
    });
  });
});
