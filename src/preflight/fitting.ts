import type { Cluster } from '../ports/cluster.ts';
import type { ClusterRule, PathKind } from '../ports/rule.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { pathKinds } from './path-kinds.ts';

interface Adapters {
  readonly spec: Pick<Spec, 'workload'>;
  readonly routers: readonly TrafficRouter[];
  readonly checks: readonly ClusterRule[];
  readonly cluster: Cluster;
  readonly signal: AbortSignal;
}

/**
 * With the routers and checks for what is released alone, and the kinds of route that these routers know. What splits its
 * traffic itself has a router of its own, which leads to nothing else.
 */
export const fitting = async <Given extends Adapters>(
  given: Given,
): Promise<Given & { readonly paths: readonly PathKind[] }> => {
  const { workload } = given.spec;
  const routers = given.routers.filter((router) => router.workload === workload);
  const checks = given.checks.filter(({ ofAll }) => workload === undefined || ofAll === true);
  return { ...given, routers, checks, paths: await pathKinds(given.cluster, routers, given.signal) };
};
