// Cases that run whole releases for the common kinds of deploy step, with real Helm 3, Helm 4 and kubectl. Their files
// are in shapes/.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ActionInputs } from '../harness/action.ts';
import { BIN } from '../stack/settings.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  expectReportMatches,
  formatSampleFailures,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { pollUntilTrue, renderManifestFile, runClusterKubectl } from './cluster.ts';
import type { PushedImages } from './images.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

type TemplateValues = Readonly<Record<string, string | number>>;
type FilesByName = Readonly<Record<string, string>>;
type HelmMajorVersion = 3 | 4;

const PROMOTED = 'promoted, completed';
const ROLLED_BACK = 'rolled-back, metric-failed';
const QUICK_INPUTS: ActionInputs = { weights: '50', interval: '40s', drain: '5s', image: '' };

const renderShapeManifest = (file: string, values: TemplateValues = {}): string =>
  renderManifestFile(`../shapes/${file}`, values);
const getChartPath = (name: string): string => join(import.meta.dirname, 'shapes', `${name}-chart`);
const getHelmFolder = (major: HelmMajorVersion): string => join(BIN, `real-node/helm${major}`);

const runHelm = async (major: HelmMajorVersion, namespace: string, args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(join(getHelmFolder(major), 'helm'), [...args, '--namespace', namespace])).stdout;

const applyManifest = (namespace: string, text: string): Promise<string> =>
  runClusterKubectl(['-n', namespace, 'apply', '-f', '-'], text);

const applyRoleAndAwaitDeployments = async (namespace: string): Promise<void> => {
  await applyManifest(namespace, renderShapeManifest('role.yaml'));
  await runClusterKubectl(['-n', namespace, 'rollout', 'status', 'deployment', '--timeout=5m']);
};

// --- Assertions ---

const expectJsonEqual = ({ claim }: CaseNamespace, description: string, actual: unknown, expected: unknown): void =>
  claim(description, JSON.stringify(actual) === JSON.stringify(expected), JSON.stringify(actual));

const readJsonPath = (scene: CaseNamespace, object: string, path: string): Promise<string> =>
  scene.kubectl(['get', object, '-o', `jsonpath={${path}}`]);

const expectAllImageTags = async (scene: CaseNamespace, label: string, tag: string): Promise<void> => {
  const images = await readJsonPath(scene, 'deployments,cronjobs', '.items[*].spec..image');
  expectJsonEqual(
    scene,
    `after ${label}, every workload runs ${tag}`,
    [...new Set(images.split(' ').map((image) => image.split(':').at(-1)))],
    [tag],
  );
};

const expectNoRolloutObjects = async (scene: CaseNamespace, label: string): Promise<void> => {
  const names = await scene.kubectl(['get', 'deployments,services,configmaps,secrets,leases', '-o', 'name']);
  expectJsonEqual(
    scene,
    `${label} leaves no canary objects or saved state behind`,
    names.split('\n').filter((name) => /-canary|canary-rollout-/.test(name)),
    [],
  );
};

/**
 * Asserts a release's outcome, and that only `versions` served the clients. Each has the form TAG+PAGE_SIZE+MAIL_KEY,
 * so a pod that mixes old and new config is detected.
 */
const expectOutcomeAndTraffic = async (
  scene: CaseNamespace,
  release: ObservedRelease,
  outcome: string,
  versions: readonly string[],
): Promise<void> => {
  const { label, samples, run } = release;
  expectReleaseOutcome(scene, release, outcome);
  const [first = '', last = first] = versions;
  const observedVersions = [...new Set(samples.map(({ version }) => version))].sort();
  expectJsonEqual(
    scene,
    `during ${label}, only the expected versions respond`,
    observedVersions,
    [...new Set(versions)].sort(),
  );
  if (outcome === ROLLED_BACK) {
    const others = samples.filter(({ version }) => version !== last);
    scene.claim(
      `only the bad version fails during ${label}`,
      others.every(({ result }) => result === '200'),
      formatSampleFailures(others),
    );
  } else expectNoFailedSamples(scene, release);
  const serving = outcome.startsWith('rolled-back') ? first : last;
  expectAllServedByVersion(
    scene,
    `after ${label}, ${serving} serves every request`,
    await scene.samples(run.endedAt - 1_000, run.endedAt),
    serving,
  );
  await expectNoRolloutObjects(scene, label);
};

