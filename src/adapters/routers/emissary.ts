import type { ReportFinding } from '../../base/findings/finding.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { parseServiceHost, replaceServiceInHost } from '../../base/kube/service-host.ts';
import { buildLabelsForCanaryObject } from '../../base/kube/tracking.ts';
import { toHeaderCondition } from '../../base/model/header-routing.ts';
import type { HeaderRouting } from '../../base/model/traffic.ts';
import type { SupportedRouteKind, TrafficRouter } from '../../base/ports/traffic-router.ts';
import { asCount, asRecord, asString, toCanonicalJson } from '../../base/util/shape.ts';
import { type Json, ok, problem } from '../../base/util/units.ts';
import { aboutRoute, reportPodAffinity } from './base/findings.ts';
import type { UnsplittableKindAdapter } from './base/kinds.ts';
import { formatPublicAddress, type PreviewRouteAdapter } from './base/preview/adapter.ts';
import { describeOversizedHeaderPattern } from './base/preview/regex-size.ts';
import { withPreviewRoutes } from './base/preview/sibling.ts';
import type { SiblingRouteAdapter, UserRoute } from './base/sibling/adapter.ts';
import { asRouteChangedWarnings, createSiblingRouter } from './base/sibling/router.ts';
import { truncateQuotedText } from './base/status.ts';
import { cloneWith } from './base/weighted/write-backends.ts';
import { EMISSARY_DATA_PLANE } from './data-planes/envoy.ts';

/**
 * The fields of a Mapping or TCPMapping that the router reads. The values are narrowed where they are used, because
 * the v2 API accepts several types for some fields, such as `true` in place of a header's value.
 */
interface MappingSpec {
  readonly service?: unknown;
  readonly weight?: unknown;
  readonly ambassador_id?: unknown;
  readonly hostname?: unknown;
  readonly host?: unknown;
  readonly host_regex?: unknown;
  readonly prefix?: unknown;
  readonly prefix_regex?: unknown;
  readonly prefix_exact?: unknown;
  readonly method?: unknown;
  readonly method_regex?: unknown;
  readonly headers?: unknown;
  readonly regex_headers?: unknown;
  readonly query_parameters?: unknown;
  readonly regex_query_parameters?: unknown;
  readonly precedence?: unknown;
  readonly shadow?: unknown;
  readonly host_redirect?: unknown;
  readonly stats_name?: unknown;
  readonly resolver?: unknown;
  readonly auto_host_rewrite?: unknown;
  readonly add_linkerd_headers?: unknown;
  readonly load_balancer?: { readonly policy?: unknown };
}

interface MappingStatus {
  readonly state?: string;
  readonly reason?: string;
}

const getMappingSpec = (object: KubeObject): MappingSpec => asRecord(object['spec']);
const getMappingStatus = (object: KubeObject): MappingStatus => asRecord(object['status']);

/**
 * The parts of a Mapping's `service`, such as `https://checkout.shop:443` (irbasemapping.py, normalize_service_name).
 */
interface MappingServiceAddress {
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
}

/** Parses a Mapping's `service` field. Returns null if it is not a valid address. */
const parseMappingServiceAddress = (mapping: MappingSpec): MappingServiceAddress | null => {
  const [, scheme = '', host = '', port = ''] =
    /^([a-z][a-z0-9+.-]*:\/\/)?([a-z0-9.-]+)(:\d{1,5})?$/i.exec(asString(mapping.service) ?? '') ?? [];
  return host === '' ? null : { scheme, host, port };
};

/** Formats the same address with its host replaced by another Service in the same namespace. */
const formatAddressForService = ({ scheme, host, port }: MappingServiceAddress, service: string): string =>
  `${scheme}${replaceServiceInHost(host, service)}${port}`;

/**
 * Adds the preview's header or cookie match to a Mapping. A regex must match the whole header value, because Envoy uses
 * safe_regex.
 */
const withPreviewHeaderMatch = (spec: MappingSpec, headerRouting: HeaderRouting): MappingSpec => {
  const { name, value, isRegex } = toHeaderCondition(headerRouting);
  if (isRegex) return { ...spec, regex_headers: { ...asRecord(spec.regex_headers), [name]: value } };
  return { ...spec, headers: { ...asRecord(spec.headers), [name]: value } };
};

