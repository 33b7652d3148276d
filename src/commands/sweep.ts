import type { OpenRollout, StateStore } from '../ports/state-store.ts';
import { canBeUndone, refusal } from '../rollout/machine/commands.ts';
import { heldUntil } from '../rollout/machine/held-canary.ts';
import { failoverFor } from '../rollout/machine/phases/failover.ts';
import { isOldVersion } from '../rollout/machine/phases/in-place.ts';
import { reopen } from '../rollout/machine/reopen.ts';
import type { RolloutEntry } from '../rollout/model/outcome.ts';
import type { Reason } from '../rollout/model/reason.ts';
import type { ArmStatus, Rollout } from '../rollout/model/rollout.ts';
import { workloadFor } from '../rollout/reconciler/context.ts';
import { type Released, reconcileToEnd, released } from '../rollout/reconciler/run-to-end.ts';
import { type Declined, type Opening, peekArms, reconnect, takeOver } from '../rollout/reconciler/takeover.ts';
import { formatTime } from '../util/format.ts';
import { LOST } from './recovery.ts';
import { type Control, entryOf, targetsOf } from './steer.ts';

/** Each watches a Lease for 30s and then reconciles: concurrently, but not a whole large cluster at once. */
const AT_ONCE = 8;

/**
 * `sweep`: recovers orphaned rollouts. One whose runner died is rolled back, past the point of no return
 * finished; one that is paused is analysed over the time since somebody last looked, and ends when its hold is over. One
 * that a run controls is left alone, and so is a halted one while its users are served. Stored requests are never carried out: everything is
 * planned anew from names and kinds.
 */
