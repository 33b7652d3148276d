// Reports the status codes, routes and latency of both versions, whether or not they affected the verdict.

import { FAILED_KEY, LATENCY_SUM_KEY, parseCountKey, REQUESTS_KEY, toSlowCountKey } from '../base/model/count-keys.ts';
import type { MetricState } from '../base/model/metric.ts';
import type { LatencySpec } from '../base/model/metric-spec.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import {
  addRouteCounts,
  getRouteCount,
  listCountedBounds,
  listCountedRoutes,
  type RouteCounts,
  sumMatchingCounts,
  sumOverRoutes,
} from '../base/model/readings.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { hasStickySessions } from '../base/model/sticky.ts';
import { isClientAbortStatus, isClientError, isResponseStatus } from '../base/promql/statuses.ts';
import { formatCount, formatNumber, formatRate, formatRatio } from '../base/util/format.ts';
import type { VersionRole } from '../base/util/units.ts';
import {
  computeAddedLatency,
  countExpectedRequests,
  getMsPerHistogramUnit,
  listRouteLatencies,
  RELEVANT_SLOWDOWN,
} from '../core/analysis/figures.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { boldText, type InlineText, inlineCode, inlineText, joinInline, toMarkdown } from './inline.ts';
import { listRouteDisplayNames } from './subject.ts';

type CountsByVersion = Readonly<Record<VersionRole, RouteCounts>>;

const MAX_STATUSES_SHOWN = 5;
const MAX_ROUTES_SHOWN = 3;
/**
 * The fewest requests on which the report bases a difference between canary and stable. With fewer, the difference
 * could be chance.
 */
const MIN_SIGNIFICANT_REQUESTS = 20;

const formatStatusDistribution = (counts: RouteCounts): string => {
  const statuses = [...new Set(Object.keys(counts).map((key) => parseCountKey(key)[0]))].filter(isResponseStatus);
  const statusCounts = statuses
    .map((status) => ({ status, count: sumOverRoutes(counts, status) }))
    .filter(({ count }) => count > 0);
  return statusCounts
    .sort((a, b) => b.count - a.count)
    .slice(0, MAX_STATUSES_SHOWN)
    .map(({ status, count }) => {
      const name = isClientAbortStatus(status) ? `${status} no response` : status;
      return `${name} (${formatRatio(count / sumOverRoutes(counts, REQUESTS_KEY))})`;
    })
    .join(', ');
};

const describeStatusCodes = ({ canary, stable }: CountsByVersion): InlineText | null =>
  formatStatusDistribution(canary) === ''
    ? null
    : inlineText`${boldText(inlineText`Status codes`)} over all steps: canary ${formatStatusDistribution(canary)} · stable ${formatStatusDistribution(stable) || 'none'}`;

type RouteCounter = (counts: RouteCounts, route: string) => number;

const countRouteFailures: RouteCounter = (counts, route) => getRouteCount(counts, FAILED_KEY, route);
const countRouteNonSuccesses: RouteCounter = (counts, route) =>
  sumMatchingCounts(
    counts,
    (countName, countRoute) => countRoute === route && (countName === FAILED_KEY || isClientError(countName)),
  );

/**
 * Describes the HTTP routes on which the canary fails more than stable, worst first. To be listed, a route needs at
 * least `minExcess` more errors than twice the number expected at stable's error rate.
 */
const describeWorstRoutes = (
  { canary, stable }: CountsByVersion,
  count: RouteCounter,
  minExcess: number,
): readonly InlineText[] => {
  const countRequests: RouteCounter = (counts, route) => getRouteCount(counts, REQUESTS_KEY, route);
  const formatRouteRate = (counts: RouteCounts, route: string): string =>
    countRequests(counts, route) === 0 ? 'no requests' : formatRate(count(counts, route), countRequests(counts, route));
  const estimateErrorsAtStableRate = (route: string): number =>
    (count(stable, route) / Math.max(1, countRequests(stable, route))) * countRequests(canary, route);
  return listCountedRoutes(canary)
    .map((route) => ({ route, excess: count(canary, route) - 2 * estimateErrorsAtStableRate(route) }))
    .filter(({ route, excess }) => route !== '' && excess >= minExcess)
    .sort((a, b) => b.excess - a.excess)
    .map(
      ({ route }) =>
        inlineText`${inlineCode(route)} canary ${formatRouteRate(canary, route)}, stable ${formatRouteRate(stable, route)}`,
    );
};

