import { isObject } from '../../sandbox/cluster/objects.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import type { RunRecord, ScheduleTrace } from '../trace.ts';
import { formatElapsedSeconds, isClusterReachable, targetsManagedObject } from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

interface PatchOperation {
  readonly op: string;
  readonly path: string;
  readonly value?: unknown;
}

const getPatchOperations = ({ body }: AuditEntry): readonly PatchOperation[] =>
  Array.isArray(body) ? (body as unknown as readonly PatchOperation[]) : [];

const formatApiCall = ({ user, verb, resource, name }: AuditEntry): string => `${user}: ${verb} ${resource} ${name}`;
const isSuccessfulCall = ({ code }: AuditEntry): boolean => code >= 200 && code < 300;
const listSuccessfulWrites = ({ writes }: ScheduleTrace): readonly AuditEntry[] => writes.filter(isSuccessfulCall);

const runsNeverInterleaveWrites: Invariant = {
  description: 'two runs never interleave their writes',
  findViolation: (trace) => {
    const objectWrites = listSuccessfulWrites(trace).filter(targetsManagedObject);
    const turns = objectWrites.filter(({ user }, index) => user !== objectWrites[index - 1]?.user);
    return findFirstViolation(turns, (turn) => {
      const laterTurn = turns.find(({ user, at }) => user === turn.user && at > turn.at);
      return laterTurn === undefined ? null : `${formatApiCall(laterTurn)}, after another run had written`;
    });
  },
};

/** A run acquires the Lease by creating it or by writing its whole spec. A renewal only writes the renew time. */
const isLockAcquisition = (call: AuditEntry): boolean =>
  call.resource === 'leases' &&
  (call.verb === 'create' || getPatchOperations(call).some(({ op, path }) => op !== 'test' && path === '/spec'));

const onlyLockHolderWrites: Invariant = {
  description: 'only the run that holds the lock writes',
  findViolation: (trace) => {
    const writes = listSuccessfulWrites(trace);
    return findFirstViolation(writes.filter(targetsManagedObject), (call) => {
      const holder = writes.findLast((write) => isLockAcquisition(write) && write.at <= call.at)?.user;
      return holder === call.user ? null : `${formatApiCall(call)}, while ${holder ?? 'nobody'} held the lock`;
    });
  },
};

const FENCING_PATH_PREFIX = 'canary-rollout.github.io~1';
const RESOURCE_VERSION_PATH = '/metadata/resourceVersion';

/**
 * A patch must test a fencing token, or the resourceVersion of an object that has no token yet. A delete must have a
 * uid precondition.
 */
const isGuardedWrite = (call: AuditEntry): boolean => {
  if (call.verb === 'create') return true;
  if (call.verb === 'delete') return /"preconditions":\{"uid":"[^"]/.test(JSON.stringify(call.body));
  const metadata = isObject(call.body) ? call.body['metadata'] : null;
  if (isObject(metadata)) return typeof metadata['resourceVersion'] === 'string';
  return getPatchOperations(call).some(
    ({ op, path }) => op === 'test' && (path.includes(FENCING_PATH_PREFIX) || path === RESOURCE_VERSION_PATH),
  );
};

const everyWriteIsGuarded: Invariant = {
  description: 'every patch and delete is guarded by a fencing token, a resourceVersion or a uid',
  findViolation: ({ writes }) =>
    findFirstViolation(writes.filter(targetsManagedObject), (call) =>
      isGuardedWrite(call) ? null : `${formatApiCall(call)} has no precondition`,
    ),
};

const isRunAlive = ({ startedAt, endedAt, interrupted }: RunRecord, at: number): boolean =>
  at > startedAt && at < (interrupted?.at ?? endedAt);

const isLockRelease = (call: AuditEntry): boolean =>
  call.verb === 'delete' ||
  getPatchOperations(call).some(({ op, path }) => op === 'remove' && path === '/spec/holderIdentity');

const liveLockIsNotStolen: Invariant = {
  description: 'no run takes the lock from a run that is still alive',
  findViolation: (trace) => {
    if (!isClusterReachable(trace.schedule)) return null;
    const leases = listSuccessfulWrites(trace).filter(({ resource }) => resource === 'leases');
    return findFirstViolation(leases.filter(isLockAcquisition), (acquisition) => {
      const last = leases.findLast(({ at }) => at < acquisition.at);
      if (last === undefined || isLockRelease(last)) return null;
      const previousHolder = trace.runs.find(({ name }) => name === last.user && name !== acquisition.user);
      return previousHolder !== undefined && isRunAlive(previousHolder, acquisition.at)
        ? `${acquisition.user} took the lock from ${previousHolder.name}`
        : null;
    });
  },
};

/** A run renews its Lease every ten seconds, and the Lease lasts for thirty. */
const MAX_RENEWAL_GAP_MS = 15_000;

const liveRunRenewsLock: Invariant = {
  description: 'a run that is alive keeps renewing its Lease',
  findViolation: (trace) => {
    if (!isClusterReachable(trace.schedule)) return null;
    const leases = listSuccessfulWrites(trace).filter(({ resource }) => resource === 'leases');
    return findFirstViolation(listSuccessfulWrites(trace).filter(targetsManagedObject), (call) => {
      const last = leases.findLast(({ user, at }) => user === call.user && at <= call.at)?.at ?? call.at;
      return call.at - last <= MAX_RENEWAL_GAP_MS
        ? null
        : `${formatApiCall(call)}, ${formatElapsedSeconds(call.at - last)} after its last Lease renewal`;
    });
  },
};

export const LOCK_INVARIANTS: readonly Invariant[] = [
  runsNeverInterleaveWrites,
  onlyLockHolderWrites,
  liveLockIsNotStolen,
  liveRunRenewsLock,
  everyWriteIsGuarded,
];
