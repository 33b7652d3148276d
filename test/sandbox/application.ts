// The shop as a whole application: config, a worker and a migration, released by `apply`, `helm` or `followers`.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tagOf } from './cluster/behaviour.ts';
import { later } from './cluster/context.ts';
import type { Cluster } from './cluster/index.ts';
import { endJob } from './cluster/jobs.ts';
import { type KubeObject, viewSpec, type WorkloadSpec } from './cluster/objects.ts';
import { type MockHelm, mockHelm } from './helm.ts';
import { provideProgram } from './virtual/programs.ts';

export type Via = 'apply' | 'helm' | 'followers';

/** The start of the Secret's value. No log, report or saved state may contain it. */
export const MAIL_KEY = 'mail-key-7f3a9c01d2';
/** Annotations that outlive a whole release on purpose. */
export const KEPT_ANNOTATIONS = [
  'application',
  'previous',
  'previous-encrypted',
  'helm-revision',
  'created-by',
  'written-fields',
].map((name) => `canary-rollout.github.io/${name}`);

/** Objects with data that a release can add: a volume claim, and the password of its database. */
export const NEW_DATA = [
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
  /** Options of a run: the files, and the mock Helm on its PATH. */
  readonly run: { readonly workspace: string; readonly env: Readonly<Record<string, string>> };
  readonly helm: MockHelm | null;
  /** The image of each migration that has run, in order. */
  readonly migrations: readonly string[];
  /** Changes the objects of later releases. */
  edit: (objects: readonly KubeObject[]) => readonly KubeObject[];
  close(): void;
}

const MIGRATION_MS = 1_500;
const envFrom = [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'mail' } }];

const imageOf = (workload: KubeObject): string =>
  viewSpec<WorkloadSpec>(workload).template.spec.containers[0]?.image ?? '';

const migration = (image: string, via: Via): KubeObject => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: {
    name: 'migrate',
    namespace: 'shop',
    ...(via === 'helm' && { annotations: { 'helm.sh/hook': 'pre-upgrade' } }),
  },
  spec: { template: { spec: { restartPolicy: 'Never', containers: [{ name: 'migrate', image }] } } },
});

const objectsOf = ([web, ...others]: readonly KubeObject[], image: string, config: string): readonly KubeObject[] => {
  const { selector, template } = viewSpec<WorkloadSpec>(web as KubeObject);
  const containers = template.spec.containers.map((one) => ({ ...one, image, envFrom }));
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

/** A Job ends a moment after it is created, and fails if its tag says `broken-migration`. */
export const runJobs = (cluster: Cluster, migrations: string[]): void => {
  const { context } = cluster;
  const seen = new Set<string | undefined>();
  context.store.listeners.add(({ object: job }) => {
    if (job.kind !== 'Job' || seen.has(job.metadata.uid)) return;
    seen.add(job.metadata.uid);
    migrations.push(imageOf(job));
    later(context, MIGRATION_MS, () => {
      const live = cluster.get(job.apiVersion, job.kind, 'shop', job.metadata.name);
      if (live !== null && live.metadata.uid === job.metadata.uid)
        endJob(context, live, imageOf(job).includes('broken-migration') ? 1 : 0);
    });
  });
};

/** Installs the application. `base` is the shop's Deployment, then the objects that are released with it. */
export const installApplication = (cluster: Cluster, via: Via, base: readonly object[]): WholeApp => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-app-'));
  mkdirSync(join(workspace, 'chart'));
  const own = base as readonly KubeObject[];
  const stable = imageOf(own[0] as KubeObject);
  const hooks: Pick<WholeApp, 'edit'> = { edit: (objects) => objects };
  const render = (image: string, config: string): readonly KubeObject[] =>
    hooks.edit([...objectsOf(own, image, config), migration(image, via)]);
  const installed = objectsOf(own, stable, tagOf(stable)).map((object) => {
    const applied =
      via === 'apply' ? { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(object) } : {};
    const spec =
      object.metadata.name === 'checkout' && object.kind === 'Deployment'
        ? { spec: { ...(object.spec as object), replicas: 3 } }
        : {};
    return {
      ...object,
      ...spec,
      metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...applied } },
    };
  });
  cluster.apply(installed);
  const helm =
    via === 'helm'
      ? mockHelm(cluster, ({ image = '', config = '' }) => render(image, config), {
          image: stable,
          config: tagOf(stable),
        })
      : null;
  const remove = helm === null ? null : provideProgram(workspace, 'helm', helm.program);
  const migrations: string[] = [];
  runJobs(cluster, migrations);
  const inputs: WholeApp['inputs'] = (image, config = tagOf(image)) => {
    if (via === 'helm')
      return { image: '', helm: `upgrade shop ./chart --atomic --set image=${image} --set config=${config}` };
    const file = `${tagOf(image)}-${config}.json`;
    const items = via === 'apply' ? render(image, config) : [migration(stable, via)];
    writeFileSync(join(workspace, file), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    return via === 'apply'
      ? { image: '', apply: file, migrations: 'job/migrate' }
      : { image, followers: 'deployment/worker', migrations: file };
  };
  const close = (): void => {
    remove?.();
    rmSync(workspace, { recursive: true, force: true });
  };
  return Object.assign(hooks, { inputs, run: { workspace, env: { PATH: workspace } }, helm, migrations, close });
};