/**
 * Describes the routes whose mean latency is clearly higher on the canary, ordered by the total time that users lost.
 */
const describeSlowestRoutes = (counts: CountsByVersion, unitMs: number): readonly InlineText[] => {
  const formatMean = (mean: number): string => formatNumber(Number((unitMs * mean).toPrecision(2)), 'ms');
  const { factor, ms } = RELEVANT_SLOWDOWN;
  return listRouteLatencies(counts, 1)
    .filter(({ route }) => route !== '')
    .filter(
      ({ canaryMean, stableMean }) => canaryMean >= factor * stableMean && unitMs * (canaryMean - stableMean) >= ms,
    )
    .sort((a, b) => computeAddedLatency(b) - computeAddedLatency(a))
    .map(
      ({ route, canaryMean, stableMean }) =>
        inlineText`${inlineCode(route)} mean latency canary ${formatMean(canaryMean)}, stable ${formatMean(stableMean)}`,
    );
};

const formatTruncatedRouteList = (routes: readonly InlineText[]): InlineText => {
  const overflowNote =
    routes.length > MAX_ROUTES_SHOWN ? [inlineText`and ${routes.length - MAX_ROUTES_SHOWN} more`] : [];
  return joinInline([...routes.slice(0, MAX_ROUTES_SHOWN), ...overflowNote], ' · ');
};

/**
 * Describes the HTTP routes on which the metric that caused a rollback is worse. Returns null if no metric failed, or
 * if it is a `query` metric with thresholds.
 */
export const describeAffectedRoutes = ({ reason, plan, analysis }: Rollout): InlineText | null => {
  const spec = plan.metrics.find(({ name }) => name === reason?.metric);
  if (reason?.code !== 'metric-failed' || spec === undefined || spec.kind === 'measured') return null;
  const { target } = plan;
  const allRoutesText =
    target.routes.length === 0
      ? inlineCode(`service/${target.service ?? target.deployment}`)
      : joinInline(listRouteDisplayNames(target).map(inlineCode), ', ');
  if (reason.cause === 'unanswered' || reason.cause === 'no-users')
    return inlineText`${allRoutesText}. Requests without a response cannot be broken down by path.`;
  const counts = analysis.metrics.find(({ name }) => name === spec.name)?.counts;
  if (counts === undefined || listCountedRoutes(counts.canary).every((route) => route === ''))
    return inlineText`${allRoutesText}. This metric is not broken down by path.`;
  const countBadResponses = reason.cause === 'client-errors' ? countRouteNonSuccesses : countRouteFailures;
  const routes =
    spec.kind === 'latency'
      ? describeSlowestRoutes(counts, getMsPerHistogramUnit(spec) ?? 0)
      : describeWorstRoutes(counts, countBadResponses, 0.5);
  return routes.length === 0 ? inlineText`${allRoutesText}. No path stands out.` : formatTruncatedRouteList(routes);
};

const buildWorstRoutesLine = (counts: CountsByVersion): InlineText | null => {
  const worst = describeWorstRoutes(counts, countRouteNonSuccesses, 3);
  return worst.length === 0
    ? null
    : inlineText`${boldText(inlineText`Worst routes`)}, by 3xx, 4xx and 5xx: ${formatTruncatedRouteList(worst)}`;
};

/**
 * Interpolates a quantile as `histogram_quantile` does. In the first and last bucket only one end is known, so the
 * result is "under" or "over" that bound.
 */
