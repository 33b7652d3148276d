import type { ClusterContext } from './context.ts';
import {
  buildControllerReference,
  DEPLOYMENTS,
  formatCurrentTimestamp,
  listOwnedObjects,
  REPLICA_SETS,
  scheduleAfter,
} from './context.ts';
import { isSandboxPodReady } from './kubelet.ts';
import type { Condition, KubeObject, WorkloadSpec } from './objects.ts';
import { asJson, cloneJson, isEqualAsJson, viewSpec, viewStatus } from './objects.ts';
import {
  computePodTemplateHash,
  hasPodTemplate,
  listOwnedLivePods,
  POD_TEMPLATE_HASH_LABEL,
  scaleReplicaSet,
} from './replica-sets.ts';
import { createStoredObject, deleteStoredObject, findStoredObject, updateStoredObject } from './store.ts';

const REVISION_ANNOTATION = 'deployment.kubernetes.io/revision';
const CONTROLLER_WRITE_OPTIONS = { manager: 'kube-controller-manager' };

interface Strategy {
  strategy?: { type?: string; rollingUpdate?: { maxSurge?: number | string; maxUnavailable?: number | string } };
}

interface ReplicaSetCounts {
  readonly replicaSet: KubeObject;
  readonly wanted: number;
  readonly pods: number;
  readonly ready: number;
}

const getSpecReplicas = (object: KubeObject): number => viewSpec<WorkloadSpec>(object).replicas ?? 1;
const getRevisionNumber = (object: KubeObject): number =>
  Number(object.metadata.annotations?.[REVISION_ANNOTATION] ?? '0');

const resolveIntOrPercent = (
  value: number | string | undefined,
  total: number,
  round: (number: number) => number,
): number => (typeof value === 'number' ? value : round((Number.parseFloat(value ?? '25%') / 100) * total));

/** A Deployment's annotations are copied to its ReplicaSet, and are never removed from it. */
const buildReplicaSetAnnotations = (deployment: KubeObject, revision: number): Record<string, string> => {
  const {
    [REVISION_ANNOTATION]: _revision,
    'kubectl.kubernetes.io/last-applied-configuration': _applied,
    ...rest
  } = deployment.metadata.annotations ?? {};
  return {
    ...rest,
    'deployment.kubernetes.io/desired-replicas': String(getSpecReplicas(deployment)),
    [REVISION_ANNOTATION]: String(revision),
  };
};

const createReplicaSet = (context: ClusterContext, deployment: KubeObject, revision: number): KubeObject => {
  const { selector, template } = viewSpec<WorkloadSpec>(deployment);
  const { name, namespace = '' } = deployment.metadata;
  const isHashTaken = (hash: string): boolean =>
    findStoredObject(context.store, REPLICA_SETS, namespace, `${name}-${hash}`) !== undefined;
  let collision = 0;
  while (isHashTaken(computePodTemplateHash(template, collision))) collision += 1;
  const hash = computePodTemplateHash(template, collision);
  const labels = { ...template.metadata?.labels, [POD_TEMPLATE_HASH_LABEL]: hash };
  const spec = {
    replicas: 0,
    selector: { ...selector, matchLabels: { ...selector.matchLabels, [POD_TEMPLATE_HASH_LABEL]: hash } },
    template: { ...cloneJson(template), metadata: { ...cloneJson(template.metadata), labels } },
  };
  const metadata = {
    name: `${name}-${hash}`,
    namespace,
    labels,
    annotations: buildReplicaSetAnnotations(deployment, revision),
    ownerReferences: [buildControllerReference(deployment)],
  };
  const object = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec: asJson(spec), status: { replicas: 0 } };
  return createStoredObject(context.store, REPLICA_SETS, object, CONTROLLER_WRITE_OPTIONS);
};

/**
 * Finds or creates the ReplicaSet for the current pod template. An old one with that template is reused under a new
 * revision.
 */
const ensureCurrentReplicaSet = (
  context: ClusterContext,
  deployment: KubeObject,
  replicaSets: readonly KubeObject[],
): KubeObject => {
  const { template } = viewSpec<WorkloadSpec>(deployment);
  const others = replicaSets.filter((replicaSet) => !hasPodTemplate(replicaSet, template));
  const latestRevision = Math.max(0, ...others.map(getRevisionNumber));
  const existing = replicaSets.find((replicaSet) => hasPodTemplate(replicaSet, template));
  if (existing === undefined) return createReplicaSet(context, deployment, latestRevision + 1);
  const revision = Math.max(getRevisionNumber(existing), latestRevision + 1);
  const annotations = { ...existing.metadata.annotations, ...buildReplicaSetAnnotations(deployment, revision) };
  if (isEqualAsJson(annotations, existing.metadata.annotations)) return existing;
  return updateStoredObject(
    context.store,
    REPLICA_SETS,
    existing,
    { ...existing, metadata: { ...existing.metadata, annotations } },
    CONTROLLER_WRITE_OPTIONS,
  );
};

