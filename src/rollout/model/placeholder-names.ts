import type { Arm } from '../../util/units.ts';
import type { Target } from './plan.ts';
import type { Placeholder } from './spec.ts';

/** The placeholders whose values are known before the rollout starts. */
export const namesOf = (
  target: Target,
  arm: Arm,
): Readonly<Record<Exclude<Placeholder, 'pods' | 'window'>, string>> => ({
  namespace: target.namespace,
  deployment: arm === 'stable' ? target.deployment : target.canaryDeployment,
  service: (arm === 'stable' ? target.service : target.canaryService) ?? target.service ?? '',
  route: target.routes[0]?.name ?? '',
  arm,
});
