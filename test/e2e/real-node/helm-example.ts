// Runs the README's Helm step with the chart in examples/helm, after an incident on stable. A bad and a good release
// are run twice in a row.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { BIN } from '../stack/settings.ts';
import {
  expectNoFailedSamples,
  expectReleaseOutcome,
  expectRolledBackByStep,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { PLATFORM_NAMESPACE, renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { PushedImages } from './images.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

const ROOT = join(import.meta.dirname, '../../..');
const HELM_FOLDER = join(BIN, 'real-node/helm4');
const INCIDENT_SECONDS = 60;
/**
 * The maximum number of failed requests from a version that fails them all, with the quick start's steps at 12
 * requests/s.
 */
const MAX_FAILED_REQUESTS = 25;
/** The app reports its tag and the chart's page size as its version. */
const BAD_VERSION = 'fail100+20';

/** Copies the example's chart, and adapts it to this cluster's Gateway and to the commands that the test image has. */
const buildWorkspace = (namespace: string, images: PushedImages): Readonly<Record<string, string>> => {
  const example = join(ROOT, 'examples/helm');
  const adapt = (text: string): string =>
    text
      .replace(/- name: web #.*/, `- { name: web, namespace: ${PLATFORM_NAMESPACE} }`)
      .replace('checkout.example.com', `${namespace}.test`)
      .replace('cpu: 100m', 'cpu: 25m')
      .replace('args: [migrate]', 'args: [sleep, "1"]')
      .replace('args: [work]', `args: [sh, -c, 'trap exit TERM; sleep 2147483647 & wait']`);
  const chart = fs
    .globSync('chart/**/*.yaml', { cwd: example })
    .map((name) => [name, adapt(fs.readFileSync(join(example, name), 'utf8'))]);
  const repository = images.byTag('express', '').slice(0, -1);
  return { ...Object.fromEntries(chart), 'production.yaml': `image: { repository: "${repository}" }\n` };
};

/** Reads the `helm` input from the README, and fills in the image tag. */
const readHelmInput = (tag: string): string => {
  const [, line = ''] = /^ +helm: (upgrade .*)$/m.exec(fs.readFileSync(join(ROOT, 'README.md'), 'utf8')) ?? [];
  return line.replace(/\$\{\{ github\.sha \}\}/, tag);
};

const installExampleChart = async (namespace: string, images: PushedImages): Promise<void> => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-example-'));
  for (const [name, text] of Object.entries(buildWorkspace(namespace, images))) {
    fs.mkdirSync(dirname(join(folder, name)), { recursive: true });
    fs.writeFileSync(join(folder, name), text);
  }
  const args = [...readHelmInput('v1').split(' '), '--namespace', namespace, '--wait'];
  await promisify(execFile)(join(HELM_FOLDER, 'helm'), args, { cwd: folder }).finally(() =>
    fs.rmSync(folder, { recursive: true }),
  );
  await runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], renderManifestFile('../shapes/role.yaml', {}));
};

const causeIncident = async (scene: CaseNamespace): Promise<void> => {
  const pods = await scene.kubectl(['get', 'pods', '-l', 'app=checkout', '-o', 'jsonpath={.items[*].metadata.name}']);
  const startedAt = Date.now();
  for (const pod of pods.split(' '))
    await runClusterKubectl([
      'get',
      '--raw',
      `/api/v1/namespaces/${scene.namespace}/pods/${pod}:8080/proxy/incident/${INCIDENT_SECONDS}`,
    ]);
  await sleep(INCIDENT_SECONDS * 1_000);
  const samples = await scene.samples(startedAt, Date.now());
  scene.claim('stable has an incident', selectFailedSamples(samples).length > 100, formatSampleFailures(samples));
};

const runHelmExampleCase = async (scene: CaseNamespace): Promise<void> => {
  const release = (label: string, tag: string, interval: string): Promise<ObservedRelease> => {
    const inputs = { image: '', helm: readHelmInput(tag), interval };
    return scene.finish(
      label,
      scene.start(tag, inputs, buildWorkspace(scene.namespace, scene.images), { PATH: HELM_FOLDER }),
    );
  };
  await causeIncident(scene);
  for (const [round, tag] of [
    ['first', 'v2'],
    ['second', 'v3'],
  ] as const) {
    const bad = await release(`${round}-bad`, 'fail100', '60s');
    expectRolledBackByStep(scene, bad, 1);
    const failed = selectFailedSamples(bad.samples);
    const isLimited = failed.length <= MAX_FAILED_REQUESTS && failed.every(({ version }) => version === BAD_VERSION);
    scene.claim(
      `${bad.label} fails at most ${MAX_FAILED_REQUESTS} requests, all on the canary`,
      isLimited,
      formatSampleFailures(bad.samples),
    );

    const good = await release(`${round}-good`, tag, '20s');
    expectReleaseOutcome(scene, good, 'promoted, completed');
    expectNoFailedSamples(scene, good);
    const images = await scene.kubectl(['get', 'deployments', '-o', 'jsonpath={.items[*].spec..image}']);
    scene.claim(
      `web and worker run ${tag}`,
      images.split(' ').every((image) => image.endsWith(`:${tag}`)),
      images,
    );
  }
};

export const HELM_EXAMPLE_CASE: RealNodeCase = {
  name: 'helm-example',
  title: "the README's Helm step after an incident: a bad and a good release, twice in a row",
  app: 'express',
  loads: [{ rps: 12 }],
  deploy: installExampleChart,
  play: runHelmExampleCase,
};
