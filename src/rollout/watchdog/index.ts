import { asBuiltInKind } from '../../kube/objects/built-in.ts';
import { findStatusCondition, isConditionTrue, isReadyConditionTrue } from '../../kube/objects/conditions.ts';
import { getFencingTokenField, truncateNameWithHash } from '../../kube/objects/fencing-tokens.ts';
import { describeWhyPodIsPending } from '../../kube/objects/job-outcome.ts';
import { toGoEscapedJson } from '../../kube/objects/json-patch.ts';
import {
  CONFIG_MAP,
  createObjectRef,
  DEPLOYMENT,
  formatObjectRef,
  getApiGroup,
  getCachedObject,
  JOB,
  type KubeObject,
  LEASE,
  type ObjectCache,
  type ObjectRef,
  SERVICE,
  type WriteRequest,
} from '../../kube/objects/objects.ts';
import { findPermanentStartFailure } from '../../kube/objects/pod-start.ts';
import { buildStateObjectName } from '../../kube/objects/state-name.ts';
import type { Plan, Target } from '../../model/plan.ts';
import type { StageProgress } from '../../model/rollout.ts';
import type { WatchdogSpec } from '../../model/spec.ts';
import type { Watchdog, WatchdogHealth, WatchdogOrders, WatchdogPods } from '../../ports/watchdog.ts';
import { asCount, asString } from '../../util/shape.ts';
import type { Json, Ms } from '../../util/units.ts';
import { READINESS_PROBE_SCRIPT, WATCHDOG_SCRIPT } from './script.ts';

const isManagedByAction = (job: KubeObject): boolean =>
  Object.entries(MANAGED_BY_LABELS).every(([key, value]) => job.metadata.labels?.[key] === value);

/**
 * Returns the watchdog Job that the current state ConfigMap owns. Returns null if the Job belongs to an earlier
 * rollout, or is being deleted.
 */
const findCurrentWatchdogJob = (cache: ObjectCache, target: Target): KubeObject | null => {
  const job = getCachedObject(cache, getWatchdogJobRef(target));
  const uid = getCachedObject(cache, getStateConfigMapRef(target))?.metadata.uid;
  const isOwned = job?.metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? false;
  return job !== null && isManagedByAction(job) && isOwned && job.metadata.deletionTimestamp === undefined ? job : null;
};

const buildJobDeleteRequest = (job: KubeObject, target: Target): WriteRequest => ({
  verb: 'delete',
  ref: getWatchdogJobRef(target),
  contentType: 'application/json',
  body: {
    preconditions: { uid: job.metadata.uid ?? '', resourceVersion: job.metadata.resourceVersion ?? '' },
    // Without this policy, deleting a Job orphans its pods.
    propagationPolicy: 'Background',
  },
});

/** Returns the reason and message of a Job condition whose status is true, and otherwise null. */
const describeTrueCondition = (job: KubeObject, type: string): string | null => {
  const condition = findStatusCondition(asBuiltInKind('Job', job).status, type);
  if (condition === null || !isConditionTrue(condition)) return null;
  return [asString(condition['reason']), asString(condition['message'])]
    .filter((part) => part !== null && part !== '')
    .join(': ');
};

const getWatchdogHealth = (job: KubeObject): WatchdogHealth => {
  const failure = describeTrueCondition(job, 'Failed');
  if (failure !== null) return { kind: 'dead', reason: failure === '' ? 'the Job failed' : failure };
  if (describeTrueCondition(job, 'Complete') !== null) return { kind: 'dead', reason: 'it exited unexpectedly' };
  return { kind: (asCount(asBuiltInKind('Job', job).status?.ready) ?? 0) > 0 ? 'alive' : 'unready' };
};

const buildWatchdogRemovalRequests = (cache: ObjectCache, target: Target): readonly WriteRequest[] => {
  const job = getCachedObject(cache, getWatchdogJobRef(target));
  if (job === null || !isManagedByAction(job) || job.metadata.deletionTimestamp !== undefined) return [];
  return [buildJobDeleteRequest(job, target)];
};

