// Decides how each `query` metric is measured: from its counters like a preset, or by the metrics provider.

import type { EvidenceSpec } from '../../base/model/metric-spec.ts';
import { hasRelativeThreshold, type MeasuredSpec, type MetricSpec } from '../../base/model/metric-spec.ts';
import { canQuerySeparateVersions, findPlaceholders } from '../../base/model/placeholders.ts';
import {
  IMPLAUSIBLE_LATENCY_SECONDS,
  type QueryFormula,
  type QueryGate,
  queryGateSchema,
} from '../../base/model/query-gate.ts';
import { scaleStatistic } from '../../base/model/query-value.ts';
import { listChecksOffForOwnMetric } from '../../base/model/signals.ts';
import { type RecognisedQuery, recogniseQuery } from '../../base/promql/recognise.ts';
import { listQuerySelectors } from '../../base/promql/selectors.ts';
import { isAlwaysWithin } from '../../base/promql/value-range.ts';
import { EMPTY_SIGNALS } from '../metrics/preset-metrics.ts';
import { countsIncomingRequests, countsJobs } from './counted-work.ts';
import {
  allowCanaryLabels,
  areAllFromOwnPods,
  buildScopeQuery,
  classifyStableOnlySelectors,
  findStablePodLabel,
  hasStablePodSeries,
  isSameForBothVersions,
  isSidecarMetric,
  listSelectorsWithoutErrorFilters,
  replaceNamesWithPlaceholders,
  type SeriesLabels,
  type StableIdentity,
  selectByVersion,
} from './scope.ts';

export interface QueryContext extends StableIdentity {
  /** Returns the labels of the series that a selector matches for stable. */
  readonly listSeries: (selector: string) => Promise<readonly SeriesLabels[]>;
  /** False under Flagger or Argo Rollouts, which do not hold a weight until a value is certain. */
  readonly canHoldWeight: boolean;
  /** True with `load`. A query measures the generated requests too, which the counting of users leaves out. */
  readonly hasGeneratedLoad: boolean;
}

const isPromqlQuery = (metric: MeasuredSpec): boolean =>
  metric.provider === undefined && metric.metricEndpoint === undefined;

const listQuerySeries = async (query: string, { listSeries }: QueryContext): Promise<readonly SeriesLabels[]> =>
  (await Promise.all(listSelectorsWithoutErrorFilters(query).map(listSeries))).flat();

/** Gives a query that names the canary a value for stable too. The query that runs for the canary stays the same. */
export const withCanaryNameAsPlaceholder = async (metric: MetricSpec, context: QueryContext): Promise<MetricSpec> => {
  const { target } = context;
  if (metric.kind !== 'measured' || !isPromqlQuery(metric)) return metric;
  if (!context.canHoldWeight || !isSameForBothVersions(metric, target)) return metric;
  const query = replaceNamesWithPlaceholders(metric.query, target.canaryDeployment, target.canaryService);
  // A query that also names stable compares the versions itself, and would go on doing so at weight 0.
  const namesOnlyCanary = listQuerySelectors(query).every(({ text }) => canQuerySeparateVersions(text, target));
  return namesOnlyCanary && (await listQuerySeries(query, context)).length > 0 ? { ...metric, query } : metric;
};

