// Decides why a pod does not serve, and whether its version or the cluster is to blame. The canary, stable, Jobs and
// the action's own pods are all diagnosed here.

import { asCount, asString } from '../util/shape.ts';
import { asBuiltInKind, type ContainerStatus } from './built-in.ts';
import { findStatusCondition, formatReasonAndMessage, isConditionTrue, isReadyConditionTrue } from './conditions.ts';
import type { KubeObject } from './objects.ts';
import { describePullErrorWithImage } from './pod-pull-error.ts';
import { findLastPodWarning, type PodWarning } from './pod-warnings.ts';
import { listContainerStatuses } from './pods.ts';
import { toSanitizedLine, toSanitizedPodError } from './untrusted-text.ts';

/**
 * The kinds of trouble, with the one to blame if the trouble lasts. An earlier kind explains more than a later one.
 * Nobody is blamed for a container that is still starting, because it may be waiting for a dependency.
 */
const BLAME_BY_KIND = {
  'invalid-image': 'version',
  'missing-image': 'version',
  failing: 'version',
  blocked: 'cluster',
  'no-longer-ready': 'version',
  starting: null,
  disrupted: 'cluster',
  creating: 'cluster',
} as const;
type TroubleKind = keyof typeof BLAME_BY_KIND;

interface Diagnosis {
  readonly kind: TroubleKind;
  /** Untrusted text. */
  readonly text: string;
  /** The Kubernetes reason of a failure, such as `ImagePullBackOff`. Unset while the pod may be starting normally. */
  readonly reason?: string;
  /** The error for which a container is not started, as `Reason: message`. */
  readonly pendingCause?: string;
  /** The kubelet's whole error for a failed pull, by which the failure is classified. */
  readonly pullError?: string;
  readonly container?: ContainerStatus;
}

export interface PodTrouble extends Diagnosis {
  readonly pod: KubeObject;
  readonly blame: (typeof BLAME_BY_KIND)[TroubleKind];
}

/** The kubelet's waiting reasons are from pkg/kubelet/images/types.go and pkg/kubelet/kubelet_pods.go. */
const CREATING_REASONS: readonly string[] = ['ContainerCreating', 'PodInitializing'];
const PULL_REASONS: readonly string[] = ['ErrImagePull', 'ImagePullBackOff', 'RegistryUnavailable'];
const INVALID_IMAGE_REASONS: readonly string[] = ['InvalidImageName', 'ErrImageNeverPull'];

/**
 * The wording of these registry errors comes from containerd and from
 * https://github.com/opencontainers/distribution-spec/blob/main/spec.md#error-codes
 */
export const IMAGE_NOT_FOUND_ERROR = /manifest unknown|name unknown|not ?found|does not exist/i;
export const PULL_DENIED_ERROR = /unauthorized|authentication required|denied|no basic auth/i;
const REGISTRY_OUTAGE_ERROR = /toomanyrequests|lookup |dial tcp|no such host|timeout|50\d /i;

/** The kubelet also evicts a pod for exceeding its own storage limit (pkg/kubelet/eviction/helpers.go). */
const OWN_LIMIT_EVICTION = /exceeded its local ephemeral storage limit|exceeds the (?:total )?limit/;

/** Under node pressure, the kubelet names the containers that used more than they requested. */
const OVERUSE_EVICTION = /(?:Container|Pod) \S+ was using/;
/** The API server's error for a volume's ConfigMap or Secret, and the kubelet's for a key that it lacks. */
const MISSING_CONFIG_ERROR = /(?:configmap|secret) "[^"]+" not found|references non-existent/;

const wasEvictedForOveruse = (pod: KubeObject): boolean =>
  OVERUSE_EVICTION.test(asBuiltInKind('Pod', pod).status?.message ?? '');

/**
 * Says how the cluster took a pod away, such as `was evicted (PreemptionByScheduler)`, or returns null if it did not.
 * https://kubernetes.io/docs/concepts/workloads/pods/disruptions/#pod-disruption-conditions
 */
export const describePodDisruption = (pod: KubeObject): string | null => {
  const { metadata, status } = asBuiltInKind('Pod', pod);
  if (OWN_LIMIT_EVICTION.test(status?.message ?? '')) return null;
  // A pod has a reason of its own if its node evicted it, rejected it or shut down.
  if (status?.phase === 'Failed' && status.reason && status.reason !== 'DeadlineExceeded')
    return toSanitizedLine(`was stopped by its node (${formatReasonAndMessage(status)})`);
  const disruption = findStatusCondition(status, 'DisruptionTarget');
  if (isConditionTrue(disruption))
    return toSanitizedLine(`was evicted (${asString(disruption?.['reason']) ?? 'no reason given'})`);
  // Before Kubernetes 1.26, an eviction looks like any other deletion.
  if (metadata.deletionTimestamp !== undefined) return 'was deleted';
  // Losing a node clears only the `Ready` condition of its pods, and gives no reason (Kubernetes 1.36.3,
  // `MarkPodsNotReady` in pkg/controller/util/node/controller_utils.go).
  const ready = findStatusCondition(status, 'Ready');
  const areContainersReady = isConditionTrue(findStatusCondition(status, 'ContainersReady'));
  return areContainersReady && ready?.['status'] === 'False' && !ready['reason'] ? 'lost its node' : null;
};

