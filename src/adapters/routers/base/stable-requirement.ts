import type { RouterCapabilities } from '../../../base/model/traffic.ts';
import type { DataPlane } from '../../../base/ports/data-plane.ts';

/** Returns the capability that says if a proxy of the router is known to need a ready stable pod. */
export const toStableRequirementCapability = (
  dataPlanes: readonly DataPlane[],
): Pick<RouterCapabilities, 'needsReadyStable'> => {
  for (const { needsReadyStable } of dataPlanes)
    if (needsReadyStable !== null && needsReadyStable !== 'unknown') return { needsReadyStable };
  return {};
};
