// Catches a broken canary whose errors the metric's `failures` selector misses. That selector may name a metric that is
// not exported, or leave out a status. The 5xx responses among the `requests` series still reveal those errors.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState, MetricVerdict, UncountedErrors } from '../../../base/model/metric.ts';
import type { CountedSpec, MetricSpec } from '../../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../../base/model/placeholders.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../../base/model/sample.ts';
import { listExpressionSelectors, parsePromql, type SelectorExpression } from '../../../base/promql/expression.ts';
import { classifyStatusMatcher, isServerError } from '../../../base/promql/statuses.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { getVersionUnderTest, type SampleLookup } from '../counting/metric-state.ts';
import { computeEvidenceScore, type EvidenceSettings, NO_EVIDENCE, updateEvidence } from './evidence.ts';
import { getMetricCalibration } from './verdict.ts';
import { formatEvidenceScore, formatFailureRates } from './verdict-text.ts';

/**
 * For 5xx responses that `failures` does not count, the canary may have up to twice stable's rate. This margin keeps
 * the extra test from adding many false rollbacks.
 */
const UNCOUNTED_ERROR_TOLERANCE = 2;
/** This test guards against a wrong selector. It is not part of the evidence score, and so needs more evidence. */
const THRESHOLD_FACTOR = 3;

/** True if a metric already checks 5xx responses itself. */
const checksServerErrorStatuses = (spec: MetricSpec): boolean => {
  if (spec.dryRun || spec.kind === 'latency') return false;
  if (spec.kind === 'counted' && spec.signals !== undefined && spec.gate === undefined) return true;
  const selectors = listExpressionSelectors(parsePromql(spec.kind === 'counted' ? spec.failures : spec.query));
  return selectors.some(({ matchers }) =>
    matchers.some(
      (matcher) =>
        classifyStatusMatcher(matcher) === 'failures' ||
        (spec.kind === 'measured' && classifyStatusMatcher(matcher) !== null),
    ),
  );
};

const parseFirstSelector = (text: string): SelectorExpression | undefined =>
  listExpressionSelectors(parsePromql(text))[0];

/** Adds the 5xx responses of this poll that `failures` did not count. */
export const trackUncountedServerErrors = (
  rollout: Rollout,
  metric: MetricState,
  spec: MetricSpec,
  getSample: SampleLookup,
): MetricState => {
  const { firstTrafficAt } = rollout.traffic;
  if (spec.kind !== 'counted' || spec.signals !== undefined || spec.provider !== undefined) return metric;
  if (firstTrafficAt === null || getVersionUnderTest(rollout) !== 'canary') return metric;
  const since = firstTrafficAt + rollout.plan.analysis.ignoreFirstMs;
  const isExcluded = buildExcludedFailureSeriesFilter(spec, getSample);
  const updateVersion = (version: VersionRole): UncountedErrors =>
    addUncountedErrors(
      metric.uncountedErrors?.[version] ?? { errors: 0, countedFailures: 0, until: since },
      getSample(version),
      isExcluded,
    );
  const uncountedErrors = { canary: updateVersion('canary'), stable: updateVersion('stable') };
  const hasNoErrors = uncountedErrors.canary.errors + uncountedErrors.stable.errors === 0;
  return hasNoErrors ||
    rollout.plan.metrics.some((otherMetric) => otherMetric.name !== spec.name && checksServerErrorStatuses(otherMetric))
    ? metric
    : { ...metric, uncountedErrors };
};

const isServerErrorSeries = ({ id }: Series): boolean =>
  [...parseSeriesLabels(id)].some((label) => isServerError(...label));

/**
 * Adds one version's 5xx responses that the `failures` selector did not count. `isExcluded` is null if `failures` uses
 * a different metric than `requests`. Their series cannot be matched then, so only their sums are compared.
 */
const addUncountedErrors = (
  before: UncountedErrors,
  sample: Sample | undefined,
  isExcluded: ((series: Series) => boolean) | null,
): UncountedErrors => {
  if (sample?.kind !== 'counters') return before;
  const countedIds = new Set(sample.failures.map(({ id }) => id));
  const errors = sample.requests.filter(isServerErrorSeries);
  const uncountedSeries =
    isExcluded === null ? errors : errors.filter((series) => !countedIds.has(series.id) && !isExcluded(series));
  const podStarts = findFirstScrapeByPod(sample.requests);
  const sumIncreases = (seriesList: readonly Series[]): number =>
    seriesList.reduce((sum, series) => sum + computeIncreaseSince(series, before.until, podStarts), 0);
  return {
    errors: before.errors + sumIncreases(uncountedSeries),
    countedFailures: before.countedFailures + (isExcluded === null ? sumIncreases(sample.failures) : 0),
    until: sample.requests.reduce((newest, { points }) => Math.max(newest, points.at(-1)?.[0] ?? 0), before.until),
  };
};

