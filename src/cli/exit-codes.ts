import { exitCode, reasonOf, statusOf } from '../report/result.ts';
import type { Outcome } from '../rollout/model/outcome.ts';

/** The CLI's exit codes, which are documented in docs/reference/cli.md. */
export const EXIT = { ok: 0, rolledBack: 1, rejected: 2, needsAttention: 3, interrupted: 130 } as const;

/** The CLI exits with a non-zero code in exactly the cases in which the action fails its step. */
export const exitCodeOf = (outcome: Outcome, failOnRollback: boolean): number => {
  if (exitCode(outcome, failOnRollback) === 0) return EXIT.ok;
  const status = statusOf(outcome);
  if (status === 'halted' || status === 'accepted') return EXIT.needsAttention;
  if (reasonOf(outcome).code === 'cancelled') return EXIT.interrupted;
  return status === 'rejected' ? EXIT.rejected : EXIT.rolledBack;
};
