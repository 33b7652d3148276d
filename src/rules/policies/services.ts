// Gateway policies that are attached to stable's Service only.
import type { Finding } from '../../findings/finding.ts';
import { COPIED, copiedKindOf } from '../../kube/objects/copied-kinds.ts';
import {
  groupOf,
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import { APART, differingSettings, isSamePort } from '../../kube/objects/traefik-balancers.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { serviceRef } from '../../workloads/deployment/canary/arms.ts';
import { targetServices } from '../../workloads/deployment/canary/copied-policies.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { items, selectorOf } from '../../workloads/deployment/read/shape.ts';
import { copyAdvice, hasCopy, listing, mismatch, type Policy, resource } from './mismatch.ts';

/**
 * Envoy Gateway makes one cluster of all backends of a rule, with their weights as those of localities, and from 1.5.0 on
 * Maglev does not read these: requests are shared out by pods. A backend with filters gets a cluster of its own, and its weight.
 * https://github.com/envoyproxy/gateway at v1.9.0: internal/xds/translator/cluster.go (buildXdsCluster, ConsistentHash),
 * internal/ir/xds.go (NeedsClusterPerSetting); https://github.com/envoyproxy/gateway/issues/9775
 */
const KIND = 'BackendTrafficPolicy';
const GATEWAY_API = 'gateway.networking.k8s.io';

const isHashed = ({ spec }: KubeObject): boolean => {
  const { type, zoneAware } = fieldsOf(fieldsOf(spec)['loadBalancer']);
  return type === 'ConsistentHash' && listOf(fieldsOf(zoneAware)['weightedZones']).length === 0;
};

/** Policies for an object of their own namespace, or for one part of it: a listener, a rule. */
const policiesFor = (
  policies: readonly KubeObject[],
  kind: string,
  name: unknown,
  isPart: (sectionName: unknown) => boolean,
): readonly KubeObject[] =>
  policies.filter(({ spec }) => {
    const { targetRef, targetRefs } = fieldsOf(spec);
    return [targetRef, ...listOf(targetRefs)]
      .filter(isFields)
      .some(
        (ref) =>
          ref['group'] === GATEWAY_API && ref['kind'] === kind && ref['name'] === name && isPart(ref['sectionName']),
      );
  });

/** Of routes only: the labels of a Gateway are not read. */
const selecting = (
  policies: readonly KubeObject[],
  kind: string,
  labels: Readonly<Record<string, string>>,
): readonly KubeObject[] =>
  policies.filter(({ spec }) =>
    items(fieldsOf(spec)['targetSelectors']).some((one) => one['kind'] === kind && matches(selectorOf(one), labels)),
  );

const isWhole = (sectionName: unknown): boolean => sectionName === undefined;

const nearest = (levels: readonly (readonly KubeObject[])[]): readonly KubeObject[] =>
  levels.find((policies) => policies.length > 0) ?? [];

/** Of a Gateway of the route, all listeners count where it names none. */
const ofParent = (policies: readonly KubeObject[], { name, sectionName }: Fields): readonly KubeObject[] =>
  sectionName === undefined
    ? policiesFor(policies, 'Gateway', name, () => true)
    : nearest([
        policiesFor(policies, 'Gateway', name, (section) => section === sectionName),
        policiesFor(policies, 'Gateway', name, isWhole),
      ]);

/**
 * A policy for a rule takes the place of one for its route, that of one for the listener, and that of one for the Gateway
 * (internal/gatewayapi/backendtrafficpolicy.go).
 */
const policiesOf = (
  ref: ObjectRef,
  labels: Readonly<Record<string, string>>,
  rule: Fields,
  parents: readonly Fields[],
  policies: readonly KubeObject[],
): readonly KubeObject[] =>
  nearest([
    policiesFor(policies, ref.kind, ref.name, (section) => section !== undefined && section === rule['name']),
    [...policiesFor(policies, ref.kind, ref.name, isWhole), ...selecting(policies, ref.kind, labels)],
    parents.flatMap((parent) => ofParent(policies, parent)),
  ]);

/** Rules that lead to stable and have no backend with filters. */
const rulesInOneCluster = (spec: Fields, { service }: Target): readonly Fields[] =>
  listOf(spec['rules'])
    .map(fieldsOf)
    .filter((rule) => {
      const backends = listOf(rule['backendRefs']).map(fieldsOf);
      return (
        backends.some(({ name }) => name === service) && backends.every(({ filters }) => listOf(filters).length === 0)
      );
    });

const findHashed = (cache: ObjectCache, target: Target, policies: readonly KubeObject[]): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const { namespace } = target;
    if (groupOf(ref) !== GATEWAY_API || ref.namespace !== namespace) return [];
    const route = objectIn(cache, ref);
    const [spec, labels] = [fieldsOf(route?.['spec']), route?.metadata.labels ?? {}];
    const parents = listOf(spec['parentRefs'])
      .map(fieldsOf)
      .filter(
        (parent) => (parent['kind'] ?? 'Gateway') === 'Gateway' && (parent['namespace'] ?? namespace) === namespace,
      );
    const found = rulesInOneCluster(spec, target).flatMap((rule) => policiesOf(ref, labels, rule, parents, policies));
    return [...new Set(found)].filter(isHashed).map(({ metadata: { name } }) =>
      mismatch('envoy-gateway-consistent-hash', target, {
        kind: KIND,
        name,
        fact: `has loadBalancer.type ConsistentHash for ${ref.kind} ${ref.name}`,
        consequence:
          'Envoy Gateway 1.5 and later then ignore weights, so with 3 stable pods, one canary pod would get 25% instead of 5%',
        advice: `Use another load balancer type during the release, or add a filter (such as a RequestHeaderModifier) to the backend of ${ref.kind} ${ref.name}. With a filter, each version is a separate Envoy cluster and weights apply.`,
      }),
    );
  });

