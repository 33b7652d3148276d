import { markdownTable } from 'markdown-table';
import { hasTooManyFalsePositives } from '../analysis/backtest.ts';
import {
  computeMinHoldForProviderDelay,
  findDelayedMetricsProviderToAwait,
  getMaxMetricsBucketWaitPerRollout,
  getMaxMetricsBucketWaitPerStep,
} from '../analysis/providers/planned-buckets.ts';
import { computeMinStepDuration } from '../analysis/query-windows.ts';
import type {
  Backtest,
  BacktestRemedy,
  Detection,
  Forecast,
  ForecastAdvice,
  MetricForecast,
  MetricPowerAnalysis,
  RegressionFactor,
  TotalFailureCost,
} from '../model/forecast.ts';
import type { PeakResources, PlanDetails } from '../model/outcome.ts';
import { getStaticPlaceholderValues } from '../model/placeholder-names.ts';
import { findPlaceholders } from '../model/placeholders.ts';
import type { Plan, PlannedStep, Target } from '../model/plan.ts';
import { findWhyStableServesDuringUpdate } from '../model/serving.ts';
import type { CountedSpec, LatencySpec, MeasuredSpec, MetricSpec } from '../model/spec.ts';
import { getWorkloadKind } from '../model/workload-kind.ts';
import { roundOffFloatError } from '../promql/arithmetic.ts';
import { formatPlanAllTrafficPhrase } from '../rollout/machine/bypass-traffic.ts';
import { isStableUpdatedInPlace } from '../rollout/machine/phases/in-place.ts';
import {
  formatCount,
  formatDuration,
  formatNumber,
  formatRatio,
  formatResourceAmount,
  formatWeight,
} from '../util/format.ts';
import type { Ms, VersionRole } from '../util/units.ts';
import { buildHelmOrApplyChangesSection } from './application.ts';
import { describeWhatExternalControllerRuns } from './controllers/sections.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { toMarkdownCodeBlock, truncateWithEllipsis } from './escape.ts';
import {
  boldText,
  type InlineText,
  inlineCode,
  inlineLink,
  inlineText,
  inlineTextToMarkdown,
  joinInlineText,
} from './inline.ts';
import { describePlannedLoad } from './load.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { formatMetricValue } from './numbers.ts';
import { describeDirectScraping, describePlannedPodHealthCheck } from './pod-diagnostics.ts';
import { describePlannedPreview } from './preview.ts';
import { getConfiguredQueries, isPromqlMetric } from './queries.ts';
import { buildFindingSections } from './rejected.ts';
import { formatCohortOrMirrorSuffix, formatOldAndNewVersion, listRouteDisplayNames } from './subject.ts';
import { describePlannedCheckWorkflows } from './workflows.ts';

/** Only this many metrics fit into the table of a comment. Further metrics are described in sentences only. */
const MAX_METRIC_COLUMNS = 4;
const MAX_LISTED_METRICS = 20;
const MAX_METRIC_NAME_LENGTH = 60;

type MetricWithHistory = MetricForecast & MetricPowerAnalysis;
type MetricWithoutHistory = Exclude<MetricForecast, MetricPowerAnalysis>;

const hasMetricHistory = (metric: MetricForecast): metric is MetricWithHistory => metric.kind === 'known';

/**
 * Builds the plan's forecast from stable's history. It covers false positives, the regressions that each step detects,
 * the cost of a canary that fails every request, and suggested changes.
 */