/** Counts the pods that the Job controller has created for Jobs with this name. */
const countJobPods = async (scene: CaseNamespace, name: string): Promise<number> => {
  const selector = `involvedObject.kind=Job,involvedObject.name=${name},reason=SuccessfulCreate`;
  return (await scene.kubectl(['get', 'events', '--field-selector', selector, '-o', 'name']))
    .split('\n')
    .filter(Boolean).length;
};

const expectMigrationBeforeCanary = async (scene: CaseNamespace, label: string, runs: number): Promise<void> => {
  expectJsonEqual(
    scene,
    `after ${label}, the migration has run ${runs} times`,
    await countJobPods(scene, 'migrate'),
    runs,
  );
  const completedAt = await readJsonPath(scene, 'job/migrate', '.status.completionTime');
  const selector = 'involvedObject.kind=Deployment,involvedObject.name=checkout-canary';
  const events = await scene.kubectl([
    'get',
    'events',
    '--field-selector',
    selector,
    '-o',
    'jsonpath={.items[*].firstTimestamp}',
  ]);
  const jobCreatedAt = await readJsonPath(scene, 'job/migrate', '.metadata.creationTimestamp');
  const canaryStartedAt =
    events
      .split(' ')
      .sort()
      .find((at) => at > jobCreatedAt) ?? '';
  scene.claim(
    `the migration of ${label} completes before the canary starts`,
    completedAt !== '' && completedAt <= canaryStartedAt,
    `${completedAt}, ${canaryStartedAt}`,
  );
};

const expectEmptyKubectlDiff = async (scene: CaseNamespace, label: string, text: string): Promise<void> => {
  const diff = await scene.kubectl(['diff', '-f', '-'], text).catch((error: Error) => error.message);
  expectJsonEqual(scene, `after ${label}, kubectl diff is empty`, diff, '');
  const dryRunOutput = await scene.kubectl(['apply', '--dry-run=server', '-f', '-'], text);
  // kubectl itself reports `configured` for a list that the API server has added defaults to.
  const changed = dryRunOutput
    .split('\n')
    .filter((line) => /^(?:configmap|service|cronjob|job)/.test(line) && !line.includes('unchanged'));
  expectJsonEqual(scene, `after ${label}, kubectl apply has nothing to do`, changed, []);
};

const listHelmRevisionStatuses = async (
  major: HelmMajorVersion,
  { namespace }: CaseNamespace,
): Promise<readonly string[]> =>
  (JSON.parse(await runHelm(major, namespace, ['history', 'shop', '-o', 'json'])) as { status: string }[]).map(
    ({ status }) => status,
  );

const expectHelmCommandSucceeds = async (
  scene: CaseNamespace,
  major: HelmMajorVersion,
  args: readonly string[],
): Promise<void> => {
  const error = await runHelm(major, scene.namespace, args).then(
    () => '',
    (thrown: Error) => thrown.message,
  );
  expectJsonEqual(scene, `a plain helm ${args[0]} works`, error, '');
};

// --- A chart whose ConfigMap and Secret have fixed names ---

const OLD_KEY = 'old-mail-key-0123456789';
const NEW_KEY = 'new-mail-key-9876543210';

