import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { runActionWithoutCluster } from '../harness/shop.ts';

test.each([
  ['platform/canary', 'releases/v2', 'platform/canary@releases/v2'],
  // The runner leaves both variables empty for an action that is used by path.
  ['', '', 'OWNER/canary-rollout@v1'],
])('with the action %j at %j, the workflow that `migrate` prints uses %s', async (repository, ref, uses) => {
  const { summary } = await runActionWithoutCluster(
    { command: 'migrate', from: 'shapes/w*.yaml', deployment: 'stock', namespace: '' },
    {
      workspace: resolve(import.meta.dirname, '../../unit/migrate'),
      env: { GITHUB_ACTION_REPOSITORY: repository, GITHUB_ACTION_REF: ref },
    },
  );

  expect(summary).toContain(`- uses: ${uses}\n`);
});
