import { describe, expect, test } from 'vitest';
import {
  type DeciderName,
  INDEPENDENT_NOISE,
  listSimulationCells,
  NO_FAULT,
  SHORT_RUNS_PER_CELL,
  type SimulationCell,
} from '../analysis/cells.ts';
import { type BenchmarkGoal, evaluateBenchmarkGoals } from '../analysis/goals.ts';
import { type CellResult, computeCellWaldBound, computeHarmLimit } from '../analysis/results.ts';
import { addCellTotals, type DeciderTotals, simulateCell } from '../analysis/simulate.ts';
import { formatBadReleaseTables, formatGoalTable, formatGoodReleaseTables } from '../analysis/table.ts';

const RUNS = 20_000;

const buildTotals = (changes: Partial<DeciderTotals>): DeciderTotals => ({
  runs: RUNS,
  rolledBack: 0,
  atOnce: 0,
  held: 0,
  reaction: 0,
  promotion: 0,
  harmed: 0,
  harmedSquares: 0,
  phi: RUNS,
  tolerance: RUNS,
  ...changes,
});

const buildHarmTotals = (mean: number): Partial<DeciderTotals> => ({
  harmed: mean * RUNS,
  harmedSquares: mean ** 2 * RUNS,
});

/** Builds the totals of a perfect action, or of a rival that slowly rolls back every release. */
const buildPerfectTotals = (cell: SimulationCell, decider: DeciderName): DeciderTotals => {
  const result = { cell, totals: {} };
  if (decider !== 'ours') return buildTotals({ rolledBack: RUNS, ...buildHarmTotals(30 * cell.scenario.rate) });
  if (cell.fault.name === NO_FAULT.name) return buildTotals({ promotion: 300 * RUNS });
  return buildTotals({
    rolledBack: RUNS,
    atOnce: RUNS,
    reaction: 5 * RUNS,
    ...buildHarmTotals(computeCellWaldBound(result).harmed),
  });
};

const buildResultsWithChanges = (
  change: (cell: SimulationCell) => Partial<DeciderTotals> | null,
): readonly CellResult[] =>
  listSimulationCells(SHORT_RUNS_PER_CELL).map((cell) => {
    const entries = cell.deciders.map((decider) => [decider, buildPerfectTotals(cell, decider)] as const);
    const actionTotals = { ...buildPerfectTotals(cell, 'ours'), ...change(cell) };
    return { cell, totals: { ...Object.fromEntries(entries), ours: actionTotals } };
  });

const matchesCell = (cell: SimulationCell, noise: string, rate: number, base: number, fault: string): boolean =>
  cell.noise === noise && cell.scenario.rate === rate && cell.scenario.base === base && cell.fault.name === fault;

const listUnmetGoals = (results: readonly CellResult[], isShort = false): readonly string[] =>
  evaluateBenchmarkGoals(results, isShort).flatMap(({ goal, verdict }) =>
    verdict === 'met' ? [] : [`${goal}: ${verdict}`],
  );

const getGoalByPrefix = (goals: readonly BenchmarkGoal[], prefix: string): BenchmarkGoal => {
  const match = goals.find(({ goal }) => goal.startsWith(prefix));
  if (match === undefined) throw new Error(`no goal ${prefix}`);
  return match;
};

