// The parts of a report that only a release of several Deployments has.

import { findMemberByName, listNamedDeployments } from '../base/model/group.ts';
import type { PlanDetails } from '../base/model/outcome.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { Plan } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { formatRate, formatWeight } from '../base/util/format.ts';
import type { Ms } from '../base/util/units.ts';
import { withoutEvidenceScore } from '../core/analysis/figures.ts';
import { findWhyNotAnalysed } from '../core/rollout/status.ts';
import { buildChartSection } from './chart/section.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { countCanaryRequestsAndFailures } from './harm.ts';
import { formatConcernsSuffix } from './headline-caveats.ts';
import { type InlineText, inlineCode, inlineMessage, inlineText, joinInline, MAX_MESSAGE_LENGTH } from './inline.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { renderPreviewInstructions } from './preview.ts';
import { renderDryRunResults } from './sections.ts';
import { findMostUrgentWait, getNewVersionWeight, listRouteDisplayNames, wasRolloutAborted } from './subject.ts';
import { renderOtherFigures, renderStepTable } from './table.ts';
import { formatOldAndNewVersion } from './versions.ts';

interface GroupRow {
  readonly deployment: string;
  readonly plan: Plan | undefined;
  readonly status: InlineText;
}

const NO_CANARY_TEXT = inlineText`no canary: unchanged or new`;

const renderGroupTable = (rows: readonly GroupRow[], extraColumns: readonly TableColumn<GroupRow>[] = []): string => {
  const formatVersions = ({ plan }: GroupRow): InlineText => {
    if (plan === undefined) return inlineText``;
    const { oldVersion, newVersion } = formatOldAndNewVersion(plan);
    return inlineText`${oldVersion} → ${newVersion}`;
  };
  const formatRoutes = ({ plan }: GroupRow): InlineText =>
    joinInline(plan === undefined ? [] : listRouteDisplayNames(plan.target).map(inlineCode), ', ');
  return renderMarkdownTable(
    [
      { title: 'Deployment', renderCell: ({ deployment }) => inlineCode(deployment) },
      { title: 'Version', renderCell: formatVersions },
      { title: 'Route', renderCell: formatRoutes },
      ...extraColumns,
      { title: 'Status', renderCell: ({ status }) => status },
    ],
    rows,
  );
};

const describeEndedMember = (member: Rollout, verb: string, members: readonly Rollout[]): InlineText => {
  const { reason } = member;
  if (members.some((other) => other.reason?.isReleaseWide)) return inlineText`⏹️ ${verb}, as the release failed`;
  if (reason?.deployment !== undefined) return inlineText`⏹️ ${verb} because of ${inlineCode(reason.deployment)}`;
  const status = inlineText`${wasRolloutAborted(member) ? '⏹️' : '🔴'} ${verb}`;
  // The rest of the report gives the reason of the one Deployment that it describes.
  const isOnlyCause = members.every((other) => other === member || other.reason?.deployment !== undefined);
  return isOnlyCause && members.every(({ phase }) => phase === 'rolled-back')
    ? status
    : inlineText`${status}: ${inlineMessage(withoutEvidenceScore(reason?.text ?? ''), MAX_MESSAGE_LENGTH)}`;
};

const describeMemberStatus = (member: Rollout, members: readonly Rollout[]): InlineText => {
  const { phase, promotion, control } = member;
  const weight = `canary at ${formatWeight(getNewVersionWeight(member) ?? 0)}`;
  if (isPromotedOrPassed(phase))
    return inlineText`🟢 ${phase}${findWhyNotAnalysed(member) === null ? '' : ' · not analysed'}${formatConcernsSuffix([member])}`;
  if (phase === 'rolled-back') return describeEndedMember(member, 'rolled back', members);
  if (phase === 'halted') return describeEndedMember(member, `halted with the ${weight}`, members);
  if (phase === 'rolling-back' || promotion.isUndoing) return describeEndedMember(member, 'rolling back', members);
  if (member.control.paused !== null) return inlineText`🟠 ${weight}, paused`;
  const wait = findMostUrgentWait(control.waits);
  if (wait === null) return inlineText`🟡 ${weight}`;
  return inlineText`🟠 ${weight}, ${'why' in wait ? inlineMessage(withoutEvidenceScore(wait.why)) : 'waiting for approval'}`;
};

/** Builds the table with one row for each Deployment. Returns null for a release of one. */
export const buildGroupStatusSection = ({ plan, members }: Rollout): ReportSection | null => {
  if (members === undefined) return null;
  const rows = listNamedDeployments(plan.target).map((deployment) => {
    const member = findMemberByName(members, deployment);
    return { deployment, plan: member?.plan, status: member ? describeMemberStatus(member, members) : NO_CANARY_TEXT };
  });
  const errorsColumn: TableColumn<GroupRow> = {
    title: 'Canary errors',
    isShown: members.map(countCanaryRequestsAndFailures).some((harm) => harm?.requests && harm.failures !== null),
    renderCell: ({ deployment }) => {
      const member = findMemberByName(members, deployment);
      const harm = member && countCanaryRequestsAndFailures(member);
      if (!harm?.requests || harm.failures === null) return inlineText``;
      // The uncounted requests could raise the rate or lower it, so it is no bound.
      return inlineText`${formatRate(harm.failures, harm.reportedRequests)}${harm.isLowerBound ? ' of those counted' : ''}`;
    },
  };
  return buildReportSection(null, [renderGroupTable(rows, [errorsColumn])]);
};

/** Builds the sections of the Deployments that the rest of the report does not describe. */
export const buildOtherMemberSections = ({ plan, members = [] }: Rollout, now: Ms): readonly (ReportSection | null)[] =>
  members
    .filter((member) => member.plan.target.deployment !== plan.target.deployment)
    .flatMap((member) => [
      buildReportSection(inlineText`Steps of ${member.plan.target.deployment}`, [
        renderPreviewInstructions(member),
        ...renderDryRunResults(member),
        member.record.steps.length === 0 ? null : renderStepTable(member, now),
        renderOtherFigures(member),
      ]),
      buildChartSection(member, now, inlineText`Charts of ${member.plan.target.deployment}`),
    ]);

export const buildGroupPlanSection = ({ plan, members = [] }: PlanDetails): ReportSection | null => {
  const rows = listNamedDeployments(plan.target).map((deployment) => {
    const member = findMemberByName(members, deployment);
    if (member === undefined) return { deployment, plan: undefined, status: NO_CANARY_TEXT };
    const weights = member.plan.steps.map(({ weight }) => formatWeight(weight)).join(', ');
    return { deployment, plan: member.plan, status: inlineText`canary at ${weights}` };
  });
  return buildReportSection(null, [renderGroupTable(rows)]);
};