const UPSTREAM = { apiVersion: 'gloo.solo.io/v1', kind: 'Upstream', plural: 'upstreams' };
const CONFIG = 'gloo.solo.io/upstream_config';

/** Without these settings the gateway cannot talk to the pods. Many HTTP/2 servers also accept HTTP/1. */
const SPOKEN = ['sslConfig', 'httpProxyHostname', 'proxyProtocolVersion'];
/**
 * What discovery leaves as somebody wrote it into the Upstream that it made, and does not write into that of another Service.
 * https://github.com/solo-io/gloo at 8d57572 (projects/gloo/pkg/plugins/utils/update_upstream_spec.go)
 */
const KEPT = [
  ...SPOKEN,
  'useHttp2',
  'circuitBreakers',
  'loadBalancerConfig',
  'connectionConfig',
  'failover',
  'healthChecks',
  'outlierDetection',
  'initialConnectionWindowSize',
  'initialStreamWindowSize',
  'ignoreHealthOnHostRemoval',
  'preconnectPolicy',
];

const upstreamsIn = (value: unknown): readonly Fields[] => {
  if (Array.isArray(value)) return value.flatMap(upstreamsIn);
  if (!isFields(value)) return [];
  const { upstream } = value;
  return [...(isFields(upstream) ? [upstream] : []), ...Object.values(value).flatMap(upstreamsIn)];
};

/** Those that the routes name for stable: `shop-checkout-80`. */
const discovered = (cache: ObjectCache, { router, routes, namespace, service }: Target): readonly ListRef[] => {
  if (router !== 'gloo') return [];
  const found = routes.flatMap((ref) => upstreamsIn(objectIn(cache, ref)?.['spec']));
  return found.flatMap((upstream) => {
    const [name, home] = [textOf(upstream['name']) ?? '', textOf(upstream['namespace'])];
    const isStables = /^[0-9]+$/.test(name.replace(`${namespace}-${service}-`, ''));
    return home === null || !isStables ? [] : [{ ...listRef(UPSTREAM, home), fieldSelector: `metadata.name=${name}` }];
  });
};

/** Upstreams are usually in Gloo's namespace, which the rollout's Role does not cover. See docs/routers/gloo.md. */
const upstreamReads = (cache: ObjectCache, target: Target): readonly ListRef[] =>
  target.canaryService === null || kindOf(target).canary === 'borrowed' ? [] : discovered(cache, target);

/** What Gloo makes of the Service itself, and so of the canary's too (serviceconverter/): by annotations, and names of ports. */
const isOfService = (service: KubeObject | null, field: string): boolean => {
  const annotations = service?.metadata.annotations ?? {};
  if (annotations[CONFIG]?.includes(`"${field}"`) === true) return true;
  if (field === 'sslConfig') return Object.keys(annotations).some((key) => key.startsWith('gloo.solo.io/sslService.'));
  const isHttp2 = /"(name|appProtocol)":"(grpc|h2|http2|kubernetes\.io\/h2c)/;
  return (
    field === 'useHttp2' &&
    (annotations['gloo.solo.io/h2_service'] !== undefined || isHttp2.test(JSON.stringify(service?.['spec'] ?? {})))
  );
};

