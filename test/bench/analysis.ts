import { parseArgs } from 'node:util';
import { measureFalsePositives } from './analysis/app/equal.ts';
import { FULL_RUNS_PER_CELL, listSimulationCells, SHORT_RUNS_PER_CELL } from './analysis/cells.ts';
import { type BenchmarkGoal, evaluateBenchmarkGoals } from './analysis/goals.ts';
import { simulateCellsInParallel } from './analysis/pool.ts';
import { formatBadReleaseTables, formatGoalTable, formatGoodReleaseTables } from './analysis/table.ts';

/**
 * This benchmark runs simulated releases through the real canary analysis and through models of Flagger and Argo
 * Rollouts. See test/bench/README.md.
 */
const DEFAULT_SEED = 'canary-rollout';

const VERDICTS = ['met', 'missed', 'open', 'impossible'] as const satisfies readonly BenchmarkGoal['verdict'][];

const OPTIONS = {
  short: { type: 'boolean', default: false },
  seed: { type: 'string', default: DEFAULT_SEED },
  /** Runs only the noise models whose name contains this text. `realistic` runs only the realistic application. */
  only: { type: 'string', default: '' },
  /** The first seed of the realistic application. Each of its releases takes the next one. */
  'first-seed': { type: 'string', default: '1' },
} as const;

/** The number of releases of the realistic application for each traffic pattern and exporter. */
const REALISTIC_APP_RUNS = { short: 1, full: 32 } as const;

const runNoiseSimulations = async (isShort: boolean, seed: string, only: string): Promise<void> => {
  const runs = isShort ? SHORT_RUNS_PER_CELL : FULL_RUNS_PER_CELL;
  const cells = listSimulationCells(runs).filter(({ noise }) => noise.includes(only));
  if (cells.length === 0)
    throw new Error(`--only: no noise has "${only}" in its name; test/bench/analysis.md lists them`);
  const startedAt = performance.now();
  const totals = await simulateCellsInParallel(cells, seed);
  const results = cells.map((cell, index) => ({ cell, totals: totals[index] ?? {} }));
  const goals = evaluateBenchmarkGoals(results, isShort);
  const seconds = Math.round((performance.now() - startedAt) / 1_000);
  const { user, system } = process.cpuUsage();
  const cpuSeconds = Math.round((user + system) / 1e6);
  const sampleSizeText = `${runs.good} good and ${runs.bad} bad releases per cell, ${runs.goodWithoutGoal} good releases for noise without a goal, and a fifth as many with short history`;
  process.stdout.write(
    `## Canary analysis, simulated\n\n${isShort ? 'Short' : 'Full'} form: ${sampleSizeText}; seed \`${seed}\`; ${seconds} s, ${cpuSeconds} s of CPU time.\n\n` +
      [formatGoalTable(goals), formatGoodReleaseTables(results), formatBadReleaseTables(results)].join('\n'),
  );
  const counts = VERDICTS.map((name) => `${goals.filter(({ verdict }) => verdict === name).length} ${name}`);
  process.stdout.write(`\nOf ${goals.length} goals: ${counts.join(', ')}.\n`);
};

const { short, seed, only, 'first-seed': firstSeed } = parseArgs({ options: OPTIONS }).values;
if (only !== 'realistic') await runNoiseSimulations(short, seed, only);
if (only === '' || only === 'realistic')
  process.stdout.write(
    `\n${await measureFalsePositives(REALISTIC_APP_RUNS[short ? 'short' : 'full'], Number(firstSeed))}`,
  );
