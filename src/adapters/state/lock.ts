import { buildAnnotationPointer, JsonPatch, type PatchOperation } from '../../base/kube/json-patch.ts';
import { type KubeObject, LEASE, type WriteRequest } from '../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { CallProblem, Cluster } from '../../base/ports/cluster.ts';
import type { LockHolder, StateWriteResult } from '../../base/ports/state-store.ts';
import type { Json, Ms } from '../../base/util/units.ts';

/** How long a Lease must go unrenewed, on the observer's own clock, before its holder counts as dead. */
export const LEASE_SECONDS = 30;
const POLL_INTERVAL_MS: Ms = 1_000;
/**
 * The most that one poll adds to the time for which a Lease has been seen without a renewal. This limit keeps a clock
 * jump or a hanging read from making a live holder's Lease look expired.
 */
const MAX_COUNTED_POLL_MS: Ms = 3 * POLL_INTERVAL_MS;
const MAX_CONFLICTS = 5;

export const LOCK_RUN_URL_ANNOTATION = 'canary-rollout.github.io/run-url';
export const LOCK_TOKEN_ANNOTATION = 'canary-rollout.github.io/token';
export const STATE_LABELS = { 'app.kubernetes.io/managed-by': 'canary-rollout' } as const;

/**
 * The time at which a successful Lease write was sent. No other run can take the Lease until its full duration has
 * passed since then.
 */
export interface LeaseProof {
  readonly sentAt: Ms;
}

export type LockAcquisition =
  /** The lock was acquired. `isNew` is true if no Lease existed before. */
  | ({ readonly kind: 'acquired'; readonly isNew: boolean } & LeaseProof)
  | { readonly kind: 'held'; readonly lease: KubeObject }
  | { readonly kind: 'failed'; readonly problem: CallProblem };

/** The result of renewing a Lease. `gone` means that the Lease does not exist. */
export type LeaseRenewal =
  ({ readonly kind: 'saved' } & LeaseProof) | Exclude<StateWriteResult, { kind: 'saved' }> | { readonly kind: 'gone' };

/**
 * The lock for one Deployment's rollouts. A single request always decides which run gets it: either the creation of the
 * Lease, or a patch that tests its `resourceVersion`.
 */
export interface Lock {
  /** Reads the Lease. The value is null if it does not exist. */
  read(signal: AbortSignal): Promise<{ kind: 'ok'; value: KubeObject | null } | CallProblem>;
  acquire(holder: LockHolder, token: string, signal: AbortSignal): Promise<LockAcquisition>;
  renew(holder: LockHolder, token: string, signal: AbortSignal): Promise<LeaseRenewal>;
  /** Recreates a Lease that was deleted. If two runs create it at the same time, only one wins. */
  restore(holder: LockHolder, token: string, signal: AbortSignal): Promise<LeaseRenewal>;
  /** Clears the Lease's holder, and keeps the Lease. */
  free(holder: LockHolder, token: string, signal: AbortSignal): Promise<LeaseRenewal>;
  remove(holder: LockHolder, token: string, signal: AbortSignal): Promise<StateWriteResult>;
}

export const createLeaseLock = (cluster: Cluster, namespace: string, name: string, clock: Clock): Lock => {
  const ref = createObjectRef(LEASE, namespace, name);
  const readLease: Lock['read'] = async (signal) => {
    const readResult = await cluster.read(ref, signal);
    return readResult.kind === 'missing' ? { kind: 'ok', value: null } : readResult;
  };
  const patchLease = async (operations: readonly PatchOperation[], signal: AbortSignal): Promise<LeaseRenewal> => {
    const sentAt = clock.now();
    const response = await cluster.send(JsonPatch.request(ref, operations), { dryRun: false, signal });
    if (response.kind === 'ok') return { kind: 'saved', sentAt };
    const isRefused = response.kind === 'conflict' || response.kind === 'missing';
    return isRefused ? diagnoseRejectedLeasePatch(readLease, signal) : { kind: 'failed', problem: response };
  };
  const renewLease: Lock['renew'] = (holder, token, signal) =>
    patchLease(
      [
        ...buildPatchTestsForLeaseHolder(holder, token),
        { op: 'add', path: '/spec/renewTime', value: formatMicroTime(clock.now()) },
      ],
      signal,
    );
  return {
    read: readLease,
    acquire: (holder, token, signal) => acquireLease(cluster, ref, readLease, clock, { holder, token }, signal),
    renew: renewLease,
    restore: async (holder, token, signal) => {
      const sentAt = clock.now();
      const request = buildLeaseCreateRequest(ref, { holder, token }, sentAt);
      const response = await cluster.send(request, { dryRun: false, signal });
      if (response.kind === 'ok') return { kind: 'saved', sentAt };
      return response.kind === 'conflict' ? renewLease(holder, token, signal) : { kind: 'failed', problem: response };
    },
    free: (holder, token, signal) =>
      patchLease(
        [...buildPatchTestsForLeaseHolder(holder, token), { op: 'remove', path: '/spec/holderIdentity' }],
        signal,
      ),
    remove: (holder, token, signal) => deleteLease(cluster, ref, readLease, { holder, token }, signal),
  };
};

