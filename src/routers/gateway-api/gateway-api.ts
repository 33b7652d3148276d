import { addAt, removeAt, testOf } from '../../kube/objects/json-patch.ts';
import { groupOf } from '../../kube/objects/objects.ts';
import type { ServiceHost } from '../../kube/objects/service-host.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { RouteKind, TrafficRouter, UnsplitKind } from '../../ports/traffic-router.ts';
import { cookiePattern } from '../../rollout/model/cohort-text.ts';
import type { Cohort } from '../../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { type MirrorRules, withMirror } from '../base/mirror/router.ts';
import { LOSES, matchesIn, type PreviewRoute, wouldLose } from '../base/preview/dialect.ts';
import { withPreview } from '../base/preview/sibling.ts';
import { withSticky } from '../base/sticky/router.ts';
import type { Dialect, Sides } from '../base/weighted/dialect.ts';
import { copyOf, type Described, namedEntries, readEntries, readRules, roleOf } from '../base/weighted/entries.ts';
import { leadsBy, weightedRouter } from '../base/weighted/router.ts';
import { acceptance, checkRoute } from './check.ts';
import { API_LIMITS, GENERIC, limitsOf, profileOf, settleOf, statusesOf } from './profiles.ts';
import { stickyHttpRoute } from './sticky.ts';

const isServiceBackendRef = (entry: Fields): boolean =>
  ['', 'core', null].includes(textOf(entry['group'])) && ['Service', null].includes(textOf(entry['kind']));

const getBackendRefService = (entry: Fields, namespace: string): ServiceHost | null =>
  isServiceBackendRef(entry)
    ? { name: textOf(entry['name']) ?? '', namespace: textOf(entry['namespace']) ?? namespace }
    : null;

const createBackendRefParser =
  (namespace: string, serviceNames: Sides) =>
  (entry: Fields): Described | null => {
    const name = textOf(entry['name']);
    if (name === null) return null;
    return {
      role: roleOf(getBackendRefService(entry, namespace), serviceNames),
      name,
      pair: String(countOf(entry['port'])),
      key: canonical([
        isServiceBackendRef(entry) ? 'Service' : [entry['group'], entry['kind']],
        textOf(entry['namespace']) ?? namespace,
        name,
        entry['port'] ?? null,
      ]),
      identity: ['/name', '/port'],
    };
  };

const parseGatewayRouteRules: Dialect['rules'] = (object, serviceNames) => {
  const list = fieldsOf(object['spec'])['rules'] ?? [];
  if (!Array.isArray(list)) return problem('spec.rules is not a list');
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  return readRules(list, (fields, index) => {
    const text = `spec.rules[${index}]`;
    const refs = isFields(fields) ? (fields['backendRefs'] ?? []) : null;
    const backends = readEntries(
      refs,
      `/spec/rules/${index}/backendRefs`,
      createBackendRefParser(namespace, serviceNames),
    );
    if (backends === null) return `${text}.backendRefs is not a list of backends with integer weights`;
    const { name, matches } = fieldsOf(fields);
    return { index, text, signature: canonical([name, matches]), backends, form: null };
  });
};

/**
 * Creates the adapter for one Gateway API route kind. All kinds have the same `backendRefs`, in which an omitted weight
 * is 1: https://gateway-api.sigs.k8s.io/reference/spec/#backendref
 */
const createBackendRefsAdapter = (kind: RouteKind): Dialect => ({
  kind,
  limits: API_LIMITS,
  limitsOf,
  zeroWeightEntry: true,
  rules: parseGatewayRouteRules,
  ...namedEntries('name', ({ text }) => `${text}.backendRefs`),
  check: checkRoute,
  status: acceptance,
});

const PREVIEW_KINDS = ['HTTPRoute', 'GRPCRoute'];
const PREVIEW_API_GROUPS = ['gateway.networking.k8s.io', 'policy.linkerd.io'];

const buildCohortHeaderMatch = (cohort: Cohort): Fields =>
  cohort.kind === 'header'
    ? { type: 'Exact', name: cohort.name, value: cohort.value }
    : { type: 'RegularExpression', name: 'Cookie', value: cookiePattern(cohort) };

