import { type ChildProcess, fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { ScheduleResult } from './check-schedule.ts';
import type { Schedule } from './schedule.ts';

export interface WorkerRequest {
  /** The path of the program's entry point, in src/ or in a copy with a planted defect. */
  readonly source: string;
  readonly schedule: Schedule;
}

/** A child process that runs schedules one after another. */
export interface ExploreWorker {
  readonly ask: (request: WorkerRequest) => Promise<ScheduleResult>;
  readonly end: () => void;
}

const waitForWorkerMessage = (child: ChildProcess): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const onExit = (code: number | null): void => reject(new Error(`a worker exited with ${code}`));
    child.once('exit', onExit);
    child.once('message', (message) => {
      child.off('exit', onExit);
      resolve(message);
    });
  });

const COMPILE_CACHE_FOLDER = join(import.meta.dirname, '../../lib/explore/cache');

const startWorker = async (): Promise<ExploreWorker> => {
  const child = fork(join(import.meta.dirname, 'worker.ts'), {
    env: { ...process.env, NODE_COMPILE_CACHE: COMPILE_CACHE_FOLDER },
  });
  await waitForWorkerMessage(child);
  return {
    ask: (request) => {
      const result = waitForWorkerMessage(child) as Promise<ScheduleResult>;
      child.send(request);
      return result;
    },
    end: () => void child.kill(),
  };
};

export const CPU_COUNT = availableParallelism();

/**
 * Distributes the items over worker processes, one item at a time for each. All workers are stopped at the end, even
 * after an error.
 */
export const runOnWorkers = async <Item>(
  count: number,
  items: readonly Item[],
  work: (worker: ExploreWorker, item: Item) => Promise<void>,
): Promise<void> => {
  const queue = items.values();
  const workers = await Promise.all(Array.from({ length: Math.min(count, items.length) }, startWorker));
  try {
    await Promise.all(
      workers.map(async (worker) => {
        for (const item of queue) await work(worker, item);
      }),
    );
  } finally {
    for (const worker of workers) worker.end();
  }
};
