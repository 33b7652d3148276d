// Runs `init` and `rbac` in this process, in a temporary repository, with mocks of Helm and Kustomize.
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { withValueAtPath } from '../../src/base/kube/workloads.ts';
import type { UnknownRecord } from '../../src/base/util/shape.ts';
import { createSecretMasker } from '../../src/config/secrets/masker.ts';
import { runInit } from '../../src/front-ends/cli/init/init.ts';
import { printRbac } from '../../src/front-ends/cli/init/rbac.ts';
import { createCliInvocation } from '../../src/front-ends/cli/invocation.ts';
import { withRepositoryDefaults } from '../../src/front-ends/cli/repository-defaults.ts';
import type { Terminal } from '../../src/front-ends/cli/terminal.ts';
import type { Shop, StepInputs } from '../acceptance/harness/shop.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { ExampleStep } from '../sandbox/examples/jobs.ts';
import { type MockProgram, registerMockProgram } from '../sandbox/virtual/programs.ts';

/** The search for metrics takes most of the time, so a test has to ask for it. */
const DEFAULT_OPTIONS = { action: 'my-org/canary-rollout@v1', withoutMetrics: true };

export const WORKFLOW_VARIABLES = { CANARY_WATCHDOG_IMAGE: `registry.example/cli@sha256:${'a'.repeat(64)}` };

export const formatManifests = (objects: readonly object[]): string =>
  objects.map((object) => `---\n${JSON.stringify(object)}\n`).join('');

/** Installs the release `shop`, and returns a Helm that can read and render it, but fails any write. */
export const installReadOnlyRelease = <Values extends UnknownRecord>(
  shop: Shop,
  chart: (values: Values) => readonly KubeObject[],
  config: Values,
): MockProgram => {
  const annotations = { 'meta.helm.sh/release-name': 'shop' };
  shop.cluster.apply(chart(config).map((object) => ({ ...object, metadata: { ...object.metadata, annotations } })));
  return async ([verb = '', ...args]) => {
    const listFlags = (name: string) =>
      args.filter((word) => word.startsWith(`${name}=`)).map((word) => word.slice(name.length + 1));
    for (const folder of listFlags('--destination')) writeFileSync(join(folder, 'store-1.2.0.tgz'), 'the chart');
    let values = config;
    for (const [key = '', value] of listFlags('--set-string').map((pair) => pair.split('=')))
      values = withValueAtPath(values, key.split('.'), value) as Values;
    const release = { config: values, manifest: formatManifests(chart(values)) };
    const answers: UnknownRecord = {
      history: [{ revision: 1, status: 'deployed' }],
      get: { chart: 'store', version: '1.2.0' },
      repo: [{ name: 'acme', url: 'https://charts.example' }],
      status: release,
      ...{ search: [], show: {}, package: {}, pull: {} },
      ...(args.includes('--dry-run=server') && { upgrade: release }),
    };
    return verb in answers ? { stdout: JSON.stringify(answers[verb]) } : { error: `unexpected helm ${verb}` };
  };
};

export const openInitRepository = (
  shop: Pick<Shop, 'kubeconfigPath'>,
  files: StepInputs,
  programs: Readonly<Record<string, MockProgram>> = {},
) => {
  const workspace = realpathSync(mkdtempSync(join(tmpdir(), 'canary-init-')));
  onTestFinished(() => rmSync(workspace, { recursive: true }));
  for (const [name, program] of Object.entries(programs)) onTestFinished(registerMockProgram(workspace, name, program));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(workspace, path)), { recursive: true });
    writeFileSync(join(workspace, path), text);
  }
  const start =
    (command: string, subcommand: typeof runInit) =>
    async (values: StepInputs = {}, options = {}) => {
      const lines: string[] = [];
      const print = (text: string): void => void lines.push(text);
      const ignore = (): void => undefined;
      const terminal: Terminal = {
        ...{
          isInteractive: false,
          isLive: false,
          writeStdout: print,
          writeStderr: print,
          writeMessage: print,
          getWidth: () => Number.POSITIVE_INFINITY,
          drawLiveView: ignore,
          showProgress: ignore,
          pauseProgress: () => ignore,
          maskSecrets: ignore,
        },
        colorize: (_, text) => text,
      };
      const context = { programName: 'canary-rollout', workspace, terminal };
      const run = createCliInvocation({
        ...context,
        command,
        secrets: createSecretMasker(),
        parsedOptions: options,
        flags: { values, commandLinePaths: [], errors: [], warnings: [] },
        env: { PATH: workspace, KUBECONFIG: shop.kubeconfigPath },
        cancelSignal: new AbortController().signal,
      });
      const cli = { ...context, run, options: { ...DEFAULT_OPTIONS, ...options }, interrupt: ignore };
      const withDefaults = await withRepositoryDefaults(cli);
      if (!withDefaults.ok) throw new Error(withDefaults.problem);
      const code = await subcommand({ ...cli, run: withDefaults.value, listOtherApps: async () => [] });
      return { code, output: lines.join('\n') };
    };
  const read = (path: string): string => readFileSync(join(workspace, '.github', path), 'utf8');
  const readSteps = (name: string): readonly ExampleStep[] =>
    parse(read(`workflows/release-${name}.yml`)).jobs.release.steps;
  return { workspace, read, readSteps, init: start('init', runInit), rbac: start('rbac', printRbac) };
};