const countReplicaSetPods = (context: ClusterContext, replicaSet: KubeObject): ReplicaSetCounts => {
  const pods = listOwnedLivePods(context, replicaSet);
  return {
    replicaSet,
    wanted: getSpecReplicas(replicaSet),
    pods: pods.length,
    ready: pods.filter(isSandboxPodReady).length,
  };
};

const sumReplicaCounts = (counts: readonly ReplicaSetCounts[], field: 'wanted' | 'pods' | 'ready'): number =>
  counts.reduce((total, entry) => total + entry[field], 0);

/** Makes one step of a rolling update. Like the real controller, it honours `maxSurge` and `maxUnavailable`. */
const advanceRollingUpdate = (
  context: ClusterContext,
  deployment: KubeObject,
  next: ReplicaSetCounts,
  old: readonly ReplicaSetCounts[],
): void => {
  const desired = getSpecReplicas(deployment);
  const { strategy } = viewSpec<Strategy>(deployment);
  const isRecreate = strategy?.type === 'Recreate';
  const unavailable = resolveIntOrPercent(strategy?.rollingUpdate?.maxUnavailable, desired, Math.floor);
  const surge = resolveIntOrPercent(strategy?.rollingUpdate?.maxSurge, desired, Math.ceil);
  const oldWanted = sumReplicaCounts(old, 'wanted');
  let room = desired + surge - oldWanted - next.wanted;
  if (isRecreate) room = sumReplicaCounts(old, 'pods') > 0 ? 0 : desired;
  const target = next.wanted > desired ? desired : Math.min(desired, next.wanted + Math.max(0, room));
  scaleReplicaSet(context, next.replicaSet, target);
  const spare = oldWanted + next.wanted - (desired - unavailable) - Math.max(0, next.wanted - next.ready);
  let removable = isRecreate ? oldWanted : Math.min(oldWanted, Math.max(0, spare));
  for (const entry of old) {
    const unhealthy = Math.min(removable, entry.wanted - entry.ready);
    const healthy = Math.min(removable - unhealthy, entry.wanted - unhealthy);
    const removed = Math.max(0, unhealthy + healthy);
    removable -= removed;
    scaleReplicaSet(context, entry.replicaSet, entry.wanted - removed);
  }
};

const pruneOldReplicaSets = (
  context: ClusterContext,
  deployment: KubeObject,
  old: readonly ReplicaSetCounts[],
): void => {
  const { revisionHistoryLimit = 10 } = viewSpec<WorkloadSpec>(deployment);
  const idle = old.filter(({ wanted, pods }) => wanted === 0 && pods === 0).map(({ replicaSet }) => replicaSet);
  const byAge = [...idle].sort((left, right) => getRevisionNumber(right) - getRevisionNumber(left));
  for (const replicaSet of byAge.slice(revisionHistoryLimit))
    deleteStoredObject(context.store, REPLICA_SETS, replicaSet);
};

const buildCondition = (
  before: readonly Condition[],
  type: string,
  status: string,
  reason: string,
  message: string,
): Condition => {
  const old = before.find((entry) => entry.type === type);
  if (old?.status === status && old.reason === reason && old.message === message) return old;
  const now = new Date().toISOString();
  const lastTransitionTime = old?.status === status ? (old.lastTransitionTime ?? now) : formatCurrentTimestamp();
  return { type, status, reason, message, lastUpdateTime: now.replace(/\.\d+Z$/, 'Z'), lastTransitionTime };
};

