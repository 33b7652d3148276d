import { refText } from '../../kube/objects/objects.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import type { Target } from '../model/plan.ts';
import type { Reason } from '../model/reason.ts';
import type { Event, Observation, Rollout, StageName } from '../model/rollout.ts';
import { describeStableRequirement, findUnmetRequirement } from '../model/serving.ts';
import { allTrafficOf, outsideText } from './bypass-traffic.ts';
import { leavesAfterStep, obey, requestApproval, skipRest } from './commands.ts';
import { withEffects } from './effects.ts';
import { failureOf } from './failure.ts';
import { holdsCanary, withHeldCanary } from './held-canary.ts';
import { withUnseenCohort } from './phases/cohort.ts';
import { failoverNow, isFailover } from './phases/failover.ts';
import { isDeployedByUser, isOldVersion, leavesAtPromotion, needsCapacity } from './phases/in-place.ts';
import { currentStep, stepReplicas } from './phases/progressing.ts';
import { isKeeping, isReturning, silentMetric } from './phases/promoting.ts';
import { freshObservation, splitsRequests } from './phases/rule.ts';
import { record } from './record.ts';
import { enterNamed, enterPhase, enterStage, isTerminal, nextRule, ruleOf } from './stage.ts';
import { bakeWaits, clockStands, isSuspected, isUnmet, polledSince, suspicions } from './step-gate.ts';
import { refreshRecord } from './steps.ts';
import { withUncompared } from './tag-drift.ts';
import { cancel, end, fail, failOver, leave } from './transitions.ts';
import { holdOver, waitsForApproval } from './waiting.ts';

// The state machine: `transition` records an event, decides what follows, and opens the effects for it.

/**
 * One event in, the next state out: what happened is recorded, then everything else follows from the facts and the
 * event's `now` alone. Pure; the effects to be under way are `open` of the answer. Nothing depends on having seen an
 * edge, so a resumed rollout needs no path of its own.
 *
 * The driver's loop: run the effects that are new in `open`, forget those that are gone from it (reads and timers), and
 * feed every answer back as the event that carries its number.
 */
export const transition = (rollout: Rollout, event: Event): Rollout => {
  if (isTerminal(rollout.phase) || isStale(rollout, event)) return rollout;
  return decide(record(rollout, event), event);
};

const isStale = (rollout: Rollout, event: Event): boolean =>
  'effect' in event && !rollout.open.some(({ id }) => id === event.effect);

const decide = (recorded: Rollout, event: Event): Rollout => {
  const { now } = event;
  if (event.kind === 'lock-lost') {
    const text = `Lost the lock: ${event.how}. This run makes no further changes`;
    return end(recorded, 'halted', { code: 'lock-lost', text, metric: null }, now);
  }
  // The time up to now counts by what was so until now: a pause that ends with this event was one.
  const ticked = tickClock(withOutageWarning(recorded), now);
  let current = refreshRecord(asked(ticked, event), now);
  for (let next = advance(current, now); next !== current; next = advance(current, now)) current = next;
  return withEffects({ ...current, waits: waitsOf(current, now) }, now);
};

/** An outage that ends before the rollout does would otherwise leave no trace in a green report. */
const withOutageWarning = (rollout: Rollout): Rollout => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return rollout;
  const warning = `Stable lost all ready pods. ${describeStableRequirement(requirement)}`;
  return rollout.warnings.includes(warning) ? rollout : { ...rollout, warnings: [...rollout.warnings, warning] };
};

const asked = (rollout: Rollout, event: Event): Rollout => {
  if (event.kind === 'cancel-requested') return cancel(rollout, event.now);
  return event.kind === 'commanded' ? obey(rollout, event.command, event.now) : rollout;
};

