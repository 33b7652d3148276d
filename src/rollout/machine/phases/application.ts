// The stages that a whole application adds to a rollout. Its `promote` and `revert` steps run inside stable's own stages.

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

/** Each task has a time limit of its own. */
export const applicationDeadline = ({ target, timings }: Plan, otherwise: Ms = 60_000): Ms =>
  target.application === undefined ? otherwise : Math.max(otherwise, timings.timeoutMs);

export const stepOf = (intent: Intent): ApplicationStep | null => {
  if (intent.kind === 'application') return intent.step;
  if (intent.kind !== 'workload') return null;
  return intent.stage.kind === 'update-stable' ? 'promote' : intent.stage.kind === 'revert-stable' ? 'revert' : null;
};

/** How long no task has been answered. A task that waits is answered every second, and Helm is one write that stays open. */
export const stalledMs = (rollout: Rollout, intent: Intent | null, now: Ms): Ms => {
  const isDue =
    hasApplication(rollout) && intent !== null && stepOf(intent) !== null && rollout.stage.write.kind === 'none';
  return isDue && !rollout.open.some(({ kind }) => kind === 'write') ? now - rollout.stage.countedUntil : 0;
};

const step = (name: StageName, step: ApplicationStep, rule: Partial<StageRule>): StageRule =>
  stage(name, step === 'prepare' ? 'migration-failed' : 'release-incomplete', {
    applies: hasApplication,
    intent: () => ({ kind: 'application', step }),
    waitingFor: (rollout) => notWritten(rollout) && (rollout.stage.trouble ?? 'the objects of the release'),
    deadlineMs: (plan) => applicationDeadline(plan),
    ...rule,
  });

export const prepareApplication = step('prepare-application', 'prepare', {});

/** After the route and the autoscaler are restored, because the release may change both. */
export const finishApplication = step('finish-application', 'finish', {
  applies: (rollout) => hasApplication(rollout) && rollout.phase === 'promoting' && !rollout.undoes,
  onFailure: 'halt',
});

export const cleanUpApplication = step('clean-up-application', 'clean-up', {
  deadlineMs: () => 5 * 60_000,
  onFailure: 'go-on',
});

const yieldsRoute = (rollout: Rollout): boolean => helmOwnsRoute(rollout.plan) && splitsRequests(rollout);

export const yieldingToHelm: readonly StageRule[] = [
  stage('yield-traffic', 'promote-failed', {
    applies: yieldsRoute,
    wants: (rollout) => ({ ...trafficWith(rollout, 0), cohort: null }),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
    onFailure: 'halt',
  }),
  stage('yield-route', 'promote-failed', {
    applies: yieldsRoute,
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

export const isYieldingToHelm = (name: StageName): boolean => yieldingToHelm.some((rule) => rule.name === name);

/** Helm is not interrupted, and neither is the way to it: that would leave the release pending or failed. */
export const isUpgrading = ({ plan, stage }: Rollout): boolean =>
  plan.target.application?.helm !== undefined && (stage.name === 'update-stable' || isYieldingToHelm(stage.name));

/** Stable has the new version and all traffic, and the rest of the release failed. No state is kept: the next run starts afresh. */
export const isIncomplete = ({ phase, stage, application }: Rollout): boolean =>
  phase === 'halted' && stage.name === 'unclaim' && application?.failure !== undefined;
