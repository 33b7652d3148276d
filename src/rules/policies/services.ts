// Detects gateway policies and backend settings that apply only to stable's Service.

import { COPIED_RESOURCE_KINDS, findCopiedKind } from '../../kube/objects/copied-kinds.ts';
import {
  createListRef,
  getApiGroup,
  getCachedList,
  getCachedObject,
  type KubeObject,
  type ListRef,
  type ObjectCache,
  type ObjectRef,
  type ResourceKind,
} from '../../kube/objects/objects.ts';
import {
  BALANCER_CONFLICT_ADVICE,
  isSameTraefikPort,
  listDifferingBalancerSettings,
} from '../../kube/objects/traefik-balancers.ts';
import type { Target } from '../../model/plan.ts';
import { getWorkloadKind } from '../../model/workload-kind.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../util/shape.ts';
import { listPolicyTargetServices } from '../../workloads/deployment/canary/copied-policies.ts';
import { getServiceRef } from '../../workloads/deployment/canary/version-objects.ts';
import { matchesLabelSelector } from '../../workloads/deployment/read/selectors.ts';
import { asRecordArray, parseKubeLabelSelector } from '../../workloads/deployment/read/shape.ts';
import { type CheckContext, defineRule, getListedObjects, type ReportFinding } from '../define-rule.ts';
import {
  defineResourceKind,
  formatCopyPermissionAdvice,
  hasCanaryCopy,
  type PolicyKind,
  reportPolicyMismatch,
} from './mismatch.ts';

const BACKEND_TRAFFIC_POLICY = defineResourceKind(
  'gateway.envoyproxy.io/v1alpha1',
  'BackendTrafficPolicy',
  'backendtrafficpolicies',
);
const GATEWAY_API_GROUP = 'gateway.networking.k8s.io';

const usesConsistentHash = ({ spec }: KubeObject): boolean => {
  const { type, zoneAware } = asRecord(asRecord(spec)['loadBalancer']);
  return type === 'ConsistentHash' && asArray(asRecord(zoneAware)['weightedZones']).length === 0;
};

/**
 * Selects the policies that target an object in their own namespace, or one section of it, such as a listener or a
 * rule.
 */
const selectPoliciesByTargetRef = (
  policies: readonly KubeObject[],
  kind: string,
  name: unknown,
  matchesSection: (sectionName: unknown) => boolean,
): readonly KubeObject[] =>
  policies.filter(({ spec }) => {
    const { targetRef, targetRefs } = asRecord(spec);
    return [targetRef, ...asArray(targetRefs)]
      .filter(isRecord)
      .some(
        (ref) =>
          ref['group'] === GATEWAY_API_GROUP &&
          ref['kind'] === kind &&
          ref['name'] === name &&
          matchesSection(ref['sectionName']),
      );
  });

/**
 * Selects the policies whose `buildScrapeTargetSelectors` match a route's labels. Gateways are not matched, because their labels
 * are not read.
 */
const selectPoliciesByTargetSelector = (
  policies: readonly KubeObject[],
  kind: string,
  labels: Readonly<Record<string, string>>,
): readonly KubeObject[] =>
  policies.filter(({ spec }) =>
    asRecordArray(asRecord(spec)['targetSelectors']).some(
      (selector) => selector['kind'] === kind && matchesLabelSelector(parseKubeLabelSelector(selector), labels),
    ),
  );

const targetsWholeObject = (sectionName: unknown): boolean => sectionName === undefined;

const pickMostSpecificPolicies = (levels: readonly (readonly KubeObject[])[]): readonly KubeObject[] =>
  levels.find((policies) => policies.length > 0) ?? [];

/**
 * Selects the policies of a route's parent Gateway. If the route names no listener, the policies of all listeners
 * apply.
 */
const selectGatewayPolicies = (
  policies: readonly KubeObject[],
  { name, sectionName }: UnknownRecord,
): readonly KubeObject[] => {
  if (sectionName === undefined) return selectPoliciesByTargetRef(policies, 'Gateway', name, () => true);
  return pickMostSpecificPolicies([
    selectPoliciesByTargetRef(policies, 'Gateway', name, (section) => section === sectionName),
    selectPoliciesByTargetRef(policies, 'Gateway', name, targetsWholeObject),
  ]);
};

/**
 * Selects the policies that apply to a route rule. The order of precedence is rule, route, listener, Gateway (Envoy
 * Gateway, internal/gatewayapi/backendtrafficpolicy.go).
 */
