import { parentPort, workerData } from 'node:worker_threads';
import type { SimulationCell } from './cells.ts';
import type { SimulationTask, SimulationTaskResult } from './pool.ts';
import { simulateCell } from './simulate.ts';

const cells = workerData as readonly SimulationCell[];

parentPort?.on('message', ({ cell, runs, seed }: SimulationTask) => {
  const simulationCell = cells[cell];
  if (simulationCell === undefined) throw new Error(`no cell ${cell}`);
  const result: SimulationTaskResult = { cell, totals: simulateCell(simulationCell, runs, seed) };
  parentPort?.postMessage(result);
});
