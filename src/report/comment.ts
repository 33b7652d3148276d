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
  /** Whether the pods' own lines may be shown in this place. */
  readonly podLines: boolean;
  /** What this run calls the cluster; absent: nothing. A rollout knows its own. */
  readonly cluster?: string | null;
  /** The URL of the action's own files, for links to the manual; absent: unknown. */
  readonly actionUrl?: string | null;
  /** Reports on the same Deployment of another cluster. */
  readonly others?: readonly OtherCluster[];
}

/** The pull request comment, details folded, at most 64 000 characters. Without the hidden marker. */
export const renderComment = (situation: Situation, extras: Extras): string =>
  render(reportDocument(situation, extras), 'folded', COMMENT_LIMIT);

/** The job summary and the report file: the same text, details unfolded, at most 900 000 bytes. */
export const renderSummary = (situation: Situation, extras: Extras): string =>
  render(reportDocument(situation, extras), 'unfolded', SUMMARY_LIMIT);

export const reportDocument = (situation: Situation, extras: Extras): Document => ({
  actionUrl: extras.actionUrl ?? null,
  headline: headlineMarkdown(situation, extras.now, extras.cluster),
  sections: [otherClusterSection(extras.others ?? []), ...sections(situation, extras)].filter((part) => part !== null),
});

const sections = (situation: Situation, extras: Extras): readonly (Section | null)[] => {
  const rollout = rolloutOf(situation);
  const signs = 'signs' in situation ? situation.signs : undefined;
  if (rollout?.plan.engine !== undefined)
    return [
      ...followedSections(rollout, rollout.plan.engine, extras.now),
      section(null, [rollout.phase === 'rolled-back' ? SEE_ROLLED_BACK : null]),
      ...diagnosticsSections(rollout, signs, extras.podLines),
      warningSection(rollout.warnings),
      auditSection(rollout),
      podSection(extras.pods, extras.podLines),
      savedNotesSection(rollout),
      followedDecision(rollout),
      journalSection(extras.journal),
    ];
  if (rollout !== null) return rolloutSections(rollout, extras, signs);
  const happened = journalSection(extras.journal);
  if (situation.kind === 'rejected') return [...rejectedSections(situation), happened];
  if (situation.kind === 'planned') return [...planSections(situation.details), happened];
  if (situation.kind === 'first-release') return [...firstSections(situation, extras), happened];
  if (situation.kind === 'accepted') return [...overviewSections(situation, extras.now), happened];
  return [happened];
};

const nextBlock = (reason: ReasonCode): string | null => {
  const next = nextStep(reason);
  return next === null ? null : toMarkdown(say`${strong(say`What to do next`)}: ${prose(next)}.`);
};

/** Only pods that never became ready are reported. */
const firstSections = (
  { findings, role, subject, status, reason, application }: Situation & { readonly kind: 'first-release' },
  { pods, podLines }: Extras,
): readonly (Section | null)[] => [
  section(null, [
    toMarkdown(say`${code(`${subject.namespace}/${subject.deployment}`)} · ${joined(subject.images.map(code), ', ')}`),
  ]),
  section(null, [
    status === 'planned' || status === 'promoted' ? null : nextBlock(reason.code),
    status === 'rolled-back' ? SEE_ROLLED_BACK : null,
  ]),
  applicationSection(application),
  ...findingSections(findings),
  podSection(pods, podLines, 'Pod'),
  role === null ? null : section(say`RBAC permissions`, [markdownFence(role, 'yaml')]),
];

const rolloutSections = (
  rollout: Rollout,
  extras: Extras,
  signs: PodDiagnostics | undefined,
): readonly (Section | null)[] => [
  section(null, [subjectLine(rollout, extras.now)]),
  section(null, storyLines(rollout, extras.now)),
  responseSection(rollout),
  ...diagnosticsSections(rollout, signs, extras.podLines),
  section(null, [previewLine(rollout)]),
  section(null, testingLines(rollout)),
  section(null, [
    ...leftBlocks(rollout),
    leftHeldLine(rollout),
    rollout.phase === 'halted' && !isIncomplete(rollout) ? armLines(rollout) : null,
    ...haltedLines(rollout),
  ]),
  section(null, dryRunLines(rollout)),
  // What ended before its first step has none to show.
  section(null, [
    rollout.steps.length === 0 && rollout.finishedAt !== null ? null : stepTable(rollout),
    commandsLine(rollout),
  ]),
  applicationSection(rollout.plan.target.application),
  warningSection(rollout.warnings),
  auditSection(rollout),
  podSection(extras.pods, extras.podLines),
  workflowSection(rollout),
  savedNotesSection(rollout),
  decisionSection(rollout),
  journalSection(extras.journal),
];
