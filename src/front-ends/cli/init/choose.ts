import { isCancel, select, text } from '@clack/prompts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { revealInvisibleCharacters } from '../../../report/escape.ts';
import type { CliContext } from '../subcommand.ts';
import { INTERRUPTED, type StopReason } from './shared.ts';

export interface PromptChoice<Value> {
  readonly value: Value;
  readonly label: string;
  /** The CLI flags that select this choice when there is no terminal for a prompt. */
  readonly flags: string;
}

const MAX_LISTED_CHOICES = 20;

/**
 * Returns the only choice, or prompts the user to select one. Without a terminal, several choices are an error that
 * lists the flags for each.
 */
export const promptForChoice = async <Value>(
  { terminal, run }: CliContext,
  noun: string,
  choices: readonly [PromptChoice<Value>, ...PromptChoice<Value>[]],
): Promise<Result<Value, StopReason>> => {
  const [first] = choices;
  if (choices.length === 1) return ok(first.value);
  if (!terminal.isInteractive) {
    const lines = choices.slice(0, MAX_LISTED_CHOICES).map(({ flags }) => flags);
    if (choices.length > MAX_LISTED_CHOICES) lines.push(`and ${choices.length - MAX_LISTED_CHOICES} more`);
    return problem(
      `Found more than one ${noun}, and there is no terminal to ask. Add one of:\n  ${lines.join('\n  ')}`,
    );
  }
  const resumeProgress = terminal.pauseProgress();
  const selection = await select({
    message: `Which ${noun}?`,
    options: choices.map(({ label }, index) => ({ value: index, label: revealInvisibleCharacters(label) })),
    maxItems: 12,
    output: process.stderr,
    signal: run.cancelSignal,
  }).finally(resumeProgress);
  return isCancel(selection) ? problem(INTERRUPTED) : ok((choices[selection] ?? first).value);
};

interface TextPrompt {
  readonly question: string;
  readonly initialValue?: string;
  /** The error if there is no terminal, or if the answer is empty. */
  readonly unansweredError: string;
}

export const promptForText = async (
  { terminal, run }: CliContext,
  { question, initialValue = '', unansweredError }: TextPrompt,
): Promise<Result<string, StopReason>> => {
  if (!terminal.isInteractive) return problem(unansweredError);
  const resumeProgress = terminal.pauseProgress();
  const answer = await text({
    message: question,
    initialValue: initialValue,
    output: process.stderr,
    signal: run.cancelSignal,
  }).finally(resumeProgress);
  if (isCancel(answer)) return problem(INTERRUPTED);
  return answer.trim() === '' ? problem(unansweredError) : ok(answer.trim());
};
