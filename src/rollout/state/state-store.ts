import { annotationPath, jsonPatch } from '../../kube/objects/json-patch.ts';
import {
  CONFIG_MAP,
  type KubeObject,
  type ObjectRef,
  objectRef,
  type Request,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import { stateName } from '../../kube/objects/state-name.ts';
import type { Clock } from '../../ports/clock.ts';
import type { CallProblem, Cluster } from '../../ports/cluster.ts';
import type { Acquired, Holder, Saved, SavedRollout, StateStore } from '../../ports/state-store.ts';
import type { Ms } from '../../util/units.ts';
import type { Rollout } from '../model/rollout.ts';
import { commandChannel } from './commands.ts';
import {
  acquiredAt,
  createLock,
  deletion,
  holderOf,
  isHeldBy,
  LEASE_SECONDS,
  type Lock,
  lossOf,
  MANAGED_BY,
  type Renewed,
  RUN_URL,
  TOKEN,
} from './lock.ts';
import { deserialise, LARGEST_STATE_BYTES, type StateBounds, serialise, stepText } from './saved-rollout.ts';

export interface StoreOptions {
  readonly cluster: Cluster;
  readonly namespace: string;
  readonly deployment: string;
  readonly clock: Clock;
  /** Fit for a label value. */
  readonly randomToken: () => string;
  /** Kinds that a route in a saved state may have; their version does not matter. */
  readonly routeKinds: readonly ResourceKind[];
}

/**
 * State and lock of one Deployment. Every write of the state tests the lock's token, which each takeover replaces in the
 * ConfigMap before it reads the state: a run that lost the lock cannot save, whatever it believes.
 */
export const createStateStore = (options: StoreOptions): StateStore => {
  const { cluster, namespace, deployment, clock, routeKinds } = options;
  const name = stateName(deployment);
  const lock = createLock(cluster, namespace, name, clock);
  const context: Context = {
    cluster,
    clock,
    lock,
    ref: objectRef(CONFIG_MAP, namespace, name),
    bounds: { namespace, deployment, routeKinds },
  };
  let held: Held | null = null;
  let until: Ms | null = null;
  // Two that are under way could arrive in any order: what a run leaves at its end must not be what it was before.
  let lastSave: Promise<unknown> = Promise.resolve();
  const afterLast = (act: () => Promise<Saved>): Promise<Saved> => {
    const saved = lastSave.then(act);
    lastSave = saved.catch(() => undefined);
    return saved;
  };
  const withLock = async (act: (held: Held) => Promise<Renewed | Saved>): Promise<Saved> => {
    if (held === null) return { kind: 'lost', how: 'the Lease was never acquired' };
    const done = await act(held);
    // What an answer says about the lock is kept; a failure says nothing.
    if ('sentAt' in done) until = done.sentAt + LEASE_SECONDS * 1000;
    if (done.kind === 'lost' || done.kind === 'gone') until = null;
    return savedOf(done);
  };
  return {
    load: (signal) => load(context, signal),
    acquire: async (holder, signal) => {
      const claim = { holder, token: options.randomToken() };
      const { acquired, sentAt } = await acquire(context, claim, signal);
      if (acquired.kind !== 'acquired' || sentAt === null) return acquired;
      held = claim;
      until = sentAt + LEASE_SECONDS * 1000;
      return acquired;
    },
    renew: (signal) => withLock((claim) => renew(context, claim, until, signal)),
    heldUntil: () => until,
    save: (rollout, signal) => afterLast(() => withLock((claim) => save(context, claim, rollout, signal))),
    release: (keepState, signal) => {
      // Even an attempt whose answer is lost may have given it away.
      until = null;
      return withLock((claim) => release(context, claim, keepState, signal));
    },
    ...commandChannel(cluster, context.ref, clock),
  };
};

const savedOf = (renewed: Renewed | Saved): Saved => {
  if (renewed.kind === 'gone') return { kind: 'lost', how: DELETED };
  return renewed.kind === 'saved' ? { kind: 'saved' } : renewed;
};

const load = async (context: Context, signal: AbortSignal): ReturnType<StateStore['load']> => {
  const [state, lease] = await Promise.all([readState(context, signal), context.lock.read(signal)]);
  if (state.kind !== 'ok') return { kind: 'failed', problem: state };
  if (lease.kind !== 'ok') return { kind: 'failed', problem: lease };
  if (state.value === null) return { kind: 'none', lock: lease.value === null ? null : heldBy(lease.value, null) };
  const saved = savedIn(state.value, context.bounds);
  return { kind: 'open', saved, lock: lease.value === null ? null : heldBy(lease.value, saved) };
};

const heldBy = (lease: KubeObject, saved: SavedRollout | null): (Acquired & { kind: 'held' }) | null => {
  const by = holderOf(lease);
  if (by === null) return null;
  return {
    kind: 'held',
    by,
    runUrl: lease.metadata.annotations?.[RUN_URL] ?? null,
    since: acquiredAt(lease),
    step: saved?.kind === 'rollout' ? stepText(saved.rollout) : null,
  };
};

/** `sentAt`: of the request that took the Lease. */
type Taken = { readonly acquired: Acquired; readonly sentAt: Ms | null };

const acquire = async (context: Context, claim: Held, signal: AbortSignal): Promise<Taken> => {
  const locked = await context.lock.acquire(claim.holder, claim.token, signal);
  if (locked.kind === 'failed') return { acquired: locked, sentAt: null };
  if (locked.kind === 'held') {
    const state = await readState(context, signal);
    const saved = state.kind === 'ok' && state.value !== null ? savedIn(state.value, context.bounds) : null;
    const held = heldBy(locked.lease, saved);
    return {
      acquired: held ?? notTaken({ kind: 'conflict', message: 'the Lease has just been released' }),
      sentAt: null,
    };
  }
  const state = await insist(context, signal, async () => {
    const claimed = await claimState(context, claim, signal);
    return { problem: claimed.kind === 'ok' ? null : claimed, claimed };
  });
  if (state.claimed.kind !== 'ok') {
    await giveBack(context, claim, locked.isNew, signal);
    return { acquired: notTaken(state.claimed), sentAt: null };
  }
  const { value } = state.claimed;
  const rollout = value === null ? null : savedIn(value, context.bounds);
  return { acquired: { kind: 'acquired', token: claim.token, rollout }, sentAt: locked.sentAt };
};

/** Waits between attempts of what must not fail for a moment's trouble; all of them are far shorter than the Lease. */
const AGAIN_MS: readonly Ms[] = [200, 800, 2_000, 4_000];

/** Tries again while the API server cannot be reached or is busy; the last answer, whatever it is. */
const insist = async <Answer extends { readonly problem: CallProblem | null }>(
  { clock }: Context,
  signal: AbortSignal,
  ask: () => Promise<Answer>,
): Promise<Answer> => {
  let answer = await ask();
  for (const pauseMs of AGAIN_MS) {
    const kind = answer.problem?.kind;
    if (signal.aborted || (kind !== 'unreachable' && kind !== 'throttled')) break;
    await clock.sleepUntil(clock.now() + pauseMs, signal).catch(() => {});
    answer = await ask();
  }
  return answer;
};

/** The lock of a rollout that cannot begin: nobody has to wait until it runs out. */
const giveBack = (context: Context, { holder, token }: Held, isNew: boolean, signal: AbortSignal): Promise<unknown> =>
  insist(context, signal, async () => {
    const { lock } = context;
    const given = await (isNew ? lock.remove(holder, token, signal) : lock.free(holder, token, signal));
    return { problem: given.kind === 'failed' ? given.problem : null };
  });

const notTaken = (problem: CallProblem): Acquired => ({ kind: 'failed', problem });

/**
 * After its own time the Lease may be another's, and is looked at before anything is written. One that somebody deleted
 * is made again.
 */
const renew = async (context: Context, claim: Held, until: Ms | null, signal: AbortSignal): Promise<Renewed> => {
  if (until !== null && context.clock.now() >= until) {
    const owned = await stillOwned(context, claim, signal);
    if (owned !== null) return owned;
  }
  const renewed = await context.lock.renew(claim.holder, claim.token, signal);
  return renewed.kind === 'gone' ? restore(context, claim, signal) : renewed;
};

const release = async (context: Context, claim: Held, keepState: boolean, signal: AbortSignal): Promise<Saved> => {
  const { holder, token } = claim;
  const owned = await stillOwned(context, claim, signal);
  if (owned !== null) return owned;
  if (keepState) return savedOf(await context.lock.free(holder, token, signal));
  const removed = await removeState(context, claim, signal);
  return removed.kind === 'saved' ? context.lock.remove(holder, token, signal) : removed;
};

const MOST_CONFLICTS = 5;

/** What this run took the lock with. */
interface Held {
  readonly holder: Holder;
  readonly token: string;
}

interface Context {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly lock: Lock;
  readonly ref: ObjectRef;
  readonly bounds: StateBounds;
}

const DELETED = 'the Lease was deleted';

type Read = { readonly kind: 'ok'; readonly value: KubeObject | null } | CallProblem;

const readState = async ({ cluster, ref }: Context, signal: AbortSignal): Promise<Read> => {
  const found = await cluster.read(ref, signal);
  return found.kind === 'missing' ? { kind: 'ok', value: null } : found;
};

const savedIn = (configMap: KubeObject, bounds: StateBounds): SavedRollout => {
  const { data } = configMap;
  const state = typeof data === 'object' && data !== null && 'state' in data ? data.state : undefined;
  return deserialise(typeof state === 'string' ? state : undefined, bounds);
};

/** Without a Lease, the token on the ConfigMap tells whether another run has had the lock since. */
const restore = async (context: Context, { holder, token }: Held, signal: AbortSignal): Promise<Renewed> => {
  const state = await readState(context, signal);
  if (state.kind !== 'ok') return { kind: 'failed', problem: state };
  const isOurs = state.value?.metadata.annotations?.[TOKEN] === token;
  return isOurs ? context.lock.restore(holder, token, signal) : { kind: 'gone' };
};

const annotationsOf = ({ holder, token }: Held): Readonly<Record<string, string>> => ({
  [TOKEN]: token,
  ...(holder.runUrl === null ? {} : { [RUN_URL]: holder.runUrl }),
});

/** Puts the token on the ConfigMap, so that nobody else saves from here on; its answer is the last state there was. */
const claimState = async (context: Context, claim: Held, signal: AbortSignal): Promise<Read> => {
  for (let conflicts = 0; conflicts < MOST_CONFLICTS; conflicts += 1) {
    const found = await readState(context, signal);
    if (found.kind !== 'ok' || found.value === null) return found;
    const { uid, resourceVersion, annotations } = found.value.metadata;
    const claimed = await context.cluster.send(
      jsonPatch(context.ref, [
        { op: 'test', path: '/metadata/uid', value: uid ?? '' },
        { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion ?? '' },
        { op: 'add', path: '/metadata/annotations', value: { ...annotations, ...annotationsOf(claim) } },
      ]),
      { dryRun: false, signal },
    );
    if (claimed.kind !== 'conflict' && claimed.kind !== 'missing') return claimed;
  }
  return { kind: 'conflict', message: 'too many conflicts while claiming the state ConfigMap' };
};

const save = async (context: Context, claim: Held, rollout: Rollout, signal: AbortSignal): Promise<Saved> => {
  const state = serialise(rollout, claim.holder);
  const size = Buffer.byteLength(state);
  if (size > LARGEST_STATE_BYTES) {
    const message = `the state is ${size} bytes, which exceeds the limit of ${LARGEST_STATE_BYTES} for its ConfigMap`;
    return { kind: 'failed', problem: { kind: 'invalid', message, causes: [] } };
  }
  const data = { state, ...holdOf(rollout) };
  const write = jsonPatch(context.ref, [
    { op: 'test', path: annotationPath(TOKEN), value: claim.token },
    { op: 'add', path: '/data', value: data },
  ]);
  for (let conflicts = 0; conflicts < MOST_CONFLICTS; conflicts += 1) {
    const saved = await context.cluster.send(write, { dryRun: false, signal });
    if (saved.kind === 'ok') return { kind: 'saved' };
    if (saved.kind !== 'conflict' && saved.kind !== 'missing') return { kind: 'failed', problem: saved };
    const owned = await stillOwned(context, claim, signal);
    if (owned !== null) return owned;
    const made = saved.kind === 'missing' ? await create(context, claim, data, signal) : null;
    if (made !== null && made.kind !== 'conflict') return made.kind === 'ok' ? { kind: 'saved' } : failed(made);
    const claimed = await claimState(context, claim, signal);
    if (claimed.kind !== 'ok') return failed(claimed);
  }
  return failed({ kind: 'conflict', message: 'too many conflicts while saving the state ConfigMap' });
};

type Data = Readonly<Record<string, string>>;

/**
 * For how many seconds the watchdog leaves a rollout alone that was left on purpose: it reads no JSON, and has a clock of its
 * own. A word in place of the number is for good: a person was called, and there may be no stable to go back to.
 */
const holdOf = ({ phase, paused, plan, finishedAt }: Rollout): Data => {
  if (phase === 'halted') return { hold: 'halted' };
  if (phase !== 'left' || paused === null) return {};
  const left = paused.since + plan.conduct.holdMs - (finishedAt ?? paused.since);
  return { hold: String(Math.max(0, Math.ceil(left / 1000))) };
};

type NotSaved = Exclude<Saved, { kind: 'saved' }>;

const failed = (problem: CallProblem): NotSaved => ({ kind: 'failed', problem });

/** The Lease decides who may repair a ConfigMap that is gone or carries another token. null: this run. */
const stillOwned = async (context: Context, claim: Held, signal: AbortSignal): Promise<NotSaved | null> => {
  const lease = await context.lock.read(signal);
  if (lease.kind !== 'ok') return failed(lease);
  if (lease.value === null) {
    const restored = await restore(context, claim, signal);
    if (restored.kind === 'gone') return { kind: 'lost', how: DELETED };
    return restored.kind === 'saved' ? null : restored;
  }
  if (isHeldBy(lease.value, claim.holder, claim.token)) return null;
  return { kind: 'lost', how: lossOf(lease.value) };
};

const create = (context: Context, claim: Held, data: Data, signal: AbortSignal) => {
  const { ref } = context;
  const request: Request = {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: { name: ref.name, namespace: ref.namespace, labels: MANAGED_BY, annotations: annotationsOf(claim) },
      data,
    },
  };
  return context.cluster.send(request, { dryRun: false, signal });
};

/** Before the Lease: as long as there is a state, somebody holds it. */
const removeState = async (context: Context, claim: Held, signal: AbortSignal): Promise<Saved> => {
  for (let conflicts = 0; conflicts < MOST_CONFLICTS; conflicts += 1) {
    const found = await readState(context, signal);
    if (found.kind !== 'ok') return failed(found);
    if (found.value === null) return { kind: 'saved' };
    if (found.value.metadata.annotations?.[TOKEN] !== claim.token) {
      const owned = await stillOwned(context, claim, signal);
      if (owned !== null) return owned;
    }
    const answer = await context.cluster.send(deletion(context.ref, found.value), { dryRun: false, signal });
    if (answer.kind === 'ok' || answer.kind === 'missing') return { kind: 'saved' };
    if (answer.kind !== 'conflict') return failed(answer);
  }
  return failed({ kind: 'conflict', message: 'too many conflicts while deleting the state ConfigMap' });
};