const buildForecastSections = (plan: Plan, forecast: Forecast | null): readonly (ReportSection | null)[] => {
  if (forecast === null) return [];
  const metricsWithHistory = forecast.metrics.filter(hasMetricHistory);
  const hasHistory = metricsWithHistory.length > 0;
  const historyLength = formatHistoryLength(Math.max(0, ...metricsWithHistory.map(({ ms }) => ms)));
  const title = hasHistory
    ? inlineText`Forecast from the last ${historyLength} of stable`
    : inlineText`No history to forecast from`;

  const lines: InlineText[] = [];
  if (forecast.placebo !== null) lines.push(...describeBacktestResult(forecast.placebo, metricsWithHistory));
  for (const metric of forecast.metrics.slice(0, MAX_LISTED_METRICS))
    lines.push(describeMetricForecast(metric, forecast));
  const omittedCount = forecast.metrics.length - MAX_LISTED_METRICS;
  if (omittedCount > 0) lines.push(inlineText`${omittedCount} more metrics are not listed.`);

  const blocks = [
    inlineTextToMarkdown(boldText(title)),
    lines.map((line) => `- ${inlineTextToMarkdown(line)}`).join('\n'),
  ];
  if (hasHistory)
    blocks.push(renderDetectableRegressionsTable(metricsWithHistory), renderDetectionTableLegend(metricsWithHistory));
  for (const advice of forecast.advice) blocks.push(`💡 ${inlineTextToMarkdown(describeForecastAdvice(plan, advice))}`);
  return [buildReportSection(null, blocks)];
};

// --- False positives --------------------------------------------------------------

const describeBacktestResult = (
  backtest: Backtest,
  metricsWithHistory: readonly MetricWithHistory[],
): readonly InlineText[] => {
  if (backtest.kind === 'impossible')
    return [
      backtest.why === 'pods'
        ? inlineText`No backtest: it compares stable's pods with each other, but stable has one pod or its series have no ${inlineCode('pod')} label.`
        : inlineText`No backtest: the history has no period as long as the rollout with traffic on two pods.`,
    ];
  const { releases, rolledBack, held, pods, windowMs } = backtest;
  const method = `each of ${pods} pods in turn as the canary, for ${formatDuration(windowMs)} at a time`;
  const isTooMany = hasTooManyFalsePositives(rolledBack, releases);
  const result = inlineText`${rolledBack} of ${formatCount(releases)} A/A runs would have been rolled back`;
  const resultText = isTooMany ? inlineText`${boldText(result)} (more than 1 in 30)` : result;
  const smallSampleNote =
    releases < 30 ? inlineText` That is too few runs to confirm a false positive rate below 1 in 30.` : inlineText``;
  const failedMetrics = Object.entries(backtest.byMetric).filter(([, count]) => count > 0);
  const dryRunNames = new Set(metricsWithHistory.filter(({ dryRun }) => dryRun).map(({ name }) => name));
  const metricTexts = failedMetrics.map(
    ([name, count]) => inlineText`${inlineCode(name)} in ${count}${dryRunNames.has(name) ? ' (dry run)' : ''}`,
  );
  const failedMetricsNote =
    metricTexts.length === 0 ? inlineText`` : inlineText` Failed metrics: ${joinInlineText(metricTexts, ', ')}.`;
  const summary = inlineText`Backtest: ${resultText}, and ${held} more held temporarily (${method}).${failedMetricsNote}${smallSampleNote}`;
  if (!isTooMany) return [summary];
  return [inlineText`⚠️ ${summary}`, describeHowToReduceFalsePositives(backtest.remedies, metricsWithHistory)];
};

const describeHowToReduceFalsePositives = (
  remedies: readonly BacktestRemedy[],
  metricsWithHistory: readonly MetricWithHistory[],
): InlineText => {
  if (remedies.length === 0)
    return inlineText`No tested setting brings that below 1 in 30, because failure rates differ too much between pods. Set ${inlineCode('dry-run: true')} on the metric until they even out.`;
  const remedyTexts = remedies.map(
    (remedy) =>
      inlineText`${formatSettingToReduceFalsePositives(remedy, metricsWithHistory)} (${remedy.rolledBack} rolled back)`,
  );
  return inlineText`Settings that would have helped: ${joinInlineText(remedyTexts, '; ')}.`;
};

