// Implements `sticky: true` for HTTPRoutes without using the experimental `sessionPersistence` field. That field pins
// only pods in some controllers, and keeps sessions on the canary at weight 0
// (https://gateway-api.sigs.k8s.io/geps/gep-1619/).
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { getApiGroup } from '../../../base/kube/objects.ts';
import { hasMatchStep } from '../../../base/model/matched-users.ts';
import { asArray, asRecord } from '../../../base/util/shape.ts';
import { aboutRoute } from '../base/findings.ts';
import { listRuleMatches, wouldPreviewOverrideMatch } from '../base/preview/adapter.ts';
import { reportStickyUnsupported, type StickyAdapter, type StickyRoute } from '../base/sticky/adapter.ts';
import { type CookieRuleFormat, createCookieRulesAdapter, type SourceRule } from '../base/sticky/cookie-rules.ts';
import type { RouteAdapter } from '../base/weighted/adapter.ts';
import { GATEWAY_PROFILES, type GatewayProfile, getGatewayProfile } from './profiles.ts';
import {
  addHeaderToMatches,
  type HttpRouteFilter,
  type HttpRouteRule,
  listGatewayRouteRules,
  listParentStatuses,
} from './resources.ts';

/**
 * The controllers that support both `ResponseHeaderModifier` on a backendRef and `RegularExpression` header matches:
 * - Traefik from 3.7.0: pkg/provider/kubernetes/gateway/httproute.go, loadService
 * - Istio 1.31: pilot/pkg/config/kube/gateway/conversion.go
 * - Contour 1.33.8: internal/dag/gatewayapi_processor.go
 * - Envoy Gateway: its xDS translator adds `AddResponseHeaders` of each destination to the weighted cluster
 */
const STICKY_CAPABLE_CONTROLLERS = ['traefik', 'istio', 'contour', 'envoy-gateway'];

/** The maximum numbers of rules and matches in one HTTPRoute (HTTPRouteSpec.rules in Gateway API 1.5). */
const HTTP_ROUTE_LIMITS = { rules: 16, matches: 128 } as const;
const RESPONSE_HEADER_MODIFIER = 'ResponseHeaderModifier';

const listControllerProfiles = ({ object }: StickyRoute): readonly GatewayProfile[] =>
  listParentStatuses(object).map(({ controllerName }) => getGatewayProfile(controllerName));

const withSetCookieFilter: CookieRuleFormat['withSetCookieHeader'] = (headers, value) => {
  const filters: readonly HttpRouteFilter[] = asArray(headers).map(asRecord);
  const filterIndex = filters.findIndex(({ type }) => type === RESPONSE_HEADER_MODIFIER);
  const { add = [], ...otherChanges } = filters[filterIndex]?.responseHeaderModifier ?? {};
  const addedHeaders = add.filter(({ name }) => name !== 'Set-Cookie');
  if (value !== null) addedHeaders.push({ name: 'Set-Cookie', value });
  const modifier = addedHeaders.length === 0 ? otherChanges : { ...otherChanges, add: addedHeaders };
  const modifierFilters =
    Object.keys(modifier).length === 0 ? [] : [{ type: RESPONSE_HEADER_MODIFIER, responseHeaderModifier: modifier }];
  const updatedFilters =
    filterIndex < 0 ? [...filters, ...modifierFilters] : filters.toSpliced(filterIndex, 1, ...modifierFilters);
  return updatedFilters.length === 0 ? undefined : updatedFilters;
};

/**
 * Copies a rule with an extra `Cookie` header match, which makes the copy outrank the user's rule. The copy has no
 * name, because rule names must be unique.
 */
const buildCookieMatchRule: CookieRuleFormat['copy'] = (_route, { name: _name, ...rule }, pattern, backend) => ({
  ...rule,
  matches: addHeaderToMatches(rule, { type: 'RegularExpression', name: 'Cookie', value: pattern }),
  backendRefs: [{ ...backend, weight: 1 }],
});

const checkControllerSupportsSticky = (route: StickyRoute, report: ReportFinding): void => {
  if (listControllerProfiles(route).every(({ name }) => STICKY_CAPABLE_CONTROLLERS.includes(name))) return;
  const supportedTitles = GATEWAY_PROFILES.filter(({ name }) => STICKY_CAPABLE_CONTROLLERS.includes(name)).map(
    ({ title }) => title.split(':')[0],
  );
  const text = `: its controller is not known to support \`sticky\`. Known controllers: ${supportedTitles.join(', ')}`;
  report('sticky-untested-controller', {
    ...aboutRoute(route, text),
    advice: `Allow this if it supports ${RESPONSE_HEADER_MODIFIER} filters on backendRefs and RegularExpression header matches.`,
    allow: 'sticky-untested-controller',
  });
};

