// Runs a real Kubernetes control plane with fake nodes and real traffic, in its own network namespace. As a command, it
// starts the stack, runs COMMAND or a shell in it, and then stops it.
//
//    node test/e2e/stack/stack.ts [--seed WORD] [COMMAND...]

import { execFile, spawn } from 'node:child_process';
import fs from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import {
  startApiserver,
  startControllerManagerAndScheduler,
  startEtcd,
  startKwok,
  startPodFarm,
  startPrometheus,
  startTraefik,
} from './components.ts';
import { waitForCrds } from './established.ts';
import { readApiServerCertificate, type TokensByUser, writeKeysAndTokens, writeKubeconfigs } from './identity.ts';
import { enterLinuxNamespace, onParentDisconnect } from './namespace.ts';
import { buildDefaultCertificateObjects, buildInitialStackObjects } from './objects.ts';
import { withoutClientValidation } from './oldest.ts';
import { createProcessSupervisor, type ProcessSupervisor } from './processes.ts';
import {
  BIN,
  GATEWAY_URL,
  getAuditLogPath,
  getManifestsFolder,
  getStackKubeconfigPath,
  PORT,
  PROMETHEUS_URL,
  SCRAPE_INTERVAL,
  type StackFolders,
} from './settings.ts';

export interface Stack {
  readonly folders: StackFolders;
  readonly kubeconfig: string;
  readonly auditLog: string;
  /** The API server's certificate, in PEM format. */
  readonly certificate: string;
  /** The token of the `harness` user, which is a cluster admin. */
  readonly token: string;
  readonly processes: ProcessSupervisor;
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Stops all processes, and removes the log folder unless `keepLogs` is set. */
  stop(options: { readonly keepLogs: boolean }): Promise<void>;
}

const isEndpointOk = async (port: number, path: string): Promise<boolean> =>
  (await fetch(`http://127.0.0.1:${port}${path}`)).ok;

const isApiServerReady = (): Promise<boolean> =>
  new Promise((resolve) => {
    // `/readyz` needs no credentials, and the certificate is not known yet.
    https
      .get(
        { port: PORT.api, host: '127.0.0.1', path: '/readyz', rejectUnauthorized: false, agent: false },
        (response) => {
          response.resume();
          resolve(response.statusCode === 200);
        },
      )
      .on('error', () => resolve(false));
  });

const createKubectlRunner =
  (kubeconfig: string): Stack['kubectl'] =>
  async (args, input) => {
    const running = promisify(execFile)(
      join(BIN, 'kubectl'),
      ['--kubeconfig', kubeconfig, ...withoutClientValidation(args)],
      {
        maxBuffer: 64 * 2 ** 20,
      },
    );
    running.child.stdin?.end(input ?? '');
    return (await running).stdout.trim();
  };

const createStackFolders = (): StackFolders => {
  const run = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-e2e-'));
  const data = fs.mkdtempSync(join(fs.existsSync('/dev/shm') ? '/dev/shm' : run, 'canary-rollout-data-'));
  for (const path of [join(run, 'logs'), join(data, 'etcd')]) fs.mkdirSync(path, { mode: 0o700 });
  return { run, data };
};

const startControlPlane = async (processes: ProcessSupervisor, folders: StackFolders): Promise<TokensByUser> => {
  const tokens = writeKeysAndTokens(folders);
  startEtcd(processes, folders);
  await processes.until('etcd to be healthy', () => isEndpointOk(PORT.etcd, '/health'));
  startApiserver(processes, folders);
  await processes.until('the API server to be ready', isApiServerReady, 60_000);
  writeKubeconfigs(folders, tokens);
  startControllerManagerAndScheduler(processes, folders);
  startKwok(processes, folders);
  return tokens;
};

