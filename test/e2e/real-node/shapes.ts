// Whole releases in the common shapes of a deploy step, with the real Helm 3 and 4 and kubectl. The files are in shapes/.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Inputs } from '../harness/action.ts';
import { BIN } from '../stack/settings.ts';
import { assertAllOn, assertNoFailures, assertOutcome, assertReports, failuresText } from './assertions.ts';
import type { Case } from './cases.ts';
import { kubectl, manifest, until } from './cluster.ts';
import type { Images } from './images.ts';
import type { Release, Scene } from './scene.ts';

type Values = Readonly<Record<string, string | number>>;
type Files = Readonly<Record<string, string>>;
type Major = 3 | 4;

const PROMOTED = 'promoted, completed';
const BAD = 'rolled-back, metric-failed';
const QUICK: Inputs = { weights: '50', interval: '40s', drain: '5s', image: '' };

const shape = (file: string, values: Values = {}): string => manifest(`../shapes/${file}`, values);
const chart = (name: string): string => join(import.meta.dirname, 'shapes', `${name}-chart`);
const helmFolder = (major: Major): string => join(BIN, `real-node/helm${major}`);

const helm = async (major: Major, namespace: string, args: readonly string[]): Promise<string> =>
  (await promisify(execFile)(join(helmFolder(major), 'helm'), [...args, '--namespace', namespace])).stdout;

const apply = (namespace: string, text: string): Promise<string> =>
  kubectl(['-n', namespace, 'apply', '-f', '-'], text);

const ready = async (namespace: string): Promise<void> => {
  await apply(namespace, shape('role.yaml'));
  await kubectl(['-n', namespace, 'rollout', 'status', 'deployment', '--timeout=5m']);
};

// --- assertions ---------------------------------------------------------------

const same = ({ claim }: Scene, what: string, found: unknown, expected: unknown): void =>
  claim(what, JSON.stringify(found) === JSON.stringify(expected), JSON.stringify(found));

const field = (scene: Scene, object: string, path: string): Promise<string> =>
  scene.kubectl(['get', object, '-o', `jsonpath={${path}}`]);

const assertTags = async (scene: Scene, label: string, tag: string): Promise<void> => {
  const images = await field(scene, 'deployments,cronjobs', '.items[*].spec..image');
  same(
    scene,
    `after ${label}, every workload has ${tag}`,
    [...new Set(images.split(' ').map((one) => one.split(':').at(-1)))],
    [tag],
  );
};

const assertNothingLeft = async (scene: Scene, label: string): Promise<void> => {
  const names = await scene.kubectl(['get', 'deployments,services,configmaps,secrets,leases', '-o', 'name']);
  same(
    scene,
    `${label} leaves no copy and no state`,
    names.split('\n').filter((name) => /-canary|canary-rollout-/.test(name)),
    [],
  );
};

/** `versions`: what answered the clients, as TAG+PAGE_SIZE+MAIL_KEY. A mix of old and new config would show here. */
const assertEnd = async (
  scene: Scene,
  release: Release,
  outcome: string,
  versions: readonly string[],
): Promise<void> => {
  const { label, samples, run } = release;
  assertOutcome(scene, release, outcome);
  const [first = '', last = first] = versions;
  const seen = [...new Set(samples.map(({ version }) => version))].sort();
  same(scene, `during ${label}, only these versions answer`, seen, [...new Set(versions)].sort());
  if (outcome === BAD) {
    const others = samples.filter(({ version }) => version !== last);
    scene.claim(
      `only the bad version fails during ${label}`,
      others.every(({ result }) => result === '200'),
      failuresText(others),
    );
  } else assertNoFailures(scene, release);
  const serving = outcome.startsWith('rolled-back') ? first : last;
  assertAllOn(
    scene,
    `after ${label}, ${serving} serves everything`,
    await scene.samples(run.endedAt - 1_000, run.endedAt),
    serving,
  );
  await assertNothingLeft(scene, label);
};

/** How many pods the Job controller has created for Jobs of this name. */
const jobRuns = async (scene: Scene, name: string): Promise<number> => {
  const selector = `involvedObject.kind=Job,involvedObject.name=${name},reason=SuccessfulCreate`;
  return (await scene.kubectl(['get', 'events', '--field-selector', selector, '-o', 'name']))
    .split('\n')
    .filter(Boolean).length;
};

