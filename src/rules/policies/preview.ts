// Checks that the policies that protect the app also protect its preview, because any client that sends the preview
// header can reach it.

import { createFinding, type Finding } from '../../findings/finding.ts';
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
  toCacheKey,
} from '../../kube/objects/objects.ts';
import { buildLabelsForCopy } from '../../kube/objects/tracking.ts';
import type { Target } from '../../model/plan.ts';
import type { ClusterCheck, RuleContext } from '../../ports/rule.ts';
import { asRecord, type UnknownRecord } from '../../util/shape.ts';
import { toPreviewCopyRef } from '../../workloads/deployment/canary/copies.ts';
import { withPreviewAsCanary } from '../../workloads/deployment/preview/pod.ts';
import { matchesLabelSelector } from '../../workloads/deployment/read/selectors.ts';
import { asRecordArray, parseKubeLabelSelector } from '../../workloads/deployment/read/shape.ts';
import { networkPoliciesCheck } from './copied.ts';
import { meshPoliciesCheck } from './mesh.ts';
import {
  buildOptionalListPermission,
  buildPolicyMismatchFinding,
  defineResourceKind,
  isPlannedCopy,
} from './mismatch.ts';
import { networkPluginsCheck } from './network-plugins.ts';
import { gatewayPoliciesCheck } from './services.ts';

/** Policy kinds that can add authentication to a Gateway API route, in any served version. */
const ROUTE_AUTH_POLICY_KINDS: readonly ResourceKind[] = [
  // Envoy Gateway attaches these policies by `targetRefs` or `buildScrapeTargetSelectors`:
  // https://gateway.envoyproxy.io/v1.9/concepts/gateway_api_extensions/security-policy/
  defineResourceKind('gateway.envoyproxy.io/v1alpha1', 'SecurityPolicy', 'securitypolicies'),
  defineResourceKind('gateway.envoyproxy.io/v1alpha1', 'EnvoyExtensionPolicy', 'envoyextensionpolicies'),
  // Kuadrant attaches its AuthPolicy by `targetRef`:
  // https://github.com/kuadrant/kuadrant-operator/blob/main/doc/auth.md
  defineResourceKind('kuadrant.io/v1', 'AuthPolicy', 'authpolicies'),
  defineResourceKind('gateway.kgateway.dev/v1alpha1', 'TrafficPolicy', 'trafficpolicies'),
  defineResourceKind('application-networking.k8s.aws/v1alpha1', 'IAMAuthPolicy', 'iamauthpolicies'),
];

const UNREAD_POLICIES_ALLOWANCE = 'unread-policies';

/** Pairs each Gateway API route with the preview route that the rollout creates for it. */
const pairRoutesWithPreviewRoutes = ({
  preview,
  router,
  routes,
  made = [],
}: Target): readonly (readonly [ObjectRef, ObjectRef])[] =>
  preview === undefined || router !== 'gateway-api'
    ? []
    : routes
        .filter(({ kind }) => made.some((createdRef) => createdRef.kind === kind))
        .flatMap((route, index) => (made[index] === undefined ? [] : [[route, made[index]] as const]));

const listAuthPolicyReads = ({ target }: RuleContext): readonly ListRef[] =>
  pairRoutesWithPreviewRoutes(target).length === 0
    ? []
    : ROUTE_AUTH_POLICY_KINDS.map((type) => createListRef(type, target.namespace));

/** Lists the names of the route rules that a policy targets. An empty name means the whole route. */
const listTargetedRouteSections = (
  spec: UnknownRecord,
  { kind, name }: ObjectRef,
  labels: Readonly<Record<string, string>>,
): readonly unknown[] =>
  [
    ...[asRecord(spec['targetRef']), ...asRecordArray(spec['targetRefs'])].filter((ref) => ref['name'] === name),
    ...asRecordArray(spec['targetSelectors']).filter((selector) =>
      matchesLabelSelector(parseKubeLabelSelector(selector), labels),
    ),
  ].flatMap((policyTarget) => (policyTarget['kind'] === kind ? [policyTarget['sectionName'] ?? ''] : []));