const formatSettingToReduceFalsePositives = (
  remedy: BacktestRemedy,
  metricsWithHistory: readonly MetricWithHistory[],
): InlineText => {
  if (remedy.kind === 'strict') return inlineText`${inlineCode('odds: strict')}`;
  if (remedy.kind === 'floor')
    return inlineText`${inlineCode(`floor: ${formatRoundedPercent(remedy.floor)}`)} for ${inlineCode(remedy.metric)}`;
  const currentPhi = metricsWithHistory.find(({ name }) => name === remedy.metric)?.phi ?? 1;
  return inlineText`a burst size of ${formatTwoSignificantDigits(remedy.phi)} instead of ${formatTwoSignificantDigits(currentPhi)} for ${inlineCode(remedy.metric)}`;
};

// --- Forecast for each metric -----------------------------------------------------

const describeMetricForecast = (metric: MetricForecast, { askedMs }: Forecast): InlineText => {
  const name = metric.dryRun
    ? inlineText`${inlineCode(metric.name)} (dry run)`
    : inlineText`${inlineCode(metric.name)}`;
  if (!hasMetricHistory(metric)) return inlineText`${name}: ${explainMissingForecast(metric, askedMs)}`;
  return inlineText`${name}: ${formatRequestRate(metric.requestsPerSecond)} requests/s, ${describeHistoricalFailureRate(metric)}${describeFailureBurstsAndTolerance(metric)} ${describeTotalFailureCost(metric)}`;
};

const describeFailureBurstsAndTolerance = ({ phi, tolerance, rates }: MetricWithHistory): InlineText => {
  if (rates.every(({ failures }) => failures === 0)) return inlineText``;
  const [noun, verb] = rates[0]?.bound === null ? ['Failures', 'fail'] : ['Slow requests', 'be slow'];
  const overdispersion =
    phi < 1.05
      ? inlineText`${noun} are independent`
      : inlineText`${noun} come in bursts of about ${formatTwoSignificantDigits(phi)}, so each counts as 1/${formatTwoSignificantDigits(phi)}`;
  return inlineText` ${overdispersion}. The canary may ${verb} up to ${formatNumber(tolerance, '')}x as often as stable.`;
};

const explainMissingForecast = ({ why }: MetricWithoutHistory, askedMs: Ms): InlineText => {
  const historyLength = formatDuration(askedMs);
  switch (why.kind) {
    case 'error':
      return inlineText`its history could not be read: ${why.message}.`;
    case 'idle':
      return inlineText`it had no requests in the last ${historyLength}.`;
    case 'bounds':
      return inlineText`no histogram bucket separates stable's fast and slow requests. Set ${inlineCode('bound')}.`;
    case 'empty':
      return inlineText`no history is available, and direct scrapes have none. With ${inlineCode('prometheus')} holding stable's last ${historyLength}, the plan shows its false positive rate and what it can detect.`;
  }
};

const describeHistoricalFailureRate = ({ rates, unit, requests, ms }: MetricWithHistory): InlineText => {
  const [mainRate] = rates;
  const isCounted = mainRate?.bound === null;
  if (rates.every(({ failures }) => failures === 0))
    return inlineText`none of ${formatCount(requests)} ${isCounted ? 'failed' : 'was too slow'} in ${formatHistoryLength(ms)}, so only a total failure can be forecast.`;
  if (isCounted) return inlineText`of which ${formatRatio(mainRate.failureRatio)} fail.`;
  const slowRates = rates.map(
    ({ bound, failureRatio }) =>
      inlineText`${formatRatio(failureRatio)} slower than ${formatMetricValue(bound ?? 0, unit)}`,
  );
  return inlineText`${joinInlineText(slowRates, ', ')}.`;
};

const describeTotalFailureCost = ({ cost, rates }: MetricWithHistory): InlineText => {
  const failureText = rates[0]?.bound === null ? 'fails every request' : 'is too slow in every request';
  if (cost === null) return inlineText`Not even a release that ${failureText} would be detected.`;
  const worstCaseText =
    formatCount(cost.mostRequests) === formatCount(cost.requests) ? '' : `, at most ${formatCount(cost.mostRequests)}`;
  return inlineText`A release that ${failureText} would cost about ${formatFailureCost(cost)}${worstCaseText}.`;
};