const listSpecRules = (object: unknown): readonly Fields[] =>
  listOf(fieldsOf(fieldsOf(object)['spec'])['rules']).map(fieldsOf);

const isActiveBackendForService =
  (service: string) =>
  (entry: Fields): boolean =>
    isServiceBackendRef(entry) && entry['name'] === service && entry['weight'] !== 0;

/**
 * Only the first match for a header name counts (HTTPRouteMatch.headers), so the preview's match would replace the
 * route's own match on that header.
 */
const hasHeaderMatch = (rule: Fields, name: string): boolean =>
  listOf(rule['matches'])
    .flatMap((match) => listOf(fieldsOf(match)['headers']))
    .some((header) => textOf(fieldsOf(header)['name'])?.toLowerCase() === name.toLowerCase());

/**
 * Builds the preview copy of a rule. Its extra header match outranks the user's rule, but not a rule with a longer
 * path. That order also applies across routes.
 */
const buildPreviewRule = (rule: Fields, service: string, condition: Fields): Fields => {
  const { sessionPersistence: _held, filters, ...rest } = rule;
  // The rollout's own mirror filter, which is at 0% at this point, is dropped so that preview requests are never
  // mirrored.
  const keptFilters = listOf(filters).filter((filter) => fieldsOf(fieldsOf(filter)['requestMirror'])['percent'] !== 0);
  const matches = listOf(rule['matches']);
  return {
    ...rest,
    ...(keptFilters.length === 0 ? {} : { filters: keptFilters }),
    matches: (matches.length === 0 ? [{}] : matches).map((match) => ({
      ...fieldsOf(match),
      headers: [condition, ...listOf(fieldsOf(match)['headers'])],
    })),
    backendRefs: listOf(rule['backendRefs'])
      .map(fieldsOf)
      .filter(isActiveBackendForService(service))
      .map(({ weight: _weight, ...entry }) => entry),
  };
};

/**
 * The preview is a separate route, which works because the Gateway API's match precedence also applies between routes:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
 */
const previewRoute: PreviewRoute = {
  isOf: (route) => PREVIEW_KINDS.includes(route.kind) && PREVIEW_API_GROUPS.includes(groupOf(route)),
  copy: (object, service, cohort) => {
    const condition = buildCohortHeaderMatch(cohort);
    const allRules = listSpecRules(object);
    const stableRules = allRules.filter((rule) =>
      listOf(rule['backendRefs']).map(fieldsOf).some(isActiveBackendForService(service)),
    );
    if (stableRules.length === 0) return problem(`no rule routes to Service ${service}`);
    const hasHeaderConflict = stableRules.some((rule) => hasHeaderMatch(rule, String(condition['name'])));
    if (hasHeaderConflict) return problem(`its rules already match on the header ${condition['name']}`);
    const otherMatches = matchesIn(allRules.filter((rule) => !stableRules.includes(rule)));
    if (otherMatches.some((match) => matchesIn(stableRules).some((stableMatch) => wouldLose(match, stableMatch, true))))
      return problem(LOSES);
    const spec = copyOf({
      ...fieldsOf(object['spec']),
      rules: stableRules.map((rule) => buildPreviewRule(rule, service, condition)),
    });
    return ok({ labels: copiedLabels(object), fields: { spec } });
  },
  address: (object, service) => {
    const host = textOf(listOf(fieldsOf(object['spec'])['hostnames'])[0]);
    const [rule] = listSpecRules(object).filter((candidate) =>
      listOf(candidate['backendRefs']).map(fieldsOf).some(isActiveBackendForService(service)),
    );
    const path = fieldsOf(fieldsOf(listOf(rule?.['matches'])[0])['path']);
    return host === null ? null : `${host}${textOf(path['value']) ?? '/'}`;
  },
  names: (copy) =>
    listSpecRules(copy).flatMap((rule, ruleIndex) =>
      listOf(rule['backendRefs']).map(
        (entry, index) =>
          [`/spec/rules/${ruleIndex}/backendRefs/${index}/name`, textOf(fieldsOf(entry)['name']) ?? ''] as const,
      ),
    ),
  status: ({ ref, object }) => acceptance({ ref, object, rules: [] }),
};

