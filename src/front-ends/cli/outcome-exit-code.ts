import type { RunOutcome } from '../../base/model/outcome.ts';
import { getOutcomeExitCode, getOutcomeReason, getOutcomeStatus } from '../../report/result.ts';
import { EXIT_CODES } from './exit-codes.ts';

/** The CLI exits with a non-zero code in exactly the cases in which the action fails its step. */
export const getCliExitCode = (outcome: RunOutcome, failOnRollback: boolean): number => {
  if (getOutcomeExitCode(outcome, failOnRollback) === 0) return EXIT_CODES.ok;
  const status = getOutcomeStatus(outcome);
  if (status === 'halted' || status === 'accepted') return EXIT_CODES.needsAttention;
  if (getOutcomeReason(outcome).code === 'cancelled') return EXIT_CODES.interrupted;
  return status === 'rejected' ? EXIT_CODES.rejected : EXIT_CODES.rolledBack;
};
