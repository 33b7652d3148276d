import { startActionProcess } from './action/start.ts';

const actionProcess = startActionProcess();
// Most of the action is in a separate bundle, which is imported only here so that the first log line appears sooner.
// That bundle takes several times as long to load as the code above.
const { runAction } = await import(/* webpackIgnore: true */ './action/program.ts');
await runAction(actionProcess);
