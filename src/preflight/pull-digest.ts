// Resolves an image's digest by having a kubelet pull it. The node uses stable's pull credentials, so the runner needs
// no access to the registry.
import { asKind } from '../kube/objects/built-in.ts';
import { fitName, MARK_PREFIX, shortHash } from '../kube/objects/fencing-tokens.ts';
import { registryDigest } from '../kube/objects/image-id.ts';
import { podTrouble } from '../kube/objects/job-outcome.ts';
import { MANAGED_BY, MANAGER } from '../kube/objects/managed.ts';
import { CONFIG_MAP, type KubeObject, listRef, type ObjectRef, objectRef, POD } from '../kube/objects/objects.ts';
import { cannotStart } from '../kube/objects/pod-start.ts';
import { containerStatusesOf, hasFinished } from '../kube/objects/pods.ts';
import type { Clock } from '../ports/clock.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import { formatDuration } from '../util/format.ts';
import { type Fields, fieldsOf } from '../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../util/units.ts';
import { type Container, type Deployment, items, plain, toJson } from '../workloads/deployment/read/shape.ts';

export interface Pulling {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly cancelled: AbortSignal;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly timeoutMs: Ms;
  readonly stable: Deployment;
}

const PULL_POD_LABEL = `${MARK_PREFIX}pull`;
const POLL_MS: Ms = 1_000;
const createRequestTimeout = (): AbortSignal => AbortSignal.timeout(15_000);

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

const pickFields = (fields: unknown, names: readonly string[]): Fields =>
  Object.fromEntries(names.map((name) => [name, fieldsOf(fields)[name]]));

/**
 * Builds a pod spec that only pulls the image. The pod has none of stable's labels, environment or volumes, and runs
 * `true` instead of the app.
 */
const buildPullPodSpec = ({ stable, timeoutMs }: Pulling, { list, index }: Container, image: string): Fields => {
  const spec = fieldsOf(stable.template['spec']);
  const { resources, securityContext } = items(spec[list])[index] ?? {};
  const pickResources = (kind: string): Fields =>
    pickFields(fieldsOf(resources)[kind], ['cpu', 'memory', 'ephemeral-storage']);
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
  { cluster }: Pulling,
  ref: ObjectRef,
  metadata: Fields,
  rest: Fields,
): Promise<CallResult<KubeObject>> => {
  const { apiVersion, kind, name, namespace } = ref;
  const body = toJson({ apiVersion, kind, metadata: { name, namespace, ...metadata }, ...rest });
  return cluster.send(
    { verb: 'create', ref, contentType: 'application/json', body },
    { dryRun: false, signal: createRequestTimeout() },
  );
};

/**
 * The Role does not allow deleting pods. Instead, an empty ConfigMap owns the pod, and deleting it garbage-collects the
 * pod.
 */
const deletePullPod = async ({ cluster, namespace }: Pulling, name: string, uid: string | undefined): Promise<void> => {
  if (uid === undefined) return;
  const body = { preconditions: { uid }, propagationPolicy: 'Background' };
  await cluster.send(
    { verb: 'delete', ref: objectRef(CONFIG_MAP, namespace, name), contentType: 'application/json', body },
    { dryRun: false, signal: createRequestTimeout() },
  );
};

/**
 * Deletes the pull pods that killed runs left behind. A pod younger than the timeout is kept, because another run may
 * still be waiting for it.
 */
const deleteLeftoverPullPods = async (context: Pulling, selector: string): Promise<void> => {
  const { cluster, clock, namespace, timeoutMs } = context;
  const podList = await cluster.list(listRef(POD, namespace, selector), createRequestTimeout());
  for (const { metadata } of podList.kind === 'ok' ? podList.value : [])
    if (clock.now() - Date.parse(metadata.creationTimestamp ?? '') > timeoutMs)
      await deletePullPod(context, metadata.name, metadata.ownerReferences?.[0]?.uid);
};

/**
 * Returns the pulled digest, an error, or null while the pull is in progress. containerd reports the digest even if the
 * image has no `true` binary and the container fails to start.
 */
const readPulledDigest = (pod: KubeObject): Result<string, string> | null => {
  const status = containerStatusesOf(pod).find(({ name }) => name === 'pull');
  const id = status?.imageID ?? '';
  const digest = registryDigest(id);
  if (digest !== null) return ok(digest);
  const isPullOver = id !== '' || hasFinished(pod) || status?.state?.waiting?.reason === 'CreateContainerError';
  const { message = 'the node does not report a registry digest' } = asKind('Pod', pod).status ?? {};
  const reason = cannotStart([pod])?.replace(/^container pull: /, '') ?? (isPullOver ? message : null);
  return reason === null ? null : problem(plain(reason));
};

const waitForPulledDigest = async (
  context: Pulling,
  name: string,
  selector: string,
): Promise<Result<string, string>> => {
  const { cluster, clock, cancelled, namespace, timeoutMs } = context;
  const deadline = clock.now() + timeoutMs;
  for (;;) {
    const podList = await cluster.list(listRef(POD, namespace, selector), createRequestTimeout());
    const pods = podList.kind === 'ok' ? podList.value.filter(({ metadata }) => metadata.name === name) : [];
    const digest = pods[0] === undefined ? null : readPulledDigest(pods[0]);
    if (digest !== null) return digest;
    if (podList.kind === 'forbidden') return problem(podList.message);
    if (cancelled.aborted || clock.now() >= deadline) {
      const reason = podList.kind === 'ok' ? podTrouble(pods) : podList.message;
      return problem(
        `the pull did not finish within ${formatDuration(timeoutMs)}${reason === null ? '' : ` (${plain(reason)})`}`,
      );
    }
    await clock.sleepUntil(clock.now() + POLL_MS, cancelled).catch(() => undefined);
  }
};

/**
 * Returns the digest that a node resolves when it pulls `image` like this container of stable, or the reason why the
 * pull failed.
 */
export const pullDigest = async (
  context: Pulling,
  container: Container,
  image: string,
): Promise<Result<string, string>> => {
  const { namespace, stable, rolloutId, clock } = context;
  const hash = shortHash(stable.name);
  const labels = { [MANAGED_BY]: MANAGER, [PULL_POD_LABEL]: hash };
  // The pod's name must not start with the Deployment's name, because metric queries select stable's pods by that
  // prefix.
  const name = fitName(`canary-pull-${stable.name}-${shortHash(`${rolloutId} ${image} ${clock.now()}`)}`, 63);
  await deleteLeftoverPullPods(context, `${PULL_POD_LABEL}=${hash}`);
  const owner = await createKubeObject(context, objectRef(CONFIG_MAP, namespace, name), { labels }, {});
  if (owner.kind !== 'ok') return problem(plain(owner.message));
  try {
    const metadata = {
      labels: { ...labels, ...NO_SIDECAR.labels },
      annotations: NO_SIDECAR.annotations,
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.value.metadata.uid }],
    };
    const spec = buildPullPodSpec(context, container, image);
    const pod = await createKubeObject(context, objectRef(POD, namespace, name), metadata, { spec });
    return pod.kind === 'ok'
      ? await waitForPulledDigest(context, name, `${PULL_POD_LABEL}=${hash}`)
      : problem(plain(pod.message));
  } finally {
    await deletePullPod(context, name, owner.value.metadata.uid);
  }
};
