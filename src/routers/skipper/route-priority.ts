// Finds Skipper routes that would lose requests to the canary's route, because it has more predicates.
import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Route, Rule } from '../base/weighted/dialect.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { countPredicates, withoutTexts } from './predicates.ts';

export const EXTRA = 'zalando.org/skipper-routes';
export const OWN = 'zalando.org/skipper-predicate';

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
export const isOutranked = (stableRoute: RankedRoute, otherRoute: RankedRoute, backendCount: number): boolean => {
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
  route: Route,
  stableLabel: string,
  otherLabel: string,
  backendCount: number,
): Finding => ({
  ...routeFinding(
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
export const rivalIn = (
  value: unknown,
  index: number,
): RankedRoute & { readonly path: string; readonly isDefault: boolean } => {
  const { path, pathSubtree, pathRegexp, methods, predicates, backends } = fieldsOf(value);
  const methodNames = listOf(methods).flatMap((method) => textOf(method)?.toUpperCase() ?? []);
  const predicateCounts = listOf(predicates).map((predicate) => countPredicates(textOf(predicate) ?? ''));
  return {
    text: `spec.routes[${index}]`,
    path: (textOf(path) ?? textOf(pathSubtree) ?? '').replace(/\/$/, ''),
    methods: methodNames,
    predicates: predicateCounts.reduce(
      (sum, count) => sum + count,
      (methodNames.length > 0 ? 1 : 0) + (textOf(pathRegexp) === null ? 0 : 1),
    ),
    isDefault: listOf(backends).length === 0,
  };
};

/** Reports the routes in the same RouteGroup that would lose requests to the canary's route. */
export const outrankedInGroup = (route: Route): readonly Finding[] => {
  const rankedRoutes = listOf(fieldsOf(route.object['spec'])['routes']).map(rivalIn);
  const findRuleForRoute = ({ text, isDefault }: (typeof rankedRoutes)[number]): Rule | undefined =>
    route.rules.find((rule) => rule.text === (isDefault ? 'spec.defaultBackends' : `${text}.backends`));
  return rankedRoutes.flatMap((stableRoute) => {
    const rule = findRuleForRoute(stableRoute);
    if (rule === undefined || ofRole(rule, 'stable').length === 0) return [];
    const { length } = rule.backends;
    return rankedRoutes
      .filter((otherRoute) => otherRoute.path === stableRoute.path && isOutranked(stableRoute, otherRoute, length))
      .map((other) => buildRoutePriorityFinding(route, stableRoute.text, other.text, length));
  });
};

/**
 * Returns true if a route from the `skipper-routes` annotation would lose its priority once the Ingress's own route has
 * this many extra predicates.
 */
export const isExtraOutranked = ({ metadata }: KubeObject, extraPredicates: number): boolean => {
  const { [EXTRA]: customRoutes = '', [OWN]: ingressPredicates = '' } = metadata.annotations ?? {};
  const stable: RankedRoute = { text: 'the paths', predicates: countPredicates(ingressPredicates), methods: [] };
  return withoutTexts(customRoutes)
    .split(';')
    .map((text): RankedRoute => ({ text, predicates: countPredicates(text.split('->')[0] ?? ''), methods: [] }))
    .some((otherRoute) => isOutranked(stable, otherRoute, extraPredicates));
};

/**
 * Reports routes from the `skipper-routes` annotation that would lose requests to the canary. Skipper adds those routes
 * to each path of the Ingress.
 */
export const outrankedByExtra = (route: Route, countBackends: (rule: Rule) => number): readonly Finding[] => {
  const maxBackends = Math.max(0, ...route.rules.filter(hasStable).map(countBackends));
  return isExtraOutranked(route.object, maxBackends)
    ? [buildRoutePriorityFinding(route, 'the paths', `a route in annotation ${EXTRA}`, maxBackends)]
    : [];
};
