// Reads the chosen routes, and checks that the router can split their traffic.

import { readObjects } from '../../base/calls/read-objects.ts';
import { collectFindings, type Finding } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import type { ObjectRef } from '../../base/kube/refs.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { checkRouterObjectNamesFree, listRouterCreatedRefs } from '../../core/rollout/rehearsal.ts';
import type { PreflightContext } from '../context.ts';
import { toApiErrorFinding } from '../rules/cluster/api-errors.ts';
import { checkMissingRoutes } from './choose-route.ts';
import type { RouteSelection } from './find-route.ts';
import { withPreviewAddress } from './preview.ts';
import { checkSelectorSwitchInputs, withServiceSelectors } from './selector.ts';

/**
 * Reads the routes and the workload's objects, and adds the canary's preview address and the Services' selectors to the
 * rollout target. Fails if a read fails or a route does not exist.
 */
export const readRoutesAndWorkload = async (
  { cluster, workload, unsupportedRouters, signal }: PreflightContext,
  routedTarget: Target,
  { router, routes }: RouteSelection,
  discoveryCache: ObjectCache,
): Promise<Result<{ readonly target: Target; readonly cache: ObjectCache }, readonly Finding[]>> => {
  const refs = [
    ...router.listReads(routedTarget),
    ...listRouterCreatedRefs(routedTarget),
    ...workload.listReads(routedTarget, true),
  ];
  const readResult = await readObjects(cluster, refs, signal);
  if (readResult.kind === 'failed')
    return problem([toApiErrorFinding(readResult.problem, readResult.what, cluster.server)]);
  const cache = discoveryCache.merge(readResult.cache);
  const target = withServiceSelectors(withPreviewAddress(routedTarget, router, cache), cache);
  const routeExists = (ref: ObjectRef): boolean => cache.get(ref) !== null;
  const missingRouteFindings = await checkMissingRoutes(
    cluster,
    routes,
    routeExists,
    signal,
    router.kinds,
    unsupportedRouters,
  );
  return missingRouteFindings.length > 0 ? problem(missingRouteFindings) : ok({ target, cache });
};

/**
 * Checks that the router supports the routes, and that the names of the objects it will create are free. Also warns
 * about inputs that work differently with `route: selector`.
 */
export const checkRoutesCanBeSplit = (
  spec: Spec,
  router: TrafficRouter,
  target: Target,
  cache: ObjectCache,
): readonly Finding[] => [
  ...checkRouterObjectNamesFree(cache, target),
  ...router.check(cache, target),
  ...collectFindings((report) => checkSelectorSwitchInputs(spec, target, report)),
];
