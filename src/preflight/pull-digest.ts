// Asks a kubelet which digest an image has. The node pulls with stable's credentials, so the runner needs no access to
// the registry.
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

const LABEL = `${MARK_PREFIX}pull`;
const POLL_MS: Ms = 1_000;
const deadline = (): AbortSignal => AbortSignal.timeout(15_000);

/** What decides where stable's pods run, which credentials pull their images, and whether admission accepts them. */
const COPIED = [
  'imagePullSecrets',
  'serviceAccountName',
  'nodeSelector',
  'tolerations',
  'securityContext',
  'runtimeClassName',
  'priorityClassName',
];

/** A proxy would only delay the pull. */
const NO_SIDECAR = {
  labels: { 'sidecar.istio.io/inject': 'false', 'kuma.io/sidecar-injection': 'disabled' },
  annotations: { 'linkerd.io/inject': 'disabled', 'consul.hashicorp.com/connect-inject': 'false' },
};

const only = (fields: unknown, names: readonly string[]): Fields =>
  Object.fromEntries(names.map((name) => [name, fieldsOf(fields)[name]]));

/** It has none of stable's labels, environment or volumes, and runs `true` instead of the app. */
const podSpec = ({ stable, timeoutMs }: Pulling, { list, index }: Container, image: string): Fields => {
  const spec = fieldsOf(stable.template['spec']);
  const { resources, securityContext } = items(spec[list])[index] ?? {};
  const sized = (kind: string): Fields => only(fieldsOf(resources)[kind], ['cpu', 'memory', 'ephemeral-storage']);
  return {
    ...only(spec, COPIED),
    affinity: only(spec['affinity'], ['nodeAffinity']),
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
        resources: { requests: sized('requests'), limits: sized('limits') },
        securityContext,
      },
    ],
  };
};

const create = (
  { cluster }: Pulling,
  ref: ObjectRef,
  metadata: Fields,
  rest: Fields,
): Promise<CallResult<KubeObject>> => {
  const { apiVersion, kind, name, namespace } = ref;
  const body = toJson({ apiVersion, kind, metadata: { name, namespace, ...metadata }, ...rest });
  return cluster.send(
    { verb: 'create', ref, contentType: 'application/json', body },
    { dryRun: false, signal: deadline() },
  );
};

/** The Role does not allow deleting pods. An empty ConfigMap of the same name owns the pod, and takes it along. */
const remove = async ({ cluster, namespace }: Pulling, name: string, uid: string | undefined): Promise<void> => {
  if (uid === undefined) return;
  const body = { preconditions: { uid }, propagationPolicy: 'Background' };
  await cluster.send(
    { verb: 'delete', ref: objectRef(CONFIG_MAP, namespace, name), contentType: 'application/json', body },
    { dryRun: false, signal: deadline() },
  );
};

/** Removes what killed runs left. A pod that is younger than the timeout may belong to a run that is still waiting. */
const removeLeftovers = async (pulling: Pulling, selector: string): Promise<void> => {
  const { cluster, clock, namespace, timeoutMs } = pulling;
  const found = await cluster.list(listRef(POD, namespace, selector), deadline());
  for (const { metadata } of found.kind === 'ok' ? found.value : [])
    if (clock.now() - Date.parse(metadata.creationTimestamp ?? '') > timeoutMs)
      await remove(pulling, metadata.name, metadata.ownerReferences?.[0]?.uid);
};

/** null: not known yet. containerd reports the image also when it has no `true` and the container fails to start. */
const digestIn = (pod: KubeObject): Result<string, string> | null => {
  const status = containerStatusesOf(pod).find(({ name }) => name === 'pull');
  const id = status?.imageID ?? '';
  const digest = registryDigest(id);
  if (digest !== null) return ok(digest);
  const isOver = id !== '' || hasFinished(pod) || status?.state?.waiting?.reason === 'CreateContainerError';
  const { message = 'the node does not report a registry digest' } = asKind('Pod', pod).status ?? {};
  const why = cannotStart([pod])?.replace(/^container pull: /, '') ?? (isOver ? message : null);
  return why === null ? null : problem(plain(why));
};

const awaitDigest = async (pulling: Pulling, name: string, selector: string): Promise<Result<string, string>> => {
  const { cluster, clock, cancelled, namespace, timeoutMs } = pulling;
  const until = clock.now() + timeoutMs;
  for (;;) {
    const found = await cluster.list(listRef(POD, namespace, selector), deadline());
    const pods = found.kind === 'ok' ? found.value.filter(({ metadata }) => metadata.name === name) : [];
    const digest = pods[0] === undefined ? null : digestIn(pods[0]);
    if (digest !== null) return digest;
    if (found.kind === 'forbidden') return problem(found.message);
    if (cancelled.aborted || clock.now() >= until) {
      const why = found.kind === 'ok' ? podTrouble(pods) : found.message;
      return problem(
        `the pull did not finish within ${formatDuration(timeoutMs)}${why === null ? '' : ` (${plain(why)})`}`,
      );
    }
    await clock.sleepUntil(clock.now() + POLL_MS, cancelled).catch(() => undefined);
  }
};

/** The digest that a node gets when it pulls `image` as this container of stable would, or why there is none. */
export const pullDigest = async (
  pulling: Pulling,
  container: Container,
  image: string,
): Promise<Result<string, string>> => {
  const { namespace, stable, rolloutId, clock } = pulling;
  const hash = shortHash(stable.name);
  const labels = { [MANAGED_BY]: MANAGER, [LABEL]: hash };
  // It does not begin with the Deployment's name, by which queries select its pods.
  const name = fitName(`canary-pull-${stable.name}-${shortHash(`${rolloutId} ${image} ${clock.now()}`)}`, 63);
  await removeLeftovers(pulling, `${LABEL}=${hash}`);
  const owner = await create(pulling, objectRef(CONFIG_MAP, namespace, name), { labels }, {});
  if (owner.kind !== 'ok') return problem(plain(owner.message));
  try {
    const metadata = {
      labels: { ...labels, ...NO_SIDECAR.labels },
      annotations: NO_SIDECAR.annotations,
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.value.metadata.uid }],
    };
    const spec = podSpec(pulling, container, image);
    const pod = await create(pulling, objectRef(POD, namespace, name), metadata, { spec });
    return pod.kind === 'ok' ? await awaitDigest(pulling, name, `${LABEL}=${hash}`) : problem(plain(pod.message));
  } finally {
    await remove(pulling, name, owner.value.metadata.uid);
  }
};
