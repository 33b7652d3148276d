import { hasMatchStep } from '../../../../base/model/matched-users.ts';
import type { Plan } from '../../../../base/model/plan.ts';
import type { ReasonCode } from '../../../../base/model/reason.ts';
import type { Rollout, WorkloadStage, WriteIntent } from '../../../../base/model/rollout.ts';
import type { StageName } from '../../../../base/model/stages.ts';
import { getCookieGeneration } from '../../../../base/model/sticky-round.ts';
import { type Traffic, toTrafficSplit } from '../../../../base/model/traffic.ts';
import { getWorkloadKind } from '../../../../base/model/workload-kind.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../../base/util/units.ts';
import { describeWriteWait } from './waits.ts';

/** Defines one stage of a rollout: its write, its end condition and the effect of its failure. */
export interface StageDefinition {
  readonly name: StageName;
  readonly shouldRun: (rollout: Rollout) => boolean;
  /** Returns the desired traffic split from this stage on, or null to keep the current one. */
  readonly desiredTraffic: (rollout: Rollout) => Traffic | null;
  /** Returns the stage's write, or null for a stage that only waits. */
  readonly intent: (rollout: Rollout) => WriteIntent | null;
  /** Returns the workload operation whose progress is polled during the stage, or null. */
  readonly getPolledOperation: (rollout: Rollout) => WorkloadStage | null;
  /** Returns a phrase that completes "waiting for …", or null once the stage is finished. */
  readonly waitingFor: (rollout: Rollout, now: Ms) => string | null;
  readonly deadlineMs: (plan: Plan) => Ms;
  /** The reaction to a failure of the stage. With `go-on`, the failure becomes a warning and the rollout continues. */
  readonly onFailure: 'roll-back' | 'halt' | 'go-on';
  readonly failureCode: ReasonCode;
}

const DEFAULT_STAGE_TIMEOUT_MS: Ms = 60_000;

/** Defines a stage, with defaults for every field that `overrides` leaves out. */
export const defineStage = (
  name: StageName,
  failureCode: ReasonCode,
  overrides: Partial<Omit<StageDefinition, 'name' | 'failureCode'>>,
): StageDefinition => ({
  name,
  failureCode,
  shouldRun: () => true,
  desiredTraffic: () => null,
  intent: () => null,
  getPolledOperation: () => null,
  waitingFor: (rollout) => describeWriteWait(rollout),
  deadlineMs: () => DEFAULT_STAGE_TIMEOUT_MS,
  onFailure: 'roll-back',
  ...overrides,
});

/**
 * True if the sticky cookie must keep clients on their version, because two different versions have traffic. No cookie
 * is needed while traffic returns to the updated stable. Both Deployments then run the same version, and cookies would
 * keep stable from getting its planned share.
 */
const needsStickyCookie = ({ plan, promotion }: Rollout, canaryWeight: BasisPoints): boolean =>
  plan.target.sticky !== undefined &&
  canaryWeight > 0 &&
  canaryWeight < ALL_TRAFFIC &&
  (promotion.committedAt === null || promotion.isUndoing || plan.promoteAt === 'last-step');

const buildStickiness = (rollout: Rollout): Pick<Traffic, 'sticky' | 'cookieGeneration'> => {
  const cookieGeneration = getCookieGeneration(rollout);
  return cookieGeneration === 0 ? { sticky: true } : { sticky: true, cookieGeneration };
};

/**
 * Builds the traffic split for a canary weight, with the sticky cookie and the route rule for `preview` or `match`
 * where they apply. That rule is dropped when the promotion is undone. The rule for `match` applies only during the
 * `match` step.
 */
export const buildDesiredTraffic = (rollout: Rollout, canaryWeight: BasisPoints, mirror: BasisPoints = 0): Traffic => {
  const { plan, step, promotion } = rollout;
  return {
    ...toTrafficSplit(canaryWeight),
    mirror,
    headerRouting:
      promotion.isUndoing || (hasMatchStep(plan.target) && plan.steps[step]?.isForMatchedUsers !== true)
        ? null
        : (plan.target.preview?.headerRouting ?? null),
    ...(needsStickyCookie(rollout, canaryWeight) && buildStickiness(rollout)),
  };
};

/** True if the workload manages its own revisions, as on Knative, so that the canary becomes the next stable. */
export const willCanaryBecomeStable = ({ plan }: Rollout): boolean => !getWorkloadKind(plan.target).updatesStable;

/**
 * True if stable is a separate Deployment that must be updated. Otherwise, as on Knative, the canary itself becomes
 * stable when it is promoted.
 */
export const needsStableUpdate = (rollout: Rollout): boolean => !willCanaryBecomeStable(rollout);

/**
 * True if the canary has its own HorizontalPodAutoscaler. Its minimum must then follow each step's needs, however many
 * pods the canary currently has.
 */
export const hasCanaryAutoscaler = ({ plan }: Rollout): boolean =>
  plan.target.copiedResources.some(({ ref }) => ref.kind === 'HorizontalPodAutoscaler');
