import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { POD_NETWORK } from './settings.ts';

export const IN_NAMESPACE_ENV = 'CANARY_E2E_NAMESPACE';

/**
 * Gives the stack a loopback-only network, private mounts, and processes that end with the first one. This needs root,
 * or a user namespace where the system allows one.
 */
const UNSHARE_FLAGS = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'] as const;

const canUnshareWith = (flags: readonly string[]): boolean => spawnSync('unshare', [...flags, 'true']).status === 0;

const selectUnshareFlags = (): readonly string[] => {
  const candidates = process.getuid?.() === 0 ? [UNSHARE_FLAGS] : [['--map-root-user', ...UNSHARE_FLAGS]];
  const flags = candidates.find(canUnshareWith);
  if (!flags) {
    throw new Error(
      'the end-to-end tests need Linux namespaces: run them as root, or allow unprivileged user namespaces ' +
        '(unshare --map-root-user --net --mount --pid --fork true must work)',
    );
  }
  return flags;
};

/** True if `enterLinuxNamespace` started this process. */
export const isInLinuxNamespace = (): boolean => process.env[IN_NAMESPACE_ENV] === '1';

/** Mounts a private /dev/shm, brings loopback up, and makes every pod IP a local address. */
const setUpNetworkAndShm = (): void => {
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/dev/shm']);
  execFileSync('ip', ['link', 'set', 'lo', 'up']);
  execFileSync('ip', ['route', 'add', 'local', POD_NETWORK, 'dev', 'lo']);
};

/**
 * Returns true inside the Linux namespaces. Outside, it restarts this script inside them, forwards its exit code, and
 * returns false. A run's traffic is thus isolated from the rest of the machine and from other runs.
 */
export const enterLinuxNamespace = (script: string): boolean => {
  if (isInLinuxNamespace()) {
    setUpNetworkAndShm();
    return true;
  }
  const command = [process.execPath, ...process.execArgv, script, ...process.argv.slice(2)];
  const child = spawn('unshare', [...selectUnshareFlags(), ...command], {
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, [IN_NAMESPACE_ENV]: '1' },
  });
  // `unshare` ignores these signals, and PID 1 of a namespace does not receive them. Closing the IPC channel notifies
  // the child instead.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.connected && child.disconnect());
  child.on('error', (error) => console.error(`unshare cannot be started: ${error.message}`));
  child.on('exit', (code) => {
    process.exitCode = code ?? 1;
  });
  return false;
};

/** Inside the Linux namespaces, calls back when the outer process is interrupted or exits. */
export const onParentDisconnect = (callback: () => void): void => {
  process.once('disconnect', callback);
  process.channel?.unref(); // The IPC channel must not keep a finished run alive.
};
