import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BIN } from '../../stack/settings.ts';

/** A proxy in front of the pods, as a controller runs it. */
export interface Plane {
  /** Where it keeps what a configuration names. */
  readonly folder: string;
  /** Takes a configuration in, and resolves when nothing serves by the one before. Text: it was refused, and that one stays. */
  load(configuration: string): Promise<string | null>;
  stop(): Promise<void>;
}

export type Program = 'nginx' | 'haproxy';

const ROOT = join(BIN, 'proxies');
const LIBRARIES = ['lib', 'usr/lib'].flatMap((folder) => {
  const inside = join(ROOT, folder);
  return fs.existsSync(inside) ? fs.readdirSync(inside).map((name) => join(inside, name)) : [];
});
const ENVIRONMENT = { ...process.env, LD_LIBRARY_PATH: LIBRARIES.join(':') };

const pathOf = (program: Program): string => {
  const path = join(ROOT, 'usr/sbin', program);
  if (!fs.existsSync(path)) throw new Error(`${path} is missing: run test/e2e/stack/build.sh proxies`);
  return path;
};

/** `nginx 1.22.1`. */
export const versionOf = (program: Program): string => {
  const { stdout, stderr } = spawnSync(pathOf(program), ['-v'], { env: ENVIRONMENT, encoding: 'utf8' });
  return `${program} ${/\d+\.\d+\.\d+/.exec(stdout + stderr)?.[0] ?? '?'}`;
};

/** What a check of a configuration says; null: it is good. */
const problemOf = (program: Program, args: readonly string[]): string | null => {
  const { status, stdout, stderr } = spawnSync(pathOf(program), args, { env: ENVIRONMENT, encoding: 'utf8' });
  return status === 0 ? null : `${stdout}${stderr}`.trim().split('\n').slice(0, 2).join(' ');
};

const until = async (what: string, holds: () => boolean): Promise<void> => {
  for (const deadline = Date.now() + 60_000; !holds(); await sleep(5))
    if (Date.now() > deadline) throw new Error(`${what} did not happen within a minute`);
};

const hasEnded = ({ exitCode, signalCode }: ChildProcess): boolean => exitCode !== null || signalCode !== null;

const end = async (child: ChildProcess | null): Promise<void> => {
  if (child === null || hasEnded(child)) return;
  child.kill('SIGTERM');
  await once(child, 'exit');
};

const folderOf = (program: Program): string => fs.mkdtempSync(join(tmpdir(), `canary-${program}-`));

const start = (program: Program, args: readonly string[], folder: string): ChildProcess => {
  const log = fs.openSync(join(folder, 'log'), 'a');
  const child = spawn(pathOf(program), args, { env: ENVIRONMENT, stdio: ['ignore', log, log] });
  fs.closeSync(log);
  const kill = (): boolean => child.kill('SIGTERM');
  process.once('exit', kill);
  child.once('exit', () => process.off('exit', kill));
  return child;
};

/** Its worker processes: after a reload the old ones are there until their last connection has ended. */
const workersOf = ({ pid }: ChildProcess): readonly string[] =>
  fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);

/** Reloaded by a signal, after a check, as by F5's controller: https://github.com/nginx/kubernetes-ingress at 0eb3072, internal/nginx/manager.go */
const startNginx = (): Plane => {
  const folder = folderOf('nginx');
  const file = join(folder, 'nginx.conf');
  let master: ChildProcess | null = null;
  return {
    folder,
    load: async (configuration) => {
      fs.writeFileSync(file, configuration);
      const args = ['-p', folder, '-c', file];
      const problem = problemOf('nginx', ['-t', '-q', ...args]);
      if (problem !== null) return problem;
      if (master === null) {
        const started = start('nginx', args, folder);
        master = started;
        await until('the start of nginx', () => workersOf(started).length > 0);
        return null;
      }
      const running = master;
      const before = workersOf(running);
      running.kill('SIGHUP');
      await until('a reload of nginx', () => {
        const now = workersOf(running);
        return now.length > 0 && !now.some((pid) => before.includes(pid));
      });
      return null;
    },
    stop: async () => {
      await end(master);
      fs.rmSync(folder, { recursive: true });
    },
  };
};

/** A new process takes the sockets over, and the old one ends: https://github.com/openshift/router at 4b401a8, images/router/haproxy/reload-haproxy */
const startHaproxy = (): Plane => {
  const folder = folderOf('haproxy');
  const file = join(folder, 'haproxy.config');
  const socket = join(folder, 'haproxy.sock');
  let running: ChildProcess | null = null;
  return {
    folder,
    load: async (configuration) => {
      fs.writeFileSync(file, configuration);
      const old = running;
      const over = old === null ? [] : ['-x', socket, '-sf', `${old.pid}`];
      const next = start('haproxy', ['-db', '-f', file, ...over], folder);
      await until('a start of haproxy', () => hasEnded(next) || (old === null ? fs.existsSync(socket) : hasEnded(old)));
      if (hasEnded(next)) return problemOf('haproxy', ['-c', '-f', file]) ?? 'it ended';
      running = next;
      return null;
    },
    stop: async () => {
      await end(running);
      fs.rmSync(folder, { recursive: true });
    },
  };
};

export const startPlane = (program: Program): Plane => (program === 'nginx' ? startNginx() : startHaproxy());

/** A certificate that is its own CA, for one name. */
export const certificateFor = (name: string): { readonly key: string; readonly cert: string } => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-keys-'));
  const [key, cert] = [join(folder, 'key'), join(folder, 'cert')];
  const options = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
  const subject = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=DNS:${name}`];
  execFileSync('openssl', ['req', '-x509', ...options, ...subject, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  const pair = { key: fs.readFileSync(key, 'utf8'), cert: fs.readFileSync(cert, 'utf8') };
  fs.rmSync(folder, { recursive: true });
  return pair;
};
