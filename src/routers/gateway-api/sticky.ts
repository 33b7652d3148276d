// `sticky: true` on an HTTPRoute. `sessionPersistence` is not used: it is experimental, some controllers apply it to pods
// only, and its sessions outlive weight 0 (https://gateway-api.sigs.k8s.io/geps/gep-1619/).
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
 * Controllers with `ResponseHeaderModifier` on a backendRef and `RegularExpression` header matches:
 * - Traefik from 3.7.0: pkg/provider/kubernetes/gateway/httproute.go, loadService
 * - Istio 1.31: pilot/pkg/config/kube/gateway/conversion.go
 * - Contour 1.33.8: internal/dag/gatewayapi_processor.go
 * - Envoy Gateway: its xDS translator adds `AddResponseHeaders` of each destination to the weighted cluster
 */
const SUPPORTED = ['traefik', 'istio', 'contour', 'envoy-gateway'];

/** HTTPRouteSpec.rules, in Gateway API 1.5. */
const MOST = { rules: 16, matches: 128 } as const;
const MODIFIER = 'ResponseHeaderModifier';

const profilesOf = ({ object }: StickyRoute): readonly Profile[] =>
  statusesOf(object).map(({ controllerName }) => profileOf(controllerName));

const withCookie: CookieRules['withCookie'] = (headers, value) => {
  const filters = listOf(headers).map(fieldsOf);
  const found = filters.find(({ type }) => type === MODIFIER);
  const { add, ...others } = fieldsOf(found?.['responseHeaderModifier']);
  const added = [
    ...listOf(add).filter((header) => fieldsOf(header)['name'] !== 'Set-Cookie'),
    ...(value === null ? [] : [{ name: 'Set-Cookie', value }]),
  ];
  const modifier = added.length === 0 ? others : { ...others, add: added };
  const own = Object.keys(modifier).length === 0 ? [] : [{ type: MODIFIER, responseHeaderModifier: modifier }];
  const all = found === undefined ? [...filters, ...own] : filters.flatMap((one) => (one === found ? own : [one]));
  return all.length === 0 ? undefined : all;
};

/** One more header match outranks the user's rule. Rule names must be unique. */
const copy: CookieRules['copy'] = (_route, { name: _name, ...rule }, pattern, backend) => ({
  ...rule,
  matches: matchesIn([rule]).map((match) => ({
    ...match,
    headers: [{ type: 'RegularExpression', name: 'Cookie', value: pattern }, ...listOf(match['headers'])],
  })),
  backendRefs: [{ ...backend, weight: 1 }],
});

const controllerFindings = (route: StickyRoute): readonly Finding[] => {
  if (profilesOf(route).every(({ name }) => SUPPORTED.includes(name))) return [];
  const known = PROFILES.filter(({ name }) => SUPPORTED.includes(name)).map(({ title }) => title.split(':')[0]);
  return [
    routeFinding(
      'sticky-untested-controller',
      route,
      `: its controller is not known to support \`sticky\`. Known controllers: ${known.join(', ')}`,
      `Allow this if it supports ${MODIFIER} filters on backendRefs and RegularExpression header matches.`,
      { allow: 'sticky-untested-controller' },
    ),
  ];
};

const ruleFindings = (route: StickyRoute, { rule, fields }: SourceRule): readonly Finding[] => {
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

const copyFindings = (route: StickyRoute, sources: readonly SourceRule[]): readonly Finding[] => {
  const all = listOf(fieldsOf(route.object['spec'])['rules']).map(fieldsOf);
  const own: readonly Fields[] = sources.map(({ fields }) => fields);
  const [rules, matches] = [all.length + 2 * own.length, matchesIn(all).length + 2 * matchesIn(own).length];
  if (rules > MOST.rules || matches > MOST.matches) {
    const why = `it would need ${rules} rules with ${matches} matches, and the limits are ${MOST.rules} and ${MOST.matches}`;
    return [cannotStick(route, why, 'Split it into several HTTPRoutes. Each rule for the Service is copied twice.')];
  }
  const others = matchesIn(all.filter((_, index) => !sources.some(({ rule }) => rule.index === index)));
  if (!others.some((match) => matchesIn(own).some((one) => wouldLose(match, one, true)))) return [];
  const why = 'a cookie match would outrank a rule for another backend that has the same path';
  return [cannotStick(route, why, 'Give that rule its own path, or remove `sticky`.')];
};

const check: CookieRules['check'] = (route, sources) => {
  const { object, target } = route;
  if (object.kind !== 'HTTPRoute' || groupOf(object) !== 'gateway.networking.k8s.io')
    return [cannotStick(route, 'only an HTTPRoute of gateway.networking.k8s.io does', 'Remove `sticky`.')];
  // Each has one more header match than the user's rule, and the older route wins a tie.
  const why = "testers who have stable's cookie would not reach the preview";
  return [
    ...(target.preview !== undefined && !hasMatch(target)
      ? [cannotStick(route, why, 'Remove `preview` or `sticky`.')]
      : []),
    ...controllerFindings(route),
    ...copyFindings(route, sources),
    ...sources.flatMap((source) => ruleFindings(route, source)),
  ];
};

export const stickyHttpRoute = (rules: Dialect['rules']): StickyDialect =>
  cookieRules({
    ...{ rules, copy, withCookie, check },
    kinds: 'HTTPRoute',
    list: 'rules',
    matches: 'matches',
    headers: 'filters',
    position: 'end',
    // Traefik keeps one list of filters for a Service and port, that of its last backendRef (3.7.1, loadService).
    repeatsCookie: (route) => profilesOf(route).some(({ name }) => name === 'traefik'),
    field: () => 'spec.rules',
    backendField: ({ text }, { name }) => `${text}.backendRefs[${name}]`,
  });
