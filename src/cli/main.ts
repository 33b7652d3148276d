// The entry point of the CLI's bundle. bin/launch.cjs checks the Node version before it loads this.
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runCli } from './program.ts';

// The package root is two levels above both src/cli and dist/cli. The name `package.json` is assembled at run time,
// because the bundler would copy the file into the bundle if it could resolve the path.
const packageRoot = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const { version } = JSON.parse(readFileSync(join(packageRoot, ['package', 'json'].join('.')), 'utf8')) as {
  version: string;
};
const name = basename(process.argv[1] ?? '').startsWith('kubectl-') ? 'kubectl canary-rollout' : 'canary-rollout';

const exitCode = await runCli({ name, version, args: process.argv.slice(2) });
// The process exits explicitly, because open keep-alive connections would keep it running.
process.stderr.write('', () => process.stdout.write('', () => process.exit(exitCode)));
