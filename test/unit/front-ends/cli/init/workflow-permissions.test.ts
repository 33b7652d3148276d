import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildInitWorkflowFile } from '../../../../../src/front-ends/cli/init/files.ts';

test('a workflow with `deployment-record` may write artifact metadata', () => {
  const values = { deployment: 'checkout', namespace: 'shop', 'deployment-record': 'true' };
  const { text } = buildInitWorkflowFile(values, {
    actionRef: 'acme/canary-rollout@v1',
    branch: 'main',
    secretReferences: [],
  });

  expect(parse(text).permissions).toMatchObject({ 'artifact-metadata': 'write' });
});
