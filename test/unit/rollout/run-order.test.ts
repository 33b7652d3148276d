import { describe, expect, test } from 'vitest';
import { readRunAttempt } from '../../../src/github/context.ts';
import { classifyRunOrder, isCommandForAnotherRollout, isLaterAttemptOfStep } from '../../../src/model/run-order.ts';

const WORKFLOW = 'acme/shop/.github/workflows/release.yml';

const run = (number: number, trigger = 'push main', more: { workflow?: string; attempt?: number } = {}) => ({
  order: { workflow: more.workflow ?? WORKFLOW, number, trigger },
  attempt: more.attempt ?? 1,
  step: 'release',
});

describe('a release that meets the release of run 43', () => {
  test.each([
    ['a newer push', run(44), 'in-order'],
    ['another job of the same run', run(43), 'in-order'],
    ['an older push', run(42), 'late'],
    ['an older tag', run(42, 'push tag'), 'late'],
    ['an older push that is re-run', run(42, 'push main', { attempt: 2 }), 'deliberate'],
    ['an older manual dispatch', run(42, 'workflow_dispatch'), 'deliberate'],
    ['a run of another workflow', run(1, 'push main', { workflow: 'acme/shop/hotfix.yml' }), 'in-order'],
    ['a runner without run numbers', {}, 'in-order'],
  ])('%s', (_name, one, arrival) => {
    expect(classifyRunOrder(one, run(43))).toBe(arrival);
  });

  test('is in order when an earlier version of the action saved that run', () => {
    expect(classifyRunOrder(run(42), {})).toBe('in-order');
  });
});

describe('a command is for another rollout', () => {
  test.each([
    ['its own run', run(43), run(43), false],
    ['an older push', run(42), run(43), true],
    ['a newer push', run(44), run(43), true],
    ['a tag that promotes the canary of a branch', run(44, 'push tag'), run(43), false],
    ['a manual dispatch', run(42, 'workflow_dispatch'), run(43), false],
    ['a later dispatch of a dispatched release', run(44, 'workflow_dispatch'), run(43, 'workflow_dispatch'), false],
    ['the review of an earlier dispatched release', run(42, 'workflow_dispatch'), run(43, 'workflow_dispatch'), true],
    ['an older comment', run(42, 'issue_comment'), run(43, 'issue_comment'), false],
    ['a schedule', run(44, 'schedule'), run(43), false],
    ['the merge of the same pull request', run(44, 'pull_request 7'), run(43, 'pull_request 7'), false],
    ['the closing of another pull request', run(44, 'pull_request 8'), run(43, 'pull_request 7'), true],
    ['a prerelease that is released', run(44, 'release released'), run(43, 'release prereleased'), false],
    ['another workflow', run(42, 'push main', { workflow: 'acme/shop/abort.yml' }), run(43), false],
    ['a rollout of an earlier version of the action', run(42), {}, false],
  ])('%s', (_name, command, owner, isOther) => {
    expect(isCommandForAnotherRollout(command, owner)).toBe(isOther);
  });
});

describe('the runner', () => {
  const ENVIRONMENT = {
    GITHUB_REPOSITORY: 'acme/shop',
    GITHUB_WORKFLOW_REF: `${WORKFLOW}@refs/heads/main`,
    GITHUB_EVENT_NAME: 'push',
    GITHUB_REF: 'refs/heads/main',
    GITHUB_RUN_NUMBER: '43',
    GITHUB_RUN_ATTEMPT: '1',
    GITHUB_JOB: 'canary',
  };

  test('tells a re-run of a step from another job of the run', () => {
    const first = readRunAttempt(ENVIRONMENT, {});

    expect(first.order).toEqual(run(43).order);
    expect(isLaterAttemptOfStep(readRunAttempt({ ...ENVIRONMENT, GITHUB_RUN_ATTEMPT: '2' }, {}), first)).toBe(true);
    expect(
      isLaterAttemptOfStep(
        readRunAttempt({ ...ENVIRONMENT, GITHUB_RUN_ATTEMPT: '2', GITHUB_JOB: 'finish' }, {}),
        first,
      ),
    ).toBe(false);
  });

  test('orders a `workflow_run` by the run that started it', () => {
    const upstream = { path: '.github/workflows/release.yml', run_number: 42, event: 'push', head_branch: 'main' };
    const environment = { ...ENVIRONMENT, GITHUB_EVENT_NAME: 'workflow_run', GITHUB_RUN_NUMBER: '900' };

    expect(classifyRunOrder(readRunAttempt(environment, { workflow_run: upstream }), run(43))).toBe('late');
    expect(
      classifyRunOrder(readRunAttempt(environment, { workflow_run: { ...upstream, run_attempt: 2 } }), run(43)),
    ).toBe('deliberate');
  });

  test('gives no order without a run number', () => {
    expect(readRunAttempt({}, null)).toEqual({});
  });
});