const buildConfigChartCase = (major: HelmMajorVersion): RealNodeCase => ({
  name: `helm${major}-config`,
  title: `Helm ${major}: a Deployment, a ConfigMap and a Secret with \`lookup\``,
  app: 'express',
  deploy: async (namespace, images) => {
    await runHelm(major, namespace, [
      'install',
      'shop',
      getChartPath('config'),
      '--set',
      `image=${images.byTag('express', 'v1')},mailKey=${OLD_KEY}`,
    ]);
    await applyManifest(namespace, renderShapeManifest('route.yaml', { namespace }));
    await applyRoleAndAwaitDeployments(namespace);
  },
  play: async (scene) => {
    const buildHelmInput = (pageSize: number): string =>
      `upgrade --install shop ${getChartPath('config')} --${major === 3 ? 'atomic' : 'rollback-on-failure'} --wait\n--set-string image="$IMAGE" --set-string mailKey="$MAIL_KEY" --set pageSize=${pageSize}`;
    const release = (label: string, pageSize: number, inputs: ActionInputs = {}): Promise<ObservedRelease> => {
      const environment = { PATH: getHelmFolder(major), IMAGE: scene.images.byTag('express', 'v2'), MAIL_KEY: NEW_KEY };
      return scene.finish(
        label,
        scene.start('v2', { ...QUICK_INPUTS, helm: buildHelmInput(pageSize), ...inputs }, {}, environment),
      );
    };
    const cookie = await readJsonPath(scene, 'secret/checkout', '.data.COOKIE_KEY');
    const bad = await release('bad-config', 0);
    await expectOutcomeAndTraffic(scene, bad, ROLLED_BACK, ['v1+20+old', 'v2+0+new']);
    expectJsonEqual(scene, 'a bad release creates no Helm revision', await listHelmRevisionStatuses(major, scene), [
      'deployed',
    ]);
    expectJsonEqual(
      scene,
      'a bad release leaves the ConfigMap unchanged',
      await readJsonPath(scene, 'configmap/checkout', '.data.PAGE_SIZE'),
      '20',
    );
    const good = await release('v2', 50);
    await expectOutcomeAndTraffic(scene, good, PROMOTED, ['v1+20+old', 'v2+50+new']);
    expectJsonEqual(scene, 'a good release creates one Helm revision', await listHelmRevisionStatuses(major, scene), [
      'superseded',
      'deployed',
    ]);
    const allOutput = [bad, good].map(({ run }) => `${run.log}${run.summary}${JSON.stringify(run.outputs)}`).join();
    expectJsonEqual(
      scene,
      'no secret appears in the log, summary or outputs',
      [NEW_KEY, btoa(NEW_KEY), cookie].filter((secret) => allOutput.includes(secret)),
      [],
    );
    expectReleaseOutcome(scene, await release('same-again', 50), 'unchanged, already-running');
    await expectOutcomeAndTraffic(scene, await release('config-only', 60), PROMOTED, ['v2+50+new', 'v2+60+new']);
    await expectOutcomeAndTraffic(scene, await release('rollback', 60, { command: 'rollback' }), PROMOTED, [
      'v2+60+new',
      'v2+50+new',
    ]);
    expectJsonEqual(
      scene,
      'COOKIE_KEY never changes',
      (await readJsonPath(scene, 'secret/checkout', '.data.COOKIE_KEY')) === cookie,
      true,
    );
    await expectHelmCommandSucceeds(scene, major, ['rollback', 'shop', '1']);
    await expectAllImageTags(scene, 'helm rollback', 'v1');
  },
});

// --- A chart with hooks, a worker and its own route ---

const buildHookChartArgs = (images: PushedImages, tag: string, ...extraArgs: readonly string[]): readonly string[] => [
  ...['upgrade', '--install', 'shop', getChartPath('hook'), '--set-string', `image=${images.byTag('express', tag)}`],
  ...extraArgs,
];

const createHookChartInstaller =
  (major: HelmMajorVersion) =>
  async (namespace: string, images: PushedImages): Promise<void> => {
    await runHelm(major, namespace, buildHookChartArgs(images, 'v1'));
    await applyRoleAndAwaitDeployments(namespace);
  };

const startHookChartRelease = (
  scene: CaseNamespace,
  major: HelmMajorVersion,
  tag: string,
  PATH = getHelmFolder(major),
): ReturnType<CaseNamespace['start']> => {
  const args = buildHookChartArgs(
    scene.images,
    tag,
    major === 3 ? '--atomic' : '--rollback-on-failure',
    '--wait',
    '--set',
    'path=/api',
  );
  return scene.start(tag, { ...QUICK_INPUTS, helm: args.join(' ') }, {}, { PATH });
};

const runGoodHookChartRelease = async (scene: CaseNamespace, major: HelmMajorVersion, runs: number): Promise<void> => {
  await expectOutcomeAndTraffic(scene, await scene.finish('v2', startHookChartRelease(scene, major, 'v2')), PROMOTED, [
    'v1',
    'v2',
  ]);
  await expectAllImageTags(scene, 'v2', 'v2');
  await expectMigrationBeforeCanary(scene, 'v2', runs);
  expectJsonEqual(scene, 'the post-upgrade hook runs once', await countJobPods(scene, 'announce'), 1);
  expectJsonEqual(
    scene,
    'hook Jobs are deleted according to their delete policy',
    await readJsonPath(scene, 'jobs', '.items[*].metadata.name'),
    'migrate',
  );
  expectJsonEqual(scene, 'the release has one new revision', await listHelmRevisionStatuses(major, scene), [
    'superseded',
    'deployed',
  ]);
  const route = await Promise.all(
    ['.spec.rules[*].backendRefs[*].name', '.spec.rules[*].matches[*].path.value'].map((path) =>
      readJsonPath(scene, 'httproute/checkout', path),
    ),
  );
  expectJsonEqual(scene, 'the route matches the chart', route, ['checkout', '/api']);
  await expectHelmCommandSucceeds(scene, major, ['rollback', 'shop']);
};

