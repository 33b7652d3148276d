import { isCancel, select } from '@clack/prompts';
import { visible } from '../../report/escape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import type { Cli } from '../subcommand.ts';
import { INTERRUPTED, type Stop } from './release.ts';

export interface Choice<Value> {
  readonly value: Value;
  readonly label: string;
  /** The flags that make this choice without a terminal. */
  readonly flags: string;
}

const MOST_LISTED = 20;

/** The only choice, or the user's. Without a terminal, several choices are an error that lists their flags. */
export const choose = async <Value>(
  { terminal, run }: Cli,
  what: string,
  choices: readonly [Choice<Value>, ...Choice<Value>[]],
): Promise<Result<Value, Stop>> => {
  const [first] = choices;
  if (choices.length === 1) return ok(first.value);
  if (!terminal.isInteractive) {
    const more = choices.length > MOST_LISTED ? [`and ${choices.length - MOST_LISTED} more`] : [];
    const lines = [...choices.slice(0, MOST_LISTED).map(({ flags }) => flags), ...more];
    return problem(
      `Found more than one ${what}, and there is no terminal to ask. Add one of:\n  ${lines.join('\n  ')}`,
    );
  }
  const answer = await select({
    message: `Which ${what}?`,
    options: choices.map(({ label }, index) => ({ value: index, label: visible(label) })),
    maxItems: 12,
    output: process.stderr,
    signal: run.cancelled,
  });
  return isCancel(answer) ? problem(INTERRUPTED) : ok((choices[answer] ?? first).value);
};
