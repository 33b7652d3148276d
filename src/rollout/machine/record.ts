// Records events in the state, without deciding anything.

import type { Ms } from '../../util/units.ts';
import type { SmokeOutcome } from '../model/checks.ts';
import { hasUsers } from '../model/cohort.ts';
import {
  type Effect,
  type Event,
  NEVER,
  type Rollout,
  type Stage,
  type StageName,
  type WriteOutcome,
} from '../model/rollout.ts';
import { recordAdvance } from './application.ts';
import { foldArrivals, readsArrivals } from './arrivals.ts';
import { foldOutside, outsideMetrics } from './bypass-traffic.ts';
import { foldLives, foldSamples } from './metrics.ts';
import { fullReplicas } from './phases/in-place.ts';
import { recordLoad } from './phases/load.ts';
import { stepReplicas } from './phases/progressing.ts';
import { outlastingPods, usesLastResort } from './phases/rolling-back.ts';
import { freshObservation, splitsRequests, unverified } from './phases/rule.ts';
import { recordWorkflow } from './phases/workflows.ts';
import { withObservation, withPodsDue } from './pods.ts';
import { foldPoints } from './scrapes.ts';
import { recordResize, withLoad } from './sizing.ts';
import { ruleOf, supersede } from './stage.ts';
import { withAnalysed } from './tag-drift.ts';

/** Waits before a refused or failed write is sent again. */
const RETRY_MS: readonly Ms[] = [200, 500, 1_000, 2_000, 5_000];

/** Wait before a failed save is tried again. */
export const SAVE_RETRY_MS: Ms = 1_000;

/** Where nobody could ask the canary. */
const SMOKE_RETRY_MS: Ms = 1_000;

type Answer = Extract<Event, { effect: number }>;

/** Folds what happened into facts. An answer to an effect that is not open changes nothing. */
export const record = (rollout: Rollout, event: Event): Rollout => {
  if (event.kind === 'cancel-requested') return event.wayBackSent ? wayBackSent(rollout, event.now) : rollout;
  if (event.kind === 'pods-lost') return pollAgain(withPodsDue(rollout));
  if (!('effect' in event)) return rollout;
  const effect = rollout.open.find(({ id }) => id === event.effect);
  if (effect === undefined) return rollout;
  const closed = { ...rollout, open: rollout.open.filter(({ id }) => id !== effect.id) };
  return held(recordAnswer(closed, effect, event), event.now);
};

const recordAnswer = (rollout: Rollout, effect: Effect, event: Answer): Rollout => {
  switch (event.kind) {
    case 'observed':
      return withOutlastingPods(
        repaired(answered(withLoad(polled(rollout, event.observation, event.now), event.now)), event.now),
      );
    case 'observe-failed':
      return {
        ...rollout,
        lookedAt: event.now,
        stage: { ...rollout.stage, trouble: event.reason, troubleCode: event.code },
      };
    case 'written':
      if (effect.kind === 'resize') return recordResize(rollout, effect.replicas, event.outcome, event.now);
      return effect.kind === 'write' ? recordWrite(rollout, effect, event.outcome, event.now) : rollout;
    case 'acknowledged':
      return effect.kind === 'acknowledge' && event.done ? acknowledged(rollout, effect.command.raw) : rollout;
    case 'saved':
      return { ...rollout, savedRevision: Math.max(rollout.savedRevision, event.revision), savedAt: event.now };
    case 'save-failed':
      return {
        ...rollout,
        savedAt: event.now,
        stage: {
          ...rollout.stage,
          trouble: `could not save the rollout state: ${event.reason}`,
          troubleCode: event.code ?? null,
          // A rollback does not wait for a save.
          retryAt: rollout.stage.name === 'way-back' ? rollout.stage.retryAt : event.now + SAVE_RETRY_MS,
        },
      };
    case 'sampled':
      if (outsideMetrics(rollout).length > 0) return foldOutside(rollout, event.samples, event.now);
      if (effect.kind !== 'query') return rollout;
      if (effect.points === true) return foldPoints(rollout, effect.metrics, event.samples, event.now);
      return readsArrivals(rollout)
        ? foldArrivals(rollout, effect.metrics, event.samples, event.now)
        : foldSamples(rollout, effect.metrics, event.samples, event.now, effect.since);
    case 'smoked':
      return recordSmoke(rollout, event.outcome, event.now);
    case 'loaded':
      return recordLoad(rollout, event.rounds);
    case 'workflow-seen':
      return effect.kind === 'workflow' ? recordWorkflow(rollout, effect, event.outcome, event.now) : rollout;
    case 'woke':
      return rollout;
  }
};

