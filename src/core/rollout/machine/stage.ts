import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { Effect, Phase, Rollout, Stage, StepRecord } from '../../../base/model/rollout.ts';
import { hasStageFlag, type StageName } from '../../../base/model/stages.ts';
import { isStepInTrickle } from '../../../base/model/trickle.ts';
import { updateMetrics, updateRollout } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  createMetricState,
  createSequentialTestState,
  listAnalysedBounds,
  NO_COMPARISON_STATE,
  resetMetricForNewStep,
  withoutTrickleFailures,
} from '../../analysis/samples.ts';
import { shouldReadDrainCounters } from './drain-counters.ts';
import { preparingStages } from './phases/preparing.ts';
import { progressingStages } from './phases/progressing.ts';
import { fallbackToCanaryStages, promotingStages } from './phases/promoting.ts';
import { rollbackStages } from './phases/rolling-back.ts';
import type { StageDefinition } from './phases/stage-definition.ts';

/** The stages of each phase, in order. */
const STAGES_BY_PHASE: Readonly<Record<Phase, readonly StageDefinition[]>> = {
  preparing: preparingStages,
  progressing: progressingStages,
  promoting: [...promotingStages, ...fallbackToCanaryStages],
  'rolling-back': rollbackStages,
  passing: rollbackStages,
  promoted: [],
  passed: [],
  'rolled-back': [],
  halted: [],
  left: [],
};

export const findStageDefinition = (rollout: Rollout): StageDefinition | null =>
  STAGES_BY_PHASE[rollout.phase].find(({ name }) => name === rollout.stage.name) ?? null;

export const createStageState = (name: StageName, now: Ms, verifiedAt: Ms | null = null): Stage => ({
  name,
  since: now,
  write: { kind: 'none' },
  wasPolled: false,
  writeRetries: 0,
  problem: null,
  problemCode: null,
  retryAt: now,
  verifiedAt,
  heldMs: 0,
  countedUntil: now,
});

/** Returns when the stage's write succeeded, or when the stage began if it has not written anything. */
export const getStageChangeTime = ({ write, since }: Stage): Ms => (write.kind === 'done' ? write.at : since);

/**
 * Marks a write that is in flight as superseded when its stage ends, because a write that was sent cannot be cancelled.
 * The next stage's write waits for it, and the two responses are not confused.
 */
export const markWriteSuperseded = (effect: Effect): Effect =>
  effect.kind === 'write' && !effect.isSuperseded ? { ...effect, isSuperseded: true } : effect;

/**
 * Starts a stage and makes its traffic split the desired one. The state's `revision` increases, which causes the state
 * to be saved before the stage writes to the cluster.
 */
export const enterStage = (rollout: Rollout, definition: StageDefinition, now: Ms): Rollout => {
  const desiredTraffic = definition.desiredTraffic(rollout) ?? rollout.traffic.desired;
  const keepsVerified = hasStageFlag(definition, 'keepsVerifiedWeight');
  const isStepStage = hasStageFlag(definition, 'setsStepWeight') || hasStageFlag(definition, 'holdsStep');
  const runningRecord = isStepStage ? findRunningStepRecord(rollout) : null;
  const stage = createStageState(definition.name, now, keepsVerified ? (rollout.stage.verifiedAt ?? now) : null);
  const resetsMetrics = hasStageFlag(definition, 'resetsStepCounts') && runningRecord === null;
  const updatedRollout: Rollout = updateRollout(rollout, {
    // A resumed step continues where its clock stopped, and keeps its counts.
    stage: hasStageFlag(definition, 'holdsStep') ? { ...stage, heldMs: runningRecord?.heldMs ?? 0 } : stage,
    traffic: { desired: desiredTraffic },
    analysis: { metrics: resetsMetrics ? resetMetricsForNewWeight(rollout, now) : keepMetrics(rollout, definition) },
    effects: {
      revision: rollout.effects.revision + 1,
      // A poll that started before this stage is dropped, because its result would be stale and it would delay the next
      // poll.
      pending: rollout.effects.pending.filter(({ kind }) => kind !== 'observe').map(markWriteSuperseded),
    },
  });
  if (shouldReadDrainCounters(updatedRollout))
    return updateMetrics(updatedRollout, 'all', (metric) => ({ ...metric, nextQueryAt: now }));
  if (!hasStageFlag(definition, 'setsStepWeight') || runningRecord !== null) return updatedRollout;
  return updateRollout(updatedRollout, {
    record: {
      steps: [...updatedRollout.record.steps, createStepRecord(updatedRollout, Math.max(0, updatedRollout.step), now)],
    },
  });
};

