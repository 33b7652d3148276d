import { markdownTable } from 'markdown-table';
import { awaitedProvider, bucketSlack, slackInAll, toldAfter } from '../analysis/providers/planned-buckets.ts';
import { heldAtLeast } from '../analysis/query-windows.ts';
import { rounded } from '../promql/arithmetic.ts';
import { allOfPlan } from '../rollout/machine/bypass-traffic.ts';
import { isInPlace } from '../rollout/machine/phases/in-place.ts';
import type {
  Advice,
  Backtest,
  Cost,
  Detection,
  Forecast,
  Known,
  MetricForecast,
  Remedy,
  Worse,
} from '../rollout/model/forecast.ts';
import type { Peak, PlanDetails } from '../rollout/model/outcome.ts';
import { namesOf } from '../rollout/model/placeholder-names.ts';
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import type { Plan, Target } from '../rollout/model/plan.ts';
import { findStableTrafficCause } from '../rollout/model/serving.ts';
import type { CountedSpec, LatencySpec, MeasuredSpec, MetricSpec } from '../rollout/model/spec.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { formatAmount, formatCount, formatDuration, formatNumber, formatRatio, formatWeight } from '../util/format.ts';
import type { Arm, Ms } from '../util/units.ts';
import { applicationSection } from './application.ts';
import { type Section, section } from './document.ts';
import { cut, markdownFence } from './escape.ts';
import { controllerLine } from './external/sections.ts';
import { code, type Inline, joined, link, say, strong, toMarkdown } from './inline.ts';
import { loadPlanLine } from './load.ts';
import { measured } from './numbers.ts';
import { directScrapeLine, podsPlanLine } from './pod-diagnostics.ts';
import { previewPlanLine } from './preview.ts';
import { isPromql, queriesOf } from './queries.ts';
import { findingSections } from './rejected.ts';
import { extraTrafficText, routeNames, versions } from './subject.ts';
import { plannedWorkflows } from './workflows.ts';

/** Only this many metrics fit into the table of a comment. Further metrics are described in sentences only. */
const MAX_METRIC_COLUMNS = 4;
const MAX_LISTED_METRICS = 20;
const MAX_METRIC_NAME_LENGTH = 60;

type MetricWithHistory = MetricForecast & Known;
type MetricWithoutHistory = Exclude<MetricForecast, Known>;

const hasMetricHistory = (metric: MetricForecast): metric is MetricWithHistory => metric.kind === 'known';

/**
 * Reports the forecast from stable's history: false positives, the regressions that each step detects, the cost of a
 * total failure, and suggested changes.
 */
const buildForecastSections = (plan: Plan, forecast: Forecast | null): readonly (Section | null)[] => {
  if (forecast === null) return [];
  const metricsWithHistory = forecast.metrics.filter(hasMetricHistory);
  const historyLength = formatHistoryLength(Math.max(0, ...metricsWithHistory.map(({ ms }) => ms)));
  const title =
    metricsWithHistory.length === 0
      ? say`No history to forecast from`
      : say`Forecast from the last ${historyLength} of stable`;
  const omittedCount = forecast.metrics.length - MAX_LISTED_METRICS;
  const lines: readonly Inline[] = [
    ...(forecast.placebo === null ? [] : describeBacktestResult(forecast.placebo, metricsWithHistory)),
    ...forecast.metrics.slice(0, MAX_LISTED_METRICS).map((metric) => describeMetricForecast(metric, forecast)),
    ...(omittedCount > 0 ? [say`${omittedCount} more metrics are not listed.`] : []),
  ];
  return [
    section(null, [
      toMarkdown(strong(title)),
      lines.map((line) => `- ${toMarkdown(line)}`).join('\n'),
      ...(metricsWithHistory.length === 0
        ? []
        : [renderDetectionTable(metricsWithHistory), renderDetectionTableLegend(metricsWithHistory)]),
      forecast.advice.map((advice) => `💡 ${toMarkdown(describeForecastAdvice(plan, advice))}`).join('\n\n'),
    ]),
  ];
};