const recordSmoke = (rollout: Rollout, outcome: SmokeOutcome, now: Ms): Rollout => {
  const { stage } = rollout;
  if (outcome.kind !== 'unasked')
    return { ...rollout, smoked: { at: now, why: outcome.kind === 'failed' ? outcome.why : null } };
  const { why, code } = outcome;
  return { ...rollout, stage: { ...stage, trouble: why, troubleCode: code, retryAt: now + SMOKE_RETRY_MS } };
};

/** Only when those pods have traffic. A poll in flight may have started before the change. */
const pollAgain = (rollout: Rollout): Rollout =>
  !hasUsers(rollout, rollout.traffic.wanted)
    ? rollout
    : { ...rollout, lookedAt: 0, open: rollout.open.filter(({ kind }) => kind !== 'observe') };

const polled = (rollout: Rollout, observation: NonNullable<Rollout['observation']>, now: Ms): Rollout => ({
  ...withObservation(withAnalysed(rollout, observation), observation),
  stage: { ...rollout.stage, isSeen: true },
  lookedAt: now,
  metrics: foldLives(rollout.metrics, observation),
});

const withOutlastingPods = (rollout: Rollout): Rollout => {
  const text = outlastingPods(rollout);
  return text === null || rollout.warnings.includes(text)
    ? rollout
    : { ...rollout, warnings: [...rollout.warnings, text] };
};

const acknowledged = (rollout: Rollout, raw: string): Rollout => ({
  ...rollout,
  asked: rollout.asked.map((asked) => (asked.raw === raw ? { ...asked, acknowledged: true } : asked)),
});

type Write = Extract<Effect, { kind: 'write' }>;

const recordWrite = (rollout: Rollout, effect: Write, outcome: WriteOutcome, now: Ms): Rollout => {
  // A forward write was in flight when the rollback started. Whatever its result, the rollback must be sent again.
  if (effect.superseded) return sendAgain(rollout, now);
  if (outcome.kind === 'done' && outcome.advanced !== undefined)
    return recordAdvance(rollout, outcome.advanced, outcome.notes, now);
  const { stage } = rollout;
  if (outcome.kind === 'done') {
    const write = { kind: 'done', at: now } as const;
    const done: Stage = { ...stage, write, isSeen: false, trouble: null, troubleCode: null };
    // A poll in flight started before this write.
    const open = rollout.open.filter(({ kind }) => kind !== 'observe');
    const written = { ...rollout, stage: done, open, warnings: [...rollout.warnings, ...outcome.notes] };
    return effect.lane === 'way-back' ? { ...written, traffic: { ...written.traffic, wayBackDoneAt: now } } : written;
  }
  const refusals = effect.intent.kind === 'way-back' && outcome.kind === 'refused' ? 1 : 0;
  // Stable cannot be updated, so nothing of the commit was sent: the rollout can still go back.
  const isWithheld = effect.intent.kind === 'commit' && outcome.code === 'stable-changed';
  return {
    ...rollout,
    committedAt: isWithheld ? null : rollout.committedAt,
    stage: {
      ...stage,
      trouble: outcome.reason,
      troubleCode: outcome.code,
      attempts: stage.attempts + 1,
      retryAt: isFinal(rollout, outcome) ? NEVER : now + retryAfter(stage),
    },
    traffic: { ...rollout.traffic, wayBackRefusals: rollout.traffic.wayBackRefusals + refusals },
  };
};