/**
 * The message of a container that ran is the app's own output, which only `pod-logs` may show. If it never started, the
 * message is the container runtime's error.
 */
const describeExit = (terminated: { readonly reason?: string; readonly exitCode?: number }): string => {
  const reason = ['StartError', 'ContainerCannotRun'].includes(terminated.reason ?? '')
    ? formatReasonAndMessage(terminated)
    : (asString(terminated.reason) ?? '');
  return `exit code ${terminated.exitCode}${reason === '' ? '' : ` (${reason})`}`;
};

const describeLastTermination = ({ state, lastState, restartCount }: ContainerStatus): string => {
  const { terminated } = lastState ?? {};
  const restarts = asCount(restartCount) ?? 0;
  const parts: string[] = [];
  const isRepeated =
    terminated != null && state?.terminated != null && describeExit(terminated) === describeExit(state.terminated);
  if (terminated != null && asCount(terminated.exitCode) !== null && !isRepeated)
    parts.push(`last ${describeExit(terminated)}`);
  if (restarts !== 0) parts.push(`${restarts} restart${restarts === 1 ? '' : 's'}`);
  return parts.join(', ');
};

interface PodContext {
  readonly pod: KubeObject;
  readonly warning: PodWarning | null;
  /** All pods of the workload. */
  readonly pods: readonly KubeObject[];
}

const isRefusedPull = (error: string): boolean => IMAGE_NOT_FOUND_ERROR.test(error) || PULL_DENIED_ERROR.test(error);

/** If another pod runs the image, it exists, and only this pod's node cannot pull it. */
const isImageRunning = ({ image }: ContainerStatus, pods: readonly KubeObject[]): boolean =>
  pods.some(
    (pod) =>
      isReadyConditionTrue(pod) &&
      asBuiltInKind('Pod', pod).spec?.containers?.some((container) => container.image === image),
  );

const diagnoseFailedPull = (status: ContainerStatus, { warning, pods }: PodContext): Diagnosis => {
  const state = formatReasonAndMessage(status.state?.waiting);
  // During the back-off, older kubelets leave the registry's error out of the status, and only an Event has it.
  const lacksError = /^ImagePullBackOff: Back-off pulling image "[^"]*"$/.test(state);
  const pullError = lacksError && warning !== null ? `ImagePullBackOff: ${warning.message}` : state;
  const text = describePullErrorWithImage(pullError);
  // The kubelet alternates between a failure and its back-off, so both are reported under the back-off's name.
  const failure = { text, pendingCause: text, pullError, reason: 'ImagePullBackOff' };
  if (isImageRunning(status, pods) || REGISTRY_OUTAGE_ERROR.test(pullError)) return { ...failure, kind: 'blocked' };
  return { ...failure, kind: isRefusedPull(pullError) ? 'missing-image' : 'failing' };
};

const diagnoseWaitingContainer = (status: ContainerStatus, reason: string, context: PodContext): Diagnosis => {
  if (PULL_REASONS.includes(reason)) return diagnoseFailedPull(status, context);
  const state = formatReasonAndMessage(status.state?.waiting);
  if (CREATING_REASONS.includes(reason)) {
    const { pod, warning } = context;
    // Once an init container runs, the pod has its mounts and its address, and an earlier warning is outdated.
    const isSetUp = listContainerStatuses(pod).some((container) => container.state?.running !== undefined);
    if (warning === null || isSetUp) return { kind: 'creating', text: state };
    const cause = formatReasonAndMessage(warning);
    const kind = MISSING_CONFIG_ERROR.test(cause) ? 'failing' : 'blocked';
    return { kind, text: cause, pendingCause: cause, reason: warning.reason };
  }
  return {
    kind: INVALID_IMAGE_REASONS.includes(reason) ? 'invalid-image' : 'failing',
    // The CrashLoopBackOff message only gives the back-off delay and repeats the container name.
    text: reason === 'CrashLoopBackOff' ? reason : state,
    pendingCause: state,
    reason,
  };
};

/** A pod that was never ready has been unready since before its containers started. */
const wasPodReadySinceStart = (pod: KubeObject, { state }: ContainerStatus): boolean => {
  const unreadySince = asString(findStatusCondition(pod['status'], 'Ready')?.['lastTransitionTime']);
  return Date.parse(unreadySince ?? '') > Date.parse(asString(state?.running?.startedAt) ?? '');
};

