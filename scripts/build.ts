// Builds dist/: `tsc` to lib/, then three minified bundles: the action's first line, the rest of the action, and the CLI.
// Tests run the bundles in lib/ and leave dist/ alone. Skipped while the sources are those of the last build.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { licencesOf } from './licences.ts';

const root = join(import.meta.dirname, '..');
const stamp = join(root, 'lib/.built');

const sourceHash = (): string => {
  const hash = createHash('sha256');
  const sources = globSync('src/**/*.ts', { cwd: root }).sort();
  for (const file of [
    ...sources,
    'scripts/build.ts',
    'scripts/licences.ts',
    'package-lock.json',
    'tsconfig.json',
    'tsconfig.build.json',
  ]) {
    hash.update(file).update(readFileSync(join(root, file)));
  }
  return hash.digest('hex');
};

const run = (script: string, ...args: readonly string[]): void => {
  execFileSync(process.execPath, [join(root, 'node_modules', script), ...args], { cwd: root, stdio: 'inherit' });
};

const CLIENT = 'node_modules/@kubernetes/client-node';
const GENERATED = /[\\/]gen[\\/](apis|models|types)\b/;

/**
 * Of the Kubernetes client only its kubeconfig is used, whose module asks for the whole generated API: 5 MB that every job
 * would download, and a second to parse. `lib/` finds a copy without it first.
 */
const leaveOutGenerated = (): void => {
  const copy = join(root, 'lib', CLIENT);
  cpSync(join(root, CLIENT), copy, {
    recursive: true,
    filter: (path) => !GENERATED.test(path.slice(root.length)) && !/\.(map|d\.ts)$/.test(path),
  });
  const kept = ["export { createConfiguration } from './configuration.js';", "export * from './servers.js';", ''];
  writeFileSync(join(copy, 'dist/gen/index.js'), kept.join('\n'));
};

/** ncc minifies the file that it begins with, and no part that is loaded later: each is a bundle of its own. */
const bundle = (entry: string, out: string): void =>
  run('@vercel/ncc/dist/ncc/cli.js', 'build', entry, '--minify', '--out', out);

/** The folder with the action's bundle of the sources as they are now. */
export const build = (): string => {
  const hash = sourceHash();
  const built = join(root, 'lib/bundle');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === hash) return built;
  rmSync(join(root, 'lib'), { recursive: true, force: true });
  run('typescript/bin/tsc', '-p', 'tsconfig.build.json');
  leaveOutGenerated();
  bundle('lib/main.js', 'lib/bundle');
  // Where main.ts imports it.
  bundle('lib/action/program.js', 'lib/bundle/action');
  renameSync(join(built, 'action/index.js'), join(built, 'action/program.js'));
  writeFileSync(join(built, 'licenses.txt'), licencesOf('src/main.ts'));
  writeFileSync(join(built, 'post.js'), "import './index.js';\n");
  writeFileSync(stamp, hash);
  return built;
};

/** The same folder with the CLI in `cli/`. It shares no file with the action, which never loads it. */
export const buildWithCli = (): string => {
  const built = build();
  const licences = join(built, 'cli/licenses.txt');
  if (existsSync(licences)) return built;
  bundle('lib/cli/main.js', 'lib/bundle/cli');
  writeFileSync(licences, licencesOf('src/cli/main.ts'));
  return built;
};

/** As a whole, so that whoever runs dist/ meanwhile finds the old one or the new one, and no file of an older build stays. */
const release = (built: string): void => {
  const ready = join(root, 'lib/dist');
  rmSync(ready, { recursive: true, force: true });
  cpSync(built, ready, { recursive: true });
  rmSync(join(root, 'dist'), { recursive: true, force: true });
  renameSync(ready, join(root, 'dist'));
};

if (import.meta.main) release(process.argv.includes('--action-only') ? build() : buildWithCli());