const buildWatchdogCreateRequests = (
  configuredSpec: WatchdogSpec | null,
  orders: WatchdogOrders,
  stateUid: string,
): readonly WriteRequest[] => {
  const { target, watchdog } = orders.plan;
  if (configuredSpec === null || watchdog === null) return [];
  const body: Json = JSON.parse(JSON.stringify(buildWatchdogJob(orders, stateUid, configuredSpec)));
  return [{ verb: 'create', ref: getWatchdogJobRef(target), contentType: 'application/json', body }];
};

/** Builds the requests that create the watchdog Job, or that replace a dead one or one from an earlier rollout. */
const buildWatchdogReplaceRequests = (
  configuredSpec: WatchdogSpec | null,
  cache: ObjectCache,
  orders: WatchdogOrders,
): readonly WriteRequest[] => {
  const { target } = orders.plan;
  const stateUid = getCachedObject(cache, getStateConfigMapRef(target))?.metadata.uid;
  if (stateUid === undefined) return [];
  const job = findCurrentWatchdogJob(cache, target);
  if (job !== null && getWatchdogHealth(job).kind !== 'dead') return [];
  const createRequests = buildWatchdogCreateRequests(configuredSpec, orders, stateUid);
  if (createRequests.length === 0) return [];
  return [...buildWatchdogRemovalRequests(cache, target), ...createRequests];
};

/**
 * Creates the watchdog adapter. The watchdog is a Job that needs only kubectl and a shell, and nothing installed in the
 * cluster. Its image and ServiceAccount come from this job's inputs (`configuredSpec`), never from a saved plan.
 * Otherwise anyone who can write a ConfigMap could run any image as any ServiceAccount in the namespace.
 */
export const createJobWatchdog = (configuredSpec: WatchdogSpec | null): Watchdog => ({
  permissions: [
    { group: 'batch', resource: 'jobs', verbs: ['get', 'create', 'delete'], why: 'create and delete the watchdog Job' },
  ],
  ref: getWatchdogJobRef,
  reads: (target) => [getWatchdogJobRef(target), getStateConfigMapRef(target)],
  creation: (orders, stateUid) => buildWatchdogCreateRequests(configuredSpec, orders, stateUid),
  start: (cache, orders) => buildWatchdogReplaceRequests(configuredSpec, cache, orders),
  remove: buildWatchdogRemovalRequests,
  health: (cache, target) => {
    const job = findCurrentWatchdogJob(cache, target);
    return job === null ? { kind: 'absent' } : getWatchdogHealth(job);
  },
  startup: evaluateWatchdogStartup,
  role: formatWatchdogRole,
});

/**
 * Lists the objects that the watchdog patches to return traffic: the routes and the canary Service, or the canary
 * Deployment with `route: replicas`.
 */
const listRollbackPatchTargets = ({
  namespace,
  routes,
  made = [],
  canaryService,
  canaryDeployment,
}: Target): readonly ObjectRef[] => {
  if (routes.length === 0) return [createObjectRef(DEPLOYMENT, namespace, canaryDeployment)];
  const refs = [...routes, ...made];
  if (canaryService !== null) refs.push(createObjectRef(SERVICE, namespace, canaryService));
  return refs;
};

const formatPolicyRule = (ref: ObjectRef, verbs: string): string =>
  `  - { apiGroups: ["${getApiGroup(ref)}"], resources: ["${ref.plural}"], resourceNames: [${JSON.stringify(ref.name)}], verbs: [${verbs}] }`;

/**
 * Formats the watchdog's Role and RoleBinding as YAML, limited to named objects. The action never creates them itself.
 */