const startDataPlane = async (
  processes: ProcessSupervisor,
  folders: StackFolders,
  seed: string,
  kubectl: Stack['kubectl'],
  { definitions: extraCrdFolders = [], scrapeInterval = SCRAPE_INTERVAL }: StackOptions,
): Promise<void> => {
  startPodFarm(processes, folders, seed);
  startPrometheus(processes, folders, scrapeInterval);
  // The CRDs are installed before Traefik starts, because it watches only the kinds that exist then.
  const definitions = ['gatewayapi', 'gatewayapi-l4', 'traefik', ...extraCrdFolders].flatMap((name) => [
    '-f',
    getManifestsFolder(name),
  ]);
  await kubectl(['apply', '--server-side', ...definitions]);
  await waitForCrds(kubectl);
  const list = {
    apiVersion: 'v1',
    kind: 'List',
    items: [...buildInitialStackObjects(), ...buildDefaultCertificateObjects(folders)],
  };
  await kubectl(['apply', '--server-side', '--field-manager=stack', '-f', '-'], JSON.stringify(list));
  startTraefik(processes, folders);
  await kubectl(['wait', '--for=condition=Ready', 'node', '--all', '--timeout=60s']);
  await processes.until('Traefik to be healthy', () => isEndpointOk(PORT.traefik, '/ping'));
  await kubectl(['wait', '--for=condition=Programmed', 'gateway', 'canary-gateway', '--timeout=60s']);
  await processes.until('the pod farm to serve metrics', () => isEndpointOk(PORT.farmMetrics, '/metrics'));
  await processes.until('Prometheus to be ready', () => isEndpointOk(PORT.prometheus, '/-/ready'));
};

export interface StackOptions {
  /** Extra CRDs to install before Traefik starts, by the name of their manifests folder. */
  readonly definitions?: readonly string[];
  readonly scrapeInterval?: string;
}

/**
 * Starts all components, and resolves when they are ready. It must be called inside the namespaces of
 * `enterLinuxNamespace`.
 */
export const startStack = async (seed: string, options: StackOptions = {}): Promise<Stack> => {
  if (!fs.existsSync(join(BIN, 'traefik'))) throw new Error('build the components first: test/e2e/stack/build.sh');
  const folders = createStackFolders();
  const processes = createProcessSupervisor(join(folders.run, 'logs'));
  const kubeconfig = getStackKubeconfigPath(folders, 'harness');
  const kubectl = createKubectlRunner(kubeconfig);
  const stop: Stack['stop'] = async ({ keepLogs }) => {
    await processes.stop();
    fs.rmSync(folders.data, { recursive: true, force: true });
    if (!keepLogs) fs.rmSync(folders.run, { recursive: true, force: true });
  };
  onParentDisconnect(() => {
    console.error('interrupted');
    fs.rmSync(folders.run, { recursive: true, force: true });
    process.exit(130); // This is the namespace's PID 1, so all other processes and the mounts end with it.
  });
  try {
    const tokens = await startControlPlane(processes, folders);
    await startDataPlane(processes, folders, seed, kubectl, options);
    const token = tokens.get('harness') ?? '';
    const certificate = readApiServerCertificate(folders);
    return { folders, kubeconfig, auditLog: getAuditLogPath(folders), certificate, token, processes, kubectl, stop };
  } catch (error) {
    await stop({ keepLogs: true });
    throw new Error(`the stack did not start; its logs are in ${folders.run}`, { cause: error });
  }
};

/** Builds the environment variables that a process needs to use this stack. */
export const buildStackEnvironment = (stack: Stack): Readonly<Record<string, string>> => ({
  KUBECONFIG: stack.kubeconfig,
  PATH: `${BIN}:${process.env['PATH']}`,
  GATEWAY_URL,
  PROMETHEUS_URL,
  AUDIT_LOG: stack.auditLog,
});

/** Starts extra components on the stack, and returns the environment variables for reaching them. */
type StartExtraComponents = (stack: Stack) => Promise<Readonly<Record<string, string>>>;

/** Starts a stack, runs the command from the command line or a shell in it, and then stops the stack. */
export const runCommandInStack = async (
  startExtras: StartExtraComponents = async () => ({}),
  commandLine: string[] = process.argv.slice(2),
): Promise<void> => {
  const { values, positionals } = parseArgs({
    args: commandLine,
    allowPositionals: true,
    options: { seed: { type: 'string', default: '1' } },
  });
  const startedAt = Date.now();
  const stack = await startStack(values.seed);
  const extraEnv = await startExtras(stack);
  console.error(`up in ${((Date.now() - startedAt) / 1000).toFixed(1)} s; logs in ${stack.folders.run}/logs`);
  const [command = process.env['SHELL'] ?? 'sh', ...args] = positionals;
  const env = { ...process.env, ...buildStackEnvironment(stack), ...extraEnv };
  const child = spawn(command, args, { stdio: 'inherit', env });
  process.exitCode = await new Promise<number>((resolve) => {
    child.on('error', () => resolve(127)).on('exit', (code) => resolve(code ?? 1));
  });
  await stack.stop({ keepLogs: false });
};

if (import.meta.main && enterLinuxNamespace(import.meta.filename)) await runCommandInStack();