const formatFailureCost = ({ requests, ms }: TotalFailureCost): string =>
  `${formatCount(requests)} requests in ${formatDuration(ms)}`;
const formatReductionInFailedRequests = (currentCost: TotalFailureCost, improvedCost: TotalFailureCost): string =>
  `from ${formatFailureCost(currentCost)} to ${formatFailureCost(improvedCost)}`;

// --- Detectable regressions -------------------------------------------------------

const renderDetectableRegressionsTable = (metricsWithHistory: readonly MetricWithHistory[]): string => {
  const columns = metricsWithHistory.slice(0, MAX_METRIC_COLUMNS);
  const steps = columns[0]?.steps ?? [];
  const rows = steps.map(({ weight, ms }, index) => [
    String(index + 1),
    formatWeight(weight),
    formatDuration(ms),
    ...columns.map((metric) => formatDetectableRegressions(metric.steps[index]?.sights ?? [])),
  ]);
  const wholePlanRow = ['', 'whole plan', formatDuration(steps.reduce((sum, { ms }) => sum + ms, 0))];
  return markdownTable(
    [
      [
        'Step',
        'Weight',
        'Duration',
        ...columns.map(({ name }) =>
          inlineTextToMarkdown(
            inlineText`Detected by ${inlineCode(truncateWithEllipsis(name, MAX_METRIC_NAME_LENGTH))}`,
          ),
        ),
      ],
      ...rows,
      [...wholePlanRow, ...columns.map((metric) => formatDetectableRegressions(metric.whole))],
    ],
    { align: ['r', 'r', 'r', ...columns.map(() => 'l')], alignDelimiters: false },
  );
};

/**
 * Summarises which regression sizes a step detects reliably, possibly and not at all, such as `5x in 30s, 3x maybe, 2x
 * missed`.
 */
const formatDetectableRegressions = (detections: readonly Detection[]): string => {
  const reliable = detections.find(({ isSure, ms }) => isSure && ms !== null);
  const smaller = detections.slice(0, reliable === undefined ? detections.length : detections.indexOf(reliable));
  const possible = smaller.find(({ ms }) => ms !== null);
  const missed = smaller.findLast(({ ms }) => ms === null);
  const clauses: string[] = [];
  if (reliable !== undefined)
    clauses.push(`${formatRegressionFactor(reliable.worse)} in ${formatDuration(reliable.ms ?? 0)}`);
  if (possible !== undefined) clauses.push(`${formatRegressionFactor(possible.worse)} maybe`);
  if (missed?.worse === 'all') clauses.push('not even a total failure');
  else if (missed !== undefined) clauses.push(`${formatRegressionFactor(missed.worse)} missed`);
  return clauses.join(', ');
};

const formatRegressionFactor = (factor: RegressionFactor): string =>
  factor === 'all' ? 'total failure' : `${factor}x`;

const renderDetectionTableLegend = (metricsWithHistory: readonly MetricWithHistory[]): string => {
  const omittedCount = metricsWithHistory.length - MAX_METRIC_COLUMNS;
  const omittedText = omittedCount === 1 ? '1 more metric is' : `${omittedCount} more metrics are`;
  const overflowNote = omittedCount > 0 ? ` ${omittedText} analysed but not in this table.` : '';
  return `<sub>"2x in 40s": if a release fails twice as often as stable from the start of that step, it is rolled back within 40s in half of the cases, and within the step in 9 of 10. "maybe": within the step in about half. "whole plan": the regression is there from the first step.${overflowNote}</sub>`;
};

// --- Suggested plan changes -------------------------------------------------------

