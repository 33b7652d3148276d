// Orders the sections of a rollout's report, and decides which of them are collapsed.

import { getLeadMember } from '../base/model/group.ts';
import type { JournalEntry } from '../base/model/journal.ts';
import type { PodNote } from '../base/model/outcome.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { PodDiagnostics } from '../base/model/pod-diagnostics.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { describeObjectChanges } from '../base/model/whole-release.ts';
import type { Ms } from '../base/util/units.ts';
import { hasHaltedAfterCleanup, hasStepEndedUnanalysed } from '../core/rollout/status.ts';
import { buildCommandAuditSection } from './audit.ts';
import { buildChartSection } from './chart/section.ts';
import { renderControlCommandsHint, renderPausedRolloutNextSteps } from './commands.ts';
import { renderComparisonTable } from './comparison.ts';
import { buildConfigChangesSection } from './config-changes.ts';
import {
  buildAnalysisDetailsSection,
  buildEventLogSection,
  buildPodLogsSection,
  buildPreflightNotesSection,
  buildWarningsSection,
} from './details.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { buildGroupStatusSection, buildOtherMemberSections } from './group.ts';
import { renderAutoscalerNoteForPausedRollout, renderHaltedRolloutAdvice, renderLastObservedState } from './halted.ts';
import { inlineText } from './inline.ts';
import { buildPodDiagnosticsSections, renderPodResourceUsage } from './pod-diagnostics.ts';
import { renderPreviewInstructions } from './preview.ts';
import { buildOddResponsesSection, renderStatusCodes } from './responses.ts';
import {
  renderDryRunResults,
  renderRolloutNameAndVersionsLine,
  renderRolloutStatusParagraphs,
  renderSuccessDetails,
} from './sections.ts';
import { renderStepTable } from './table.ts';
import { buildHelmOrApplyChangesSection } from './whole-release.ts';
import { buildCheckWorkflowsSection, describeRunningChecks } from './workflows.ts';

export interface RolloutReportOptions {
  readonly now: Ms;
  readonly journal: readonly JournalEntry[];
  readonly pods: readonly PodNote[];
  /** True if pod log lines may be shown in this report. */
  readonly showsPodLogs: boolean;
}

/** After a crash, a hang or an abort, the counted requests look healthy, and would distract from the cause. */
const doFiguresExplainOutcome = ({ phase, reason, plan }: Rollout): boolean =>
  phase !== 'rolled-back' ||
  (reason?.code === 'metric-failed' &&
    reason.cause !== 'unanswered' &&
    reason.cause !== 'oom-killed' &&
    plan.metrics.some(({ name }) => name === reason.metric));

const formatStepsTitle = (rollout: Rollout): string => {
  const steps = rollout.record.steps.filter(({ weight }) => weight > 0);
  const count = steps.filter((step) => hasStepEndedUnanalysed(rollout, step)).length;
  return count === 0 ? 'Steps' : `Steps (${count} of ${steps.length} not analysed)`;
};

/** A rollout that is over shows one table. An open or halted one also shows how far it has come. */
const buildTableSections = (
  rollout: Rollout,
  now: Ms,
): Readonly<Record<'visible' | 'collapsed', ReportSection | null>> => {
  const { phase, record } = rollout;
  const comparison = renderComparisonTable(rollout);
  const showsComparison = comparison !== null && doFiguresExplainOutcome(rollout);
  const isOver = isPromotedOrPassed(phase) || phase === 'rolled-back';
  const hasSteps = record.steps.length > 0;
  const showsSteps = isOver ? hasSteps && comparison === null : hasSteps || record.finishedAt === null;
  return {
    visible: buildReportSection(null, [
      showsComparison ? comparison : null,
      showsSteps ? renderStepTable(rollout, now, 'short') : null,
      renderControlCommandsHint(rollout),
    ]),
    collapsed: buildReportSection(inlineText`${formatStepsTitle(rollout)}`, [
      hasSteps && !showsSteps ? renderStepTable(rollout, now) : null,
      showsComparison ? null : comparison,
    ]),
  };
};

export const buildRolloutSections = (
  rollout: Rollout,
  { now, journal, pods, showsPodLogs }: RolloutReportOptions,
  diagnostics: PodDiagnostics | undefined,
): readonly (ReportSection | null)[] => {
  const tables = buildTableSections(rollout, now);
  const { wholeRelease } = getLeadMember(rollout).plan.target;
  const changes = [
    buildConfigChangesSection(rollout)?.body ?? null,
    buildHelmOrApplyChangesSection(wholeRelease)?.body ?? null,
  ];
  // The headline already names the Deployment. Other changes are suspects of a failure, or the user's next decision.
  const changesOnlyDeployment =
    changes[0] === null && wholeRelease?.changes.length === 1 && describeObjectChanges(wholeRelease).length === 1;
  const showsChanges = rollout.phase !== 'promoted' && !changesOnlyDeployment;
  const podLogs = buildPodLogsSection(pods, showsPodLogs);
  return [
    buildGroupStatusSection(rollout),
    buildReportSection(null, [renderRolloutNameAndVersionsLine(rollout, now)]),
    buildReportSection(null, renderRolloutStatusParagraphs(rollout, now)),
    ...buildPodDiagnosticsSections(rollout, diagnostics, showsPodLogs),
    buildReportSection(null, [renderPreviewInstructions(rollout)]),
    buildReportSection(null, describeRunningChecks(rollout)),
    buildReportSection(null, [
      ...renderPausedRolloutNextSteps(rollout),
      renderAutoscalerNoteForPausedRollout(rollout),
      rollout.phase === 'halted' && !hasHaltedAfterCleanup(rollout) ? renderLastObservedState(rollout) : null,
      ...renderHaltedRolloutAdvice(rollout),
    ]),
    buildReportSection(null, renderDryRunResults(rollout)),
    tables.visible,
    buildOddResponsesSection(rollout),
    showsChanges ? buildReportSection(null, changes) : null,
    buildWarningsSection(rollout.record.warnings),
    buildChartSection(rollout, now),
    podLogs && { ...podLogs, isOpen: showsPodLogs && rollout.reason?.code === 'canary-not-ready' },
    tables.collapsed,
    ...buildOtherMemberSections(rollout, now),
    showsChanges ? null : buildReportSection(inlineText`Changes`, changes),
    buildReportSection(inlineText`More results`, [
      rollout.record.finishedAt === null ? null : renderStatusCodes(rollout),
      renderPodResourceUsage(diagnostics),
      renderSuccessDetails(rollout),
    ]),
    buildCommandAuditSection(rollout),
    buildCheckWorkflowsSection(rollout),
    buildPreflightNotesSection(rollout),
    buildAnalysisDetailsSection(rollout),
    buildEventLogSection(journal),
  ];
};
