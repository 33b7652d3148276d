// Report text for an outage in which stable has no ready pod, on a router that then cannot reach either version.
import type { Rollout } from '../rollout/model/rollout.ts';
import { describeStableRequirement, findUnmetRequirement } from '../rollout/model/serving.ts';
import { type Inline, prose, say } from './inline.ts';

/**
 * Summarises an outage caused by an unready stable, as a clause for the headline. Returns null if the last poll showed
 * no such outage.
 */
export const summariseOutage = (rollout: Rollout): Inline | null => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return null;
  const verb = requirement.unless === undefined ? 'get' : 'may get';
  return say`all users ${verb} ${String(requirement.status)}, because stable has no ready pod`;
};

/**
 * Explains an outage caused by an unready stable, with its cause and the fix. Returns null if the last poll showed no
 * such outage.
 */
export const explainOutage = (rollout: Rollout): Inline | null => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return null;
  return say`Stable has no ready pod. ${prose(describeStableRequirement(requirement))}. First get one stable pod ready.`;
};

/**
 * Advises keeping one stable pod ready while the canary serves all users. The sentence has a leading space, and is
 * empty if the router does not need stable.
 */
export const adviseKeepingStable = ({ plan }: Rollout): Inline => {
  const requirement = plan.abilities.needsReadyStable;
  if (requirement == null) return say``;
  return say` Keep one stable pod ready, because ${prose(describeStableRequirement(requirement))}.`;
};