const describeForecastAdvice = (plan: Plan, advice: ForecastAdvice): InlineText => {
  switch (advice.kind) {
    case 'first-weight':
      return inlineText`A first weight of ${formatWeight(advice.weight)} would cut the cost of a total failure ${formatReductionInFailedRequests(advice.now, advice.better)}.`;
    case 'interval': {
      const currentText =
        advice.now === null ? inlineText`only a total failure is` : inlineText`only ${advice.now}x is`;
      const totalMs = plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs * advice.times, 0);
      return inlineText`${formatLongerIntervalSetting(plan, advice)} (${formatDuration(totalMs)} in total) would reliably detect a ${advice.better}x regression. Now ${currentText} detected.`;
    }
    case 'little-traffic':
      return inlineText`There is too little traffic to reliably detect a ${advice.worse}x regression with steps of any practical length. This plan protects against a total failure.`;
    case 'sooner':
      return inlineText`Scraping the pods directly every second (${inlineCode('scrape')}) would cut the cost of a total failure ${formatReductionInFailedRequests(advice.now, advice.better)}.`;
  }
};

/**
 * Formats the suggestion to lengthen the steps. It is a single `interval` value if all steps have the same interval,
 * and otherwise a factor by which to multiply each.
 */
const formatLongerIntervalSetting = (
  { steps }: Plan,
  { times, firstMs }: ForecastAdvice & { readonly kind: 'interval' },
): InlineText =>
  steps.every(({ intervalMs }) => intervalMs === steps[0]?.intervalMs)
    ? inlineText`${inlineCode(`interval: ${formatDurationAsInput(firstMs)}`)}`
    : inlineText`Intervals ${formatTwoSignificantDigits(times)} times as long`;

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

/** Shows each query as it will be sent, and each threshold as it will be applied. */
const buildQueriesAndThresholdsSection = ({ metrics, target, judgement }: Plan): ReportSection | null => {
  const blocks: string[] = [];
  const remainingPlaceholders = new Set<string>();
  for (const metric of metrics) {
    const limits = metric.kind === 'measured' ? describeThresholdLimits(metric) : describeComparisonLimits(metric);
    if (metric.dryRun || judgement.mode === 'dry-run') limits.push(inlineText`dry run`);
    const queries = formatMetricQueries(metric, target);
    blocks.push(
      inlineTextToMarkdown(inlineText`${inlineCode(metric.name)}: ${joinInlineText(limits, '; ')}.`),
      toMarkdownCodeBlock(queries, isPromqlMetric(metric) ? 'promql' : ''),
    );
    for (const { name } of findPlaceholders(queries)) remainingPlaceholders.add(name);
  }

  const notes: InlineText[] = [];
  if (remainingPlaceholders.has('pods'))
    notes.push(inlineText`${inlineCode('{{pods}}')} becomes a regular expression for the version's pods.`);
  if (remainingPlaceholders.has('window'))
    notes.push(inlineText`${inlineCode('{{window}}')} becomes the time since the weight was verified.`);
  blocks.push(inlineTextToMarkdown(joinInlineText(notes, ' ')));
  return buildReportSection(inlineText`Queries and thresholds`, blocks);
};

const formatExactPercent = (ratio: number): string => `${roundOffFloatError(100 * ratio)}%`;

/**
 * Describes a metric's thresholds. They are not rounded, so that the plan shows exactly the numbers that are compared.
 */
const describeThresholdLimits = (metric: MeasuredSpec): InlineText[] => {
  const { min, max, maxIncrease, maxDecrease, written } = metric;
  const formatLimit = (key: 'min' | 'max', value: number): InlineText => {
    const writtenText = written?.[key];
    if (writtenText === undefined) return inlineText`${value}`;
    return inlineText`${value} (${inlineCode(`${key}: ${writtenText}`)})`;
  };
  const limits: InlineText[] = [];
  if (min !== null) limits.push(inlineText`at least ${formatLimit('min', min)}`);
  if (max !== null) limits.push(inlineText`at most ${formatLimit('max', max)}`);
  if (maxIncrease !== null) limits.push(inlineText`at most ${formatExactPercent(maxIncrease)} above stable`);
  if (maxDecrease !== undefined) limits.push(inlineText`at most ${formatExactPercent(maxDecrease)} below stable`);
  return limits;
};

