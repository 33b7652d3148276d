import type { StateStore } from '../../ports/state-store.ts';
import { type Ms, ok, problem } from '../../util/units.ts';
import type { Failover } from '../machine/phases/failover.ts';
import { reopen } from '../machine/reopen.ts';
import { isTerminal } from '../machine/stage.ts';
import { failOver, isStableGone } from '../machine/transitions.ts';
import type { Command } from '../model/command.ts';
import type { Reason } from '../model/reason.ts';
import type { Event, Observation, Rollout } from '../model/rollout.ts';
import type { Until } from '../model/spec.ts';
import { kindOf } from '../model/workload-kind.ts';
import { contextOf, type Dependencies, type ReconcileContext, workloadFor } from './context.ts';
import { holdsLock, releaseLock } from './lease.ts';
import { EMPTY_CACHE, readAll } from './observe.ts';
import { retry } from './retry.ts';
import { write } from './write.ts';

/** The lease of a dead run is watched for its whole duration before it is taken. */
const ACQUIRE_MS = 120_000;
const CLAIM_MS = 15_000;
const CLAIM_RETRIES = { tries: 3, pauseMs: 1_000 } as const;
const READ_MS = 10_000;

/** What becomes of a rollout that is taken over, once its state is known. */
export interface Opening {
  /** Why it must not go on; null: it goes on. */
  readonly why: Reason | null;
  /** It is opened for one look at the metrics only. */
  readonly checks?: boolean;
  /** What the job was asked to do with it. */
  readonly command?: Command | null;
  /** Where this job is to end; null: where the rollout itself says. */
  readonly until?: Until | null;
  /** With `checks`: what it stays paused by, where it is not paused yet. */
  readonly pausedBy?: string;
  /** With `checks`: a halted rollout whose traffic goes to the side that has pods. */
  readonly failover?: { readonly stage: Failover; readonly arms: Arms };
}

export interface Held {
  readonly kind: 'held';
  readonly by: string;
  readonly runUrl: string | null;
  readonly since: string | null;
  readonly step: string | null;
}

export interface Taken {
  readonly kind: 'taken';
  readonly context: ReconcileContext;
  readonly rollout: Rollout;
  /** Commands that were waiting, to be fed to the loop first. */
  readonly first: readonly Event[];
}

export type TakenOver =
  | { readonly kind: 'none' }
  | Held
  /** `canRetry`: asking again later may help. */
  | { readonly kind: 'failed'; readonly why: string; readonly canRetry: boolean }
  /** It was not to be opened, for this reason, and is as it was. */
  | { readonly kind: 'declined'; readonly why: string }
  | Taken;

/** Why a rollout is left alone once its state is known. */
export interface Declined {
  readonly declined: string;
}

type TakeOver = Pick<Dependencies, 'holder' | 'clock' | 'routers'> & { readonly store: StateStore };

/**
 * Takes the lock of a rollout that somebody left open, loads it and writes the new holder mark on all its objects, before
 * anything else. The state is hostile until the store has checked it.
 */
export const takeOver = async <Input extends TakeOver>(
  input: Input,
  opening: (saved: Rollout) => Opening | Declined,
  connect: (input: Input, saved: Rollout, token: string) => ReconcileContext | null,
): Promise<TakenOver> => {
  const acquired = await input.store.acquire(input.holder, AbortSignal.timeout(ACQUIRE_MS));
  if (acquired.kind === 'held') return acquired;
  if (acquired.kind === 'failed') return { kind: 'failed', why: acquired.problem.message, canRetry: true };
  const saved = acquired.rollout;
  // Tried once: the post step has little time, and retries the whole takeover.
  const release = (state: 'keep' | 'delete'): Promise<unknown> => releaseLock(input, state, 1);
  if (saved === null) {
    await release('delete');
    return { kind: 'none' };
  }
  if (saved.kind === 'unreadable') {
    await release('keep');
    return { kind: 'failed', why: `The state of an earlier rollout is unusable: ${saved.why}`, canRetry: false };
  }
  const rollout = withStableRequirement(saved.rollout, input.routers);
  const how = opening(rollout);
  if ('declined' in how) {
    await release('keep');
    return { kind: 'declined', why: how.declined };
  }
  const context = connect(input, rollout, acquired.token);
  if (context === null || (isTerminal(rollout.phase) && rollout.reopensAs === null)) {
    await release('keep');
    return { kind: 'failed', why: endedText(rollout), canRetry: false };
  }
  if (await hasNoStable(context, rollout, how)) {
    await release('keep');
    return { kind: 'declined', why: noStableText(rollout) };
  }
  const taken = await openAgain(context, rollout, how);
  if (typeof taken !== 'string') return taken;
  // The next one must not have to wait for this run's lease.
  await release('keep');
  return { kind: 'failed', why: `Could not take over an earlier rollout: ${taken}`, canRetry: true };
};

/**
 * A state that an earlier release saved does not say whether its router needs a ready stable. The router's default applies.
 */
