import { asBuiltInKind } from '../../base/kube/built-in.ts';
import { findStatusCondition, isConditionTrue } from '../../base/kube/conditions.ts';
import type { KubeObject, ObjectCache, WriteRequest } from '../../base/kube/objects.ts';
import type { WatchdogSpec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Watchdog, WatchdogHealth, WatchdogOrders } from '../../base/ports/watchdog.ts';
import { asCount, asString } from '../../base/util/shape.ts';
import type { Json } from '../../base/util/units.ts';
import { buildWatchdogJob, getStateConfigMapRef, getWatchdogJobRef, MANAGED_BY_LABELS } from './job.ts';
import { formatWatchdogRole } from './role.ts';
import { evaluateStartup } from './startup.ts';

const hasCanaryRolloutManagedByLabel = (job: KubeObject): boolean =>
  Object.entries(MANAGED_BY_LABELS).every(([key, value]) => job.metadata.labels?.[key] === value);

/**
 * Returns the watchdog Job that the current state ConfigMap owns. Returns null if the Job belongs to an earlier
 * rollout, or is being deleted.
 */
const findCurrentWatchdogJob = (cache: ObjectCache, target: Target): KubeObject | null => {
  const job = cache.get(getWatchdogJobRef(target));
  const uid = cache.get(getStateConfigMapRef(target))?.metadata.uid;
  const isOwned = job?.metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? false;
  return job !== null && hasCanaryRolloutManagedByLabel(job) && isOwned && job.metadata.deletionTimestamp === undefined
    ? job
    : null;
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
  const job = cache.get(getWatchdogJobRef(target));
  if (job === null || !hasCanaryRolloutManagedByLabel(job) || job.metadata.deletionTimestamp !== undefined) return [];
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

/**
 * Builds the requests that create the watchdog Job. A Job that is dead, or belongs to an earlier rollout, is deleted
 * first.
 */
const buildWatchdogReplaceRequests = (
  configuredSpec: WatchdogSpec | null,
  cache: ObjectCache,
  orders: WatchdogOrders,
): readonly WriteRequest[] => {
  const { target } = orders.plan;
  const stateUid = cache.get(getStateConfigMapRef(target))?.metadata.uid;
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
  getJobRef: getWatchdogJobRef,
  listReads: (target) => [getWatchdogJobRef(target), getStateConfigMapRef(target)],
  planCreation: (orders, stateUid) => buildWatchdogCreateRequests(configuredSpec, orders, stateUid),
  start: (cache, orders) => buildWatchdogReplaceRequests(configuredSpec, cache, orders),
  remove: buildWatchdogRemovalRequests,
  readHealth: (cache, target) => {
    const job = findCurrentWatchdogJob(cache, target);
    return job === null ? { kind: 'absent' } : getWatchdogHealth(job);
  },
  readStartupProgress: evaluateStartup,
  formatRole: formatWatchdogRole,
});