const describeComparisonLimits = (metric: CountedSpec | LatencySpec): InlineText[] => {
  const limits = [inlineText`compared with stable`];
  if (metric.kind === 'latency' && metric.bound !== null) limits.push(inlineText`slow above ${metric.bound}`);
  if (metric.ceiling !== null) limits.push(inlineText`ceiling ${formatExactPercent(metric.ceiling)}`);
  if (metric.floor !== null) limits.push(inlineText`floor ${formatExactPercent(metric.floor)}`);
  return limits;
};

/**
 * Formats a metric's queries for the plan. Placeholders are filled in only for PromQL, because each other provider
 * escapes the inserted names by the rules of its own query language.
 */
const formatMetricQueries = (metric: MetricSpec, target: Target): string => {
  const getVersionQueries = (version: VersionRole): Readonly<Record<string, string>> =>
    Object.fromEntries(
      Object.entries(getConfiguredQueries(metric, version)).map(([key, query]) => [
        key,
        isPromqlMetric(metric) ? fillKnownPlaceholders(query, getStaticPlaceholderValues(target, version)) : query,
      ]),
    );
  const stable = getVersionQueries('stable');
  return Object.entries(getVersionQueries('canary'))
    .flatMap(([key, query]) =>
      query === stable[key] ? [`# ${key}`, query] : [`# ${key}, canary`, query, `# ${key}, stable`, stable[key]],
    )
    .join('\n');
};

const fillKnownPlaceholders = (query: string, names: Readonly<Record<string, string>>): string =>
  findPlaceholders(query).reduceRight(
    (text, { name, from, to }) =>
      Object.hasOwn(names, name) ? text.slice(0, from) + names[name] + text.slice(to) : text,
    query,
  );

/**
 * A metrics provider is polled twice before the rollout starts: once to check the queries, and once for stable's
 * history.
 */
const PREFLIGHT_POLLS = 2;

/**
 * Formats how long a step really takes once the metrics provider's delay is added. The text follows the step's
 * interval, and is empty if the step does not wait for a provider.
 */
const formatProviderDelaySuffix = (plan: Plan, step: number): string => {
  if (computeMinHoldForProviderDelay(plan, step) === 0) return '';
  const minMs = computeMinStepDuration(plan, step);
  return ` (${formatDuration(minMs)} to ${formatDuration(minMs + getMaxMetricsBucketWaitPerStep(plan))} with the provider's delay)`;
};

/**
 * Describes the delay of a metrics provider that reports in time buckets, and how many API requests the release sends
 * to it.
 */
const describeProviderDelayAndCost = (plan: Plan, durationMs: Ms): readonly string[] => {
  const provider = plan.metrics.find((metric) => metric.store !== undefined)?.store;
  if (provider === undefined) return [];
  const { name, bucketMs, delayMs, requests } = provider;
  const totalRequests =
    requests * (PREFLIGHT_POLLS + Math.ceil((durationMs + getMaxMetricsBucketWaitPerRollout(plan)) / bucketMs));
  const waitText =
    findDelayedMetricsProviderToAwait(plan) === null
      ? 'No step waits for it, because none of its metrics can trigger a rollback.'
      : 'Each step waits for its last bucket, so a bad release keeps its traffic at least that long.';
  return [
    inlineText`${inlineCode(`store: ${name}`)} counts in buckets of ${formatDuration(bucketMs)}, each read ${formatDuration(delayMs)} after it ends. ${waitText}`,
    inlineText`It gets ${formatCount(requests)} ${requests === 1 ? 'request' : 'requests'} every ${formatDuration(bucketMs)}: about ${formatCount(totalRequests)} for this release.`,
  ].map(inlineTextToMarkdown);
};

/**
 * Builds the report of `command: plan`. It covers the findings, steps, duration, peak pods, queries and thresholds,
 * forecast, planned changes and RBAC permissions.
 */
