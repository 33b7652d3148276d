// Builds a report's collapsible sections and its warnings.

import { markdownTable } from 'markdown-table';
import { withRuleId } from '../base/findings/finding.ts';
import { listPreviewObjectRefs } from '../base/kube/preview-objects.ts';
import { formatObjectRef } from '../base/kube/refs.ts';
import type { JournalEntry } from '../base/model/journal.ts';
import { getMetricTitle } from '../base/model/metric-label.ts';
import { isPromqlMetric } from '../base/model/metric-spec.ts';
import type { PodNote } from '../base/model/outcome.ts';
import type { Plan } from '../base/model/plan.ts';
import type { PlannedCounter, PlannedMetric } from '../base/model/planned-metric.ts';
import { findQueryGate, isComparedWithStable } from '../base/model/planned-metric.ts';
import type { QueryGate } from '../base/model/query-gate.ts';
import { formatQueryValue } from '../base/model/query-value.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { getReachedStepWeight } from '../base/model/trickle.ts';
import { getWorkNoun, isWorker } from '../base/model/worker.ts';
import { getWorkloadKind } from '../base/model/workload-kind.ts';
import { formatDuration, formatNumber, formatRatio, formatWeight } from '../base/util/format.ts';
import { withoutEvidenceScore } from '../core/analysis/figures.ts';
import { getMetricCalibration } from '../core/analysis/verdicts.ts';
import { formatJournalEntryLines } from './console.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { toMarkdownCodeBlock, truncateWithEllipsis } from './escape.ts';
import { type InlineText, inlineCode, inlineMessage, inlineText, joinInline, toMarkdown } from './inline.ts';
import { formatClockTime, formatUtcTimeToMinute } from './numbers.ts';
import { describeDirectScraping } from './pod-diagnostics.ts';
import { renderQueryCodeBlocks } from './queries.ts';
import { renderSnippet } from './rejected.ts';
import { listRouteDisplayNames, VERIFICATION_LEVEL_TEXTS } from './subject.ts';

const MAX_PODS_SHOWN = 10;
const MAX_LOG_LINES_PER_POD = 20;
const MAX_WARNINGS_SHOWN = 20;

/**
 * Lists pods with their state. Their last log lines are included only if the user allowed that for this report
 * (`canShowLogs`).
 */
export const buildPodLogsSection = (
  pods: readonly PodNote[],
  canShowLogs: boolean,
  podLabel = 'Canary pod',
): ReportSection | null => {
  const blocks = pods.slice(0, MAX_PODS_SHOWN).flatMap((pod) => {
    const lines = pod.logLines.slice(-MAX_LOG_LINES_PER_POD).map((line) => truncateWithEllipsis(line, 1_000));
    const title = toMarkdown(
      inlineText`${inlineCode(pod.pod)} (${pod.state})${canShowLogs && lines.length > 0 ? ', last lines:' : ''}`,
    );
    return canShowLogs && lines.length > 0 ? [title, toMarkdownCodeBlock(lines.join('\n'))] : [title];
  });
  const overflowNote = pods.length > MAX_PODS_SHOWN ? `and ${pods.length - MAX_PODS_SHOWN} more pods` : null;
  return buildReportSection(inlineText`${podLabel} ${canShowLogs ? 'logs' : 'status'}`, [...blocks, overflowNote]);
};

/**
 * Builds the report's warnings. A warning's first line is shown as text, and any further lines as a code block to
 * paste.
 */
export const buildWarningsSection = (warnings: readonly string[]): ReportSection | null => {
  const blocks: string[] = [];
  for (const warning of warnings.slice(0, MAX_WARNINGS_SHOWN)) {
    const [text = '', ...snippet] = warning.trim().split('\n');
    blocks.push(`⚠️ ${toMarkdown(inlineMessage(withoutEvidenceScore(text)))}`);
    if (snippet.length > 0) blocks.push(renderSnippet(snippet.join('\n')));
  }
  if (warnings.length > MAX_WARNINGS_SHOWN) blocks.push(`and ${warnings.length - MAX_WARNINGS_SHOWN} more warnings`);
  return buildReportSection(null, blocks);
};

/** Lists the pre-flight findings that are only informational. */
export const buildPreflightNotesSection = ({ record: { findings = [] } }: Rollout): ReportSection | null =>
  buildReportSection(
    inlineText`Notes`,
    findings
      .filter((finding) => 'severity' in finding && finding.severity === 'note')
      .map(({ message, rule }) => toMarkdown(inlineMessage(withRuleId(message, rule)))),
  );

