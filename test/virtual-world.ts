import { startVirtual } from './sandbox/virtual/index.ts';
// The program loads it late, and while a module is loaded the clock runs away.
import '../src/action/migrate.ts';
import { runAction } from '../src/action/program.ts';
import { startActionProcess } from '../src/action/start.ts';

/** The action in virtual time, of which the process has one. */
export const virtual = await startVirtual(() => runAction(startActionProcess()));
