import { areCountsComplete } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { selectsSomeRoutes } from '../../../base/model/query-value.ts';
import type { Rollout, StepRecord } from '../../../base/model/rollout.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { doSessionsStayOnStable } from '../../../base/model/sticky.ts';
import type { Target } from '../../../base/model/target.ts';
import { updateMetrics, updateRollout } from '../../../base/model/update-rollout.ts';
import { formatNumber, formatWeight } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../base/util/units.ts';
import { listRequestSeries, withoutProbesInHistory } from '../../analysis/history.ts';
import { sumCounterIncreases } from '../../analysis/samples.ts';
import { seemsTotalLower } from '../../analysis/verdicts.ts';

/** The measured rate of requests that reach stable without passing through the route. */
export interface BypassTraffic {
  readonly perSecond: number;
  readonly measuredAtWeight: BasisPoints;
}

/**
 * Fewer requests than this are not reported as bypass traffic, because a few may have started before the weight took
 * effect.
 */
const MIN_BYPASS_REQUESTS = 5;
/**
 * The query for requests that bypass the route looks back at most this far, because older requests say less about the
 * current traffic.
 */
const MAX_LOOKBACK_MS: Ms = 5 * 60_000;

/**
 * Returns the first metric that counts all requests, or null if there is none. Metrics from a provider that reports late,
 * in time buckets, are skipped.
 */
const findRequestCountMetric = ({ metrics }: Plan): PlannedMetric | null =>
  metrics.find(
    (spec) =>
      spec.kind !== 'measured' &&
      spec.source !== 'vendor' &&
      !(spec.origin === 'added' && spec.source === 'router') &&
      !selectsSomeRoutes(spec),
  ) ?? null;

/**
 * Returns the metric to query for requests that bypass the route. It is queried only while stable is being updated and
 * the route sends it no traffic.
 */
export const listBypassMetrics = ({ plan, stage, traffic, promotion }: Rollout): readonly string[] => {
  const isStableUnrouted =
    hasStageFlag(stage, 'awaitsUpdatedStable') && traffic.verified?.canary === ALL_TRAFFIC && !promotion.isUndoing;
  if (!isStableUnrouted || traffic.desired.canary !== ALL_TRAFFIC) return [];
  const metric = findRequestCountMetric(plan);
  return metric === null ? [] : [metric.name];
};

/**
 * Returns the time from which any request to stable must have bypassed the route, because stable has been drained. That
 * is one drain period after the stage began, but at most five minutes ago.
 */
const getBypassTrafficCountingStartTime = ({ stage, plan }: Rollout, now: Ms): Ms =>
  Math.max(stage.since + Math.max(plan.timings.drainMs, plan.timings.settleMs), now - MAX_LOOKBACK_MS);

/**
 * Returns the earliest useful time to query for requests that bypass the route: two scrapes after stable should have
 * drained.
 */
export const getBypassTrafficQueryDueTime = ({ stage, plan }: Rollout): Ms =>
  stage.since +
  Math.max(plan.timings.drainMs, plan.timings.settleMs) +
  2 * Math.max(1_000, plan.timings.counterIntervalMs);

/** Returns the start of the time range in which to query for requests that bypass the route. */
export const getBypassQueryStart = (rollout: Rollout, now: Ms): Ms =>
  Math.min(now, getBypassTrafficCountingStartTime(rollout, now));

/**
 * Records the requests that reached stable although the route sends it no traffic. The new count replaces the previous
 * one, because each query covers the whole time range.
 */
export const recordBypassTraffic = (rollout: Rollout, samples: readonly Sample[], now: Ms): Rollout => {
  const [name] = listBypassMetrics(rollout);
  const sample = samples.find(({ metric, version }) => metric === name && version === 'stable');
  const since = getBypassTrafficCountingStartTime(rollout, now);
  const intervalMs = Math.max(1_000, rollout.plan.timings.counterIntervalMs);
  const rescheduled = updateMetrics(rollout, [name ?? ''], (metric) => ({ ...metric, nextQueryAt: now + intervalMs }));
  const spec = findRequestCountMetric(rollout.plan);
  const series = listRequestSeries(
    sample && withoutProbesInHistory(sample, spec?.kind === 'measured' ? undefined : spec?.signals),
  );
  const points = series.map((counter) => counter.points.filter(([at]) => at >= since));
  const instants = points.flatMap((counterPoints) => counterPoints.map(([at]) => at));
  const ms = instants.length === 0 ? 0 : Math.max(...instants) - Math.min(...instants);
  if (ms < intervalMs) return rescheduled;
  return updateRollout(rescheduled, {
    analysis: {
      bypassedRequests: {
        requests: points.reduce((sum, counterPoints) => sum + sumCounterIncreases(counterPoints), 0),
        ms,
      },
    },
  });
};

/**
 * Estimates the requests per second that bypassed the route during a step. Returns 0 unless stable's share exceeded its
 * weight by more than chance explains.
 */
