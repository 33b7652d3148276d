import { afterEach, describe, expect, test } from 'vitest';
import { createGitHubClient } from '../../../../src/adapters/github/client.ts';
import { createWorkflowsClient, readDispatchableRef } from '../../../../src/adapters/github/workflows.ts';
import type { WorkflowRunRequest, Workflows } from '../../../../src/base/ports/workflows.ts';
import { parseWorkflowFile } from '../../../../src/config/release/workflow-file.ts';
import { type GitHubOptions, type MockGitHub, startMockGitHub } from '../../../sandbox/github/index.ts';

const servers: MockGitHub[] = [];
afterEach(async () => {
  for (const github of servers.splice(0)) {
    expect(github.violations).toEqual([]);
    await github.stop();
  }
});

const SMOKE_WORKFLOW = 'on:\n  workflow_dispatch:\n    inputs:\n      weight: {}\njobs: {}\n';
const WORKFLOW_WITH_RUN_NAME = `run-name: smoke test \${{ inputs.check-id }}\n${SMOKE_WORKFLOW.replace('weight:', 'check-id:')}`;

const startWorkflowsClient = async (
  options: GitHubOptions,
  gitRef: string | null = 'main',
): Promise<{ readonly github: MockGitHub; readonly workflows: Workflows }> => {
  const github = await startMockGitHub(options);
  servers.push(github);
  const { url: apiUrl, serverUrl, token } = github;
  const client = createGitHubClient({ token, apiUrl, retryMs: 1 });
  const repository = { owner: 'acme', name: 'checkout' };
  return {
    github,
    workflows: createWorkflowsClient({
      client,
      apiUrl,
      serverUrl,
      repository,
      gitRef,
      parseWorkflow: parseWorkflowFile,
    }),
  };
};

const buildRunRequest = (changes: Partial<WorkflowRunRequest> = {}): WorkflowRunRequest => ({
  file: 'smoke.yml',
  gitRef: 'main',
  correlationId: 'r1-1',
  inputs: { 'check-id': 'r1-1', rollout: 'r1', weight: '5' },
  ...changes,
});

describe('dispatching a check workflow', () => {
  test('dispatches a workflow with only its declared inputs, and returns the run that GitHub names', async () => {
    const { github, workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW }],
    });
    const url = `${github.serverUrl}/acme/checkout/actions/runs/9000`;

    expect(await workflows.start(buildRunRequest())).toEqual({
      kind: 'running',
      run: { id: 9000, url },
      waitsFor: null,
    });
    expect(github.runs).toMatchObject([{ ref: 'main', inputs: { weight: '5' } }]);
  });

  test('dispatches a workflow without inputs if it declares none', async () => {
    const { github, workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: 'on: [push, workflow_dispatch]' }],
    });

    expect(await workflows.start(buildRunRequest())).toMatchObject({ kind: 'running', run: { id: 9000 } });
    expect(github.runs).toMatchObject([{ inputs: {} }]);
  });

  test("does not dispatch a workflow again if a run's name already has the check id", async () => {
    const { github, workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: WORKFLOW_WITH_RUN_NAME }],
    });
    await workflows.start(buildRunRequest({ correlationId: 'r1-11', inputs: { 'check-id': 'r1-11' } }));
    await workflows.start(buildRunRequest());
    const secondStart = await workflows.start(buildRunRequest());

    expect(secondStart).toMatchObject({ kind: 'running', run: { id: 9001 }, waitsFor: 'it is waiting for a runner' });
    expect(github.runs).toHaveLength(2);
  });

  test('finds a dispatched run by its name if the server returns no run details', async () => {
    const { github, workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: WORKFLOW_WITH_RUN_NAME }],
      hasRunDetails: false,
    });

    expect(await workflows.start(buildRunRequest())).toEqual({ kind: 'running', run: null, waitsFor: null });
    expect(await workflows.poll(buildRunRequest(), null)).toMatchObject({ kind: 'running', run: { id: 9000 } });
    expect(github.runs).toHaveLength(1);
  });

  test('asks for `run-name` if the server returns no run details and the run cannot be found', async () => {
    const { workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW }],
      hasRunDetails: false,
    });
    await workflows.start(buildRunRequest());

    expect(await workflows.poll(buildRunRequest(), null)).toMatchObject({
      run: null,
      waitsFor: expect.stringMatching(/run-name/),
    });
  });
});

