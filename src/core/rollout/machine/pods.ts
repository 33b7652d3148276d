import type { Observation } from '../../../base/model/observation.ts';
import { PODS_METRIC_NAME } from '../../../base/model/pod-health.ts';
import type { OomKill, PodsState } from '../../../base/model/pods-state.ts';
import type { Reason } from '../../../base/model/reason.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { doesCanaryGetAllTraffic } from '../../../base/model/serving.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { isStepIntervalOver } from '../../../base/model/step-interval.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import {
  describeOomKill,
  findCanaryOnlyOomKill,
  findPodFailure,
  INITIAL_PODS_STATE,
  recordOomKills,
  updatePodHealthEvidence,
} from '../../analysis/pods.ts';
import { CANARY_FAILURE_CODES } from './held-canary.ts';

/**
 * How often pods are read during a step. Restart counts are cumulative, so no restart is missed between two polls. Most
 * restarts also show at once as a pod that is not ready.
 */
const POD_POLL_INTERVAL_MS = { allReady: 60_000, someUnready: 10_000 } as const;

const isPodAnalysisActive = ({ phase, promotion, analysis }: Rollout): boolean =>
  !isControlDeployed(analysis) && !isWithdrawingCanary({ phase }) && promotion.committedAt === null;

export const withPodPollDue = (rollout: Rollout): Rollout =>
  rollout.analysis.pods === undefined
    ? rollout
    : updateRollout(rollout, { analysis: { pods: { ...rollout.analysis.pods, needsRead: true } } });

/**
 * True while the canary is rolled back for a failure that an OOM kill could explain. Failed requests and a Deployment
 * without ready pods can be seen before the pod's status is.
 */
const mayOomKillExplainRollback = ({ phase, reason, analysis }: Rollout): boolean =>
  !isControlDeployed(analysis) &&
  phase === 'rolling-back' &&
  reason !== null &&
  reason.cause !== 'oom-killed' &&
  CANARY_FAILURE_CODES.includes(reason.code);

const buildOomKillReason = (kill: OomKill, code: Reason['code']): Reason => ({
  code,
  metric: PODS_METRIC_NAME,
  cause: 'oom-killed',
  text: `${PODS_METRIC_NAME}: ${describeOomKill(kill)}`,
});

type PodsByVersion = NonNullable<Observation['podHealth']>;

const withOomKills = ({ record }: Rollout, pods: PodsState, health: PodsByVersion): PodsState =>
  recordOomKills(pods, health, { startedAt: record.startedAt, firstStepAt: record.steps[0]?.startedAt ?? null });

/** Makes an OOM kill the reason of a rollback that has already begun, if the canary still had traffic at the kill. */
const recordOomKillDuringRollback = (rollout: Rollout, health: PodsByVersion, at: Ms): Rollout => {
  const { plan, reason, stage } = rollout;
  const pods = { ...withOomKills(rollout, rollout.analysis.pods ?? INITIAL_PODS_STATE, health), at, needsRead: false };
  const kill = plan.analysis.podsMode === 'decide' ? findCanaryOnlyOomKill(pods) : null;
  if (kill === null || reason === null || kill.at > stage.since) return updateRollout(rollout, { analysis: { pods } });
  // The reason code stays, because it has already been logged and sent in notifications.
  const oomReason = buildOomKillReason(kill, reason.code);
  return updateRollout(rollout, {
    analysis: { pods },
    reason: { ...oomReason, text: `${oomReason.text}. First symptom: ${reason.text}` },
  });
};

/** Stores a poll's result, and adds its pods' restarts and readiness failures to the counts. */
export const recordObservedPods = (rollout: Rollout, { podHealth, ...observation }: Observation): Rollout => {
  const updatedRollout = { ...rollout, observation };
  if (podHealth !== undefined && mayOomKillExplainRollback(rollout))
    return recordOomKillDuringRollback(updatedRollout, podHealth, observation.polledAt);
  if (!isPodAnalysisActive(rollout)) return updatedRollout;
  if (podHealth === undefined) {
    const hasReadyCountChanged = observation.canary?.ready !== rollout.observation?.canary?.ready;
    return hasReadyCountChanged ? withPodPollDue(updatedRollout) : updatedRollout;
  }
  const share = rollout.traffic.desired.canary / ALL_TRAFFIC;
  const earlierState = rollout.analysis.pods ?? INITIAL_PODS_STATE;
  const pods = updatePodHealthEvidence(earlierState, podHealth, share, observation.polledAt);
  return updateRollout(updatedRollout, { analysis: { pods: withOomKills(rollout, pods, podHealth) } });
};

/**
 * True if the pods must be read once more at the end of the last step. Without a scale-up after that step, nothing else
 * reads them before the promotion begins.
 */
export const needsFinalPodPoll = (rollout: Rollout): boolean => {
  const { plan, step, stage } = rollout;
  const { pods } = rollout.analysis;
  if (
    pods === undefined ||
    !hasStageFlag(stage, 'holdsStep') ||
    stage.problem !== null ||
    !isPodAnalysisActive(rollout)
  )
    return false;
  const isLastStepOver = step === plan.steps.length - 1 && isStepIntervalOver(rollout);
  return isLastStepOver && pods.at < stage.countedUntil && !doesCanaryGetAllTraffic(plan);
};

/** True if the next poll must also read the pods. */
export const isPodPollDue = (rollout: Rollout, now: Ms): boolean => {
  const { stage } = rollout;
  const { pods } = rollout.analysis;
  if (pods === undefined) return false;
  // A rollback reads the pods only after the traffic has returned, so that it is not delayed.
  if (mayOomKillExplainRollback(rollout)) return stage.name === 'drain' && (pods.needsRead || pods.at < stage.since);
  if (getStageProperties(stage).metricsMode !== 'analysed' || !isPodAnalysisActive(rollout)) return false;
  // Any poll after the last step may be the last one before automatic rollback ends.
  if (hasStageFlag(stage, 'followsLastStep')) return true;
  if (!hasStageFlag(stage, 'holdsStep')) return pods.needsRead;
  const hasUnreadyPod = pods.canary.pods.some(({ isReady }) => !isReady);
  return (
    pods.needsRead ||
    needsFinalPodPoll(rollout) ||
    now - pods.at >= POD_POLL_INTERVAL_MS[hasUnreadyPod ? 'someUnready' : 'allReady']
  );
};

/** Returns a failure if a canary container was OOM-killed and stable's was not. This applies from the pod's start. */
export const checkOomKill = (rollout: Rollout): Reason | null => {
  const { plan, phase } = rollout;
  const { pods } = rollout.analysis;
  if (pods === undefined || !isPodAnalysisActive(rollout) || plan.analysis.podsMode !== 'decide') return null;
  const kill = findCanaryOnlyOomKill(pods);
  return kill === null ? null : buildOomKillReason(kill, phase === 'preparing' ? 'canary-not-ready' : 'metric-failed');
};

export const checkPodAnalysis = (rollout: Rollout): Reason | null => {
  const { plan } = rollout;
  const { pods } = rollout.analysis;
  const canFailRollout = pods !== undefined && isPodAnalysisActive(rollout) && plan.analysis.podsMode === 'decide';
  const why = canFailRollout ? findPodFailure(pods, plan.analysis) : null;
  return why === null ? null : { code: 'metric-failed', metric: PODS_METRIC_NAME, text: `${PODS_METRIC_NAME}: ${why}` };
};
