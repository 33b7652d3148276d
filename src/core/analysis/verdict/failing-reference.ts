// A failure is often faster than the real work, so a stable that fails many requests makes any canary look slow. The
// canary's latency is then compared with stable's history first.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { isClearlyAbove } from '../questions/whole-service.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';

/** If this share of stable's requests takes no time, an equal canary looks 1.25 times as slow. */
const MIN_DISTORTING_RATIO = 0.2;
/** The canary's share of slow requests may be `times` that of stable's history, or exceed it by `plus`. */
const SLOW_SHARE_LIMIT = { times: 1.5, plus: 0.05 } as const;

/** True if stable's error rate has risen enough to distort its latency, and the canary's is less than half of it. */
const doesOnlyStableFailOften = ({ plan, analysis }: Rollout): boolean =>
  analysis.metrics.some(({ name, total: { canary, stable } }) => {
    const spec = plan.metrics.find((each) => each.name === name);
    // `overload` is the preset's check against stable's history. Without a history, stable is taken never to fail.
    if (spec?.kind !== 'counted' || !isPresetCheckEnabled(spec.signals, 'overload')) return false;
    const [usualRatio = 0] = spec.signals.baselineFailureRatios;
    const { dispersion } = getMetricCalibration(plan.analysis, name);
    const isStableFailing = isClearlyAbove(stable, usualRatio + MIN_DISTORTING_RATIO, dispersion);
    return isStableFailing && computeFailureRatio(canary) < computeFailureRatio(stable) / 2;
  });

/** True if, at any bucket bound, the canary clearly has more slow requests than stable's history allows. */
const isSlowerThanHistory = ({ plan }: Rollout, spec: PlannedCounter, { streams }: MetricState): boolean =>
  streams.some(({ total }, index) => {
    // A latency metric has one stream for each bound, whose "failures" are the requests that are slower than it.
    const usualSlowShare = spec.signals?.baselineFailureRatios[index];
    if (usualSlowShare === undefined) return false;
    const maxSlowShare = Math.max(SLOW_SHARE_LIMIT.times * usualSlowShare, usualSlowShare + SLOW_SHARE_LIMIT.plus);
    return isClearlyAbove(total.canary, maxSlowShare, getMetricCalibration(plan.analysis, spec.name).dispersion);
  });

/** True if comparing this metric with stable would mislead, and stable's history does not show a slow canary. */
export const hasFailingReference = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean =>
  spec.kind === 'latency' &&
  // Such a metric is ignored, but a query's thresholds must still be checked.
  spec.judge === 'comparison' &&
  metric.versionUnderTest === 'canary' &&
  doesOnlyStableFailOften(rollout) &&
  !isSlowerThanHistory(rollout, spec, metric);
