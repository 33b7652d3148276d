import { startActionProcess } from './action/start.ts';

const actionProcess = startActionProcess();
// The rest of the action is a separate bundle, because it takes several times as long to load as everything that runs
// before the first log line.
const { runAction } = await import(/* webpackIgnore: true */ './action/program.ts');
await runAction(actionProcess);
