import type { ObjectCache } from '../../../base/kube/objects.ts';
import { bindEndpointPlaceholders, bindEndpointQueryPlaceholders } from '../../../base/model/endpoint-placeholders.ts';
import type { MeasuredSpec, MetricSpec } from '../../../base/model/metric-spec.ts';
import { getStaticPlaceholderValues } from '../../../base/model/placeholder-names.ts';
import { bindPlaceholders, findPlaceholders } from '../../../base/model/placeholders.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { type BoundQuery, type Sample, toScopeSampleName } from '../../../base/model/sample.ts';
import type { Placeholder } from '../../../base/model/spec.ts';
import type { Target } from '../../../base/model/target.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import type { Workload } from '../../../base/ports/workload.ts';
import { mapQueryMatchers } from '../../../base/promql/expression.ts';
import { createLabelMatcher, type LabelMatcher } from '../../../base/promql/matcher.ts';
import { classifyQueryLookback } from '../../../base/promql/ranges.ts';
import { buildScrapeTargetSelectors, hasVectorFallback } from '../../../base/promql/scrape-targets.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { getVersionUnderTest, shortenQueryRanges } from '../../analysis/samples.ts';

const VERSIONS: readonly VersionRole[] = ['stable', 'canary'];

/** A `{{pods}}` value that matches no pod. A version without pods then gets no data, instead of the other version's. */
const NO_PODS_PATTERN = 'canary-rollout-none';

const buildPlaceholderValues = (
  target: Target,
  version: VersionRole,
  pods: string | null,
  windowMs: Ms,
): Readonly<Record<Placeholder, string>> => ({
  ...getStaticPlaceholderValues(target, version),
  pods: pods ?? NO_PODS_PATTERN,
  window: `${Math.max(1, Math.ceil(windowMs / 1000))}s`,
});

/** The raw data to fetch for a `query` metric instead of its value, or null to fetch the value. */
export type RawQueryMode = Pick<
  Extract<BoundQuery, { kind: 'measured' }>,
  'readsRawCounters' | 'readsScrapeTimes'
> | null;

type CommonQueryFields = Pick<BoundQuery, 'metric' | 'version' | 'replicaLabels' | 'podList'>;

const buildMetricQueryForVersion = (
  spec: MetricSpec,
  common: CommonQueryFields,
  fillPlaceholders: (text: string) => string,
  raw: RawQueryMode,
): BoundQuery => {
  const isCanary = common.version === 'canary';
  switch (spec.kind) {
    case 'counted': {
      const { requests, failures } = (isCanary ? spec.canarySelectors : null) ?? spec;
      return { ...common, kind: 'counted', requests: fillPlaceholders(requests), failures: fillPlaceholders(failures) };
    }
    case 'latency': {
      const histogram = (isCanary ? spec.canaryHistogram : null) ?? spec.histogram;
      const { bound, form } = spec;
      return { ...common, kind: 'latency', histogram: fillPlaceholders(histogram), bound, ...(form && { form }) };
    }
    case 'measured':
      return { ...common, kind: 'measured', query: fillPlaceholders(spec.query), ...raw };
  }
};

/** The rollout that metrics are queried for, and the time of the query. */
interface SamplingContext {
  readonly rollout: Rollout;
  readonly now: Ms;
  /**
   * True if the canary may have had traffic before the action began to follow a Flagger or Argo Rollouts release. Older
   * data in a query's range then belongs to this canary.
   */
  readonly hasJoinedLate?: boolean;
}

/**
 * Adds PromQL selectors to a `query` metric. The timestamps of their samples show when the version's pods were scraped.
 * A query with its own fixed range gets no selectors, because scrape times do not show when that range is full of data.
 */
const withScrapeTargetSelectors = (
  query: BoundQuery,
  spec: MetricSpec,
  fillPlaceholders: (text: string) => string,
): BoundQuery => {
  if (query.kind !== 'measured' || spec.kind !== 'measured' || classifyQueryLookback(spec.query) === 'range')
    return query;
  const scrapeTimeSelectors = buildScrapeTargetSelectors(spec.query).map(fillPlaceholders);
  return scrapeTimeSelectors.length > 0 ? { ...query, scrapeTimeSelectors } : query;
};

/**
 * Prometheus needs up to this long to discover and scrape new pods. After that, a version without series may simply be
 * idle.
 */
const DISCOVERY_MS: Ms = 30_000;

const shouldAwaitScrapeTarget = (
  spec: MeasuredSpec,
  version: VersionRole,
  { rollout, now }: SamplingContext,
): boolean =>
  version === getVersionUnderTest(rollout) &&
  spec.onNoData === 'wait' &&
  now - (rollout.stage.verifiedAt ?? rollout.stage.since) <
    Math.min(DISCOVERY_MS, rollout.plan.timings.noDataTimeoutMs / 2) &&
  hasVectorFallback(spec.query);

const withRolloutQueryOptions = (
  query: BoundQuery,
  fillPlaceholders: (text: string) => string,
  during: SamplingContext | undefined,
): BoundQuery => {
  const spec = during?.rollout.plan.metrics.find(({ name }) => name === query.metric);
  if (during === undefined || query.kind !== 'measured' || spec?.kind !== 'measured') return query;
  const cut =
    during.hasJoinedLate === true ? null : shortenQueryRanges(during.rollout, spec, query.version, during.now);
  return {
    ...query,
    ...(cut !== null && {
      shortenedQuery: {
        ...cut,
        query: fillPlaceholders(cut.query),
        cutOffSelectors: cut.cutOffSelectors.map(fillPlaceholders),
      },
    }),
    ...(shouldAwaitScrapeTarget(spec, query.version, during) && { needsScrapedTarget: true }),
    ...((spec.min ?? 0) > 0 && { hasPositiveMin: true }),
  };
};

