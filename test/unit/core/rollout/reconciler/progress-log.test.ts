import { describe, expect, test } from 'vitest';
import type { JournalEntry } from '../../../../../src/base/model/journal.ts';
import type { RolloutEvent } from '../../../../../src/base/model/rollout-events.ts';
import { createStageState } from '../../../../../src/core/rollout/machine/stage.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { createProgressLogger } from '../../../../../src/core/rollout/reconciler/progress-log.ts';
import { buildThreeStepPlan } from '../plan.ts';

/** Logs one event every 5s for 3 minutes, and returns the second and level of each line above debug level. */
const listVisibleLogEntries = (
  buildEvent: (now: number) => RolloutEvent,
): readonly (readonly [number, JournalEntry['level']])[] => {
  const entries: JournalEntry[] = [];
  const log = createProgressLogger((entry) => entries.push(entry), 0);
  const rollout = { ...createInitialRollout(buildThreeStepPlan(), 0), stage: createStageState('canary', 0) };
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

  test('logs a repeated warning once a minute', () => {
    expect(listVisibleLogEntries((now) => ({ kind: 'save-failed', effect: 1, now, reason: 'etcd is down' }))).toEqual([
      [5, 'warning'],
      [65, 'warning'],
      [125, 'warning'],
    ]);
  });
});