const keepMetrics = ({ plan, record, analysis }: Rollout, next: StageDefinition): Rollout['analysis']['metrics'] => {
  if (next.name !== 'shift' || !isStepInTrickle(record.steps.at(-1))) return analysis.metrics;
  const countsErrors = (name: string): boolean =>
    plan.metrics.some((spec) => spec.name === name && spec.kind === 'counted');
  return analysis.metrics.map((metric) =>
    countsErrors(metric.name) && metric.total.canary.failures > 0 ? withoutTrickleFailures(metric) : metric,
  );
};

const resetMetricsForNewWeight = (rollout: Rollout, now: Ms): Rollout['analysis']['metrics'] => {
  const { plan, analysis, traffic } = rollout;
  // All metrics start afresh after a mirroring step. Failures of mirrored requests harm no user, and are no evidence
  // against the canary, because a request may fail just for being a duplicate.
  if (traffic.desired.mirror > 0)
    return plan.metrics.map((spec) => ({
      ...createMetricState(spec.name, listAnalysedBounds(spec, plan.analysis)),
      nextQueryAt: now,
    }));
  const resetMetrics = analysis.metrics.map((metric) => resetMetricForNewStep(metric, now));
  if (!isCountingMatchStep(rollout)) return resetMetrics;
  // Failed requests of the `match` step stay in the count of harm to users. They are dropped from the evidence on which
  // the canary is compared with stable.
  return resetMetrics.map((metric) => ({
    ...metric,
    ...NO_COMPARISON_STATE,
    failedInRollout: 0,
    failuresByPod: {},
    streams: metric.streams.map(({ latencyBound }) => createSequentialTestState(latencyBound)),
  }));
};

/** Returns the current step's record if the step has started and not ended, and otherwise null. */
const findRunningStepRecord = ({ record: { steps }, step }: Rollout): StepRecord | null => {
  const record = steps[step];
  return record?.endedAt === null ? record : null;
};

export const createStepRecord = ({ plan }: Rollout, index: number, startedAt: Ms): StepRecord => ({
  weight: plan.steps[index]?.weight ?? 0,
  intervalMs: plan.steps[index]?.intervalMs ?? 0,
  startedAt,
  verifiedAt: null,
  ...(index === 0 && plan.trickle && { trickle: { weight: plan.trickle.weight, endedAt: null } }),
  endedAt: null,
  heldMs: 0,
  verification: null,
  observedShare: null,
  verdict: 'running',
  metrics: [],
});

const isNextInSequence = (definition: StageDefinition, rollout: Rollout): boolean =>
  !hasStageFlag(definition, 'isOutOfSequence') && definition.shouldRun(rollout);

/** Enters a phase at its first stage that applies. */
export const enterPhase = (rollout: Rollout, phase: Phase, now: Ms): Rollout => {
  const inPhase = { ...rollout, phase };
  const firstStage = STAGES_BY_PHASE[phase].find((definition) => isNextInSequence(definition, inPhase));
  return firstStage === undefined ? inPhase : enterStage(inPhase, firstStage, now);
};

/** Returns the next stage of the current phase that applies, or null if there is none. */
export const findNextStageDefinition = (rollout: Rollout): StageDefinition | null => {
  const definitions = STAGES_BY_PHASE[rollout.phase];
  const index = definitions.findIndex(({ name }) => name === rollout.stage.name);
  const candidates = definitions.slice(hasStageFlag(rollout.stage, 'mayRepeat') ? index : index + 1);
  return candidates.find((definition) => isNextInSequence(definition, rollout)) ?? null;
};

export const enterStageByName = (rollout: Rollout, name: StageName, now: Ms): Rollout => {
  const definition = STAGES_BY_PHASE[rollout.phase].find((candidate) => candidate.name === name);
  if (definition === undefined) throw new Error(`${rollout.phase} has no stage ${name}`);
  return enterStage(rollout, definition, now);
};
