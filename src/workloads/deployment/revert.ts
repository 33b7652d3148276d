// Undoing a promotion that halted: stable gets back the version that it had before the rollout.
import type { KubeObject, ObjectCache } from '../../kube/objects/objects.ts';
import type { ContainerImage, Target } from '../../rollout/model/plan.ts';
import type { WorkloadStage } from '../../rollout/model/rollout.ts';
import type { Json } from '../../util/units.ts';
import { replicaSetsIn } from './canary/arms.ts';
import { toJson } from './read/shape.ts';
import { restartlessHash, templateHash, templateOf } from './read/template.ts';

type Revert = Extract<WorkloadStage, { kind: 'revert-stable' }>;

const hasHash = (replicaSet: KubeObject, hash: string): boolean =>
  [templateHash, restartlessHash].some((hashOf) => hashOf(templateOf(replicaSet)) === hash);

/** The old version, in the form in which the new one was released; null when its ReplicaSet is gone. */
export const oldVersion = (
  seen: ObjectCache,
  target: Target,
  { images, template }: Revert,
): { readonly images: readonly ContainerImage[]; readonly template: Json | null } | null => {
  if (target.template === null) {
    const released = new Set(target.images.map(({ container }) => container));
    return { images: images.filter(({ container }) => released.has(container)), template: null };
  }
  const replicaSet = replicaSetsIn(seen, target, 'stable').find((one) => hasHash(one, template));
  return replicaSet === undefined ? null : { images, template: toJson(templateOf(replicaSet)) };
};
