import type { Plan } from '../../../../src/base/model/plan.ts';
import type { BasisPoints } from '../../../../src/base/util/units.ts';
import type { SimulatedWorld } from './world.ts';

// These helpers extend the simulated cluster for workloads whose canary becomes the next stable.

/**
 * Points the route at the latest revision again. After the point of no return that is the canary, which then has all
 * traffic.
 */
export const routeToLatestRevision = (world: SimulatedWorld): void => {
  if (!world.rollbackMark && world.canary !== null) world.stableImage = 'new';
  else if (world.canary !== null) world.harm.push('the route leads to the refused version');
  world.canary = null;
  world.weight = 0;
  world.hasEntry = false;
  world.isPinned = false;
  world.generation += 1;
};

/** True if the canary has become stable, so that the restored route already sends it all traffic. */
export const hasCanaryBecomeStable = (
  { stableImage }: SimulatedWorld,
  { target }: Plan,
  desiredWeight: BasisPoints,
): boolean => target.revisions !== undefined && stableImage === 'new' && desiredWeight === 10_000;
