import type { Sample, Series } from '../../../base/model/sample.ts';
import type { Target } from '../../../base/model/target.ts';

/**
 * Removes the other version's pods from a sample. A selector such as `pod=~"web.*"` also matches the pods of
 * `web-canary`. If their failures were counted for stable too, they would look like a shared incident or like the
 * service's usual bursts.
 */
export const withoutOtherVersionPods = (
  sample: Sample,
  { deployment, canaryDeployment }: Pick<Target, 'deployment' | 'canaryDeployment'>,
): Sample => {
  const [ownName, otherName] =
    sample.version === 'stable' ? [deployment, canaryDeployment] : [canaryDeployment, deployment];
  if (!otherName.startsWith(`${ownName}-`)) return sample;
  const isOwnPodSeries = ({ pod }: Series): boolean => pod?.startsWith(`${otherName}-`) !== true;
  if (sample.kind === 'buckets')
    return {
      ...sample,
      buckets: sample.buckets.filter(isOwnPodSeries),
      ...(sample.sums && { sums: sample.sums.filter(isOwnPodSeries) }),
    };
  return sample.kind === 'counters'
    ? { ...sample, requests: sample.requests.filter(isOwnPodSeries), failures: sample.failures.filter(isOwnPodSeries) }
    : sample;
};
