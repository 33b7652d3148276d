// A command that finds nothing has often looked in the wrong place, so its outcome says where it looked.
import type { JobResult, SearchScope } from '../../base/model/outcome.ts';
import type { ReasonCode } from '../../base/model/reason.ts';
import type { ControlSpec } from '../../base/model/spec.ts';
import type { Cluster } from '../../base/ports/cluster.ts';

const NOTHING_FOUND_CODES: readonly ReasonCode[] = [
  'no-rollout',
  'nothing-to-roll-back',
  'deployment-not-found',
  'service-not-found',
  'route-not-found',
];

export const buildSearchScope = (
  cluster: Cluster,
  { namespace, deployment, groupDeployments }: Pick<ControlSpec, 'namespace' | 'deployment' | 'groupDeployments'>,
): SearchScope => ({
  server: cluster.server,
  namespace: namespace ?? cluster.defaultNamespace,
  deployments: groupDeployments ?? (deployment === null ? [] : [deployment]),
});

export const withScopeIfNothingFound = (result: JobResult, searchScope: SearchScope): JobResult => {
  const { outcome } = result;
  if (outcome.kind !== 'accepted' && outcome.kind !== 'rejected') return result;
  const foundNothing =
    outcome.kind === 'accepted'
      ? outcome.rollouts.length === 0 && ['listed', 'swept'].includes(outcome.reason.code)
      : NOTHING_FOUND_CODES.includes(outcome.reason.code);
  return foundNothing ? { ...result, outcome: { ...outcome, searchScope } } : result;
};