const selectEffectivePolicies = (
  ref: ObjectRef,
  labels: Readonly<Record<string, string>>,
  rule: UnknownRecord,
  parents: readonly UnknownRecord[],
  policies: readonly KubeObject[],
): readonly KubeObject[] =>
  pickMostSpecificPolicies([
    selectPoliciesByTargetRef(
      policies,
      ref.kind,
      ref.name,
      (section) => section !== undefined && section === rule['name'],
    ),
    [
      ...selectPoliciesByTargetRef(policies, ref.kind, ref.name, targetsWholeObject),
      ...selectPoliciesByTargetSelector(policies, ref.kind, labels),
    ],
    parents.flatMap((parent) => selectGatewayPolicies(policies, parent)),
  ]);

/** Lists the route rules that point to stable and have no backend with filters. */
const listRulesSharingEnvoyCluster = (spec: UnknownRecord, { service }: Target): readonly UnknownRecord[] =>
  asArray(spec['rules'])
    .map(asRecord)
    .filter((rule) => {
      const backends = asArray(rule['backendRefs']).map(asRecord);
      return (
        backends.some(({ name }) => name === service) && backends.every(({ filters }) => asArray(filters).length === 0)
      );
    });

/**
 * Reports consistent hashing that makes Envoy Gateway ignore weights. It puts all backends of a rule into one Envoy
 * cluster, with their weights as locality weights. From 1.5.0, Maglev hashing ignores those weights, so traffic is
 * split by pod count. A backend with filters gets its own cluster and keeps its weight.
 * See https://github.com/envoyproxy/gateway at v1.9.0: internal/xds/translator/cluster.go (buildXdsCluster,
 * ConsistentHash), internal/ir/xds.go (NeedsClusterPerSetting); https://github.com/envoyproxy/gateway/issues/9775
 */
const checkEnvoyGatewayConsistentHash = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const { namespace } = target;
  const policies = getListedObjects(context, BACKEND_TRAFFIC_POLICY);
  for (const ref of target.routes) {
    if (getApiGroup(ref) !== GATEWAY_API_GROUP || ref.namespace !== namespace) continue;
    const route = getCachedObject(cache, ref);
    const spec = asRecord(route?.['spec']);
    const labels = route?.metadata.labels ?? {};
    const parents = asArray(spec['parentRefs'])
      .map(asRecord)
      .filter(
        (parent) => (parent['kind'] ?? 'Gateway') === 'Gateway' && (parent['namespace'] ?? namespace) === namespace,
      );
    const effectivePolicies = listRulesSharingEnvoyCluster(spec, target).flatMap((rule) =>
      selectEffectivePolicies(ref, labels, rule, parents, policies),
    );
    for (const policy of new Set(effectivePolicies)) {
      if (!usesConsistentHash(policy)) continue;
      reportPolicyMismatch(report, 'envoy-gateway-consistent-hash', target, {
        kind: BACKEND_TRAFFIC_POLICY.kind,
        name: policy.metadata.name,
        fact: `has loadBalancer.type ConsistentHash for ${ref.kind} ${ref.name}`,
        consequence:
          'Envoy Gateway 1.5 and later then ignore weights, so with 3 stable pods, one canary pod would get 25% instead of 5%',
        advice: `Use another load balancer type during the release, or add a filter (such as a RequestHeaderModifier) to the backend of ${ref.kind} ${ref.name}. With a filter, each version is a separate Envoy cluster and weights apply.`,
      });
    }
  }
};

const GLOO_UPSTREAM = { apiVersion: 'gloo.solo.io/v1', kind: 'Upstream', plural: 'upstreams' };
const UPSTREAM_CONFIG_ANNOTATION = 'gloo.solo.io/upstream_config';

/**
 * Without these Upstream settings, the gateway cannot reach the pods. `useHttp2` is not included, because many HTTP/2
 * servers also accept HTTP/1.
 */
const ESSENTIAL_UPSTREAM_FIELDS = ['sslConfig', 'httpProxyHostname', 'proxyProtocolVersion'];
/**
 * Gloo's discovery preserves manual edits to these Upstream fields, but does not copy them to another Service's
 * Upstream. See https://github.com/solo-io/gloo at 8d57572 (projects/gloo/pkg/plugins/utils/update_upstream_spec.go).
 */
