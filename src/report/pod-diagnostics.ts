import type { Plan } from '../base/model/plan.ts';
import type { LogErrorGroup, PodDiagnostics, PodResourceUsage } from '../base/model/pod-diagnostics.ts';
import { PODS_METRIC_NAME } from '../base/model/pod-health.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { formatCount, formatResourceAmount, formatWeight } from '../base/util/format.ts';
import { describePodFailures, findPodFailure } from '../core/analysis/pods.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { toMarkdownCodeBlock, truncateWithEllipsis } from './escape.ts';
import { boldText, type InlineText, inlineCode, inlineMessage, inlineText, joinInline, toMarkdown } from './inline.ts';
import { formatMetricName } from './subject.ts';

const MAX_ERROR_GROUPS_SHOWN = 5;

/**
 * Builds the sections on pod logs and pod health that follow the verdict. `canShowLogs` is true if the user allowed log
 * lines in this report.
 */
export const buildPodDiagnosticsSections = (
  rollout: Rollout,
  diagnostics: PodDiagnostics | undefined,
  canShowLogs: boolean,
): readonly (ReportSection | null)[] => [
  buildLogErrorsSection(rollout, diagnostics, canShowLogs),
  buildRouteNamesSection(diagnostics, canShowLogs),
  buildPodHealthSection(rollout),
];

const buildRouteNamesSection = (
  diagnostics: PodDiagnostics | undefined,
  canShowLogs: boolean,
): ReportSection | null => {
  if (diagnostics?.routes === undefined) return null;
  const hint = inlineText`The route's path is from the access log. The input ${inlineCode('pod-logs')} controls where it is shown.`;
  return buildReportSection(null, [
    canShowLogs ? toMarkdownCodeBlock(diagnostics.routes.logLines.join('\n')) : toMarkdown(hint),
  ]);
};

/**
 * Builds the report section on errors in the canary's logs. Unless the release was rolled back, it shows only the
 * errors that stable does not log.
 */
export const buildLogErrorsSection = (
  { phase }: Pick<Rollout, 'phase'>,
  diagnostics: PodDiagnostics | undefined,
  canShowLogs: boolean,
): ReportSection | null => {
  const isRolledBack = phase === 'rolled-back';
  const errorGroups = (diagnostics?.logErrors ?? []).filter(({ isNew }) => isRolledBack || isNew === true);
  if (errorGroups.length === 0) return null;
  const hasNew = errorGroups.some(({ isNew }) => isNew === true);
  if (!canShowLogs) {
    const errorsText = hasNew ? 'errors that stable did not' : 'errors';
    return buildReportSection(null, [
      toMarkdown(
        inlineText`The canary logged ${errorsText}. The input ${inlineCode('pod-logs')} controls where they are shown.`,
      ),
    ]);
  }
  const title = isRolledBack
    ? inlineText`${boldText(inlineText`Errors in the canary's log`)}, one line of each kind:`
    : inlineText`${boldText(inlineText`New errors in the canary's log`)} (informational):`;
  const overflowNote = errorGroups.length > MAX_ERROR_GROUPS_SHOWN ? ['and more kinds'] : [];
  return buildReportSection(null, [
    toMarkdown(title),
    toMarkdownCodeBlock(
      [...errorGroups.slice(0, MAX_ERROR_GROUPS_SHOWN).map(formatLogErrorGroup), ...overflowNote].join('\n'),
    ),
  ]);
};

const formatLogErrorGroup = ({ firstMessage, count, isNew }: LogErrorGroup): string => {
  let comparison = '';
  if (isNew !== null) comparison = isNew ? ', new' : ', also on stable';
  return `(${formatCount(count)}×${comparison}) ${truncateWithEllipsis(firstMessage, 1_000)}`;
};

/** Reports the pods' restarts and readiness, unless they are the reason for the rollback. */
const buildPodHealthSection = (rollout: Rollout): ReportSection | null => {
  const problems = describePodHealthProblems(rollout);
  return problems && buildReportSection(null, [toMarkdown(problems)]);
};

const describePodHealthProblems = ({ analysis: { pods }, plan: { analysis }, reason }: Rollout): InlineText | null => {
  if (pods === undefined || reason?.metric === PODS_METRIC_NAME || reason?.code === 'canary-not-ready') return null;
  const name = boldText(inlineText`${PODS_METRIC_NAME}`);
  const verdict = analysis.podsMode === 'dry-run' ? findPodFailure(pods, analysis) : null;
  if (verdict !== null) return inlineText`Dry run: ${name} would have triggered a rollback: ${inlineMessage(verdict)}.`;
  const text = describePodFailures(pods);
  return text === null ? null : inlineText`${name}: ${inlineMessage(text)}.`;
};

const formatCpuAndMemory = ({ cpu, memory }: PodResourceUsage): string =>
  `${formatResourceAmount('cpu', cpu)} and ${formatResourceAmount('memory', memory)}`;

export const renderPodResourceUsage = (diagnostics: PodDiagnostics | undefined): string | null => {
  if (diagnostics?.resourceUsage.canary == null) return null;
  const { canary, stable } = diagnostics.resourceUsage;
  const stableText = stable === null ? '' : `, stable ${formatCpuAndMemory(stable)}`;
  return toMarkdown(
    inlineText`Mean usage per pod at ${formatWeight(diagnostics.lastStepWeight)} (informational): canary ${formatCpuAndMemory(canary)}${stableText}.`,
  );
};

/** Describes whether the pods are scraped directly in addition to the metrics provider, and how. */
export const describeDirectScraping = ({ directScrape, metrics }: Plan): InlineText | null => {
  if (directScrape === undefined) return null;
  if (directScrape.metrics.length === 0)
    return inlineText`Pods are not scraped directly: ${inlineMessage(directScrape.explanation)}.`;
  return inlineText`For ${joinInline(
    directScrape.metrics.map((name) => formatMetricName({ metrics }, name)),
    ', ',
  )} the pods are also scraped directly every second, ${inlineMessage(directScrape.explanation)}. Set ${inlineCode('scrape: off')} to disable this.`;
};

export const describePlannedPodHealthCheck = ({ analysis: { podsMode } }: Plan): InlineText =>
  inlineText`Restarts and failing probes of the canary's pods are compared with stable's${podsMode === 'dry-run' ? ', and only reported' : ''} (${inlineCode(`preset: ${PODS_METRIC_NAME}`)}).`;