/** Emissary's default for `regex_max_size` (python/ambassador/envoy/v3/v3route.py, regex_matcher). */
const MAX_REGEX_PROGRAM_SIZE = 200;

const hasHeaderCondition = ({ headers, regex_headers }: MappingSpec, name: string): boolean =>
  [headers, regex_headers]
    .flatMap((conditions) => Object.keys(asRecord(conditions)))
    .some((header) => header.toLowerCase() === name.toLowerCase());

const sumMatchConditionLengths = (conditions: unknown, isPattern = false): number =>
  Object.entries(asRecord(conditions)).reduce(
    (sum, [name, value]) => sum + name.length + (asString(value) ?? '*').length + (isPattern ? 1 : 0),
    0,
  );

const getMappingHost = ({ hostname, host }: MappingSpec): string => asString(hostname) ?? asString(host) ?? '';

/**
 * Among Mappings with the same prefix, Emissary prefers the longest header conditions, and then the longest query
 * parameter conditions. Host and method count as headers. https://github.com/emissary-ingress/emissary at v4.1.0
 * (ir/irhttpmapping.py, _route_weight)
 */
const computeMappingPrecedence = (spec: MappingSpec): { readonly headers: number; readonly parameters: number } => {
  const host = getMappingHost(spec);
  const method = asString(spec.method);
  const exactHeaders = {
    ...(host === '' ? {} : { ':authority': host }),
    ...(method === null ? {} : { ':method': method }),
    ...asRecord(spec.headers),
  };
  return {
    headers: sumMatchConditionLengths(exactHeaders) + sumMatchConditionLengths(spec.regex_headers, true),
    parameters:
      sumMatchConditionLengths(spec.query_parameters) + sumMatchConditionLengths(spec.regex_query_parameters, true),
  };
};

const hasHigherPrecedence = (spec: MappingSpec, otherSpec: MappingSpec): boolean => {
  const precedence = computeMappingPrecedence(spec);
  const otherPrecedence = computeMappingPrecedence(otherSpec);
  if (precedence.headers !== otherPrecedence.headers) return precedence.headers > otherPrecedence.headers;
  return precedence.parameters > otherPrecedence.parameters;
};

const mayShareHost = (spec: MappingSpec, otherSpec: MappingSpec): boolean => {
  const hosts = [getMappingHost(spec), getMappingHost(otherSpec)];
  return hosts[0] === hosts[1] || hosts.some((host) => host === '' || host.includes('*'));
};

/**
 * The preview is a copy of the Mapping with an extra header condition:
 * https://www.getambassador.io/docs/emissary/latest/topics/using/headers/headers
 */
