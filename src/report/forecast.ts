import { markdownTable } from 'markdown-table';
import { hasNoUsersWarning, hasOpenConnectionsWarning } from '../base/findings/rollback-risk.ts';
import type {
  Backtest,
  BacktestRemedy,
  Detection,
  Forecast,
  ForecastAdvice,
  MetricForecast,
  MetricPowerAnalysis,
  TotalFailureCost,
} from '../base/model/forecast.ts';
import { getMetricEntryName, getMetricTitle } from '../base/model/metric-label.ts';
import type { PlanDetails } from '../base/model/outcome.ts';
import type { Plan } from '../base/model/plan.ts';
import { isComparedWithStable } from '../base/model/planned-metric.ts';
import { formatCount, formatDuration, formatNumber, formatRatio, formatWeight } from '../base/util/format.ts';
import type { Ms } from '../base/util/units.ts';
import { hasTooManyFalsePositives } from '../core/analysis/figures.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { truncateWithEllipsis } from './escape.ts';
import { boldText, type InlineText, inlineCode, inlineText, joinInline, toMarkdown } from './inline.ts';
import { formatMetricValue } from './numbers.ts';
import { formatMetricName } from './subject.ts';

/** Only this many metrics fit into the table of a comment. Further metrics are described in sentences only. */
const MAX_METRIC_COLUMNS = 4;
const MAX_LISTED_METRICS = 20;
const MAX_METRIC_NAME_LENGTH = 60;

type MetricWithHistory = MetricForecast & MetricPowerAnalysis;
type MetricWithoutHistory = Exclude<MetricForecast, MetricPowerAnalysis>;

const hasMetricHistory = (metric: MetricForecast): metric is MetricWithHistory => metric.kind === 'known';

/** Without users, a forecast would repeat the warning, or contradict it with the traffic of earlier hours. */
export const getShownForecast = ({ findings, forecast }: PlanDetails): Forecast | null =>
  hasNoUsersWarning(findings) ? null : forecast;

export const hasBacktestFailed = (forecast: Forecast | null): boolean =>
  forecast?.backtest?.kind === 'replayed' &&
  hasTooManyFalsePositives(forecast.backtest.rollbackCount, forecast.backtest.runCount);

/** Lists the metrics that can roll back a failing canary. Latency metrics cannot, because errors may be fast. */
const listErrorRateForecasts = ({ metrics, analysis }: Plan, forecast: Forecast | null): readonly MetricForecast[] => {
  if (forecast === null || analysis.mode === 'dry-run') return [];
  const names = metrics.filter((spec) => spec.kind === 'counted' && isComparedWithStable(spec)).map(({ name }) => name);
  return forecast.metrics.filter(({ name, dryRun }) => !dryRun && names.includes(name));
};

const findLowestFailureCost = (metrics: readonly MetricWithHistory[]): TotalFailureCost | undefined =>
  metrics
    .flatMap(({ totalFailureCost }) => totalFailureCost ?? [])
    .toSorted((a, b) => a.detectionMs - b.detectionMs)[0];

/** Returns a clause for the headline if no single step would detect a canary that fails every request. */
export const findForecastBlindSpot = (plan: Plan, forecast: Forecast | null): string | null => {
  const metrics = listErrorRateForecasts(plan, forecast);
  const isForecastMissing = metrics.some(
    (metric) => metric.kind === 'unknown' && metric.unavailableReason.kind !== 'idle',
  );
  // The forecast does not include the requests of `load`, which detect a total failure without any users.
  if (metrics.length === 0 || isForecastMissing || plan.load !== undefined) return null;
  const metricsWithHistory = metrics.filter(hasMetricHistory);
  const cost = findLowestFailureCost(metricsWithHistory);
  if (cost === undefined) return 'its error rate analysis cannot detect a total failure';
  const detections = metricsWithHistory.flatMap(({ steps }) => steps).flatMap(({ stepDetections }) => stepDetections);
  return detections.some(({ medianMs }) => medianMs !== null)
    ? null
    : `it needs ${formatDuration(cost.detectionMs)} to detect a total failure`;
};

const doesForecastNeedAttention = (plan: Plan, forecast: Forecast): boolean =>
  hasBacktestFailed(forecast) || findForecastBlindSpot(plan, forecast) !== null;

const OPEN_CONNECTIONS_CAVEAT = 'only if clients open new connections to the canary';

