import { retry } from '../../base/calls/retry.ts';
import { buildAnnotationPointer, JsonPatch } from '../../base/kube/json-patch.ts';
import { CONFIG_MAP, type KubeObject } from '../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef, type ResourceKind } from '../../base/kube/refs.ts';
import { buildStateObjectName } from '../../base/kube/state-name.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { CallProblem, Cluster } from '../../base/ports/cluster.ts';
import type { AcquireLockResult, SavedRollout, StateStore, StateWriteResult } from '../../base/ports/state-store.ts';
import { type Ms, ok, problem, type Result } from '../../base/util/units.ts';
import { createCommandChannel } from './commands.ts';
import {
  buildClaimedCreateRequest,
  buildConditionalDeleteRequest,
  buildLockAnnotations,
  createLeaseLock,
  describeLeaseLoss,
  getLeaseAcquireTime,
  getLeaseHolder,
  getLeaseRenewTime,
  isLeaseHeldBy,
  LEASE_SECONDS,
  type LeaseRenewal,
  LOCK_RUN_URL_ANNOTATION,
  LOCK_TOKEN_ANNOTATION,
  type Lock,
  type LockClaim,
} from './lock.ts';
import { deserialiseState, serialiseReservation, serialiseState } from './saved-group.ts';
import { describeRolloutPosition, MAX_STATE_BYTES, type StateBounds } from './saved-rollout.ts';

export interface StateStoreOptions {
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly deployment: string;
  readonly clock: Clock;
  /** Returns a random token that is valid as a label value. */
  readonly randomToken: () => string;
  /** The kinds that a route in a saved state may have. Their API version is ignored. */
  readonly routeKinds: readonly ResourceKind[];
}

/**
 * Creates the store for one Deployment's rollout state and lock. Every write of the state tests a random token in the
 * ConfigMap's annotations, which a run that takes over replaces first. A run that has lost the lock therefore cannot
 * save, even if it has not noticed the loss.
 */
export const createStateStore = (options: StateStoreOptions): StateStore => {
  const { cluster, namespace, deployment, clock, routeKinds } = options;
  const context = createStoreContext(cluster, clock, { namespace, deployment, routeKinds });
  let currentClaim: LockClaim | null = null;
  let validUntil: Ms | null = null;
  const thinningLevels: number[] = [];
  // Saves run one at a time. Concurrent ones could arrive in any order, so that an older state overwrites the final
  // one.
  let lastSave: Promise<unknown> = Promise.resolve();
  const runAfterPreviousSave = (operation: () => Promise<StateWriteResult>): Promise<StateWriteResult> => {
    const saved = lastSave.then(operation);
    lastSave = saved.catch(() => undefined);
    return saved;
  };
  const runWithLock = async (
    operation: (claim: LockClaim) => Promise<LeaseRenewal | StateWriteResult>,
  ): Promise<StateWriteResult> => {
    if (currentClaim === null) return { kind: 'lost', how: 'the Lease was never acquired' };
    const result = await operation(currentClaim);
    // A renewal extends the lock's validity, and a loss ends it. A failed request leaves it unchanged.
    if ('sentAt' in result) validUntil = result.sentAt + LEASE_SECONDS * 1000;
    if (result.kind === 'lost' || result.kind === 'gone') validUntil = null;
    return toSaveResult(result);
  };
  return {
    load: (signal) => loadStateAndLock(context, clock.now(), signal),
    acquire: async (holder, signal) => {
      const claim = { holder, token: options.randomToken() };
      const { acquired, sentAt } = await acquireLockAndState(context, claim, signal);
      if (acquired.kind !== 'acquired' || sentAt === null) return acquired;
      currentClaim = claim;
      validUntil = sentAt + LEASE_SECONDS * 1000;
      return acquired;
    },
    renew: (signal) => runWithLock((claim) => renewOrRestoreLease(context, claim, validUntil, signal)),
    heldUntil: () => validUntil,
    save: (rollout, signal) =>
      runAfterPreviousSave(() =>
        runWithLock((claim) => saveRolloutState(context, claim, rollout, thinningLevels, signal)),
      ),
    findSizeProblem: findInitialSizeProblem,
    saveReservation: (owner, signal) =>
      runWithLock((claim) =>
        saveConfigMapData(context, claim, { state: serialiseReservation(deployment, owner) }, signal),
      ),
    openOther: (other) => createStateStore({ ...options, deployment: other }),
    release: (keepState, signal) => {
      // The lock counts as released from here on, because even a request whose response is lost may have released it.
      validUntil = null;
      return runWithLock((claim) => releaseLockAndState(context, claim, keepState, signal));
    },
    ...createCommandChannel(cluster, context.ref, clock),
  };
};

