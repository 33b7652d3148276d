// The status of each arm, with the image digests that its pods are running.
import { asKind, type ContainerStatus } from '../../kube/objects/built-in.ts';
import { conditionOf } from '../../kube/objects/conditions.ts';
import { isSameId, pinnedId } from '../../kube/objects/image-id.ts';
import {
  type KubeObject,
  listIn,
  listRef,
  NODE,
  type ObjectCache,
  objectIn,
  refKey,
} from '../../kube/objects/objects.ts';
import { containerStatusesOf, entriesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { ContainerImage, Target } from '../../rollout/model/plan.ts';
import type { ArmStatus } from '../../rollout/model/rollout.ts';
import { canonical, textOf } from '../../util/shape.ts';
import type { Arm } from '../../util/units.ts';
import {
  currentReplicaSet,
  deploymentIn,
  podsIn,
  podsWereRead,
  replicaSetsIn,
  serviceOf,
  serviceRef,
  slicesIn,
} from './canary/arms.ts';
import { hasBase, podNameBases } from './pods.ts';
import { controllerUid } from './read/discovery.ts';
import { worstPod } from './read/pod-problem.ts';
import { livesOf } from './read/restarts.ts';
import { serviceSelector } from './read/selectors.ts';
import { conditionMessage, type Deployment, isRolledOut, items, plain } from './read/shape.ts';
import { isNewVersion, restartlessHash, templateHash } from './read/template.ts';

interface RunningImage {
  readonly id: string;
  /** As the node's label has it (`arm64`); null when nothing tells. */
  readonly platform: string | null;
}

const ARCH = 'kubernetes.io/arch';

const nodesIn = (cache: ObjectCache): readonly KubeObject[] => listIn(cache, listRef(NODE, ''));

/** What the pod asks for, or what its node says of itself, where nodes were read. */
const platformOf = (cache: ObjectCache, pod: KubeObject): string | null => {
  const { nodeSelector, nodeName } = podSpecOf(pod);
  const node = nodesIn(cache).find(({ metadata }) => metadata.name === nodeName);
  return nodeSelector?.[ARCH] ?? node?.metadata.labels?.[ARCH] ?? null;
};

/** A container that is to run a digest runs that one: its node may know the same image by several. */
const idOf = (pod: KubeObject, status: ContainerStatus): string => {
  const reported = textOf(status.imageID) ?? '';
  const { containers = [], initContainers = [] } = podSpecOf(pod);
  const declared = [...containers, ...initContainers].find(({ name }) => name === status.name);
  const pinned = reported === '' ? null : pinnedId(declared?.image ?? '');
  return pinned ?? reported.replace(/^[a-z-]+:\/\//, '');
};

/**
 * The other digests that a node has for an image, where nodes were read. Builds that differ in their attestations alone are
 * one image to a runtime, which then answers with the digest of either (`names` of `status.images`: kubelet v1.37.3,
 * pkg/kubelet/nodestatus/setters.go).
 */
const digestsOnNodes = (cache: ObjectCache, id: string): readonly (readonly string[])[] =>
  nodesIn(cache)
    .flatMap((node) => asKind('Node', node).status?.images ?? [])
    .map(({ names }) => (names ?? []).filter((name) => name.includes('@')))
    .filter((names) => names.some((name) => isSameId(name, id)));

const otherDigests = (cache: ObjectCache, { id, platform }: RunningImage): readonly RunningImage[] =>
  digestsOnNodes(cache, id)
    .flatMap((names) => names.filter((name) => !isSameId(name, id)))
    .map((name) => ({ id: name, platform }));

/** Of the containers that the rollout changes, from pods of the current template: others (sidecars that something injects) may differ between the arms for reasons of their own. */
const runningImagesOf = (cache: ObjectCache, target: Target, arm: Arm): readonly RunningImage[] => {
  const current = currentReplicaSet(replicaSetsIn(cache, target, arm))?.metadata.uid ?? null;
  const released = new Set(target.images.map(({ container }) => container));
  return podsIn(cache, target, arm)
    .filter((pod) => pod.metadata.deletionTimestamp === undefined && controllerUid(pod) === current)
    .flatMap((pod) => {
      const platform = platformOf(cache, pod);
      return containerStatusesOf(pod)
        .filter((one) => released.has(one.name))
        .map((one) => ({ id: idOf(pod, one), platform }));
    })
    .filter(({ id }) => id !== '');
};

/** The ids of an arm's images, and where they run. The canary's are what stable's are compared with: by all their digests. */
const imagesRun = (
  cache: ObjectCache,
  target: Target,
  arm: Arm,
): Pick<ArmStatus, 'imageIds' | 'platforms' | 'aliases'> => {
  const own = runningImagesOf(cache, target, arm);
  const run = arm === 'stable' ? own : [...own, ...own.flatMap((one) => otherDigests(cache, one))];
  const known = run.flatMap(({ id, platform }) => (platform === null ? [] : [{ id, platform }]));
  const platforms = [...new Map(known.map((one) => [canonical(one), one])).entries()].sort(([a], [b]) =>
    a < b ? -1 : 1,
  );
  const groups = [...new Set(own.map(({ id }) => id))].flatMap((id) => digestsOnNodes(cache, id));
  const aliases = [...new Map(groups.filter((ids) => ids.length > 1).map((ids) => [ids.join(), ids])).values()];
  return {
    ...(aliases.length > 0 && { aliases }),
    imageIds: [...new Set(run.map(({ id }) => id))].sort(),
    ...(platforms.length === 0 ? {} : { platforms: platforms.map(([, one]) => one) }),
  };
};

interface Endpoint {
  /** One pod has an endpoint in a slice of each IP family. */
  readonly id: string;
  readonly pod: { readonly uid: string; readonly name: string };
}

/** Pods with none of the Service's ports are in a slice without ports, and get no traffic. */
const hasPorts = ({ ports }: KubeObject): boolean => ports === undefined || items(ports).length > 0;

const endpointsOf = (slices: readonly KubeObject[]): readonly Endpoint[] =>
  (slices.some(hasPorts) ? slices.filter(hasPorts) : slices)
    .flatMap((slice) => entriesOf(asKind('EndpointSlice', slice).endpoints))
    // Ready unless said otherwise, as the EndpointSlice API defines it.
    .filter(({ conditions }) => conditions?.ready !== false && conditions?.terminating !== true)
    .map(({ targetRef, addresses }) => {
      const { uid = '', name = '' } = targetRef ?? {};
      return { id: uid || (addresses?.[0] ?? ''), pod: { uid, name } };
    });

const selectsCanary = (cache: ObjectCache, target: Target): boolean => {
  const service = target.service === null ? null : objectIn(cache, serviceRef(target, target.service));
  const selector = service && serviceSelector(service);
  return (
    target.selectors !== undefined && canonical(selector?.matchLabels ?? {}) === canonical(target.selectors.canary)
  );
};

/**
 * The arm's serving pods in its EndpointSlices; null without a Service, or if the slices were not read. Slices of a
 * deleted Service linger until garbage collection, but get no traffic.
 */
const countEndpoints = (cache: ObjectCache, target: Target, arm: Arm): number | null => {
  const service = serviceOf(target, arm);
  if (service !== null && cache.objects.get(refKey(serviceRef(target, service))) === null) return 0;
  // While its Service selects the canary, stable's ready pods are the endpoints that a switch back would get.
  if (arm === 'stable' && selectsCanary(cache, target)) return deploymentIn(cache, target, arm)?.status.ready ?? 0;
  const slices = service === null ? null : slicesIn(cache, target, service);
  if (slices === null) return null;
  const all = endpointsOf(slices);
  const isShared = target.canaryService === null || (arm === 'stable' && target.subsets !== undefined);
  if (!isShared) return new Set(all.map(({ id }) => id)).size;
  const known = new Set(podsIn(cache, target, arm).map(({ metadata }) => metadata.uid ?? '-'));
  const others = new Set(
    podsIn(cache, target, arm === 'stable' ? 'canary' : 'stable').map(({ metadata }) => metadata.uid ?? '-'),
  );
  const bases = podNameBases(cache, target, arm);
  const own = all.filter(
    ({ pod }) => known.has(pod.uid) || (!others.has(pod.uid) && bases.some((base) => hasBase(pod.name, base))),
  );
  return new Set(own.map(({ id }) => id)).size;
};

/**
 * A pod that was taken from a Deployment that has no ready one left: a drain or a preemption is not the version's fault. The
 * condition is described at https://kubernetes.io/docs/concepts/workloads/pods/disruptions/#pod-disruption-conditions
 */
const removedPod = ({ status, replicas }: Deployment, pods: readonly KubeObject[]): string | null => {
  if (status.ready > 0 || replicas === 0) return null;
  const disruptions = pods.map((pod) => ({ pod, condition: conditionOf(pod['status'], 'DisruptionTarget') }));
  const evicted = disruptions.find(({ condition }) => condition?.['status'] === 'True');
  return evicted === undefined
    ? null
    : plain(
        `pod ${evicted.pod.metadata.name} was evicted (${textOf(evicted.condition?.['reason']) ?? 'no reason given'})`,
      );
};

/** Why not all pods are there and ready, in words; null when all are, or nothing but their number is known. */
const problemOf = (deployment: Deployment, pods: readonly KubeObject[]): string | null => {
  const { status } = deployment;
  // Quota, admission, a missing service account: no pod was ever made, so no pod can tell.
  const failure = conditionMessage(status, 'ReplicaFailure', 'True');
  if (failure !== null) return plain(`pods cannot be created: ${failure}`);
  if (isRolledOut(deployment)) return null;
  const deadline = conditionMessage(status, 'Progressing', 'False', 'ProgressDeadlineExceeded');
  const worst = [removedPod(deployment, pods), worstPod(pods)].filter((text) => text !== null).join('; ');
  if (worst !== '') return worst;
  if (deadline !== null) return plain(deadline);
  const { deletionTimestamp } = deployment.object.metadata;
  return deletionTimestamp === undefined ? null : `Deployment ${deployment.name} is being deleted`;
};

const imagesOf = (deployment: Deployment): readonly ContainerImage[] =>
  deployment.containers.map(({ name, image }) => ({ container: name, image }));

/** The user's own canary Deployment with another version than the new one: its pods are not the canary's. */
const isOther = (deployment: Deployment, target: Target, arm: Arm): boolean =>
  arm === 'canary' && target.pair !== null && !isNewVersion(deployment, target);

/** One arm as it is now; null when its Deployment does not exist. `imageIds`, `lives` and the words about pods need the pods. */
export const observeArm = (cache: ObjectCache, target: Target, arm: Arm): ArmStatus | null => {
  const deployment = deploymentIn(cache, target, arm);
  if (deployment === null) return null;
  const [template, version] = [templateHash(deployment.template), restartlessHash(deployment.template)];
  return {
    uid: deployment.uid,
    replicas: deployment.replicas,
    // Not held back while the controller catches up with a new generation: scaling takes no ready pod away.
    ready: isOther(deployment, target, arm) ? 0 : deployment.status.ready,
    endpoints: countEndpoints(cache, target, arm),
    rolledOut: isRolledOut(deployment),
    template,
    ...(version !== template && { version }),
    ...(arm === 'stable' && isNewVersion(deployment, target) && { isReleased: true }),
    images: imagesOf(deployment),
    ...imagesRun(cache, target, arm),
    problem: problemOf(deployment, podsIn(cache, target, arm)),
    lives: podsWereRead(cache, target) ? livesOf(podsIn(cache, target, arm)) : null,
  };
};

export const observe = (cache: ObjectCache, target: Target): Readonly<Record<Arm, ArmStatus | null>> => ({
  stable: observeArm(cache, target, 'stable'),
  canary: observeArm(cache, target, 'canary'),
});
