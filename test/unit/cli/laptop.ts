// A user's machine: an empty folder and home, a kubeconfig for the sandbox, and the CLI as a real process.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { GOOD, inShop, type Shop, type ShopOptions } from '../../acceptance/shop.ts';
import { type Pty, startInPty } from './pty.ts';

export const CHECKOUT = resolve(process.env['CLI_CHECKOUT'] ?? '.');
const CLI = [process.execPath, join(CHECKOUT, 'bin/canary-rollout.cjs')];

export const RELEASE = ['checkout', '--image', GOOD, '--weights', '50', '--drain', '1s'] as const;

type Variables = Readonly<Record<string, string>>;

export interface Finished {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Piped {
  readonly child: ChildProcess;
  readonly done: Promise<Finished>;
  /** Resolves when stdout or stderr matches, or the process ends. */
  prints(pattern: RegExp): Promise<unknown>;
}

export interface Laptop {
  readonly folder: string;
  /** Returns the absolute path. */
  write(path: string, text: string): string;
  /** Any program, with pipes instead of a terminal. */
  exec(command: readonly string[], env?: Variables, cwd?: string): Piped;
  start(args: readonly string[], env?: Variables, cwd?: string): Piped;
  run(args: readonly string[], env?: Variables, cwd?: string): Promise<Finished>;
  terminal(args: readonly string[], env?: Variables): Pty;
}

const piped = ([program = '', ...args]: readonly string[], env: Variables, cwd: string): Piped => {
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (chunk: string) => {
      output[name] += chunk;
      child.emit('printed');
    });
  const done = once(child, 'close').then(([code]) => ({ code, ...output }));
  const prints = async (pattern: RegExp): Promise<void> => {
    while (!pattern.test(`${output.stdout}${output.stderr}`)) await once(child, 'printed');
  };
  return { child, done, prints: (pattern) => Promise.race([prints(pattern), done]) };
};

export const onLaptop = async (base: Variables, body: (laptop: Laptop) => Promise<void>): Promise<void> => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'canary-laptop-')));
  const folder = join(home, 'repo');
  mkdirSync(join(folder, '.git'), { recursive: true });
  const PATH = `${dirname(process.execPath)}:${process.env['PATH']}`;
  const cache = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? home };
  const variables = { PATH, HOME: home, TMPDIR: home, USER: 'ada', ...cache, ...base };
  const stops: (() => void)[] = [];
  const exec: Laptop['exec'] = (command, env = {}, cwd = folder) => {
    const started = piped(command, { ...variables, ...env }, cwd);
    stops.push(() => started.child.kill('SIGKILL'));
    return started;
  };
  const start: Laptop['start'] = (args, env, cwd) => exec([...CLI, ...args], env, cwd);
  const terminal: Laptop['terminal'] = (args, env = {}) => {
    const pty = startInPty([...CLI, ...args], { cwd: folder, env: { ...variables, ...env } });
    stops.push(pty.hangUp);
    return pty;
  };
  const write: Laptop['write'] = (path, text) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
    return join(folder, path);
  };
  try {
    await body({ folder, write, exec, start, terminal, run: (...all) => start(...all).done });
  } finally {
    for (const stop of stops) stop();
    rmSync(home, { recursive: true, force: true });
  }
};

export const withCluster = (options: ShopOptions, body: (laptop: Laptop, shop: Shop) => Promise<void>) =>
  inShop(options, (shop) => onLaptop({ KUBECONFIG: shop.kubeconfigPath }, (laptop) => body(laptop, shop)));

export const stableImage = (shop: Shop): string | undefined =>
  /"image":"([^"]+)"/.exec(JSON.stringify(shop.object('Deployment', 'checkout').spec))?.[1];
