// Builds the manifest of the watchdog Job.

import { getFencingTokenField, truncateNameWithHash } from '../../base/kube/fencing-tokens.ts';
import { toGoEscapedJson } from '../../base/kube/json-patch.ts';
import { CONFIG_MAP, getApiGroup, JOB, type KubeObject, type WriteRequest } from '../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import { getWorkloadPodSpec } from '../../base/kube/workloads.ts';
import { getStateOwner } from '../../base/model/group.ts';
import type { Plan } from '../../base/model/plan.ts';
import type { WatchdogSpec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { WatchdogOrders } from '../../base/ports/watchdog.ts';
import type { UnknownRecord } from '../../base/util/shape.ts';
import type { Json, Ms } from '../../base/util/units.ts';
import { READINESS_PROBE_SCRIPT, WATCHDOG_SCRIPT } from './script.ts';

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
/**
 * The watchdog container's UID. Any value other than 0 works. It is set because many kubectl images run as root by
 * default.
 */
const NON_ROOT_UID = 65_532;
const HOME_DIR = '/tmp';
const SERVICE_ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount';
/** The watchdog's readiness probe runs often, because the canary gets no traffic until the watchdog is ready. */
const PROBE_INTERVAL_SECONDS = 2;

export const MANAGED_BY_LABELS = { 'app.kubernetes.io/managed-by': 'canary-rollout' } as const;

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

export const buildWatchdogName = (deployment: string): string =>
  truncateNameWithHash(`${deployment}-canary-watchdog`, MAX_JOB_NAME_LENGTH);

export const getWatchdogJobRef = ({ namespace, deployment }: Target): ObjectRef =>
  createObjectRef(JOB, namespace, buildWatchdogName(deployment));

export const getStateConfigMapRef = (target: Target): ObjectRef =>
  createObjectRef(CONFIG_MAP, target.namespace, buildStateObjectName(getStateOwner(target)));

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

const buildWatchdogScriptArguments = ({ rollbackPatches, guard, plan }: WatchdogOrders): readonly string[] =>
  rollbackPatches.flatMap(({ ref, body }) => [
    formatQualifiedResource(ref),
    ref.namespace === plan.target.namespace ? ref.name : `${ref.namespace}/${ref.name}`,
    buildFencingTokenJsonPath(ref.kind, guard.rollbackToken.key),
    toGoEscapedJson(body),
  ]);

const buildWatchdogSelectorFallbackEnv = (
  request: WriteRequest | null,
  { guard }: WatchdogOrders,
): Readonly<Record<string, string>> => ({
  LAST_NAME: request?.ref.name ?? '',
  LAST_MARK: request === null ? '' : buildFencingTokenJsonPath(request.ref.kind, guard.rollbackToken.key),
  LAST_PATCH: request === null ? '' : toGoEscapedJson(request.body),
});

const buildWatchdogScriptEnv = (
  orders: WatchdogOrders,
  stateUid: string,
  afterMs: Ms,
): Readonly<Record<string, string>> => ({
  NAMESPACE: orders.plan.target.namespace,
  STORE: buildStateObjectName(getStateOwner(orders.plan.target)),
  STATE: stateUid,
  ROLLOUT: orders.guard.rollbackToken.value,
  AFTER: String(toWholeSeconds(afterMs)),
  EVERY: String(POLL_INTERVAL_SECONDS),
  ...buildWatchdogSelectorFallbackEnv(orders.fallbackSelectorPatch, orders),
  // The watchdog script measures time by the system's uptime, because that clock is monotonic.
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
  securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  volumeMounts: [{ name: 'home', mountPath: HOME_DIR }],
});

/**
 * Lets the watchdog start wherever stable can. Its image needs Linux, so a Windows app's node selector is replaced as a
 * whole, because any of its labels may name a Windows node pool.
 */
const inheritPodSettings = (stable: KubeObject | null): UnknownRecord => {
  const { tolerations, nodeSelector, imagePullSecrets, os, runtimeClassName, affinity } = getWorkloadPodSpec(stable);
  const mayRunOnWindows = /windows/i.test(JSON.stringify([os, nodeSelector, tolerations, runtimeClassName, affinity]));
  return {
    tolerations,
    nodeSelector: mayRunOnWindows ? { 'kubernetes.io/os': 'linux' } : nodeSelector,
    imagePullSecrets,
  };
};

const buildWatchdogPodSpec = (orders: WatchdogOrders, stateUid: string, spec: WatchdogSpec): UnknownRecord => ({
  ...inheritPodSettings(orders.stable),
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

const getWatchdogLifetimeSeconds = ({ timings, policy }: Plan): number =>
  toWholeSeconds(timings.timeoutMs) + toWholeSeconds(policy.holdMs) + EXTRA_LIFETIME_SECONDS;

/**
 * Builds the watchdog Job of a rollout. It has none of stable's or the canary's labels, so that no Service selects it.
 * The state ConfigMap owns it, so deleting the state also deletes the Job.
 */
export const buildWatchdogJob = (orders: WatchdogOrders, stateUid: string, spec: WatchdogSpec): KubeObject => {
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
        metadata: { labels: { ...MANAGED_BY_LABELS, ...NO_MESH_LABELS }, annotations: NO_MESH_ANNOTATIONS },
        spec: buildWatchdogPodSpec(orders, stateUid, spec),
      },
    },
  };
};
