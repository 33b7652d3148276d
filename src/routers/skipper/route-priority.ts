// Finds Skipper routes that would lose requests to the canary's route, because it has more predicates.
import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { asArray, asRecord, asString } from '../../util/shape.ts';
import { createRouteFinding } from '../base/findings.ts';
import type { RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import { countPredicates, stripEskipStringLiterals } from './predicates.ts';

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

const buildRoutePriorityFinding = (
  route: WeightedRoute,
  stableLabel: string,
  otherLabel: string,
  backendCount: number,
): Finding => ({
  ...createRouteFinding(
    'skipper-route-priority',
    route,
    `: ${otherLabel} has the same path as ${stableLabel} and too few extra predicates to keep its priority. Its requests could go to the canary`,
    `Add the predicate \`Weight(${backendCount})\` to ${otherLabel} to keep its priority.`,
  ),
  // The finding can be allowed, because Skipper adds no predicates with
  // `-kubernetes-backend-traffic-algorithm=traffic-segment-predicate`.
  allow: `${route.ref.kind}/${route.ref.name}`,
});

/**
 * Reads the path, methods and predicate count of a RouteGroup's route. Hosts are ignored, because all routes of a group
 * have the same ones.
 */
export const parseRouteGroupRouteRank = (
  value: unknown,
  index: number,
): RankedRoute & { readonly path: string; readonly isDefault: boolean } => {
  const { path, pathSubtree, pathRegexp, methods, predicates, backends } = asRecord(value);
  const methodNames = asArray(methods).flatMap((method) => asString(method)?.toUpperCase() ?? []);
  const predicateCounts = asArray(predicates).map((predicate) => countPredicates(asString(predicate) ?? ''));
  return {
    text: `spec.routes[${index}]`,
    path: (asString(path) ?? asString(pathSubtree) ?? '').replace(/\/$/, ''),
    methods: methodNames,
    predicates: predicateCounts.reduce(
      (sum, count) => sum + count,
      (methodNames.length > 0 ? 1 : 0) + (asString(pathRegexp) === null ? 0 : 1),
    ),
    isDefault: asArray(backends).length === 0,
  };
};

/** Reports the routes in the same RouteGroup that would lose requests to the canary's route. */
export const checkRouteGroupPriorities = (route: WeightedRoute): readonly Finding[] => {
  const rankedRoutes = asArray(asRecord(route.object['spec'])['routes']).map(parseRouteGroupRouteRank);
  const findRuleForRoute = ({ text, isDefault }: (typeof rankedRoutes)[number]): RouteRule | undefined =>
    route.rules.find((rule) => rule.text === (isDefault ? 'spec.defaultBackends' : `${text}.backends`));
  return rankedRoutes.flatMap((stableRoute) => {
    const rule = findRuleForRoute(stableRoute);
    if (rule === undefined || listBackendsByRole(rule, 'stable').length === 0) return [];
    const { length } = rule.backends;
    return rankedRoutes
      .filter(
        (otherRoute) =>
          otherRoute.path === stableRoute.path && wouldCanaryOutrankRoute(stableRoute, otherRoute, length),
      )
      .map((other) => buildRoutePriorityFinding(route, stableRoute.text, other.text, length));
  });
};

/**
 * Returns true if a route from the `skipper-routes` annotation would lose its priority once the Ingress's own route has
 * this many extra predicates.
 */
export const wouldOutrankAnnotationRoute = ({ metadata }: KubeObject, extraPredicates: number): boolean => {
  const { [SKIPPER_ROUTES_ANNOTATION]: customRoutes = '', [SKIPPER_PREDICATE_ANNOTATION]: ingressPredicates = '' } =
    metadata.annotations ?? {};
  const stable: RankedRoute = { text: 'the paths', predicates: countPredicates(ingressPredicates), methods: [] };
  return stripEskipStringLiterals(customRoutes)
    .split(';')
    .map((text): RankedRoute => ({ text, predicates: countPredicates(text.split('->')[0] ?? ''), methods: [] }))
    .some((otherRoute) => wouldCanaryOutrankRoute(stable, otherRoute, extraPredicates));
};

/**
 * Reports routes from the `skipper-routes` annotation that would lose requests to the canary. Skipper adds those routes
 * to each path of the Ingress.
 */
export const checkAnnotationRoutePriorities = (
  route: WeightedRoute,
  countBackends: (rule: RouteRule) => number,
): readonly Finding[] => {
  const maxBackends = Math.max(0, ...route.rules.filter(hasStableBackend).map(countBackends));
  return wouldOutrankAnnotationRoute(route.object, maxBackends)
    ? [buildRoutePriorityFinding(route, 'the paths', `a route in annotation ${SKIPPER_ROUTES_ANNOTATION}`, maxBackends)]
    : [];
};
