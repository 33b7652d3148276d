import type { Effect, Rollout } from '../../../../src/base/model/rollout.ts';
import { isTerminalPhase } from '../../../../src/base/model/rollout.ts';
import type { RolloutEvent } from '../../../../src/base/model/rollout-events.ts';
import { applyRolloutEvent } from '../../../../src/core/rollout/machine/decide.ts';
import { getCurrentPlannedStep } from '../../../../src/core/rollout/machine/phases/progressing.ts';
import { recordRolloutEvent } from '../../../../src/core/rollout/machine/record.ts';
import { hasSuspectMetric } from '../../../../src/core/rollout/machine/step-gate.ts';
import type { WalkResult, WalkTraceEntry } from './walk.ts';
import type { SimulatedFaults } from './world.ts';

const UNKNOWN_EFFECT_ID = 999_999_999;

/** Freezes a value recursively. */
export const deepFreeze = <Value>(value: Value): Value => {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  Object.freeze(value);
  for (const part of Object.values(value)) deepFreeze(part);
  return value;
};

const countOpenEffects = (rollout: Rollout, matches: (effect: Effect) => boolean): number =>
  rollout.effects.pending.filter(matches).length;

/** Checks the invariants that must hold after every event, and returns a description of each one that is broken. */
export const listBrokenInvariants = ({ event, before, after, world, saved }: WalkTraceEntry): readonly string[] => {
  const violations: string[] = [];
  const expect = (holds: boolean, invariant: string): void => {
    if (!holds) violations.push(`${invariant} (${event.kind} in ${before.phase}/${before.stage.name})`);
  };
  const countOpenWrites = (lane: 'forward' | 'rollback') =>
    countOpenEffects(after, (effect) => effect.kind === 'write' && effect.lane === lane);
  expect(countOpenWrites('forward') <= 1, 'at most one forward write is open');
  expect(countOpenWrites('rollback') <= 1, 'at most one rollback write is open');
  for (const kind of ['wake', 'observe', 'query', 'save'] as const)
    expect(countOpenEffects(after, (effect) => effect.kind === kind) <= 1, `at most one ${kind} is open`);
  const requestsToPods = countOpenEffects(after, ({ kind }) => kind === 'smoke' || kind === 'load');
  expect(after.observation !== null || requestsToPods === 0, 'no request goes to a pod before the first poll');
  if (isTerminalPhase(after.phase)) {
    expect(after.effects.pending.length === 0, 'what ended has nothing open');
    expect(
      applyRolloutEvent(after, { kind: 'cancel-requested', now: event.now, rollbackSent: false }) === after,
      'what ended stays',
    );
  } else if (after !== before) {
    const wake = after.effects.pending.find((effect) => effect.kind === 'wake');
    expect(wake?.kind === 'wake' && wake.at > event.now && Number.isFinite(wake.at), 'a timer is set, in the future');
  }
  expect(
    applyRolloutEvent(after, { kind: 'woke', now: event.now, effect: UNKNOWN_EFFECT_ID }) === after,
    'an unknown answer changes nothing',
  );
  const desiredWeight = after.traffic.desired.canary;
  if (after.phase === 'preparing' || after.phase === 'rolling-back')
    expect(desiredWeight === 0, 'no traffic is wanted');
  if (after.phase === 'progressing')
    expect(desiredWeight <= getCurrentPlannedStep(after).weight, 'no more is wanted than the step asks for');
  for (const effect of after.effects.pending) {
    if (effect.kind !== 'write' || effect.id < before.effects.nextId || isTerminalPhase(after.phase)) continue;
    expect(
      effect.lane === 'rollback' ||
        (after.effects.savedRevision === after.effects.revision &&
          saved?.stage.name === after.stage.name &&
          saved.effects.revision === after.effects.revision),
      'a forward write is opened only when its stage is saved',
    );
    if (effect.intent.kind !== 'traffic' || after.promotion.committedAt === null) continue;
    const observation = after.observation;
    expect(
      effect.intent.desired.canary === 0 || observation === null || (observation.canary?.ready ?? 0) > 0,
      'past the commit no traffic goes to a canary without pods',
    );
    expect(
      effect.intent.desired.canary === 10_000 || (observation?.stable?.ready ?? 1) > 0,
      'past the commit no traffic goes to a stable without pods',
    );
  }
  expect(world.harm.length === 0, world.harm.join('; '));
  expectVerdictInvariants({ event, before, after }, expect);
  return violations;
};

