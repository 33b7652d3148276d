// Helpers for findings about a policy that covers one version only.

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

/** What policies can select by; null while there is no stable. */
export const coveredIn = (cache: ObjectCache, target: Target): Covered | null => {
  const pods = podLabels(cache, target);
  const { service, canaryService, namespace } = target;
  const hosts = service === null || canaryService === null ? null : { stable: service, canary: canaryService };
  const stable = service === null ? null : objectIn(cache, serviceRef(target, service));
  if (pods === null) return null;
  if (stable === null || canaryService === null) return { namespace, pods, services: null, hosts };
  const existing = kindOf(target).canary !== 'borrowed' ? null : objectIn(cache, serviceRef(target, canaryService));
  const canary = existing?.metadata.labels ?? copiedLabels(stable);
  return { namespace, pods, services: { stable: stable.metadata.labels ?? {}, canary }, hosts };
};

export const isCopied = (kind: string): boolean => COPIED_KINDS.some((copied) => copied === kind);

export const isMade = (target: Target, ref: ObjectRef): boolean =>
  target.companions.some((companion) => refKey(companion.ref) === refKey(ref));

/** Whether the canary gets a copy of this object. */
export const hasCopy = (target: Target, of: KubeObject): boolean => {
  const copied = copiedKindOf(of);
  return copied !== null && isMade(target, copyRef(copied, of, { namespace: target.namespace, hosts: null }));
};

const labelText = ({ relabel }: Target): string => {
  const changed = Object.entries(relabel).map(([key, value]) => `${key}=${value}`);
  return changed.length === 0 ? '' : ` (the canary's pods have ${changed.join(', ')})`;
};

export interface Mismatch {
  readonly kind: ResourceKind['kind'];
  readonly name: string;
  /** What it does to stable and not to the canary, as in `selects stable's pods`. */
  readonly fact: string;
  /** What would come of it, as in `the canary could not reach what stable may reach`. */
  readonly consequence: string;
  readonly advice: string;
}

/** An error can be allowed by the object's kind and name. */
export const mismatch = (
  rule: RuleId,
  target: Target,
  { kind, name, fact, consequence, advice }: Mismatch,
): Finding => {
  const where = `${kind} ${target.namespace}/${name}`;
  const found = finding(rule, where, `${where} ${fact}: ${consequence}.`, advice);
  return found.severity === 'error' ? { ...found, allow: `${kind}/${name}` } : found;
};

/** With the permissions, the policy would have been copied by default. */
export const copyAdvice = (kind: string): string =>
  `Missing RBAC permissions to copy it for the canary. Grant get, list, create, patch and delete on ${kind} objects.`;

/** A policy that selects the pods of one version only. */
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
        advice: isCopied(kind) ? copyAdvice(kind) : `Select by labels that both versions have${labelText(target)}.`,
      })
    : mismatch(rule, target, {
        kind,
        name,
        fact: `selects the canary's pods but not those of Deployment ${target.deployment}`,
        consequence: 'the two versions would run under different policies',
        advice: `Change its selector to match both versions or neither${labelText(target)}.`,
      });

/** Policies for one version, unless the other has its own or gets a copy. */
export const alone = (
  rule: RuleId,
  target: Target,
  kind: string,
  policies: readonly { readonly object: KubeObject; readonly coverage: Coverage }[],
  consequence: string,
): readonly Finding[] => {
  const oneArmed = policies.flatMap(({ object, coverage }) =>
    coverage === 'stable' || coverage === 'canary' ? [{ object, coverage }] : [],
  );
  const isEven = (one: KubeObject, of: Coverage): boolean =>
    oneArmed.some(({ object, coverage }) => coverage !== of && isCounterpart(one, object));
  return oneArmed
    .filter(({ object, coverage }) => !isEven(object, coverage) && !hasCopy(target, object))
    .map(({ object, coverage }) => oneSided(rule, target, kind, object.metadata.name, coverage, consequence));
};

export const resource = (apiVersion: string, kind: string, plural: string): ResourceKind => ({
  apiVersion,
  kind,
  plural,
});

/** A kind of policy, and what comes of one that covers stable alone. */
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
