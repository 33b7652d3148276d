// The image digests that the pods of an arm are running.
import { asKind, type ContainerStatus } from '../../kube/objects/built-in.ts';
import { isSameId, pinnedId } from '../../kube/objects/image-id.ts';
import { type KubeObject, listIn, listRef, NODE, type ObjectCache } from '../../kube/objects/objects.ts';
import { containerStatusesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { Target } from '../../rollout/model/plan.ts';
import type { ArmStatus } from '../../rollout/model/rollout.ts';
import { canonical, textOf } from '../../util/shape.ts';
import type { Arm } from '../../util/units.ts';
import { currentReplicaSet, podsIn, replicaSetsIn } from './canary/arms.ts';
import { controllerUid } from './read/discovery.ts';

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
const imagesOf = (cache: ObjectCache, target: Target, arm: Arm): readonly RunningImage[] => {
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
export const imagesRun = (
  cache: ObjectCache,
  target: Target,
  arm: Arm,
): Pick<ArmStatus, 'imageIds' | 'platforms' | 'aliases'> => {
  const own = imagesOf(cache, target, arm);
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
