// The extra stages of a release with the `helm` or `apply` input, which changes more objects than one Deployment. Its
// `promote` and `revert` tasks have no stages of their own. They run in the stages that update and revert stable.

import type { ApplicationStep } from '../../../../base/model/application.ts';
import type { Plan } from '../../../../base/model/plan.ts';
import type { Rollout, StageName, WriteIntent } from '../../../../base/model/rollout.ts';
import { doesHelmRunLast } from '../../../../base/model/serving.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import type { Ms } from '../../../../base/util/units.ts';
import {
  defineStage,
  describeWaitForApiWrite,
  findFreshObservation,
  isTrafficSplitByRouter,
  type StageDefinition,
} from './stage-definition.ts';

export const isApplicationRelease = ({ plan }: Rollout): boolean => plan.target.application !== undefined;

/**
 * Returns the time limit of a stage. In a release with the `helm` or `apply` input, that is at least the rollout's
 * `timeout`, because each of the stage's tasks has its own limit.
 */
export const getApplicationStageTimeoutMs = ({ target, timings }: Plan, defaultMs: Ms = 60_000): Ms =>
  target.application === undefined ? defaultMs : Math.max(defaultMs, timings.timeoutMs);

export const findApplicationStep = (intent: WriteIntent): ApplicationStep | null => {
  if (intent.kind === 'application') return intent.step;
  if (intent.kind !== 'workload') return null;
  if (intent.stage.kind === 'update-stable') return 'promote';
  return intent.stage.kind === 'revert-stable' ? 'revert' : null;
};

/**
 * Returns how long a release with the `helm` or `apply` input has gone without reporting progress. A task that is
 * waiting reports every second. A Helm upgrade is one long call, and never counts as stalled.
 */
export const getTimeWithoutReleaseProgressMs = (rollout: Rollout, intent: WriteIntent | null, now: Ms): Ms => {
  const isDue =
    isApplicationRelease(rollout) &&
    intent !== null &&
    findApplicationStep(intent) !== null &&
    rollout.stage.write.kind === 'none';
  return isDue && !rollout.open.some(({ kind }) => kind === 'write') ? now - rollout.stage.countedUntil : 0;
};

const defineApplicationStage = (
  name: StageName,
  step: ApplicationStep,
  overrides: Partial<StageDefinition>,
): StageDefinition =>
  defineStage(name, step === 'prepare' ? 'migration-failed' : 'release-incomplete', {
    applies: isApplicationRelease,
    intent: () => ({ kind: 'application', step }),
    waitingFor: ({ stage }) => (stage.write.kind === 'done' ? null : (stage.trouble ?? 'the objects of the release')),
    deadlineMs: (plan) => getApplicationStageTimeoutMs(plan),
    ...overrides,
  });

export const prepareApplicationStage = defineApplicationStage('prepare-application', 'prepare', {});

/**
 * The stage that applies the release's remaining objects. It runs after the route and the autoscaler are restored,
 * because the release may change both.
 */
export const finishApplicationStage = defineApplicationStage('finish-application', 'finish', {
  applies: (rollout) => isApplicationRelease(rollout) && rollout.phase === 'promoting' && !rollout.undoes,
  onFailure: 'halt',
});

export const cleanUpApplicationStage = defineApplicationStage('clean-up-application', 'clean-up', {
  deadlineMs: () => 5 * 60_000,
  onFailure: 'go-on',
});

/** True if this promotion restores the route and the autoscaler for Helm, and so not during its cleanup. */
export const isHandedOverToHelm = ({ plan, phase, undoes }: Rollout): boolean =>
  doesHelmRunLast(plan) && phase === 'promoting' && !undoes;

/** The stages that run Helm once the updated stable has all traffic. The canary stays until Helm has ended. */
export const helmHandoverStages: readonly StageDefinition[] = [
  defineStage('hand-over-route', 'promote-failed', {
    applies: (rollout) => isHandedOverToHelm(rollout) && isTrafficSplitByRouter(rollout),
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: (rollout) =>
      describeWaitForApiWrite(rollout) ??
      (findFreshObservation(rollout)?.restored === true ? null : 'the route to be restored'),
    onFailure: 'halt',
  }),
  defineStage('hand-over-autoscaler', 'promote-failed', {
    applies: (rollout) => isHandedOverToHelm(rollout) && rollout.plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'halt',
  }),
  defineApplicationStage('helm-upgrade', 'upgrade', { applies: isHandedOverToHelm, onFailure: 'halt' }),
];

/**
 * True during the Helm upgrade and the stages that prepare it. They are not interrupted, because that would leave the
 * Helm release pending or failed.
 */
export const isHelmUpgradeInProgress = ({ plan, stage }: Rollout): boolean =>
  plan.target.application?.helm !== undefined && hasStageFlag(stage, 'isPartOfHelmUpgrade');
