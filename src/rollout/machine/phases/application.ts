// The stages that releasing a whole application adds to a rollout. The application's `promote` and `revert` steps run
// inside the stages that update and revert stable.

import type { Ms } from '../../../util/units.ts';
import type { ApplicationStep } from '../../model/application.ts';
import type { Plan } from '../../model/plan.ts';
import type { Intent, Rollout, StageName } from '../../model/rollout.ts';
import { helmOwnsRoute } from '../../model/serving.ts';
import {
  freshObservation,
  notWritten,
  type StageRule,
  splitsRequests,
  stage,
  trafficWith,
  unverified,
} from './rule.ts';

export const hasApplication = ({ plan }: Rollout): boolean => plan.target.application !== undefined;

/**
 * Returns the time limit of a stage that may run application tasks. With an application it is at least the rollout's
 * `timeout`, because each task has its own limit.
 */
export const applicationDeadline = ({ target, timings }: Plan, defaultMs: Ms = 60_000): Ms =>
  target.application === undefined ? defaultMs : Math.max(defaultMs, timings.timeoutMs);

export const stepOf = (intent: Intent): ApplicationStep | null => {
  if (intent.kind === 'application') return intent.step;
  if (intent.kind !== 'workload') return null;
  return intent.stage.kind === 'update-stable' ? 'promote' : intent.stage.kind === 'revert-stable' ? 'revert' : null;
};

/**
 * Returns how long the application's tasks have gone without a response. A waiting task responds every second. A Helm
 * upgrade is a single open write, and never counts as stalled.
 */
export const stalledMs = (rollout: Rollout, intent: Intent | null, now: Ms): Ms => {
  const isDue =
    hasApplication(rollout) && intent !== null && stepOf(intent) !== null && rollout.stage.write.kind === 'none';
  return isDue && !rollout.open.some(({ kind }) => kind === 'write') ? now - rollout.stage.countedUntil : 0;
};

const defineApplicationStage = (name: StageName, step: ApplicationStep, overrides: Partial<StageRule>): StageRule =>
  stage(name, step === 'prepare' ? 'migration-failed' : 'release-incomplete', {
    applies: hasApplication,
    intent: () => ({ kind: 'application', step }),
    waitingFor: (rollout) => notWritten(rollout) && (rollout.stage.trouble ?? 'the objects of the release'),
    deadlineMs: (plan) => applicationDeadline(plan),
    ...overrides,
  });

export const prepareApplication = defineApplicationStage('prepare-application', 'prepare', {});

/**
 * Applies the rest of the application. This runs after the route and the autoscaler are restored, because the release
 * may change both.
 */
export const finishApplication = defineApplicationStage('finish-application', 'finish', {
  applies: (rollout) => hasApplication(rollout) && rollout.phase === 'promoting' && !rollout.undoes,
  onFailure: 'halt',
});

export const cleanUpApplication = defineApplicationStage('clean-up-application', 'clean-up', {
  deadlineMs: () => 5 * 60_000,
  onFailure: 'go-on',
});

const shouldRestoreRouteForHelm = (rollout: Rollout): boolean => helmOwnsRoute(rollout.plan) && splitsRequests(rollout);

export const yieldingToHelm: readonly StageRule[] = [
  stage('yield-traffic', 'promote-failed', {
    applies: shouldRestoreRouteForHelm,
    wants: (rollout) => ({ ...trafficWith(rollout, 0), cohort: null }),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
    onFailure: 'halt',
  }),
  stage('yield-route', 'promote-failed', {
    applies: shouldRestoreRouteForHelm,
    intent: () => ({ kind: 'restore-route' }),
    waitingFor: (rollout) =>
      notWritten(rollout) ?? (freshObservation(rollout)?.restored === true ? null : 'the route to be restored'),
    onFailure: 'halt',
  }),
  stage('yield-autoscaler', 'promote-failed', {
    applies: ({ plan }) => helmOwnsRoute(plan) && plan.target.autoscaler !== null,
    intent: () => ({ kind: 'workload', stage: { kind: 'release-autoscaler' } }),
    onFailure: 'halt',
  }),
];

export const isYieldingToHelm = (name: StageName): boolean =>
  yieldingToHelm.some((definition) => definition.name === name);

/**
 * True during the Helm upgrade and the stages that prepare it. They are not interrupted, because that would leave the
 * Helm release pending or failed.
 */
export const isUpgrading = ({ plan, stage }: Rollout): boolean =>
  plan.target.application?.helm !== undefined && (stage.name === 'update-stable' || isYieldingToHelm(stage.name));

/**
 * True if stable has the new version and all traffic, but the rest of the release failed. Such a rollout cannot be
 * reopened, so the next run starts from scratch.
 */
export const isIncomplete = ({ phase, stage, application }: Rollout): boolean =>
  phase === 'halted' && stage.name === 'unclaim' && application?.failure !== undefined;