/** Stores find new pods, and a new weight, with their next scrapes: until then nothing is missing. */
const awaitsFirstData = ({ stage, plan }: Rollout, now: Ms): boolean =>
  now < (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs;

const waitsOf = (rollout: Rollout, now: Ms): Rollout['waits'] => {
  if (isTerminal(rollout.phase)) return [];
  const { paused, approval, stage } = rollout;
  const baking =
    stage.name === 'bake'
      ? bakeWaits(rollout).filter(
          ({ kind }) => clockIsUp(rollout) || (kind === 'no-data' && !awaitsFirstData(rollout, now)),
        )
      : isHeldUp(rollout)
        ? suspicions(rollout)
        : [];
  return [
    ...baking,
    ...(paused === null ? [] : [{ kind: 'paused', ...paused } as const]),
    ...(approval !== null && waitsForApproval(rollout) ? [{ kind: 'approval', since: approval.since } as const] : []),
  ];
};

const clockIsUp = (rollout: Rollout): boolean => rollout.stage.heldMs >= currentStep(rollout).intervalMs;

/** The step's clock: it runs while the weight is held and nothing makes it wait. */
const tickClock = (rollout: Rollout, now: Ms): Rollout => {
  const { stage } = rollout;
  if (isHeldUp(rollout)) return tickSuspicion(rollout, now);
  if (stage.name !== 'bake') return rollout;
  if (clockIsUp(rollout)) return tickSuspicion(rollout, now);
  const counted = clockStands(rollout) ? 0 : Math.max(0, now - stage.countedUntil);
  const heldMs = Math.min(currentStep(rollout).intervalMs, stage.heldMs + counted);
  return {
    ...rollout,
    suspectedUntil: now,
    stage: { ...stage, heldMs, countedUntil: Math.max(now, stage.countedUntil) },
  };
};

const BEFORE_MORE: readonly StageName[] = ['scale', 'capacity', 'all-traffic'];

/** Suspicion that came after the step, while capacity was made or all traffic was new: nothing rises until it is over. */
const isHeldUp = (rollout: Rollout): boolean =>
  BEFORE_MORE.includes(rollout.stage.name) && !rollout.skipsSteps && isSuspected(rollout);

/** Time that a step is held only by a suspicious metric. All steps share one budget for it. */
const tickSuspicion = (rollout: Rollout, now: Ms): Rollout => {
  // A job that ended, or a runner that died, is no time in which anybody waited for evidence.
  const since = Math.max(rollout.suspectedUntil, rollout.stage.since);
  const stood = isSuspected(rollout) && rollout.paused === null ? Math.max(0, now - since) : 0;
  return { ...rollout, suspectedMs: rollout.suspectedMs + stood, suspectedUntil: now };
};

/** One move: a failure has its consequence, or a stage that is over makes way for the next. The same rollout: no move. */
const advance = (rollout: Rollout, now: Ms): Rollout => {
  const rule = ruleOf(rollout);
  if (rule === null || isTerminal(rollout.phase)) return rollout;
  const failover = failoverNow(rollout);
  if (failover !== null) return failOver(rollout, failover, rollout.observation, now);
  const failure = failureOf(rollout, now);
  if (failure !== null) return failed(rollout, rule.onFailure, failure, now);
  if (isReadingStable(rollout)) return readStable(rollout, now);
  if (cameBack(rollout)) return putBackAgain(rollout, now);
  if (isOutgrown(rollout)) return enterNamed(rollout, 'scale', now);
  if (isChecked(rollout, now)) return stand(rollout, now);
  if (rule.waitingFor(rollout, now) !== null || isHeldUp(rollout)) return rollout;
  if (rollout.paused === null || !raisesNext(rollout)) return nextStage(rollout, now);
  return rollout.stage.name === 'all-traffic' && !polledSince(rollout, now) ? rollout : stand(rollout, now);
};

/** Back to what was waited for. A halted rollout that a sweep opened only for this halts again. */
const afterFailover = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.checks && rollout.haltedBy !== undefined && rollout.paused === null)
    return end(rollout, 'halted', rollout.haltedBy, now);
  if (rollout.undoes) return enterNamed(rollout, 'revert-stable', now);
  return enterNamed(
    rollout,
    isDeployedByUser(rollout) || rollout.reason !== null ? 'read-stable' : 'stable-ready',
    now,
  );
};

const failed = (rollout: Rollout, onFailure: 'roll-back' | 'halt' | 'go-on', reason: Reason, now: Ms): Rollout =>
  onFailure === 'go-on'
    ? nextStage({ ...rollout, warnings: [...rollout.warnings, leftover(rollout, reason)] }, now)
    : fail(rollout, reason, now);

/** The state that has the old values goes at the end: whoever has to put them back learns them here. */
const leftover = ({ stage, plan: { target } }: Rollout, reason: Reason): string => {
  const before =
    stage.name === 'release-autoscaler' ? heldText(target) : stage.name === 'give-back' ? pairText(target) : '';
  return `Cleanup is incomplete (${stage.name}). ${reason.text}${before === '' ? '' : `. ${before}`}`;
};

/** Somebody scaled stable up while a weight is held: the canary's share of the work has grown with it. */
const isOutgrown = (rollout: Rollout): boolean =>
  rollout.stage.name === 'bake' &&
  splitsRequests(rollout) &&
  freshObservation(rollout)?.canary != null &&
  (rollout.observation?.canary?.replicas ?? 0) < stepReplicas(rollout);

