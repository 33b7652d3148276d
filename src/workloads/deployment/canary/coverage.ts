import type { ObjectCache } from '../../../kube/objects/objects.ts';
import type { Labels } from '../../../kube/objects/selecting.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { withNewTemplate } from '../read/template.ts';
import { deploymentIn } from './arms.ts';
import { canaryLabels } from './copy.ts';

/** The labels of stable and of the canary, for either their pods or their Services. */
export interface ArmLabels {
  readonly stable: Labels;
  readonly canary: Labels;
}

/** The versions that a selector or policy matches. */
export type Coverage = 'both' | 'stable' | 'canary' | 'neither';

export const coverageOf = (selects: (labels: Labels) => boolean, { stable, canary }: ArmLabels): Coverage => {
  if (selects(stable)) return selects(canary) ? 'both' : 'stable';
  return selects(canary) ? 'canary' : 'neither';
};

/**
 * Returns the current labels of stable's pods and the future labels of the canary's pods. Returns null if stable does
 * not exist.
 */
export const podLabels = (cache: ObjectCache, target: Target): ArmLabels | null => {
  const stable = deploymentIn(cache, target, 'stable');
  if (stable === null) return null;
  const existingCanary = target.pair === null ? null : deploymentIn(cache, target, 'canary');
  const canary = existingCanary?.labels ?? canaryLabels(withNewTemplate(stable, target).labels, target.relabel);
  return { stable: stable.labels, canary };
};
