import { withoutEvidence } from '../../analysis/metric-state.ts';
import type { Ms } from '../../util/units.ts';
import type { Command } from '../model/command.ts';
import type { Reason } from '../model/reason.ts';
import type { Rollout } from '../model/rollout.ts';
import { kindOf } from '../model/workload-kind.ts';
import { untilText } from './gates.ts';
import { isCleaning } from './phases/cleaning.ts';
import { currentStep } from './phases/progressing.ts';
import { isKeeping } from './phases/promoting.ts';
import { enterNamed, enterPhase } from './stage.ts';
import { wasAnalysed } from './step-gate.ts';
import { refreshRecord } from './steps.ts';
import { fail, onlySent } from './transitions.ts';
import { approvalOver, holdOver, waitsForApproval } from './waiting.ts';

/**
 * Carries a command out, once, whichever run finds it: what was found is kept, with why it was refused. The state is
 * saved before the annotation is taken away.
 */
export const obey = (rollout: Rollout, command: Command, now: Ms): Rollout => {
  if (isKnown(rollout, command)) return rollout;
  const refused = refusal(rollout, command);
  const noted: Rollout = {
    ...rollout,
    asked: [...rollout.asked, { ...command, at: now, refused, acknowledged: false }],
    revision: rollout.revision + 1,
  };
  return refused === null ? carryOut(noted, command, now) : noted;
};

/** Only its annotation is left to be taken away. Written by hand twice in a row it is a new one, once the first was taken away. */
const isKnown = ({ asked }: Rollout, { id, raw }: Command): boolean =>
  asked.some((one) => (id === null ? one.raw === raw && !one.acknowledged : one.id === id));

/** Why a command cannot be carried out now; null when it can. */
export const refusal = (rollout: Rollout, command: Command): string | null => {
  const { rolloutId } = rollout.plan.target;
  if (command.rolloutId !== null && command.rolloutId !== rolloutId)
    return `the command is for rollout ${command.rolloutId}, but the current rollout is ${rolloutId}`;
  if (rollout.phase === 'rolling-back' || rollout.undoes) return 'the rollout is already rolling back';
  switch (command.name) {
    case 'pause':
      if (rollout.committedAt !== null) return 'stable is already being updated, so pausing would not be safer';
      return rollout.paused === null ? null : `the rollout is already paused (${rollout.paused.by})`;
    case 'resume':
      if (waitsForApproval(rollout)) return notPermitted(rollout, command.by);
      return rollout.paused === null && !isAtDeploy(rollout)
        ? 'the rollout is neither paused nor waiting for approval'
        : null;
    case 'promote':
      if (rollout.committedAt !== null && !isStopped(rollout)) return 'the rollout is already being promoted';
      return notPermitted(rollout, command.by);
    case 'abort':
      if (rollout.committedAt === null || isAtDeploy(rollout) || isUndoable(rollout)) return null;
      return rollout.haltedBy === undefined || canBeUndone(rollout)
        ? 'stable is already being updated. When the promotion has finished, run `command: rollback` to restore the previous version'
        : 'the new version serves all traffic, and only the cleanup is left. Finish it with `command: promote`. After that, `command: rollback` releases the previous version';
  }
};

/** The user's own deploy step is to update stable, or has just done it. */
export const isAtDeploy = ({ stage }: Rollout): boolean =>
  stage.name === 'read-stable' || stage.name === 'await-stable';

/** It halted before the traffic was back on stable for good, and was reopened a moment ago. */
const isUndoable = (rollout: Rollout): boolean =>
  rollout.haltedBy !== undefined && rollout.observation === null && canBeUndone(rollout);

/** Where the canary is the next stable, and once the route is being restored, there is nothing to return to. */
export const canBeUndone = ({ plan, stage }: Rollout): boolean =>
  kindOf(plan.target).updatesStable && !isCleaning(stage.name);

/** Past the point of no return, and not on its way: it was opened a moment ago, or waits for a deploy step or a person. */
const isStopped = (rollout: Rollout): boolean =>
  rollout.observation === null || isAtDeploy(rollout) || isKeeping(rollout.stage.name);

