import { expect, test } from 'vitest';
import { parseWorkflowFile } from '../../../src/config/release/workflow-file.ts';

test.each([
  ['a name', 'on: workflow_dispatch', []],
  ['a list', 'on: [push, workflow_dispatch]', []],
  ['a map', 'on:\n  push:\n  workflow_dispatch:', []],
  ['nothing of the kind', 'on:\n  push: { branches: [main] }', null],
  ['nothing at all', 'jobs: {}', null],
])('detects whether a workflow has `workflow_dispatch` if its triggers are %s', (_description, text, inputs) => {
  expect(parseWorkflowFile(text)).toEqual({ inputs, runName: '' });
});

test('a workflow input needs a value only if it is required and has no default', () => {
  const text = `
run-name: smoke \${{ inputs.check-id }}
on:
  workflow_dispatch:
    inputs:
      check-id:
      service: { required: true }
      level: { required: true, default: info }
      deep: { type: boolean, required: false }
`;

  expect(parseWorkflowFile(text)).toEqual({
    runName: `smoke \${{ inputs.check-id }}`,
    inputs: [
      { name: 'check-id', isNeeded: false },
      { name: 'service', isNeeded: true },
      { name: 'level', isNeeded: false },
      { name: 'deep', isNeeded: false },
    ],
  });
});

test.each(['', '- a', 'on: [', '{'])('returns null for text that is not a workflow file: %j', (text) => {
  expect(parseWorkflowFile(text)).toBeNull();
});