const createStoreContext = (cluster: Cluster, clock: Clock, allowedTargets: StateBounds): StoreContext => {
  const name = buildStateObjectName(allowedTargets.deployment);
  const lock = createLeaseLock(cluster, allowedTargets.namespace, name, clock);
  return { cluster, clock, lock, ref: createObjectRef(CONFIG_MAP, allowedTargets.namespace, name), allowedTargets };
};

/**
 * Parses the state. Returns null for the reservation of a release that has ended, or whose run died before it began.
 */
const parseCurrentState = async (
  { cluster, clock, allowedTargets }: StoreContext,
  configMap: KubeObject | null,
  signal: AbortSignal,
): Promise<SavedRollout | null> => {
  const saved = configMap && parseStateConfigMap(configMap, allowedTargets);
  if (saved?.kind !== 'reserved') return saved;
  const owner = createStoreContext(cluster, clock, { ...allowedTargets, deployment: saved.owner });
  const lease = await owner.lock.read(signal);
  const state = await readStateConfigMap(owner, signal);
  if (state.kind !== 'ok' || lease.kind !== 'ok') return saved;
  const ownerState = state.value && parseStateConfigMap(state.value, owner.allowedTargets);
  if (ownerState?.kind === 'unreadable') return saved;
  if (ownerState?.kind === 'rollout')
    return ownerState.rollout.plan.target.groupDeployments?.includes(allowedTargets.deployment) ? saved : null;
  return lease.value !== null && getLeaseHolder(lease.value) !== null ? saved : null;
};

const toSaveResult = (renewed: LeaseRenewal | StateWriteResult): StateWriteResult => {
  if (renewed.kind === 'gone') return { kind: 'lost', how: LEASE_DELETED_MESSAGE };
  return renewed.kind === 'saved' ? { kind: 'saved' } : renewed;
};

const loadStateAndLock = async (
  context: StoreContext,
  now: Ms,
  signal: AbortSignal,
): ReturnType<StateStore['load']> => {
  const [state, lease] = await Promise.all([readStateConfigMap(context, signal), context.lock.read(signal)]);
  if (state.kind !== 'ok') return { kind: 'failed', problem: state };
  if (lease.kind !== 'ok') return { kind: 'failed', problem: lease };
  const saved = await parseCurrentState(context, state.value, signal);
  const lock = lease.value === null ? null : toLockHolderInfo(lease.value, saved);
  if (saved === null) return { kind: 'none', lock };
  const leaseUnrenewedMs = lease.value === null || lock === null ? 0 : now - getLeaseRenewTime(lease.value);
  return { kind: 'open', saved, lock, ...(leaseUnrenewedMs > LEASE_SECONDS * 1000 && { leaseUnrenewedMs }) };
};

const toLockHolderInfo = (
  lease: KubeObject,
  saved: SavedRollout | null,
): (AcquireLockResult & { kind: 'held' }) | null => {
  const holder = getLeaseHolder(lease);
  if (holder === null) return null;
  return {
    kind: 'held',
    holder,
    runUrl: lease.metadata.annotations?.[LOCK_RUN_URL_ANNOTATION] ?? null,
    heldSince: getLeaseAcquireTime(lease),
    holderStep: saved?.kind === 'rollout' ? describeRolloutPosition(saved.rollout) : null,
  };
};

/** The result of acquiring the lock. `sentAt` is when the request that took the Lease was sent. */
type AcquireResult = { readonly acquired: AcquireLockResult; readonly sentAt: Ms | null };