const buildHookChartCase = (major: HelmMajorVersion): RealNodeCase => ({
  name: `helm${major}-hook`,
  title: `Helm ${major}: a migration hook, a worker, and the route in the chart`,
  app: 'express',
  deploy: createHookChartInstaller(major),
  play: async (scene) => {
    const failed = await scene.finish('bad-migration', startHookChartRelease(scene, major, 'bad-migration'));
    await expectOutcomeAndTraffic(scene, failed, 'rolled-back, migration-failed', ['v1']);
    const bad = await scene.finish('fail100', startHookChartRelease(scene, major, 'fail100'));
    await expectOutcomeAndTraffic(scene, bad, ROLLED_BACK, ['v1', 'fail100']);
    expectReportMatches(
      scene,
      bad,
      'says that the migration is not rolled back',
      /migration is not rolled back.*migrate/,
    );
    await expectAllImageTags(scene, 'fail100', 'v1');
    await runGoodHookChartRelease(scene, major, 4);
    await expectHelmCommandSucceeds(scene, major, buildHookChartArgs(scene.images, 'v3', '--set', 'path=/api/'));
  },
});

/** Kills the runner and Helm together, while Helm waits for the new pods. */
const runKilledDuringHelmCase = async (scene: CaseNamespace): Promise<void> => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-helm-'));
  fs.writeFileSync(join(folder, 'helm'), `#!/bin/sh\necho $$ >${folder}/pid\nexec ${getHelmFolder(4)}/helm "$@"\n`, {
    mode: 0o755,
  });
  const first = startHookChartRelease(scene, 4, 'v2', folder);
  // The chart has the route, so the action updates stable itself, and only the worker shows that Helm is running.
  await pollUntilTrue('Helm to update the worker', 480_000, async () =>
    (await readJsonPath(scene, 'deployment/worker', '.spec..image')).endsWith(':v2'),
  );
  first.kill('SIGKILL');
  process.kill(Number(fs.readFileSync(join(folder, 'pid'), 'utf8')), 'SIGKILL');
  fs.rmSync(folder, { recursive: true });
  expectNoFailedSamples(scene, await scene.finish('killed', first));
  expectJsonEqual(
    scene,
    'the kill leaves the Helm release in pending-upgrade',
    (await listHelmRevisionStatuses(4, scene)).at(-1),
    'pending-upgrade',
  );
  const next = await scene.finish('v2', startHookChartRelease(scene, 4, 'v2'));
  expectReleaseOutcome(scene, next, PROMOTED);
  expectNoFailedSamples(scene, next);
  await expectAllImageTags(scene, 'the next run', 'v2');
  await expectNoRolloutObjects(scene, 'the next run');
  expectJsonEqual(
    scene,
    'each hook runs once',
    [await countJobPods(scene, 'migrate'), await countJobPods(scene, 'announce')],
    [2, 1],
  );
  expectJsonEqual(
    scene,
    'the latest Helm revision is deployed',
    (await listHelmRevisionStatuses(4, scene)).at(-1),
    'deployed',
  );
};

/**
 * Releases a worker that never becomes ready, so that `--atomic` undoes the upgrade. Then the chart is uninstalled, and
 * the action installs it from scratch.
 */
const runAtomicThenInstallCase = async (scene: CaseNamespace): Promise<void> => {
  const args = buildHookChartArgs(scene.images, 'bad-worker', '--atomic', '--timeout', '90s');
  const revertedRelease = await scene.finish(
    'bad-worker',
    scene.start('v2', { ...QUICK_INPUTS, helm: args.join(' ') }, {}, { PATH: getHelmFolder(3) }),
  );
  expectReleaseOutcome(scene, revertedRelease, 'rolled-back, promote-failed');
  expectNoFailedSamples(scene, revertedRelease);
  await expectAllImageTags(scene, 'bad-worker', 'v1');
  await expectNoRolloutObjects(scene, 'bad-worker');
  await runHelm(3, scene.namespace, ['uninstall', 'shop', '--wait']);
  const first = await startHookChartRelease(scene, 3, 'v2').done;
  expectJsonEqual(
    scene,
    'a first install is promoted',
    [first.outputs['status'], first.outputs['reason']?.includes('first release')],
    ['promoted', true],
  );
  expectJsonEqual(scene, 'Helm has its first revision', await listHelmRevisionStatuses(3, scene), ['deployed']);
  await expectAllImageTags(scene, 'the first install', 'v2');
};

