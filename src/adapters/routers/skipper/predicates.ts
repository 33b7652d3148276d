import { JsonPatch, type PatchOperation } from '../../../base/kube/json-patch.ts';
import { buildHeaderPatternRegex } from '../../../base/model/header-pattern.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import type { Json } from '../../../base/util/units.ts';
import type { Backend } from '../base/weighted/adapter.ts';

/**
 * Detects a `Traffic()` predicate, which cannot be combined with weights. Skipper evaluates it separately for each
 * weighted route, so together they would get more than the intended share.
 * https://opensource.zalando.com/skipper/reference/predicates/#traffic
 */
export const hasTrafficPredicate = (predicates: string): boolean => /(^|&&)\s*Traffic(Segment)?\s*\(/.test(predicates);

/** Limits the text that is scanned, because it comes from the cluster and the regexes may take quadratic time. */
const MAX_ESKIP_LENGTH = 10_000;
const STRING_LITERALS = /"(?:\\.|[^"\\])*"|`[^`]*`/g;
/**
 * Skipper predicates that do not count towards a route's priority. Skipper either matches them before it ranks routes,
 * or gives them no weight in the ranking.
 */
const UNCOUNTED_PREDICATES = ['Path', 'PathSubtree', 'TrafficSegment'];

/** Removes the string literals from Skipper predicates or routes, because they may contain any character. */
export const stripEskipStringLiterals = (eskip: string): string =>
  eskip.slice(0, MAX_ESKIP_LENGTH).replaceAll(STRING_LITERALS, '');

/**
 * Counts the predicates by which Skipper ranks routes with the same path (routing/datasource.go, processPredicates).
 */
export const countSkipperPredicates = (predicates: string): number =>
  [...stripEskipStringLiterals(predicates).matchAll(/([A-Za-z]\w*)\s*\(([^()]*)\)/g)]
    .filter(([, name = '']) => !UNCOUNTED_PREDICATES.includes(name))
    .reduce((sum, [, name, value]) => sum + (name === 'Weight' ? Number(value) || 0 : 1), 0);

/**
 * The only Skipper load balancing algorithm that picks a pod based on the client:
 * https://opensource.zalando.com/skipper/reference/backends/#load-balancer-backend
 */
export const CONSISTENT_HASH = 'consistentHash';

/**
 * `HeaderRegexp()` searches with Go's RE2 (routing/matcher.go, matchHeaders), and an eskip string unescapes backslashes
 * as JSON does (eskip/lexer.go, scanEscaped). A cookie's value is matched as a regex:
 * https://opensource.zalando.com/skipper/reference/predicates/#cookie
 */
const buildHeaderPredicate = ({ kind, name, value, pattern }: HeaderRouting): string => {
  if (pattern !== undefined) return `HeaderRegexp("${name}", ${JSON.stringify(buildHeaderPatternRegex(pattern))})`;
  return kind === 'header' ? `Header("${name}", "${value}")` : `Cookie("${name}", "^${value}$")`;
};

/**
 * Builds the predicates of a preview route. `Weight()` makes it outrank the stable and canary routes, which get one
 * more predicate for each additional backend.
 */
export const buildPreviewPredicates = (headerRouting: HeaderRouting, backendCount: number): readonly string[] => [
  buildHeaderPredicate(headerRouting),
  `Weight(${backendCount})`,
];

/**
 * Skipper keeps only one `Header()` value for each header name, so the preview's predicate would replace the route's
 * own (eskip, Canonical). A second `HeaderRegexp()` on one header would not raise the preview's priority
 * (routing/matcher.go, leafWeight).
 */
export const hasPredicateOnPreviewHeader = (predicates: string, { kind, name, pattern }: HeaderRouting): boolean => {
  const predicateName = pattern === undefined ? 'Header' : 'Header(Regexp)?';
  return kind === 'header' && new RegExp(`${predicateName}\\s*\\(\\s*["\`]${name}["\`]`, 'i').test(predicates);
};

/**
 * Inserts a value at the start of the list that contains this backend. Skipper gives a backend's route more predicates
 * the more backends follow it, and the route with the most predicates wins. Putting the canary first leaves the other
 * routes' priorities unchanged.
 * https://github.com/zalando/skipper at v0.27.65: dataclients/kubernetes/traffic.go (trafficPredicateCalculator),
 * routing/matcher.go (leafWeight)
 */
export const buildInsertFirstOperation = ({ pointer }: Pick<Backend, 'pointer'>, value: Json): PatchOperation =>
  JsonPatch.add(`${pointer.slice(0, pointer.lastIndexOf('/'))}/0`, value);
