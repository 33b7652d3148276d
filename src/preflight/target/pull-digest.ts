// Resolves an image's digest by having a kubelet pull it. The node uses stable's pull credentials, so the runner needs
// no access to the registry.

import { readPodWarnings } from '../../base/calls/read-pod-warnings.ts';
import { createApiTimeout } from '../../base/calls/retry.ts';
import { asBuiltInKind } from '../../base/kube/built-in.ts';
import type { ContainerEntry, Deployment } from '../../base/kube/deployment.ts';
import { ANNOTATION_PREFIX, computeShortHash, truncateNameWithHash } from '../../base/kube/fencing-tokens.ts';
import { findRegistryDigest } from '../../base/kube/image-id.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../base/kube/managed.ts';
import { CONFIG_MAP, type KubeObject, POD } from '../../base/kube/objects.ts';
import { findContainerThatCannotStart, type PodWait } from '../../base/kube/pod-start.ts';
import { describeWhyPodIsPending } from '../../base/kube/pod-trouble.ts';
import { hasPodFinished, listContainerStatuses } from '../../base/kube/pods.ts';
import { createListRef, createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { toSanitizedLine } from '../../base/kube/untrusted-text.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import { formatDuration } from '../../base/util/format.ts';
import { asRecord, asRecordArray, toJson, type UnknownRecord } from '../../base/util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';

export interface DigestPullContext {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly cancelSignal: AbortSignal;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly timeoutMs: Ms;
  readonly stable: Deployment;
}

const PULL_POD_LABEL = `${ANNOTATION_PREFIX}pull`;
const POLL_MS: Ms = 1_000;

/**
 * The pod spec fields that determine where stable's pods run, which credentials pull their images, and whether
 * admission accepts them.
 */
const COPIED_POD_FIELDS = [
  'imagePullSecrets',
  'serviceAccountName',
  'nodeSelector',
  'tolerations',
  'securityContext',
  'runtimeClassName',
  'priorityClassName',
];

/** Disables sidecar injection, because a mesh proxy would only delay the image pull. */
const NO_SIDECAR = {
  labels: { 'sidecar.istio.io/inject': 'false', 'kuma.io/sidecar-injection': 'disabled' },
  annotations: { 'linkerd.io/inject': 'disabled', 'consul.hashicorp.com/connect-inject': 'false' },
};

const pickFields = (fields: unknown, names: readonly string[]): UnknownRecord =>
  Object.fromEntries(names.map((name) => [name, asRecord(fields)[name]]));

/**
 * Builds a pod spec that only pulls the image. The pod has none of stable's labels, environment or volumes, and runs
 * `true` instead of the app.
 */
const buildImagePullPodSpec = (
  { stable, timeoutMs }: DigestPullContext,
  { podSpecField, index }: ContainerEntry,
  image: string,
): UnknownRecord => {
  const spec = asRecord(stable.template['spec']);
  const { resources, securityContext } = asRecordArray(spec[podSpecField])[index] ?? {};
  const pickResources = (kind: string): UnknownRecord =>
    pickFields(asRecord(resources)[kind], ['cpu', 'memory', 'ephemeral-storage']);
  return {
    ...pickFields(spec, COPIED_POD_FIELDS),
    affinity: pickFields(spec['affinity'], ['nodeAffinity']),
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 0,
    activeDeadlineSeconds: Math.ceil(timeoutMs / 1000),
    containers: [
      {
        name: 'pull',
        image,
        imagePullPolicy: 'Always',
        command: ['true'],
        resources: { requests: pickResources('requests'), limits: pickResources('limits') },
        securityContext,
      },
    ],
  };
};

const createKubeObject = (
  { cluster }: DigestPullContext,
  ref: ObjectRef,
  metadata: UnknownRecord,
  rest: UnknownRecord,
): Promise<CallResult<KubeObject>> => {
  const { apiVersion, kind, name, namespace } = ref;
  const body = toJson({ apiVersion, kind, metadata: { name, namespace, ...metadata }, ...rest });
  return cluster.send(
    { verb: 'create', ref, contentType: 'application/json', body },
    { dryRun: false, signal: createApiTimeout() },
  );
};

/**
 * Deletes the temporary pod that pulled an image. The action's Role does not allow deleting pods, so an empty ConfigMap
 * owns the pod. Deleting that ConfigMap makes Kubernetes garbage-collect the pod.
 */
const deleteImagePullPod = async (
  { cluster, namespace }: DigestPullContext,
  name: string,
  uid: string | undefined,
): Promise<void> => {
  if (uid === undefined) return;
  const body = { preconditions: { uid }, propagationPolicy: 'Background' };
  await cluster.send(
    { verb: 'delete', ref: createObjectRef(CONFIG_MAP, namespace, name), contentType: 'application/json', body },
    { dryRun: false, signal: createApiTimeout() },
  );
};

/**
 * Deletes the temporary image-pull pods that killed runs left behind. A pod younger than the pull timeout is kept,
 * because another run may still be waiting for it.
 */
const deleteLeftoverImagePullPods = async (context: DigestPullContext, selector: string): Promise<void> => {
  const { cluster, clock, namespace, timeoutMs } = context;
  const podList = await cluster.list(createListRef(POD, namespace, selector), createApiTimeout());
  for (const { metadata } of podList.kind === 'ok' ? podList.value : [])
    if (clock.now() - Date.parse(metadata.creationTimestamp ?? '') > timeoutMs)
      await deleteImagePullPod(context, metadata.name, metadata.ownerReferences?.[0]?.uid);
};

/**
 * Returns the pulled digest, an error, or null while the pull is in progress. containerd reports the digest even if the
 * image has no `true` binary and the container fails to start.
 */
export const readPulledDigest = (pod: KubeObject, wait?: PodWait): Result<string, string> | null => {
  const status = listContainerStatuses(pod).find(({ name }) => name === 'pull');
  const id = status?.imageID ?? '';
  const digest = findRegistryDigest(id);
  if (digest !== null) return ok(digest);
  const failedContainer = findContainerThatCannotStart([pod], wait);
  if (failedContainer !== null) {
    // A webhook may have injected a container, whose failure must not read as one of the release's image.
    const prefix = failedContainer.name === 'pull' ? '' : `container ${failedContainer.name}: `;
    return problem(toSanitizedLine(`${prefix}${failedContainer.reason}`));
  }
  const isPullOver = id !== '' || hasPodFinished(pod) || status?.state?.waiting?.reason === 'CreateContainerError';
  const { message = 'the node does not report a registry digest' } = asBuiltInKind('Pod', pod).status ?? {};
  return isPullOver ? problem(toSanitizedLine(message)) : null;
};

const waitForPulledDigest = async (
  context: DigestPullContext,
  name: string,
  selector: string,
): Promise<Result<string, string>> => {
  const { cluster, clock, cancelSignal, namespace, timeoutMs } = context;
  const deadline = clock.now() + timeoutMs;
  for (;;) {
    const podList = await cluster.list(createListRef(POD, namespace, selector), createApiTimeout());
    const pods = podList.kind === 'ok' ? podList.value.filter(({ metadata }) => metadata.name === name) : [];
    const wait = { now: clock.now(), timeoutMs };
    const warnings = await readPodWarnings(cluster, pods, wait);
    const digest = pods[0] === undefined ? null : readPulledDigest(pods[0], { ...wait, warnings });
    if (digest !== null) return digest;
    if (podList.kind === 'forbidden') return problem(podList.message);
    if (cancelSignal.aborted || clock.now() >= deadline) {
      const reason = podList.kind === 'ok' ? describeWhyPodIsPending(pods, warnings) : podList.message;
      return problem(
        `the pull did not finish within ${formatDuration(timeoutMs)}${reason === null ? '' : ` (${toSanitizedLine(reason)})`}`,
      );
    }
    await clock.sleepUntil(clock.now() + POLL_MS, cancelSignal).catch(() => undefined);
  }
};

/**
 * Returns the digest that a node resolves when it pulls `image` like this container of stable, or the reason why the
 * pull failed.
 */
export const resolveDigestByPulling = async (
  context: DigestPullContext,
  container: ContainerEntry,
  image: string,
): Promise<Result<string, string>> => {
  const { namespace, stable, rolloutId, clock } = context;
  const hash = computeShortHash(stable.name);
  const labels = { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE, [PULL_POD_LABEL]: hash };
  // The pod's name must not start with the Deployment's name, because metric queries select stable's pods by that
  // prefix.
  const name = truncateNameWithHash(
    `canary-pull-${stable.name}-${computeShortHash(`${rolloutId} ${image} ${clock.now()}`)}`,
    63,
  );
  await deleteLeftoverImagePullPods(context, `${PULL_POD_LABEL}=${hash}`);
  const owner = await createKubeObject(context, createObjectRef(CONFIG_MAP, namespace, name), { labels }, {});
  if (owner.kind !== 'ok') return problem(toSanitizedLine(owner.message));
  try {
    const metadata = {
      labels: { ...labels, ...NO_SIDECAR.labels },
      annotations: NO_SIDECAR.annotations,
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.value.metadata.uid }],
    };
    const spec = buildImagePullPodSpec(context, container, image);
    const pod = await createKubeObject(context, createObjectRef(POD, namespace, name), metadata, { spec });
    if (pod.kind !== 'ok') return problem(toSanitizedLine(pod.message));
    return await waitForPulledDigest(context, name, `${PULL_POD_LABEL}=${hash}`);
  } finally {
    await deleteImagePullPod(context, name, owner.value.metadata.uid);
  }
};
