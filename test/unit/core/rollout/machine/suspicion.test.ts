import { expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { buildRolloutAtFirstWeight, ROLLOUT_START, recordCounterTotals, withCurrentStep } from '../metric-polls.ts';

const HOUR = 3_600_000;

/** Builds a rollout at the end of its step, with 2/100 failures on the canary and 2/1,900 on stable. */
const buildRolloutWithSuspectMetric = (): Rollout => {
  const afterFirstPoll = recordCounterTotals(withCurrentStep(buildRolloutAtFirstWeight(), 0), 1, {
    canary: [0, 0],
    stable: [0, 0],
  });
  const rollout = recordCounterTotals(afterFirstPoll, 30, { canary: [2, 100], stable: [2, 1_900] });
  return { ...rollout, stage: { ...rollout.stage, heldMs: 30_000, countedUntil: ROLLOUT_START + 30_000 } };
};

const applyStartedEvent = (rollout: Rollout, now: number): Rollout =>
  applyRolloutEvent(rollout, { kind: 'started', now });

test('counts the time that a metric holds the weight from the end of the step’s interval', () => {
  const waiting = updateRollout(buildRolloutWithSuspectMetric(), {
    analysis: { stepExtensionCountedUntil: ROLLOUT_START + 30_000 },
  });

  expect(applyStartedEvent(waiting, ROLLOUT_START + 42_000).analysis.stepExtensionMs).toBe(12_000);
});

test('does not count time without an active run towards the limit on holding the weight', () => {
  const interrupted = updateRollout(buildRolloutWithSuspectMetric(), {
    analysis: { stepExtensionCountedUntil: ROLLOUT_START + 30_000 },
  });
  const resumed = updateRollout(interrupted, {
    control: { pausedBetweenJobsMs: HOUR },
    stage: { ...interrupted.stage, since: ROLLOUT_START + HOUR },
  });

  expect(applyStartedEvent(resumed, ROLLOUT_START + HOUR + 2_000).analysis.stepExtensionMs).toBe(2_000);
});

test.each([
  ['scale', 'progressing'],
  ['capacity', 'promoting'],
  ['all-traffic', 'promoting'],
] as const)('a suspect metric blocks the stage %s, which would lead to a higher weight', (name, phase) => {
  const rollout = buildRolloutWithSuspectMetric();
  const stage = { ...rollout.stage, name, since: ROLLOUT_START + 30_000 };
  const held = applyStartedEvent({ ...rollout, phase, stage }, ROLLOUT_START + 35_000);

  expect([held.stage.name, held.analysis.stepExtensionMs]).toEqual([name, 5_000]);
  expect(held.control.waits).toEqual([expect.objectContaining({ kind: 'evidence', metric: 'errors' })]);
});