const previewRoute: PreviewRouteAdapter = {
  supportedPatternTypes: ['prefix', 'regex'],
  handlesKind: ({ kind }) => kind === 'Mapping',
  buildPreviewRoute: (object, _service, headerRouting) => {
    const { weight: _weight, stats_name, ...spec } = getMappingSpec(object);
    const header = headerRouting.kind === 'header' ? headerRouting.name : 'Cookie';
    if (hasHeaderCondition(spec, header)) return problem(`it already matches on the header ${header}`);
    const sizeProblem = describeOversizedHeaderPattern(headerRouting, MAX_REGEX_PROGRAM_SIZE);
    if (sizeProblem !== null) return problem(sizeProblem);
    // The preview needs its own `stats_name`, because Envoy would merge the metrics of two clusters with the same name.
    const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_preview` } : {};
    const copy = cloneWith({ ...withPreviewHeaderMatch(spec, headerRouting), ...stats });
    return ok({ labels: buildLabelsForCanaryObject(object), fields: { spec: copy } });
  },
  findAddress: (object) => {
    const spec = getMappingSpec(object);
    const isPattern = [spec.host_regex, spec.prefix_regex].includes(true);
    return isPattern ? null : formatPublicAddress(getMappingHost(spec), spec.prefix);
  },
  /**
   * Reports another Mapping with the same prefix that outranks the user's Mapping, but not the preview's copy of it.
   * That Mapping would lose the requests that also match the preview.
   */
  describeObstacle: ({ object, otherRoutes }, headerRouting) => {
    const spec = getMappingSpec(object);
    const copy = withPreviewHeaderMatch(spec, headerRouting);
    const conflictingMapping = otherRoutes.find((sibling) => {
      const otherSpec = getMappingSpec(sibling);
      return (
        otherSpec.prefix === spec.prefix &&
        (asCount(otherSpec.precedence) ?? 0) === (asCount(spec.precedence) ?? 0) &&
        otherSpec.shadow !== true &&
        mayShareHost(spec, otherSpec) &&
        hasHigherPrecedence(otherSpec, spec) &&
        !hasHigherPrecedence(otherSpec, copy)
      );
    });
    if (conflictingMapping === undefined) return null;
    return `Mapping ${conflictingMapping.metadata.name} has the same prefix with its own conditions, and would lose requests that match both`;
  },
  listServiceFields: (copy) => {
    const address = parseMappingServiceAddress(getMappingSpec(copy));
    if (address === null) return [];
    return [
      ['/spec/service', address.host.split('.')[0] ?? '', (service) => formatAddressForService(address, service)],
    ];
  },
  readStatus: ({ object }) => {
    const { state, reason } = getMappingStatus(object);
    if (state !== 'Inactive') return null;
    return {
      kind: 'refused',
      code: 'route-not-accepted',
      reason: `Emissary rejected the preview Mapping: ${reason ?? ''}`,
    };
  },
};

const MAPPING: SupportedRouteKind = {
  apiVersion: 'getambassador.io/v3alpha1',
  kind: 'Mapping',
  plural: 'mappings',
  aliases: ['mapping', 'mappings', 'emissary'],
  // Mappings can also be defined in a Service annotation: https://github.com/emissary-ingress/emissary/issues/719
  notFoundHint:
    "a Mapping in a Service's getambassador.io/config annotation is not supported. Move it to a Mapping object",
  versions: ['v3alpha1', 'v2'],
};

/** The fields of a Mapping that determine which requests it matches. */
const MATCH_FIELDS = [
  'hostname',
  'host',
  'host_regex',
  'prefix',
  'prefix_regex',
  'prefix_exact',
  'method',
  'method_regex',
  'headers',
  'regex_headers',
  'query_parameters',
  'regex_query_parameters',
  'precedence',
] as const;

const listMatchFieldValues = (spec: MappingSpec): readonly unknown[] => MATCH_FIELDS.map((key) => spec[key] ?? null);

/**
 * Computes the key by which Emissary groups Mappings (irhttpmapping.py, _group_id). It ignores whether host and prefix
 * are regexes. Mappings without a host belong to the Hosts that select their labels.
 */
const computeMappingGroupKey = (object: KubeObject): string => {
  const spec = getMappingSpec(object);
  const host = asString(spec.hostname) ?? asString(spec.host);
  const labels = object.metadata.labels ?? {};
  return toCanonicalJson([
    host === '*' ? null : host,
    host === null && Object.keys(labels).length > 0 ? labels : null,
    spec.prefix,
    asString(spec.method) ?? 'GET',
    [spec.headers, spec.regex_headers].map(asRecord),
    [spec.query_parameters, spec.regex_query_parameters].map(asRecord),
    spec.precedence ?? 0,
  ]);
};

/** Returns false for shadow and redirect Mappings, whose Service does not serve responses to users. */
const isServingMapping = ({ shadow, host_redirect }: MappingSpec): boolean => shadow !== true && host_redirect !== true;

const formatHostAndPrefix = ({ hostname, host, prefix }: MappingSpec): string =>
  truncateQuotedText(`${asString(hostname) ?? asString(host) ?? '*'}${asString(prefix) ?? ''}`, 80);

const findMappingPathsToService: SiblingRouteAdapter['findLocations'] = (object, namespace, service) => {
  const spec = getMappingSpec(object);
  if (asString(spec.service) === null || asString(spec.prefix) === null)
    return problem('spec.service or spec.prefix is missing');
  const address = parseMappingServiceAddress(spec);
  if (address === null || !isServingMapping(spec)) return ok([]);
  const serviceHost = parseServiceHost(address.host, object.metadata.namespace ?? namespace);
  if (serviceHost?.name !== service || serviceHost.namespace !== namespace) return ok([]);
  return ok([
    {
      displayName: formatHostAndPrefix(spec),
      matchKey: toCanonicalJson([listMatchFieldValues(spec), address.scheme.toLowerCase(), address.port]),
    },
  ]);
};

/**
 * Turns off `add_linkerd_headers` on the canary Mapping, because that header would name the canary Service. Emissary
 * applies a Mapping's headers to all Mappings in its group, including stable's. A Linkerd proxy that routes by the
 * header would then send all users to the canary. The explicit `false` overrides a default from Emissary's Module
 * resource.
 *
 * https://github.com/emissary-ingress/emissary at v4.1.0 (ir/irhttpmapping.py, add_linkerd_headers;
 * ir/irhttpmappinggroup.py, finalize)
 */
const NO_LINKERD_HEADERS = { add_linkerd_headers: false };

const buildCanaryMappingSpec = (object: KubeObject, canaryService: string): Json => {
  const { weight: _weight, stats_name, ...spec } = getMappingSpec(object);
  const address = parseMappingServiceAddress(spec);
  const service = address === null ? null : formatAddressForService(address, canaryService);
  // The canary needs its own `stats_name`, because Envoy would merge the metrics of two clusters with the same name.
  const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_canary` } : {};
  return JSON.parse(JSON.stringify({ ...spec, ...stats, ...NO_LINKERD_HEADERS, service }));
};

