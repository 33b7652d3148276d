// Implements `sticky: true` for VirtualServices, by giving each destination its own response headers (Istio 1.31,
// pilot/pkg/networking/core/route/route.go). A DestinationRule's `consistentHash` is not used, because it picks a pod
// only after the weights have picked a destination (envoyproxy/envoy#8167).
import { asRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { reportStickyUnsupported, type StickyAdapter, type StickyRoute } from '../base/sticky/adapter.ts';
import { type CookieRuleFormat, createCookieRulesAdapter } from '../base/sticky/cookie-rules.ts';
import type { RouteAdapter } from '../base/weighted/adapter.ts';
import { parseIstioDestination } from './destinations.ts';
import { addHeaderCondition, type DestinationHeaders } from './virtual-service.ts';

const buildStickyRuleName = ({ target }: StickyRoute): string => `canary-rollout-sticky-${target.service}`;

/** Returns a copy of the object with the field set to `value`, or without the field if `value` has no keys. */
const withFieldUnlessEmpty = (fields: UnknownRecord, field: string, value: UnknownRecord): UnknownRecord => {
  const { [field]: _old, ...others } = fields;
  return Object.keys(value).length === 0 ? others : { ...others, [field]: value };
};

const withSetCookieHeader: CookieRuleFormat['withSetCookieHeader'] = (headers, value) => {
  const { response = {} }: DestinationHeaders = asRecord(headers);
  const { 'set-cookie': _old, ...others } = response.add ?? {};
  const add = value === null ? others : { ...others, 'set-cookie': value };
  const updatedHeaders = withFieldUnlessEmpty(
    asRecord(headers),
    'response',
    withFieldUnlessEmpty(response, 'add', add),
  );
  return Object.keys(updatedHeaders).length === 0 ? undefined : updatedHeaders;
};

const buildCookieMatchRule: CookieRuleFormat['copy'] = (route, rule, pattern, { weight: _weight, ...backend }) => ({
  ...rule,
  name: buildStickyRuleName(route),
  match: addHeaderCondition(rule, 'cookie', { regex: pattern }),
  route: [backend],
});

export const createVirtualServiceStickyAdapter = (parseRules: RouteAdapter['parseRules']): StickyAdapter =>
  createCookieRulesAdapter({
    parseRules,
    copy: buildCookieMatchRule,
    withSetCookieHeader,
    kindsDescription: 'VirtualService',
    rulesField: 'http',
    matchesField: 'match',
    responseHeadersField: 'headers',
    insertPosition: 'before',
    check: (route, sources, report) => {
      if (sources.length > 0) return;
      const reason = `no rule in spec.http routes to Service ${route.target.service}`;
      reportStickyUnsupported(route, reason, 'Remove `sticky`.', report);
    },
    formatFieldPath: (route) => `spec.http[${buildStickyRuleName(route)}]`,
    backendField: ({ fieldPath }, { fields }) =>
      `${fieldPath}.route[destination.host=${parseIstioDestination(fields)?.host}]`,
  });