const MANUAL_UPSTREAM_FIELDS = [
  ...ESSENTIAL_UPSTREAM_FIELDS,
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

const collectUpstreamRefs = (value: unknown): readonly UnknownRecord[] => {
  if (Array.isArray(value)) return value.flatMap(collectUpstreamRefs);
  if (!isRecord(value)) return [];
  const { upstream } = value;
  const nestedRefs = Object.values(value).flatMap(collectUpstreamRefs);
  return isRecord(upstream) ? [upstream, ...nestedRefs] : nestedRefs;
};

/** Lists the discovered Gloo Upstreams that the routes use for stable, which have names such as `shop-checkout-80`. */
const listStableUpstreamRefs = (
  cache: ObjectCache,
  { router, routes, namespace, service }: Target,
): readonly ListRef[] => {
  if (router !== 'gloo') return [];
  const upstreamRefs = routes.flatMap((ref) => collectUpstreamRefs(getCachedObject(cache, ref)?.['spec']));
  const listRefs: ListRef[] = [];
  for (const upstream of upstreamRefs) {
    const name = asString(upstream['name']) ?? '';
    const upstreamNamespace = asString(upstream['namespace']);
    const isStableUpstream = /^[0-9]+$/.test(name.replace(`${namespace}-${service}-`, ''));
    if (upstreamNamespace === null || !isStableUpstream) continue;
    listRefs.push({ ...createListRef(GLOO_UPSTREAM, upstreamNamespace), fieldSelector: `metadata.name=${name}` });
  }
  return listRefs;
};

/** Upstreams are usually in Gloo's namespace, which the rollout's Role does not cover. See docs/routers/gloo.md. */
const listGlooUpstreamReads = ({ cache, target }: CheckContext): readonly ListRef[] =>
  target.canaryService === null || getWorkloadKind(target).canary === 'borrowed'
    ? []
    : listStableUpstreamRefs(cache, target);

/**
 * True if Gloo derives this Upstream setting from the Service's annotations or port names (serviceconverter/). The
 * canary's Upstream then gets the setting too.
 */
const isSettingDerivedFromService = (service: KubeObject | null, field: string): boolean => {
  const annotations = service?.metadata.annotations ?? {};
  if (annotations[UPSTREAM_CONFIG_ANNOTATION]?.includes(`"${field}"`) === true) return true;
  if (field === 'sslConfig') return Object.keys(annotations).some((key) => key.startsWith('gloo.solo.io/sslService.'));
  const http2PortPattern = /"(name|appProtocol)":"(grpc|h2|http2|kubernetes\.io\/h2c)/;
  return (
    field === 'useHttp2' &&
    (annotations['gloo.solo.io/h2_service'] !== undefined ||
      http2PortPattern.test(JSON.stringify(service?.['spec'] ?? {})))
  );
};

const isUpstreamFieldSet = (value: unknown): boolean => value != null && !(Array.isArray(value) && value.length === 0);

/** Reports settings of stable's Gloo Upstream that the canary's Upstream would lack. */
const checkGlooUpstreamSettings = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const service = target.service === null ? null : getCachedObject(cache, getServiceRef(target, target.service));
  for (const upstreamList of listGlooUpstreamReads(context)) {
    for (const { metadata, spec } of getCachedList(cache, upstreamList)) {
      const fields = MANUAL_UPSTREAM_FIELDS.filter(
        (field) => isUpstreamFieldSet(asRecord(spec)[field]) && !isSettingDerivedFromService(service, field),
      );
      if (fields.length === 0) continue;
      const hasEssentialField = fields.some((field) => ESSENTIAL_UPSTREAM_FIELDS.includes(field));
      reportPolicyMismatch(report, 'gloo-upstream-settings', upstreamList, {
        kind: GLOO_UPSTREAM.kind,
        name: metadata.name,
        fact: `was created by discovery, and ${fields.join(', ')} was added to it manually`,
        consequence: "the canary's discovered Upstream would lack these settings, so requests to the canary could fail",
        advice: `Put the same settings, as JSON, in the \`${UPSTREAM_CONFIG_ANNOTATION}\` annotation of Service ${target.service}. The canary's Service inherits it.`,
        ...(hasEssentialField ? {} : { severity: 'warning' }),
      });
    }
  }
};

const defineTraefikKind = (kind: string, plural: string): ResourceKind =>
  defineResourceKind('traefik.io/v1alpha1', kind, plural);
const INGRESS_ROUTE = defineTraefikKind('IngressRoute', 'ingressroutes');
const TRAEFIK_SERVICE = defineTraefikKind('TraefikService', 'traefikservices');

const listServicesPerRoute = ({ spec }: KubeObject): readonly (readonly unknown[])[] =>
  asArray(asRecord(spec)['routes']).map((route) => asArray(asRecord(route)['services']));

