// Checks that each route can be split by creating a copy of it for the canary. The checks run before the first write
// and during the rollout.
import type { ReportFinding } from '../../../../base/findings/finding.ts';
import type { ObjectCache } from '../../../../base/kube/objects.ts';
import { formatObjectRef } from '../../../../base/kube/refs.ts';
import type { Target } from '../../../../base/model/target.ts';
import type { Json } from '../../../../base/util/units.ts';
import { aboutRoute, checkRouteMetadata, isRouteAnnotatedByThisRollout, reportNoStableBackend } from '../findings.ts';
import type { SiblingRouteAdapter, TargetWithServices, UserRoute } from './adapter.ts';
import {
  listAddedRouteLocations,
  listRoutesWithCanaryCopies,
  readUserRoute,
  type SiblingPair,
  toTargetWithServices,
} from './copies.ts';

const checkUserRoute = (
  route: UserRoute,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  report: ReportFinding,
): void => {
  const locations = adapter.findLocations(route.object, target.namespace, target.service);
  if (!locations.ok) report('route-unreadable', aboutRoute(route, `: ${locations.problem}`));
  else if (locations.value.length === 0)
    reportNoStableBackend(route, target.service, adapter.listBackends(route.object), report);
};

const checkRouteDuringRollout = (
  pair: SiblingPair,
  target: TargetWithServices,
  adapter: SiblingRouteAdapter,
  original: Json,
  report: ReportFinding,
): void => {
  for (const { displayName } of listAddedRouteLocations(pair, target, adapter, original)) {
    const problem = `: ${displayName} was added during the rollout and is not in ${formatObjectRef(pair.copyRef)}; its traffic may stay on stable`;
    report('route-changed', aboutRoute(pair, problem));
  }
};

/** Checks that each of the rollout's routes can be split by creating a copy of it for the canary. */
export const checkRoutesForCanaryCopies = (
  cache: ObjectCache,
  target: Target,
  adapter: SiblingRouteAdapter,
  original: Json | undefined,
  report: ReportFinding,
): void => {
  const targetWithServices = toTargetWithServices(target);
  if (targetWithServices === null) {
    for (const ref of target.routes)
      report('route-needs-service', aboutRoute({ ref }, ' needs a Service that selects the stable pods'));
    return;
  }
  for (const pair of listRoutesWithCanaryCopies(cache, target, adapter)) {
    if (pair.userRoute === null) {
      report('route-missing', aboutRoute(pair, ' does not exist'));
      continue;
    }
    const route = readUserRoute(cache, pair.ref, pair.userRoute);
    const isRolloutStarted = isRouteAnnotatedByThisRollout(route, target);
    checkRouteMetadata(route, report);
    adapter.check(route, targetWithServices, isRolloutStarted, report);
    if (!isRolloutStarted) checkUserRoute(route, targetWithServices, adapter, report);
    else if (original !== undefined) checkRouteDuringRollout(pair, targetWithServices, adapter, original, report);
  }
};