const withStableRequirement = (saved: Rollout, routers: TakeOver['routers']): Rollout => {
  const { plan } = saved;
  const needsReadyStable = routers.find(({ name }) => name === plan.target.router)?.abilities.needsReadyStable;
  if (needsReadyStable === undefined || plan.abilities.needsReadyStable !== undefined) return saved;
  return { ...saved, plan: { ...plan, abilities: { ...plan.abilities, needsReadyStable } } };
};

/**
 * A rollback is sent without a read, so that nothing delays it. Where a rollout has stood for a while, stable may be gone, and
 * a rollback would take users from the last pods that answer.
 */
const hasNoStable = async (context: ReconcileContext, saved: Rollout, { why, command }: Opening): Promise<boolean> => {
  const isForward = saved.committedAt === null && saved.reopensAs !== null && saved.reopensAs !== 'rolling-back';
  if (!isForward || (why === null && command?.name !== 'abort') || !kindOf(saved.plan.target).updatesStable)
    return false;
  return isStableGone(saved, await peekArms(context, saved));
};

const noStableText = ({ plan: { target } }: Rollout): string =>
  `Deployment ${target.deployment} has no pods to take the traffic, so the canary keeps serving. Restore stable, then run \`command: abort\``;

/** With the adapters that the saved plan names; null when this version does not have them. */
export const reconnect = (
  dependencies: Dependencies & { readonly store: StateStore },
  { plan }: Rollout,
  token: string,
): ReconcileContext | null => {
  const router = dependencies.routers.find(({ name }) => name === plan.target.router);
  if (router === undefined || workloadFor(dependencies, plan) === null) return null;
  return contextOf(dependencies, dependencies.store, plan, router, token);
};

const openAgain = async (context: ReconcileContext, saved: Rollout, opening: Opening): Promise<Taken | string> => {
  const { clock, store } = context;
  // A command that nobody was there for is acted on before anything else.
  const pending = await store.pending(AbortSignal.timeout(READ_MS)).catch(() => null);
  const waiting = pending?.kind === 'ok' && pending.value !== null ? [pending.value] : [];
  const commands = opening.command == null ? waiting : [...waiting, opening.command];
  const rollout = opened(saved, opening, clock.now());
  const refused = await claim(context, rollout);
  if (refused !== null) return refused;
  const now = clock.now();
  return { kind: 'taken', context, rollout, first: commands.map((command) => ({ kind: 'commanded', now, command })) };
};

const opened = (saved: Rollout, { why, checks = false, until, pausedBy, failover }: Opening, now: Ms): Rollout => {
  const reopened = reopen(saved, why, now);
  const paused = reopened.paused ?? (pausedBy === undefined ? null : { by: pausedBy, since: now });
  const rollout = { ...reopened, checks, paused };
  if (failover !== undefined) return failOver(rollout, failover.stage, failover.arms, now);
  return until == null ? rollout : endingAt(rollout, until);
};

const endingAt = (rollout: Rollout, until: Until): Rollout => ({
  ...rollout,
  plan: { ...rollout.plan, conduct: { ...rollout.plan.conduct, until } },
  untilReached: false,
});

/** Nothing has returned the traffic yet: one lost request must not be the end of it. null: claimed, else why not. */
const claim = async (context: ReconcileContext, rollout: Rollout): Promise<string | null> => {
  const intent = rollout.committedAt === null ? 'claim' : 'hold';
  const why = await retry<string | null>(context.clock, CLAIM_RETRIES, async (isRetry) => {
    const signal = AbortSignal.timeout(CLAIM_MS);
    // Three attempts can take longer than a lease lasts; a token written after that could be a successor's.
    const renewed = isRetry ? await context.store.renew(signal) : null;
    if (renewed?.kind === 'lost') return ok(renewed.how);
    const options = { signal, remember: () => undefined, isWanted: () => holdsLock(context) };
    const outcome = await write(context, rollout, { kind: intent }, EMPTY_CACHE, options);
    if (outcome.kind === 'done') return ok(null);
    return outcome.kind === 'refused' && outcome.final ? ok(outcome.reason) : problem(outcome.reason);
  });
  return why.ok ? why.value : why.problem;
};

const endedText = ({ phase, plan }: Rollout): string =>
  isTerminal(phase)
    ? `An earlier rollout ended (${phase}) and left its state behind. Delete ConfigMap canary-rollout-${plan.target.deployment}`
    : 'An earlier rollout uses a router that this version of the action does not support';

// One read of both arms of an orphaned rollout. It needs no lock, and writes nothing.

type Arms = Pick<Observation, 'stable' | 'canary'>;

/** null: the cluster did not answer. */
export const peekArms = async (
  { cluster, workload }: Pick<ReconcileContext, 'cluster' | 'workload'>,
  { plan: { target } }: Rollout,
): Promise<Arms | null> => {
  const read = await readAll(cluster, workload.reads(target, true), AbortSignal.timeout(READ_MS));
  return read.kind === 'read' ? workload.observe(read.seen, target) : null;
};