// --- False positives --------------------------------------------------------------

const describeBacktestResult = (
  backtest: Backtest,
  metricsWithHistory: readonly MetricWithHistory[],
): readonly Inline[] => {
  if (backtest.kind === 'impossible')
    return [
      backtest.why === 'pods'
        ? say`No backtest: it compares stable's pods with each other, but stable has one pod or its series have no ${code('pod')} label.`
        : say`No backtest: the history has no period as long as the rollout with traffic on two pods.`,
    ];
  const { releases, rolledBack, held, pods, windowMs } = backtest;
  const method = `each of ${pods} pods in turn as the canary, for ${formatDuration(windowMs)} at a time`;
  const isTooMany = 30 * rolledBack > releases;
  const result = say`${rolledBack} of ${formatCount(releases)} A/A runs would have been rolled back`;
  const resultText = isTooMany ? say`${strong(result)} (more than 1 in 30)` : result;
  const smallSampleNote =
    releases < 30 ? say` That is too few runs to confirm a false positive rate below 1 in 30.` : say``;
  const failedMetrics = Object.entries(backtest.byMetric).filter(([, count]) => count > 0);
  const dryRunNames = new Set(metricsWithHistory.filter(({ dryRun }) => dryRun).map(({ name }) => name));
  const metricTexts = failedMetrics.map(
    ([name, count]) => say`${code(name)} in ${count}${dryRunNames.has(name) ? ' (dry run)' : ''}`,
  );
  const failedMetricsNote = metricTexts.length === 0 ? say`` : say` Failed metrics: ${joined(metricTexts, ', ')}.`;
  return [
    say`${isTooMany ? '⚠️ ' : ''}Backtest: ${resultText}, and ${held} more held temporarily (${method}).${failedMetricsNote}${smallSampleNote}`,
    ...(isTooMany ? [describeBacktestRemedies(backtest.remedies, metricsWithHistory)] : []),
  ];
};

const describeBacktestRemedies = (
  remedies: readonly Remedy[],
  metricsWithHistory: readonly MetricWithHistory[],
): Inline => {
  if (remedies.length === 0)
    return say`No tested setting brings that below 1 in 30, because failure rates differ too much between pods. Set ${code('dry-run: true')} on the metric until they even out.`;
  const remedyTexts = remedies.map(
    (remedy) => say`${formatRemedySetting(remedy, metricsWithHistory)} (${remedy.rolledBack} rolled back)`,
  );
  return say`Settings that would have helped: ${joined(remedyTexts, '; ')}.`;
};

const formatRemedySetting = (remedy: Remedy, metricsWithHistory: readonly MetricWithHistory[]): Inline => {
  if (remedy.kind === 'strict') return say`${code('odds: strict')}`;
  if (remedy.kind === 'floor')
    return say`${code(`floor: ${formatRoundedPercent(remedy.floor)}`)} for ${code(remedy.metric)}`;
  const currentPhi = metricsWithHistory.find(({ name }) => name === remedy.metric)?.phi ?? 1;
  return say`a burst size of ${formatTwoSignificantDigits(remedy.phi)} instead of ${formatTwoSignificantDigits(currentPhi)} for ${code(remedy.metric)}`;
};

// --- Forecast for each metric -----------------------------------------------------

const describeMetricForecast = (metric: MetricForecast, { askedMs }: Forecast): Inline => {
  const name = metric.dryRun ? say`${code(metric.name)} (dry run)` : say`${code(metric.name)}`;
  if (!hasMetricHistory(metric)) return say`${name}: ${explainMissingForecast(metric, askedMs)}`;
  return say`${name}: ${formatRequestRate(metric.requestsPerSecond)} requests/s, ${describeHistoricalFailureRate(metric)}${describeBurstsAndTolerance(metric)} ${describeTotalFailureCost(metric)}`;
};

