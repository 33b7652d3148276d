// The entry point of the CLI's bundle. bin/launch.cjs checks the Node version before it loads this.
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { program } from './program.ts';

// Two levels up from src/cli and from dist/cli. The bundler would copy a file whose path it can work out.
const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))));
const { version } = JSON.parse(readFileSync(join(root, ['package', 'json'].join('.')), 'utf8')) as { version: string };
const name = basename(process.argv[1] ?? '').startsWith('kubectl-') ? 'kubectl canary-rollout' : 'canary-rollout';

const code = await program({ name, version, args: process.argv.slice(2) });
// Open keep-alive connections must not keep the process alive.
process.stderr.write('', () => process.stdout.write('', () => process.exit(code)));