const WEIGHT_POINTER = '/spec/weight';

const checkStableMappingUnweighted = (userRoute: UserRoute, report: ReportFinding): void => {
  if (getMappingSpec(userRoute.object).weight === undefined) return;
  report('emissary-mapping-group', {
    ...aboutRoute(userRoute, " has a weight. Stable's Mapping must be unweighted to get the remaining traffic"),
    advice: 'Remove `spec.weight` and the other Mappings for this prefix.',
  });
};

/**
 * Emissary's built-in resolvers, which look up Services in Kubernetes (ir/irserviceresolver.py,
 * `IRServiceResolverFactory`).
 */
const BUILT_IN_RESOLVERS = ['endpoint', 'kubernetes-endpoint', 'kubernetes-service'];

/**
 * Reports Mapping settings, such as a custom resolver, that make Emissary treat the canary differently from stable. The
 * canary's copy of the Mapping cannot correct them.
 */
const checkMappingBackendSettings = (userRoute: UserRoute, report: ReportFinding): void => {
  const { resolver, auto_host_rewrite, add_linkerd_headers, load_balancer } = getMappingSpec(userRoute.object);
  if (!BUILT_IN_RESOLVERS.includes(asString(resolver) ?? 'endpoint'))
    report('emissary-resolver', {
      ...aboutRoute(userRoute, ' uses a custom resolver. A ConsulResolver cannot resolve the canary Service'),
      advice: 'If it is a ConsulResolver, use `route: replicas`.',
    });
  // With `auto_host_rewrite`, Envoy sets the Host header to the backend's DNS name, so the canary sees a different Host
  // than stable (envoy/v3/v3route.py).
  if (auto_host_rewrite === true) {
    const text =
      " has `auto_host_rewrite`, so requests to the canary get the canary Service's name as their Host header";
    report('emissary-host-rewrite', {
      ...aboutRoute(userRoute, text),
      advice: 'If the application reads the Host header, use `host_rewrite`, which applies to both versions.',
    });
  }
  if (add_linkerd_headers === true) {
    const text = ' has `add_linkerd_headers`, so a Linkerd proxy in ingress mode sends every request to stable';
    report('mesh-destination-header', {
      ...aboutRoute(userRoute, text),
      advice: "Inject Emissary's Linkerd proxy without `ingress` mode, or the canary gets no requests.",
    });
  }
  const policy = load_balancer?.policy;
  if (policy === 'ring_hash' || policy === 'maglev') reportPodAffinity(userRoute, `load_balancer ${policy}`, report);
};

const checkMappingActive = (userRoute: UserRoute, report: ReportFinding): void => {
  const { state, reason } = getMappingStatus(userRoute.object);
  if (state !== 'Inactive') return;
  const detail = reason ? `: ${reason.slice(0, 200)}` : '';
  report('route-not-accepted', aboutRoute(userRoute, ` is inactive${detail}`));
};

/**
 * Rejects another Mapping that matches the same requests as stable's. Emissary splits traffic within such a group of
 * Mappings, and drops the whole group if its weights add up to more than 100 (irbasemappinggroup.py).
 */
