// Reads the images and digests that stable's pods run.

import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type ContainerEntry, listPodSpecContainers, parseDeployment } from '../../../base/kube/deployment.ts';
import { getPinnedImageId } from '../../../base/kube/image-id.ts';
import { buildKnativeServiceRef, KNATIVE_REVISION_KIND, parseTrafficEntries } from '../../../base/kube/knative.ts';
import { DEPLOYMENT, type KubeObject, POD, REPLICA_SET } from '../../../base/kube/objects.ts';
import { getControllerUid } from '../../../base/kube/owned.ts';
import { createListRef, createObjectRef } from '../../../base/kube/refs.ts';
import { toLabelSelectorQuery } from '../../../base/kube/selecting.ts';
import type { ContainerImage } from '../../../base/model/plan.ts';
import type { CallResult, Cluster } from '../../../base/ports/cluster.ts';
import { asRecord, asRecordArray, asString } from '../../../base/util/shape.ts';
import { findCurrentReplicaSet } from '../../../core/workloads/pods.ts';
import { createStableWorkloadFinder } from './find-stable.ts';

export interface RunningImage extends ContainerImage {
  /** The image's digest in the registry. Null if the image reference has no digest and no node reports one. */
  readonly digest: string | null;
}

export interface WorkloadRef {
  readonly namespace: string;
  readonly deployment: string;
  readonly isKnative: boolean;
  /** True if it is known that neither Flagger nor Argo Rollouts manages the workload. */
  readonly hasNoExternalController: boolean;
}

type RunningImagesReader = (
  cluster: Cluster,
  workload: WorkloadRef,
  signal: AbortSignal,
) => Promise<CallResult<readonly RunningImage[]>>;

/**
 * Extracts the registry digest from a container's `imageID`. Returns null for an id without a repository, which is the
 * digest of the image's config and is not listed by registries.
 */
const extractRegistryDigest = (id: string | null): string | null =>
  /@(sha256:[0-9a-f]{64})$/.exec(id ?? '')?.[1] ?? null;

/** A container's name, and the id of the image that it runs. */
type ContainerImageId = readonly [container: unknown, id: string | null];

const listPodImageIds = (pod: KubeObject): readonly ContainerImageId[] => {
  const { containerStatuses = [], initContainerStatuses = [] } = asBuiltInKind('Pod', pod).status ?? {};
  return [...containerStatuses, ...initContainerStatuses].map(({ name, imageID }) => [name, imageID]);
};

const listRevisionImageIds = ({ status }: KubeObject): readonly ContainerImageId[] =>
  ['containerStatuses', 'initContainerStatuses']
    .flatMap((list) => asRecordArray(asRecord(status)[list]))
    .map(({ name, imageDigest }) => [name, asString(imageDigest)]);

/** Returns each container's image with its digest. If nodes report different digests, the most common one is used. */
const resolveRunningDigests = (
  containers: readonly ContainerEntry[],
  imageIds: readonly ContainerImageId[],
): readonly RunningImage[] =>
  containers.map(({ name, image }) => {
    const digests = imageIds
      .filter(([container]) => container === name)
      .map(([, id]) => extractRegistryDigest(id))
      .filter((digest) => digest !== null)
      .sort();
    const [largestGroup] = [...Map.groupBy(digests, (digest) => digest).values()].sort((a, b) => b.length - a.length);
    return {
      container: name,
      image,
      digest: extractRegistryDigest(getPinnedImageId(image)) ?? largestGroup?.[0] ?? null,
    };
  });

const readDeploymentImages: RunningImagesReader = async (
  cluster,
  { namespace, deployment, hasNoExternalController },
  signal,
) => {
  const result = await (hasNoExternalController
    ? cluster.read(createObjectRef(DEPLOYMENT, namespace, deployment), signal)
    : createStableWorkloadFinder(cluster, signal)(namespace, deployment));
  if (result.kind !== 'ok') return result;
  const { selector, containers, uid } = parseDeployment(result.value);
  const [replicaSets, pods] = await Promise.all([
    cluster.list(createListRef(REPLICA_SET, namespace, toLabelSelectorQuery(selector)), signal),
    cluster.list(createListRef(POD, namespace, toLabelSelectorQuery(selector)), signal),
  ]);
  if (replicaSets.kind !== 'ok') return replicaSets;
  if (pods.kind !== 'ok') return pods;
  const currentOwnerUid =
    findCurrentReplicaSet(replicaSets.value.filter((set) => getControllerUid(set) === uid))?.metadata.uid ?? uid;
  const currentPods = pods.value.filter((pod) => getControllerUid(pod) === currentOwnerUid);
  return { kind: 'ok', value: resolveRunningDigests(containers, currentPods.flatMap(listPodImageIds)) };
};

const readKnativeServiceImages: RunningImagesReader = async (cluster, workload, signal) => {
  const service = await cluster.read(buildKnativeServiceRef(workload), signal);
  if (service.kind !== 'ok') return service;
  const traffic = parseTrafficEntries(asRecord(service.value['status'])['traffic']) ?? [];
  const name = traffic.toSorted((a, b) => b.percent - a.percent)[0]?.revision ?? '';
  if (name === '') return { kind: 'missing', message: 'its status names no revision that has traffic' };
  const revision = await cluster.read(createObjectRef(KNATIVE_REVISION_KIND, workload.namespace, name), signal);
  if (revision.kind !== 'ok') return revision;
  const containers = listPodSpecContainers(asRecord(revision.value['spec']));
  return { kind: 'ok', value: resolveRunningDigests(containers, listRevisionImageIds(revision.value)) };
};

/**
 * Reads the images that stable currently runs from the cluster. The rollout state is not used, because an outside
 * change to stable may have ended the rollout.
 */
export const readStableRunningImages: RunningImagesReader = (cluster, workload, signal) => {
  if (workload.isKnative) return readKnativeServiceImages(cluster, workload, signal);
  return readDeploymentImages(cluster, workload, signal);
};
