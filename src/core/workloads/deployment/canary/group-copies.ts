// Adapts the copied policies of several canaries to each other. Each set was planned as if its canary were the only
// one.

import { truncateNameWithHash } from '../../../../base/kube/fencing-tokens.ts';
import type { KubeObject, ObjectCache } from '../../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../../base/kube/pod-template.ts';
import { toCacheKey } from '../../../../base/kube/refs.ts';
import type { CopiedResource, Target } from '../../../../base/model/target.ts';
import { asRecord, toJson } from '../../../../base/util/shape.ts';
import { buildCanaryPodLabels, buildCanarySelector, toLabelSelectorJson } from './copy.ts';
import { buildCanaryPolicySpec } from './network-policies.ts';
import { findVersionDeployment } from './version-objects.ts';

export interface CanaryInGroup {
  readonly target: Target;
  /** The objects that pre-flight read for this canary. */
  readonly cache: ObjectCache;
}

/** Adds another service's canary to a copied NetworkPolicy, wherever that service's stable is a peer. */
const withCanaryAsPeer = (copy: CopiedResource, { target, cache }: CanaryInGroup): CopiedResource => {
  const stable = findVersionDeployment(cache, target, 'stable');
  if (copy.ref.kind !== 'NetworkPolicy' || stable === null) return copy;
  const released = withReleasedTemplate(stable, target);
  const pods = { stable: stable.labels, canary: buildCanaryPodLabels(released.labels, target.labelOverrides) };
  const selector = toLabelSelectorJson(buildCanarySelector(released, target.labelOverrides));
  const policy = asRecord(copy.manifest) as KubeObject;
  const spec = {
    ...buildCanaryPolicySpec(policy, pods, selector, target.namespace),
    podSelector: asRecord(policy['spec'])['podSelector'],
  };
  return { ...copy, manifest: toJson({ ...policy, spec }) };
};

/** A policy that covers several services is copied for each canary, and the copies would have the same name. */
const withUniqueName = (copy: CopiedResource, deployment: string, others: readonly CanaryInGroup[]): CopiedResource => {
  const { ref } = copy;
  const otherKeys = others.flatMap(({ target }) => target.copiedResources.map((other) => toCacheKey(other.ref)));
  if (!otherKeys.includes(toCacheKey(ref))) return copy;
  return { ...copy, ref: { ...ref, name: truncateNameWithHash(`${ref.name}-${deployment}`, 63) } };
};

export const adaptCopiesToOtherCanaries = (target: Target, others: readonly CanaryInGroup[]): Target => ({
  ...target,
  copiedResources: target.copiedResources.map((copy) =>
    withUniqueName(others.reduce(withCanaryAsPeer, copy), target.deployment, others),
  ),
});