/** Summarises a forecast whose section is collapsed. Returns null if the section is visible, or has no error rate. */
export const summariseForecast = (details: PlanDetails): InlineText | null => {
  const { plan, findings } = details;
  const forecast = getShownForecast(details);
  if (forecast === null || doesForecastNeedAttention(plan, forecast)) return null;
  const metrics = listErrorRateForecasts(plan, forecast).filter(hasMetricHistory);
  const cost = findLowestFailureCost(metrics);
  if (cost === undefined) return null;
  const factors = metrics
    .flatMap(({ detections }) => detections)
    .flatMap(({ regressionFactor, isReliable, medianMs }) =>
      isReliable && medianMs !== null && regressionFactor !== 'all' ? [regressionFactor] : [],
    );
  const smallest = factors.length === 0 ? '' : `, and ${Math.min(...factors)}x stable's error rate by the last step`;
  const caveat = hasOpenConnectionsWarning(findings) ? `, but ${OPEN_CONNECTIONS_CAVEAT}` : '';
  return inlineText`Can detect: 100% errors in about ${formatDuration(cost.detectionMs)} (${formatCount(cost.requests)} requests)${smallest}${caveat}`;
};

/**
 * Builds the plan's forecast from stable's history. It covers false positives, the regressions that each step detects,
 * the cost of a canary that fails every request, and suggested changes. It is collapsed unless the headline warns of
 * it.
 */
export const buildForecastSections = (details: PlanDetails): readonly (ReportSection | null)[] => {
  const { plan, findings } = details;
  const forecast = getShownForecast(details);
  if (forecast === null) return [];
  const metricsWithHistory = forecast.metrics.filter(hasMetricHistory);
  const hasHistory = metricsWithHistory.length > 0;
  const historyLength = formatHistoryLength(Math.max(0, ...metricsWithHistory.map(({ durationMs }) => durationMs)));
  const title = hasHistory ? inlineText`Forecast from the last ${historyLength} of stable` : inlineText`No forecast`;

  const lines: InlineText[] = [];
  if (hasHistory && hasOpenConnectionsWarning(findings))
    lines.push(inlineText`This forecast holds ${OPEN_CONNECTIONS_CAVEAT}.`);
  if (forecast.backtest !== null) lines.push(...describeBacktestResult(plan, forecast.backtest, metricsWithHistory));
  for (const metric of forecast.metrics.slice(0, MAX_LISTED_METRICS))
    lines.push(describeMetricForecast(plan, metric, forecast));
  const omittedCount = forecast.metrics.length - MAX_LISTED_METRICS;
  if (omittedCount > 0) lines.push(inlineText`${omittedCount} more metrics are not listed.`);

  const blocks = [lines.map((line) => `- ${toMarkdown(line)}`).join('\n')];
  if (hasHistory) blocks.push(...renderDetectionTableWithLegend(plan, metricsWithHistory));
  for (const advice of forecast.advice) blocks.push(`💡 ${toMarkdown(describeForecastAdvice(plan, advice))}`);
  if (!doesForecastNeedAttention(plan, forecast)) return [buildReportSection(title, blocks)];
  return [buildReportSection(null, [toMarkdown(boldText(title)), ...blocks])];
};

// --- False positives --------------------------------------------------------------

const describeBacktestResult = (
  plan: Plan,
  backtest: Backtest,
  metricsWithHistory: readonly MetricWithHistory[],
): readonly InlineText[] => {
  if (backtest.kind === 'impossible')
    return [
      backtest.why === 'pods'
        ? inlineText`No backtest: it compares stable's pods with each other, but stable has one pod or its series have no ${inlineCode('pod')} label.`
        : inlineText`No backtest: the history has no period as long as the rollout with traffic on two pods.`,
    ];
  const { runCount, rollbackCount, heldCount, testedPodCount, windowMs } = backtest;
  const method = `each of ${testedPodCount} pods in turn as the canary, for ${formatDuration(windowMs)} at a time`;
  const isTooMany = hasTooManyFalsePositives(rollbackCount, runCount);
  const result = inlineText`${rollbackCount} of ${formatCount(runCount)} A/A runs would have been rolled back`;
  const resultText = isTooMany ? inlineText`${boldText(result)} (more than 1 in 30)` : result;
  const smallSampleNote =
    runCount < 30 ? inlineText` That is too few runs to confirm a false positive rate below 1 in 30.` : inlineText``;
  const failedMetrics = Object.entries(backtest.failedRunsByMetric).filter(([, count]) => count > 0);
  const dryRunNames = new Set(metricsWithHistory.filter(({ dryRun }) => dryRun).map(({ name }) => name));
  const metricTexts = failedMetrics.map(
    ([name, count]) =>
      inlineText`${formatMetricName(plan, name)} in ${count}${dryRunNames.has(name) ? ' (dry run)' : ''}`,
  );
  const failedMetricsNote =
    metricTexts.length === 0 ? inlineText`` : inlineText` Failed metrics: ${joinInline(metricTexts, ', ')}.`;
  const heldText = heldCount === 0 ? '' : `, and ${heldCount} more held temporarily`;
  const summary = inlineText`Backtest: ${resultText}${heldText} (${method}).${failedMetricsNote}${smallSampleNote}`;
  if (!isTooMany) return [summary];
  return [inlineText`⚠️ ${summary}`, describeHowToReduceFalsePositives(backtest.remedies)];
};

