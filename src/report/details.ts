// Builds a report's collapsible sections and its warnings.

import { markdownTable } from 'markdown-table';
import { calibrationOf, type EvidenceSpec } from '../analysis/verdict.ts';
import { withRuleId } from '../findings/finding.ts';
import { refText } from '../kube/objects/objects.ts';
import { previewObjects } from '../kube/objects/preview-objects.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { PodNote } from '../rollout/model/outcome.ts';
import type { PlannedAnalysis } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import { kindOf } from '../rollout/model/workload-kind.ts';
import { formatDuration, formatNumber, formatRatio, formatWeight } from '../util/format.ts';
import { consoleLines } from './console.ts';
import { type Section, section } from './document.ts';
import { cut, markdownFence } from './escape.ts';
import { code, type Inline, joined, prose, say, toMarkdown } from './inline.ts';
import { clockTime, instant } from './numbers.ts';
import { directScrapeLine } from './pod-diagnostics.ts';
import { isPromql, queryBlocks } from './queries.ts';
import { adviceBlock } from './rejected.ts';
import { routeNames, VERIFICATION_LEVELS } from './subject.ts';

const MAX_PODS_SHOWN = 10;
const MAX_LOG_LINES_PER_POD = 20;
const MAX_WARNINGS_SHOWN = 20;

/**
 * Lists pods with their state. Their last log lines are included only if the user allowed that for this report
 * (`canShowLogs`).
 */
export const podSection = (pods: readonly PodNote[], canShowLogs: boolean, podLabel = 'Canary pod'): Section | null => {
  const blocks = pods.slice(0, MAX_PODS_SHOWN).flatMap((pod) => {
    const lines = pod.lines.slice(-MAX_LOG_LINES_PER_POD).map((line) => cut(line, 1_000));
    const title = toMarkdown(
      say`${code(pod.pod)} (${pod.state})${canShowLogs && lines.length > 0 ? ', last lines:' : ''}`,
    );
    return canShowLogs && lines.length > 0 ? [title, markdownFence(lines.join('\n'))] : [title];
  });
  const overflowNote = pods.length > MAX_PODS_SHOWN ? `and ${pods.length - MAX_PODS_SHOWN} more pods` : null;
  return section(say`${podLabel} ${canShowLogs ? 'logs' : 'status'}`, [...blocks, overflowNote]);
};

/** A warning's first line is its text. Any further lines are a snippet to paste. */
export const warningSection = (warnings: readonly string[]): Section | null => {
  const blocks = warnings.slice(0, MAX_WARNINGS_SHOWN).flatMap((warning) => {
    const [text = '', ...snippet] = warning.trim().split('\n');
    return [`⚠️ ${toMarkdown(prose(text))}`, ...(snippet.length === 0 ? [] : [adviceBlock(snippet.join('\n'))])];
  });
  const overflowNote =
    warnings.length > MAX_WARNINGS_SHOWN ? `and ${warnings.length - MAX_WARNINGS_SHOWN} more warnings` : null;
  return section(null, [...blocks, overflowNote]);
};

/** Lists the pre-flight findings that are only informational. */
export const savedNotesSection = ({ findings = [] }: Rollout): Section | null =>
  section(
    say`Notes`,
    findings
      .filter((finding) => 'severity' in finding && finding.severity === 'note')
      .map(({ message, rule }) => toMarkdown(prose(withRuleId(message, rule)))),
  );

/** Shows the router, the times of every step, and each metric's query, thresholds and results per step. */
export const decisionSection = (rollout: Rollout): Section | null => {
  const directScrapeNote = rollout.steps.length === 0 ? null : directScrapeLine(rollout.plan);
  return section(say`Analysis details`, [
    toMarkdown(describeRouterSetup(rollout)),
    rollout.steps.length === 0 ? null : renderStepTimesTable(rollout),
    directScrapeNote === null ? null : toMarkdown(directScrapeNote),
    ...metricBlocks(rollout),
    toMarkdown(describeAffectedResources(rollout)),
  ]);
};

export const metricBlocks = (rollout: Rollout): readonly (string | null)[] => {
  const { metrics, judgement, target } = rollout.plan;
  if (rollout.steps.length === 0) return [];
  return [
    metrics.some(isPromql) ? formatGraphTimeRangeHint(rollout) : null,
    ...metrics.flatMap((spec) => [
      toMarkdown(describeMetricSettings(spec, judgement)),
      ...queryBlocks(spec, target),
      renderMetricResultsByStep(rollout, spec),
    ]),
  ];
};

/** The report gives a time range to graph, because an instant query finds nothing once the canary is deleted. */
const formatGraphTimeRangeHint = ({ startedAt, finishedAt }: Rollout): string =>
  `To see the metrics, graph these queries in Prometheus from ${instant(startedAt, 0)}${finishedAt === null ? '' : ` to ${instant(finishedAt + 60_000, startedAt)}`}.`;

const describeRouterSetup = (rollout: Rollout): Inline => {
  const { target, abilities } = rollout.plan;
  const isSwitch = target.selectors !== undefined;
  const routes = joined((isSwitch ? target.routes.map(refText) : routeNames(target)).map(code), ', ');
  const split = abilities.unit === 'requests' ? 'splits requests' : 'splits by replica count';
  const unit = isSwitch ? 'switches new connections' : split;
  return say`Router ${code(target.router)} (${unit}) on ${routes}. Without traffic, a weight counts as applied once it is ${VERIFICATION_LEVELS[abilities.rung]}.`;
};

