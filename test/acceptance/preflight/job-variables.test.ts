import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createScratchFolder } from '../../sandbox/scratch.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { startShopRelease } from '../harness/rollout-control.ts';
import { expectRejected, GOOD_IMAGE, inShop, type ReleaseRun } from '../harness/shop.ts';

const RUNNER_ENV = {
  GITHUB_ACTION_REPOSITORY: 'acme/canary-rollout',
  GITHUB_WORKFLOW_REF: 'acme/checkout/.github/workflows/release.yml@refs/heads/main',
};

/** Creates a checkout whose release step has this line under `with:`. Another action and another job set `version`. */
const createWorkspaceWithWorkflow = (line: string): string => {
  const workspace = createScratchFolder('canary-job-variables-');
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  mkdirSync(join(workspace, '.github/workflows'), { recursive: true });
  writeFileSync(
    join(workspace, '.github/workflows/release.yml'),
    `jobs:
  release:
    steps:
      - { uses: azure/setup-helm@v4, with: { version: '3' } }
      - { uses: acme/canary-rollout@v1, with: { ${line} } }
  other:
    steps:
      - { uses: acme/canary-rollout@v1, with: { version: '3' } }
`,
  );
  return workspace;
};

const listIgnoredInputWarnings = ({ annotations }: ReleaseRun): readonly string[] =>
  annotations.flatMap(({ level, message }) =>
    level === 'warning' && message.startsWith('Ignoring unknown inputs') ? [message] : [],
  );

describe('an `INPUT_*` environment variable of the job', () => {
  const env = { ...RUNNER_ENV, INPUT_VERSION: '7', INPUT_GITHUB_TOKEN: 'x', 'INPUT_NODE-VERSION': '24' };
  const declaredInputs = { INPUT_IMAGE: 'other:1', input_command: 'plan' };

  test.each([
    ['without a checkout', () => ({})],
    ['with a checkout', () => ({ workspace: createWorkspaceWithWorkflow('deployment: checkout') })],
  ])("ignores the job's own `INPUT_*` variables, and warns about the unknown ones, %s", (_, options) =>
    inShop({ post: true }, async (shop) => {
      const release = await shop.release({}, { env: { ...env, ...declaredInputs }, ...options() });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(JSON.stringify(shop.object('Deployment', 'checkout'))).toContain(GOOD_IMAGE);
      expect(listIgnoredInputWarnings(release)).toEqual([
        expect.stringContaining('`version`, `github_token`, `node-version`'),
      ]);
      expect(release.post?.annotations).toEqual([]);
    })(),
  );

  test(
    "a job's `INPUT_*` variables do not block an abort",
    inShop({}, async (shop) => {
      const running = startShopRelease(shop, { interval: '60s' });
      await running.waitForLogLine(HOLDING_WEIGHT);
      await shop.release({ command: 'abort', image: '' }, { env: { INPUT_CONTEXTS: 'a', INPUT_ENV: 'prod' } });

      expect((await running.ended).outputs).toMatchObject({ status: 'aborted' });
    }),
  );
});

describe('an undeclared key of `with:`', () => {
  test(
    'rejects an undeclared `with:` key if the workflow file is checked out',
    inShop({}, async (shop) => {
      const release = await shop.release(
        { dry_run: 'true' },
        { env: RUNNER_ENV, workspace: createWorkspaceWithWorkflow('Dry_Run: true') },
      );

      expectRejected(shop, release, 'invalid-config');
      expect(release.summary).toContain('`plan`');
    }),
  );

  test(
    'rejects `dry-run` even without a checkout',
    inShop({}, async (shop) => expectRejected(shop, await shop.release({ 'dry-run': 'true' }), 'invalid-config')),
  );

  test(
    'warns about a misspelt input without a checkout, and suggests the right name',
    inShop({}, async (shop) => {
      const release = await shop.release({ command: 'plan', wieghts: '5' }, { env: RUNNER_ENV });

      expect(release.outputs['status']).toBe('planned');
      expect(listIgnoredInputWarnings(release)).toEqual([expect.stringContaining('Did you mean `weights`?')]);
    }),
  );
});
