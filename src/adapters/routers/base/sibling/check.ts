// Checks that each route can be split by creating a copy of it for the canary. The checks run before the first write
// and during the rollout.
import type { Finding } from '../../../../base/findings/finding.ts';
import { formatObjectRef, type ObjectCache } from '../../../../base/kube/objects/objects.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { Json } from '../../../../base/util/units.ts';
import {
  buildNoStableBackendFinding,
  checkRouteMetadata,
  createRouteFinding,
  isRouteAnnotatedByThisRollout,
} from '../findings.ts';
import type { SiblingRouteAdapter, TargetWithServices, UserRoute } from './adapter.ts';
import {
  listAddedRouteLocations,
  listRoutesWithCanaryCopies,
  readUserRoute,
  type SiblingPair,
  toTargetWithServices,
} from './copies.ts';

const checkRouteBeforeRollout = (
  route: UserRoute,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
): readonly Finding[] => {
  const locations = adapter.findLocations(route.object, target.namespace, target.service);
  if (!locations.ok) return [createRouteFinding('route-unreadable', route, `: ${locations.problem}`)];
  if (locations.value.length > 0) return [];
  return [buildNoStableBackendFinding(route, target.service, adapter.listBackends(route.object))];
};

const checkRouteDuringRollout = (
  pair: SiblingPair,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  original: Json,
): readonly Finding[] =>
  listAddedRouteLocations(pair, target, adapter, original).map(({ text }) =>
    createRouteFinding(
      'route-changed',
      pair,
      `: ${text} was added during the rollout and is not in ${formatObjectRef(pair.copyRef)}; its traffic may stay on stable`,
    ),
  );

/** Checks that each of the rollout's routes can be split by creating a copy of it for the canary. */
export const checkRoutesForCanaryCopies = (
  cache: ObjectCache,
  target: Target,
  adapter: SiblingRouteAdapter,
  original: Json | undefined,
): readonly Finding[] => {
  const targetWithServices = toTargetWithServices(target);
  if (targetWithServices === null)
    return target.routes.map((ref) =>
      createRouteFinding('route-needs-service', { ref }, ' needs a Service that selects the stable pods'),
    );
  const findings: Finding[] = [];
  for (const pair of listRoutesWithCanaryCopies(cache, target, adapter)) {
    if (pair.userRoute === null) {
      findings.push(createRouteFinding('route-missing', pair, ' does not exist'));
      continue;
    }
    const route = readUserRoute(cache, pair.ref, pair.userRoute);
    const isRolloutStarted = isRouteAnnotatedByThisRollout(route, target);
    findings.push(...checkRouteMetadata(route), ...adapter.check(route, targetWithServices, isRolloutStarted));
    if (!isRolloutStarted) findings.push(...checkRouteBeforeRollout(route, targetWithServices, adapter));
    else if (original !== undefined)
      findings.push(...checkRouteDuringRollout(pair, targetWithServices, adapter, original));
  }
  return findings;
};
