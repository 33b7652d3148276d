import { withPlantedSecret } from '../../audit/planted-secret.ts';
import { getPodBehaviour, type NodeImages, resolveImageId } from './behaviour.ts';
import type { ClusterContext } from './context.ts';
import { formatCurrentTimestamp, PODS, scheduleAfter } from './context.ts';
import type { Condition, Container, Json, KubeObject, PodTemplate } from './objects.ts';
import { asJson, viewSpec, viewStatus } from './objects.ts';
import { deleteStoredObject, findStoredObject, listStoredObjects, updateStoredObject } from './store.ts';

export interface PodStatus {
  phase: string;
  podIP: string;
  conditions: Condition[];
}

export const isSandboxPodReady = (pod: KubeObject): boolean =>
  viewStatus<PodStatus>(pod).conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false;

/** Allocates pod IP addresses. `next` is the index of the next address. */
export interface PodIpAllocator {
  next: number;
}

const formatPodIp = (number: number): string => `10.244.${Math.floor(number / 250) % 250}.${(number % 250) + 1}`;

const getFirstImage = (pod: KubeObject): string => viewSpec<PodTemplate['spec']>(pod).containers[0]?.image ?? '';

/** A pod behaves like its first container, except that the image of any container can keep it from starting. */
export const getCombinedPodBehaviour = (pod: KubeObject): ReturnType<typeof getPodBehaviour> => {
  const annotations = pod.metadata.annotations ?? {};
  const behaviours = viewSpec<PodTemplate['spec']>(pod).containers.map(({ image }) =>
    getPodBehaviour(image, annotations),
  );
  const stuck = behaviours.find(({ start }) => start !== 'ready');
  const first = behaviours[0] ?? getPodBehaviour(getFirstImage(pod), annotations);
  return { ...first, start: stuck?.start ?? 'ready' };
};

export const TERMINATION_MESSAGE = withPlantedSecret('exiting');

const buildWaitingState = (reason: string, message: string): Json => ({
  waiting: { reason, message: withPlantedSecret(message) },
});

const buildContainerStatus = (
  container: Container,
  kind: string,
  imageId: string,
  startedAt: string,
  log?: string,
): Json => {
  const { name, image } = container;
  // The kubelet copies the end of a failed container's log (pkg/kubelet/kuberuntime/kuberuntime_container.go).
  const message = (container.terminationMessagePolicy === 'FallbackToLogsOnError' && log) || TERMINATION_MESSAGE;
  const running: Json = { running: { startedAt } };
  const base = { name, image, imageID: imageId, restartCount: 0, ready: false, started: false };
  switch (kind) {
    case 'creating':
      return { ...base, imageID: '', state: { waiting: { reason: 'ContainerCreating' } } };
    case 'crash':
      return {
        ...base,
        restartCount: 3,
        state: buildWaitingState('CrashLoopBackOff', `back-off 40s restarting failed container=${name}`),
        lastState: {
          terminated: { exitCode: 1, reason: 'Error', message, startedAt, finishedAt: startedAt },
        },
      };
    case 'missing':
      return {
        ...base,
        imageID: '',
        state: buildWaitingState('ImagePullBackOff', `Back-off pulling image "${image}": not found`),
      };
    default:
      return { ...base, ready: kind === 'ready', started: true, state: running };
  }
};

const getContainerStartState = (container: Container, pod: KubeObject, phase: 'creating' | 'started'): string =>
  phase === 'creating' ? 'creating' : getPodBehaviour(container.image, pod.metadata.annotations).start;

const buildPodStatus = (pod: KubeObject, ip: string, phase: 'creating' | 'started', images: NodeImages): Json => {
  const now = formatCurrentTimestamp();
  const { containers } = viewSpec<PodTemplate['spec']>(pod);
  const kinds = containers.map((container) =>
    phase === 'started' && images.gone.has(container.image) ? 'missing' : getContainerStartState(container, pod, phase),
  );
  const ready = phase === 'started' && kinds.every((kind) => kind === 'ready');
  const buildCondition = (type: string, isTrue: boolean): object => ({
    type,
    status: isTrue ? 'True' : 'False',
    lastTransitionTime: now,
    ...(!isTrue && {
      reason: 'ContainersNotReady',
      message: `containers with unready status: [${containers.map(({ name }) => name).join(' ')}]`,
    }),
  });
  return asJson({
    phase: kinds.some((kind) => kind === 'ready' || kind === 'never-ready') ? 'Running' : 'Pending',
    hostIP: '10.244.255.254',
    podIP: ip,
    podIPs: [{ ip }],
    startTime: pod.metadata.creationTimestamp,
    qosClass: 'BestEffort',
    conditions: [
      { type: 'PodScheduled', status: 'True', lastTransitionTime: now },
      { type: 'Initialized', status: 'True', lastTransitionTime: now },
      buildCondition('ContainersReady', ready),
      buildCondition('Ready', ready),
    ],
    containerStatuses: containers.map((container, index) =>
      buildContainerStatus(
        container,
        kinds[index] ?? 'creating',
        resolveImageId(container.image, images),
        now,
        pod.metadata.annotations?.['sandbox/logs'],
      ),
    ),
  });
};

