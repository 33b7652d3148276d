import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BIN } from '../../stack/settings.ts';

/** A proxy process in front of the pods, run the way its controller runs it. */
export interface RunningProxy {
  /** The folder for the files that a configuration refers to. */
  readonly folder: string;
  /**
   * Loads a configuration, and resolves to null once no process serves with the previous one. If the proxy rejects it,
   * resolves to the error, and the previous configuration stays.
   */
  load(configuration: string): Promise<string | null>;
  stop(): Promise<void>;
}

export type ProxyProgram = 'nginx' | 'haproxy';

const PROXIES_FOLDER = join(BIN, 'proxies');
const LIBRARY_FOLDERS = ['lib', 'usr/lib'].flatMap((folder) => {
  const parent = join(PROXIES_FOLDER, folder);
  return fs.existsSync(parent) ? fs.readdirSync(parent).map((name) => join(parent, name)) : [];
});
const ENVIRONMENT = { ...process.env, LD_LIBRARY_PATH: LIBRARY_FOLDERS.join(':') };

const getProxyBinaryPath = (program: ProxyProgram): string => {
  const path = join(PROXIES_FOLDER, 'usr/sbin', program);
  if (!fs.existsSync(path)) throw new Error(`${path} is missing: run test/e2e/stack/build.sh proxies`);
  return path;
};

/** Returns the proxy's name and version, such as `nginx 1.22.1`. */
export const readProxyVersion = (program: ProxyProgram): string => {
  const { stdout, stderr } = spawnSync(getProxyBinaryPath(program), ['-v'], { env: ENVIRONMENT, encoding: 'utf8' });
  return `${program} ${/\d+\.\d+\.\d+/.exec(stdout + stderr)?.[0] ?? '?'}`;
};

/** Runs the proxy's configuration check. Returns its error, or null if the configuration is valid. */
const findConfigError = (program: ProxyProgram, args: readonly string[]): string | null => {
  const { status, stdout, stderr } = spawnSync(getProxyBinaryPath(program), args, {
    env: ENVIRONMENT,
    encoding: 'utf8',
  });
  return status === 0 ? null : `${stdout}${stderr}`.trim().split('\n').slice(0, 2).join(' ');
};

const pollUntil = async (description: string, condition: () => boolean): Promise<void> => {
  for (const deadline = Date.now() + 60_000; !condition(); await sleep(5))
    if (Date.now() > deadline) throw new Error(`timed out after a minute waiting for ${description}`);
};

const hasProcessExited = ({ exitCode, signalCode }: ChildProcess): boolean => exitCode !== null || signalCode !== null;

const terminateProcess = async (child: ChildProcess | null): Promise<void> => {
  if (child === null || hasProcessExited(child)) return;
  child.kill('SIGTERM');
  await once(child, 'exit');
};

const createProxyTempFolder = (program: ProxyProgram): string => fs.mkdtempSync(join(tmpdir(), `canary-${program}-`));

const spawnProxy = (program: ProxyProgram, args: readonly string[], folder: string): ChildProcess => {
  const log = fs.openSync(join(folder, 'log'), 'a');
  const child = spawn(getProxyBinaryPath(program), args, { env: ENVIRONMENT, stdio: ['ignore', log, log] });
  fs.closeSync(log);
  const kill = (): boolean => child.kill('SIGTERM');
  process.once('exit', kill);
  child.once('exit', () => process.off('exit', kill));
  return child;
};

/** Lists nginx's worker processes. After a reload, the old workers remain until their last connection has closed. */
const listWorkerPids = ({ pid }: ChildProcess): readonly string[] =>
  fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);

/**
 * Checks each configuration and then reloads nginx with a signal, as F5's controller does:
 * https://github.com/nginx/kubernetes-ingress at 0eb3072, internal/nginx/manager.go
 */
const startNginx = (): RunningProxy => {
  const folder = createProxyTempFolder('nginx');
  const file = join(folder, 'nginx.conf');
  let master: ChildProcess | null = null;
  return {
    folder,
    load: async (configuration) => {
      fs.writeFileSync(file, configuration);
      const args = ['-p', folder, '-c', file];
      const problem = findConfigError('nginx', ['-t', '-q', ...args]);
      if (problem !== null) return problem;
      if (master === null) {
        const started = spawnProxy('nginx', args, folder);
        master = started;
        await pollUntil('the start of nginx', () => listWorkerPids(started).length > 0);
        return null;
      }
      const running = master;
      const oldPids = listWorkerPids(running);
      running.kill('SIGHUP');
      await pollUntil('a reload of nginx', () => {
        const currentPids = listWorkerPids(running);
        return currentPids.length > 0 && !currentPids.some((pid) => oldPids.includes(pid));
      });
      return null;
    },
    stop: async () => {
      await terminateProcess(master);
      fs.rmSync(folder, { recursive: true });
    },
  };
};

/**
 * On a reload, a new HAProxy process takes over the sockets and the old one exits: https://github.com/openshift/router
 * at 4b401a8, images/router/haproxy/reload-haproxy
 */
const startHaproxy = (): RunningProxy => {
  const folder = createProxyTempFolder('haproxy');
  const file = join(folder, 'haproxy.config');
  const socket = join(folder, 'haproxy.sock');
  let running: ChildProcess | null = null;
  return {
    folder,
    load: async (configuration) => {
      fs.writeFileSync(file, configuration);
      const oldProcess = running;
      const takeoverArgs = oldProcess === null ? [] : ['-x', socket, '-sf', `${oldProcess.pid}`];
      const newProcess = spawnProxy('haproxy', ['-db', '-f', file, ...takeoverArgs], folder);
      await pollUntil(
        'a start of haproxy',
        () =>
          hasProcessExited(newProcess) || (oldProcess === null ? fs.existsSync(socket) : hasProcessExited(oldProcess)),
      );
      if (hasProcessExited(newProcess)) return findConfigError('haproxy', ['-c', '-f', file]) ?? 'haproxy exited';
      running = newProcess;
      return null;
    },
    stop: async () => {
      await terminateProcess(running);
      fs.rmSync(folder, { recursive: true });
    },
  };
};

export const startProxyProgram = (program: ProxyProgram): RunningProxy =>
  program === 'nginx' ? startNginx() : startHaproxy();

/** Creates a self-signed certificate for one host name. */
export const createSelfSignedKeyPair = (name: string): { readonly key: string; readonly cert: string } => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-keys-'));
  const [key, cert] = [join(folder, 'key'), join(folder, 'cert')];
  const options = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
  const subject = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=DNS:${name}`];
  execFileSync('openssl', ['req', '-x509', ...options, ...subject, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  const pair = { key: fs.readFileSync(key, 'utf8'), cert: fs.readFileSync(cert, 'utf8') };
  fs.rmSync(folder, { recursive: true });
  return pair;
};
