// Sets up one case's namespace: a typically deployed app, the quick start's ServiceAccount, and a client pod that
// simulates users.
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionInputs, type ActionRun, type RunningAction, startAction } from '../harness/action.ts';
import type { SuiteAssertions } from '../harness/claims.ts';
import { getValueAtPath } from '../harness/json.ts';
import type { ClientLoad, RequestSample } from './apps/client/client.ts';
import { PLATFORM_NAMESPACE, pollUntilTrue, renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { ImageName, PushedImages } from './images.ts';

interface AppEndpoints {
  /** Null if the app has no metrics. */
  readonly metricsPath: string | null;
  /** The default is the app's own port. */
  readonly metricsPort?: number;
  readonly probePath: string;
}

/** The apps that manifests/app.yaml can deploy. */
const APPS: Readonly<Partial<Record<ImageName, AppEndpoints>>> = {
  django: { metricsPath: '/metrics', probePath: '/healthz' },
  express: { metricsPath: '/metrics', probePath: '/healthz' },
  fastapi: { metricsPath: '/metrics', probePath: '/healthz' },
  flask: { metricsPath: '/metrics', probePath: '/healthz' },
  invoices: { metricsPath: '/actuator/prometheus', probePath: '/actuator/health' },
  otel: { metricsPath: '/metrics', metricsPort: 9464, probePath: '/healthz' },
  php: { metricsPath: null, probePath: '/healthz' },
  podinfo: { metricsPath: '/metrics', probePath: '/readyz' },
  spring: { metricsPath: '/actuator/prometheus', probePath: '/actuator/health' },
};

export interface RealNodeSetup {
  readonly app: ImageName;
  /** The image tag that is deployed first. The default is `v1`. */
  readonly stableTag?: string;
  readonly replicas?: number;
  /** The number of uvicorn or gunicorn worker processes. */
  readonly workers?: number;
  readonly cpuLimit?: string;
  readonly hasProbe?: boolean;
  /** Replaces the app's `httpGet` readiness probe. */
  readonly probe?: object;
  /** Deploys the app with the team's own tools, instead of manifests/app.yaml. */
  readonly deploy?: (namespace: string, images: PushedImages) => Promise<void>;
  /**
   * The user traffic. `direct` sends it through the app's Service and kube-proxy instead of Traefik. The default is 20
   * requests/s through Traefik.
   */
  readonly loads?: readonly (Partial<ClientLoad> & { readonly direct?: boolean })[];
  /** Replaces the HTTP client with this command of the app's image. It prints a call or job that succeeds as `200`. */
  readonly clientCommand?: readonly string[];
}

export interface RealNodeEnvironment {
  readonly images: PushedImages;
  /** The URL of the mock GitHub API. */
  readonly github: string;
  /** The folder for logs, job summaries and the clients' samples. */
  readonly folder: string;
}

/** A finished run of the action, and the requests that were sent while it ran. */
export interface ObservedRelease {
  readonly label: string;
  readonly run: ActionRun;
  readonly samples: readonly RequestSample[];
}

export interface CaseNamespace extends Pick<SuiteAssertions, 'claim'> {
  readonly images: PushedImages;
  readonly namespace: string;
  kubectl(args: readonly string[], input?: string): Promise<string>;
  /** Starts the quick start's workflow step for this image tag. */
  start(
    tag: string,
    inputs?: ActionInputs,
    files?: Readonly<Record<string, string>>,
    environment?: ActionInputs,
  ): RunningAction;
  /** Waits for the step and its requests to end, and adds a row to the results table. */
  finish(label: string, action: RunningAction): Promise<ObservedRelease>;
  release(tag: string, inputs?: ActionInputs, files?: Readonly<Record<string, string>>): Promise<ObservedRelease>;
  /** Saves a file with the case's logs. */
  keep(name: string, text: string): void;
  /** Returns the requests sent in this time range, once all of them have ended. */
  samples(from: number, to: number): Promise<readonly RequestSample[]>;
}

const CLIENT_TIMEOUT_MS = 10_000;
/** Allows for three scrapes of stable under load before the release starts. */
const WARM_UP_MS = 45_000;
/** A run that takes longer is killed, and its case fails. */
const RUN_TIMEOUT_MS = 15 * 60_000;

/** The variables that the runner sets for `uses: OWNER/canary-rollout@v1`. */
const ACTION_ENV = { GITHUB_ACTION_REPOSITORY: 'OWNER/canary-rollout', GITHUB_ACTION_REF: 'v1' } as const;

const QUICK_START_INPUTS: ActionInputs = {
  deployment: 'checkout',
  route: 'httproute/checkout',
  weights: '5, 10, 20, 50, 80',
  interval: '60s',
  prometheus: `service://${PLATFORM_NAMESPACE}/prometheus:9090`,
  metrics: '- preset: auto',
};

export const getCaseNamespaceName = (name: string): string => `${PLATFORM_NAMESPACE}-${name}`;

/** Applies docs/account.yaml, and returns a kubeconfig with its token. */
const createQuickStartAccount = async (namespace: string): Promise<string> => {
  const account = fs
    .readFileSync(join(import.meta.dirname, '../../../docs/account.yaml'), 'utf8')
    .replaceAll(/namespace: "?shop"?/g, `namespace: ${namespace}`)
    .replace('{ name: canary-rollout, namespace: monitoring }', `{ name: ${namespace}, namespace: monitoring }`)
    .replaceAll(/namespace: "?monitoring"?/g, `namespace: ${PLATFORM_NAMESPACE}`);
  await runClusterKubectl(['apply', '--server-side', '-f', '-'], account);
  const secret = ['-n', namespace, 'secret/canary-rollout'];
  await runClusterKubectl(['wait', ...secret, '--for=jsonpath={.data.token}']);
  const token = atob(await runClusterKubectl(['get', ...secret, '-o', 'jsonpath={.data.token}']));
  const admin: unknown = JSON.parse(
    await runClusterKubectl(['config', 'view', '--minify', '--raw', '--flatten', '-o', 'json']),
  );
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'shop', cluster: getValueAtPath(admin, 'clusters', 0, 'cluster') }],
    users: [{ name: 'canary-rollout', user: { token } }],
    contexts: [{ name: 'shop', context: { cluster: 'shop', user: 'canary-rollout', namespace } }],
    'current-context': 'shop',
  });
};