const describeHowToReduceFalsePositives = (remedies: readonly BacktestRemedy[]): InlineText => {
  if (remedies.length === 0)
    return inlineText`No tested setting brings that below 1 in 30, because failure rates differ too much between pods. Set ${inlineCode('dry-run: true')} on the metric until they even out.`;
  const remedyTexts = remedies.map((remedy) => inlineText`${formatRemedy(remedy)} (${remedy.rolledBack} rolled back)`);
  return inlineText`Settings that would have helped: ${joinInline(remedyTexts, '; ')}.`;
};

const formatRemedy = (remedy: BacktestRemedy): InlineText =>
  remedy.kind === 'strict'
    ? inlineText`${inlineCode('odds: strict')}`
    : inlineText`${inlineCode(`floor: ${formatRoundedPercent(remedy.floor)}`)} for ${inlineCode(getMetricEntryName(remedy.metric))}`;

// --- Forecast for each metric -----------------------------------------------------

const describeMetricForecast = (plan: Plan, metric: MetricForecast, { historyMs }: Forecast): InlineText => {
  const name = inlineText`${formatMetricName(plan, metric.name)}${metric.dryRun ? ' (dry run)' : ''}`;
  if (!hasMetricHistory(metric)) return inlineText`${name}: ${explainMissingForecast(metric, historyMs)}`;
  return inlineText`${name}: ${formatRequestRate(metric.requestsPerSecond)} requests/s, ${describeHistoricalFailureRate(metric)}${describeFailureBurstsAndTolerance(metric)} ${describeTotalFailureCost(metric)}`;
};

const describeFailureBurstsAndTolerance = ({ dispersion, tolerance, failureRates }: MetricWithHistory): InlineText => {
  if (failureRates.every(({ failures }) => failures === 0)) return inlineText``;
  const [noun, verb] = failureRates[0]?.latencyBound === null ? ['Failures', 'fail'] : ['Slow requests', 'be slow'];
  const overdispersion =
    dispersion < 1.05
      ? inlineText`${noun} are independent`
      : inlineText`${noun} come in bursts of about ${formatTwoSignificantDigits(dispersion)}, so each counts as 1/${formatTwoSignificantDigits(dispersion)}`;
  return inlineText` ${overdispersion}. The canary may ${verb} up to ${formatNumber(tolerance, '')}x as often as stable.`;
};

const explainMissingForecast = ({ unavailableReason }: MetricWithoutHistory, askedMs: Ms): InlineText => {
  const historyLength = formatDuration(askedMs);
  switch (unavailableReason.kind) {
    case 'error':
      return inlineText`its history could not be read: ${unavailableReason.message}.`;
    case 'idle':
      return inlineText`its history has no user requests.`;
    case 'bounds':
      return inlineText`no histogram bucket separates stable's fast and slow requests. Set ${inlineCode('bound')}.`;
    case 'empty':
      return inlineText`no history is available, and direct scrapes have none. With ${inlineCode('prometheus')} holding stable's last ${historyLength}, the plan shows its false positive rate and what it can detect.`;
  }
};