const describeBurstsAndTolerance = ({ phi, tolerance, rates }: MetricWithHistory): Inline => {
  if (rates.every(({ failures }) => failures === 0)) return say``;
  const [noun, verb] = rates[0]?.bound === null ? ['Failures', 'fail'] : ['Slow requests', 'be slow'];
  const overdispersion =
    phi < 1.05
      ? say`${noun} are independent`
      : say`${noun} come in bursts of about ${formatTwoSignificantDigits(phi)}, so each counts as 1/${formatTwoSignificantDigits(phi)}`;
  return say` ${overdispersion}. The canary may ${verb} up to ${formatNumber(tolerance, '')}x as often as stable.`;
};

const explainMissingForecast = ({ why }: MetricWithoutHistory, askedMs: Ms): Inline => {
  const historyLength = formatDuration(askedMs);
  switch (why.kind) {
    case 'error':
      return say`its history could not be read: ${why.message}.`;
    case 'idle':
      return say`it had no requests in the last ${historyLength}.`;
    case 'bounds':
      return say`no histogram bucket separates stable's fast and slow requests. Set ${code('bound')}.`;
    case 'empty':
      return say`no history is available, and direct scrapes have none. With ${code('prometheus')} holding stable's last ${historyLength}, the plan shows its false positive rate and what it can detect.`;
  }
};

const describeHistoricalFailureRate = ({ rates, unit, requests, ms }: MetricWithHistory): Inline => {
  const [mainRate] = rates;
  const isCounted = mainRate?.bound === null;
  if (rates.every(({ failures }) => failures === 0))
    return say`none of ${formatCount(requests)} ${isCounted ? 'failed' : 'was too slow'} in ${formatHistoryLength(ms)}, so only a total failure can be forecast.`;
  if (isCounted) return say`of which ${formatRatio(mainRate.failureRatio)} fail.`;
  const slowRates = rates.map(
    ({ bound, failureRatio }) => say`${formatRatio(failureRatio)} slower than ${measured(bound ?? 0, unit)}`,
  );
  return say`${joined(slowRates, ', ')}.`;
};

const describeTotalFailureCost = ({ cost, rates }: MetricWithHistory): Inline => {
  const failureText = rates[0]?.bound === null ? 'fails every request' : 'is too slow in every request';
  if (cost === null) return say`Not even a release that ${failureText} would be detected.`;
  const worstCaseText =
    formatCount(cost.mostRequests) === formatCount(cost.requests) ? '' : `, at most ${formatCount(cost.mostRequests)}`;
  return say`A release that ${failureText} would cost about ${formatFailureCost(cost)}${worstCaseText}.`;
};

const formatFailureCost = ({ requests, ms }: Cost): string =>
  `${formatCount(requests)} requests in ${formatDuration(ms)}`;
const formatCostReduction = (currentCost: Cost, improvedCost: Cost): string =>
  `from ${formatFailureCost(currentCost)} to ${formatFailureCost(improvedCost)}`;

// --- Detectable regressions -------------------------------------------------------

const renderDetectionTable = (metricsWithHistory: readonly MetricWithHistory[]): string => {
  const columns = metricsWithHistory.slice(0, MAX_METRIC_COLUMNS);
  const steps = columns[0]?.steps ?? [];
  const rows = steps.map(({ weight, ms }, index) => [
    String(index + 1),
    formatWeight(weight),
    formatDuration(ms),
    ...columns.map((metric) => formatDetectionCell(metric.steps[index]?.sights ?? [])),
  ]);
  const wholePlanRow = ['', 'whole plan', formatDuration(steps.reduce((sum, { ms }) => sum + ms, 0))];
  return markdownTable(
    [
      [
        'Step',
        'Weight',
        'Duration',
        ...columns.map(({ name }) => toMarkdown(say`Detected by ${code(cut(name, MAX_METRIC_NAME_LENGTH))}`)),
      ],
      ...rows,
      [...wholePlanRow, ...columns.map((metric) => formatDetectionCell(metric.whole))],
    ],
    { align: ['r', 'r', 'r', ...columns.map(() => 'l')], alignDelimiters: false },
  );
};

/**
 * Summarises which regression sizes a step detects reliably, possibly and not at all, such as `5x in 30s, 3x maybe, 2x
 * missed`.
 */
