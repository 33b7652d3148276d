import type { Finding } from '../findings/finding.ts';
import type { KubeObject } from '../kube/objects/objects.ts';
import { hostForService, serviceOfHost } from '../kube/objects/service-host.ts';
import { copiedLabels } from '../kube/objects/tracking.ts';
import type { RouteKind, TrafficRouter } from '../ports/traffic-router.ts';
import { cookiePattern } from '../rollout/model/cohort-text.ts';
import type { Cohort } from '../rollout/model/traffic.ts';
import { canonical, countOf, type Fields, fieldsOf, textOf } from '../util/shape.ts';
import { type Json, ok, problem } from '../util/units.ts';
import { routeFinding, stickyFinding } from './base/findings.ts';
import type { Unsplit } from './base/kinds.ts';
import { type PreviewRoute, publicAddress } from './base/preview/dialect.ts';
import { withPreview } from './base/preview/sibling.ts';
import type { Main, SiblingDialect } from './base/sibling/dialect.ts';
import { cameLater, siblingRouter } from './base/sibling/router.ts';
import { shortened } from './base/status.ts';
import { copyOf } from './base/weighted/entries.ts';

const getSpec = (object: KubeObject): Fields => fieldsOf(object['spec']);

/**
 * The parts of a Mapping's `service`, such as `https://checkout.shop:443` (irbasemapping.py, normalize_service_name).
 */
export interface Address {
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
}

/** Parses a Mapping's `service` field. Returns null if it is not a valid address. */
const parseMappingServiceAddress = (mapping: Fields): Address | null => {
  const [, scheme = '', host = '', port = ''] =
    /^([a-z][a-z0-9+.-]*:\/\/)?([a-z0-9.-]+)(:\d{1,5})?$/i.exec(textOf(mapping['service']) ?? '') ?? [];
  return host === '' ? null : { scheme, host, port };
};

/** Formats the same address with its host replaced by another Service in the same namespace. */
const formatAddressForService = ({ scheme, host, port }: Address, service: string): string =>
  `${scheme}${hostForService(host, service)}${port}`;

/**
 * Adds the cohort's header or cookie match to a Mapping. A regex must match the whole header value, because Envoy uses
 * safe_regex.
 */
const withCohortCondition = (spec: Fields, cohort: Cohort): Fields => {
  const [field, name, value] =
    cohort.kind === 'header'
      ? ['headers', cohort.name, cohort.value]
      : ['regex_headers', 'Cookie', cookiePattern(cohort)];
  return { ...spec, [field]: { ...fieldsOf(spec[field]), [name]: value } };
};

const hasHeaderCondition = ({ headers, regex_headers }: Fields, name: string): boolean =>
  [headers, regex_headers]
    .flatMap((conditions) => Object.keys(fieldsOf(conditions)))
    .some((header) => header.toLowerCase() === name.toLowerCase());

const sumConditionLengths = (conditions: unknown, isPattern = false): number =>
  Object.entries(fieldsOf(conditions)).reduce(
    (sum, [name, value]) => sum + name.length + (textOf(value) ?? '*').length + (isPattern ? 1 : 0),
    0,
  );

const getMappingHost = ({ hostname, host }: Fields): string => textOf(hostname) ?? textOf(host) ?? '';

/**
 * Among Mappings with the same prefix, Emissary prefers the longest header conditions, and then the longest query
 * parameter conditions. Host and method count as headers. https://github.com/emissary-ingress/emissary at v4.1.0
 * (ir/irhttpmapping.py, _route_weight)
 */
const computeMappingPrecedence = (spec: Fields): readonly [headers: number, parameters: number] => {
  const [host, method] = [getMappingHost(spec), textOf(spec['method'])];
  const exactHeaders = {
    ...(host === '' ? {} : { ':authority': host }),
    ...(method === null ? {} : { ':method': method }),
    ...fieldsOf(spec['headers']),
  };
  return [
    sumConditionLengths(exactHeaders) + sumConditionLengths(spec['regex_headers'], true),
    sumConditionLengths(spec['query_parameters']) + sumConditionLengths(spec['regex_query_parameters'], true),
  ];
};

const hasHigherPrecedence = (spec: Fields, otherSpec: Fields): boolean => {
  const [a, b] = [computeMappingPrecedence(spec), computeMappingPrecedence(otherSpec)];
  return a[0] > b[0] || (a[0] === b[0] && a[1] > b[1]);
};

