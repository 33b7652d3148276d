import { type Guard, markOn, markPath } from '../../kube/objects/fencing-tokens.ts';
import { removeAt } from '../../kube/objects/json-patch.ts';
import { MANAGED_BY, MANAGER, unmakeRequest } from '../../kube/objects/managed.ts';
import {
  DEPLOYMENT,
  isListRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type ReadRef,
  type Request,
  refKey,
  refText,
  SERVICE,
} from '../../kube/objects/objects.ts';
import { previewObjects } from '../../kube/objects/preview-objects.ts';
import type { CallProblem } from '../../ports/cluster.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { isRollbackWrite } from '../machine/effects.ts';
import { isOldVersion, leavesAtPromotion } from '../machine/phases/in-place.ts';
import type { Target } from '../model/plan.ts';
import type { ReasonCode } from '../model/reason.ts';
import type { Intent, Rollout, WriteOutcome } from '../model/rollout.ts';
import type { Traffic } from '../model/traffic.ts';
import type { ReconcileContext } from './context.ts';
import { claimRequest, commitRequest, isRollbackClosed, lastResortRequest, unmarkRequest } from './fencing.ts';
import { foreignChange, type Left } from './foreign-change.ts';
import { withLastRelease } from './last-release.ts';
import { lostRoute, mergeCaches, readAll, refsOf } from './observe.ts';
import { madeRefs, mayClaimRoute, ownMade, strangeMade, withoutRollbackToken } from './router-objects.ts';
import { watchdogReads, watchdogRequests } from './watchdog.ts';

// Carries out one write effect: reads, plans its requests, and sends them.

/** A conflict means: read again, plan again. This often, then it is an answer. */
const MAX_ROUNDS = 5;

/**
 * Everything that carries marks, the canary Service first: it is the last resort, and must be closed before any other
 * way back. Objects that do not exist are passed over, and of what a router makes, what is not ours.
 */
const markedObjects = (
  { router, workload, guard }: ReconcileContext,
  { plan }: Rollout,
  seen: ObjectCache,
): readonly ObjectRef[] => {
  const { namespace, canaryService, canaryDeployment, routes, companions } = plan.target;
  const service = canaryService === null ? [] : [objectRef(SERVICE, namespace, canaryService)];
  const ofPreview = previewObjects(plan.target);
  const created = [
    objectRef(DEPLOYMENT, namespace, canaryDeployment),
    ...ofPreview,
    ...companions.map(({ ref }) => ref),
  ];
  const made = ownMade(seen, plan.target, guard);
  const own = routes.filter((ref) => mayClaimRoute(seen, ref, plan.target, { router, guard }));
  const all = [...service, ...own, ...made, ...workload.marked(plan.target), ...created];
  return [...new Map(all.map((ref) => [refKey(ref), ref])).values()];
};

/** What a router makes never outlives its rollout. */
const isMadeRef = (target: Target, ref: ObjectRef): boolean =>
  madeRefs(target).some((made) => refKey(made) === refKey(ref));

const present = (requests: readonly (Request | null)[]): readonly Request[] =>
  requests.filter((request) => request !== null);

/** The requests that bring an intent about, given what was seen; [] when it is so already. Pure. */
export const requestsFor = (
  context: ReconcileContext,
  rollout: Rollout,
  intent: Intent,
  seen: ObjectCache,
): Result<readonly Request[], string> => {
  const { router, workload, guard } = context;
  const { target, original } = rollout.plan;
  const onMarked = (plan: (ref: ObjectRef) => Request | null): Result<readonly Request[], string> =>
    ok(present(markedObjects(context, rollout, seen).map(plan)));
  switch (intent.kind) {
    case 'claim':
      return onMarked((ref) => claimRequest(seen, ref, [guard.holder, guard.wayBack]));
    case 'hold':
      return onMarked((ref) => claimRequest(seen, ref, [guard.holder]));
    case 'commit':
      return onMarked((ref) => commitRequest(seen, ref, guard));
    case 'unclaim':
      return onMarked((ref) => {
        const request = isMadeRef(target, ref) ? unmakeRequest(seen, ref, guard) : unmarkRequest(seen, ref, guard);
        return request && withLastRelease(context, rollout, seen, request);
      });
    case 'traffic':
      return trafficRequests(context, rollout, intent.want, seen);
    case 'way-back':
      return ok(router.wayBack(seen, target, guard, original));
    case 'last-resort':
      return ok(present([lastResortRequest(seen, target, guard)]));
    case 'restore-route':
      return ok(router.restore(seen, target, original, guard));
    case 'application':
      return ok([]);
    case 'watchdog':
      return ok(watchdogRequests(context, rollout.plan, seen));
    case 'workload':
      return workload.plan(seen, target, intent.stage, guard);
  }
};