const diagnoseContainerState = (status: ContainerStatus, context: PodContext): Diagnosis | null => {
  const { waiting, terminated, running } = status.state ?? {};
  const reason = asString(waiting?.reason);
  if (reason !== null) return diagnoseWaitingContainer(status, reason, context);
  if (terminated != null && (asCount(terminated.exitCode) ?? 0) !== 0)
    return { kind: 'failing', text: describeExit(terminated), reason: 'CrashLoopBackOff' };
  if (status.ready === true || running === undefined) return null;
  const text = 'running, not ready';
  if (wasPodReadySinceStart(context.pod, status)) return { kind: 'no-longer-ready', text };
  if (describeLastTermination(status) !== '')
    return { kind: 'failing', text: 'restarting', reason: 'CrashLoopBackOff' };
  return { kind: 'starting', text };
};

/** True if the pod's containers are ready, but the pod never was, as while a cloud load balancer registers it. */
const isReadinessGateStillClosed = (pod: KubeObject): boolean =>
  isConditionTrue(findStatusCondition(pod['status'], 'ContainersReady')) &&
  listContainerStatuses(pod)
    .filter(({ state }) => state?.running !== undefined)
    .every((container) => describeLastTermination(container) === '' && !wasPodReadySinceStart(pod, container));

const diagnosePod = (context: PodContext): readonly Diagnosis[] => {
  const { pod, pods } = context;
  const { status } = asBuiltInKind('Pod', pod);
  // The containers of a disrupted pod are killed, so their states say nothing about the version.
  const disruption = describePodDisruption(pod);
  // One eviction for its usage may be due to a neighbour, but a version that leaks is evicted again.
  const isLeaking = wasEvictedForOveruse(pod) && pods.filter(wasEvictedForOveruse).length > 1;
  if (disruption !== null && !isLeaking) return [{ kind: 'disrupted', text: disruption }];
  if (status?.phase === 'Failed' && status.reason)
    return [{ kind: 'failing', text: formatReasonAndMessage(status), reason: 'Failed' }];

  const diagnoses: Diagnosis[] = [];
  for (const container of listContainerStatuses(pod)) {
    const diagnosis = diagnoseContainerState(container, context);
    if (diagnosis === null) continue;
    const details = [diagnosis.text, describeLastTermination(container)].filter(Boolean).join('; ');
    diagnoses.push({ ...diagnosis, container, text: `container ${asString(container.name) ?? '?'}: ${details}` });
  }
  const scheduled = findStatusCondition(status, 'PodScheduled');
  if (scheduled?.['status'] === 'False') {
    const text = formatReasonAndMessage(scheduled) || 'not scheduled';
    diagnoses.push({ kind: 'blocked', text, pendingCause: text, reason: 'Unschedulable' });
  }
  if (diagnoses.length > 0) return diagnoses;
  const text = formatReasonAndMessage(findStatusCondition(status, 'Ready')) || 'not ready';
  if (status?.phase !== 'Running') return [{ kind: 'creating', text }];
  // The containers of a running pod have exited with code 0, or a readiness gate is closed.
  return [{ kind: isReadinessGateStillClosed(pod) ? 'starting' : 'no-longer-ready', text }];
};

/**
 * Lists the troubles of the pods that are neither ready nor terminating, the most telling first. `warnings` are the
 * namespace's warning Events, if they were read.
 */
export const listPodTroubles = (
  pods: readonly KubeObject[],
  warnings: readonly KubeObject[] = [],
): readonly PodTrouble[] => {
  const troubles: PodTrouble[] = [];
  for (const pod of pods) {
    if (pod.metadata.deletionTimestamp !== undefined || isReadyConditionTrue(pod)) continue;
    for (const diagnosis of diagnosePod({ pod, pods, warning: findLastPodWarning(pod, warnings) })) {
      const { kind, text } = diagnosis;
      const fullText = toSanitizedPodError(`pod ${pod.metadata.name}${kind === 'disrupted' ? '' : ':'} ${text}`);
      troubles.push({ ...diagnosis, pod, blame: BLAME_BY_KIND[kind], text: fullText });
    }
  }
  const order = Object.keys(BLAME_BY_KIND);
  return troubles.sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
};

/** Returns the error for which a container of these pods is not started, or null. The text is untrusted. */
export const describeWhyPodIsPending = (pods: readonly KubeObject[], warnings?: readonly KubeObject[]): string | null =>
  listPodTroubles(pods, warnings).find(({ pendingCause }) => pendingCause !== undefined)?.pendingCause ?? null;

/**
 * For a workload that has lost its ready pods, says how the cluster took them away. Returns null if the version may
 * have done that itself.
 */
export const describeLossOfPods = (pods: readonly KubeObject[]): string | null => {
  if (listPodTroubles(pods).some(({ blame }) => blame === 'version')) return null;
  const [newest] = pods
    .filter((pod) => describePodDisruption(pod) !== null)
    .sort((a, b) => (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''));
  if (newest !== undefined) return `pod ${newest.metadata.name} ${describePodDisruption(newest)}`;
  // A pod that exits quickly is gone before it is read, and only its replacement is left.
  return pods.some(isReadyConditionTrue) ? null : 'its pods were evicted or deleted';
};