const mayShareHost = (spec: Fields, otherSpec: Fields): boolean => {
  const hosts = [getMappingHost(spec), getMappingHost(otherSpec)];
  return hosts[0] === hosts[1] || hosts.some((host) => host === '' || host.includes('*'));
};

/**
 * The preview is a copy of the Mapping with an extra header condition:
 * https://www.getambassador.io/docs/emissary/latest/topics/using/headers/headers
 */
const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'Mapping',
  copy: (object, _service, cohort) => {
    const { weight: _weight, stats_name, ...spec } = getSpec(object);
    const header = cohort.kind === 'header' ? cohort.name : 'Cookie';
    if (hasHeaderCondition(spec, header)) return problem(`it already matches on the header ${header}`);
    // The preview needs its own `stats_name`, because Envoy would merge the metrics of two clusters with the same name.
    const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_preview` } : {};
    const copy = copyOf({ ...withCohortCondition(spec, cohort), ...stats });
    return ok({ labels: copiedLabels(object), fields: { spec: copy } });
  },
  address: (object) => {
    const spec = getSpec(object);
    const isPattern = [spec['host_regex'], spec['prefix_regex']].includes(true);
    return isPattern ? null : publicAddress(getMappingHost(spec), spec['prefix']);
  },
  /** A Mapping with the same prefix and different conditions would lose the requests that also match the preview. */
  cannot: ({ object, siblings }, cohort) => {
    const spec = getSpec(object);
    const copy = withCohortCondition(spec, cohort);
    const conflictingMapping = siblings.find((sibling) => {
      const otherSpec = getSpec(sibling);
      return (
        otherSpec['prefix'] === spec['prefix'] &&
        (countOf(otherSpec['precedence']) ?? 0) === (countOf(spec['precedence']) ?? 0) &&
        otherSpec['shadow'] !== true &&
        mayShareHost(spec, otherSpec) &&
        hasHigherPrecedence(otherSpec, spec) &&
        !hasHigherPrecedence(otherSpec, copy)
      );
    });
    return conflictingMapping === undefined
      ? null
      : `Mapping ${conflictingMapping.metadata.name} has the same prefix with its own conditions, and would lose requests that match both`;
  },
  names: (copy) => {
    const address = parseMappingServiceAddress(getSpec(copy));
    return address === null
      ? []
      : [['/spec/service', address.host.split('.')[0] ?? '', (service) => formatAddressForService(address, service)]];
  },
  status: ({ object }) => {
    const { state, reason } = fieldsOf(object['status']);
    return state === 'Inactive'
      ? {
          kind: 'refused',
          code: 'route-not-accepted',
          reason: `Emissary rejected the preview Mapping: ${textOf(reason) ?? ''}`,
        }
      : null;
  },
};

const MAPPING: RouteKind = {
  apiVersion: 'getambassador.io/v3alpha1',
  kind: 'Mapping',
  plural: 'mappings',
  aliases: ['mapping', 'mappings', 'emissary'],
  // Mappings can also be defined in a Service annotation: https://github.com/emissary-ingress/emissary/issues/719
  elsewhere:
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

const listMatchFieldValues = (spec: Fields): readonly unknown[] => MATCH_FIELDS.map((key) => spec[key] ?? null);

/**
 * Computes the key by which Emissary groups Mappings (irhttpmapping.py, _group_id). It ignores whether host and prefix
 * are regexes. Mappings without a host belong to the Hosts that select their labels.
 */
const computeMappingGroupKey = (object: KubeObject): string => {
  const spec = getSpec(object);
  const host = textOf(spec['hostname']) ?? textOf(spec['host']);
  const labels = object.metadata.labels ?? {};
  return canonical([
    host === '*' ? null : host,
    host === null && Object.keys(labels).length > 0 ? labels : null,
    spec['prefix'],
    textOf(spec['method']) ?? 'GET',
    [spec['headers'], spec['regex_headers']].map(fieldsOf),
    [spec['query_parameters'], spec['regex_query_parameters']].map(fieldsOf),
    spec['precedence'] ?? 0,
  ]);
};

/** Returns false for shadow and redirect Mappings, whose Service does not serve responses to users. */
const isServingMapping = ({ shadow, host_redirect }: Fields): boolean => shadow !== true && host_redirect !== true;

const formatHostAndPrefix = ({ hostname, host, prefix }: Fields): string => {
  return shortened(`${textOf(hostname) ?? textOf(host) ?? '*'}${textOf(prefix) ?? ''}`, 80);
};

const findMappingLocations: SiblingDialect['places'] = (object, namespace, service) => {
  const spec = getSpec(object);
  const address = parseMappingServiceAddress(spec);
  if (textOf(spec['service']) === null || textOf(spec['prefix']) === null)
    return problem('spec.service or spec.prefix is missing');
  const serviceHost = address === null ? null : serviceOfHost(address.host, object.metadata.namespace ?? namespace);
  if (
    address === null ||
    !isServingMapping(spec) ||
    serviceHost?.name !== service ||
    serviceHost.namespace !== namespace
  )
    return ok([]);
  return ok([
    {
      text: formatHostAndPrefix(spec),
      signature: canonical([listMatchFieldValues(spec), address.scheme.toLowerCase(), address.port]),
    },
  ]);
};

/**
 * The canary Mapping must not add the Linkerd header, which names its Service. Emissary applies each Mapping's headers
 * to the whole group, so a Linkerd proxy that routes by it would send all users to the canary. An explicit value
 * overrides the Module's default. https://github.com/emissary-ingress/emissary at v4.1.0 (ir/irhttpmapping.py,
 * add_linkerd_headers; ir/irhttpmappinggroup.py, finalize)
 */
const NO_LINKERD_HEADERS = { add_linkerd_headers: false };

const buildCanaryMappingSpec = (object: KubeObject, canaryService: string): Json => {
  const { weight: _weight, stats_name, ...spec } = getSpec(object);
  const address = parseMappingServiceAddress(spec);
  const service = address === null ? null : formatAddressForService(address, canaryService);
  // The canary needs its own `stats_name`, because Envoy would merge the metrics of two clusters with the same name.
  const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_canary` } : {};
  return JSON.parse(JSON.stringify({ ...spec, ...stats, ...NO_LINKERD_HEADERS, service }));
};

