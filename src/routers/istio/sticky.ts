// Implements `sticky: true` for VirtualServices, by giving each destination its own response headers (Istio 1.31,
// pilot/pkg/networking/core/route/route.go). A DestinationRule's `consistentHash` is not used, because it picks a pod
// only after the weights have picked a destination (envoyproxy/envoy#8167).
import { type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import { type CookieRules, cookieRules } from '../base/sticky/cookie-rules.ts';
import { cannotStick, type StickyDialect, type StickyRoute } from '../base/sticky/dialect.ts';
import type { Dialect } from '../base/weighted/dialect.ts';
import { destinationOf } from './destinations.ts';

const buildStickyRuleName = ({ target }: StickyRoute): string => `canary-rollout-sticky-${target.service}`;

/** Returns a copy with the field set to `value`, or without the field if `value` is empty. */
const withFieldUnlessEmpty = (fields: Fields, field: string, value: Fields): Fields => {
  const { [field]: _old, ...others } = fields;
  return Object.keys(value).length === 0 ? others : { ...others, [field]: value };
};

const withSetCookieHeader: CookieRules['withCookie'] = (headers, value) => {
  const response = fieldsOf(fieldsOf(headers)['response']);
  const { 'set-cookie': _old, ...others } = fieldsOf(response['add']);
  const add = value === null ? others : { ...others, 'set-cookie': value };
  const updatedHeaders = withFieldUnlessEmpty(
    fieldsOf(headers),
    'response',
    withFieldUnlessEmpty(response, 'add', add),
  );
  return Object.keys(updatedHeaders).length === 0 ? undefined : updatedHeaders;
};

const buildCookieMatchRule: CookieRules['copy'] = (route, rule, pattern, { weight: _weight, ...backend }) => {
  const matches = listOf(rule['match']).map(fieldsOf);
  return {
    ...rule,
    name: buildStickyRuleName(route),
    match: (matches.length === 0 ? [{}] : matches).map((match: Fields) => ({
      ...match,
      headers: { ...fieldsOf(match['headers']), cookie: { regex: pattern } },
    })),
    route: [backend],
  };
};

export const stickyVirtualService = (rules: Dialect['rules']): StickyDialect =>
  cookieRules({
    ...{ rules, copy: buildCookieMatchRule, withCookie: withSetCookieHeader },
    kinds: 'VirtualService',
    list: 'http',
    matches: 'match',
    headers: 'headers',
    position: 'before',
    check: (route, sources) =>
      sources.length > 0
        ? []
        : [cannotStick(route, `no rule in spec.http routes to Service ${route.target.service}`, 'Remove `sticky`.')],
    field: (route) => `spec.http[${buildStickyRuleName(route)}]`,
    backendField: ({ text }, { fields }) => `${text}.route[destination.host=${destinationOf(fields)?.host}]`,
  });
