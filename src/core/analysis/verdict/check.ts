// A check looks at one metric for a fault that the comparison of the versions' rates can miss.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';

/** Returns null without a finding. A check can only make a verdict worse. */
export type Check = (rollout: Rollout, spec: PlannedCounter, metric: MetricState) => MetricVerdict | null;

/** True once suspect metrics have used up the time for which they may hold the weight. */
export const hasReachedMaxHold = ({ plan, analysis }: Rollout): boolean =>
  analysis.stepExtensionMs >= plan.timings.noDataTimeoutMs;