const deployApp = async (images: PushedImages, namespace: string, setup: RealNodeSetup): Promise<void> => {
  const { app, replicas = 2, workers = 1, cpuLimit = '2', hasProbe = true } = setup;
  const endpoints = APPS[app];
  if (endpoints === undefined) throw new Error(`a case with the app ${app} needs its own \`deploy\``);
  const { metricsPath, metricsPort = 8080, probePath } = endpoints;
  const probe = hasProbe ? JSON.stringify(setup.probe ?? { httpGet: { path: probePath, port: 'http' } }) : 'null';
  const image = images.byTag(app, setup.stableTag ?? 'v1');
  const scrape = {
    'prometheus.io/scrape': 'true',
    'prometheus.io/port': `${metricsPort}`,
    'prometheus.io/path': metricsPath,
  };
  const annotations = JSON.stringify(metricsPath === null ? {} : scrape);
  const values = { namespace, image, replicas, workers, cpu: cpuLimit, annotations, probe };
  await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], renderManifestFile('app.yaml', values));
  await runClusterKubectl(['-n', namespace, 'rollout', 'status', 'deployment/checkout', '--timeout=5m']);
};

const startClientPod = async (
  images: PushedImages,
  namespace: string,
  { app, loads = [{}], clientCommand }: RealNodeSetup,
): Promise<void> => {
  const clientLoads = loads.map(
    ({ direct = false, ...load }): ClientLoad => ({
      address: `${direct ? `checkout.${namespace}` : `traefik.${PLATFORM_NAMESPACE}`}.svc.cluster.local.`,
      host: `${namespace}.test`,
      rps: 20,
      clients: 1,
      keepAlive: true,
      timeoutMs: CLIENT_TIMEOUT_MS,
      ...load,
    }),
  );
  const image = clientCommand === undefined ? images.byDigest('client') : images.byTag(app, 'v1');
  const values = { image, command: JSON.stringify(clientCommand ?? null), loads: JSON.stringify(clientLoads) };
  await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], renderManifestFile('client.yaml', values));
  await runClusterKubectl(['-n', namespace, 'wait', '--for=condition=Ready', 'pod/client', '--timeout=5m']);
  await sleep(WARM_UP_MS);
};

