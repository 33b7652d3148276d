import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { SimulationCell } from './cells.ts';
import { addCellTotals, type CellTotals, EMPTY_CELL_TOTALS } from './simulate.ts';

/** A batch of runs of one cell, which a worker simulates in one go. */
export interface SimulationTask {
  readonly cell: number;
  readonly runs: number;
  readonly seed: string;
}

export interface SimulationTaskResult {
  readonly cell: number;
  readonly totals: CellTotals;
}

const RUNS_PER_TASK = 1_000;

/** Gives each task its own seed, so that the result does not depend on the number of workers. */
const splitIntoTasks = (cells: readonly SimulationCell[], seed: string): readonly SimulationTask[] =>
  cells.flatMap(({ runs, noise, scenario, fault }, cell) =>
    Array.from({ length: Math.ceil(runs / RUNS_PER_TASK) }, (_, part): SimulationTask => {
      const name = `${noise}|${scenario.rate}|${scenario.base}|${fault.name}|${part}`;
      return { cell, runs: Math.min(RUNS_PER_TASK, runs - part * RUNS_PER_TASK), seed: `${seed}|${name}` };
    }),
  );

/** Simulates all cells with one worker thread per core. Returns their totals in the order of `cells`. */
export const simulateCellsInParallel = async (
  cells: readonly SimulationCell[],
  seed: string,
): Promise<readonly CellTotals[]> => {
  const queue = [...splitIntoTasks(cells, seed)];
  const totals: CellTotals[] = cells.map(() => EMPTY_CELL_TOTALS);
  const runWorker = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = new Worker(new URL('./worker.ts', import.meta.url), { workerData: cells });
      const sendNextTask = (): void => {
        const task = queue.shift();
        if (task !== undefined) worker.postMessage(task);
        else void worker.terminate().then(() => resolve());
      };
      worker.on('error', reject);
      worker.on('message', ({ cell, totals: taskTotals }: SimulationTaskResult) => {
        totals[cell] = addCellTotals(totals[cell] ?? EMPTY_CELL_TOTALS, taskTotals);
        sendNextTask();
      });
      sendNextTask();
    });
  await Promise.all(Array.from({ length: Math.max(1, availableParallelism()) }, runWorker));
  return totals;
};
