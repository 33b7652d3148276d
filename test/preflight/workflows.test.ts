import { describe, expect, test } from 'vitest';
import type { WorkflowFound, Workflows } from '../../src/ports/workflows.ts';
import type { Preflight } from '../../src/preflight/preflight.ts';
import { checkWorkflows, withWorkflows } from '../../src/preflight/workflows.ts';
import type { WorkflowFile } from '../../src/rollout/model/checks.ts';
import type { Spec } from '../../src/rollout/model/spec.ts';

const SMOKE = { file: 'smoke-test.yml', withinMs: 600_000, at: 'weights' } as const;

const there = (file: WorkflowFile | null, changes: Partial<WorkflowFound & { kind: 'there' }> = {}): WorkflowFound => ({
  ...{ kind: 'there', ref: 'main', file, isDisabled: false, ...changes },
});
const declaring = (...names: readonly string[]): WorkflowFile => ({
  inputs: names.map((name) => ({ name, isNeeded: false })),
  runName: '',
});

const github = (found: WorkflowFound, changes: Partial<Workflows> = {}): Workflows => ({
  find: async () => found,
  lack: async () => null,
  needsRunName: false,
  start: async () => ({ kind: 'cancelled' }),
  look: async () => ({ kind: 'cancelled' }),
  cancel: async () => ({ kind: 'cancelled' }),
  ...changes,
});

const spec = (command: Spec['command'] = 'run'): Pick<Spec, 'command' | 'workflows'> => ({
  command,
  workflows: [SMOKE],
});

describe('a workflow that tests the canary is planned', () => {
  test('with the branch that it runs on', async () => {
    const checked = await checkWorkflows({ spec: spec(), workflows: github(there(declaring('weight'))) });

    expect(checked).toEqual({ planned: [{ ...SMOKE, ref: 'main' }], findings: [] });
  });

  test('although GitHub does not answer now, with a warning', async () => {
    const away = github({ kind: 'unknown', why: 'GitHub was not reached (ECONNREFUSED)', ref: 'main' });
    const checked = await checkWorkflows({ spec: spec(), workflows: away });

    expect(checked.planned).toHaveLength(1);
    expect(checked.findings).toMatchObject([{ severity: 'warning', message: expect.stringContaining('ECONNREFUSED') }]);
  });

  test('with a hint where the plan is all that is asked for', async () => {
    const workflows = github(there(declaring('browser')), { needsRunName: true });
    const { findings } = await checkWorkflows({ spec: spec('plan'), workflows });

    expect(findings.map(({ advice }) => advice)).toEqual([
      expect.stringContaining('rollout, namespace, deployment, service, weight, preview'),
      expect.stringContaining('`run-name`'),
    ]);
    expect((await checkWorkflows({ spec: spec(), workflows })).findings).toEqual([]);
  });
});

describe('a release is refused', () => {
  const refusals: readonly (readonly [why: string, workflows: Workflows | null, words: RegExp])[] = [
    ['there is no token', null, /no `github-token`/],
    ['its token lacks the right', github(there(declaring()), { lack: async () => 'GitHub answered 403' }), /403/],
    [
      'the file is missing',
      github({ kind: 'missing', others: ['smoke-tests.yml'] }),
      /did you mean `smoke-tests\.yml`/,
    ],
    ['the workflow is disabled', github(there(declaring(), { isDisabled: true })), /disabled/],
    ['it cannot be started', github(there({ inputs: null, runName: '' })), /no trigger `workflow_dispatch`/],
    [
      'it needs what nobody hands over',
      github(there({ inputs: [{ name: 'region', isNeeded: true }], runName: '' })),
      /does not hand over: region;/,
    ],
  ];

  test.each(refusals)('when %s', async (_why, workflows, words) => {
    const { findings } = await checkWorkflows({ spec: spec(), ...(workflows === null ? {} : { workflows }) });

    expect(findings).toMatchObject([{ severity: 'error', message: expect.stringMatching(words) }]);
    expect(findings[0]?.advice).not.toBeNull();
  });

  test.each(refusals)('but no rollback when %s: it goes without the test', async (_why, workflows) => {
    const checked = await checkWorkflows({ spec: spec('rollback'), ...(workflows === null ? {} : { workflows }) });

    expect(checked).toMatchObject({ planned: [], findings: [{ severity: 'warning' }] });
  });

  test('with what was found in the cluster, all at once', async () => {
    const finding = { severity: 'error', code: 'route-not-found', where: 'route', message: 'no route', advice: null };
    const rejected = { kind: 'rejected', findings: [finding] } as Preflight;
    const missing = github({ kind: 'missing', others: [] });
    const checked = await withWorkflows({ spec: spec(), workflows: missing }, Promise.resolve(rejected));

    expect(checked).toMatchObject({
      kind: 'rejected',
      findings: [finding, { where: '.github/workflows/smoke-test.yml' }],
    });
  });
});
