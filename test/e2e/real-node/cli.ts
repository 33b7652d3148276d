// The README's quick start from an empty folder, and a release from the terminal. Each case keeps its transcript.
import fs from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { interpolate } from '../../sandbox/examples/expressions.ts';
import type { WorkflowFile } from '../../sandbox/examples/jobs.ts';
import { CTRL_C } from '../../unit/cli/pty.ts';
import type { Inputs } from '../harness/action.ts';
import { assertAllOn, assertOutcome, failedOf, failuresText } from './assertions.ts';
import type { Case } from './cases.ts';
import { kubectl, PLATFORM } from './cluster.ts';
import type { Scene } from './scene.ts';
import { inShell, type Shell } from './shell.ts';

const WORKFLOW = '.github/workflows/release-checkout.yml';
const CONFIG = '.github/canary.yml';
/** The tag that the registry has for the new version. It stands for the commit that a build job has pushed. */
const SHA = 'v2';
/** An open question of `init`. Enter takes its first answer. */
const QUESTION = /^◆ /m;

/** An empty input is not given, so the step gets nothing from the scene. */
const NO_DEFAULTS: Inputs = Object.fromEntries(
  ['deployment', 'route', 'weights', 'interval', 'prometheus', 'metrics', 'namespace', 'image', 'kubeconfig'].map(
    (name) => [name, ''],
  ),
);

const succeeds = async ({ claim }: Scene, shell: Shell, line: string): Promise<void> => {
  const code = await shell.enter(line);
  claim(`\`${line.slice(0, 40)}\` succeeds`, code === 0, `exit code ${code}`);
  if (code !== 0) throw new Error(shell.text().slice(-2_000));
};

const withCli = (scene: Scene, body: (shell: Shell) => Promise<void>): Promise<void> =>
  inShell(async (shell) => {
    try {
      await succeeds(scene, shell, `npm install -g ${shell.tarball}`);
      await body(shell);
    } finally {
      scene.keep('transcript.txt', `${shell.text()}\n`);
    }
  });

/** Every scene starts with docs/account.yaml. Here only what `init` writes may grant anything. */
const removeAccount = async (scene: Scene): Promise<void> => {
  await scene.kubectl(['delete', 'role,rolebinding,secret', '--all']);
  await scene.kubectl(['delete', 'serviceaccount', 'canary-rollout']);
  // All scenes share the Role for Prometheus, and each has its own binding.
  await kubectl(['-n', PLATFORM, 'delete', 'rolebinding', scene.namespace]);
};

/** The command that `init` printed and that starts with these words. */
const printed = (shell: Shell, start: string): string => {
  const lines = shell
    .text()
    .replace(/\|\n +/g, '| ')
    .split('\n');
  const line = lines.find((one) => one.startsWith(`  ${start}`));
  if (line === undefined) throw new Error(`init printed no command that starts with ${start}`);
  return line.trim();
};

const workflowInputs = (text: string, kubeconfig: string): Inputs => {
  const steps = Object.values((parse(text) as WorkflowFile).jobs).flatMap((job) => job.steps);
  const given = steps.find(({ uses }) => uses?.includes('/canary-rollout@'))?.with ?? {};
  const contexts = { github: { sha: SHA }, secrets: { KUBECONFIG: kubeconfig } };
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [name, interpolate(value, contexts)]));
};

const firstRelease = async (scene: Scene, route: string): Promise<void> => {
  await removeAccount(scene);
  await withCli(scene, async (shell) => {
    const read = (path: string): string => fs.readFileSync(join(shell.folder, path), 'utf8');
    const answering = setInterval(() => QUESTION.test(shell.text()) && shell.type('\r'), 2_000);
    await succeeds(scene, shell, `canary-rollout init -n ${scene.namespace} --interval 20s`).finally(() =>
      clearInterval(answering),
    );
    scene.claim(`init finds ${route}`, parse(read(CONFIG)).route === route, read(CONFIG));
    await succeeds(scene, shell, printed(shell, 'kubectl apply'));
    await succeeds(scene, shell, printed(shell, 'canary-rollout plan'));
    // There is no GitHub to store the secret.
    await succeeds(scene, shell, printed(shell, 'kubectl -n').replace('| gh secret set KUBECONFIG', '> ../secret'));
    await succeeds(scene, shell, `tail -n +1 ${CONFIG} ${WORKFLOW}`);
    const inputs = { ...NO_DEFAULTS, ...workflowInputs(read(WORKFLOW), read('../secret')) };
    const action = scene.start(SHA, inputs, { [CONFIG]: read(CONFIG) });
    const watching = shell.enter(`canary-rollout status -n ${scene.namespace} --watch`);
    const release = await scene.finish('workflow', action);
    shell.type(CTRL_C);
    scene.claim('status --watch follows it', (await watching) === 0 && shell.raw().includes('pods ready'), '');
    assertOutcome(scene, release, 'promoted, completed');
    await succeeds(scene, shell, `kubectl -n ${scene.namespace} get deployments -o wide`);
    const { endedAt } = release.run;
    assertAllOn(scene, 'the new version serves everything', await scene.samples(endedAt, endedAt + 2_000), SHA);
  });
};

const withoutRouter = async (scene: Scene): Promise<void> => {
  await scene.kubectl(['delete', 'httproute', 'checkout']);
  await firstRelease(scene, 'replicas');
};

/** The third step, with numbers for both versions. */
const THIRD_STEP = /● 20% \(\d+s of \d+s\)[\s\S]*\(\d+\/[1-9][\d,]+\) +\S+ \(\d+\/[1-9][\s\S]*Ctrl-C returns/;

const fromTerminal = (scene: Scene): Promise<void> =>
  withCli(scene, async (shell) => {
    const { namespace, images } = scene;
    const metrics = `--prometheus service://${PLATFORM}/prometheus:9090 --metrics 'preset: auto'`;
    const startedAt = Date.now();
    const running = shell.enter(
      `kubectl canary-rollout run checkout -n ${namespace} --image ${images.byTag('express', SHA)} --interval 40s ${metrics}`,
    );
    const shows = (pattern: RegExp): Promise<unknown> => Promise.race([shell.shows(pattern), running]);
    await shows(/Start the rollout\?/);
    shell.type('y');
    await shows(THIRD_STEP);
    scene.keep('live-view.ansi', shell.raw());
    shell.type(CTRL_C);
    const code = await running;
    scene.claim('Ctrl-C at 20% aborts', code === 130 && shell.text().includes('aborted at 20%'), `exit code ${code}`);
    const endedAt = Date.now();
    const samples = await scene.samples(startedAt, endedAt);
    scene.claim('no request fails', samples.length > 0 && failedOf(samples).length === 0, failuresText(samples));
    assertAllOn(scene, 'the old version serves everything', await scene.samples(endedAt, endedAt + 2_000), 'v1');
  });

export const CLI_CASES: readonly Case[] = [
  {
    name: 'cli-gateway',
    title: 'the quick start with `init`, behind Gateway API',
    app: 'express',
    play: (scene) => firstRelease(scene, 'httproute/checkout'),
  },
  {
    name: 'cli-no-router',
    title: 'the quick start with `init`, without a router',
    app: 'fastapi',
    replicas: 3,
    loads: [{ direct: true, keepAlive: false }],
    play: withoutRouter,
  },
  { name: 'cli-run', title: 'the kubectl plugin, its live view and Ctrl-C', app: 'express', play: fromTerminal },
];
