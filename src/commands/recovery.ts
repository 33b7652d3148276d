import { isSameRelease } from '../application/source.ts';
import type { Finding } from '../findings/finding.ts';
import { isSameImage } from '../kube/objects/image-name.ts';
import type { LastRelease } from '../kube/objects/last-release.ts';
import { manifestHash, requestedImages } from '../kube/objects/manifest.ts';
import type { SavedRollout, StateStore } from '../ports/state-store.ts';
import { canBeUndone, isAtDeploy } from '../rollout/machine/commands.ts';
import { cannotEndThere, isAtGate, untilText } from '../rollout/machine/gates.ts';
import { heldUntil } from '../rollout/machine/held-canary.ts';
import { isIncomplete } from '../rollout/machine/phases/application.ts';
import type { Command } from '../rollout/model/command.ts';
import type { Outcome, Subject } from '../rollout/model/outcome.ts';
import type { Run } from '../rollout/model/plan.ts';
import type { Reason } from '../rollout/model/reason.ts';
import { refused, rejection } from '../rollout/model/rejection.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { isRerun, isSameRun, type RunAttempt, repeats } from '../rollout/model/run-order.ts';
import type { Spec } from '../rollout/model/spec.ts';
import type { Dependencies } from '../rollout/reconciler/context.ts';
import { isRollback } from '../rollout/reconciler/last-release.ts';
import { HEARTBEAT_MS } from '../rollout/reconciler/progress-log.ts';
import { type Released, reconcileToEnd, released } from '../rollout/reconciler/run-to-end.ts';
import { type Held, type Opening, reconnect, takeOver } from '../rollout/reconciler/takeover.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { runOrderFinding } from '../rules/run-order.ts';
import type { Ms } from '../util/units.ts';
import { isRevert } from './revert.ts';

// Releases that must not start, by the order of workflow runs: a push that was overtaken, and a rollback that is re-run.

interface Arriving {
  readonly spec: Pick<Spec, 'command' | 'deployment'>;
  readonly run: RunAttempt;
}

const orderFinding = ({ spec, run }: Arriving, newer: RunAttempt): Finding | null =>
  spec.command === 'run' ? runOrderFinding(run, newer, spec.deployment) : null;

/** It fails the step: the steps after it, such as a `helm upgrade` that records the image, must not run for the older version. */
export const overtaken = (input: Arriving, newer: RunAttempt, subject: Subject): Outcome | null => {
  const found = orderFinding(input, newer);
  return found?.severity === 'error' ? rejection(found.code, `${found.message}. ${found.advice}`, subject) : null;
};

/** For an older run that is released on purpose. */
export const olderRunWarning = (input: Arriving, newer: RunAttempt): Finding | null => {
  const found = orderFinding(input, newer);
  return found?.severity === 'warning'
    ? { ...found, message: found.message.replace(/^./, (first) => first.toUpperCase()) }
    : null;
};

/** A second rollback would return to the version that the first one left. */
export const repeatedRollback = ({ spec, run }: Arriving, last: LastRelease, subject: Subject): Outcome | null => {
  if (spec.command !== 'rollback' || last.isRollback !== true || !repeats(run, last)) return null;
  const text = 'An earlier attempt of this job already rolled stable back. To roll back again, start a new run';
  return { kind: 'unchanged', reason: { code: 'already-running', text, metric: null }, subject, findings: [] };
};

export interface Recovery extends Dependencies {
  readonly spec: Spec;
  readonly store: StateStore;
  readonly run: Run;
  /** Tells this run's request to go on from every other. */
  readonly commandId: string;
}

type Settled =
  /** What an open rollout means for this run: it is this one, it could not be ended, or another run controls it. */
  | { readonly kind: 'ended'; readonly released: Released }
  /** `warning`: the rollout of a newer run was ended for this one. */
  | { readonly kind: 'free'; readonly warning?: Finding };

const FREE: Settled = { kind: 'free' };
const LOAD_MS = 30_000;
const WAIT_PAUSE_MS = 2_000;

/**
 * Reads the state and the Lease first. A rollout that another run controls rejects this run, or is
 * waited for. An orphaned one is resumed if it is the same release, and ended first otherwise.
 */