const acquireLockAndState = async (
  context: StoreContext,
  claim: LockClaim,
  signal: AbortSignal,
): Promise<AcquireResult> => {
  const acquisition = await context.lock.acquire(claim.holder, claim.token, signal);
  if (acquisition.kind === 'failed') return { acquired: acquisition, sentAt: null };
  if (acquisition.kind === 'held') {
    const state = await readStateConfigMap(context, signal);
    const saved =
      state.kind === 'ok' && state.value !== null ? parseStateConfigMap(state.value, context.allowedTargets) : null;
    const holderInfo = toLockHolderInfo(acquisition.lease, saved);
    return {
      acquired:
        holderInfo ?? buildLockAcquisitionFailure({ kind: 'conflict', message: 'the Lease has just been released' }),
      sentAt: null,
    };
  }
  const claimed = await retryWhileApiUnavailable(context, signal, async () => {
    const response = await writeLockTokenToStateConfigMap(context, claim, signal);
    return response.kind === 'ok' ? ok(response.value) : problem(response);
  });
  if (!claimed.ok) {
    await releaseUnusedLock(context, claim, acquisition.isNew, signal);
    return { acquired: buildLockAcquisitionFailure(claimed.problem), sentAt: null };
  }
  const rollout = await parseCurrentState(context, claimed.value, signal);
  return { acquired: { kind: 'acquired', token: claim.token, rollout }, sentAt: acquisition.sentAt };
};

/** The delays between retries after a temporary API error. Together they are far shorter than the Lease's duration. */
const RETRY_DELAYS_MS: readonly Ms[] = [200, 800, 2_000, 4_000];

/** Retries while the API server is unreachable or throttling, and returns the last response. */
const retryWhileApiUnavailable = <Value>(
  { clock }: StoreContext,
  signal: AbortSignal,
  attempt: () => Promise<Result<Value, CallProblem>>,
): Promise<Result<Value, CallProblem>> =>
  retry(attempt, {
    maxAttempts: RETRY_DELAYS_MS.length + 1,
    shouldRetry: (response) =>
      !response.ok && !signal.aborted && ['unreachable', 'throttled'].includes(response.problem.kind),
    beforeRetry: (index) => clock.sleepUntil(clock.now() + (RETRY_DELAYS_MS[index] ?? 0), signal).catch(() => {}),
  });

/** Releases the lock of a rollout that cannot start, so that no other run has to wait for the Lease to expire. */
const releaseUnusedLock = (
  context: StoreContext,
  { holder, token }: LockClaim,
  isNew: boolean,
  signal: AbortSignal,
): Promise<unknown> =>
  retryWhileApiUnavailable(context, signal, async () => {
    const { lock } = context;
    const result = await (isNew ? lock.remove(holder, token, signal) : lock.free(holder, token, signal));
    return result.kind === 'failed' ? problem(result.problem) : ok(null);
  });

const buildLockAcquisitionFailure = (problem: CallProblem): AcquireLockResult => ({ kind: 'failed', problem });

/**
 * Renews the Lease, and recreates it if it was deleted. If it may have expired, it is read first, because another run
 * may hold it.
 */
const renewOrRestoreLease = async (
  context: StoreContext,
  claim: LockClaim,
  validUntil: Ms | null,
  signal: AbortSignal,
): Promise<LeaseRenewal> => {
  if (validUntil !== null && context.clock.now() >= validUntil) {
    const ownershipFailure = await checkLeaseOwnership(context, claim, signal);
    if (ownershipFailure !== null) return ownershipFailure;
  }
  const renewed = await context.lock.renew(claim.holder, claim.token, signal);
  return renewed.kind === 'gone' ? restoreDeletedLease(context, claim, signal) : renewed;
};

const releaseLockAndState = async (
  context: StoreContext,
  claim: LockClaim,
  keepState: boolean,
  signal: AbortSignal,
): Promise<StateWriteResult> => {
  const { holder, token } = claim;
  const ownershipFailure = await checkLeaseOwnership(context, claim, signal);
  if (ownershipFailure !== null) return ownershipFailure;
  if (keepState) return toSaveResult(await context.lock.free(holder, token, signal));
  const removed = await deleteStateConfigMap(context, claim, signal);
  return removed.kind === 'saved' ? context.lock.remove(holder, token, signal) : removed;
};

const MAX_CONFLICTS = 5;

interface StoreContext {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly lock: Lock;
  readonly ref: ObjectRef;
  readonly allowedTargets: StateBounds;
}

const LEASE_DELETED_MESSAGE = 'the Lease was deleted';

