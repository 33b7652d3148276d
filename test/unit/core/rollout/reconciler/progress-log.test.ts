import { describe, expect, test } from 'vitest';
import type { JournalEntry } from '../../../../../src/base/model/journal.ts';
import type { RolloutEvent } from '../../../../../src/base/model/rollout-events.ts';
import { type RolloutChanges, updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { createStageState } from '../../../../../src/core/rollout/machine/stage.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { createProgressLogger } from '../../../../../src/core/rollout/reconciler/progress-log.ts';
import { buildThreeStepPlan } from '../plan.ts';

/** Logs one event every 5s for 3 minutes, and returns the second and level of each line above debug level. */
const listVisibleLogEntries = (
  buildEvent: (now: number) => RolloutEvent,
  changes: RolloutChanges = {},
): readonly (readonly [number, JournalEntry['level']])[] => {
  const entries: JournalEntry[] = [];
  const log = createProgressLogger((entry) => entries.push(entry), 0);
  const rollout = updateRollout(createInitialRollout(buildThreeStepPlan(), 0), {
    stage: createStageState('canary', 0),
    ...changes,
  });
  for (let now = 5_000; now <= 180_000; now += 5_000) log(rollout, buildEvent(now), rollout);
  return entries.filter(({ level }) => level !== 'debug').map(({ at, level }) => [at / 1000, level]);
};

describe('the progress log', () => {
  test('logs one heartbeat a minute while nothing changes', () => {
    expect(listVisibleLogEntries((now) => ({ kind: 'woke', effect: 1, now }))).toEqual([
      [60, 'info'],
      [120, 'info'],
      [180, 'info'],
    ]);
  });

  test('logs the first heartbeat of a hold early', () => {
    const waits = [{ kind: 'evidence', metric: 'errors', why: 'too few requests' }] as const;
    const entries = listVisibleLogEntries((now) => ({ kind: 'woke', effect: 1, now }), { control: { waits } });

    expect(entries.map(([second]) => second)).toEqual([5, 65, 125]);
  });

  test('logs a repeated warning once a minute', () => {
    expect(listVisibleLogEntries((now) => ({ kind: 'save-failed', effect: 1, now, reason: 'etcd is down' }))).toEqual([
      [5, 'warning'],
      [65, 'warning'],
      [125, 'warning'],
    ]);
  });
});