export const sweep = async (input: Control): Promise<Released> => {
  const listed = await targetsOf(input);
  if ('outcome' in listed) return listed;
  const entries: RolloutEntry[] = [];
  const queue = [...listed.targets];
  const work = async (): Promise<void> => {
    for (let target = queue.shift(); target !== undefined; target = queue.shift()) {
      const entry = await sweepOne(input, target);
      if (entry !== null) entries.push(entry);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const unsafe = entries.filter(({ failed }) => failed).length;
  const reason =
    unsafe === 0
      ? ({ code: 'swept', text: sweptText(entries.length), metric: null } as const)
      : ({
          code: 'sweep-failed',
          text: `${unsafe} of ${entries.length} rollouts could not be recovered`,
          metric: null,
        } as const);
  return released({ kind: 'accepted', reason, rollouts: entries, failed: unsafe > 0 });
};

const sweptText = (count: number): string =>
  count === 0 ? 'No rollout is in progress' : count === 1 ? 'Checked 1 rollout' : `Checked ${count} rollouts`;

const sweepOne = async (input: Control, target: OpenRollout): Promise<RolloutEntry | null> => {
  if (target.lockOnly === true) return sweepLock(input, target);
  const before = await entryOf(input, target);
  if (before?.rollout == null) return before;
  const deps = { ...input, store: input.storeOf(target), log: naming(input, target) };
  const until = heldUntil(before.rollout);
  if (until !== null && input.clock.now() < until && !(await isAborted(deps.store)))
    return { ...before, note: `The failed canary is kept for debugging until ${formatTime(until)}` };
  const halted = waitsForPerson(before.rollout) ? before.rollout : null;
  const rescue = halted === null ? null : await rescueOf(deps, halted);
  if (halted !== null && rescue === null) return { ...before, ...CALLS };
  const taken = await takeOver(
    deps,
    (saved) => (saved.finishedAt === halted?.finishedAt && rescue) || openingOf(saved),
    reconnect,
  );
  if (taken.kind === 'none') return null;
  if (taken.kind === 'held') return { ...before, lock: 'held', runUrl: taken.runUrl, note: 'A run controls it' };
  if (taken.kind !== 'taken') return { ...before, lock: 'free', note: taken.why, failed: true };
  const { outcome } = await reconcileToEnd(deps, taken.context, taken.rollout, taken.first);
  const after = outcome.kind === 'finished' ? outcome.rollout : taken.rollout;
  return { ...before, rollout: after, lock: 'free', note: noteOf(after), failed: after.phase === 'halted' };
};

/** A lock without a state is taken over once it is no longer renewed, and removed. */
const sweepLock = async (input: Control, { namespace, deployment }: OpenRollout): Promise<RolloutEntry> => {
  const deps = { ...input, store: input.storeOf({ namespace, deployment }) };
  const taken = await takeOver(deps, () => ({ declined: 'A run has just started' }), reconnect);
  const entry = { namespace, deployment, rollout: null, runUrl: null, failed: false } as const;
  if (taken.kind === 'held') return { ...entry, lock: 'held', runUrl: taken.runUrl, note: 'A run has just started' };
  if (taken.kind === 'failed') return { ...entry, lock: 'free', note: taken.why, failed: true };
  if (taken.kind !== 'none') return { ...entry, lock: 'free', note: 'A rollout has just started. Run the sweep again' };
  return { ...entry, lock: 'free', note: 'Removed the stale lock of a run that ended before its rollout started' };
};

/** Several are driven side by side: each line says which one it is about. */
const naming =
  ({ log }: Control, { namespace, deployment }: OpenRollout): Control['log'] =>
  (entry) =>
    log({ ...entry, group: 'Sweep', text: `${namespace}/${deployment}: ${entry.text}` });

/** Past the point of no return the healthy copy serves; each new attempt would put users on the other one again. */
const waitsForPerson = ({ phase, committedAt }: Rollout): boolean => phase === 'halted' && committedAt !== null;

/** Told again and again until somebody has come. */
const CALLS = { note: 'Halted. Manual action is required', failed: true } as const;

const READ_MS = 10_000;

const isAborted = async (store: StateStore): Promise<boolean> => {
  const pending = await store.pending(AbortSignal.timeout(READ_MS));
  return pending.kind === 'ok' && pending.value?.name === 'abort';
};

const HOTFIX: Reason = {
  code: 'stable-changed',
  text: 'Another version was deployed to stable after the halt',
  metric: null,
};

/** Ready with a version that is neither the old one, nor the released one, nor one that it had at the halt. */
const isHotfix = ({ plan, observation }: Rollout, stable: ArmStatus | null): boolean => {
  if (stable === null || !stable.rolledOut || stable.ready === 0 || stable.isReleased === true) return false;
  const before = observation?.stable;
  return !isOldVersion(plan, stable) && (before?.version ?? before?.template) !== (stable.version ?? stable.template);
};

/** What a sweep does for a halted promotion: a command that waits, a hotfix, or users without pods. null: nothing. */
const rescueOf = async (input: Control & { readonly store: StateStore }, halted: Rollout): Promise<Opening | null> => {
  const pending = await input.store.pending(AbortSignal.timeout(READ_MS));
  const command = pending.kind === 'ok' ? pending.value : null;
  if (command !== null && refusal(reopen(halted, null, input.clock.now()), command) === null) return { why: null };
  const workload = workloadFor(input, halted.plan);
  const arms = workload === null || !canBeUndone(halted) ? null : await peekArms({ ...input, workload }, halted);
  if (arms === null) return null;
  if (isHotfix(halted, arms.stable)) return { why: HOTFIX };
  const stage = failoverFor(halted, arms);
  return stage === null ? null : { why: null, checks: true, failover: { stage, arms } };
};

const openingOf = (saved: Rollout): Opening | Declined => {
  if (waitsForPerson(saved)) return { declined: CALLS.note };
  const isPaused = saved.phase === 'left' || saved.paused !== null;
  return isPaused ? { why: null, checks: true } : { why: LOST };
};

const noteOf = ({ phase, reason, metrics, committedAt, traffic }: Rollout): string => {
  switch (phase) {
    case 'promoted':
      return 'Promotion finished';
    case 'rolled-back':
      return `Rolled back: ${reason?.text ?? ''}`;
    case 'left':
      if (committedAt !== null && traffic.wanted.canary === 0)
        return 'Waiting for the deploy step. The canary had no ready pods, so stable has all traffic';
      return metrics.some(({ noDataSince }) => noDataSince !== null)
        ? 'Paused. There was no data to analyse'
        : 'Paused. The canary is healthy';
    default:
      if (reason?.code === 'release-incomplete') return `Stable has the new version and all traffic. ${reason.text}`;
      return `Could not be recovered: ${reason?.text ?? ''}`;
  }
};
