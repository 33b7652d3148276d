import type { Plan } from '../../../src/model/plan.ts';
import type { BasisPoints } from '../../../src/util/units.ts';
import type { World } from './world.ts';

// What is different in the pretended cluster where the canary is the next stable.

/** The route leads to what was deployed last again: past the point of no return that is the canary, with all the traffic. */
export const succeed = (world: World): void => {
  if (!world.wayBackMark && world.canary !== null) world.stableImage = 'new';
  else if (world.canary !== null) world.harm.push('the route leads to the refused version');
  world.canary = null;
  world.weight = 0;
  world.hasEntry = false;
  world.isPinned = false;
  world.generation += 1;
};

/** The canary has become stable, and has everything by the route's own form. */
export const hasSucceeded = ({ stableImage }: World, { target }: Plan, want: BasisPoints): boolean =>
  target.succeeds !== undefined && stableImage === 'new' && want === 10_000;