const assertMigratedFirst = async (scene: Scene, label: string, runs: number): Promise<void> => {
  same(scene, `after ${label}, the migration has run ${runs} times`, await jobRuns(scene, 'migrate'), runs);
  const completed = await field(scene, 'job/migrate', '.status.completionTime');
  const selector = 'involvedObject.kind=Deployment,involvedObject.name=checkout-canary';
  const events = await scene.kubectl([
    'get',
    'events',
    '--field-selector',
    selector,
    '-o',
    'jsonpath={.items[*].firstTimestamp}',
  ]);
  const started = await field(scene, 'job/migrate', '.metadata.creationTimestamp');
  const canary =
    events
      .split(' ')
      .sort()
      .find((at) => at > started) ?? '';
  scene.claim(
    `the migration of ${label} completes before the canary starts`,
    completed !== '' && completed <= canary,
    `${completed}, ${canary}`,
  );
};

const assertNoDiff = async (scene: Scene, label: string, text: string): Promise<void> => {
  const diff = await scene.kubectl(['diff', '-f', '-'], text).catch((error: Error) => error.message);
  same(scene, `after ${label}, kubectl diff is empty`, diff, '');
  const applied = await scene.kubectl(['apply', '--dry-run=server', '-f', '-'], text);
  // kubectl itself reports `configured` for a list that the API server has added defaults to.
  const changed = applied
    .split('\n')
    .filter((line) => /^(?:configmap|service|cronjob|job)/.test(line) && !line.includes('unchanged'));
  same(scene, `after ${label}, kubectl apply has nothing to do`, changed, []);
};

const history = async (major: Major, { namespace }: Scene): Promise<readonly string[]> =>
  (JSON.parse(await helm(major, namespace, ['history', 'shop', '-o', 'json'])) as { status: string }[]).map(
    ({ status }) => status,
  );

const assertHelmWorks = async (scene: Scene, major: Major, args: readonly string[]): Promise<void> => {
  const error = await helm(major, scene.namespace, args).then(
    () => '',
    (thrown: Error) => thrown.message,
  );
  same(scene, `a plain helm ${args[0]} works`, error, '');
};

// --- 1: a chart with config under fixed names -----------------------------------

const OLD_KEY = 'old-mail-key-0123456789';
const NEW_KEY = 'new-mail-key-9876543210';

const configChart = (major: Major): Case => ({
  name: `helm${major}-config`,
  title: `shape 1, Helm ${major}: a Deployment, a ConfigMap and a Secret with \`lookup\``,
  app: 'express',
  deploy: async (namespace, images) => {
    await helm(major, namespace, [
      'install',
      'shop',
      chart('config'),
      '--set',
      `image=${images.byTag('express', 'v1')},mailKey=${OLD_KEY}`,
    ]);
    await apply(namespace, shape('route.yaml', { namespace }));
    await ready(namespace);
  },
  play: async (scene) => {
    const line = (pageSize: number): string =>
      `upgrade --install shop ${chart('config')} --${major === 3 ? 'atomic' : 'rollback-on-failure'} --wait\n--set-string image="$IMAGE" --set-string mailKey="$MAIL_KEY" --set pageSize=${pageSize}`;
    const release = (label: string, pageSize: number, inputs: Inputs = {}): Promise<Release> => {
      const environment = { PATH: helmFolder(major), IMAGE: scene.images.byTag('express', 'v2'), MAIL_KEY: NEW_KEY };
      return scene.finish(label, scene.start('v2', { ...QUICK, helm: line(pageSize), ...inputs }, {}, environment));
    };
    const cookie = await field(scene, 'secret/checkout', '.data.COOKIE_KEY');
    const bad = await release('bad-config', 0);
    await assertEnd(scene, bad, BAD, ['v1+20+old', 'v2+0+new']);
    same(scene, 'a bad release makes no revision', await history(major, scene), ['deployed']);
    same(scene, 'a bad release leaves the config', await field(scene, 'configmap/checkout', '.data.PAGE_SIZE'), '20');
    const good = await release('v2', 50);
    await assertEnd(scene, good, PROMOTED, ['v1+20+old', 'v2+50+new']);
    same(scene, 'a good release makes one revision', await history(major, scene), ['superseded', 'deployed']);
    const shown = [bad, good].map(({ run }) => `${run.log}${run.summary}${JSON.stringify(run.outputs)}`).join();
    same(
      scene,
      'no secret is shown',
      [NEW_KEY, btoa(NEW_KEY), cookie].filter((secret) => shown.includes(secret)),
      [],
    );
    assertOutcome(scene, await release('same-again', 50), 'unchanged, already-running');
    await assertEnd(scene, await release('config-only', 60), PROMOTED, ['v2+50+new', 'v2+60+new']);
    await assertEnd(scene, await release('rollback', 60, { command: 'rollback' }), PROMOTED, [
      'v2+60+new',
      'v2+50+new',
    ]);
    same(
      scene,
      'COOKIE_KEY never changes',
      (await field(scene, 'secret/checkout', '.data.COOKIE_KEY')) === cookie,
      true,
    );
    await assertHelmWorks(scene, major, ['rollback', 'shop', '1']);
    await assertTags(scene, 'helm rollback', 'v1');
  },
});

