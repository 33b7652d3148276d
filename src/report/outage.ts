// Report text for an outage in which stable has no ready pod. Some routers need one to reach either stable or the
// canary.
import type { Rollout } from '../base/model/rollout.ts';
import { describeStableRequirement, findUnmetRequirement } from '../base/model/serving.ts';
import { type InlineText, inlineMessage, inlineText } from './inline.ts';

/**
 * Summarises an outage caused by stable having no ready pod, as a clause for the headline. Returns null if the last
 * poll showed no such outage.
 */
export const summariseStableOutage = (rollout: Rollout): InlineText | null => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return null;
  const verb = requirement.workaround === undefined ? 'get' : 'may get';
  return inlineText`all users ${verb} ${String(requirement.httpStatus)}, because stable has no ready pod`;
};

/**
 * Explains an outage caused by stable having no ready pod, and how to fix it. Returns null if the last poll showed no
 * such outage.
 */
export const explainStableOutage = (rollout: Rollout): InlineText | null => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return null;
  return inlineText`Stable has no ready pod. ${inlineMessage(describeStableRequirement(requirement))}. First get one stable pod ready.`;
};

/**
 * Advises keeping one stable pod ready while the canary serves all users. The sentence has a leading space. It is empty
 * if the router can reach the canary without a ready stable pod.
 */
export const adviseKeepingStablePodReady = ({ plan }: Rollout): InlineText => {
  const requirement = plan.capabilities.readyStableRequirement;
  if (requirement === undefined) return inlineText``;
  return inlineText` Keep one stable pod ready, because ${inlineMessage(describeStableRequirement(requirement))}.`;
};
