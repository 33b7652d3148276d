// One process in virtual time: is given schedules, answers with what became of them.
import { dirname, join } from 'node:path';
import { startVirtual } from '../sandbox/virtual/index.ts';
import { judge } from './judge.ts';
import type { Question } from './workers.ts';

type Program = () => Promise<void>;

/** All of them share what they do not bring along, which then is compiled once. */
const running: { program: Program } = { program: async () => {} };
const virtual = await startVirtual(() => running.program());

const answer = async ({ source, schedule }: Question): Promise<void> => {
  const { runAction } = (await import(source)) as { readonly runAction: (run: unknown) => Promise<void> };
  const { startActionProcess } = (await import(join(dirname(source), 'start.ts'))) as {
    readonly startActionProcess: () => unknown;
  };
  running.program = () => runAction(startActionProcess());
  process.send?.(await judge(virtual, schedule));
};

process.on('message', (question: Question) => void answer(question));
process.send?.('ready');
