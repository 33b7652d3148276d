// Builds findings about policies that cover only one of the two versions.

import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { copiedKindOf } from '../../kube/objects/copied-kinds.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type ResourceKind,
  refKey,
} from '../../kube/objects/objects.ts';
import { copiedLabels } from '../../kube/objects/tracking.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { COPIED_KINDS } from '../../rollout/model/spec.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { serviceRef } from '../../workloads/deployment/canary/arms.ts';
import { type Covered, copyRef, isCounterpart } from '../../workloads/deployment/canary/copied-policies.ts';
import { type Coverage, podLabels } from '../../workloads/deployment/canary/coverage.ts';

/**
 * Returns the pod labels, Service labels and hosts by which a policy can select each version. Returns null if stable
 * does not exist.
 */
export const coveredIn = (cache: ObjectCache, target: Target): Covered | null => {
  const pods = podLabels(cache, target);
  const { service, canaryService, namespace } = target;
  const hosts = service === null || canaryService === null ? null : { stable: service, canary: canaryService };
  const stableService = service === null ? null : objectIn(cache, serviceRef(target, service));
  if (pods === null) return null;
  if (stableService === null || canaryService === null) return { namespace, pods, services: null, hosts };
  const existingCanaryService =
    kindOf(target).canary !== 'borrowed' ? null : objectIn(cache, serviceRef(target, canaryService));
  const canaryLabels = existingCanaryService?.metadata.labels ?? copiedLabels(stableService);
  return { namespace, pods, services: { stable: stableService.metadata.labels ?? {}, canary: canaryLabels }, hosts };
};

export const isCopied = (kind: string): boolean => COPIED_KINDS.some((copiedKind) => copiedKind === kind);

export const isMade = (target: Target, ref: ObjectRef): boolean =>
  target.companions.some((companion) => refKey(companion.ref) === refKey(ref));

/** True if the rollout creates a copy of this policy for the canary. */
export const hasCopy = (target: Target, policy: KubeObject): boolean => {
  const copiedKind = copiedKindOf(policy);
  return (
    copiedKind !== null && isMade(target, copyRef(copiedKind, policy, { namespace: target.namespace, hosts: null }))
  );
};

const describeCanaryLabels = ({ relabel }: Target): string => {
  const changedLabels = Object.entries(relabel).map(([key, value]) => `${key}=${value}`);
  return changedLabels.length === 0 ? '' : ` (the canary's pods have ${changedLabels.join(', ')})`;
};

export interface Mismatch {
  readonly kind: ResourceKind['kind'];
  readonly name: string;
  /** How the policy treats the versions differently, such as "selects stable's pods". */
  readonly fact: string;
  /** The effect of the mismatch, such as "ingress to the canary would be unrestricted". */
  readonly consequence: string;
  readonly advice: string;
}

/** Builds the finding for a policy mismatch. If it is an error, the user can allow it with `KIND/NAME`. */
export const mismatch = (
  rule: RuleId,
  target: Target,
  { kind, name, fact, consequence, advice }: Mismatch,
): Finding => {
  const where = `${kind} ${target.namespace}/${name}`;
  const mismatchFinding = finding(rule, where, `${where} ${fact}: ${consequence}.`, advice);
  return mismatchFinding.severity === 'error' ? { ...mismatchFinding, allow: `${kind}/${name}` } : mismatchFinding;
};

/** The advice names RBAC, because the policy is copied by default if the permissions are granted. */
export const copyAdvice = (kind: string): string =>
  `Missing RBAC permissions to copy it for the canary. Grant get, list, create, patch and delete on ${kind} objects.`;

/** Builds the finding for a policy that selects the pods of only one version. */
export const oneSided = (
  rule: RuleId,
  target: Target,
  kind: string,
  name: string,
  coverage: Exclude<Coverage, 'both' | 'neither'>,
  consequence: string,
): Finding =>
  coverage === 'stable'
    ? mismatch(rule, target, {
        kind,
        name,
        fact: `selects the pods of Deployment ${target.deployment} but not the canary's`,
        consequence,
        advice: isCopied(kind)
          ? copyAdvice(kind)
          : `Select by labels that both versions have${describeCanaryLabels(target)}.`,
      })
    : mismatch(rule, target, {
        kind,
        name,
        fact: `selects the canary's pods but not those of Deployment ${target.deployment}`,
        consequence: 'the two versions would run under different policies',
        advice: `Change its selector to match both versions or neither${describeCanaryLabels(target)}.`,
      });

/** Reports policies that cover only one version, unless the other version has an equivalent policy or gets a copy. */
export const alone = (
  rule: RuleId,
  target: Target,
  kind: string,
  policies: readonly { readonly object: KubeObject; readonly coverage: Coverage }[],
  consequence: string,
): readonly Finding[] => {
  const singleVersionPolicies = policies.flatMap(({ object, coverage }) =>
    coverage === 'stable' || coverage === 'canary' ? [{ object, coverage }] : [],
  );
  const hasCounterpart = (policy: KubeObject, version: Coverage): boolean =>
    singleVersionPolicies.some(({ object, coverage }) => coverage !== version && isCounterpart(policy, object));
  return singleVersionPolicies
    .filter(({ object, coverage }) => !hasCounterpart(object, coverage) && !hasCopy(target, object))
    .map(({ object, coverage }) => oneSided(rule, target, kind, object.metadata.name, coverage, consequence));
};

export const resource = (apiVersion: string, kind: string, plural: string): ResourceKind => ({
  apiVersion,
  kind,
  plural,
});

/** A policy kind, and the consequence if such a policy covers only stable. */
export interface Policy {
  readonly type: ResourceKind;
  readonly consequence: string;
}

export const listing = (type: ResourceKind, why: string) => ({
  group: groupOf(type),
  resource: type.plural,
  verbs: [],
  optional: ['list'],
  why,
});