const findCurrentPod = (context: ClusterContext, pod: KubeObject): KubeObject | null => {
  const livePod = findStoredObject(context.store, PODS, pod.metadata.namespace ?? '', pod.metadata.name);
  return livePod !== undefined && livePod.metadata.uid === pod.metadata.uid ? livePod : null;
};

const updatePodStatus = (context: ClusterContext, pod: KubeObject, status: Json): void => {
  const livePod = findCurrentPod(context, pod);
  if (livePod)
    updateStoredObject(context.store, PODS, livePod, { ...livePod, status }, { statusOnly: true, manager: 'kubelet' });
};

/** https://kubernetes.io/docs/concepts/containers/images/#imagepullbackoff */
const FIRST_PULL_BACK_OFF_MS = 10_000;
const MAX_PULL_BACK_OFF_MS = 300_000;

const hasRoomForPod = ({ store, pace: { maxPods } }: ClusterContext, { metadata }: KubeObject): boolean =>
  maxPods === null ||
  listStoredObjects(store, PODS, metadata.namespace ?? '').filter((pod) => viewStatus<PodStatus>(pod).podIP).length <
    maxPods;

const UNSCHEDULABLE = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'Unschedulable',
  message: '0/1 nodes are available: 1 Too many pods.',
};

/** Starts a scheduled pod. It is in ContainerCreating until its start delay has passed. */
export const startPod = (
  context: ClusterContext,
  addresses: PodIpAllocator,
  images: NodeImages,
  pod: KubeObject,
): void => {
  if (!hasRoomForPod(context, pod)) {
    updatePodStatus(context, pod, { phase: 'Pending', conditions: [UNSCHEDULABLE] });
    scheduleAfter(context, 1_000, () => findCurrentPod(context, pod) && startPod(context, addresses, images, pod));
    return;
  }
  const ip = formatPodIp(addresses.next);
  addresses.next += 1;
  const { startDelayMs } = getCombinedPodBehaviour(pod);
  updatePodStatus(context, pod, buildPodStatus(pod, ip, 'creating', images));
  const startContainers = (backOffMs: number): void => {
    const livePod = findCurrentPod(context, pod);
    if (livePod === null || livePod.metadata.deletionTimestamp !== undefined) return;
    updatePodStatus(context, pod, buildPodStatus(pod, ip, 'started', images));
    if (viewSpec<PodTemplate['spec']>(pod).containers.some(({ image }) => images.gone.has(image)))
      scheduleAfter(context, backOffMs, () => startContainers(Math.min(2 * backOffMs, MAX_PULL_BACK_OFF_MS)));
  };
  scheduleAfter(context, startDelayMs ?? context.pace.startDelayMs, () => startContainers(FIRST_PULL_BACK_OFF_MS));
};

interface RunningContainerStatus {
  readonly restartCount: number;
  readonly state: { readonly running?: { readonly startedAt: string } };
}

/** Restarts the containers of a running pod, without replacing the pod. */
export const restartContainers = (context: ClusterContext, pod: KubeObject, reason: TerminationReason): void => {
  const now = formatCurrentTimestamp();
  const exitCode = reason === 'OOMKilled' ? 137 : 1;
  const status = viewStatus<{ containerStatuses: readonly RunningContainerStatus[] }>(pod);
  const containerStatuses = (status.containerStatuses ?? []).map((container) => ({
    ...container,
    restartCount: container.restartCount + 1,
    state: { running: { startedAt: now } },
    lastState: {
      terminated: { exitCode, reason, message: TERMINATION_MESSAGE, ...container.state.running, finishedAt: now },
    },
  }));
  updatePodStatus(context, pod, asJson({ ...status, containerStatuses }));
};

/** Removes a terminating pod after its stop delay. The pod serves requests until then. */
export const stopPod = (context: ClusterContext, pod: KubeObject): void => {
  const { stopDelayMs } = getCombinedPodBehaviour(pod);
  scheduleAfter(context, stopDelayMs ?? context.pace.stopDelayMs, () => {
    const livePod = findCurrentPod(context, pod);
    if (livePod) deleteStoredObject(context.store, PODS, livePod, { gracePeriodSeconds: 0 });
  });
};

export type TerminationReason = 'Error' | 'OOMKilled';
