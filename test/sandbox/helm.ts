// A mock of Helm 3 for one release. The e2e suite `no-harm` runs the same flows with the real Helm 3.19.0 and 4.2.0.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { parseAllDocuments } from 'yaml';
import type { SandboxCluster } from './cluster/index.ts';
import type { KubeObject } from './cluster/objects.ts';
import { runWithoutOwner } from './virtual/owner.ts';
import type { MockProgram } from './virtual/programs.ts';

export interface MockHelmRevision {
  readonly revision: number;
  status: string;
  description: string;
  readonly config: Readonly<Record<string, string>>;
  objects: readonly KubeObject[];
  readonly updated?: string;
}

export interface MockHelm {
  readonly program: MockProgram;
  readonly history: MockHelmRevision[];
  /** An upgrade fails with this error after it has written its objects, as when `--wait` times out. */
  failure: string | null;
}

/** The name prefix of the Secrets in which Helm stores its revisions. */
export const HELM_SECRET_PREFIX = 'sh.helm.release.v1.shop.v';

const WAIT_MS = 3_000;
const NAMESPACE = 'shop';

const getHookEvents = ({ metadata }: KubeObject): string | undefined => metadata.annotations?.['helm.sh/hook'];
const isSameObject = (first: KubeObject, second: KubeObject): boolean =>
  first.kind === second.kind && first.metadata.name === second.metadata.name;

const getLiveObject = (cluster: SandboxCluster, { apiVersion, kind, metadata }: KubeObject): KubeObject | null =>
  cluster.get(apiVersion, kind, NAMESPACE, metadata.name);

const writeAsHelm = (cluster: SandboxCluster, write: () => void): void => {
  cluster.isHelmWriting = true;
  try {
    // The write belongs to no run, so that the controllers that react to it survive if the run is killed.
    runWithoutOwner(write);
  } finally {
    cluster.isHelmWriting = false;
  }
};

/** Like Helm's patches, keeps the labels, annotations and pod template annotations that other tools have added. */
const applyReleaseObject = (cluster: SandboxCluster, object: KubeObject): void => {
  const live = getLiveObject(cluster, object);
  const labels = { ...live?.metadata.labels, ...object.metadata.labels };
  const annotations = { ...live?.metadata.annotations, ...object.metadata.annotations };
  const next = structuredClone({
    ...object,
    metadata: { ...object.metadata, namespace: NAMESPACE, labels, annotations },
  });
  if (object.kind === 'Deployment' && live !== null) {
    type Spec = { replicas?: number; template: { metadata: { annotations?: object } } };
    const [spec, old] = [next.spec as unknown as Spec, live.spec as unknown as Required<Spec>];
    spec.replicas ??= old.replicas;
    const merged = { ...old.template.metadata.annotations, ...spec.template.metadata.annotations };
    if (Object.keys(merged).length > 0) spec.template.metadata.annotations = merged;
  }
  writeAsHelm(cluster, () => cluster.apply([next]));
};

const deleteReleaseObject = (cluster: SandboxCluster, { apiVersion, kind, metadata }: KubeObject): void =>
  writeAsHelm(cluster, () => cluster.delete(apiVersion, kind, NAMESPACE, metadata.name));

/** Helm deletes the objects that only the old revision has, unless the live object has the resource policy `keep`. */
const replaceObjects = (cluster: SandboxCluster, old: readonly KubeObject[], objects: readonly KubeObject[]): void => {
  for (const object of objects) if (!getHookEvents(object)) applyReleaseObject(cluster, object);
  for (const object of old) {
    if (getHookEvents(object) || objects.some((other) => isSameObject(object, other))) continue;
    const live = getLiveObject(cluster, object);
    if (live !== null && live.metadata.annotations?.['helm.sh/resource-policy'] !== 'keep')
      deleteReleaseObject(cluster, object);
  }
};

const formatRelease = ({ config, objects, status, description }: Omit<MockHelmRevision, 'revision'>): string => {
  const hooks = objects.filter(getHookEvents).map((hook) => ({
    name: hook.metadata.name,
    kind: hook.kind,
    events: getHookEvents(hook)?.split(','),
    delete_policies: hook.metadata.annotations?.['helm.sh/hook-delete-policy']?.split(','),
    manifest: JSON.stringify(hook),
  }));
  const manifest = objects
    .filter((object) => !getHookEvents(object))
    .map((object) => `---\n${JSON.stringify(object)}\n`)
    .join('');
  return JSON.stringify({ info: { description, status }, config, manifest, hooks });
};

const parseManifest = (manifest: string): readonly KubeObject[] =>
  parseAllDocuments(manifest).map((document) => document.toJS() as KubeObject);

const saveRevisionSecret = (cluster: SandboxCluster, revision: MockHelmRevision): void => {
  const release = btoa(gzipSync(formatRelease(revision)).toString('base64'));
  const labels = { owner: 'helm', name: 'shop', status: revision.status };
  const metadata = { name: `${HELM_SECRET_PREFIX}${revision.revision}`, namespace: NAMESPACE, labels };
  runWithoutOwner(() => cluster.apply([{ apiVersion: 'v1', kind: 'Secret', metadata, data: { release } }]));
};

/** Reads a revision's status and manifest back from its Secret, which is the source of truth and may have been edited. */
const syncRevisionFromSecret = (cluster: SandboxCluster, revision: MockHelmRevision): void => {
  const record = cluster.get('v1', 'Secret', NAMESPACE, `${HELM_SECRET_PREFIX}${revision.revision}`);
  if (record === null) return;
  const { release } = record['data'] as { release: string };
  const { info, manifest } = JSON.parse(gunzipSync(Buffer.from(atob(release), 'base64')).toString());
  Object.assign(revision, info);
  if (manifest !== JSON.parse(formatRelease(revision)).manifest)
    revision.objects = [...parseManifest(manifest), ...revision.objects.filter(getHookEvents)];
};

