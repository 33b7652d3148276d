// Assembles the pull request comment and the job summary.

import { nextStep } from '../findings/advice-by-reason.ts';
import { isIncomplete } from '../rollout/machine/phases/application.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { PodNote } from '../rollout/model/outcome.ts';
import type { PodDiagnostics } from '../rollout/model/pod-diagnostics.ts';
import type { ReasonCode } from '../rollout/model/reason.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Ms } from '../util/units.ts';
import { applicationSection } from './application.ts';
import { auditSection } from './audit.ts';
import { commandsLine, leftBlocks } from './commands.ts';
import { decisionSection, journalSection, podSection, savedNotesSection, warningSection } from './details.ts';
import { COMMENT_LIMIT, type Document, render, type Section, SUMMARY_LIMIT, section } from './document.ts';
import { markdownFence } from './escape.ts';
import { followedDecision, followedSections } from './external/sections.ts';
import { armLines, haltedLines, leftHeldLine } from './halted.ts';
import { headlineMarkdown } from './headline.ts';
import { code, joined, prose, say, strong, toMarkdown } from './inline.ts';
import { type OtherCluster, otherClusterSection } from './other-cluster.ts';
import { overviewSections } from './overview.ts';
import { planSections } from './plan.ts';
import { diagnosticsSections } from './pod-diagnostics.ts';
import { previewLine } from './preview.ts';
import { findingSections, rejectedSections } from './rejected.ts';
import { responseSection } from './responses.ts';
import { SEE_ROLLED_BACK } from './rollback.ts';
import { dryRunLines, storyLines, subjectLine } from './sections.ts';
import { rolloutOf, type Situation } from './subject.ts';
import { stepTable } from './table.ts';
import { testingLines, workflowSection } from './workflows.ts';

export interface Extras {
  readonly now: Ms;
  readonly journal: readonly Entry[];
  readonly pods: readonly PodNote[];
  /** True if pod log lines may be shown in this report. */
  readonly podLines: boolean;
  /** The cluster name that this run was given, if any. An existing rollout uses its own saved name instead. */
  readonly cluster?: string | null;
  /** The base URL of the action's files, for links to the manual. Unset if it is unknown. */
  readonly actionUrl?: string | null;
  /** The reports about the same Deployment in other clusters. */
  readonly others?: readonly OtherCluster[];
}

/**
 * Renders the pull request comment with collapsed details, in at most 64,000 characters. The hidden marker is not
 * included.
 */
export const renderComment = (subject: Situation, options: Extras): string =>
  render(reportDocument(subject, options), 'folded', COMMENT_LIMIT);

/**
 * Renders the job summary and the report file. They have the comment's text with expanded details, in at most 900,000
 * bytes.
 */
export const renderSummary = (subject: Situation, options: Extras): string =>
  render(reportDocument(subject, options), 'unfolded', SUMMARY_LIMIT);

export const reportDocument = (subject: Situation, options: Extras): Document => ({
  actionUrl: options.actionUrl ?? null,
  headline: headlineMarkdown(subject, options.now, options.cluster),
  sections: [otherClusterSection(options.others ?? []), ...buildReportSections(subject, options)].filter(
    (part) => part !== null,
  ),
});

const buildReportSections = (subject: Situation, options: Extras): readonly (Section | null)[] => {
  const rollout = rolloutOf(subject);
  const diagnostics = 'signs' in subject ? subject.signs : undefined;
  if (rollout?.plan.engine !== undefined)
    return [
      ...followedSections(rollout, rollout.plan.engine, options.now),
      section(null, [rollout.phase === 'rolled-back' ? SEE_ROLLED_BACK : null]),
      ...diagnosticsSections(rollout, diagnostics, options.podLines),
      warningSection(rollout.warnings),
      auditSection(rollout),
      podSection(options.pods, options.podLines),
      savedNotesSection(rollout),
      followedDecision(rollout),
      journalSection(options.journal),
    ];
  if (rollout !== null) return buildRolloutSections(rollout, options, diagnostics);
  const eventLog = journalSection(options.journal);
  if (subject.kind === 'rejected') return [...rejectedSections(subject), eventLog];
  if (subject.kind === 'planned') return [...planSections(subject.details), eventLog];
  if (subject.kind === 'first-release') return [...buildFirstReleaseSections(subject, options), eventLog];
  if (subject.kind === 'accepted') return [...overviewSections(subject, options.now), eventLog];
  return [eventLog];
};

const renderNextStepAdvice = (reason: ReasonCode): string | null => {
  const advice = nextStep(reason);
  return advice === null ? null : toMarkdown(say`${strong(say`What to do next`)}: ${prose(advice)}.`);
};

/** Builds the report for a release without a canary. Only pods that never became ready are listed. */
const buildFirstReleaseSections = (
  { findings, role, subject, status, reason, application }: Situation & { readonly kind: 'first-release' },
  { pods, podLines }: Extras,
): readonly (Section | null)[] => [
  section(null, [
    toMarkdown(say`${code(`${subject.namespace}/${subject.deployment}`)} · ${joined(subject.images.map(code), ', ')}`),
  ]),
  section(null, [
    status === 'planned' || status === 'promoted' ? null : renderNextStepAdvice(reason.code),
    status === 'rolled-back' ? SEE_ROLLED_BACK : null,
  ]),
  applicationSection(application),
  ...findingSections(findings),
  podSection(pods, podLines, 'Pod'),
  role === null ? null : section(say`RBAC permissions`, [markdownFence(role, 'yaml')]),
];

const buildRolloutSections = (
  rollout: Rollout,
  options: Extras,
  diagnostics: PodDiagnostics | undefined,
): readonly (Section | null)[] => [
  section(null, [subjectLine(rollout, options.now)]),
  section(null, storyLines(rollout, options.now)),
  responseSection(rollout),
  ...diagnosticsSections(rollout, diagnostics, options.podLines),
  section(null, [previewLine(rollout)]),
  section(null, testingLines(rollout)),
  section(null, [
    ...leftBlocks(rollout),
    leftHeldLine(rollout),
    rollout.phase === 'halted' && !isIncomplete(rollout) ? armLines(rollout) : null,
    ...haltedLines(rollout),
  ]),
  section(null, dryRunLines(rollout)),
  // A rollout that ended before its first step has no step table.
  section(null, [
    rollout.steps.length === 0 && rollout.finishedAt !== null ? null : stepTable(rollout),
    commandsLine(rollout),
  ]),
  applicationSection(rollout.plan.target.application),
  warningSection(rollout.warnings),
  auditSection(rollout),
  podSection(options.pods, options.podLines),
  workflowSection(rollout),
  savedNotesSection(rollout),
  decisionSection(rollout),
  journalSection(options.journal),
];
