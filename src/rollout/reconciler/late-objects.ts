import { type Guard, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { removeAt } from '../../kube/objects/json-patch.ts';
import { MANAGED_BY, MANAGER } from '../../kube/objects/managed.ts';
import {
  DEPLOYMENT,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type Request,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { previewObjects } from '../../kube/objects/preview-objects.ts';
import type { Target } from '../model/plan.ts';
import type { Intent, Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';
import { claimRequest } from './fencing.ts';
import { madeRefs } from './router-objects.ts';

/**
 * A creation cannot test who holds the rollout: one that a run had sent before it lost its lock may arrive after the next run
 * has claimed everything. What it makes bears the mark of a holder that is gone, and would be nobody's.
 */
const isLate = (seen: ObjectCache, ref: ObjectRef, { holder, wayBack }: Guard): boolean => {
  const object = objectIn(seen, ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return false;
  const mark = markOn(object, holder);
  return (
    object.metadata.labels?.[MANAGED_BY] === MANAGER &&
    markOn(object, wayBack) === wayBack.value &&
    mark !== null &&
    mark !== holder.value
  );
};

const createdRefs = (target: Target): readonly ObjectRef[] => [
  ...madeRefs(target),
  ...(target.canaryService === null ? [] : [objectRef(SERVICE, target.namespace, target.canaryService)]),
  objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment),
  ...previewObjects(target),
  ...target.companions.map(({ ref }) => ref),
];

/** Past the point of no return nothing opens a way back again. */
const adoption = (seen: ObjectCache, ref: ObjectRef, guard: Guard, isCommitted: boolean): Request | null => {
  const claim = claimRequest(seen, ref, [guard.holder]);
  if (claim === null || !isCommitted || !Array.isArray(claim.body)) return claim;
  return { ...claim, body: [...claim.body, removeAt(markPath(ref.kind, guard.wayBack))] };
};

const ADOPTING: readonly Intent['kind'][] = ['traffic', 'restore-route', 'workload', 'unclaim'];

/** The claims on objects of this rollout that came too late for the claim of everything. Pure. */
export const adoptions = (
  { guard }: Pick<ReconcileContext, 'guard'>,
  { plan: { target }, committedAt }: Rollout,
  intent: Intent,
  seen: ObjectCache,
): readonly Request[] => {
  if (!ADOPTING.includes(intent.kind)) return [];
  // At the very end only what can still be removed.
  const refs = intent.kind === 'unclaim' ? madeRefs(target) : createdRefs(target);
  return refs
    .filter((ref) => isLate(seen, ref, guard))
    .flatMap((ref) => adoption(seen, ref, guard, committedAt !== null) ?? []);
};

/**
 * Makes what came late this run's, so that it is written and removed like the rest. Only after the lock was renewed: whoever
 * still holds it after the read that showed another holder's mark knows that mark to be a predecessor's. Whether anything was
 * claimed, so that all has to be read again.
 */
export const adoptLate = async (
  { cluster, store }: Pick<ReconcileContext, 'cluster' | 'store'>,
  requests: readonly Request[],
  { signal, isWanted }: { readonly signal: AbortSignal; readonly isWanted: () => boolean },
): Promise<boolean> => {
  const renewed = await store.renew(signal);
  if (renewed.kind !== 'saved' || !isWanted()) return false;
  const answers = await Promise.all(requests.map((request) => cluster.send(request, { dryRun: false, signal })));
  return answers.some(({ kind }) => kind === 'ok' || kind === 'conflict');
};
