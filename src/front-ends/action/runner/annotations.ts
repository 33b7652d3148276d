import { getFindingAdvice, getNextStepForReason } from '../../../base/findings/advice-by-reason.ts';
import type { RuleId } from '../../../base/findings/catalog/index.ts';
import { type Finding, formatFindingLine, withRuleId } from '../../../base/findings/finding.ts';
import { hasConfigPosition } from '../../../base/findings/position.ts';
import { withoutFullStop } from '../../../base/findings/sentence.ts';
import type { RunOutcome } from '../../../base/model/outcome.ts';
import type { ReasonCode } from '../../../base/model/reason.ts';
import type { Ms } from '../../../base/util/units.ts';
import { describeMissingAnalysis } from '../../../report/analysed.ts';
import { toSafeSingleLine } from '../../../report/escape.ts';
import { buildReportHeadline } from '../../../report/headline.ts';
import { toPlainText } from '../../../report/inline.ts';
import { getOutcomeStatus } from '../../../report/result.ts';
import { getNextStepAfterRollback } from '../../../report/rollback-advice.ts';
import { listTrafficWarnings } from '../../../report/traffic-warnings.ts';
import { formatWorkflowCommand, type LinePrinter } from './workflow-commands.ts';

/** GitHub shows at most ten errors and ten warnings for each step. The job summary lists all findings. */
const MAX_ANNOTATIONS = 10;
const MAX_ANNOTATION_LENGTH = 1_000;

export interface AnnotationOptions {
  readonly now: Ms;
  readonly cluster?: string | undefined;
  readonly failsStep: boolean;
}

export const isHeadlineAnnotated = (outcome: RunOutcome): boolean =>
  ['rolled-back', 'aborted', 'halted'].includes(getOutcomeStatus(outcome));

/**
 * Prints GitHub annotations that say why a run did not release and what to do next. Many users read only a run's
 * annotations.
 */
export const printOutcomeAnnotations = (outcome: RunOutcome, options: AnnotationOptions, print: LinePrinter): void => {
  if (outcome.kind === 'rejected') {
    printRejectionAnnotations(outcome, print);
  } else if (outcome.kind === 'unchanged') {
    for (const finding of outcome.findings) print(formatWarningAnnotation(finding, finding.advice ?? ''));
  } else if (isHeadlineAnnotated(outcome)) {
    printFailureAnnotation(outcome, options, print);
  }
  if (describeMissingAnalysis(outcome) !== null) {
    const headline = toPlainText(buildReportHeadline(outcome, options.now, options.cluster ?? null));
    print(
      formatWorkflowCommand('warning', toSafeSingleLine(headline, MAX_ANNOTATION_LENGTH), { title: 'Not analysed' }),
    );
  }
  for (const { message, rule } of listTrafficWarnings(outcome))
    print(formatWarningAnnotation({ message, rule: rule as RuleId }, ''));
  for (const finding of listUnreleasedChangeFindings(outcome))
    print(formatWarningAnnotation(finding, USE_APPLY_ADVICE));
};

const formatWarningAnnotation = (finding: Pick<Finding, 'message' | 'rule'>, advice: string): string =>
  formatWorkflowCommand('warning', toSafeSingleLine(formatFindingLine(finding, advice), MAX_ANNOTATION_LENGTH));

const UNRELEASED_CHANGE_RULES: readonly string[] = [
  'manifest-unreleased-objects',
  'manifest-stale-config',
] satisfies RuleId[];
const USE_APPLY_ADVICE = 'To release the whole file, use `apply` instead of `manifest` (docs/guides/apply.md).';

/**
 * Lists the warnings about changes in `manifest` that a successful run did not release. These become GitHub
 * annotations, while the run's other warnings appear only in the log and the job summary.
 */