export const formatWatchdogRole: Watchdog['role'] = ({ target, watchdog }) => {
  if (watchdog === null) return null;
  const { namespace, deployment } = target;
  const stateRefs = [LEASE, CONFIG_MAP].map((type) =>
    createObjectRef(type, namespace, buildStateObjectName(deployment)),
  );
  const rules = [
    ...stateRefs.map((ref) => [ref, 'get'] as const),
    ...listRollbackPatchTargets(target).map((ref) => [ref, 'get, patch'] as const),
  ];
  const roles = [...Map.groupBy(rules, ([ref]) => ref.namespace)].map(([roleNamespace, namespaceRules]) => {
    // In another namespace the name gets a prefix, because Deployments of the same name in several namespaces may share
    // the gateway's namespace.
    const name = JSON.stringify(
      `${roleNamespace === namespace ? '' : `${namespace}-`}${buildWatchdogName(deployment)}`,
    );
    const metadata = `metadata: { name: ${name}, namespace: ${JSON.stringify(roleNamespace)} }`;
    return [
      'apiVersion: rbac.authorization.k8s.io/v1',
      'kind: Role',
      metadata,
      'rules:',
      ...namespaceRules.map(([ref, verbs]) => formatPolicyRule(ref, verbs)),
      '---',
      'apiVersion: rbac.authorization.k8s.io/v1',
      'kind: RoleBinding',
      metadata,
      `roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: ${name} }`,
      'subjects:',
      `  - { kind: ServiceAccount, name: ${JSON.stringify(watchdog.serviceAccount)}, namespace: ${JSON.stringify(namespace)} }`,
      '',
    ].join('\n');
  });
  return roles.join('---\n');
};

const MAX_MESSAGE_LENGTH = 300;

const toShortSingleLine = (text: string): string => text.replace(/[\s\p{C}]+/gu, ' ').slice(0, MAX_MESSAGE_LENGTH);

const describeWatchdogStartDelay = ({ watchdog }: Plan, pods: readonly KubeObject[], lastLine: string): string => {
  if (pods.length === 0)
    return `the Job has no pod. Check that the ServiceAccount ${watchdog?.serviceAccount} exists, and that no quota or admission policy rejects the pod`;
  return toShortSingleLine(
    describeWhyPodIsPending(pods) ?? (lastLine === '' ? 'its pod is not ready' : `its log ends with: ${lastLine}`),
  );
};

/**
 * Reports whether the watchdog has read the Lease, is still starting, or has failed. Its readiness probe passes only
 * after a successful read.
 */
export const evaluateWatchdogStartup = (
  plan: Plan,
  health: WatchdogHealth,
  { pods, log }: WatchdogPods,
): StageProgress => {
  // The pods are checked too, because a Job reports its ready pods only from Kubernetes 1.24 on (feature gate
  // JobReadyPods, KEP-2879).
  if (health.kind === 'alive' || (health.kind === 'unready' && pods.some(isReadyConditionTrue)))
    return { kind: 'done' };
  const name = `watchdog (${formatObjectRef(getWatchdogJobRef(plan.target))})`;
  const buildStartupFailure = (text: string): StageProgress => ({
    kind: 'failed',
    code: 'watchdog-not-ready',
    reason: `The ${name} ${text}`,
  });
  if (health.kind === 'absent') return buildStartupFailure('was deleted before it read the Lease');
  if (health.kind === 'dead')
    return buildStartupFailure(`stopped before it read the Lease: ${toShortSingleLine(health.reason)}`);
  const startError = findPermanentStartFailure(pods);
  if (startError !== null) return buildStartupFailure(`cannot start: ${toShortSingleLine(startError)}`);
  const lastLine = toShortSingleLine(log.trimEnd().split('\n').at(-1) ?? '');
  if (lastLine.includes('(Forbidden)'))
    return buildStartupFailure(
      `lacks RBAC permissions to read the Lease. Apply the Role and RoleBinding that \`command: plan\` prints for the ServiceAccount ${plan.watchdog?.serviceAccount}`,
    );
  return {
    kind: 'pending',
    waitingFor: `the ${name} to read the Lease: ${describeWatchdogStartDelay(plan, pods, lastLine)}`,
  };
};