/** A write whose response was lost can land after the route was restored. A poll before the Service is deleted detects it. */
const cameBack = (rollout: Rollout): boolean =>
  ['remove-canary', 'give-back', 'remove-service'].includes(rollout.stage.name) &&
  splitsRequests(rollout) &&
  freshObservation(rollout)?.restored === false &&
  !rollout.restoredAgain;

/** Once: whoever writes it again and again must not keep the rollout from ending. */
const CAME_BACK = 'The canary backend reappeared in the route after cleanup, and was removed again';

const putBackAgain = (rollout: Rollout, now: Ms): Rollout =>
  enterNamed({ ...rollout, restoredAgain: true, warnings: [...rollout.warnings, CAME_BACK] }, 'restore-route', now);

/** Whether more of the traffic would move next: a pause holds the rollout there. What it had before it may have again. */
const raisesNext = (rollout: Rollout): boolean => {
  const { phase, stage, steps, step, traffic } = rollout;
  if (phase === 'preparing') return nextRule(rollout) === null;
  if (stage.name === 'scale' || stage.name === 'end-cohort') return steps[step] === undefined;
  if (stage.name === 'capacity') return traffic.wanted.canary < ALL_TRAFFIC;
  return stage.name === 'bake' || stage.name === 'all-traffic';
};

/** Nothing moves while it is paused; opened for one look at the metrics only, it is left again after that look. */
const stand = (rollout: Rollout, now: Ms): Rollout =>
  rollout.checks && rollout.paused !== null
    ? leave(rollout, rollout.paused.by, pausedReason(rollout.paused.by), now)
    : rollout;

/** A paused weight is analysed once more, whatever is left of its interval. */
const isChecked = (rollout: Rollout, now: Ms): boolean =>
  rollout.checks && rollout.paused !== null && rollout.stage.name === 'bake' && polledSince(rollout, now);

const pausedReason = (by: string): Reason => ({
  code: 'paused',
  text: `The rollout is still paused (${by})`,
  metric: null,
});

const nextStage = (rollout: Rollout, now: Ms): Rollout => {
  if (isKeeping(rollout.stage.name)) return kept(rollout, now);
  if (isFailover(rollout.stage.name)) return afterFailover(rollout, now);
  if (rollout.stage.name === 'hold-canary' && holdsCanary(rollout))
    return withHeldCanary(end(rollout, 'rolled-back', rollout.reason, now), now);
  if (leavesAtPromotion(rollout)) return leaveUntil(rollout, 'until: promotion', now);
  const rule = nextRule(rollout);
  if (rule !== null) return enterStage(withDoubts(withUncompared(withUnseenCohort(rollout))), rule, now);
  switch (rollout.phase) {
    case 'preparing':
      return enterPhase({ ...rollout, step: 0 }, 'progressing', now);
    case 'progressing':
      return stepOver(rollout, now);
    case 'promoting':
      if (rollout.undoes) return end(rollout, 'rolled-back', rollout.reason, now);
      return rollout.application?.failure === undefined
        ? end(rollout, 'promoted', completed(rollout), now)
        : end(rollout, 'halted', rollout.application.failure, now);
    default:
      return end(rollout, 'rolled-back', rollout.reason, now);
  }
};

/** The canary has what it can take: it gets the pods for the rest, then the rest, and a person is called. */
const kept = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.stage.name === 'keep-capacity' && rollout.traffic.wanted.canary < ALL_TRAFFIC)
    return enterNamed(rollout, 'keep-canary', now);
  if (rollout.stage.name === 'keep-canary' && needsCapacity(rollout)) return enterNamed(rollout, 'keep-capacity', now);
  return end(rollout, 'halted', rollout.reason, now);
};

const completed = (rollout: Rollout): Reason => ({
  code: 'completed',
  text: `The new version serves ${allTrafficOf(rollout)}`,
  metric: null,
});

/** Ends the job where `until` said; the rollout that is resumed goes past it. */
const leaveUntil = (rollout: Rollout, until: string, now: Ms): Rollout =>
  leave({ ...rollout, untilReached: true }, until, { code: 'paused', text: `Reached \`${until}\``, metric: null }, now);

/** Warns when the updated stable could not be analysed, and about traffic that bypassed the route. */
const withDoubts = (rollout: Rollout): Rollout => {
  const outside = rollout.stage.name === 'stable-ready' && !rollout.undoes ? outsideText(rollout) : null;
  if (outside !== null && !rollout.warnings.includes(outside))
    return { ...rollout, warnings: [...rollout.warnings, outside] };
  // Without a router no traffic returns, and no number is waited for.
  const isAnalysed = isReturning(rollout.stage.name) && !rollout.undoes && rollout.plan.abilities.allTraffic;
  const silent = isAnalysed ? silentMetric(rollout) : null;
  if (silent === null) return rollout;
  return {
    ...rollout,
    warnings: [
      ...rollout.warnings,
      `The updated stable was not analysed ${rollout.stage.name === 'return-all' ? 'with all traffic' : 'with part of the traffic'} (${silent})`,
    ],
  };
};