const describeHistoricalFailureRate = ({ failureRates, unit, requests, durationMs }: MetricWithHistory): InlineText => {
  const [mainRate] = failureRates;
  const isCounted = mainRate?.latencyBound === null;
  if (failureRates.every(({ failures }) => failures === 0))
    return inlineText`none of ${formatCount(requests)} ${isCounted ? 'failed' : 'was too slow'} in ${formatHistoryLength(durationMs)}.`;
  if (isCounted) return inlineText`of which ${formatRatio(mainRate.failureRatio)} fail.`;
  const slowRates = failureRates.map(
    ({ latencyBound, failureRatio }) =>
      inlineText`${formatRatio(failureRatio)} slower than ${formatMetricValue(latencyBound ?? 0, unit)}`,
  );
  return inlineText`${joinInline(slowRates, ', ')}.`;
};

const describeTotalFailureCost = ({ totalFailureCost, failureRates }: MetricWithHistory): InlineText => {
  const failureText = failureRates[0]?.latencyBound === null ? 'fails every request' : 'is too slow in every request';
  if (totalFailureCost === null) return inlineText`Not even a release that ${failureText} would be detected.`;
  const worstCaseText =
    formatCount(totalFailureCost.maxRequests) === formatCount(totalFailureCost.requests)
      ? ''
      : `, at most ${formatCount(totalFailureCost.maxRequests)}`;
  return inlineText`A release that ${failureText} would be stopped after about ${formatFailureCost(totalFailureCost)}${worstCaseText}.`;
};

const formatFailureCost = ({ requests, detectionMs }: TotalFailureCost): string =>
  `${formatCount(requests)} requests in ${formatDuration(detectionMs)}`;
const formatReductionInFailedRequests = (currentCost: TotalFailureCost, improvedCost: TotalFailureCost): string =>
  `from ${formatFailureCost(currentCost)} to ${formatFailureCost(improvedCost)}`;

// --- Detectable regressions -------------------------------------------------------

const renderDetectionTableWithLegend = (
  plan: Plan,
  metricsWithHistory: readonly MetricWithHistory[],
): readonly string[] => {
  const columns = metricsWithHistory.slice(0, MAX_METRIC_COLUMNS);
  const steps = columns[0]?.steps ?? [];
  const titles = columns.map(({ name }) =>
    toMarkdown(
      inlineText`${truncateWithEllipsis(getMetricTitle(plan.metrics, name), MAX_METRIC_NAME_LENGTH)} can detect`,
    ),
  );
  const rows = steps.map(({ weight, durationMs }, index) => [
    String(index + 1),
    formatWeight(weight),
    formatDuration(durationMs),
    ...columns.map((metric) => formatDetectionLimits(metric, metric.steps[index]?.stepDetections ?? [])),
  ]);
  const totalDuration = formatDuration(steps.reduce((sum, { durationMs }) => sum + durationMs, 0));
  if (steps.length > 1)
    rows.push(['all', '', totalDuration, ...columns.map((metric) => formatDetectionLimits(metric, metric.detections))]);
  const areRowsAlike = new Set(rows.map((row) => row.slice(-columns.length).join())).size === 1;
  const shownRows = areRowsAlike ? rows.slice(-1) : rows;
  const table = markdownTable([['Step', 'Weight', 'Duration', ...titles], ...shownRows], {
    align: ['r', 'r', 'r', ...columns.map(() => 'l')],
    alignDelimiters: false,
  });

  const notes = [...explainDetectionNotation(columns)];
  const omittedCount = metricsWithHistory.length - columns.length;
  const omittedText = omittedCount === 1 ? '1 more metric is' : `${omittedCount} more metrics are`;
  if (omittedCount > 0) notes.push(`${omittedText} analysed but not in this table.`);
  return notes.length === 0 ? [table] : [table, `<sub>${notes.join(' ')}</sub>`];
};

/** The smallest regression that is detected reliably, the smallest that may be, and the largest that is missed. */
type DetectionLimits = Readonly<Record<'reliable' | 'possible' | 'missed', Detection | undefined>>;

const findDetectionLimits = (detections: readonly Detection[]): DetectionLimits => {
  const reliable = detections.find(({ isReliable, medianMs }) => isReliable && medianMs !== null);
  const smaller = detections.slice(0, reliable === undefined ? detections.length : detections.indexOf(reliable));
  return {
    reliable,
    possible: smaller.find(({ medianMs }) => medianMs !== null),
    missed: smaller.findLast(({ medianMs }) => medianMs === null),
  };
};

