// Reads and writes the annotation `last-release` on stable.
import { addAt, type Operation } from '../../kube/objects/json-patch.ts';
import { LAST_RELEASE, type LastRelease, lastReleaseOf } from '../../kube/objects/last-release.ts';
import {
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Request,
  refKey,
} from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { Ms } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';
import type { Rollout } from '../model/rollout.ts';
import { attemptIn } from '../model/run-order.ts';
import type { ReconcileContext } from './context.ts';
import { readAll } from './observe.ts';

const READ_MS: Ms = 10_000;

/** Empty when stable cannot be read: the pre-flight checks report that. */
export const readLastRelease = async (cluster: Cluster, stable: ObjectRef): Promise<LastRelease> => {
  const read = await readAll(cluster, [stable], AbortSignal.timeout(READ_MS));
  return lastReleaseOf(read.kind === 'read' ? objectIn(read.seen, stable) : null);
};

export const isRollback = ({ template, manifest }: Target): boolean => template !== null && manifest === undefined;

/** null: it stays as it is. */
const recordOf = (
  { workload }: ReconcileContext,
  rollout: Rollout,
  seen: ObjectCache,
  old: LastRelease,
): LastRelease | null => {
  const { run, target } = rollout.plan;
  if (!rollout.undoes) return { ...attemptIn(run), ...(isRollback(target) && { isRollback: true }) };
  // The ReplicaSet that a rollback went back to did serve before, and stays a version to go back to.
  const abandoned = isRollback(target) ? [] : (workload.revisionsOfRelease?.(seen, target) ?? []);
  return abandoned.length === 0 ? null : { ...old, abandoned: [...new Set([...(old.abandoned ?? []), ...abandoned])] };
};

const annotating = (stable: KubeObject, record: LastRelease): readonly Operation[] => {
  const text = JSON.stringify(record);
  if (text === (stable.metadata.annotations?.[LAST_RELEASE] ?? '{}')) return [];
  return stable.metadata.annotations === undefined
    ? [addAt('/metadata/annotations', { [LAST_RELEASE]: text })]
    : [addAt(`/metadata/annotations/${LAST_RELEASE.replaceAll('/', '~1')}`, text)];
};

/** The request that removes the fencing tokens from stable also records a promotion, so that the tokens guard it. */
export const withLastRelease = (
  context: ReconcileContext,
  rollout: Rollout,
  seen: ObjectCache,
  request: Request,
): Request => {
  const { namespace, deployment } = rollout.plan.target;
  const ref = context.workload.stable(namespace, deployment);
  const stable = objectIn(seen, ref);
  if (rollout.phase !== 'promoting' || stable === null || refKey(request.ref) !== refKey(ref)) return request;
  const record = recordOf(context, rollout, seen, lastReleaseOf(stable));
  return record === null || !Array.isArray(request.body)
    ? request
    : { ...request, body: [...request.body, ...annotating(stable, record)] };
};