/** A Job's name becomes a label value on its pods, which limits its length. */
const MAX_JOB_NAME_LENGTH = 63;
const POLL_INTERVAL_SECONDS = 5;
/** Extra lifetime for the watchdog Job, because ending a rollout can take longer than its `timeout`. */
const EXTRA_LIFETIME_SECONDS = 3600;
/** A finished watchdog Job is kept long enough to read its log. */
const TTL_AFTER_FINISHED_SECONDS = 3600;
/**
 * The Job's `backoffLimit`. Each restart of its container counts, and the delay between restarts grows to five minutes.
 */
const MAX_RESTARTS = 100;
/** Any UID other than 0 works. It is set because many kubectl images run as root by default. */
const NON_ROOT_UID = 65_532;
const HOME_DIR = '/tmp';
const SERVICE_ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount';
/** The readiness probe runs often, because the first weight waits for it. */
const PROBE_INTERVAL_SECONDS = 2;

const MANAGED_BY_LABELS = { 'app.kubernetes.io/managed-by': 'canary-rollout' } as const;

/**
 * These labels disable sidecar injection. A sidecar proxy would keep the Job from completing, and would intercept its
 * requests to the API server.
 */
const NO_MESH_LABELS = {
  'sidecar.istio.io/inject': 'false',
  'istio.io/dataplane-mode': 'none',
  'kuma.io/sidecar-injection': 'disabled',
} as const;
const NO_MESH_ANNOTATIONS = {
  'sidecar.istio.io/inject': 'false',
  'linkerd.io/inject': 'disabled',
  'kuma.io/sidecar-injection': 'disabled',
  'consul.hashicorp.com/connect-inject': 'false',
  'openservicemesh.io/sidecar-injection': 'disabled',
} as const;

const buildWatchdogName = (deployment: string): string =>
  truncateNameWithHash(`${deployment}-canary-watchdog`, MAX_JOB_NAME_LENGTH);

const getWatchdogJobRef = ({ namespace, deployment }: Target): ObjectRef =>
  createObjectRef(JOB, namespace, buildWatchdogName(deployment));

const getStateConfigMapRef = ({ namespace, deployment }: Target): ObjectRef =>
  createObjectRef(CONFIG_MAP, namespace, buildStateObjectName(deployment));

/**
 * Escapes `$` in a container's arguments and environment. Kubernetes would otherwise expand `$(NAME)`, and replace `$$`
 * with `$`.
 */
const escapeDollarSigns = (text: string): string => text.replaceAll('$', '$$$$');

/**
 * Formats a resource's fully qualified name, such as `httproutes.v1.gateway.networking.k8s.io`, so that kubectl cannot
 * pick another kind with the same name.
 */
const formatQualifiedResource = (ref: ObjectRef): string => {
  const version = ref.apiVersion.split('/').at(-1) ?? '';
  return getApiGroup(ref) === '' ? ref.plural : `${ref.plural}.${version}.${getApiGroup(ref)}`;
};

const buildFencingTokenJsonPath = (kind: string, key: string): string =>
  `{.metadata.${getFencingTokenField(kind)}.${key.replaceAll('.', '\\.')}}`;

const buildWatchdogScriptArguments = ({ returns, guard, plan }: WatchdogOrders): readonly string[] =>
  returns.flatMap(({ ref, body }) => [
    formatQualifiedResource(ref),
    ref.namespace === plan.target.namespace ? ref.name : `${ref.namespace}/${ref.name}`,
    buildFencingTokenJsonPath(ref.kind, guard.wayBack.key),
    toGoEscapedJson(body),
  ]);

const buildLastResortEnv = (
  request: WriteRequest | null,
  { guard }: WatchdogOrders,
): Readonly<Record<string, string>> => ({
  LAST_NAME: request?.ref.name ?? '',
  LAST_MARK: request === null ? '' : buildFencingTokenJsonPath(request.ref.kind, guard.wayBack.key),
  LAST_PATCH: request === null ? '' : toGoEscapedJson(request.body),
});