/** Returns a text such as `5x in 30s, 3x maybe, 2x missed`. */
const formatDetectionLimits = ({ failureRates }: MetricWithHistory, detections: readonly Detection[]): string => {
  const { reliable, possible, missed } = findDetectionLimits(detections);
  const totalText = failureRates[0]?.latencyBound === null ? '100% errors' : '100% slow';
  const formatSize = ({ regressionFactor }: Detection): string =>
    regressionFactor === 'all' ? totalText : `${regressionFactor}x`;
  const clauses: string[] = [];
  if (reliable !== undefined) clauses.push(`${formatSize(reliable)} in ${formatDuration(reliable.medianMs ?? 0)}`);
  if (possible !== undefined) clauses.push(`${formatSize(possible)} maybe`);
  if (missed !== undefined)
    clauses.push(missed.regressionFactor === 'all' ? 'nothing' : `${formatSize(missed)} missed`);
  return clauses.join(', ');
};

/** Explains only the notation that the table uses, with examples from its cells. */
const explainDetectionNotation = (columns: readonly MetricWithHistory[]): readonly string[] => {
  const cells = columns
    .flatMap(({ steps, detections }) => [...steps.map(({ stepDetections }) => stepDetections), detections])
    .map(findDetectionLimits);
  const factor = cells
    .flatMap((cell) => Object.values(cell))
    .find((limit) => typeof limit?.regressionFactor === 'number')?.regressionFactor;
  const medianMs = cells.find(({ reliable }) => reliable !== undefined)?.reliable?.medianMs;
  const notes: string[] = [];
  if (factor !== undefined) notes.push(`"${factor}x": ${factor} times stable's rate, from the start of that step.`);
  if (medianMs != null)
    notes.push(
      `"in ${formatDuration(medianMs)}": the median time to a rollback; 9 of 10 such releases are stopped within the row's duration.`,
    );
  if (cells.some(({ possible }) => possible !== undefined)) notes.push('"maybe": at least half are stopped.');
  return notes;
};

// --- Suggested plan changes -------------------------------------------------------

const describeForecastAdvice = (plan: Plan, advice: ForecastAdvice): InlineText => {
  switch (advice.kind) {
    case 'interval': {
      const currentText = advice.beforeChange === null ? '' : ` Now only ${advice.beforeChange}x is detected.`;
      const totalMs = plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs * advice.factor, 0);
      return inlineText`${formatLongerIntervalSetting(plan, advice)} (${formatDuration(totalMs)} in total) would reliably detect a ${advice.afterChange}x regression.${currentText}`;
    }
    case 'little-traffic':
      return inlineText`There is too little traffic to reliably detect a ${advice.worse}x regression with steps of any practical length.`;
    case 'sooner':
      return inlineText`Scraping the pods directly every second (${inlineCode('scrape')}) would cut the cost of a total failure ${formatReductionInFailedRequests(advice.beforeChange, advice.afterChange)}.`;
  }
};

/**
 * Formats the suggestion to lengthen the steps. It is a single `interval` value if all steps have the same interval,
 * and otherwise a factor by which to multiply each.
 */
const formatLongerIntervalSetting = (
  { steps }: Plan,
  { factor, firstIntervalMs }: ForecastAdvice & { readonly kind: 'interval' },
): InlineText =>
  steps.every(({ intervalMs }) => intervalMs === steps[0]?.intervalMs)
    ? inlineText`${inlineCode(`interval: ${formatDurationAsInput(firstIntervalMs)}`)}`
    : inlineText`Intervals ${formatTwoSignificantDigits(factor)} times as long`;

// --- Number formats ---------------------------------------------------------------

/** Formats a duration in the syntax of the action's inputs, such as `90s` or `3m`. */
const formatDurationAsInput = (ms: Ms): string => (ms % 60_000 === 0 ? `${ms / 60_000}m` : `${Math.ceil(ms / 1000)}s`);

/**
 * Rounds the length of stable's metric history for display, so that 59m45s of samples reads as the 1h that was queried.
 */
const formatHistoryLength = (ms: Ms): string => {
  let unitMs = 1_000;
  if (ms >= 30 * 60_000) unitMs = 5 * 60_000;
  else if (ms >= 3 * 60_000) unitMs = 60_000;
  return formatDuration(Math.round(ms / unitMs) * unitMs);
};

const formatTwoSignificantDigits = (value: number): string => String(Number(value.toPrecision(2)));

const formatRoundedPercent = (ratio: number): string => `${Number((ratio * 100).toPrecision(2))}%`;

const formatRequestRate = (value: number): string =>
  value >= 10 ? formatCount(value) : formatTwoSignificantDigits(value);