const formatHistogramQuantile = (counts: RouteCounts, rank: number, unitMs: number): string => {
  const slowerRequests = (1 - rank) * sumOverRoutes(counts, REQUESTS_KEY);
  const bounds = listCountedBounds(counts).map((bound) => ({
    bound: bound * unitMs,
    above: sumOverRoutes(counts, toSlowCountKey(bound)),
  }));
  const index = bounds.findIndex(({ above }) => above <= slowerRequests);
  const [lower, upper] = index < 0 ? [bounds.at(-1), undefined] : [bounds[index - 1], bounds[index]];
  if (upper === undefined) return `over ${formatNumber(lower?.bound ?? 0, 'ms')}`;
  if (lower === undefined) return `under ${formatNumber(upper.bound, 'ms')}`;
  const fraction = (lower.above - slowerRequests) / (lower.above - upper.above);
  return formatNumber(Number((lower.bound + fraction * (upper.bound - lower.bound)).toPrecision(2)), 'ms');
};

const hasBuckets = (counts: RouteCounts): boolean => listCountedBounds(counts).length > 0;

/**
 * Formats one version's latency quantile over the rollout. Returns null if it had no requests, or if the histogram
 * has no buckets or no known unit.
 */
export const formatLatencyQuantile = (spec: LatencySpec, counts: RouteCounts, rank: number): string | null => {
  const unitMs = getMsPerHistogramUnit(spec);
  return unitMs === null || sumOverRoutes(counts, REQUESTS_KEY) === 0 || !hasBuckets(counts)
    ? null
    : formatHistogramQuantile(counts, rank, unitMs);
};

const computeMeanLatency = (counts: RouteCounts): number =>
  sumOverRoutes(counts, LATENCY_SUM_KEY) / sumOverRoutes(counts, REQUESTS_KEY);

const formatLatencySummary = (counts: RouteCounts, unitMs: number): string => {
  if (sumOverRoutes(counts, REQUESTS_KEY) === 0) return 'no requests';
  const figures: string[] = [];
  if (hasBuckets(counts)) {
    const p99 = formatHistogramQuantile(counts, 0.99, unitMs);
    const p50 = formatHistogramQuantile(counts, 0.5, unitMs);
    // If even p99 is in the histogram's first bucket, p50 would only repeat that bucket's bound.
    if (!p99.startsWith('under')) figures.push(`p50 ${p50}`);
    figures.push(`p99 ${p99}`);
  }
  const meanMs = computeMeanLatency(counts) * unitMs;
  if (meanMs > 0) figures.push(`mean ${formatNumber(Number(meanMs.toPrecision(2)), 'ms')}`);
  return figures.join(', ');
};

const describeLatencyComparison = (
  { phase }: Rollout,
  spec: LatencySpec,
  { counts, sickPod }: MetricState,
): readonly (InlineText | null)[] => {
  const unitMs = getMsPerHistogramUnit(spec);
  if (unitMs === null || counts === undefined || sumOverRoutes(counts.canary, REQUESTS_KEY) === 0) return [];
  const { canary, stable } = counts;
  const isFaster =
    sumOverRoutes(canary, REQUESTS_KEY) >= MIN_SIGNIFICANT_REQUESTS &&
    computeMeanLatency(canary) > 0 &&
    computeMeanLatency(stable) >= RELEVANT_SLOWDOWN.gross * computeMeanLatency(canary) &&
    (computeMeanLatency(stable) - computeMeanLatency(canary)) * unitMs >= 10;
  const stableLabel = sickPod === undefined ? inlineText`stable` : inlineText`stable, since its sick pod was left out,`;
  return [
    inlineText`${boldText(inlineText`Latency`)} over all steps: canary ${formatLatencySummary(canary, unitMs)} · ${stableLabel} ${formatLatencySummary(stable, unitMs)}`,
    isFaster && isPromotedOrPassed(phase)
      ? inlineText`⚠️ The canary is much faster than stable. The cause may be a cache, or empty responses. Check what it returns.`
      : null,
  ];
};

const isRequestCountUnexpected = (served: number, expectedCount: number): boolean =>
  Math.abs(served - expectedCount) >= Math.max(MIN_SIGNIFICANT_REQUESTS, 4 * Math.sqrt(expectedCount));

const formatServedVersusExpected = (served: number, expectedCount: number): string =>
  `${formatCount(served)} requests instead of about ${formatCount(expectedCount)}`;

