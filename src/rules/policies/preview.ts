// Checks that the policies that protect the app also protect its preview, because any client that sends the preview
// header can reach it.

import { type Finding, finding } from '../../findings/finding.ts';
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
  refKey,
} from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { type Fields, fieldsOf } from '../../util/shape.ts';
import { previewCopyRef } from '../../workloads/deployment/canary/copies.ts';
import { asCanary } from '../../workloads/deployment/preview/pod.ts';
import { matches } from '../../workloads/deployment/read/selectors.ts';
import { items, selectorOf } from '../../workloads/deployment/read/shape.ts';
import { networkPolicies } from './copied.ts';
import { meshPolicies } from './mesh.ts';
import { isMade, listing, mismatch, resource } from './mismatch.ts';
import { networkPlugins } from './network-plugins.ts';
import { gatewayPolicies } from './services.ts';

/** Policy kinds that can add authentication to a Gateway API route, in any served version. */
const ROUTE_AUTH_POLICY_KINDS: readonly ResourceKind[] = [
  // Envoy Gateway attaches these policies by `targetRefs` or `targetSelectors`:
  // https://gateway.envoyproxy.io/v1.9/concepts/gateway_api_extensions/security-policy/
  resource('gateway.envoyproxy.io/v1alpha1', 'SecurityPolicy', 'securitypolicies'),
  resource('gateway.envoyproxy.io/v1alpha1', 'EnvoyExtensionPolicy', 'envoyextensionpolicies'),
  // Kuadrant attaches its AuthPolicy by `targetRef`:
  // https://github.com/kuadrant/kuadrant-operator/blob/main/doc/auth.md
  resource('kuadrant.io/v1', 'AuthPolicy', 'authpolicies'),
  resource('gateway.kgateway.dev/v1alpha1', 'TrafficPolicy', 'trafficpolicies'),
  resource('application-networking.k8s.aws/v1alpha1', 'IAMAuthPolicy', 'iamauthpolicies'),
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

const listAuthPolicyReads = ({ target }: Situation): readonly ListRef[] =>
  pairRoutesWithPreviewRoutes(target).length === 0
    ? []
    : ROUTE_AUTH_POLICY_KINDS.map((type) => listRef(type, target.namespace));

/** Lists the names of the route rules that a policy targets. An empty name means the whole route. */
const listTargetedRouteSections = (
  spec: Fields,
  { kind, name }: ObjectRef,
  labels: Readonly<Record<string, string>>,
): readonly unknown[] =>
  [
    ...[fieldsOf(spec['targetRef']), ...items(spec['targetRefs'])].filter((ref) => ref['name'] === name),
    ...items(spec['targetSelectors']).filter((selector) => matches(selectorOf(selector), labels)),
  ].flatMap((policyTarget) => (policyTarget['kind'] === kind ? [policyTarget['sectionName'] ?? ''] : []));

const checkPolicyCoversPreviewRoute = (
  target: Target,
  cache: ObjectCache,
  kind: string,
  policy: KubeObject,
): readonly Finding[] =>
  pairRoutesWithPreviewRoutes(target).flatMap(([route, previewRoute]) => {
    const [object, spec] = [objectIn(cache, route), fieldsOf(policy['spec'])];
    if (object === null) return [];
    const previewSections = listTargetedRouteSections(spec, previewRoute, copiedLabels(object));
    const routeSections = listTargetedRouteSections(spec, route, object.metadata.labels ?? {});
    if (previewSections.includes('') || routeSections.every((section) => previewSections.includes(section))) return [];
    return mismatch('preview-route-policy', target, {
      kind,
      name: policy.metadata.name,
      fact: `is attached to ${route.kind} ${route.name}, but not to ${previewRoute.name}, which the rollout creates`,
      consequence: `requests with the ${target.preview?.cohort.kind} would bypass it`,
      advice: `Attach it to ${previewRoute.kind} ${previewRoute.name} too. It can reference the route before the route exists.`,
    });
  });

const buildUnlistedPoliciesFinding = (ref: ListRef): Finding =>
  finding(
    'preview-policies-unlisted',
    ref.kind,
    `Cannot list ${ref.plural}.${groupOf(ref)}. An authentication policy attached to your route would not apply to the route that the rollout creates.`,
    'Grant `list` on this resource.',
    { allow: UNREAD_POLICIES_ALLOWANCE },
  );

const findPolicyMismatchErrors = (context: Situation, cache: ObjectCache): readonly Finding[] =>
  [networkPolicies, networkPlugins, meshPolicies, gatewayPolicies]
    .flatMap((check) => check.find(context, cache))
    .filter(({ severity, code }) => severity === 'error' && code === 'policy-mismatch');

/**
 * Reruns the policy checks as if the preview pod were the canary, and returns the errors that were not already
 * reported.
 */
const checkPoliciesCoverPreviewPod = (context: Situation, cache: ObjectCache): readonly Finding[] => {
  const { target } = context;
  const previewBackend = target.preview?.own ?? null;
  if (previewBackend === null) return [];
  // The copy of a NetworkPolicy covers both the canary and the preview pod.
  const companions = target.companions.filter(
    ({ ref }) => ref.kind === 'NetworkPolicy' || isMade(target, previewCopyRef(ref)),
  );
  const reportedLocations = findPolicyMismatchErrors(context, cache).map(({ where }) => where);
  const labels = Object.entries(previewBackend.relabel).map(([key, value]) => `${key}=${value}`);
  return findPolicyMismatchErrors({ ...context, target: { ...asCanary(target, previewBackend), companions } }, cache)
    .filter(({ where }) => !reportedLocations.includes(where))
    .map((mismatchFinding) => ({
      ...mismatchFinding,
      rule: 'preview-pod-policy',
      message: `${mismatchFinding.where} applies to stable but not to the \`preview\` pod, so preview requests would bypass it.`,
      advice: `Extend it to Service ${previewBackend.service} and the pod with ${labels.join(', ')}, or remove \`preview\`.`,
    }));
};

export const previewPolicies: ClusterRule = {
  name: 'preview-policies',
  reads: () => [],
  optional: listAuthPolicyReads,
  permissions: ROUTE_AUTH_POLICY_KINDS.map((type) =>
    listing(type, 'detect authentication policies that do not cover a preview'),
  ),
  find: (context, cache) => [
    ...listAuthPolicyReads(context).flatMap((ref) =>
      cache.lists.has(refKey(ref))
        ? listIn(cache, ref).flatMap((policy) => checkPolicyCoversPreviewRoute(context.target, cache, ref.kind, policy))
        : [buildUnlistedPoliciesFinding(ref)],
    ),
    ...checkPoliciesCoverPreviewPod(context, cache),
  ],
};
