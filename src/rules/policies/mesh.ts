import { COPIED_RESOURCE_KINDS } from '../../kube/objects/copied-kinds.ts';
import type { KubeObject, ResourceKind } from '../../kube/objects/objects.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../util/shape.ts';
import { getPolicySelectorLabels } from '../../workloads/deployment/canary/copied-policies.ts';
import { type Coverage, computeVersionCoverage } from '../../workloads/deployment/canary/coverage.ts';
import { matchesLabelSelector } from '../../workloads/deployment/read/selectors.ts';
import { asStringMap, type LabelSelector, parseKubeLabelSelector } from '../../workloads/deployment/read/shape.ts';
import {
  type CheckContext,
  defineRule,
  getListedObjects,
  type ListedKind,
  type ReportFinding,
} from '../define-rule.ts';
import {
  checkSingleVersionPolicies,
  defineResourceKind,
  getCoverageTargets,
  type PolicyKind,
  reportPolicyMismatch,
} from './mismatch.ts';
import { checkStableOnlyServicePolicies } from './services.ts';
import {
  checkDestinationRules,
  checkLinkerdOverrideMiddlewares,
  checkLinkerdServiceProfiles,
  checkMeshAppliesRoutes,
  LINKERD_LISTS,
} from './unapplied-routes.ts';

// Consul treats the canary as a separate service, and its config entries apply by service name. File paths cited in the
// Consul checks below refer to github.com/hashicorp/consul 1.22.0.

const defineConsulKind = (kind: string, plural: string): ResourceKind =>
  defineResourceKind('consul.hashicorp.com/v1alpha1', kind, plural);
const SERVICE_DEFAULTS = defineConsulKind('ServiceDefaults', 'servicedefaults');
const SERVICE_INTENTIONS = defineConsulKind('ServiceIntentions', 'serviceintentions');
const SERVICE_RESOLVER = defineConsulKind('ServiceResolver', 'serviceresolvers');
const CONSUL_KINDS = [SERVICE_DEFAULTS, SERVICE_INTENTIONS, SERVICE_RESOLVER];

/** Consul config entries are listed only for a Consul route, so that other users do not need the RBAC permission. */
const CONSUL_LISTS = CONSUL_KINDS.map(
  (kind): ListedKind => ({
    kind,
    why: 'detect Consul config entries that do not cover the canary',
    when: ({ target }) => target.router === 'consul',
  }),
);

interface ConsulServiceNames {
  readonly stable: string;
  readonly canary: string;
}

/**
 * ServiceIntentions name their service in `spec.destination`. Other Consul config entries are named after their
 * service.
 */
const isConfigEntryForService =
  (service: string) =>
  ({ kind, metadata, spec }: KubeObject): boolean =>
    (kind === SERVICE_INTENTIONS.kind ? asRecord(asRecord(spec)['destination'])['name'] : metadata.name) === service;

const CONSUL_CONSEQUENCES: Readonly<Record<string, string>> = {
  // See recordServiceProtocol in Consul's agent/consul/discoverychain/compile.go.
  [SERVICE_DEFAULTS.kind]:
    'the canary would use the protocol from ProxyDefaults, or tcp, and Consul rejects a splitter across two protocols',
  [SERVICE_INTENTIONS.kind]: 'the canary would have different authorization rules than stable',
  [SERVICE_RESOLVER.kind]: 'requests to the canary would use different timeout, failover and load balancing settings',
};

const checkStableOnlyConsulEntries = (
  context: CheckContext,
  report: ReportFinding,
  { stable, canary }: ConsulServiceNames,
): void => {
  for (const type of CONSUL_KINDS) {
    const entries = getListedObjects(context, type);
    if (entries.some(isConfigEntryForService(canary))) continue;
    for (const { metadata } of entries.filter(isConfigEntryForService(stable)))
      reportPolicyMismatch(report, 'consul-config-mismatch', context.target, {
        kind: type.kind,
        name: metadata.name,
        fact: `applies to Consul service ${stable}, and the canary's service has no equivalent`,
        consequence: CONSUL_CONSEQUENCES[type.kind] ?? '',
        advice: `Create the same ${type.kind} for service ${canary}. It can be permanent, and can exist before the service does.`,
      });
  }
};

/**
 * ServiceDefaults without a protocol mean tcp, regardless of ProxyDefaults. See recordServiceProtocol in Consul's
 * agent/consul/discoverychain/compile.go.
 */
const getConsulProtocol = ({ spec }: KubeObject): string =>
  (asString(asRecord(spec)['protocol']) || 'tcp').toLowerCase();

