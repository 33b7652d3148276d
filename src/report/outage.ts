// What a report says while stable has no ready pod, on a router that then reaches neither version.
import type { Rollout } from '../rollout/model/rollout.ts';
import { describeStableRequirement, findUnmetRequirement } from '../rollout/model/serving.ts';
import { type Inline, prose, say } from './inline.ts';

/** A clause for the headline. Returns null if the last poll showed no such outage. */
export const summariseOutage = (rollout: Rollout): Inline | null => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return null;
  const verb = requirement.unless === undefined ? 'get' : 'may get';
  return say`all users ${verb} ${String(requirement.status)}, because stable has no ready pod`;
};

/** State, cause and action. Returns null if the last poll showed no such outage. */
export const explainOutage = (rollout: Rollout): Inline | null => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return null;
  return say`Stable has no ready pod. ${prose(describeStableRequirement(requirement))}. First get one stable pod ready.`;
};

/** A sentence with a leading space for a canary that serves all users, or nothing if the router does not need stable. */
export const adviseKeepingStable = ({ plan }: Rollout): Inline => {
  const requirement = plan.abilities.needsReadyStable;
  if (requirement == null) return say``;
  return say` Keep one stable pod ready, because ${prose(describeStableRequirement(requirement))}.`;
};
