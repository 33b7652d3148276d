import type { Ms } from '../util/units.ts';
import type { RunAttempt } from './run-order.ts';

/** The commands that can be sent to a rollout in progress. If a step is waiting for approval, `resume` approves it. */
export const ROLLOUT_COMMANDS = ['pause', 'resume', 'promote', 'abort'] as const;
export type CommandName = (typeof ROLLOUT_COMMANDS)[number];

/** A command that a user sent to a rollout, as it was read from the cluster. */
export interface RolloutCommand {
  readonly name: CommandName;
  /** The rollout that the command is for. If null, it applies to whichever rollout is in progress. */
  readonly rolloutId: string | null;
  /**
   * The login of the user who sent the command. It is null if the sender is unknown, as for a kubectl command without
   * the `command-by` annotation. The text is untrusted.
   */
  readonly sender: string | null;
  /**
   * Distinguishes two otherwise identical commands. It is null for a hand-written annotation, until a job receives the
   * command and gives it a `by-hand-…` id.
   */
  readonly id: string | null;
  /**
   * The text that identifies the command's annotation, which is removed once the command is applied or rejected. It is
   * the annotation's value, followed by the value of `command-id` if that annotation exists. A command that was never
   * an annotation has its name here.
   */
  readonly annotationValue: string;
}

/**
 * A command that was applied or rejected. It is recorded so that it takes effect only once, even if several workflow
 * runs read it.
 */
export interface RecordedCommand extends RolloutCommand {
  readonly at: Ms;
  /** Why the command was rejected, or null if it was applied. */
  readonly rejection: string | null;
  /** True once the command's annotation has been removed. Always true for a Flagger or Argo Rollouts release. */
  readonly isAcknowledged: boolean;
}

const getWorkflowStepKey = ({ order, step }: RunAttempt): string | null =>
  // A command from a pull request comment already has the same id in every run attempt. Its id therefore needs no
  // workflow step.
  order === undefined || order.trigger === 'issue_comment' ? null : `${order.number}-${step}`;

/**
 * Appends the workflow step and the run attempt to a command's id, so that a re-run can find the command that it sent
 * before. Returns the id unchanged for a pull request comment, or if the run has no `order`.
 */
export const appendWorkflowStepToCommandId = (id: string, run: RunAttempt): string =>
  getWorkflowStepKey(run) === null ? id : `${id}.${getWorkflowStepKey(run)}.${run.attempt ?? 1}`;

/** True if an earlier attempt of this workflow step sent the command, and the command was applied. */
export const wasCommandSentByEarlierAttempt = (
  commands: readonly RecordedCommand[],
  name: CommandName,
  run: RunAttempt,
): boolean =>
  commands.some((command) => {
    const [, step, attempt] = command.id?.split('.') ?? [];
    return (
      command.name === name &&
      command.rejection === null &&
      step === getWorkflowStepKey(run) &&
      Number(attempt) < (run.attempt ?? 1)
    );
  });
