// Implements previews for HTTPRoutes and GRPCRoutes.
import { getApiGroup } from '../../../base/kube/objects.ts';
import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { toHeaderCondition } from '../../../base/model/header-routing.ts';
import type { HeaderRouting } from '../../../base/model/traffic.ts';
import { ok, problem } from '../../../base/util/units.ts';
import {
  listRuleMatches,
  OVERLAPPING_RULE_REASON,
  type PreviewRouteAdapter,
  wouldPreviewOverrideMatch,
} from '../base/preview/adapter.ts';
import { cloneWith } from '../base/weighted/write-backends.ts';
import {
  addHeaderToMatches,
  getGatewayRouteSpec,
  type HttpHeaderMatch,
  type HttpRouteRule,
  listActiveBackendRefs,
  listBackendRefs,
  listGatewayRouteRules,
} from './resources.ts';
import { verifyGatewayRouteStatus } from './status.ts';

const PREVIEW_KINDS = ['HTTPRoute', 'GRPCRoute'];
const PREVIEW_API_GROUPS = ['gateway.networking.k8s.io', 'policy.linkerd.io'];

const buildPreviewHeaderMatch = (headerRouting: HeaderRouting): HttpHeaderMatch => {
  const { name, value, isRegex } = toHeaderCondition(headerRouting);
  return { type: isRegex ? 'RegularExpression' : 'Exact', name, value };
};

/**
 * Returns true if the rule already matches on this header. The Gateway API uses only the first match for each header
 * name (HTTPRouteMatch.headers), so a preview on the same header would replace the rule's own condition.
 */
const hasHeaderMatch = ({ matches = [] }: HttpRouteRule, name: string): boolean =>
  matches.flatMap(({ headers = [] }) => headers).some((header) => header.name.toLowerCase() === name.toLowerCase());

/**
 * Builds the preview's copy of a Gateway API rule. The copy has one more header match, so it outranks the user's rule,
 * but not a rule with a longer path. This ranking also applies between separate route objects.
 */
const buildPreviewRule = (rule: HttpRouteRule, service: string, condition: HttpHeaderMatch): HttpRouteRule => {
  const { sessionPersistence: _sessionPersistence, filters = [], ...rest } = rule;
  // The rollout's own mirror filter, which is at 0% at this point, is dropped so that preview requests are never
  // mirrored.
  const keptFilters = filters.filter(({ requestMirror }) => requestMirror?.percent !== 0);
  return {
    ...rest,
    ...(keptFilters.length === 0 ? {} : { filters: keptFilters }),
    matches: addHeaderToMatches(rule, condition),
    backendRefs: listActiveBackendRefs(rule, service).map(({ weight: _weight, ...entry }) => entry),
  };
};

/**
 * The preview is a separate route, which works because the Gateway API's match precedence also applies between routes:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
 */
export const gatewayPreviewAdapter: PreviewRouteAdapter = {
  // The Gateway API has no prefix match for headers, and leaves the regex dialect to the implementation:
  // https://gateway-api.sigs.k8s.io/reference/spec/#httpheadermatch
  supportedPatternTypes: ['prefix', 'regex'],
  handlesKind: (route) => PREVIEW_KINDS.includes(route.kind) && PREVIEW_API_GROUPS.includes(getApiGroup(route)),
  buildPreviewRoute: (object, service, headerRouting) => {
    const condition = buildPreviewHeaderMatch(headerRouting);
    const allRules = listGatewayRouteRules(object);
    const stableRules = allRules.filter((rule) => listActiveBackendRefs(rule, service).length > 0);
    if (stableRules.length === 0) return problem(`no rule routes to Service ${service}`);
    if (stableRules.some((rule) => hasHeaderMatch(rule, condition.name)))
      return problem(`its rules already match on the header ${condition.name}`);
    const stableMatches = listRuleMatches(stableRules);
    const otherMatches = listRuleMatches(allRules.filter((rule) => !stableRules.includes(rule)));
    const overridesOtherRule = otherMatches.some((match) =>
      stableMatches.some((stableMatch) => wouldPreviewOverrideMatch(match, stableMatch, true)),
    );
    if (overridesOtherRule) return problem(OVERLAPPING_RULE_REASON);
    const spec = cloneWith({
      ...getGatewayRouteSpec(object),
      rules: stableRules.map((rule) => buildPreviewRule(rule, service, condition)),
    });
    return ok({ labels: buildLabelsForCanaryObject(object), fields: { spec } });
  },
  findAddress: (object, service) => {
    const host = getGatewayRouteSpec(object).hostnames?.[0];
    if (host === undefined) return null;
    const stableRule = listGatewayRouteRules(object).find((rule) => listActiveBackendRefs(rule, service).length > 0);
    return `${host}${stableRule?.matches?.[0]?.path?.value ?? '/'}`;
  },
  listServiceFields: (copy) =>
    listGatewayRouteRules(copy).flatMap((rule, ruleIndex) =>
      listBackendRefs(rule).map(
        ({ name = '' }, index) => [`/spec/rules/${ruleIndex}/backendRefs/${index}/name`, name] as const,
      ),
    ),
  readStatus: ({ ref, object }) => verifyGatewayRouteStatus({ ref, object, rules: [] }),
};