/** Shows the router, the times of every step, and each metric's query, thresholds and results per step. */
export const buildAnalysisDetailsSection = (rollout: Rollout): ReportSection | null => {
  const directScrapeNote = rollout.record.steps.length === 0 ? null : describeDirectScraping(rollout.plan);
  return buildReportSection(inlineText`Analysis details`, [
    toMarkdown(describeRouterSetup(rollout)),
    directScrapeNote === null ? null : toMarkdown(directScrapeNote),
    ...renderMetricDetails(rollout),
    toMarkdown(describeAffectedResources(rollout)),
  ]);
};

export const renderMetricDetails = (rollout: Rollout): readonly (string | null)[] => {
  const { metrics, target } = rollout.plan;
  if (rollout.record.steps.length === 0) return [];
  return [
    renderStepTimesTable(rollout),
    metrics.some(isPromqlMetric) ? formatGraphTimeRangeHint(rollout) : null,
    ...metrics.flatMap((spec) => [
      toMarkdown(inlineText`${formatMetricHeading(metrics, spec.name)}: ${describeMetricSettings(spec, rollout.plan)}`),
      ...renderQueryCodeBlocks(spec, target),
      renderMetricResultsByStep(rollout, spec),
    ]),
  ];
};

/** Scripts need the name that a built-in metric has in the outputs. */
const formatMetricHeading = (specs: readonly PlannedMetric[], name: string): InlineText => {
  const title = getMetricTitle(specs, name);
  return title === name ? inlineCode(name) : inlineText`${title} (${inlineCode(name)} in the outputs)`;
};

/** The report gives a time range to graph, because an instant query finds nothing once the canary is deleted. */
const formatGraphTimeRangeHint = ({ record: { startedAt, finishedAt } }: Rollout): string =>
  `To see the metrics, graph these queries in Prometheus from ${formatUtcTimeToMinute(startedAt, 0)}${finishedAt === null ? '' : ` to ${formatUtcTimeToMinute(finishedAt + 60_000, startedAt)}`}.`;

const describeRouterSetup = (rollout: Rollout): InlineText => {
  const { target, capabilities } = rollout.plan;
  const isSwitch = target.selectors !== undefined;
  const routes = joinInline(
    (isSwitch ? target.routes.map(formatObjectRef) : listRouteDisplayNames(target)).map(inlineCode),
    ', ',
  );
  const split = capabilities.splitUnit === 'requests' ? 'splits requests' : 'splits by replica count';
  const unit = isSwitch ? 'switches new connections' : split;
  return inlineText`Router ${inlineCode(target.router)} (${unit})${target.routes.length === 0 ? '' : inlineText` on ${routes}`}. Without traffic, a weight counts as applied once it is ${VERIFICATION_LEVEL_TEXTS[capabilities.verificationLevel]}.`;
};

const renderStepTimesTable = (rollout: Rollout): string => {
  const rows = rollout.record.steps.map((step) => [
    formatWeight(getReachedStepWeight(step)),
    step.observedShare === null ? '' : formatWeight(step.observedShare),
    formatClockTime(step.startedAt),
    step.verifiedAt === null ? '' : formatClockTime(step.verifiedAt),
    step.verification === null ? '' : VERIFICATION_LEVEL_TEXTS[step.verification],
    step.endedAt === null ? '' : formatClockTime(step.endedAt),
  ]);
  const align = ['r', 'r', 'l', 'l', 'l', 'l'];
  return markdownTable([['Weight', 'Observed', 'Started (UTC)', 'Verified', 'Verification', 'Ended'], ...rows], {
    align,
    alignDelimiters: false,
  });
};

const describeMetricSettings = (spec: PlannedMetric, plan: Plan): InlineText => {
  const dryRunNote =
    spec.dryRun || plan.analysis.mode === 'dry-run'
      ? inlineText` Dry run: it cannot trigger a rollback.`
      : inlineText``;
  const noData =
    spec.origin === 'added'
      ? inlineText`. It is not in ${inlineCode('metrics')}, so no step waits for its data.`
      : inlineText`. Missing data: ${inlineCode(`on-no-data: ${spec.onNoData}`)}.`;
  const gate = findQueryGate(spec);
  const parts: InlineText[] = [];
  if (gate !== null) {
    const source =
      spec.kind === 'measured'
        ? `measured every ${formatDuration(gate.intervalMs)}`
        : "computed from the query's counters";
    parts.push(describeThresholds(gate, source));
  }
  if (spec.kind !== 'measured' && isComparedWithStable(spec)) parts.push(describeSequentialTestSettings(spec, plan));
  return inlineText`${joinInline(parts, '. In addition, ')}${noData}${dryRunNote}`;
};

