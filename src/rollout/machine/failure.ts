// The reasons for which a rollout is rolled back or halted.

import { isSameImage } from '../../kube/objects/image-name.ts';
import { formatDuration } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import { hasUsers } from '../model/cohort.ts';
import type { Reason, ReasonCode } from '../model/reason.ts';
import { type ArmStatus, NEVER, type Observation, type Rollout, type StageName } from '../model/rollout.ts';
import { canaryText, kindOf, stableText } from '../model/workload-kind.ts';
import { stalledMs } from './phases/application.ts';
import { canaryGone, isInPlace, isOldVersion, stableGone } from './phases/in-place.ts';
import { badLoad } from './phases/load.ts';
import { isReturning } from './phases/promoting.ts';
import { freshObservation, type StageRule } from './phases/rule.ts';
import { answered } from './phases/smoke.ts';
import { badWorkflow } from './phases/workflows.ts';
import { badPods } from './pods.ts';
import { ruleOf } from './stage.ts';
import { badVerdict } from './step-gate.ts';
import { movedCanary, movedImage } from './tag-drift.ts';
import { approvalOver, holdOver } from './waiting.ts';

const reason = (code: ReasonCode, text: string, metric: string | null = null): Reason => ({ code, text, metric });

/** What speaks against going on, now; null while nothing does. First the world, then the verdict, then the stage itself. */
export const failureOf = (rollout: Rollout, now: Ms): Reason | null => {
  const rule = ruleOf(rollout);
  if (rule === null) return null;
  const isForward = rollout.phase !== 'rolling-back' && rollout.committedAt === null;
  return (
    (isForward
      ? (tooLong(rollout, now) ?? holdOver(rollout, now) ?? approvalOver(rollout, now) ?? worldChanged(rollout))
      : null) ??
    (rollout.phase === 'rolling-back'
      ? null
      : (badArm(rollout) ??
        badAnswer(rollout) ??
        badLoad(rollout, now) ??
        judged(rollout, now) ??
        badWorkflow(rollout, now))) ??
    stageFailed(rollout, rule, now)
  );
};

const tooLong = (rollout: Rollout, now: Ms): Reason | null => {
  const { timeoutMs } = rollout.plan.timings;
  // Time in which no job was meant to run is bounded by `hold`.
  return now - rollout.startedAt - rollout.leftMs < timeoutMs
    ? null
    : reason('timeout', `The rollout exceeded its timeout of ${formatDuration(timeoutMs)}`);
};

/** Its autoscaler could scale stable down until it is held, and brings it back then. */
const isToBeHeld = ({ plan, phase, stage }: Rollout): boolean =>
  plan.target.autoscaler !== null && phase === 'preparing' && ['claim', 'hold-autoscaler'].includes(stage.name);

/** The user's own canary Deployment with another image than the released one. */
const isForeign = ({ plan }: Rollout, canary: ArmStatus): boolean =>
  kindOf(plan.target).canary === 'borrowed' &&
  plan.target.images.some(
    ({ container, image }) => !isSameImage(canary.images.find((one) => one.container === container)?.image, image),
  );

export const routeChanged = (by: string | null, problem: string | null): string =>
  `The route was changed by ${by ?? 'another client'} during the rollout: ${problem ?? 'its weights differ from the ones this rollout set'}`;

/** Changes by others that the rollout must not work against. */
const worldChanged = (rollout: Rollout): Reason | null => {
  const observed = rollout.observation;
  if (observed === null) return null;
  const { target } = rollout.plan;
  if (observed.stable === null) return reason('stable-changed', `${stableText(target)} was deleted during the rollout`);
  if (!isOldVersion(rollout.plan, observed.stable)) {
    const early =
      observed.stable.isReleased === true && kindOf(target).updatesStable
        ? '. Stable now runs the new version, and keeps it. To update stable from a deploy step, use `until: promotion`'
        : '';
    return reason('stable-changed', `The pod template of ${stableText(target)} was changed during the rollout${early}`);
  }
  const { stableReplicas } = rollout.plan;
  if (observed.stable.replicas < stableReplicas && !isToBeHeld(rollout)) {
    const scaled = `from ${stableReplicas} to ${observed.stable.replicas} pods`;
    return reason('stable-changed', `${stableText(target)} was scaled down ${scaled} during the rollout`);
  }
  const hasCanary = rollout.phase !== 'preparing' || ['settle', 'load', 'workflows'].includes(rollout.stage.name);
  if (hasCanary && observed.canary === null)
    return reason('canary-not-ready', `${canaryText(target)} was deleted during the rollout`);
  if (hasCanary && observed.canary !== null && isForeign(rollout, observed.canary))
    return reason('canary-not-ready', `The image of ${canaryText(target)} was changed during the rollout`);
  const moved = movedCanary(rollout, observed);
  if (moved !== null) return reason('image-moved', `A canary pod runs ${moved}, which is not the analysed image`);
  const standing: readonly StageName[] = ['settle', 'bake'];
  if (standing.includes(rollout.stage.name) && freshObservation(rollout)?.asWanted === false) {
    return reason('route-changed', routeChanged(observed.changedBy, observed.trafficProblem));
  }
  return null;
};

const badAnswer = (rollout: Rollout): Reason | null => {
  const why = answered(rollout)?.why ?? null;
  return why === null ? null : reason('check-failed', `Check failed: ${why}`);
};

const SERVING: readonly StageName[] = ['scale', 'shift', 'smoke', 'bake', 'capacity', 'all-traffic'];