/**
 * Lists the entries whose Traefik load balancer is named after their Service and port: all entries of a TraefikService,
 * and those of a route with several services.
 */
const listSharedBalancerEntries = (object: KubeObject): readonly unknown[] => {
  if (object.kind === INGRESS_ROUTE.kind)
    return listServicesPerRoute(object)
      .filter(({ length }) => length > 1)
      .flat();
  const { weighted, highestRandomWeight, mirroring, failover } = asRecord(object['spec']);
  const { service, fallback } = asRecord(failover);
  return [
    ...[weighted, highestRandomWeight].flatMap((form) => asArray(asRecord(form)['services'])),
    ...[mirroring, ...asArray(asRecord(mirroring)['mirrors']), service, fallback],
  ];
};

/**
 * Lists the entries that are the only service of their route. Once the canary is added, their load balancer gets a name
 * that other objects may share.
 */
const listSoleServiceEntries = (object: KubeObject): readonly unknown[] =>
  listServicesPerRoute(object)
    .filter(({ length }) => length === 1)
    .flat();

const selectStableServiceEntries = (
  entries: readonly unknown[],
  { service, namespace }: Target,
): readonly UnknownRecord[] =>
  entries
    .filter(isRecord)
    .filter(
      ({ kind, name, namespace: entryNamespace }) =>
        name === service &&
        (asString(kind) || 'Service') === 'Service' &&
        (asString(entryNamespace) || namespace) === namespace,
    )
    // These fields configure a mirroring TraefikService, not its Service, so they are excluded from the comparison.
    .map((entry) => ({ ...entry, mirrors: null, mirrorBody: null, maxBodySize: null, percent: null }));

/**
 * Reports Traefik objects that would share a load balancer despite different settings. In a route with several
 * services, Traefik names the balancer `NAMESPACE-SERVICE-PORT`, and the last object that defines it wins
 * (github.com/traefik/traefik v3.7.10, pkg/provider/kubernetes/crd/kubernetes_http.go: buildServicesLB,
 * fullServiceName).
 */
export const checkTraefikSharedBalancers = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const rolloutRoutes = target.routes
    .filter(({ kind, apiVersion }) => kind === INGRESS_ROUTE.kind && apiVersion === INGRESS_ROUTE.apiVersion)
    .flatMap((ref) => getCachedObject(cache, ref) ?? []);
  const isRolloutRoute = ({ kind, metadata }: KubeObject): boolean =>
    kind === INGRESS_ROUTE.kind && rolloutRoutes.some((route) => route.metadata.name === metadata.name);
  const traefikObjects = [INGRESS_ROUTE, TRAEFIK_SERVICE].flatMap((type) => getListedObjects(context, type));
  for (const route of rolloutRoutes) {
    const soleEntries = selectStableServiceEntries(listSoleServiceEntries(route), target);
    for (const other of traefikObjects) {
      if (other.kind === route.kind && other.metadata.name === route.metadata.name) continue;
      const otherEntries = [...listSharedBalancerEntries(other)];
      if (isRolloutRoute(other)) otherEntries.push(...listSoleServiceEntries(other));
      const otherStableEntries = selectStableServiceEntries(otherEntries, target);
      const fields = soleEntries.flatMap((soleEntry) =>
        otherStableEntries
          .filter((entry) => isSameTraefikPort(soleEntry, entry))
          .flatMap((entry) => listDifferingBalancerSettings(soleEntry, entry)),
      );
      if (fields.length === 0) continue;
      reportPolicyMismatch(report, 'traefik-shared-balancer', target, {
        kind: other.kind,
        name: other.metadata.name,
        fact: `reaches Service ${target.service} with a different ${[...new Set(fields)].join(', ')} than IngressRoute ${route.metadata.name}`,
        consequence: "during the rollout, Traefik would apply one route's settings to both",
        advice: BALANCER_CONFLICT_ADVICE,
      });
    }
  }
};

const SETTINGS_CONSEQUENCE = 'the canary would receive traffic with different settings than stable';
const HEALTH_CHECK_CONSEQUENCE =
  'the load balancer would health-check the canary differently from stable, and could mark it unhealthy';

