import { adviceLine, adviceOf, nextStep, nextStepAfter } from '../../findings/advice-by-reason.ts';
import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, findingLine, withRuleId } from '../../findings/finding.ts';
import { hasPosition } from '../../findings/position.ts';
import { plain } from '../../report/escape.ts';
import { headline } from '../../report/headline.ts';
import { toPlain } from '../../report/inline.ts';
import { reasonOf, statusOf } from '../../report/result.ts';
import type { Outcome } from '../../rollout/model/outcome.ts';
import type { ReasonCode } from '../../rollout/model/reason.ts';
import type { Ms } from '../../util/units.ts';
import { command, type Sink } from './workflow-commands.ts';

/** GitHub shows ten errors and ten warnings of a step; the summary has them all. */
const LIMIT = 10;
const TEXT_LIMIT = 1_000;

export interface Annotated {
  readonly now: Ms;
  readonly cluster?: string | undefined;
  /** Whether the step of the workflow fails. */
  readonly fails: boolean;
}

/** Why a run did not release, with the next step: many read nothing but the annotations of a run. */
export const annotate = (outcome: Outcome, how: Annotated, print: Sink): void => {
  if (outcome.kind === 'rejected') annotateRejected(outcome, print);
  else if (outcome.kind === 'unchanged')
    for (const one of outcome.findings)
      print(command('warning', plain(findingLine(one, one.advice ?? ''), TEXT_LIMIT)));
  else if (['rolled-back', 'aborted', 'halted'].includes(statusOf(outcome))) annotateEnd(outcome, how, print);
  for (const one of unreleasedOf(outcome)) print(command('warning', plain(findingLine(one, USE_APPLY), TEXT_LIMIT)));
};

const UNRELEASED: readonly string[] = ['manifest-unreleased-objects', 'manifest-stale-config'] satisfies RuleId[];
const USE_APPLY = 'To release the whole file, use `apply` instead of `manifest` (docs/guides/apply.md).';

/** Changes in `manifest` that a green run left out. Other warnings of a green run are only in its log and summary. */
const unreleasedOf = (outcome: Outcome): readonly Pick<Finding, 'message' | 'rule'>[] => {
  const isGreen = ['promoted', 'paused'].includes(statusOf(outcome));
  const ofRollout = outcome.kind === 'finished' ? (outcome.rollout.findings ?? []) : [];
  const findings = outcome.kind === 'first-release' ? outcome.findings : ofRollout;
  return isGreen
    ? findings.filter((one): one is typeof one & { readonly rule: RuleId } => UNRELEASED.includes(one.rule))
    : [];
};

const withNext = (message: string, next: string): string =>
  plain(next === '' ? message : `${message.replace(/\.$/, '')}. ${next}`, TEXT_LIMIT);

const after = (code: ReasonCode): string => nextStep(code) ?? '';

/**
 * Each mistake at its place in the config file where it has one. An input has no file that GitHub could show: its name is
 * the title. The job log shows only the message, so the message includes the position too.
 */
const annotateRejected = (outcome: Outcome & { readonly kind: 'rejected' }, print: Sink): void => {
  const ofConfig = outcome.findings.filter(hasPosition);
  const configFile = ofConfig.find(({ at }) => at.line !== null)?.at.file;
  const issues = ofConfig.map(({ at, where, message, rule }) => {
    const place = at.file === configFile ? { file: at.file, line: at.line, col: at.column } : {};
    const text = plain(`${where}: ${message}`, TEXT_LIMIT);
    return command('error', withRuleId(text, rule), { ...place, title: plain(where) });
  });
  const findings = (severity: 'error' | 'warning'): readonly string[] =>
    outcome.findings
      .filter((finding) => finding.severity === severity && !hasPosition(finding))
      .map((finding) =>
        command(severity, plain(findingLine(finding, adviceLine(adviceOf(finding))), TEXT_LIMIT), {
          title: plain(finding.where),
        }),
      );
  for (const line of bounded([...issues, ...findings('error')], 'error')) print(line);
  for (const line of bounded(findings('warning'), 'warning')) print(line);
  if (issues.length === 0 && findings('error').length === 0) {
    print(command('error', withNext(outcome.reason.text, after(outcome.reason.code))));
  }
};

const annotateEnd = (outcome: Outcome, { now, cluster, fails }: Annotated, print: Sink): void => {
  const next =
    statusOf(outcome) === 'halted'
      ? 'See the job summary for recovery steps'
      : (nextStepAfter(reasonOf(outcome)) ?? '');
  const line = toPlain(headline(outcome, now, cluster ?? null));
  print(command(fails ? 'error' : 'warning', withNext(line, next)));
};

const bounded = (lines: readonly string[], level: 'error' | 'warning'): readonly string[] =>
  lines.length <= LIMIT
    ? lines
    : [...lines.slice(0, LIMIT - 1), command(level, `${lines.length - LIMIT + 1} more in the job summary`)];