const checkConsulProtocolMismatch = (
  context: CheckContext,
  report: ReportFinding,
  { stable, canary }: ConsulServiceNames,
): void => {
  const defaults = getListedObjects(context, SERVICE_DEFAULTS);
  const stableDefaults = defaults.find(isConfigEntryForService(stable));
  const canaryDefaults = defaults.find(isConfigEntryForService(canary));
  if (stableDefaults === undefined || canaryDefaults === undefined) return;
  const stableProtocol = getConsulProtocol(stableDefaults);
  const canaryProtocol = getConsulProtocol(canaryDefaults);
  if (stableProtocol === canaryProtocol) return;
  reportPolicyMismatch(report, 'consul-protocol-mismatch', context.target, {
    kind: SERVICE_DEFAULTS.kind,
    name: canaryDefaults.metadata.name,
    fact: `sets protocol ${canaryProtocol} for service ${canary}, but service ${stable} uses ${stableProtocol}`,
    consequence: 'Consul rejects a splitter across two protocols',
    advice: `Set \`protocol: ${stableProtocol}\` for both.`,
  });
};

const listIntentionSources = ({ spec }: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(spec)['sources']).map(asRecord);

/**
 * Reports intentions that have stable as a source but not the canary, which makes its calls under its own service name.
 * See SourceIntention in Consul's agent/structs/config_entry_intentions.go.
 */
const checkCanaryInIntentionSources = (
  context: CheckContext,
  report: ReportFinding,
  { stable, canary }: ConsulServiceNames,
): void => {
  for (const intentions of getListedObjects(context, SERVICE_INTENTIONS)) {
    const sourceNames = listIntentionSources(intentions).map(({ name }) => name);
    if (!sourceNames.includes(stable) || sourceNames.includes(canary)) continue;
    reportPolicyMismatch(report, 'consul-config-mismatch', context.target, {
      kind: SERVICE_INTENTIONS.kind,
      name: intentions.metadata.name,
      fact: `has a rule for calls from service ${stable}, but not for calls from the canary`,
      consequence: 'the canary could be denied calls that stable is allowed, or the reverse',
      advice: `Add the same source with \`name: ${canary}\`. It can be permanent.`,
    });
  }
};

/**
 * Consul's hash-based load balancing picks a pod only after the weights have picked the service, so it does not pin a
 * client to a version. See makeRouteActionForSplitter in agent/xds/routes.go.
 */
const checkConsulHashBalancing = (
  context: CheckContext,
  report: ReportFinding,
  { stable }: ConsulServiceNames,
): void => {
  const stableResolvers = getListedObjects(context, SERVICE_RESOLVER).filter(isConfigEntryForService(stable));
  for (const { metadata, spec } of stableResolvers) {
    const { policy } = asRecord(asRecord(spec)['loadBalancer']);
    if (policy !== 'ring_hash' && policy !== 'maglev') continue;
    reportPolicyMismatch(report, 'mesh-consistent-hash', context.target, {
      kind: SERVICE_RESOLVER.kind,
      name: metadata.name,
      fact: 'pins each client to a pod by hash, but not to a version',
      consequence: "during the rollout, one client's requests go to both versions",
      advice: 'Make sure that the app does not keep session state in a single pod.',
    });
  }
};

/** Checks the Consul config entries that name stable's service. */
const checkConsulConfigEntries = (context: CheckContext, report: ReportFinding): void => {
  const { router, service, canaryService } = context.target;
  if (router !== 'consul' || service === null || canaryService === null) return;
  const services = { stable: service, canary: canaryService };
  checkStableOnlyConsulEntries(context, report, services);
  checkConsulProtocolMismatch(context, report, services);
  checkCanaryInIntentionSources(context, report, services);
  checkConsulHashBalancing(context, report, services);
};

const defineKumaKind = (kind: string, plural: string): ResourceKind => ({
  apiVersion: 'kuma.io/v1alpha1',
  kind,
  plural,
});

/**
 * Kuma policies that apply per destination rather than per route, so each backend gets the policy of its own
 * MeshService. See https://github.com/kumahq/kuma at 348b652 (pkg/plugins/policies/NAME/plugin/v1alpha1/plugin.go,
 * applyToRealResources).
 */
const KUMA_DESTINATION_POLICIES: readonly PolicyKind[] = [
  {
    type: defineKumaKind('MeshCircuitBreaker', 'meshcircuitbreakers'),
    consequence: 'clients would eject failing stable pods, but keep calling failing canary pods',
  },
  {
    type: defineKumaKind('MeshHealthCheck', 'meshhealthchecks'),
    consequence: 'clients would health-check only stable',
  },
  {
    type: defineKumaKind('MeshLoadBalancingStrategy', 'meshloadbalancingstrategies'),
    consequence: 'clients would use different load balancing for the canary',
  },
  {
    type: defineKumaKind('MeshTimeout', 'meshtimeouts'),
    consequence: 'connections to the canary would use different timeouts',
  },
];

