// A worker process in virtual time, which receives schedules and replies with their results.
import { dirname, join } from 'node:path';
import { startVirtual } from '../sandbox/virtual/index.ts';
import { judge } from './judge.ts';
import type { Question } from './workers.ts';

type Program = () => Promise<void>;

/**
 * The program is swapped for each request. Programs with planted defects share their unchanged modules, which are
 * compiled only once.
 */
const running: { program: Program } = { program: async () => {} };
const virtual = await startVirtual(() => running.program());

const handleWorkerRequest = async ({ source, schedule }: Question): Promise<void> => {
  const { runAction } = (await import(source)) as { readonly runAction: (run: unknown) => Promise<void> };
  const { startActionProcess } = (await import(join(dirname(source), 'start.ts'))) as {
    readonly startActionProcess: () => unknown;
  };
  running.program = () => runAction(startActionProcess());
  process.send?.(await judge(virtual, schedule));
};

process.on('message', (request: Question) => void handleWorkerRequest(request));
process.send?.('ready');