describe('a dispatched workflow run', () => {
  const buildOptionsWithRun = (plays: object): GitHubOptions => ({
    workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW, customiseRun: () => plays }],
  });
  const run = { id: 9000, url: '' };

  test.each([
    ['queued', /no runner/],
    ['pending', /concurrency group/],
    ['waiting', /approval/],
  ])('reports what a %s workflow run is waiting for', async (waits, pattern) => {
    const { workflows } = await startWorkflowsClient(buildOptionsWithRun({ waits, queuedMs: 60_000 }));
    await workflows.start(buildRunRequest());

    expect(await workflows.poll(buildRunRequest(), run)).toMatchObject({ kind: 'running', waitsFor: pattern });
  });

  test.each(['success', 'failure', 'skipped'])(
    'returns the conclusion of a completed workflow run: %s',
    async (conclusion) => {
      const { workflows } = await startWorkflowsClient(buildOptionsWithRun({ queuedMs: 0, takesMs: 0, conclusion }));
      await workflows.start(buildRunRequest());

      expect(await workflows.poll(buildRunRequest(), run)).toMatchObject({
        kind: 'over',
        run: { id: 9000 },
        conclusion,
      });
    },
  );

  test('cancels a workflow run found by its name, and accepts a second cancel by its id', async () => {
    const { github, workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: WORKFLOW_WITH_RUN_NAME }],
    });
    await workflows.start(buildRunRequest());

    expect(await workflows.cancel(buildRunRequest(), null)).toEqual({ kind: 'cancelled' });
    expect(github.runs[0]?.cancelledAt).not.toBeNull();
    expect(await workflows.cancel(buildRunRequest(), run)).toEqual({ kind: 'cancelled' });
  });
});

describe('a workflow that cannot be dispatched', () => {
  const refusals: readonly (readonly [what: string, options: GitHubOptions, words: RegExp])[] = [
    [
      'without the permission',
      { workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW }], lacks: ['actions'] },
      /`permissions: actions: write`/,
    ],
    ['that does not exist', { workflows: [] }, /404/],
    [
      'without the `workflow_dispatch` trigger',
      { workflows: [{ file: 'smoke.yml', text: 'on: push' }] },
      /'workflow_dispatch' trigger/,
    ],
  ];

  test.each(refusals)(
    'gives up, without a retry, on dispatching a workflow %s',
    async (_description, options, pattern) => {
      const { workflows } = await startWorkflowsClient(options);

      expect(await workflows.start(buildRunRequest())).toMatchObject({ kind: 'unasked', why: pattern, final: true });
    },
  );

  test('marks a dispatch that fails with 503 as retryable', async () => {
    const { github, workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW }],
    });
    github.faults.push({ answer: { kind: 'status', code: 503 } });

    expect(await workflows.start(buildRunRequest())).toMatchObject({ kind: 'unasked', final: false });
    expect(github.runs).toEqual([]);
  });
});

describe('looking up a workflow before dispatch', () => {
  test("reads a workflow's inputs from the run's branch, or from the default branch if it is not there", async () => {
    const text = SMOKE_WORKFLOW.replace('weight: {}', 'weight: { required: true }');
    const options = {
      workflows: [
        { file: 'smoke.yml', text, on: ['main', 'next'] },
        { file: 'old.yml', text },
      ],
    };
    const { github, workflows } = await startWorkflowsClient(options, 'next');
    const file = { inputs: [{ name: 'weight', isNeeded: true }], runName: '' };

    expect(await workflows.find('smoke.yml')).toEqual({ kind: 'there', ref: 'next', file, isDisabled: false });
    expect(await workflows.find('old.yml')).toEqual({ kind: 'there', ref: 'main', file, isDisabled: false });
    expect(await workflows.explainCannotDispatch('smoke.yml')).toBeNull();
    expect(github.runs).toEqual([]);
  });

  test('reports a workflow as missing if the default branch lacks it, and lists the others', async () => {
    const { workflows } = await startWorkflowsClient({
      workflows: [
        { file: 'smoke.yml', text: SMOKE_WORKFLOW, on: ['next'] },
        { file: 'smoke-test.yml', text: SMOKE_WORKFLOW },
      ],
    });

    expect(await workflows.find('smoke.yml')).toEqual({ kind: 'missing', others: ['smoke-test.yml'] });
  });

  test('finds a workflow but not its inputs without the `contents` permission', async () => {
    const { workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW, isDisabled: true }],
      lacks: ['contents'],
    });

    expect(await workflows.find('smoke.yml')).toEqual({ kind: 'there', ref: 'main', file: null, isDisabled: true });
  });

  test('reports that the token lacks the `actions` permission', async () => {
    const { workflows } = await startWorkflowsClient({
      workflows: [{ file: 'smoke.yml', text: SMOKE_WORKFLOW }],
      lacks: ['actions'],
    });

    expect(await workflows.explainCannotDispatch('smoke.yml')).toMatch(
      /403 \(Resource not accessible by integration\)/,
    );
  });
});

test.each([
  ['refs/heads/feature/a', 'feature/a'],
  ['refs/tags/v1.2.3', 'v1.2.3'],
  ['refs/pull/7/merge', null],
  ['refs/heads/gh-readonly-queue/main/pr-7-0123', null],
  [undefined, null],
])('for GITHUB_REF %s, dispatches workflows on the ref %s', (ref, branch) => {
  expect(readDispatchableRef(ref === undefined ? {} : { GITHUB_REF: ref })).toBe(branch);
});