/**
 * Returns a predicate for the series that the `failures` selector excludes on purpose, such as with `code!="503"` or
 * `route="/pay"`. An `=` or `=~` matcher that no series satisfies is ignored, because it may be a typo. Returns null if
 * `failures` and `requests` use different metrics.
 */
const buildExcludedFailureSeriesFilter = (
  spec: CountedSpec,
  getSample: SampleLookup,
): ((series: Series) => boolean) | null => {
  const [requests, failures] = [parseFirstSelector(spec.requests), parseFirstSelector(spec.failures)];
  if (failures === undefined || failures.metric !== requests?.metric) return null;
  const requestSeries = [getSample('canary'), getSample('stable')].flatMap((sample) =>
    sample?.kind === 'counters' ? sample.requests : [],
  );
  const isAboutStatus = failures.matchers.some((matcher) => classifyStatusMatcher(matcher) === 'failures');
  const deliberateMatchers = failures.matchers.filter((matcher) => {
    const { label, operator, value, matches } = matcher;
    if (findPlaceholders(value).length > 0) return false;
    if (operator.startsWith('!')) return true;
    return (
      isAboutStatus &&
      classifyStatusMatcher(matcher) === null &&
      requestSeries.some(({ id }) => matches(parseSeriesLabels(id).get(label) ?? ''))
    );
  });
  return ({ id }) => deliberateMatchers.some(({ label, matches }) => !matches(parseSeriesLabels(id).get(label) ?? ''));
};

/** Returns the time of each pod's first point. */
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
const computeIncreaseSince = (
  { pod, points }: Series,
  since: Ms,
  podStarts: ReadonlyMap<string | null, Ms>,
): number => {
  const [firstAt = 0, first = 0] = points[0] ?? [];
  const isNew = firstAt > since && firstAt > (podStarts.get(pod) ?? firstAt);
  const base = isNew ? 0 : (points.findLast(([at]) => at <= since)?.[1] ?? first);
  return points.reduce((highest, [at, value]) => (at > since ? Math.max(highest, value) : highest), base) - base;
};

/** Combines the metric's own verdict with the uncounted 5xx responses, which can only make it worse. */
export const applyUncountedErrors = (
  { plan, analysis }: Rollout,
  spec: MetricSpec,
  { uncountedErrors, total, versionUnderTest }: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  if (
    spec.kind !== 'counted' ||
    uncountedErrors === undefined ||
    versionUnderTest !== 'canary' ||
    verdict.kind === 'failed'
  )
    return verdict;
  const getUncountedErrors = (version: VersionRole): RequestCounts => {
    const { requests } = total[version];
    return {
      requests,
      failures: Math.min(
        requests,
        Math.max(0, uncountedErrors[version].errors - uncountedErrors[version].countedFailures),
      ),
    };
  };
  const [canary, stable] = [getUncountedErrors('canary'), getUncountedErrors('stable')];
  const { rollbackOdds, holdOdds, minFailures } = plan.analysis;
  if (canary.failures < minFailures || canary.failures <= (spec.floor ?? 0) * canary.requests) return verdict;
  const { dispersion } = getMetricCalibration(plan.analysis, spec.name);
  const settings: EvidenceSettings = {
    stepCount: 1,
    tolerance: UNCOUNTED_ERROR_TOLERANCE,
    dispersion,
    ceiling: null,
    floor: null,
  };
  const observation = { step: 0, subject: canary, reference: stable, referenceUpperLimit: null };
  const evidenceScore = computeEvidenceScore(updateEvidence(NO_EVIDENCE, observation, settings), settings);
  const threshold = THRESHOLD_FACTOR * rollbackOdds;
  const explanation = `5xx responses that \`failures\` does not count: ${formatFailureRates({ canary, stable })}. Evidence score ${formatEvidenceScore(evidenceScore)}; rollback threshold ${threshold}. Check the \`failures\` selector`;
  if (evidenceScore >= threshold) return { kind: 'failed', evidenceScore, explanation };
  return evidenceScore >= holdOdds && analysis.stepExtensionMs < plan.timings.noDataTimeoutMs
    ? { kind: 'held', evidenceScore, explanation }
    : verdict;
};
