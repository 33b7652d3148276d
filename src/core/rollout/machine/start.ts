import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { toTrafficSplit } from '../../../base/model/traffic.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createMetricState, listAnalysedBounds } from '../../analysis/samples.ts';
import { preparingStages } from './phases/preparing.ts';
import { createStageState, enterStage } from './stage.ts';

/** Creates the state of a rollout that has not done anything yet. Its first event is `started`. */
export const createInitialRollout = (plan: Plan, now: Ms): Rollout => {
  const firstStage = preparingStages[0];
  const rollout: Rollout = {
    plan,
    phase: 'preparing',
    stage: createStageState('claim', now),
    step: -1,
    traffic: {
      desired: toTrafficSplit(0),
      verified: null,
      verificationLevel: null,
      firstTrafficAt: null,
      rollbackSentAt: null,
      rollbackDoneAt: null,
      rollbackRejections: 0,
    },
    analysis: {
      metrics: plan.metrics.map((spec) => createMetricState(spec.name, listAnalysedBounds(spec, plan.analysis))),
      stepExtensionMs: 0,
      stepExtensionCountedUntil: now,
      unanalysedPeriods: [],
      bypassedRequests: null,
    },
    record: { steps: [], weightChanges: [], startedAt: now, finishedAt: null, warnings: [], findings: [] },
    checks: {},
    control: {
      waits: [],
      paused: null,
      approval: null,
      skipsSteps: false,
      commands: [],
      isUntilReached: false,
      phaseOnReopen: null,
      isSampleOnly: false,
      pausedBetweenJobsMs: 0,
    },
    reason: null,
    observation: null,
    effects: { polledAt: now, pending: [], nextId: 1, revision: 0, savedRevision: 0, savedAt: now },
    promotion: { committedAt: null, isUndoing: false },
  };
  return firstStage === undefined ? rollout : enterStage(rollout, firstStage, now);
};