export const recoverOpenRollout = async (input: Recovery, subject: Subject): Promise<Settled> => {
  const until = input.clock.now() + input.spec.lockWaitMs;
  let logged = { holder: '', at: 0 };
  for (;;) {
    const settled = await settleOnce(input, subject);
    if (settled.kind !== 'held') return settled;
    if (input.clock.now() >= until || input.cancelled.aborted) return ended(lockHeld(settled.held, subject));
    const next = { holder: `${settled.held.by} ${settled.held.step}`, at: input.clock.now() };
    if (next.holder !== logged.holder || next.at - logged.at >= HEARTBEAT_MS) {
      sayWaiting(input, settled.held, until);
      logged = next;
    }
    await input.clock.sleepUntil(input.clock.now() + WAIT_PAUSE_MS, input.cancelled).catch(() => undefined);
  }
};

/** Ending it and then going back too would go back by two versions. The advice is a command that the rollout accepts. */
const openText = (rollout: Rollout): string =>
  rollout.committedAt === null || (rollout.phase === 'halted' && canBeUndone(rollout)) || isAtGate(rollout)
    ? 'A rollout is in progress. Run `command: abort` to return to the previous version'
    : 'A promotion is in progress. Wait for its job or finish it with `command: promote`, then roll back';

const ended = (outcome: Outcome): Settled => ({ kind: 'ended', released: released(outcome) });

const settleOnce = async (
  input: Recovery,
  subject: Subject,
): Promise<Settled | { readonly kind: 'held'; readonly held: Held }> => {
  const found = await input.store.load(AbortSignal.timeout(LOAD_MS));
  // A missing right is reported by the checks, with all others.
  if (found.kind === 'failed' && found.problem.kind === 'forbidden') return FREE;
  const isAlone = found.kind === 'none' && found.lock !== null && input.spec.command !== 'plan';
  if (found.kind === 'none' && !isAlone) return FREE;
  if (found.kind === 'failed')
    return ended(
      refused([problemFinding(found.problem, 'the state of an earlier rollout', input.cluster.server)], subject),
    );
  if (found.kind === 'open' && input.spec.command === 'plan') {
    const text =
      found.saved.kind === 'rollout' && heldUntil(found.saved.rollout) !== null
        ? 'A failed canary is kept for debugging. `command: abort` or the next release deletes it'
        : 'An earlier rollout is unfinished. `command: run` resumes or rolls it back first';
    return ended(found.lock === null ? rejection('lock-held', text, subject) : lockHeld(found.lock, subject));
  }
  const refusal = found.kind === 'open' ? refusalBy(input, found.saved, subject) : null;
  if (refusal !== null) return ended(refusal);
  if (found.lock !== null && input.spec.lockWaitMs === 0) sayWatching(input, found.lock);
  const open = found.kind === 'open' && found.saved.kind === 'rollout' ? found.saved.rollout : null;
  const reverts = open !== null && !isSame(input.spec, open) && (await isRevert(input, open));
  const taken = await takeOver(input, (saved) => openingFor(input, saved, reverts), reconnect);
  if (taken.kind === 'none') return FREE;
  if (taken.kind === 'held') return { kind: 'held', held: taken };
  if (taken.kind === 'declined') return ended(rejection('stable-not-healthy', taken.why, subject));
  if (taken.kind !== 'taken') return ended(rejection('lock-held', taken.why, subject));
  const { namespace, deployment } = taken.rollout.plan.target;
  input.locked({ namespace, deployment });
  const reconciled = await reconcileToEnd(input, taken.context, taken.rollout, taken.first);
  if (isOver(input, taken.rollout, reconciled)) return { kind: 'ended', released: reconciled };
  const warning = olderRunWarning(input, taken.rollout.plan.run);
  return warning === null ? FREE : { kind: 'free', warning };
};

const refusalBy = (input: Recovery, saved: SavedRollout, subject: Subject): Outcome | null => {
  if (saved.kind !== 'rollout' || isSame(input.spec, saved.rollout)) return null;
  return input.spec.command === 'rollback' && heldUntil(saved.rollout) === null
    ? rejection('command-refused', openText(saved.rollout), subject)
    : overtaken(input, saved.rollout.plan.run, subject);
};

