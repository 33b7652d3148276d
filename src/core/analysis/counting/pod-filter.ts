import type { Sample } from '../../../base/model/sample.ts';
import type { Target } from '../../../base/model/target.ts';
import { filterSampleSeries } from './new-series.ts';

/**
 * Removes the other version's pods from a sample. A selector such as `pod=~"web.*"` also matches the pods of
 * `web-canary`. If their failures were counted for stable too, they would look like a shared incident or like the
 * service's usual bursts.
 */
export const withoutOtherVersionPods = (
  sample: Sample,
  { deployment, canaryDeployment }: Pick<Target, 'deployment' | 'canaryDeployment'>,
): Sample => {
  const ownName = sample.version === 'stable' ? deployment : canaryDeployment;
  const otherName = sample.version === 'stable' ? canaryDeployment : deployment;
  if (!otherName.startsWith(`${ownName}-`)) return sample;
  return filterSeriesByPod(sample, (pod) => pod?.startsWith(`${otherName}-`) !== true);
};

export const filterSeriesByPod = (sample: Sample, isKept: (pod: string | null) => boolean): Sample =>
  filterSampleSeries(sample, ({ pod }) => isKept(pod));