const findingOf = (target: Target, name: string, fields: readonly string[]): Finding => {
  const finding = mismatch('gloo-upstream-settings', target, {
    kind: UPSTREAM.kind,
    name,
    fact: `was created by discovery, and ${fields.join(', ')} was added to it manually`,
    consequence: "the canary's discovered Upstream would lack these settings, so requests to the canary could fail",
    advice: `Put the same settings, as JSON, in the \`${CONFIG}\` annotation of Service ${target.service}. The canary's Service inherits it.`,
  });
  return fields.some((field) => SPOKEN.includes(field)) ? finding : { ...finding, severity: 'warning' };
};

/** Settings of stable's Upstream that the canary's will not have. */
const findUpstreams = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const service = target.service === null ? null : objectIn(cache, serviceRef(target, target.service));
  return upstreamReads(cache, target)
    .flatMap((ref) => listIn(cache, ref).map((upstream) => ({ upstream, home: ref.namespace })))
    .flatMap(({ upstream: { metadata, spec }, home }) => {
      const isWritten = (value: unknown): boolean => value != null && !(Array.isArray(value) && value.length === 0);
      const fields = KEPT.filter((field) => isWritten(fieldsOf(spec)[field]) && !isOfService(service, field));
      return fields.length === 0 ? [] : [findingOf({ ...target, namespace: home }, metadata.name, fields)];
    });
};

const traefikKind = (kind: string, plural: string): ResourceKind => resource('traefik.io/v1alpha1', kind, plural);
const INGRESS_ROUTE = traefikKind('IngressRoute', 'ingressroutes');
const TRAEFIK_SERVICE = traefikKind('TraefikService', 'traefikservices');

const listsIn = ({ spec }: KubeObject): readonly (readonly unknown[])[] =>
  listOf(fieldsOf(spec)['routes']).map((route) => listOf(fieldsOf(route)['services']));

/** Entries that are called after their Service and port: all of a TraefikService, and those of a route with several. */
const sharedIn = (object: KubeObject): readonly unknown[] => {
  if (object.kind === INGRESS_ROUTE.kind)
    return listsIn(object)
      .filter(({ length }) => length > 1)
      .flat();
  const { weighted, highestRandomWeight, mirroring, failover } = fieldsOf(object['spec']);
  const { service, fallback } = fieldsOf(failover);
  return [
    ...[weighted, highestRandomWeight].flatMap((form) => listOf(fieldsOf(form)['services'])),
    ...[mirroring, ...listOf(fieldsOf(mirroring)['mirrors']), service, fallback],
  ];
};

/** Entries that are alone in their route, and get a name that others may have with the canary. */
const aloneIn = (object: KubeObject): readonly unknown[] =>
  listsIn(object)
    .filter(({ length }) => length === 1)
    .flat();

const toStable = (entries: readonly unknown[], { service, namespace }: Target): readonly Fields[] =>
  entries
    .filter(isFields)
    .filter(
      ({ kind, name, namespace: other }) =>
        name === service && (textOf(kind) || 'Service') === 'Service' && (textOf(other) || namespace) === namespace,
    )
    // What a mirroring TraefikService says beside its own Service.
    .map((entry) => ({ ...entry, mirrors: null, mirrorBody: null, maxBodySize: null, percent: null }));

/**
 * The name of a balancer is `NAMESPACE-SERVICE-PORT` wherever it is not alone in its route, and the last object that makes one
 * wins (github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go: buildServicesLB, fullServiceName).
 */
export const findSharedBalancers = (cache: ObjectCache, target: Target): readonly Finding[] => {
  const named = target.routes
    .filter(({ kind, apiVersion }) => kind === INGRESS_ROUTE.kind && apiVersion === INGRESS_ROUTE.apiVersion)
    .flatMap((ref) => objectIn(cache, ref) ?? []);
  const isNamed = ({ kind, metadata }: KubeObject): boolean =>
    kind === INGRESS_ROUTE.kind && named.some((route) => route.metadata.name === metadata.name);
  const others = [INGRESS_ROUTE, TRAEFIK_SERVICE].flatMap((type) => listIn(cache, listRef(type, target.namespace)));
  return named.flatMap((route) => {
    const alone = toStable(aloneIn(route), target);
    const siblings = others.filter(
      ({ kind, metadata }) => kind !== route.kind || metadata.name !== route.metadata.name,
    );
    return siblings.flatMap((other) => {
      const entries = toStable([...sharedIn(other), ...(isNamed(other) ? aloneIn(other) : [])], target);
      const fields = alone.flatMap((one) =>
        entries.filter((entry) => isSamePort(one, entry)).flatMap((entry) => differingSettings(one, entry)),
      );
      if (fields.length === 0) return [];
      return [
        mismatch('traefik-shared-balancer', target, {
          kind: other.kind,
          name: other.metadata.name,
          fact: `reaches Service ${target.service} with a different ${[...new Set(fields)].join(', ')} than IngressRoute ${route.metadata.name}`,
          consequence: "during the rollout, Traefik would apply one route's settings to both",
          advice: APART,
        }),
      ];
    });
  });
};

