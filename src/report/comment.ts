// Assembles the pull request comment and the job summary.

import { getNextStepForReason } from '../base/findings/advice-by-reason.ts';
import { isPromotedOrPassed } from '../base/model/outcome.ts';
import type { ReasonCode } from '../base/model/reason.ts';
import type { Ms } from '../base/util/units.ts';
import { buildCommandAuditSection } from './audit.ts';
import { buildChartSection } from './chart/section.ts';
import {
  buildExternalControllerAnalysisSection,
  buildExternalControllerReportSections,
} from './controllers/sections.ts';
import {
  buildEventLogSection,
  buildPodLogsSection,
  buildPreflightNotesSection,
  buildWarningsSection,
} from './details.ts';
import {
  buildReportSection,
  COMMENT_SIZE_LIMIT,
  type ReportDocument,
  type ReportSection,
  renderReportDocument,
  SUMMARY_SIZE_LIMIT,
} from './document.ts';
import { toMarkdownCodeBlock } from './escape.ts';
import { buildReportHeadline, renderHeadlineMarkdown } from './headline.ts';
import {
  boldText,
  findShortenedMessage,
  inlineCode,
  inlineMessage,
  inlineText,
  joinInline,
  toMarkdown,
} from './inline.ts';
import { buildOtherClusterSection, type OtherClusterReport } from './other-cluster.ts';
import { buildRolloutOverviewSections } from './overview.ts';
import { buildPlanReportSections } from './plan.ts';
import { buildPodDiagnosticsSections, renderPodResourceUsage } from './pod-diagnostics.ts';
import { buildFindingSections, buildRejectionSections } from './rejected.ts';
import { ROLLBACK_DOCS_HINT } from './rollback.ts';
import { buildRolloutSections, type RolloutReportOptions } from './rollout-sections.ts';
import { buildSearchScopeSection } from './searched.ts';
import { findReportedRollout, type ReportSubject } from './subject.ts';
import { NOTHING_TESTED_NOTE } from './until-verdict.ts';
import { buildHelmOrApplyChangesSection } from './whole-release.ts';

export interface ReportOptions extends RolloutReportOptions {
  /** The cluster name that this run was given, if any. An existing rollout uses its own saved name instead. */
  readonly cluster?: string | null;
  /** The base URL of the action's files, for links to the manual. Unset if it is unknown. */
  readonly actionUrl?: string | null;
  /** The reports about the same Deployment in other clusters. */
  readonly otherClusters?: readonly OtherClusterReport[];
}

/**
 * Renders the pull request comment with collapsed details, in at most 64,000 characters. The hidden HTML comment that
 * identifies it is not included.
 */
export const renderPullRequestComment = (subject: ReportSubject, options: ReportOptions): string =>
  renderReportDocument(buildDocumentWithCharts(subject, options), 'folded', COMMENT_SIZE_LIMIT);

/**
 * Renders the job summary and the report file, in at most 900,000 bytes. They have the text of the pull request
 * comment. Only a rollout's details are collapsed, because a plan or a rejection is read for its details.
 */
export const renderJobSummary = (subject: ReportSubject, options: ReportOptions): string =>
  renderReportDocument(
    buildDocumentWithCharts(subject, options),
    findReportedRollout(subject) === null ? 'unfolded' : 'folded',
    SUMMARY_SIZE_LIMIT,
  );

/** Builds the report for readers that cannot draw Mermaid, such as a terminal. */
export const buildReportDocument = (subject: ReportSubject, options: ReportOptions): ReportDocument => {
  const document = buildDocumentWithCharts(subject, options);
  return { ...document, sections: document.sections.filter(({ isChart }) => !isChart) };
};

const buildDocumentWithCharts = (subject: ReportSubject, options: ReportOptions): ReportDocument => ({
  actionUrl: options.actionUrl ?? null,
  headline: renderHeadlineMarkdown(subject, options.now, options.cluster),
  sections: [
    buildOtherClusterSection(options.otherClusters ?? []),
    buildSearchScopeSection(subject),
    ...withFullReason(buildReportSections(subject, options), subject, options.now),
  ].filter((part) => part !== null),
});

