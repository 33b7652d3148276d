import { describe, expect, test } from 'vitest';
import { readWorkflowRunAttempt } from '../../../../src/adapters/github/context.ts';
import {
  classifyWorkflowRunOrder,
  isCommandForAnotherRollout,
  isLaterAttemptOfStep,
} from '../../../../src/base/model/run-order.ts';

const WORKFLOW = 'acme/shop/.github/workflows/release.yml';

const buildRunAttempt = (
  number: number,
  trigger = 'push main',
  overrides: { workflow?: string; attempt?: number } = {},
) => ({
  order: { workflow: overrides.workflow ?? WORKFLOW, number, trigger },
  attempt: overrides.attempt ?? 1,
  step: 'release',
});

describe('classifyWorkflowRunOrder', () => {
  test.each([
    ['a newer push', buildRunAttempt(44), 'in-order'],
    ['another job of the same run', buildRunAttempt(43), 'in-order'],
    ['an older push', buildRunAttempt(42), 'late'],
    ['an older tag', buildRunAttempt(42, 'push tag'), 'late'],
    ['an older push that is re-run', buildRunAttempt(42, 'push main', { attempt: 2 }), 'deliberate'],
    ['an older manual dispatch', buildRunAttempt(42, 'workflow_dispatch'), 'deliberate'],
    ['a run of another workflow', buildRunAttempt(1, 'push main', { workflow: 'acme/shop/hotfix.yml' }), 'in-order'],
    ['a runner without run numbers', {}, 'in-order'],
  ])('classifies the order of %s relative to the release of run 43', (_name, runAttempt, expectedOrder) => {
    expect(classifyWorkflowRunOrder(runAttempt, buildRunAttempt(43))).toBe(expectedOrder);
  });

  test('treats a run as in order if an earlier version of the action saved the previous run', () => {
    expect(classifyWorkflowRunOrder(buildRunAttempt(42), {})).toBe('in-order');
  });
});

describe('isCommandForAnotherRollout', () => {
  test.each([
    ['its own run', buildRunAttempt(43), buildRunAttempt(43), false],
    ['an older push', buildRunAttempt(42), buildRunAttempt(43), true],
    ['a newer push', buildRunAttempt(44), buildRunAttempt(43), true],
    ['a tag that promotes the canary of a branch', buildRunAttempt(44, 'push tag'), buildRunAttempt(43), false],
    ['a manual dispatch', buildRunAttempt(42, 'workflow_dispatch'), buildRunAttempt(43), false],
    [
      'a later dispatch of a dispatched release',
      buildRunAttempt(44, 'workflow_dispatch'),
      buildRunAttempt(43, 'workflow_dispatch'),
      false,
    ],
    [
      'the review of an earlier dispatched release',
      buildRunAttempt(42, 'workflow_dispatch'),
      buildRunAttempt(43, 'workflow_dispatch'),
      true,
    ],
    ['an older comment', buildRunAttempt(42, 'issue_comment'), buildRunAttempt(43, 'issue_comment'), false],
    ['a schedule', buildRunAttempt(44, 'schedule'), buildRunAttempt(43), false],
    [
      'the merge of the same pull request',
      buildRunAttempt(44, 'pull_request 7'),
      buildRunAttempt(43, 'pull_request 7'),
      false,
    ],
    [
      'the closing of another pull request',
      buildRunAttempt(44, 'pull_request 8'),
      buildRunAttempt(43, 'pull_request 7'),
      true,
    ],
    [
      'a prerelease that is released',
      buildRunAttempt(44, 'release released'),
      buildRunAttempt(43, 'release prereleased'),
      false,
    ],
    [
      'another workflow',
      buildRunAttempt(42, 'push main', { workflow: 'acme/shop/abort.yml' }),
      buildRunAttempt(43),
      false,
    ],
    ['a rollout of an earlier version of the action', buildRunAttempt(42), {}, false],
  ])('decides whether a command is for another rollout, given %s', (_name, command, owner, isOther) => {
    expect(isCommandForAnotherRollout(command, owner)).toBe(isOther);
  });
});

describe('readWorkflowRunAttempt', () => {
  const ENVIRONMENT = {
    GITHUB_REPOSITORY: 'acme/shop',
    GITHUB_WORKFLOW_REF: `${WORKFLOW}@refs/heads/main`,
    GITHUB_EVENT_NAME: 'push',
    GITHUB_REF: 'refs/heads/main',
    GITHUB_RUN_NUMBER: '43',
    GITHUB_RUN_ATTEMPT: '1',
    GITHUB_JOB: 'canary',
  };

  test('distinguishes a re-run of a step from another job of the same run', () => {
    const first = readWorkflowRunAttempt(ENVIRONMENT, {});

    expect(first.order).toEqual(buildRunAttempt(43).order);
    expect(isLaterAttemptOfStep(readWorkflowRunAttempt({ ...ENVIRONMENT, GITHUB_RUN_ATTEMPT: '2' }, {}), first)).toBe(
      true,
    );
    expect(
      isLaterAttemptOfStep(
        readWorkflowRunAttempt({ ...ENVIRONMENT, GITHUB_RUN_ATTEMPT: '2', GITHUB_JOB: 'finish' }, {}),
        first,
      ),
    ).toBe(false);
  });

  test('orders a `workflow_run` by the run that started it', () => {
    const upstream = { path: '.github/workflows/release.yml', run_number: 42, event: 'push', head_branch: 'main' };
    const environment = { ...ENVIRONMENT, GITHUB_EVENT_NAME: 'workflow_run', GITHUB_RUN_NUMBER: '900' };

    expect(
      classifyWorkflowRunOrder(readWorkflowRunAttempt(environment, { workflow_run: upstream }), buildRunAttempt(43)),
    ).toBe('late');
    expect(
      classifyWorkflowRunOrder(
        readWorkflowRunAttempt(environment, { workflow_run: { ...upstream, run_attempt: 2 } }),
        buildRunAttempt(43),
      ),
    ).toBe('deliberate');
  });

  test('returns no run order without a run number', () => {
    expect(readWorkflowRunAttempt({}, null)).toEqual({});
  });
});
