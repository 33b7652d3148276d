import { markdownTable } from 'markdown-table';
import { isPromqlMetric } from '../base/model/metric-spec.ts';
import type { PeakResources, PlanDetails } from '../base/model/outcome.ts';
import { getStaticPlaceholderValues } from '../base/model/placeholder-names.ts';
import { findPlaceholders } from '../base/model/placeholders.ts';
import type { Plan, PlannedStep } from '../base/model/plan.ts';
import type { PlannedCounter, PlannedMetric } from '../base/model/planned-metric.ts';
import { isComparedWithStable } from '../base/model/planned-metric.ts';
import {
  computeMinHoldForProviderDelay,
  findDelayedProvider,
  getStepBucketWaitMs,
  getTotalBucketWaitMs,
} from '../base/model/provider-delay.ts';
import type { QueryGate } from '../base/model/query-gate.ts';
import { formatQueryValue } from '../base/model/query-value.ts';
import { doesHelmRunLast, isStableUpdatedInPlace } from '../base/model/serving.ts';
import type { Target } from '../base/model/target.ts';
import { endsAtVerdict } from '../base/model/until-verdict.ts';
import { getWorkloadKind } from '../base/model/workload-kind.ts';
import { formatCount, formatDuration, formatResourceAmount, formatWeight } from '../base/util/format.ts';
import { roundOffFloatError } from '../base/util/sums.ts';
import type { Ms, VersionRole } from '../base/util/units.ts';
import { computeMinStepDuration } from '../core/analysis/timing.ts';
import { formatPlanAllTrafficPhrase } from '../core/rollout/status.ts';
import { describeConfigChanges } from './config-changes.ts';
import { describeWhatExternalControllerRuns } from './controllers/sections.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { toMarkdownCodeBlock } from './escape.ts';
import { buildForecastSections, summariseForecast } from './forecast.ts';
import { buildGroupPlanSection } from './group.ts';
import { type InlineText, inlineCode, inlineLink, inlineText, joinInline, toMarkdown } from './inline.ts';
import { describePlannedLoad } from './load.ts';
import { describePlannedLogsCheck } from './logs.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { selectRiskiestPlan } from './plan-headline.ts';
import { describeDirectScraping, describePlannedPodHealthCheck } from './pod-diagnostics.ts';
import { describePlannedPreview } from './preview.ts';
import { getConfiguredQueries } from './queries.ts';
import { buildFindingSections } from './rejected.ts';
import { describePlannedSources } from './sources.ts';
import { formatEffectiveWeight, formatMetricName, formatStepSuffix, listRouteDisplayNames } from './subject.ts';
import { formatOldAndNewVersion, hasNewImage } from './versions.ts';
import { buildHelmOrApplyChangesSection } from './whole-release.ts';
import { describePlannedCheckWorkflows } from './workflows.ts';

/** Shows each query as it will be sent, and each threshold as it will be applied. */
const buildQueriesAndThresholdsSection = (plan: Plan): ReportSection | null => {
  const { metrics, target, analysis } = plan;
  const blocks: string[] = [];
  const remainingPlaceholders = new Set<string>();
  for (const metric of metrics) {
    const limits = describeLimits(metric);
    if (metric.dryRun || analysis.mode === 'dry-run') limits.push(inlineText`dry run`);
    const queries = formatMetricQueries(metric, target);
    blocks.push(toMarkdown(inlineText`${formatMetricName(plan, metric.name)}: ${joinInline(limits, '; ')}.`));
    if (metric.source === 'access-log') continue;
    blocks.push(toMarkdownCodeBlock(queries, isPromqlMetric(metric) ? 'promql' : ''));
    for (const { name } of findPlaceholders(queries)) remainingPlaceholders.add(name);
  }

  const notes: InlineText[] = [];
  if (remainingPlaceholders.has('pods'))
    notes.push(inlineText`${inlineCode('{{pods}}')} becomes a regular expression for the version's pods.`);
  if (remainingPlaceholders.has('window'))
    notes.push(inlineText`${inlineCode('{{window}}')} becomes the time since the weight was verified.`);
  blocks.push(toMarkdown(joinInline(notes, ' ')));
  if (plan.controller === undefined)
    for (const line of [describeDirectScraping(plan), describePlannedPodHealthCheck(plan)])
      if (line !== null) blocks.push(toMarkdown(line));
  return buildReportSection(inlineText`Queries and thresholds`, blocks);
};