const checkMappingGroupConflict = (userRoute: UserRoute, report: ReportFinding): void => {
  const group = computeMappingGroupKey(userRoute.object);
  const conflictingMapping = userRoute.otherRoutes.find(
    (sibling) => computeMappingGroupKey(sibling) === group && getMappingSpec(sibling).shadow !== true,
  );
  if (conflictingMapping === undefined) return;
  const text = ` shares ${formatHostAndPrefix(getMappingSpec(userRoute.object))} with Mapping ${conflictingMapping.metadata.name}, so stable would not get all remaining traffic`;
  report('emissary-mapping-group', {
    ...aboutRoute(userRoute, text),
    advice: 'Keep one Mapping for the Service. The rollout creates the canary Mapping.',
  });
};

/**
 * A Mapping with a weight gets that percentage of its group's traffic, and the Mapping without one gets the rest.
 * Weight 0 becomes a runtime fraction of 0, which matches no request (v3route.py).
 * https://www.getambassador.io/docs/emissary/latest/topics/using/canary
 */
const mappingAdapter: SiblingRouteAdapter = {
  kind: MAPPING,
  weightTotal: 100,
  maxNameLength: 253,
  needsOtherRoutes: true,
  findLocations: findMappingPathsToService,
  listBackends: (object) => [asString(getMappingSpec(object).service) ?? ''],
  routesToService: (object) => (getMappingSpec(object).weight === 0 ? false : null),
  // The labels are copied because Emissary's Hosts select Mappings by label.
  buildCanaryRoute: (object, { canaryService }) => ({
    labels: buildLabelsForCanaryObject(object),
    fields: { spec: buildCanaryMappingSpec(object, canaryService) },
  }),
  // `ambassador_id` selects one of several Emissary installations:
  // https://www.getambassador.io/docs/emissary/latest/topics/running/running#ambassador_id
  listSharedFields: (object) => [
    {
      fieldPath: 'spec.ambassador_id',
      pointer: '/spec/ambassador_id',
      value: (getMappingSpec(object).ambassador_id ?? null) as Json,
    },
  ],
  weightPointer: WEIGHT_POINTER,
  zeroWeight: 0,
  buildWeightFields: (share) => [[WEIGHT_POINTER, share / 100]],
  readCanaryWeight: (object) => {
    const weight = asCount(getMappingSpec(object).weight);
    return weight === null ? null : weight * 100;
  },
  weightField: 'spec.weight',
  check: (userRoute, _target, isRolloutStarted, report) => {
    const reportGroupConflict = isRolloutStarted ? asRouteChangedWarnings(report) : report;
    checkStableMappingUnweighted(userRoute, reportGroupConflict);
    checkMappingGroupConflict(userRoute, reportGroupConflict);
    if (isRolloutStarted) return;
    checkMappingActive(userRoute, report);
    checkMappingBackendSettings(userRoute, report);
  },
};

/**
 * A TCPMapping can route to the Service, but the rollout does not split it:
 * https://www.getambassador.io/docs/emissary/latest/topics/using/tcpmappings
 */
const tcpMapping: UnsplittableKindAdapter = {
  kind: { apiVersion: MAPPING.apiVersion, kind: 'TCPMapping', plural: 'tcpmappings', versions: MAPPING.versions },
  routesToService: (object, { namespace, name }) => {
    const spec = getMappingSpec(object);
    const serviceHost = parseServiceHost(
      parseMappingServiceAddress(spec)?.host ?? '',
      object.metadata.namespace ?? namespace,
    );
    return spec.weight !== 0 && serviceHost?.name === name && serviceHost.namespace === namespace;
  },
};

const emissarySiblingRouter = createSiblingRouter({
  name: 'emissary',
  title: 'Emissary-ingress: Mapping',
  dataPlanes: [EMISSARY_DATA_PLANE],
  adapter: mappingAdapter,
  unsplittableKinds: [tcpMapping],
  // Emissary takes a configuration snapshot every few seconds. Argo Rollouts waits 5s between setting weight 0 and
  // deleting the Mapping (ambassador.go).
  settleMs: 10_000,
  writtenFields: ["a copy of stable's Mapping (`checkout-canary`)", 'its `spec.weight`'],
});

/** The router for Emissary-ingress (formerly Ambassador), which adds a second Mapping with a weight. */
export const emissaryRouter: TrafficRouter = withPreviewRoutes(emissarySiblingRouter, [previewRoute]);