const trafficRequests = (
  { router, guard }: ReconcileContext,
  { plan: { target, original }, committedAt }: Rollout,
  want: Traffic,
  seen: ObjectCache,
): Result<readonly Request[], string> => {
  const planned = router.plan(seen, target, want, guard, original);
  if (!planned.ok || committedAt === null) return planned;
  return ok(planned.value.map((request) => withoutRollbackToken(request, guard)));
};

const refusedWith = (code: ReasonCode, reason: string, final: boolean): WriteOutcome => ({
  kind: 'refused',
  code,
  reason,
  final,
});

/** The requests, or why there can be none. */
const plannedFor = (
  context: ReconcileContext,
  rollout: Rollout,
  intent: Intent,
  { seen, left, isWanted }: { readonly seen: ObjectCache; readonly left: Left; readonly isWanted: () => boolean },
): Result<readonly Request[], WriteOutcome> => {
  const foreign = intent.kind === 'traffic' ? strangeMade(seen, rollout.plan.target, context.guard) : null;
  if (foreign !== null) {
    const why = `${refText(foreign)} already exists and does not belong to this rollout, but the canary route needs that name`;
    return problem(refusedWith('object-exists', why, true));
  }
  const planned = requestsFor(context, rollout, intent, seen);
  const changed = foreignChange(context, rollout, intent, { seen, left, planned });
  if (changed !== null) return problem(isWanted() ? refusedWith('route-changed', changed, true) : NOT_WANTED);
  return planned.ok ? planned : problem(refusedWith('refused-by-cluster', planned.problem, !isRollbackWrite(intent)));
};

/** Tolerated changes by other clients to our objects, each reported once. */
const notesOf = (
  { router, workload }: ReconcileContext,
  { plan, warnings }: Rollout,
  intent: Intent,
  seen: ObjectCache,
): readonly string[] => {
  if (intent.kind === 'workload')
    return (workload.notes?.(seen, plan.target, intent.stage) ?? []).filter((message) => !warnings.includes(message));
  if (intent.kind !== 'traffic') return [];
  return router
    .check(seen, plan.target, plan.original)
    .flatMap(({ severity, code, message }) => (severity === 'warning' && code === 'route-changed' ? [message] : []))
    .filter((message) => !warnings.includes(message));
};

/**
 * Carries out one write. Forward writes plan from a fresh read. A rollback uses the last snapshot, so that nothing
 * delays it, and reads only after a conflict, or
 * when it would have nothing to send. `remember` keeps what the reads showed.
 */
export const write = async (
  context: ReconcileContext,
  rollout: Rollout,
  intent: Intent,
  seen: ObjectCache,
  options: {
    readonly signal: AbortSignal;
    readonly remember: (seen: ObjectCache) => void;
    /** Asked right before each forward request: a cancel or a lost lock since must stop it. */
    readonly isWanted?: () => boolean;
    /** Absent: nothing is known of what was set before. */
    readonly left?: Left;
  },
): Promise<WriteOutcome> => {
  let known = seen;
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    if (round > 0 || !isRollbackWrite(intent) || !isKnown(context, rollout, known)) {
      const { routes } = rollout.plan.target;
      const fresh = await readAll(context.cluster, refsFor(context, rollout, intent), options.signal, routes);
      if (fresh.kind === 'failed') return outcomeOf(fresh.problem, fresh.what, intent);
      const lost = intent.kind === 'last-resort' ? null : lostRoute(fresh.seen, routes);
      if (lost !== null) return refusedWith('refused-by-cluster', notServed(lost), false);
      known = mergeCaches(known, fresh.seen);
      options.remember(known);
    }
    const isWanted = (): boolean => isRollbackWrite(intent) || (options.isWanted?.() ?? true);
    const late = adoptions(context, rollout, intent, known);
    if (late.length > 0 && (await adoptLate(context, late, { signal: options.signal, isWanted }))) continue;
    const blocked = intent.kind === 'commit' ? await updateBlocked(context, rollout, known, options.signal) : null;
    if (blocked !== null) return refusedWith('stable-changed', `Stable cannot be updated: ${blocked}`, true);
    const planned = plannedFor(context, rollout, intent, { seen: known, left: options.left ?? null, isWanted });
    if (!planned.ok) return planned.problem;
    // Nothing to return by what was seen last: a write that landed since would be missed.
    if (isRollbackWrite(intent) && round === 0 && planned.value.length === 0) continue;
    const closed = isRollbackWrite(intent) && round > 0 ? closedRollback(context, rollout, planned.value, known) : null;
    if (closed !== null) return closed;
    const sent = await sendAll(context, planned.value, {
      atOnce: isRollbackWrite(intent),
      signal: options.signal,
      isWanted,
    });
    if (sent === 'unwanted') return NOT_WANTED;
    if (sent === null) return { kind: 'done', notes: notesOf(context, rollout, intent, known) };
    if (sent.problem.kind !== 'conflict') return outcomeOf(sent.problem, sent.what, intent);
  }
  return refusedWith('refused-by-cluster', `Another client keeps changing the object (${MAX_ROUNDS} conflicts)`, false);
};