const formatDetectionCell = (detections: readonly Detection[]): string => {
  const reliable = detections.find(({ isSure, ms }) => isSure && ms !== null);
  const smaller = detections.slice(0, reliable === undefined ? detections.length : detections.indexOf(reliable));
  const possible = smaller.find(({ ms }) => ms !== null);
  const missed = smaller.findLast(({ ms }) => ms === null);
  return [
    reliable === undefined ? null : `${formatRegressionFactor(reliable.worse)} in ${formatDuration(reliable.ms ?? 0)}`,
    possible === undefined ? null : `${formatRegressionFactor(possible.worse)} maybe`,
    missed === undefined
      ? null
      : missed.worse === 'all'
        ? 'not even a total failure'
        : `${formatRegressionFactor(missed.worse)} missed`,
  ]
    .filter((part) => part !== null)
    .join(', ');
};

const formatRegressionFactor = (factor: Worse): string => (factor === 'all' ? 'total failure' : `${factor}x`);

const renderDetectionTableLegend = (metricsWithHistory: readonly MetricWithHistory[]): string => {
  const omittedCount = metricsWithHistory.length - MAX_METRIC_COLUMNS;
  const overflowNote =
    omittedCount > 0
      ? ` ${omittedCount} more ${omittedCount === 1 ? 'metric is' : 'metrics are'} analysed but not in this table.`
      : '';
  return `<sub>"2x in 40s": if a release fails twice as often as stable from the start of that step, it is rolled back within 40s in half of the cases, and within the step in 9 of 10. "maybe": within the step in about half. "whole plan": the regression is there from the first step.${overflowNote}</sub>`;
};

// --- Suggested plan changes -------------------------------------------------------

const describeForecastAdvice = (plan: Plan, advice: Advice): Inline => {
  switch (advice.kind) {
    case 'first-weight':
      return say`A first weight of ${formatWeight(advice.weight)} would cut the cost of a total failure ${formatCostReduction(advice.now, advice.better)}.`;
    case 'interval': {
      const currentText = advice.now === null ? say`only a total failure is` : say`only ${advice.now}x is`;
      const totalMs = plan.steps.reduce((sum, { intervalMs }) => sum + intervalMs * advice.times, 0);
      return say`${formatLongerIntervalSetting(plan, advice)} (${formatDuration(totalMs)} in total) would reliably detect a ${advice.better}x regression. Now ${currentText} detected.`;
    }
    case 'little-traffic':
      return say`There is too little traffic to reliably detect a ${advice.worse}x regression with steps of any practical length. This plan protects against a total failure.`;
    case 'sooner':
      return say`Scraping the pods directly every second (${code('scrape')}) would cut the cost of a total failure ${formatCostReduction(advice.now, advice.better)}.`;
  }
};

/** Suggests a single `interval` value if all steps have the same interval, and otherwise a factor for all of them. */
const formatLongerIntervalSetting = (
  { steps }: Plan,
  { times, firstMs }: Advice & { readonly kind: 'interval' },
): Inline =>
  steps.every(({ intervalMs }) => intervalMs === steps[0]?.intervalMs)
    ? say`${code(`interval: ${formatDurationAsInput(firstMs)}`)}`
    : say`Intervals ${formatTwoSignificantDigits(times)} times as long`;

// --- Number formats ---------------------------------------------------------------

/** Formats a duration in the syntax of the action's inputs, such as `90s` or `3m`. */
const formatDurationAsInput = (ms: Ms): string => (ms % 60_000 === 0 ? `${ms / 60_000}m` : `${Math.ceil(ms / 1000)}s`);

/** Rounds the history's length, so that 59m45s of samples reads as the 1h that was queried. */
const formatHistoryLength = (ms: Ms): string => {
  const unit = ms >= 1_800_000 ? 300_000 : ms >= 180_000 ? 60_000 : 1_000;
  return formatDuration(Math.round(ms / unit) * unit);
};

const formatTwoSignificantDigits = (value: number): string => String(Number(value.toPrecision(2)));

