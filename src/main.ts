import { startActionProcess } from './action/start.ts';

const actionProcess = startActionProcess();
// The rest of the action is a separate bundle that is imported here, so that the first log line appears without waiting
// for it. That bundle takes several times as long to load as the code before this point.
const { runAction } = await import(/* webpackIgnore: true */ './action/program.ts');
await runAction(actionProcess);
