import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runAction } from '../../src/front-ends/action/program.ts';
import { startActionProcess } from '../../src/front-ends/action/start.ts';
import { startVirtualTime } from '../sandbox/virtual/index.ts';
import type { ScheduleResult } from './check-schedule.ts';
import { runAndCheckSchedule } from './check-schedule.ts';
import { DEFECTS } from './defects.ts';
import { describeSchedule } from './describe-schedule.ts';
import { drawSchedule } from './draw.ts';
import { applyDefect } from './plant.ts';
import type { Schedule } from './schedule.ts';
import { shrinkSchedule } from './shrink.ts';

/** A small sample of seeds. `npm run explore` runs as many as there is time for. */
const SEEDS = [30, 56, 61, 109, 168];

const virtual = await startVirtualTime(() => runAction(startActionProcess()));

describe('a release with random faults', () => {
  test.each(SEEDS)('violates no invariant in a release with random faults: seed %i', async (seed) => {
    const result = await runAndCheckSchedule(virtual, drawSchedule(seed));

    expect(result.violations, [...describeSchedule(result.schedule), ...result.lines].join('\n')).toEqual([]);
  });

  test('rolls back the recovery release if its weights are edited, without violating an invariant', async () => {
    const events = [
      { moment: 'preparing', afterMs: 337, action: { kind: 'kill', hasPost: false } },
      { moment: 'progressing', afterMs: 0, action: { kind: 'change', change: 'weights edited' } },
    ] as const;
    const result = await runAndCheckSchedule(virtual, { ...drawSchedule(168), events });

    expect(result.ended).toContain('rescue 1 (run) rolled-back, route-changed');
    expect(result.violations).toEqual([]);
  });

  test('counts the users that another client sends to the canary before the first step', async () => {
    const events = [
      { moment: 'preparing', afterMs: 2_400, action: { kind: 'change', change: 'weights edited' } },
    ] as const;
    const result = await runAndCheckSchedule(virtual, { ...drawSchedule(62), events });

    expect(result.ended).toContain('run 1 (run) rolled-back, weight-not-confirmed');
    expect(result.violations).toEqual([]);
  });

  test('gives a byte-identical trace for a seed, whatever ran before it', async () => {
    const hashSeeds = async (seeds: readonly number[]): Promise<ReadonlyMap<number, string>> => {
      const hashBySeed = new Map<number, string>();
      for (const seed of seeds) hashBySeed.set(seed, (await runAndCheckSchedule(virtual, drawSchedule(seed))).hash);
      return hashBySeed;
    };
    const [forward, reversed] = [await hashSeeds([3, 61]), await hashSeeds([61, 3])];

    expect([...reversed].sort()).toEqual([...forward].sort());
    expect(new Set(forward.values()).size).toBe(2);
  });
});

describe('planted defects', () => {
  test.each(DEFECTS.map((defect) => [defect.name, defect] as const))(
    'finds the source text that a planted defect replaces: %s',
    (_, defect) => {
      const text = readFileSync(join(import.meta.dirname, '../..', defect.file), 'utf8');

      expect(applyDefect(text, defect)).not.toBe(text);
    },
  );

  test("throws if a defect's text is missing from its file, or occurs more than once", () => {
    const defect = { name: 'a', file: 'b.ts', find: 'c', put: 'd' };

    expect(() => applyDefect('', defect)).toThrow(/b\.ts has the text 0 times, not once: c/);
    expect(() => applyDefect('c c', defect)).toThrow(/2 times/);
  });
});

describe('schedule shrinking', () => {
  const invariantName = 'an invariant';
  /** A fake run whose invariant is violated by a kill event, whatever else happens. */
  const runSchedule = async (schedule: Schedule): Promise<ScheduleResult> => ({
    schedule,
    violations: schedule.events.some(({ action }) => action.kind === 'kill')
      ? [{ description: invariantName, observed: '' }]
      : [],
    hash: '',
    ended: '',
    lines: [],
  });

  test('shrinks a schedule to only the events that violate the invariant', async () => {
    const kill = { moment: 'progressing', afterMs: 900, action: { kind: 'kill', hasPost: true } } as const;
    const edit = { moment: 'preparing', afterMs: 0, action: { kind: 'change', change: 'weights edited' } } as const;
    const schedule = { ...drawSchedule(1), events: [edit, kill, edit] };
    const shortest = await shrinkSchedule(runSchedule, await runSchedule(schedule), invariantName, 100);

    expect(shortest.schedule.events).toEqual([{ ...kill, afterMs: 0 }]);
    expect(shortest.schedule.shape.weights).toEqual([20, 60]);
  });

  test('returns the schedule unshrunk if no attempts are allowed', async () => {
    const schedule = { ...drawSchedule(1), events: [] };

    expect((await shrinkSchedule(runSchedule, await runSchedule(schedule), invariantName, 0)).schedule).toBe(schedule);
  });
});