export const buildPlanReportSections = (details: PlanDetails): readonly (ReportSection | null)[] => [
  buildReportSection(null, [renderPlanNameAndVersionsLine(details.plan)]),
  ...buildFindingSections(details.findings),
  buildHelmOrApplyChangesSection(details.plan.target.application),
  buildReportSection(null, [renderPlannedStepsTable(details.plan)]),
  buildReportSection(null, [
    `A healthy release takes at least ${formatDuration(details.durationMs)}${details.peak === null ? '' : ` and runs up to ${describePeakResources(details.peak)}`}.`,
    ...describeProviderDelayAndCost(details.plan, details.durationMs),
    ...describeRolloutPolicies(details.plan),
  ]),
  buildQueriesAndThresholdsSection(details.plan),
  ...buildForecastSections(details.plan, details.foresight),
  buildReportSection(inlineText`Planned changes`, [renderPlannedChangesTable(details)]),
  buildReportSection(inlineText`RBAC permissions`, [toMarkdownCodeBlock(details.role, 'yaml')]),
  details.watchdogRole === null
    ? null
    : buildReportSection(inlineText`RBAC permissions of the watchdog`, [
        'Its ServiceAccount needs these permissions. The action does not create them.',
        toMarkdownCodeBlock(details.watchdogRole, 'yaml'),
      ]),
];

/**
 * Describes the most pods that run at once, with their CPU and memory requests. Requests are shown because the
 * scheduler and quotas count those.
 */
const describePeakResources = ({ pods, cpu, memory }: PeakResources): string => {
  const requests: string[] = [];
  if (cpu !== null) requests.push(formatResourceAmount('cpu', cpu));
  if (memory !== null) requests.push(formatResourceAmount('memory', memory));
  const requestsText =
    requests.length === 0 ? 'which request no CPU or memory' : `which request ${requests.join(' and ')}`;
  return `${pods} canary and stable pods at a time, ${requestsText}`;
};

const renderPlanNameAndVersionsLine = ({ target, run, fromImages, ...plan }: Plan): string => {
  const { from, to } = formatOldAndNewVersion({ target, run, fromImages, ...plan });
  const parts: InlineText[] = [
    inlineText`${inlineCode(`${target.namespace}/${target.deployment}`)}`,
    inlineText`${from} → ${to}`,
    inlineText`via ${joinInlineText(listRouteDisplayNames(target).map(inlineCode), ', ')}`,
  ];
  if (run.url !== null) parts.push(inlineLink(`run ${run.id}`, run.url));
  return inlineTextToMarkdown(joinInlineText(parts, ' · '));
};

/**
 * Describes the plan's pauses, approvals, checks and promotion, and whether a watchdog returns traffic if the runner is
 * lost.
 */
const describeRolloutPolicies = (plan: Plan): readonly string[] => {
  if (plan.engine !== undefined) return [inlineTextToMarkdown(describeWhatExternalControllerRuns(plan, plan.engine))];
  const lines = [
    describePlannedJobEnd(plan),
    describePlannedApprovals(plan),
    describeDirectScraping(plan),
    describePlannedPodHealthCheck(plan),
    describeInPlacePromotion(plan),
    describePlannedPreview(plan),
    describePlannedSmokeTests(plan),
    describePlannedLoad(plan),
    ...describePlannedCheckWorkflows(plan),
    describePlannedWatchdog(plan),
  ];
  return lines.filter((line) => line !== null).map(inlineTextToMarkdown);
};

const describePlannedSmokeTests = ({ smoke = [], abilities }: Plan): InlineText | null => {
  if (smoke.length === 0) return null;
  const prefix = abilities.unit === 'requests' ? 'Before it gets traffic, and again at' : 'At';
  return inlineText`${prefix} each weight, the canary must pass ${joinInlineText(
    smoke.map(({ path }) => inlineCode(path)),
    ', ',
  )} (${inlineCode('checks')}).`;
};

const describeInPlacePromotion = (plan: Plan): InlineText | null => {
  const lastStep = plan.steps.at(-1);
  if (findWhyStableServesDuringUpdate(plan) === 'helm')
    return inlineText`The chart has the route or the autoscaler, so all traffic returns to stable before Helm runs. Users get the old version until stable's rolling update has replaced it.`;
  if (!isStableUpdatedInPlace(plan) || lastStep === undefined) return null;
  return inlineText`After the last step stable is updated in place, by its own rolling update, while the canary keeps ${formatWeight(lastStep.weight)} (${inlineCode('promote-at: last-step')}).`;
};

