import { parentPort, workerData } from 'node:worker_threads';
import type { Cell } from './cells.ts';
import type { Done, Task } from './pool.ts';
import { simulate } from './simulate.ts';

const cells = workerData as readonly Cell[];

parentPort?.on('message', ({ cell, runs, seed }: Task) => {
  const simulationCell = cells[cell];
  if (simulationCell === undefined) throw new Error(`no cell ${cell}`);
  const result: Done = { cell, totals: simulate(simulationCell, runs, seed) };
  parentPort?.postMessage(result);
});