type StateReadResult = { readonly kind: 'ok'; readonly value: KubeObject | null } | CallProblem;

const readStateConfigMap = async ({ cluster, ref }: StoreContext, signal: AbortSignal): Promise<StateReadResult> => {
  const readResult = await cluster.read(ref, signal);
  return readResult.kind === 'missing' ? { kind: 'ok', value: null } : readResult;
};

const parseStateConfigMap = (configMap: KubeObject, bounds: StateBounds): SavedRollout => {
  const { data } = configMap;
  const state = typeof data === 'object' && data !== null && 'state' in data ? data.state : undefined;
  return deserialiseState(typeof state === 'string' ? state : undefined, bounds);
};

/**
 * Recreates a deleted Lease if the state ConfigMap still has this run's token. That token shows that no other run has
 * held the lock since.
 */
const restoreDeletedLease = async (
  context: StoreContext,
  { holder, token }: LockClaim,
  signal: AbortSignal,
): Promise<LeaseRenewal> => {
  const state = await readStateConfigMap(context, signal);
  if (state.kind !== 'ok') return { kind: 'failed', problem: state };
  const hasOwnToken = state.value?.metadata.annotations?.[LOCK_TOKEN_ANNOTATION] === token;
  return hasOwnToken ? context.lock.restore(holder, token, signal) : { kind: 'gone' };
};

/**
 * Writes this run's token on the state ConfigMap, so that no other run can save from then on. The response contains the
 * latest saved state.
 */
const writeLockTokenToStateConfigMap = async (
  context: StoreContext,
  claim: LockClaim,
  signal: AbortSignal,
): Promise<StateReadResult> => {
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    const readResult = await readStateConfigMap(context, signal);
    if (readResult.kind !== 'ok' || readResult.value === null) return readResult;
    const { uid, resourceVersion, annotations } = readResult.value.metadata;
    const claimed = await context.cluster.send(
      JsonPatch.request(context.ref, [
        { op: 'test', path: '/metadata/uid', value: uid ?? '' },
        { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion ?? '' },
        { op: 'add', path: '/metadata/annotations', value: { ...annotations, ...buildLockAnnotations(claim) } },
      ]),
      { dryRun: false, signal },
    );
    if (claimed.kind !== 'conflict' && claimed.kind !== 'missing') return claimed;
  }
  return { kind: 'conflict', message: 'too many conflicts while claiming the state ConfigMap' };
};

const formatKibibytes = (bytes: number): string => `${Math.ceil(bytes / 1024)} KiB`;

/** A new rollout must leave room for its polls, steps and evidence. */
export const MAX_INITIAL_STATE_BYTES = MAX_STATE_BYTES - 96 * 1024;

const findInitialSizeProblem: StateStore['findSizeProblem'] = (rollout, holder) => {
  const size = Buffer.byteLength(serialiseState(rollout, holder));
  if (size <= MAX_INITIAL_STATE_BYTES) return null;
  return `The rollout's plan needs ${formatKibibytes(size)} in its ConfigMap, and the limit is ${formatKibibytes(MAX_INITIAL_STATE_BYTES)}`;
};

const saveRolloutState = async (
  context: StoreContext,
  claim: LockClaim,
  rollout: Rollout,
  thinningLevels: number[],
  signal: AbortSignal,
): Promise<StateWriteResult> => {
  const state = serialiseState(rollout, claim.holder, thinningLevels);
  const size = Buffer.byteLength(state);
  if (size > MAX_STATE_BYTES) {
    const message = `it needs ${formatKibibytes(size)} even without its details, and the limit is ${formatKibibytes(MAX_STATE_BYTES)}. Use fewer metrics or steps, or release fewer Deployments in one step`;
    return { kind: 'failed', problem: { kind: 'invalid', message, causes: [] }, isTooLarge: true };
  }
  return saveConfigMapData(context, claim, { state, ...buildWatchdogHoldData(rollout) }, signal);
};

