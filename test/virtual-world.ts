import { startVirtualTime } from './sandbox/virtual/index.ts';
// The action imports this module lazily. It is preloaded here, because the virtual clock runs ahead while a module
// loads.
import '../src/front-ends/action/migrate.ts';
import { runAction } from '../src/front-ends/action/program.ts';
import { startActionProcess } from '../src/front-ends/action/start.ts';

/** The action, running in virtual time. The process has a single virtual clock. */
export const virtualAction = await startVirtualTime(() => runAction(startActionProcess()));
