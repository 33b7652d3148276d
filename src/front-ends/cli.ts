// The entry point of the CLI's bundle. bin/launch.cjs checks the Node version before it loads this.
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { runCli } from './cli/program.ts';

// The package root is two levels above both src/front-ends and dist/cli.
const packageFile = new URL('../../package.json', import.meta.url);
const { version } = JSON.parse(readFileSync(packageFile, 'utf8')) as { version: string };
const programName = basename(process.argv[1] ?? '').startsWith('kubectl-')
  ? 'kubectl canary-rollout'
  : 'canary-rollout';

void runCli({ programName, version, args: process.argv.slice(2) }).then((exitCode) => {
  // The process exits explicitly, because open keep-alive connections would keep it running.
  process.stderr.write('', () => process.stdout.write('', () => process.exit(exitCode)));
});