/** The identity and the token with which this run acquires the lock. */
export interface LockClaim {
  readonly holder: LockHolder;
  readonly token: string;
}

const buildPatchTestsForLeaseHolder = (holder: LockHolder, token: string): readonly PatchOperation[] => [
  { op: 'test', path: '/spec/holderIdentity', value: holder.id },
  { op: 'test', path: buildAnnotationPointer(LOCK_TOKEN_ANNOTATION), value: token },
];

/** Formats a time as a Kubernetes MicroTime, which a Lease requires. */
const formatMicroTime = (at: Ms): string => new Date(at).toISOString().replace('Z', '000Z');

const getLeaseSpec = (lease: KubeObject): Readonly<Record<string, unknown>> => {
  const { spec } = lease;
  return typeof spec === 'object' && spec !== null ? { ...spec } : {};
};

/** Returns the Lease's `holderIdentity`, or null if it has no holder. */
export const getLeaseHolder = (lease: KubeObject): string | null => {
  const identity = getLeaseSpec(lease)['holderIdentity'];
  return typeof identity === 'string' && identity !== '' ? identity : null;
};

/**
 * Explains to a run how it lost the lock. The new holder is named by the URL of its workflow run, or by its
 * `holderIdentity` if there is no URL.
 */
export const describeLeaseLoss = (lease: KubeObject): string => {
  const holder = getLeaseHolder(lease);
  return holder === null
    ? 'the Lease was released and has no holder'
    : `${lease.metadata.annotations?.[LOCK_RUN_URL_ANNOTATION] ?? holder} took over the Lease`;
};

/** Returns the Lease's `acquireTime` in RFC 3339 format, by the holder's clock, or null. */
export const getLeaseAcquireTime = (lease: KubeObject): string | null => {
  const time = getLeaseSpec(lease)['acquireTime'];
  return typeof time === 'string' ? time : null;
};

/** Returns NaN if the Lease has no valid `renewTime`. */
export const getLeaseRenewTime = (lease: KubeObject): Ms => Date.parse(String(getLeaseSpec(lease)['renewTime']));

export const isLeaseHeldBy = (lease: KubeObject, holder: LockHolder, token: string): boolean =>
  getLeaseHolder(lease) === holder.id && lease.metadata.annotations?.[LOCK_TOKEN_ANNOTATION] === token;

const diagnoseRejectedLeasePatch = async (readLease: Lock['read'], signal: AbortSignal): Promise<LeaseRenewal> => {
  const readResult = await readLease(signal);
  if (readResult.kind !== 'ok') return { kind: 'failed', problem: readResult };
  if (readResult.value === null) return { kind: 'gone' };
  return { kind: 'lost', how: describeLeaseLoss(readResult.value) };
};

const acquireLease = async (
  cluster: Cluster,
  ref: ObjectRef,
  readLease: Lock['read'],
  clock: Clock,
  claim: LockClaim,
  signal: AbortSignal,
): Promise<LockAcquisition> => {
  let lastProblem: CallProblem = { kind: 'conflict', message: 'too many conflicts while acquiring the Lease' };
  let isNew = false;
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    const readResult = await readLease(signal);
    if (readResult.kind !== 'ok') return { kind: 'failed', problem: readResult };
    const lease = readResult.value;
    const holder = lease === null ? null : getLeaseHolder(lease);
    if (lease !== null && holder !== null && holder !== claim.holder.id) {
      const expiry = await waitForLeaseExpiry(lease, readLease, clock, signal);
      if (expiry.kind !== 'available') return expiry;
    }
    isNew = lease === null || (isNew && holder === claim.holder.id);
    const sentAt = clock.now();
    const request =
      lease === null ? buildLeaseCreateRequest(ref, claim, sentAt) : buildLeaseTakeoverPatch(ref, lease, claim, sentAt);
    const response = await cluster.send(request, { dryRun: false, signal });
    if (response.kind === 'ok') return { kind: 'acquired', sentAt, isNew };
    // After a lost response, only the next read can show whether this run holds the Lease.
    const isRetryable = response.kind === 'conflict' || response.kind === 'missing' || response.kind === 'unreachable';
    if (!isRetryable) return { kind: 'failed', problem: response };
    if (response.kind === 'unreachable') lastProblem = response;
  }
  return { kind: 'failed', problem: lastProblem };
};

/**
 * Watches another run's Lease for one full lease duration. Only a change to the Lease shows that its holder is alive.
 * Its timestamps are not used, so the clocks of two machines are never compared. Returns `held` if a live holder renews
 * or takes the Lease, and `available` if it can be taken.
 */
