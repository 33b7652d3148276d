import { afterEach, describe, expect, test } from 'vitest';
import { parseWorkflowFile } from '../../../src/config/release/workflow-file.ts';
import { createGitHubClient } from '../../../src/github/client.ts';
import { createWorkflowsClient, readDispatchableRef } from '../../../src/github/workflows.ts';
import type { WorkflowRunRequest, Workflows } from '../../../src/ports/workflows.ts';
import { type GitHub, type GitHubOptions, startGitHub } from '../../sandbox/github/index.ts';

const held: GitHub[] = [];
afterEach(async () => {
  for (const github of held.splice(0)) {
    expect(github.violations).toEqual([]);
    await github.stop();
  }
});

const SMOKE = 'on:\n  workflow_dispatch:\n    inputs:\n      weight: {}\njobs: {}\n';
const NAMED = `run-name: smoke test \${{ inputs.check-id }}\n${SMOKE.replace('weight:', 'check-id:')}`;

const workflowsOf = async (
  options: GitHubOptions,
  ref: string | null = 'main',
): Promise<{ readonly github: GitHub; readonly workflows: Workflows }> => {
  const github = await startGitHub(options);
  held.push(github);
  const { url: apiUrl, serverUrl, token } = github;
  const client = createGitHubClient({ token, apiUrl, retryMs: 1 });
  const repository = { owner: 'acme', name: 'checkout' };
  return {
    github,
    workflows: createWorkflowsClient({ client, apiUrl, serverUrl, repository, ref, parse: parseWorkflowFile }),
  };
};

const question = (changes: Partial<WorkflowRunRequest> = {}): WorkflowRunRequest => ({
  file: 'smoke.yml',
  ref: 'main',
  id: 'r1-1',
  inputs: { 'check-id': 'r1-1', rollout: 'r1', weight: '5' },
  ...changes,
});

describe('a workflow that is started', () => {
  test('gets those inputs that it declares, and is known by the run that GitHub names', async () => {
    const { github, workflows } = await workflowsOf({ workflows: [{ file: 'smoke.yml', text: SMOKE }] });
    const url = `${github.serverUrl}/acme/checkout/actions/runs/9000`;

    expect(await workflows.start(question())).toEqual({ kind: 'running', run: { id: 9000, url }, waitsFor: null });
    expect(github.runs).toMatchObject([{ ref: 'main', inputs: { weight: '5' } }]);
  });

  test('gets none where it declares none', async () => {
    const { github, workflows } = await workflowsOf({
      workflows: [{ file: 'smoke.yml', text: 'on: [push, workflow_dispatch]' }],
    });

    expect(await workflows.start(question())).toMatchObject({ kind: 'running', run: { id: 9000 } });
    expect(github.runs).toMatchObject([{ inputs: {} }]);
  });

  test('is not started again when a run shows the id of the question', async () => {
    const { github, workflows } = await workflowsOf({ workflows: [{ file: 'smoke.yml', text: NAMED }] });
    await workflows.start(question({ id: 'r1-11', inputs: { 'check-id': 'r1-11' } }));
    await workflows.start(question());
    const again = await workflows.start(question());

    expect(again).toMatchObject({ kind: 'running', run: { id: 9001 }, waitsFor: 'it is waiting for a runner' });
    expect(github.runs).toHaveLength(2);
  });

  test('is found by its name on a server that does not tell which run it started', async () => {
    const { github, workflows } = await workflowsOf({
      workflows: [{ file: 'smoke.yml', text: NAMED }],
      hasRunDetails: false,
    });

    expect(await workflows.start(question())).toEqual({ kind: 'running', run: null, waitsFor: null });
    expect(await workflows.poll(question(), null)).toMatchObject({ kind: 'running', run: { id: 9000 } });
    expect(github.runs).toHaveLength(1);
  });

  test('says what is missing where such a server does not show it', async () => {
    const { workflows } = await workflowsOf({
      workflows: [{ file: 'smoke.yml', text: SMOKE }],
      hasRunDetails: false,
    });
    await workflows.start(question());

    expect(await workflows.poll(question(), null)).toMatchObject({ run: null, waitsFor: /run-name/ });
  });
});

