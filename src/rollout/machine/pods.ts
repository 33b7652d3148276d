import { foldPods, NO_PODS, podsVerdict } from '../../analysis/pods.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import { PODS } from '../model/pod-health.ts';
import type { Reason } from '../model/reason.ts';
import type { Observation, Rollout } from '../model/rollout.ts';
import { updatesUnderTraffic } from '../model/serving.ts';

/** Restart counts add up, so none is lost between two polls. Most also show immediately as a pod that is not ready. */
const EVERY_MS = { calm: 60_000, troubled: 10_000 } as const;

const areAnalysed = ({ plan, phase, committedAt }: Rollout): boolean =>
  plan.judgement.pods !== undefined && phase !== 'rolling-back' && committedAt === null;

export const withPodsDue = (rollout: Rollout): Rollout =>
  rollout.pods === undefined ? rollout : { ...rollout, pods: { ...rollout.pods, isDue: true } };

/** Records a poll, and adds its pods to the counts. */
export const withObservation = (rollout: Rollout, { health, ...observation }: Observation): Rollout => {
  const polled = { ...rollout, observation };
  if (!areAnalysed(rollout)) return polled;
  if (health === undefined)
    return observation.canary?.ready === rollout.observation?.canary?.ready ? polled : withPodsDue(polled);
  const share = rollout.traffic.wanted.canary / ALL_TRAFFIC;
  return { ...polled, pods: foldPods(rollout.pods ?? NO_PODS, health, share, observation.at) };
};

/** Where no capacity is made after the last step, nothing else reads them before the point of no return. */
export const missesPods = (rollout: Rollout): boolean => {
  const { pods, plan, step, stage } = rollout;
  if (pods === undefined || stage.name !== 'bake' || stage.trouble !== null || !areAnalysed(rollout)) return false;
  const isOver = step === plan.steps.length - 1 && stage.heldMs >= (plan.steps[step]?.intervalMs ?? 0);
  return isOver && pods.at < stage.countedUntil && updatesUnderTraffic(plan);
};

/** Whether the next look at a weight that is held reads the pods too. */
export const arePodsDue = (rollout: Rollout, now: Ms): boolean => {
  const { pods, stage } = rollout;
  if (pods === undefined || stage.name !== 'bake' || !areAnalysed(rollout)) return false;
  const isTroubled = pods.canary.pods.some(({ isReady }) => !isReady);
  return pods.isDue || missesPods(rollout) || now - pods.at >= EVERY_MS[isTroubled ? 'troubled' : 'calm'];
};

export const badPods = (rollout: Rollout): Reason | null => {
  const { pods, plan } = rollout;
  const decides = pods !== undefined && areAnalysed(rollout) && plan.judgement.pods === 'decide';
  const why = decides ? podsVerdict(pods, plan.judgement) : null;
  return why === null ? null : { code: 'metric-failed', metric: PODS, text: `${PODS}: ${why}` };
};
