// Who serves users while stable is updated, or has no ready pod. Advice, decisions and reports all ask this file.
import type { Plan } from './plan.ts';
import type { ArmStatus, Rollout } from './rollout.ts';
import type { StableRequirement } from './traffic.ts';

/**
 * Helm writes all its objects at once, and would overwrite the weights or fail on them. So traffic returns to stable and the
 * route and autoscaler are restored first, and stable takes an ordinary rolling update. The canary stays as a fallback.
 */
export const helmOwnsRoute = ({ target, yieldsToHelm }: Plan): boolean =>
  yieldsToHelm === true || target.application?.helm?.ownsRoute === true;

/** Why requests are routed to stable during its own update. */
export type StableTrafficCause = 'replicas' | 'last-step' | 'helm';

/** Returns null if the canary has all routed traffic while stable is updated. */
export const findStableTrafficCause = (plan: Plan): StableTrafficCause | null => {
  if (!plan.abilities.allTraffic) return 'replicas';
  if (helmOwnsRoute(plan)) return 'helm';
  return plan.promoteAt === 'last-step' ? 'last-step' : null;
};

/** True if stable serves users during its rolling update. */
export const updatesUnderTraffic = (plan: Plan): boolean => findStableTrafficCause(plan) !== null;

/** Returns null unless the router is known to fail every request, at any weight, while stable has no ready pod. */
export const findStableRequirement = ({ abilities }: Plan): StableRequirement | null => {
  const requirement = abilities.needsReadyStable;
  return requirement == null || requirement.unless !== undefined ? null : requirement;
};

/** `ingress-nginx answers 503 to every request while stable has no ready pod, at any canary weight`. */
export const describeStableRequirement = ({ controller, status, unless }: StableRequirement): string =>
  `${controller} answers ${status} to every request while stable has no ready pod, at any canary weight${unless === undefined ? '' : `, unless ${unless}`}`;

/** Counts the ready pods that a request can reach. Without endpoints there are none. */
export const servingPods = (arm: ArmStatus | null | undefined): number =>
  arm == null || arm.endpoints === 0 ? 0 : arm.ready;

/** Returns the router's requirement if the last poll showed stable without a ready pod, so that no weight helps users. */
export const findUnmetRequirement = ({ plan, observation }: Rollout): StableRequirement | null =>
  observation !== null && servingPods(observation.stable) === 0 ? (plan.abilities.needsReadyStable ?? null) : null;