const describeThresholds = (gate: QueryGate, source: string): InlineText => {
  const formatValue = (value: number): string => formatQueryValue(gate, value);
  const limits: string[] = [];
  if (gate.min !== null) limits.push(`at least ${formatValue(gate.min)}`);
  if (gate.max !== null) limits.push(`at most ${formatValue(gate.max)}`);
  if (gate.maxIncrease !== null) limits.push(`at most ${formatNumber(gate.maxIncrease * 100, '%')} above stable`);
  if (gate.maxDecrease !== undefined) limits.push(`at most ${formatNumber(gate.maxDecrease * 100, '%')} below stable`);
  const toleranceText =
    gate.failedChecks === null
      ? `${gate.failureLimit} failed measurements tolerated`
      : `rolled back at failed check ${gate.failedChecks}`;
  return inlineText`${limits.join(', ')}, ${source}, ${toleranceText}`;
};

/**
 * Describes the settings of a metric's statistical test, and the history of stable from which they were derived. They
 * were fixed before the canary's first request.
 */
const describeSequentialTestSettings = (spec: PlannedCounter, plan: Plan): InlineText => {
  const { analysis } = plan;
  const { dispersion, tolerance, latencyBounds, history, learnsDispersion } = getMetricCalibration(analysis, spec.name);
  if (spec.kind === 'latency' && spec.form !== undefined)
    return inlineText`the canary's mean latency is compared with stable's. Rollback threshold ${analysis.rollbackOdds}`;
  const comparisonText =
    spec.kind === 'counted'
      ? "the canary's error rate is compared with stable's"
      : `the canary's share of requests slower than ${latencyBounds.map((bound) => formatNumber(bound, spec.unit ?? '')).join(', ')} is compared with stable's`;

  const limits = [`Rollback threshold ${analysis.rollbackOdds}`, `tolerance ${Number(tolerance.toFixed(2))}x`];
  if (spec.ceiling !== null) limits.push(`ceiling ${formatRatio(spec.ceiling)}`);
  if (spec.floor !== null) limits.push(`floor ${formatRatio(spec.floor)}`);

  const sentences = [comparisonText, limits.join(', ')];
  if (history === null) sentences.push('Stable had no history');
  else
    sentences.push(
      `In the ${formatDuration(history.durationMs)} before the rollout, stable ${isWorker(plan) ? 'finished' : 'served'} ${formatNumber(history.requestsPerSecond, `${getWorkNoun(plan)}/s`)}, ${formatRatio(history.failureRatio)} of them ${spec.kind === 'counted' ? 'failed' : 'slower'}`,
    );
  const burstCause = history?.failureRatio === 0 ? 'Failures may come' : 'Its failures come';
  if (dispersion >= 1.05)
    sentences.push(`${burstCause} in bursts, so each counts as 1/${Number(dispersion.toPrecision(2))}`);
  if (learnsDispersion === true) sentences.push('The burst size is estimated during the rollout');
  return inlineText`${joinInline(
    sentences.map((sentence) => inlineText`${sentence}`),
    '. ',
  )}`;
};

const renderMetricResultsByStep = (rollout: Rollout, spec: PlannedMetric): string | null => {
  const lines = rollout.record.steps.flatMap((step) => {
    const stepMetric = step.metrics.find(({ name }) => name === spec.name);
    if (stepMetric === undefined) return [];
    return [`- ${formatWeight(getReachedStepWeight(step))}: ${toMarkdown(inlineMessage(stepMetric.explanation))}`];
  });
  return lines.length === 0 ? null : lines.join('\n');
};

const describeAffectedResources = (rollout: Rollout): InlineText => {
  const { target } = rollout.plan;
  const { canarySource, updatesStable } = getWorkloadKind(target);
  const canaryDeployment = `Deployment ${target.namespace}/${target.canaryDeployment}`;

  const createdResources: string[] = [];
  if (canarySource === 'created') createdResources.push(canaryDeployment);
  if (target.canaryService !== null) createdResources.push(`Service ${target.namespace}/${target.canaryService}`);
  for (const ref of [...(target.routerObjects ?? []), ...listPreviewObjectRefs(target)])
    createdResources.push(formatObjectRef(ref));

  const modifiedResources: string[] = [];
  if (updatesStable) modifiedResources.push(`Deployment ${target.namespace}/${target.deployment}`);
  if (canarySource === 'borrowed') modifiedResources.push(canaryDeployment);
  modifiedResources.push(...target.routes.map(formatObjectRef));

  const formatList = (names: readonly string[]): InlineText => joinInline(names.map(inlineCode), ', ');
  const modifiedText = inlineText`Existing resources that it may modify: ${formatList(modifiedResources)}.`;
  if (createdResources.length === 0) return modifiedText;
  return inlineText`Resources created by the rollout: ${formatList(createdResources)}. ${modifiedText}`;
};

/** Shows the run's saved log entries with their times. */
export const buildEventLogSection = (journal: readonly JournalEntry[]): ReportSection | null => {
  if (journal.length === 0) return null;
  return buildReportSection(inlineText`Event log (UTC)`, [
    toMarkdownCodeBlock(journal.flatMap(formatJournalEntryLines).join('\n')),
  ]);
};
