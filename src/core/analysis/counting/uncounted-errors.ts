// Catches a broken canary whose errors the metric's `failures` selector misses. That selector may name a metric that is
// not exported, or leave out a status. The 5xx responses among the `requests` series still reveal those errors.

import type { MetricState, UncountedErrors } from '../../../base/model/metric.ts';
import { findPlaceholders } from '../../../base/model/placeholders.ts';
import type { PlannedErrors, PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import { listExpressionSelectors, parsePromql, type SelectorExpression } from '../../../base/promql/expression.ts';
import { classifyStatusMatcher, isServerError } from '../../../base/promql/statuses.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { getVersionUnderTest, type SampleLookup } from './metric-state.ts';
import { getLastPointTime, listRequestSeries } from './new-series.ts';

/**
 * True if one of the team's metrics already checks 5xx responses: a preset, a `failures` selector that matches them, or
 * a query that tells successes from failures by their status. A dry run cannot stop the release, and an added source
 * is not the team's, so neither counts.
 */
const checksServerErrorStatuses = (spec: PlannedMetric): boolean => {
  if (spec.dryRun || spec.kind === 'latency') return false;
  if (spec.origin === 'preset') return true;
  if (spec.origin === 'added') return false;
  const selectors = listExpressionSelectors(parsePromql(spec.kind === 'counted' ? spec.failures : spec.query));
  const outcomes = selectors.flatMap(({ matchers }) => matchers.map(classifyStatusMatcher));
  // A query may compute a success rate, which 5xx responses lower just as well.
  return outcomes.includes('failures') || (spec.kind === 'measured' && outcomes.includes('successes'));
};

const parseFirstSelector = (text: string): SelectorExpression | undefined =>
  listExpressionSelectors(parsePromql(text))[0];

/**
 * Adds the 5xx responses of this poll that the team's own `failures` selector did not count, from the canary's first
 * traffic until stable is updated. Nothing is stored before the first one, or if another metric checks 5xx responses.
 */
export const trackUncountedServerErrors = (
  rollout: Rollout,
  metric: MetricState,
  spec: PlannedMetric,
  getSample: SampleLookup,
): MetricState => {
  const { firstTrafficAt } = rollout.traffic;
  // Only the `counters` origin has a `failures` selector that the team wrote. A vendor's is not PromQL.
  if (spec.kind !== 'counted' || spec.origin !== 'counters' || spec.source === 'vendor') return metric;
  if (firstTrafficAt === null || getVersionUnderTest(rollout) !== 'canary') return metric;
  const since = firstTrafficAt + rollout.plan.analysis.ignoreFirstMs;
  const selectSeries = chooseErrorSelection(spec, getSample);
  const none = { errors: 0, countedFailures: 0, until: since };
  const updateVersion = (version: VersionRole): UncountedErrors =>
    addUncountedErrors(metric.uncountedErrors?.[version] ?? none, getSample(version), selectSeries);
  const uncountedErrors = { canary: updateVersion('canary'), stable: updateVersion('stable') };
  const hasNoErrors = uncountedErrors.canary.errors + uncountedErrors.stable.errors === 0;
  if (hasNoErrors) return metric;
  const isCovered = rollout.plan.metrics.some((other) => other.name !== spec.name && checksServerErrorStatuses(other));
  return isCovered ? metric : { ...metric, uncountedErrors };
};

/** Picks the series whose increases are added to `errors` and to `countedFailures`. */
type ErrorSelection = (
  sample: Extract<Sample, { kind: 'counters' }>,
) => Record<'errors' | 'countedFailures', readonly Series[]>;

const isServerErrorSeries = ({ id }: Series): boolean =>
  [...parseSeriesLabels(id)].some((label) => isServerError(...label));

/** Adds the increases of one version's selected series since the last poll. */
const addUncountedErrors = (
  before: UncountedErrors,
  sample: Sample | undefined,
  selectSeries: ErrorSelection,
): UncountedErrors => {
  if (sample?.kind !== 'counters') return before;
  const podStarts = findFirstScrapeByPod(sample.requests);
  const sumIncreases = (seriesList: readonly Series[]): number =>
    sumBy(seriesList, (series) => computeIncreaseSince(series, before.until, podStarts.get(series.pod)));
  const { errors, countedFailures } = selectSeries(sample);
  return {
    errors: before.errors + sumIncreases(errors),
    countedFailures: before.countedFailures + sumIncreases(countedFailures),
    until: Math.max(before.until, getLastPointTime(sample.requests)),
  };
};

/**
 * If `failures` and `requests` use the same metric, selects the 5xx series that `failures` neither counts nor excludes
 * on purpose. Otherwise their series cannot be matched, so it selects all 5xx and the failures, which the verdict
 * subtracts from them.
 */
const chooseErrorSelection = (spec: PlannedErrors, getSample: SampleLookup): ErrorSelection => {
  const [requests, failures] = [parseFirstSelector(spec.requests), parseFirstSelector(spec.failures)];
  if (failures === undefined || failures.metric !== requests?.metric)
    return (sample) => ({ errors: sample.requests.filter(isServerErrorSeries), countedFailures: sample.failures });
  const isExcluded = buildExclusionFilter(failures, getSample);
  return (sample) => {
    const countedIds = new Set(sample.failures.map(({ id }) => id));
    const isUncounted = (series: Series): boolean => !countedIds.has(series.id) && !isExcluded(series);
    return { errors: sample.requests.filter(isServerErrorSeries).filter(isUncounted), countedFailures: [] };
  };
};

/**
 * Returns a predicate for the series that the `failures` selector excludes on purpose. A matcher is deliberate if it is
 * negative, like `code!="503"`, or if it narrows down a selection by status, like `route="/pay"` beside `code=~"5.."`.
 */
const buildExclusionFilter = (failures: SelectorExpression, getSample: SampleLookup): ((series: Series) => boolean) => {
  const requestSeries = [getSample('canary'), getSample('stable')].flatMap(listRequestSeries);
  const selectsByStatus = failures.matchers.some((matcher) => classifyStatusMatcher(matcher) === 'failures');
  const deliberateMatchers = failures.matchers.filter((matcher) => {
    const { label, operator, value, matches } = matcher;
    // The placeholders are not filled in here, so such a matcher cannot be tested.
    if (findPlaceholders(value).length > 0) return false;
    if (operator.startsWith('!')) return true;
    const narrowsSelection = selectsByStatus && classifyStatusMatcher(matcher) === null;
    // A matcher that no series satisfies may be a typo.
    return narrowsSelection && requestSeries.some(({ id }) => matches(parseSeriesLabels(id).get(label) ?? ''));
  });
  return ({ id }) => deliberateMatchers.some(({ label, matches }) => !matches(parseSeriesLabels(id).get(label) ?? ''));
};

const findFirstScrapeByPod = (seriesList: readonly Series[]): ReadonlyMap<string | null, Ms> => {
  const podStarts = new Map<string | null, Ms>();
  for (const { pod, points } of seriesList)
    podStarts.set(pod, Math.min(podStarts.get(pod) ?? Infinity, points[0]?.[0] ?? Infinity));
  return podStarts;
};

/**
 * Returns a counter's increase after `since`. A series that appears after its pod's first scrape is counted from 0. The
 * increase is measured up to the series' highest value, so that a rise after a drop is not counted twice.
 */
const computeIncreaseSince = ({ points }: Series, since: Ms, podStartedAt: Ms | undefined): number => {
  if (points[0] === undefined) return 0;
  const [firstAt, firstValue] = points[0];
  const isNew = firstAt > since && podStartedAt !== undefined && firstAt > podStartedAt;
  // Any other series without a point up to `since` starts at its first value, whose requests may be older.
  const base = isNew ? 0 : (points.findLast(([at]) => at <= since)?.[1] ?? firstValue);
  return points.reduce((highest, [at, value]) => (at > since ? Math.max(highest, value) : highest), base) - base;
};