// --- 2: a chart with hooks, a worker and its own route ----------------------------

const hookArgs = (images: Images, tag: string, ...more: readonly string[]): readonly string[] => [
  ...['upgrade', '--install', 'shop', chart('hook'), '--set-string', `image=${images.byTag('express', tag)}`],
  ...more,
];

const installHookChart =
  (major: Major) =>
  async (namespace: string, images: Images): Promise<void> => {
    await helm(major, namespace, hookArgs(images, 'v1'));
    await ready(namespace);
  };

const startHookChart = (
  scene: Scene,
  major: Major,
  tag: string,
  PATH = helmFolder(major),
): ReturnType<Scene['start']> => {
  const args = hookArgs(
    scene.images,
    tag,
    major === 3 ? '--atomic' : '--rollback-on-failure',
    '--wait',
    '--set',
    'path=/api',
  );
  return scene.start(tag, { ...QUICK, helm: args.join(' ') }, {}, { PATH });
};

const assertHookRelease = async (scene: Scene, major: Major, runs: number): Promise<void> => {
  await assertEnd(scene, await scene.finish('v2', startHookChart(scene, major, 'v2')), PROMOTED, ['v1', 'v2']);
  await assertTags(scene, 'v2', 'v2');
  await assertMigratedFirst(scene, 'v2', runs);
  same(scene, 'the post-upgrade hook runs once', await jobRuns(scene, 'announce'), 1);
  same(scene, 'hooks are deleted by their policy', await field(scene, 'jobs', '.items[*].metadata.name'), 'migrate');
  same(scene, 'the release has one new revision', await history(major, scene), ['superseded', 'deployed']);
  const route = await Promise.all(
    ['.spec.rules[*].backendRefs[*].name', '.spec.rules[*].matches[*].path.value'].map((path) =>
      field(scene, 'httproute/checkout', path),
    ),
  );
  same(scene, 'the route is as the chart has it', route, ['checkout', '/api']);
  await assertHelmWorks(scene, major, ['rollback', 'shop']);
};

const hookChart = (major: Major): Case => ({
  name: `helm${major}-hook`,
  title: `shape 2, Helm ${major}: a migration hook, a worker, and the route in the chart`,
  app: 'express',
  deploy: installHookChart(major),
  play: async (scene) => {
    const failed = await scene.finish('bad-migration', startHookChart(scene, major, 'bad-migration'));
    await assertEnd(scene, failed, 'rolled-back, migration-failed', ['v1']);
    const bad = await scene.finish('fail100', startHookChart(scene, major, 'fail100'));
    await assertEnd(scene, bad, BAD, ['v1', 'fail100']);
    assertReports(scene, bad, 'says that the migration stays', /migration is not rolled back.*migrate/);
    await assertTags(scene, 'fail100', 'v1');
    await assertHookRelease(scene, major, 4);
    await assertHelmWorks(scene, major, hookArgs(scene.images, 'v3', '--set', 'path=/api/'));
  },
});