/** Kuma policies that apply to the proxies of the pods that they select. */
const KUMA_POD_POLICIES: readonly PolicyKind[] = [
  {
    type: defineKumaKind('MeshTrafficPermission', 'meshtrafficpermissions'),
    consequence: 'the canary would have different authorization rules than stable',
  },
  {
    type: defineKumaKind('MeshRateLimit', 'meshratelimits'),
    consequence: 'the canary would have a different rate limit than stable',
  },
];

const ALL_KUMA_POLICIES = [...KUMA_DESTINATION_POLICIES, ...KUMA_POD_POLICIES];

/** Kuma policies are listed only for a Kuma route, so that other users do not need the RBAC permission. */
const KUMA_LISTS = ALL_KUMA_POLICIES.map(
  ({ type }): ListedKind => ({
    kind: type,
    why: 'detect Kuma policies that do not cover the canary',
    when: ({ target }) => target.router === 'kuma',
  }),
);

/**
 * A Kuma `targetRef` can identify a MeshService by name, by a tag such as `checkout_shop_svc_80`, or by the
 * `kuma.io/display-name` label.
 */
const referencesMeshService = (ref: UnknownRecord, service: string, namespace: string): boolean => {
  const name = asString(ref['name']) ?? asString(asRecord(ref['labels'])['kuma.io/display-name']) ?? '';
  const isSameNamespace = ref['namespace'] === undefined || ref['namespace'] === namespace;
  return (
    ref['kind'] === 'MeshService' &&
    isSameNamespace &&
    (name === service || name.startsWith(`${service}_${namespace}_svc_`))
  );
};

const targetsMeshService =
  (service: string, namespace: string) =>
  ({ spec }: KubeObject): boolean =>
    asArray(asRecord(spec)['to']).some((to) =>
      referencesMeshService(asRecord(asRecord(to)['targetRef']), service, namespace),
    );

const checkKumaDestinationPolicies = (
  context: CheckContext,
  report: ReportFinding,
  { type, consequence }: PolicyKind,
): void => {
  const { service, canaryService, namespace } = context.target;
  if (service === null || canaryService === null) return;
  const policies = getListedObjects(context, type);
  if (policies.some(targetsMeshService(canaryService, namespace))) return;
  for (const { metadata } of policies.filter(targetsMeshService(service, namespace)))
    reportPolicyMismatch(report, 'kuma-policy-mismatch', context.target, {
      kind: type.kind,
      name: metadata.name,
      fact: `applies to MeshService ${service} but not the canary's`,
      consequence,
      advice: `Add an entry for MeshService ${canaryService} to \`to\`. It can be permanent.`,
    });
};

/** True for a label that Kuma adds itself, which the pods of both versions have. */
const isKumaBuiltInLabel = (key: string): boolean => /^(k8s\.)?kuma\.io\/(namespace|mesh|zone|env|origin)$/.test(key);

/** Reports Kuma policies that select only stable's proxies. A proxy has the labels of its pod. */
const checkKumaPodPolicies = (
  context: CheckContext,
  report: ReportFinding,
  { type, consequence }: PolicyKind,
): void => {
  const { cache, target } = context;
  const { service, namespace } = target;
  const coverageTargets = getCoverageTargets(cache, target);
  if (coverageTargets === null || service === null) return;
  for (const { metadata, spec } of getListedObjects(context, type)) {
    const ref = asRecord(asRecord(spec)['targetRef']);
    const requiredLabels = Object.entries(asStringMap(ref['labels'] ?? ref['tags'])).filter(
      ([key]) => !isKumaBuiltInLabel(key),
    );
    const coverage = computeVersionCoverage(
      (labels) => requiredLabels.every(([key, value]) => labels[key] === value),
      coverageTargets.pods,
    );
    const selectsOnlyStable = requiredLabels.length > 0 && coverage === 'stable';
    if (!selectsOnlyStable && !referencesMeshService(ref, service, namespace)) continue;
    reportPolicyMismatch(report, 'kuma-policy-mismatch', target, {
      kind: type.kind,
      name: metadata.name,
      fact: `selects the pods of Deployment ${target.deployment} but not the canary's`,
      consequence,
      advice: 'Select by labels that both versions have.',
    });
  }
};