const formatExactPercent = (ratio: number): string => `${roundOffFloatError(100 * ratio)}%`;

/**
 * Describes a metric's thresholds. They are not rounded, so that the plan shows exactly the numbers that are compared.
 */
const describeThresholdLimits = (gate: QueryGate): InlineText[] => {
  const { min, max, maxIncrease, maxDecrease, thresholdsWithUnits } = gate;
  const formatLimit = (key: 'min' | 'max', value: number): InlineText => {
    const writtenText = thresholdsWithUnits?.[key];
    const text = formatQueryValue(gate, value);
    if (writtenText !== undefined) return inlineText`${value} (${inlineCode(`${key}: ${writtenText}`)})`;
    return (gate.valueUnit ?? gate.unit) === null ? inlineText`${value}` : inlineText`${value} (${text})`;
  };
  const limits: InlineText[] = [];
  if (min !== null) limits.push(inlineText`at least ${formatLimit('min', min)}`);
  if (max !== null) limits.push(inlineText`at most ${formatLimit('max', max)}`);
  if (maxIncrease !== null) limits.push(inlineText`at most ${formatExactPercent(maxIncrease)} above stable`);
  if (maxDecrease !== undefined) limits.push(inlineText`at most ${formatExactPercent(maxDecrease)} below stable`);
  return limits;
};

const describeLimits = (metric: PlannedMetric): InlineText[] => {
  if (metric.kind === 'measured') return describeThresholdLimits(metric);
  if (metric.judge === 'comparison') return describeComparisonLimits(metric);
  const limits = [...describeThresholdLimits(metric.gate), inlineText`computed from the query's counters`];
  if (isComparedWithStable(metric)) limits.push(inlineText`also compared with stable`);
  return limits;
};