/** The cookie's filters give each backend a new Envoy cluster: https://github.com/envoyproxy/gateway/issues/9029 */
const checkClusterReplacement = (route: StickyRoute, report: ReportFinding): void => {
  if (!listControllerProfiles(route).some(({ sharesClusterPerRule }) => sharesClusterPerRule === true)) return;
  const text =
    ": Envoy Gateway replaces a rule's clusters when `sticky` starts and ends, and can fail requests for that moment";
  report('sticky-replaces-clusters', {
    ...aboutRoute(route, text),
    advice: 'Without `mergeBackends`, `sessionPersistence` on the rule avoids that. Use it instead of `sticky`.',
  });
};

const checkRuleSupportsSticky = (route: StickyRoute, { rule, rawRule }: SourceRule, report: ReportFinding): void => {
  const { name, sessionPersistence }: HttpRouteRule = rawRule;
  if (sessionPersistence !== undefined) {
    reportStickyUnsupported(route, `${rule.fieldPath} has sessionPersistence`, 'Remove one of the two.', report);
    return;
  }
  if (name === undefined) return;
  const text = `: ${rule.fieldPath} has a name. Clients with a cookie use unnamed copies of it, so a policy that targets its \`sectionName\` would not apply to them`;
  report('sticky-named-rule', {
    ...aboutRoute(route, text),
    advice: 'Allow this if no policy targets the rule by name.',
    allow: 'sticky-named-rule',
  });
};

const checkCookieRuleConflicts = (route: StickyRoute, sources: readonly SourceRule[], report: ReportFinding): void => {
  const allRules = listGatewayRouteRules(route.object);
  const stableMatches = listRuleMatches(sources.map(({ rawRule }) => rawRule));
  const ruleCount = allRules.length + 2 * sources.length;
  const matchCount = listRuleMatches(allRules).length + 2 * stableMatches.length;
  if (ruleCount > HTTP_ROUTE_LIMITS.rules || matchCount > HTTP_ROUTE_LIMITS.matches) {
    const reason = `it would need ${ruleCount} rules with ${matchCount} matches, and the limits are ${HTTP_ROUTE_LIMITS.rules} and ${HTTP_ROUTE_LIMITS.matches}`;
    const advice = 'Split it into several HTTPRoutes. Each rule for the Service is copied twice.';
    reportStickyUnsupported(route, reason, advice, report);
    return;
  }
  const otherMatches = listRuleMatches(
    allRules.filter((_, index) => !sources.some(({ rule }) => rule.index === index)),
  );
  const overridesOtherRule = otherMatches.some((match) =>
    stableMatches.some((stableMatch) => wouldPreviewOverrideMatch(match, stableMatch, true)),
  );
  if (!overridesOtherRule) return;
  const reason = 'a cookie match would outrank a rule for another backend that has the same path';
  reportStickyUnsupported(route, reason, 'Give that rule its own path, or remove `sticky`.', report);
};

const checkStickyHttpRoute: CookieRuleFormat['check'] = (route, sources, report) => {
  const { object, target } = route;
  if (object.kind !== 'HTTPRoute' || getApiGroup(object) !== 'gateway.networking.k8s.io') {
    reportStickyUnsupported(route, 'only an HTTPRoute of gateway.networking.k8s.io does', 'Remove `sticky`.', report);
    return;
  }
  // `sticky` cannot be combined with `preview`. The session cookie's rule and the preview's rule each have one more
  // header match than the user's rule. The Gateway API gives such a tie to the older route, so testers with stable's
  // cookie would not reach the preview.
  if (target.preview !== undefined && !hasMatchStep(target)) {
    const reason = "testers who have stable's cookie would not reach the preview";
    reportStickyUnsupported(route, reason, 'Remove `preview` or `sticky`.', report);
  }
  checkControllerSupportsSticky(route, report);
  checkClusterReplacement(route, report);
  checkCookieRuleConflicts(route, sources, report);
  for (const source of sources) checkRuleSupportsSticky(route, source, report);
};

export const createHttpRouteStickyAdapter = (parseRules: RouteAdapter['parseRules']): StickyAdapter =>
  createCookieRulesAdapter({
    parseRules,
    copy: buildCookieMatchRule,
    withSetCookieHeader: withSetCookieFilter,
    check: checkStickyHttpRoute,
    kindsDescription: 'HTTPRoute',
    rulesField: 'rules',
    matchesField: 'matches',
    responseHeadersField: 'filters',
    insertPosition: 'end',
    // Traefik keeps only one list of filters for each Service and port, taken from the last backendRef (3.7.1,
    // loadService). The rules that match the session cookie come last, so they must also have the filter that sets it.
    mustResendCookie: (route) => listControllerProfiles(route).some(({ name }) => name === 'traefik'),
    formatFieldPath: () => 'spec.rules',
    backendField: ({ fieldPath }, { name }) => `${fieldPath}.backendRefs[${name}]`,
  });
