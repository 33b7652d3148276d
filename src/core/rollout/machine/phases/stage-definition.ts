import { routesUsersByHeaderOrCookie } from '../../../../base/model/matched-users.ts';
import type { Plan } from '../../../../base/model/plan.ts';
import type { ReasonCode } from '../../../../base/model/reason.ts';
import type { Rollout, StageName, WorkloadStage, WriteIntent } from '../../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { getStickyRound } from '../../../../base/model/sticky-round.ts';
import { buildTrafficSplitFromWeight, isSameTraffic, type Traffic } from '../../../../base/model/traffic.ts';
import { getWorkloadKind } from '../../../../base/model/workload-kind.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../../base/util/units.ts';

/** Defines one stage of a rollout: its write, its end condition and the effect of its failure. */
export interface StageDefinition {
  readonly name: StageName;
  /** Returns false if the stage must be skipped. */
  readonly applies: (rollout: Rollout) => boolean;
  /** Returns the desired traffic split from this stage on, or null to keep the current one. */
  readonly desiredTraffic: (rollout: Rollout) => Traffic | null;
  /** Returns the stage's write, or null for a stage that only waits. */
  readonly intent: (rollout: Rollout) => WriteIntent | null;
  /** Returns the workload operation whose progress is polled during the stage, or null. */
  readonly watchedStage: (rollout: Rollout) => WorkloadStage | null;
  /** Returns a phrase that completes "waiting for …", or null once the stage is finished. */
  readonly waitingFor: (rollout: Rollout, now: Ms) => string | null;
  readonly deadlineMs: (plan: Plan) => Ms;
  /** The reaction to a failure of the stage. With `go-on`, the failure becomes a warning and the rollout continues. */
  readonly onFailure: 'roll-back' | 'halt' | 'go-on';
  readonly code: ReasonCode;
}

const DEFAULT_STAGE_TIMEOUT_MS: Ms = 60_000;

/** Defines a stage, with defaults for every field that `overrides` leaves out. */
export const defineStage = (
  name: StageName,
  code: ReasonCode,
  overrides: Partial<Omit<StageDefinition, 'name' | 'code'>>,
): StageDefinition => ({
  name,
  code,
  applies: () => true,
  desiredTraffic: () => null,
  intent: () => null,
  watchedStage: () => null,
  waitingFor: (rollout) => describeWaitForApiWrite(rollout),
  deadlineMs: () => DEFAULT_STAGE_TIMEOUT_MS,
  onFailure: 'roll-back',
  ...overrides,
});

export const describeWaitForApiWrite = ({ stage: { write, problem } }: Rollout): string | null => {
  if (write.kind === 'done') return null;
  return `the API server to accept the change${problem === null ? '' : ` (${problem})`}`;
};

/**
 * Returns the last poll's result if it started after this stage's write and checked the currently desired traffic
 * split. Returns null otherwise.
 */
export const findFreshObservation = (rollout: Rollout): NonNullable<Rollout['observation']> | null => {
  const { stage, traffic, observation } = rollout;
  return stage.wasPolled && observation !== null && isSameTraffic(observation.desiredTraffic, traffic.desired)
    ? observation
    : null;
};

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

const buildStickiness = (rollout: Rollout): Pick<Traffic, 'sticky' | 'stickyRound'> => {
  const stickyRound = getStickyRound(rollout);
  return stickyRound === 0 ? { sticky: true } : { sticky: true, stickyRound };
};

/**
 * Builds the traffic split for a canary weight, with the sticky cookie and the route rule for `preview` or `match`
 * where they apply. That rule is dropped when the promotion is undone. The rule for `match` applies only during the
 * `match` step.
 */
export const buildDesiredTraffic = (rollout: Rollout, canaryWeight: BasisPoints, mirror: BasisPoints = 0): Traffic => {
  const { plan, step, promotion } = rollout;
  return {
    ...buildTrafficSplitFromWeight(canaryWeight),
    mirror,
    headerRouting:
      promotion.isUndoing || (routesUsersByHeaderOrCookie(plan.target) && plan.steps[step]?.match !== true)
        ? null
        : (plan.target.preview?.headerRouting ?? null),
    ...(needsStickyCookie(rollout, canaryWeight) && buildStickiness(rollout)),
  };
};

/**
 * Describes the wait for the route to be written and for the router's status to confirm it. Returns null once the
 * router has nothing more to report.
 */
