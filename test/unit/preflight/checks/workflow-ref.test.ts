import { expect, test } from 'vitest';
import type { Workflows } from '../../../../src/base/ports/workflows.ts';
import { validateWorkflowsInChecksInput } from '../../../../src/preflight/checks/workflows.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';

test('rejects a check workflow if GitHub is unreachable and the branch to run it on is unknown', async () => {
  const workflowClient: Workflows = {
    find: async () => ({ kind: 'unknown', why: 'GitHub was not reached (ECONNREFUSED)', ref: null }),
    explainCannotDispatch: async () => null,
    needsRunName: false,
    start: async () => ({ kind: 'cancelled' }),
    poll: async () => ({ kind: 'cancelled' }),
    cancel: async () => ({ kind: 'cancelled' }),
  };
  const spec = buildTestSpec({ workflows: [{ file: 'smoke-test.yml', timeoutMs: 600_000, trigger: 'weights' }] });

  expect(await validateWorkflowsInChecksInput({ spec, workflowClient })).toMatchObject({
    plannedChecks: [],
    findings: [{ rule: 'workflow-ref-unknown', severity: 'error', message: expect.stringContaining('ECONNREFUSED') }],
  });
});
