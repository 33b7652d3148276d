import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../util/units.ts';
import { hasMatch } from '../../model/cohort.ts';
import type { Plan } from '../../model/plan.ts';
import type { ReasonCode } from '../../model/reason.ts';
import type { Intent, Rollout, StageName, WorkloadStage } from '../../model/rollout.ts';
import { isSameTraffic, type Traffic, weightOnly } from '../../model/traffic.ts';
import { kindOf } from '../../model/workload-kind.ts';

/** One stage as data: what it writes, when it is over, and what its failure means. */
export interface StageRule {
  readonly name: StageName;
  /** A stage that does not apply is passed over. */
  readonly applies: (rollout: Rollout) => boolean;
  /** Traffic that is wanted from here on; null leaves it. */
  readonly wants: (rollout: Rollout) => Traffic | null;
  /** What it writes; null for a stage that only waits. */
  readonly intent: (rollout: Rollout) => Intent | null;
  /** What the workload adapter is asked to report on meanwhile. */
  readonly watches: (rollout: Rollout) => WorkloadStage | null;
  /** null: over. Otherwise what it waits for, in words. */
  readonly waitingFor: (rollout: Rollout, now: Ms) => string | null;
  readonly deadlineMs: (plan: Plan) => Ms;
  /** `go-on`: a leftover is reported as a warning and nothing more. */
  readonly onFailure: 'roll-back' | 'halt' | 'go-on';
  readonly code: ReasonCode;
}

const SHORT: Ms = 60_000;

/** A stage with everything that most have in common. */
export const stage = (
  name: StageName,
  code: ReasonCode,
  rule: Partial<Omit<StageRule, 'name' | 'code'>>,
): StageRule => ({
  name,
  code,
  applies: () => true,
  wants: () => null,
  intent: () => null,
  watches: () => null,
  waitingFor: (rollout) => notWritten(rollout),
  deadlineMs: () => SHORT,
  onFailure: 'roll-back',
  ...rule,
});

export const notWritten = (rollout: Rollout): string | null =>
  rollout.stage.write.kind === 'done'
    ? null
    : `the API server to accept the change${rollout.stage.trouble === null ? '' : ` (${rollout.stage.trouble})`}`;

/** The last look, if it can show this stage's write, and asked about the traffic that is wanted now. */
export const freshObservation = (rollout: Rollout): NonNullable<Rollout['observation']> | null => {
  const { stage, traffic, observation } = rollout;
  return stage.isSeen && observation !== null && isSameTraffic(observation.asked, traffic.wanted) ? observation : null;
};

/**
 * Clients are pinned while two versions have traffic. When it returns to the updated stable, both sides run the same version,
 * and the cookies would keep stable from getting its planned share.
 */
const pinsClients = ({ plan, committedAt, undoes }: Rollout, canary: BasisPoints): boolean =>
  plan.target.sticky !== undefined &&
  canary > 0 &&
  canary < ALL_TRAFFIC &&
  (committedAt === null || undoes || plan.promoteAt === 'last-step');

/** This share for the canary, and the new version for those who ask for it, until they would meet one that is given up. */
export const trafficWith = (rollout: Rollout, canary: BasisPoints, mirror: BasisPoints = 0): Traffic => {
  const { plan, step, undoes } = rollout;
  return {
    ...weightOnly(canary),
    mirror,
    cohort:
      undoes || (hasMatch(plan.target) && plan.steps[step]?.match !== true)
        ? null
        : (plan.target.preview?.cohort ?? null),
    ...(pinsClients(rollout, canary) && { sticky: true }),
  };
};

/** Whether the traffic wanted is written, and the router has no more to say of it. */
export const unreached = (rollout: Rollout): string | null => {
  const unwritten = notWritten(rollout);
  if (unwritten !== null) return unwritten;
  const observed = freshObservation(rollout);
  if (observed === null) return 'the status of the route';
  const { verification } = observed;
  if (verification === null || verification.kind === 'pending') return verification?.waitingFor ?? 'the router';
  return verification.kind === 'refused' ? verification.reason : null;
};

/**
 * Canary pods that a rollback still waits for where pods are the weight. A pod that has left the Service's endpoints keeps
 * serving its open connections until it exits.
 */
export const lingeringPods = (rollout: Rollout): number =>
  rollout.stage.name === 'way-back' && !splitsRequests(rollout) ? (freshObservation(rollout)?.canaryPods ?? 0) : 0;

/** Whether the wanted traffic is applied: verified at the highest level the router offers without traffic, or settled. */
export const unverified = (rollout: Rollout, now: Ms): string | null => {
  const open = unreached(rollout);
  const verification = freshObservation(rollout)?.verification;
  if (open !== null || verification?.kind !== 'reached') return open ?? 'the router';
  if (lingeringPods(rollout) > 0) return 'the canary pods to terminate';
  // A router that only shows what was written tells nothing about its proxies.
  if (verification.rung === rollout.plan.abilities.rung && verification.rung !== 'V0') return null;
  const writtenAt = rollout.stage.write.kind === 'done' ? rollout.stage.write.at : now;
  return now - writtenAt >= rollout.plan.timings.settleMs ? null : 'the router to apply the change';
};

/** What was wanted is written and as sure as the router can tell: only time has to pass. */
export const isSettling = (rollout: Rollout, now: Ms): boolean =>
  unreached(rollout) === null &&
  freshObservation(rollout)?.verification?.kind === 'reached' &&
  unverified(rollout, now) !== null;

/** Pods ready and, where there is a Service, in its endpoints. */
export const podsMissing = (rollout: Rollout, wanted: number): string | null => {
  const observed = freshObservation(rollout);
  if (observed === null) return 'the status of the pods';
  const { canary } = observed;
  // Pods of the user's own canary Deployment may be those of the version before: only the adapter tells.
  if (kindOf(rollout.plan.target).canary === 'borrowed' && observed.progress?.kind === 'pending')
    return observed.progress.waitingFor;
  if (canary === null) return 'the canary Deployment';
  const ready = canary.endpoints === null ? canary.ready : Math.min(canary.ready, canary.endpoints);
  if (ready >= wanted && canary.replicas >= wanted) return null;
  const problem = canary.problem === null ? '' : `: ${canary.problem}`;
  return `canary pods (${ready}/${wanted} ready)${problem}`;
};

/** What is released keeps its versions itself, and the canary is the next stable. */
export const canaryBecomesStable = ({ plan }: Rollout): boolean => !kindOf(plan.target).updatesStable;

/** What the workload still waits for in the stage that it was asked about. `unobserved`: until a poll tells. */
export const workloadPending = (rollout: Rollout, unobserved: string): string | null => {
  const progress = freshObservation(rollout)?.progress ?? null;
  if (progress?.kind === 'done') return null;
  return progress?.kind === 'pending' ? progress.waitingFor : unobserved;
};

export const unfinished = (rollout: Rollout): string | null =>
  notWritten(rollout) ?? workloadPending(rollout, 'the status of the workload');

/** The canary has an autoscaler of its own, whose minimum has to follow what is needed, however many pods there are now. */
export const canaryScalesItself = ({ plan }: Rollout): boolean =>
  plan.target.companions.some(({ ref }) => ref.kind === 'HorizontalPodAutoscaler');

export const splitsRequests = ({ plan }: Rollout): boolean => plan.abilities.unit === 'requests';
