// Implements previews for IngressRoutes. Source paths refer to github.com/traefik/traefik at v3.7.10.
import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { toHeaderCondition } from '../../../base/model/header-routing.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { asCount } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import type { PreviewRouteAdapter } from '../base/preview/adapter.ts';
import { asObjectList } from '../base/typed-fields.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import {
  getIngressRouteSpec,
  type IngressRouteRule,
  isKubernetesServiceEntry,
  listIngressRouteRules,
  type TraefikServiceEntry,
} from './resources.ts';

/**
 * Traefik's v2 rule syntax has different names for the header matchers:
 * https://doc.traefik.io/traefik/v3.6/migrate/v2-to-v3-details/
 */
const formatPreviewHeaderMatcher = (headerRouting: HeaderRouting, syntax: string | undefined): string => {
  const [exactMatcher, regexMatcher] = syntax === 'v2' ? ['Headers', 'HeadersRegexp'] : ['Header', 'HeaderRegexp'];
  const { name, value, isRegex } = toHeaderCondition(headerRouting);
  return `${isRegex ? regexMatcher : exactMatcher}(\`${name}\`, \`${value}\`)`;
};

/** Lists a rule's entries that send requests to the Service. Traefik ignores the weight of a rule's only entry. */
const listActiveBackendsForService = (route: IngressRouteRule, service: string): readonly TraefikServiceEntry[] => {
  const entries = asObjectList(route.services);
  return entries.filter(
    (entry) =>
      isKubernetesServiceEntry(entry) && entry.name === service && (entries.length === 1 || entry.weight !== 0),
  );
};

/** A Traefik route's priority defaults to the length of its `match` rule (pkg/muxer/http, GetRulePriority). */
const getEffectiveRoutePriority = ({ match = '', priority }: IngressRouteRule): number =>
  asCount(priority) || Buffer.byteLength(match);

/**
 * Limits the length of a `match` rule that is scanned, because it comes from the cluster and the regexes may take
 * quadratic time.
 */
const MAX_MATCH_RULE_LENGTH = 10_000;

const listMatcherArguments = (match: string, matcher: RegExp): readonly string[] =>
  [...match.slice(0, MAX_MATCH_RULE_LENGTH).matchAll(matcher)].flatMap(([, texts = '']) =>
    [...texts.matchAll(/[`"]([^`"]*)[`"]/g)].map(([, text = '']) => text),
  );

/** Returns true if one request could match both Traefik rules, judging by their hosts and paths. */
const mayMatchSameRequests = (match: string, otherMatch: string): boolean => {
  const areMatchersDisjoint = (matcher: RegExp, overlaps: (a: string, b: string) => boolean): boolean => {
    const [values, otherValues] = [listMatcherArguments(match, matcher), listMatcherArguments(otherMatch, matcher)];
    return values.length > 0 && otherValues.length > 0 && !values.some((a) => otherValues.some((b) => overlaps(a, b)));
  };
  if (/!/.test(match + otherMatch)) return true;
  return !(
    areMatchersDisjoint(/\bHost\(([^)]*)\)/g, (a, b) => a === b) ||
    areMatchersDisjoint(/\bPath(?:Prefix)?\(([^)]*)\)/g, (a, b) => a.startsWith(b) || b.startsWith(a))
  );
};

/**
 * Finds a route to another Service that would have the same priority as a preview route, or returns -1. Traefik
 * resolves such a tie arbitrarily (pkg/muxer/http, Less).
 */
const findRouteTiedWithPreview = (
  allRoutes: readonly IngressRouteRule[],
  stableRoutes: readonly IngressRouteRule[],
): number =>
  allRoutes.findIndex(
    (otherRoute) =>
      !stableRoutes.includes(otherRoute) &&
      stableRoutes.some(
        (route) =>
          getEffectiveRoutePriority(otherRoute) === getEffectiveRoutePriority(route) + 1 &&
          mayMatchSameRequests(otherRoute.match ?? '', route.match ?? ''),
      ),
  );

const buildPreviewRoute = (
  route: IngressRouteRule,
  service: string,
  headerRouting: HeaderRouting,
): IngressRouteRule => ({
  ...route,
  match: `(${route.match ?? ''}) && ${formatPreviewHeaderMatcher(headerRouting, route.syntax)}`,
  // The preview route gets an explicit priority just above the original route's. Traefik's default is the length of
  // `match`, so the added condition could make the preview outrank longer paths that route to other Services.
  priority: getEffectiveRoutePriority(route) + 1,
  services: listActiveBackendsForService(route, service).map(({ weight: _weight, sticky: _sticky, ...entry }) => entry),
});

/**
 * The preview is a separate IngressRoute with an extra header matcher:
 * https://doc.traefik.io/traefik/reference/routing-configuration/kubernetes/crd/http/ingressroute/
 */
export const traefikPreviewAdapter: PreviewRouteAdapter = {
  // `HeaderRegexp` searches the value with Go's RE2 (pkg/muxer/http/matcher.go, headerRegexp).
  supportedPatternTypes: ['prefix', 'regex'],
  handlesKind: ({ kind }) => kind === 'IngressRoute',
  buildPreviewRoute: (object, service, headerRouting) => {
    const allRoutes = listIngressRouteRules(object);
    const stableRoutes = allRoutes.filter((route) => listActiveBackendsForService(route, service).length > 0);
    if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);
    const tieIndex = findRouteTiedWithPreview(allRoutes, stableRoutes);
    if (tieIndex >= 0)
      return problem(
        `spec.routes[${tieIndex}] would have the same priority and could lose requests that match both rules. Raise its \`priority\``,
      );
    const spec = cloneWith({
      ...getIngressRouteSpec(object),
      routes: stableRoutes.map((route) => buildPreviewRoute(route, service, headerRouting)),
    });
    return ok({ labels: buildLabelsForCanaryObject(object), fields: { spec } });
  },
  findAddress: (object, service) => {
    const stableRoute = listIngressRouteRules(object).find(
      (route) => listActiveBackendsForService(route, service).length > 0,
    );
    const match = stableRoute?.match ?? '';
    const [, host] = /\bHost\(`([^`]+)`/.exec(match) ?? [];
    const [, path = '/'] = /\bPath(?:Prefix)?\(`([^`]+)`/.exec(match) ?? [];
    return host === undefined ? null : `${host}${path}`;
  },
  listServiceFields: (copy) =>
    listIngressRouteRules(copy).flatMap((route, routeIndex) =>
      asObjectList(route.services).map(
        ({ name = '' }, index) => [`/spec/routes/${routeIndex}/services/${index}/name`, name] as const,
      ),
    ),
};
