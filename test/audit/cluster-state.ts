// Looks up in the record what the cluster held at a given time.
import type { RecordedObject, RecordedRun, RecordedWrite, WorldRecord } from './record.ts';

export interface RecordedContainer {
  readonly name: string;
  readonly image: string;
}

export interface RecordedPodSpec {
  readonly containers?: readonly RecordedContainer[];
  readonly initContainers?: readonly RecordedContainer[];
  readonly serviceAccountName?: string;
}

export interface RecordedPodTemplate {
  readonly metadata?: { readonly labels?: Readonly<Record<string, string>> };
  readonly spec?: RecordedPodSpec;
}

/** The objects that existed at one time, by `formatObjectKey`. */
export type ClusterState = ReadonlyMap<string, RecordedObject>;

export const formatObjectKey = ({ kind, namespace, name }: Omit<RecordedWrite, 'at'>): string =>
  `${kind} ${namespace}/${name}`;

/** A Knative Service has a kind of its own here, because a core Service may have the same name. */
export const getObjectKey = ({ apiVersion, kind, metadata: { namespace = '', name } }: RecordedObject): string =>
  formatObjectKey({ kind: apiVersion.startsWith('serving.knative.dev/') ? `Knative${kind}` : kind, namespace, name });

export const readClusterState = ({ objects }: WorldRecord, at: number): ClusterState => {
  const state = new Map<string, RecordedObject>();
  for (const version of objects) {
    if (version.at > at) break;
    if (version.isDeleted) state.delete(getObjectKey(version.object));
    else state.set(getObjectKey(version.object), version.object);
  }
  return state;
};

/** Finds the Deployment or Knative Service of this name. */
export const findWorkload = (state: ClusterState, namespace: string, name: string): RecordedObject | undefined =>
  state.get(formatObjectKey({ kind: 'KnativeService', namespace, name })) ??
  state.get(formatObjectKey({ kind: 'Deployment', namespace, name }));

export const getPodTemplate = (workload: RecordedObject | undefined): RecordedPodTemplate | undefined =>
  (workload?.spec as { readonly template?: RecordedPodTemplate } | undefined)?.template;

export const listPodImages = ({ containers = [], initContainers = [] }: RecordedPodSpec = {}): readonly string[] =>
  [...containers, ...initContainers].map(({ image }) => image);

export const listWorkloadImages = (workload: RecordedObject | undefined): readonly string[] =>
  listPodImages(getPodTemplate(workload)?.spec);

const withoutDefaultRegistry = (image: string): string => image.replace(/^(docker\.io\/)?(library\/)?/, '');

export const hasAllImages = (actual: readonly string[], claimed: readonly string[]): boolean =>
  claimed.every((image) => actual.map(withoutDefaultRegistry).includes(withoutDefaultRegistry(image)));

/** A ReplicaSet has the name of its Deployment, followed by a hash. */
export const findPodDeploymentName = ({ metadata }: RecordedObject): string | undefined =>
  metadata.ownerReferences?.find(({ kind }) => kind === 'ReplicaSet')?.name.replace(/-[^-]+$/, '');

/** A control runs the old version in the canary Deployment. */
export const isControlPod = ({ metadata }: RecordedObject): boolean =>
  metadata.annotations?.['canary-rollout.github.io/control'] !== undefined;

/** The name of the Deployment that the product creates as the canary, or of the user's own. */
export const getCanaryName = ({ runs }: WorldRecord, deployment: string): string =>
  runs.find(({ inputs }) => inputs['canary-deployment'])?.inputs['canary-deployment'] ?? `${deployment}-canary`;

export const hasWriteTo = (
  writes: readonly RecordedWrite[],
  { kind, metadata }: RecordedObject,
  from: number,
  to: number,
): boolean =>
  writes.some(
    (write) =>
      write.at >= from &&
      write.at <= to &&
      write.kind === kind &&
      write.name === metadata.name &&
      write.namespace === (metadata.namespace ?? ''),
  );

export const hasAllLabels = (
  labels: Readonly<Record<string, string>> = {},
  selector: Readonly<Record<string, string>> = {},
): boolean => Object.entries(selector).every(([key, value]) => labels[key] === value);

export const isRolloutStateOrLock = ({ kind, metadata }: RecordedObject): boolean =>
  (kind === 'ConfigMap' || kind === 'Lease') && metadata.name.startsWith('canary-rollout-');

export const hasOpenRollout = (state: ClusterState): boolean =>
  [...state.values()].some((object) => object.kind === 'ConfigMap' && isRolloutStateOrLock(object));

/** Returns when the last run began that found no open rollout. A rollout that is open in `run` is not older. */
export const findLastCleanStart = (record: WorldRecord, run: RecordedRun): number | null =>
  record.runs
    .map(({ startedAt }) => startedAt)
    .filter((at) => at <= run.startedAt)
    .sort((a, b) => a - b)
    .findLast((at) => !hasOpenRollout(readClusterState(record, at))) ?? null;
