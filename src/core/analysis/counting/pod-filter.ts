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
  return filterSeriesByPod(sample, (pod) => pod?.startsWith(`${otherName}-`) !== true);
};

export const filterSeriesByPod = (sample: Sample, isKept: (pod: string | null) => boolean): Sample => {
  const isKeptSeries = ({ pod }: Series): boolean => isKept(pod);
  if (sample.kind === 'buckets')
    return {
      ...sample,
      buckets: sample.buckets.filter(isKeptSeries),
      ...(sample.sums && { sums: sample.sums.filter(isKeptSeries) }),
    };
  return sample.kind === 'counters'
    ? { ...sample, requests: sample.requests.filter(isKeptSeries), failures: sample.failures.filter(isKeptSeries) }
    : sample;
};
