// A team with its own namespace, git repository and users.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { BUNDLE } from '../../harness/action.ts';
import { getArrayAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildNamespaceObject } from '../../harness/objects.ts';
import { type SuiteContext, waitForPrometheusSamples } from '../../harness/shop.ts';
import {
  createGatewayHttpSender,
  startUserTraffic,
  type UserTraffic,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import { BIN } from '../../stack/settings.ts';
import { getHelmBinaryFolder, type HelmMajor } from '../whole/app.ts';

export const REPOSITORY_ROOT = join(import.meta.dirname, '../../../..');
export const CLI = join(BUNDLE, '../cli/index.js');

export type Strings = Readonly<Record<string, string>>;

/** The guides' workflows leave the steps to the config file. The default steps take over five minutes. */
export const buildConfigFile = (weights = [20, 50], interval = '10s'): Strings => ({
  '.github/canary.yml': JSON.stringify({ weights, interval, drain: '3s' }),
});

const REQUESTS_PER_SECOND = 20;

export interface ProgramResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Linux shares CPU time among sessions first, so a separate session keeps the program from starving the users. */
export const runProgram = async (
  [file = '', ...args]: readonly string[],
  cwd: string,
  env: Strings,
): Promise<ProgramResult> => {
  const child = spawn(file, args, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr] = await Promise.all([readText(child.stdout), readText(child.stderr), once(child, 'close')]);
  return { exitCode: child.exitCode ?? -1, stdout, stderr };
};

export const getFirstContainer = (deployment: KubeObject): unknown =>
  getArrayAtPath(deployment, 'spec', 'template', 'spec', 'containers')[0];

export const getImageTag = (deployment: KubeObject): string =>
  getStringAtPath(getFirstContainer(deployment), 'image').replace(/.*:/, '');

export class Team {
  readonly context: SuiteContext;
  readonly namespace: string;
  readonly folder: string;
  /** The path of the bare repository. */
  readonly remote: string;
  /** The path of a developer's clone. */
  readonly clone: string;
  /** The environment of the team's own commands, which run as a cluster admin. */
  readonly env: Strings;
  /** One row of the results table for each release. */
  readonly rows: (readonly string[])[] = [];
  private readonly users: UserTraffic[] = [];
  private readonly cleanups: (() => unknown)[] = [];

  constructor(context: SuiteContext, namespace: string, helm: HelmMajor) {
    this.context = context;
    this.namespace = namespace;
    this.folder = join(context.stack.folders.run, namespace);
    this.remote = join(this.folder, 'remote.git');
    this.clone = join(this.folder, 'clone');
    this.env = {
      HOME: this.folder,
      PATH: `${getHelmBinaryFolder(helm)}:${BIN}:${process.env['PATH']}`,
      KUBECONFIG: context.stack.kubeconfig,
      HELMFILE_UPGRADE_NOTICE_DISABLED: 'true',
    };
  }

  async open(): Promise<void> {
    this.context.opened.add(this.namespace);
    await this.context.kube.create(apiPaths.namespaces(), buildNamespaceObject(this.namespace));
    fs.mkdirSync(this.clone, { recursive: true });
    await this.shell(`git init --bare -b main ${this.remote}; git init -b main; git remote add origin ${this.remote}
      git config user.name developer; git config user.email developer@acme.example
      git commit --allow-empty -m start; git push -u origin main`);
    await this.push(buildConfigFile());
  }

  onClose(cleanup: () => unknown): void {
    this.cleanups.push(cleanup);
  }

  async close(): Promise<void> {
    for (const cleanup of this.cleanups.toReversed()) await cleanup();
  }

  /** Reads a guide or an example, with the team's namespace in place of `shop`. */
  readDocument(path: string): string {
    return fs.readFileSync(join(REPOSITORY_ROOT, path), 'utf8').replaceAll(/\bshop\b/g, this.namespace);
  }

  /** Returns the output of a program, and throws if it fails. */
  async run(command: readonly string[], cwd = this.clone): Promise<string> {
    const { exitCode, stdout, stderr } = await runProgram(command, cwd, this.env);
    if (exitCode !== 0) throw new Error(`${command.join(' ')} exited with ${exitCode}: ${stderr}${stdout}`);
    return stdout.trim();
  }

  shell(script: string, cwd = this.clone): Promise<string> {
    return this.run(['bash', '-ec', script], cwd);
  }

  /** Pushes a commit with these files to main. */
  async push(files: Strings = {}): Promise<void> {
    await this.shell('git pull --ff-only');
    for (const [path, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(join(this.clone, path)), { recursive: true });
      fs.writeFileSync(join(this.clone, path), text);
    }
    await this.shell('git add -A; git commit --allow-empty -m change; git push');
  }

  readHead(branch = 'main'): Promise<string> {
    return this.run(['git', 'rev-parse', branch], this.remote);
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.context.stack.kubectl([`--namespace=${this.namespace}`, ...args]);
  }

  readDeployment(name: string): Promise<KubeObject> {
    return this.context.kube.get(`${apiPaths.deployments(this.namespace)}/${name}`);
  }

  /** Returns the variables that a Deployment's pods get, including those from ConfigMaps. */
  async readVariables(deployment: string): Promise<Strings> {
    const container = getFirstContainer(await this.readDeployment(deployment));
    const variables: Record<string, string> = {};
    for (const source of getArrayAtPath(container, 'envFrom')) {
      const name = getStringAtPath(source, 'configMapRef', 'name');
      if (name === '') continue;
      const configMap = await this.context.kube.get(`${apiPaths.configMaps(this.namespace)}/${name}`);
      Object.assign(variables, 'data' in configMap ? configMap.data : {});
    }
    for (const variable of getArrayAtPath(container, 'env'))
      variables[getStringAtPath(variable, 'name')] = getStringAtPath(variable, 'value');
    return variables;
  }

  async hasCanaryTraffic(route: string): Promise<boolean> {
    const { body } = await this.context.kube.call('GET', `${apiPaths.httpRoutes(this.namespace)}/${route}`);
    return getArrayAtPath(body, 'spec', 'rules', 0, 'backendRefs').some(
      (backend) => getStringAtPath(backend, 'name') === `${route}-canary` && getStringAtPath(backend, 'weight') !== '0',
    );
  }

  expect(description: string, actual: unknown, expected: unknown): void {
    const holds = isDeepStrictEqual(actual, expected);
    this.context.claims.claim(`${this.namespace}: ${description}`, holds, holds ? actual : { actual, expected });
  }

  async startUsers(paths: readonly string[] = ['/']): Promise<void> {
    for (const path of paths) {
      const sender = createGatewayHttpSender(`${this.namespace}.example`, path);
      await waitUntilAppResponds(sender);
      const traffic = startUserTraffic({ sender, rps: REQUESTS_PER_SECOND, seed: `${this.context.seed} ${path}` });
      this.users.push(traffic);
      this.onClose(traffic.end);
    }
    await waitForPrometheusSamples(this);
  }

  /** Plays a release to the end of its deploy, checks its outcome and its requests, and adds its row to the table. */
  async measure(release: string, expectedOutcome: string, play: () => Promise<string>): Promise<void> {
    const offsets = this.users.map(({ answers }) => answers.length);
    const outcome = await play();
    this.expect(`${release}: the outcome`, outcome, expectedOutcome);
    const names = (await this.kubectl('get', 'deployments,services,configmaps,secrets,leases', '-o=name')).split('\n');
    const leftovers = names.filter((name) => /-canary\b|^(configmap|lease.*)\/canary-rollout-/.test(name));
    this.expect(`${release}: no canary, state or lock is left`, leftovers, []);
    const answers = this.users.flatMap((traffic, index) => traffic.answers.slice(offsets[index]));
    const failures = answers.filter(({ code }) => code !== 200);
    const lost = failures.filter(({ version }) => !version.includes('bad'));
    if (this.users.length > 0) this.expect(`${release}: none of ${answers.length} requests is lost`, lost, []);
    this.context.claims.figure({ kind: 'requests', sent: answers.length, lost: lost.length });
    this.rows.push([release, outcome, `${answers.length}`, `${lost.length}`, `${failures.length - lost.length}`]);
  }
}
