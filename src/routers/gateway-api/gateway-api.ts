import { buildAddOperation, buildRemoveOperation, buildTestOperation } from '../../kube/objects/json-patch.ts';
import { getApiGroup } from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import { buildLabelsForCopy } from '../../kube/objects/tracking.ts';
import { buildCohortCookiePattern } from '../../model/cohort-text.ts';
import type { Cohort } from '../../model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter, UnsplittableKind } from '../../ports/traffic-router.ts';
import {
  asArray,
  asCount,
  asRecord,
  asString,
  isRecord,
  toCanonicalJson,
  type UnknownRecord,
} from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { type MirrorAdapter, withTrafficMirroring } from '../base/mirror/router.ts';
import {
  listRuleMatches,
  OVERLAPPING_RULE_REASON,
  type PreviewRouteAdapter,
  wouldPreviewOverrideMatch,
} from '../base/preview/adapter.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import { withStickySessions } from '../base/sticky/router.ts';
import type { RouteAdapter, ServiceNames } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  classifyBackendService,
  cloneJsonWithChanges,
  createBackendListWriters,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter, doesRouteSendTrafficToStable } from '../base/weighted/router.ts';
import { checkGatewayApiRoute, verifyGatewayRouteStatus } from './check.ts';
import {
  computeGatewaySettleMs,
  computeGatewayWeightLimits,
  GATEWAY_API_LIMITS,
  GENERIC_GATEWAY_PROFILE,
  getGatewayProfile,
  listParentStatuses,
} from './profiles.ts';
import { createHttpRouteStickyAdapter } from './sticky.ts';

const isServiceBackendRef = (entry: UnknownRecord): boolean =>
  ['', 'core', null].includes(asString(entry['group'])) && ['Service', null].includes(asString(entry['kind']));

const getBackendRefService = (entry: UnknownRecord, namespace: string): ServiceHost | null =>
  isServiceBackendRef(entry)
    ? { name: asString(entry['name']) ?? '', namespace: asString(entry['namespace']) ?? namespace }
    : null;

const createBackendRefParser =
  (namespace: string, serviceNames: ServiceNames) =>
  (entry: UnknownRecord): BackendDescription | null => {
    const name = asString(entry['name']);
    if (name === null) return null;
    return {
      role: classifyBackendService(getBackendRefService(entry, namespace), serviceNames),
      name,
      pair: String(asCount(entry['port'])),
      key: toCanonicalJson([
        isServiceBackendRef(entry) ? 'Service' : [entry['group'], entry['kind']],
        asString(entry['namespace']) ?? namespace,
        name,
        entry['port'] ?? null,
      ]),
      identity: ['/name', '/port'],
    };
  };

const parseGatewayRouteRules: RouteAdapter['rules'] = (object, serviceNames) => {
  const list = asRecord(object['spec'])['rules'] ?? [];
  if (!Array.isArray(list)) return problem('spec.rules is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return parseRouteRules(list, (fields, index) => {
    const text = `spec.rules[${index}]`;
    const refs = isRecord(fields) ? (fields['backendRefs'] ?? []) : null;
    const backends = parseBackendList(
      refs,
      `/spec/rules/${index}/backendRefs`,
      createBackendRefParser(namespace, serviceNames),
    );
    if (backends === null) return `${text}.backendRefs is not a list of backends with integer weights`;
    const { name, matches } = asRecord(fields);
    return { index, text, signature: toCanonicalJson([name, matches]), backends, form: null };
  });
};

/**
 * Creates the adapter for one Gateway API route kind. All kinds have the same `backendRefs`, in which an omitted weight
 * is 1: https://gateway-api.sigs.k8s.io/reference/spec/#backendref
 */
const createBackendRefsAdapter = (kind: SupportedRouteKind): RouteAdapter => ({
  kind,
  limits: GATEWAY_API_LIMITS,
  detectLimits: computeGatewayWeightLimits,
  zeroWeightEntry: true,
  rules: parseGatewayRouteRules,
  ...createBackendListWriters('name', ({ text }) => `${text}.backendRefs`),
  check: checkGatewayApiRoute,
  status: verifyGatewayRouteStatus,
});

const PREVIEW_KINDS = ['HTTPRoute', 'GRPCRoute'];
const PREVIEW_API_GROUPS = ['gateway.networking.k8s.io', 'policy.linkerd.io'];

const buildCohortHeaderMatch = (cohort: Cohort): UnknownRecord =>
  cohort.kind === 'header'
    ? { type: 'Exact', name: cohort.name, value: cohort.value }
    : { type: 'RegularExpression', name: 'Cookie', value: buildCohortCookiePattern(cohort) };

const listSpecRules = (object: unknown): readonly UnknownRecord[] =>
  asArray(asRecord(asRecord(object)['spec'])['rules']).map(asRecord);

const isActiveBackendForService =
  (service: string) =>
  (entry: UnknownRecord): boolean =>
    isServiceBackendRef(entry) && entry['name'] === service && entry['weight'] !== 0;

/**
 * Only the first match for a header name counts (HTTPRouteMatch.headers), so the preview's match would replace the
 * route's own match on that header.
 */