/** The runner dies together with Helm, while Helm waits for the new pods. */
const killedInHelm = async (scene: Scene): Promise<void> => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-helm-'));
  fs.writeFileSync(join(folder, 'helm'), `#!/bin/sh\necho $$ >${folder}/pid\nexec ${helmFolder(4)}/helm "$@"\n`, {
    mode: 0o755,
  });
  const first = startHookChart(scene, 4, 'v2', folder);
  await until('Helm to update stable', 480_000, async () =>
    (await field(scene, 'deployment/checkout', '.spec..image')).endsWith(':v2'),
  );
  first.kill('SIGKILL');
  process.kill(Number(fs.readFileSync(join(folder, 'pid'), 'utf8')), 'SIGKILL');
  fs.rmSync(folder, { recursive: true });
  assertNoFailures(scene, await scene.finish('killed', first));
  same(scene, 'the kill leaves the release pending', (await history(4, scene)).at(-1), 'pending-upgrade');
  const next = await scene.finish('v2', startHookChart(scene, 4, 'v2'));
  assertOutcome(scene, next, PROMOTED);
  assertNoFailures(scene, next);
  await assertTags(scene, 'the next run', 'v2');
  await assertNothingLeft(scene, 'the next run');
  same(scene, 'each hook runs once', [await jobRuns(scene, 'migrate'), await jobRuns(scene, 'announce')], [2, 1]);
  same(scene, 'the release is deployed', (await history(4, scene)).at(-1), 'deployed');
};

/** The action installs the chart anew, then releases with a worker that Helm waits for in vain. */
const installAndAtomic = async (scene: Scene): Promise<void> => {
  const args = hookArgs(scene.images, 'bad-worker', '--atomic', '--timeout', '90s');
  const undone = await scene.finish(
    'bad-worker',
    scene.start('v2', { ...QUICK, helm: args.join(' ') }, {}, { PATH: helmFolder(3) }),
  );
  assertOutcome(scene, undone, 'rolled-back, promote-failed');
  assertNoFailures(scene, undone);
  await assertTags(scene, 'bad-worker', 'v1');
  await assertNothingLeft(scene, 'bad-worker');
  await helm(3, scene.namespace, ['uninstall', 'shop', '--wait']);
  const first = await startHookChart(scene, 3, 'v2').done;
  same(
    scene,
    'a first install is promoted',
    [first.outputs['status'], first.outputs['reason']?.includes('first release')],
    ['promoted', true],
  );
  same(scene, 'Helm has its first revision', await history(3, scene), ['deployed']);
  await assertTags(scene, 'the first install', 'v2');
};

// --- 3: one file ----------------------------------------------------------------

const oneFile = (namespace: string, images: Images, tag: string): string =>
  shape('one-file.yaml', {
    ...{ namespace, image: images.byTag('express', tag) },
    ...(tag === 'v1'
      ? { pageSize: 20, key: 'OLD', maxReplicas: 4, path: '/' }
      : { pageSize: 50, key: 'NEW', maxReplicas: 6, path: '/api' }),
  });

const playOneFile = async (scene: Scene): Promise<void> => {
  const file = (tag: string): string => oneFile(scene.namespace, scene.images, tag);
  const release = (tag: string): Promise<Release> =>
    scene.release(tag, { ...QUICK, apply: 'production.yaml' }, { 'production.yaml': file(tag) });
  await assertEnd(scene, await release('fail100'), BAD, ['v1+20', 'fail100+50']);
  await assertNoDiff(scene, 'fail100', file('v1'));
  await assertEnd(scene, await release('v2'), PROMOTED, ['v1+20', 'v2+50']);
  await assertNoDiff(scene, 'v2', file('v2'));
  const kept = [
    await field(scene, 'configmap/checkout', '.data.OLD'),
    await field(scene, 'deployment/checkout', '.spec..env[*].name'),
  ];
  same(scene, 'what the file no longer has is removed', kept, ['', 'NEW']);
  await assertEnd(
    scene,
    await scene.finish('rollback', scene.start('v2', { ...QUICK, command: 'rollback' })),
    PROMOTED,
    ['v2+50', 'v1+20'],
  );
  await assertNoDiff(scene, 'the rollback', file('v1'));
};

// --- 4: one image on many workloads -----------------------------------------------

const playMany = async (scene: Scene): Promise<void> => {
  const release = (tag: string): Promise<Release> => {
    const followers = 'deployment/import, deployment/export, cronjob/tidy';
    const inputs = {
      ...QUICK,
      image: scene.images.byTag('express', tag),
      followers,
      migrations: 'migrate.yaml',
      'ready-timeout': '2m',
    };
    return scene.release(tag, inputs, {
      'migrate.yaml': shape('migrate.yaml', { image: scene.images.byTag('express', 'v1') }),
    });
  };
  await assertEnd(scene, await release('fail100'), BAD, ['v1', 'fail100']);
  await assertTags(scene, 'fail100', 'v1');
  await assertEnd(scene, await release('v2'), PROMOTED, ['v1', 'v2']);
  await assertTags(scene, 'v2', 'v2');
  await assertMigratedFirst(scene, 'v2', 2);
  await assertEnd(scene, await release('bad-worker'), 'halted, release-incomplete', ['v2', 'bad-worker']);
  await assertEnd(
    scene,
    await scene.finish('rollback', scene.start('v2', { ...QUICK, command: 'rollback' })),
    PROMOTED,
    ['bad-worker', 'v2'],
  );
  await assertTags(scene, 'the rollback', 'v2');
};