const stepOver = (rollout: Rollout, now: Ms): Rollout => {
  // `promote` does not skip the analysis, and there is none before the first weight.
  if (rollout.skipsSteps && !isUnmet(rollout)) return skipRest(rollout, now);
  const isApproved = rollout.approval?.step === rollout.step && rollout.approval.by !== null;
  if (currentStep(rollout).approval && !isApproved && !rollout.skipsSteps) return requestApproval(rollout, now);
  const until = leavesAfterStep(rollout);
  if (until !== null) return leaveUntil(rollout, until, now);
  const passed = refreshRecord(rollout, now, 'passed');
  return passed.step + 1 < passed.plan.steps.length
    ? enterPhase({ ...passed, step: passed.step + 1 }, 'progressing', now)
    : enterPhase(passed, 'promoting', now);
};

// --- restore hints ------------------------------------------------------------

const nameOf = (path: string): string => (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

/** What a person has to put back when the rollout could not, in words; '' without an autoscaler. */
const heldText = ({ autoscaler }: Target): string => {
  if (autoscaler === null) return '';
  const values = autoscaler.fields.map(({ path, was, held }) => {
    const before = was === null ? 'absent' : JSON.stringify(was);
    return `${nameOf(path)} set to ${JSON.stringify(held)} (${before} before the rollout)`;
  });
  return `${refText(autoscaler.ref)} may still have ${values.join(', and ')}`;
};

/** What the user's own canary Deployment had before, in words; '' for a canary that was made. */
const pairText = ({ pair, namespace, canaryDeployment }: Target): string => {
  if (pair === null) return '';
  const images = pair.images.map(({ container, image }) => `${container}=${image}`).join(', ');
  return `Before the rollout, Deployment ${namespace}/${canaryDeployment} had ${pair.replicas} replicas and ${images}`;
};

// The stage `read-stable`: past the point of no return, what stable runs decides whether a rollout is finished or undone.

const isReadingStable = ({ stage }: Rollout): boolean => stage.name === 'read-stable';

const readStable = (rollout: Rollout, now: Ms): Rollout => {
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
 * commit may be in Git already, so a newer release waits for the sync. Only a revert, `abort`, `hold` or a halt give
 * that up.
 */
const afterDeployStep = (rollout: Rollout, observed: Observation, now: Ms): Rollout => {
  const { reason, haltedBy } = rollout;
  if (observed.progress?.kind === 'done' && (reason === null || !wasRejected(rollout))) return finish(rollout, now);
  const { stable } = observed;
  const isOther = stable !== null && stable.isReleased !== true;
  if (reason?.isRevert === true && isOther) return undo(rollout, reason, now);
  const waitsForSync = reason?.code === 'superseded' && haltedBy === undefined;
  const why = (waitsForSync ? null : reason) ?? holdOver(rollout, now);
  if (why === null) return wait(rollout, now);
  // A version that nobody analysed gets traffic only when a person has seen the halt, and asks again.
  if (isOther && (isOldVersion(rollout.plan, stable) || haltedBy !== undefined)) return undo(rollout, why, now);
  if (why.code === 'hold-expired' && stable?.isReleased === true && !rollout.checks) return wait(rollout, now);
  const text = isOther
    ? 'Stable runs neither the old version nor the analysed one, so traffic is unchanged. To send all traffic to that version, run `command: abort`'
    : 'Stable cannot take the traffic, so traffic is unchanged. Deploy the old version or a fix to stable, then run `command: abort`';
  return end(rollout, 'halted', { ...why, code: 'stable-not-updated', text: `${why.text}. ${text}` }, now);
};

const finish = (rollout: Rollout, now: Ms): Rollout =>
  enterNamed({ ...rollout, paused: null, reason: null }, 'stable-ready', now);

const undo = (rollout: Rollout, reason: Reason, now: Ms): Rollout =>
  enterNamed({ ...rollout, reason, paused: null, undoes: true }, 'revert-stable', now);

/** The deploy step may still come. A sweep leaves the rollout as it is; a job that was started for it waits for stable. */
const wait = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.checks && rollout.paused !== null) {
    const text = 'Waiting for the deploy step after `until: promotion` to update stable';
    return leave(rollout, rollout.paused.by, { code: 'paused', text, metric: null }, now);
  }
  return enterNamed({ ...rollout, paused: null, reason: null }, 'await-stable', now);
};
