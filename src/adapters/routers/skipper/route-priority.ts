// Finds Skipper routes that would lose requests to the canary's route, because it has more predicates.
import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { aboutRoute } from '../base/findings.ts';
import type { RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend } from '../base/weighted/rules.ts';
import { countSkipperPredicates, stripEskipStringLiterals } from './predicates.ts';
import { findStableBackendListForRoute, listRouteGroupRoutes, type RouteGroupRoute } from './route-group-spec.ts';

export const SKIPPER_ROUTES_ANNOTATION = 'zalando.org/skipper-routes';
export const SKIPPER_PREDICATE_ANNOTATION = 'zalando.org/skipper-predicate';

/** A Skipper route, reduced to the properties that rank it against other routes with the same path. */
interface RankedRoute {
  readonly text: string;
  readonly predicates: number;
  readonly methods: readonly string[];
}

/**
 * Among Skipper routes with the same path, the one with the most predicates wins, and ties are arbitrary. The canary's
 * route has one more predicate than stable's, plus one for each additional backend.
 */
export const wouldCanaryOutrankRoute = (
  stableRoute: RankedRoute,
  otherRoute: RankedRoute,
  backendCount: number,
): boolean => {
  const haveDisjointMethods =
    stableRoute.methods.length > 0 &&
    otherRoute.methods.length > 0 &&
    !stableRoute.methods.some((method) => otherRoute.methods.includes(method));
  return (
    !haveDisjointMethods &&
    otherRoute.predicates > stableRoute.predicates &&
    otherRoute.predicates <= stableRoute.predicates + backendCount
  );
};

const reportRoutePriority = (
  route: WeightedRoute,
  stableLabel: string,
  otherLabel: string,
  backendCount: number,
  report: ReportFinding,
): void => {
  const text = `: ${otherLabel} has the same path as ${stableLabel} and too few extra predicates to keep its priority. Its requests could go to the canary`;
  report('skipper-route-priority', {
    ...aboutRoute(route, text),
    advice: `Add the predicate \`Weight(${backendCount})\` to ${otherLabel} to keep its priority.`,
    // Users can override this finding with `allow`, because it does not apply if Skipper runs with
    // `-kubernetes-backend-traffic-algorithm=traffic-segment-predicate`. A split then leaves route priorities
    // unchanged.
    allow: `${route.ref.kind}/${route.ref.name}`,
  });
};

/**
 * Reads the path, methods and predicate count of a RouteGroup's route. Hosts are ignored, because all routes of a group
 * have the same ones.
 */
export const parseRouteGroupRouteRank = (
  { path, pathSubtree, pathRegexp, methods = [], predicates = [] }: RouteGroupRoute,
  index: number,
): RankedRoute & { readonly path: string } => {
  let predicateCount = predicates.reduce((sum, predicate) => sum + countSkipperPredicates(predicate), 0);
  if (methods.length > 0) predicateCount += 1;
  if (pathRegexp !== undefined) predicateCount += 1;
  return {
    text: `spec.routes[${index}]`,
    path: (path ?? pathSubtree ?? '').replace(/\/$/, ''),
    methods: methods.map((method) => method.toUpperCase()),
    predicates: predicateCount,
  };
};

/** Reports the routes in the same RouteGroup that would lose requests to the canary's route. */
export const checkRouteGroupPriorities = (route: WeightedRoute, report: ReportFinding): void => {
  const rankedRoutes = listRouteGroupRoutes(route.object).map(parseRouteGroupRouteRank);
  for (const [index, stableRoute] of rankedRoutes.entries()) {
    const rule = findStableBackendListForRoute(route, index);
    if (rule === undefined) continue;
    const backendCount = rule.backends.length;
    for (const otherRoute of rankedRoutes) {
      if (otherRoute.path === stableRoute.path && wouldCanaryOutrankRoute(stableRoute, otherRoute, backendCount))
        reportRoutePriority(route, stableRoute.text, otherRoute.text, backendCount, report);
    }
  }
};

/**
 * Returns true if a route from the `skipper-routes` annotation could lose requests to the Ingress's own route, once
 * that route gains `extraPredicates` predicates.
 */
export const wouldOutrankAnnotationRoute = ({ metadata }: KubeObject, extraPredicates: number): boolean => {
  const { [SKIPPER_ROUTES_ANNOTATION]: customRoutes = '', [SKIPPER_PREDICATE_ANNOTATION]: ingressPredicates = '' } =
    metadata.annotations ?? {};
  const stable: RankedRoute = { text: 'the paths', predicates: countSkipperPredicates(ingressPredicates), methods: [] };
  return stripEskipStringLiterals(customRoutes)
    .split(';')
    .map((text): RankedRoute => ({ text, predicates: countSkipperPredicates(text.split('->')[0] ?? ''), methods: [] }))
    .some((otherRoute) => wouldCanaryOutrankRoute(stable, otherRoute, extraPredicates));
};

/**
 * Reports routes from the `skipper-routes` annotation that would lose requests to the canary. Skipper adds those routes
 * to each path of the Ingress.
 */
export const checkAnnotationRoutePriorities = (
  route: WeightedRoute,
  countBackends: (rule: RouteRule) => number,
  report: ReportFinding,
): void => {
  const maxBackends = Math.max(0, ...route.rules.filter(hasStableBackend).map(countBackends));
  if (!wouldOutrankAnnotationRoute(route.object, maxBackends)) return;
  const otherLabel = `a route in annotation ${SKIPPER_ROUTES_ANNOTATION}`;
  reportRoutePriority(route, 'the paths', otherLabel, maxBackends, report);
};
