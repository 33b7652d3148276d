// A trickle is the start of the first step. The canary gets about one request a second until a scrape shows that it
// answers, so that a broken version harms few users however busy the service is.

import type { BasisPoints, Ms } from '../util/units.ts';
import type { Rollout, StepRecord } from './rollout.ts';

/** Own counters may include the two default probes of a pod, and its scrapes. */
export const PROBES_PER_POD_PER_SECOND = 0.3;

/** True if the step is still in its trickle, or ended in it. */
export const isStepInTrickle = (step: StepRecord | null | undefined): boolean => step?.trickle?.endedAt === null;

/** Returns the highest weight that the canary has had in a step. */
export const getReachedStepWeight = (step: StepRecord): BasisPoints =>
  step.trickle?.endedAt === null ? step.trickle.weight : step.weight;

/** Returns when a step's own weight was verified, or null if it has not been. */
export const getStepWeightVerifiedAt = ({ trickle, verifiedAt }: StepRecord): Ms | null =>
  trickle === undefined ? verifiedAt : trickle.endedAt;

/** True if a control has found that the old version gets no more responses from a trickle than the canary did. */
const wasTrickleInconclusive = ({ analysis: { rechecks = [] } }: Rollout): boolean =>
  rechecks.some(({ control }) => control?.symptom === 'silence' && !control.wasInterrupted);

/** True if the canary must not get its first weight yet. */
export const needsTrickle = (rollout: Rollout): boolean => {
  const [first] = rollout.record.steps;
  if (rollout.plan.trickle === undefined || rollout.step !== 0 || wasTrickleInconclusive(rollout)) return false;
  return first === undefined || isStepInTrickle(first);
};
