// A worker process in virtual time, which receives schedules and replies with their results.
import { dirname, join } from 'node:path';
import { startVirtualTime } from '../sandbox/virtual/index.ts';
import { runAndCheckSchedule } from './check-schedule.ts';
import type { WorkerRequest } from './workers.ts';

type Program = () => Promise<void>;

/**
 * The program is swapped for each request. Programs with planted defects share their unchanged modules, which are
 * compiled only once.
 */
const running: { program: Program } = { program: async () => {} };
const virtual = await startVirtualTime(() => running.program());

const handleWorkerRequest = async ({ source, schedule }: WorkerRequest): Promise<void> => {
  const { runAction } = (await import(source)) as { readonly runAction: (run: unknown) => Promise<void> };
  const { startActionProcess } = (await import(join(dirname(source), 'start.ts'))) as {
    readonly startActionProcess: () => unknown;
  };
  running.program = () => runAction(startActionProcess());
  process.send?.(await runAndCheckSchedule(virtual, schedule));
};

process.on('message', (request: WorkerRequest) => void handleWorkerRequest(request));
process.send?.('ready');
