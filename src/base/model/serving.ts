// Determines which version serves users while stable is updated or has no ready pod. Pre-flight advice, the state
// machine and the reports all use this file, so that they agree.

import { ALL_TRAFFIC } from '../util/units.ts';
import type { Observation, VersionStatus } from './observation.ts';
import type { Plan } from './plan.ts';
import type { StableRequirement } from './traffic.ts';
import { endsAtVerdict } from './until-verdict.ts';
import { isHelmPlannedLast } from './whole-release.ts';

/**
 * True if Helm runs only once stable has the new version and all traffic.
 *
 * A Helm upgrade writes all its objects at once. If the chart has the route or the autoscaler, Helm would overwrite the
 * canary's weights and stable's minimum size. The rollout then updates stable and its config itself, as with `apply`.
 */
export const doesHelmRunLast = ({ target, helmOwnsRoute }: Plan): boolean =>
  helmOwnsRoute === true || isHelmPlannedLast(target.wholeRelease);

/** Why requests are routed to stable during its own update. */
export type StableTrafficCause = 'replicas' | 'last-step';

/** Returns why stable has traffic during its update, or null if the canary has all routed traffic then. */
export const findWhyStableServesDuringUpdate = (plan: Plan): StableTrafficCause | null => {
  if (!plan.capabilities.supportsAllTraffic) return 'replicas';
  return plan.promoteAt === 'last-step' ? 'last-step' : null;
};

/** True if stable serves users during its rolling update. */
export const isStableUpdatedUnderTraffic = (plan: Plan): boolean => findWhyStableServesDuringUpdate(plan) !== null;

/** True if all traffic moves to the canary after its last step, so that stable is updated without any. */
export const doesCanaryGetAllTraffic = (plan: Plan): boolean =>
  !endsAtVerdict(plan) && !isStableUpdatedUnderTraffic(plan);

/** True for `promote-at: last-step` with a router. Stable is then updated while both versions have traffic. */
export const isStableUpdatedInPlace = ({ capabilities, promoteAt }: Plan): boolean =>
  capabilities.supportsAllTraffic && promoteAt === 'last-step';

/**
 * True if stable still has the pod template from the start of the rollout. A restart does not count as a new version.
 */
export const isStableOnOldVersion = ({ stableTemplateHash }: Plan, stable: VersionStatus | null | undefined): boolean =>
  stable != null && [stable.templateHash, stable.restartFreeHash].includes(stableTemplateHash);

/**
 * Describes the router's failure if it is known to fail every request while stable has no ready pod, at any canary
 * weight. Returns null if the router has no such limit, or if a controller setting may lift it.
 */
export const findStableRequirement = ({ capabilities }: Plan): StableRequirement | null => {
  const requirement = capabilities.readyStableRequirement;
  return requirement === undefined || requirement.workaround !== undefined ? null : requirement;
};

/**
 * Describes the router's need for a ready stable pod, as in `ingress-nginx answers 503 to every request while stable
 * has no ready pod, at any canary weight`.
 */
export const describeStableRequirement = ({ controller, httpStatus, workaround }: StableRequirement): string =>
  `${controller} answers ${httpStatus} to every request while stable has no ready pod, at any canary weight${workaround === undefined ? '' : `, unless ${workaround}`}`;

/** Counts a version's ready pods that a request can reach. The count is 0 if its Service has no endpoints. */
export const countServingPods = (version: VersionStatus | null | undefined): number =>
  version == null || version.readyEndpoints === 0 ? 0 : version.ready;

/**
 * Describes the router's failure if it needs a ready stable pod and the last poll showed none. Even sending all traffic
 * to the canary does not help users then. Returns null otherwise.
 */
export const findUnmetRequirement = ({
  plan,
  observation,
}: {
  readonly plan: Plan;
  readonly observation: Observation | null;
}): StableRequirement | null =>
  observation !== null && countServingPods(observation.stable) === 0
    ? (plan.capabilities.readyStableRequirement ?? null)
    : null;

/** True if the canary gets all traffic only after its last step, and a metric can then still roll it back. */
export const isCanaryAnalysedAtFullLoad = (plan: Plan): boolean =>
  doesCanaryGetAllTraffic(plan) &&
  plan.steps.at(-1)?.weight !== ALL_TRAFFIC &&
  plan.analysis.mode === 'decide' &&
  plan.metrics.some(({ dryRun }) => !dryRun);

/** Counts the weights that are analysed after the last step: the full load, and two during the return to stable. */
export const countWeightsAfterSteps = (plan: Plan): number => {
  if (endsAtVerdict(plan)) return 0;
  return Number(isCanaryAnalysedAtFullLoad(plan)) + (plan.capabilities.supportsAllTraffic ? 2 : 0);
};

export const isSplitByRouter = ({ plan }: { readonly plan: Plan }): boolean =>
  plan.capabilities.splitUnit === 'requests';
