// The stage `read-stable`: past the point of no return, what stable runs decides whether a rollout is finished or undone.

import type { Ms } from '../../util/units.ts';
import type { Reason } from '../model/reason.ts';
import type { Observation, Rollout } from '../model/rollout.ts';
import { isDeployedByUser, isOldVersion } from './phases/in-place.ts';
import { freshObservation } from './phases/rule.ts';
import { enterNamed } from './stage.ts';
import { end, leave } from './transitions.ts';
import { holdOver } from './waiting.ts';

export const isReadingStable = ({ stage }: Rollout): boolean => stage.name === 'read-stable';

export const readStable = (rollout: Rollout, now: Ms): Rollout => {
  const observed = freshObservation(rollout);
  if (observed === null || observed.progress === null) return rollout;
  return isDeployedByUser(rollout) ? afterDeployStep(rollout, observed, now) : afterHalt(rollout, observed, now);
};

/** The updated stable failed the analysis, or runs another build: it must not get traffic again unasked. */
const wasRejected = ({ haltedBy }: Rollout): boolean =>
  haltedBy !== undefined && (haltedBy.metric !== null || haltedBy.code === 'image-moved');

/**
 * `abort` undoes a halted promotion. A newer release finishes it where stable is ready, or was only interrupted, and undoes it
 * otherwise.
 */
const afterHalt = (rollout: Rollout, observed: Observation, now: Ms): Rollout => {
  const { reason, haltedBy } = rollout;
  if (reason === null) return finish(rollout, now);
  const isUnderWay = observed.stable?.isReleased === true && haltedBy?.code === 'cancelled';
  const canFinish = (observed.progress?.kind === 'done' || isUnderWay) && !wasRejected(rollout);
  return reason.code === 'superseded' && canFinish ? finish(rollout, now) : undo(rollout, reason, now);
};

/**
 * After `until: promotion` the user's deploy step or GitOps controller updates stable, and the action never writes it. The
 * commit may be in Git already, so a newer release waits for the sync. Only `abort`, `hold` or a halt give that up.
 */
const afterDeployStep = (rollout: Rollout, observed: Observation, now: Ms): Rollout => {
  const { reason, haltedBy } = rollout;
  if (observed.progress?.kind === 'done' && (reason === null || !wasRejected(rollout))) return finish(rollout, now);
  const waitsForSync = reason?.code === 'superseded' && haltedBy === undefined;
  const why = (waitsForSync ? null : reason) ?? holdOver(rollout, now);
  if (why === null) return wait(rollout, now);
  const { stable } = observed;
  const isOther = stable !== null && stable.isReleased !== true;
  // A version that nobody analysed gets traffic only when a person has seen the halt, and asks again.
  if (isOther && (isOldVersion(rollout.plan, stable) || haltedBy !== undefined)) return undo(rollout, why, now);
  if (why.code === 'hold-expired' && stable?.isReleased === true && !rollout.checks) return wait(rollout, now);
  const text = isOther
    ? 'stable runs neither the old version nor the analysed one, so the traffic stays where it is. To send all traffic to that version, run `command: abort`'
    : 'stable cannot take the traffic, so it stays where it is. Deploy the old version or a fix to stable, then run `command: abort`';
  return end(rollout, 'halted', { ...why, code: 'stable-not-updated', text: `${why.text}; ${text}` }, now);
};

const finish = (rollout: Rollout, now: Ms): Rollout =>
  enterNamed({ ...rollout, paused: null, reason: null }, 'stable-ready', now);

const undo = (rollout: Rollout, reason: Reason, now: Ms): Rollout =>
  enterNamed({ ...rollout, reason, paused: null, undoes: true }, 'revert-stable', now);

/** The deploy step may still come. A sweep leaves the rollout as it is; a job that was started for it waits for stable. */
const wait = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.checks && rollout.paused !== null) {
    const text = 'stable is still to be updated by the deploy step that follows `until: promotion`';
    return leave(rollout, rollout.paused.by, { code: 'paused', text, metric: null }, now);
  }
  return enterNamed({ ...rollout, paused: null, reason: null }, 'await-stable', now);
};
