import { markdownTable } from 'markdown-table';
import { getFindingAdvice } from '../base/findings/advice-by-reason.ts';
import { type Finding, type Snippet, withRuleId } from '../base/findings/finding.ts';
import { type ConfigFinding, hasConfigPosition } from '../base/findings/position.ts';
import { getRollbackRisk } from '../base/findings/rollback-risk.ts';
import { withoutFullStop } from '../base/findings/sentence.ts';
import { toConfiguredLocation } from '../base/model/metric-label.ts';
import type { RunOutcome } from '../base/model/outcome.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { toMarkdownCodeBlock } from './escape.ts';
import { inlineCode, inlineMessage, inlineText, toMarkdown } from './inline.ts';

const MAX_CONFIG_ERRORS_SHOWN = 100;
const MAX_FINDINGS_SHOWN = 50;
const MAX_SNIPPET_LENGTH = 20_000;

/**
 * Explains why a release was rejected: each config error with its location, and each failed pre-flight check with its
 * advice.
 */
export const buildRejectionSections = (
  outcome: RunOutcome & { readonly kind: 'rejected' },
): readonly (ReportSection | null)[] => [
  buildReportSection(null, renderConfigErrorsTable(outcome.findings.filter(hasConfigPosition))),
  ...buildFindingSections(outcome.findings.filter((finding) => !hasConfigPosition(finding))),
  buildReportSection(null, [outcome.reason.code === 'lock-held' ? LOCK_HELD_ADVICE : null]),
  buildReportSection(null, [`<sub>${toMarkdown(inlineText`Reason code ${inlineCode(outcome.reason.code)}`)}</sub>`]),
];

const LOCK_HELD_ADVICE =
  'To wait for the other run, set `lock-wait`. To inspect or control it, use the `status`, `pause`, `promote` or `abort` command. In a workflow, they must be outside the concurrency group of the releases.';

const renderConfigErrorsTable = (issues: readonly ConfigFinding[]): readonly (string | null)[] => {
  if (issues.length === 0) return [];
  const rows = issues.slice(0, MAX_CONFIG_ERRORS_SHOWN).map((issue) => {
    const path =
      issue.position.path === '' || issue.position.path === issue.position.file
        ? inlineText``
        : inlineText` in ${inlineCode(issue.position.path)}`;
    return [
      toMarkdown(inlineText`${inlineCode(issue.where)}${path}`),
      toMarkdown(inlineMessage(withRuleId(issue.message, issue.rule))),
    ];
  });
  const overflowNote =
    issues.length > MAX_CONFIG_ERRORS_SHOWN ? `and ${issues.length - MAX_CONFIG_ERRORS_SHOWN} more` : null;
  return [markdownTable([['Location', 'Error'], ...rows], { align: ['l', 'l'], alignDelimiters: false }), overflowNote];
};

/** Merges findings that differ only in their location, such as the same warning for each metric of a preset. */
export const mergeRepeatedFindings = (findings: readonly Finding[]): readonly Finding[] => {
  const groups = Map.groupBy(findings, ({ rule, severity, message, advice, snippet, allow }) =>
    JSON.stringify([rule, severity, message, advice, snippet, allow]),
  );
  return [...groups.values()].flatMap((group) => {
    const where = [...new Set(group.map((finding) => toConfiguredLocation(finding.where)))].join(', ');
    return group[0] === undefined ? [] : [{ ...group[0], where }];
  });
};

/** Lists errors first, then warnings. Notes are collapsed, unless they predict a rollback, as a plan's headline does. */
export const buildFindingSections = (allFindings: readonly Finding[]): readonly (ReportSection | null)[] => {
  // Errors are not merged, because each location must be fixed, and a long list of them would be truncated.
  const findings = mergeRepeatedFindings(allFindings.filter(({ severity }) => severity !== 'error'));
  const visibleFindings = [
    ...allFindings.filter(({ severity }) => severity === 'error'),
    ...findings.filter(({ severity }) => severity === 'warning'),
    ...findings.filter((finding) => finding.severity === 'note' && getRollbackRisk(finding) !== null),
  ];
  const overflowNote =
    visibleFindings.length > MAX_FINDINGS_SHOWN
      ? buildReportSection(null, [`and ${visibleFindings.length - MAX_FINDINGS_SHOWN} more findings`])
      : null;
  const notes = findings.filter((finding) => !visibleFindings.includes(finding)).slice(0, MAX_FINDINGS_SHOWN);
  return [
    ...visibleFindings
      .slice(0, MAX_FINDINGS_SHOWN)
      .map((finding) => buildReportSection(null, renderFindingWithAdvice(finding))),
    overflowNote,
    buildReportSection(inlineText`Notes`, notes.flatMap(renderFindingWithAdvice)),
  ];
};

const SEVERITY_ICONS: Readonly<Record<Finding['severity'], string>> = { error: '❌', warning: '⚠️', note: 'ℹ️' };

const renderFindingWithAdvice = (finding: Finding): readonly (string | null)[] => {
  const icon = SEVERITY_ICONS[finding.severity];
  const isLocationRedundant = finding.where === '' || finding.message.startsWith(finding.where);
  const where = isLocationRedundant ? inlineText`` : inlineText`${inlineCode(toConfiguredLocation(finding.where))}: `;
  const { snippet } = finding;
  const text = getFindingAdvice(finding);
  const message = withRuleId(text === '' ? finding.message : withoutFullStop(finding.message), finding.rule);
  const heading = toMarkdown(inlineText`${icon} ${where}${inlineMessage(message)}`);
  const line = text === '' ? heading : `${heading} ${toMarkdown(inlineText`→ ${inlineMessage(text)}`)}`;
  return snippet === undefined ? [line] : [line, renderSnippet(snippet.text, snippet.language)];
};

export const renderSnippet = (text: string, language: Snippet['language'] | '' = ''): string =>
  toMarkdownCodeBlock(text.length > MAX_SNIPPET_LENGTH ? `${text.slice(0, MAX_SNIPPET_LENGTH)}\n…` : text, language);