const hasHeaderMatch = (rule: UnknownRecord, name: string): boolean =>
  asArray(rule['matches'])
    .flatMap((match) => asArray(asRecord(match)['headers']))
    .some((header) => asString(asRecord(header)['name'])?.toLowerCase() === name.toLowerCase());

/**
 * Builds the preview copy of a rule. Its extra header match outranks the user's rule, but not a rule with a longer
 * path. That order also applies across routes.
 */
const buildPreviewRule = (rule: UnknownRecord, service: string, condition: UnknownRecord): UnknownRecord => {
  const { sessionPersistence: _held, filters, ...rest } = rule;
  // The rollout's own mirror filter, which is at 0% at this point, is dropped so that preview requests are never
  // mirrored.
  const keptFilters = asArray(filters).filter((filter) => asRecord(asRecord(filter)['requestMirror'])['percent'] !== 0);
  const matches = asArray(rule['matches']);
  return {
    ...rest,
    ...(keptFilters.length === 0 ? {} : { filters: keptFilters }),
    matches: (matches.length === 0 ? [{}] : matches).map((match) => ({
      ...asRecord(match),
      headers: [condition, ...asArray(asRecord(match)['headers'])],
    })),
    backendRefs: asArray(rule['backendRefs'])
      .map(asRecord)
      .filter(isActiveBackendForService(service))
      .map(({ weight: _weight, ...entry }) => entry),
  };
};

/**
 * The preview is a separate route, which works because the Gateway API's match precedence also applies between routes:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
 */
const previewRoute: PreviewRouteAdapter = {
  handlesKind: (route) => PREVIEW_KINDS.includes(route.kind) && PREVIEW_API_GROUPS.includes(getApiGroup(route)),
  copy: (object, service, cohort) => {
    const condition = buildCohortHeaderMatch(cohort);
    const allRules = listSpecRules(object);
    const stableRules = allRules.filter((rule) =>
      asArray(rule['backendRefs']).map(asRecord).some(isActiveBackendForService(service)),
    );
    if (stableRules.length === 0) return problem(`no rule routes to Service ${service}`);
    const hasHeaderConflict = stableRules.some((rule) => hasHeaderMatch(rule, String(condition['name'])));
    if (hasHeaderConflict) return problem(`its rules already match on the header ${condition['name']}`);
    const otherMatches = listRuleMatches(allRules.filter((rule) => !stableRules.includes(rule)));
    if (
      otherMatches.some((match) =>
        listRuleMatches(stableRules).some((stableMatch) => wouldPreviewOverrideMatch(match, stableMatch, true)),
      )
    )
      return problem(OVERLAPPING_RULE_REASON);
    const spec = cloneJsonWithChanges({
      ...asRecord(object['spec']),
      rules: stableRules.map((rule) => buildPreviewRule(rule, service, condition)),
    });
    return ok({ labels: buildLabelsForCopy(object), fields: { spec } });
  },
  address: (object, service) => {
    const host = asString(asArray(asRecord(object['spec'])['hostnames'])[0]);
    const [rule] = listSpecRules(object).filter((candidate) =>
      asArray(candidate['backendRefs']).map(asRecord).some(isActiveBackendForService(service)),
    );
    const path = asRecord(asRecord(asArray(rule?.['matches'])[0])['path']);
    return host === null ? null : `${host}${asString(path['value']) ?? '/'}`;
  },
  names: (copy) =>
    listSpecRules(copy).flatMap((rule, ruleIndex) =>
      asArray(rule['backendRefs']).map(
        (entry, index) =>
          [`/spec/rules/${ruleIndex}/backendRefs/${index}/name`, asString(asRecord(entry)['name']) ?? ''] as const,
      ),
    ),
  status: ({ ref, object }) => verifyGatewayRouteStatus({ ref, object, rules: [] }),
};

const getRequestMirrorConfig = (filter: unknown): UnknownRecord => asRecord(asRecord(filter)['requestMirror']);

const findActiveStableBackend = (rule: UnknownRecord, service: string): UnknownRecord | undefined =>
  asArray(rule['backendRefs']).map(asRecord).find(isActiveBackendForService(service));

/**
 * Mirrors traffic with the RequestMirror filter and its `percent` field, which is standard since Gateway API 1.3:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprequestmirrorfilter
 */
