import { expect, test } from 'vitest';
import { NO_EVIDENCE } from '../../../../../src/core/analysis/statistics/evidence.ts';
import { applyRolloutEvent } from '../../../../../src/core/rollout/machine/decide.ts';
import { reopenSavedRollout } from '../../../../../src/core/rollout/machine/reopen.ts';
import { buildThreeStepPlan } from '../plan.ts';
import { runSimulatedRollout } from '../walk.ts';
import { NO_SIMULATED_FAULTS } from '../world.ts';

test('a `promote` after a failed stable was fixed discards the old evidence and updates stable again', () => {
  const { rollout } = runSimulatedRollout(buildThreeStepPlan(), { ...NO_SIMULATED_FAULTS, stableErrors: 0.4 });
  const now = (rollout.record.finishedAt ?? 0) + 600_000;
  const command = {
    name: 'promote',
    rolloutId: null,
    sender: 'octocat',
    id: 'c1',
    annotationValue: 'promote',
  } as const;
  const after = applyRolloutEvent(reopenSavedRollout(rollout, null, now), { kind: 'commanded', now, command });
  const listEvidence = ({ analysis }: typeof rollout) =>
    analysis.metrics.flatMap(({ streams }) => streams.map((stream) => stream.evidence));

  expect([rollout.phase, rollout.reason?.code]).toEqual(['halted', 'promote-failed']);
  expect(listEvidence(rollout)).not.toEqual([NO_EVIDENCE]);
  expect(after.stage.name).toBe('update-stable');
  expect(listEvidence(after)).toEqual([NO_EVIDENCE]);
});