/** A rollback gives up immediately only when the lock is lost. Any other rejection may be temporary. */
const isFinal = ({ phase }: Rollout, outcome: Exclude<WriteOutcome, { kind: 'done' }>): boolean =>
  outcome.kind === 'refused' && outcome.final && (phase !== 'rolling-back' || outcome.code === 'lock-lost');

const retryAfter = ({ attempts }: Stage): Ms => RETRY_MS[Math.min(attempts, RETRY_MS.length - 1)] ?? 0;

/** A rollback in flight may have been applied before the write that it must undo, so it is sent again afterwards. */
const sendAgain = (rollout: Rollout, now: Ms): Rollout =>
  rollout.stage.name === 'way-back'
    ? {
        ...rollout,
        stage: { ...rollout.stage, write: { kind: 'none' }, verifiedAt: null, retryAt: now },
        open: rollout.open.map(supersede),
      }
    : rollout;

/** A successful poll clears a read error. The error of a write that is still to be sent stays. */
const answered = (rollout: Rollout): Rollout => {
  const { stage } = rollout;
  const isWaiting = stage.write.kind === 'none' && ruleOf(rollout)?.intent(rollout) !== null;
  return isWaiting ? rollout : { ...rollout, stage: { ...stage, trouble: null, troubleCode: null } };
};

const REPAIRED: readonly StageName[] = ['way-back', 'keep-canary'];

/**
 * Traffic is shifted to the healthy version again when a poll after the write shows that it is not there: a
 * late write or somebody else undid it. The last resort leaves the weights as they are. So is capacity, when stable was
 * scaled up meanwhile.
 */
const repaired = (rollout: Rollout, now: Ms): Rollout => {
  const { stage } = rollout;
  const observed = freshObservation(rollout);
  if (stage.write.kind === 'none' || observed === null || usesLastResort(rollout)) return rollout;
  const isHealthy = stage.name === 'way-back' || (observed.canary?.ready ?? 0) > 0;
  const isUndone = REPAIRED.includes(stage.name) && !observed.asWanted && isHealthy;
  const isKept = stage.name === 'restore-route' && !observed.restored;
  const isOutgrown = (observed.canary?.replicas ?? 0) < neededReplicas(rollout);
  if (!isUndone && !isKept && !isOutgrown) return rollout;
  const again: Stage = {
    ...stage,
    write: { kind: 'none' },
    verifiedAt: null,
    attempts: stage.attempts + 1,
    retryAt: now + retryAfter(stage),
  };
  return { ...rollout, stage: again };
};

const neededReplicas = (rollout: Rollout): number => {
  const { name } = rollout.stage;
  const isFull = name === 'capacity' || name === 'keep-capacity';
  return isFull ? fullReplicas(rollout) : name === 'scale' ? stepReplicas(rollout) : 0;
};

const wayBackSent = (rollout: Rollout, now: Ms): Rollout => ({
  ...rollout,
  traffic: { ...rollout.traffic, wayBackSentAt: rollout.traffic.wayBackSentAt ?? now },
});

/** Marks the traffic as verified the first time it is seen to be. */
const held = (rollout: Rollout, now: Ms): Rollout => {
  const rule = ruleOf(rollout);
  const shifts = rule !== null && rule.wants(rollout) !== null;
  if (!shifts || rollout.stage.verifiedAt !== null || unverified(rollout, now) !== null) return rollout;
  const verification = rollout.observation?.verification;
  const rung = verification?.kind === 'reached' ? verification.rung : rollout.traffic.rung;
  // Where pods are the weight, traffic is back when they are gone, not when the write was accepted.
  const isBackNow = rollout.stage.name === 'way-back' && !splitsRequests(rollout);
  const wayBackDoneAt = isBackNow ? now : rollout.traffic.wayBackDoneAt;
  return {
    ...rollout,
    stage: { ...rollout.stage, verifiedAt: now },
    traffic: { ...rollout.traffic, verified: rollout.traffic.wanted, rung, wayBackDoneAt },
  };
};