const waitForLeaseExpiry = async (
  lease: KubeObject,
  readLease: Lock['read'],
  clock: Clock,
  signal: AbortSignal,
): Promise<LockAcquisition | { readonly kind: 'available' }> => {
  let watchedMs = 0;
  let readAt = clock.now();
  while (watchedMs < LEASE_SECONDS * 1000) {
    try {
      await clock.sleepUntil(clock.now() + POLL_INTERVAL_MS, signal);
    } catch {
      return { kind: 'held', lease };
    }
    const readResult = await readLease(signal);
    if (readResult.kind !== 'ok') return { kind: 'failed', problem: readResult };
    const currentLease = readResult.value;
    if (currentLease === null || getLeaseHolder(currentLease) === null) return { kind: 'available' };
    if (currentLease.metadata.resourceVersion !== lease.metadata.resourceVersion)
      return { kind: 'held', lease: currentLease };
    watchedMs += Math.min(clock.now() - readAt, MAX_COUNTED_POLL_MS);
    readAt = clock.now();
  }
  return { kind: 'available' };
};

export const buildLockAnnotations = ({ holder, token }: LockClaim): Readonly<Record<string, string>> => ({
  [LOCK_TOKEN_ANNOTATION]: token,
  ...(holder.runUrl === null ? {} : { [LOCK_RUN_URL_ANNOTATION]: holder.runUrl }),
});

/** Creates the Lease or the state ConfigMap. Both name the run that holds the lock. */
export const buildClaimedCreateRequest = (
  ref: ObjectRef,
  claim: LockClaim,
  content: Record<string, Json>,
): WriteRequest => {
  const { apiVersion, kind, name, namespace } = ref;
  const metadata = { name, namespace, labels: STATE_LABELS, annotations: buildLockAnnotations(claim) };
  return { verb: 'create', ref, contentType: 'application/json', body: { apiVersion, kind, metadata, ...content } };
};

const buildLeaseCreateRequest = (ref: ObjectRef, claim: LockClaim, now: Ms): WriteRequest =>
  buildClaimedCreateRequest(ref, claim, {
    spec: {
      holderIdentity: claim.holder.id,
      leaseDurationSeconds: LEASE_SECONDS,
      acquireTime: formatMicroTime(now),
      renewTime: formatMicroTime(now),
      leaseTransitions: 0,
    },
  });

/**
 * Builds the patch that takes over a Lease. It tests the `resourceVersion`, so only one of two runs that find the same
 * dead holder wins.
 */
const buildLeaseTakeoverPatch = (ref: ObjectRef, lease: KubeObject, claim: LockClaim, now: Ms): WriteRequest => {
  const transitions = getLeaseSpec(lease)['leaseTransitions'];
  const spec = {
    holderIdentity: claim.holder.id,
    leaseDurationSeconds: LEASE_SECONDS,
    acquireTime: formatMicroTime(now),
    renewTime: formatMicroTime(now),
    leaseTransitions: (typeof transitions === 'number' ? transitions : 0) + 1,
  };
  const { [LOCK_RUN_URL_ANNOTATION]: _url, ...annotations } = lease.metadata.annotations ?? {};
  return {
    verb: 'patch',
    ref,
    contentType: 'application/json-patch+json',
    body: [
      { op: 'test', path: '/metadata/uid', value: lease.metadata.uid ?? '' },
      { op: 'test', path: '/metadata/resourceVersion', value: lease.metadata.resourceVersion ?? '' },
      { op: 'add', path: '/metadata/annotations', value: { ...annotations, ...buildLockAnnotations(claim) } },
      { op: 'add', path: '/spec', value: spec },
    ],
  };
};

export const buildConditionalDeleteRequest = (ref: ObjectRef, object: KubeObject): WriteRequest => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: {
    preconditions: { uid: object.metadata.uid ?? '', resourceVersion: object.metadata.resourceVersion ?? '' },
    propagationPolicy: 'Background',
  },
});

const deleteLease = async (
  cluster: Cluster,
  ref: ObjectRef,
  readLease: Lock['read'],
  claim: LockClaim,
  signal: AbortSignal,
): Promise<StateWriteResult> => {
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    const readResult = await readLease(signal);
    if (readResult.kind !== 'ok') return { kind: 'failed', problem: readResult };
    if (readResult.value === null) return { kind: 'saved' };
    if (!isLeaseHeldBy(readResult.value, claim.holder, claim.token)) {
      return { kind: 'lost', how: describeLeaseLoss(readResult.value) };
    }
    const response = await cluster.send(buildConditionalDeleteRequest(ref, readResult.value), {
      dryRun: false,
      signal,
    });
    if (response.kind === 'ok' || response.kind === 'missing') return { kind: 'saved' };
    if (response.kind !== 'conflict') return { kind: 'failed', problem: response };
  }
  return { kind: 'failed', problem: { kind: 'conflict', message: 'too many conflicts while deleting the Lease' } };
};
