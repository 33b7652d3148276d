import type { ObjectCache } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { withNewTemplate } from '../read/template.ts';
import { deploymentIn } from './arms.ts';
import { canaryLabels } from './copy.ts';

/** The labels of what there is of each arm: their pods, or their Services. */
export interface ArmLabels {
  readonly stable: Labels;
  readonly canary: Labels;
}

/** Whom something selects. */
export type Coverage = 'both' | 'stable' | 'canary' | 'neither';

export const coverageOf = (selects: (labels: Labels) => boolean, { stable, canary }: ArmLabels): Coverage => {
  if (selects(stable)) return selects(canary) ? 'both' : 'stable';
  return selects(canary) ? 'canary' : 'neither';
};

/** Labels of stable's pods as they are, and of the canary's as they will be; null while there is no stable. */
export const podLabels = (cache: ObjectCache, target: Target): ArmLabels | null => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return null;
  const pair = target.pair === null ? null : deploymentIn(cache, target, 'canary');
  const canary = pair?.labels ?? canaryLabels(withNewTemplate(stable, target).labels, target.relabel);
  return { stable: stable.labels, canary };
};