const WEIGHT_POINTER = '/spec/weight';

const checkStableMappingUnweighted = (userRoute: Main): readonly Finding[] =>
  getSpec(userRoute.object)['weight'] === undefined
    ? []
    : [
        routeFinding(
          'emissary-mapping-group',
          userRoute,
          " has a weight. Stable's Mapping must be unweighted to get the remaining traffic",
          'Remove `spec.weight` and the other Mappings for this prefix.',
        ),
      ];

/**
 * Emissary's built-in resolvers, which look up Services in Kubernetes (ir/irserviceresolver.py,
 * `IRServiceResolverFactory`).
 */
const BUILT_IN_RESOLVERS = ['endpoint', 'kubernetes-endpoint', 'kubernetes-service'];

/**
 * Reports Mapping settings under which the canary would be reached differently from stable, and that its copy cannot
 * correct.
 */
const checkMappingBackendSettings = (userRoute: Main): readonly Finding[] => {
  const { resolver, auto_host_rewrite, add_linkerd_headers, load_balancer } = getSpec(userRoute.object);
  const policy = textOf(fieldsOf(load_balancer)['policy']) ?? '';
  return [
    ...(BUILT_IN_RESOLVERS.includes(textOf(resolver) ?? 'endpoint')
      ? []
      : [
          routeFinding(
            'emissary-resolver',
            userRoute,
            ' uses a custom resolver. A ConsulResolver cannot resolve the canary Service',
            'If it is a ConsulResolver, use `route: replicas`.',
          ),
        ]),
    // With `auto_host_rewrite`, the Host header becomes the name under which the pods were resolved
    // (envoy/v3/v3route.py).
    ...(auto_host_rewrite === true
      ? [
          routeFinding(
            'emissary-host-rewrite',
            userRoute,
            " has `auto_host_rewrite`, so requests to the canary get the canary Service's name as their Host header",
            'If the application reads the Host header, use `host_rewrite`, which applies to both versions.',
          ),
        ]
      : []),
    ...(add_linkerd_headers === true
      ? [
          routeFinding(
            'mesh-destination-header',
            userRoute,
            ' has `add_linkerd_headers`, so a Linkerd proxy in ingress mode sends every request to stable',
            "Inject Emissary's Linkerd proxy without `ingress` mode, or the canary gets no requests.",
          ),
        ]
      : []),
    ...(['ring_hash', 'maglev'].includes(policy) ? [stickyFinding(userRoute, `load_balancer ${policy}`)] : []),
  ];
};