const formatRoundedPercent = (ratio: number): string => `${Number((ratio * 100).toPrecision(2))}%`;

const formatRequestRate = (value: number): string =>
  value >= 10 ? formatCount(value) : formatTwoSignificantDigits(value);

/** Shows each query as it will be sent, and each threshold as it will be applied. */
const buildQueriesAndThresholdsSection = ({ metrics, target, judgement }: Plan): Section | null => {
  const blocks = metrics.map((metric) => ({ metric, queries: formatMetricQueries(metric, target) }));
  const remainingPlaceholders = new Set(
    blocks.flatMap(({ queries }) => placeholdersIn(queries).map(({ name }) => name)),
  );
  const notes = [
    ...(remainingPlaceholders.has('pods')
      ? [say`${code('{{pods}}')} becomes a regular expression for the version's pods.`]
      : []),
    ...(remainingPlaceholders.has('window')
      ? [say`${code('{{window}}')} becomes the time since the weight was verified.`]
      : []),
  ];
  return section(say`Queries and thresholds`, [
    ...blocks.flatMap(({ metric, queries }) => {
      const limits = metric.kind === 'measured' ? describeThresholdLimits(metric) : describeComparisonLimits(metric);
      const mode = metric.dryRun || judgement.mode === 'dry-run' ? [say`dry run`] : [];
      return [
        toMarkdown(say`${code(metric.name)}: ${joined([...limits, ...mode], '; ')}.`),
        markdownFence(queries, isPromql(metric) ? 'promql' : ''),
      ];
    }),
    toMarkdown(joined(notes, ' ')),
  ]);
};

const formatExactPercent = (ratio: number): string => `${rounded(100 * ratio)}%`;

/** Thresholds are not rounded for display, so that the plan shows exactly the numbers that are compared. */
const describeThresholdLimits = (metric: MeasuredSpec): readonly Inline[] => {
  const { maxIncrease, maxDecrease, written } = metric;
  const describeLimit = (key: 'min' | 'max', words: string): readonly Inline[] => {
    const [value, text] = [metric[key], written?.[key]];
    if (value === null) return [];
    return [text === undefined ? say`${words} ${value}` : say`${words} ${value} (${code(`${key}: ${text}`)})`];
  };
  return [
    ...describeLimit('min', 'at least'),
    ...describeLimit('max', 'at most'),
    ...(maxIncrease === null ? [] : [say`at most ${formatExactPercent(maxIncrease)} above stable`]),
    ...(maxDecrease === undefined ? [] : [say`at most ${formatExactPercent(maxDecrease)} below stable`]),
  ];
};

const describeComparisonLimits = (metric: CountedSpec | LatencySpec): readonly Inline[] => [
  say`compared with stable`,
  ...(metric.kind === 'latency' && metric.bound !== null ? [say`slow above ${metric.bound}`] : []),
  ...(metric.ceiling === null ? [] : [say`ceiling ${formatExactPercent(metric.ceiling)}`]),
  ...(metric.floor === null ? [] : [say`floor ${formatExactPercent(metric.floor)}`]),
];

/**
 * Only PromQL queries get their placeholders filled in. Other providers escape names by the rules of their own query
 * languages.
 */