// --- All manifests in one file ---

const renderOneFileManifest = (namespace: string, images: PushedImages, tag: string): string =>
  renderShapeManifest('one-file.yaml', {
    ...{ namespace, image: images.byTag('express', tag) },
    ...(tag === 'v1'
      ? { pageSize: 20, key: 'OLD', maxReplicas: 4, path: '/' }
      : { pageSize: 50, key: 'NEW', maxReplicas: 6, path: '/api' }),
  });

const runOneFileCase = async (scene: CaseNamespace): Promise<void> => {
  const file = (tag: string): string => renderOneFileManifest(scene.namespace, scene.images, tag);
  const release = (tag: string): Promise<ObservedRelease> =>
    scene.release(tag, { ...QUICK_INPUTS, apply: 'production.yaml' }, { 'production.yaml': file(tag) });
  await expectOutcomeAndTraffic(scene, await release('fail100'), ROLLED_BACK, ['v1+20', 'fail100+50']);
  await expectEmptyKubectlDiff(scene, 'fail100', file('v1'));
  await expectOutcomeAndTraffic(scene, await release('v2'), PROMOTED, ['v1+20', 'v2+50']);
  await expectEmptyKubectlDiff(scene, 'v2', file('v2'));
  const remainingValues = [
    await readJsonPath(scene, 'configmap/checkout', '.data.OLD'),
    await readJsonPath(scene, 'deployment/checkout', '.spec..env[*].name'),
  ];
  expectJsonEqual(scene, 'the ConfigMap key and env variable that the file dropped are removed', remainingValues, [
    '',
    'NEW',
  ]);
  await expectOutcomeAndTraffic(
    scene,
    await scene.finish('rollback', scene.start('v2', { ...QUICK_INPUTS, command: 'rollback' })),
    PROMOTED,
    ['v2+50', 'v1+20'],
  );
  await expectEmptyKubectlDiff(scene, 'the rollback', file('v1'));
};

// --- One image on many workloads ---

const runSetImageCase = async (scene: CaseNamespace): Promise<void> => {
  const release = (tag: string): Promise<ObservedRelease> => {
    const followers = 'deployment/import, deployment/export, cronjob/tidy';
    const inputs = {
      ...QUICK_INPUTS,
      image: scene.images.byTag('express', tag),
      followers,
      migrations: 'migrate.yaml',
      'ready-timeout': '2m',
    };
    return scene.release(tag, inputs, {
      'migrate.yaml': renderShapeManifest('migrate.yaml', { image: scene.images.byTag('express', 'v1') }),
    });
  };
  await expectOutcomeAndTraffic(scene, await release('fail100'), ROLLED_BACK, ['v1', 'fail100']);
  await expectAllImageTags(scene, 'fail100', 'v1');
  await expectOutcomeAndTraffic(scene, await release('v2'), PROMOTED, ['v1', 'v2']);
  await expectAllImageTags(scene, 'v2', 'v2');
  await expectMigrationBeforeCanary(scene, 'v2', 2);
  await expectOutcomeAndTraffic(scene, await release('bad-worker'), 'halted, release-incomplete', ['v2', 'bad-worker']);
  await expectOutcomeAndTraffic(
    scene,
    await scene.finish('rollback', scene.start('v2', { ...QUICK_INPUTS, command: 'rollback' })),
    PROMOTED,
    ['bad-worker', 'v2'],
  );
  await expectAllImageTags(scene, 'the rollback', 'v2');
};

// --- A kustomization with two images and a Job ---

const buildKustomizationFiles = (
  namespace: string,
  images: PushedImages,
  tag: string,
  pageSize = tag === 'v1' ? 20 : 50,
): FilesByName => {
  const [api = '', queue = ''] = (['express', 'queue'] as const).map((name) => images.byTag(name, '').slice(0, -1));
  const values = { namespace, tag, api, queue, pageSize };
  const names = ['kustomization.yaml', 'objects.yaml'];
  return Object.fromEntries(names.map((name) => [name, renderShapeManifest(`kustomize/${name}`, values)]));
};