const notServed = (route: ObjectRef): string =>
  `${refText(route)} is no longer readable, because the cluster has stopped serving ${route.plural} in ${route.apiVersion}`;

/** The traffic must not have to wait for a policy that cannot be read. */
const isAboutCopies = (intent: Intent): boolean => {
  if (intent.kind === 'workload')
    return intent.stage.kind === 'companions' || intent.stage.kind === 'remove-companions';
  return ['claim', 'hold', 'commit', 'unclaim'].includes(intent.kind);
};

const refsFor = (context: ReconcileContext, { plan }: Rollout, intent: Intent): readonly ReadRef[] => [
  ...refsOf(context, plan, 'full'),
  ...(isAboutCopies(intent) ? plan.target.companions.map(({ ref }) => ref) : []),
  ...(intent.kind === 'watchdog' ? watchdogReads(context, plan) : []),
];

/** Whether the routes were ever read. A rollback planned without them would write nothing. */
const isKnown = ({ router }: ReconcileContext, { plan }: Rollout, seen: ObjectCache): boolean =>
  router.reads(plan.target).every((ref) => isListRef(ref) || seen.objects.has(refKey(ref)));

const closedRollback = (
  context: ReconcileContext,
  { plan: { target } }: Rollout,
  requests: readonly Request[],
  seen: ObjectCache,
): WriteOutcome | null => {
  const [unread] = requests.length > 0 ? [] : (context.router.unread?.(seen, target) ?? []);
  if (unread !== undefined)
    return refusedWith(
      'refused-by-cluster',
      `${refText(unread)} is no longer readable and still points to the canary`,
      false,
    );
  const closed = requests.find(({ ref }) => isRollbackClosed(seen.objects.get(refKey(ref)) ?? null, context.guard));
  if (closed === undefined) return null;
  return {
    kind: 'refused',
    code: 'lock-lost',
    reason: `The rollback annotation on ${refText(closed.ref)} was removed`,
    final: true,
  };
};

interface SendProblem {
  readonly problem: CallProblem;
  readonly what: string;
}

const NOT_WANTED: WriteOutcome = {
  kind: 'failed',
  code: 'cancelled',
  reason: 'The change was cancelled before it was sent',
};

/** Forward in order, stopping at the first problem; back all at once, because every route that returns traffic counts. */
const sendAll = async (
  context: ReconcileContext,
  requests: readonly Request[],
  {
    atOnce,
    signal,
    isWanted,
  }: { readonly atOnce: boolean; readonly signal: AbortSignal; readonly isWanted: () => boolean },
): Promise<SendProblem | 'unwanted' | null> => {
  if (atOnce) {
    const answers = await Promise.all(requests.map((request) => sendOne(context, request, signal)));
    return answers.find((answer) => answer !== null) ?? null;
  }
  for (const request of requests) {
    if (!isWanted()) return 'unwanted';
    const answer = await sendOne(context, request, signal);
    if (answer !== null) return answer;
  }
  return null;
};

