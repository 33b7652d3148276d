// Routes that the canary's route would outrank by its number of predicates.
import type { Finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Route, Rule } from '../base/weighted/dialect.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { countPredicates, withoutTexts } from './predicates.ts';

export const EXTRA = 'zalando.org/skipper-routes';
export const OWN = 'zalando.org/skipper-predicate';

/** A route that has the path of another. */
interface Rival {
  readonly text: string;
  readonly predicates: number;
  readonly methods: readonly string[];
}

/**
 * Of several routes with the path of a request, the one with most predicates gets it, and of equal ones any. The canary's has
 * one more than stable's, and one for each further backend (see `addFirst`).
 */
export const isOutranked = (own: Rival, other: Rival, backends: number): boolean => {
  const isApart =
    own.methods.length > 0 && other.methods.length > 0 && !own.methods.some((one) => other.methods.includes(one));
  return !isApart && other.predicates > own.predicates && other.predicates <= own.predicates + backends;
};

const findingOf = (route: Route, own: string, other: string, backends: number): Finding => ({
  ...routeFinding(
    'skipper-route-priority',
    route,
    `: ${other} has the same path as ${own} and too few extra predicates to keep its priority. Its requests could go to the canary`,
    `Add the predicate \`Weight(${backends})\` to ${other} to keep its priority.`,
  ),
  // This algorithm adds no predicates: -kubernetes-backend-traffic-algorithm=traffic-segment-predicate
  allow: `${route.ref.kind}/${route.ref.name}`,
});

/** A route of a RouteGroup; hosts are the same for all of them. */
export const rivalIn = (
  value: unknown,
  index: number,
): Rival & { readonly path: string; readonly isDefault: boolean } => {
  const { path, pathSubtree, pathRegexp, methods, predicates, backends } = fieldsOf(value);
  const named = listOf(methods).flatMap((method) => textOf(method)?.toUpperCase() ?? []);
  const written = listOf(predicates).map((one) => countPredicates(textOf(one) ?? ''));
  return {
    text: `spec.routes[${index}]`,
    path: (textOf(path) ?? textOf(pathSubtree) ?? '').replace(/\/$/, ''),
    methods: named,
    predicates: written.reduce(
      (sum, one) => sum + one,
      (named.length > 0 ? 1 : 0) + (textOf(pathRegexp) === null ? 0 : 1),
    ),
    isDefault: listOf(backends).length === 0,
  };
};

/** Routes of the same RouteGroup that the canary's would take requests from. */
export const outrankedInGroup = (route: Route): readonly Finding[] => {
  const all = listOf(fieldsOf(route.object['spec'])['routes']).map(rivalIn);
  const ruleOf = ({ text, isDefault }: (typeof all)[number]): Rule | undefined =>
    route.rules.find((rule) => rule.text === (isDefault ? 'spec.defaultBackends' : `${text}.backends`));
  return all.flatMap((own) => {
    const rule = ruleOf(own);
    if (rule === undefined || ofRole(rule, 'stable').length === 0) return [];
    const { length } = rule.backends;
    return all
      .filter((other) => other.path === own.path && isOutranked(own, other, length))
      .map((other) => findingOf(route, own.text, other.text, length));
  });
};

/** Whether a route that an annotation adds to each path of an Ingress comes after one with so many predicates more. */
export const isExtraOutranked = ({ metadata }: KubeObject, more: number): boolean => {
  const { [EXTRA]: extra = '', [OWN]: own = '' } = metadata.annotations ?? {};
  const stable: Rival = { text: 'the paths', predicates: countPredicates(own), methods: [] };
  return withoutTexts(extra)
    .split(';')
    .map((text): Rival => ({ text, predicates: countPredicates(text.split('->')[0] ?? ''), methods: [] }))
    .some((other) => isOutranked(stable, other, more));
};

/** The routes that an annotation adds to each path of an Ingress. */
export const outrankedByExtra = (route: Route, backendsOf: (rule: Rule) => number): readonly Finding[] => {
  const most = Math.max(0, ...route.rules.filter(hasStable).map(backendsOf));
  return isExtraOutranked(route.object, most)
    ? [findingOf(route, 'the paths', `a route in annotation ${EXTRA}`, most)]
    : [];
};
