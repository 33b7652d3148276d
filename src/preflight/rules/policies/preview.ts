// Checks that the policies that protect the app also protect its preview (the `preview` input). Any client that sends
// the preview header can reach the new version, and would bypass a policy that does not cover it.

import type { Finding, ReportFinding } from '../../../base/findings/finding.ts';
import { getApiGroup, type KubeObject } from '../../../base/kube/objects.ts';
import { createListRef, type ListRef, type ObjectRef, type ResourceKind } from '../../../base/kube/refs.ts';
import { matchesLabelSelector, parseKubeLabelSelector } from '../../../base/kube/selecting.ts';
import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import type { Target } from '../../../base/model/target.ts';
import type { RuleContext } from '../../../base/ports/rule.ts';
import { asRecord, asRecordArray, type UnknownRecord } from '../../../base/util/shape.ts';
import { asPreviewTarget } from '../../../core/workloads/pods.ts';
import { toPreviewPodPolicyRef } from '../../../core/workloads/policies.ts';
import { buildOptionalListPermission, type CheckContext, defineRule, findListedObjects } from '../define-rule.ts';
import { networkPoliciesCheck } from './copied.ts';
import { meshPoliciesCheck } from './mesh.ts';
import { defineResourceKind, isObjectCreatedForCanary, reportPolicyMismatch } from './mismatch.ts';
import { networkPluginsCheck } from './network-plugins.ts';
import { gatewayPoliciesCheck } from './services.ts';

/** Policy kinds that can add authentication to a Gateway API route, in any served version. */
const ROUTE_AUTH_POLICY_KINDS: readonly ResourceKind[] = [
  // Envoy Gateway attaches these policies by `targetRefs` or `targetSelectors`:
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
const pairRoutesWithPreviewRoutes = (target: Target): readonly (readonly [ObjectRef, ObjectRef])[] => {
  const { preview, router, routes, routerObjects: createdRefs = [] } = target;
  if (preview === undefined || router !== 'gateway-api') return [];
  const routesWithPreview = routes.filter(({ kind }) => createdRefs.some((createdRef) => createdRef.kind === kind));
  const pairs: [ObjectRef, ObjectRef][] = [];
  for (const [index, route] of routesWithPreview.entries()) {
    const previewRoute = createdRefs[index];
    if (previewRoute !== undefined) pairs.push([route, previewRoute]);
  }
  return pairs;
};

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
  ]
    .filter((policyTarget) => policyTarget['kind'] === kind)
    .map((policyTarget) => policyTarget['sectionName'] ?? '');

const checkPolicyCoversPreviewRoute = (
  { cache, target }: CheckContext,
  report: ReportFinding,
  kind: string,
  policy: KubeObject,
): void => {
  const spec = asRecord(policy['spec']);
  for (const [route, previewRoute] of pairRoutesWithPreviewRoutes(target)) {
    const object = cache.get(route);
    if (object === null) continue;
    const previewSections = listTargetedRouteSections(spec, previewRoute, buildLabelsForCanaryObject(object));
    const routeSections = listTargetedRouteSections(spec, route, object.metadata.labels ?? {});
    if (previewSections.includes('') || routeSections.every((section) => previewSections.includes(section))) continue;
    reportPolicyMismatch(report, 'preview-route-policy', target, {
      kind,
      name: policy.metadata.name,
      difference: `is attached to ${route.kind} ${route.name}, but not to ${previewRoute.name}, which the rollout creates`,
      consequence: `requests with the ${target.preview?.headerRouting.kind} would bypass it`,
      advice: `Attach it to ${previewRoute.kind} ${previewRoute.name} too. It can reference the route before the route exists.`,
    });
  }
};

const checkAuthPoliciesCoverPreviewRoutes = (context: CheckContext, report: ReportFinding): void => {
  for (const ref of listAuthPolicyReads(context)) {
    const policies = findListedObjects(context, ref);
    if (policies === null) {
      report('preview-policies-unlisted', {
        where: ref.kind,
        message: `Cannot list ${ref.plural}.${getApiGroup(ref)}. An authentication policy attached to your route would not apply to the route that the rollout creates.`,
        advice: 'Grant `list` on this resource.',
        allow: UNREAD_POLICIES_ALLOWANCE,
      });
      continue;
    }
    for (const policy of policies) checkPolicyCoversPreviewRoute(context, report, ref.kind, policy);
  }
};

const findPolicyMismatchErrors = (context: CheckContext): readonly Finding[] =>
  [networkPoliciesCheck, networkPluginsCheck, meshPoliciesCheck, gatewayPoliciesCheck]
    .flatMap((check) => check.findProblems(context, context.cache))
    .filter(({ severity, code }) => severity === 'error' && code === 'policy-mismatch');

/**
 * Reruns the policy checks as if the preview pod were the canary, and reports the errors that were not already
 * reported.
 */
const checkPoliciesCoverPreviewPod = (context: CheckContext, report: ReportFinding): void => {
  const { target } = context;
  const previewBackend = target.preview?.pod ?? null;
  if (previewBackend === null) return;
  // The preview pod needs no NetworkPolicy of its own, because the canary's copy of a NetworkPolicy selects both the
  // canary's pods and the preview pod.
  const copiedResources = target.copiedResources.filter(
    ({ ref }) => ref.kind === 'NetworkPolicy' || isObjectCreatedForCanary(target, toPreviewPodPolicyRef(ref)),
  );
  const previewTarget = { ...asPreviewTarget(target, previewBackend), copiedResources };
  const reportedLocations = findPolicyMismatchErrors(context).map(({ where }) => where);
  const labels = Object.entries(previewBackend.labelOverrides).map(([key, value]) => `${key}=${value}`);
  for (const { rule: _, ...mismatch } of findPolicyMismatchErrors({ ...context, target: previewTarget })) {
    if (reportedLocations.includes(mismatch.where)) continue;
    report('preview-pod-policy', {
      ...mismatch,
      message: `${mismatch.where} applies to stable but not to the \`preview\` pod, so preview requests would bypass it.`,
      advice: `Extend it to Service ${previewBackend.service} and the pod with ${labels.join(', ')}, or remove \`preview\`.`,
    });
  }
};

export const previewPoliciesCheck = defineRule({
  name: 'preview-policies',
  // The authentication policy kinds are in `optionalReads`, so that this check can report an error if RBAC forbids
  // listing one. In `lists`, the kind would only be reported as not checked.
  optionalReads: listAuthPolicyReads,
  extraPermissions: ROUTE_AUTH_POLICY_KINDS.map((type) =>
    buildOptionalListPermission(type, 'detect authentication policies that do not cover a preview'),
  ),
  check: (context, report) => {
    checkAuthPoliciesCoverPreviewRoutes(context, report);
    checkPoliciesCoverPreviewPod(context, report);
  },
});