const warnIfCanaryServedTooFew = (
  { plan, reason }: Rollout,
  { traffic, hasCounterDrop }: MetricState,
): InlineText | null => {
  const isCanarySilent = reason?.cause === 'unanswered' || reason?.cause === 'no-users';
  if (traffic === undefined || hasCounterDrop === true || isCanarySilent) return null;
  if (hasStickySessions(plan.target)) return null;
  const { answered, due } = countExpectedRequests(traffic, plan);
  return isRequestCountUnexpected(answered, due) && answered < 0.75 * due
    ? inlineText`⚠️ The canary served ${formatServedVersusExpected(answered, due)}. The others bypass the route, stay on stable through sticky sessions or keep-alive connections, or get no response.`
    : null;
};

/**
 * Warns if the canary served far more requests than its weight explains. Each route is checked too, because a single
 * client usually calls one route and stands out there.
 */
const warnIfCanaryServedTooMany = (
  { phase }: Rollout,
  { responsesByStep = [], hasCounterDrop }: MetricState,
): InlineText | null => {
  if (isPromotedOrPassed(phase) || hasCounterDrop === true) return null;
  const [canary, stable] = [
    addRouteCounts(responsesByStep.map((step) => step.canary)),
    addRouteCounts(responsesByStep.map((step) => step.stable)),
  ];
  const due = responsesByStep.reduce((sum, step) => sum + step.expectedRequests, 0);
  const routeCounts = listCountedRoutes(stable)
    .filter((route) => route !== '')
    .map((route) => ({
      where: inlineText` on ${inlineCode(route)}`,
      answered: getRouteCount(canary, REQUESTS_KEY, route),
      due: (due * getRouteCount(stable, REQUESTS_KEY, route)) / sumOverRoutes(stable, REQUESTS_KEY),
    }));
  const excess = [{ where: inlineText``, answered: sumOverRoutes(canary, REQUESTS_KEY), due }, ...routeCounts].find(
    (candidate) =>
      isRequestCountUnexpected(candidate.answered, candidate.due) && candidate.answered > 1.25 * candidate.due,
  );
  return excess === undefined
    ? null
    : inlineText`⚠️ The canary served ${formatServedVersusExpected(excess.answered, excess.due)}${excess.where}. A single client with a keep-alive connection may have caused the failures.`;
};

/**
 * Builds the report section on status codes, routes and latency. They come from the first error-rate metric of a
 * preset, and from the first latency metric.
 */
export const buildResponseBreakdownSection = (rollout: Rollout): ReportSection | null => {
  if (rollout.record.finishedAt === null) return null;
  const metricsWithCounts = rollout.plan.metrics.flatMap((spec) => {
    const metric = rollout.analysis.metrics.find(({ name }) => name === spec.name);
    return metric?.counts === undefined ? [] : [{ spec, metric, counts: metric.counts }];
  });
  const errorMetric = metricsWithCounts.find(({ spec }) => spec.kind === 'counted' && spec.signals !== undefined);
  const latencyMetric = metricsWithCounts.find(({ spec }) => spec.kind === 'latency');
  const areRoutesAlreadyShown = rollout.phase === 'rolled-back' && rollout.reason?.metric === errorMetric?.spec.name;
  const lines: (InlineText | null)[] = [];
  if (errorMetric !== undefined) {
    lines.push(describeStatusCodes(errorMetric.counts));
    if (!areRoutesAlreadyShown) lines.push(buildWorstRoutesLine(errorMetric.counts));
  }
  if (latencyMetric?.spec.kind === 'latency')
    lines.push(...describeLatencyComparison(rollout, latencyMetric.spec, latencyMetric.metric));
  if (errorMetric !== undefined)
    lines.push(
      warnIfCanaryServedTooFew(rollout, errorMetric.metric) ?? warnIfCanaryServedTooMany(rollout, errorMetric.metric),
    );
  // These items use `*` as their bullet, unlike the list above them in the report. Markdown would merge two adjacent
  // lists with the same bullet.
  const bullets = lines.filter((line) => line !== null).map((line) => `* ${toMarkdown(line)}`);
  return buildReportSection(null, [bullets.join('\n')]);
};