const buildProgressingCondition = (
  deployment: KubeObject,
  next: ReplicaSetCounts,
  isComplete: boolean,
  before: readonly Condition[],
): Condition => {
  const { name } = next.replicaSet.metadata;
  if (isComplete)
    return buildCondition(
      before,
      'Progressing',
      'True',
      'NewReplicaSetAvailable',
      `ReplicaSet "${name}" has successfully progressed.`,
    );
  const { progressDeadlineSeconds = 600 } = viewSpec<WorkloadSpec>(deployment);
  const old = before.find(({ type }) => type === 'Progressing');
  const progressMessage = `ReplicaSet "${name}" is progressing (${next.ready} of ${next.wanted} ready).`;
  const isSame = old?.message === progressMessage || old?.reason === 'ProgressDeadlineExceeded';
  const since = Date.parse(old?.lastUpdateTime ?? formatCurrentTimestamp());
  if (isSame && Date.now() - since >= progressDeadlineSeconds * 1000)
    return buildCondition(
      before,
      'Progressing',
      'False',
      'ProgressDeadlineExceeded',
      `ReplicaSet "${name}" has timed out progressing.`,
    );
  return buildCondition(before, 'Progressing', 'True', 'ReplicaSetUpdated', progressMessage);
};

const updateDeploymentStatus = (
  context: ClusterContext,
  deployment: KubeObject,
  next: ReplicaSetCounts,
  old: readonly ReplicaSetCounts[],
): void => {
  const desired = getSpecReplicas(deployment);
  const allCounts = [next, ...old];
  const [pods, ready] = [sumReplicaCounts(allCounts, 'pods'), sumReplicaCounts(allCounts, 'ready')];
  const isComplete = next.pods === desired && next.ready === desired && pods === desired;
  const { conditions: before = [] } = viewStatus<{ conditions: Condition[] }>(deployment);
  const isAvailable =
    ready >=
    desired -
      resolveIntOrPercent(viewSpec<Strategy>(deployment).strategy?.rollingUpdate?.maxUnavailable, desired, Math.floor);
  const reason = isAvailable ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable';
  const message = `Deployment ${isAvailable ? 'has' : 'does not have'} minimum availability.`;
  const status = {
    observedGeneration: deployment.metadata.generation ?? 0,
    ...(pods > 0 && { replicas: pods }),
    ...(next.pods > 0 && { updatedReplicas: next.pods }),
    ...(ready > 0 && { readyReplicas: ready, availableReplicas: ready }),
    ...(desired > ready && { unavailableReplicas: desired - ready }),
    conditions: [
      buildCondition(before, 'Available', isAvailable ? 'True' : 'False', reason, message),
      buildProgressingCondition(deployment, next, isComplete, before),
    ],
  };
  const revision = next.replicaSet.metadata.annotations?.[REVISION_ANNOTATION] ?? '1';
  const annotations = { ...deployment.metadata.annotations, [REVISION_ANNOTATION]: revision };
  const updated = { ...deployment, metadata: { ...deployment.metadata, annotations }, status: asJson(status) };
  updateStoredObject(context.store, DEPLOYMENTS, deployment, updated, {
    ...CONTROLLER_WRITE_OPTIONS,
    statusOnly: true,
  });
  const { progressDeadlineSeconds = 600 } = viewSpec<WorkloadSpec>(deployment);
  if (!isComplete && progressDeadlineSeconds < 60)
    scheduleAfter(context, progressDeadlineSeconds * 1000 + 1000, () => reconcileDeployment(context, deployment));
};

/** Moves a Deployment's ReplicaSets one step towards its spec, and updates its status. It is level-triggered. */
export const reconcileDeployment = (context: ClusterContext, changedDeployment: KubeObject): void => {
  const { namespace = '', name, uid } = changedDeployment.metadata;
  const deployment = findStoredObject(context.store, DEPLOYMENTS, namespace, name);
  if (deployment === undefined || deployment.metadata.uid !== uid || deployment.metadata.deletionTimestamp) return;
  const replicaSets = listOwnedObjects(context, REPLICA_SETS, deployment);
  const { paused = false } = viewSpec<WorkloadSpec>(deployment);
  const newest = [...replicaSets].sort((left, right) => getRevisionNumber(right) - getRevisionNumber(left))[0];
  const current = paused && newest !== undefined ? newest : ensureCurrentReplicaSet(context, deployment, replicaSets);
  const old = listOwnedObjects(context, REPLICA_SETS, deployment)
    .filter(({ metadata }) => metadata.uid !== current.metadata.uid)
    .map((replicaSet) => countReplicaSetPods(context, replicaSet));
  const next = countReplicaSetPods(context, current);
  if (!paused) advanceRollingUpdate(context, deployment, next, old);
  pruneOldReplicaSets(context, deployment, old);
  updateDeploymentStatus(context, deployment, next, old);
};
