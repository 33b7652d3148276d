// Decides when each metric is queried, and for which time range.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { SampleRequest } from '../../../base/model/sample.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import type { Ms } from '../../../base/util/units.ts';
import { getMinRateWindowMs } from '../../analysis/timing.ts';
import { isBaselineStep, usesStableBaseline } from '../../analysis/verdicts.ts';
import { getBypassQueryStart, getBypassTrafficQueryDueTime, listBypassMetrics } from './bypass-traffic.ts';
import { getDrainQueryDueTime, getDrainQueryRangeStart, shouldReadDrainCounters } from './drain-counters.ts';
import { getCurrentPlannedStep } from './phases/progressing.ts';
import { isAwaitingQueryScope } from './query-scope.ts';
import {
  getMeasurementDueTime,
  getScrapeQueryTime,
  getScrapeTimeQueryRangeStart,
  shouldLimitQueryToCurrentWeight,
} from './scrapes.ts';
import { lacksEndOfStepSample } from './step-gate.ts';

/** The time at which a metric must next be queried. */
interface MetricDueTime {
  readonly name: string;
  readonly dueAt: Ms;
}

const getMetricDueTime = (rollout: Rollout, spec: PlannedMetric, state: MetricState): Ms => {
  if (spec.kind !== 'measured')
    return lacksEndOfStepSample(rollout, state)
      ? Math.min(state.nextQueryAt, rollout.stage.countedUntil)
      : state.nextQueryAt;
  if (shouldReadDrainCounters(rollout)) return Math.max(state.nextQueryAt, getDrainQueryDueTime(rollout));
  if (isAwaitingQueryScope(rollout, spec, state)) return state.nextQueryAt;
  const { verifiedAt } = rollout.stage;
  if (verifiedAt === null || !hasStageFlag(rollout.stage, 'hasConstantWeight')) return Number.POSITIVE_INFINITY;
  return Math.max(state.nextQueryAt, getMeasurementDueTime(rollout, spec, state, verifiedAt));
};

/** Returns, for each `query` metric, when to check which pods the provider has scraped at the new weight. */
const listScrapeTimeQueryDueTimes = (rollout: Rollout): readonly MetricDueTime[] => {
  const { stage, observation } = rollout;
  if (stage.verifiedAt === null || !hasStageFlag(stage, 'hasConstantWeight') || observation === null) return [];
  if (isBaselineStep(rollout) || listBypassMetrics(rollout).length > 0) return [];
  const dueTimes: MetricDueTime[] = [];
  for (const spec of rollout.plan.metrics) {
    const state = rollout.analysis.metrics.find(({ name }) => name === spec.name);
    if (spec.kind !== 'measured' || state === undefined) continue;
    dueTimes.push({ name: spec.name, dueAt: getScrapeQueryTime(rollout, spec, state, stage.verifiedAt) });
  }
  return dueTimes;
};

const listMetricDueTimes = (rollout: Rollout): readonly MetricDueTime[] => {
  // No metric is queried until a poll of the cluster has listed the pods, which the queries need. Right after a
  // takeover, there has been no such poll.
  if (rollout.observation === null) return [];
  const hasHadRequests = rollout.traffic.firstTrafficAt !== null || rollout.traffic.desired.mirror > 0;
  if (!hasHadRequests && !isBaselineStep(rollout)) return [];
  const bypassMetrics = listBypassMetrics(rollout);
  if (bypassMetrics.length === 0 && getStageProperties(rollout.stage).metricsMode === 'off') return [];

  const dueTimes: MetricDueTime[] = [];
  for (const spec of rollout.plan.metrics) {
    const state = rollout.analysis.metrics.find(({ name }) => name === spec.name);
    if (state === undefined || (isBaselineStep(rollout) && !usesStableBaseline(rollout, spec))) continue;
    if (bypassMetrics.length === 0) dueTimes.push({ name: spec.name, dueAt: getMetricDueTime(rollout, spec, state) });
    else if (bypassMetrics.includes(spec.name))
      dueTimes.push({ name: spec.name, dueAt: Math.max(state.nextQueryAt, getBypassTrafficQueryDueTime(rollout)) });
  }
  return dueTimes;
};

/** Lists every time at which a query for a metric's values, or for its scrape times, is due. */
export const listQueryWakeUpTimes = (rollout: Rollout): readonly Ms[] =>
  [...listMetricDueTimes(rollout), ...listScrapeTimeQueryDueTimes(rollout)].map(({ dueAt }) => dueAt);

const selectDueMetrics = (dueTimes: readonly MetricDueTime[], now: Ms): readonly string[] =>
  dueTimes.filter(({ dueAt }) => dueAt <= now).map(({ name }) => name);

const findDueScrapeTimeQuery = (rollout: Rollout, now: Ms): SampleRequest | null => {
  const metrics = selectDueMetrics(listScrapeTimeQueryDueTimes(rollout), now);
  if (metrics.length === 0) return null;
  const { minWindowMs } = rollout.plan.timings;
  return { metrics, windowMs: minWindowMs, from: getScrapeTimeQueryRangeStart(rollout, now), readsScrapeTimes: true };
};

/** Returns the query to send now, or null if none is due. A metric's values take priority over its scrape times. */
export const findDueMetricsQuery = (rollout: Rollout, now: Ms): SampleRequest | null => {
  const metrics = selectDueMetrics(listMetricDueTimes(rollout), now);
  if (metrics.length === 0) return findDueScrapeTimeQuery(rollout, now);
  const { minWindowMs } = rollout.plan.timings;
  if (listBypassMetrics(rollout).length > 0)
    return { metrics, windowMs: minWindowMs, from: getBypassQueryStart(rollout, now) };
  if (shouldReadDrainCounters(rollout))
    return { metrics, windowMs: minWindowMs, from: getDrainQueryRangeStart(rollout) };

  const interval = rollout.step >= 0 ? getCurrentPlannedStep(rollout).intervalMs : minWindowMs;
  const weightAgeMs = now - (rollout.stage.verifiedAt ?? now);
  const needsCurrentWeightOnly = rollout.plan.metrics.some(
    (spec) => metrics.includes(spec.name) && shouldLimitQueryToCurrentWeight(rollout, spec),
  );
  const shortestWindowMs = needsCurrentWeightOnly ? 0 : getMinRateWindowMs(rollout.plan);
  const windowMs = Math.min(Math.max(weightAgeMs, shortestWindowMs), Math.max(interval, minWindowMs));
  const sampleTimes = rollout.analysis.metrics
    .filter(({ name }) => metrics.includes(name))
    .flatMap(({ sampledAt, uncountedSince }) => [
      sampledAt ?? rollout.stage.since,
      uncountedSince?.canary,
      uncountedSince?.stable,
    ])
    .filter((at) => at != null);
  return { metrics, windowMs, from: Math.min(...sampleTimes) - minWindowMs };
};
