// Sets up one case's namespace, with helpers that run the action, and plain Helm and kubectl as a team would.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ActionInputs,
  type ActionRun,
  formatLogTail,
  type RunningAction,
  startAction,
} from '../../harness/action.ts';
import { createAccountKubeconfig, type SuiteContext } from '../../harness/shop.ts';
import { BIN } from '../../stack/settings.ts';

export type HelmMajor = 3 | 4;

export interface WorkflowStepOptions {
  readonly environment?: ActionInputs;
  /** The files to write to the workspace, by name. */
  readonly files?: ActionInputs;
}

export interface HelmApp {
  readonly context: SuiteContext;
  readonly major: HelmMajor;
  readonly namespace: string;
  /** The user name of the ServiceAccount that the action runs as. `kubeconfig` logs in as it. */
  readonly user: string;
  readonly kubeconfig: string;
  /** The case's temporary folder. `chart` is a copy of the test chart inside it. */
  readonly folder: string;
  readonly chart: string;
  kubectl(args: readonly string[], input?: string): Promise<string>;
  field(object: string, path: string): Promise<string>;
  /** Runs plain Helm, as the team would without the action. */
  helm(...args: readonly string[]): Promise<{ readonly ok: boolean; readonly output: string }>;
  /** Installs the chart with plain Helm, and gives the `web` Deployment a route. */
  install(values?: string): Promise<void>;
  route(name: string): Promise<void>;
  start(inputs: ActionInputs, step?: WorkflowStepOptions): RunningAction;
  /** Runs the action to release the chart with these Helm arguments. */
  upgrade(args: string, inputs?: ActionInputs): Promise<ActionRun>;
  revisions(): Promise<readonly string[]>;
  /** Asserts that two values are equal as JSON. */
  expectEqual(label: string, actual: unknown, expected: unknown): void;
  /** `outcome` is the status and the reason code, such as `promoted, completed`. */
  expectOutcome(label: string, run: ActionRun, outcome: string): void;
}

export interface HelmCase {
  readonly name: string;
  /** The Helm versions that the short form runs. The full form runs both. */
  readonly short: readonly HelmMajor[];
  /** Set if the case applies to only one Helm version. */
  readonly only?: HelmMajor;
  readonly play: (app: HelmApp) => Promise<void>;
}

export const PROMOTED_OUTCOME = 'promoted, completed';

export const getHelmBinaryFolder = (major: HelmMajor): string => join(BIN, `real-node/helm${major}`);

export const waitForCondition = async (description: string, isReached: () => Promise<boolean>): Promise<void> => {
  const deadline = Date.now() + 180_000;
  while (!(await isReached())) {
    if (Date.now() > deadline) throw new Error(`timed out waiting until ${description}`);
    await sleep(500);
  }
};

const buildHttpRouteJson = (name: string, namespace: string): string =>
  JSON.stringify({
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: { name },
    spec: {
      parentRefs: [{ name: 'canary-gateway', namespace: 'default' }],
      hostnames: [`${name}.${namespace}.example`],
      rules: [{ backendRefs: [{ name, port: 80 }] }],
    },
  });

/** The PersistentVolume is created up front, because the stack has no volume provisioner. */
const buildPersistentVolumeJson = (namespace: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: namespace },
    spec: {
      accessModes: ['ReadWriteMany'],
      capacity: { storage: '1Gi' },
      hostPath: { path: '/unused' },
      claimRef: { namespace, name: 'uploads' },
    },
  });

export const openHelmApp = async (context: SuiteContext, name: string, major: HelmMajor): Promise<HelmApp> => {
  const { stack, claims, github } = context;
  const namespace = `whole-${name}-${major}`;
  await stack.kubectl(['create', 'namespace', namespace]);
  const kubeconfig = await createAccountKubeconfig(context, namespace, 'releaser');
  const binding = ['clusterrolebinding', namespace, '--clusterrole=cluster-admin'];
  await stack.kubectl(['create', ...binding, `--serviceaccount=${namespace}:releaser`]);
  await stack.kubectl(['create', '-f', '-'], buildPersistentVolumeJson(namespace));
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-whole-'));
  const chart = join(folder, 'chart');
  fs.cpSync(join(import.meta.dirname, 'chart'), chart, { recursive: true });

  const kubectl: HelmApp['kubectl'] = (args, input) => stack.kubectl(['--namespace', namespace, ...args], input);
  const helm: HelmApp['helm'] = (...args) =>
    new Promise((resolve) => {
      const options = { cwd: folder, env: { HOME: folder, KUBECONFIG: stack.kubeconfig }, maxBuffer: 64 * 2 ** 20 };
      execFile(
        join(getHelmBinaryFolder(major), 'helm'),
        ['--namespace', namespace, ...args],
        options,
        (error, stdout, stderr) => resolve({ ok: error === null, output: error === null ? stdout : stderr }),
      );
    });
  const route: HelmApp['route'] = async (deployment) => {
    await kubectl(['apply', '-f', '-'], buildHttpRouteJson(deployment, namespace));
    await kubectl(['rollout', 'status', `deployment/${deployment}`, '--timeout=3m']);
  };
  const start: HelmApp['start'] = (inputs, { environment = {}, files = {} } = {}) => {
    const defaults = { deployment: 'web', namespace, kubeconfig, weights: '50', interval: '1s', drain: '0s' };
    const variables = {
      PATH: `${getHelmBinaryFolder(major)}:${BIN}`,
      GITHUB_RUN_ID: String(Date.now()),
      ...environment,
    };
    return startAction({ ...defaults, ...inputs }, github.url, null, variables, files);
  };
  const claim = (label: string, holds: boolean, measured: unknown): void =>
    claims.claim(`${name}, Helm ${major}: ${label}`, holds, measured);

  return {
    ...{ context, major, namespace, kubeconfig, folder, chart, kubectl, helm, route, start },
    user: `system:serviceaccount:${namespace}:releaser`,
    field: (object, path) =>
      kubectl(['get', ...object.split(' '), '--ignore-not-found', '--show-managed-fields', '-o', `jsonpath={${path}}`]),
    install: async (values = 'tag=v1') => {
      const installed = await helm('install', 'shop', chart, '--set', values);
      if (!installed.ok) throw new Error(installed.output);
      await route('web');
    },
    upgrade: (args, inputs = {}) => start({ helm: `upgrade shop ${chart} ${args}`, ...inputs }).done,
    revisions: async () =>
      (JSON.parse((await helm('history', 'shop', '-o', 'json')).output) as { status: string }[]).map(
        ({ status }) => status,
      ),
    expectEqual: (label, actual, expected) => claim(label, JSON.stringify(actual) === JSON.stringify(expected), actual),
    expectOutcome: (label, run, outcome) => {
      const actual = `${run.outputs['status']}, ${run.outputs['reason-code']}`;
      claim(
        `${label} ends as ${outcome}`,
        actual === outcome,
        actual === outcome ? actual : `${actual}: ${formatLogTail(run)}`,
      );
    },
  };
};
