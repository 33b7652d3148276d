// Types the commands of docs/get-started/kind.md into a real shell. README.md lists what is substituted.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BIN } from '../stack/settings.ts';
import type { RealNodeCase } from './cases.ts';
import type { CaseNamespace } from './scene.ts';
import { HELM_FOLDER, type UserShell, withUserShell } from './shell.ts';

const PAGE = join(import.meta.dirname, '../../../docs/get-started/kind.md');
const PUBLIC_CHART = 'oci://ghcr.io/stefanprodan/charts/podinfo';
const OPEN_START_QUESTION = /^◆ +Start the rollout\?/m;

/** Pushes podinfo's chart, and returns the arguments with which Helm pulls it. */
export const pushPodinfoChart = async (registry: string): Promise<string> => {
  const charts = `oci://${registry}/stefanprodan/charts`;
  const archive = join(BIN, 'real-node/podinfo-chart.tgz');
  await promisify(execFile)(join(HELM_FOLDER, 'helm'), ['push', archive, charts, '--plain-http']);
  return `${charts}/podinfo --plain-http`;
};

const readPageCommands = (): readonly string[] =>
  [...fs.readFileSync(PAGE, 'utf8').matchAll(/^```sh\n(.*?)\n```/gms)].flatMap(([, block = '']) =>
    block.replaceAll(/\\\n +/g, '').split('\n'),
  );

const confirmAndAwaitRelease = async (shell: UserShell, command: string): Promise<number> => {
  const exitCode = shell.enter(command);
  await Promise.race([shell.shows(OPEN_START_QUESTION).then(() => shell.type('y')), exitCode]);
  return exitCode;
};

/** Returns the exit codes of the releases. Throws if any other command fails. */
const typePageCommands = async ({ images, namespace }: CaseNamespace, shell: UserShell): Promise<readonly number[]> => {
  const chart = await pushPodinfoChart(images.registry);
  const releaseExitCodes: number[] = [];
  for (const line of readPageCommands()) {
    if (line.startsWith('kind ')) continue;
    const command = line
      .replace(PUBLIC_CHART, chart)
      .replace(/github:\S+/, shell.tarball)
      .replace('-n demo', `-n ${namespace}`);
    if (command.startsWith('canary-rollout run ')) releaseExitCodes.push(await confirmAndAwaitRelease(shell, command));
    else if ((await shell.enter(command)) !== 0) throw new Error(`${command} failed: ${shell.text().slice(-2_000)}`);
  }
  return releaseExitCodes;
};

const expectOnlyGoodVersionInstalled = async ({ claim, kubectl }: CaseNamespace): Promise<void> => {
  const container = await kubectl(['get', 'deployment/podinfo', '-o=jsonpath={.spec.template.spec.containers[0]}']);
  const { image, command }: { image: string; command: string[] } = JSON.parse(container);
  claim('stable runs the good version', image.endsWith(':6.9.2') && command.includes('--random-error=false'), image);
  const revisions = await kubectl([
    'get',
    'secrets',
    '-l=owner=helm',
    '-o=jsonpath={.items[*].metadata.labels.status}',
  ]);
  claim('only the good release makes a Helm revision', revisions === 'superseded deployed', revisions);
  const deployments = await kubectl(['get', 'deployments', '-o=jsonpath={.items[*].metadata.name}']);
  claim('the canary is deleted', deployments === 'podinfo', deployments);
};

const playWalkThrough = (scene: CaseNamespace): Promise<void> =>
  withUserShell(async (shell) => {
    try {
      const exitCodes = await typePageCommands(scene, shell);
      scene.claim('the good version is promoted, and the bad one rolled back', exitCodes.join() === '0,1', exitCodes);
      await expectOnlyGoodVersionInstalled(scene);
    } finally {
      scene.keep('transcript.txt', `${shell.text()}\n`);
      scene.keep('users.log', await scene.kubectl(['logs', '--timestamps', 'users']).catch(String));
    }
  });

export const PODINFO_CASE: RealNodeCase = {
  name: 'podinfo',
  title: 'the walk-through for kind works as written',
  app: 'podinfo',
  // The page's own commands install the app and its users.
  deploy: () => Promise.resolve(),
  loads: [],
  play: playWalkThrough,
};