/** Puts the whole of a message that the headline shortened below it, unless a visible section already has it. */
const withFullReason = (
  sections: readonly (ReportSection | null)[],
  subject: ReportSubject,
  now: Ms,
): readonly (ReportSection | null)[] => {
  const message = findShortenedMessage(buildReportHeadline(subject, now));
  if (message === null) return sections;
  const markdown = toMarkdown(message);
  if (sections.some((section) => section?.title === null && section.body.includes(markdown))) return sections;
  return [buildReportSection(null, [`**Reason**: ${markdown}.`]), ...sections];
};

const buildReportSections = (subject: ReportSubject, options: ReportOptions): readonly (ReportSection | null)[] => {
  const rollout = findReportedRollout(subject);
  const diagnostics = 'diagnostics' in subject ? subject.diagnostics : undefined;
  if (rollout?.plan.controller !== undefined)
    return [
      ...buildExternalControllerReportSections(rollout, rollout.plan.controller, options.now, options.cliName),
      buildReportSection(null, [rollout.phase === 'rolled-back' ? ROLLBACK_DOCS_HINT : null]),
      ...buildPodDiagnosticsSections(rollout, diagnostics, options.showsPodLogs),
      buildWarningsSection(rollout.record.warnings),
      buildChartSection(rollout, options.now),
      buildCommandAuditSection(rollout),
      buildPodLogsSection(options.pods, options.showsPodLogs),
      buildReportSection(inlineText`Resource usage`, [renderPodResourceUsage(diagnostics)]),
      buildPreflightNotesSection(rollout),
      buildExternalControllerAnalysisSection(rollout),
      buildEventLogSection(options.journal),
    ];
  if (rollout !== null) return buildRolloutSections(rollout, options, diagnostics);
  const eventLog = buildEventLogSection(options.journal);
  if (subject.kind === 'rejected') return [...buildRejectionSections(subject), eventLog];
  if (subject.kind === 'planned') return [...buildPlanReportSections(subject.details), eventLog];
  if (subject.kind === 'first-release') return [...buildFirstReleaseSections(subject, options), eventLog];
  if (subject.kind === 'accepted') return [...buildRolloutOverviewSections(subject, options.now), eventLog];
  return [eventLog];
};

const renderWhatToDoNextAdvice = (reason: ReasonCode): string | null => {
  const advice = getNextStepForReason(reason);
  return advice === null
    ? null
    : toMarkdown(inlineText`${boldText(inlineText`What to do next`)}: ${inlineMessage(advice)}.`);
};

/** Builds the report for a first release, which has no canary. Only pods that never became ready are listed. */
const buildFirstReleaseSections = (
  {
    findings,
    role,
    subject,
    status,
    reason,
    wholeRelease,
    noCanaryCause,
  }: ReportSubject & { readonly kind: 'first-release' },
  { pods, showsPodLogs }: ReportOptions,
): readonly (ReportSection | null)[] => [
  buildReportSection(null, [
    toMarkdown(
      inlineText`${inlineCode(`${subject.namespace}/${subject.deployment}`)}${subject.images.length === 0 ? '' : ' · '}${joinInline(subject.images.map(inlineCode), ', ')}`,
    ),
  ]),
  buildReportSection(null, [
    status === 'planned' || isPromotedOrPassed(status) ? null : renderWhatToDoNextAdvice(reason.code),
    noCanaryCause === 'no-canary' && isPromotedOrPassed(status)
      ? toMarkdown(inlineText`${inlineMessage(reason.text)}.`)
      : null,
    status === 'passed' ? NOTHING_TESTED_NOTE : null,
    status === 'rolled-back' ? ROLLBACK_DOCS_HINT : null,
  ]),
  buildHelmOrApplyChangesSection(wholeRelease),
  ...buildFindingSections(findings),
  buildPodLogsSection(pods, showsPodLogs, 'Pod'),
  role === null ? null : buildReportSection(inlineText`RBAC permissions`, [toMarkdownCodeBlock(role, 'yaml')]),
];