/** The same release goes on, unless `on-expired` says otherwise; any other is ended for the one that is to come. */
const openingFor = (input: Recovery, saved: Rollout, reverts: boolean): Opening => {
  if (!isSame(input.spec, saved)) {
    const text = `Replaced by a release of ${requestedImages(input.spec).join(', ') || 'an earlier version'}`;
    return { why: { code: 'superseded', text, metric: null, ...(reverts && { isRevert: true }) } };
  }
  const { until } = input.spec.conduct;
  const isAhead = until !== null && saved.untilReached && cannotEndThere(until, saved) === null;
  if (until !== null && !isAhead && isAtGate(saved) && !isLaterJob(input.run, saved.plan.run))
    return { why: null, checks: true, pausedBy: untilText(until) };
  if (input.spec.onExpired === 'rollback') return { why: LOST };
  const command = saved.phase === 'left' || isAtDeploy(saved) ? resumeBy(input) : null;
  return { why: null, command, until: isAhead ? until : null };
};

/** Only a later job of the same run has been through whatever the workflow puts behind the gate. */
const isLaterJob = (run: Run, first: Run): boolean =>
  first.order === undefined ? !isRerun(run) : isSameRun(run, first) && !repeats(run, first);

export const LOST: Reason = {
  code: 'cancelled',
  text: 'The run that started this rollout ended without finishing it',
  metric: null,
};

/** A run that releases the same again asks for what was left to go on. */
const resumeBy = ({ run, commandId }: Recovery): Command => ({
  name: 'resume',
  rolloutId: null,
  by: run.actor,
  id: commandId,
  raw: 'resume',
});

/** Whether an open rollout is the very release that is asked for. */
export const isSame = (
  {
    application,
    command,
    images,
    manifest,
    workload,
  }: Pick<Spec, 'application' | 'command' | 'images' | 'manifest' | 'workload'>,
  { plan }: Pick<Rollout, 'plan'>,
): boolean => {
  const { target } = plan;
  if (workload !== target.succeeds?.workload) return false;
  if (target.application !== undefined || application?.digest !== undefined)
    return command === 'rollback' ? isRollback(target) : isSameRelease(application ?? {}, target.application?.digest);
  if (manifest !== null) return target.manifest === manifestHash(manifest);
  if (target.manifest !== undefined) return false;
  if ((command === 'rollback') !== (target.template !== null)) return false;
  if (command === 'rollback') return true;
  // Of one image in several registries a single one is released.
  if (images.length > 1 && images.every(({ container }) => container === null))
    return target.images.every((one) => images.some(({ image }) => isSameImage(one.image, image)));
  if (images.length !== target.images.length) return false;
  return images.every(({ container, image }) =>
    target.images.some((one) => isSameImage(one.image, image) && (container === null || container === one.container)),
  );
};

/** Whether this run has nothing more to do: the rollout was its own, or it stopped where a person is needed. */
const isOver = (input: Recovery, taken: Rollout, { outcome }: Released): boolean => {
  if (outcome.kind !== 'finished' || input.cancelled.aborted) return true;
  const { phase } = outcome.rollout;
  if ((phase === 'halted' && !isIncomplete(outcome.rollout)) || phase === 'left') return true;
  return isSame(input.spec, taken) && (taken.phase !== 'rolling-back' || phase === 'promoted');
};

const say = ({ clock, log }: Recovery, text: string): void =>
  log({ at: clock.now(), group: 'Lock', level: 'info', text });

const sayWatching = (input: Recovery, { runUrl, by }: Held): void =>
  say(
    input,
    `Another rollout holds the lock (${runUrl ?? by}). This run takes over if the Lease is not renewed for 30s`,
  );

const sayWaiting = (input: Recovery, { runUrl, by, step }: Held, until: Ms): void =>
  say(
    input,
    `Waiting up to ${Math.max(0, Math.round((until - input.clock.now()) / 1000))}s for another rollout (${runUrl ?? by}${step === null ? '' : `, ${step}`})`,
  );

/** Names the other run, where it is, and since when. */
export const lockHeld = (held: Omit<Held, 'kind'>, subject: Subject): Outcome => {
  const run = held.runUrl ?? held.by;
  const since = held.since === null ? '' : ` since ${held.since}`;
  const step = held.step === null ? '' : `, ${held.step}`;
  return rejection('lock-held', `Another rollout has held the lock${since} (${run}${step})`, subject);
};