describe('a run', () => {
  const played = (plays: object): GitHubOptions => ({
    workflows: [{ file: 'smoke.yml', text: SMOKE, plays: () => plays }],
  });
  const run = { id: 9000, url: '' };

  test.each([
    ['queued', /no runner/],
    ['pending', /concurrency group/],
    ['waiting', /approval/],
  ])('that is %s says what it waits for', async (waits, words) => {
    const { workflows } = await workflowsOf(played({ waits, queuedMs: 60_000 }));
    await workflows.start(question());

    expect(await workflows.poll(question(), run)).toMatchObject({ kind: 'running', waitsFor: words });
  });

  test.each(['success', 'failure', 'skipped'])('that is over tells its conclusion: %s', async (conclusion) => {
    const { workflows } = await workflowsOf(played({ queuedMs: 0, takesMs: 0, conclusion }));
    await workflows.start(question());

    expect(await workflows.poll(question(), run)).toMatchObject({ kind: 'over', run: { id: 9000 }, conclusion });
  });

  test('is cancelled, by its number or by its name, and one that has ended is left alone', async () => {
    const { github, workflows } = await workflowsOf({ workflows: [{ file: 'smoke.yml', text: NAMED }] });
    await workflows.start(question());

    expect(await workflows.cancel(question(), null)).toEqual({ kind: 'cancelled' });
    expect(github.runs[0]?.cancelledAt).not.toBeNull();
    expect(await workflows.cancel(question(), run)).toEqual({ kind: 'cancelled' });
  });
});

describe('a workflow that cannot be started', () => {
  const refusals: readonly (readonly [what: string, options: GitHubOptions, words: RegExp])[] = [
    [
      'without the right',
      { workflows: [{ file: 'smoke.yml', text: SMOKE }], lacks: ['actions'] },
      /`permissions: actions: write`/,
    ],
    ['that is not there', { workflows: [] }, /404/],
    ['without the trigger', { workflows: [{ file: 'smoke.yml', text: 'on: push' }] }, /'workflow_dispatch' trigger/],
  ];

  test.each(refusals)('%s is told so, and not asked for again', async (_what, options, words) => {
    const { workflows } = await workflowsOf(options);

    expect(await workflows.start(question())).toMatchObject({ kind: 'unasked', why: words, final: true });
  });

  test('because GitHub is down is asked for again', async () => {
    const { github, workflows } = await workflowsOf({ workflows: [{ file: 'smoke.yml', text: SMOKE }] });
    github.faults.push({ answer: { kind: 'status', code: 503 } });

    expect(await workflows.start(question())).toMatchObject({ kind: 'unasked', final: false });
    expect(github.runs).toEqual([]);
  });
});

describe('what is known of a workflow before it is started', () => {
  test('are its inputs and its branch: that of the run where it has the file, else the default one', async () => {
    const text = SMOKE.replace('weight: {}', 'weight: { required: true }');
    const options = {
      workflows: [
        { file: 'smoke.yml', text, on: ['main', 'next'] },
        { file: 'old.yml', text },
      ],
    };
    const { github, workflows } = await workflowsOf(options, 'next');
    const file = { inputs: [{ name: 'weight', isNeeded: true }], runName: '' };

    expect(await workflows.find('smoke.yml')).toEqual({ kind: 'there', ref: 'next', file, isDisabled: false });
    expect(await workflows.find('old.yml')).toEqual({ kind: 'there', ref: 'main', file, isDisabled: false });
    expect(await workflows.lack('smoke.yml')).toBeNull();
    expect(github.runs).toEqual([]);
  });

  test('is that it is missing on the default branch, and what is there instead', async () => {
    const { workflows } = await workflowsOf({
      workflows: [
        { file: 'smoke.yml', text: SMOKE, on: ['next'] },
        { file: 'smoke-test.yml', text: SMOKE },
      ],
    });

    expect(await workflows.find('smoke.yml')).toEqual({ kind: 'missing', others: ['smoke-test.yml'] });
  });

  test('is nothing but that it is there, where files may not be read', async () => {
    const { workflows } = await workflowsOf({
      workflows: [{ file: 'smoke.yml', text: SMOKE, isDisabled: true }],
      lacks: ['contents'],
    });

    expect(await workflows.find('smoke.yml')).toEqual({ kind: 'there', ref: 'main', file: null, isDisabled: true });
  });

  test('is that the right is missing', async () => {
    const { workflows } = await workflowsOf({ workflows: [{ file: 'smoke.yml', text: SMOKE }], lacks: ['actions'] });

    expect(await workflows.lack('smoke.yml')).toMatch(/403 \(Resource not accessible by integration\)/);
  });
});

test.each([
  ['refs/heads/feature/a', 'feature/a'],
  ['refs/tags/v1.2.3', 'v1.2.3'],
  ['refs/pull/7/merge', null],
  ['refs/heads/gh-readonly-queue/main/pr-7-0123', null],
  [undefined, null],
])('a run of %s starts workflows on %s', (ref, branch) => {
  expect(readDispatchableRef(ref === undefined ? {} : { GITHUB_REF: ref })).toBe(branch);
});
