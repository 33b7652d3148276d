import { type Finding, finding } from '../../findings/finding.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  refText,
} from '../../kube/objects/objects.ts';
import type { CheckRow, Situation } from '../../ports/rule.ts';
import { deploymentRef } from '../../workloads/deployment/canary/arms.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

type OwnerReference = NonNullable<KubeObject['metadata']['ownerReferences']>[number];

/** A ConfigMap, a ClusterRole or a SIG Apps Application as owner usually serves garbage collection only. */
const PASSIVE_GROUPS = ['', 'rbac.authorization.k8s.io', 'app.k8s.io'];

const isPassive = (owner: OwnerReference): boolean => PASSIVE_GROUPS.includes(groupOf(owner));

const findingFor = (ref: ObjectRef, owner: OwnerReference, effect: string, refusal: string | null): Finding => {
  const where = refText(ref);
  const name = plain(`${owner.kind} ${owner.name} (${owner.apiVersion})`);
  const message = `${where} is owned by ${name}. If an operator reconciles it, ${effect}.`;
  return refusal === null || isPassive(owner)
    ? finding('owner-reference', where, message, null, { severity: 'warning' })
    : finding('owner-reference', where, message, refusal, { allow: 'drift' });
};

/**
 * `controller: true` is optional, and operators leave it out. Such an owner may also be there for garbage collection only, so
 * the refusal can be overridden. An owner with `controller: true` has been refused before the checks run.
 */
export const findOwnerReferences = ({ spec, target }: Situation, seen: ObjectCache): readonly Finding[] => {
  const of = (ref: ObjectRef, effect: string, refusal: string | null): readonly Finding[] =>
    (objectIn(seen, ref)?.metadata.ownerReferences ?? [])
      .filter(({ controller }) => controller !== true)
      .map((owner) => findingFor(ref, owner, effect, refusal));
  const [own] = target.succeeds === undefined ? [] : target.routes;
  const advice =
    own === undefined
      ? 'Set `until: promotion`, and update the owner in a step that runs when the canary has passed (docs/gitops.md).'
      : 'Release through its owner.';
  const stable =
    spec.conduct.until?.kind === 'promotion'
      ? []
      : of(own ?? deploymentRef(target, 'stable'), 'it will undo the promotion', advice);
  const canary =
    target.pair === null
      ? []
      : of(
          deploymentRef(target, 'canary'),
          'it may reset the image and replicas while the canary has traffic',
          'Name a Deployment without an owner, or leave `canary-deployment` out.',
        );
  const routes = own === undefined ? target.routes : [];
  return [...stable, ...canary, ...routes.flatMap((ref) => of(ref, 'it may reset the weights', null))];
};

export const OWNER_REFERENCE_ROW: CheckRow = {
  found: 'an owner reference without `controller: true`',
  handling: 'refuses on a Deployment; warns on a route, and for owners such as a ConfigMap',
  code: 'owned-by-controller',
  override: '`until: promotion`, `allow: drift`',
};