export const runKustomizeBuild = (files: FilesByName): Promise<string> => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-kustomize-'));
  for (const [name, text] of Object.entries(files)) {
    fs.writeFileSync(join(folder, name), text);
  }
  return runClusterKubectl(['kustomize', folder]).finally(() => fs.rmSync(folder, { recursive: true }));
};

const runKustomizeCase = async (scene: CaseNamespace): Promise<void> => {
  const files = (tag: string, pageSize?: number): FilesByName =>
    buildKustomizationFiles(scene.namespace, scene.images, tag, pageSize);
  const inputs = { ...QUICK_INPUTS, apply: '.', migrations: 'job/migrate', prune: 'part-of=shop' };
  const release = (tag: string, pageSize?: number, label = tag): Promise<ObservedRelease> =>
    scene.finish(label, scene.start(tag, inputs, files(tag, pageSize), { PATH: BIN }));
  const pageSizes = async (): Promise<string[]> =>
    (await readJsonPath(scene, 'configmaps', '.items[*].data.PAGE_SIZE')).split(' ').sort();
  await expectOutcomeAndTraffic(scene, await release('fail100'), ROLLED_BACK, ['v1+20', 'fail100+50']);
  expectJsonEqual(scene, 'the rollback deletes the new ConfigMap', await pageSizes(), ['20']);
  await expectAllImageTags(scene, 'fail100', 'v1');
  await expectOutcomeAndTraffic(scene, await release('v2'), PROMOTED, ['v1+20', 'v2+50']);
  await expectAllImageTags(scene, 'v2', 'v2');
  await expectMigrationBeforeCanary(scene, 'v2', 3);
  expectJsonEqual(scene, 'the old ConfigMap stays for the `rollback` command', await pageSizes(), ['20', '50']);
  await expectEmptyKubectlDiff(scene, 'v2', await runKustomizeBuild(files('v2')));
  await expectOutcomeAndTraffic(scene, await release('v2', 60, 'config-only'), PROMOTED, ['v2+50', 'v2+60']);
  expectJsonEqual(scene, 'the next release prunes the old ConfigMap', await pageSizes(), ['50', '60']);
};

const createManifestDeployer =
  (renderText: (namespace: string, images: PushedImages) => string | Promise<string>) =>
  async (namespace: string, images: PushedImages): Promise<void> => {
    await applyManifest(namespace, await renderText(namespace, images));
    await applyRoleAndAwaitDeployments(namespace);
  };

export const SHAPE_CASES: readonly RealNodeCase[] = [
  buildConfigChartCase(3),
  buildConfigChartCase(4),
  {
    name: 'set-image',
    title: 'one image on two workers and a CronJob, after a migration Job',
    app: 'express',
    deploy: createManifestDeployer((namespace, images) =>
      renderShapeManifest('many.yaml', { namespace, image: images.byTag('express', 'v1') }),
    ),
    play: runSetImageCase,
  },
  buildHookChartCase(3),
  buildHookChartCase(4),
  {
    name: 'one-file',
    title: 'web, worker, CronJob, ConfigMap, autoscaler and route in one file',
    app: 'express',
    deploy: createManifestDeployer((namespace, images) => renderOneFileManifest(namespace, images, 'v1')),
    play: runOneFileCase,
  },
  {
    name: 'kustomize',
    title: 'Kustomize: two images, a generated ConfigMap and a Job',
    app: 'express',
    deploy: createManifestDeployer((namespace, images) =>
      runKustomizeBuild(buildKustomizationFiles(namespace, images, 'v1')),
    ),
    play: runKustomizeCase,
  },
  {
    name: 'helm-killed',
    title: 'the runner dies during `helm upgrade`',
    app: 'express',
    deploy: createHookChartInstaller(4),
    play: runKilledDuringHelmCase,
  },
  {
    name: 'helm-atomic',
    title: '`--atomic` undoes the upgrade, and then the chart is installed from scratch',
    app: 'express',
    deploy: createHookChartInstaller(3),
    play: runAtomicThenInstallCase,
  },
  {
    name: 'helm-good',
    title: 'only the good release of `helm4-hook`',
    app: 'express',
    deploy: createHookChartInstaller(4),
    play: (scene) => runGoodHookChartRelease(scene, 4, 2),
  },
];