const BACKEND_TRAFFIC_POLICY = resource(
  'gateway.envoyproxy.io/v1alpha1',
  'BackendTrafficPolicy',
  'backendtrafficpolicies',
);

const SETTINGS = 'the canary would receive traffic with different settings than stable';
const HEALTH = 'the load balancer would health-check the canary differently from stable, and could mark it unhealthy';

/** Policies that name a Service, by the controllers that have them. A newer or older version of a kind is found too. */
const POLICIES: readonly Policy[] = [
  {
    // https://gateway-api.sigs.k8s.io/api-types/backendtlspolicy/
    type: resource('gateway.networking.k8s.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
    consequence: "the gateway would not use stable's TLS settings for the canary, so requests to it could fail",
  },
  {
    type: resource('gateway.networking.k8s.io/v1alpha2', 'BackendLBPolicy', 'backendlbpolicies'),
    consequence: SETTINGS,
  },
  {
    type: resource('gateway.networking.x-k8s.io/v1alpha1', 'XBackendTrafficPolicy', 'xbackendtrafficpolicies'),
    consequence: SETTINGS,
  },
  { type: BACKEND_TRAFFIC_POLICY, consequence: SETTINGS },
  {
    type: resource('gateway.kgateway.dev/v1alpha1', 'BackendConfigPolicy', 'backendconfigpolicies'),
    consequence: SETTINGS,
  },
  {
    type: resource('gateway.nginx.org/v1alpha1', 'UpstreamSettingsPolicy', 'upstreamsettingspolicies'),
    consequence: SETTINGS,
  },
  { type: resource('networking.gke.io/v1', 'GCPBackendPolicy', 'gcpbackendpolicies'), consequence: SETTINGS },
  { type: resource('networking.gke.io/v1', 'HealthCheckPolicy', 'healthcheckpolicies'), consequence: HEALTH },
  // https://learn.microsoft.com/azure/application-gateway/for-containers/custom-health-probe
  { type: COPIED.AzureHealthCheckPolicy, consequence: HEALTH },
  { type: COPIED.AzureBackendTLSPolicy, consequence: SETTINGS },
  {
    type: resource('application-networking.k8s.aws/v1alpha1', 'TargetGroupPolicy', 'targetgrouppolicies'),
    consequence: HEALTH,
  },
  {
    type: resource('gateway.k8s.aws/v1beta1', 'TargetGroupConfiguration', 'targetgroupconfigurations'),
    consequence: HEALTH,
  },
];

/** Policies of a kind on stable's Service, where none of the kind is on the canary's, nor will be. */
export const onStableAlone = (
  target: Target,
  policies: readonly KubeObject[],
  type: ResourceKind,
  consequence: string,
): readonly Finding[] => {
  const copied = copiedKindOf(type);
  const { service, canaryService, namespace } = target;
  if (service === null || canaryService === null || target.selectors !== undefined) return [];
  const isOn = (name: string) => (policy: KubeObject) => targetServices(policy, namespace).includes(name);
  if (policies.some(isOn(canaryService))) return [];
  const attach = `Attach one to Service ${canaryService} too. It can reference the Service before the Service exists.`;
  const alone = policies.filter((policy) => isOn(service)(policy) && !hasCopy(target, policy));
  return alone.map(({ metadata }) =>
    mismatch('service-policy-mismatch', target, {
      kind: type.kind,
      name: metadata.name,
      fact: `is attached to Service ${service}, and the canary's Service has no equivalent`,
      consequence,
      advice: copied === null ? attach : `${attach} ${copyAdvice(copied)}`,
    }),
  );
};

const findIn =
  (cache: ObjectCache, target: Target) =>
  ({ type: kind, consequence }: Policy): readonly Finding[] =>
    onStableAlone(target, listIn(cache, listRef(kind, target.namespace)), kind, consequence);

export const gatewayPolicies: ClusterRule = {
  name: 'gateway-policies',
  reads: ({ target }, cache) =>
    target.canaryService === null
      ? []
      : [...POLICIES.map((one) => listRef(one.type, target.namespace)), ...upstreamReads(cache, target)],
  permissions: POLICIES.map((one) => listing(one.type, 'detect gateway policies that do not cover the canary')),
  find: ({ target }, cache) => [
    ...POLICIES.flatMap(findIn(cache, target)),
    ...findHashed(cache, target, listIn(cache, listRef(BACKEND_TRAFFIC_POLICY, target.namespace))),
    ...findUpstreams(cache, target),
    // `other-paths` lists them.
    ...findSharedBalancers(cache, target),
  ],
};