const buildWatchdogScriptEnv = (
  orders: WatchdogOrders,
  stateUid: string,
  afterMs: Ms,
): Readonly<Record<string, string>> => ({
  NAMESPACE: orders.plan.target.namespace,
  STORE: buildStateObjectName(orders.plan.target.deployment),
  STATE: stateUid,
  ROLLOUT: orders.guard.wayBack.value,
  AFTER: String(toWholeSeconds(afterMs)),
  EVERY: String(POLL_INTERVAL_SECONDS),
  ...buildLastResortEnv(orders.lastResort, orders),
  // The time since boot is used because it is monotonic.
  CLOCK: '/proc/uptime',
  HOME: HOME_DIR,
  ACCOUNT: SERVICE_ACCOUNT_DIR,
});

const toWholeSeconds = (ms: Ms): number => Math.ceil(ms / 1000);

const buildWatchdogContainer = (orders: WatchdogOrders, stateUid: string, { image, afterMs }: WatchdogSpec): Json => ({
  name: 'watchdog',
  image,
  command: ['sh', '-c', WATCHDOG_SCRIPT],
  args: ['watchdog', ...buildWatchdogScriptArguments(orders).map(escapeDollarSigns)],
  env: Object.entries(buildWatchdogScriptEnv(orders, stateUid, afterMs)).map(([name, value]) => ({
    name,
    value: escapeDollarSigns(value),
  })),
  readinessProbe: {
    exec: { command: ['sh', '-c', READINESS_PROBE_SCRIPT] },
    periodSeconds: PROBE_INTERVAL_SECONDS,
    timeoutSeconds: 5,
  },
  resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '500m', memory: '128Mi' } },
  securityContext: {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  },
  volumeMounts: [{ name: 'home', mountPath: HOME_DIR }],
});

const buildWatchdogPodSpec = (orders: WatchdogOrders, stateUid: string, spec: WatchdogSpec): Json => ({
  serviceAccountName: spec.serviceAccount,
  automountServiceAccountToken: true,
  enableServiceLinks: false,
  restartPolicy: 'OnFailure',
  terminationGracePeriodSeconds: 10,
  securityContext: {
    runAsNonRoot: true,
    runAsUser: NON_ROOT_UID,
    runAsGroup: NON_ROOT_UID,
    seccompProfile: { type: 'RuntimeDefault' },
  },
  containers: [buildWatchdogContainer(orders, stateUid, spec)],
  volumes: [{ name: 'home', emptyDir: { sizeLimit: '64Mi' } }],
});

const getWatchdogLifetimeSeconds = ({ timings, conduct }: Plan): number =>
  toWholeSeconds(timings.timeoutMs) + toWholeSeconds(conduct.holdMs) + EXTRA_LIFETIME_SECONDS;

/**
 * Builds the watchdog Job of a rollout. It has none of stable's or the canary's labels, so that no Service selects it.
 * The state ConfigMap owns it, so deleting the state also deletes the Job.
 */
const buildWatchdogJob = (orders: WatchdogOrders, stateUid: string, spec: WatchdogSpec): KubeObject => {
  const { target } = orders.plan;
  const state = getStateConfigMapRef(target);
  return {
    apiVersion: JOB.apiVersion,
    kind: JOB.kind,
    metadata: {
      name: getWatchdogJobRef(target).name,
      namespace: target.namespace,
      labels: MANAGED_BY_LABELS,
      annotations: target.annotations,
      ownerReferences: [{ apiVersion: state.apiVersion, kind: state.kind, name: state.name, uid: stateUid }],
    },
    spec: {
      backoffLimit: MAX_RESTARTS,
      activeDeadlineSeconds: getWatchdogLifetimeSeconds(orders.plan),
      ttlSecondsAfterFinished: TTL_AFTER_FINISHED_SECONDS,
      template: {
        metadata: {
          labels: { ...MANAGED_BY_LABELS, ...NO_MESH_LABELS },
          annotations: NO_MESH_ANNOTATIONS,
        },
        spec: buildWatchdogPodSpec(orders, stateUid, spec),
      },
    },
  };
};
