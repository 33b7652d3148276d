import { listScheduledActions } from '../schedule.ts';
import { PROVIDER_PASSWORD } from '../shop.ts';
import type { RunRecord, ScheduleTrace } from '../trace.ts';
import { getRunStatusOutput } from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

const noMaskedValueIsShown: Invariant = {
  description: 'no value that a run masks appears in its log or outputs',
  findViolation: ({ runs }) =>
    findFirstViolation(runs, ({ name, leaks }) => (leaks.length === 0 ? null : `${name}: ${leaks[0]}`)),
};

const secretsAreMasked: Invariant = {
  description: 'every run registers its secrets with ::add-mask::',
  findViolation: ({ runs, schedule }) => {
    if (schedule.shape.metrics === 'scrape') return null;
    return findFirstViolation(runs, ({ name, masks, interrupted }) =>
      interrupted !== null || masks.some((mask) => mask.includes(PROVIDER_PASSWORD))
        ? null
        : `${name} did not mask the password`,
    );
  },
};

const gitHubCallsMatchContract: Invariant = {
  description: "every GitHub request matches GitHub's OpenAPI description",
  findViolation: ({ violations }) => violations[0] ?? null,
};

const stripMarkdown = (text: string): string => text.replaceAll(/[`*]|&nbsp;|&#8203;/g, '').replaceAll(/\s+/g, ' ');

const COMMIT_STATE_BY_STATUS: Readonly<Record<string, string>> = {
  promoted: 'success',
  passed: 'success',
  paused: 'pending',
  'rolled-back': 'failure',
  aborted: 'failure',
  halted: 'failure',
};

/** Returns the run only if it ended undisturbed, no other run reports on the same commit, and GitHub was reachable. */
const findSoleReportingRun = ({ schedule, runs, recoveryRuns }: ScheduleTrace): RunRecord | null => {
  const isGitHubReachable =
    listScheduledActions(schedule, 'trouble').every(({ side }) => side !== 'github') && schedule.latency.spikes === 0;
  const [run] = runs;
  if (
    !isGitHubReachable ||
    runs.length !== 1 ||
    recoveryRuns.length > 0 ||
    run === undefined ||
    run.interrupted !== null
  )
    return null;
  return getRunStatusOutput(run) in COMMIT_STATE_BY_STATUS ? run : null;
};

const reportsAgree: Invariant = {
  description: "the log's last line, the commit status and the pull request comment agree",
  findViolation: (trace) => {
    const run = findSoleReportingRun(trace);
    if (run === null) return null;
    const status = trace.statuses.at(-1);
    const comment = stripMarkdown(trace.comments.find(({ body }) => body.startsWith('<!--'))?.body ?? '');
    if (status?.state !== COMMIT_STATE_BY_STATUS[getRunStatusOutput(run)])
      return `the run ended as ${getRunStatusOutput(run)}, but the commit status is ${status?.state}`;
    // A run that did not release ends with an annotation, in which advice follows the whole headline.
    const annotation = /^::(?:error|warning)::(.*)/.exec(run.lastLine)?.[1]?.replaceAll('%25', '%');
    const [, icon = '', text = ''] = /^(\S+) (.*)/.exec(annotation ?? run.lastLine) ?? [];
    const headline = status?.description?.replace(/…$/, '') ?? '';
    if (headline === '' || (annotation === undefined ? text !== status?.description : !text.startsWith(headline)))
      return `the commit status "${status?.description}" differs from the last log line "${run.lastLine}"`;
    return comment.includes(stripMarkdown(`${icon} ${headline}`)) ? null : `the comment does not contain "${headline}"`;
  },
};

export const REPORT_INVARIANTS: readonly Invariant[] = [
  noMaskedValueIsShown,
  secretsAreMasked,
  gitHubCallsMatchContract,
  reportsAgree,
];
