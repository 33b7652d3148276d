// Reports on the resources that a release with the `helm` or `apply` input changes in addition to the Deployment.
import { describeObjectChanges, type PlannedWholeRelease } from '../base/model/whole-release.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { inlineMessage, inlineText, toMarkdown } from './inline.ts';

/** A line must have room for fifty changes and the Jobs that follow them. */
const MAX_LINE_LENGTH = 5_000;

export const buildHelmOrApplyChangesSection = (plan: PlannedWholeRelease | undefined): ReportSection | null => {
  if (plan === undefined) return null;
  const lines = describeObjectChanges(plan).map(
    (line) => `- ${toMarkdown(inlineText`${inlineMessage(line, MAX_LINE_LENGTH)}`)}`,
  );
  return buildReportSection(null, [lines.join('\n')]);
};
