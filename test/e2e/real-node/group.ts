// Releases a chart with three routed services, a worker and a migration in one step, while each service has users.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BIN } from '../stack/settings.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { PushedImages } from './images.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

const HELM_FOLDER = join(BIN, 'real-node/helm4');
const CHART = join(import.meta.dirname, 'shapes/group-chart');
const SERVICES = ['web', 'api', 'admin'];

const installChart = async (namespace: string, images: PushedImages): Promise<void> => {
  const flags = ['--namespace', namespace, '--wait', '--set', `image=${images.byTag('express', 'v1')}`];
  await promisify(execFile)(join(HELM_FOLDER, 'helm'), ['install', 'shop', CHART, ...flags]);
  await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], renderManifestFile('../shapes/role.yaml', {}));
};

const releaseChart = (scene: CaseNamespace, label: string, apiTag: string): Promise<ObservedRelease> => {
  const values = `image=${scene.images.byTag('express', 'v2')},images.api=${scene.images.byTag('express', apiTag)}`;
  const inputs = {
    deployment: SERVICES.join(', '),
    helm: `upgrade shop "${CHART}" --set ${values}`,
    image: '',
    route: '',
    weights: '20, 50',
    interval: '20s',
  };
  return scene.finish(label, scene.start('v2', inputs, {}, { PATH: HELM_FOLDER }));
};

const expectAllOnVersion = async (
  scene: CaseNamespace,
  { label, run }: ObservedRelease,
  tag: string,
): Promise<void> => {
  const images = await scene.kubectl(['get', 'deployments', '-o', 'jsonpath={.items[*].spec..image}']);
  const tags = images
    .split(' ')
    .map((image) => image.split(':').at(-1))
    .join(' ');
  scene.claim(
    `after ${label}, the three services and the worker run ${tag}`,
    tags === `${tag} ${tag} ${tag} ${tag}`,
    tags,
  );
  const samples = await scene.samples(run.endedAt - 2_000, run.endedAt);
  expectAllServedByVersion(scene, `after ${label}, ${tag} serves every request`, samples, tag);
};

const runGroupCase = async (scene: CaseNamespace): Promise<void> => {
  const bad = await releaseChart(scene, 'one-bad', 'fail50');
  expectReleaseOutcome(scene, bad, 'rolled-back, metric-failed');
  const failsOnlyOnCanary = selectFailedSamples(bad.samples).every(({ version }) => version === 'fail50');
  scene.claim('only the bad canary fails requests', failsOnlyOnCanary, formatSampleFailures(bad.samples));
  await expectAllOnVersion(scene, bad, 'v1');

  const good = await releaseChart(scene, 'all-good', 'v2');
  expectReleaseOutcome(scene, good, 'promoted, completed');
  expectNoFailedSamples(scene, good);
  await expectAllOnVersion(scene, good, 'v2');

  const selector = 'involvedObject.name=migrate,reason=Completed';
  const events = await scene.kubectl(['get', 'events', '--field-selector', selector, '-o', 'name']);
  scene.claim('each of the two releases migrates once', events.trim().split('\n').length === 2, events);
};

export const GROUP_CASE: RealNodeCase = {
  name: 'several-services',
  title: 'a chart with three services, a worker and a migration: one bad service, then a good release',
  app: 'express',
  loads: SERVICES.map((name) => ({ host: `${name}.group.test`, rps: 12 })),
  runsAlone: true,
  deploy: installChart,
  play: runGroupCase,
};