const checkPolicyCoversPreviewRoute = (
  target: Target,
  cache: ObjectCache,
  kind: string,
  policy: KubeObject,
): readonly Finding[] =>
  pairRoutesWithPreviewRoutes(target).flatMap(([route, previewRoute]) => {
    const [object, spec] = [getCachedObject(cache, route), asRecord(policy['spec'])];
    if (object === null) return [];
    const previewSections = listTargetedRouteSections(spec, previewRoute, buildLabelsForCopy(object));
    const routeSections = listTargetedRouteSections(spec, route, object.metadata.labels ?? {});
    if (previewSections.includes('') || routeSections.every((section) => previewSections.includes(section))) return [];
    return buildPolicyMismatchFinding('preview-route-policy', target, {
      kind,
      name: policy.metadata.name,
      fact: `is attached to ${route.kind} ${route.name}, but not to ${previewRoute.name}, which the rollout creates`,
      consequence: `requests with the ${target.preview?.cohort.kind} would bypass it`,
      advice: `Attach it to ${previewRoute.kind} ${previewRoute.name} too. It can reference the route before the route exists.`,
    });
  });

const buildUnlistedPoliciesFinding = (ref: ListRef): Finding =>
  createFinding(
    'preview-policies-unlisted',
    ref.kind,
    `Cannot list ${ref.plural}.${getApiGroup(ref)}. An authentication policy attached to your route would not apply to the route that the rollout creates.`,
    'Grant `list` on this resource.',
    { allow: UNREAD_POLICIES_ALLOWANCE },
  );

const findPolicyMismatchErrors = (context: RuleContext, cache: ObjectCache): readonly Finding[] =>
  [networkPoliciesCheck, networkPluginsCheck, meshPoliciesCheck, gatewayPoliciesCheck]
    .flatMap((check) => check.find(context, cache))
    .filter(({ severity, code }) => severity === 'error' && code === 'policy-mismatch');

/**
 * Reruns the policy checks as if the preview pod were the canary, and returns the errors that were not already
 * reported.
 */
const checkPoliciesCoverPreviewPod = (context: RuleContext, cache: ObjectCache): readonly Finding[] => {
  const { target } = context;
  const previewBackend = target.preview?.own ?? null;
  if (previewBackend === null) return [];
  // The copy of a NetworkPolicy covers both the canary and the preview pod.
  const companions = target.companions.filter(
    ({ ref }) => ref.kind === 'NetworkPolicy' || isPlannedCopy(target, toPreviewCopyRef(ref)),
  );
  const reportedLocations = findPolicyMismatchErrors(context, cache).map(({ where }) => where);
  const labels = Object.entries(previewBackend.relabel).map(([key, value]) => `${key}=${value}`);
  return findPolicyMismatchErrors(
    { ...context, target: { ...withPreviewAsCanary(target, previewBackend), companions } },
    cache,
  )
    .filter(({ where }) => !reportedLocations.includes(where))
    .map((mismatchFinding) => ({
      ...mismatchFinding,
      rule: 'preview-pod-policy',
      message: `${mismatchFinding.where} applies to stable but not to the \`preview\` pod, so preview requests would bypass it.`,
      advice: `Extend it to Service ${previewBackend.service} and the pod with ${labels.join(', ')}, or remove \`preview\`.`,
    }));
};

export const previewPoliciesCheck: ClusterCheck = {
  name: 'preview-policies',
  reads: () => [],
  optional: listAuthPolicyReads,
  permissions: ROUTE_AUTH_POLICY_KINDS.map((type) =>
    buildOptionalListPermission(type, 'detect authentication policies that do not cover a preview'),
  ),
  find: (context, cache) => [
    ...listAuthPolicyReads(context).flatMap((ref) =>
      cache.lists.has(toCacheKey(ref))
        ? getCachedList(cache, ref).flatMap((policy) =>
            checkPolicyCoversPreviewRoute(context.target, cache, ref.kind, policy),
          )
        : [buildUnlistedPoliciesFinding(ref)],
    ),
    ...checkPoliciesCoverPreviewPod(context, cache),
  ],
};
