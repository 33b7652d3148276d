// Reads the status of stable and of the canary, including the image digests that their pods are running.

import { asBuiltInKind, type ContainerStatus } from '../../../base/kube/built-in.ts';
import { isReadyConditionTrue } from '../../../base/kube/conditions.ts';
import { type Deployment, findConditionMessage, isDeploymentRolledOut } from '../../../base/kube/deployment.ts';
import { getPinnedImageId, isSameImageId } from '../../../base/kube/image-id.ts';
import { isDeploymentMostlyReady } from '../../../base/kube/mostly-ready.ts';
import { type KubeObject, NODE, type ObjectCache } from '../../../base/kube/objects.ts';
import { getControllerUid } from '../../../base/kube/owned.ts';
import { hashPodTemplate, hashWithoutRestarts, hasReleasedVersion } from '../../../base/kube/pod-template.ts';
import { describeLossOfPods, listPodTroubles, type PodTrouble } from '../../../base/kube/pod-trouble.ts';
import { getPodWarningsRef } from '../../../base/kube/pod-warnings.ts';
import { getPodSpec, hasPodFinished, listContainerStatuses, listObjectItems } from '../../../base/kube/pods.ts';
import { createListRef, toCacheKey } from '../../../base/kube/refs.ts';
import { buildRestartFingerprintsByPod } from '../../../base/kube/restart-fingerprints.ts';
import { getServiceSelector } from '../../../base/kube/selecting.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import type { VersionStatus } from '../../../base/model/observation.ts';
import type { ContainerImage } from '../../../base/model/plan.ts';
import type { Target } from '../../../base/model/target.ts';
import { asRecordArray, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { runsControl } from './canary/control.ts';
import {
  findCurrentReplicaSet,
  findVersionDeployment,
  getServiceRef,
  getVersionServiceName,
  hasCachedPodList,
  listCachedEndpointSlices,
  listVersionPods,
  listVersionReplicaSets,
} from './canary/version-objects.ts';
import { isPodNameGeneratedFrom, listPodNamePrefixes } from './pods.ts';

interface RunningImage {
  readonly id: string;
  /** The CPU architecture, as in the node's label (`arm64`). Null if it is unknown. */
  readonly architecture: string | null;
}

const ARCH_LABEL = 'kubernetes.io/arch';

const listCachedNodes = (cache: ObjectCache): readonly KubeObject[] => cache.list(createListRef(NODE, ''));

/** Takes the architecture from the pod's `nodeSelector`, or else from its node's label if nodes were read. */
const findPodArchitecture = (cache: ObjectCache, pod: KubeObject): string | null => {
  const { nodeSelector, nodeName } = getPodSpec(pod);
  const node = listCachedNodes(cache).find(({ metadata }) => metadata.name === nodeName);
  return nodeSelector?.[ARCH_LABEL] ?? node?.metadata.labels?.[ARCH_LABEL] ?? null;
};

/**
 * If the container's image is pinned by digest, that digest is returned, because the node may report the same image
 * under another digest.
 */
const getRunningImageId = (pod: KubeObject, status: ContainerStatus): string => {
  const reportedId = asString(status.imageID) ?? '';
  const { containers = [], initContainers = [] } = getPodSpec(pod);
  const container = [...containers, ...initContainers].find(({ name }) => name === status.name);
  const pinnedDigest = reportedId === '' ? null : getPinnedImageId(container?.image ?? '');
  return pinnedDigest ?? reportedId.replace(/^[a-z-]+:\/\//, '');
};

/**
 * Lists all digests under which each node knows an image, if nodes were read. A container runtime treats builds that
 * differ only in their attestations as one image, and may report the digest of either (`names` of `status.images`:
 * kubelet v1.37.3, pkg/kubelet/nodestatus/setters.go).
 */
const listImageDigestAliasesPerNode = (cache: ObjectCache, id: string): readonly (readonly string[])[] =>
  listCachedNodes(cache)
    .flatMap((node) => asBuiltInKind('Node', node).status?.images ?? [])
    .map(({ names }) => (names ?? []).filter((name) => name.includes('@')))
    .filter((names) => names.some((name) => isSameImageId(name, id)));

const listDigestAliases = (cache: ObjectCache, { id, architecture }: RunningImage): readonly RunningImage[] =>
  listImageDigestAliasesPerNode(cache, id)
    .flatMap((names) => names.filter((name) => !isSameImageId(name, id)))
    .map((name) => ({ id: name, architecture }));

/**
 * Lists the images of the released containers, in pods of the current template. Other containers, such as injected
 * sidecars, may differ between stable and the canary for unrelated reasons.
 */
const listRunningImages = (cache: ObjectCache, target: Target, role: VersionRole): readonly RunningImage[] => {
  const currentReplicaSetUid = findCurrentReplicaSet(listVersionReplicaSets(cache, target, role))?.metadata.uid ?? null;
  const releasedContainers = new Set(target.images.map(({ container }) => container));
  return listVersionPods(cache, target, role)
    .filter((pod) => pod.metadata.deletionTimestamp === undefined && getControllerUid(pod) === currentReplicaSetUid)
    .flatMap((pod) => {
      const architecture = findPodArchitecture(cache, pod);
      return listContainerStatuses(pod)
        .filter((status) => releasedContainers.has(status.name))
        .map((status) => ({ id: getRunningImageId(pod, status), architecture }));
    })
    .filter(({ id }) => id !== '');
};

/**
 * Collects the image IDs that a version's pods run, and their CPU architectures. The canary's list also has every other
 * digest under which a node knows the same image. Stable's IDs then match it even if their node reports another digest.
 */
const summarizeRunningImages = (
  cache: ObjectCache,
  target: Target,
  role: VersionRole,
): Pick<VersionStatus, 'imageIds' | 'platforms' | 'imageIdAliases'> => {
  const runningImages = listRunningImages(cache, target, role);
  const comparableImages =
    role === 'stable'
      ? runningImages
      : [...runningImages, ...runningImages.flatMap((image) => listDigestAliases(cache, image))];
  const imagesWithPlatform: { id: string; platform: string }[] = [];
  for (const { id, architecture } of comparableImages) {
    if (architecture !== null) imagesWithPlatform.push({ id, platform: architecture });
  }
  const platforms = [...new Map(imagesWithPlatform.map((image) => [toCanonicalJson(image), image])).entries()].sort(
    ([a], [b]) => (a < b ? -1 : 1),
  );
  const digestGroups = [...new Set(runningImages.map(({ id }) => id))].flatMap((id) =>
    listImageDigestAliasesPerNode(cache, id),
  );
  const imageIdAliases = [
    ...new Map(digestGroups.filter((ids) => ids.length > 1).map((ids) => [ids.join(), ids])).values(),
  ];
  return {
    ...(imageIdAliases.length > 0 && { imageIdAliases }),
    imageIds: [...new Set(comparableImages.map(({ id }) => id))].sort(),
    ...(platforms.length === 0 ? {} : { platforms: platforms.map(([, image]) => image) }),
  };
};

interface Endpoint {
  /** Identifies the pod, so that it is counted once. A dual-stack pod has one endpoint for each IP family. */
  readonly podKey: string;
  readonly pod: { readonly uid: string; readonly name: string };
}

/** Pods that have none of the Service's ports are in an EndpointSlice without ports, and get no traffic. */
const endpointSliceHasPorts = ({ ports }: KubeObject): boolean =>
  ports === undefined || asRecordArray(ports).length > 0;

const listReadyEndpoints = (slices: readonly KubeObject[]): readonly Endpoint[] =>
  (slices.some(endpointSliceHasPorts) ? slices.filter(endpointSliceHasPorts) : slices)
    .flatMap((slice) => listObjectItems(asBuiltInKind('EndpointSlice', slice).endpoints))
    // The EndpointSlice API defines an endpoint without a `ready` condition as ready.
    .filter(({ conditions }) => conditions?.ready !== false && conditions?.terminating !== true)
    .map(({ targetRef, addresses }) => {
      const { uid = '', name = '' } = targetRef ?? {};
      return { podKey: uid || (addresses?.[0] ?? ''), pod: { uid, name } };
    });

const isServiceSwitchedToCanary = (cache: ObjectCache, target: Target): boolean => {
  const service = target.service === null ? null : cache.get(getServiceRef(target, target.service));
  const selector = service && getServiceSelector(service);
  return (
    target.selectors !== undefined &&
    toCanonicalJson(selector?.matchLabels ?? {}) === toCanonicalJson(target.selectors.canary)
  );
};

/**
 * Counts a version's ready pods in its EndpointSlices. Returns null if there is no Service, or if the slices were not
 * read. A deleted Service counts as 0, because its slices linger until garbage collection but get no traffic.
 */
const countReadyEndpoints = (cache: ObjectCache, target: Target, role: VersionRole): number | null => {
  const service = getVersionServiceName(target, role);
  if (service !== null && cache.objects.get(toCacheKey(getServiceRef(target, service))) === null) return 0;
  // While stable's Service is switched to the canary's pods, its endpoints are not stable's. Stable's ready pods are
  // counted instead, because they become the endpoints when the Service is switched back.
  if (role === 'stable' && isServiceSwitchedToCanary(cache, target))
    return findVersionDeployment(cache, target, role)?.status.ready ?? 0;
  const slices = service === null ? null : listCachedEndpointSlices(cache, target, service);
  if (slices === null) return null;
  const endpoints = listReadyEndpoints(slices);
  const isShared = target.canaryService === null || (role === 'stable' && target.subsets !== undefined);
  if (!isShared) return new Set(endpoints.map(({ podKey }) => podKey)).size;
  const podUids = new Set(listVersionPods(cache, target, role).map(({ metadata }) => metadata.uid ?? '-'));
  const otherVersionPodUids = new Set(
    listVersionPods(cache, target, role === 'stable' ? 'canary' : 'stable').map(({ metadata }) => metadata.uid ?? '-'),
  );
  const namePrefixes = listPodNamePrefixes(cache, target, role);
  const versionEndpoints = endpoints.filter(
    ({ pod }) =>
      podUids.has(pod.uid) ||
      (!otherVersionPodUids.has(pod.uid) && namePrefixes.some((prefix) => isPodNameGeneratedFrom(pod.name, prefix))),
  );
  return new Set(versionEndpoints.map(({ podKey }) => podKey)).size;
};

/**
 * Describes why some of the Deployment's pods are missing or not ready. Returns null if all are ready, or if no cause
 * is known.
 */
const describeDeploymentProblem = (
  deployment: Deployment,
  pods: readonly KubeObject[],
  trouble: PodTrouble | undefined,
): string | null => {
  const { status } = deployment;
  // A quota, an admission webhook or a missing ServiceAccount prevents pod creation, so only the Deployment's condition
  // shows the cause.
  const failure = findConditionMessage(status, 'ReplicaFailure', 'True');
  if (failure !== null) return toSanitizedLine(`pods cannot be created: ${failure}`);
  if (isDeploymentRolledOut(deployment)) return null;
  const deadlineMessage = findConditionMessage(status, 'Progressing', 'False', 'ProgressDeadlineExceeded');
  const hasLostPods = status.ready === 0 && pods.some(({ metadata }) => metadata.deletionTimestamp !== undefined);
  const loss = hasLostPods && deployment.replicas > 0 ? describeLossOfPods(pods) : null;
  const podProblems = [...new Set([loss, trouble?.text])].filter(Boolean).join('; ');
  if (podProblems !== '') return podProblems;
  if (deadlineMessage !== null) return toSanitizedLine(deadlineMessage);
  const { deletionTimestamp } = deployment.object.metadata;
  return deletionTimestamp === undefined ? null : `Deployment ${deployment.name} is being deleted`;
};

/**
 * Recognises the scheduler's and the quota's words for a full cluster (kubernetes, pkg/scheduler/framework/plugins, and
 * apiserver, pkg/admission/plugin/resourcequota).
 */
const findShortage = (message: string): Pick<VersionStatus, 'shortage'> => {
  if (message.includes('exceeded quota')) return { shortage: 'quota' };
  return /Insufficient |Too many pods|anti-affinity/.test(message) ? { shortage: 'nodes' } : {};
};

/** Says what the cluster has done to the canary's pods. */
const describeClusterTrouble = (
  { status, replicas, object }: Deployment,
  pods: readonly KubeObject[],
  trouble: PodTrouble | undefined,
): Pick<VersionStatus, 'isBlockedByCluster' | 'shortage' | 'disruption'> => {
  if (replicas === 0 || object.metadata.deletionTimestamp !== undefined) return {};
  const rejection = findConditionMessage(status, 'ReplicaFailure', 'True') ?? '';
  // Any other rejection of a pod is about its spec.
  const isRejected = /exceeded quota|failed calling webhook/.test(rejection);
  const isBlocked = trouble === undefined ? isRejected : trouble.blame === 'cluster';
  // The Deployment's status follows its pods with a delay.
  const hasServingPod = pods.some((pod) => isReadyConditionTrue(pod) && pod.metadata.deletionTimestamp === undefined);
  const disruption = status.ready === 0 || !hasServingPod ? describeLossOfPods(pods) : null;
  return {
    ...(isBlocked && { isBlockedByCluster: true, ...findShortage(trouble?.pendingCause ?? rejection) }),
    ...(disruption !== null && { disruption }),
  };
};

const listContainerImages = (deployment: Deployment): readonly ContainerImage[] =>
  deployment.containers.map(({ name, image }) => ({ container: name, image }));

/**
 * True if the user-owned canary Deployment runs a version other than the released one. Its pods then do not count as
 * canary pods.
 */
const isCanaryOnOtherVersion = (deployment: Deployment, target: Target, role: VersionRole): boolean =>
  role === 'canary' && target.existingCanary !== null && !hasReleasedVersion(deployment, target);

const MAX_JOINT_START_MS: Ms = 5_000;

/** Pods that were started together count as equally old, so they give a node only if they share it. */
const findNodeOfOldestPods = (pods: readonly KubeObject[]): Pick<VersionStatus, 'nodeName'> => {
  const livePods = pods.filter((pod) => pod.metadata.deletionTimestamp === undefined && !hasPodFinished(pod));
  const getCreationTime = ({ metadata }: KubeObject): Ms => Date.parse(metadata.creationTimestamp ?? '');
  const firstCreatedAt = Math.min(...livePods.map(getCreationTime));
  const oldestPods = livePods.filter((pod) => getCreationTime(pod) - firstCreatedAt <= MAX_JOINT_START_MS);
  const [nodeName, ...others] = new Set(oldestPods.map((pod) => getPodSpec(pod).nodeName));
  return nodeName === undefined || others.length > 0 ? {} : { nodeName };
};

/**
 * Returns the current status of stable or the canary, or null if its Deployment does not exist. Image IDs, container
 * restarts (`restartFingerprints`) and pod problems are available only if pods were read.
 */
export const readVersionStatus = (cache: ObjectCache, target: Target, role: VersionRole): VersionStatus | null => {
  const deployment = findVersionDeployment(cache, target, role);
  if (deployment === null) return null;
  const [templateHash, restartFreeHash] = [
    hashPodTemplate(deployment.template),
    hashWithoutRestarts(deployment.template),
  ];
  const pods = listVersionPods(cache, target, role);
  const [trouble] = listPodTroubles(pods, cache.list(getPodWarningsRef(target.namespace)));
  const rolledOut = isDeploymentRolledOut(deployment);
  return {
    uid: deployment.uid,
    replicas: deployment.replicas,
    // `readyReplicas` is used even if the Deployment's status is from an older generation. After a scale-up it is still
    // valid, because scaling up removes no ready pod.
    ready: isCanaryOnOtherVersion(deployment, target, role) ? 0 : deployment.status.ready,
    readyEndpoints: countReadyEndpoints(cache, target, role),
    rolledOut,
    ...(role === 'stable' && !rolledOut && isDeploymentMostlyReady(deployment) && { isMostlyReady: true }),
    templateHash,
    ...(restartFreeHash !== templateHash && { restartFreeHash }),
    ...(role === 'stable' && hasReleasedVersion(deployment, target) && { hasNewVersion: true }),
    ...(role === 'canary' && runsControl(deployment) && { isControl: true }),
    ...(role === 'canary' && findNodeOfOldestPods(pods)),
    ...(role === 'canary' && hasCachedPodList(cache, target) && describeClusterTrouble(deployment, pods, trouble)),
    images: listContainerImages(deployment),
    ...summarizeRunningImages(cache, target, role),
    problem: describeDeploymentProblem(deployment, pods, trouble),
    restartFingerprints: hasCachedPodList(cache, target) ? buildRestartFingerprintsByPod(pods) : null,
  };
};

export const observeStableAndCanary = (
  cache: ObjectCache,
  target: Target,
): Readonly<Record<VersionRole, VersionStatus | null>> => ({
  stable: readVersionStatus(cache, target, 'stable'),
  canary: readVersionStatus(cache, target, 'canary'),
});
