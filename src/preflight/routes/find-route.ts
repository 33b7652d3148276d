// Finds the route that points to the Service when `route` does not name one.

import type { Finding } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import type { ObjectRef } from '../../base/kube/refs.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { StableService, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { RouteSupport } from '../../core/rollout/run.ts';
import { findRoutesWithSeveralRouters, listRouteCandidates, type RouteCandidate } from './route-candidates.ts';
import {
  buildAmbiguousRouteFinding,
  buildNoRouteFinding,
  buildUnlistedKindsFinding,
  withSkipDiscoveryAdvice,
} from './route-findings.ts';

export interface RouteSelection {
  readonly router: TrafficRouter;
  readonly routes: readonly ObjectRef[];
  /** The `route` prefix of each chosen route, such as `httproute`. */
  readonly routePrefixes: readonly string[];
  /** The objects that discovery listed, keyed by the `toCacheKey` of each list. */
  readonly listedObjects?: ObjectCache['lists'];
  readonly findings: readonly Finding[];
}

/** True if the routes belong to one router, which always splits them together. */
const areRoutesSplitTogether = (candidates: readonly RouteCandidate[], service: StableService): boolean =>
  candidates.every((candidate) =>
    candidates.every(
      (other) =>
        candidate.router === other.router &&
        candidate.object !== null &&
        other.object !== null &&
        candidate.router.sharesSplit?.(candidate.object, other.object, service) === true,
    ),
  );

/** Routes whose kind does not identify the router, as in `ingress/NAME`. */
export type RequestedRoutes = readonly { readonly kind: string; readonly name: string }[];

const isRequestedRoute = ({ ref }: RouteCandidate, requestedRoutes: RequestedRoutes | null): boolean =>
  requestedRoutes === null ||
  requestedRoutes.some(({ kind, name }) => name === ref.name && kind === ref.kind.toLowerCase());

/** True if each route that the user named belongs to exactly one router, and all belong to the same one. */
const matchesRequestedRoutes = (
  candidates: readonly RouteCandidate[],
  requestedRoutes: RequestedRoutes | null,
): boolean =>
  candidates.length === requestedRoutes?.length &&
  findRoutesWithSeveralRouters(candidates).length === 0 &&
  candidates.every(({ router }) => router === candidates[0]?.router);

/**
 * Discovers the only route that points to the Service, or several routes that must be split together.
 * `requestedRoutes`, if set, limits the candidates.
 */
export const discoverRoute = async (
  cluster: Cluster,
  { routers, unsupportedRouters }: RouteSupport,
  service: StableService,
  signal: AbortSignal,
  requestedRoutes: RequestedRoutes | null = null,
): Promise<Result<RouteSelection, Finding>> => {
  const listResult = await listRouteCandidates(cluster, routers, service, signal);
  if (!listResult.ok) return problem(withSkipDiscoveryAdvice(listResult.problem));
  const { forbiddenKindsNote, routeLists: lists } = listResult.value;
  const candidates = listResult.value.candidates.filter((candidate) => isRequestedRoute(candidate, requestedRoutes));
  const [first, ...others] = candidates;
  if (first === undefined)
    return problem(
      await buildNoRouteFinding(cluster, { routers, unsupportedRouters }, service, listResult.value, signal),
    );
  if (
    others.length > 0 &&
    !matchesRequestedRoutes(candidates, requestedRoutes) &&
    !areRoutesSplitTogether(candidates, service)
  )
    return problem(buildAmbiguousRouteFinding(candidates, service, forbiddenKindsNote));
  return ok({
    router: first.router,
    routes: candidates.map(({ ref }) => ref),
    routePrefixes: candidates.map(({ routePrefix }) => routePrefix),
    listedObjects: lists,
    findings: forbiddenKindsNote === null ? [] : [buildUnlistedKindsFinding(forbiddenKindsNote)],
  });
};
