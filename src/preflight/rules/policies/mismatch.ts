// Reports findings about policies that cover only one of the two versions.

import { RULE_CATALOG, type RuleId } from '../../../base/findings/catalog/index.ts';
import type { Finding, ReportFinding } from '../../../base/findings/finding.ts';
import { findCopyableKind } from '../../../base/kube/copied-kinds.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { type ObjectRef, type ResourceKind, toCacheKey } from '../../../base/kube/refs.ts';
import { buildLabelsForCanaryObject } from '../../../base/kube/tracking.ts';
import { COPIED_KINDS } from '../../../base/model/spec.ts';
import type { Target } from '../../../base/model/target.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { getServiceRef } from '../../../core/workloads/pods.ts';
import {
  areSamePolicyExceptSelector,
  buildPolicyCopyRef,
  type Coverage,
  type CoverageTargets,
  getPodLabelsByVersion,
} from '../../../core/workloads/policies.ts';

/**
 * Returns the pod labels, Service labels and hosts by which a policy can select each version. Returns null if stable
 * does not exist.
 */
export const getPolicyTargets = (cache: ObjectCache, target: Target): CoverageTargets | null => {
  const pods = getPodLabelsByVersion(cache, target);
  const { service, canaryService, namespace } = target;
  const hosts = service === null || canaryService === null ? null : { stable: service, canary: canaryService };
  const stableService = service === null ? null : cache.get(getServiceRef(target, service));
  if (pods === null) return null;
  if (stableService === null || canaryService === null) return { namespace, pods, services: null, hosts };
  const existingCanaryService =
    getWorkloadKind(target).canarySource !== 'borrowed' ? null : cache.get(getServiceRef(target, canaryService));
  const canaryLabels = existingCanaryService?.metadata.labels ?? buildLabelsForCanaryObject(stableService);
  return { namespace, pods, services: { stable: stableService.metadata.labels ?? {}, canary: canaryLabels }, hosts };
};

export const isCopyableKind = (kind: string): boolean => COPIED_KINDS.some((copiedKind) => copiedKind === kind);

export const isObjectCreatedForCanary = (target: Target, ref: ObjectRef): boolean =>
  target.copiedResources.some((copy) => toCacheKey(copy.ref) === toCacheKey(ref));

/** True if the rollout creates a copy of this policy for the canary. */
export const hasCanaryCopy = (target: Target, policy: KubeObject): boolean => {
  const copiedKind = findCopyableKind(policy);
  return (
    copiedKind !== null &&
    isObjectCreatedForCanary(
      target,
      buildPolicyCopyRef(copiedKind, policy, { namespace: target.namespace, hosts: null }),
    )
  );
};

const describeCanaryLabels = ({ labelOverrides }: Target): string => {
  const changedLabels = Object.entries(labelOverrides).map(([key, value]) => `${key}=${value}`);
  return changedLabels.length === 0 ? '' : ` (the canary's pods have ${changedLabels.join(', ')})`;
};

export interface PolicyMismatch {
  readonly kind: ResourceKind['kind'];
  readonly name: string;
  /** How the policy treats the versions differently, such as "selects stable's pods". */
  readonly difference: string;
  /** The effect of the mismatch, such as "ingress to the canary would be unrestricted". */
  readonly consequence: string;
  readonly advice: string;
  /** Overrides the severity from the rule catalog. */
  readonly severity?: Finding['severity'];
}

/**
 * Reports a policy that treats stable and the canary differently. If the finding is an error, the user can override it
 * with `allow: KIND/NAME`.
 */
export const reportPolicyMismatch = (
  report: ReportFinding,
  rule: RuleId,
  { namespace }: Pick<Target, 'namespace'>,
  { kind, name, difference, consequence, ...details }: PolicyMismatch,
): void => {
  const where = `${kind} ${namespace}/${name}`;
  const allowance = RULE_CATALOG[rule].severity === 'error' ? { allow: `${kind}/${name}` } : {};
  report(rule, { where, message: `${where} ${difference}: ${consequence}.`, ...details, ...allowance });
};

/**
 * Formats the advice for a policy that is not copied for the canary. The advice asks for RBAC permissions, because the
 * rollout copies the policy by default when it is allowed to.
 */
export const formatCopyPermissionAdvice = (kind: string): string =>
  `Missing RBAC permissions to copy it for the canary. Grant get, list, create, patch and delete on ${kind} objects.`;

/**
 * Describes a policy that selects the pods of only one version. The `consequence` text is used only if the policy
 * selects stable and misses the canary.
 */
export const describeMismatch = (
  target: Target,
  kind: string,
  name: string,
  coverage: Exclude<Coverage, 'both' | 'neither'>,
  consequence: string,
): PolicyMismatch => {
  if (coverage === 'canary')
    return {
      kind,
      name,
      difference: `selects the canary's pods but not those of Deployment ${target.deployment}`,
      consequence: 'the two versions would run under different policies',
      advice: `Change its selector to match both versions or neither${describeCanaryLabels(target)}.`,
    };
  return {
    kind,
    name,
    difference: `selects the pods of Deployment ${target.deployment} but not the canary's`,
    consequence,
    advice: isCopyableKind(kind)
      ? formatCopyPermissionAdvice(kind)
      : `Select by labels that both versions have${describeCanaryLabels(target)}.`,
  };
};

/** Reports policies that cover only one version, unless the other version has an equivalent policy or gets a copy. */
export const checkPolicyMismatch = (
  report: ReportFinding,
  rule: RuleId,
  target: Target,
  kind: string,
  policies: readonly { readonly object: KubeObject; readonly coverage: Coverage }[],
  consequence: string,
): void => {
  for (const { object, coverage } of policies) {
    if (coverage === 'both' || coverage === 'neither') continue;
    const otherVersion = coverage === 'stable' ? 'canary' : 'stable';
    const hasCounterpart = policies.some(
      (other) => other.coverage === otherVersion && areSamePolicyExceptSelector(object, other.object),
    );
    if (hasCounterpart || hasCanaryCopy(target, object)) continue;
    const mismatch = describeMismatch(target, kind, object.metadata.name, coverage, consequence);
    reportPolicyMismatch(report, rule, target, mismatch);
  }
};

export const defineResourceKind = (apiVersion: string, kind: string, plural: string): ResourceKind => ({
  apiVersion,
  kind,
  plural,
});

/** A policy kind, and the consequence if such a policy covers only stable. */
export interface PolicyKind {
  readonly type: ResourceKind;
  readonly consequence: string;
}