const saveConfigMapData = async (
  context: StoreContext,
  claim: LockClaim,
  data: ConfigMapData,
  signal: AbortSignal,
): Promise<StateWriteResult> => {
  const patch = JsonPatch.request(context.ref, [
    { op: 'test', path: buildAnnotationPointer(LOCK_TOKEN_ANNOTATION), value: claim.token },
    { op: 'add', path: '/data', value: data },
  ]);
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    const saved = await context.cluster.send(patch, { dryRun: false, signal });
    if (saved.kind === 'ok') return { kind: 'saved' };
    if (saved.kind !== 'conflict' && saved.kind !== 'missing') return { kind: 'failed', problem: saved };
    const ownershipFailure = await checkLeaseOwnership(context, claim, signal);
    if (ownershipFailure !== null) return ownershipFailure;
    if (saved.kind === 'missing') {
      const created = await createStateConfigMap(context, claim, data, signal);
      if (created.kind === 'ok') return { kind: 'saved' };
      if (created.kind !== 'conflict') return buildSaveFailure(created);
    }
    const claimed = await writeLockTokenToStateConfigMap(context, claim, signal);
    if (claimed.kind !== 'ok') return buildSaveFailure(claimed);
  }
  return buildSaveFailure({ kind: 'conflict', message: 'too many conflicts while saving the state ConfigMap' });
};

type ConfigMapData = Readonly<Record<string, string>>;

/**
 * Builds the state ConfigMap's `hold` key: the number of seconds for which the watchdog leaves a paused rollout alone.
 * It is a plain duration in a key of its own, because the watchdog cannot parse JSON and has its own clock.
 *
 * For a halted rollout the value is `halted`, which has no time limit. A person must act then, and there may be no
 * stable to return to.
 */
const buildWatchdogHoldData = ({ phase, control: { paused }, plan, record }: Rollout): ConfigMapData => {
  if (phase === 'halted') return { hold: 'halted' };
  if (phase !== 'left' || paused === null) return {};
  const remainingMs = paused.since + plan.policy.holdMs - (record.finishedAt ?? paused.since);
  return { hold: String(Math.max(0, Math.ceil(remainingMs / 1000))) };
};

type SaveFailure = Exclude<StateWriteResult, { kind: 'saved' }>;

const buildSaveFailure = (problem: CallProblem): SaveFailure => ({ kind: 'failed', problem });

/**
 * Returns null if this run still holds the Lease, and otherwise the failure. Only the Lease's holder may repair a state
 * ConfigMap that is missing or has another run's token.
 */
const checkLeaseOwnership = async (
  context: StoreContext,
  claim: LockClaim,
  signal: AbortSignal,
): Promise<SaveFailure | null> => {
  const lease = await context.lock.read(signal);
  if (lease.kind !== 'ok') return buildSaveFailure(lease);
  if (lease.value === null) {
    const restored = await restoreDeletedLease(context, claim, signal);
    if (restored.kind === 'gone') return { kind: 'lost', how: LEASE_DELETED_MESSAGE };
    return restored.kind === 'saved' ? null : restored;
  }
  if (isLeaseHeldBy(lease.value, claim.holder, claim.token)) return null;
  return { kind: 'lost', how: describeLeaseLoss(lease.value) };
};

const createStateConfigMap = (context: StoreContext, claim: LockClaim, data: ConfigMapData, signal: AbortSignal) =>
  context.cluster.send(buildClaimedCreateRequest(context.ref, claim, { data }), { dryRun: false, signal });

/** Deletes the state ConfigMap. It is deleted before the Lease, so that no state is left without its Lease. */
const deleteStateConfigMap = async (
  context: StoreContext,
  claim: LockClaim,
  signal: AbortSignal,
): Promise<StateWriteResult> => {
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    const readResult = await readStateConfigMap(context, signal);
    if (readResult.kind !== 'ok') return buildSaveFailure(readResult);
    if (readResult.value === null) return { kind: 'saved' };
    if (readResult.value.metadata.annotations?.[LOCK_TOKEN_ANNOTATION] !== claim.token) {
      const ownershipFailure = await checkLeaseOwnership(context, claim, signal);
      if (ownershipFailure !== null) return ownershipFailure;
    }
    const response = await context.cluster.send(buildConditionalDeleteRequest(context.ref, readResult.value), {
      dryRun: false,
      signal,
    });
    if (response.kind === 'ok' || response.kind === 'missing') return { kind: 'saved' };
    if (response.kind !== 'conflict') return buildSaveFailure(response);
  }
  return buildSaveFailure({ kind: 'conflict', message: 'too many conflicts while deleting the state ConfigMap' });
};