const sendOne = async (
  { cluster }: ReconcileContext,
  request: Request,
  signal: AbortSignal,
): Promise<SendProblem | null> => {
  const answer = await cluster.send(request, { dryRun: false, signal });
  if (answer.kind === 'ok') return null;
  // An object to delete is already gone. A missing object to patch is left to the next plan.
  if (answer.kind === 'missing' && request.verb === 'delete') return null;
  if (answer.kind === 'missing')
    return { problem: { kind: 'conflict', message: answer.message }, what: refText(request.ref) };
  return { problem: answer, what: `${request.verb} ${refText(request.ref)}` };
};

const outcomeOf = (problem: CallProblem, what: string, intent: Intent): WriteOutcome => {
  const reason = `${what}: ${problem.message}`;
  switch (problem.kind) {
    case 'forbidden':
      return { kind: 'refused', code: 'forbidden', reason, final: !isRollbackWrite(intent) };
    case 'invalid':
      return { kind: 'refused', code: 'refused-by-cluster', reason, final: !isRollbackWrite(intent) };
    case 'conflict':
    case 'missing':
      return { kind: 'refused', code: 'refused-by-cluster', reason, final: false };
    case 'unauthorised':
    case 'throttled':
    case 'unreachable':
      return { kind: 'failed', code: 'cluster-unreachable', reason };
  }
};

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

/** Past the point of no return rollback is never re-enabled. */
const adoption = (seen: ObjectCache, ref: ObjectRef, guard: Guard, isCommitted: boolean): Request | null => {
  const claim = claimRequest(seen, ref, [guard.holder]);
  if (claim === null || !isCommitted || !Array.isArray(claim.body)) return claim;
  return { ...claim, body: [...claim.body, removeAt(markPath(ref.kind, guard.wayBack))] };
};

const ADOPTING: readonly Intent['kind'][] = ['traffic', 'restore-route', 'workload', 'unclaim'];

/** The claims on objects of this rollout that came too late for the claim of everything. Pure. */
const adoptions = (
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
const adoptLate = async (
  { cluster, store }: Pick<ReconcileContext, 'cluster' | 'store'>,
  requests: readonly Request[],
  { signal, isWanted }: { readonly signal: AbortSignal; readonly isWanted: () => boolean },
): Promise<boolean> => {
  const renewed = await store.renew(signal);
  if (renewed.kind !== 'saved' || !isWanted()) return false;
  const answers = await Promise.all(requests.map((request) => cluster.send(request, { dryRun: false, signal })));
  return answers.some(({ kind }) => kind === 'ok' || kind === 'conflict');
};

// The last check before the point of no return: can stable still be updated?

/** After an attempt whose answer was lost, or a crash in the middle of the commit, a rollback may be closed already. */
const canRollBack = (
  { guard, workload }: ReconcileContext,
  { plan: { target }, stage }: Rollout,
  seen: ObjectCache,
): boolean => {
  const service = target.canaryService === null ? [] : [objectRef(SERVICE, target.namespace, target.canaryService)];
  const refs = [...service, ...target.routes, workload.canary(target)];
  return stage.attempts === 0 && refs.every((ref) => !isRollbackClosed(objectIn(seen, ref), guard));
};

/**
 * Why stable's update would fail, from a fresh read and a dry run; null when nothing is known against it, or a rollback is no
 * longer possible. With `until: promotion` the update is the user's.
 */
const updateBlocked = async (
  context: ReconcileContext,
  rollout: Rollout,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<string | null> => {
  const { workload, guard, cluster } = context;
  const { target } = rollout.plan;
  if (workload.cannotUpdate === undefined || leavesAtPromotion(rollout) || !canRollBack(context, rollout, seen))
    return null;
  const known = workload.cannotUpdate(seen, target, guard);
  if (known !== null) return known;
  if (!isOldVersion(rollout.plan, workload.observe(seen, target).stable)) return 'its pod template was changed';
  const planned = workload.plan(seen, target, { kind: 'update-stable' }, guard);
  if (!planned.ok) return planned.problem;
  const answers = await Promise.all(planned.value.map((request) => cluster.send(request, { dryRun: true, signal })));
  const refusal = answers.find(({ kind }) => kind === 'forbidden' || kind === 'invalid');
  return refusal === undefined || refusal.kind === 'ok'
    ? null
    : `the server-side dry run was rejected: ${refusal.message}`;
};
