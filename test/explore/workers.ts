import { type ChildProcess, fork } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Judged } from './judge.ts';
import type { Schedule } from './schedule.ts';

export interface Question {
  /** The file of the program, as it is or with a defect. */
  readonly source: string;
  readonly schedule: Schedule;
}

/** Plays one schedule after the other in a process of its own. */
export interface Worker {
  readonly ask: (question: Question) => Promise<Judged>;
  readonly end: () => void;
}

const answerOf = (child: ChildProcess): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const gone = (code: number | null): void => reject(new Error(`a worker ended with ${code}`));
    child.once('exit', gone);
    child.once('message', (message) => {
      child.off('exit', gone);
      resolve(message);
    });
  });

const CACHE = join(import.meta.dirname, '../../lib/explore/cache');

const startWorker = async (): Promise<Worker> => {
  const child = fork(join(import.meta.dirname, 'worker.ts'), { env: { ...process.env, NODE_COMPILE_CACHE: CACHE } });
  await answerOf(child);
  return {
    ask: (question) => {
      const answer = answerOf(child) as Promise<Judged>;
      child.send(question);
      return answer;
    },
    end: () => void child.kill(),
  };
};

export const CORES = availableParallelism();

/** Works a list off, one item at a time in each process; all of them end, whatever happens. */
export const withWorkers = async <Item>(
  count: number,
  items: readonly Item[],
  work: (worker: Worker, item: Item) => Promise<void>,
): Promise<void> => {
  const waiting = items.values();
  const workers = await Promise.all(Array.from({ length: Math.min(count, items.length) }, startWorker));
  try {
    await Promise.all(
      workers.map(async (worker) => {
        for (const item of waiting) await work(worker, item);
      }),
    );
  } finally {
    for (const worker of workers) worker.end();
  }
};
