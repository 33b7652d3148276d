import { asKind } from '../../kube/objects/built-in.ts';
import { conditionOf, isTrue } from '../../kube/objects/conditions.ts';
import { type KubeObject, type ObjectCache, objectIn, type Request } from '../../kube/objects/objects.ts';
import type { Watchdog, WatchdogHealth } from '../../ports/watchdog.ts';
import { countOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';
import type { WatchdogSpec } from '../model/spec.ts';
import { jobOf, jobRef, MANAGED_BY, stateRef } from './job.ts';
import { roleOf } from './role.ts';
import { startupOf } from './startup.ts';

const isOurs = (job: KubeObject): boolean =>
  Object.entries(MANAGED_BY).every(([key, value]) => job.metadata.labels?.[key] === value);

/** The Job of the state that stands now; null for one of an earlier rollout, and one that is going. */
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
  if (trueOf(job, 'Complete') !== null) return { kind: 'dead', reason: 'it ended by itself' };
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
    { group: 'batch', resource: 'jobs', verbs: ['get', 'create', 'delete'], why: 'start and remove the watchdog' },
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
