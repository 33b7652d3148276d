import { addAt, type Operation } from '../../kube/objects/json-patch.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import type { Json } from '../../util/units.ts';
import type { Backend } from '../base/weighted/dialect.ts';

/**
 * Whether requests are split by a predicate. Each route of a split by weights is tried with it on its own, so that both
 * together would take more than its part. https://opensource.zalando.com/skipper/reference/predicates/#traffic
 */
export const hasTraffic = (predicates: string): boolean => /(^|&&)\s*Traffic(Segment)?\s*\(/.test(predicates);

/** Texts come from the cluster, and an expression may need the square of their length. */
const LONGEST = 10_000;
const TEXTS = /"(?:\\.|[^"\\])*"|`[^`]*`/g;
/** They choose by themselves before predicates count, or count for nothing. */
const WEIGHTLESS = ['Path', 'PathSubtree', 'TrafficSegment'];

/** Predicates or routes without the texts in them, which may hold any sign. */
export const withoutTexts = (eskip: string): string => eskip.slice(0, LONGEST).replaceAll(TEXTS, '');

/** The predicate count that ranks routes with the same path (routing/datasource.go, processPredicates). */
export const countPredicates = (predicates: string): number =>
  [...withoutTexts(predicates).matchAll(/([A-Za-z]\w*)\s*\(([^()]*)\)/g)]
    .filter(([, name = '']) => !WEIGHTLESS.includes(name))
    .reduce((sum, [, name, value]) => sum + (name === 'Weight' ? Number(value) || 0 : 1), 0);

/**
 * The one algorithm that picks a pod by client.
 * https://opensource.zalando.com/skipper/reference/backends/#load-balancer-backend
 */
export const CONSISTENT_HASH = 'consistentHash';

/**
 * Predicates for a preview route. It must outrank the stable and canary routes, which have one predicate more for each
 * further backend (`addFirst`). https://opensource.zalando.com/skipper/reference/predicates/#cookie (an expression for
 * the value)
 */
export const predicatesFor = ({ kind, name, value }: Cohort, backends: number): readonly string[] => [
  kind === 'header' ? `Header("${name}", "${value}")` : `Cookie("${name}", "^${value}$")`,
  `Weight(${backends})`,
];

/** Skipper keeps one value for each header, so that a route's own would be lost (eskip, Canonical). */
export const alreadyMatches = (predicates: string, { kind, name }: Cohort): boolean =>
  kind === 'header' && new RegExp(`Header\\s*\\(\\s*["\`]${name}["\`]`, 'i').test(predicates);

/**
 * Puts a value at the begin of the list that an entry is in. Skipper gives a route more predicates the more backends come after
 * it, and where several routes have the path of a request, the one with most gets it: so only the canary's may have new ones.
 * https://github.com/zalando/skipper at v0.27.65: dataclients/kubernetes/traffic.go (trafficPredicateCalculator),
 * routing/matcher.go (leafWeight)
 */
export const addFirst = ({ at }: Pick<Backend, 'at'>, value: Json): Operation =>
  addAt(`${at.slice(0, at.lastIndexOf('/'))}/0`, value);