const mirrorAdapter: MirrorAdapter = {
  describeObstacle: (object) => {
    if (object.kind !== 'HTTPRoute' || getApiGroup(object) !== 'gateway.networking.k8s.io')
      return `${object.kind} does not support percentage-based mirroring`;
    const unsupportedProfile = listParentStatuses(object)
      .map(({ controllerName }) => getGatewayProfile(controllerName))
      .find(({ mirrors }) => mirrors !== true);
    return unsupportedProfile === undefined
      ? null
      : `${unsupportedProfile.title} is not known to support percentage-based mirroring`;
  },
  rules: (object, service, canaryService) =>
    listSpecRules(object).flatMap((rule, index) => {
      const entry = findActiveStableBackend(rule, service);
      if (entry === undefined) return [];
      const pointer = `/spec/rules/${index}/filters`;
      const filters = asArray(rule['filters']);
      const mirrorIndex = filters.findIndex(
        (filter) => asRecord(getRequestMirrorConfig(filter)['backendRef'])['name'] === canaryService,
      );
      const buildMirrorFilter = (percent: number) =>
        cloneJsonWithChanges({
          type: 'RequestMirror',
          requestMirror: { backendRef: { name: canaryService, port: entry['port'] }, percent },
        });
      return [
        {
          share:
            mirrorIndex < 0
              ? null
              : Math.round(Number(getRequestMirrorConfig(filters[mirrorIndex])['percent'] ?? 100) * 100),
          identity:
            mirrorIndex < 0
              ? []
              : [buildTestOperation(`${pointer}/${mirrorIndex}/requestMirror/backendRef/name`, canaryService)],
          put: (share) => {
            if (mirrorIndex >= 0)
              return [buildAddOperation(`${pointer}/${mirrorIndex}/requestMirror/percent`, share / 100)];
            return [
              filters.length === 0
                ? buildAddOperation(pointer, [buildMirrorFilter(share / 100)])
                : buildAddOperation(`${pointer}/-`, buildMirrorFilter(share / 100)),
            ];
          },
          remove: [buildRemoveOperation(filters.length === 1 ? pointer : `${pointer}/${mirrorIndex}`)],
        },
      ];
    }),
};

const GROUP = 'gateway.networking.k8s.io';

const createGatewayRouteKind = (kind: string, plural: string, versions: readonly string[]): SupportedRouteKind => ({
  apiVersion: `${GROUP}/${versions[0]}`,
  kind,
  plural,
  aliases: [kind.toLowerCase(), plural],
  versions,
});

/**
 * The supported route kinds, including older API versions with the same `rules[].backendRefs` and status fields.
 * Linkerd's own HTTPRoute predates its use of the Gateway API: https://linkerd.io/2/reference/httproute/
 */
const ROUTE_KINDS: readonly SupportedRouteKind[] = [
  createGatewayRouteKind('HTTPRoute', 'httproutes', ['v1']),
  createGatewayRouteKind('GRPCRoute', 'grpcroutes', ['v1']),
  createGatewayRouteKind('TLSRoute', 'tlsroutes', ['v1', 'v1alpha3', 'v1alpha2']),
  createGatewayRouteKind('TCPRoute', 'tcproutes', ['v1', 'v1alpha2']),
  {
    apiVersion: 'policy.linkerd.io/v1beta3',
    kind: 'HTTPRoute',
    plural: 'httproutes',
    aliases: ['linkerdhttproute', 'linkerdhttproutes'],
    versions: ['v1beta3', 'v1beta2'],
  },
];

/** UDPRoutes are not split, because few implementations serve them and there has been no demand. */
const UDP_ROUTE: UnsplittableKind = {
  apiVersion: `${GROUP}/v1`,
  kind: 'UDPRoute',
  plural: 'udproutes',
  versions: ['v1', 'v1alpha2'],
};

/**
 * Describes a backendRef that is not a Service, although it may have the Service's name. Examples are an InferencePool,
 * a ServiceImport and Envoy Gateway's Backend (https://gateway.envoyproxy.io/docs/tasks/traffic/backend).
 */
const describeNonServiceBackend: NonNullable<TrafficRouter['describeOtherController']> = (object) => {
  const refs = asArray(asRecord(object['spec'])['rules']).flatMap((rule) => asArray(asRecord(rule)['backendRefs']));
  const nonServiceRef = refs.map(asRecord).find((ref) => !isServiceBackendRef(ref));
  return nonServiceRef === undefined
    ? null
    : {
        whose: `routes to ${asString(nonServiceRef['kind'])} ${asString(nonServiceRef['name'])}, which is not a Service`,
        wayOut: 'point its backendRefs at the Service',
      };
};

const gatewayWeightedRouter = createWeightedRouter({
  name: 'gateway-api',
  title: 'Kubernetes Gateway API: HTTPRoute, GRPCRoute, TLSRoute, TCPRoute',
  adapters: ROUTE_KINDS.map(createBackendRefsAdapter),
  unsplit: [
    {
      kind: UDP_ROUTE,
      routesToService: (object, service) =>
        doesRouteSendTrafficToStable({ rules: parseGatewayRouteRules }, object, service),
    },
  ],
  rung: 'V1',
  settleMs: GENERIC_GATEWAY_PROFILE.settleMs,
  settleOf: (routes) => computeGatewaySettleMs(routes.map(({ object }) => object)),
  writes: ['`spec.rules[].backendRefs[].weight`', 'an entry of `spec.rules[].backendRefs` for the canary'],
});

/** The router for the Kubernetes Gateway API, which sets the weights of a route's `backendRefs`. */
export const gatewayApiRouter: TrafficRouter = {
  ...withStickySessions(
    withPreviewRoutes(withTrafficMirroring(gatewayWeightedRouter, mirrorAdapter), [previewRoute]),
    createHttpRouteStickyAdapter(parseGatewayRouteRules),
  ),
  describeOtherController: describeNonServiceBackend,
};