const checkMappingStatusAndSettings = (userRoute: Main): readonly Finding[] => {
  const { state, reason } = fieldsOf(userRoute.object['status']);
  return [
    ...(state === 'Inactive'
      ? [
          routeFinding(
            'route-not-accepted',
            userRoute,
            ` is inactive${textOf(reason) ? `: ${String(reason).slice(0, 200)}` : ''}`,
          ),
        ]
      : []),
    ...checkMappingBackendSettings(userRoute),
  ];
};

/**
 * Rejects a second Mapping in stable's group. If a group's weights add up to more than 100, Emissary drops the whole
 * group (irbasemappinggroup.py).
 */
const checkMappingGroupConflict = (userRoute: Main): readonly Finding[] => {
  const group = computeMappingGroupKey(userRoute.object);
  const conflictingMapping = userRoute.siblings.find(
    (sibling) => computeMappingGroupKey(sibling) === group && getSpec(sibling)['shadow'] !== true,
  );
  return conflictingMapping === undefined
    ? []
    : [
        routeFinding(
          'emissary-mapping-group',
          userRoute,
          ` shares ${formatHostAndPrefix(getSpec(userRoute.object))} with Mapping ${conflictingMapping.metadata.name}, so stable would not get all remaining traffic`,
          'Keep one Mapping for the Service. The rollout creates the canary Mapping.',
        ),
      ];
};

/**
 * A Mapping with a weight gets that percentage of its group's traffic, and the Mapping without one gets the rest.
 * Weight 0 becomes a runtime fraction of 0, which matches no request (v3route.py).
 * https://www.getambassador.io/docs/emissary/latest/topics/using/canary
 */
const mappingAdapter: SiblingDialect = {
  kind: MAPPING,
  parts: 100,
  nameLimit: 253,
  readsSiblings: true,
  places: findMappingLocations,
  backends: (object) => [textOf(getSpec(object)['service']) ?? ''],
  leads: (object) => (getSpec(object)['weight'] === 0 ? false : null),
  // The labels are copied because Emissary's Hosts select Mappings by label.
  copy: (object, { canaryService }) => ({
    labels: copiedLabels(object),
    fields: { spec: buildCanaryMappingSpec(object, canaryService) },
  }),
  // `ambassador_id` selects one of several Emissary installations:
  // https://www.getambassador.io/docs/emissary/latest/topics/running/running#ambassador_id
  ties: (object) => [
    {
      text: 'spec.ambassador_id',
      pointer: '/spec/ambassador_id',
      value: (getSpec(object)['ambassador_id'] ?? null) as Json,
    },
  ],
  weightAt: WEIGHT_POINTER,
  none: 0,
  write: (share) => [[WEIGHT_POINTER, share / 100]],
  read: (object) => {
    const weight = countOf(getSpec(object)['weight']);
    return weight === null ? null : weight * 100;
  },
  field: 'spec.weight',
  check: (userRoute, _target, isRolloutStarted) => {
    const groupFindings = [...checkStableMappingUnweighted(userRoute), ...checkMappingGroupConflict(userRoute)];
    return isRolloutStarted
      ? cameLater(groupFindings)
      : [...groupFindings, ...checkMappingStatusAndSettings(userRoute)];
  },
};

/**
 * A TCPMapping can route to the Service, but the rollout does not split it:
 * https://www.getambassador.io/docs/emissary/latest/topics/using/tcpmappings
 */
const tcpMapping: Unsplit = {
  kind: { apiVersion: MAPPING.apiVersion, kind: 'TCPMapping', plural: 'tcpmappings', versions: MAPPING.versions },
  leads: (object, { namespace, name }) => {
    const spec = getSpec(object);
    const serviceHost = serviceOfHost(
      parseMappingServiceAddress(spec)?.host ?? '',
      object.metadata.namespace ?? namespace,
    );
    return spec['weight'] !== 0 && serviceHost?.name === name && serviceHost.namespace === namespace;
  },
};

const emissarySiblingRouter = siblingRouter({
  name: 'emissary',
  title: 'Emissary-ingress: Mapping',
  dialect: mappingAdapter,
  unsplit: [tcpMapping],
  // Emissary takes a configuration snapshot every few seconds. Argo Rollouts waits 5s between setting weight 0 and
  // deleting the Mapping (ambassador.go).
  settleMs: 10_000,
  writes: ["a copy of stable's Mapping (`checkout-canary`)", 'its `spec.weight`'],
});

/** The router for Emissary-ingress (formerly Ambassador), which adds a second Mapping with a weight. */
export const emissary: TrafficRouter = withPreview(emissarySiblingRouter, [previewRoute]);
