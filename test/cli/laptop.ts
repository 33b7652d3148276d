// Simulates a user's machine: an empty repository and home folder, a kubeconfig for the sandbox, and the CLI as a real
// process.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { GOOD_IMAGE, inShop, type Shop, type ShopOptions } from '../acceptance/harness/shop.ts';
import { type Pty, startInPty } from './pty.ts';

export const CLI_CHECKOUT_PATH = resolve(process.env['CLI_CHECKOUT'] ?? '.');
export const CLI_COMMAND = [process.execPath, join(CLI_CHECKOUT_PATH, 'bin/canary-rollout.cjs')];

export const GOOD_RELEASE_ARGS = ['checkout', '--image', GOOD_IMAGE, '--weights', '50', '--drain', '1s'] as const;

type EnvironmentVariables = Readonly<Record<string, string>>;

export interface FinishedProcess {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface PipedProcess {
  readonly child: ChildProcess;
  readonly done: Promise<FinishedProcess>;
  /** Resolves when stdout or stderr matches the pattern, or when the process ends. */
  prints(pattern: RegExp): Promise<unknown>;
}

export interface Laptop {
  readonly folder: string;
  /** Writes a file relative to the repository, and returns its absolute path. */
  write(path: string, text: string): string;
  /** Starts any program, with pipes instead of a terminal. */
  exec(command: readonly string[], env?: EnvironmentVariables, cwd?: string): PipedProcess;
  start(args: readonly string[], env?: EnvironmentVariables, cwd?: string): PipedProcess;
  run(args: readonly string[], env?: EnvironmentVariables, cwd?: string): Promise<FinishedProcess>;
  terminal(args: readonly string[], env?: EnvironmentVariables): Pty;
}

const spawnWithPipes = (
  [program = '', ...args]: readonly string[],
  env: EnvironmentVariables,
  cwd: string,
): PipedProcess => {
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (chunk: string) => {
      output[name] += chunk;
      child.emit('printed');
    });
  const done = once(child, 'close').then(([code]) => ({ code, ...output }));
  const waitForOutput = async (pattern: RegExp): Promise<void> => {
    while (!pattern.test(`${output.stdout}${output.stderr}`)) await once(child, 'printed');
  };
  return { child, done, prints: (pattern) => Promise.race([waitForOutput(pattern), done]) };
};

export const runOnLaptop = async (
  baseEnv: EnvironmentVariables,
  body: (laptop: Laptop) => Promise<void>,
): Promise<void> => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'canary-laptop-')));
  const folder = join(home, 'repo');
  mkdirSync(join(folder, '.git'), { recursive: true });
  const PATH = `${dirname(process.execPath)}:${process.env['PATH']}`;
  const cache = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? home };
  const variables = { PATH, HOME: home, TMPDIR: home, USER: 'ada', ...cache, ...baseEnv };
  const cleanups: (() => void)[] = [];
  const exec: Laptop['exec'] = (command, env = {}, cwd = folder) => {
    const running = spawnWithPipes(command, { ...variables, ...env }, cwd);
    cleanups.push(() => running.child.kill('SIGKILL'));
    return running;
  };
  const start: Laptop['start'] = (args, env, cwd) => exec([...CLI_COMMAND, ...args], env, cwd);
  const terminal: Laptop['terminal'] = (args, env = {}) => {
    const pty = startInPty([...CLI_COMMAND, ...args], { cwd: folder, env: { ...variables, ...env } });
    cleanups.push(pty.hangUp);
    return pty;
  };
  const write: Laptop['write'] = (path, text) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
    return join(folder, path);
  };
  try {
    await body({ folder, write, exec, start, terminal, run: (...startArgs) => start(...startArgs).done });
  } finally {
    for (const cleanup of cleanups) cleanup();
    rmSync(home, { recursive: true, force: true });
  }
};

export const withLaptopAndCluster = (options: ShopOptions, body: (laptop: Laptop, shop: Shop) => Promise<void>) =>
  inShop(options, (shop) => runOnLaptop({ KUBECONFIG: shop.kubeconfigPath }, (laptop) => body(laptop, shop)));

export const readStableImage = (shop: Shop): string | undefined =>
  /"image":"([^"]+)"/.exec(JSON.stringify(shop.object('Deployment', 'checkout').spec))?.[1];
