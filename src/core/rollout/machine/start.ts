import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { buildTrafficSplitFromWeight } from '../../../base/model/traffic.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createMetricState, listAnalysedLatencyBounds } from '../../analysis/metric-state.ts';
import { preparingStages } from './phases/preparing.ts';
import { createStageState, enterStage } from './stage.ts';

/** Creates the state of a rollout that has not done anything yet. Its first event is `started`. */
export const createInitialRollout = (plan: Plan, now: Ms): Rollout => {
  const firstStage = preparingStages[0];
  const rollout: Rollout = {
    schemaVersion: 1,
    plan,
    phase: 'preparing',
    stage: createStageState('claim', now),
    step: -1,
    traffic: {
      wanted: buildTrafficSplitFromWeight(0),
      verified: null,
      rung: null,
      firstAt: null,
      wayBackSentAt: null,
      wayBackDoneAt: null,
      wayBackRefusals: 0,
    },
    metrics: plan.metrics.map((spec) => createMetricState(spec.name, listAnalysedLatencyBounds(spec, plan.judgement))),
    steps: [],
    waits: [],
    suspectedMs: 0,
    suspectedUntil: now,
    reason: null,
    observation: null,
    lookedAt: now,
    committedAt: null,
    startedAt: now,
    finishedAt: null,
    warnings: [],
    paused: null,
    approval: null,
    skipsSteps: false,
    asked: [],
    untilReached: false,
    reopensAs: null,
    undoes: false,
    checks: false,
    unwatched: [],
    outside: null,
    leftMs: 0,
    open: [],
    nextEffect: 1,
    revision: 0,
    savedRevision: 0,
    savedAt: now,
  };
  return firstStage === undefined ? rollout : enterStage(rollout, firstStage, now);
};
