// Detects Kuma policies that apply to stable but not to the canary.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ResourceKind } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { findLabelCoverage } from '../../../core/workloads/policies.ts';
import { type CheckContext, getListedObjects, type ListedKind } from '../define-rule.ts';
import { getPolicyTargets, type PolicyKind, reportPolicyMismatch } from './mismatch.ts';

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
export const KUMA_LISTS = ALL_KUMA_POLICIES.map(
  ({ type }): ListedKind => ({
    kind: type,
    why: 'detect Kuma policies that do not cover the canary',
    isNeeded: ({ target }) => target.router === 'kuma',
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
      difference: `applies to MeshService ${service} but not the canary's`,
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
  const coverageTargets = getPolicyTargets(cache, target);
  if (coverageTargets === null || service === null) return;
  for (const { metadata, spec } of getListedObjects(context, type)) {
    const ref = asRecord(asRecord(spec)['targetRef']);
    const requiredLabels = Object.entries(asStringMap(ref['labels'] ?? ref['tags'])).filter(
      ([key]) => !isKumaBuiltInLabel(key),
    );
    const coverage = findLabelCoverage(
      (labels) => requiredLabels.every(([key, value]) => labels[key] === value),
      coverageTargets.pods,
    );
    const selectsOnlyStable = requiredLabels.length > 0 && coverage === 'stable';
    if (!selectsOnlyStable && !referencesMeshService(ref, service, namespace)) continue;
    reportPolicyMismatch(report, 'kuma-policy-mismatch', target, {
      kind: type.kind,
      name: metadata.name,
      difference: `selects the pods of Deployment ${target.deployment} but not the canary's`,
      consequence,
      advice: 'Select by labels that both versions have.',
    });
  }
};

/** Checks for Kuma policies that apply to stable but not to the canary. */
export const checkKumaPolicies = (context: CheckContext, report: ReportFinding): void => {
  if (context.target.router !== 'kuma') return;
  for (const policyKind of KUMA_DESTINATION_POLICIES) checkKumaDestinationPolicies(context, report, policyKind);
  for (const policyKind of KUMA_POD_POLICIES) checkKumaPodPolicies(context, report, policyKind);
};