// --- 5: a kustomization with two images and a Job -----------------------------------

const kustomization = (namespace: string, images: Images, tag: string): Files => {
  const [api = '', queue = ''] = (['express', 'queue'] as const).map((name) => images.byTag(name, '').slice(0, -1));
  const values = { namespace, tag, api, queue, pageSize: tag === 'v1' ? 20 : 50 };
  const names = ['kustomization.yaml', 'objects.yaml'];
  return Object.fromEntries(names.map((name) => [name, shape(`kustomize/${name}`, values)]));
};

const built = (files: Files): Promise<string> => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-kustomize-'));
  for (const [name, text] of Object.entries(files)) {
    fs.writeFileSync(join(folder, name), text);
  }
  return kubectl(['kustomize', folder]).finally(() => fs.rmSync(folder, { recursive: true }));
};

const playKustomize = async (scene: Scene): Promise<void> => {
  const files = (tag: string): Files => kustomization(scene.namespace, scene.images, tag);
  const inputs = { ...QUICK, apply: '.', migrations: 'job/migrate', prune: 'part-of=shop' };
  const release = (tag: string): Promise<Release> =>
    scene.finish(tag, scene.start(tag, inputs, files(tag), { PATH: BIN }));
  const pageSizes = (): Promise<string> => field(scene, 'configmaps', '.items[*].data.PAGE_SIZE');
  await assertEnd(scene, await release('fail100'), BAD, ['v1+20', 'fail100+50']);
  same(scene, 'the new ConfigMap stays beside the old one', (await pageSizes()).split(' ').sort(), ['20', '50']);
  await assertTags(scene, 'fail100', 'v1');
  await assertEnd(scene, await release('v2'), PROMOTED, ['v1+20', 'v2+50']);
  await assertTags(scene, 'v2', 'v2');
  await assertMigratedFirst(scene, 'v2', 3);
  same(scene, 'the old ConfigMap is pruned', await pageSizes(), '50');
  await assertNoDiff(scene, 'v2', await built(files('v2')));
};

const applied =
  (text: (namespace: string, images: Images) => string | Promise<string>) =>
  async (namespace: string, images: Images): Promise<void> => {
    await apply(namespace, await text(namespace, images));
    await ready(namespace);
  };

export const SHAPE_CASES: readonly Case[] = [
  configChart(3),
  configChart(4),
  {
    name: 'set-image',
    title: 'shape 4: one image on two workers and a CronJob, after a Job',
    app: 'express',
    deploy: applied((namespace, images) => shape('many.yaml', { namespace, image: images.byTag('express', 'v1') })),
    play: playMany,
  },
  hookChart(3),
  hookChart(4),
  {
    name: 'one-file',
    title: 'shape 3: web, worker, CronJob, ConfigMap, autoscaler and route in one file',
    app: 'express',
    deploy: applied((namespace, images) => oneFile(namespace, images, 'v1')),
    play: playOneFile,
  },
  {
    name: 'kustomize',
    title: 'shape 5: two images, a generated ConfigMap and a Job',
    app: 'express',
    deploy: applied((namespace, images) => built(kustomization(namespace, images, 'v1'))),
    play: playKustomize,
  },
  {
    name: 'helm-killed',
    title: 'the runner dies during `helm upgrade`',
    app: 'express',
    deploy: installHookChart(4),
    play: killedInHelm,
  },
  {
    name: 'helm-atomic',
    title: '`--atomic` undoes the upgrade; a first install',
    app: 'express',
    deploy: installHookChart(3),
    play: installAndAtomic,
  },
  {
    name: 'helm-good',
    title: 'the good release of shape 2 alone',
    app: 'express',
    isShort: true,
    deploy: installHookChart(4),
    play: (scene) => assertHookRelease(scene, 4, 2),
  },
];
