import type { Target } from '../rollout/model/plan.ts';
import type { Sample, Series } from '../rollout/model/sample.ts';

/**
 * `pod=~"web.*"` selects the pods of `web-canary` too. Counted for stable as well, their failures would pass for trouble of
 * both versions, and for clumps that are usual.
 */
export const ofOwnPods = (
  sample: Sample,
  { deployment, canaryDeployment }: Pick<Target, 'deployment' | 'canaryDeployment'>,
): Sample => {
  const [own, other] = sample.arm === 'stable' ? [deployment, canaryDeployment] : [canaryDeployment, deployment];
  if (!other.startsWith(`${own}-`)) return sample;
  const isOwn = ({ pod }: Series): boolean => pod?.startsWith(`${other}-`) !== true;
  if (sample.kind === 'buckets')
    return {
      ...sample,
      buckets: sample.buckets.filter(isOwn),
      ...(sample.sums && { sums: sample.sums.filter(isOwn) }),
    };
  return sample.kind === 'counters'
    ? { ...sample, requests: sample.requests.filter(isOwn), failures: sample.failures.filter(isOwn) }
    : sample;
};
