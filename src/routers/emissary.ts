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

const specOf = (object: KubeObject): Fields => fieldsOf(object['spec']);

/** `https://checkout.shop:443` in its parts (irbasemapping.py, normalize_service_name). */
export interface Address {
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
}

/** null: it is no address. */
const addressOf = (mapping: Fields): Address | null => {
  const [, scheme = '', host = '', port = ''] =
    /^([a-z][a-z0-9+.-]*:\/\/)?([a-z0-9.-]+)(:\d{1,5})?$/i.exec(textOf(mapping['service']) ?? '') ?? [];
  return host === '' ? null : { scheme, host, port };
};

/** The same address at another Service of the namespace. */
const addressFor = ({ scheme, host, port }: Address, service: string): string =>
  `${scheme}${hostForService(host, service)}${port}`;

/** An expression has to match the whole value: Envoy's safe_regex. */
const withCondition = (spec: Fields, cohort: Cohort): Fields => {
  const [member, name, value] =
    cohort.kind === 'header'
      ? ['headers', cohort.name, cohort.value]
      : ['regex_headers', 'Cookie', cookiePattern(cohort)];
  return { ...spec, [member]: { ...fieldsOf(spec[member]), [name]: value } };
};

const alreadyMatches = ({ headers, regex_headers }: Fields, name: string): boolean =>
  [headers, regex_headers]
    .flatMap((all) => Object.keys(fieldsOf(all)))
    .some((header) => header.toLowerCase() === name.toLowerCase());

const lengthOf = (conditions: unknown, isPattern = false): number =>
  Object.entries(fieldsOf(conditions)).reduce(
    (sum, [name, value]) => sum + name.length + (textOf(value) ?? '*').length + (isPattern ? 1 : 0),
    0,
  );

const hostOf = ({ hostname, host }: Fields): string => textOf(hostname) ?? textOf(host) ?? '';

/**
 * Of Mappings with one prefix, that with the longest texts in its headers comes first, and then that with the longest query
 * parameters; host and method are headers too. https://github.com/emissary-ingress/emissary at v4.1.0
 * (ir/irhttpmapping.py, _route_weight)
 */
const rankOf = (spec: Fields): readonly [headers: number, parameters: number] => {
  const [host, method] = [hostOf(spec), textOf(spec['method'])];
  const exact = {
    ...(host === '' ? {} : { ':authority': host }),
    ...(method === null ? {} : { ':method': method }),
    ...fieldsOf(spec['headers']),
  };
  return [
    lengthOf(exact) + lengthOf(spec['regex_headers'], true),
    lengthOf(spec['query_parameters']) + lengthOf(spec['regex_query_parameters'], true),
  ];
};

const isBefore = (one: Fields, other: Fields): boolean => {
  const [a, b] = [rankOf(one), rankOf(other)];
  return a[0] > b[0] || (a[0] === b[0] && a[1] > b[1]);
};

const mayShareHost = (one: Fields, other: Fields): boolean => {
  const hosts = [hostOf(one), hostOf(other)];
  return hosts[0] === hosts[1] || hosts.some((host) => host === '' || host.includes('*'));
};

