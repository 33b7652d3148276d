import { execFile } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { CLI_CHECKOUT_PATH, type Laptop, runOnLaptop } from './laptop.ts';

const runExpectingSuccess = async (laptop: Laptop, command: readonly string[], cwd?: string): Promise<string> => {
  const { code, stdout, stderr } = await laptop.exec(command, { npm_config_update_notifier: 'false' }, cwd).done;
  expect(code, `${command.join(' ')}\n${stderr}`).toBe(0);
  return stdout;
};

/**
 * Installs the package offline with an empty cache, so the test fails if npm needs a dependency or tries to prepare the
 * package.
 */
const expectPackageInstalls = async (
  laptop: Laptop,
  source: string,
  install = ['npm', 'install', '--global'],
): Promise<void> => {
  const prefix = join(laptop.folder, '../prefix');
  await runExpectingSuccess(laptop, [...install, '--offline', '--prefix', prefix, source]);
  const packageFolder = join(prefix, 'lib/node_modules/canary-rollout');

  expect(readdirSync(join(packageFolder, 'dist'))).toEqual(['cli']);
  expect(existsSync(join(packageFolder, 'node_modules'))).toBe(false);
  expect(await runExpectingSuccess(laptop, [join(prefix, 'bin/canary-rollout')])).toMatch(/^Usage: canary-rollout /);
  expect(await runExpectingSuccess(laptop, [join(prefix, 'bin/canary-rollout'), '--version'])).toMatch(
    /^\d+\.\d+\.\d+\n$/,
  );
  // kubectl runs this file for `kubectl canary-rollout`.
  expect(await runExpectingSuccess(laptop, [join(prefix, 'bin/kubectl-canary_rollout'), 'abort', '-h'])).toMatch(
    /^Usage: kubectl canary-rollout abort /,
  );
};

const README_PATH = join(import.meta.dirname, '../../README.md');

/** Uses this machine's registry, which the laptop does not know. Returns the command that runs the new npm. */
const installLatestNpm = async (prefix: string): Promise<string[]> => {
  await promisify(execFile)('npm', ['install', '--no-audit', '--prefix', prefix, 'npm@latest']);
  return [process.execPath, join(prefix, 'node_modules/npm/bin/npm-cli.js')];
};

describe.concurrent('the npm package', () => {
  test('the CLI installs from an `npm pack` tarball', () =>
    runOnLaptop({}, async (laptop) => {
      const file = await runExpectingSuccess(laptop, ['npm', 'pack', '--silent', CLI_CHECKOUT_PATH]);
      await expectPackageInstalls(laptop, `./${file.trim()}`);
    }));

  test.each(['installed', 'latest'])("the README's command installs the CLI with the %s npm", (version) =>
    runOnLaptop({}, async (laptop) => {
      const origin = join(laptop.folder, '../origin');
      for (const name of ['package.json', 'package-lock.json', 'bin', 'dist'])
        cpSync(join(CLI_CHECKOUT_PATH, name), join(origin, name), { recursive: true });
      const git = ['git', '-c', 'user.name=test', '-c', 'user.email=test@example.invalid'];
      for (const args of ['init', 'add .', 'commit -m release', 'tag v1'])
        await runExpectingSuccess(laptop, [...git, ...args.split(' ')], origin);
      const npm = version === 'latest' ? await installLatestNpm(join(laptop.folder, '../npm')) : ['npm'];
      const [, words = ''] = /^npm (install .*) github:/m.exec(readFileSync(README_PATH, 'utf8')) ?? [];
      await expectPackageInstalls(laptop, `git+file://${origin}#v1`, [...npm, ...words.split(' ')]);
    }),
  );

  test('the CLI exits with 2 and a one-line message if Node.js is too old', () =>
    runOnLaptop({}, async (laptop) => {
      const oldNodeShim = laptop.write(
        'old.cjs',
        "Object.defineProperty(process.versions, 'node', { value: '18.20.0' });",
      );
      const { code, stdout, stderr } = await laptop.run(['status'], { NODE_OPTIONS: `--require ${oldNodeShim}` });

      expect([code, stdout]).toEqual([2, '']);
      expect(stderr).toMatch(/^canary-rollout needs Node\.js 26 or later[^\n]*\n$/);
    }));

  test('the CLI still starts on Node.js 24, which pipelines for version 1.1 have', () =>
    runOnLaptop({}, async (laptop) => {
      const shim = laptop.write('old.cjs', "Object.defineProperty(process.versions, 'node', { value: '24.0.0' });");
      const { code, stderr } = await laptop.run(['--version'], { NODE_OPTIONS: `--require ${shim}` });

      expect([code, stderr]).toEqual([0, '']);
    }));
});
