import type { RouterCapabilities } from '../../../base/model/traffic.ts';
import type { DataPlane } from '../../../base/ports/data-plane.ts';

/** Returns the capability that says if a proxy of the router is known to need a ready stable pod. */
export const toStableRequirementCapability = (
  dataPlanes: readonly DataPlane[],
): Pick<RouterCapabilities, 'readyStableRequirement'> => {
  for (const { readyStableRequirement } of dataPlanes)
    if (readyStableRequirement !== null && readyStableRequirement !== 'unknown') return { readyStableRequirement };
  return {};
};
