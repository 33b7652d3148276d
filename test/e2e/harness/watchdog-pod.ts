import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { BIN, PORT } from '../stack/settings.ts';
import { type ActionInputs, type ActionRun, formatLogTail, startAction } from './action.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath, type KubeObject } from './json.ts';
import { apiPaths } from './kube.ts';
import { buildServiceAccountObject } from './objects.ts';
import type { E2eShop, SuiteContext } from './shop.ts';

// The stack has no kubelet, so the watchdog's container runs here as a process. It gets only the things that a kubelet
// provides: the ServiceAccount's files at their usual path, the API server's address, and `sh`, `sleep` and `kubectl`
// on its PATH. kwok reports the pod as ready without running its probe; test/e2e/real-node runs the real pod.

export const WATCHDOG_SERVICE_ACCOUNT = 'watchdog';
/** This image is never pulled. */
const WATCHDOG_IMAGE = `registry.example/kubectl@sha256:${'0'.repeat(64)}`;
/** The minimum value of `watchdog-after`. */
export const WATCHDOG_AFTER_SECONDS = 30;

export const watchdogInputs: ActionInputs = {
  'watchdog-image': WATCHDOG_IMAGE,
  'watchdog-service-account': WATCHDOG_SERVICE_ACCOUNT,
  'watchdog-after': `${WATCHDOG_AFTER_SECONDS}s`,
};

export const getWatchdogUserName = ({ namespace }: E2eShop): string =>
  `system:serviceaccount:${namespace}:${WATCHDOG_SERVICE_ACCOUNT}`;

/** Returns the watchdog's Role and RoleBinding as `plan` printed them, or null if it printed none. */
const findWatchdogRoleYaml = (plan: ActionRun): string | null => {
  const blocks = [...plan.summary.matchAll(/```ya?ml\n([\s\S]*?)```/g)].map(([, block]) => block ?? '');
  const bindsWatchdogAccount = (block: string): boolean =>
    parseAllDocuments(block).some(
      (document) =>
        getStringAtPath(document.toJS(), 'kind') === 'RoleBinding' &&
        getStringAtPath(document.toJS(), 'subjects', 0, 'name') === WATCHDOG_SERVICE_ACCOUNT,
    );
  return blocks.find(bindsWatchdogAccount) ?? null;
};

/** Prepares the watchdog as a user would: creates its ServiceAccount, runs `plan`, and applies the printed Role. */
export const grantWatchdogPermissions = async (
  context: SuiteContext,
  shop: E2eShop,
  inputs: ActionInputs,
): Promise<string> => {
  const { kube, stack, github } = context;
  await kube.create(
    apiPaths.serviceAccounts(shop.namespace),
    buildServiceAccountObject(shop.namespace, WATCHDOG_SERVICE_ACCOUNT),
  );
  const plan = await startAction({ ...inputs, ...watchdogInputs, command: 'plan' }, github.url).done;
  const role = findWatchdogRoleYaml(plan);
  if (role === null) throw new Error(`\`command: plan\` printed no Role for the watchdog: ${formatLogTail(plan)}`);
  await stack.kubectl(['apply', '-f', '-'], role);
  return role;
};

/** Expands `$(NAME)` for defined variables, and `$$`, as Kubernetes does in `command`, `args` and `env`. */
const expandEnvReferences = (text: string, env: Readonly<Record<string, string>>): string =>
  text.replace(/\$(?:\$|\(([^)]*)\))/g, (whole, name: string | undefined) =>
    name === undefined ? '$' : (env[name] ?? whole),
  );

interface Container {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The container's volume mount paths, where it may write. */
  readonly mounts: readonly string[];
}

const readContainerSpec = (pod: unknown): Container => {
  const [container] = getArrayAtPath(pod, 'spec', 'containers');
  const env: Record<string, string> = {};
  for (const variable of getArrayAtPath(container, 'env'))
    env[getStringAtPath(variable, 'name')] = expandEnvReferences(getStringAtPath(variable, 'value'), env);
  const words = [...getArrayAtPath(container, 'command'), ...getArrayAtPath(container, 'args')].map((word) =>
    expandEnvReferences(String(word), env),
  );
  return {
    words,
    env,
    mounts: getArrayAtPath(container, 'volumeMounts').map((mount) => getStringAtPath(mount, 'mountPath')),
  };
};

export interface WatchdogPod {
  /** The Job's pod template. */
  readonly template: unknown;
  log(): string;
  /** Returns the container's exit code, or null while it is running. */
  ended(): number | null;
  kill(): void;
}