const notPermitted = ({ plan }: Rollout, by: string | null): string | null => {
  const { approvers, selfApproval } = plan.conduct.approval;
  const who = by?.toLowerCase() ?? null;
  if (approvers.length > 0 && (who === null || !approvers.includes(who)))
    return `${by ?? 'an anonymous sender'} is not an approver (${approvers.join(', ')})`;
  if (selfApproval) return null;
  if (who === null)
    return 'self-approval is disabled, and an anonymous sender could be the user who started the rollout';
  return who === plan.run.actor?.toLowerCase() ? `${by} started the rollout, and self-approval is disabled` : null;
};

const carryOut = (rollout: Rollout, command: Command, now: Ms): Rollout => {
  const by = command.by ?? 'a cluster user';
  // A limit that ran out while no job was there ends the rollout, whoever comes next.
  const expired = rollout.committedAt === null ? (holdOver(rollout, now) ?? approvalOver(rollout, now)) : null;
  if (expired !== null && command.name !== 'abort') return fail(rollout, expired, now);
  switch (command.name) {
    case 'pause':
      return { ...rollout, paused: { by, since: now } };
    case 'resume':
      return resume(rollout, by, now);
    case 'promote':
      return promote({ ...rollout, paused: null, approval: null, skipsSteps: true, untilReached: true }, now);
    case 'abort':
      return abort(rollout, by, now);
  }
};

const resume = (rollout: Rollout, by: string, now: Ms): Rollout => {
  const approval =
    waitsForApproval(rollout) && rollout.approval !== null ? { ...rollout.approval, by } : rollout.approval;
  // After `until: promotion`, what stable runs decides what an expired `hold` means.
  if (holdOver(rollout, now) !== null) return rollout;
  const resumed = { ...rollout, paused: null, approval };
  return rollout.stage.name === 'read-stable' ? enterNamed({ ...resumed, reason: null }, 'await-stable', now) : resumed;
};

/**
 * Skips the remaining steps once the canary was analysed at the first weight. Every later stage is verified and
 * analysed as usual.
 */
const promote = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.committedAt !== null) {
    const mended = { ...rollout, reason: null, metrics: rollout.metrics.map(withoutEvidence) };
    return enterNamed(onlySent(mended), 'update-stable', now);
  }
  if (rollout.phase !== 'progressing' || !wasAnalysed(rollout)) return rollout;
  return skipRest(rollout, now);
};

/** From the weight that is held to all traffic. */
export const skipRest = (rollout: Rollout, now: Ms): Rollout =>
  enterPhase(onlySent(refreshRecord(rollout, now, 'skipped')), 'promoting', now);

const abort = (rollout: Rollout, by: string, now: Ms): Rollout => {
  const reason: Reason = { code: 'aborted-by-user', text: `Aborted by ${by}`, metric: null };
  // What stable runs decides what can be done about it.
  return rollout.committedAt !== null
    ? enterNamed({ ...onlySent(rollout), reason, paused: null }, 'read-stable', now)
    : fail(rollout, reason, now);
};

/** Where a step that must be approved begins to wait for it. */
export const requestApproval = (rollout: Rollout, now: Ms): Rollout =>
  rollout.approval?.step === rollout.step
    ? rollout
    : { ...rollout, approval: { step: rollout.step, since: now, by: null }, revision: rollout.revision + 1 };

/** `until: 20`: the first step with that weight, or the first above it, is where the job ends. */
export const leavesAfterStep = (rollout: Rollout): string | null => {
  const { until } = rollout.plan.conduct;
  if (until?.kind !== 'weight' || rollout.untilReached || rollout.skipsSteps) return null;
  // Copies are no step that the user wrote.
  if (currentStep(rollout).mirror !== undefined) return null;
  return currentStep(rollout).asked >= until.weight ? untilText(until) : null;
};

/** The `reason` of a job whose command was rejected. */
export const refusalText = (why: string): string => `Command rejected: ${why}`;
