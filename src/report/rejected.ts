import { markdownTable } from 'markdown-table';
import { adviceOf } from '../findings/advice-by-reason.ts';
import type { Finding } from '../findings/finding.ts';
import { withRuleId } from '../findings/finding.ts';
import { type ConfigFinding, hasPosition } from '../findings/position.ts';
import type { Outcome } from '../rollout/model/outcome.ts';
import { type Section, section } from './document.ts';
import { markdownFence } from './escape.ts';
import { code, prose, say, toMarkdown } from './inline.ts';

const ISSUES = 100;
const FINDINGS = 50;
const ADVICE_LIMIT = 20_000;

/** Why nothing was touched: every mistake with its place, every check that failed with what to do. */
export const rejectedSections = (outcome: Outcome & { readonly kind: 'rejected' }): readonly (Section | null)[] => [
  section(null, configBlocks(outcome.findings.filter(hasPosition))),
  ...findingSections(outcome.findings.filter((one) => !hasPosition(one))),
  section(null, [outcome.reason.code === 'lock-held' ? LOCK_HELD : null]),
  section(null, [`<sub>${toMarkdown(say`Reason code ${code(outcome.reason.code)}`)}</sub>`]),
];

const LOCK_HELD =
  'To wait for the other run, set `lock-wait`. To inspect or control it, run a job with `command: status`, `pause`, `promote` or `abort` outside the concurrency group of the releases.';

const configBlocks = (issues: readonly ConfigFinding[]): readonly (string | null)[] => {
  if (issues.length === 0) return [];
  const rows = issues.slice(0, ISSUES).map((issue) => {
    const path = issue.at.path === '' || issue.at.path === issue.at.file ? say`` : say` in ${code(issue.at.path)}`;
    return [toMarkdown(say`${code(issue.where)}${path}`), toMarkdown(prose(withRuleId(issue.message, issue.rule)))];
  });
  const more = issues.length > ISSUES ? `and ${issues.length - ISSUES} more` : null;
  return [markdownTable([['Location', 'Error'], ...rows], { align: ['l', 'l'], alignDelimiters: false }), more];
};

/** Errors first, then warnings. Notes are folded. */
export const findingSections = (findings: readonly Finding[]): readonly (Section | null)[] => {
  const sorted = [
    ...findings.filter(({ severity }) => severity === 'error'),
    ...findings.filter(({ severity }) => severity === 'warning'),
  ];
  const more = sorted.length > FINDINGS ? section(null, [`and ${sorted.length - FINDINGS} more findings`]) : null;
  const notes = findings.filter(({ severity }) => severity === 'note').slice(0, FINDINGS);
  return [
    ...sorted.slice(0, FINDINGS).map((finding) => section(null, findingBlocks(finding))),
    more,
    section(say`Notes`, notes.flatMap(findingBlocks)),
  ];
};

const SIGNS: Readonly<Record<Finding['severity'], string>> = { error: '❌', warning: '⚠️', note: 'ℹ️' };

const findingBlocks = (finding: Finding): readonly (string | null)[] => {
  const sign = SIGNS[finding.severity];
  const isNamed = finding.where === '' || finding.message.startsWith(finding.where);
  const where = isNamed ? say`` : say`${code(finding.where)}: `;
  const { text, toPaste } = adviceOf(finding);
  const message = withRuleId(text === '' ? finding.message : finding.message.replace(/\.$/, ''), finding.rule);
  const head = toMarkdown(say`${sign} ${where}${prose(message)}`);
  const next = text === '' ? head : `${head} ${toMarkdown(say`→ ${prose(text)}`)}`;
  return toPaste === '' ? [next] : [next, adviceBlock(toPaste)];
};

/** Something to paste. */
export const adviceBlock = (advice: string): string => {
  const isYaml = /^(apiVersion|kind):/m.test(advice);
  const short = advice.length > ADVICE_LIMIT ? `${advice.slice(0, ADVICE_LIMIT)}\n…` : advice;
  return markdownFence(short, isYaml ? 'yaml' : '');
};
