// Runs the hook and the CronJob of examples/in-cluster as real pods, with the image of the repository's Dockerfile.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  expectAllServedByVersion,
  expectReleaseOutcome,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { removeQuickStartAccount } from './cli.ts';
import { PLATFORM_NAMESPACE, pollUntilTrue, runClusterKubectl } from './cluster.ts';
import type { CaseNamespace } from './scene.ts';
import { HELM_FOLDER } from './shell.ts';
import { readCanaryWeight } from './watchdog.ts';

type Place = Pick<CaseNamespace, 'namespace' | 'images'>;

const EXAMPLE = join(import.meta.dirname, '../../../examples/in-cluster');
const HOOK = 'job/checkout-canary-hook';
/** One schedule interval, 30 s for a dead run's Lease or two scrapes, and 30 s for the pod's start and the proxy. */
const MAX_SWEEP_RECOVERY_MS = 120_000;

/** Reads a file of the example, with only this cluster's namespaces, Gateway, host and registry filled in. */
const readExampleFile = ({ namespace, images }: Place, name: string): string =>
  fs
    .readFileSync(join(EXAMPLE, name), 'utf8')
    // All cases share Prometheus, so each needs its own RoleBinding there.
    .replace(/(RoleBinding\nmetadata: \{ name: )canary-rollout(, namespace: monitoring)/, `$1${namespace}$2`)
    .replaceAll('namespace: shop', `namespace: ${namespace}`)
    .replaceAll('monitoring', PLATFORM_NAMESPACE)
    .replace(/- name: web #.*/, `- { name: web, namespace: ${PLATFORM_NAMESPACE} }`)
    .replace('checkout.example.com', `${namespace}.test`)
    .replace('ghcr.io/acme/checkout', images.byTag('express', '').slice(0, -1))
    .replace(/ghcr\.io\/[\w-]+\/canary-rollout:v1/, images.byDigest('cli'));

/** The test apps run as root, so the namespace only warns of a pod template that is not `restricted`. */
const applyAsRestricted = async ({ namespace }: Place, yaml: string): Promise<void> => {
  const label = ['label', 'namespace', namespace];
  await runClusterKubectl([...label, 'pod-security.kubernetes.io/warn=restricted']);
  await runClusterKubectl(['-n', namespace, 'apply', '--warnings-as-errors', '-f', '-'], yaml);
  await runClusterKubectl([...label, 'pod-security.kubernetes.io/warn-']);
};

const runHelm = (place: Place, args: readonly string[]): Promise<{ succeeded: boolean; output: string }> => {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-hook-'));
  for (const name of fs.globSync('chart/**/*.yaml', { cwd: EXAMPLE })) {
    fs.mkdirSync(dirname(join(cwd, name)), { recursive: true });
    fs.writeFileSync(join(cwd, name), readExampleFile(place, name));
  }
  return new Promise((resolve) =>
    execFile(join(HELM_FOLDER, 'helm'), [...args, '-n', place.namespace], { cwd }, (error, stdout, stderr) => {
      fs.rmSync(cwd, { recursive: true });
      resolve({ succeeded: error === null, output: `${stdout}${stderr}` });
    }),
  );
};

const upgradeChart = (place: Place, tag: string) =>
  runHelm(
    place,
    `upgrade --install shop chart --wait --timeout 40m --set image.tag=${tag},canary.interval=20s`.split(' '),
  );

const expectOnlyStable = async (scene: CaseNamespace, when: string, tag: string): Promise<void> => {
  const names = await scene.kubectl(['get', 'deployments,services,leases,configmaps', '-o', 'name']);
  const backends = await scene.kubectl(['get', 'httproute/checkout', '-o', 'jsonpath={..backendRefs[*].name}']);
  const image = await scene.kubectl(['get', 'deployment/checkout', '-o', 'jsonpath={.spec..image}']);
  scene.claim(
    `${when}, stable runs ${tag} and nothing of the canary is left`,
    !/checkout-canary|canary-rollout-/.test(names) && backends === 'checkout' && image.endsWith(`:${tag}`),
    `${image}; backends: ${backends}; ${names.trim().replaceAll('\n', ' ')}`,
  );
};

/** Upgrades the chart, and checks the hook's exit code and that Helm follows it. */
const expectHookExit = async (scene: CaseNamespace, label: string, tag: string, exitCode: number) => {
  const startedAt = Date.now();
  const { succeeded, output } = await upgradeChart(scene, tag);
  const endedAt = Date.now();
  const log = await scene.kubectl(['logs', HOOK]);
  scene.keep(`${label}.log`, `${log}\n${output}`);
  const pods = ['get', 'pods', '-l', 'job-name=checkout-canary-hook'];
  const code = await scene.kubectl([...pods, '-o', 'jsonpath={..state.terminated.exitCode}']);
  const samples = await scene.samples(startedAt, endedAt);
  scene.claim(
    `${label}: the hook exits with ${exitCode}, and Helm ${exitCode === 0 ? 'upgrades' : 'fails'}`,
    code === String(exitCode) && succeeded === (exitCode === 0),
    `exit code ${code} after ${Math.round((endedAt - startedAt) / 1000)} s; failed requests: ${formatSampleFailures(samples)}`,
  );
  return { log, samples, failed: selectFailedSamples(samples) };
};

const useExampleAccount = async (scene: CaseNamespace): Promise<void> => {
  await removeQuickStartAccount(scene);
  await runClusterKubectl(['apply', '-f', '-'], readExampleFile(scene, 'rbac.yaml'));
};

const runHookCase = async (scene: CaseNamespace): Promise<void> => {
  const jobs = await scene.kubectl(['get', 'jobs', '-o', 'name']);
  scene.claim('the first install runs no hook', jobs === '', jobs);
  await useExampleAccount(scene);

  const bad = await expectHookExit(scene, 'bad', 'fail100', 1);
  const isOnlyCanary = bad.failed.length > 0 && bad.failed.every(({ version }) => version === 'fail100');
  scene.claim('only requests to the bad canary fail', isOnlyCanary, formatSampleFailures(bad.samples));
  await expectOnlyStable(scene, 'after the bad version', 'v1');

  const retry = await expectHookExit(scene, 'bad-retried', 'fail100', 2);
  scene.claim(
    'the retry is refused as a failed version',
    retry.log.includes('version-already-failed'),
    retry.log.slice(-400),
  );
  expectAllServedByVersion(scene, 'the retry gets no traffic', retry.samples, 'v1');

  const good = await expectHookExit(scene, 'good', 'v2', 0);
  scene.claim(
    'no request fails during the good release',
    good.samples.length > 0 && good.failed.length === 0,
    formatSampleFailures(good.samples),
  );
  await expectOnlyStable(scene, 'after the good version', 'v2');
  const unchanged = await expectHookExit(scene, 'unchanged', 'v2', 0);
  expectAllServedByVersion(scene, 'the new version serves every request', unchanged.samples, 'v2');
};

const runDeletedHookCase = async (scene: CaseNamespace): Promise<void> => {
  await useExampleAccount(scene);
  const startedAt = Date.now();
  const upgrade = upgradeChart(scene, 'v2');
  await pollUntilTrue('the first weight', 180_000, async () => (await readCanaryWeight(scene)) > 0);
  const deletedAt = Date.now();
  await scene.kubectl(['delete', 'pods', '-l', 'job-name=checkout-canary-hook']);
  const seconds = Math.round((Date.now() - deletedAt) / 1000);
  scene.claim(
    "Helm fails if the hook's pod is deleted",
    !(await upgrade).succeeded,
    `the pod ended after ${seconds} s`,
  );
  await expectOnlyStable(scene, 'after SIGTERM', 'v1');
  const samples = await scene.samples(startedAt, Date.now());
  scene.claim(
    'no request fails',
    samples.length > 0 && selectFailedSamples(samples).length === 0,
    formatSampleFailures(samples),
  );

  // Unlike Helm, Argo CD also runs the hook before the first sync, when none of the app's objects exists.
  await scene.kubectl(['delete', HOOK, 'deployment/checkout', 'service/checkout', 'httproute/checkout']);
  const firstSyncArgs = [
    'template',
    'shop',
    'chart',
    '-s',
    'templates/canary.yaml',
    '--set',
    'canary.skipAnalysis=true',
  ];
  await applyAsRestricted(scene, (await runHelm(scene, firstSyncArgs)).output);
  const readConditions = () => scene.kubectl(['get', HOOK, '-o', 'jsonpath={.status.conditions[*].type}']);
  await pollUntilTrue('the hook to end', 120_000, async () => /Complete|Failed/.test(await readConditions()));
  const created = await scene.kubectl(['get', 'deployments,services', '-o', 'name']);
  const hasPassed = (await readConditions()).includes('Complete') && created === '';
  scene.claim(
    'a first sync with `skipAnalysis` passes and creates nothing',
    hasPassed,
    await scene.kubectl(['logs', HOOK]),
  );
};

/** The workflow's step keeps its token, and the example's Role replaces the quick start's. */
const installSweep = async (scene: CaseNamespace): Promise<void> => {
  await runClusterKubectl(['apply', '-f', '-'], readExampleFile(scene, 'rbac.yaml'));
  await applyAsRestricted(scene, readExampleFile(scene, 'sweep.yaml'));
};

/** Waits until `count` sweeps have succeeded with this text in their logs. */
const waitForSweeps = (scene: CaseNamespace, text: string, count = 1): Promise<void> => {
  const logs = new Map<string, string>();
  return pollUntilTrue(`${count} sweeps to report "${text}"`, (count + 3) * 60_000, async () => {
    const pods = await scene.kubectl(['get', 'pods', '-l', 'app.kubernetes.io/name=canary-rollout', '--no-headers']);
    for (const [, name = '', status] of pods.matchAll(/^(\S+) +\S+ +(Completed|Error|OOMKilled)/gm)) {
      const log = logs.get(name) ?? (await scene.kubectl(['logs', name]));
      logs.set(name, log);
      scene.keep(`${name}.log`, log);
      if (status !== 'Completed') throw new Error(`${name} ended as ${status}: ${log}`);
    }
    return [...logs.values()].filter((log) => log.includes(text)).length >= count;
  });
};

const expectSweepRollsBack = async (scene: CaseNamespace, event: string, since: number) => {
  await waitForSweeps(scene, 'Rolled back');
  const samples = await scene.samples(since, Date.now());
  const lastMs = Math.max(0, ...samples.filter(({ version }) => version === 'v2').map(({ at }) => at - since));
  scene.claim(
    `a sweep takes the canary's traffic within 2 minutes of ${event}`,
    lastMs > 0 && lastMs <= MAX_SWEEP_RECOVERY_MS,
    `last request after ${lastMs / 1000} s; failed requests: ${formatSampleFailures(samples)}`,
  );
  await expectOnlyStable(scene, 'after the sweep', 'v1');
  return samples;
};

const runSoakCase = async (scene: CaseNamespace): Promise<void> => {
  await installSweep(scene);
  const release = await scene.release('v2', { weights: '20, 50', interval: '20s', until: '20' });
  expectReleaseOutcome(scene, release, 'paused, paused');
  await waitForSweeps(scene, 'The canary is healthy', 2);
  const samples = await scene.samples(release.run.endedAt, Date.now());
  const weight = await readCanaryWeight(scene);
  scene.claim(
    'two sweeps analyse a good canary and leave it at its weight',
    weight === 20 && selectFailedSamples(samples).length === 0,
    `weight ${weight}; failed requests: ${formatSampleFailures(samples)}`,
  );
  const brokenAt = Date.now();
  for (const pod of (await scene.kubectl(['get', 'pods', '-o', 'name'])).match(/checkout-canary\S+/g) ?? [])
    await scene.kubectl(['get', '--raw', `/api/v1/namespaces/${scene.namespace}/pods/${pod}:8080/proxy/incident/600`]);
  await expectSweepRollsBack(scene, 'its first error', brokenAt);
};

const runDeadRunnerCase = async (scene: CaseNamespace): Promise<void> => {
  const action = scene.start('v2', { weights: '50', interval: '10m' });
  try {
    await pollUntilTrue('the first weight', 180_000, async () => (await readCanaryWeight(scene)) > 0);
    await installSweep(scene);
    await waitForSweeps(scene, 'A run controls it');
    const weight = await readCanaryWeight(scene);
    scene.claim('a sweep leaves a live run alone', weight === 50, `weight ${weight}`);
  } finally {
    action.kill('SIGKILL');
  }
  const release = await scene.finish('v2', action);
  expectReleaseOutcome(scene, release, 'killed');
  const samples = await expectSweepRollsBack(scene, 'the kill', release.run.endedAt);
  scene.claim('no request fails', selectFailedSamples(samples).length === 0, formatSampleFailures(samples));
};

const deploy: RealNodeCase['deploy'] = async (namespace, images) => {
  const { succeeded, output } = await upgradeChart({ namespace, images }, 'v1');
  if (!succeeded) throw new Error(output);
};

const SETUP = { app: 'express', needsCliImage: true } as const;

export const IN_CLUSTER_CASES: readonly RealNodeCase[] = [
  {
    ...SETUP,
    name: 'hook',
    title: 'the hook Job under Helm: a bad version, its retry and a good one',
    deploy,
    play: runHookCase,
  },
  {
    ...SETUP,
    name: 'hook-deleted',
    title: "the hook's pod is deleted; the hook runs without the app",
    deploy,
    play: runDeletedHookCase,
  },
  { ...SETUP, name: 'sweep-soak', title: 'the CronJob analyses a paused canary, which later fails', play: runSoakCase },
  {
    ...SETUP,
    name: 'sweep-runner',
    title: 'the CronJob meets a live run, which is then killed',
    play: runDeadRunnerCase,
  },
];
