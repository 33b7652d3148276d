import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CHECKOUT, type Laptop, onLaptop } from './laptop.ts';

const succeed = async (laptop: Laptop, command: readonly string[], cwd?: string): Promise<string> => {
  const { code, stdout, stderr } = await laptop.exec(command, { npm_config_update_notifier: 'false' }, cwd).done;
  expect(code, `${command.join(' ')}\n${stderr}`).toBe(0);
  return stdout;
};

/** Offline and with an empty cache: it fails if npm needs any dependency, or tries to prepare the package. */
const expectInstalls = async (laptop: Laptop, source: string): Promise<void> => {
  const prefix = join(laptop.folder, '../prefix');
  await succeed(laptop, ['npm', 'install', '--global', '--offline', '--prefix', prefix, source]);
  const installed = join(prefix, 'lib/node_modules/canary-rollout');

  expect(readdirSync(join(installed, 'dist'))).toEqual(['cli']);
  expect(existsSync(join(installed, 'node_modules'))).toBe(false);
  expect(await succeed(laptop, [join(prefix, 'bin/canary-rollout')])).toMatch(/^Usage: canary-rollout /);
  expect(await succeed(laptop, [join(prefix, 'bin/canary-rollout'), '--version'])).toMatch(/^\d+\.\d+\.\d+\n$/);
  // kubectl runs this file for `kubectl canary-rollout`.
  expect(await succeed(laptop, [join(prefix, 'bin/kubectl-canary_rollout'), 'abort', '-h'])).toMatch(
    /^Usage: kubectl canary-rollout abort /,
  );
};

describe.concurrent('the package', () => {
  test('installs from npm pack', () =>
    onLaptop({}, async (laptop) => {
      const file = await succeed(laptop, ['npm', 'pack', '--silent', CHECKOUT]);
      await expectInstalls(laptop, `./${file.trim()}`);
    }));

  test('installs from a git URL', () =>
    onLaptop({}, async (laptop) => {
      const origin = join(laptop.folder, '../origin');
      for (const name of ['package.json', 'package-lock.json', 'bin', 'dist'])
        cpSync(join(CHECKOUT, name), join(origin, name), { recursive: true });
      const git = ['git', '-c', 'user.name=test', '-c', 'user.email=test@example.invalid'];
      for (const args of ['init', 'add .', 'commit -m release', 'tag v1'])
        await succeed(laptop, [...git, ...args.split(' ')], origin);
      await expectInstalls(laptop, `git+file://${origin}#v1`);
    }));

  test('says in one line that Node is too old', () =>
    onLaptop({}, async (laptop) => {
      const old = laptop.write('old.cjs', "Object.defineProperty(process.versions, 'node', { value: '18.20.0' });");
      const { code, stdout, stderr } = await laptop.run(['status'], { NODE_OPTIONS: `--require ${old}` });

      expect([code, stdout]).toEqual([2, '']);
      expect(stderr).toMatch(/^canary-rollout needs Node\.js 24 or later[^\n]*\n$/);
    }));
});