export const describeRouterStatusWait = (rollout: Rollout): string | null => {
  const writeWait = describeWaitForApiWrite(rollout);
  if (writeWait !== null) return writeWait;
  const observation = findFreshObservation(rollout);
  if (observation === null) return 'the status of the route';
  const { verification } = observation;
  if (verification === null || verification.kind === 'pending') return verification?.waitingFor ?? 'the router';
  return verification.kind === 'refused' ? verification.reason : null;
};

/**
 * Counts the canary pods that a rollback or recheck with `route: replicas` still waits for. A pod that has left the
 * Service's endpoints keeps serving its open connections until it exits.
 */
export const countLingeringCanaryPods = (rollout: Rollout): number =>
  (hasStageFlag(rollout.stage, 'rollsBackTraffic') || hasStageFlag(rollout.stage, 'isRecheck')) &&
  !isTrafficSplitByRouter(rollout)
    ? (findFreshObservation(rollout)?.canaryPods ?? 0)
    : 0;

/**
 * Describes the wait for the desired traffic split to take effect. Returns null once the router has confirmed the split
 * as far as it can, or has had enough time to apply it.
 */
export const describeWeightVerificationWait = (rollout: Rollout, now: Ms): string | null => {
  const routerWait = describeRouterStatusWait(rollout);
  const verification = findFreshObservation(rollout)?.verification;
  if (routerWait !== null || verification?.kind !== 'reached') return routerWait ?? 'the router';
  if (countLingeringCanaryPods(rollout) > 0) return 'the canary pods to terminate';
  // Level `V0` only shows that the route was written, not that the proxies have applied it. At that level, the rollout
  // always waits as long as the router may need to apply a change (`settleMs`).
  if (verification.level === rollout.plan.capabilities.verificationLevel && verification.level !== 'V0') return null;
  const writtenAt = rollout.stage.write.kind === 'done' ? rollout.stage.write.at : now;
  return now - writtenAt >= rollout.plan.timings.settleMs ? null : 'the router to apply the change';
};

/**
 * True if the router has confirmed the desired traffic split as far as it can, and the rollout is only waiting for the
 * proxies to apply it.
 */
export const isRouteChangeSettling = (rollout: Rollout, now: Ms): boolean =>
  describeRouterStatusWait(rollout) === null &&
  findFreshObservation(rollout)?.verification?.kind === 'reached' &&
  describeWeightVerificationWait(rollout, now) !== null;

/**
 * Describes the wait for canary pods. Returns null once enough are ready and, if there is a Service, among its
 * endpoints.
 */
export const describeCanaryPodsWait = (rollout: Rollout, desiredReplicas: number): string | null => {
  const observation = findFreshObservation(rollout);
  if (observation === null) return 'the status of the pods';
  const { canary } = observation;
  // The user's own canary Deployment may still have ready pods of its previous version, so counting ready pods is not
  // enough. Only the progress of its rolling update shows whether they have been replaced.
  if (getWorkloadKind(rollout.plan.target).canary === 'borrowed' && observation.progress?.kind === 'pending')
    return observation.progress.waitingFor;
  if (canary === null) return 'the canary Deployment';
  const readyPods = canary.endpoints === null ? canary.ready : Math.min(canary.ready, canary.endpoints);
  if (readyPods >= desiredReplicas && canary.replicas >= desiredReplicas) return null;
  const problem = canary.problem === null ? '' : `: ${canary.problem}`;
  return `canary pods (${readyPods}/${desiredReplicas} ready)${problem}`;
};

/** True if the workload manages its own revisions, as on Knative, so that the canary becomes the next stable. */
export const willCanaryBecomeStable = ({ plan }: Rollout): boolean => !getWorkloadKind(plan.target).updatesStable;

/**
 * Describes the wait for the workload operation that the stage watches, or returns null once it is done. `fallbackText`
 * is returned until a poll reports progress.
 */
export const describeWorkloadWait = (rollout: Rollout, fallbackText: string): string | null => {
  const progress = findFreshObservation(rollout)?.progress ?? null;
  if (progress?.kind === 'done') return null;
  return progress?.kind === 'pending' ? progress.waitingFor : fallbackText;
};

export const describeWriteOrWorkloadWait = (rollout: Rollout): string | null =>
  describeWaitForApiWrite(rollout) ?? describeWorkloadWait(rollout, 'the status of the workload');

/**
 * True if the canary has its own HorizontalPodAutoscaler. Its minimum must then follow each step's needs, however many
 * pods the canary currently has.
 */
export const hasCanaryAutoscaler = ({ plan }: Rollout): boolean =>
  plan.target.copiedResources.some(({ ref }) => ref.kind === 'HorizontalPodAutoscaler');

export const isTrafficSplitByRouter = ({ plan }: Rollout): boolean => plan.capabilities.splitUnit === 'requests';