/** The canary has had pods and gets requests. Where pods are the weight, they only come up while it is shifted. */
const isServing = ({ committedAt, plan, stage, traffic }: Rollout): boolean =>
  committedAt === null &&
  hasUsers({ plan }, traffic.wanted) &&
  (stage.name === 'bake' || (plan.abilities.unit === 'requests' && SERVING.includes(stage.name)));

/** An arm that gets traffic and has nobody left to answer, or an adapter that says it will not come up. */
const badArm = (rollout: Rollout): Reason | null => {
  const observed = freshObservation(rollout);
  if (observed === null) return null;
  if (observed.progress?.kind === 'failed') return reason(observed.progress.code, observed.progress.reason);
  if (observed.verification?.kind === 'refused')
    return reason(observed.verification.code, observed.verification.reason);
  if (isServing(rollout) && observed.canary?.ready === 0) {
    return reason(
      'canary-not-ready',
      `The canary has no ready pods${observed.canary.problem === null ? '' : `: ${observed.canary.problem}`}`,
    );
  }
  const unreachable = isServing(rollout) ? nobodyReached(rollout, observed) : null;
  if (unreachable !== null) return unreachable;
  if (isReturning(rollout.stage.name) && observed.stable?.ready === 0) {
    return reason('promote-failed', 'The updated stable has no ready pods');
  }
  if (rollout.stage.name === 'stable-ready') {
    if (isInPlace(rollout.plan) && stableGone(rollout))
      return reason('promote-failed', 'Stable lost all ready pods during its update');
    const moved = movedImage(observed, rollout.analysed);
    if (moved !== null && observed.progress?.kind === 'done') {
      return reason('image-moved', `Stable runs ${moved}, which is not the analysed image`);
    }
  }
  return null;
};

/** Pods that are ready and get no request: their Service is gone, so that their share of users is answered with errors. */
const nobodyReached = ({ stage, plan }: Rollout, { canary, stable, verification }: Observation): Reason | null => {
  const { canaryService, service } = plan.target;
  if (canaryService === null) return null;
  if (canary?.endpoints === 0) return reason('canary-not-ready', `Service ${canaryService} has no endpoints`);
  if (stage.name !== 'bake' || verification?.kind !== 'pending' || verification.taken !== true) return null;
  // A light look does not tell which Service is missing; a full one follows at once.
  if (canary?.endpoints === null) return null;
  return stable?.endpoints === 0
    ? reason('stable-changed', `Service ${service ?? ''} no longer selects any stable pod`)
    : reason(
        'weight-not-confirmed',
        `The router has not applied the route. Still waiting for ${verification.waitingFor}`,
      );
};

const ANALYSED: readonly StageName[] = [
  'end-cohort',
  'shift',
  'bake',
  'return-some',
  'return-all',
  'capacity',
  'scale',
  'all-traffic',
];

const judged = (rollout: Rollout, now: Ms): Reason | null => {
  if (!ANALYSED.includes(rollout.stage.name) || rollout.undoes) return null;
  if (rollout.committedAt !== null && canaryGone(rollout)) return null;
  const verdict = badVerdict(rollout, now) ?? badPods(rollout);
  if (verdict === null || rollout.committedAt === null) return verdict;
  return {
    ...verdict,
    code: 'promote-failed',
    text: `The updated stable is worse than the canary was. ${verdict.text}`,
  };
};

/** Where pods are the weight, one that is not in force is a canary that is not ready. */
const lateCode = ({ plan, stage }: Rollout, rule: StageRule): ReasonCode =>
  plan.abilities.unit === 'pods' && stage.name === 'shift' ? 'canary-not-ready' : rule.code;

/** A control plane that is replaced is away for minutes. Going forward is given up then; going back and finishing are not. */
const AWAY_MS: Ms = 10 * 60_000;

/** The stages of a whole application may take as long as `timeout`, but only while their tasks get answers. */
const STALLED_MS: Ms = 60_000;

const isPatient = ({ phase, committedAt }: Rollout): boolean => phase === 'rolling-back' || committedAt !== null;

const patience = (rollout: Rollout, rule: StageRule): Ms => {
  const deadline = rule.deadlineMs(rollout.plan);
  const isAway = rollout.stage.troubleCode === 'cluster-unreachable';
  return isAway && isPatient(rollout) ? Math.max(deadline, AWAY_MS) : deadline;
};

/** A write that got through after such a time has its whole deadline to take effect. */
const startOf = (rollout: Rollout): Ms => {
  const { since, write } = rollout.stage;
  return isPatient(rollout) && write.kind === 'done' ? Math.max(since, write.at) : since;
};

const stageFailed = (rollout: Rollout, rule: StageRule, now: Ms): Reason | null => {
  const { stage } = rollout;
  if (stage.retryAt === NEVER)
    return reason(stage.troubleCode ?? rule.code, stage.trouble ?? `Stage ${rule.name} was rejected`);
  const limit = isPatient(rollout) ? AWAY_MS : STALLED_MS;
  if (stalledMs(rollout, rule.intent(rollout), now) >= limit)
    return reason(
      stage.troubleCode ?? 'cluster-unreachable',
      `No progress for ${formatDuration(limit)}: ${stage.trouble ?? stage.name}`,
    );
  const deadline = patience(rollout, rule);
  if (now - startOf(rollout) < deadline) return null;
  const waitingFor = rule.waitingFor(rollout, now);
  const code = stage.troubleCode === 'cluster-unreachable' ? stage.troubleCode : lateCode(rollout, rule);
  return waitingFor === null
    ? null
    : reason(code, `Timed out after ${formatDuration(deadline)} waiting for ${waitingFor}`);
};
