import { asKind } from '../../kube/objects/built-in.ts';
import { pinnedId } from '../../kube/objects/image-id.ts';
import { entriesOf, knativeRef, REVISION } from '../../kube/objects/knative.ts';
import { DEPLOYMENT, type KubeObject, listRef, objectRef, POD, REPLICA_SET } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import type { ContainerImage } from '../../rollout/model/plan.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { currentReplicaSet } from '../../workloads/deployment/canary/arms.ts';
import { controllerUid } from '../../workloads/deployment/read/discovery.ts';
import { selectorText } from '../../workloads/deployment/read/selectors.ts';
import { type Container, containersOf, deploymentOf, items } from '../../workloads/deployment/read/shape.ts';
import { stableFinder } from './find-stable.ts';

export interface Running extends ContainerImage {
  /** As the registry knows the image; null: neither its name nor a node tells. */
  readonly digest: string | null;
}

export interface Workload {
  readonly namespace: string;
  readonly deployment: string;
  readonly isKnative: boolean;
  /** It is known that no controller has it. */
  readonly isOwn: boolean;
}

type Read = (cluster: Cluster, workload: Workload, signal: AbortSignal) => Promise<CallResult<readonly Running[]>>;

/** An id without a name before it is that of the image's configuration, which no registry lists. */
const digestIn = (id: string | null): string | null => /@(sha256:[0-9a-f]{64})$/.exec(id ?? '')?.[1] ?? null;

/** The name of a container, and the id of the image that it runs. */
type Pulled = readonly [container: unknown, id: string | null];

const pulledByPod = (pod: KubeObject): readonly Pulled[] => {
  const { containerStatuses = [], initContainerStatuses = [] } = asKind('Pod', pod).status ?? {};
  return [...containerStatuses, ...initContainerStatuses].map(({ name, imageID }) => [name, imageID]);
};

const pulledByRevision = ({ status }: KubeObject): readonly Pulled[] =>
  ['containerStatuses', 'initContainerStatuses']
    .flatMap((list) => items(fieldsOf(status)[list]))
    .map(({ name, imageDigest }) => [name, textOf(imageDigest)]);

/** Where nodes differ, what most of them say. */
const runningOf = (containers: readonly Container[], pulled: readonly Pulled[]): readonly Running[] =>
  containers.map(({ name, image }) => {
    const digests = pulled.flatMap(([container, id]) => (container === name ? (digestIn(id) ?? []) : [])).sort();
    const [most] = [...Map.groupBy(digests, (digest) => digest).values()].sort((a, b) => b.length - a.length);
    return { container: name, image, digest: digestIn(pinnedId(image)) ?? most?.[0] ?? null };
  });

const ofDeployment: Read = async (cluster, { namespace, deployment, isOwn }, signal) => {
  const read = await (isOwn
    ? cluster.read(objectRef(DEPLOYMENT, namespace, deployment), signal)
    : stableFinder(cluster, signal)(namespace, deployment));
  if (read.kind !== 'ok') return read;
  const { selector, containers, uid } = deploymentOf(read.value);
  const [sets, pods] = await Promise.all([
    cluster.list(listRef(REPLICA_SET, namespace, selectorText(selector)), signal),
    cluster.list(listRef(POD, namespace, selectorText(selector)), signal),
  ]);
  if (sets.kind !== 'ok') return sets;
  if (pods.kind !== 'ok') return pods;
  const current = currentReplicaSet(sets.value.filter((set) => controllerUid(set) === uid))?.metadata.uid ?? uid;
  const own = pods.value.filter((pod) => controllerUid(pod) === current);
  return { kind: 'ok', value: runningOf(containers, own.flatMap(pulledByPod)) };
};

const ofKnative: Read = async (cluster, workload, signal) => {
  const service = await cluster.read(knativeRef(workload), signal);
  if (service.kind !== 'ok') return service;
  const traffic = entriesOf(fieldsOf(service.value['status'])['traffic']) ?? [];
  const name = traffic.toSorted((one, other) => other.percent - one.percent)[0]?.revision ?? '';
  if (name === '') return { kind: 'missing', message: 'its status names no revision that has traffic' };
  const revision = await cluster.read(objectRef(REVISION, workload.namespace, name), signal);
  if (revision.kind !== 'ok') return revision;
  const containers = containersOf(fieldsOf(revision.value['spec']));
  return { kind: 'ok', value: runningOf(containers, pulledByRevision(revision.value)) };
};

/** What stable runs now. Asked of the cluster, not of the rollout: somebody else's change may be why that ended. */
export const readRunning: Read = (cluster, workload, signal) =>
  (workload.isKnative ? ofKnative : ofDeployment)(cluster, workload, signal);