const listUnreleasedChangeFindings = (outcome: RunOutcome): readonly Pick<Finding, 'message' | 'rule'>[] => {
  if (!['promoted', 'passed', 'paused'].includes(getOutcomeStatus(outcome))) return [];
  const rolloutFindings = outcome.kind === 'finished' ? outcome.rollout.record.findings : [];
  const findings = outcome.kind === 'first-release' ? outcome.findings : rolloutFindings;
  return findings.filter((finding): finding is typeof finding & { readonly rule: RuleId } =>
    UNRELEASED_CHANGE_RULES.includes(finding.rule),
  );
};

const appendAdviceToMessage = (message: string, nextStepText: string): string =>
  toSafeSingleLine(
    nextStepText === '' ? message : `${withoutFullStop(message)}. ${nextStepText}`,
    MAX_ANNOTATION_LENGTH,
  );

/** An annotation has one line, so it points to the job summary for a snippet. */
const formatAdviceLine = (finding: Finding): string => {
  const advice = getFindingAdvice(finding);
  if (finding.snippet === undefined) return withoutFullStop(advice);
  return advice === '' ? 'See the job summary for the snippet to paste' : `${advice} see the job summary`;
};

const getAdviceForReasonCode = (code: ReasonCode): string => getNextStepForReason(code) ?? '';

/**
 * Prints a GitHub annotation for each error and warning of a rejected run. An error in the config file is placed at its
 * line, and an error in an action input gets the input's name as its title. The message repeats the position, because
 * the job log shows only an annotation's message.
 */
const printRejectionAnnotations = (outcome: RunOutcome & { readonly kind: 'rejected' }, print: LinePrinter): void => {
  const configFindings = outcome.findings.filter(hasConfigPosition);
  const configFile = configFindings.find(({ position }) => position.line !== null)?.position.file;
  const configAnnotations = configFindings.map(({ position: at, where, message, rule }) => {
    const position = at.file === configFile ? { file: at.file, line: at.line, col: at.column } : {};
    const text = toSafeSingleLine(`${where}: ${message}`, MAX_ANNOTATION_LENGTH);
    return formatWorkflowCommand('error', withRuleId(text, rule), { ...position, title: toSafeSingleLine(where) });
  });
  const formatFindings = (severity: 'error' | 'warning'): readonly string[] =>
    outcome.findings
      .filter((finding) => finding.severity === severity && !hasConfigPosition(finding))
      .map((finding) => {
        const line = formatFindingLine(finding, formatAdviceLine(finding));
        const text = toSafeSingleLine(line, MAX_ANNOTATION_LENGTH);
        return formatWorkflowCommand(severity, text, { title: toSafeSingleLine(finding.where) });
      });
  const errors = [...configAnnotations, ...formatFindings('error')];
  for (const line of truncateAnnotations(errors, 'error')) print(line);
  for (const line of truncateAnnotations(formatFindings('warning'), 'warning')) print(line);
  if (errors.length === 0)
    print(
      formatWorkflowCommand(
        'error',
        appendAdviceToMessage(outcome.reason.text, getAdviceForReasonCode(outcome.reason.code)),
      ),
    );
};

const printFailureAnnotation = (
  outcome: RunOutcome,
  { now, cluster, failsStep }: AnnotationOptions,
  print: LinePrinter,
): void => {
  const advice =
    outcome.kind === 'finished' ? getNextStepAfterRollback(outcome.rollout) : getNextStepForReason(outcome.reason.code);
  const nextStepText =
    getOutcomeStatus(outcome) === 'halted' ? 'See the job summary for recovery steps' : (advice ?? '');
  const line = toPlainText(buildReportHeadline(outcome, now, cluster ?? null));
  // An abort fails the step so that later steps do not run, but the user asked for it.
  const isError = failsStep && getOutcomeStatus(outcome) !== 'aborted';
  print(formatWorkflowCommand(isError ? 'error' : 'warning', appendAdviceToMessage(line, nextStepText)));
};

const truncateAnnotations = (lines: readonly string[], level: 'error' | 'warning'): readonly string[] => {
  if (lines.length <= MAX_ANNOTATIONS) return lines;
  const shownLines = lines.slice(0, MAX_ANNOTATIONS - 1);
  return [...shownLines, formatWorkflowCommand(level, `${lines.length - shownLines.length} more in the job summary`)];
};