const getRequestMirrorConfig = (filter: unknown): Fields => fieldsOf(fieldsOf(filter)['requestMirror']);

const findActiveStableBackend = (rule: Fields, service: string): Fields | undefined =>
  listOf(rule['backendRefs']).map(fieldsOf).find(isActiveBackendForService(service));

/**
 * Mirrors traffic with the RequestMirror filter and its `percent` field, which is standard since Gateway API 1.3:
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprequestmirrorfilter
 */
const mirrorAdapter: MirrorRules = {
  cannot: (object) => {
    if (object.kind !== 'HTTPRoute' || groupOf(object) !== 'gateway.networking.k8s.io')
      return `${object.kind} does not support percentage-based mirroring`;
    const unsupportedProfile = statusesOf(object)
      .map(({ controllerName }) => profileOf(controllerName))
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
      const filters = listOf(rule['filters']);
      const mirrorIndex = filters.findIndex(
        (filter) => fieldsOf(getRequestMirrorConfig(filter)['backendRef'])['name'] === canaryService,
      );
      const buildMirrorFilter = (percent: number) =>
        copyOf({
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
            mirrorIndex < 0 ? [] : [testOf(`${pointer}/${mirrorIndex}/requestMirror/backendRef/name`, canaryService)],
          put: (share) => {
            if (mirrorIndex >= 0) return [addAt(`${pointer}/${mirrorIndex}/requestMirror/percent`, share / 100)];
            return [
              filters.length === 0
                ? addAt(pointer, [buildMirrorFilter(share / 100)])
                : addAt(`${pointer}/-`, buildMirrorFilter(share / 100)),
            ];
          },
          remove: [removeAt(filters.length === 1 ? pointer : `${pointer}/${mirrorIndex}`)],
        },
      ];
    }),
};

const GROUP = 'gateway.networking.k8s.io';

const createGatewayRouteKind = (kind: string, plural: string, versions: readonly string[]): RouteKind => ({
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
const ROUTE_KINDS: readonly RouteKind[] = [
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
const UDP_ROUTE: UnsplitKind = {
  apiVersion: `${GROUP}/v1`,
  kind: 'UDPRoute',
  plural: 'udproutes',
  versions: ['v1', 'v1alpha2'],
};

/**
 * Describes a backendRef that is not a Service, although it may have the Service's name. Examples are an InferencePool,
 * a ServiceImport and Envoy Gateway's Backend (https://gateway.envoyproxy.io/docs/tasks/traffic/backend).
 */
const describeNonServiceBackend: NonNullable<TrafficRouter['others']> = (object) => {
  const refs = listOf(fieldsOf(object['spec'])['rules']).flatMap((rule) => listOf(fieldsOf(rule)['backendRefs']));
  const nonServiceRef = refs.map(fieldsOf).find((ref) => !isServiceBackendRef(ref));
  return nonServiceRef === undefined
    ? null
    : {
        whose: `routes to ${textOf(nonServiceRef['kind'])} ${textOf(nonServiceRef['name'])}, which is not a Service`,
        wayOut: 'point its backendRefs at the Service',
      };
};

const gatewayWeightedRouter = weightedRouter({
  name: 'gateway-api',
  title: 'Kubernetes Gateway API: HTTPRoute, GRPCRoute, TLSRoute, TCPRoute',
  dialects: ROUTE_KINDS.map(createBackendRefsAdapter),
  unsplit: [
    { kind: UDP_ROUTE, leads: (object, service) => leadsBy({ rules: parseGatewayRouteRules }, object, service) },
  ],
  rung: 'V1',
  settleMs: GENERIC.settleMs,
  settleOf: (routes) => settleOf(routes.map(({ object }) => object)),
  writes: ['`spec.rules[].backendRefs[].weight`', 'an entry of `spec.rules[].backendRefs` for the canary'],
});

/** The router for the Kubernetes Gateway API, which sets the weights of a route's `backendRefs`. */
export const gatewayApi: TrafficRouter = {
  ...withSticky(
    withPreview(withMirror(gatewayWeightedRouter, mirrorAdapter), [previewRoute]),
    stickyHttpRoute(parseGatewayRouteRules),
  ),
  others: describeNonServiceBackend,
};