/** Returns the values of the named flags. The action always passes a flag as a single `--name=value` argument. */
const getFlagValues = (args: readonly string[], ...names: readonly string[]): readonly string[] =>
  args.filter((word) => names.includes(word.split('=')[0] ?? '')).map((word) => word.slice(word.indexOf('=') + 1));

/**
 * Creates a mock Helm whose release is installed with `values`. `chart` renders the objects from the `--set` values.
 */
export const createMockHelm = (
  cluster: SandboxCluster,
  chart: (values: MockHelmRevision['config']) => readonly KubeObject[],
  values: MockHelmRevision['config'],
): MockHelm => {
  const firstRevision = {
    revision: 1,
    status: 'deployed',
    description: 'Install complete',
    config: values,
    updated: new Date().toISOString(),
    objects: chart(values),
  };
  const history: MockHelmRevision[] = [firstRevision];
  const setStatus = (revision: MockHelmRevision, status: string, description = revision.description): void =>
    saveRevisionSecret(cluster, Object.assign(revision, { status, description }));

  /** Deploys a new revision. If the run is killed during the wait, the revision stays pending. */
  const deploy = async (
    next: Omit<MockHelmRevision, 'revision'>,
    old: MockHelmRevision | undefined,
  ): Promise<MockHelmRevision> => {
    const added = { ...next, revision: history.length + 1, updated: new Date().toISOString() };
    history.push(added);
    saveRevisionSecret(cluster, added);
    replaceObjects(cluster, old?.objects ?? [], added.objects);
    await new Promise((resolve) => setTimeout(resolve, WAIT_MS));
    const isUpgrade = added.status === 'pending-upgrade';
    if (isUpgrade && helm.failure !== null) {
      setStatus(added, 'failed', `Upgrade "shop" failed: ${helm.failure}`);
      return added;
    }
    for (const earlier of history) if (earlier.status === 'deployed') setStatus(earlier, 'superseded');
    setStatus(added, 'deployed', isUpgrade ? 'Upgrade complete' : added.description);
    return added;
  };

  const rollback = (target: MockHelmRevision): Promise<MockHelmRevision> =>
    deploy({ ...target, status: 'pending-rollback', description: `Rollback to ${target.revision}` }, history.at(-1));

  const upgrade: MockProgram = async (args, readFile) => {
    if (history.at(-1)?.status.startsWith('pending'))
      return { error: 'UPGRADE FAILED: another operation (install/upgrade/rollback) is in progress' };
    const config = Object.fromEntries(getFlagValues(args, '--set', '--set-string').map((pair) => pair.split('=')));
    // The action's post-renderer prints the file that its last argument names. Helm 3 does not pass it the hooks.
    const manifest = getFlagValues(args, '--post-renderer-args').slice(-1).map(readFile)[0];
    const chartObjects = chart(config);
    const objects =
      manifest === undefined ? chartObjects : [...parseManifest(manifest), ...chartObjects.filter(getHookEvents)];
    const rendered = { config, objects, status: 'pending-upgrade', description: 'Preparing upgrade' };
    if (args.includes('--dry-run=server')) return { stdout: formatRelease(rendered) };
    const verb = history.length === 0 ? 'install' : 'upgrade';
    const hooks = rendered.objects.filter((object) => getHookEvents(object)?.includes(`-${verb}`));
    for (const hook of args.includes('--no-hooks') ? [] : hooks) {
      deleteReleaseObject(cluster, hook);
      applyReleaseObject(cluster, hook);
    }
    const deployed = history.findLast(({ status }) => status === 'deployed');
    // Without a deployed revision, Helm compares the chart with the failed one (`prepareUpgrade` in upgrade.go).
    if ((await deploy(rendered, deployed ?? history.at(-1))).status === 'deployed') return { stdout: '' };
    if (args.includes('--atomic') && deployed !== undefined) await rollback(deployed);
    return { error: `UPGRADE FAILED: ${helm.failure}` };
  };

  const program: MockProgram = async (args, readFile) => {
    for (const revision of history) syncRevisionFromSecret(cluster, revision);
    const [verb, , operand] = args.filter((word) => !word.startsWith('-'));
    if (verb === 'upgrade') return upgrade(args, readFile);
    if (verb === 'version') return { stdout: 'v3.19.0' };
    if (verb === 'package') {
      writeFileSync(join(getFlagValues(args, '--destination')[0] ?? '', 'shop-1.0.0.tgz'), 'the chart');
      return { stdout: '' };
    }
    // The action installs an empty chart to make Helm parse values files. This mock does not read them.
    if (verb === 'install') return { stdout: '{}' };
    if (verb === 'history')
      return {
        stdout: JSON.stringify(
          history.map(({ revision, status, description, updated }) => ({ revision, status, description, updated })),
        ),
      };
    const requestedRevision = history[Number(verb === 'status' ? getFlagValues(args, '--revision')[0] : operand) - 1];
    if (requestedRevision === undefined) return { error: 'release: not found' };
    if (verb === 'rollback') await rollback(requestedRevision);
    return { stdout: verb === 'status' ? formatRelease(requestedRevision) : '' };
  };

  const helm: MockHelm = { program, history, failure: null };
  saveRevisionSecret(cluster, firstRevision);
  replaceObjects(cluster, [], firstRevision.objects);
  return helm;
};