const describeComparisonLimits = (metric: PlannedCounter): InlineText[] => {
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
const formatMetricQueries = (metric: PlannedMetric, target: Target): string => {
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
    (text, { name, startOffset, endOffset }) =>
      Object.hasOwn(names, name) ? text.slice(0, startOffset) + names[name] + text.slice(endOffset) : text,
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
  return ` (${formatDuration(minMs)} to ${formatDuration(minMs + getStepBucketWaitMs(plan))} with the provider's delay)`;
};

/**
 * Describes the delay of a metrics provider that reports in time buckets, and how many API requests the release sends
 * to it.
 */
const describeProviderDelayAndCost = (plan: Plan, durationMs: Ms): readonly InlineText[] => {
  const provider = plan.metrics.find((metric) => metric.provider !== undefined)?.provider;
  if (provider === undefined) return [];
  const { name, bucketMs, delayMs, apiRequestsPerPoll } = provider;
  const totalRequests =
    apiRequestsPerPoll * (PREFLIGHT_POLLS + Math.ceil((durationMs + getTotalBucketWaitMs(plan)) / bucketMs));
  const waitText =
    findDelayedProvider(plan) === null
      ? 'No step waits for it, because none of its metrics can trigger a rollback.'
      : 'Each step waits for its last bucket, so a bad release keeps its traffic at least that long.';
  return [
    inlineText`${inlineCode(`store: ${name}`)} counts in buckets of ${formatDuration(bucketMs)}, each read ${formatDuration(delayMs)} after it ends. ${waitText}`,
    inlineText`It gets ${formatCount(apiRequestsPerPoll)} ${apiRequestsPerPoll === 1 ? 'request' : 'requests'} every ${formatDuration(bucketMs)}: about ${formatCount(totalRequests)} for this release.`,
  ];
};

/**
 * Builds the report of `command: plan`. The findings and a list of the main facts are always visible. Notes, queries,
 * a sound forecast, writes and RBAC permissions are collapsed.
 */
export const buildPlanReportSections = (details: PlanDetails): readonly (ReportSection | null)[] => {
  const { plan, members } = details;
  const watchdogRoles = (members ?? [details]).flatMap(({ watchdogRbacYaml }) => watchdogRbacYaml ?? []);
  const facts = [
    renderBulletList(describeConfigChanges(details)),
    buildHelmOrApplyChangesSection(plan.target.wholeRelease)?.body,
    members ? null : renderBulletList(summariseCanaryPlan(details)),
    renderBulletList([describeWhatIsNotChecked(details)]),
  ];
  const sections = [
    members ? buildGroupPlanSection(details) : buildReportSection(null, [renderPlanNameAndVersionsLine(plan)]),
    ...buildFindingSections(details.findings),
    buildReportSection(null, [facts.filter(Boolean).join('\n')]),
    members ? buildRiskiestForecastSection(details) : null,
    ...(members?.map(buildMemberPlanSection) ?? buildCanaryPlanSections(details)),
    ...buildRbacSections({ rbacRoleYaml: details.rbacRoleYaml, watchdogRbacYaml: watchdogRoles.join('---\n') || null }),
  ].filter((section) => section !== null);
  // In a job summary, a section without a title would appear to belong to the heading above it.
  return [...sections.filter(({ title }) => title === null), ...sections.filter(({ title }) => title !== null)];
};

const renderBulletList = (lines: readonly InlineText[]): string =>
  lines.map((line) => `- ${toMarkdown(line)}`).join('\n');

/** A dry run starts no pod, and the action does not contact the registry. */
const describeWhatIsNotChecked = (details: PlanDetails): InlineText =>
  (details.members ?? [details]).some(({ plan }) => hasNewImage(plan))
    ? inlineText`Not checked: whether the image exists and its pods start`
    : inlineText`Not checked: whether the new pods start`;

/** The plans of several Deployments are collapsed, so the forecast that the headline warns of is shown apart. */
const buildRiskiestForecastSection = (details: PlanDetails): ReportSection | null => {
  const riskiest = selectRiskiestPlan(details);
  const { plan } = riskiest;
  const visible = buildForecastSections(riskiest).find((section) => section?.title === null);
  const name = toMarkdown(inlineText`${plan.target.deployment}`);
  return visible ? buildReportSection(null, [`${name}: ${visible.body}`]) : null;
};

const buildMemberPlanSection = (member: PlanDetails): ReportSection | null =>
  buildReportSection(inlineText`Plan for ${member.plan.target.deployment}`, [
    renderBulletList(summariseCanaryPlan(member)),
    ...buildCanaryPlanSections(member).map((section) => section?.body ?? null),
  ]);

const summariseCanaryPlan = (details: PlanDetails): readonly InlineText[] => {
  const { plan, peakResources, minDurationMs } = details;
  return [
    summariseUniformSteps(plan),
    describePlannedTrickle(plan),
    peakResources === null ? null : inlineText`Capacity: up to ${describePeakResources(peakResources)}`,
    summariseAnalysis(plan),
    summariseForecast(details),
    ...describeProviderDelayAndCost(plan, minDurationMs),
    ...describeRolloutPolicies(plan),
  ].filter((line) => line !== null);
};

const MAX_SUMMARISED_STEPS = 12;
const MAX_SUMMARISED_METRICS = 6;

/** Returns null if the steps differ in more than their weight, and so need the table. */
const summariseUniformSteps = (plan: Plan): InlineText | null => {
  const { steps } = plan;
  const intervalMs = steps[0]?.intervalMs ?? 0;
  const isOrdinary = (step: PlannedStep, index: number): boolean =>
    step.intervalMs === intervalMs &&
    !step.needsApproval &&
    formatStepSuffix(step) === '' &&
    computeMinHoldForProviderDelay(plan, index) === 0;
  if (intervalMs === 0 || steps.length > MAX_SUMMARISED_STEPS || !steps.every(isOrdinary)) return null;
  return inlineText`Steps: ${steps.map(formatPlannedWeight).join(' → ')}, for ${formatDuration(intervalMs)}${steps.length > 1 ? ' each' : ''}`;
};

const describePlannedTrickle = ({ trickle }: Plan): InlineText | null =>
  trickle === undefined
    ? null
    : inlineText`Trickle: step 1 begins at ${formatWeight(trickle.weight)}, until a scrape shows that the canary answers`;

const summariseMetrics = (plan: Plan): InlineText | null => {
  const metrics = plan.metrics.filter(({ origin }) => origin !== 'added');
  if (metrics.length === 0) return null;
  const names = metrics
    .slice(0, MAX_SUMMARISED_METRICS)
    .map(({ name, dryRun }) => inlineText`${formatMetricName({ metrics }, name)}${dryRun ? ' (dry run)' : ''}`);
  if (metrics.length > names.length) names.push(inlineText`${metrics.length - names.length} more`);
  return inlineText`Metrics: ${joinInline(names, ' · ')}`;
};

const summariseAnalysis = (plan: Plan): InlineText | null => {
  const sentences = [describePlannedSources(plan), summariseMetrics(plan)].filter((text) => text !== null);
  return sentences.length === 0 ? null : joinInline(sentences, '. ');
};

const buildCanaryPlanSections = (details: PlanDetails): readonly (ReportSection | null)[] => [
  buildReportSection(summariseUniformSteps(details.plan) === null ? null : inlineText`Steps`, [
    renderPlannedStepsTable(details.plan),
  ]),
  ...buildForecastSections(details),
  buildQueriesAndThresholdsSection(details.plan),
  buildReportSection(inlineText`Planned changes`, [renderPlannedChangesTable(details)]),
];

const buildRbacSections = (
  details: Pick<PlanDetails, 'rbacRoleYaml' | 'watchdogRbacYaml'>,
): readonly (ReportSection | null)[] => [
  buildReportSection(inlineText`RBAC permissions`, [toMarkdownCodeBlock(details.rbacRoleYaml, 'yaml')]),
  details.watchdogRbacYaml === null
    ? null
    : buildReportSection(inlineText`RBAC permissions of the watchdog`, [
        'Its ServiceAccount needs these permissions. The action does not create them.',
        toMarkdownCodeBlock(details.watchdogRbacYaml, 'yaml'),
      ]),
];

/**
 * Describes the most pods that run at once, with their CPU and memory requests. Requests are shown because the
 * scheduler and quotas count those.
 */
const describePeakResources = ({ podCount, cpu, memory }: PeakResources): string => {
  const requests: string[] = [];
  if (cpu !== null) requests.push(formatResourceAmount('cpu', cpu));
  if (memory !== null) requests.push(formatResourceAmount('memory', memory));
  const requestsText = requests.length === 0 ? '' : `, which request ${requests.join(' and ')}`;
  return `${podCount} canary and stable pods at a time${requestsText}`;
};

const renderPlanNameAndVersionsLine = ({ target, run, fromImages, ...plan }: Plan): string => {
  const { oldVersion, newVersion } = formatOldAndNewVersion({ target, run, fromImages, ...plan });
  const parts: InlineText[] = [
    inlineText`${inlineCode(`${target.namespace}/${target.deployment}`)}`,
    inlineText`${oldVersion} → ${newVersion}`,
    inlineText`via ${joinInline(listRouteDisplayNames(target).map(inlineCode), ', ')}`,
  ];
  if (run.url !== null) parts.push(inlineLink(`run ${run.id}`, run.url));
  return toMarkdown(joinInline(parts, ' · '));
};

/**
 * Describes the plan's pauses, approvals, checks and promotion, and whether a watchdog returns traffic if the runner is
 * lost.
 */
const describeRolloutPolicies = (plan: Plan): readonly InlineText[] => {
  if (plan.controller !== undefined) return [describeWhatExternalControllerRuns(plan, plan.controller)];
  const lines = [
    describePlannedJobEnd(plan),
    describePlannedApprovals(plan),
    describePlannedLogsCheck(plan),
    describeInPlacePromotion(plan),
    doesHelmRunLast(plan) && !endsAtVerdict(plan)
      ? inlineText`Helm runs last, once stable has the new version and all traffic.`
      : null,
    describePlannedPreview(plan),
    describePlannedSmokeTests(plan),
    describePlannedLoad(plan),
    ...describePlannedCheckWorkflows(plan),
    describePlannedWatchdog(plan),
  ];
  return lines.filter((line) => line !== null);
};

const describePlannedSmokeTests = ({ smokeTests = [], capabilities }: Plan): InlineText | null => {
  if (smokeTests.length === 0) return null;
  const prefix = capabilities.splitUnit === 'requests' ? 'Before it gets traffic, and again at' : 'At';
  return inlineText`${prefix} each weight, the canary must pass ${joinInline(
    smokeTests.map(({ path }) => inlineCode(path)),
    ', ',
  )} (${inlineCode('checks')}).`;
};

const describeInPlacePromotion = (plan: Plan): InlineText | null => {
  const lastStep = plan.steps.at(-1);
  if (!isStableUpdatedInPlace(plan) || endsAtVerdict(plan) || lastStep === undefined) return null;
  return inlineText`After the last step stable is updated in place, by its own rolling update, while the canary keeps ${formatWeight(lastStep.weight)} (${inlineCode('promote-at: last-step')}).`;
};

/** Describes where the `until` input ends the job. Returns null if the job runs the whole rollout. */
const describePlannedJobEnd = (plan: Plan): InlineText | null => {
  const { until, holdMs } = plan.policy;
  if (until === null) return null;
  if (until.kind === 'verdict')
    return inlineText`After the last step, the canary is removed and the run ends as ${inlineCode('passed')}. Stable is left to your own deploy command, whose update is not analysed.`;
  const hold = inlineText`${inlineCode('resume')} continues the rollout. After ${formatDuration(holdMs)} without it (${inlineCode('hold')})`;
  if (until.kind === 'weight')
    return inlineText`The run ends as ${inlineCode('paused')} after the step at ${formatWeight(until.weight)}. ${hold}, the next sweep or run rolls it back.`;
  const share = plan.capabilities.supportsAllTraffic
    ? formatPlanAllTrafficPhrase(plan)
    : formatWeight(plan.steps.at(-1)?.weight ?? 0);
  return inlineText`The run ends as ${inlineCode('paused')} with ${share} on the canary, and your deploy step updates stable. ${hold}, the next sweep or run finishes, rolls back or halts it, depending on the state of stable.`;
};

const describePlannedApprovals = ({ steps, policy: { approval } }: Plan): InlineText | null => {
  if (!steps.some((step) => step.needsApproval)) return null;
  const names = joinInline(approval.approvers.slice(0, 20).map(inlineCode), ', ');
  const approversText = approval.approvers.length === 0 ? inlineText`anyone who can send commands` : names;
  return inlineText`Approvers: ${approversText}. Without approval within ${formatDuration(approval.timeoutMs)}, the release is rolled back.`;
};

const describePlannedWatchdog = ({ watchdog }: Plan): InlineText | null => {
  if (watchdog === null) return null;
  return inlineText`A watchdog Job returns traffic to stable if the runner's heartbeat stops for ${formatDuration(watchdog.afterMs)}.`;
};

const renderPlannedStepsTable = (plan: Plan): string => {
  const columns: TableColumn<PlannedStep>[] = [
    { title: 'Step', align: 'right', renderCell: (_step, index) => inlineText`${index + 1}` },
    { title: 'Weight', align: 'right', renderCell: (step) => inlineText`${formatPlannedWeight(step)}` },
    {
      title: 'Duration',
      align: 'right',
      renderCell: (step, index) =>
        inlineText`${formatDuration(step.intervalMs)}${formatProviderDelaySuffix(plan, index)}`,
    },
    {
      title: 'Canary pods',
      align: 'right',
      // The pod count is omitted if Knative, Flagger or Argo Rollouts decides how many pods canary and stable have.
      isShown: getWorkloadKind(plan.target).updatesStable && plan.controller === undefined,
      renderCell: (step) => inlineText`${step.canaryReplicas}`,
    },
    {
      title: 'Approval',
      align: 'left',
      isShown: plan.steps.some(({ needsApproval }) => needsApproval),
      renderCell: (step) => (step.needsApproval ? inlineText`needed` : inlineText``),
    },
  ];
  return renderMarkdownTable(columns, plan.steps);
};

const formatPlannedWeight = (step: PlannedStep): string =>
  `${formatEffectiveWeight(step.weight, step.configuredWeight)}${formatStepSuffix(step)}`;

const renderPlannedChangesTable = (details: PlanDetails): string =>
  markdownTable(
    [
      ['Resource', 'Action', 'Fields'],
      ...details.writtenObjects.map(({ object, action, writtenPaths }) => [
        toMarkdown(inlineText`${inlineCode(object)}`),
        action,
        toMarkdown(joinInline(writtenPaths.map(inlineCode), ', ')),
      ]),
    ],
    { align: ['l', 'l', 'l'], alignDelimiters: false },
  );
