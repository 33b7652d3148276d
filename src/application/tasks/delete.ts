// The only place where a whole release deletes an object. It refuses what may hold data, whoever asks.
import { deleteRequest } from '../../kube/objects/managed.ts';
import {
  type KubeObject,
  listRef,
  type ObjectRef,
  objectRef,
  type Request,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { Application } from '../application.ts';
import { deletesItsClaims, hasActiveJobs, isDataKind, isMarkedKeep, mayHoldClaims } from '../objects/retention.ts';
import { objectText } from '../plan/compare.ts';
import { readRunState, runsPods } from './job-state.ts';
import { deadline, type TaskResult, update, type Work } from './task.ts';

export const VOLUME_CLAIM: ResourceKind = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
};

/** An operator's resource may own a StatefulSet that owns the claim. */
const MAX_OWNER_DEPTH = 4;

/** Returns null if an owner cannot be read. A pod owns only the claims of its ephemeral volumes. */
const isOwnedBy = async (cluster: Cluster, object: KubeObject, uid: string, depth: number): Promise<boolean | null> => {
  const owners = (object.metadata.ownerReferences ?? []).filter(({ kind }) => kind !== 'Pod');
  if (owners.some((owner) => owner.uid === uid)) return true;
  if (owners.length > 0 && depth === MAX_OWNER_DEPTH) return null;
  for (const { apiVersion, kind, name } of owners) {
    const served = await cluster.kinds([apiVersion], deadline());
    const type = served.kind === 'ok' ? served.value.find((candidate) => candidate.kind === kind) : undefined;
    if (type === undefined) return null;
    const namespace = type.isNamespaced ? (object.metadata.namespace ?? '') : '';
    const owner = await cluster.read(objectRef({ apiVersion, kind, plural: type.plural }, namespace, name), deadline());
    if (owner.kind === 'missing') continue;
    const isOwned = owner.kind === 'ok' ? await isOwnedBy(cluster, owner.value, uid, depth + 1) : null;
    if (isOwned !== false) return isOwned;
  }
  return false;
};

/** Returns null if that cannot be found out. */
const ownsClaim = async (cluster: Cluster, { metadata }: KubeObject): Promise<boolean | null> => {
  const claims = await cluster.list(listRef(VOLUME_CLAIM, metadata.namespace ?? ''), deadline());
  if (claims.kind !== 'ok') return null;
  const answers = await Promise.all(claims.value.map((claim) => isOwnedBy(cluster, claim, metadata.uid ?? '', 1)));
  if (answers.includes(true)) return true;
  return answers.includes(null) ? null : false;
};

/** Completes the sentence "It is not deleted, because". Returns null if the object may be deleted. */
export const findReasonToKeep = async (application: Application, live: KubeObject): Promise<string | null> => {
  if (runsPods(live)) return (await readRunState(application, live)).isRunning ? 'it is still running' : null;
  if (isDataKind(live)) return 'it may hold data';
  if (isMarkedKeep(live)) return 'it is marked `helm.sh/resource-policy: keep`';
  const isOwner = deletesItsClaims(live) || (await ownsClaim(application.cluster, live));
  if (isOwner === true) return 'its volume claims would be deleted with it';
  if (isOwner === null && mayHoldClaims(live) && live.kind !== 'StatefulSet')
    return 'it may own volume claims, which these credentials cannot list';
  return null;
};

const buildDeleteRequest = (ref: ObjectRef, live: KubeObject): Request =>
  // The running Jobs of a CronJob would be deleted with it.
  deleteRequest(ref, live, hasActiveJobs(live) ? 'Orphan' : 'Background');

export interface Deletion {
  readonly ref: ObjectRef;
  /** Is asked about the object as it is now. The delete fails if the object changes after that, and is decided again. */
  readonly isWanted: (live: KubeObject) => boolean | Promise<boolean>;
  /** Begins the log line: `Deleted`, `Pruned`. */
  readonly verb: string;
  /** The action's own copy of a ConfigMap or Secret holds nothing that the release's files do not. */
  readonly isOwnCopy?: true;
}

/** An object that has to stay is a note, and no failure. */
export const deleteObject = (work: Work, { ref, isWanted, verb, isOwnCopy }: Deletion): Promise<TaskResult> =>
  update(
    work,
    ref,
    async (live) => {
      if (live === null || live.metadata.deletionTimestamp !== undefined || !(await isWanted(live))) return null;
      const reason = isOwnCopy ? null : await findReasonToKeep(work.application, live);
      if (reason !== null) return { kind: 'done', note: `${objectText(ref)} was not deleted, because ${reason}` };
      return buildDeleteRequest(ref, live);
    },
    `${verb} ${objectText(ref)}`,
  );
