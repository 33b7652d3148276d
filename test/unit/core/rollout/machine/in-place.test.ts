import { describe, expect, test } from 'vitest';
import type { VersionStatus } from '../../../../../src/base/model/observation.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { reopenSavedRollout } from '../../../../../src/core/rollout/machine/reopen.ts';
import { buildThreeStepPlan } from '../plan.ts';
import { applyObservedEvent, findFirstSimulatedState, hasOpenPoll } from './observing.ts';

// These tests cover the outcomes of `promote-at: last-step` that no simulated scenario reaches by itself.

const findInPlaceState: typeof findFirstSimulatedState = (matches, faults) =>
  findFirstSimulatedState(matches, faults, buildThreeStepPlan({ promoteAt: 'last-step' }));
const updatingStable = findInPlaceState((rollout) => rollout.stage.name === 'stable-ready' && hasOpenPoll(rollout));

const withStatusChanges = (status: VersionStatus | null | undefined, change: Partial<VersionStatus>): VersionStatus => {
  if (status == null) throw new Error('there is no such arm');
  return { ...status, ...change };
};

const applyWakeEvent = (rollout: Rollout, now: number): Rollout => {
  const wake = rollout.effects.pending.find(({ kind }) => kind === 'wake');
  return applyRolloutEvent(rollout, { kind: 'woke', effect: wake?.id ?? -1, now });
};

const getPhaseStageAndWeight = ({ phase, stage, traffic }: Rollout) => [phase, stage.name, traffic.desired.canary];

describe('stable’s update with `promote-at: last-step`', () => {
  test('moves as much traffic as the canary can take off a stable that runs a different digest', () => {
    const { observation } = updatingStable;
    const after = applyObservedEvent(updatingStable, {
      progress: { kind: 'done' },
      stable: withStatusChanges(observation?.stable, { imageIds: ['checkout@sha256:2'] }),
      canary: withStatusChanges(observation?.canary, { imageIds: ['checkout@sha256:1'] }),
    });

    expect(getPhaseStageAndWeight(after)).toEqual(['promoting', 'keep-canary', 6_660]);
    expect(after.reason?.code).toBe('image-moved');
  });

  test('halts with the weights unchanged if stable’s update fails, because its old pods still serve', () => {
    const reason = 'Stable has 0 of 3 pods updated and 3 ready after progressDeadlineSeconds: no room';
    const after = applyObservedEvent(updatingStable, { progress: { kind: 'failed', code: 'promote-failed', reason } });

    expect(getPhaseStageAndWeight(after)).toEqual(['halted', 'stable-ready', 5_000]);
    expect(after.reason?.text).toBe(reason);
  });

  test('halts with the weights unchanged if neither version has a ready pod', () => {
    const { observation } = updatingStable;
    const after = applyObservedEvent(updatingStable, {
      stable: withStatusChanges(observation?.stable, { ready: 0 }),
      canary: withStatusChanges(observation?.canary, { ready: 0 }),
    });

    expect(getPhaseStageAndWeight(after)).toEqual(['halted', 'stable-ready', 5_000]);
  });

  test('keeps the canary’s weight during stable’s update while one canary pod is ready', () => {
    const after = applyObservedEvent(updatingStable, {
      canary: withStatusChanges(updatingStable.observation?.canary, { ready: 1 }),
    });

    expect(getPhaseStageAndWeight(after)).toEqual(['promoting', 'stable-ready', 5_000]);
  });
});

describe('fallback to the canary after a failed update with `promote-at: last-step`', () => {
  const waiting = findInPlaceState(
    (rollout) => rollout.stage.name === 'keep-capacity' && hasOpenPoll(rollout) && rollout.stage.write.kind === 'done',
    { stableErrors: 0.4 },
  );

  test('halts at the weight that the canary’s pods can take if no more of them become ready', () => {
    const observed = applyObservedEvent(waiting, {
      canary: withStatusChanges(waiting.observation?.canary, { replicas: 3 }),
    });
    const after = applyWakeEvent(observed, waiting.stage.since + 121_000);

    expect(getPhaseStageAndWeight(after)).toEqual(['halted', 'keep-capacity', 6_660]);
    expect(after.reason?.text).toContain(waiting.reason?.text ?? 'no first reason');
    expect(after.reason?.text).toMatch(/\b2m\b.*\b2\/3\b/);
  });

  test('continues the fallback to the canary after a lost runner, and ignores a cancel', () => {
    expect(getPhaseStageAndWeight(reopenSavedRollout(waiting, null, waiting.stage.since + 60_000))).toEqual([
      'promoting',
      'keep-capacity',
      6_660,
    ]);
    const cancelled = applyRolloutEvent(waiting, {
      kind: 'cancel-requested',
      now: waiting.stage.since,
      rollbackSent: false,
    });
    expect(getPhaseStageAndWeight(cancelled)).toEqual(getPhaseStageAndWeight(waiting));
  });

  test('updates stable again on `promote` after halting with all traffic on the canary', () => {
    const halted = findInPlaceState(({ phase }) => phase === 'halted', { stableErrors: 0.4 });
    expect(getPhaseStageAndWeight(halted)).toEqual(['halted', 'keep-canary', 10_000]);
    const reopened = reopenSavedRollout(halted, null, halted.record.finishedAt ?? 0);

    const after = applyRolloutEvent(reopened, {
      kind: 'commanded',
      now: (halted.record.finishedAt ?? 0) + 1_000,
      command: { name: 'promote', rolloutId: null, sender: 'octocat', id: null, annotationValue: 'promote' },
    });

    expect(getPhaseStageAndWeight(after)).toEqual(['promoting', 'update-stable', 10_000]);
  });
});

test('checks stable’s readiness again if the runner died while the updated stable was analysed', () => {
  const analysingStable = findInPlaceState(({ stage }) => stage.name === 'return-some');

  expect(
    getPhaseStageAndWeight(reopenSavedRollout(analysingStable, null, analysingStable.stage.since + 60_000)),
  ).toEqual(['promoting', 'stable-ready', 5_000]);
});
