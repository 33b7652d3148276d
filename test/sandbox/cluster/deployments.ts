import type { Context } from './context.ts';
import { controllerReference, DEPLOYMENTS, later, owned, REPLICA_SETS, timestamp } from './context.ts';
import { isReady } from './kubelet.ts';
import type { Condition, KubeObject, WorkloadSpec } from './objects.ts';
import { asJson, clone, sameJson, viewSpec, viewStatus } from './objects.ts';
import { HASH_LABEL, isTemplateOf, livePods, scaleReplicaSet, templateHash } from './replica-sets.ts';
import { create, find, remove, update } from './store.ts';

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

const createReplicaSet = (context: Context, deployment: KubeObject, revision: number): KubeObject => {
  const { selector, template } = viewSpec<WorkloadSpec>(deployment);
  const { name, namespace = '' } = deployment.metadata;
  const isHashTaken = (hash: string): boolean =>
    find(context.store, REPLICA_SETS, namespace, `${name}-${hash}`) !== undefined;
  let collision = 0;
  while (isHashTaken(templateHash(template, collision))) collision += 1;
  const hash = templateHash(template, collision);
  const labels = { ...template.metadata?.labels, [HASH_LABEL]: hash };
  const spec = {
    replicas: 0,
    selector: { ...selector, matchLabels: { ...selector.matchLabels, [HASH_LABEL]: hash } },
    template: { ...clone(template), metadata: { ...clone(template.metadata), labels } },
  };
  const metadata = {
    name: `${name}-${hash}`,
    namespace,
    labels,
    annotations: buildReplicaSetAnnotations(deployment, revision),
    ownerReferences: [controllerReference(deployment)],
  };
  const object = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec: asJson(spec), status: { replicas: 0 } };
  return create(context.store, REPLICA_SETS, object, CONTROLLER_WRITE_OPTIONS);
};

/**
 * Finds or creates the ReplicaSet for the current pod template. An old one with that template is reused under a new
 * revision.
 */
const ensureCurrentReplicaSet = (
  context: Context,
  deployment: KubeObject,
  replicaSets: readonly KubeObject[],
): KubeObject => {
  const { template } = viewSpec<WorkloadSpec>(deployment);
  const others = replicaSets.filter((replicaSet) => !isTemplateOf(replicaSet, template));
  const latestRevision = Math.max(0, ...others.map(getRevisionNumber));
  const existing = replicaSets.find((replicaSet) => isTemplateOf(replicaSet, template));
  if (existing === undefined) return createReplicaSet(context, deployment, latestRevision + 1);
  const revision = Math.max(getRevisionNumber(existing), latestRevision + 1);
  const annotations = { ...existing.metadata.annotations, ...buildReplicaSetAnnotations(deployment, revision) };
  if (sameJson(annotations, existing.metadata.annotations)) return existing;
  return update(
    context.store,
    REPLICA_SETS,
    existing,
    { ...existing, metadata: { ...existing.metadata, annotations } },
    CONTROLLER_WRITE_OPTIONS,
  );
};

const countReplicaSetPods = (context: Context, replicaSet: KubeObject): ReplicaSetCounts => {
  const pods = livePods(context, replicaSet);
  return { replicaSet, wanted: getSpecReplicas(replicaSet), pods: pods.length, ready: pods.filter(isReady).length };
};

const sumReplicaCounts = (counts: readonly ReplicaSetCounts[], field: 'wanted' | 'pods' | 'ready'): number =>
  counts.reduce((total, entry) => total + entry[field], 0);

/** Makes one step of a rolling update. Like the real controller, it honours `maxSurge` and `maxUnavailable`. */
const advanceRollingUpdate = (
  context: Context,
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
  const room = isRecreate
    ? sumReplicaCounts(old, 'pods') > 0
      ? 0
      : desired
    : desired + surge - oldWanted - next.wanted;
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

const pruneOldReplicaSets = (context: Context, deployment: KubeObject, old: readonly ReplicaSetCounts[]): void => {
  const { revisionHistoryLimit = 10 } = viewSpec<WorkloadSpec>(deployment);
  const idle = old.filter(({ wanted, pods }) => wanted === 0 && pods === 0).map(({ replicaSet }) => replicaSet);
  const byAge = [...idle].sort((left, right) => getRevisionNumber(right) - getRevisionNumber(left));
  for (const replicaSet of byAge.slice(revisionHistoryLimit)) remove(context.store, REPLICA_SETS, replicaSet);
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
  const lastTransitionTime = old?.status === status ? (old.lastTransitionTime ?? now) : timestamp();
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
  const since = Date.parse(old?.lastUpdateTime ?? timestamp());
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
  context: Context,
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
  update(context.store, DEPLOYMENTS, deployment, updated, { ...CONTROLLER_WRITE_OPTIONS, statusOnly: true });
  const { progressDeadlineSeconds = 600 } = viewSpec<WorkloadSpec>(deployment);
  if (!isComplete && progressDeadlineSeconds < 60)
    later(context, progressDeadlineSeconds * 1000 + 1000, () => reconcileDeployment(context, deployment));
};

/** Moves a Deployment's ReplicaSets one step towards its spec, and updates its status. It is level-triggered. */
export const reconcileDeployment = (context: Context, changedDeployment: KubeObject): void => {
  const { namespace = '', name, uid } = changedDeployment.metadata;
  const deployment = find(context.store, DEPLOYMENTS, namespace, name);
  if (deployment === undefined || deployment.metadata.uid !== uid || deployment.metadata.deletionTimestamp) return;
  const replicaSets = owned(context, REPLICA_SETS, deployment);
  const { paused = false } = viewSpec<WorkloadSpec>(deployment);
  const newest = [...replicaSets].sort((left, right) => getRevisionNumber(right) - getRevisionNumber(left))[0];
  const current = paused && newest !== undefined ? newest : ensureCurrentReplicaSet(context, deployment, replicaSets);
  const old = owned(context, REPLICA_SETS, deployment)
    .filter(({ metadata }) => metadata.uid !== current.metadata.uid)
    .map((replicaSet) => countReplicaSetPods(context, replicaSet));
  const next = countReplicaSetPods(context, current);
  if (!paused) advanceRollingUpdate(context, deployment, next, old);
  pruneOldReplicaSets(context, deployment, old);
  updateDeploymentStatus(context, deployment, next, old);
};
