import { expect, test } from 'vitest';
import {
  type ControllerStatus,
  type ReleaseCommands,
  UNNOTICED_STATUS,
} from '../../../../../src/base/model/controller.ts';
import type { Reason } from '../../../../../src/base/model/reason.ts';
import { applyControllerStatus } from '../../../../../src/releases/controllers/machine/apply-status.ts';
import { buildTestRollout } from '../../../../fakes/rollout.ts';

type Poll = readonly [seconds: number, status: Partial<ControllerStatus>];

const FAILED: Reason = { code: 'metric-failed', text: '', metric: null };
const ABORTED: Reason = { ...FAILED, code: 'aborted-by-user' };
const atStep = (seconds: number, stepIndex: number): Poll => [seconds, { phase: 'stepping', stepIndex }];
const rolledBack = (seconds: number, reason: Reason): Poll => [seconds, { phase: 'rolled-back', reason }];

/** Applies the polls to a release that is at the first of five 60-second steps at time 0. */
const applyPolls = (polls: readonly Poll[], sent: Partial<ReleaseCommands> = {}) => {
  let rollout = buildTestRollout({ step: -1, record: { steps: [] } });
  for (const [seconds, status] of [atStep(0, 0), ...polls]) {
    const state = { status: { ...UNNOTICED_STATUS, ...status }, availableCommands: [] };
    rollout = applyControllerStatus(rollout, state, { commands: [], abortReason: null, ...sent }, seconds * 1000);
  }
  return rollout;
};

test.each<[string, Poll[], string[]]>([
  ['an unobserved step passed if it had time to run', [atStep(60, 2)], ['passed', 'passed', 'running']],
  ['an unobserved step was skipped if it had too little time', [atStep(59, 2)], ['passed', 'skipped', 'running']],
  ['a return to an earlier step discards the records', [atStep(60, 1), atStep(70, 0)], ['running']],
  ['a restart discards the first step', [[10, { phase: 'starting' }]], []],
  ['a stuck release keeps its step open', [[10, { phase: 'stuck' }]], ['running']],
  ['an observed rollback fails the step', [rolledBack(30, FAILED)], ['failed']],
  ['a rollback after a gap does not blame the last observed step', [rolledBack(31, FAILED)], ['aborted']],
  ["a user's abort does not fail the step", [rolledBack(10, ABORTED)], ['aborted']],
])('%s', (_, polls, verdicts) =>
  expect(applyPolls(polls).record.steps.map(({ verdict }) => verdict)).toEqual(verdicts),
);

test.each([
  [null, 'skipped'],
  ['denied', 'passed'],
])('after `promote` with the rejection %s, the steps count as %s', (rejection, expected) => {
  const commands = [
    {
      name: 'promote',
      rejection,
      id: '1',
      rolloutId: null,
      sender: null,
      at: 0,
      annotationValue: '',
      isAcknowledged: true,
    },
  ] as const;
  const { steps } = applyPolls([[600, { phase: 'promoted' }]], { commands }).record;
  expect(steps.map(({ verdict }) => verdict)).toEqual(Array(5).fill(expected));
});

test.each([
  ['starting', 'rolling-back', FAILED],
  ['promoting', 'promoting', FAILED],
  ['promoted', 'promoted', null],
  ['rolled-back', 'rolled-back', FAILED],
  ['superseded', 'rolled-back', ABORTED],
] as const)("after this action's abort, the controller's phase %s is reported as %s", (phase, expected, reason) =>
  expect(applyPolls([[10, { phase, reason: ABORTED }]], { abortReason: FAILED })).toMatchObject({
    phase: expected,
    reason,
  }),
);

test.each([
  ['returning', FAILED, ABORTED, FAILED],
  ['returning', ABORTED, FAILED, FAILED],
  ['stuck', FAILED, ABORTED, ABORTED],
] as const)('a release that was %s with %j and ends with %j reports %j', (phase, reason, lastReason, expected) =>
  expect(applyPolls([[10, { phase, reason }], rolledBack(20, lastReason)]).reason).toEqual(expected),
);
