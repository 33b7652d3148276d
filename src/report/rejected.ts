import { markdownTable } from 'markdown-table';
import { adviceOf } from '../findings/advice-by-reason.ts';
import type { Finding } from '../findings/finding.ts';
import { withRuleId } from '../findings/finding.ts';
import { type ConfigFinding, hasPosition } from '../findings/position.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import { type Section, section } from './document.ts';
import { markdownFence } from './escape.ts';
import { code, prose, say, toMarkdown } from './inline.ts';

const MAX_CONFIG_ERRORS_SHOWN = 100;
const MAX_FINDINGS_SHOWN = 50;
const MAX_SNIPPET_LENGTH = 20_000;

/**
 * Explains why a release was rejected: each config error with its location, and each failed pre-flight check with its
 * advice.
 */
export const rejectedSections = (outcome: Outcome & { readonly kind: 'rejected' }): readonly (Section | null)[] => [
  section(null, renderConfigErrorsTable(outcome.findings.filter(hasPosition))),
  ...findingSections(outcome.findings.filter((finding) => !hasPosition(finding))),
  section(null, [outcome.reason.code === 'lock-held' ? LOCK_HELD_ADVICE : null]),
  section(null, [`<sub>${toMarkdown(say`Reason code ${code(outcome.reason.code)}`)}</sub>`]),
];

const LOCK_HELD_ADVICE =
  'To wait for the other run, set `lock-wait`. To inspect or control it, run a job with `command: status`, `pause`, `promote` or `abort` outside the concurrency group of the releases.';

const renderConfigErrorsTable = (issues: readonly ConfigFinding[]): readonly (string | null)[] => {
  if (issues.length === 0) return [];
  const rows = issues.slice(0, MAX_CONFIG_ERRORS_SHOWN).map((issue) => {
    const path = issue.at.path === '' || issue.at.path === issue.at.file ? say`` : say` in ${code(issue.at.path)}`;
    return [toMarkdown(say`${code(issue.where)}${path}`), toMarkdown(prose(withRuleId(issue.message, issue.rule)))];
  });
  const overflowNote =
    issues.length > MAX_CONFIG_ERRORS_SHOWN ? `and ${issues.length - MAX_CONFIG_ERRORS_SHOWN} more` : null;
  return [markdownTable([['Location', 'Error'], ...rows], { align: ['l', 'l'], alignDelimiters: false }), overflowNote];
};

/** Lists errors first, then warnings. Notes go into a collapsed section. */
export const findingSections = (findings: readonly Finding[]): readonly (Section | null)[] => {
  const errorsAndWarnings = [
    ...findings.filter(({ severity }) => severity === 'error'),
    ...findings.filter(({ severity }) => severity === 'warning'),
  ];
  const overflowNote =
    errorsAndWarnings.length > MAX_FINDINGS_SHOWN
      ? section(null, [`and ${errorsAndWarnings.length - MAX_FINDINGS_SHOWN} more findings`])
      : null;
  const notes = findings.filter(({ severity }) => severity === 'note').slice(0, MAX_FINDINGS_SHOWN);
  return [
    ...errorsAndWarnings.slice(0, MAX_FINDINGS_SHOWN).map((finding) => section(null, renderFindingWithAdvice(finding))),
    overflowNote,
    section(say`Notes`, notes.flatMap(renderFindingWithAdvice)),
  ];
};

const SEVERITY_ICONS: Readonly<Record<Finding['severity'], string>> = { error: '❌', warning: '⚠️', note: 'ℹ️' };

const renderFindingWithAdvice = (finding: Finding): readonly (string | null)[] => {
  const icon = SEVERITY_ICONS[finding.severity];
  const isLocationRedundant = finding.where === '' || finding.message.startsWith(finding.where);
  const where = isLocationRedundant ? say`` : say`${code(finding.where)}: `;
  const { text, toPaste } = adviceOf(finding);
  const message = withRuleId(text === '' ? finding.message : finding.message.replace(/\.$/, ''), finding.rule);
  const heading = toMarkdown(say`${icon} ${where}${prose(message)}`);
  const line = text === '' ? heading : `${heading} ${toMarkdown(say`→ ${prose(text)}`)}`;
  return toPaste === '' ? [line] : [line, adviceBlock(toPaste)];
};

/** Renders advice that is meant to be pasted as a code block, highlighted as YAML if it is a manifest. */
export const adviceBlock = (advice: string): string => {
  const isYaml = /^(apiVersion|kind):/m.test(advice);
  const snippet = advice.length > MAX_SNIPPET_LENGTH ? `${advice.slice(0, MAX_SNIPPET_LENGTH)}\n…` : advice;
  return markdownFence(snippet, isYaml ? 'yaml' : '');
};
