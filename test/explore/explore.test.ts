import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runAction } from '../../src/action/program.ts';
import { startActionProcess } from '../../src/action/start.ts';
import { startVirtual } from '../sandbox/virtual/index.ts';
import { DEFECTS } from './defects.ts';
import { draw } from './draw.ts';
import type { Judged } from './judge.ts';
import { judge } from './judge.ts';
import { changed } from './plant.ts';
import type { Schedule } from './schedule.ts';
import { shrink } from './shrink.ts';
import { linesOf } from './words.ts';

/** A few of many; `npm run explore` plays as many as there is time for. */
const SEEDS = [30, 61];

const virtual = await startVirtual(() => runAction(startActionProcess()));

describe('a release with random trouble', () => {
  test.each(SEEDS)('keeps every promise: seed %i', async (seed) => {
    const judged = await judge(virtual, draw(seed));

    expect(judged.broken, [...linesOf(judged.schedule), ...judged.lines].join('\n')).toEqual([]);
  });

  test('may leave the next one to go back for weights that somebody edits under it', async () => {
    const happenings = [
      { moment: 'preparing', afterMs: 337, act: { kind: 'kill', hasPost: false } },
      { moment: 'progressing', afterMs: 0, act: { kind: 'change', what: 'weights edited' } },
    ] as const;
    const judged = await judge(virtual, { ...draw(168), happenings });

    expect(judged.ended).toContain('rescue 1 (run) rolled-back, route-changed');
    expect(judged.broken).toEqual([]);
  });

  test('is the same to the byte, whatever ran before it', async () => {
    const hashes = async (seeds: readonly number[]): Promise<ReadonlyMap<number, string>> => {
      const found = new Map<number, string>();
      for (const seed of seeds) found.set(seed, (await judge(virtual, draw(seed))).hash);
      return found;
    };
    const [forth, back] = [await hashes([3, 61]), await hashes([61, 3])];

    expect([...back].sort()).toEqual([...forth].sort());
    expect(new Set(forth.values()).size).toBe(2);
  });
});

describe('a planted defect', () => {
  test.each(DEFECTS.map((defect) => [defect.name, defect] as const))('still has its place: %s', (_, defect) => {
    const text = readFileSync(join(import.meta.dirname, '../..', defect.file), 'utf8');

    expect(changed(text, defect)).not.toBe(text);
  });

  test('whose place is gone, or no longer one, is an error', () => {
    const defect = { name: 'a', file: 'b.ts', find: 'c', put: 'd' };

    expect(() => changed('', defect)).toThrow(/b\.ts has the text 0 times, not once: c/);
    expect(() => changed('c c', defect)).toThrow(/2 times/);
  });
});

describe('the shortest schedule', () => {
  const says = 'a promise';
  /** Broken by a kill, whatever else happens. */
  const ask = async (schedule: Schedule): Promise<Judged> => ({
    schedule,
    broken: schedule.happenings.some(({ act }) => act.kind === 'kill') ? [{ says, seen: '' }] : [],
    hash: '',
    ended: '',
    lines: [],
  });

  test('has only what the broken promise needs', async () => {
    const kill = { moment: 'progressing', afterMs: 900, act: { kind: 'kill', hasPost: true } } as const;
    const edit = { moment: 'preparing', afterMs: 0, act: { kind: 'change', what: 'weights edited' } } as const;
    const drawn = { ...draw(1), happenings: [edit, kill, edit] };
    const shortest = await shrink(ask, await ask(drawn), says, 100);

    expect(shortest.schedule.happenings).toEqual([{ ...kill, afterMs: 0 }]);
    expect(shortest.schedule.shape.weights).toEqual([20, 60]);
  });

  test('is looked for no longer than allowed', async () => {
    const drawn = { ...draw(1), happenings: [] };

    expect((await shrink(ask, await ask(drawn), says, 0)).schedule).toBe(drawn);
  });
});