const readClientSamples = async (namespace: string, from: number, to: number): Promise<readonly RequestSample[]> => {
  const readLog = async (...flags: readonly string[]): Promise<readonly RequestSample[]> =>
    (await runClusterKubectl(['-n', namespace, 'logs', 'client', ...flags]))
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as RequestSample);
  const allEndedAt = to + CLIENT_TIMEOUT_MS + 1_000;
  await sleep(Math.max(0, allEndedAt - Date.now()));
  await pollUntilTrue('the client to log later requests', 60_000, async () =>
    (await readLog('--tail=50')).some((sample) => sample.at > allEndedAt),
  );
  return (await readLog()).filter((sample) => sample.at >= from && sample.at <= to);
};

const saveReleaseFiles = (folder: string, { label, run }: ObservedRelease): void => {
  const log = run.log.replaceAll(/^::add-mask::.*\n/gm, '');
  const files = { log, 'summary.md': run.summary, 'result.json': JSON.stringify(run.result, null, 2) };
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(folder, `${label}.${name}`), text);
};

export const createCaseNamespace = async (
  { images, github, folder }: RealNodeEnvironment,
  namespace: string,
  setup: RealNodeSetup,
  claims: SuiteAssertions,
  onRelease: (release: ObservedRelease) => void,
): Promise<CaseNamespace> => {
  await runClusterKubectl(['create', 'namespace', namespace]);
  const kubeconfig = await createQuickStartAccount(namespace);
  await (setup.deploy?.(namespace, images) ?? deployApp(images, namespace, setup));
  const hasUsers = setup.loads?.length !== 0;
  if (hasUsers) await startClientPod(images, namespace, setup);
  const samples: CaseNamespace['samples'] = async (from, to) =>
    hasUsers ? readClientSamples(namespace, from, to) : [];
  const start: CaseNamespace['start'] = (tag, inputs = {}, files = {}, environment = {}) => {
    const stepInputs = { ...QUICK_START_INPUTS, namespace, kubeconfig, image: images.byTag(setup.app, tag), ...inputs };
    // PATH is empty, because the action must not need kubectl or any other tool.
    const action = startAction(
      stepInputs,
      github,
      null,
      { ...ACTION_ENV, PATH: '', GITHUB_RUN_ID: String(Date.now()), ...environment },
      files,
    );
    const killTimer = setTimeout(() => action.kill('SIGKILL'), RUN_TIMEOUT_MS);
    return { ...action, done: action.done.finally(() => clearTimeout(killTimer)) };
  };
  const finish: CaseNamespace['finish'] = async (label, action) => {
    const run = await action.done;
    const release = { label, run, samples: await samples(run.startedAt, run.endedAt) };
    saveReleaseFiles(folder, release);
    onRelease(release);
    return release;
  };
  return {
    ...{ images, namespace, claim: claims.claim, start, finish, samples },
    kubectl: (args, input) => runClusterKubectl(['-n', namespace, ...args], input),
    keep: (name, text) => fs.writeFileSync(join(folder, name), text),
    release: (tag, inputs, files) => finish(tag, start(tag, inputs, files)),
  };
};

/** Saves the namespace's events, objects and logs for debugging, and then deletes the namespace. */
export const saveLogsAndDeleteNamespace = async (folder: string, namespace: string): Promise<void> => {
  const commandsByFile = {
    'events.log': ['get', 'events', '--sort-by=.lastTimestamp'],
    'objects.log': ['get', 'deployments,services,jobs,pods', '-o', 'wide'],
    'client.jsonl': ['logs', 'client'],
    'watchdog.log': ['logs', '--timestamps', 'job/checkout-canary-watchdog'],
  };
  for (const [name, args] of Object.entries(commandsByFile)) {
    const text = await runClusterKubectl(['-n', namespace, ...args]).catch(() => null);
    if (text !== null) fs.writeFileSync(join(folder, name), text);
  }
  await runClusterKubectl(['delete', 'namespace', namespace, '--wait=false', '--ignore-not-found']);
};