/** https://www.getambassador.io/docs/emissary/latest/topics/using/headers/headers */
const previewRoute: PreviewRoute = {
  isOf: ({ kind }) => kind === 'Mapping',
  copy: (object, _service, cohort) => {
    const { weight: _weight, stats_name, ...spec } = specOf(object);
    const header = cohort.kind === 'header' ? cohort.name : 'Cookie';
    if (alreadyMatches(spec, header)) return problem(`it already matches on the header ${header}`);
    // Two clusters of one name would be counted as one.
    const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_preview` } : {};
    const copy = copyOf({ ...withCondition(spec, cohort), ...stats });
    return ok({ labels: copiedLabels(object), fields: { spec: copy } });
  },
  address: (object) => {
    const spec = specOf(object);
    const isPattern = [spec['host_regex'], spec['prefix_regex']].includes(true);
    return isPattern ? null : publicAddress(hostOf(spec), spec['prefix']);
  },
  /** A Mapping that asks for something else than ours would lose the requests that have both. */
  cannot: ({ object, siblings }, cohort) => {
    const spec = specOf(object);
    const copy = withCondition(spec, cohort);
    const rival = siblings.find((one) => {
      const other = specOf(one);
      return (
        other['prefix'] === spec['prefix'] &&
        (countOf(other['precedence']) ?? 0) === (countOf(spec['precedence']) ?? 0) &&
        other['shadow'] !== true &&
        mayShareHost(spec, other) &&
        isBefore(other, spec) &&
        !isBefore(other, copy)
      );
    });
    return rival === undefined
      ? null
      : `Mapping ${rival.metadata.name} has the same prefix with its own conditions, and would lose requests that match both`;
  },
  names: (copy) => {
    const address = addressOf(specOf(copy));
    return address === null
      ? []
      : [['/spec/service', address.host.split('.')[0] ?? '', (service) => addressFor(address, service)]];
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
  // https://github.com/emissary-ingress/emissary/issues/719
  elsewhere:
    "a Mapping in a Service's getambassador.io/config annotation is not supported. Move it to a Mapping object",
  versions: ['v3alpha1', 'v2'],
};

/** A Mapping's match fields, as written. */
const MATCH = [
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

const matchOf = (spec: Fields): readonly unknown[] => MATCH.map((key) => spec[key] ?? null);

/**
 * Emissary's normalised grouping key (irhttpmapping.py, _group_id). It ignores whether host and prefix are regexes.
 * Mappings without a host belong to the Hosts that select their labels.
 */
const groupKey = (object: KubeObject): string => {
  const spec = specOf(object);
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

/** Mirrors and redirects answer nobody. */
const answers = ({ shadow, host_redirect }: Fields): boolean => shadow !== true && host_redirect !== true;

const placeText = ({ hostname, host, prefix }: Fields): string => {
  return shortened(`${textOf(hostname) ?? textOf(host) ?? '*'}${textOf(prefix) ?? ''}`, 80);
};

const places: SiblingDialect['places'] = (object, namespace, service) => {
  const spec = specOf(object);
  const address = addressOf(spec);
  if (textOf(spec['service']) === null || textOf(spec['prefix']) === null)
    return problem('spec.service or spec.prefix is missing');
  const named = address === null ? null : serviceOfHost(address.host, object.metadata.namespace ?? namespace);
  if (address === null || !answers(spec) || named?.name !== service || named.namespace !== namespace) return ok([]);
  return ok([
    { text: placeText(spec), signature: canonical([matchOf(spec), address.scheme.toLowerCase(), address.port]) },
  ]);
};

/**
 * Emissary adds the headers of all Mappings of a group to all of its requests, and this one names the Service of its Mapping: a
 * proxy of Linkerd that goes by it would send everybody to the canary. Written out, it outranks the default of the Module.
 * https://github.com/emissary-ingress/emissary at v4.1.0 (ir/irhttpmapping.py, add_linkerd_headers; ir/irhttpmappinggroup.py,
 * finalize)
 */
const OWN_HEADERS = { add_linkerd_headers: false };

const specFor = (object: KubeObject, canaryService: string): Json => {
  const { weight: _weight, stats_name, ...spec } = specOf(object);
  const address = addressOf(spec);
  const service = address === null ? null : addressFor(address, canaryService);
  // Two clusters of one name would be counted as one.
  const stats = typeof stats_name === 'string' ? { stats_name: `${stats_name}_canary` } : {};
  return JSON.parse(JSON.stringify({ ...spec, ...stats, ...OWN_HEADERS, service }));
};

const WEIGHT_AT = '/spec/weight';

const weightFindings = (main: Main): readonly Finding[] =>
  specOf(main.object)['weight'] === undefined
    ? []
    : [
        routeFinding(
          'emissary-mapping-group',
          main,
          " has a weight. Stable's Mapping must be unweighted to get the remaining traffic",
          'Remove `spec.weight` and the other Mappings for this prefix.',
        ),
      ];

/** What the canary's pods get in another way than stable's, and the copy cannot have otherwise. */
/** They ask Kubernetes: ir/irserviceresolver.py, `IRServiceResolverFactory`. */
const BUILT_IN_RESOLVERS = ['endpoint', 'kubernetes-endpoint', 'kubernetes-service'];

const servingFindings = (main: Main): readonly Finding[] => {
  const { resolver, auto_host_rewrite, add_linkerd_headers, load_balancer } = specOf(main.object);
  const policy = textOf(fieldsOf(load_balancer)['policy']) ?? '';
  return [
    ...(BUILT_IN_RESOLVERS.includes(textOf(resolver) ?? 'endpoint')
      ? []
      : [
          routeFinding(
            'emissary-resolver',
            main,
            ' uses a custom resolver. A ConsulResolver cannot resolve the canary Service',
            'If it is a ConsulResolver, use `route: replicas`.',
          ),
        ]),
    // envoy/v3/v3route.py: the name by which the pods were found.
    ...(auto_host_rewrite === true
      ? [
          routeFinding(
            'emissary-host-rewrite',
            main,
            " has `auto_host_rewrite`, so requests to the canary get the canary Service's name as their Host header",
            'If the application reads the Host header, use `host_rewrite`, which applies to both versions.',
          ),
        ]
      : []),
    ...(add_linkerd_headers === true
      ? [
          routeFinding(
            'mesh-destination-header',
            main,
            ' has `add_linkerd_headers`, so a Linkerd proxy in ingress mode sends every request to stable',
            "Inject Emissary's Linkerd proxy without `ingress` mode, or the canary gets no requests.",
          ),
        ]
      : []),
    ...(['ring_hash', 'maglev'].includes(policy) ? [stickyFinding(main, `load_balancer ${policy}`)] : []),
  ];
};

const shapeFindings = (main: Main): readonly Finding[] => {
  const { state, reason } = fieldsOf(main.object['status']);
  return [
    ...(state === 'Inactive'
      ? [
          routeFinding(
            'route-not-accepted',
            main,
            ` is inactive${textOf(reason) ? `: ${String(reason).slice(0, 200)}` : ''}`,
          ),
        ]
      : []),
    ...servingFindings(main),
  ];
};

/** Weights of a group that add up to more than 100 make Emissary drop all of it (irbasemappinggroup.py). */
const groupFindings = (main: Main): readonly Finding[] => {
  const group = groupKey(main.object);
  const rival = main.siblings.find((one) => groupKey(one) === group && specOf(one)['shadow'] !== true);
  return rival === undefined
    ? []
    : [
        routeFinding(
          'emissary-mapping-group',
          main,
          ` shares ${placeText(specOf(main.object))} with Mapping ${rival.metadata.name}, so stable would not get all remaining traffic`,
          'Keep one Mapping for the Service. The rollout creates the canary Mapping.',
        ),
      ];
};

/**
 * https://www.getambassador.io/docs/emissary/latest/topics/using/canary: a Mapping with a weight takes so many percent of its
 * group, the one without gets the rest. Weight 0 is a runtime fraction of 0, which no request is in (v3route.py).
 */
const dialect: SiblingDialect = {
  kind: MAPPING,
  parts: 100,
  nameLimit: 253,
  readsSiblings: true,
  places,
  backends: (object) => [textOf(specOf(object)['service']) ?? ''],
  leads: (object) => (specOf(object)['weight'] === 0 ? false : null),
  // Hosts select Mappings by their labels.
  copy: (object, { canaryService }) => ({
    labels: copiedLabels(object),
    fields: { spec: specFor(object, canaryService) },
  }),
  // One of several installations, by https://www.getambassador.io/docs/emissary/latest/topics/running/running#ambassador_id
  ties: (object) => [
    {
      text: 'spec.ambassador_id',
      pointer: '/spec/ambassador_id',
      value: (specOf(object)['ambassador_id'] ?? null) as Json,
    },
  ],
  weightAt: WEIGHT_AT,
  none: 0,
  write: (share) => [[WEIGHT_AT, share / 100]],
  read: (object) => {
    const weight = countOf(specOf(object)['weight']);
    return weight === null ? null : weight * 100;
  },
  field: 'spec.weight',
  check: (main, _target, claimed) => {
    const ofGroup = [...weightFindings(main), ...groupFindings(main)];
    return claimed ? cameLater(ofGroup) : [...ofGroup, ...shapeFindings(main)];
  },
};

/** https://www.getambassador.io/docs/emissary/latest/topics/using/tcpmappings */
const tcpMapping: Unsplit = {
  kind: { apiVersion: MAPPING.apiVersion, kind: 'TCPMapping', plural: 'tcpmappings', versions: MAPPING.versions },
  leads: (object, { namespace, name }) => {
    const spec = specOf(object);
    const named = serviceOfHost(addressOf(spec)?.host ?? '', object.metadata.namespace ?? namespace);
    return spec['weight'] !== 0 && named?.name === name && named.namespace === namespace;
  },
};

const router = siblingRouter({
  name: 'emissary',
  title: 'Emissary-ingress: Mapping',
  dialect,
  unsplit: [tcpMapping],
  // Snapshots are taken every few seconds; Argo Rollouts waits 5 s between weight 0 and the removal (ambassador.go).
  settleMs: 10_000,
  writes: ["a copy of stable's Mapping (`checkout-canary`)", 'its `spec.weight`'],
});

/** Emissary-ingress, which was Ambassador: a second Mapping with a weight. */
export const emissary: TrafficRouter = withPreview(router, [previewRoute]);
