// Header and cookie routing for APISIX.

import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { buildHeaderPatternRegex } from '../../../base/model/header-pattern.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { formatPublicAddress, type PreviewRouteAdapter, type ServiceNameField } from '../base/preview/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import {
  type ApisixHttpRule,
  getApisixRouteSpec,
  hasBackendForService,
  listBackendsForService,
  listHttpRules,
  verifyApisixRouteStatus,
} from './resources.ts';

const getRulePriority = (rule: ApisixHttpRule): number => rule.priority ?? 0;

/** APISIX parses cookies itself, so a cookie needs no regular expression (apisix/core/ctx.lua). */
const buildMatchExpression = ({ kind, name, value, pattern }: HeaderRouting): UnknownRecord => ({
  subject: { scope: kind === 'header' ? 'Header' : 'Cookie', name },
  op: pattern === undefined ? 'Equal' : 'RegexMatch',
  value: pattern === undefined ? value : buildHeaderPatternRegex(pattern),
});

const buildPreviewRule = (rule: ApisixHttpRule, service: string, headerRouting: HeaderRouting): ApisixHttpRule => {
  const { upstreams: _others, ...rest } = rule;
  return {
    ...rest,
    priority: getRulePriority(rule) + 1,
    match: { ...rule.match, exprs: [...(rule.match?.exprs ?? []), buildMatchExpression(headerRouting)] },
    backends: listBackendsForService(rule, service).map(({ weight: _weight, ...entry }) => entry),
  };
};

/** Returns the part of a path that APISIX uses to look up routes. Everything after the first `*` is matched later. */
const toPathLookupKey = (path: string): string => path.replace(/\*.*$/s, '*');

const mayMatchValuesOverlap = (values: readonly string[], otherValues: readonly string[]): boolean =>
  values.length === 0 ||
  otherValues.length === 0 ||
  values.some((text) => otherValues.includes(text)) ||
  [...values, ...otherValues].some((text) => text.startsWith('*'));

const mayMatchSameRequests = ({ match }: ApisixHttpRule, { match: otherMatch }: ApisixHttpRule): boolean => {
  const otherLookupKeys = (otherMatch?.paths ?? []).map(toPathLookupKey);
  return (
    (match?.paths ?? []).some((path) => otherLookupKeys.includes(toPathLookupKey(path))) &&
    mayMatchValuesOverlap(match?.hosts ?? [], otherMatch?.hosts ?? []) &&
    mayMatchValuesOverlap(match?.methods ?? [], otherMatch?.methods ?? [])
  );
};

/**
 * Finds an ApisixRoute rule for another backend that would lose requests to the preview rule, whose priority is raised.
 * Returns its index, or -1 if there is none.
 */
const findConflictingRuleIndex = (rules: readonly ApisixHttpRule[], service: string): number => {
  const stableRules = rules.filter((rule) => hasBackendForService(rule, service));
  return rules.findIndex(
    (otherRule) =>
      !stableRules.includes(otherRule) &&
      stableRules.some(
        (rule) =>
          [0, 1].includes(getRulePriority(otherRule) - getRulePriority(rule)) && mayMatchSameRequests(rule, otherRule),
      ),
  );
};

/**
 * Builds previews for APISIX. Each preview rule gets a higher priority than the rule that it copies, because APISIX
 * tries the longest path first, and then the highest priority:
 * https://apisix.apache.org/docs/ingress-controller/reference/api-reference/#apisixroutehttp and lua-resty-radixtree
 * 2.9.2 (lib/resty/radixtree.lua, sort_route), which github.com/apache/apisix at f519a0f uses.
 */
export const apisixPreviewRoute: PreviewRouteAdapter = {
  // `RegexMatch` becomes the operator `~~`, which searches with PCRE (apisix-ingress-controller d510f665, api/v2;
  // lua-resty-expr, lib/resty/expr/v1.lua).
  supportedPatternTypes: ['prefix', 'regex'],
  handlesKind: ({ kind }) => kind === 'ApisixRoute',
  buildPreviewRoute: (object, service, headerRouting) => {
    const rules = listHttpRules(object);
    const stableRules = rules.filter((rule) => hasBackendForService(rule, service));
    if (stableRules.length === 0) return problem(`no rule in spec.http routes to Service ${service}`);
    const conflictIndex = findConflictingRuleIndex(rules, service);
    if (conflictIndex >= 0)
      return problem(
        `spec.http[${conflictIndex}] has an overlapping path and would lose requests that match both rules. Raise its \`priority\` by 2`,
      );
    const { stream: _stream, ...spec } = getApisixRouteSpec(object);
    const copy = cloneWith({
      ...spec,
      http: stableRules.map((rule) => buildPreviewRule(rule, service, headerRouting)),
    });
    return ok({ labels: buildLabelsForCanaryObject(object), fields: { spec: copy } });
  },
  findAddress: (object, service) => {
    const rule = listHttpRules(object).find((candidate) => hasBackendForService(candidate, service));
    return formatPublicAddress(rule?.match?.hosts?.[0], rule?.match?.paths?.[0]);
  },
  listServiceFields: (copy) => {
    const fields: ServiceNameField[] = [];
    for (const [ruleIndex, rule] of listHttpRules(copy).entries()) {
      for (const [index, backend] of (rule.backends ?? []).entries()) {
        fields.push([`/spec/http/${ruleIndex}/backends/${index}/serviceName`, backend.serviceName ?? '']);
      }
    }
    return fields;
  },
  readStatus: verifyApisixRouteStatus,
};