describe("the benchmark's goal table", () => {
  test('a perfect decider meets every benchmark goal', () => {
    expect(listUnmetGoals(buildResultsWithChanges(() => null))).toEqual([]);
  });

  test('a missed goal names its worst cell, and counts the other cells over the limit', () => {
    const results = buildResultsWithChanges((cell) => {
      if (matchesCell(cell, 'clumps of 3', 100, 0.01, 'good')) return { rolledBack: 400 };
      return matchesCell(cell, 'clumps of 3', 10, 0.01, 'good') ? { rolledBack: 300 } : null;
    });

    expect(
      getGoalByPrefix(evaluateBenchmarkGoals(results, false), 'G1 good releases rolled back: clumps of 3'),
    ).toEqual({
      goal: 'G1 good releases rolled back: clumps of 3',
      limit: '≤ 1 %',
      measured: '2 %',
      where: 'clumps of 3, 100/s, 1 % (and 1 more)',
      cells: 6,
      verdict: 'missed',
    });
  });

  test.each([
    ['G1 good releases rolled back: independent', 'good', { rolledBack: 201 }],
    ['G3 50 % failing: rolled back at the first look, from 100/s on', '50 %', { atOnce: 0.98 * RUNS }],
    ['G4 bad releases missed, where the plan brings 9.5 N* requests', '5x', { rolledBack: 0.94 * RUNS }],
    ['G5 good releases ever held: independent', 'good', { held: 601 }],
  ])('reports this goal as missed just beyond its limit: %s', (goal, fault, change) => {
    const results = buildResultsWithChanges((cell) =>
      matchesCell(cell, INDEPENDENT_NOISE, 1000, 0.01, fault) ? change : null,
    );

    expect(listUnmetGoals(results)).toEqual([`${goal}: missed`]);
  });

  test("misses goal G2 if the harm exceeds 2.2 times Wald's bound plus one poll's harm", () => {
    const buildResultsAtHarmFactor = (factor: number): readonly CellResult[] =>
      buildResultsWithChanges((cell) =>
        matchesCell(cell, INDEPENDENT_NOISE, 1000, 0.001, '3x')
          ? buildHarmTotals(factor * computeHarmLimit({ cell, totals: {} }))
          : null,
      );

    expect(listUnmetGoals(buildResultsAtHarmFactor(0.99))).toEqual([]);
    expect(listUnmetGoals(buildResultsAtHarmFactor(1.01))).toEqual(['G2 users harmed: 3x: missed']);
  });

  test('marks a goal as impossible if no decider could meet it', () => {
    const results = buildResultsWithChanges((cell) =>
      matchesCell(cell, INDEPENDENT_NOISE, 10, 0.01, '5x') ? buildHarmTotals(101) : null,
    );

    expect(listUnmetGoals(results)).toContain('G6 fewer harmed than by Flagger 1: 5x: missed');
    const resultsWithLowFlaggerHarm = results.map((result) =>
      result.cell.scenario.rate === 10 && result.totals['Flagger 1'] !== undefined
        ? {
            ...result,
            totals: { ...result.totals, 'Flagger 1': buildTotals({ rolledBack: RUNS, ...buildHarmTotals(4) }) },
          }
        : result,
    );
    expect(listUnmetGoals(resultsWithLowFlaggerHarm)).toContain('G6 fewer harmed than by Flagger 1: 5x: impossible');
  });

  test('fails goal G6 if Flagger rolls back fewer good releases than the action', () => {
    const results = buildResultsWithChanges(() => null).map((result) =>
      result.cell.fault.name === NO_FAULT.name && result.totals['Flagger 1'] !== undefined
        ? {
            ...result,
            totals: { ...result.totals, ours: buildTotals({ rolledBack: 100 }), 'Flagger 1': buildTotals({}) },
          }
        : result,
    );

    expect(listUnmetGoals(results).every((text) => text.startsWith('G6'))).toBe(true);
    expect(listUnmetGoals(results)).toHaveLength(6);
  });

  test('the short form leaves a goal open if there are too few runs to decide', () => {
    const results = buildResultsWithChanges((cell) =>
      matchesCell(cell, INDEPENDENT_NOISE, 1000, 0.01, 'good')
        ? { runs: 500, rolledBack: 8, promotion: 1, phi: 500 }
        : null,
    );

    expect(listUnmetGoals(results, true)).toEqual(['G1 good releases rolled back: independent: open']);
    expect(listUnmetGoals(results, false)).toEqual(['G1 good releases rolled back: independent: missed']);
  });

  test('prints the result tables for every request rate, without NaN or undefined values', () => {
    const results = buildResultsWithChanges(() => null);

    const text = [
      formatGoalTable(evaluateBenchmarkGoals(results, false)),
      formatGoodReleaseTables(results),
      formatBadReleaseTables(results),
    ].join('\n');

    expect(text).not.toMatch(/NaN|undefined|Infinity/);
    for (const { cell } of results) expect(text).toContain(`${cell.scenario.rate}/s`);
    expect(text.match(/^\| 1000\/s, 1 %, 50 %/gm)).toHaveLength(1);
  });
});

describe('the simulation', () => {
  const cell = listSimulationCells(SHORT_RUNS_PER_CELL).find((candidate) =>
    matchesCell(candidate, INDEPENDENT_NOISE, 100, 0.01, '5x'),
  );
  if (cell === undefined) throw new Error('no such cell');

  test('the simulation gives the same totals for the same seed, and different ones for another', () => {
    const first = simulateCell(cell, 30, 'a');

    expect(simulateCell(cell, 30, 'a')).toEqual(first);
    expect(simulateCell(cell, 30, 'b')).not.toEqual(first);
    expect(Object.values(first).map(({ runs }) => runs)).toEqual([30, 30, 30, 30, 30]);
  });

  test('adds up the totals of two batches per decider', () => {
    const sum = addCellTotals(
      { ours: buildTotals({ harmed: 2 }) },
      { ours: buildTotals({ harmed: 3 }), 'Argo 0': buildTotals({ held: 1 }) },
    );

    expect(sum.ours).toMatchObject({ runs: 2 * RUNS, harmed: 5 });
    expect(sum['Argo 0']).toMatchObject({ runs: RUNS, held: 1 });
  });

  test('the action harms far fewer requests than Flagger and Argo at a 5x error rate', () => {
    const { ours, 'Flagger 1': flagger, 'Argo 3': argo } = simulateCell(cell, 100, 'five times');

    expect(ours?.rolledBack).toBe(100);
    expect(3 * (ours?.harmed ?? 0)).toBeLessThan(flagger?.harmed ?? 0);
    expect(20 * (ours?.harmed ?? 0)).toBeLessThan(argo?.harmed ?? 0);
  });
});