const renderStepTimesTable = (rollout: Rollout): string => {
  const rows = rollout.steps.map((step) => [
    formatWeight(step.weight),
    clockTime(step.startedAt),
    step.verifiedAt === null ? '' : clockTime(step.verifiedAt),
    step.verification === null ? '' : VERIFICATION_LEVELS[step.verification],
    step.endedAt === null ? '' : clockTime(step.endedAt),
  ]);
  const align = ['r', 'l', 'l', 'l', 'l'];
  return markdownTable([['Weight', 'Started (UTC)', 'Verified', 'Verification', 'Ended'], ...rows], {
    align,
    alignDelimiters: false,
  });
};

const describeMetricSettings = (spec: MetricSpec, judgement: PlannedAnalysis): Inline => {
  const dryRunNote = spec.dryRun || judgement.mode === 'dry-run' ? say` Dry run: it cannot trigger a rollback.` : say``;
  const noData = say`. Missing data: ${code(`on-no-data: ${spec.onNoData}`)}.`;
  if (spec.kind !== 'measured') return say`${describeSequentialTestSettings(spec, judgement)}${noData}${dryRunNote}`;
  const limits = [
    ...(spec.min === null ? [] : [`at least ${formatNumber(spec.min, spec.unit ?? '')}`]),
    ...(spec.max === null ? [] : [`at most ${formatNumber(spec.max, spec.unit ?? '')}`]),
    ...(spec.maxIncrease === null ? [] : [`at most ${formatNumber(spec.maxIncrease * 100, '%')} above stable`]),
    ...(spec.maxDecrease === undefined ? [] : [`at most ${formatNumber(spec.maxDecrease * 100, '%')} below stable`]),
  ].join(', ');
  const toleranceText =
    spec.failedChecks === null
      ? `${spec.failureLimit} failed measurements tolerated`
      : `rolled back at failed check ${spec.failedChecks}`;
  return say`${code(spec.name)}: ${limits}, measured every ${formatDuration(spec.everyMs)}, ${toleranceText}${noData}${dryRunNote}`;
};

/**
 * Describes a metric's test settings, which were fixed before the first request, and the history that they come from.
 */
const describeSequentialTestSettings = (spec: EvidenceSpec, judgement: PlannedAnalysis): Inline => {
  const { phi, tolerance, bounds, history, learns } = calibrationOf(judgement, spec.name);
  const comparisonText =
    spec.kind === 'counted'
      ? "the canary's error rate is compared with stable's"
      : `the canary's share of requests slower than ${bounds.map((bound) => formatNumber(bound, spec.unit ?? '')).join(', ')} is compared with stable's`;
  const thresholdText = `Rollback threshold ${judgement.rollbackOdds}, tolerance ${tolerance}x`;
  const limits = [
    ...(spec.ceiling === null ? [] : [`ceiling ${formatRatio(spec.ceiling)}`]),
    ...(spec.floor === null ? [] : [`floor ${formatRatio(spec.floor)}`]),
  ].join(', ');
  const historyText =
    history === null
      ? 'Stable had no history'
      : `In the ${formatDuration(history.ms)} before the rollout, stable served ${formatNumber(history.requestsPerSecond, 'requests/s')}, ${formatRatio(history.failureRatio)} of them ${spec.kind === 'counted' ? 'failed' : 'slower'}`;
  const overdispersion =
    phi < 1.05 ? '' : `. Its failures come in bursts, so each counts as 1/${Number(phi.toPrecision(2))}`;
  return say`${code(spec.name)}: ${comparisonText}. ${thresholdText}${limits === '' ? '' : `, ${limits}`}. ${historyText}${overdispersion}${learns === true ? '. The burst size is estimated during the rollout' : ''}`;
};

const renderMetricResultsByStep = (rollout: Rollout, spec: MetricSpec): string | null => {
  const lines = rollout.steps.flatMap((step) => {
    const stepMetric = step.metrics.find(({ name }) => name === spec.name);
    if (stepMetric === undefined) return [];
    return [`- ${formatWeight(step.weight)}: ${toMarkdown(prose(stepMetric.explanation))}`];
  });
  return lines.length === 0 ? null : lines.join('\n');
};

const describeAffectedResources = (rollout: Rollout): Inline => {
  const { target } = rollout.plan;
  const { canary, updatesStable } = kindOf(target);
  const [isCanaryCreated, stable] = [canary === 'created', updatesStable ? [target.deployment] : []];
  const createdResources = [
    ...(isCanaryCreated ? [`Deployment ${target.namespace}/${target.canaryDeployment}`] : []),
    ...(target.canaryService === null ? [] : [`Service ${target.namespace}/${target.canaryService}`]),
    ...[...(target.made ?? []), ...previewObjects(target)].map(refText),
  ];
  const existingCanary = canary !== 'borrowed' ? [] : [`Deployment ${target.namespace}/${target.canaryDeployment}`];
  const modifiedResources = [
    ...stable.map((name) => `Deployment ${target.namespace}/${name}`),
    ...existingCanary,
    ...target.routes.map(refText),
  ];
  const formatList = (names: readonly string[]): Inline => joined(names.map(code), ', ');
  const createdText =
    createdResources.length === 0 ? say`` : say`Resources created by the rollout: ${formatList(createdResources)}. `;
  return say`${createdText}Existing resources that it may modify: ${formatList(modifiedResources)}.`;
};

/** Shows the run's saved log entries with their times. */
export const journalSection = (journal: readonly Entry[]): Section | null => {
  if (journal.length === 0) return null;
  return section(say`Event log (UTC)`, [markdownFence(journal.flatMap(consoleLines).join('\n'))]);
};
