import { expect, test } from 'vitest';
import { rewordMessageForCli } from '../../../../src/front-ends/cli/wording.ts';

const WORKFLOW_MESSAGES = [
  'Add `helm: upgrade podinfo` to this step',
  'Helm made the last release, and this step has no `helm` input',
  'After fixing the cause, run a job with `command: abort` and `deployment: web`, or rerun the workflow.',
  'no run controls this rollout, so this job must take over',
  'Check the address of the metrics provider, and that the runner can reach it',
  'Set `prometheus` in the workflow',
  'Set it under `env` of this step',
  'Check that the repository is checked out before this step',
];

test("replaces a workflow's advice with a terminal's", async () => {
  const lines = WORKFLOW_MESSAGES.map((message) => `${rewordMessageForCli(message, 'canary-rollout')}\n`);

  await expect(lines.join('')).toMatchFileSnapshot('wording.golden.txt');
});

test.each([
  'too little traffic to analyse this step',
  'Stable has `strategy: Recreate`',
  'Use `preset: http`',
  'The Job migrate failed',
  'Logs:\n```text\nthe job failed\n```',
])('leaves "%s" unchanged', (message) => {
  expect(rewordMessageForCli(message, 'canary-rollout')).toBe(message);
});

test('does not quote a quoted YAML value again', () =>
  expect(rewordMessageForCli('`namespace: "n2"`', 'canary-rollout')).toBe('`--namespace "n2"`'));
