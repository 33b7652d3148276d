// Reports the status codes and routes of both versions, whether or not they affected the verdict.

import { FAILED_KEY, parseCountKey, REQUESTS_KEY } from '../base/model/count-keys.ts';
import type { MetricState } from '../base/model/metric.ts';
import { areCountsComplete } from '../base/model/metric.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { PlannedLatency, PlannedMetric } from '../base/model/planned-metric.ts';
import { isMetricInUse } from '../base/model/query-value.ts';
import {
  addRouteCounts,
  getRouteCount,
  listCountedRoutes,
  type RouteCounts,
  sumMatchingCounts,
  sumOverRoutes,
} from '../base/model/readings.ts';
import {
  computeAssumedProbeShare,
  countRequestsUntilPromotion,
  formatProbeCondition,
  getReportedRouteCounts,
  hasNotableAssumedProbes,
} from '../base/model/reported-counts.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { hasStickySessions } from '../base/model/sticky.ts';
import { isWorker } from '../base/model/worker.ts';
import { isClientAbortStatus, isClientError, isResponseStatus } from '../base/promql/statuses.ts';
import { formatCount, formatNumber, formatRate, formatRatio, quoteRouteLabel } from '../base/util/format.ts';
import type { VersionRole } from '../base/util/units.ts';
import {
  computeAddedLatency,
  computeMeanLatency,
  countExpectedRequests,
  getMsPerHistogramUnit,
  listRouteLatencies,
  RELEVANT_SLOWDOWN,
  wereProbesDisproved,
} from '../core/analysis/figures.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { boldText, type InlineText, inlineCode, inlineText, joinInline, toMarkdown } from './inline.ts';
import { findMetric, listRouteDisplayNames } from './subject.ts';

type CountsByVersion = Readonly<Record<VersionRole, RouteCounts>>;

interface MetricWithCounts {
  readonly spec: PlannedMetric;
  readonly metric: MetricState;
  readonly counts: CountsByVersion;
}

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
 * if it is a `query` whose counters are not read.
 */
export const describeAffectedRoutes = (rollout: Rollout): InlineText | null => {
  const { reason, plan } = rollout;
  const spec = plan.metrics.find(({ name }) => name === reason?.metric);
  if (reason?.code !== 'metric-failed' || spec === undefined || spec.kind === 'measured' || isWorker(plan)) return null;
  const { target } = plan;
  const allRoutesText =
    target.routes.length === 0
      ? inlineCode(`service/${target.service ?? target.deployment}`)
      : joinInline(listRouteDisplayNames(target).map(inlineCode), ', ');
  if (reason.cause === 'unanswered' || reason.cause === 'no-users')
    return inlineText`${allRoutesText}. Requests without a response cannot be broken down by path.`;
  const { state } = findMetric(rollout, spec.name);
  const own = state?.counts && isMetricInUse(rollout, spec.name) ? { spec, metric: state, counts: state.counts } : null;
  // A router's metric has no paths, but another source of the same requests may.
  const other = spec.source === 'router' ? findMetricWithCounts(rollout, spec.kind) : null;
  const shown = [own, other].find((candidate) => candidate != null && hasPaths(candidate));
  if (shown == null) return inlineText`${allRoutesText}. This metric is not broken down by path.`;
  const {
    counts,
    metric: { verdict },
  } = shown;
  const countBadResponses = reason.cause === 'client-errors' ? countRouteNonSuccesses : countRouteFailures;
  const routes =
    shown.spec.kind === 'latency'
      ? describeSlowestRoutes(counts, getMsPerHistogramUnit(shown.spec) ?? 0)
      : describeWorstRoutes(counts, countBadResponses, 0.5);
  // The verdict may name the route already, with its counts at that moment.
  const isSlowRouteNamed = listRouteLatencies(counts, 1).some(({ route }) =>
    reason.text.includes(quoteRouteLabel(route)),
  );
  const isRouteNamed = reason.cause === 'per-route' || verdict.namesRoute || isSlowRouteNamed;
  if (shown === own && isRouteNamed && routes.length <= 1) return null;
  return routes.length === 0 ? inlineText`${allRoutesText}. No path stands out.` : formatTruncatedRouteList(routes);
};

const buildWorstRoutesLine = (counts: CountsByVersion): InlineText | null => {
  const worst = describeWorstRoutes(counts, countRouteNonSuccesses, 3);
  return worst.length === 0
    ? null
    : inlineText`${boldText(inlineText`Worst routes`)}, by 3xx, 4xx and 5xx: ${formatTruncatedRouteList(worst)}`;
};

