// Gateway policies that are attached to stable's Service only.
import type { Finding } from '../../findings/finding.ts';
import { COPIED, copiedKindOf } from '../../kube/objects/copied-kinds.ts';
import { type KubeObject, listIn, listRef, type ObjectCache, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { targetServices } from '../../workloads/deployment/canary/attached-policies.ts';
import { findHashed } from './envoy-gateway.ts';
import { findUpstreams, upstreamReads } from './gloo-upstreams.ts';
import { copyAdvice, hasCopy, listing, mismatch, type Policy, resource } from './mismatch.ts';
import { findSharedBalancers } from './traefik-balancers.ts';

const BACKEND_TRAFFIC_POLICY = resource(
  'gateway.envoyproxy.io/v1alpha1',
  'BackendTrafficPolicy',
  'backendtrafficpolicies',
);

const SETTINGS = 'the canary would get its traffic with other settings than stable';
const HEALTH =
  'the load balancer would look for the health of the canary in another way than of stable, or find it ill';

/** Policies that name a Service, by the controllers that have them. A newer or older version of a kind is found too. */
const POLICIES: readonly Policy[] = [
  {
    // https://gateway-api.sigs.k8s.io/api-types/backendtlspolicy/
    type: resource('gateway.networking.k8s.io/v1', 'BackendTLSPolicy', 'backendtlspolicies'),
    consequence: 'the gateway would not speak TLS with the canary as it does with stable, so requests to it could fail',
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
  if (service === null || canaryService === null) return [];
  const isOn = (name: string) => (policy: KubeObject) => targetServices(policy, namespace).includes(name);
  if (policies.some(isOn(canaryService))) return [];
  const attach = `attach one to Service ${canaryService} too; it may name it before the Service is there`;
  const alone = policies.filter((policy) => isOn(service)(policy) && !hasCopy(target, policy));
  return alone.map(({ metadata }) =>
    mismatch('service-policy-mismatch', target, {
      kind: type.kind,
      name: metadata.name,
      fact: `is attached to Service ${service}, and none is to the canary's`,
      consequence,
      advice: copied === null ? attach : `${copyAdvice(copied)}; or ${attach}`,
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
  permissions: POLICIES.map((one) => listing(one.type, 'tell policies that miss the canary')),
  find: ({ target }, cache) => [
    ...POLICIES.flatMap(findIn(cache, target)),
    ...findHashed(cache, target, listIn(cache, listRef(BACKEND_TRAFFIC_POLICY, target.namespace))),
    ...findUpstreams(cache, target),
    // `other-paths` lists them.
    ...findSharedBalancers(cache, target),
  ],
};