const NAME_BEFORE_WILDCARD = /\{\{\s*(?:deployment|service)\s*\}\}-?(?:\.|\[[^\]]*-\])[*+]/;

/** For stable, a pattern such as `{{service}}-.*` also matches the canary, whose name begins with stable's. */
const withoutCanarySeries = (query: string, target: Target): string => {
  if (!NAME_BEFORE_WILDCARD.test(query)) return query;
  const [stable, canary] = VERSIONS.map((version) => getStaticPlaceholderValues(target, version));
  const excludeCanary = ({ label, operator, value }: LabelMatcher): readonly LabelMatcher[] => {
    const use = findPlaceholders(value).find(({ name }) => name === 'deployment' || name === 'service');
    const key = use?.name === 'service' ? 'service' : 'deployment';
    // Another alternative of the pattern would be excluded too.
    if (use === undefined || operator !== '=~' || value.includes('|') || !canary?.[key].startsWith(`${stable?.[key]}-`))
      return [];
    return [
      createLabelMatcher(label, '!~', value.slice(0, use.startOffset) + canary[key] + value.slice(use.endOffset)),
    ];
  };
  return mapQueryMatchers(query, (matchers) => [...matchers, ...matchers.flatMap(excludeCanary)]);
};

/** Lists the `scopeQuery` of each metric that is not known to read the canary yet, as a metric of its own. */
const listOpenScopeQueries = (metrics: readonly MetricSpec[], { analysis }: Rollout): readonly MetricSpec[] =>
  metrics.flatMap((spec) => {
    const readsCanary = analysis.metrics.some((metric) => metric.name === spec.name && metric.readsCanary);
    if (spec.kind !== 'measured' || spec.scopeQuery === undefined || readsCanary) return [];
    return { ...spec, name: toScopeSampleName(spec.name), query: spec.scopeQuery };
  });

/** Builds each metric's query once for each version, with the placeholders filled in for that version. */
export const bindMetricQueries = (
  metrics: readonly MetricSpec[],
  workload: Workload,
  cache: ObjectCache,
  target: Target,
  options: {
    readonly windowMs: Ms;
    readonly versions?: readonly VersionRole[];
    readonly rawQueryMode?: RawQueryMode;
    readonly samplingContext?: SamplingContext;
  },
): readonly BoundQuery[] => {
  const pods = workload.podsExpression(cache, target);
  const bindToVersion = (spec: MetricSpec, version: VersionRole): BoundQuery => {
    const values = buildPlaceholderValues(target, version, pods[version], options.windowMs);
    const common = {
      metric: spec.name,
      version,
      ...(spec.source !== undefined && { source: spec.source }),
      replicaLabels: spec.replicaLabels,
      podList: workload.getPodsRef(cache, target, version),
      ...(options.samplingContext && {
        podNames: workload.listPods(cache, target, version).map(({ metadata }) => metadata.name),
      }),
      ...(spec.kind !== 'measured' &&
        spec.signals !== undefined && { probePaths: spec.signals.probes.flatMap(({ route }) => route ?? []) }),
    };
    const metricEndpoint = spec.metricEndpoint && bindEndpointPlaceholders(spec.metricEndpoint, values);
    if (metricEndpoint !== undefined)
      return {
        ...buildMetricQueryForVersion(
          spec,
          common,
          (text) => bindEndpointQueryPlaceholders(metricEndpoint, text, values),
          options.rawQueryMode ?? null,
        ),
        metricEndpoint,
      };
    if (spec.provider !== undefined)
      return {
        ...buildMetricQueryForVersion(spec, common, (text) => text, options.rawQueryMode ?? null),
        provider: { ...spec.provider, values },
      };
    const fillPlaceholders = (text: string): string =>
      bindPlaceholders(version === 'stable' ? withoutCanarySeries(text, target) : text, values);
    const query = withScrapeTargetSelectors(
      buildMetricQueryForVersion(spec, common, fillPlaceholders, options.rawQueryMode ?? null),
      spec,
      fillPlaceholders,
    );
    return withRolloutQueryOptions(query, fillPlaceholders, options.samplingContext);
  };
  const queries = metrics.flatMap((spec) =>
    (options.versions ?? VERSIONS).map((version) => bindToVersion(spec, version)),
  );
  if (options.samplingContext === undefined || options.rawQueryMode != null) return queries;
  const scopeMetrics = listOpenScopeQueries(metrics, options.samplingContext.rollout);
  return [
    ...queries,
    ...bindMetricQueries(scopeMetrics, workload, cache, target, { windowMs: options.windowMs, versions: ['canary'] }),
  ];
};

/**
 * Turns missing data into empty counters for a version that is scaled to zero. It has served no requests, so none are
 * missing.
 */
export const treatScaledToZeroAsIdle = (sample: Sample, metrics: readonly MetricSpec[], isAsleep: boolean): Sample => {
  const { metric, version } = sample;
  const kind = metrics.find(({ name }) => name === metric)?.kind;
  if (!isAsleep || sample.kind !== 'no-data' || kind === undefined || kind === 'measured') return sample;
  return kind === 'latency'
    ? { metric, version, kind: 'buckets', buckets: [] }
    : { metric, version, kind: 'counters', requests: [], failures: [] };
};

/** Names the inputs that this job lacks for querying these metrics, or returns null if it has all of them. */
export const findMissingMetricInputs = (
  source: MetricsProvider | null,
  metrics: readonly PlannedMetric[],
): string | null => {
  const needed = metrics.filter(
    (metric) => metric.origin !== 'added' && !['pods', 'access-log'].includes(metric.source),
  );
  if (needed.length === 0) return null;
  return source === null ? '`prometheus` or `scrape`' : (source.describeMissingInputs?.(needed) ?? null);
};