const listLatencyCaveats = (
  { phase }: Rollout,
  spec: PlannedLatency,
  { counts, metric }: MetricWithCounts,
): readonly (InlineText | null)[] => {
  const unitMs = getMsPerHistogramUnit(spec);
  if (unitMs === null || sumOverRoutes(counts.canary, REQUESTS_KEY) === 0) return [];
  const { canary, stable } = counts;
  const users = countRequestsUntilPromotion(metric, 'canary');
  // Probes are fast, so the canary must be faster even if its users took all the time.
  const canaryMean = computeMeanLatency(canary) / (1 - computeAssumedProbeShare(users));
  const isFaster =
    users.requests >= MIN_SIGNIFICANT_REQUESTS &&
    canaryMean > 0 &&
    computeMeanLatency(stable) >= RELEVANT_SLOWDOWN.gross * canaryMean &&
    (computeMeanLatency(stable) - canaryMean) * unitMs >= 10;
  return [
    metric.sickPod === undefined ? null : inlineText`Stable's latency is counted since its sick pod was left out.`,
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
  { traffic, quality, total }: MetricState,
): InlineText | null => {
  const isCanarySilent = reason?.cause === 'unanswered' || reason?.cause === 'no-users';
  if (traffic === undefined || !areCountsComplete({ quality }) || isCanarySilent) return null;
  if (hasStickySessions(plan.target)) return null;
  const { answered, due } = countExpectedRequests(traffic, plan);
  return isRequestCountUnexpected(answered, due) && answered < 0.75 * due
    ? inlineText`⚠️ The canary served ${formatServedVersusExpected(answered, due)}${formatProbeCondition({ total })}. The others bypass the route, stay on stable through sticky sessions or keep-alive connections, or get no response.`
    : null;
};

/**
 * Warns if the canary served far more requests than its weight explains. Each route is checked too, because a single
 * client usually calls one route and stands out there.
 */
const warnIfCanaryServedTooMany = (
  { phase }: Rollout,
  { responsesByStep = [], quality }: MetricState,
): InlineText | null => {
  if (isPromotedOrPassed(phase) || !areCountsComplete({ quality })) return null;
  const steps = responsesByStep.filter(({ expectedRequests }) => expectedRequests > 0);
  const canary = addRouteCounts(steps.map((step) => step.canary));
  const stable = addRouteCounts(steps.map((step) => step.stable));
  const due = steps.reduce((sum, step) => sum + step.expectedRequests, 0);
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

const describeAssumedProbes = ({ phase }: Rollout, metric: MetricState): InlineText | null => {
  const canary = countRequestsUntilPromotion(metric, 'canary');
  const isServiceIdle = canary.requests + metric.total.stable.requests === 0;
  if (isServiceIdle || !hasNotableAssumedProbes(canary) || wereProbesDisproved(metric.cursors)) return null;
  if (isPromotedOrPassed(phase) && canary.failures === 0) return null;
  return inlineText`Up to ${formatRatio(computeAssumedProbeShare(canary))} of the canary's requests may be health probes, because the metric has no path label. If the app counts probes, they make the canary look better than it is. If it does not, add ${inlineCode('exclude-probes: false')} to its entry of ${inlineCode('metrics')}.`;
};

const hasPaths = ({ counts }: MetricWithCounts): boolean =>
  listCountedRoutes(counts.canary).some((route) => route !== '');

/** Returns the counts of a kind of metric, with paths if a source has them. Only request counters have status codes. */
const findMetricWithCounts = (rollout: Rollout, kind: 'counted' | 'latency'): MetricWithCounts | null => {
  const found: MetricWithCounts[] = [];
  for (const spec of rollout.plan.metrics) {
    if (spec.kind !== kind || (kind === 'counted' && spec.work !== 'requests')) continue;
    const metric = findMetric(rollout, spec.name).state;
    const counts = metric && getReportedRouteCounts(metric);
    if (metric !== undefined && counts !== undefined && isMetricInUse(rollout, spec.name))
      found.push({ spec, metric, counts });
  }
  return found.find(hasPaths) ?? found[0] ?? null;
};

export const renderStatusCodes = (rollout: Rollout): string | null => {
  const { canary = {}, stable = {} } = findMetricWithCounts(rollout, 'counted')?.counts ?? {};
  if (formatStatusDistribution(canary) === '') return null;
  return toMarkdown(
    inlineText`${boldText(inlineText`Status codes`)} over all steps: canary ${formatStatusDistribution(canary)} · stable ${formatStatusDistribution(stable) || 'none'}`,
  );
};

/** Reports the responses that look odd, although they did not decide the verdict. An ordinary release has none. */
export const buildOddResponsesSection = (rollout: Rollout): ReportSection | null => {
  if (rollout.record.finishedAt === null) return null;
  const [errors, latency] = [findMetricWithCounts(rollout, 'counted'), findMetricWithCounts(rollout, 'latency')];
  const lines: (InlineText | null)[] = [];
  if (latency?.spec.kind === 'latency') lines.push(...listLatencyCaveats(rollout, latency.spec, latency));
  if (errors !== null) {
    lines.push(describeAssumedProbes(rollout, errors.metric));
    const areRoutesAlreadyShown = rollout.phase === 'rolled-back' && rollout.reason?.metric === errors.spec.name;
    if (!areRoutesAlreadyShown) lines.push(buildWorstRoutesLine(errors.counts));
    lines.push(warnIfCanaryServedTooFew(rollout, errors.metric) ?? warnIfCanaryServedTooMany(rollout, errors.metric));
  }
  return buildReportSection(
    null,
    lines.map((line) => line && toMarkdown(line)),
  );
};
