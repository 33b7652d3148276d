// Builds dist/: `tsc` to lib/, then two minified bundles: what says the first line, and all the rest. Tests run the bundle
// in lib/ and leave dist/ alone. Skipped while the sources are those of the last build.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, globSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const stamp = join(root, 'lib/.built');

const sourceHash = (): string => {
  const hash = createHash('sha256');
  const sources = globSync('src/**/*.ts', { cwd: root }).sort();
  for (const file of [...sources, 'scripts/build.ts', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json']) {
    hash.update(file).update(readFileSync(join(root, file)));
  }
  return hash.digest('hex');
};

const run = (script: string, ...args: readonly string[]): void => {
  execFileSync(process.execPath, [join(root, 'node_modules', script), ...args], { cwd: root, stdio: 'inherit' });
};

interface Locked {
  readonly packages: Readonly<
    Record<
      string,
      { readonly version?: string; readonly license?: string; readonly dev?: boolean; readonly devOptional?: boolean }
    >
  >;
}

/** The licence of every package that may be in the bundle, by the lock file: ncc's own list leaves most of them out. */
const licences = (): string => {
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as Locked;
  const shipped = Object.entries(lock.packages).filter(
    ([path, { dev, devOptional }]) => path !== '' && !dev && !devOptional,
  );
  return shipped
    .filter(([path]) => existsSync(join(root, path)))
    .map(([path, { version = '', license = 'see the package' }]) => {
      const file = readdirSync(join(root, path))
        .sort()
        .find((name) => /^(licen[cs]e|copying)/i.test(name));
      const text =
        file === undefined
          ? ''
          : readFileSync(join(root, path, file), 'utf8')
              .replaceAll('\r\n', '\n')
              .trim();
      return `${path.slice(path.lastIndexOf('node_modules/') + 'node_modules/'.length)} ${version}\n${license}\n\n${text}\n`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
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

/** The folder with the bundle of the sources as they are now. */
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
  writeFileSync(join(built, 'licenses.txt'), licences());
  writeFileSync(join(built, 'post.js'), "import './index.js';\n");
  writeFileSync(stamp, hash);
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

if (import.meta.main) release(build());
