// The extra stages of a release with the `helm` or `apply` input, which changes more objects than one Deployment. Its
// `promote` and `revert` tasks have no stages of their own. They run in the stages that update and revert stable.

import type { Plan } from '../../../../base/model/plan.ts';
import type { Rollout, WriteIntent } from '../../../../base/model/rollout.ts';
import { doesHelmRunLast, isSplitByRouter } from '../../../../base/model/serving.ts';
import { hasStageFlag, type StageName } from '../../../../base/model/stages.ts';
import type { WholeReleaseStep } from '../../../../base/model/whole-release.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { defineStage, type StageDefinition } from './stage-definition.ts';
import { describeWriteWait, findFreshObservation } from './waits.ts';

export const isWholeRelease = ({ plan }: Rollout): boolean => plan.target.wholeRelease !== undefined;

/**
 * Returns the time limit of a stage. In a release with the `helm` or `apply` input, that is at least the rollout's
 * `timeout`, because each of the stage's tasks has its own limit.
 */
export const getWholeReleaseStageTimeoutMs = ({ target, timings }: Plan, defaultMs: Ms = 60_000): Ms =>
  target.wholeRelease === undefined ? defaultMs : Math.max(defaultMs, timings.timeoutMs);

export const findWholeReleaseStep = (intent: WriteIntent): WholeReleaseStep | null => {
  if (intent.kind === 'whole-release') return intent.step;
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
    isWholeRelease(rollout) &&
    intent !== null &&
    findWholeReleaseStep(intent) !== null &&
    rollout.stage.write.kind === 'none';
  return isDue && !rollout.effects.pending.some(({ kind }) => kind === 'write') ? now - rollout.stage.countedUntil : 0;
};

const defineWholeReleaseStage = (
  name: StageName,
  step: WholeReleaseStep,
  overrides: Partial<StageDefinition>,
): StageDefinition =>
  defineStage(name, step === 'prepare' ? 'migration-failed' : 'release-incomplete', {
    shouldRun: isWholeRelease,
    intent: () => ({ kind: 'whole-release', step }),
    waitingFor: ({ stage }) => (stage.write.kind === 'done' ? null : (stage.problem ?? 'the objects of the release')),
    deadlineMs: (plan) => getWholeReleaseStageTimeoutMs(plan),
    ...overrides,
  });

export const prepareWholeReleaseStage = defineWholeReleaseStage('prepare-application', 'prepare', {});

/**
 * The stage that applies the release's remaining objects. It runs after the route and the autoscaler are restored,
 * because the release may change both.
 */
export const finishWholeReleaseStage = defineWholeReleaseStage('finish-application', 'finish', {
  shouldRun: (rollout) => isWholeRelease(rollout) && rollout.phase === 'promoting' && !rollout.promotion.isUndoing,
  onFailure: 'halt',
});

export const cleanUpWholeReleaseStage = defineWholeReleaseStage('clean-up-application', 'clean-up', {
  deadlineMs: () => 5 * 60_000,
  onFailure: 'go-on',
});

/** True if this promotion restores the route and the autoscaler for Helm, and so not during its cleanup. */
export const isHandedOverToHelm = ({ plan, phase, promotion }: Rollout): boolean =>
  doesHelmRunLast(plan) && phase === 'promoting' && !promotion.isUndoing;

/** The stages that run Helm once the updated stable has all traffic. The canary stays until Helm has ended. */
export const helmHandoverStages: readonly StageDefinition[] = [
  defineStage('hand-over-route', 'promote-failed', {
    shouldRun: (rollout) => isHandedOverToHelm(rollout) && isSplitByRouter(rollout),
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: (rollout) =>
      describeWriteWait(rollout) ??
      (findFreshObservation(rollout)?.isRouteRestored === true ? null : 'the route to be restored'),
    onFailure: 'halt',
  }),
  defineStage('hand-over-autoscaler', 'promote-failed', {
    shouldRun: (rollout) => isHandedOverToHelm(rollout) && rollout.plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'halt',
  }),
  defineWholeReleaseStage('helm-upgrade', 'upgrade', { shouldRun: isHandedOverToHelm, onFailure: 'halt' }),
];

/**
 * True during the Helm upgrade and the stages that prepare it. They are not interrupted, because that would leave the
 * Helm release pending or failed.
 */
export const isHelmUpgradeInProgress = ({ plan, stage }: Rollout): boolean =>
  plan.target.wholeRelease?.helm !== undefined && hasStageFlag(stage, 'isPartOfHelmUpgrade');
