// Cases for the README's quick start from an empty folder, and for a release from the terminal. Each case saves its
// transcript.
import fs from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CTRL_C } from '../../cli/pty.ts';
import { interpolateExpressions } from '../../sandbox/examples/expressions.ts';
import type { ExampleWorkflow } from '../../sandbox/examples/jobs.ts';
import type { ActionInputs } from '../harness/action.ts';
import {
  expectAllServedByVersion,
  expectReleaseOutcome,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { PLATFORM_NAMESPACE, runClusterKubectl } from './cluster.ts';
import type { CaseNamespace } from './scene.ts';
import { type UserShell, withUserShell } from './shell.ts';

const WORKFLOW = '.github/workflows/release-checkout.yml';
const CONFIG = '.github/canary.yml';
/** The tag that the registry has for the new version. It stands for the commit that a build job has pushed. */
const SHA = 'v2';
/** Matches an open prompt of `init`. Enter selects its first option. */
const INIT_PROMPT = /^◆ /m;

/** An empty input counts as unset, so these override all of the case's default inputs. */
const CLEARED_INPUTS: ActionInputs = Object.fromEntries(
  ['deployment', 'route', 'weights', 'interval', 'prometheus', 'metrics', 'namespace', 'image', 'kubeconfig'].map(
    (name) => [name, ''],
  ),
);

const expectCommandSucceeds = async ({ claim }: CaseNamespace, shell: UserShell, line: string): Promise<void> => {
  const code = await shell.enter(line);
  claim(`\`${line.slice(0, 40)}\` succeeds`, code === 0, `exit code ${code}`);
  if (code !== 0) throw new Error(shell.text().slice(-2_000));
};

const withInstalledCli = (scene: CaseNamespace, body: (shell: UserShell) => Promise<void>): Promise<void> =>
  withUserShell(async (shell) => {
    try {
      await expectCommandSucceeds(scene, shell, `npm install -g ${shell.tarball}`);
      await body(shell);
    } finally {
      scene.keep('transcript.txt', `${shell.text()}\n`);
    }
  });

/**
 * Every case starts with docs/account.yaml applied. Here, only the RBAC objects that `init` writes may grant
 * permissions.
 */
const removeQuickStartAccount = async (scene: CaseNamespace): Promise<void> => {
  await scene.kubectl(['delete', 'role,rolebinding,secret', '--all']);
  await scene.kubectl(['delete', 'serviceaccount', 'canary-rollout']);
  // All cases share the Role for Prometheus, and each has its own RoleBinding.
  await runClusterKubectl(['-n', PLATFORM_NAMESPACE, 'delete', 'rolebinding', scene.namespace]);
};

/** Finds the command that `init` printed with this prefix, and throws if there is none. */
const findPrintedCommand = (shell: UserShell, prefix: string): string => {
  const lines = shell
    .text()
    .replace(/\|\n +/g, '| ')
    .split('\n');
  const line = lines.find((candidate) => candidate.startsWith(`  ${prefix}`));
  if (line === undefined) throw new Error(`init printed no command that starts with ${prefix}`);
  return line.trim();
};

const readWorkflowInputs = (text: string, kubeconfig: string): ActionInputs => {
  const steps = Object.values((parse(text) as ExampleWorkflow).jobs).flatMap((job) => job.steps);
  const stepInputs = steps.find(({ uses }) => uses?.includes('/canary-rollout@'))?.with ?? {};
  const contexts = { github: { sha: SHA }, secrets: { KUBECONFIG: kubeconfig } };
  return Object.fromEntries(
    Object.entries(stepInputs).map(([name, value]) => [name, interpolateExpressions(value, contexts)]),
  );
};

const runQuickStartCase = async (scene: CaseNamespace, route: string): Promise<void> => {
  await removeQuickStartAccount(scene);
  await withInstalledCli(scene, async (shell) => {
    const read = (path: string): string => fs.readFileSync(join(shell.folder, path), 'utf8');
    const promptTimer = setInterval(() => INIT_PROMPT.test(shell.text()) && shell.type('\r'), 2_000);
    await expectCommandSucceeds(scene, shell, `canary-rollout init -n ${scene.namespace} --interval 20s`).finally(() =>
      clearInterval(promptTimer),
    );
    scene.claim(`init finds ${route}`, parse(read(CONFIG)).route === route, read(CONFIG));
    await expectCommandSucceeds(scene, shell, findPrintedCommand(shell, 'kubectl apply'));
    await expectCommandSucceeds(scene, shell, findPrintedCommand(shell, 'canary-rollout plan'));
    // There is no GitHub to store the secret.
    await expectCommandSucceeds(
      scene,
      shell,
      findPrintedCommand(shell, 'kubectl -n').replace('| gh secret set KUBECONFIG', '> ../secret'),
    );
    await expectCommandSucceeds(scene, shell, `tail -n +1 ${CONFIG} ${WORKFLOW}`);
    const inputs = { ...CLEARED_INPUTS, ...readWorkflowInputs(read(WORKFLOW), read('../secret')) };
    const action = scene.start(SHA, inputs, { [CONFIG]: read(CONFIG) });
    const statusExitCode = shell.enter(`canary-rollout status -n ${scene.namespace} --watch`);
    const release = await scene.finish('workflow', action);
    shell.type(CTRL_C);
    scene.claim(
      '`status --watch` follows the rollout',
      (await statusExitCode) === 0 && shell.raw().includes('pods ready'),
      '',
    );
    expectReleaseOutcome(scene, release, 'promoted, completed');
    await expectCommandSucceeds(scene, shell, `kubectl -n ${scene.namespace} get deployments -o wide`);
    const { endedAt } = release.run;
    expectAllServedByVersion(
      scene,
      'the new version serves every request',
      await scene.samples(endedAt, endedAt + 2_000),
      SHA,
    );
  });
};

const runQuickStartWithoutRouter = async (scene: CaseNamespace): Promise<void> => {
  await scene.kubectl(['delete', 'httproute', 'checkout']);
  await runQuickStartCase(scene, 'replicas');
};

/** Matches the live view at the third step, once it shows request counts for both versions. */
const THIRD_STEP_VIEW = /● 20% \(\d+s of \d+s\)[\s\S]*\(\d+\/[1-9][\d,]+\) +\S+ \(\d+\/[1-9][\s\S]*Ctrl-C returns/;

const runTerminalReleaseCase = (scene: CaseNamespace): Promise<void> =>
  withInstalledCli(scene, async (shell) => {
    const { namespace, images } = scene;
    const metrics = `--prometheus service://${PLATFORM_NAMESPACE}/prometheus:9090 --metrics 'preset: auto'`;
    const startedAt = Date.now();
    const exitCode = shell.enter(
      `kubectl canary-rollout run checkout -n ${namespace} --image ${images.byTag('express', SHA)} --interval 40s ${metrics}`,
    );
    const waitForOutput = (pattern: RegExp): Promise<unknown> => Promise.race([shell.shows(pattern), exitCode]);
    await waitForOutput(/Start the rollout\?/);
    shell.type('y');
    await waitForOutput(THIRD_STEP_VIEW);
    shell.type(CTRL_C);
    const code = await exitCode;
    scene.claim('Ctrl-C at 20% aborts', code === 130 && shell.text().includes('aborted at 20%'), `exit code ${code}`);
    const endedAt = Date.now();
    const samples = await scene.samples(startedAt, endedAt);
    scene.claim(
      'no request fails',
      samples.length > 0 && selectFailedSamples(samples).length === 0,
      formatSampleFailures(samples),
    );
    expectAllServedByVersion(
      scene,
      'the old version serves every request',
      await scene.samples(endedAt, endedAt + 2_000),
      'v1',
    );
  });

export const CLI_CASES: readonly RealNodeCase[] = [
  {
    name: 'cli-gateway',
    title: 'the quick start with `init`, behind Gateway API',
    app: 'express',
    play: (scene) => runQuickStartCase(scene, 'httproute/checkout'),
  },
  {
    name: 'cli-no-router',
    title: 'the quick start with `init`, without a router',
    app: 'fastapi',
    replicas: 3,
    loads: [{ direct: true, keepAlive: false }],
    play: runQuickStartWithoutRouter,
  },
  {
    name: 'cli-run',
    title: 'the kubectl plugin, its live view and Ctrl-C',
    app: 'express',
    play: runTerminalReleaseCase,
  },
];
