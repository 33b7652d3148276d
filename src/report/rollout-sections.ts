// Orders the sections of a rollout's report, and decides which of them are collapsed.

import { getLeadMember } from '../base/model/group.ts';
import type { JournalEntry } from '../base/model/journal.ts';
import type { PodNote } from '../base/model/outcome.ts';
import type { PodDiagnostics } from '../base/model/pod-diagnostics.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { describeObjectChanges } from '../base/model/whole-release.ts';
import type { Ms } from '../base/util/units.ts';
import { hasHaltedAfterCleanup } from '../core/rollout/status.ts';
import { buildCommandAuditSection } from './audit.ts';
import { buildChartSection } from './chart/section.ts';
import { type CliName, renderControlCommandsHint, renderPausedRolloutNextSteps } from './commands.ts';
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
import { renderOtherFigures, renderStepTable } from './table.ts';
import { buildHelmOrApplyChangesSection } from './whole-release.ts';
import { buildCheckWorkflowsSection, describeRunningChecks } from './workflows.ts';

export interface RolloutReportOptions {
  readonly now: Ms;
  readonly journal: readonly JournalEntry[];
  readonly pods: readonly PodNote[];
  /** True if pod log lines may be shown in this report. */
  readonly showsPodLogs: boolean;
  readonly cliName?: CliName;
}

export const buildRolloutSections = (
  rollout: Rollout,
  { now, journal, pods, showsPodLogs, cliName }: RolloutReportOptions,
  diagnostics: PodDiagnostics | undefined,
): readonly (ReportSection | null)[] => {
  const { steps, finishedAt } = rollout.record;
  const showsSteps = steps.length > 0 || finishedAt === null || rollout.checks.load !== undefined;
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
    buildReportSection(null, renderRolloutStatusParagraphs(rollout, now, cliName)),
    ...buildPodDiagnosticsSections(rollout, diagnostics, showsPodLogs),
    buildReportSection(null, [renderPreviewInstructions(rollout)]),
    buildReportSection(null, describeRunningChecks(rollout)),
    buildReportSection(null, [
      ...renderPausedRolloutNextSteps(rollout, cliName),
      renderAutoscalerNoteForPausedRollout(rollout),
      rollout.phase === 'halted' && !hasHaltedAfterCleanup(rollout) ? renderLastObservedState(rollout) : null,
      ...renderHaltedRolloutAdvice(rollout, cliName),
    ]),
    buildReportSection(null, renderDryRunResults(rollout)),
    buildReportSection(null, [
      showsSteps ? renderStepTable(rollout, now) : null,
      renderControlCommandsHint(rollout, cliName),
    ]),
    buildOddResponsesSection(rollout),
    showsChanges ? buildReportSection(null, changes) : null,
    buildWarningsSection(rollout.record.warnings),
    buildChartSection(rollout, now),
    podLogs && { ...podLogs, isOpen: showsPodLogs && rollout.reason?.code === 'canary-not-ready' },
    showsChanges ? null : buildReportSection(inlineText`Changes`, changes),
    buildReportSection(inlineText`More results`, [
      renderOtherFigures(rollout),
      finishedAt === null ? null : renderStatusCodes(rollout),
      renderPodResourceUsage(diagnostics),
      renderSuccessDetails(rollout),
    ]),
    ...buildOtherMemberSections(rollout, now),
    buildCommandAuditSection(rollout),
    buildCheckWorkflowsSection(rollout),
    buildPreflightNotesSection(rollout),
    buildAnalysisDetailsSection(rollout),
    buildEventLogSection(journal),
  ];
};
