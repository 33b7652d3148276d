// Builds dist/. `tsc` compiles to lib/. ncc then bundles the action's startup code and the rest of the action, and
// `bundle-cli.ts` the CLI. Tests use the bundles in lib/ and do not touch dist/. The build is skipped if the sources
// are unchanged.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundleCli } from './bundle-cli.ts';
import { writeSbomAndLicences } from './bundled-packages.ts';

const root = join(import.meta.dirname, '..');
const stampFile = join(root, 'lib/.built');

const computeSourceHash = (): string => {
  const hash = createHash('sha256');
  const sources = globSync('src/**/*.ts', { cwd: root }).sort();
  for (const file of [
    ...sources,
    'scripts/build.ts',
    'scripts/bundle-cli.ts',
    'scripts/bundled-packages.ts',
    'package-lock.json',
    'tsconfig.json',
    'tsconfig.build.json',
  ]) {
    hash.update(file).update(readFileSync(join(root, file)));
  }
  return hash.digest('hex');
};

const runNodeTool = (script: string, ...args: readonly string[]): void => {
  execFileSync(process.execPath, [join(root, 'node_modules', script), ...args], { cwd: root, stdio: 'inherit' });
};

const KUBE_CLIENT_PATH = 'node_modules/@kubernetes/client-node';
const GENERATED_API_PATH = /[\\/]gen[\\/](apis|models|types)\b/;

/**
 * Only the Kubernetes client's kubeconfig module is used, but it imports the whole generated API: 5 MB for every job to
 * download, and a second to parse. Code in `lib/` resolves to this copy without it.
 */
const copyKubeClientWithoutApi = (): void => {
  const copy = join(root, 'lib', KUBE_CLIENT_PATH);
  cpSync(join(root, KUBE_CLIENT_PATH), copy, {
    recursive: true,
    filter: (path) => !GENERATED_API_PATH.test(path.slice(root.length)) && !/\.(map|d\.ts)$/.test(path),
  });
  const indexLines = ["export { createConfiguration } from './configuration.js';", "export * from './servers.js';", ''];
  writeFileSync(join(copy, 'dist/gen/index.js'), indexLines.join('\n'));
};

/** A module in webpack's statistics: https://webpack.js.org/api/stats/#module-objects */
interface WebpackModule {
  readonly nameForCondition?: string | null;
  /** The modules that were concatenated into this one. */
  readonly modules?: readonly WebpackModule[];
}

/**
 * Returns the files that went into the bundle. ncc minifies only the entry file, and not chunks that are loaded later,
 * so each part is a separate bundle.
 */
const bundleWithNcc = (entry: string, out: string): readonly string[] => {
  const statsFile = join(root, 'lib/stats.json');
  runNodeTool('@vercel/ncc/dist/ncc/cli.js', 'build', entry, '--minify', '--out', out, '--stats-out', statsFile);
  const listFiles = ({ nameForCondition, modules = [] }: WebpackModule): readonly string[] =>
    [nameForCondition ?? [], modules.flatMap(listFiles)].flat();
  const { chunks } = JSON.parse(readFileSync(statsFile, 'utf8'));
  rmSync(statsFile);
  return chunks.flatMap(listFiles);
};

/** Builds the action's bundle unless it is up to date, and returns its folder. */
export const buildActionBundle = (): string => {
  const hash = computeSourceHash();
  const bundleFolder = join(root, 'lib/bundle');
  if (existsSync(stampFile) && readFileSync(stampFile, 'utf8') === hash) return bundleFolder;
  rmSync(join(root, 'lib'), { recursive: true, force: true });
  runNodeTool('typescript/bin/tsc', '-p', 'tsconfig.build.json');
  copyKubeClientWithoutApi();
  const startupFiles = bundleWithNcc('lib/front-ends/action.js', 'lib/bundle');
  // action.ts imports the program from this path.
  const programFiles = bundleWithNcc('lib/front-ends/action/program.js', 'lib/bundle/action');
  renameSync(join(bundleFolder, 'action/index.js'), join(bundleFolder, 'action/program.js'));
  writeSbomAndLicences(bundleFolder, 'action', [...startupFiles, ...programFiles]);
  writeFileSync(join(bundleFolder, 'post.js'), "import './index.js';\n");
  writeFileSync(stampFile, hash);
  return bundleFolder;
};

/**
 * Builds the action's bundle, and adds the CLI in `cli/`. The CLI shares no file with the action, which never loads it.
 */
export const buildActionAndCliBundles = async (): Promise<string> => {
  const bundleFolder = buildActionBundle();
  const cliFolder = join(bundleFolder, 'cli');
  if (existsSync(join(cliFolder, 'licenses.txt'))) return bundleFolder;
  writeSbomAndLicences(cliFolder, 'cli', await bundleCli(join(root, 'lib/front-ends/cli.js'), cliFolder));
  return bundleFolder;
};

/** Replaces dist/ as a whole, so that a concurrent run never sees a mix of two builds, and no old file remains. */
const replaceDistFolder = (bundleFolder: string): void => {
  const stagingFolder = join(root, 'lib/dist');
  rmSync(stagingFolder, { recursive: true, force: true });
  cpSync(bundleFolder, stagingFolder, { recursive: true });
  rmSync(join(root, 'dist'), { recursive: true, force: true });
  renameSync(stagingFolder, join(root, 'dist'));
};

if (import.meta.main)
  replaceDistFolder(process.argv.includes('--action-only') ? buildActionBundle() : await buildActionAndCliBundles());