/** Writes the token, CA certificate and namespace of the pod's ServiceAccount, as the kubelet would mount them. */
const writeServiceAccountFiles = async (
  { kube, stack }: SuiteContext,
  folder: string,
  namespace: string,
  account: string,
): Promise<void> => {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 7200 } };
  const response = await kube.create(`${apiPaths.serviceAccounts(namespace)}/${account}/token`, request);
  const files = { token: getStringAtPath(response, 'status', 'token'), 'ca.crt': stack.certificate, namespace };
  fs.mkdirSync(folder);
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(folder, name), text, { mode: 0o600 });
};

/** Links the programs that the watchdog's image must contain, according to docs/operate/watchdog.md. */
const linkImagePrograms = (folder: string): void => {
  fs.mkdirSync(folder);
  for (const path of ['/bin/sh', '/bin/sleep', join(BIN, 'kubectl')])
    fs.symlinkSync(path, join(folder, basename(path)));
};

/**
 * Runs in its own mount namespace. Its arguments are the ServiceAccount folder, the container's PATH and the
 * container's command.
 */
const CONTAINER_START_SCRIPT = `mount -t tmpfs tmpfs /var/run && mkdir -p /var/run/secrets/kubernetes.io &&
  ln -s "$1" /var/run/secrets/kubernetes.io/serviceaccount && export PATH="$2" && shift 2 && exec "$@"`;

const getWatchdogJobPath = (namespace: string, deployment: string): string =>
  `${apiPaths.jobs(namespace)}/${deployment}-canary-watchdog`;

export const fetchWatchdogJob = async (
  { kube }: SuiteContext,
  namespace: string,
  deployment: string,
): Promise<KubeObject | null> => {
  const { status, body } = await kube.call('GET', getWatchdogJobPath(namespace, deployment));
  return status === 200 ? (body as KubeObject) : null;
};

/**
 * Runs the watchdog Job's container as a local process, with its command, arguments and variables. It does not inherit
 * this process's environment.
 */
export const startWatchdogPod = async (
  context: SuiteContext,
  namespace: string,
  deployment: string,
): Promise<WatchdogPod> => {
  const job = await context.kube.get(getWatchdogJobPath(namespace, deployment));
  const template = getValueAtPath(job, 'spec', 'template');
  const { words, env, mounts } = readContainerSpec(template);
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-watchdog-'));
  const [account, image] = [join(folder, 'account'), join(folder, 'bin')];
  await writeServiceAccountFiles(context, account, namespace, getStringAtPath(template, 'spec', 'serviceAccountName'));
  linkImagePrograms(image);
  const remapMountPath = ([name, value]: readonly [string, string]) => [name, mounts.includes(value) ? folder : value];
  const child = spawn('unshare', ['--mount', 'sh', '-c', CONTAINER_START_SCRIPT, 'kubelet', account, image, ...words], {
    cwd: '/',
    detached: true,
    env: {
      ...Object.fromEntries(Object.entries(env).map(remapMountPath)),
      PATH: process.env['PATH'],
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: String(PORT.api),
    },
  });
  let log = '';
  let code: number | null = null;
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      log += chunk.toString();
    });
  child.on('exit', (exit) => {
    code = exit ?? -1;
    fs.rmSync(folder, { recursive: true, force: true });
  });
  return {
    template,
    log: () => log,
    ended: () => code,
    // Kills the process group, which includes `sleep` and `kubectl`.
    kill: () => void (child.pid !== undefined && code === null && process.kill(-child.pid, 'SIGKILL')),
  };
};

/** Returns the reason why the `restricted` Pod Security Standard rejects the pod, or null if the pod is admitted. */
export const findPodSecurityViolation = async ({ kube }: SuiteContext, pod: WatchdogPod): Promise<string | null> => {
  const namespace = 'watchdog-restricted';
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await kube.call('POST', apiPaths.namespaces(), {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace, labels },
  });
  await kube.call(
    'POST',
    apiPaths.serviceAccounts(namespace),
    buildServiceAccountObject(namespace, WATCHDOG_SERVICE_ACCOUNT),
  );
  const body = { apiVersion: 'v1', kind: 'Pod', ...Object(pod.template), metadata: { name: 'watchdog', namespace } };
  const response = await kube.call('POST', `${apiPaths.pods(namespace)}?dryRun=All`, body);
  return response.status === 201 ? null : `${response.status} ${getStringAtPath(response.body, 'message')}`;
};

/** Formats the pod's exit code and log, for the message of a failed assertion. */
export const formatWatchdogPodStatus = (pod: WatchdogPod): string => stringify({ ended: pod.ended(), log: pod.log() });