/** Checks for Kuma policies that apply to stable but not to the canary. */
const checkKumaPolicies = (context: CheckContext, report: ReportFinding): void => {
  if (context.target.router !== 'kuma') return;
  for (const policyKind of KUMA_DESTINATION_POLICIES) checkKumaDestinationPolicies(context, report, policyKind);
  for (const policyKind of KUMA_POD_POLICIES) checkKumaPodPolicies(context, report, policyKind);
};

interface MeshPolicyKind extends PolicyKind {
  /** Returns the policy's pod selector, or null if the policy applies to the whole namespace or to a Service. */
  readonly selector: (object: KubeObject) => LabelSelector | null;
}

const defineIstioKind = (group: string, kind: string, plural: string): ResourceKind =>
  defineResourceKind(`${group}.istio.io/v1`, kind, plural);

/** Istio policies select pods by labels only, without match expressions. */
const getIstioWorkloadSelector = (policy: KubeObject): LabelSelector | null => {
  const matchLabels = getPolicySelectorLabels(policy);
  return matchLabels === null ? null : { matchLabels, matchExpressions: [] };
};

/** A Linkerd Server selects its pods with `podSelector`: https://linkerd.io/2/reference/authorization-policy/#server */
const getLinkerdServerSelector = (object: KubeObject): LabelSelector | null => {
  const { podSelector } = asRecord(object['spec']);
  return isRecord(podSelector) ? parseKubeLabelSelector(podSelector) : null;
};

const MESH_POLICY_KINDS: readonly MeshPolicyKind[] = [
  {
    type: defineIstioKind('security', 'AuthorizationPolicy', 'authorizationpolicies'),
    selector: getIstioWorkloadSelector,
    consequence: 'the canary would have different authorization rules than stable',
  },
  {
    type: defineIstioKind('security', 'PeerAuthentication', 'peerauthentications'),
    selector: getIstioWorkloadSelector,
    consequence: 'the canary would have a different mTLS mode than stable, and could reject its clients',
  },
  {
    type: defineIstioKind('security', 'RequestAuthentication', 'requestauthentications'),
    selector: getIstioWorkloadSelector,
    consequence: 'the canary would not validate request tokens the way stable does',
  },
  {
    type: defineIstioKind('networking', 'Sidecar', 'sidecars'),
    selector: getIstioWorkloadSelector,
    consequence: "the canary's proxies would see different Services and ports than stable's",
  },
  {
    type: {
      ...defineIstioKind('networking', 'EnvoyFilter', 'envoyfilters'),
      apiVersion: 'networking.istio.io/v1alpha3',
    },
    selector: getIstioWorkloadSelector,
    consequence: "the canary's proxies would be configured differently from stable's",
  },
  {
    type: { apiVersion: 'policy.linkerd.io/v1beta3', kind: 'Server', plural: 'servers' },
    selector: getLinkerdServerSelector,
    consequence: 'the canary would have different authorization rules than stable',
  },
];

const MESH_POLICY_PURPOSE = 'detect mesh policies that do not cover the canary';

const checkMeshPolicyCoverage = (
  context: CheckContext,
  report: ReportFinding,
  { type, selector, consequence }: MeshPolicyKind,
): void => {
  const { cache, target } = context;
  const coverageTargets = getCoverageTargets(cache, target);
  if (coverageTargets === null) return;
  const getCoverage = (policy: KubeObject): Coverage => {
    const podSelector = selector(policy);
    if (podSelector === null) return 'neither';
    return computeVersionCoverage((podLabels) => matchesLabelSelector(podSelector, podLabels), coverageTargets.pods);
  };
  const policies = getListedObjects(context, type).map((object) => ({ object, coverage: getCoverage(object) }));
  checkSingleVersionPolicies(report, 'mesh-policy-mismatch', target, type.kind, policies, consequence);
  checkStableOnlyServicePolicies(context, report, { type, consequence });
};

export const meshPoliciesCheck = defineRule({
  name: 'mesh-policies',
  lists: [
    { kind: COPIED_RESOURCE_KINDS.DestinationRule, why: MESH_POLICY_PURPOSE },
    ...MESH_POLICY_KINDS.map(({ type }) => ({ kind: type, why: MESH_POLICY_PURPOSE })),
    ...LINKERD_LISTS,
    ...KUMA_LISTS,
    ...CONSUL_LISTS,
  ],
  check: (context, report) => {
    checkDestinationRules(context, report);
    for (const policyKind of MESH_POLICY_KINDS) checkMeshPolicyCoverage(context, report, policyKind);
    checkLinkerdServiceProfiles(context, report);
    checkMeshAppliesRoutes(context, report);
    checkLinkerdOverrideMiddlewares(context, report);
    checkKumaPolicies(context, report);
    checkConsulConfigEntries(context, report);
  },
});
