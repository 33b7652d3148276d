// Installs the shop as a whole application, with config, a worker and a migration. It is released with `apply`, `helm`
// or `followers`.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getImageTag } from './cluster/behaviour.ts';
import { scheduleAfter } from './cluster/context.ts';
import type { SandboxCluster } from './cluster/index.ts';
import { finishJob } from './cluster/jobs.ts';
import { type KubeObject, viewSpec, type WorkloadSpec } from './cluster/objects.ts';
import { createMockHelm, type MockHelm } from './helm.ts';
import { registerMockProgram } from './virtual/programs.ts';

export type ReleaseMethod = 'apply' | 'helm' | 'followers';

/** The start of the Secret's value. No log, report or saved state may contain it. */
export const MAIL_KEY = 'mail-key-7f3a9c01d2';
/** The annotations that deliberately remain after a whole-application release. */
export const KEPT_ANNOTATIONS = [
  'application',
  'previous',
  'previous-encrypted',
  'helm-revision',
  'created-by',
  'written-fields',
].map((name) => `canary-rollout.github.io/${name}`);

/** Objects with data that a release can add: a volume claim, and the password of its database. */
export const NEW_DATA_OBJECTS = [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'uploads' },
    spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } },
  },
  { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, data: { password: btoa('made-up-password') } },
] as readonly KubeObject[];

export interface WholeApp {
  /** The inputs that release this image. `config` defaults to its tag. */
  inputs(image: string, config?: string): Readonly<Record<string, string>>;
  /** The options for a run: the workspace with the manifests, and a PATH that has the mock Helm. */
  readonly run: { readonly workspace: string; readonly env: Readonly<Record<string, string>> };
  readonly helm: MockHelm | null;
  /** The image of each migration that has run, in order. */
  readonly migrations: readonly string[];
  /** A test can replace this hook to change the objects of later releases. */
  edit: (objects: readonly KubeObject[]) => readonly KubeObject[];
  close(): void;
}

const MIGRATION_MS = 1_500;
const envFrom = [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'mail' } }];

const getFirstContainerImage = (workload: KubeObject): string =>
  viewSpec<WorkloadSpec>(workload).template.spec.containers[0]?.image ?? '';

const buildMigrationJob = (image: string, via: ReleaseMethod): KubeObject => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: {
    name: 'migrate',
    namespace: 'shop',
    ...(via === 'helm' && { annotations: { 'helm.sh/hook': 'pre-upgrade' } }),
  },
  spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'migrate', image }] } } },
});

const buildApplicationObjects = (
  [web, ...others]: readonly KubeObject[],
  image: string,
  config: string,
): readonly KubeObject[] => {
  const { selector, template } = viewSpec<WorkloadSpec>(web as KubeObject);
  const containers = template.spec.containers.map((container) => ({ ...container, image, envFrom }));
  const [namespace, labels] = ['shop', { app: 'worker' }];
  const worker = { metadata: { labels }, spec: { containers: [{ name: 'worker', image, envFrom }] } };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', namespace }, data: { VERSION: config } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'mail', namespace },
      data: { KEY: btoa(`${MAIL_KEY}${config}`) },
    },
    { ...web, spec: { selector, template: { metadata: { labels: template.metadata?.labels }, spec: { containers } } } },
    ...others,
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'worker', namespace, labels },
      spec: { replicas: 1, selector: { matchLabels: labels }, template: worker },
    },
  ] as unknown as readonly KubeObject[];
};

/** Ends each Job shortly after it is created. A Job fails if its image contains `broken-migration`. */
export const simulateJobs = (cluster: SandboxCluster, migrations: string[]): void => {
  const { context } = cluster;
  const startedJobUids = new Set<string | undefined>();
  context.store.listeners.add(({ object: job }) => {
    if (job.kind !== 'Job' || job.metadata.name.includes('watchdog') || startedJobUids.has(job.metadata.uid)) return;
    startedJobUids.add(job.metadata.uid);
    migrations.push(getFirstContainerImage(job));
    scheduleAfter(context, MIGRATION_MS, () => {
      const liveJob = cluster.get(job.apiVersion, job.kind, 'shop', job.metadata.name);
      if (liveJob !== null && liveJob.metadata.uid === job.metadata.uid)
        finishJob(context, liveJob, getFirstContainerImage(job).includes('broken-migration') ? 1 : 0);
    });
  });
};

/** Installs the application. `base` is the shop's Deployment, then the objects that are released with it. */
export const installApplication = (cluster: SandboxCluster, via: ReleaseMethod, base: readonly object[]): WholeApp => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-app-'));
  mkdirSync(join(workspace, 'chart'));
  const baseObjects = base as readonly KubeObject[];
  const stableImage = getFirstContainerImage(baseObjects[0] as KubeObject);
  const hooks: Pick<WholeApp, 'edit'> = { edit: (objects) => objects };
  const render = (image: string, config: string): readonly KubeObject[] =>
    hooks.edit([...buildApplicationObjects(baseObjects, image, config), buildMigrationJob(image, via)]);
  const installedObjects = buildApplicationObjects(baseObjects, stableImage, getImageTag(stableImage)).map((object) => {
    const lastAppliedAnnotation =
      via === 'apply' ? { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(object) } : {};
    const spec =
      object.metadata.name === 'checkout' && object.kind === 'Deployment'
        ? { spec: { ...(object.spec as object), replicas: 3 } }
        : {};
    return {
      ...object,
      ...spec,
      metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...lastAppliedAnnotation } },
    };
  });
  cluster.apply(installedObjects);
  const helm =
    via === 'helm'
      ? createMockHelm(cluster, ({ image = '', config = '' }) => render(image, config), {
          image: stableImage,
          config: getImageTag(stableImage),
        })
      : null;
  const removeHelmProgram = helm === null ? null : registerMockProgram(workspace, 'helm', helm.program);
  const migrations: string[] = [];
  simulateJobs(cluster, migrations);
  const buildInputs: WholeApp['inputs'] = (image, config = getImageTag(image)) => {
    if (via === 'helm')
      return { image: '', helm: `upgrade shop ./chart --atomic --set image=${image} --set config=${config}` };
    const file = `${getImageTag(image)}-${config}.json`;
    const items = via === 'apply' ? render(image, config) : [buildMigrationJob(stableImage, via)];
    writeFileSync(join(workspace, file), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    return via === 'apply'
      ? { image: '', apply: file, migrations: 'job/migrate' }
      : { image, followers: 'deployment/worker', migrations: file };
  };
  const close = (): void => {
    removeHelmProgram?.();
    rmSync(workspace, { recursive: true, force: true });
  };
  return Object.assign(hooks, {
    inputs: buildInputs,
    run: { workspace, env: { PATH: workspace } },
    helm,
    migrations,
    close,
  });
};
