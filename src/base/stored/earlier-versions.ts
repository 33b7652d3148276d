// Fills in what earlier versions of the action did not save, or saved differently.
import type { Rollout } from '../model/rollout.ts';
import type { RouterCapabilities } from '../model/traffic.ts';
import { updateRollout } from '../model/update-rollout.ts';

/**
 * Commit 8f64e29 did not save the digests of the analysed images, so the canary's digests from its last poll are used.
 */
export const withImageDigests = (saved: Rollout): Rollout => {
  const canary = saved.observation?.canary;
  if (saved.analysis.imageDigests !== undefined || saved.phase === 'preparing') return saved;
  if (canary == null || canary.ready === 0 || canary.imageIds.length === 0) return saved;
  const { imageIds, platforms } = canary;
  return updateRollout(saved, { analysis: { imageDigests: { imageIds, ...(platforms && { platforms }) } } });
};

/** Earlier versions did not save whether the router needs a ready stable pod, so the router's default applies. */
export const withNeedsReadyStable = (saved: Rollout, defaults: RouterCapabilities | undefined): Rollout => {
  const { plan } = saved;
  const readyStableRequirement = defaults?.readyStableRequirement;
  if (readyStableRequirement === undefined || plan.capabilities.readyStableRequirement !== undefined) return saved;
  return { ...saved, plan: { ...plan, capabilities: { ...plan.capabilities, readyStableRequirement } } };
};
