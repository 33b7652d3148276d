// `sticky: true` on a VirtualService. `consistentHash` of a DestinationRule is not used: it picks a pod only after the weights
// have picked a destination (envoyproxy/envoy#8167). Each destination has its own response headers (Istio 1.31,
// pilot/pkg/networking/core/route/route.go).
import { type Fields, fieldsOf, listOf } from '../../util/shape.ts';
import { type CookieRules, cookieRules } from '../base/sticky/cookie-rules.ts';
import { cannotStick, type StickyDialect, type StickyRoute } from '../base/sticky/dialect.ts';
import type { Dialect } from '../base/weighted/dialect.ts';
import { destinationOf } from './destinations.ts';

const nameOf = ({ target }: StickyRoute): string => `canary-rollout-sticky-${target.service}`;

/** Sets a member, or removes it if it is empty. */
const withMember = (fields: Fields, member: string, value: Fields): Fields => {
  const { [member]: _old, ...others } = fields;
  return Object.keys(value).length === 0 ? others : { ...others, [member]: value };
};

const withCookie: CookieRules['withCookie'] = (headers, value) => {
  const response = fieldsOf(fieldsOf(headers)['response']);
  const { 'set-cookie': _old, ...others } = fieldsOf(response['add']);
  const add = value === null ? others : { ...others, 'set-cookie': value };
  const all = withMember(fieldsOf(headers), 'response', withMember(response, 'add', add));
  return Object.keys(all).length === 0 ? undefined : all;
};

const copy: CookieRules['copy'] = (route, rule, pattern, { weight: _weight, ...backend }) => {
  const matches = listOf(rule['match']).map(fieldsOf);
  return {
    ...rule,
    name: nameOf(route),
    match: (matches.length === 0 ? [{}] : matches).map((match: Fields) => ({
      ...match,
      headers: { ...fieldsOf(match['headers']), cookie: { regex: pattern } },
    })),
    route: [backend],
  };
};

export const stickyVirtualService = (rules: Dialect['rules']): StickyDialect =>
  cookieRules({
    ...{ rules, copy, withCookie },
    kinds: 'VirtualService',
    list: 'http',
    matches: 'match',
    headers: 'headers',
    position: 'before',
    check: (route, sources) =>
      sources.length > 0
        ? []
        : [cannotStick(route, `no rule in spec.http routes to Service ${route.target.service}`, 'Remove `sticky`.')],
    field: (route) => `spec.http[${nameOf(route)}]`,
    backendField: ({ text }, { fields }) => `${text}.route[destination.host=${destinationOf(fields)?.host}]`,
  });
