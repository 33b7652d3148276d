import { describe, expect, test } from 'vitest';
import type { RuleId } from '../../../src/findings/catalog/index.ts';
import { createFinding } from '../../../src/findings/finding.ts';
import type { WorkflowFile } from '../../../src/model/checks.ts';
import type { Spec } from '../../../src/model/spec.ts';
import type { WorkflowLookupResult, Workflows } from '../../../src/ports/workflows.ts';
import type { PreflightResult } from '../../../src/preflight/preflight.ts';
import { validateCheckWorkflows, withWorkflowChecks } from '../../../src/preflight/workflows.ts';
import { aSpec } from '../../fakes/spec.ts';

const SMOKE = { file: 'smoke-test.yml', withinMs: 600_000, at: 'weights' } as const;

const there = (
  file: WorkflowFile | null,
  changes: Partial<WorkflowLookupResult & { kind: 'there' }> = {},
): WorkflowLookupResult => ({
  ...{ kind: 'there', ref: 'main', file, isDisabled: false, ...changes },
});
const declaring = (...names: readonly string[]): WorkflowFile => ({
  inputs: names.map((name) => ({ name, isNeeded: false })),
  runName: '',
});

const github = (found: WorkflowLookupResult, changes: Partial<Workflows> = {}): Workflows => ({
  find: async () => found,
  lack: async () => null,
  needsRunName: false,
  start: async () => ({ kind: 'cancelled' }),
  poll: async () => ({ kind: 'cancelled' }),
  cancel: async () => ({ kind: 'cancelled' }),
  ...changes,
});

const spec = (command: Spec['command'] = 'run'): Spec => aSpec({ command, workflows: [SMOKE] });

describe('a workflow that tests the canary is planned', () => {
  test('with the branch that it runs on', async () => {
    const checked = await validateCheckWorkflows({ spec: spec(), workflows: github(there(declaring('weight'))) });

    expect(checked).toEqual({ planned: [{ ...SMOKE, ref: 'main' }], findings: [] });
  });

  test('although GitHub does not answer now, with a warning', async () => {
    const away = github({ kind: 'unknown', why: 'GitHub was not reached (ECONNREFUSED)', ref: 'main' });
    const checked = await validateCheckWorkflows({ spec: spec(), workflows: away });

    expect(checked.planned).toHaveLength(1);
    expect(checked.findings).toMatchObject([{ severity: 'warning', message: expect.stringContaining('ECONNREFUSED') }]);
  });

  test('with a hint where the plan is all that is asked for', async () => {
    const workflows = github(there(declaring('browser')), { needsRunName: true });
    const { findings } = await validateCheckWorkflows({ spec: spec('plan'), workflows });

    expect(findings.map(({ advice }) => advice)).toEqual([
      expect.stringContaining('rollout, namespace, deployment, service, weight, preview'),
      expect.stringContaining('`run-name`'),
    ]);
    expect((await validateCheckWorkflows({ spec: spec(), workflows })).findings).toEqual([]);
  });
});

describe('a release is refused', () => {
  const refusals: readonly (readonly [rule: RuleId, workflows: Workflows | null, data: string])[] = [
    ['workflow-no-token', null, '`github-token`'],
    ['workflow-permission', github(there(declaring()), { lack: async () => 'GitHub answered 403' }), '403'],
    ['workflow-missing', github({ kind: 'missing', others: ['smoke-tests.yml'] }), '`smoke-tests.yml`'],
    ['workflow-disabled', github(there(declaring(), { isDisabled: true })), ''],
    ['workflow-no-dispatch', github(there({ inputs: null, runName: '' })), '`workflow_dispatch`'],
    [
      'workflow-required-inputs',
      github(there({ inputs: [{ name: 'region', isNeeded: true }], runName: '' })),
      'region',
    ],
  ];

  test.each(refusals)('by %s', async (rule, workflows, data) => {
    const { findings } = await validateCheckWorkflows({ spec: spec(), ...(workflows === null ? {} : { workflows }) });

    expect(findings).toMatchObject([{ rule, severity: 'error', message: expect.stringContaining(data) }]);
    expect(findings[0]?.advice).not.toBeNull();
  });

  test.each(refusals)('but no rollback by %s: it goes without the test', async (_why, workflows) => {
    const checked = await validateCheckWorkflows({
      spec: spec('rollback'),
      ...(workflows === null ? {} : { workflows }),
    });

    expect(checked).toMatchObject({ planned: [], findings: [{ severity: 'warning' }] });
  });

  test('with what was found in the cluster, all at once', async () => {
    const found = createFinding('route-none-found', 'route', 'no route');
    const rejected: PreflightResult = { kind: 'rejected', findings: [found] };
    const missing = github({ kind: 'missing', others: [] });
    const checked = await withWorkflowChecks({ spec: spec(), workflows: missing }, Promise.resolve(rejected));

    expect(checked).toMatchObject({
      kind: 'rejected',
      findings: [found, { where: '.github/workflows/smoke-test.yml' }],
    });
  });
});