const buildCounterMetric = (
  metric: MeasuredSpec,
  { formula, requests, failures }: RecognisedQuery,
  series: readonly SeriesLabels[],
  context: QueryContext,
): EvidenceSpec => {
  const { name, dryRun, replicaLabels, valueUnit } = metric;
  // A service with `load` may have no users for the counters to count.
  const onNoData = context.hasGeneratedLoad ? 'ignore' : metric.onNoData;
  const signals = {
    ...EMPTY_SIGNALS,
    podLabel: isSidecarMetric(requests) ? null : findStablePodLabel(series, context),
    disabledChecks: listChecksOffForOwnMetric(metric.disabledChecks),
  };
  const common = {
    ...{ name, onNoData, dryRun, replicaLabels, ceiling: null, floor: null, slo: null },
    ...(countsIncomingRequests(requests, series, context.target) && { signals }),
    gate: { ...pickQueryGate(metric), formula },
  };
  if (failures !== undefined) return { ...common, kind: 'counted', requests, failures };
  let unit = /^[^{]*_seconds_/.test(requests) ? 's' : null;
  if (/^[^{]*_(?:milliseconds|ms)_/.test(requests) || (valueUnit === 'milliseconds' && formula.factor === 1))
    unit ??= 'ms';
  const form = formula.statistic === 'mean' && ({ form: 'summary' } as const);
  return { ...common, kind: 'latency', histogram: requests, bound: formula.bound ?? null, unit, ...form };
};

const pickQueryGate = (metric: MeasuredSpec): QueryGate =>
  Object.fromEntries(Object.entries(metric).filter(([key]) => key in queryGateSchema.shape)) as QueryGate;

const isMeantAsMilliseconds = ({ max, valueUnit, unit, thresholdsWithUnits }: QueryGate): boolean =>
  valueUnit === 'seconds' &&
  unit === null &&
  thresholdsWithUnits?.max === undefined &&
  (max ?? 0) >= IMPLAUSIBLE_LATENCY_SECONDS;

/** True if no version could ever be beyond `min` or `max`. */
const areFixedThresholdsUnreachable = (
  gate: QueryGate,
  formula: QueryFormula | undefined,
  isAboveLastBucket: boolean,
): boolean => {
  const { min, max } = gate;
  if (isAlwaysWithin(gate.query, min, max)) return true;
  if (formula?.statistic === 'failure-ratio' || formula?.statistic === 'slow-ratio')
    return [0, 1]
      .map((ratio) => scaleStatistic(formula, ratio))
      .every((value) => value >= (min ?? value) && value <= (max ?? value));
  // Only a plain quantile is checked against its buckets.
  const isRequestLatency =
    formula?.statistic !== 'quantile' && /(?:request|response|latency|http|rpc)\w*_seconds/.test(gate.query);
  return (min ?? 0) <= 0 && (isAboveLastBucket || (isRequestLatency && isMeantAsMilliseconds(gate)));
};

export const formatQueryKey = (query: string): string => `query: |\n${query.trimEnd().replace(/^/gm, '  ')}`;

const withFlaw = (metric: MeasuredSpec, kind: NonNullable<QueryGate['flaw']>['kind'], query: string): MeasuredSpec => {
  const hasWrongUnit = isMeantAsMilliseconds(metric);
  const lines = [formatQueryKey(query)];
  if (hasWrongUnit) lines.push(`max: ${metric.max}ms`);
  return { ...metric, flaw: { kind, correction: hasWrongUnit || query !== metric.query ? lines.join('\n') : null } };
};

/** Returns a query's counters with stable's series, or null if its value cannot be computed from them. */
const findCounters = async (query: string | null, { listSeries, canHoldWeight }: QueryContext) => {
  const recognised = query === null || !canHoldWeight ? null : recogniseQuery(query);
  if (recognised === null) return null;
  const series = await listSeries(recognised.requests);
  // VictoriaMetrics's own histograms have `vmrange` instead of `le`.
  const isUsable = series.some((labels) => recognised.formula.statistic !== 'quantile' || labels.has('le'));
  return isUsable ? { recognised, series } : null;
};

const planPerVersionQuery = async (
  metric: MeasuredSpec,
  cannotFail: boolean,
  context: QueryContext,
): Promise<MetricSpec> => {
  const gate = cannotFail ? withFlaw(metric, 'cannot-fail', metric.query) : metric;
  const selectsPods = findPlaceholders(metric.query).some(({ name }) => name === 'pods');
  const counters = await findCounters(selectsPods ? allowCanaryLabels(metric.query, context) : metric.query, context);
  if (counters === null || (context.hasGeneratedLoad && !cannotFail)) return gate;
  const counterMetric = buildCounterMetric(gate, counters.recognised, counters.series, context);
  const checksJobs =
    countsJobs(counters.recognised.requests, context.target) && !metric.disabledChecks?.includes('unanswered');
  return counterMetric.signals !== undefined || checksJobs || cannotFail ? counterMetric : gate;
};

/** Unless the pod names decide it, only the canary's first series show whether such a query reads them. */
const planSharedQuery = async (
  metric: MeasuredSpec,
  cannotFail: boolean,
  context: QueryContext,
): Promise<MetricSpec> => {
  const series = await listQuerySeries(metric.query, context);
  const correctedQuery = metric.dryRun ? null : selectByVersion(metric.query, series, context);
  const counters = await findCounters(correctedQuery, context);
  const excludesCanary = context.canHoldWeight && classifyStableOnlySelectors(metric.query, series, context) !== 'none';
  const readsOnlyStable = !metric.dryRun && excludesCanary;
  const flawed = withFlaw(
    metric,
    cannotFail && !readsOnlyStable ? 'cannot-fail' : 'reads-only-stable',
    correctedQuery ?? metric.query,
  );
  const replacement = counters && buildCounterMetric(flawed, counters.recognised, counters.series, context);
  if (replacement !== null && (readsOnlyStable || (cannotFail && replacement.signals?.podLabel != null)))
    return replacement;
  const podLabel = replacement?.signals?.podLabel;
  const readsOnlyOwnPods =
    !context.hasGeneratedLoad && podLabel != null && areAllFromOwnPods(series, podLabel, context);
  const scopeQuery = buildScopeQuery(metric.query, series, context, correctedQuery);
  const isSharedValue = !cannotFail && !excludesCanary && !hasStablePodSeries(series, context);
  return {
    ...(readsOnlyStable || cannotFail ? flawed : metric),
    isSameForBothVersions: true,
    ...(isSharedValue && { isSharedValue }),
    ...(scopeQuery !== '' && { scopeQuery }),
    ...(replacement !== null && { replacement }),
    ...(readsOnlyOwnPods && { readsOnlyOwnPods }),
  };
};

/** True if nothing corrects a gate's flaw, and the flaw is more than a guess from names. */
export const isProvablyBlind = async (
  metric: MetricSpec,
  isAboveLastBucket: boolean,
  context: QueryContext,
): Promise<boolean> => {
  if (metric.kind !== 'measured' || metric.flaw === undefined || metric.replacement !== undefined) return false;
  const { query, min, max, flaw } = metric;
  if (flaw.kind === 'cannot-fail') return isAboveLastBucket || isAlwaysWithin(query, min, max);
  return classifyStableOnlySelectors(query, await listQuerySeries(query, context), context) === 'all';
};

/** Returns a metric as the rollout measures it. Each gate is judged alone, because no other one covers its subject. */
export const planQueryMetric = async (
  metric: MetricSpec,
  isAboveLastBucket: boolean,
  context: QueryContext,
): Promise<MetricSpec> => {
  if (metric.kind !== 'measured') return metric;
  const isShared = isSameForBothVersions(metric, context.target);
  if (!isPromqlQuery(metric)) {
    if (!isShared) return metric;
    const comparesWithItself = !metric.dryRun && (metric.min ?? metric.max) === null;
    return {
      ...(comparesWithItself ? withFlaw(metric, 'cannot-fail', metric.query) : metric),
      isSameForBothVersions: true,
    };
  }
  const cannotFail =
    !metric.dryRun &&
    (isShared || !hasRelativeThreshold(metric)) &&
    areFixedThresholdsUnreachable(metric, recogniseQuery(metric.query)?.formula, isAboveLastBucket);
  return isShared ? planSharedQuery(metric, cannotFail, context) : planPerVersionQuery(metric, cannotFail, context);
};
