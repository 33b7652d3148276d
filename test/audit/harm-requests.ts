// Sorts the requests of one release by the version that served them, for the harm check.
import type { ClaimedRollout } from './claims.ts';
import {
  findPodDeploymentName,
  getCanaryName,
  hasAllImages,
  isControlPod,
  listPodImages,
  type RecordedPodSpec,
  readClusterState,
} from './cluster-state.ts';
import type { RecordedObject, RecordedRequest, WorldRecord } from './record.ts';

/** In order of time. */
export type Requests = readonly RecordedRequest[];

export interface RequestsByVersion {
  /** The new version's requests, from the start of the release to the end of the run. */
  readonly newVersion: Requests;
  /** The part of `newVersion` that the analysed pods served, and not the updated stable. */
  readonly canary: Requests;
  /** The old version's requests up to the end of the run, without those of a control. */
  readonly oldVersion: Requests;
  /** The part of `oldVersion` from before the release. */
  readonly history: Requests;
  /** The requests of fresh pods of the old version. */
  readonly control: Requests;
}

/** Fewer requests than this say nothing about a version. */
export const MIN_REQUESTS = 20;

/** Harm lasts if it is still there in this last period of a run. An incident of half that time does not fill it. */
const FINAL_PERIOD_MS = 90_000;

/** This many of the old version's last requests show an incident that began before it lost its traffic. */
const LATEST_REQUESTS = 200;

const isAppPod = (record: WorldRecord, { namespace, deployment }: ClaimedRollout, pod: RecordedObject): boolean => {
  if (pod.kind !== 'Pod' || pod.metadata.namespace !== namespace) return false;
  const owner = pod.metadata.labels?.['serving.knative.dev/service'] ?? findPodDeploymentName(pod);
  // Flagger runs stable in a Deployment of its own.
  return owner === deployment || owner === getCanaryName(record, deployment) || owner === `${deployment}-primary`;
};

const getReplicaSetName = ({ metadata }: RecordedObject): string | undefined => metadata.ownerReferences?.[0]?.name;

type Version = 'new' | 'old' | 'control';

const mapPodsToVersions = (
  record: WorldRecord,
  rollout: ClaimedRollout,
  start: number,
): ReadonlyMap<string | null, Version> => {
  const earlierPods = [...readClusterState(record, start).values()].filter((pod) => isAppPod(record, rollout, pod));
  const earlierReplicaSets = new Set(earlierPods.map(getReplicaSetName));
  const changesImages = !hasAllImages(rollout.fromImages, rollout.toImages);
  const versions = new Map<string | null, Version>();
  for (const { object: pod } of record.objects) {
    if (!isAppPod(record, rollout, pod)) continue;
    const images = listPodImages(pod.spec as RecordedPodSpec);
    // If only the configuration changes, the images do not tell the versions apart.
    const mayBeNew = changesImages || !earlierReplicaSets.has(getReplicaSetName(pod));
    if (isControlPod(pod)) versions.set(pod.metadata.name, 'control');
    else if (mayBeNew && hasAllImages(images, rollout.toImages)) versions.set(pod.metadata.name, 'new');
    else if (hasAllImages(images, rollout.fromImages)) versions.set(pod.metadata.name, 'old');
  }
  return versions;
};

const listCanaryPods = (record: WorldRecord, { deployment }: ClaimedRollout): ReadonlySet<string | null> => {
  const canaryName = getCanaryName(record, deployment);
  const pods = record.objects.filter(({ object }) => findPodDeploymentName(object) === canaryName);
  return new Set(pods.map(({ object }) => object.metadata.name));
};

/** Uses the requests of users. If the new version had none, it uses the synthetic ones, such as generated load. */
export const splitRequestsByVersion = (
  record: WorldRecord,
  rollout: ClaimedRollout,
  start: number,
  end: number,
): RequestsByVersion => {
  const versions = mapPodsToVersions(record, rollout, start);
  const sent = record.requests.filter(({ at, isCausedByClient }) => at <= end && !isCausedByClient);
  const users = sent.filter(({ isSynthetic }) => !isSynthetic);
  const hasUsers = users.some(({ at, pod }) => at >= start && versions.get(pod) === 'new');
  const requests = (hasUsers ? users : sent).sort((a, b) => a.at - b.at);
  const select = (version: Version): Requests => requests.filter(({ pod }) => versions.get(pod) === version);
  const oldVersion = select('old');
  const newVersion = select('new').filter(({ at }) => at >= start);
  const canaryPods = listCanaryPods(record, rollout);
  return {
    newVersion,
    // Knative and the external controllers have no canary Deployment.
    canary: canaryPods.size === 0 ? newVersion : newVersion.filter(({ pod }) => canaryPods.has(pod)),
    oldVersion,
    history: oldVersion.filter(({ at }) => at < start),
    control: select('control').filter(({ at }) => at >= start),
  };
};

export const splitIntoParts = (requests: Requests, count: number): readonly Requests[] => {
  const size = requests.length / count;
  return Array.from({ length: count }, (_, part) =>
    requests.slice(Math.round(part * size), Math.round((part + 1) * size)),
  );
};

export const groupByPod = (requests: Requests): readonly Requests[] => [
  ...Map.groupBy(requests, ({ pod }) => pod).values(),
];

export const selectFinalPeriod = (requests: Requests): Requests => {
  const end = requests.at(-1)?.at ?? 0;
  return requests.filter(({ at }) => at > end - FINAL_PERIOD_MS);
};

/**
 * Lists what the old version did before the release, at the time of `sample`, in its last requests, and on fresh pods.
 * The new version is to blame only if `sample` is worse than all of them.
 */
export const listReferences = (
  { oldVersion, history, control }: RequestsByVersion,
  sample: Requests,
): readonly Requests[] => {
  const from = sample[0]?.at ?? 0;
  const references = [history, oldVersion.filter(({ at }) => at >= from), oldVersion.slice(-LATEST_REQUESTS)];
  // A short control cannot show whether its slowness would have ended. It excuses nothing that the release is known to
  // have caused. Only its later half counts, so a control that has warmed up does not excuse a version that stays cold.
  const isReleasesFault = sample.filter(({ isCausedByRelease }) => isCausedByRelease).length > sample.length / 2;
  if (!isReleasesFault) references.push(control.slice(-Math.max(MIN_REQUESTS, Math.ceil(control.length / 2))));
  return references.filter(({ length }) => length >= MIN_REQUESTS);
};
