// A mock of Helm for one release. e2e/real-node/shapes.ts has the same flows with the real Helm 3.19.0 and 4.2.0.
import type { Cluster } from './cluster/index.ts';
import type { KubeObject } from './cluster/objects.ts';
import { asNobody } from './virtual/owner.ts';
import type { MockProgram } from './virtual/programs.ts';

export interface HelmRevision {
  readonly revision: number;
  status: string;
  description: string;
  readonly config: Readonly<Record<string, string>>;
  readonly objects: readonly KubeObject[];
}

export interface MockHelm {
  readonly program: MockProgram;
  readonly history: HelmRevision[];
  /** An upgrade fails with this error after it has written its objects, as when `--wait` times out. */
  failure: string | null;
}

const WAIT_MS = 3_000;
const eventsOf = ({ metadata }: KubeObject): string | undefined => metadata.annotations?.['helm.sh/hook'];

/** Keeps what others have added to the metadata and to the pod template's annotations, as Helm's patches do. */
const write = (cluster: Cluster, object: KubeObject): void => {
  const live = cluster.get(object.apiVersion, object.kind, 'shop', object.metadata.name);
  const labels = { ...live?.metadata.labels, ...object.metadata.labels };
  const annotations = { ...live?.metadata.annotations, ...object.metadata.annotations };
  const next = structuredClone({ ...object, metadata: { ...object.metadata, namespace: 'shop', labels, annotations } });
  if (object.kind === 'Deployment' && live !== null) {
    type Spec = { replicas?: number; template: { metadata: { annotations?: object } } };
    const [spec, old] = [next.spec as unknown as Spec, live.spec as unknown as Required<Spec>];
    spec.replicas ??= old.replicas;
    const merged = { ...old.template.metadata.annotations, ...spec.template.metadata.annotations };
    if (Object.keys(merged).length > 0) spec.template.metadata.annotations = merged;
  }
  // The controllers that react must outlive a run that is killed.
  asNobody(() => cluster.apply([next]));
};

const printed = ({ config, objects }: Pick<HelmRevision, 'config' | 'objects'>): { readonly stdout: string } => {
  const hooks = objects
    .filter(eventsOf)
    .map((hook) => ({ name: hook.metadata.name, events: eventsOf(hook)?.split(','), manifest: JSON.stringify(hook) }));
  const manifest = objects
    .filter((one) => !eventsOf(one))
    .map((one) => `---\n${JSON.stringify(one)}\n`)
    .join('');
  return { stdout: JSON.stringify({ config, manifest, hooks }) };
};

/** The release is installed with `values`. `chart` renders the values of `--set`. */
export const mockHelm = (
  cluster: Cluster,
  chart: (values: HelmRevision['config']) => readonly KubeObject[],
  values: HelmRevision['config'],
): MockHelm => {
  const history: HelmRevision[] = [
    { revision: 1, status: 'deployed', description: 'Install complete', config: values, objects: chart(values) },
  ];
  const writeAll = (objects: readonly KubeObject[]): void => {
    for (const object of objects) if (!eventsOf(object)) write(cluster, object);
  };
  /** A run that is killed meanwhile leaves the revision pending. */
  const deploy = async (
    { config, objects }: Pick<HelmRevision, 'config' | 'objects'>,
    status: string,
    description: string,
  ): Promise<HelmRevision> => {
    const added = { revision: history.length + 1, status, description, config, objects };
    history.push(added);
    writeAll(objects);
    await new Promise((resolve) => setTimeout(resolve, WAIT_MS));
    const isFailed = helm.failure !== null && status === 'pending-upgrade';
    for (const old of history) if (old.status === 'deployed' && !isFailed) old.status = 'superseded';
    added.status = isFailed ? 'failed' : 'deployed';
    return added;
  };
  const rollback = (to: HelmRevision): Promise<HelmRevision> =>
    deploy(to, 'pending-rollback', `Rollback to ${to.revision}`);
  const upgrade: MockProgram = async (args) => {
    if (history.at(-1)?.status.startsWith('pending'))
      return { error: 'UPGRADE FAILED: another operation (install/upgrade/rollback) is in progress' };
    const config = Object.fromEntries(
      args
        .filter((_, index) => ['--set', '--set-string'].includes(args[index - 1] ?? ''))
        .map((pair) => pair.split('=')),
    );
    const rendered = { config, objects: chart(config) };
    if (args.includes('--dry-run=server')) return printed(rendered);
    for (const hook of args.includes('--no-hooks') ? [] : rendered.objects.filter(eventsOf)) {
      cluster.delete(hook.apiVersion, hook.kind, 'shop', hook.metadata.name);
      write(cluster, hook);
    }
    const before = history.findLast(({ status }) => status === 'deployed');
    if ((await deploy(rendered, 'pending-upgrade', 'Upgrade complete')).status === 'deployed') return { stdout: '' };
    if (args.includes('--atomic') && before !== undefined) await rollback(before);
    return { error: `UPGRADE FAILED: ${helm.failure}` };
  };
  const program: MockProgram = async (args) => {
    const [verb, , third, fourth] = args;
    if (verb === 'upgrade') return upgrade(args);
    if (verb === 'history')
      return {
        stdout: JSON.stringify(history.map(({ revision, status, description }) => ({ revision, status, description }))),
      };
    const found = history[Number(verb === 'status' ? fourth : third) - 1];
    if (found === undefined) return { error: 'release: not found' };
    return verb === 'status' ? printed(found) : rollback(found).then(() => ({ stdout: '' }));
  };
  const helm: MockHelm = { program, history, failure: null };
  writeAll(chart(values));
  return helm;
};
