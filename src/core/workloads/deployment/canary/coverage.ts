import type { ObjectCache } from '../../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../../base/kube/pod-template.ts';
import type { Labels } from '../../../../base/kube/selecting.ts';
import type { Target } from '../../../../base/model/target.ts';
import { buildCanaryPodLabels } from './copy.ts';
import { findVersionDeployment } from './version-objects.ts';

/** The labels of stable and of the canary, for either their pods or their Services. */
export interface LabelsByVersion {
  readonly stable: Labels;
  readonly canary: Labels;
}

/** The versions that a selector or policy matches. */
export type Coverage = 'both' | 'stable' | 'canary' | 'neither';

export const findLabelCoverage = (
  selects: (labels: Labels) => boolean,
  { stable, canary }: LabelsByVersion,
): Coverage => {
  if (selects(stable)) return selects(canary) ? 'both' : 'stable';
  return selects(canary) ? 'canary' : 'neither';
};

/**
 * Returns the current labels of stable's pods and the future labels of the canary's pods. Returns null if stable does
 * not exist.
 */
export const getPodLabelsByVersion = (cache: ObjectCache, target: Target): LabelsByVersion | null => {
  const stable = findVersionDeployment(cache, target, 'stable');
  if (stable === null) return null;
  const existingCanary = target.existingCanary === null ? null : findVersionDeployment(cache, target, 'canary');
  const canary =
    existingCanary?.labels ?? buildCanaryPodLabels(withReleasedTemplate(stable, target).labels, target.labelOverrides);
  return { stable: stable.labels, canary };
};
