// Implements `sticky: true` for HTTPRoutes. It does not use `sessionPersistence`, which is experimental, applies only
// to pods in some controllers, and keeps sessions on the canary at weight 0
// (https://gateway-api.sigs.k8s.io/geps/gep-1619/).
import type { Finding } from '../../findings/finding.ts';
import { groupOf } from '../../kube/objects/objects.ts';
import { hasMatch } from '../../rollout/model/cohort.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import { matchesIn, wouldLose } from '../base/preview/dialect.ts';
import { type CookieRules, cookieRules, type SourceRule } from '../base/sticky/cookie-rules.ts';
import { cannotStick, type StickyDialect, type StickyRoute } from '../base/sticky/dialect.ts';
import type { Dialect } from '../base/weighted/dialect.ts';
import { PROFILES, type Profile, profileOf, statusesOf } from './profiles.ts';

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

const listControllerProfiles = ({ object }: StickyRoute): readonly Profile[] =>
  statusesOf(object).map(({ controllerName }) => profileOf(controllerName));

const withSetCookieFilter: CookieRules['withCookie'] = (headers, value) => {
  const filters = listOf(headers).map(fieldsOf);
  const existingFilter = filters.find(({ type }) => type === RESPONSE_HEADER_MODIFIER);
  const { add, ...others } = fieldsOf(existingFilter?.['responseHeaderModifier']);
  const addedHeaders = [
    ...listOf(add).filter((header) => fieldsOf(header)['name'] !== 'Set-Cookie'),
    ...(value === null ? [] : [{ name: 'Set-Cookie', value }]),
  ];
  const modifier = addedHeaders.length === 0 ? others : { ...others, add: addedHeaders };
  const modifierFilters =
    Object.keys(modifier).length === 0 ? [] : [{ type: RESPONSE_HEADER_MODIFIER, responseHeaderModifier: modifier }];
  const updatedFilters =
    existingFilter === undefined
      ? [...filters, ...modifierFilters]
      : filters.flatMap((filter) => (filter === existingFilter ? modifierFilters : [filter]));
  return updatedFilters.length === 0 ? undefined : updatedFilters;
};

/**
 * Copies a rule with an extra `Cookie` header match, which makes the copy outrank the user's rule. The copy has no
 * name, because rule names must be unique.
 */
const buildCookieMatchRule: CookieRules['copy'] = (_route, { name: _name, ...rule }, pattern, backend) => ({
  ...rule,
  matches: matchesIn([rule]).map((match) => ({
    ...match,
    headers: [{ type: 'RegularExpression', name: 'Cookie', value: pattern }, ...listOf(match['headers'])],
  })),
  backendRefs: [{ ...backend, weight: 1 }],
});

const checkControllerSupportsSticky = (route: StickyRoute): readonly Finding[] => {
  if (listControllerProfiles(route).every(({ name }) => STICKY_CAPABLE_CONTROLLERS.includes(name))) return [];
  const supportedTitles = PROFILES.filter(({ name }) => STICKY_CAPABLE_CONTROLLERS.includes(name)).map(
    ({ title }) => title.split(':')[0],
  );
  return [
    routeFinding(
      'sticky-untested-controller',
      route,
      `: its controller is not known to support \`sticky\`. Known controllers: ${supportedTitles.join(', ')}`,
      `Allow this if it supports ${RESPONSE_HEADER_MODIFIER} filters on backendRefs and RegularExpression header matches.`,
      { allow: 'sticky-untested-controller' },
    ),
  ];
};

const checkRuleSupportsSticky = (route: StickyRoute, { rule, fields }: SourceRule): readonly Finding[] => {
  if (fields['sessionPersistence'] !== undefined)
    return [cannotStick(route, `${rule.text} has sessionPersistence`, 'Remove one of the two.')];
  if (textOf(fields['name']) === null) return [];
  return [
    routeFinding(
      'sticky-named-rule',
      route,
      `: ${rule.text} has a name. Clients with a cookie use unnamed copies of it, so a policy that targets its \`sectionName\` would not apply to them`,
      'Allow this if no policy targets the rule by name.',
      { allow: 'sticky-named-rule' },
    ),
  ];
};

const checkCookieRuleConflicts = (route: StickyRoute, sources: readonly SourceRule[]): readonly Finding[] => {
  const allRules = listOf(fieldsOf(route.object['spec'])['rules']).map(fieldsOf);
  const stableRules: readonly Fields[] = sources.map(({ fields }) => fields);
  const [ruleCount, matchCount] = [
    allRules.length + 2 * stableRules.length,
    matchesIn(allRules).length + 2 * matchesIn(stableRules).length,
  ];
  if (ruleCount > HTTP_ROUTE_LIMITS.rules || matchCount > HTTP_ROUTE_LIMITS.matches) {
    const reason = `it would need ${ruleCount} rules with ${matchCount} matches, and the limits are ${HTTP_ROUTE_LIMITS.rules} and ${HTTP_ROUTE_LIMITS.matches}`;
    return [cannotStick(route, reason, 'Split it into several HTTPRoutes. Each rule for the Service is copied twice.')];
  }
  const otherMatches = matchesIn(allRules.filter((_, index) => !sources.some(({ rule }) => rule.index === index)));
  if (!otherMatches.some((match) => matchesIn(stableRules).some((stableMatch) => wouldLose(match, stableMatch, true))))
    return [];
  const reason = 'a cookie match would outrank a rule for another backend that has the same path';
  return [cannotStick(route, reason, 'Give that rule its own path, or remove `sticky`.')];
};

const checkStickyHttpRoute: CookieRules['check'] = (route, sources) => {
  const { object, target } = route;
  if (object.kind !== 'HTTPRoute' || groupOf(object) !== 'gateway.networking.k8s.io')
    return [cannotStick(route, 'only an HTTPRoute of gateway.networking.k8s.io does', 'Remove `sticky`.')];
  // A cookie rule and a preview rule each have one more header match than the user's rule. The older route wins such a
  // tie, so the preview would lose.
  const reason = "testers who have stable's cookie would not reach the preview";
  return [
    ...(target.preview !== undefined && !hasMatch(target)
      ? [cannotStick(route, reason, 'Remove `preview` or `sticky`.')]
      : []),
    ...checkControllerSupportsSticky(route),
    ...checkCookieRuleConflicts(route, sources),
    ...sources.flatMap((source) => checkRuleSupportsSticky(route, source)),
  ];
};

export const stickyHttpRoute = (rules: Dialect['rules']): StickyDialect =>
  cookieRules({
    ...{ rules, copy: buildCookieMatchRule, withCookie: withSetCookieFilter, check: checkStickyHttpRoute },
    kinds: 'HTTPRoute',
    list: 'rules',
    matches: 'matches',
    headers: 'filters',
    position: 'end',
    // Traefik keeps only one list of filters for each Service and port, taken from the last backendRef (3.7.1,
    // loadService). The cookie rules must therefore set the cookie too.
    repeatsCookie: (route) => listControllerProfiles(route).some(({ name }) => name === 'traefik'),
    field: () => 'spec.rules',
    backendField: ({ text }, { name }) => `${text}.backendRefs[${name}]`,
  });