/** The gateway controllers' policy kinds that attach to a Service. Other API versions of each kind are found too. */
const SERVICE_POLICY_KINDS: readonly PolicyKind[] = [
  {
    // The Gateway API's standard policy for TLS to a backend:
    // https://gateway-api.sigs.k8s.io/api-types/backendtlspolicy/
    type: defineResourceKind('gateway.networking.k8s.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
    consequence: "the gateway would not use stable's TLS settings for the canary, so requests to it could fail",
  },
  {
    type: defineResourceKind('gateway.networking.k8s.io/v1alpha2', 'BackendLBPolicy', 'backendlbpolicies'),
    consequence: SETTINGS_CONSEQUENCE,
  },
  {
    type: defineResourceKind(
      'gateway.networking.x-k8s.io/v1alpha1',
      'XBackendTrafficPolicy',
      'xbackendtrafficpolicies',
    ),
    consequence: SETTINGS_CONSEQUENCE,
  },
  { type: BACKEND_TRAFFIC_POLICY, consequence: SETTINGS_CONSEQUENCE },
  {
    type: defineResourceKind('gateway.kgateway.dev/v1alpha1', 'BackendConfigPolicy', 'backendconfigpolicies'),
    consequence: SETTINGS_CONSEQUENCE,
  },
  {
    type: defineResourceKind('gateway.nginx.org/v1alpha1', 'UpstreamSettingsPolicy', 'upstreamsettingspolicies'),
    consequence: SETTINGS_CONSEQUENCE,
  },
  {
    type: defineResourceKind('networking.gke.io/v1', 'GCPBackendPolicy', 'gcpbackendpolicies'),
    consequence: SETTINGS_CONSEQUENCE,
  },
  {
    type: defineResourceKind('networking.gke.io/v1', 'HealthCheckPolicy', 'healthcheckpolicies'),
    consequence: HEALTH_CHECK_CONSEQUENCE,
  },
  // Azure Application Gateway for Containers has its own policy kinds:
  // https://learn.microsoft.com/azure/application-gateway/for-containers/custom-health-probe
  { type: COPIED_RESOURCE_KINDS.AzureHealthCheckPolicy, consequence: HEALTH_CHECK_CONSEQUENCE },
  { type: COPIED_RESOURCE_KINDS.AzureBackendTLSPolicy, consequence: SETTINGS_CONSEQUENCE },
  {
    type: defineResourceKind('application-networking.k8s.aws/v1alpha1', 'TargetGroupPolicy', 'targetgrouppolicies'),
    consequence: HEALTH_CHECK_CONSEQUENCE,
  },
  {
    type: defineResourceKind('gateway.k8s.aws/v1beta1', 'TargetGroupConfiguration', 'targetgroupconfigurations'),
    consequence: HEALTH_CHECK_CONSEQUENCE,
  },
];

/**
 * Reports policies that are attached to stable's Service, unless the canary's Service has one of the same kind or gets
 * a copy.
 */
export const checkStableOnlyServicePolicies = (
  context: CheckContext,
  report: ReportFinding,
  { type, consequence }: PolicyKind,
): void => {
  const { target } = context;
  const { service, canaryService, namespace } = target;
  if (service === null || canaryService === null || target.selectors !== undefined) return;
  const policies = getListedObjects(context, type);
  const isAttachedTo = (policy: KubeObject, name: string): boolean =>
    listPolicyTargetServices(policy, namespace).includes(name);
  if (policies.some((policy) => isAttachedTo(policy, canaryService))) return;
  const copiedKind = findCopiedKind(type);
  const attachAdvice = `Attach one to Service ${canaryService} too. It can reference the Service before the Service exists.`;
  for (const policy of policies) {
    if (!isAttachedTo(policy, service) || hasCanaryCopy(target, policy)) continue;
    reportPolicyMismatch(report, 'service-policy-mismatch', target, {
      kind: type.kind,
      name: policy.metadata.name,
      fact: `is attached to Service ${service}, and the canary's Service has no equivalent`,
      consequence,
      advice: copiedKind === null ? attachAdvice : `${attachAdvice} ${formatCopyPermissionAdvice(copiedKind)}`,
    });
  }
};

export const gatewayPoliciesCheck = defineRule({
  name: 'gateway-policies',
  lists: SERVICE_POLICY_KINDS.map(({ type }) => ({
    kind: type,
    why: 'detect gateway policies that do not cover the canary',
    when: ({ target }) => target.canaryService !== null,
  })),
  extraReads: listGlooUpstreamReads,
  check: (context, report) => {
    for (const policyKind of SERVICE_POLICY_KINDS) checkStableOnlyServicePolicies(context, report, policyKind);
    checkEnvoyGatewayConsistentHash(context, report);
    checkGlooUpstreamSettings(context, report);
    // This check uses the Traefik objects that the bypass-route check lists.
    checkTraefikSharedBalancers(context, report);
  },
});