/** Describes where the `until` input ends the job. Returns null if the job runs the whole rollout. */
const describePlannedJobEnd = (plan: Plan): InlineText | null => {
  const { until, holdMs } = plan.conduct;
  if (until === null) return null;
  const hold = inlineText`${inlineCode('resume')} continues the rollout. After ${formatDuration(holdMs)} without it (${inlineCode('hold')})`;
  if (until.kind === 'weight')
    return inlineText`The job ends as ${inlineCode('paused')} after the step at ${formatWeight(until.weight)}. ${hold}, the next sweep or run rolls it back.`;
  const share = plan.abilities.allTraffic
    ? formatPlanAllTrafficPhrase(plan)
    : formatWeight(plan.steps.at(-1)?.weight ?? 0);
  return inlineText`The job ends as ${inlineCode('paused')} with ${share} on the canary, and your deploy step updates stable. ${hold}, the next sweep or run finishes, rolls back or halts it, depending on the state of stable.`;
};

const describePlannedApprovals = ({ steps, conduct: { approval } }: Plan): InlineText | null => {
  if (!steps.some((step) => step.approval)) return null;
  const names = joinInlineText(approval.approvers.slice(0, 20).map(inlineCode), ', ');
  const approversText = approval.approvers.length === 0 ? inlineText`anyone who can send commands` : names;
  return inlineText`Approvers: ${approversText}. Without approval within ${formatDuration(approval.timeoutMs)}, the release is rolled back.`;
};

const describePlannedWatchdog = ({ watchdog }: Plan): InlineText | null => {
  if (watchdog === null) return null;
  return inlineText`A watchdog Job returns traffic to stable if the runner's heartbeat stops for ${formatDuration(watchdog.afterMs)}.`;
};

const renderPlannedStepsTable = (plan: Plan): string => {
  const columns: TableColumn<PlannedStep>[] = [
    { title: 'Step', align: 'right', cell: (_step, index) => inlineText`${index + 1}` },
    { title: 'Weight', align: 'right', cell: (step) => inlineText`${formatPlannedWeight(step)}` },
    {
      title: 'Duration',
      align: 'right',
      cell: (step, index) => inlineText`${formatDuration(step.intervalMs)}${formatProviderDelaySuffix(plan, index)}`,
    },
    {
      title: 'Canary pods',
      align: 'right',
      // The pod count is omitted if Knative, Flagger or Argo Rollouts decides how many pods canary and stable have.
      isShown: getWorkloadKind(plan.target).updatesStable && plan.engine === undefined,
      cell: (step) => inlineText`${step.canaryReplicas}`,
    },
    {
      title: 'Approval',
      align: 'left',
      isShown: plan.steps.some(({ approval }) => approval),
      cell: (step) => (step.approval ? inlineText`needed` : inlineText``),
    },
  ];
  return renderMarkdownTable(columns, plan.steps);
};

/** Shows both weights if the router cannot express the configured one, such as `5% (as 25%)`. */
const formatPlannedWeight = (step: PlannedStep): string => {
  if (step.asked !== step.weight) return `${formatWeight(step.asked)} (as ${formatWeight(step.weight)})`;
  return `${formatWeight(step.weight)}${formatCohortOrMirrorSuffix(step)}`;
};

const renderPlannedChangesTable = (details: PlanDetails): string =>
  markdownTable(
    [
      ['Resource', 'Action', 'Fields'],
      ...details.touches.map(({ object, action, fields }) => [
        inlineTextToMarkdown(inlineText`${inlineCode(object)}`),
        action,
        inlineTextToMarkdown(joinInlineText(fields.map(inlineCode), ', ')),
      ]),
    ],
    { align: ['l', 'l', 'l'], alignDelimiters: false },
  );
