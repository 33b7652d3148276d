import type { Ms } from '../../util/units.ts';
import type { RunAttempt } from './run-order.ts';

/** What can be asked of a rollout that is open. `resume` on a step that waits for approval is the approval. */
export const ROLLOUT_COMMANDS = ['pause', 'resume', 'promote', 'abort'] as const;
export type CommandName = (typeof ROLLOUT_COMMANDS)[number];

/** One request of a person, as it was found. */
export interface Command {
  readonly name: CommandName;
  /** null: whichever rollout is open. */
  readonly rolloutId: string | null;
  /** Who asked, in the words of who wrote it: a login, `octocat (https://…)`. null: somebody with kubectl. Hostile text. */
  readonly by: string | null;
  /** Tells two equal requests apart. null: written by hand. */
  readonly id: string | null;
  /** The raw annotation value, which is removed once the command is applied. */
  readonly raw: string;
}

/** A command that was acted on, or refused: each acts once, whichever run finds it. */
export interface Asked extends Command {
  readonly at: Ms;
  /** Why nothing was done; null: it was. */
  readonly refused: string | null;
  /** The annotation was taken away. */
  readonly acknowledged: boolean;
}

const stepOf = ({ order, step }: RunAttempt): string | null =>
  // A comment has an id of its own, which is the same in every attempt.
  order === undefined || order.trigger === 'issue_comment' ? null : `${order.number}-${step}`;

/** The id of a job's command also names the step and the attempt, so that a re-run can find what it asked for before. */
export const stepCommandId = (id: string, run: RunAttempt): string =>
  stepOf(run) === null ? id : `${id}.${stepOf(run)}.${run.attempt ?? 1}`;

/** Whether an earlier attempt of this step gave the command, and it was carried out. */
export const wasGiven = (
  { asked }: { readonly asked: readonly Asked[] },
  name: CommandName,
  run: RunAttempt,
): boolean =>
  asked.some((one) => {
    const [, step, attempt] = one.id?.split('.') ?? [];
    return one.name === name && one.refused === null && step === stepOf(run) && Number(attempt) < (run.attempt ?? 1);
  });
