// Detects Envoy Gateway load balancing that ignores a route's weights.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { getApiGroup, type KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { matchesLabelSelector, parseKubeLabelSelector } from '../../../base/kube/selecting.ts';
import type { Target } from '../../../base/model/target.ts';
import { asArray, asRecord, asRecordArray, isRecord, type UnknownRecord } from '../../../base/util/shape.ts';
import { type CheckContext, getListedObjects } from '../define-rule.ts';
import { defineResourceKind, reportPolicyMismatch } from './mismatch.ts';

export const BACKEND_TRAFFIC_POLICY = defineResourceKind(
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
 * Selects the policies whose `targetSelectors` match a route's labels. Gateways are not matched, because their labels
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

const hasNoSectionName = (sectionName: unknown): boolean => sectionName === undefined;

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
    selectPoliciesByTargetRef(policies, 'Gateway', name, hasNoSectionName),
  ]);
};

/**
 * Selects the policies that apply to a route rule. The order of precedence is rule, route, listener, Gateway (Envoy
 * Gateway, internal/gatewayapi/backendtrafficpolicy.go).
 */
const selectPoliciesForRouteRule = (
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
      ...selectPoliciesByTargetRef(policies, ref.kind, ref.name, hasNoSectionName),
      ...selectPoliciesByTargetSelector(policies, ref.kind, labels),
    ],
    parents.flatMap((parent) => selectGatewayPolicies(policies, parent)),
  ]);

/**
 * Lists the route rules that have stable as a backend, and no backend with filters. Envoy Gateway puts all backends of
 * these rules into a single Envoy cluster per rule.
 */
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
 * Reports consistent hashing that makes Envoy Gateway ignore weights. Envoy Gateway puts all backends of a rule into
 * one Envoy cluster, with their weights as locality weights. From 1.5.0, Maglev hashing ignores those weights, so
 * traffic is split by pod count. A backend with filters gets its own cluster and keeps its weight.
 *
 * See https://github.com/envoyproxy/gateway at v1.9.0: internal/xds/translator/cluster.go (buildXdsCluster,
 * ConsistentHash), internal/ir/xds.go (NeedsClusterPerSetting); https://github.com/envoyproxy/gateway/issues/9775
 */
export const checkEnvoyGatewayConsistentHash = (context: CheckContext, report: ReportFinding): void => {
  const { cache, target } = context;
  const { namespace } = target;
  const policies = getListedObjects(context, BACKEND_TRAFFIC_POLICY);
  for (const ref of target.routes) {
    if (getApiGroup(ref) !== GATEWAY_API_GROUP || ref.namespace !== namespace) continue;
    const route = cache.get(ref);
    const spec = asRecord(route?.['spec']);
    const labels = route?.metadata.labels ?? {};
    const parents = asArray(spec['parentRefs'])
      .map(asRecord)
      .filter(
        (parent) => (parent['kind'] ?? 'Gateway') === 'Gateway' && (parent['namespace'] ?? namespace) === namespace,
      );
    const effectivePolicies = listRulesSharingEnvoyCluster(spec, target).flatMap((rule) =>
      selectPoliciesForRouteRule(ref, labels, rule, parents, policies),
    );
    for (const policy of new Set(effectivePolicies)) {
      if (!usesConsistentHash(policy)) continue;
      reportPolicyMismatch(report, 'envoy-gateway-consistent-hash', target, {
        kind: BACKEND_TRAFFIC_POLICY.kind,
        name: policy.metadata.name,
        difference: `has loadBalancer.type ConsistentHash for ${ref.kind} ${ref.name}`,
        consequence:
          'Envoy Gateway 1.5 and later then ignore weights, so with 3 stable pods, one canary pod would get 25% instead of 5%',
        advice: `Use another load balancer type during the release, or add a filter (such as a RequestHeaderModifier) to the backend of ${ref.kind} ${ref.name}. With a filter, each version is a separate Envoy cluster and weights apply.`,
      });
    }
  }
};