const formatMetricQueries = (metric: MetricSpec, target: Target): string => {
  const getVersionQueries = (version: Arm): Readonly<Record<string, string>> =>
    Object.fromEntries(
      Object.entries(queriesOf(metric, version)).map(([key, query]) => [
        key,
        isPromql(metric) ? fillKnownPlaceholders(query, namesOf(target, version)) : query,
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
  placeholdersIn(query).reduceRight(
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
 * Formats a step's real duration with the provider's delay, to be shown after its interval. Empty if the step does not
 * wait for a provider.
 */
const formatProviderDelaySuffix = (plan: Plan, step: number): string => {
  if (toldAfter(plan, step) === 0) return '';
  const minMs = heldAtLeast(plan, step);
  return ` (${formatDuration(minMs)} to ${formatDuration(minMs + bucketSlack(plan))} with the provider's delay)`;
};

/**
 * Describes the delay of a metrics provider that reports in time buckets, and how many API requests the release sends
 * to it.
 */
const describeProviderDelayAndCost = (plan: Plan, durationMs: Ms): readonly string[] => {
  const provider = plan.metrics.find((metric) => metric.store !== undefined)?.store;
  if (provider === undefined) return [];
  const { name, bucketMs, delayMs, requests } = provider;
  const totalRequests = requests * (PREFLIGHT_POLLS + Math.ceil((durationMs + slackInAll(plan)) / bucketMs));
  const waitText =
    awaitedProvider(plan) === null
      ? 'No step waits for it, because none of its metrics can trigger a rollback.'
      : 'Each step waits for its last bucket, so a bad release keeps its traffic at least that long.';
  return [
    say`${code(`store: ${name}`)} counts in buckets of ${formatDuration(bucketMs)}, each read ${formatDuration(delayMs)} after it ends. ${waitText}`,
    say`It gets ${formatCount(requests)} ${requests === 1 ? 'request' : 'requests'} every ${formatDuration(bucketMs)}: about ${formatCount(totalRequests)} for this release.`,
  ].map(toMarkdown);
};

/**
 * Builds the report of `command: plan`. It covers the findings, steps, duration, peak pods, queries and thresholds,
 * forecast, planned changes and RBAC permissions.
 */
export const planSections = (details: PlanDetails): readonly (Section | null)[] => [
  section(null, [renderPlanSubjectLine(details.plan)]),
  ...findingSections(details.findings),
  applicationSection(details.plan.target.application),
  section(null, [renderPlannedStepsTable(details.plan)]),
  section(null, [
    `A healthy release takes at least ${formatDuration(details.durationMs)}${details.peak === null ? '' : ` and runs up to ${describePeakResources(details.peak)}`}.`,
    ...describeProviderDelayAndCost(details.plan, details.durationMs),
    ...describeRolloutPolicies(details.plan),
  ]),
  buildQueriesAndThresholdsSection(details.plan),
  ...buildForecastSections(details.plan, details.foresight),
  section(say`Planned changes`, [renderPlannedChangesTable(details)]),
  section(say`RBAC permissions`, [markdownFence(details.role, 'yaml')]),
  details.watchdogRole === null
    ? null
    : section(say`RBAC permissions of the watchdog`, [
        'Its ServiceAccount needs these permissions. The action does not create them.',
        markdownFence(details.watchdogRole, 'yaml'),
      ]),
];

/** The peak is given as resource requests, because the scheduler and quotas count those. */
const describePeakResources = ({ pods, cpu, memory }: Peak): string => {
  const requests = [
    ...(cpu === null ? [] : [formatAmount('cpu', cpu)]),
    ...(memory === null ? [] : [formatAmount('memory', memory)]),
  ];
  const requestsText =
    requests.length === 0 ? 'which request no CPU or memory' : `which request ${requests.join(' and ')}`;
  return `${pods} canary and stable pods at a time, ${requestsText}`;
};

const renderPlanSubjectLine = ({ target, run, fromImages, ...plan }: Plan): string => {
  const { from, to } = versions({ target, run, fromImages, ...plan });
  const parts: Inline[] = [
    say`${code(`${target.namespace}/${target.deployment}`)}`,
    say`${from} → ${to}`,
    say`via ${joined(routeNames(target).map(code), ', ')}`,
  ];
  if (run.url !== null) parts.push(link(`run ${run.id}`, run.url));
  return toMarkdown(joined(parts, ' · '));
};

/**
 * Describes the plan's pauses, approvals, checks and promotion, and whether a watchdog returns traffic if the runner is
 * lost.
 */
const describeRolloutPolicies = (plan: Plan): readonly string[] => {
  if (plan.engine !== undefined) return [toMarkdown(controllerLine(plan, plan.engine))];
  const { conduct, steps, watchdog } = plan;
  const { until, holdMs, approval } = conduct;
  const hold = say`${code('resume')} continues the rollout. After ${formatDuration(holdMs)} without it (${code('hold')})`;
  const names = joined(approval.approvers.slice(0, 20).map(code), ', ');
  const approversText = approval.approvers.length === 0 ? say`anyone who can send commands` : names;
  const lines = [
    until?.kind === 'weight'
      ? say`The job ends as ${code('paused')} after the step at ${formatWeight(until.weight)}. ${hold}, the next sweep or run rolls it back.`
      : null,
    until?.kind === 'promotion'
      ? say`The job ends as ${code('paused')} with ${plan.abilities.allTraffic ? allOfPlan(plan) : formatWeight(steps.at(-1)?.weight ?? 0)} on the canary, and your deploy step updates stable. ${hold}, the next sweep or run finishes, rolls back or halts it, depending on the state of stable.`
      : null,
    steps.some((step) => step.approval)
      ? say`Approvers: ${approversText}. Without approval within ${formatDuration(approval.timeoutMs)}, the release is rolled back.`
      : null,
    directScrapeLine(plan),
    podsPlanLine(plan),
    describeInPlacePromotion(plan),
    previewPlanLine(plan),
    describePlannedSmokeTests(plan),
    loadPlanLine(plan),
    ...plannedWorkflows(plan),
    watchdog === null
      ? null
      : say`A watchdog Job returns traffic to stable if the runner's heartbeat stops for ${formatDuration(watchdog.afterMs)}.`,
  ];
  return lines.filter((line) => line !== null).map(toMarkdown);
};

const describePlannedSmokeTests = ({ smoke = [], abilities }: Plan): Inline | null => {
  if (smoke.length === 0) return null;
  const prefix = abilities.unit === 'requests' ? 'Before it gets traffic, and again at' : 'At';
  return say`${prefix} each weight, the canary must pass ${joined(
    smoke.map(({ path }) => code(path)),
    ', ',
  )} (${code('checks')}).`;
};

const describeInPlacePromotion = (plan: Plan): Inline | null => {
  const lastStep = plan.steps.at(-1);
  if (findStableTrafficCause(plan) === 'helm')
    return say`The chart has the route or the autoscaler, so all traffic returns to stable before Helm runs. Users get the old version until stable's rolling update has replaced it.`;
  if (!isInPlace(plan) || lastStep === undefined) return null;
  return say`After the last step stable is updated in place, by its own rolling update, while the canary keeps ${formatWeight(lastStep.weight)} (${code('promote-at: last-step')}).`;
};

const renderPlannedStepsTable = (plan: Plan): string => {
  const hasApproval = plan.steps.some(({ approval }) => approval);
  // The pod count is omitted if Knative or an external controller decides how many pods each version has.
  const hasPods = kindOf(plan.target).updatesStable && plan.engine === undefined;
  const rows = plan.steps.map((step, index) => [
    String(index + 1),
    step.asked === step.weight
      ? `${formatWeight(step.weight)}${extraTrafficText(step)}`
      : `${formatWeight(step.asked)} (as ${formatWeight(step.weight)})`,
    formatDuration(step.intervalMs) + formatProviderDelaySuffix(plan, index),
    ...(hasPods ? [String(step.canaryReplicas)] : []),
    ...(hasApproval ? [step.approval ? 'needed' : ''] : []),
  ]);
  const header = [
    'Step',
    'Weight',
    'Duration',
    ...(hasPods ? ['Canary pods'] : []),
    ...(hasApproval ? ['Approval'] : []),
  ];
  return markdownTable([header, ...rows], {
    align: ['r', 'r', 'r', ...(hasPods ? ['r'] : []), ...(hasApproval ? ['l'] : [])],
    alignDelimiters: false,
  });
};

const renderPlannedChangesTable = (details: PlanDetails): string =>
  markdownTable(
    [
      ['Resource', 'Action', 'Fields'],
      ...details.touches.map(({ object, action, fields }) => [
        toMarkdown(say`${code(object)}`),
        action,
        toMarkdown(joined(fields.map(code), ', ')),
      ]),
    ],
    { align: ['l', 'l', 'l'], alignDelimiters: false },
  );