const estimateRequestRateBypassingRoute = (
  plan: Plan,
  { weight, observedShare, metrics, startedAt, verifiedAt, endedAt }: StepRecord,
): number => {
  const counts = metrics.find(({ name }) => name === findRequestCountMetric(plan)?.name)?.requests ?? null;
  if (counts === null || observedShare === null || verifiedAt === null || endedAt === null) return 0;
  const requests = counts.canary + counts.stable;
  const expectedShare = weight / ALL_TRAFFIC;
  const seconds = (endedAt - verifiedAt) / 1000;
  if (requests === 0 || seconds <= 0 || weight === ALL_TRAFFIC) return 0;
  const share = observedShare / ALL_TRAFFIC;
  const scrapes = Math.max(1, (seconds * 1000) / Math.max(1_000, plan.timings.counterIntervalMs));
  // The same tolerance is used by `checkObservedShare` for a canary share that is too high.
  const tolerance =
    Math.max(0.03, 4 * Math.sqrt((expectedShare * (1 - expectedShare)) / requests)) +
    (1.5 * expectedShare * (1 - expectedShare)) / scrapes;
  if (share >= expectedShare - tolerance) return 0;
  // The request count is divided by the step's whole duration, because counting starts before the step's weight is
  // confirmed.
  return (requests * (1 - share / expectedShare)) / ((endedAt - startedAt) / 1000);
};

/**
 * Returns the traffic that bypassed the route. Returns null if none was seen, if no metric counts requests, or if it
 * cannot be told from sessions that the route keeps on stable.
 */
export const findBypassTraffic = (rollout: Rollout): BypassTraffic | null => {
  const { plan, record } = rollout;
  const { bypassedRequests, metrics } = rollout.analysis;
  const metric = metrics.find(({ name }) => name === findRequestCountMetric(plan)?.name);
  if (plan.capabilities.splitUnit === 'pods' || metric === undefined || !areCountsComplete(metric)) return null;
  if (bypassedRequests !== null) {
    if (bypassedRequests.requests < MIN_BYPASS_REQUESTS || doSessionsStayOnStable(plan.target, ALL_TRAFFIC))
      return null;
    return { perSecond: bypassedRequests.requests / (bypassedRequests.ms / 1000), measuredAtWeight: ALL_TRAFFIC };
  }
  const lastPassedStep = record.steps.findLast(({ verdict }) => verdict === 'passed');
  if (lastPassedStep === undefined || doSessionsStayOnStable(plan.target, lastPassedStep.weight)) return null;
  // The canary's share is also low if it loses requests. They bypassed the route only if stable's count has them.
  if (seemsTotalLower(rollout, metric)) return null;
  const perSecond = estimateRequestRateBypassingRoute(plan, lastPassedStep);
  return perSecond === 0 ? null : { perSecond, measuredAtWeight: lastPassedStep.weight };
};

/** Builds the warning about requests that bypassed the route and reached stable. Returns null if none were seen. */
export const describeBypassTraffic = (rollout: Rollout): string | null => {
  const bypass = findBypassTraffic(rollout);
  if (bypass === null) return null;
  const rate = `${formatNumber(Number(bypass.perSecond.toPrecision(2)), '')} requests/s`;
  if (rollout.plan.target.selectors !== undefined)
    return `${rate} still reached stable after the selector switch, on open connections or through another Service. These clients got the new version only when stable was updated. The figure includes health checks if the metric counts them`;
  const explanation =
    bypass.measuredAtWeight === ALL_TRAFFIC
      ? 'bypassed the route and reached stable while the canary weight was 100%'
      : `bypassed the route and reached stable, in addition to its weight of ${formatWeight(ALL_TRAFFIC - bypass.measuredAtWeight)}`;
  return `${rate} ${explanation}. These requests were not split, and got the new version only when stable was updated. The figure includes health checks if the metric counts them`;
};

const formatAllRouteTrafficPhrase = ({ routes, selectors }: Target): string => {
  if (routes.length === 0 || selectors !== undefined) return 'all traffic on the Service';
  return routes.length === 1 ? 'all traffic on the route' : 'all traffic on the routes';
};

/**
 * Returns the phrase for a weight of 100% in a plan. It is "all traffic", or "all traffic on the route" if another path
 * reaches stable's pods.
 */
export const formatPlanAllTrafficPhrase = ({
  bypassingObjects,
  target,
}: Pick<Plan, 'bypassingObjects' | 'target'>): string =>
  bypassingObjects.length === 0 ? 'all traffic' : formatAllRouteTrafficPhrase(target);

/**
 * Returns the phrase for a weight of 100% in a running rollout. It is "all traffic on the route" if requests are known
 * to bypass the route.
 */
export const formatAllTrafficPhrase = (rollout: Rollout): string =>
  findBypassTraffic(rollout) === null
    ? formatPlanAllTrafficPhrase(rollout.plan)
    : formatAllRouteTrafficPhrase(rollout.plan.target);
