import { start } from './action/start.ts';

const run = start();
// Loading all the rest takes several times as long as everything before the first line: it is a bundle of its own.
const { program } = await import(/* webpackIgnore: true */ './action/program.ts');
await program(run);
