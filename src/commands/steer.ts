import { missingProvider } from '../analysis/providers/planned-buckets.ts';
import type { Sender } from '../ports/host.ts';
import type { ListOpen, OpenRollout, SavedRollout, StateStore } from '../ports/state-store.ts';
import { refusal, refusalText } from '../rollout/machine/commands.ts';
import { cannotEndThere } from '../rollout/machine/gates.ts';
import { heldUntil } from '../rollout/machine/held-canary.ts';
import { reopen } from '../rollout/machine/reopen.ts';
import { type Command, type CommandName, stepCommandId, wasGiven } from '../rollout/model/command.ts';
import type { RolloutEntry, Subject } from '../rollout/model/outcome.ts';
import { refused as refusedBy, rejection } from '../rollout/model/rejection.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { arrivalOf, isOfAnotherRun, isRerun, isSameRun, type RunAttempt, runText } from '../rollout/model/run-order.ts';
import type { ControlSpec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { lacksJobs } from '../rollout/reconciler/jobs.ts';
import { readLastRelease } from '../rollout/reconciler/last-release.ts';
import { type Released, reconcileToEnd, released } from '../rollout/reconciler/run-to-end.ts';
import { lackingInputs } from '../rollout/reconciler/sampling.ts';
import { type Declined, type Opening, reconnect, takeOver } from '../rollout/reconciler/takeover.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import type { Ms } from '../util/units.ts';

/** Everything a command on open rollouts works with. */
export interface Control extends Dependencies, Sender {
  readonly spec: ControlSpec;
  readonly storeOf: (target: OpenRollout) => StateStore;
  readonly listOpen: ListOpen;
}

const LOAD_MS = 30_000;

/** `status`: every open rollout as it is saved, and the run that controls it. Writes nothing. */
export const status = async (input: Control): Promise<Released> => {
  const listed = await targetsOf(input);
  if ('outcome' in listed) return listed;
  const entries = await Promise.all(listed.targets.map((target) => entryOf(input, target)));
  const rollouts = entries.filter((entry) => entry !== null);
  const some = rollouts.length === 1 ? '1 rollout is' : `${rollouts.length} rollouts are`;
  const text = rollouts.length === 0 ? 'No rollout is in progress' : `${some} in progress`;
  return released({ kind: 'accepted', reason: { code: 'listed', text, metric: null }, rollouts, failed: false });
};

/** The rollouts that `status` and `sweep` are about: one, those of a namespace, or all. */
export const targetsOf = async (input: Control): Promise<{ readonly targets: readonly OpenRollout[] } | Released> => {
  const { deployment } = input.spec;
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  if (deployment !== null) return { targets: [{ namespace, deployment }] };
  const found = await input.listOpen(namespace === '*' ? null : namespace, AbortSignal.timeout(LOAD_MS));
  if (found.kind === 'ok') return { targets: found.value };
  const where = namespace === '*' ? 'ConfigMaps in all namespaces' : `ConfigMaps in ${namespace}`;
  return released(refusedBy([problemFinding(found, where, input.cluster.server)], subjectOf(input)));
};

/** null: none is open there. */
export const entryOf = async (input: Control, target: OpenRollout): Promise<RolloutEntry | null> => {
  const found = await input.storeOf(target).load(AbortSignal.timeout(LOAD_MS));
  if (found.kind === 'none') return null;
  const entry = { ...target, rollout: null, lock: 'free', runUrl: null, note: null, failed: false } as const;
  if (found.kind === 'failed') return { ...entry, note: found.problem.message, failed: true };
  const { saved, lock } = found;
  const seen = { ...entry, lock: lock === null ? 'free' : 'held', runUrl: lock?.runUrl ?? null } as const;
  return saved.kind === 'rollout'
    ? { ...seen, rollout: saved.rollout, runUrl: seen.runUrl ?? saved.rollout.plan.run.url }
    : { ...seen, note: `Its state is unusable: ${saved.why}`, failed: true };
};

const subjectOf = ({ spec, cluster }: Control): Subject => ({
  namespace: spec.namespace ?? cluster.defaultNamespace,
  deployment: spec.deployment ?? '',
  images: [],
});

// --- pause, resume, promote, abort ----------------------------------------------

interface Steer {
  readonly input: Control;
  readonly name: CommandName;
  readonly run: RunAttempt;
  readonly target: OpenRollout;
  readonly store: StateStore;
}

/**
 * One command on one rollout: handed to the run that holds the lock, which acts within 2 s; with no live holder this job
 * takes the lock and reconciles the rollout itself. Without a readable state, the command is for `external`, which
 * answers null unless a controller owns the workload.
 */
export const steer = async (
  asked: Control,
  name: CommandName,
  run: RunAttempt,
  external: () => Promise<Released | null>,
): Promise<Released> => {
  const input = { ...asked, commandId: stepCommandId(asked.commandId, run) };
  const namespace = input.spec.namespace ?? input.cluster.defaultNamespace;
  const target = { namespace, deployment: input.spec.deployment ?? '' };
  const steering: Steer = { input, name, run, target, store: input.storeOf(target) };
  const found = await steering.store.load(AbortSignal.timeout(LOAD_MS));
  if (found.kind === 'failed') {
    const followed = found.problem.kind === 'forbidden' ? await external() : null;
    return (
      followed ??
      released(refusedBy([problemFinding(found.problem, 'the rollout', input.cluster.server)], subjectOf(input)))
    );
  }
  const rollout = found.kind === 'open' && found.saved.kind === 'rollout' ? found.saved.rollout : null;
  const isForeign = rollout !== null && isForeignTo(steering, rollout);
  if ((isForeign || (found.kind === 'none' && isRerun(run))) && (await wasPromoted(steering)))
    return promotedBefore(steering);
  if (found.kind === 'none') return (await external()) ?? rejectedWith(input, 'no-rollout', noRollout(target));
  if (rollout !== null && found.lock !== null && wasGiven(rollout, name, run)) return reconcileHere(steering);
  const wrong = whyNot(steering, found.saved, found.lock !== null);
  if (wrong !== null) return rejectedWith(input, 'command-refused', refusalText(wrong));
  const goesOn = rollout !== null && found.lock === null && (name === 'resume' || name === 'promote');
  const lacking = goesOn ? await input.application?.lacks(rollout) : null;
  if (lacking != null) return rejectedWith(input, 'command-refused', lacking);
  return found.lock === null ? reconcileHere(steering) : hand(steering);
};

/** What `resume` and `promote` ask for was done: by an earlier attempt, a sweep or the next release. */
const wasPromoted = async ({ input, name, run, target }: Steer): Promise<boolean> => {
  if (name !== 'resume' && name !== 'promote') return false;
  const refs = input.workloads.map((workload) => workload.stable(target.namespace, target.deployment));
  const records = await Promise.all(refs.map((ref) => readLastRelease(input.cluster, ref)));
  return records.some((last) => isSameRun(run, last) && last.isRollback !== true);
};

const promotedBefore = ({ input }: Steer): Released => {
  const reason = {
    code: 'already-running',
    text: "This run's release is already promoted",
    metric: null,
  } as const;
  return released({ kind: 'unchanged', reason, subject: subjectOf(input), findings: [] });
};

/** A newer run may abort a halted rollout, as its release would. */
const isForeignTo = ({ run, name }: Steer, { plan, phase }: Rollout): boolean =>
  isOfAnotherRun(run, plan.run) && !(name === 'abort' && phase === 'halted' && arrivalOf(run, plan.run) === 'in-order');

const foreignText = (steering: Steer, rollout: Rollout): string | null =>
  isForeignTo(steering, rollout)
    ? `this job belongs to ${runText(steering.run)}, and the open rollout to ${runText(rollout.plan.run)}. To ${steering.name} that rollout, use its own run, a manual dispatch or a comment`
    : null;

const rejectedWith = (input: Control, code: 'no-rollout' | 'command-refused' | 'lock-held', text: string): Released =>
  released(rejection(code, text, subjectOf(input)));

const noRollout = ({ namespace, deployment }: OpenRollout): string =>
  `No rollout of ${namespace}/${deployment} is in progress. To undo a promoted release, run \`command: rollback\``;

/** Checks that need no write. A live lock holder has a newer state than the saved one. */
const whyNot = (steering: Steer, saved: SavedRollout, isHeld: boolean): string | null => {
  if (saved.kind === 'unreadable') return `the rollout state is unusable: ${saved.why}`;
  if (!isHeld) return whyNotReconcile(steering, saved.rollout);
  const { mayNotSteer, spec } = steering.input;
  const isForDriver = 'another run controls the rollout, and `until` applies only to the job that controls it';
  return (
    foreignText(steering, saved.rollout) ?? mayNotSteer(saved.rollout) ?? (spec.until === null ? null : isForDriver)
  );
};

/** Why this job cannot reconcile the rollout as far as its command requires; null when it can. */
const whyNotReconcile = (steering: Steer, rollout: Rollout): string | null => {
  const { input, name } = steering;
  const isRepeat = isRepeated(steering, rollout);
  const mayNot =
    foreignText(steering, rollout) ??
    input.mayNotSteer(rollout) ??
    (isRepeat ? null : cannotEndThere(input.spec.until, rollout));
  if (mayNot !== null) return mayNot;
  if (heldUntil(rollout) !== null && name !== 'abort')
    return 'the canary failed and is kept for debugging. Re-run the release job to retry, or run `command: abort` to delete it';
  const goesOn = name === 'resume' || name === 'promote';
  const store = goesOn ? missingProvider(rollout.plan, input.spec.sources.store) : null;
  if (store !== null) return `no run controls this rollout, so this job must take over, and its metrics need ${store}`;
  const lacking = goesOn ? lackingInputs(input.source, rollout.plan.metrics) : null;
  if (lacking !== null)
    return `no run controls this rollout, so this job must take over, and its metrics need ${lacking}`;
  const { load } = rollout.plan;
  const forLoad = goesOn && load !== undefined && rollout.committedAt === null ? input.load?.lacks(load) : null;
  if (forLoad != null) return `no run controls this rollout, so this job must take over, and it needs ${forLoad}`;
  // A rollback that halted is retried by requesting it again.
  if (isRepeat || endsHalt(rollout, name)) return null;
  return (
    refusal(reopen(rollout, null, input.clock.now()), commandOf(input, name)) ??
    (name === 'resume' ? lacksJobs(input, rollout) : null)
  );
};

const endsHalt = ({ phase, reopensAs, undoes }: Rollout, name: CommandName): boolean =>
  name === 'abort' && ['halted', 'rolled-back'].includes(phase) && (reopensAs === 'rolling-back' || undoes);

/** An earlier attempt of this step gave the command. It is given anew only where the rollout halted or was cancelled since. */
const isRepeated = ({ name, run }: Steer, rollout: Rollout): boolean =>
  wasGiven(rollout, name, run) && rollout.phase !== 'halted' && rollout.reason?.code !== 'cancelled';

const commandOf = ({ by, commandId, rolloutId }: Control, name: CommandName): Command => ({
  name,
  rolloutId,
  by,
  id: commandId,
  raw: name,
});

const HAND_MS: Ms = 15_000;
const ANSWER_PAUSE_MS: Ms = 500;
/** A living holder acts within 2 s. After this its silence is worth a check of the lock. */
const ANSWER_MS: Ms = 6_000;
/** A dead holder's lease is watched for 30 s. */
const GIVE_UP_MS: Ms = 90_000;

const hand = async (steering: Steer): Promise<Released> => {
  const { input, store, name } = steering;
  const { raw: _raw, ...command } = commandOf(input, name);
  const handed = await store.hand(command, AbortSignal.timeout(HAND_MS));
  if (handed.kind === 'missing') return rejectedWith(input, 'no-rollout', noRollout(steering.target));
  if (handed.kind !== 'ok')
    return released(refusedBy([problemFinding(handed, 'the command', input.cluster.server)], subjectOf(input)));
  const giveUpAt = input.clock.now() + GIVE_UP_MS;
  while (input.clock.now() < giveUpAt && !input.cancelled.aborted) {
    const answer = await answered(steering, input.clock.now() + ANSWER_MS);
    if (answer !== null) return answer;
    const taken = await reconcileHere(steering, true);
    if (taken.outcome.kind !== 'rejected' || taken.outcome.reason.code !== 'lock-held') return taken;
  }
  return accepted(
    steering,
    null,
    'The command was passed to the run that holds the lock, which has not applied it yet',
  );
};

/** What the holder made of it: its state says so. null: nothing yet. */
const answered = async (steering: Steer, until: Ms): Promise<Released | null> => {
  const { input, store, target } = steering;
  while (input.clock.now() < until && !input.cancelled.aborted) {
    const found = await store.load(AbortSignal.timeout(LOAD_MS));
    // It ended, and its state went with it: a rollback is quick.
    if (found.kind === 'none')
      return accepted(steering, null, `The rollout of ${target.namespace}/${target.deployment} has already ended`);
    const rollout = found.kind === 'open' && found.saved.kind === 'rollout' ? found.saved.rollout : null;
    const asked = rollout?.asked.find(({ id }) => id === input.commandId);
    if (asked !== undefined && rollout !== null)
      return asked.refused === null
        ? accepted(steering, rollout, 'The run that controls the rollout has applied the command')
        : rejectedWith(input, 'command-refused', refusalText(asked.refused));
    await input.clock.sleepUntil(input.clock.now() + ANSWER_PAUSE_MS, input.cancelled).catch(() => undefined);
  }
  return null;
};

const accepted = ({ target }: Steer, rollout: Rollout | null, text: string): Released =>
  released({
    kind: 'accepted',
    reason: { code: 'handed-over', text, metric: null },
    rollouts:
      rollout === null
        ? []
        : [{ ...target, rollout, lock: 'held', runUrl: rollout.plan.run.url, note: null, failed: false }],
    failed: false,
  });

/** `isPending`: the command waits in the cluster, and is found there by whoever takes over. */
const reconcileHere = async (steering: Steer, isPending = false): Promise<Released> => {
  const { input, target, store } = steering;
  const deps = { ...input, store };
  const taken = await takeOver(deps, (saved) => openingOf(steering, saved, isPending), reconnect);
  if (taken.kind === 'none') return rejectedWith(input, 'no-rollout', noRollout(target));
  if (taken.kind === 'held')
    return rejectedWith(input, 'lock-held', `Another run controls the rollout (${taken.runUrl ?? taken.by})`);
  if (taken.kind !== 'taken') return rejectedWith(input, 'command-refused', taken.why);
  input.locked(target);
  return reconcileToEnd(deps, taken.context, taken.rollout, taken.first);
};

/** A pause with nobody there to hold it: one poll, and it is left paused. */
const openingOf = (steering: Steer, saved: Rollout, isPending: boolean): Opening | Declined => {
  const { input, name } = steering;
  const declined = whyNotReconcile(steering, saved);
  if (declined !== null) return { declined: refusalText(declined) };
  if (isRepeated(steering, saved)) return { why: null, checks: saved.phase === 'left' };
  const command = isPending || endsHalt(saved, name) ? null : commandOf(input, name);
  return { why: null, command, checks: name === 'pause', until: input.spec.until };
};
