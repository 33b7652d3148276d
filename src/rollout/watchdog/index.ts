import { asKind } from '../../kube/objects/built-in.ts';
import { conditionOf, isReady, isTrue } from '../../kube/objects/conditions.ts';
import { fitName, markField } from '../../kube/objects/fencing-tokens.ts';
import { podTrouble } from '../../kube/objects/job-outcome.ts';
import { asGoWrites } from '../../kube/objects/json-patch.ts';
import {
  CONFIG_MAP,
  DEPLOYMENT,
  groupOf,
  JOB,
  type KubeObject,
  LEASE,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type Request,
  refText,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { cannotStart } from '../../kube/objects/pod-start.ts';
import { stateName } from '../../kube/objects/state-name.ts';
import type { Watchdog, WatchdogHealth, WatchdogOrders, WatchdogPods } from '../../ports/watchdog.ts';
import { countOf, textOf } from '../../util/shape.ts';
import type { Json, Ms } from '../../util/units.ts';
import type { Plan, Target } from '../model/plan.ts';
import type { Progress } from '../model/rollout.ts';
import type { WatchdogSpec } from '../model/spec.ts';
import { SEES_SCRIPT, WATCHDOG_SCRIPT } from './script.ts';

const isOurs = (job: KubeObject): boolean =>
  Object.entries(MANAGED_BY).every(([key, value]) => job.metadata.labels?.[key] === value);

/** The Job of the current state; null for one of an earlier rollout, or one that is being deleted. */
const currentJob = (seen: ObjectCache, target: Target): KubeObject | null => {
  const job = objectIn(seen, jobRef(target));
  const uid = objectIn(seen, stateRef(target))?.metadata.uid;
  const isOwned = job?.metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? false;
  return job !== null && isOurs(job) && isOwned && job.metadata.deletionTimestamp === undefined ? job : null;
};

const deletion = (job: KubeObject, target: Target): Request => ({
  verb: 'delete',
  ref: jobRef(target),
  contentType: 'application/json',
  body: {
    preconditions: { uid: job.metadata.uid ?? '', resourceVersion: job.metadata.resourceVersion ?? '' },
    // A Job's pods are orphaned otherwise.
    propagationPolicy: 'Background',
  },
});

/** What a condition says that is true. null: it is not. */
const trueOf = (job: KubeObject, type: string): string | null => {
  const found = conditionOf(asKind('Job', job).status, type);
  if (found === null || !isTrue(found)) return null;
  return [textOf(found['reason']), textOf(found['message'])].filter((part) => part !== null && part !== '').join(': ');
};

const healthOf = (job: KubeObject): WatchdogHealth => {
  const failure = trueOf(job, 'Failed');
  if (failure !== null) return { kind: 'dead', reason: failure === '' ? 'the Job failed' : failure };
  if (trueOf(job, 'Complete') !== null) return { kind: 'dead', reason: 'it exited unexpectedly' };
  return { kind: (countOf(asKind('Job', job).status?.ready) ?? 0) > 0 ? 'alive' : 'unready' };
};

const removals = (seen: ObjectCache, target: Target): readonly Request[] => {
  const job = objectIn(seen, jobRef(target));
  return job === null || !isOurs(job) || job.metadata.deletionTimestamp !== undefined ? [] : [deletion(job, target)];
};

const creationOf =
  (own: WatchdogSpec | null): Watchdog['creation'] =>
  (orders, stateUid) => {
    const { target, watchdog } = orders.plan;
    if (own === null || watchdog === null) return [];
    const body: Json = JSON.parse(JSON.stringify(jobOf(orders, stateUid, own)));
    return [{ verb: 'create', ref: jobRef(target), contentType: 'application/json', body }];
  };

const starterOf =
  (own: WatchdogSpec | null): Watchdog['start'] =>
  (seen, orders) => {
    const { target } = orders.plan;
    const stateUid = objectIn(seen, stateRef(target))?.metadata.uid;
    if (stateUid === undefined) return [];
    const job = currentJob(seen, target);
    if (job !== null && healthOf(job).kind !== 'dead') return [];
    const created = creationOf(own)(orders, stateUid);
    return created.length === 0 ? [] : [...removals(seen, target), ...created];
  };

/**
 * The dead man's switch as a Job that needs kubectl and a shell, and nothing installed in the cluster. `own`: image and
 * account as this job's inputs name them. Those of a saved plan are never used: who can write a ConfigMap could else have
 * any image run as any account of the namespace.
 */
export const jobWatchdog = (own: WatchdogSpec | null): Watchdog => ({
  permissions: [
    { group: 'batch', resource: 'jobs', verbs: ['get', 'create', 'delete'], why: 'create and delete the watchdog Job' },
  ],
  ref: jobRef,
  reads: (target) => [jobRef(target), stateRef(target)],
  creation: creationOf(own),
  start: starterOf(own),
  remove: removals,
  health: (seen, target) => {
    const job = currentJob(seen, target);
    return job === null ? { kind: 'absent' } : healthOf(job);
  },
  startup: startupOf,
  role: roleOf,
});

/** What returns traffic: the routes and the canary Service, or the canary Deployment where its size is the weight. */
const patched = ({ namespace, routes, made = [], canaryService, canaryDeployment }: Target): readonly ObjectRef[] =>
  routes.length === 0
    ? [objectRef(DEPLOYMENT, namespace, canaryDeployment)]
    : [...routes, ...made, ...(canaryService === null ? [] : [objectRef(SERVICE, namespace, canaryService)])];

const rule = (ref: ObjectRef, verbs: string): string =>
  `  - { apiGroups: ["${groupOf(ref)}"], resources: ["${ref.plural}"], resourceNames: [${JSON.stringify(ref.name)}], verbs: [${verbs}] }`;

/** The Job's Role and RoleBinding, limited to named objects. The action never creates them. */
export const roleOf: Watchdog['role'] = ({ target, watchdog }) => {
  if (watchdog === null) return null;
  const { namespace, deployment } = target;
  const own = [LEASE, CONFIG_MAP].map((type) => objectRef(type, namespace, stateName(deployment)));
  const rules = [
    ...own.map((ref) => [ref, 'get'] as const),
    ...patched(target).map((ref) => [ref, 'get, patch'] as const),
  ];
  const roles = [...Map.groupBy(rules, ([ref]) => ref.namespace)].map(([where, some]) => {
    // Deployments of the same name in several namespaces may share the gateway's.
    const name = JSON.stringify(`${where === namespace ? '' : `${namespace}-`}${watchdogName(deployment)}`);
    const metadata = `metadata: { name: ${name}, namespace: ${JSON.stringify(where)} }`;
    return [
      'apiVersion: rbac.authorization.k8s.io/v1',
      'kind: Role',
      metadata,
      'rules:',
      ...some.map(([ref, verbs]) => rule(ref, verbs)),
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

const LONGEST = 300;

const plain = (text: string): string => text.replace(/[\s\p{C}]+/gu, ' ').slice(0, LONGEST);

const causeOf = ({ watchdog }: Plan, pods: readonly KubeObject[], lastLine: string): string => {
  if (pods.length === 0)
    return `the Job has no pod. Check that the ServiceAccount ${watchdog?.serviceAccount} exists, and that no quota or admission policy rejects the pod`;
  return plain(podTrouble(pods) ?? (lastLine === '' ? 'its pod is not ready' : `its log ends with: ${lastLine}`));
};

/** Whether the watchdog has read the Lease. Its readiness probe passes only after a successful read. */
export const startupOf = (plan: Plan, health: WatchdogHealth, { pods, log }: WatchdogPods): Progress => {
  // A Job counts its ready pods only from Kubernetes 1.24 on (feature gate JobReadyPods, KEP-2879).
  if (health.kind === 'alive' || (health.kind === 'unready' && pods.some(isReady))) return { kind: 'done' };
  const name = `watchdog (${refText(jobRef(plan.target))})`;
  const failed = (text: string): Progress => ({
    kind: 'failed',
    code: 'watchdog-not-ready',
    reason: `The ${name} ${text}`,
  });
  if (health.kind === 'absent') return failed('was deleted before it read the Lease');
  if (health.kind === 'dead') return failed(`stopped before it read the Lease: ${plain(health.reason)}`);
  const hopeless = cannotStart(pods);
  if (hopeless !== null) return failed(`cannot start: ${plain(hopeless)}`);
  const lastLine = plain(log.trimEnd().split('\n').at(-1) ?? '');
  if (lastLine.includes('(Forbidden)'))
    return failed(
      `lacks RBAC permissions to read the Lease. Apply the Role and RoleBinding that \`command: plan\` prints for the ServiceAccount ${plan.watchdog?.serviceAccount}`,
    );
  return { kind: 'pending', waitingFor: `the ${name} to read the Lease: ${causeOf(plan, pods, lastLine)}` };
};

/** A Job's name is a label of its pods. */
const NAME_LIMIT = 63;
const POLL_EVERY_SECONDS = 5;
/** What the end of a rollout may take beyond its `timeout`. */
const RESERVE_SECONDS = 3600;
/** Long enough to read the log of one that ended. */
const KEPT_SECONDS = 3600;
/** Each restart of its container counts; the pauses between them grow to five minutes. */
const RESTARTS = 100;
/** Any UID but 0: many kubectl images run as root by default. */
const USER = 65_532;
const HOME = '/tmp';
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
/** The first weight waits for the readiness probe. */
const PROBE_EVERY_SECONDS = 2;

const MANAGED_BY = { 'app.kubernetes.io/managed-by': 'canary-rollout' } as const;

/** A sidecar proxy would keep the Job from completing, and would intercept its requests to the API server. */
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

const watchdogName = (deployment: string): string => fitName(`${deployment}-canary-watchdog`, NAME_LIMIT);

const jobRef = ({ namespace, deployment }: Target): ObjectRef => objectRef(JOB, namespace, watchdogName(deployment));

const stateRef = ({ namespace, deployment }: Target): ObjectRef =>
  objectRef(CONFIG_MAP, namespace, stateName(deployment));

/** Kubernetes replaces `$(NAME)` in arguments and variables, and `$$` by `$`. */
const literal = (text: string): string => text.replaceAll('$', '$$$$');

/** `httproutes.v1.gateway.networking.k8s.io`: no other kind of that name can be meant. */
const resourceText = (ref: ObjectRef): string => {
  const version = ref.apiVersion.split('/').at(-1) ?? '';
  return groupOf(ref) === '' ? ref.plural : `${ref.plural}.${version}.${groupOf(ref)}`;
};

const markJsonPath = (kind: string, key: string): string =>
  `{.metadata.${markField(kind)}.${key.replaceAll('.', '\\.')}}`;

const argumentsOf = ({ returns, guard, plan }: WatchdogOrders): readonly string[] =>
  returns.flatMap(({ ref, body }) => [
    resourceText(ref),
    ref.namespace === plan.target.namespace ? ref.name : `${ref.namespace}/${ref.name}`,
    markJsonPath(ref.kind, guard.wayBack.key),
    asGoWrites(body),
  ]);

const lastResortOf = (request: Request | null, { guard }: WatchdogOrders): Readonly<Record<string, string>> => ({
  LAST_NAME: request?.ref.name ?? '',
  LAST_MARK: request === null ? '' : markJsonPath(request.ref.kind, guard.wayBack.key),
  LAST_PATCH: request === null ? '' : asGoWrites(request.body),
});

const variablesOf = (orders: WatchdogOrders, stateUid: string, afterMs: Ms): Readonly<Record<string, string>> => ({
  NAMESPACE: orders.plan.target.namespace,
  STORE: stateName(orders.plan.target.deployment),
  STATE: stateUid,
  ROLLOUT: orders.guard.wayBack.value,
  AFTER: String(seconds(afterMs)),
  EVERY: String(POLL_EVERY_SECONDS),
  ...lastResortOf(orders.lastResort, orders),
  // Since the machine's start: monotonic.
  CLOCK: '/proc/uptime',
  HOME,
  ACCOUNT,
});

const seconds = (ms: Ms): number => Math.ceil(ms / 1000);

const containerOf = (orders: WatchdogOrders, stateUid: string, { image, afterMs }: WatchdogSpec): Json => ({
  name: 'watchdog',
  image,
  command: ['sh', '-c', WATCHDOG_SCRIPT],
  args: ['watchdog', ...argumentsOf(orders).map(literal)],
  env: Object.entries(variablesOf(orders, stateUid, afterMs)).map(([name, value]) => ({ name, value: literal(value) })),
  readinessProbe: {
    exec: { command: ['sh', '-c', SEES_SCRIPT] },
    periodSeconds: PROBE_EVERY_SECONDS,
    timeoutSeconds: 5,
  },
  resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '500m', memory: '128Mi' } },
  securityContext: {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  },
  volumeMounts: [{ name: 'home', mountPath: HOME }],
});

const podSpec = (orders: WatchdogOrders, stateUid: string, spec: WatchdogSpec): Json => ({
  serviceAccountName: spec.serviceAccount,
  automountServiceAccountToken: true,
  enableServiceLinks: false,
  restartPolicy: 'OnFailure',
  terminationGracePeriodSeconds: 10,
  securityContext: {
    runAsNonRoot: true,
    runAsUser: USER,
    runAsGroup: USER,
    seccompProfile: { type: 'RuntimeDefault' },
  },
  containers: [containerOf(orders, stateUid, spec)],
  volumes: [{ name: 'home', emptyDir: { sizeLimit: '64Mi' } }],
});

const lifeSeconds = ({ timings, conduct }: Plan): number =>
  seconds(timings.timeoutMs) + seconds(conduct.holdMs) + RESERVE_SECONDS;

/**
 * The Job of a rollout. It carries none of the arms' labels, so that no Service selects it, and it is owned by the state's
 * ConfigMap: whoever removes that removes the Job.
 */
const jobOf = (orders: WatchdogOrders, stateUid: string, spec: WatchdogSpec): KubeObject => {
  const { target } = orders.plan;
  const state = stateRef(target);
  return {
    apiVersion: JOB.apiVersion,
    kind: JOB.kind,
    metadata: {
      name: jobRef(target).name,
      namespace: target.namespace,
      labels: MANAGED_BY,
      annotations: target.annotations,
      ownerReferences: [{ apiVersion: state.apiVersion, kind: state.kind, name: state.name, uid: stateUid }],
    },
    spec: {
      backoffLimit: RESTARTS,
      activeDeadlineSeconds: lifeSeconds(orders.plan),
      ttlSecondsAfterFinished: KEPT_SECONDS,
      template: {
        metadata: {
          labels: { ...MANAGED_BY, ...NO_MESH_LABELS },
          annotations: NO_MESH_ANNOTATIONS,
        },
        spec: podSpec(orders, stateUid, spec),
      },
    },
  };
};
