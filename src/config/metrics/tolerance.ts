import type { AskedMetric } from '../../rollout/model/spec.ts';
import type { Ms } from '../../util/units.ts';
import { formatDuration } from '../text/durations.ts';
import type { Warn } from '../text/tree.ts';
import { quote } from '../text/words.ts';

/** `failure-limit` counts anew in each step: where no step has more measurements than that, the worst version passes. */
export const warnOfTolerance = (metrics: readonly AskedMetric[], longestMs: Ms, warn: Warn): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.store !== undefined || metric.dryRun) continue;
    const most = Math.floor(longestMs / metric.everyMs) + 1;
    if (metric.failureLimit < most) continue;
    warn(
      'failure-limit-unreachable',
      `metric ${quote(metric.name)} may let every version pass: \`failure-limit: ${metric.failureLimit}\` counts anew in each step, and one of \`${formatDuration(longestMs)}\` has time for ${most === 1 ? 'one measurement' : `${most} measurements`}; write \`failed-checks: ${metric.failureLimit + 1}\` in its place, with which no step ends while one is bad`,
    );
  }
};
