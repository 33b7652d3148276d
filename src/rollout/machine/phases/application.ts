// The extra stages of a release with the `helm` or `apply` input, which changes more objects than one Deployment. Its
// `promote` and `revert` tasks have no stages of their own. They run in the stages that update and revert stable.

import type { ApplicationStep } from '../../../model/application.ts';
import type { Plan } from '../../../model/plan.ts';
import type { Rollout, StageName, WriteIntent } from '../../../model/rollout.ts';
import { isRouteOwnedByHelm } from '../../../model/serving.ts';
import { hasStageFlag } from '../../../model/stage-flags.ts';
import type { Ms } from '../../../util/units.ts';
import {
  buildDesiredTraffic,
  defineStage,
  describeWaitForApiWrite,
  describeWeightVerificationWait,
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

const shouldRestoreRouteForHelm = (rollout: Rollout): boolean =>
  isRouteOwnedByHelm(rollout.plan) && isTrafficSplitByRouter(rollout);

export const helmHandoverStages: readonly StageDefinition[] = [
  defineStage('yield-traffic', 'promote-failed', {
    applies: shouldRestoreRouteForHelm,
    desiredTraffic: (rollout) => ({ ...buildDesiredTraffic(rollout, 0), cohort: null }),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: describeWeightVerificationWait,
    deadlineMs: ({ timings }) => timings.verifyMs,
    onFailure: 'halt',
  }),
  defineStage('yield-route', 'promote-failed', {
    applies: shouldRestoreRouteForHelm,
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: (rollout) =>
      describeWaitForApiWrite(rollout) ??
      (findFreshObservation(rollout)?.restored === true ? null : 'the route to be restored'),
    onFailure: 'halt',
  }),
  defineStage('yield-autoscaler', 'promote-failed', {
    applies: ({ plan }) => isRouteOwnedByHelm(plan) && plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'halt',
  }),
];

/**
 * True during the Helm upgrade and the stages that prepare it. They are not interrupted, because that would leave the
 * Helm release pending or failed.
 */
export const isHelmUpgradeInProgress = ({ plan, stage }: Rollout): boolean =>
  plan.target.application?.helm !== undefined && hasStageFlag(stage, 'isPartOfHelmUpgrade');

/**
 * True if stable has the new version and all traffic, but the rest of the release failed. Such a rollout cannot be
 * reopened, so the next run starts from scratch.
 */
export const isApplicationReleaseIncomplete = ({ phase, stage, application }: Rollout): boolean =>
  phase === 'halted' && stage.name === 'unclaim' && application?.failure !== undefined;
