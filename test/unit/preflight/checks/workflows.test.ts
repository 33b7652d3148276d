import { describe, expect, test } from 'vitest';
import type { RuleId } from '../../../../src/base/findings/catalog/index.ts';
import { createFinding } from '../../../../src/base/findings/finding.ts';
import type { WorkflowFile } from '../../../../src/base/model/checks.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import type { WorkflowLookupResult, Workflows } from '../../../../src/base/ports/workflows.ts';
import { validateWorkflowsInChecksInput, withWorkflowChecks } from '../../../../src/preflight/checks/workflows.ts';
import type { PreflightResult } from '../../../../src/preflight/preflight.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';

const SMOKE_WORKFLOW = { file: 'smoke-test.yml', timeoutMs: 600_000, trigger: 'weights' } as const;

const buildFoundWorkflow = (
  file: WorkflowFile | null,
  changes: Partial<WorkflowLookupResult & { kind: 'there' }> = {},
): WorkflowLookupResult => ({
  ...{ kind: 'there', ref: 'main', file, isDisabled: false, ...changes },
});
const buildWorkflowWithInputs = (...names: readonly string[]): WorkflowFile => ({
  inputs: names.map((name) => ({ name, isNeeded: false })),
  runName: '',
});

const createFakeWorkflows = (lookupResult: WorkflowLookupResult, changes: Partial<Workflows> = {}): Workflows => ({
  find: async () => lookupResult,
  explainCannotDispatch: async () => null,
  needsRunName: false,
  start: async () => ({ kind: 'cancelled' }),
  poll: async () => ({ kind: 'cancelled' }),
  cancel: async () => ({ kind: 'cancelled' }),
  ...changes,
});

const buildSmokeTestSpec = (command: Spec['command'] = 'run'): Spec =>
  buildTestSpec({ command, workflows: [SMOKE_WORKFLOW] });

describe('planning a check workflow', () => {
  test('plans a check workflow with the branch that it runs on', async () => {
    const result = await validateWorkflowsInChecksInput({
      spec: buildSmokeTestSpec(),
      workflowClient: createFakeWorkflows(buildFoundWorkflow(buildWorkflowWithInputs('weight'))),
    });

    expect(result).toEqual({ plannedChecks: [{ ...SMOKE_WORKFLOW, ref: 'main' }], findings: [] });
  });

  test('plans a check workflow with a warning if GitHub is unreachable', async () => {
    const unreachableGitHub = createFakeWorkflows({
      kind: 'unknown',
      why: 'GitHub was not reached (ECONNREFUSED)',
      ref: 'main',
    });
    const result = await validateWorkflowsInChecksInput({
      spec: buildSmokeTestSpec(),
      workflowClient: unreachableGitHub,
    });

    expect(result.plannedChecks).toHaveLength(1);
    expect(result.findings).toMatchObject([
      { rule: 'workflow-unchecked', severity: 'warning', message: expect.stringContaining('ECONNREFUSED') },
    ]);
  });

  test("gives hints about a check workflow's inputs and `run-name` only in `plan`", async () => {
    const workflowClient = createFakeWorkflows(buildFoundWorkflow(buildWorkflowWithInputs('browser')), {
      needsRunName: true,
    });
    const { findings } = await validateWorkflowsInChecksInput({ spec: buildSmokeTestSpec('plan'), workflowClient });

    expect(findings).toMatchObject([{ rule: 'workflow-no-inputs' }, { rule: 'workflow-run-name' }]);
    expect(findings.map(({ advice }) => advice)).toEqual([
      expect.stringContaining('rollout, namespace, deployment, service, weight, preview'),
      expect.stringContaining('`run-name`'),
    ]);
    expect((await validateWorkflowsInChecksInput({ spec: buildSmokeTestSpec(), workflowClient })).findings).toEqual([]);
  });
});

describe('an unusable check workflow', () => {
  const refusals: readonly (readonly [rule: RuleId, workflows: Workflows | null, data: string])[] = [
    ['workflow-no-token', null, '`github-token`'],
    [
      'workflow-permission',
      createFakeWorkflows(buildFoundWorkflow(buildWorkflowWithInputs()), {
        explainCannotDispatch: async () => 'GitHub answered 403',
      }),
      '403',
    ],
    ['workflow-missing', createFakeWorkflows({ kind: 'missing', others: ['smoke-tests.yml'] }), '`smoke-tests.yml`'],
    ['workflow-disabled', createFakeWorkflows(buildFoundWorkflow(buildWorkflowWithInputs(), { isDisabled: true })), ''],
    [
      'workflow-no-dispatch',
      createFakeWorkflows(buildFoundWorkflow({ inputs: null, runName: '' })),
      '`workflow_dispatch`',
    ],
    [
      'workflow-required-inputs',
      createFakeWorkflows(buildFoundWorkflow({ inputs: [{ name: 'region', isNeeded: true }], runName: '' })),
      'region',
    ],
  ];

  test.each(refusals)('rejects a release with %s, and gives advice', async (rule, workflowClient, expectedText) => {
    const { findings } = await validateWorkflowsInChecksInput({
      spec: buildSmokeTestSpec(),
      ...(workflowClient === null ? {} : { workflowClient }),
    });

    expect(findings).toMatchObject([{ rule, severity: 'error', message: expect.stringContaining(expectedText) }]);
    expect(findings[0]?.advice).not.toBeNull();
  });

  test.each(refusals)(
    'skips the check workflow with a warning in a rollback, instead of rejecting with %s',
    async (_rule, workflowClient) => {
      const result = await validateWorkflowsInChecksInput({
        spec: buildSmokeTestSpec('rollback'),
        ...(workflowClient === null ? {} : { workflowClient }),
      });

      expect(result).toMatchObject({ plannedChecks: [], findings: [{ severity: 'warning' }] });
    },
  );

  test("reports workflow findings together with the cluster's findings", async () => {
    const routeFinding = createFinding('route-none-found', { where: 'route', message: 'no route' });
    const rejected: PreflightResult = { kind: 'rejected', findings: [routeFinding] };
    const missing = createFakeWorkflows({ kind: 'missing', others: [] });
    const result = await withWorkflowChecks(
      { spec: buildSmokeTestSpec(), workflowClient: missing },
      Promise.resolve(rejected),
    );

    expect(result).toMatchObject({
      kind: 'rejected',
      findings: [routeFinding, { where: '.github/workflows/smoke-test.yml' }],
    });
  });
});