/** Checks that a failed verdict has enough failures, and that no weight rises while a metric holds it. */
const expectVerdictInvariants = (
  { event, before, after }: Pick<WalkTraceEntry, 'event' | 'before' | 'after'>,
  expect: (holds: boolean, invariant: string) => void,
): void => {
  const analysedMetrics = event.kind === 'sampled' ? recordRolloutEvent(before, event).analysis.metrics : [];
  for (const { verdict, streams, name } of analysedMetrics) {
    if (after.plan.metrics.find((spec) => spec.name === name)?.kind !== 'counted' || verdict.kind !== 'failed')
      continue;
    const failures = streams[0]?.evidence.subject.failures ?? 0;
    expect(failures >= after.plan.analysis.minFailures, `nobody fails with ${failures} failures`);
  }
  const isWeightRising = after.traffic.desired.canary > before.traffic.desired.canary;
  if (isWeightRising && after.phase === 'progressing' && event.kind !== 'commanded' && !after.control.skipsSteps)
    expect(!hasSuspectMetric(getStateBeforeWeightChange(before, event)), 'no weight rises while it is held');
};

/**
 * Returns the rollout with the event's samples recorded, but before the weight was raised, because a new weight clears
 * the verdicts.
 */
const getStateBeforeWeightChange = (before: Rollout, event: RolloutEvent): Rollout =>
  event.kind === 'sampled' ? recordRolloutEvent(before, event) : before;

/** Checks the invariants that must hold when a simulated rollout ends, and returns the broken ones. */
export const listBrokenFinalInvariants = (
  { rollout, world, cancelledInTime, crashed }: WalkResult,
  faults: SimulatedFaults,
): readonly string[] => {
  const violations: string[] = [];
  const expect = (holds: boolean, invariant: string): void => {
    if (!holds) violations.push(invariant);
  };
  const isClean =
    !world.hasEntry && world.canary === null && !world.hasService && !world.hasCopy && world.holder === null;
  const isWarned = rollout.record.warnings.length > 0;
  const { phase } = rollout;
  const keepsOnCancel = rollout.plan.policy.onCancel === 'keep';
  // A run that took over from a state saved before the cancel does not know about the cancel.
  expect(
    !cancelledInTime || keepsOnCancel || crashed || phase !== 'promoted',
    'a cancel before the commit is never promoted',
  );
  if (phase === 'rolled-back' || phase === 'promoted') {
    expect(world.weight === 0, 'no weight is left');
    expect(isClean || isWarned, 'what was added is gone, or it is said');
    const isAutoscalerWarned = rollout.record.warnings.some((warning) => warning.startsWith('release-autoscaler'));
    expect(!world.isHeld || isAutoscalerWarned, 'the autoscaler has its own bounds again, or it is said');
    expect(world.stableImage === (phase === 'promoted' ? 'new' : 'old'), 'stable runs what the end says');
  }
  const isBeforeCommit = rollout.promotion.committedAt === null;
  const canFail = faults.fails + faults.refuses > 0 || faults.saves === 'fail' || faults.wayBackRefusals > 0;
  if (phase === 'halted' && isBeforeCommit)
    expect(canFail || crashed, 'it halts before the commit only when the cluster refuses');
  if (phase === 'halted' && isBeforeCommit && rollout.stage.name !== 'way-back')
    expect(world.weight === 0 || world.lastResort, 'halted while cleaning up, traffic is back');
  return violations;
};
