import type { VersionRole } from '../util/units.ts';
import type { Placeholder } from './spec.ts';
import type { Target } from './target.ts';

/** Returns the values of the query placeholders that are known before the rollout starts. */
export const getStaticPlaceholderValues = (
  target: Target,
  version: VersionRole,
): Readonly<Record<Exclude<Placeholder, 'pods' | 'window'>, string>> => ({
  namespace: target.namespace,
  deployment: version === 'stable' ? target.deployment : target.canaryDeployment,
  service: (version === 'stable' ? target.service : target.canaryService) ?? target.service ?? '',
  route: target.routes[0]?.name ?? '',
  arm: version,
});
